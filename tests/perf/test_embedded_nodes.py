#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/embedded/embedded runs to its end, with every message in order. Reports figures; judges
none. Without --full it is one short turn."""

import argparse
import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SKIPPED = 77


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    if not os.path.exists(os.path.join(args.build, "perf", "raw-dpdk")):
        print("raw-dpdk is not built: libdpdk-dev is missing")
        return SKIPPED
    if len(os.sched_getaffinity(0)) < 2:
        print("two processors are needed")
        return SKIPPED
    command = [os.path.join(ROOT, "perf/embedded/embedded"), "--build", args.build]
    if not args.full:
        command += ["--runs", "1", "--count", "2000", "--flood", "200000"]
    return 1 if subprocess.run(command, check=False).returncode != 0 else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare/cmap runs to its end: libcmap with 100,000 keys beside Debian's Corosync, for the
round trip, get, set, and from a set to the tracker's callback. Reports figures; judges none.

Called by tests/run --full: test_cmap.py --build DIR [--full]. Without --full it is one run of fewer
calls, whose figures are only as good as that.
"""

import argparse
import os
import shutil
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SKIPPED = 77


def main():
    """Exit status 0 if the benchmark has given its figures."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    if shutil.which("corosync", path=os.environ.get("PATH", "") + ":/usr/sbin") is None:
        print("corosync is not installed")
        return SKIPPED
    command = [os.path.join(ROOT, "perf/compare/cmap"), "--build", args.build]
    if not args.full:
        command += ["--runs", "1", "--count", "2000"]
    return 1 if subprocess.run(command, check=False).returncode != 0 else 0


if __name__ == "__main__":
    sys.exit(main())

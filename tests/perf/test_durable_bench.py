#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/durable/durable runs to its end, with one short turn of each contender. Reports figures;
judges none.
"""

import argparse
import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def main():
    """The benchmark's exit status."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    return subprocess.run([os.path.join(ROOT, "perf/durable/durable"), "--build", args.build,
                           "--turns", "1", "--seconds", "0.5", "--away", "2", "--megabytes", "100"],
                          check=False).returncode


if __name__ == "__main__":
    sys.exit(main())

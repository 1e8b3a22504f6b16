#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare/transfer runs to its end: a snapshot whose donor is killed halfway leaves equal
stores. Reports figures; judges none. The state has 100 MB, and with --full also 1 GB.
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
    sizes = ["100", "1000"] if args.full else ["100"]
    return subprocess.run([os.path.join(ROOT, "perf/compare/transfer"), "--build", args.build,
                           "--megabytes", *sizes], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare/disk runs to its end. Reports figures; judges none."""

import argparse
import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    sys.exit(subprocess.call([os.path.join(ROOT, "perf/compare/disk"), "--build", args.build,
                              "--runs", "3" if args.full else "1"]))

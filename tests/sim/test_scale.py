#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A node's work grows no faster than its cluster: from 48 to 96 nodes, with --full to 384."""

import argparse
import os

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    program = os.path.join(args.build, "tests", "sim", "sim_scale")
    os.execv(program, [program, "--nodes", "384" if args.full else "96"])

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Coronet is ahead of Debian's Corosync over udpu in every row of perf/compare that is a rate, a
latency up to p99 or processor time, and moves 64-byte messages at least five times as fast.

Called by tests/run --full: test_compare.py --build DIR [--full]. A run takes minutes; without
--full one run of short rows is made, whose figures are only as good as that.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SKIPPED = 77
PAIR = "coronet-udpu/corosync-udpu"
AT_LEAST_64_B = 5.0


def wanted(name):
    """Smallest ratio that is accepted for a row; None: the row is reported only."""
    if name.endswith("p99.9") or "resident" in name or "idle daemons" in name:
        return None
    if name.startswith("64 B,") and "CPU" not in name:
        return AT_LEAST_64_B
    return 1.0


def judge(rows):
    """What is wrong with the rows, one text each."""
    wrong = []
    for row in rows:
        least = wanted(row["name"])
        ratio = row["ratios"].get(PAIR)
        if ratio is None:
            wrong.append(f"{row['name']}: void")
        elif least is not None and ratio < least:
            wrong.append(f"{row['name']}: {ratio:.2f} times as good, at least {least:g} wanted")
    return wrong if rows else ["no rows"]


def main():
    """Exit status 0 if every row holds."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    if shutil.which("corosync", path=os.environ.get("PATH", "") + ":/usr/sbin") is None:
        print("corosync is not installed")
        return SKIPPED
    with tempfile.TemporaryDirectory() as tmp:
        result = os.path.join(tmp, "result.json")
        command = [os.path.join(ROOT, "perf/compare/compare"), "--build", args.build,
                   "--json", result]
        if not args.full:
            command += ["--only", "corosync-udpu,coronet-udpu", "--runs", "1", "--duration", "1",
                        "--count", "1000", "--idle", "1"]
        done = subprocess.run(command, check=False)
        if not os.path.exists(result):
            print(f"compare ended with {done.returncode} and no result")
            return 1
        with open(result, encoding="utf-8") as f:
            wrong = judge(json.load(f)["rows"])
    if done.returncode != 0:
        wrong.append(f"compare ended with {done.returncode}: some row is void")
    for line in wrong:
        print("wrong:", line)
    print(f"{len(wrong)} rows are not as they should be" if wrong else "every row holds")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare/compare gives every row for Coronet, Debian's Corosync and the references: no row is
void, as it is when receivers disagree on the order, and the result can be published. Reports
figures; judges none.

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
SYSTEMS = {"corosync-udpu", "coronet-udpu", "floor", "floor-polling", "raw-udp"}


def judge(rows):
    """What is wrong with the rows, one text each."""
    wrong = [f"{row['name']}: void for {system}" for row in rows
             for system, found in row["systems"].items() if found["void"]]
    return wrong + [f"no row of {system}"
                    for system in SYSTEMS - {system for row in rows for system in row["systems"]}]


def publish(tree):
    """Publishes the result in tree/docs into copies of the pages. Returns what is wrong."""
    for page in ("README.md", "docs/performance.md"):
        shutil.copy(os.path.join(ROOT, page), os.path.join(tree, page))
    done = subprocess.run([os.path.join(ROOT, "perf/compare/publish.py"), "--root", tree],
                          check=False)
    return [f"publish.py ended with {done.returncode}"] if done.returncode != 0 else []


def main():
    """Exit status 0 if every row has its figures."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    if shutil.which("corosync", path=os.environ.get("PATH", "") + ":/usr/sbin") is None:
        print("corosync is not installed")
        return SKIPPED
    with tempfile.TemporaryDirectory() as tmp:
        os.mkdir(os.path.join(tmp, "docs"))
        os.makedirs(os.path.join(tmp, "perf/results"))
        result = os.path.join(tmp, "perf/results/performance.json")
        command = [os.path.join(ROOT, "perf/compare/compare"), "--build", args.build,
                   "--json", result]
        if not args.full:
            command += ["--runs", "1", "--duration", "0.1", "--idle", "1"]
        done = subprocess.run(command, check=False)
        if not os.path.exists(result):
            print(f"compare ended with {done.returncode} and no result")
            return 1
        with open(result, encoding="utf-8") as f:
            wrong = judge(json.load(f)["rows"]) + publish(tmp)
    if done.returncode != 0:
        wrong.append(f"compare ended with {done.returncode}: some row is void")
    native = [os.path.join(ROOT, "perf/compare/native"), "--build", args.build]
    if subprocess.run(native + ["--runs", "1", "--duration", "0.1"], check=False).returncode != 0:
        wrong.append("the comparison of the native API with libcpg has failed")
    for line in wrong:
        print("wrong:", line)
    print(f"{len(wrong)} rows are not as they should be" if wrong else "no row is void")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

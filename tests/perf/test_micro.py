#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The micro-benchmarks of perf/ all run: the core's cost per message, window, rings, codecs, and,
against a daemon of one node, the round trip of the IPC. Reports figures; judges none.

Called by tests/run --full: test_micro.py --build DIR [--full].
"""

import argparse
import json
import os
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "tests/integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402

SKIPPED = 77
PARTS = ("totem/", "window/", "pool/", "rings/", "wire/", "ipc/")


def main():
    """Exit status 0 if every benchmark has given a figure."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    program = os.path.join(args.build, "perf", "coronet-perf")
    if not os.path.exists(program):
        print("coronet-perf is not built: google-benchmark is missing")
        return SKIPPED
    isolate.enter_or_skip()
    with netns.Cluster({1: netns.Coronet.of_build(args.build)}) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        seconds = "0.5" if args.full else "0.02"
        done = cluster.run(1, [program, "--benchmark_format=json",
                               f"--benchmark_min_time={seconds}"])
    rows = json.loads(done.stdout)["benchmarks"]
    for row in rows:
        if "error_message" not in row:
            print(f"{row['name']:44}{row['cpu_time']:>12.1f} {row['time_unit']} of processor time, "
                  f"{row['real_time']:.1f} in all")
    bad = [f"{row['name']}: {row['error_message']}" for row in rows if "error_message" in row]
    bad += [f"{p}: no benchmark" for p in PARTS if not any(r["name"].startswith(p) for r in rows)]
    print("\n".join(bad) or f"{len(rows)} benchmarks")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())

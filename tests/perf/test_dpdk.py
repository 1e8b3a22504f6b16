#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What the DPDK transport costs a frame, in cycles and in instructions, and a token's hop between
two processes beside kernel UDP on the same processors. The kinds of hop take turns. Reports
figures; judges none.

Called by tests/run --full: test_dpdk.py --build DIR [--full].
"""

import argparse
import os
import re
import shutil
import statistics
import subprocess
import sys

SKIPPED = 77
BESIDE = ("udp, spin", "udp, block")
# On a shared host a hop may take twice as long for half a minute. Many short turns outlast that.
TURNS = {False: 5, True: 41}
ROUNDS = 10000
# Frames of a burst of dpdk-cost.
BURST = 32


def run(build, program, *args, under=()):
    """Output of a benchmark; the end of the test if it fails."""
    done = subprocess.run([*under, os.path.join(build, "perf", program), *args],
                          capture_output=True, text=True, timeout=300, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{program}: status {done.returncode}: {done.stderr}")
    return done.stdout + done.stderr


def instructions(build):
    """Prints how many a received and a sent frame take. What is done once is in both of two runs,
    and not in what the longer one takes more."""
    few, many = 20, 120
    for size in ("64", "1400"):
        for function in ("receive", "transmit"):
            total = []
            for bursts in (few, many):
                said = run(build, "dpdk-cost", str(bursts), size, under=(
                    "env", "DPDK_COST_NO_HUGEPAGES=1",
                    "valgrind", "--tool=callgrind", f"--toggle-collect={function}",
                    "--callgrind-out-file=/dev/null"))
                total.append(int(re.search(r"Collected *: *(\d+)", said).group(1)))
            each = (total[1] - total[0]) / (many - few) / BURST
            print(f"{size} bytes: {function} takes {each:.0f} instructions a frame")


def hops(build, turns):
    """The median [us] of each turn, by the kind of hop."""
    found = {}
    for _ in range(turns):
        said = run(build, "dpdk-hop", str(ROUNDS))
        print(said, end="")
        for name, p50 in re.findall(r"^(\S.*?\S) {2,}([\d.]+) +[\d.]+ +[\d.]+x$", said, re.M):
            found.setdefault(name, []).append(float(p50))
    return found


def main():
    """Exit status 0 if the benchmarks have given their figures."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    if not os.path.exists(os.path.join(args.build, "perf", "dpdk-hop")):
        print("dpdk-hop is not built: libdpdk-dev is missing")
        return SKIPPED
    if os.sysconf("SC_NPROCESSORS_ONLN") < 2:
        print("a hop needs two processors")
        return SKIPPED
    if shutil.which("valgrind") is None:
        print("valgrind is not installed")
        return SKIPPED
    print(run(args.build, "dpdk-cost"), end="")
    instructions(args.build)
    p50 = hops(args.build, TURNS[args.full])
    for name in BESIDE:
        ratios = [udp / dpdk for udp, dpdk in zip(p50[name], p50["dpdk, spin"])]
        ratio = statistics.median(ratios)
        print(f"{name}: {ratio:.1f} times DPDK's ({min(ratios):.1f} to {max(ratios):.1f})")
    return 0


if __name__ == "__main__":
    sys.exit(main())

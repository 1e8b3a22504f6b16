#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Whole clusters in virtual time: many seeds, which with --full must cover every fault; every seed
that once showed a fault (regress.txt); and that a seed is one run: the same output each time.

Called by tests/run and by people: tests/sim/test_swarm.py --build DIR [--full] [--seeds N]
"""

import argparse
import os
import re
import resource
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
SKIPPED = 77
# The long form has 10,000 clusters of 3 to 9 nodes at least: one seed in a hundred is a larger one.
SEEDS_CI, SEEDS_FULL = 300, 10200
# Fewer seeds than this may miss a rare fault.
SEEDS_COVERING = 1030
REPLAYED = (3, 17, 166)  # runs that are had twice; safety, corrupt, corrupt
JOBS = 2


def call(command):
    """Exit status and output of a program."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout.decode(errors="replace")


def processor_time():
    """What all programs that have ended here have used [s]."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def swarm(sim, seeds):
    """No seed fails, and among enough of them nothing that the swarm asks for stays unseen."""
    command = [os.path.join(sim, "sim_swarm"), "--seeds", str(seeds), "--jobs", str(JOBS)]
    command += ["--no-coverage"] * (seeds < SEEDS_COVERING)
    print("swarm:", " ".join(command[1:]), flush=True)
    before = processor_time()
    code, out = call(command)
    took = (processor_time() - before) / JOBS
    print(out, end="")
    print(f"swarm: {took:.0f} s of processor time on each of {JOBS} cores")
    return [] if code == 0 else [f"sim_swarm ends with {code}"]


def regress_seeds():
    """The seeds of regress.txt with their reasons; a line without either is an error."""
    rows = []
    with open(os.path.join(HERE, "regress.txt"), encoding="utf-8") as f:
        for number, line in enumerate(f, 1):
            if line.startswith("#") or not line.strip():
                continue
            found = re.fullmatch(r"(\d+)\s+#\s*(\S.*)", line.strip())
            if found is None:
                raise SystemExit(f"regress.txt:{number}: not `SEED # why`")
            rows.append((found[1], found[2]))
    return rows


def regress(sim):
    """Each of these runs has failed before a repair, and may not again."""
    rows = regress_seeds()
    bad = []
    for seed, why in rows:
        code, out = call([os.path.join(sim, "sim_run"), "--seed", seed])
        if code != 0:
            print(out, end="")
            bad.append(f"seed {seed} fails again: {why}")
    print(f"regress: {len(rows) - len(bad)} of {len(rows)} seeds hold")
    if not rows:
        bad.append("regress.txt names no seed")
    return bad


def replay(sim):
    """One seed, one run: every frame at the same nanosecond."""
    bad = []
    for seed in REPLAYED:
        command = [os.path.join(sim, "sim_run"), "--seed", str(seed), "--frames"]
        first, second = call(command), call(command)
        if first != second:
            bad.append(f"seed {seed} is two different runs")
        elif len(first[1].splitlines()) < 100:
            bad.append(f"seed {seed}: the transcript is hardly one")
    print(f"replay: {len(REPLAYED) - len(bad)} of {len(REPLAYED)} seeds are the same run twice")
    return bad


def main():
    """Runs all three; exit status 0 or 1."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True, help="build directory")
    parser.add_argument("--full", action="store_true", help=f"{SEEDS_FULL} seeds")
    parser.add_argument("--seeds", type=int, help="as many seeds instead")
    args = parser.parse_args()
    sim = os.path.join(os.path.abspath(args.build), "tests", "sim")
    if not os.path.exists(os.path.join(sim, "sim_swarm")):
        print("the simulator is not built: libcmocka-dev is missing")
        return SKIPPED
    seeds = args.seeds or (SEEDS_FULL if args.full else SEEDS_CI)
    bad = swarm(sim, seeds) + regress(sim) + replay(sim)
    for text in bad:
        print("FAILED:", text)
    print(f"{'FAILED' if bad else 'ok'}: swarm of {seeds} seeds, old faults, replay")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())

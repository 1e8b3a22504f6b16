#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Whether the checkers see faults: the protocol is built with one deliberate fault at a time
(dataplane/totem/mutant.h), and the swarm has to report the predicate that this fault breaks, at a
seed at which the protocol without the fault breaks none.

Called by tests/run and by people: tests/sim/test_mutants.py --build DIR [--full] [--only NAME]
The builds stand beside --build, as mutant-NAME.
"""

import argparse
import os
import re
import subprocess
import sys
import time

SKIPPED = 77
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SEEDS = 1000
JOBS = 2

# name: (predicate that must be among those violated, what the fault is)
MUTANTS = {
    "safe_early": ("X4", "SAFE messages are delivered before they are stable"),
    "trans_off_by_one": ("X1", "one member is left out of the transitional configuration"),
    "retransmit_altered": ("X8", "a byte of what is sent again is changed"),
    "aru_early": ("X7", "the token's aru is one too high"),
    "aru_falls": ("X7", "the token's aru is lower than what its sender has said before"),
    "request_early": ("X9", "frames are requested that may be right behind the token"),
    "window_raised": ("X7", "the window grows although a member announces nothing"),
    "across_hole": ("5", "what is behind a missing frame is delivered"),
    "dup_token": ("X7", "a token is accepted twice"),
    "seq_wrap": ("L1", "numbers are compared as plain integers, wrong where they wrap"),
    "ring_id_reused": ("X2", "the stored ring number is forgotten at a restart"),
    "unstored_seq_used": ("X2", "an ordinary ring number is used although the disk has failed"),
    "start_number_ignored": ("X2", "every start of a daemon has the same private ring numbers"),
    "credit_ignored": ("B1", "a slow reader's group is sent to without credit"),
    "holds_all_groups": ("B2", "a slow reader holds the senders of other groups"),
    "held_forever": ("B3", "senders stay held when the slow reader is gone"),
}


def call(command):
    """Exit status and output of a program."""
    done = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout.decode(errors="replace")


def build(path, name):
    """Compiles the swarm with the fault in it; the output of the step that failed, or None."""
    setup = ["meson", "setup", path, ROOT, f"-Dmutant={name}", "-Dbuildtype=plain",
             "-Doptimization=1"]
    if os.path.exists(os.path.join(path, "build.ninja")):
        setup.append("--reconfigure")
    ninja = ["ninja", "-C", path, "-j", str(JOBS), "tests/sim/sim_swarm", "tests/sim/sim_run",
             "tests/sim/sim_dassert"]
    for step in (setup, ninja, [os.path.join(path, "tests", "sim", "sim_dassert")]):
        code, out = call(step)
        if code != 0:
            return " ".join(step) + "\n" + out
    return None


def violating(path, predicate):
    """Seeds at which the swarm sees this predicate violated: the first of each of its workers, at
    most; and what it says in the end."""
    code, out = call([os.path.join(path, "tests", "sim", "sim_swarm"), "--seeds", str(SEEDS),
                      "--jobs", str(JOBS), "--until", predicate])
    seeds = sorted(int(seed) for seed in re.findall(r"^seed (\d+) violates", out, re.M))
    if bool(seeds) != (code == 0):
        raise SystemExit(f"sim_swarm --until {predicate} names {seeds} and ends with {code}")
    return seeds, out.strip().splitlines()[-1]


def predicates(path, seed):
    """What one run reports: the predicates in order, and "crash" for a failed assertion."""
    code, out = call([os.path.join(path, "tests", "sim", "sim_run"), "--seed", str(seed)])
    found = list(dict.fromkeys(re.findall(r"^violated: (\S+):", out, re.M)))
    if code not in (0, 1):
        found.append("crash")
    return found


def judge(sound, path, name):
    """Whether the fault was caught, and a line about where."""
    predicate = MUTANTS[name][0]
    seeds, last = violating(path, predicate)
    for seed in seeds:
        found = predicates(path, seed)
        if predicate in found and not predicates(sound, seed):
            also = " ".join(p for p in found if p != predicate)
            return True, f"{predicate:<3} seed {seed:>3}" + (f", also {also}" if also else "")
    return False, f"{predicate} not reported where nothing else is wrong: {seeds}; {last}"


def main():
    """All faults in turn; exit status 0 or 1."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True, help="build directory of the sound protocol")
    parser.add_argument("--full", action="store_true", help="(the short form is complete)")
    parser.add_argument("--only", choices=list(MUTANTS), action="append", help="only this fault")
    args = parser.parse_args()
    sound = os.path.abspath(args.build)
    if not os.path.exists(os.path.join(sound, "tests", "sim", "sim_run")):
        print("the simulator is not built: libcmocka-dev is missing")
        return SKIPPED
    missed = 0
    for name in args.only or MUTANTS:
        path = os.path.join(os.path.dirname(sound), "mutant-" + name)
        started = time.monotonic()
        error = build(path, name)
        if error is not None:
            print(error)
            caught, text = False, "does not compile"
        else:
            caught, text = judge(sound, path, name)
        missed += not caught
        print(f"{'caught' if caught else 'MISSED'} {name:<20}{text} "
              f"({time.monotonic() - started:.0f} s): {MUTANTS[name][1]}", flush=True)
    print(f"{'FAILED' if missed else 'ok'}: {missed} faults not seen")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())

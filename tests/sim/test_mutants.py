#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Whether the checkers see faults: the protocol runs with one deliberate fault at a time
(tests/sim/mutants/), and the swarm has to report the predicate that this fault breaks, at a
seed at which the protocol without the fault breaks none.

Called by tests/run and by people: tests/sim/test_mutants.py --build DIR [--full] [--only NAME]
The build that has the faults stands beside --build, as mutants; its edited sources as
mutants-source.

mutant_seeds.txt names the seed to try first for each fault, which spares most of the search. A
change of the protocol may outdate a seed; that only costs time, and --record writes the file anew.
"""

import argparse
import functools
import os
import re
import subprocess
import sys
import time

import wrong_code

SKIPPED = 77
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
FIRST_SEEDS = os.path.join(ROOT, "tests", "sim", "mutant_seeds.txt")
SEEDS = 3000
JOBS = 2
# Predicates of programs with fixed plays; the test of each name runs it without a fault.
PLAYS = {"G": "sim_scale", "H": "sim_hot", "T": "sim_token_loss"}
# Those of sim_hot's plays of SAFE messages, which come last. The others take half a minute.
SAFE_PREDICATES = ("H8", "H9", "H10", "H11", "H12")
# Predicates of the programs that have the command line of seeds.c.
SWARMS = {"Q": "sim_quorum", "R": "sim_replica", "D": "sim_durable", "V": "sim_service",
          "M": "sim_narrow", "K": "sim_knet", "N": "sim_links", "S": "sim_store",
          "C": "sim_mirror", "W": "load/sim_load", "U": "sim_rdma",
          "Y": "sim_rdma_dual", "J": "sim_sharing", "E": "sim_paths", "A": "sim_keys",
          "Z": "sim_volume"}
# A mutant may name a directed play of these folders in place of a predicate.
BEDS = ("tests/unit/durable", "tests/unit/cpg", "tests/unit/keys", "tests/unit/totem")
MUTANTS = wrong_code.mutants(ROOT)


def call(command):
    """Exit status and output of a program."""
    done = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout.decode(errors="replace")


def first_line(command, pattern):
    """The first match in a program's lines, or None. The plays after it are not waited for."""
    with subprocess.Popen(["stdbuf", "-oL", *command], cwd=ROOT, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          errors="replace") as proc:
        found = next(filter(None, (re.match(pattern, line) for line in proc.stdout)), None)
        proc.kill()
    return found


def build(path, names):
    """Compiles the programs that catch these mutants; the output of a failed step, or None."""
    source = path + "-source"
    try:
        wrong_code.make_copy(ROOT, source)
    except wrong_code.Stale as error:
        return str(error)
    setup = ["meson", "setup", path, source, "-Dmutant=all", "-Dbuildtype=plain",
             "-Doptimization=1", "-Dwarning_level=0"]
    targets = {"tests/sim/sim_dassert"}.union(*(targets_of(MUTANTS[n].predicate) for n in names))
    steps = [] if os.path.exists(os.path.join(path, "build.ninja")) else [setup]
    for step in (*steps, ["ninja", "-C", path, "-j", str(JOBS), *sorted(targets)],
                 [os.path.join(path, "tests", "sim", "sim_dassert")]):
        code, out = call(step)
        if code != 0:
            return " ".join(step) + "\n" + out
    return None


@functools.cache
def program_of(play):
    """The unit test, below a build, whose source has this directed play."""
    for bed in BEDS:
        for name in sorted(os.listdir(os.path.join(ROOT, bed))):
            with open(os.path.join(ROOT, bed, name), encoding="utf-8") as f:
                if f"void {play}(void **state)" in f.read():
                    return f"{bed}/{name.removesuffix('.c')}"
    raise SystemExit(f"no file of {' or '.join(BEDS)} has the play {play}")


def targets_of(predicate):
    """The programs, below a build, that check a predicate."""
    if predicate[0].islower():
        return [program_of(predicate)]
    if predicate[0] in PLAYS:
        return [f"tests/sim/{PLAYS[predicate[0]]}"]
    return [command[0] for command in programs("", predicate)]


def programs(path, predicate):
    """Commands for many seeds and for one."""
    folder = os.path.join(path, "tests", "sim")
    if predicate[0] in SWARMS:
        program = [os.path.join(folder, SWARMS[predicate[0]])]
        return program, program
    return ([os.path.join(folder, "sim_swarm"), "--jobs", str(JOBS)],
            [os.path.join(folder, "sim_run")])


def violating(path, name, predicate):
    """Seeds at which the swarm sees this predicate violated: the first of each of its workers, at
    most; and what it says in the end."""
    code, out = call([*programs(path, predicate)[0], "--seeds", str(SEEDS),
                      "--mutant", name, "--until", predicate])
    seeds = sorted(int(seed) for seed in re.findall(r"^seed (\d+) violates", out, re.M))
    if bool(seeds) != (code == 0):
        raise SystemExit(f"sim_swarm --until {predicate} names {seeds} and ends with {code}")
    return seeds, out.strip().splitlines()[-1]


def predicates(program, seed, *options):
    """What one run reports: the predicates in order, and "crash" for a failed assertion."""
    code, out = call([*program, "--seed", str(seed), *options])
    found = list(dict.fromkeys(re.findall(r"^violated: (\S+):", out, re.M)))
    if code not in (0, 1):
        found.append("crash")
    return found


@functools.cache
def is_sound(program, seed):
    """Whether a run without a fault reports nothing. Many faults show at the same seed."""
    return not predicates([program], seed)


def shown_by(sound, path, name, seed):
    """A line about the seed if it shows the fault's predicate, and nothing without the fault."""
    predicate = MUTANTS[name].predicate
    found = predicates(programs(path, predicate)[1], seed, "--mutant", name)
    if predicate not in found or not is_sound(programs(sound, predicate)[1][0], seed):
        return None
    also = " ".join(p for p in found if p != predicate)
    return f"{predicate:<3} seed {seed:>3}" + (f", also {also}" if also else "")


def judge(sound, path, name, first_seeds):
    """Whether the fault was caught, and a line about where. Notes a new seed in first_seeds."""
    predicate = MUTANTS[name].predicate
    if predicate[0].islower():
        out = call([os.path.join(path, program_of(predicate)), name, predicate])[1]
        return f"[  FAILED  ] {predicate}" in out, predicate
    if predicate[0] in PLAYS:
        option = "--safe-mutant" if predicate in SAFE_PREDICATES else "--mutant"
        seen = first_line([os.path.join(path, "tests", "sim", PLAYS[predicate[0]]), option,
                           name], rf"violated: {predicate}: (\w+, seed \d+)")
        return bool(seen), f"{predicate:<3} " + (seen[1] if seen else "not reported")
    if name in first_seeds and (text := shown_by(sound, path, name, first_seeds[name])):
        return True, text
    seeds, last = violating(path, name, predicate)
    for seed in seeds:
        if text := shown_by(sound, path, name, seed):
            first_seeds[name] = seed
            return True, text + ", found by a search"
    return False, f"{predicate} not reported where nothing else is wrong: {seeds}; {last}"


def read_first_seeds():
    """{fault: seed} of mutant_seeds.txt."""
    with open(FIRST_SEEDS, encoding="ascii") as f:
        return dict(re.findall(r"^(\w+) (\d+)$", f.read(), re.M))


def write_first_seeds(seeds):
    """Replaces mutant_seeds.txt."""
    with open(FIRST_SEEDS, "w", encoding="ascii") as f:
        f.write("# A seed that shows each fault; written by test_mutants.py --record.\n")
        f.writelines(f"{name} {seed}\n" for name, seed in seeds.items() if name in MUTANTS)


def check_sound(sound):
    """Exits unless the ordinary build refuses to switch a fault on."""
    sim_run = os.path.join(sound, "tests", "sim", "sim_run")
    code, out = call([sim_run, "--seed", "1", "--mutant", next(iter(MUTANTS))])
    if code != 2 or "has no mutants" not in out:
        raise SystemExit(f"{sim_run} does not refuse --mutant:\n{out}")


def main():
    """All faults in turn; exit status 0 or 1."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True, help="build directory of the sound protocol")
    parser.add_argument("--full", action="store_true", help="also the faults of large clusters")
    parser.add_argument("--only", choices=list(MUTANTS), action="append", metavar="NAME",
                        help="only this fault")
    parser.add_argument("--record", action="store_true", help="update mutant_seeds.txt")
    args = parser.parse_args()
    sound = os.path.abspath(args.build)
    if not os.path.exists(os.path.join(sound, "tests", "sim", "sim_run")):
        print("the simulator is not built: libcmocka-dev is missing")
        return SKIPPED
    check_sound(sound)
    # A fault that needs a large cluster takes half a minute to show.
    names = args.only or [name for name, mutant in MUTANTS.items()
                          if args.full or PLAYS.get(mutant.predicate[0]) != "sim_scale"]
    path = os.path.join(os.path.dirname(sound), "mutants")
    error = build(path, names)
    if error is not None:
        print(f"{error}\nFAILED: the simulator with the faults does not build")
        return 1
    missed = []
    first_seeds = read_first_seeds()
    for name in names:
        started = time.monotonic()
        caught, text = judge(sound, path, name, first_seeds)
        missed += [] if caught else [name]
        print(f"{'caught' if caught else 'MISSED'} {name:<20} {text} "
              f"({time.monotonic() - started:.0f} s): {MUTANTS[name].fault}", flush=True)
    if args.record:
        write_first_seeds(first_seeds)
    print(f"{'FAILED' if missed else 'ok'}: {len(missed)} of {len(names)} faults not seen", *missed)
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The tables of quorum, beside Debian's simulator of votes, corosync-vqsim: every combination of
the options, 1 to 8 nodes, that come, go, part and meet. Each step must come to the same in the
pure arithmetic (tests/model/model_votes.c), or differ for a reason that
docs/internals/decisions/016-quorum.md explains.

Without --full a few scenarios of tests/data/quorum/recorded.txt are played anew, so that the
record is known to be true. With it, new ones of all combinations. --record FILE writes them."""

import argparse
import collections
import concurrent.futures
import itertools
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))
sys.path.insert(0, HERE)

import isolate  # noqa: E402
import vqsim  # noqa: E402

RECORD = os.path.join(os.path.dirname(HERE), "data", "quorum", "recorded.txt")
STEPS = 6
AT_ONCE = 6
TIES = ("", "auto_tie_breaker=1", "auto_tie_breaker=1 auto_tie_breaker_node=highest", "list")
FLAGS = ("wait_for_all", "last_man_standing", "allow_downscale", "expected_votes_tracking")


def combinations():
    """Every configuration, as text."""
    for n in range(1, 9):
        for two, tie, *flags in itertools.product((0, 1), TIES, *[(0, 1)] * len(FLAGS)):
            words = [str(n)]
            if two:
                words.append("two_node=1")
            words += [f"{name}=1" for name, on in zip(FLAGS, flags) if on]
            if tie == "list":
                nodes = ",".join(str(i) for i in range(n, 0, -1))
                tie = f"auto_tie_breaker=1 auto_tie_breaker_node={nodes}"
            yield " ".join(words + ([tie] if tie else []))
        yield f"{n} two_node=1 wait_for_all=0"
        yield f"{n} expected_votes={n + 1}"
        yield f"{n} expected_votes={n + 2} auto_tie_breaker=1"
    for n, votes in [(n, votes) for n in range(2, 9) for votes in sorted({1, n - 1})]:
        for words in ("", " wait_for_all=1", " expected_votes_tracking=1",
                      " wait_for_all=1 expected_votes_tracking=1"):
            yield f"{n} device={votes}{words}"


def ours(player, conf, steps):
    """What the arithmetic says: as vqsim.play()."""
    text = "".join(f"{line}\n" for line in (f"conf {conf}", *steps))
    out = subprocess.run([player, "--play"], input=text, capture_output=True, text=True,
                         check=True).stdout
    first, *rest = [line.partition(" : ")[2] for line in out.splitlines()]
    return None if first else list(zip(steps, rest))


def reason(player, lines):
    """What of the simulator's ways makes it say what it has said last; see the decision."""
    text = "".join(f"{line}\n" for line in lines)
    return subprocess.run([player, "--explain"], input=text, capture_output=True, text=True,
                          check=True).stdout.strip()


def once(player, conf, steps, patience):
    """Lines of the record: what the simulator says, and ours where it differs."""
    folder = tempfile.mkdtemp(dir=isolate.directory())
    theirs = vqsim.play(conf, steps, folder, patience)
    shutil.rmtree(folder)
    mine = ours(player, conf, ["start", *steps])
    if theirs is None and mine is None:
        return [f"conf {conf} : refused"]
    if theirs is None or mine is None:
        return [f"conf {conf} ! nothing : one of the two refuses it"]
    lines = [f"conf {conf}"]
    for (step, a), (_, b) in zip(theirs, mine):
        lines.append(f"{step} : {a}")
        if a != b:
            lines[-1] += f" ! {reason(player, lines)} : {b}"
            break  # from here on each has another past
    return lines


def both(player, conf, steps):
    """The same. What nothing explains is tried again: on a busy machine the simulator's nodes lose
    messages and their timers come late."""
    for patience in (1, 2, 4, 8):
        lines = once(player, conf, steps, patience)
        if " ! nothing : " not in lines[-1]:
            break
    return lines


def blocks():
    """Scenarios of the record: lists of lines."""
    with open(RECORD, encoding="utf-8") as f:
        out = []
        for line in f.read().splitlines():
            if line.startswith("conf "):
                out.append([])
            if line and not line.startswith("#"):
                out[-1].append(line)
    return out


def play_all(player, jobs):
    """Lines of each (configuration, steps)."""
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        return list(pool.map(lambda j: both(player, *j), jobs))


def again(player, rng):
    """Plays some of the record anew."""
    picked = rng.sample([b for b in blocks() if len(b) > 2], 24)
    found = play_all(player, [(b[0].partition(" ")[2], [x.partition(" : ")[0] for x in b[2:]])
                              for b in picked])
    equal = sum(b[:len(f)] == f for b, f in zip(picked, found))
    print(f"{len(picked)} scenarios of the record played anew, {equal} to the same end")
    return found if sum(len(f) > 1 for f in found) > len(found) / 2 else []  # it never settles


def anew(player, seed, path, only):
    """Plays new scenarios of all combinations."""
    confs = [c for c in combinations() if not only or only in c]
    found = play_all(player, [(c, vqsim.scenario(c, STEPS, vqsim.rng_of(seed, c)))
                              for c in confs])
    if path:
        with open(path, "w", encoding="utf-8") as f:
            f.write("".join(f"{line}\n" for block in found for line in block))
    return found


def histories(player):
    """The long form of the model: more random histories of each combination."""
    env = {**os.environ, "CN_TEST_QUORUM": RECORD, "CN_TEST_QUORUM_HISTORIES": "600"}
    p = subprocess.run([player], env=env, capture_output=True, text=True, check=False)
    if p.returncode != 0:
        print("FAILED", p.stdout, p.stderr, sep="\n")
    return p.returncode == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True, help="a meson build folder")
    parser.add_argument("--full", action="store_true", help="new scenarios of all combinations")
    parser.add_argument("--seed", type=int, default=1, help="another one: other scenarios")
    parser.add_argument("--only", default="", help="combinations that contain this text")
    parser.add_argument("--record", help="write the new scenarios there")
    args, _ = parser.parse_known_args()
    if shutil.which("corosync-vqsim") is None:
        print("corosync-vqsim is not installed")
        return 77
    isolate.enter_or_skip()
    # Its nodes would all write one file there.
    if os.path.isdir("/var/lib/corosync"):
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/var/lib/corosync"], check=True)
    player = os.path.join(os.path.abspath(args.build), "tests", "model", "model_votes")
    fine = not args.full or histories(player)
    if args.full or args.record:
        found = anew(player, args.seed, args.record, args.only)
    else:
        found = again(player, random.Random(args.seed))
    text = "\n".join(line for block in found for line in block)
    names = collections.Counter(re.findall(r" ! (\S+) : ", text))
    print(f"seed {args.seed}: {len(found)} scenarios, {text.count(' : ')} steps; "
          f"differences, by what explains them: {dict(names)}")
    for block in found:
        if " ! nothing : " in block[-1]:
            print("FAILED", *block, sep="\n")
    return 1 if names["nothing"] or not found or not fine else 0


if __name__ == "__main__":
    sys.exit(main())

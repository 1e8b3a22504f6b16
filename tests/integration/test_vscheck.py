#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Unit test of vscheck.py: a good set of traces passes, and each rule is broken once, by hand, and
must be the one that is reported.

The good set: clients 1.11, 2.12, 3.13 in ring 1.4; the third node goes; the others move to ring
1.8.
"""

import os
import sys
import tempfile

import harness  # noqa: F401
import vscheck

GOOD = {
    "a": """H 1 1 11
C 10 1.11||1.11.1
T 11 1 4 1,2,3
C 12 1.11,2.12||2.12.1
C 13 1.11,2.12,3.13||3.13.1
S 20 1 100 0
M 21 1 11 1 100 0 1
M 22 3 13 1 100 1 1
M 23 2 12 1 100 0 1
C 5000 1.11,2.12|3.13.3|
T 5001 1 8 1,2
S 5010 2 100 0
M 5011 1 11 2 100 0 1
C 5020 1.11|2.12.2|
E 5030 done
""",
    "b": """H 1 2 12
C 12 1.11,2.12||2.12.1
T 12 1 4 1,2,3
C 13 1.11,2.12,3.13||3.13.1
S 20 1 100 0
M 21 1 11 1 100 0 1
M 22 3 13 1 100 1 1
M 23 2 12 1 100 0 1
C 5000 1.11,2.12|3.13.3|
T 5001 1 8 1,2
M 5011 1 11 2 100 0 1
C 5020 1.11|2.12.2|
E 5030 done
""",
    "c": """H 1 3 13
C 13 1.11,2.12,3.13||3.13.1
T 14 1 4 1,2,3
S 20 1 100 1
M 21 1 11 1 100 0 1
M 22 3 13 1 100 1 1
E 30 dead
""",
}

# The end of the third trace if its node was only cut off.
ALONE = "C 4000000 3.13|1.11.3,2.12.3|\nT 4000001 3 8 3\nE 4000002 dead"

# name: (rule that must be reported, trace, text there, text instead of it). The text "" instead
# takes the line away.
BROKEN = {
    "damaged bytes": ("corrupt", "b", "M 21 1 11 1 100 0 1", "M 21 1 11 1 100 0 0"),
    "a message that nobody sent": ("corrupt", "a", "M 23 2 12 1 100 0 1", "M 23 2 99 1 100 0 1"),
    "a message that was refused": ("corrupt", "a", "S 5010 2 100 0\n", ""),
    "a message twice": ("twice", "a", "M 22 3", "M 21 1 11 1 100 0 1\nM 22 3"),
    "two orders": ("order", "c", "M 21 1 11 1 100 0 1\nM 22 3 13 1 100 1 1",
                   "M 21 3 13 1 100 1 1\nM 22 1 11 1 100 0 1"),
    "a sender's messages out of order": ("order", "a", "M 5011 1 11 2 100 0 1\n",
                                         "M 5011 1 11 2 100 0 1\nM 5012 1 11 1 100 0 1\n"),
    "a hole": ("gap", "b", "M 5011 1 11 2", "M 5011 1 11 3"),
    "a message at one of two that moved together": ("same", "b", "M 23 2 12 1 100 0 1\n", ""),
    "the same messages in two orders": ("same", "b", "M 22 3 13 1 100 1 1\nM 23 2 12 1 100 0 1",
                                        "M 22 2 12 1 100 0 1\nM 23 3 13 1 100 1 1"),
    "a change of the group at another place": (
        "same", "b", "C 13 1.11,2.12,3.13||3.13.1\nS 20 1 100 0\nM 21 1 11 1 100 0 1\n",
        "S 20 1 100 0\nM 21 1 11 1 100 0 1\nC 13 1.11,2.12,3.13||3.13.1\n"),
    "more than the others before leaving": ("same", "a", "M 5011 1 11 2 100 0 1\nC 5020",
                                            "M 5011 1 11 2 100 0 1\nM 5012 2 12 2 100 0 1\nC 5020"),
    "an own message that does not come back": ("self", "b", "M 23 2 12 1 100 0 1\n", ""),
    "a SAFE message that a survivor lacks": ("safe", "b", "M 22 3 13 1 100 1 1\n", ""),
    "a SAFE message only at the last to join, which crashes": (
        "safe", "c", "E 30 dead", "S 24 2 100 1\nM 25 3 13 2 100 1 1\nE 30 dead"),
    "a SAFE message only here, after the fault and before the token is missed": (
        "safe", "c", "E 30 dead", "S 24 2 100 1\nM 1001 3 13 2 100 1 1\n" + ALONE),
    "a member out of nowhere": ("members", "a", "C 5000 1.11,2.12|3.13.3|",
                                "C 5000 1.11,2.12,9.9|3.13.3|"),
    "members out of order": ("members", "a", "C 12 1.11,2.12|", "C 12 2.12,1.11|"),
    "a message from no member": ("members", "a", "C 5000 1.11,2.12|3.13.3|",
                                 "C 5000 1.11,2.12|3.13.3|\nM 5000 3 13 2 100 0 1"),
    "a reason that is none": ("members", "a", "|3.13.3|", "|3.13.9|"),
    "joining for a reason of leaving": ("members", "a", "||3.13.1", "||3.13.2"),
    "two ideas of one ring": ("members", "b", "T 5001 1 8 1,2", "T 5001 1 8 1,2,3"),
    "a ring without oneself": ("members", "b", "T 5001 1 8 1,2", "T 5001 1 8 1,3"),
    "a word after the own leave": ("members", "b", "E 5030 done", "C 5021 |1.11.2|\nE 5030 done"),
    "a run that did not end": ("end", "a", "E 5030 done", "E 5030 mcast"),
    "a client that ended without a word": ("end", "c", "E 30 dead\n", ""),
}

# What looks like a violation and is none: (trace, text there, text instead, more arguments).
FINE = {
    "nothing": ("a", "", "", {}),
    # Whoever crashes may have seen what the others never get, if it was not SAFE.
    "the crashed node saw more": ("c", "E 30 dead", "M 25 3 13 2 100 0 1\nE 30 dead", {}),
    # Once the token was missed it may have been delivered in the transitional configuration.
    "a SAFE message only here, after the ring stood still": (
        "c", "E 30 dead", "S 24 2 100 1\nM 2000000 3 13 2 100 1 1\n" + ALONE, {}),
    # Nor can one tell if the ring ended without a fault, unless it stood still behind the message.
    "a SAFE message only here, no fault": (
        "c", "E 30 dead", "S 24 2 100 1\nM 25 3 13 2 100 1 1\nC 40 3.13|1.11.3,2.12.3|\n"
        "T 41 3 8 3\nE 50 dead", {"faults": [0.1]}),
    # A daemon's end needs no token timeout, so the silence may be that of a synchronisation.
    "a SAFE message only here, before a silence with a stall": (
        "c", "E 30 dead", "S 24 2 100 1\nM 1001 3 13 2 100 1 1\n" + ALONE, {"stalls": [(1, 2)]}),
    "a client that we killed": ("c", "E 30 dead\n", "", {"killed": [13]}),
    "a Corosync that tells on after the own leave": (
        "b", "E 5030 done", "C 5021 |1.11.2|\nE 5030 done", {"told_on": "b"}),
    "a line cut by a kill": ("c", "E 30 dead\n", "M 25 3 1", {"killed": [13]}),
}


def check(folder, name, old, new, **args):
    """What vscheck reports for the good set with one text replaced."""
    args.setdefault("faults", [0.001])
    args["told_on"] = [os.path.join(folder, trace) for trace in args.get("told_on", "")]
    paths = []
    for trace, text in GOOD.items():
        if trace == name:
            if old not in text:
                raise AssertionError(f"{old!r} is not in trace {name}")
            text = text.replace(old, new, 1)
        paths.append(os.path.join(folder, trace))
        with open(paths[-1], "w", encoding="ascii") as f:
            f.write(text)
    return vscheck.check(paths, **args)


def before_the_join(folder):
    """What is reported for a client that is told of ring 1.8, but joins only in the next."""
    end = "T 30 1 12 1,2\nC 31 1.11,2.12||2.12.1\nE 40 dead\n"
    traces = {"a": "H 1 1 11\nC 10 1.11||1.11.1\nT 11 1 4 1,2\nT 20 1 8 1,2\nS 21 1 100 0\n"
                   "M 22 1 11 1 100 0 1\n" + end,
              "b": "H 1 2 12\nT 20 1 8 1,2\n" + end}
    for trace, text in traces.items():
        with open(os.path.join(folder, trace), "w", encoding="ascii") as f:
            f.write(text)
    return vscheck.check([os.path.join(folder, trace) for trace in traces], faults=[0.001])


def main():
    with tempfile.TemporaryDirectory() as folder:
        bad = before_the_join(folder)
        for name, (trace, old, new, args) in FINE.items():
            found = check(folder, trace, old, new, **args)
            if found:
                bad.append(f"{name}: is fine, but {found}")
        for name, (rule, trace, old, new) in BROKEN.items():
            found = check(folder, trace, old, new)
            if not any(line.startswith(rule + ":") for line in found):
                bad.append(f"{name}: must break rule {rule}, but {found}")
    print("\n".join(bad + [f"{len(FINE)} good and {len(BROKEN)} bad sets of traces, "
                           f"{len(bad)} judged wrongly"]))
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())

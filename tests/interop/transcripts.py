# SPDX-License-Identifier: BSD-3-Clause
"""Compares what a program printed on Corosync and on Coronet."""

import vsrun


def same(what, a, b):
    """Two texts, line by line."""
    if a == b:
        return
    theirs, ours = str(a).splitlines(), str(b).splitlines()
    for i in range(max(len(theirs), len(ours))):
        x = theirs[i] if i < len(theirs) else "(nothing)"
        y = ours[i] if i < len(ours) else "(nothing)"
        if x != y:
            raise vsrun.Failed(f"{what}, line {i + 1}:\n  corosync: {x}\n  coronet:  {y}")
    raise vsrun.Failed(f"{what}: {a!r} and {b!r}")


def fine(result):
    """What a program of ours has seen: the text of a pair of its status and its text. On either
    daemon it has to get to its end."""
    status, text = result
    if status != 0:
        raise vsrun.Failed(f"it ended with {status}:\n{text}")
    return text


def equal(theirs, ours):
    both = dict(ours)
    for what, seen in theirs:
        mine = both.pop(what, "(is not there)")
        if isinstance(seen, tuple) and isinstance(mine, tuple):
            same(what, seen[1], mine[1])
            same(what + ": status", seen[0], mine[0])
        else:
            same(what, seen, mine)
    if both:
        raise vsrun.Failed(f"only here: {sorted(both)}")

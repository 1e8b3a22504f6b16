#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A large cluster on encrypted knet, with default timers. Each node has a client that sends once a
second. All keep one ring and get the same messages in the same order; then the representative is
killed, and returns. 34 nodes run for five seconds; with --full, also 128 for ten minutes. Those
need the host to themselves, and the permission for real-time priority. If they form no first ring
while they keep one or two CPUs busy, the host is too slow for them, and the play is void.
"""

import functools
import os
import re

import harness  # noqa: F401
import many_nodes
import vsrun
from checks import Failed, Void, expect, expect_equal, outcome

# CPUs that are busy for this share of the wait for a ring cannot keep up with the daemons.
BUSY_SHARE = 0.95
# With more CPUs, 128 daemons that use them all up do so by their own fault.
SLOW_CPUS_MAX = 2


def busy_seconds():
    """How long each CPU that this process may use has not been idle since the host's start."""
    names = {f"cpu{cpu}" for cpu in os.sched_getaffinity(0)}
    with open("/proc/stat", encoding="ascii") as f:
        rows = [[int(n) for n in words[1:9]] for words in map(str.split, f) if words[0] in names]
    return [(sum(row) - row[3] - row[4]) / os.sysconf("SC_CLK_TCK") for row in rows]


def one_ring(args, nodes=many_nodes.FEWEST, seconds=5, realtime=False):
    with many_nodes.started(args.build, nodes, realtime=realtime) as run:
        verdict = many_nodes.keep_one_ring(run, seconds)
        many_nodes.restart(run, 1)
    return verdict


def unless_too_slow(part, measure=busy_seconds):
    """Plays a part. Only the lack of a first ring can be void: after it the host has kept up."""
    before = measure()
    try:
        return part()
    except Failed as error:
        busy = [now - then for now, then in zip(measure(), before)]
        if (re.match(r"no first ring: node \d+: ring is ", str(error))
                and len(busy) <= SLOW_CPUS_MAX
                and min(busy) >= BUSY_SHARE * many_nodes.PATIENCE_S):
            raise Void(f"the host is too slow: each of its {len(busy)} CPUs was busy for "
                       f"{min(busy):.0f} s, and no first ring formed in {many_nodes.PATIENCE_S} s"
                       ) from error
        raise


def planted_failures(_args):
    """A slow host excuses nothing but the lack of a first ring."""
    no_ring, full = "no first ring: node 1: ring is None", many_nodes.PATIENCE_S
    for text, busy, wanted in ((no_ring, [full, full], "Void"), (no_ring, [full, 5], "Failed"),
                               (no_ring, [full] * 4, "Failed"),
                               ("no first ring: node 1: its daemon has ended", [full], "Failed"),
                               ("the ring has changed", [full, full], "Failed")):
        play = functools.partial(unless_too_slow, functools.partial(expect, False, text),
                                 [busy, [0] * len(busy)].pop)
        expect_equal(f"`{text}` with CPUs that were busy for {busy} s", outcome(play), wanted)
    expect_equal("the measured CPUs", len(busy_seconds()), len(os.sched_getaffinity(0)))


def main():
    args = vsrun.arguments(__doc__)
    parts = [("planted failures", planted_failures), ("one ring", one_ring)]
    if args.full and not vsrun.sanitized(args.build):
        parts.append(("128 nodes",
                      lambda a: unless_too_slow(lambda: one_ring(a, 128, 600, realtime=True))))
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()

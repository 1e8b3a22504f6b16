#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Partitions and merges under load: rings of three coronetd, and mixed with Debian's corosync.

A node that comes in by a merge has no beginning of the messages that the others' senders are in the
middle of. What must hold, judged from what the clients wrote down:

  - in a ring of coronetd alone nothing is missing in equal views;
  - beside corosync, a node that joins misses at most one message of each other node at each merge:
    the first. A coronetd counts and logs each such loss;
  - beside two corosyncs, a node may miss the last messages of a node that is cut off, if one
    corosync has retransmitted a token to the other. A coronetd counts and logs that too;
  - outside these losses all of vscheck.py's rules hold.

What corosync misses of corosync's senders has no bound. It is counted and printed. Where the views
differ it breaks the rule `gap`; if nothing else is wrong, that play is void and is repeated.
"""

import os
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import netns  # noqa: E402
import vsrun  # noqa: E402
from mixed_merge import MERGES, NODES, judge, logs_of, part  # noqa: E402

RINGS = {"three coronetd": "rrr", "two coronetd, one corosync": "rrc",
         "one coronetd, two corosync": "rcc"}


def repeated_token(letters):
    """Node 2's last frames reach only node 3, a corosync, which also gets that token twice. Then
    node 2 is cut off, so that only node 3 can retransmit the frames."""
    def act(args):
        with vsrun.Run(args.build, 3, {"token": 2000}, seed=args.seed, transport="udpu",
                       quick=True) as run:
            for n, letter in zip(NODES, letters):
                if letter == "c":
                    run.cluster.nodes[n].kind = netns.Corosync()
            run.up()
            for n in NODES:
                run.client(n, "--min", 24, "--max", 400, "--rate", 200, "--safe", 0)
            # A client is compared with others only in the rings after the one that it has joined.
            run.joined()
            run.clients_have(50, 60)
            run.fault()
            run.cluster.partition([1], [2, 3])
            run.wait([1])
            run.cluster.merge()
            run.wait(list(NODES))
            run.clients_have(max(c.got() for c in run.clients) + 200, 60)
            run.fault()
            run.cluster.pause(2)  # the token stops there, and messages queue up
            run.cluster.cut(2, 1)
            run.cluster.cut(1, 2)
            run.cluster.resume(2)
            time.sleep(run.token_ms / 1000 / 3)  # longer than the token's retransmit timeout
            run.cluster.partition([2], [1, 3])
            run.wait([1, 3])
            run.cluster.merge()
            run.wait(list(NODES))
            run.finish()
            bad, text = judge(run, logs_of(run, letters), letters)
            if bad:
                raise vsrun.Unsafe("\n".join(bad[:20] + [text]))
            return f"{text}; frames missed: {run.figures(1)['srp.frames_missed']}"
    return act


def led_by_corosync(args):
    """Two halves, each of a corosync as the representative and a coronetd that alone has clients.
    They send so often that neither half is ever at rest, and yet the halves find each other."""
    coronet = netns.Coronet.of_build(args.build)
    with vsrun.Run(args.build, 4, seed=args.seed, kind=coronet, transport="udpu",
                   quick=True) as run:
        for n in (1, 3):
            run.cluster.nodes[n].kind = netns.Corosync()
        run.up()
        for n in (2, 4):
            run.client(n, "--min", 24, "--max", 400, "--rate", 500, "--safe", 0)
        for _ in range(MERGES[args.full]):
            run.cluster.partition([1, 2], [3, 4])
            run.wait([1, 2])
            run.wait([3, 4])
            time.sleep(0.3)
            run.cluster.merge()
            # Not at the corosyncs: their probes' messages would be heard by the other half.
            run.cluster.wait_ring([1, 2, 3, 4], nodeids=[2, 4], timeout=20)
        run.finish()
        run.cluster.stop()
        return f"{MERGES[args.full]} merges"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    knet = netns.Knet(crypto="openssl")
    short = {"rrr": "udpu", "rrc": knet, "rcc": "udpu"}
    runs = [(name, letters, transport) for transport in ("udpu", knet, "udp")
            for name, letters in RINGS.items()
            if args.full or transport == short[letters]]
    vsrun.parts(args, [(f"{name}, {transport}", part(letters, transport))
                       for name, letters, transport in runs]
                + [("a coronetd repeats a token, udpu", repeated_token("rrc")),
                   *([("a corosync repeats a token, udpu", repeated_token("rcc"))] * args.full),
                   ("halves led by corosync, udpu", led_by_corosync)])
    return 0


if __name__ == "__main__":
    sys.exit(main())

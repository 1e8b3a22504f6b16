#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A flood beside short messages on real daemons, behind a switch with slow ports and small buffers.
hot_ring.transport() has the part that each transport must pass."""

import json
import os
import sys

import harness
import hot_ring
import netns
import shaping
import vsrun
from checks import expect, expect_equal, expect_safe

FLOOD = ("--rate", 400, "--min", 60000, "--max", 70000)
SHORT = ("--random", "--rate", 100, "--max", 500)
KNET = netns.Knet(1, "openssl")
# Bounds of what the ports drop with congestion control, and without it [%]. Typical are 0.1 and 14,
# but a busy host spoils some round trips, and slows the bursts that overflow a port.
CONTROLLED_MAX, UNCONTROLLED_MIN = 3, 5


def congestion_limit(run, node):
    return json.loads(hot_ring.status(run, node, "--json"))["congestion_limit"]


def dropped_percent(args, run, queues):
    """Starts a flood beside short messages, and measures what the ports drop once it flows."""
    for node in run.nodes:
        run.client(node, *SHORT)
    run.client(1, *FLOOD)
    hot_ring.grows(run, "srp.mcast_tx", 5000)
    before = queues.counts()
    hot_ring.grows(run, "srp.mcast_tx", 100000 if args.full else 10000)
    return (queues.counts() - before).dropped_percent


def shallow_buffers(args):
    """Few packets are dropped, and short messages pass the long ones, also through a crash."""
    with vsrun.Run(args.build, 3, seed=args.seed, transport=KNET) as run:
        run.up()
        ring = run.wait()
        with shaping.shaped(run.cluster, shaping.SHALLOW_PORTS) as queues:
            dropped = dropped_percent(args, run, queues)
            expect(dropped < CONTROLLED_MAX, f"{dropped:.1f} % of the packets were dropped")
            # Beside short messages a hot ring allows a flood a shorter queue, under another name.
            limits = ("sharing" if args.hot else "delay", "loss")
            vsrun.wait_for(lambda: congestion_limit(run, 1) in limits, 30,
                           lambda: hot_ring.status(run, 1))
            expect("\ncongestion window: " in hot_ring.status(run, 1), "the status has no window")
            expect_equal("the ring", run.wait(), ring)
            run.kill(3)
            run.wait()
            hot_ring.grows(run, "srp.mcast_interleaved", 20, [1])
        return f"{dropped:.2f} % dropped; {hot_ring.end(run)}"


def delivery_order(run, n_long, then):
    program = os.path.join(harness.LIB, "long_then_short.py")
    return run.cluster.run(1, [sys.executable, program, str(n_long), then]).stdout.strip()


def ordered_by_a_call(args):
    """What a client has sent before a call that waits for the daemon, or before its end, precedes
    another client's later message."""
    with vsrun.Run(args.build, 2, seed=args.seed) as run:
        run.up()
        run.wait()
        with shaping.shaped(run.cluster, shaping.SHALLOW_PORTS):
            for then in ("local_get", "membership_get", "iteration", "other handle", "polls",
                         "leave", "finalize", "exit", "zcb"):
                expect_safe(delivery_order(run, 4, then) == "LLLLs", f"passed a {then}")
            vsrun.wait_for(lambda: delivery_order(run, 4, "pause") != "LLLLs", 30,
                           "the short message does not pass")


def turned_off(args):
    """The ring, the ports and the load of shallow_buffers() lose much without congestion control,
    which shows that the little loss there is its merit."""
    with vsrun.Run(args.build, 3, {"congestion_control": "no"}, seed=args.seed,
                   transport=KNET) as run:
        run.up()
        run.wait()
        with shaping.shaped(run.cluster, shaping.SHALLOW_PORTS) as queues:
            delivery_order(run, 4, "pause")
            dropped = dropped_percent(args, run, queues)
            expect(dropped >= UNCONTROLLED_MIN, f"only {dropped:.1f} % of the packets were dropped")
        expect_equal("interleaved frames", run.fresh_figures(1)["srp.mcast_interleaved"], 0)
        expect_equal("the limit", congestion_limit(run, 1), "off")
        return f"{dropped:.2f} % dropped; {hot_ring.end(run)}"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                [("shallow buffers", shallow_buffers), ("ordered by a call", ordered_by_a_call),
                 ("turned off", turned_off)])

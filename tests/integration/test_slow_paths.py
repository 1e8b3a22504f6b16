#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A flood on a slow or distant link costs no member, and all messages are delivered. The daemons
have the default timeouts and the short patience. sim_paths judges rates and delays.
--full adds a ring of eight, and a round trip of 60 ms."""

import argparse
import os
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial

import harness  # noqa: F401
import hot_ring
import shaping
import vsrun
from checks import NotRun, expect, expect_equal
from shaping import Place, Shape

FLOOD = ("--rate", 40, "--min", 60000, "--max", 70000)
SHORT = ("--random", "--rate", 10, "--max", 100)
TOTEM = {"token": 3000, "patience": "short"}
# The largest window. A flood of several of them has had every chance to fill the queues [frames].
WINDOW = 512


@contextmanager
def delayed(run: vsrun.Run, one_way_ms: int, nodes: Sequence[int]) -> Iterator[None]:
    """What these nodes receive arrives so much later."""
    if nodes and not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        raise NotRun("the delay line needs /dev/net/tun")
    with ExitStack() as stack:
        for node in nodes:
            line = stack.enter_context(run.cluster.popen(
                node, [f"{run.build}/perf/delay-line", "delay", str(one_way_ms * 1000)],
                stdout=subprocess.PIPE))
            stack.callback(line.terminate)
            expect(line.stdout.readline(), f"the delay line of node {node} does not start")
            stack.enter_context(shaping.detoured(run.cluster, node))
        yield


def flood(run: vsrun.Run, windows: int) -> None:
    """Node 1 floods alone, with a parked token, and then beside the last node's short messages."""
    run.client(1, *FLOOD)
    hot_ring.grows(run, "srp.mcast_tx", windows * WINDOW, [1])
    short = run.client(run.nodes[-1], *SHORT)
    run.joined()
    hot_ring.grows(run, "srp.mcast_tx", windows * WINDOW // 2, [1])
    vsrun.wait_for(lambda: short.got() >= 20, 60, "the short messages' client gets nothing")


def keeps_members(args: argparse.Namespace, n_nodes: int, shape: Shape, round_trip_ms: int,
                  windows: int) -> str:
    """The ring is the same after a flood."""
    with vsrun.Run(args.build, n_nodes, TOTEM, seed=args.seed) as run:
        run.up()
        ring = run.wait()
        with shaping.shaped(run.cluster, shape) as queues, \
                delayed(run, round_trip_ms // 2, run.nodes if round_trip_ms else []):
            flood(run, windows)
            dropped = queues.counts().dropped_percent
            expect_equal("the ring", run.wait(), ring)
        return f"{dropped:.1f} % dropped; {hot_ring.end(run)}"


def stop_beside_far_node(args: argparse.Namespace) -> str:
    """Node 3 is 20 ms away behind a slow port. Node 2 stops during a flood, and only it leaves."""
    with vsrun.Run(args.build, 3, TOTEM, seed=args.seed) as run:
        run.up()
        with shaping.shaped(run.cluster, Shape(Place.PORTS, 10, 4096), 3), delayed(run, 20, [3]):
            flood(run, 4)
            run.fault()
            expect_equal("how node 2 has ended", run.cluster.stop(2), {2: 0})
            ring = run.wait([1, 3])
            hot_ring.grows(run, "srp.mcast_tx", 2 * WINDOW, [1])
            expect_equal("the ring", run.wait([1, 3]), ring)
            for node in (1, 3):
                expect_equal(f"timeouts of node {node}", run.timeouts(node), 0)
        return str(hot_ring.end(run))


def main() -> None:
    """Plays the parts."""
    args = vsrun.arguments(__doc__)
    paths = {"2 Mbit/s, deep queue": (3, Shape(Place.HOSTS, 2, 4096), 0, 2),
             "20 ms, small buffer": (3, Shape(Place.PORTS, 10, 48), 20, 10)}
    if args.full:
        paths["eight nodes, 20 ms, deep queue"] = (8, Shape(Place.HOSTS, 10, 8192), 20, 4)
        paths["60 ms, small buffer"] = (3, Shape(Place.PORTS, 20, 96), 60, 10)
    parts = [(name, partial(keeps_members, n_nodes=n, shape=shape, round_trip_ms=ms, windows=w))
             for name, (n, shape, ms, w) in paths.items()]
    vsrun.parts(args, [*parts, ("a stop beside a far node", stop_beside_far_node)])


if __name__ == "__main__":
    main()

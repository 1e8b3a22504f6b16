#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Replicas whose snapshot_begin() takes 300 ms take their snapshots in turn, also after a restart
and a refill. The longest wait of a request is printed, and not judged."""

import argparse
import itertools
import shutil

import harness  # noqa: F401
import vsrun
from chain import PATIENCE, Chain
from checks import expect

REQUEST_BYTES = 65536
# Half of a replica's share of the 64 MiB between two of its snapshots [requests].
LEAST_GAP = (64 << 20) // REQUEST_BYTES // 3 // 2


def snapshots(g: Chain, after: int) -> list[tuple[int, int]]:
    """The index and the replica of each snapshot behind this index."""
    return sorted((int(line.split()[1]), node) for node in g.nodes
                  for line in (g.dir / f"replica{node}.trace").read_text().splitlines()
                  if line.startswith("snapshot") and line.endswith(".")
                  and int(line.split()[1]) > after)


def play_round(g: Chain) -> list[tuple[int, int]]:
    """Waits for a snapshot of each replica."""
    first = max(g.last_write(f"replica{node}") for node in g.nodes)
    vsrun.wait_for(lambda: {node for _, node in snapshots(g, first)} == set(g.nodes), 3 * PATIENCE,
                   lambda: f"only these snapshots were taken: {snapshots(g, first)}")
    taken = snapshots(g, first)
    expect(all(b[0] - a[0] >= LEAST_GAP for a, b in itertools.pairwise(taken)),
           f"snapshots are close together: {taken}")
    return taken


def longest_wait_ms(g: Chain) -> int:
    longest = 0
    for trace in g.traces("client*"):
        submitted = dict(numbers for word, numbers in trace if word == "submit")
        longest = max([longest, *(numbers[1] - submitted[numbers[0]]
                                  for word, numbers in trace if word == "done")])
    return longest // 1000000


def turns(args: argparse.Namespace) -> str:
    client = {"size": REQUEST_BYTES, "pause_ms": 15, "follow": None}
    with Chain(args, hosts=3, rate=0, client=client,
               options={"snapshot_ms": 300, "no_sync": 1}) as g:
        g.start()
        g.whole()
        g.start_clients()
        taken = [pair for _ in range(4 if args.full else 1) for pair in play_round(g)]
        wait_ms = longest_wait_ms(g)
        g.kill(1)
        g.start(1)
        g.whole()
        g.kill(3)
        shutil.rmtree(g.outside(3, g.directory(3)))
        g.start(3)
        g.whole()
        taken += play_round(g)
        return f"{taken}; before the faults, no request has waited over {wait_ms} ms"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("turns", turns)])

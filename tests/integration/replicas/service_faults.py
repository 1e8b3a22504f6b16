# SPDX-License-Identifier: BSD-3-Clause
"""Faults to play to a service and its clients' hosts: partitions and lost disks."""

import random
import shutil
import time

import harness  # noqa: F401
import vsrun
from chain import PATIENCE, Chain
from replica_faults import others


def cut_off(g: Chain, dice: random.Random, nodes: list[int], _settled: bool) -> None:
    """Each client reaches these nodes, the others, both or neither."""
    sides = [nodes, others(g, nodes)]
    for host in g.hosts:
        for side in dice.sample((0, 1), dice.choice((0, 1, 1, 2))):
            sides[side] = [*sides[side], host]
    for place in g.cluster.nodes.values():
        heard = {n for side in sides if place.id in side for n in side}
        place.cut_from = {address for n, other in g.cluster.nodes.items() if n not in heard
                          for address in (other.addr, g.ip(n))}
        place.rules_apply()
    time.sleep(dice.uniform(0.3, 1.5))
    g.cluster.merge()


def lose_disk(g: Chain, _dice: random.Random, nodes: list[int], _settled: bool) -> None:
    """The sessions come back in a peer's log or snapshot."""
    g.whole()
    g.kill(nodes[0])
    shutil.rmtree(g.directory(nodes[0]))
    g.start(nodes[0])
    g.whole()
    # Its log may be short now, and a follower with a short session waits for no other.
    index = g.last_write(f"replica{nodes[0]}")
    for host in g.hosts:
        vsrun.wait_for(lambda h=host: g.last_write(f"client{h}") >= index, PATIENCE,
                       f"follower {host} stays behind")

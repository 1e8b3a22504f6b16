# SPDX-License-Identifier: BSD-3-Clause
"""Faults to play to durable replicas: kills, freezes, restarts of daemons and lost datagrams."""

import time

import harness  # noqa: F401
from network_faults import nft
# The magic of a replica's datagram, behind the headers of UDP, of Totem and of a DIRECT packet.
IS_DATAGRAM = f"@th,{8 * (8 + 13 + 32)},16 0x01d7"


def others(g, nodes):
    return [n for n in g.nodes if n not in nodes]


def meanwhile(g, dice, struck, settled):
    """The time that a fault lasts. A majority that it has spared goes on."""
    if settled and len(struck) == 1:
        g.working(*others(g, struck))
    else:
        time.sleep(dice.uniform(0, 0.7))


def kill(g, dice, nodes, settled):
    g.kill(*nodes)
    meanwhile(g, dice, nodes, settled)
    g.start(*nodes)


def kill_hosts(g, dice, nodes, settled):
    g.cluster.kill(*nodes)
    kill(g, dice, nodes, settled)


def restart_daemons(g, dice, nodes, settled):
    """The replicas stay, and join again by themselves."""
    if daemons := [n for n in nodes if n not in g.embedded]:
        dice.choice((g.cluster.kill, g.cluster.stop))(*daemons)
        meanwhile(g, dice, daemons, settled)
        g.start(*daemons)


def freeze(g, dice, nodes, settled):
    g.freeze(*nodes)
    meanwhile(g, dice, nodes, settled)
    g.freeze(*nodes, on=False)


def freeze_daemons(g, dice, nodes, settled):
    g.cluster.pause(*nodes)
    meanwhile(g, dice, nodes, settled)
    g.cluster.resume(*nodes)


def drop(hook, match, *nodes):
    """The fault of a filter on these nodes."""
    def fault(cluster):
        for node in nodes:
            nft(cluster, node, hook, f"meta l4proto udp {match} drop")
    return fault

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas on real daemons and embedded nodes, under load, through rounds of kills of one,
two or all, restarts of daemons, partitions, freezes, power failures and changes of mode: no
acknowledged write is lost, no applied one is taken back, and no read is stale.

The short form has each kind of fault once. With --full there are 200 rounds in random order, and
every third fault strikes before the group has recovered from the one before.
"""

import random
import time

import harness  # noqa: F401
import netns
import vsrun
from ledger import QUICK, Ledgers
from replica_faults import (freeze, freeze_daemons, kill, kill_hosts, meanwhile, others,
                            restart_daemons)


def cut_off(g, dice, nodes, settled):
    """Each of the nodes is alone."""
    g.cluster.partition(others(g, nodes))
    meanwhile(g, dice, nodes, settled)
    g.cluster.merge()


def lose_packets(g, dice, nodes, _settled):
    g.cluster.loss(20, *nodes)
    time.sleep(dice.uniform(0.2, 0.7))
    g.cluster.loss(0, *nodes)


def cut_power(g, dice, nodes, settled):
    g.power_failure(*nodes)
    meanwhile(g, dice, nodes, settled)
    g.start(*nodes)


def change_mode(g, _dice, _nodes, settled):
    """Corosync joins the ring, which then has no datagrams, or leaves it."""
    joins = not g.cluster.alive(4)
    (g.cluster.start if joins else g.cluster.kill)(4)
    if settled:
        g.wait_mode("ordered" if joins else "direct")


SHORT = [(kill, 1), (kill, 2), (kill_hosts, 3), (restart_daemons, 1), (restart_daemons, 3),
         (cut_off, 1), (cut_off, 3), (freeze, 1), (freeze_daemons, 1), (lose_packets, 1)]
BRIEF = [(kill, 1), (kill_hosts, 3), (cut_off, 1), (restart_daemons, 2)]
POWER = [(cut_power, 1), (cut_power, 2), (cut_power, 3), (cut_power, 3)]
MODES = [(change_mode, 1), (change_mode, 1)]


def rounds(args, plan, more, options=None, **settings):
    """Runs the plan, and with --full further random faults, up to `more` rounds in all."""
    dice = random.Random(args.seed)
    kinds = sorted({fault for fault, _ in SHORT + plan}, key=lambda fault: fault.__name__)
    options = {"size": 65536, "retention": 1, **(options or {})}
    with Ledgers(args, options=options, totem=QUICK, **settings) as g:
        g.start()
        g.whole()
        for fault, count in plan:
            fault(g, dice, dice.sample(g.nodes, count), True)
            g.working()
        settled = True
        for number in range(len(plan), more * args.full):
            fault = dice.choice(kinds)
            nodes = dice.sample(g.nodes, dice.choice((1, 1, 2, len(g.nodes))))
            print(f"        round {number + 1}: {fault.__name__} {nodes}", flush=True)
            fault(g, dice, nodes, settled)
            if settled := dice.random() < 2 / 3:
                g.working()
            else:
                time.sleep(dice.uniform(0, 0.3))
        g.whole()
        return f"{max(len(plan), more * args.full)} rounds; {g.verdict()}"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [
        ("udpu", lambda a: rounds(a, SHORT, 40)),
        ("power failures", lambda a: rounds(a, POWER + MODES, 200, disks=True,
                                            outsider=netns.Corosync())),
        ("own state", lambda a: rounds(a, POWER[1:3], 30, {"own": 1}, disks=True)),
        ("knet with a key", lambda a: rounds(a, BRIEF, 30, transport=netns.Knet(crypto="openssl"))),
        ("af_xdp", lambda a: rounds(a, BRIEF, 30, kind=netns.CoronetXdp.of_build(a.build))),
        ("embedded", lambda a: rounds(a, BRIEF, 30, embedded=(1, 2)))])


if __name__ == "__main__":
    main()

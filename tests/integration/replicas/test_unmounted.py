#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""All replicas of a recorded group start on empty directories, as when no disk is mounted. They
wait until the disks are back, or the group is retired."""

import argparse
import os
import shutil

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect, expect_equal, expect_safe
from ledger import Ledgers

RETIRE = "`coronet replica retire`"


def record(g: Ledgers, node: int) -> str:
    cmapctl = os.path.join(g.build, "apps", "corosync-tools", "corosync-cmapctl")
    return str(g.cluster.run(node, [cmapctl, "shared.coronet.groups."], check=False).stdout)


def begin(g: Ledgers, *nodes: int) -> None:
    g.start(*nodes)
    g.whole()
    vsrun.wait_for(lambda: all(record(g, n) for n in nodes), 60, "the group is not recorded")


def unmount(g: Ledgers, *nodes: int) -> None:
    for node in nodes:
        os.rename(g.directory(node), g.directory(node) + ".unmounted")


def mount(g: Ledgers, *nodes: int) -> None:
    for node in nodes:
        shutil.rmtree(g.directory(node))
        os.rename(g.directory(node) + ".unmounted", g.directory(node))


def stop(g: Ledgers) -> None:
    """Stops the replicas in order, so that an embedded node stores its keys."""
    for node in list(g.running):
        g.running.pop(node).close()


def all_wait(g: Ledgers) -> None:
    def waits(node: int) -> bool:
        expect_safe(g.running[node].status()["state"] != "ready",
                    f"node {node} serves a blank state")
        return RETIRE in g.running[node].ask("why")

    vsrun.wait_for(lambda: all(map(waits, g.running)), 60, "the replicas name no remedy")
    g.silent(*g.running, seconds=2)
    expect(all(map(waits, g.running)), "the replicas have stopped waiting")


def reboot(args: argparse.Namespace, embedded: tuple[int, ...] = ()) -> str:
    with Ledgers(args, rate=50, embedded=embedded, extra=ledger.QUORUM) as g:
        begin(g, *g.nodes)
        stop(g)
        if not embedded:
            g.cluster.stop()
        unmount(g, *g.nodes)
        g.start()
        all_wait(g)
        stop(g)
        mount(g, *g.nodes)
        g.start()
        g.whole()
        return str(g.verdict(least=20))


def embedded_reboot(args: argparse.Namespace) -> str:
    return reboot(args, embedded=(1, 2, 3))


def retired(args: argparse.Namespace) -> None:
    """The daemons keep running, and `retire` runs beside the replicas that wait for it."""
    with Ledgers(args, rate=50, options={"no_sync": 1}) as g:
        begin(g, *g.nodes)
        stop(g)
        unmount(g, *g.nodes)
        g.rate = 0
        g.start()
        all_wait(g)
        vsrun.wait_for(lambda: RETIRE in g.coronet(2, "groups").stdout, 60, "no remedy is shown")
        g.admin(2, "retire", "--timeout=60", "ledger")
        for console in g.running.values():
            expect_equal("the new group's index", console.wait_ready(3)["index"], "0")


def new_hosts(args: argparse.Namespace) -> None:
    """Only a node without a replica has the record, so the others get it as they join. A creation
    needs no `retire`."""
    with Ledgers(args, nodes=4, replicas=2, rate=50) as g:
        g.cluster.start(*g.nodes)
        begin(g, 1, 2)
        stop(g)
        g.cluster.stop()
        for node in 3, 4:
            shutil.rmtree(g.cluster.nodes[node].state_dir)
            os.mkdir(g.cluster.nodes[node].state_dir)
        g.cluster.start(1)
        g.cluster.start(3, 4)
        g.cluster.wait_ring([1, 3, 4])
        g.rate = 0
        g.start(3, 4)
        all_wait(g)
        g.kill(3)
        g.admin(3, "create", "ledger", g.directory(3))
        g.start(3)
        expect_equal("the new group's index", g.running[3].wait_ready(1)["index"], "0")


def beside_node_state(args: argparse.Namespace) -> None:
    """An embedded node creates its folder in $STATE_DIRECTORY before the replica opens that."""
    with Ledgers(args, rate=50) as g:
        for node in g.nodes:
            os.makedirs(os.path.join(g.directory(node), "coronet", "run-orders"))
        begin(g, *g.nodes)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("reboot", reboot), ("embedded", embedded_reboot), ("retired", retired),
        ("new hosts", new_hosts), ("beside a node's state", beside_node_state)])

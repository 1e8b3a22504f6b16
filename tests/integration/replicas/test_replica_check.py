#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet replica check` on replicas under load, and the manual's repair as it is written there.
tests/unit/durable/test_durable_check.c has more variants, in virtual time."""

import concurrent.futures
import os
import shutil
import subprocess

import harness  # noqa: F401
import ledger
import nbd_disk
import served
import vsrun
from checks import expect_equal
from console import Console
from differing import OwnLedgers, check, flip
from manual_steps import follow
from nbd_client import Client

MIB = 1 << 20


def shown(args, g, value):
    """Waits until the metric and the finding say so of replica 3, and of no other."""
    with served.Server(args.build, g.cluster.nodes[1].run_dir) as server:
        server.wait_metrics({
            f'coronet_replica_differs{{group="ledger",node="{node}",pid="{r.process.pid}"}}':
            value * (node == 3) for node, r in g.running.items()})
    expect_equal("findings", g.coronet(1, "diagnose", "--json").stdout.count("replica_differs"),
                 value)


def repair(args):
    with OwnLedgers(args, rate=200) as g:
        g.start()
        g.working(writes=250)
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            list(pool.map(lambda _: check(args, g.cluster, 0, "The 3 replicas"), range(12)))
        g.kill(3)
        flip(os.path.join(g.disk(3), "own"), 800)
        g.start(3)
        g.whole()
        check(args, g.cluster, 1, "1: equal", "2: equal", "3: DIFFERS from the majority at index")
        shown(args, g, 1)
        g.objects(1, 2, "differed")
        g.cluster.wait_log(3, "on node 3 .* The state differed from the majority's")
        g.kill(3)
        g.start(3)
        g.waits(3, ledger.DIFFERS)
        g.working(1, 2)
        shown(args, g, 1)
        follow(g, "Repairing a replica that differs")
        shown(args, g, 0)
        return g.verdict()


def omissions(args):
    with ledger.Ledgers(args, rate=100) as g:
        check(args, g.cluster, 2, "is coronetd running")
        check(args, g.cluster, 2, "usage", timeout=0)
        g.start()
        g.whole()
        check(args, g.cluster, 2, "has no members", group="other")
        for digest, phrase in (("none", "its program has no digest"),
                               ("fails", "its program's digest() has failed")):
            g.kill(3)
            g.start(3, digest=digest)
            g.whole()
            check(args, g.cluster, 2, f"3: not compared: {phrase}", "only 2 of 3")
        g.freeze(3)
        check(args, g.cluster, 2, "3: not compared: it does not answer", timeout=3)
        g.kill(3)
        check(args, g.cluster, 2, "2: equal", "3: not compared: it does not run", timeout=6)
        g.kill(2)
        g.waits(1, ledger.NO_MAJORITY)
        check(args, g.cluster, 2, "1: not compared: it waits for a majority", timeout=4)


def examples(args):
    with ledger.Ledgers(args) as g:
        g.cluster.start()
        g.cluster.wait_ring(list(g.nodes))
        for name, sizes, says in (("order_book", [], "are equal"),
                                  ("block_store", ["9"], "in 3 parts")):
            argv = [os.path.join(args.build, "apps", "examples", name), "3", *sizes, "--dir"]
            consoles = [Console(name, g.cluster.popen(
                node, [*argv, os.path.join(g.disk(node), name)], text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE)) for node in g.nodes]
            for console in consoles:
                console.wait_ready(3)
                console.ask("load 200")
            consoles[0].wait("written", lambda status: int(status["index"]) > 200)
            check(args, g.cluster, 0, says, group=name)
            for console in consoles:
                console.kill()


def sparse_volume(disk, args):
    """A bit flips in data, and one in what is a hole on the other nodes. That node runs 0.9.0,
    which has no table to notice it."""
    def compare(*expected):
        check(args, disk.cluster, *expected, group="disk")

    disk.plugins[2] = nbd_disk.released_plugin(disk, args)
    disk.start(*nbd_disk.NODES)
    client = Client(disk.socket(1))
    client.write(700 * MIB, b"x" * 4096)
    for node in nbd_disk.NODES:
        Client(disk.socket(node)).expect(700 * MIB, b"x")
    with open(os.path.join(disk.dir(3), "volume"), "r+b") as f:
        os.pwrite(f.fileno(), bytes(MIB), 50 * MIB)  # zeros equal a hole
    with concurrent.futures.ThreadPoolExecutor() as pool:
        checks = pool.submit(lambda: [compare(0, "are equal") for _ in range(5)])
        while not checks.done():
            client.write(MIB - 2048, os.urandom(4096))
        checks.result()
    for offset in (700 * MIB + 5, (64 << 30) - 1):
        flip(os.path.join(disk.dir(2), "volume"), offset)
    compare(1, "1: equal", "2: DIFFERS", "in part 700 and 1 more", "3: equal")
    disk.kill_servers(2)
    shutil.rmtree(disk.dir(2))
    del disk.plugins[2]
    disk.start(2)
    compare(0, "are equal")
    Client(disk.socket(2)).expect(700 * MIB, b"x" * 4096)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        *((part.__name__, part) for part in (repair, omissions, examples)),
        nbd_disk.part(sparse_volume, "64G", ())])

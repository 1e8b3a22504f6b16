#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Subscribers get each result once and in order through kills, partitions, a refill, an upgrade
and a restart of all; or they are told that they are too far behind, and go on behind a query."""

import argparse
import random
import signal

import harness  # noqa: F401
import netns
import vsrun
from chain import PATIENCE, Chain
from checks import expect, expect_equal
from dpdk_ring import hugepage_settings
from ledger import QUICK
from replica_faults import freeze, kill, kill_hosts
from service_faults import cut_off, lose_disk
from subscribers import Subscriber

LONGEST, BUFFER = 128 << 10, 64 << 20


def upgrade(g: Chain, *_: object) -> None:
    g.options["max_version"] = 1
    for node in g.nodes:
        g.kill(node)
        g.start(node)
        g.whole()
    g.admin(1, "upgrade", f"--timeout={PATIENCE}", "ledger", "1")


ALL = [(kill, 1), (cut_off, 1), (freeze, 1), (lose_disk, 1), (upgrade, 0), (kill_hosts, 3)]


def faults(args: argparse.Namespace, is_whole: bool = False, **settings: object) -> str:
    """Each subscriber prefers another replica, and one is restarted after each fault."""
    dice = random.Random(args.seed)
    with Chain(args, hosts=2, totem=QUICK, options={"result_len": 40}, **settings) as g:
        g.start()
        g.start_clients()
        g.whole()
        readers = [Subscriber(g, f"reader{i}", *g.nodes[i:], *g.nodes[:i], host=g.hosts[i % 2])
                   for i in range(len(g.nodes))]
        for fault, count in ALL * (1 + 4 * args.full) if is_whole else [ALL[0], ALL[-1]]:
            for reader in readers:
                reader.catches_up()
            dice.choice(readers).restart()
            fault(g, dice, dice.sample(g.nodes, count), True)
            g.whole()
        g.verdict()
        for reader in readers:
            reader.catches_up()
        counts = [reader.check() for reader in readers]
        # No replica has taken a snapshot, so each replay has made all results again.
        expect_equal("times too far behind", [behind for _, behind in counts], [0] * len(readers))
        return f"{[results for results, _ in counts]} results"


def too_far_behind(args: argparse.Namespace) -> str:
    """A subscriber stops while the buffer turns over. Requests go on, and so does it afterwards."""
    with Chain(args, rate=0, options={"result_len": LONGEST}) as g:
        g.start()
        reader = Subscriber(g, "reader")
        g.call(count=3)
        reader.catches_up()
        reader.process.send_signal(signal.SIGSTOP)
        g.call(count=2 * BUFFER // LONGEST, pause_ms=0)
        reader.process.send_signal(signal.SIGCONT)
        vsrun.wait_for(lambda: "answer" in reader.trace.read_text(), PATIENCE, "it is not told")
        expect("too far behind; query" in reader.log.read_text(), reader.log.read_text())
        g.call(count=3)
        reader.catches_up()
        results, behind = reader.check()
        expect_equal("times too far behind", behind, 1)
        last = reader.positions()[-1]
        for position, words in ((last[:-16] + "0" * 16, "another history"),
                                ("9" + last, "shorter history"),
                                (last.replace(".", ""), "CS_ERR_INVALID_PARAM"),
                                (last[:-1], "CS_ERR_INVALID_PARAM")):
            reader.log.unlink()
            reader.restart(position)
            reader.process.wait(PATIENCE)
            expect(words in reader.log.read_text(), f"{position}: {reader.log.read_text()}")
        return f"{results} results"


def a_silent_program_serves_no_subscriber(args: argparse.Namespace) -> str:
    """Replica 1 is yet to get the program that publishes, and the subscriber prefers it."""
    with Chain(args, rate=0) as g:
        g.start(1)
        g.options["result_len"] = 40
        g.start(2, 3)
        reader = Subscriber(g, "reader", 1, 2, 3)
        g.call(count=9)
        vsrun.wait_for(lambda: len(reader.positions()) > 3, PATIENCE, "it gets no results")
        return f"{len(reader.positions())} results"


def main() -> None:
    args = vsrun.arguments(__doc__)
    parts = [("faults", lambda a: faults(a, True)), ("too far behind", too_far_behind),
             ("a silent program", a_silent_program_serves_no_subscriber)]
    if args.full:
        parts += [("embedded", lambda a: faults(a, embedded=(1, 2))),
                  ("dpdk", lambda a: faults(a, kind=netns.CoronetDpdk.of_build(a.build))),
                  ("hugepages", lambda a: faults(a, **hugepage_settings()))]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()

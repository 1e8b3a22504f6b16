#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""libcoronet's groups, replicas and embedded node: the last release's own tests and examples run on
today's libraries and daemon, and share a group with today's.
"""

import itertools
import os
import subprocess
import sys

import release

import groupcheck
import netns
import vsrun
from checks import expect, expect_equal, expect_safe
from quiet_sender import LIVENESS, POLLING, Sender

sys.path.insert(0, os.path.join(release.ROOT, "apps", "examples"))

from console import Console, final_states  # noqa: E402

LIBRARIES = ["libcoronet", "libcpg", "libcorosync_common"]


def built(args, name, *libraries):
    """One of the release's test programs, compiled against the release."""
    return args.old.compile(release.test_program(args.source, name), [*LIBRARIES, *libraries])


def calls(args):
    """The release's checks of each call, wherever the libraries or the daemon are today's."""
    programs = [built(args, name) for name in ("group_calls", "replica_calls")]
    normal_pages = "ipc {\n\thugepages: no\n}\n"  # group_calls counts those
    for libraries, daemon in ((args.new, args.new), (args.old, args.new), (args.new, args.old)):
        with netns.Cluster({1: daemon.kind()}, extra=release.VOTEQUORUM + normal_pages) as c:
            c.start()
            c.wait_ring([1])
            for program in programs:
                c.run(1, [program], env={"LD_LIBRARY_PATH": libraries.libdir})


def groups(args):
    """Members with today's libraries on the daemons of both versions, through a partition."""
    kinds = {1: args.old.kind(), 2: args.new.kind(), 3: args.new.kind()}
    kinds[1].libdir = args.new.libdir
    with vsrun.Run(args.build, totem=vsrun.SHORT, kind=kinds, extra=release.VOTEQUORUM) as run:
        run.up()
        one, _, three = members = [groupcheck.Member(run, i) for i in run.nodes]
        for m in members:
            m.reach(3, True)
        run.cluster.partition([1, 2], [3])
        one.reach(2, True)
        three.reach(1, False)
        run.cluster.merge()
        for m in members:
            m.reach(3, True)
        return groupcheck.verdict(members)


def embedded(args):
    """The release's application has a node of either version in a ring with both daemons."""
    program = built(args, "embedded_node", "libcoronet-node")
    client = args.old.compile(release.VSCLIENT, ["libcpg"])
    for libraries in (args.new, args.old):
        kinds = {1: libraries.kind(), 2: args.new.kind(), 3: args.old.kind()}
        kinds[1].daemon = program
        with netns.Cluster(kinds, netns.Knet(crypto="openssl"), extra=release.VOTEQUORUM) as c:
            c.start()
            c.wait_ring([1, 2, 3])
            with open(f"/proc/{c.nodes[1].daemon.pid}/maps", encoding="utf-8") as f:
                expect(f"{libraries.libdir}/libcoronet-node" in f.read(), "another library runs")
            for node, group in ((2, "left"), (3, "right")):
                c.popen(node, [client, "--group", group, "--rate", "50", "--out", os.devnull])
                c.wait_log(1, f"own answer in {group} is confirmed")
            expect_equal("exit statuses", c.stop(), {1: 0, 2: 0, 3: 0})


class Books:
    """The release's order book on three nodes, each with the libraries of either version. With
    today's, node 3 runs today's example, which must match the same orders alike."""

    def __init__(self, args, cluster):
        self.other_program = {(3, args.new): f"{args.build}/apps/examples/order_book"}
        examples = f"{args.source}/apps/examples"
        self.program = args.old.compile(f"{examples}/order_book.c", LIBRARIES,
                                        f"{examples}/console.c")
        self.cluster, self.running = cluster, {}
        self.quantities = itertools.count(1)
        self.acknowledged = []

    def start(self, node, libraries, *options):
        program = self.other_program.get((node, libraries), self.program)
        self.running[node] = Console(f"{libraries.name} on node {node}", self.cluster.popen(
            node, [program, "3", *options], {"LD_LIBRARY_PATH": libraries.libdir}, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.running[node].ask("load 1000")

    def write_everywhere(self):
        """Waits until all replicas are ready, and each has had an order acknowledged."""
        for console in self.running.values():
            console.wait_ready(len(self.running))
        for console in self.running.values():
            vsrun.wait_for(lambda c=console: self.order(c), release.PATIENCE, "no write is done")

    def order(self, console):
        """Places an order that is too low to be matched. Returns True if it was acknowledged."""
        quantity = next(self.quantities)
        answer = console.ask(f"buy 1 {quantity}")
        if not answer.startswith("sent "):
            return False
        number = int(answer.split()[1])
        vsrun.wait_for(lambda: console.status() and number in console.outcomes, release.PATIENCE,
                       f"write {number} has no outcome")
        done = console.outcomes[number].startswith("done")
        self.acknowledged += [quantity] * done
        return done


def replicas(args):
    """Each replica in turn is killed and comes back empty as the other version, there and back. So
    each version leads, follows, gives a snapshot to the other and loads one from it."""
    kinds = {1: args.old.kind(), 2: args.new.kind(), 3: args.new.kind()}
    with netns.Cluster(kinds, extra=release.VOTEQUORUM) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        books = Books(args, c)
        for node in kinds:
            books.start(node, args.old, "--bootstrap")
        books.write_everywhere()
        for libraries, node in itertools.product((args.new, args.old), kinds):
            books.running.pop(node).kill()
            books.write_everywhere()
            books.start(node, libraries)
            books.write_everywhere()
        consoles = list(books.running.values())
        states = final_states(consoles, "book")
        expect_safe(len(set(states)) == 1, f"the books differ: {states}")
        lost = [q for q in books.acknowledged if f":buy:{q}@" not in states[0]]
        expect_safe(not lost, f"acknowledged orders {lost} are not in {states[0]}")
        for status in (console.status() for console in consoles):
            expect(status["refused"] == status["rollbacks"] == "0", f"a replica has {status}")
        return f"{len(books.acknowledged)} acknowledged orders, none lost"


def quiet_sender(args):
    """The release's libraries need not wake a polling daemon. Its libcpg reads no heartbeat, so it
    still asks the kernel whether the daemon lives."""
    program = args.old.compile(f"{release.ROOT}/perf/compare/quiet_client.c", LIBRARIES,
                               "-iquote", release.ROOT)
    with vsrun.Run(args.build, 1, POLLING, kind=args.new.kind()) as run:
        run.up()
        sender = Sender(run.cluster, program, {"LD_LIBRARY_PATH": args.old.libdir})
        for api, allowed in (("native", set()), ("cpg", LIVENESS)):
            calls = sender.calls(api, 20, 3)
            expect(set().union(*calls) <= allowed, f"{api}: {calls}")
    return "no doorbell"


def main():
    parts = (calls, groups, embedded, replicas, quiet_sender)
    release.parts(release.arguments(__doc__), [(part.__name__, part) for part in parts])


if __name__ == "__main__":
    main()

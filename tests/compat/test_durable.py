#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas go from the last release's daemon and libraries to today's and lose nothing:
node by node under load, and all at once from the directories that the release left when it was
killed. They also go back.
"""

import os
import sys

import release
import vsrun
from checks import expect

sys.path.append(os.path.join(release.ROOT, "tests", "integration", "replicas"))

from ledger import Ledgers  # noqa: E402
from replica_faults import IS_DATAGRAM, drop  # noqa: E402


class Upgraded(Ledgers):
    """The release's ledger.c, on nodes that begin with the release."""

    def __init__(self, args, **options):
        super().__init__(args, kind=args.old.kind(),
                         options={"size": 65536, "retention": 1, **options})
        self.program = args.old.compile(
            release.test_program(args.source, "ledger"),
            ["libcoronet-node", "libcoronet", "libcorosync_common"], "-O1", f"-I{args.source}",
            f"{args.source}/apps/examples/console.c")

    def fill(self, tree):
        """Runs a tree until each directory has a snapshot, and a log behind it."""
        self.start_as(tree, *self.nodes)
        self.whole()
        vsrun.wait_for(lambda: all(any(os.path.basename(path).startswith("snapshot-")
                                       for path in self.files(node)) for node in self.nodes),
                       3 * release.PATIENCE, f"{tree.name} takes no snapshot")
        self.working()

    def crash(self, *nodes):
        self.kill(*nodes)
        self.cluster.kill(*nodes)

    def start_as(self, tree, *nodes):
        for node in nodes:
            self.cluster.nodes[node].kind = tree.kind()
        self.start(*nodes)
        for node in nodes:
            with open(f"/proc/{self.running[node].process.pid}/maps", encoding="utf-8") as f:
                expect(f"{tree.libdir}/libcoronet" in f.read(), "another library runs")

    def see_each_other(self):
        """Each daemon reads the reports of all replicas."""
        for node in self.nodes:
            vsrun.wait_for(lambda at=node: self.group(at).get("copies") == len(self.nodes),
                           release.PATIENCE, f"node {node} does not list all copies")


def node_by_node(args, **options):
    """While the second node is away, each write needs a disk of either version."""
    with Upgraded(args, **options) as group:
        group.fill(args.old)
        for node in group.nodes:
            group.crash(node)
            group.working(*group.running)
            group.start_as(args.new, node)
            group.whole()
            group.see_each_other()
        group.wait_mode("direct")
        group.crash(*group.nodes)
        group.start()
        group.whole()
        return group.verdict()


def all_at_once(args, back=False, **options):
    """Two directories are a majority only if both open whole: a damaged one has no vote."""
    writer, reader = (args.new, args.old) if back else (args.old, args.new)
    with Upgraded(args, **options) as group:
        group.fill(writer)
        group.crash(*group.nodes)
        group.start_as(reader, 1, 2)
        group.working(1, 2)
        group.start_as(reader, 3)
        group.whole()
        return group.verdict()


def fallback(args):
    """Replicas of both versions go on in ordered epochs where no datagram passes."""
    with Upgraded(args, size=5000) as group:
        group.start(1, 2)
        group.start_as(args.new, 3)
        group.whole()
        group.wait_mode("direct")
        drop("input", IS_DATAGRAM, *group.nodes)(group.cluster)
        group.wait_mode("ordered")
        group.working()
        return group.verdict()


def main():
    args = release.arguments(__doc__)
    long_form = [("node by node, own state", lambda a: node_by_node(a, own=1)),
                 ("all at once, own state", lambda a: all_at_once(a, own=1)),
                 ("fallback", fallback)]
    release.parts(args, [("node by node", node_by_node), ("all at once", all_at_once),
                         ("back", lambda a: all_at_once(a, back=True)), *long_form * args.full])


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas go from a release's daemon and libraries to today's and lose nothing: node by
node under load, and all at once from the directories that the release left when it was killed.
They also go back to the newest release.

Sessions and format 2 must begin only when no voter is of 0.3.0.
"""

import os
import pathlib
import shutil
import struct
import sys

import release
import vsrun
from checks import expect, expect_safe

sys.path.append(os.path.join(release.ROOT, "tests", "integration", "replicas"))

from ledger import Ledgers  # noqa: E402
from replica_faults import IS_DATAGRAM, drop  # noqa: E402


class Upgraded(Ledgers):
    """The release's ledger.c, on nodes that begin with the release."""

    def __init__(self, args, **options):
        super().__init__(args, kind=args.old.kind(),
                         options={"size": 65536, "retention": 1, **options})
        self.libraries = {}
        self.program = args.old.compile(
            release.test_program(args.source, "ledger"),
            ["libcoronet-node", "libcoronet", "libcorosync_common"], "-O1", f"-I{args.source}",
            f"{args.source}/apps/examples/console.c")

    def environment(self, node):
        return super().environment(node) | self.libraries

    def try_old_library(self, tree):
        """A replica of 0.3.0 joins a direct epoch, on today's daemon, and leaves again."""
        for self.libraries, mode in (({"LD_LIBRARY_PATH": tree.libdir}, "ordered"), ({}, "direct")):
            self.kill(3)
            self.start(3)
            self.whole()
            self.wait_mode(mode)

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
        """Each daemon reads the reports of all replicas, although today's are longer."""
        for node in self.nodes:
            vsrun.wait_for(lambda at=node: self.group(at).get("copies") == len(self.nodes),
                           release.PATIENCE, f"node {node} does not list all copies")

    def check_beside_0_3_0(self):
        """Node 2 has that release's program, and node 3 its library too."""
        done = self.coronet(1, "replica", "check", f"--timeout={release.PATIENCE}", "ledger")
        expect(done.returncode == 2
               and "2: not compared: its program has no digest()" in done.stdout
               and "3: not compared: its library is of release 0.3.0" in done.stdout, done)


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
            if node == 2 and args.old.name == "0.3.0":
                group.check_beside_0_3_0()
                group.wait_mode("ordered")
        group.wait_mode("direct")
        if args.old.name == "0.3.0":
            group.try_old_library(args.old)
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


def record(args):
    """One upgraded daemon records the group. Older daemons keep the record, through a rollback."""
    with Upgraded(args) as group:
        cmapctl = os.path.join(args.build, "apps/corosync-tools/corosync-cmapctl")

        def wait_recorded():
            for node in group.nodes:
                vsrun.wait_for(lambda at=node: "1,2,3 ledger" in group.cluster.run(
                    at, [cmapctl, "shared.coronet.groups."], check=False).stdout,
                               release.PATIENCE, f"node {node} lacks the record")

        group.start()  # so that the directories have the release's format
        group.whole()
        for tree in (args.new, args.old):
            group.crash(3)
            group.start_as(tree, 3)
            group.whole()
            wait_recorded()
        return group.verdict()


def fallback(args):
    """One replica of today leads those of 0.4.0 to ordered epochs, where no datagram passes."""
    with Upgraded(args, size=5000) as group:
        group.start(1, 2)
        group.start_as(args.new, 3)
        group.whole()
        group.wait_mode("direct")
        drop("input", IS_DATAGRAM, *group.nodes)(group.cluster)
        group.wait_mode("ordered")
        group.working()
        return group.verdict()


def format_of(group, node):
    state = pathlib.Path(group.directory(node), "replica.state").read_bytes()
    return struct.unpack_from("=Q", state, 16)[0]


def conversion(args):
    """An upgrade can be undone, also after a trim, until the directory is converted."""
    def has(node, prefix):
        return [path for path in group.files(node) if os.path.basename(path).startswith(prefix)]

    with Upgraded(args, size=262144) as group:
        group.start()
        group.whole()
        group.crash(2, 3)
        group.admin(2, "convert", group.directory(2))
        group.cluster.start(2)
        expect(group.launch(2).process.wait(release.PATIENCE) == 1
               and "later format" in group.errors(2), group.errors(2))
        group.cluster.kill(2)
        group.start_as(args.new, 2, 3)
        group.whole()
        vsrun.wait_for(lambda: has(2, "spare-"), 3 * release.PATIENCE, "no segment is reused")
        newest = has(3, "segment-")[-1]
        vsrun.wait_for(lambda: not os.path.exists(newest), 3 * release.PATIENCE, "no trim")
        group.crash(1, 3)
        group.start_as(args.old, 3)
        group.working(2, 3)
        group.start(1)
        group.whole()
        return group.verdict()


def sessions(args):
    """Today's ledger.c listens for clients; node 3 runs 0.3.0, before and after its upgrade."""
    def run(tree, node):
        if node in group.running:
            group.crash(node)
        group.program = programs[tree]
        group.start_as(tree, node)

    def call(seconds):
        return group.cluster.run(1, [
            f"{args.build}/tests/integration/chain_client", "to=127.0.0.1:7100", f"key={key}",
            "count=20", "trace=/dev/null", f"connect_ms={1000 * seconds}"], check=False)

    def is_put_off():
        """The client names only the last cause before its timeout, which may be an election."""
        expect((done := call(1)).returncode != 0, done)
        return "only when all voters" in done.stderr

    def contents():
        return {path: pathlib.Path(path).read_bytes() for path in group.files(3)}

    with Upgraded(args, size=128, listen=":7100") as group:
        programs = {args.old: group.program, args.new: f"{args.build}/tests/integration/ledger"}
        key = group.options["key"] = f"{group.cluster.dir}/key"
        args.new.run("coronet", "replica", "keygen", key)
        for node, tree in enumerate((args.new, args.new, args.old), 1):
            run(tree, node)
        group.whole()
        vsrun.wait_for(is_put_off, release.PATIENCE, lambda: str(call(1)))
        group.crash(3)
        group.working(1, 2)
        expect(format_of(group, 3) == 1, "format 2 is early")
        run(args.new, 3)
        expect((done := call(release.PATIENCE)).returncode == 0, done)
        group.whole()
        expect(format_of(group, 3) == 2, "no format 2")

        group.kill(3)
        before = contents()
        group.program, group.libraries = programs[args.old], {"LD_LIBRARY_PATH": args.old.libdir}
        expect(group.launch(3).process.wait(release.PATIENCE) == 1
               and "later format" in group.errors(3), group.errors(3))
        expect_safe(contents() == before, "0.3.0 has changed a directory of format 2")

        group.start(3, dir=f"{group.disk(3)}/empty", id=4)
        group.wait_mode("ordered")
        expect((done := call(release.PATIENCE)).returncode == 0, done)
        group.kill(3)
        shutil.rmtree(group.directory(3))
        group.start(3)
        group.working(1, 2, writes=300)
        expect((done := call(release.PATIENCE)).returncode == 0, done)
        expect(group.running[3].status()["state"] != "ready", "0.3.0 is ready among sessions")
        group.libraries = {}
        run(args.new, 3)
        group.whole()
        return group.verdict()


def main():
    args = release.arguments(__doc__)
    forms = {"": {}, **({", own state": {"own": 1}} if args.full else {})}
    vsrun.parts(args, [(f"{version}: {part.__name__}{form}",
                        lambda a, v=version, p=part, o=options: p(release.beside(a, v), **o))
                       for version in release.since("0.3.0") if release.is_built(args, version)
                       for form, options in forms.items()
                       for part in (node_by_node, all_at_once)
                       if part is node_by_node or version == release.NEWEST or args.full]
                + [("0.3.0: sessions", lambda a: sessions(release.beside(a, "0.3.0")))] * args.full
                + [(f"{release.NEWEST}: back",
                    lambda a: all_at_once(release.beside(a, release.NEWEST), back=True))]
                + [("0.4.0: conversion", lambda a: conversion(release.beside(a, "0.4.0"))),
                   ("0.4.0: fallback", lambda a: fallback(release.beside(a, "0.4.0")))] * args.full
                + [(f"{version}: record", lambda a, v=version: record(release.beside(a, v)))
                   for version in release.since("0.3.0") if args.full])


if __name__ == "__main__":
    main()

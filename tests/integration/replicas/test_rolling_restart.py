#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The manual's upgrade, node by node and under load, with replicas that take long to load their
state: it waits for each of them, and no acknowledged write is lost."""

import functools
import os
import re
import shlex

import harness
import vsrun
from checks import expect, expect_safe
from ledger import Ledgers

ROOT = harness.ROOT
# Longer than ok-to-stop takes when it has no objection.
LOAD_MS = 5000
# Writes so long that a durable replica also takes snapshots on the way.
SNAPSHOTS = {"size": 16384}


def manual_check():
    """The arguments of the command that the manual puts before each restart."""
    with open(os.path.join(ROOT, "docs", "operations.md"), encoding="utf-8") as f:
        section = f.read().split("## Upgrading Coronet")[1].split("\n## ")[0]
    return shlex.split(re.search(r"^ +coronet (.*) && systemctl restart", section, re.M)[1])


def upgrade(args, durable):
    """A restart takes the node's replica with it, as it does to a program that is upgraded too."""
    options = SNAPSHOTS if durable and args.full else None
    with Ledgers(args, durable=durable, options=options) as group:
        (group.create if durable else group.start)()
        group.whole()
        waits = 0
        for node in group.nodes:
            done = group.coronet(node, *manual_check())
            expect(done.returncode == 0, done)
            waits += "copies" in done.stderr
            for other in set(group.nodes) - {node}:
                status = group.running[other].status()
                expect_safe(status["state"] != "loading",
                            f"node {node} may stop; {other}: {status}")
            group.kill(node)
            group.cluster.stop(node)
            group.working(*group.running)
            group.cluster.start(node)
            group.cluster.wait_ring(group.nodes)
            group.start(node, load_ms=LOAD_MS)
        group.whole()
        expect(waits > 0, "ok-to-stop has never had to wait for a loading replica")
        return f"{waits} waits; {group.verdict()}"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("in memory", functools.partial(upgrade, durable=False)),
        ("durable", functools.partial(upgrade, durable=True))])

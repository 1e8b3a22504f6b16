#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Two replicas go back to backups while the third is away, and trim their logs before it returns.
tests/unit/durable/test_durable_forks.c has more variants, in virtual time."""

import shutil

import harness  # noqa: F401
import vsrun
from chain import PATIENCE, Chain
from checks import expect, expect_equal, expect_kept
from replica_tool import dump


def last_copy_is_kept(args):
    def oldest(node):
        return min(name for name in g.files(node) if "segment-" in name)

    with Chain(args, rate=0, options={"retention": 1}) as g:
        g.start()
        g.call()
        g.kill(*g.nodes)
        for node in 2, 3:
            shutil.copytree(g.directory(node), g.dir / f"backup{node}")
        g.start()
        g.call(count=100)
        g.kill(*g.nodes)
        g.cluster.kill(*g.nodes)
        had = dump(g, g.directory(1))
        for node in 2, 3:
            shutil.rmtree(g.directory(node))
            shutil.move(g.dir / f"backup{node}", g.directory(node))
        g.start(2, 3)
        g.call(count=200)
        first = {node: oldest(node) for node in (2, 3)}
        g.call(count=720, size=131072)
        vsrun.wait_for(lambda: all(oldest(node) > first[node] for node in first), PATIENCE,
                       "the logs are not trimmed")
        g.kill(2, 3)
        g.start(2, 3)
        g.running[2].wait_ready(2)
        g.cluster.start(1)
        g.cluster.wait_ring(g.nodes)
        last = g.launch(1).process
        vsrun.wait_for(lambda: last.poll() is not None, PATIENCE, "replica 1 goes on")
        expect_equal("its status", last.returncode, 1)
        expect("has lost committed writes" in g.errors(1), g.errors(1))
        expect_kept("its log", dump(g, g.directory(1)), had)
        vsrun.wait_for(lambda: "acknowledged writes may be lost" in g.coronet(2, "diagnose").stdout,
                       PATIENCE, lambda: g.coronet(2, "diagnose").stdout)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("the last copy is kept", last_copy_is_kept)])

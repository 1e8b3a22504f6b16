#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""One short run of durable replicas on real daemons, for the default tier; the suite replicas has
the faults in depth."""

import time

import harness  # noqa: F401
import vsrun
from checks import expect, expect_equal
from ledger import Ledgers


def kills(args):
    """Under load one replica dies, then a host, then all. No acknowledged write is lost."""
    with Ledgers(args) as g:
        g.start()
        g.whole()
        for replicas, hosts in (((1,), ()), ((2,), (2,)), (g.nodes, g.nodes)):
            for node in hosts:
                g.cluster.kill(node)
            g.kill(*replicas)
            if g.running:
                g.working(*g.running)
            g.start()
            g.whole()
        return g.verdict()


def stretched_timers(args):
    """With stretched timers no replica is suspected for a pause that otherwise ends an epoch."""
    with Ledgers(args, rate=0, stretch="x") as g:
        g.cluster.start()
        g.cluster.wait_ring(g.nodes)
        probe = g.launch(1)
        expect_equal("the status with a bad factor", probe.process.wait(60), 1)
        expect("CORONET_TEST_STRETCH" in g.errors(1), g.errors(1))
        g.stretch, g.rate = 100, 50
        g.start()
        g.whole()
        g.wait_mode("direct")
        before = g.elections("suspicion", "timeout")
        g.freeze(g.group()["sequencer"])
        time.sleep(1)
        g.freeze(*g.nodes, on=False)
        g.whole()
        expect_equal("elections", g.elections("suspicion", "timeout"), before)
        return g.verdict(least=20)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("kills", kills),
                                           ("stretched timers", stretched_timers)])

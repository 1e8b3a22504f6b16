#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Replies with stray bytes stop no service, and `coronet replica trust` ends a finding.
tests/unit/durable/test_service_barring.c has more variants, in virtual time. --full adds DPDK."""

import harness  # noqa: F401
import ledger
import vsrun
from chain import PATIENCE, Chain
from checks import expect, expect_equal
from dpdk_ring import dpdk_on_hugepages
from replica_tool import replica

TIMEOUT = f"--timeout={PATIENCE}"


def wait_replies(g, node, verdict):
    def is_shown():
        return any(r["node"] == node and r.get("service", {}).get("replies") == verdict
                   for r in g.shown())
    vsrun.wait_for(is_shown, PATIENCE, lambda: f"node {node} is not {verdict}: {g.shown()}")


def padding(args, **settings):
    """Each replica's replies have a word of its own. Behind a snapshot the first comparisons cover
    no reply, so each two replicas agree until the next request."""
    with Chain(args, rate=0, options={"stray": 1}, **settings) as g:
        g.start()
        for nodes in (1, 2, 3), (1,), (2,):
            g.call(count=1)
            g.admin(1, "snapshot", TIMEOUT, "ledger")
            g.kill(*nodes)
            g.start(*nodes)
            for node in g.nodes:
                g.running[node].wait_ready(3)
        g.call(count=1)
        for node in g.nodes:
            wait_replies(g, node, "undecided")
        said = g.coronet(1, "diagnose").stdout
        expect("padding" in said and "no_reply_comparison" in said, said)
        g.kill(3)
        g.call(count=1)
        g.kill(1, 2)
        for node in g.nodes:
            replica(args, "verify", g.directory(node))
        g.start(uncompared=1)
        g.call(count=1)
        for node in g.nodes:
            wait_replies(g, node, "off")
        expect("replies" not in g.coronet(1, "diagnose").stdout, "the finding stays")


def trust(args):
    """Only replica 3 has a stray word, and a snapshot from that time. Its peers are down when it
    starts again, so none can replace its state."""
    with Chain(args, rate=0) as g:
        g.start(1, 2)
        g.start(3, stray=1)
        g.call(count=1)
        g.waits(3, ledger.DIFFERS)
        g.admin(1, "snapshot", TIMEOUT, "ledger")
        g.kill(1, 2, 3)
        replica(args, "verify", g.directory(3), status=2, says="coronet replica trust")
        g.start(3)
        absent = g.coronet(3, "replica", "trust", "--timeout=1", "ledger", "2")
        expect(absent.returncode == 2 and "replica 2 does not answer" in absent.stderr, str(absent))
        expect_equal("the command's answer", g.admin(3, "trust", TIMEOUT, "ledger", "3"),
                     "Replica 3 of ledger is trusted with the state that it has.\n")
        g.kill(3)
        replica(args, "verify", g.directory(3))
        g.start(1, 3)
        g.call(count=1, to=g.addresses(3))


def main():
    args = vsrun.arguments(__doc__)
    full = [("dpdk", lambda a: padding(a, **dpdk_on_hugepages(a)))]
    vsrun.parts(args, [("padding", padding), ("trust", trust), *full * args.full])


if __name__ == "__main__":
    main()

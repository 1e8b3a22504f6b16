#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What operators see of a suspended quorum, a second quorum, and a path that the ring does without.

The suite parity compares the same faults with Corosync, and tests/sim/sim_quorum checks the bounds.
"""
import functools
import os
import subprocess
import sys

import harness
import findings
import netns
import vsrun
from checks import expect, expect_equal
from test_failover import ALL, WAIT_S
from test_quorum_faults import Watched

CS_ERR_ACCESS = 11
KEYSCALL = os.path.join(harness.ROOT, "tests", "integration", "keyscall.py")


def suspension(args, kind):
    """Node 3 is cut off for longer than its leases, and returns before its patience ends."""
    with Watched(args, {"token": 1500, "patience": "corosync"}, nodes=6,
                 kind=kind.of_build(args.build)) as run:
        run.start()
        run.cluster.silence(3, 0)
        findings.finds(run, 3, "quorum", "^Quorum is suspended")
        answer = run.cluster.popen(3, [sys.executable, KEYSCALL, "calls"], text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        refusal = answer.communicate("set\tshared.key\tvalue\n", WAIT_S)[0]
        run.cluster.silence(3, 0, False)
        run.has_quorum(run.nodes)
        expect_equal("the answer to a write without quorum", int(refusal), CS_ERR_ACCESS)
        run.cluster.wait_log(3, "Quorum is suspended")
        for node in run.nodes:
            expect(all(ring == run.nodes for ring in run.rings(node)),
                   f"node {node} had the rings {run.rings(node)}")


def unused_path(args, kind):
    """Messages flow although nodes 1 and 3 do not hear each other, and each node names the path."""
    with Watched(args, {"token": 1000, "patience": "corosync"}, nodes=4,
                 kind=kind.of_build(args.build)) as run:
        run.begin(run.nodes, senders=run.nodes)
        run.cluster.cut(1, 3)
        run.cluster.cut(3, 1)
        findings.finds(run, 1, "link", "node.? ?3")
        findings.finds(run, 2, "link", r"\b1\b.*\b3\b")
        run.clients_have(max(client.got() for client in run.clients) + 2000, WAIT_S)
        run.have_had(run.nodes, [])
        run.cluster.merge()
        findings.finds(run, 1, "link")
        return run.end()


def second_quorum(args):
    """With two_node, each node is a quorum. The one that hears the other yields, or says so."""
    with Watched(args, {"token": 1000}, nodes=2, option="two_node") as run:
        run.start()
        run.cluster.partition([1], [2])
        run.has_quorum([1])
        run.has_quorum([2])
        for hearer, other in ((1, 2), (2, 1)):
            run.cluster.merge()
            run.cluster.cut(hearer, other)
            findings.finds(run, hearer, "second_quorum", "second quorum")
            run.cluster.wait_log(hearer, "second quorum")
            run.cluster.partition([1], [2])
            findings.finds(run, hearer, "second_quorum")
            run.has_quorum([hearer])


def other_patience(args):
    with Watched(args, {"token": 1000}) as run:
        run.cluster.set_conf(3, run.cluster.conf(run.cluster.nodes[3]).replace(
            "\ttoken: 1000\n", "\ttoken: 1000\n\tpatience: corosync\n"))
        run.begin(ALL)
        findings.finds(run, 1, "config", "totem.patience")
        advice = run.cluster.run(1, [os.path.join(args.build, "apps/coronet/coronet"), "doctor",
                                     run.cluster.nodes[1].conf], check=False).stdout
        expect("`token_coefficient: 650` and `consensus: 1980`" in advice
               and "add 2630 ms to stonith-watchdog-timeout" in advice, advice)


def corosyncs_name(args):
    """Pacemaker's test lab recognises a start and a stop."""
    with Watched(args, {}, nodes=1) as run:
        link = os.path.join(run.cluster.dir, "corosync")
        os.symlink(run.kind.daemon, link)
        run.kind.daemon = link
        run.up()
        run.cluster.stop()
        run.cluster.wait_log(1, "Initializing transport")
        run.cluster.wait_log(1, "Unloading all Corosync service engines")


def main():
    args = vsrun.arguments(__doc__)
    kinds = [netns.Coronet, *[netns.CoronetDpdk, netns.CoronetXdp] * args.full]
    vsrun.parts(args, [
        *((f"{part.__name__.replace('_', ' ')}, {kind.name}", functools.partial(part, kind=kind))
          for part in (suspension, unused_path) for kind in kinds),
        ("a second quorum", second_quorum),
        ("another patience", other_patience),
        ("Corosync's name", corosyncs_name)])


if __name__ == "__main__":
    main()

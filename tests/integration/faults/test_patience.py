#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What operators see of a long outage, a second quorum, and a path that the ring does without.

The suite parity compares the same faults with Corosync, and tests/sim/sim_quorum checks the bounds.
"""

import functools
import os
import time

import harness  # noqa: F401
import findings
import netns
import vsrun
from checks import expect
from clusterconf import DEFAULT_PATIENCE
from failover_run import ALL, WAIT_S, Watched


def outage(args, kind):
    """Node 3 is cut off for twice totem.token, within its patience. No client notices."""
    with Watched(args, {"token": 1500, "patience": "corosync"}, nodes=6,
                 kind=kind.of_build(args.build)) as run:
        run.start()
        run.client(1, "--rate", 500, "--max", 400)
        run.cluster.silence(3, 0)
        time.sleep(3)
        run.cluster.silence(3, 0, False)
        run.clients_have(max(client.got() for client in run.clients) + 100, WAIT_S)
        run.expect_quorum_kept(run.nodes)
        run.expect_no_change(run.nodes)
        return run.end()


def by_default(args, totem, patience_ms, program="apps/coronetd/coronetd"):
    """A file without the key keeps a silent node as long as Corosync does."""
    kind = netns.Coronet.of_build(args.build)
    kind.daemon = os.path.join(args.build, program)
    with netns.Cluster(dict.fromkeys(ALL, kind), totem=DEFAULT_PATIENCE | totem) as cluster:
        cluster.start()
        cluster.wait_ring(ALL)
        cluster.silence(3, 0)
        cluster.wait_log(1, "Node 3 left the ring")
        expect(f"Node 3 left the ring: no heartbeat within {patience_ms} ms" in cluster.log_text(1),
               cluster.log_text(1))


def replugged(args):
    """A node hears the others' quorum while they hold it down. That is no split brain."""
    with Watched(args, {"token": 1500}) as run:
        run.start()
        run.cluster.silence(3, 0)
        run.reach([3])
        run.reach([1, 2])
        run.cluster.silence(3, 0, False)
        run.reach(ALL)
        run.has_quorum(ALL)
        findings.finds(run, 3, "second_quorum")
        for node in ALL:
            expect("Split brain" not in run.cluster.log_text(node), run.cluster.log_text(node))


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
        run.expect_no_change(run.nodes)
        run.cluster.merge()
        findings.finds(run, 1, "link")
        return run.end()


def deaf_rival(args):
    """With two_node, each node is a quorum. Node 2 hears that, and stays able to fence node 1."""
    with Watched(args, {"token": 1000}, nodes=2, option="two_node") as run:
        run.start()
        run.cluster.cut(2, 1)
        findings.finds(run, 2, "second_quorum", "^Split brain: node 1 ")
        run.cluster.wait_log(2, "Split brain: node 1 ")
        run.expect_quorum_kept([1, 2])


def two_tie_breakers(args):
    """Each half gets a tie breaker. Then a single path between the halves returns."""
    def quorate():
        return [i for i in run.nodes if findings.status(run, i)["quorum"] == "yes"]

    with Watched(args, {"token": 1000}, nodes=4, option="auto_tie_breaker") as run:
        run.start()
        run.cluster.partition([2, 3, 4])
        run.has_quorum([2, 3, 4])
        run.reach([1])
        run.cluster.partition([2, 3])
        run.reach([4])
        run.cluster.partition([2, 3], [1, 4])
        run.has_quorum([2, 3])
        run.reach([1, 4])
        vsrun.wait_for(lambda: 1 in quorate(), WAIT_S, "node 1 gets no second quorum")
        for a, b in ((3, 4), (4, 3)):
            run.cluster.nodes[a].cut_from -= set(run.cluster.nodes[b].addrs.values())
            run.cluster.nodes[a].rules_apply()
        vsrun.wait_for(lambda: quorate() in ([1], [2, 3]), WAIT_S, "no half yields")
        findings.finds(run, 2 if quorate() == [1] else 1, "second_quorum", "but reports none")
        run.cluster.merge()
        run.has_quorum(run.nodes)


def other_patience(args):
    with Watched(args, {"token": 1000}) as run:
        run.cluster.set_conf(3, run.cluster.conf(run.cluster.nodes[3]).replace(
            "\tpatience: short\n", ""))
        run.begin(ALL)
        findings.finds(run, 1, "config", "totem.patience")
        advice = run.cluster.run(3, [os.path.join(args.build, "apps/coronet/coronet"), "doctor",
                                     run.cluster.nodes[3].conf], check=False).stdout
        expect("a silent member stays for 3730 ms" in advice, advice)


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


def clean_stop(args):
    """A patient daemon delays its exit, so that it cannot be back sooner than Corosync."""
    with Watched(args, DEFAULT_PATIENCE, nodes=1) as run:
        run.up()
        began = time.monotonic()
        run.cluster.stop()
        expect(time.monotonic() - began >= 2, "the daemon exits at once")


def main():
    args = vsrun.arguments(__doc__)
    kinds = [netns.Coronet, *[netns.CoronetDpdk, netns.CoronetXdp] * args.full]
    vsrun.parts(args, [
        *((f"{part.__name__.replace('_', ' ')}, {kind.name}", functools.partial(part, kind=kind))
          for part in (outage, unused_path) for kind in kinds),
        ("by default", lambda a: by_default(a, {}, 8330)),
        ("by default, a short token", lambda a: by_default(a, {"token": 500}, 2580)),
        ("by default, embedded",
         lambda a: by_default(a, {"token": 500}, 2580, "tests/integration/embedded_node")),
        ("a node is plugged back", replugged),
        ("a deaf rival", deaf_rival),
        ("two tie breakers", two_tie_breakers),
        ("a clean stop", clean_stop),
        ("another patience", other_patience),
        ("Corosync's name", corosyncs_name)])


if __name__ == "__main__":
    main()

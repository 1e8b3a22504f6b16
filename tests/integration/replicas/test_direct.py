#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Direct datagrams on real daemons: on each transport, while the ring stands still, and beside
receivers that are slow.

--full adds multicast, IPv6, Corosync, a slow destination and a slow reader.
"""

import functools
import signal

import harness  # noqa: F401
import dpdk_ring
import layerrun
import netns
import vsrun
from checks import expect, expect_equal
from clusterconf import Knet
from dpdk_ring import hugepage_settings
from layer_members import exchange, grown, start
from layerrun import reaches

BURST = 80  # fits the smallest socket buffer that a test may be granted
KEYED = Knet(links=2, crypto="openssl")
# No node is given up while a part runs.
PATIENT = {"token": 60000}


def arrives(sender, node, receivers, length=0, only=0, count=BURST):
    """A burst of the member on `node` reaches each receiver whole."""
    before = [int(r.status()[f"d{node}"]) for r in receivers]
    sender.ask(f"direct {count} {length} {only}")
    for receiver, n in zip(receivers, before):
        reaches(receiver, wrong=0, **{f"d{node}": n + count})


def all_to_all(members):
    for node, m in members.items():
        for length in (0, 9):
            arrives(m, node, [r for r in members.values() if r is not m], length)


def transport(args, form, first=netns.Coronet, extra="", family=4):
    """Node 4 has no member."""
    if first is not netns.Coronet and not dpdk_ring.has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    kinds = {n: (first if n == 1 else netns.Coronet).of_build(args.build) for n in (1, 2, 3, 4)}
    extra += dpdk_ring.MULTICAST % dpdk_ring.GROUP[4] if form == "udp" else ""
    with vsrun.Run(args.build, nodes=4, kind=kinds, transport=form, extra=extra,
                   family=family) as run:
        run.up()
        members = start(args, run)
        longest = int(members[1].status()["longest"])
        expect(1280 <= longest < 1472 and longest % 8 == 0, f"the longest has {longest} bytes")
        exchange(members, 1)  # records are repeated until ARP has found every node
        all_to_all(members)
        vsrun.wait_for(lambda: run.figures(1)["core.direct_rx"] == 4 * BURST, 60, "not counted")
        outside = {name: n for name, n in run.figures(4).items()
                   if n and name.startswith(("core.direct", "core.progress"))}
        expect_equal("at the node without a member", outside, {})
        run.check_daemons()
        return f"up to {longest} bytes"


def ring_stands_still(args):
    """A node freezes, and a member's submit queue fills. Then the ring is lost, and membership
    waits for the frozen node."""
    with vsrun.Run(args.build, nodes=4, totem=PATIENT, quick=False) as run:
        run.up()
        members = start(args, run, (1, 2))
        before = run.figures(1)

        def flows():
            for _ in range(12):  # more than the direct queue holds
                arrives(members[1], 1, [members[2]])
            exchange(members, 10)
            expect_equal("boundaries", members[1].status()["boundaries"], "")

        run.cluster.pause(3)
        members[1].ask("send 100 65536")
        flows()
        expect(int(members[2].status()["messages"]) < 100, "the ring has moved")
        run.cluster.kill(4)
        vsrun.wait_for(lambda: grown(run, 1, before, "core.handovers"), 30, "the ring is not lost")
        flows()
        run.cluster.resume(3)
        for m in members.values():
            m.wait("regular", lambda s: s["boundaries"].endswith("R"))
        all_to_all(members)


def slow_destination(args, form):
    """What node 1 sends to node 3 stays in its own queueing discipline, charged to its sockets.
    Node 2's firewall insists on the ring's source port."""
    with vsrun.Run(args.build, transport=form, totem=PATIENT, quick=False) as run:
        run.up()
        members = start(args, run)
        for rule in ("qdisc add dev eth0 root handle 1: htb",
                     "class add dev eth0 parent 1: classid 1:3 htb rate 100kbit",
                     "qdisc add dev eth0 parent 1:3 pfifo limit 100000",
                     "filter add dev eth0 parent 1: protocol ip u32 match ip dst "
                     f"{run.cluster.nodes[3].addrs[0]} flowid 1:3"):
            run.cluster.run(1, ["tc", *rule.split()])
        run.cluster.run(2, ["nft", "table ip ports { chain in { type filter hook input priority 0; "
                            "udp sport != 5405 drop; }; }"])
        members[1].ask("direct 10000 0 3")
        reaches(members[1], unsent=0)
        arrives(members[1], 1, [members[2]])
        vsrun.wait_for(lambda: run.figures(1)["core.direct_tx_dropped"], 60, "none is dropped")
        expect_equal("sends of the ring that waited", run.figures(1)["transport.tx_again"], 0)


def slow_link(args, form, first=netns.Coronet):
    """Node 1's member offers far more than the node's link carries, and nothing is dropped."""
    if first is not netns.Coronet and not dpdk_ring.has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    kinds = {n: (first if n == 1 else netns.Coronet).of_build(args.build) for n in (1, 2, 3)}
    if first is not netns.Coronet:
        kinds[1].device += ",qdisc_bypass=0"
    with vsrun.Run(args.build, kind=kinds, transport=form, totem=PATIENT, quick=False) as run:
        run.up()
        members = start(args, run)
        exchange(members, 1)
        run.cluster.rate("50mbit")
        before = run.figures(1)
        members[1].ask("direct 3000 0")
        vsrun.wait_for(lambda: grown(run, 1, before, "core.direct_tx") == 6000, 60, "not all sent")
        expect_equal("dropped by their sender", grown(run, 1, before, "core.direct_tx_dropped"), 0)
        # DPDK's driver for packet sockets waits by itself. The unit tests have one that refuses.
        expect(first is not netns.Coronet or grown(run, 1, before, "core.direct_tx_waits"),
               "the link was never full")


def slow_reader(args):
    """Two members of one node; one hangs."""
    with vsrun.Run(args.build, nodes=1, extra="ipc {\n\tclient_backlog: 4\n}\n") as run:
        run.up()
        sender, reader = (layerrun.member(args.build, run.cluster, 1) for _ in range(2))
        for m in (sender, reader):
            reaches(m, members=2)
        reader.process.send_signal(signal.SIGSTOP)
        sender.ask("direct 10000 1008")
        vsrun.wait_for(lambda: run.figures(1)["core.direct_tx"] == 10000, 60, "not all are sent")
        kept = 10000 - run.figures(1)["core.direct_unread"]
        expect(2000 < kept <= 2048, f"{kept} KiB wait for the hung member")
        reader.process.send_signal(signal.SIGCONT)
        reaches(reader, d1=kept, rejoins=0)
        arrives(sender, 1, [reader])
        reaches(sender, d1=0)


def beside_corosync(args):
    try:
        corosync = netns.Corosync()
    except netns.NetnsError as e:
        raise vsrun.NotRun(f"corosync is not installed: {e}") from e
    kind = netns.Coronet.of_build(args.build)
    with vsrun.Run(args.build, kind={1: kind, 2: kind, 3: corosync}) as run:
        run.up()
        members = start(args, run, (1, 2))
        reaches(members[1], longest=0)
        run.cluster.stop(3)
        for m in members.values():
            m.wait("able to send", lambda s: s["longest"] != "0")
        all_to_all(members)


def embedded(args):
    with vsrun.Run(args.build) as run:
        run.up(2, 3)
        all_to_all(start(args, run, embedded=(1,)))


def main():
    args = vsrun.arguments(__doc__)
    part = functools.partial
    parts = [("udpu", part(transport, form="udpu")),
             ("knet with a key", part(transport, form=KEYED)),
             ("the ring stands still", ring_stands_still), ("embedded", embedded),
             ("slow link on udpu", part(slow_link, form="udpu")),
             ("dpdk", part(transport, form="udpu", first=netns.CoronetDpdk)),
             ("knet on dpdk", part(transport, form=Knet(crypto="openssl"),
                                   first=netns.CoronetDpdk)),
             ("af_xdp", part(transport, form="udpu", first=netns.CoronetXdp)),
             ("hugepages", lambda a: transport(a, "udpu", **hugepage_settings())),
             ("slow link on dpdk", part(slow_link, form="udpu", first=netns.CoronetDpdk)),
             ("slow link on knet on dpdk", part(slow_link, form=Knet(crypto="openssl"),
                                                first=netns.CoronetDpdk))]
    if args.full:
        parts += [("multicast", part(transport, form="udp")),
                  ("IPv6", part(transport, form="udpu", family=6)),
                  ("slow reader", slow_reader),
                  ("slow link on knet", part(slow_link, form=KEYED)),
                  ("slow destination on udpu", part(slow_destination, form="udpu")),
                  ("slow destination on knet",
                   part(slow_destination, form=Knet(crypto="openssl"))),
                  ("beside Corosync", beside_corosync)]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()

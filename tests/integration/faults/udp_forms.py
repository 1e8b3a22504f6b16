# SPDX-License-Identifier: BSD-3-Clause
"""A ring on one form of the UDP transport, played to the kernel's sockets and to AF_XDP."""

import time

import harness  # noqa: F401
import netns
import vsrun
from checks import expect
from dpdk_ring import GROUP, MULTICAST


def form(transport, family, mtu=1500, netmtu=None):
    """One form: no fault, then a partition, then a node that dies and comes back."""
    def part(args):
        totem = {"ip_version": f"ipv{family}"}
        if netmtu is not None:
            totem["netmtu"] = netmtu
        extra = MULTICAST % GROUP[family] if transport == "udp" else ""
        with vsrun.Run(args.build, 3, totem, quick=not args.full, seed=args.seed,
                       transport=transport, family=family, mtu=mtu, extra=extra) as run:
            run.up()
            for i in run.nodes:
                run.client(i, "--rate", 200)
            time.sleep(10 if args.full else 1.5)
            run.fault()
            run.cluster.partition([1, 2], [3])
            run.wait([1, 2])
            run.wait([3])
            time.sleep(3 if args.full else 0.5)
            run.fault()
            run.cluster.merge()
            run.wait()
            run.kill(1)
            run.wait()
            time.sleep(3 if args.full else 0.5)
            run.cluster.start(1)
            run.client(1, "--rate", 200)
            run.wait()
            time.sleep(1)
            run.finish()
            text = run.verdict(least=1000)
            run.stop()
            return text
    return part


class LongFrames(netns.Coronet):
    """Its frames take six buffers of a node with the default netmtu."""

    def conf(self, node, text):
        return super().conf(node, text).replace("totem {\n", "totem {\n\tnetmtu: 11800\n", 1)


def longer_frames(short=netns.Coronet):
    """Node 1 floods with longer frames than the buffers of the others, which lose some, and then
    it dies. They never run out of buffers. short: the class of node 2's daemon."""
    def part(args):
        kinds = {i: k.of_build(args.build)
                 for i, k in {1: LongFrames, 2: short, 3: netns.Coronet}.items()}
        totem = {"window_frames": 1024, "congestion_control": "no", "miss_count_const": 20}
        with vsrun.Run(args.build, 3, totem, quick=True, seed=args.seed, kind=kinds) as run:
            run.up()
            run.client(1, "--min", 60000, "--max", 70000, "--rate", 0)
            for i in (2, 3):
                run.client(i, "--rate", 20)
            run.joined()
            run.cluster.loss(1, 2, 3)
            run.clients_have(1500, 60)
            run.kill(1)
            run.wait()
            run.cluster.loss(0)
            for i in (2, 3):
                figures = run.fresh_figures(i)
                expect(figures["transport.rx_drop_nobuf"] == 0, f"node {i} has lacked buffers")
            run.finish()
            text = run.verdict(least=1500)
            run.stop()
            return text
    return part


def busy_alone(lone=netns.Coronet):
    """Node 1 is alone on a multicast group, and its client sends as fast as it can. It keeps its
    frames off the network until node 2 joins. lone: the class of its daemon."""
    def part(args):
        count, size = 500, 20000
        kinds = {1: lone.of_build(args.build), 2: netns.Coronet.of_build(args.build)}
        with vsrun.Run(args.build, 2, seed=args.seed, kind=kinds, transport="udp",
                       extra=MULTICAST % GROUP[4]) as run:
            run.up(1)
            run.client(1, "--min", size, "--max", size, "--rate", 0)
            run.clients_have(count, 60)
            sent = run.fresh_figures(1)["transport.tx_bytes"]
            expect(sent < count * size // 10, f"node 1 has sent {sent} bytes to nobody")
            run.up(2)
            run.finish()
            text = run.verdict(least=count)
            run.stop()
            return f"{sent} bytes while alone; {text}"
    return part


def replugged(family):
    """An interface is made anew while the ring is idle: its node hears the others again, although
    it has said nothing itself."""
    def part(args):
        with vsrun.Run(args.build, 3, {"ip_version": f"ipv{family}"}, seed=args.seed,
                       transport="udp", family=family, extra=MULTICAST % GROUP[family]) as run:
            run.up()
            for i in run.nodes:
                run.client(i, "--count", 20, "--await", 3)
            run.clients_have(60, 60)
            for same_station in (True, False):
                run.fault()
                run.cluster.nodes[2].replug(same_station)
                time.sleep(1)
                more = run.client(1, "--count", 50)
                vsrun.wait_for(lambda c=more: run.clients[1].got() >= c.got() + 60 > 60, 60,
                               "node 2 does not hear node 1 any more")
            run.finish()
            text = run.verdict(least=100)
            run.stop()
            return text
    return part

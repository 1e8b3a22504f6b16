#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Rings over DPDK without a NIC: each node's port is its end of a veth pair, by a packet socket.
Three such nodes, and one beside two with kernel sockets; unicast and multicast, IPv4 and IPv6;
under load through loss, a partition, the death and the return of a node, a pause."""

import os
import re
import socket
import subprocess
import sys
import time

import harness  # noqa: F401
import netns
import vsrun
from dpdk_ring import GROUP, MULTICAST, counter, has_dpdk, ring
from udp_forms import busy_alone, longer_frames


def interrupts(args):
    """Two nodes over shared memory sleep on its receive interrupts. The first has none before the
    second has come."""
    kinds = {i: netns.CoronetDpdk.of_build(args.build) for i in (1, 2)}
    kinds[1].device, kinds[2].device = "net_vhost0,iface=SOCKET", "virtio_user0,path=SOCKET"
    with vsrun.Run(args.build, 2, {"idle": "block"}, seed=args.seed,
                   kind=kinds) as run:
        path = os.path.join(run.cluster.dir, "vhost")
        for i, node in run.cluster.nodes.items():
            with open(node.conf, encoding="utf-8") as f:
                run.cluster.set_conf(i, f.read().replace("SOCKET", path))
        run.cluster.start(1)
        vsrun.wait_for(lambda: os.path.exists(path), 60, "node 1 makes no socket")
        run.cluster.start(2)
        run.wait([1, 2], timeout=60)
        for i in run.nodes:
            run.client(i, "--rate", 200)
        for i in run.nodes:
            before = counter(run, i, "dpdk.0.sleeps")
            vsrun.wait_for(lambda i=i, n=before: counter(run, i, "dpdk.0.sleeps") > n + 100, 60,
                           f"node {i} does not sleep on its interrupt")
        run.clients_have(500, 60)
        run.finish()
        text = run.verdict(least=500)
        run.stop()
        return text


def fallback(args):
    """A node whose device cannot be had takes the kernel's UDP, and shares the ring."""
    bypass, plain = (k.of_build(args.build) for k in (netns.CoronetDpdk, netns.Coronet))
    bypass.bypass = False  # its interface gets an address of the kernel's
    bypass.device = "net_af_packet0,iface=nowhere"
    bypass.dpdk["fallback"] = "udp"
    with vsrun.Run(args.build, 3, seed=args.seed,
                   kind={1: plain, 2: bypass, 3: plain}) as run:
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        run.clients_have(100, 60)
        with open(run.cluster.nodes[2].log, encoding="utf-8") as f:
            if "falling back to kernel UDP" not in f.read():
                raise vsrun.Failed("the log does not tell of the fallback")
        run.finish()
        text = run.verdict(least=100)
        run.stop()
        return text


def ports(run, node):
    """Lines of `coronet dpdk ports` at a node."""
    program = os.path.join(run.build, "apps", "coronet", "coronet")
    return run.cluster.run(node, [program, "dpdk", "ports"]).stdout.splitlines()


def status_has(run, node, link, state):
    """`coronet status` comes to say this of one of the node's own links."""
    program = os.path.join(run.build, "apps", "coronet", "coronet")
    vsrun.wait_for(lambda: re.search(rf"^link: {link} of this node at \S+: {state}$",
                                     run.cluster.run(node, [program, "status"]).stdout, re.M), 60,
                   f"status of node {node}: link {link} is not {state}")


def two_ports(mode, plain=(), transport="udpu"):
    """Nodes with two ports each. Cables are pulled and plugged in under load: no configuration
    changes, no message is lost. Rings are formed over what is left. plain: nodes with a kernel
    socket on link 0, which announce no links, so that link 0 alone is used."""
    def part(args):
        bypass, kernel = (k.of_build(args.build) for k in (netns.CoronetDpdk, netns.Coronet))
        bypass.links = 2
        bypass.second["idle"] = "block"
        bypass.dpdk["memory"] = 96
        kinds = {i: kernel if i in plain else bypass for i in (1, 2, 3)}
        extra = MULTICAST % GROUP[4] if transport == "udp" else ""
        # Default timeouts: no configuration may change, and a busy machine is no reason for it.
        with vsrun.Run(args.build, 3, {"idle": "yield", "link_mode": mode}, quick=False,
                       seed=args.seed, kind=kinds, transport=transport, extra=extra) as run:
            run.up()
            ring = run.wait()
            for i in run.nodes:
                run.client(i, "--rate", 200)

            def goes_on():
                """Each client gets another 300 messages."""
                for c, have in [(c, c.got()) for c in run.running()]:
                    vsrun.wait_for(lambda c=c, have=have: c.got() >= have + 300, 60,
                                   lambda c=c: f"the client of node {c.nodeid} has {c.got()}")

            def shows(node, link, text):
                """`coronet dpdk ports` comes to say this of a port."""
                vsrun.wait_for(lambda: text in ports(run, node)[link], 60,
                               lambda: f"port {link} of node {node}: not {text!r}, but "
                                       f"{ports(run, node)[link]}")
            goes_on()
            if plain:
                shows(2, 1, "not used")
            else:
                for link, node in ((0, 2), (1, 3), (0, 1)):
                    run.cluster.cable(node, link, False)
                    goes_on()
                    shows(node, link, "silent")
                    shows(node, 1 - link, "used")
                    status_has(run, node, link, "silent")
                    status_has(run, node, 1 - link, "up")
                    run.cluster.cable(node, link, True)
                    shows(node, link, "used" if link == 0 or mode == "active" else "ready")
                    goes_on()
            if run.wait() != ring:
                raise vsrun.Failed(f"the ring was {ring}, and is {run.wait()}")
            if not plain:
                # A node dies, and comes back, while another is to be had by one link alone.
                run.cluster.cable(2, 0, False)
                goes_on()
                run.kill(3)
                run.wait()
                run.cluster.start(3)
                run.client(3, "--rate", 200)
                run.wait(timeout=60)
                goes_on()
            run.finish()
            text = run.verdict(least=500)
            run.stop()
            return text
    return part


def one_way(args, idle="block"):
    """What a node sends on link 0 is lost, but it hears the others there, as they ask for it, too.
    It leaves that link all the same."""
    bypass = netns.CoronetDpdk.of_build(args.build)
    bypass.links = 2
    # Long enough for a busy machine to ask in time.
    bypass.dpdk.update(memory=96, link_switch=200)
    with vsrun.Run(args.build, 3, {"idle": idle, "link_mode": "passive"}, quick=False,
                   seed=args.seed, kind=bypass) as run:
        def comes(link, state):
            vsrun.wait_for(lambda: f", {state}," in ports(run, 2)[link], 60,
                           lambda: f"not {state}, but {ports(run, 2)[link]}")
        run.up()
        comes(1, "ready")
        for i in run.nodes:
            run.client(i, "--rate", 100)
        run.cluster.mute(2)
        comes(0, "silent")
        comes(1, "used")
        run.clients_have(500, 60)
        run.cluster.mute(2, False)
        comes(0, "used")
        run.finish()
        text = run.verdict(least=500)
        run.stop()
        return text


def idle_links(args, lease=0):
    """A ring of two ports a node that rests: its representative holds the token, or it is parked,
    for much longer than link_switch, and no link is blamed for that."""
    rests = "srp.orf_token_rx" if lease else "srp.token_held"
    bypass = netns.CoronetDpdk.of_build(args.build)
    bypass.links = 2
    bypass.dpdk.update(memory=96, link_switch=100)
    with vsrun.Run(args.build, 3, {"idle": "block", "token": 1500, "link_mode": "passive",
                                   "token_lease": lease},
                   quick=False, seed=args.seed, kind=bypass) as run:
        run.up()
        vsrun.wait_for(lambda: "ready" in ports(run, 1)[1], 60, "link 1 does not become ready")

        def repeats():
            return sum(counter(run, i, f"dpdk.{k}.link_repeats") for i in run.nodes for k in (0, 1))
        # A process that is kept from running for a while does not answer: that is no matter of each
        # time, as a link that is blamed is.
        n = 8
        for _ in range(10):
            held, before = counter(run, 1, rests), repeats()
            vsrun.wait_for(lambda h=held: counter(run, 1, rests) >= h + 8, 60,
                           "node 1 does not hold the token")
            n = min(n, repeats() - before)
            if n < 8:
                break
        else:
            raise vsrun.Failed("at least 8 tokens were repeated in each 8 rotations")
        run.stop()
        return f"{n} tokens repeated in 8 rotations"


def snooping(args):
    """The ring's multicasts behind a switch that passes them only to who says again and again that
    it wants them."""
    bypass = netns.CoronetDpdk.of_build(args.build)
    with vsrun.Run(args.build, 3, {"idle": "yield"}, quick=False, seed=args.seed, kind=bypass,
                   transport="udp", extra=MULTICAST % GROUP[4]) as run:
        # Hundredths of a second. Who does not answer is forgotten after the membership interval.
        subprocess.run(["ip", "link", "set", netns.BRIDGE, "type", "bridge", "mcast_snooping", "1",
                        "mcast_querier", "1", "mcast_query_interval", "100",
                        "mcast_query_response_interval", "50", "mcast_membership_interval", "250",
                        "mcast_startup_query_interval", "50"], check=True)
        run.up()
        ring = run.wait()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        for i in run.nodes:
            vsrun.wait_for(lambda i=i: counter(run, i, "dpdk.0.group_queries") >= 6, 60,
                           f"node {i} hears no queries")
        run.clients_have(500, 60)
        if run.wait() != ring:
            raise vsrun.Failed(f"the ring was {ring}, and is {run.wait()}")
        run.finish()
        text = run.verdict(least=500)
        run.stop()
        return text


def claim(address, station):
    """Another host of the segment announces an address as its own, by ARP."""
    mac, ip = bytes.fromhex(station), socket.inet_aton(address)
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as s:
        s.bind((netns.BRIDGE, 0))
        s.send(b"\xff" * 6 + mac + bytes.fromhex("0806" "0001" "0800" "0604" "0001")
               + mac + ip + bytes(6) + ip + bytes(18))


def claimed(args):
    """Another host has the address of a node for a moment. The node says at once that it is still
    there: otherwise the others would go on sending to that host."""
    bypass = netns.CoronetDpdk.of_build(args.build)
    with vsrun.Run(args.build, 3, {"idle": "block"}, seed=args.seed,
                   kind=bypass, transport="udp", extra=MULTICAST % GROUP[4]) as run:
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        run.clients_have(200, 60)
        claim("10.77.0.2", "0200000000bb")
        vsrun.wait_for(lambda: "Duplicate IP address" in run.cluster.log_text(2), 60,
                       "node 2 does not tell that its address was claimed")
        run.clients_have(1000, 60)
        run.wait()
        run.finish()
        text = run.verdict(least=500)
        run.stop()
        return text


def routed(args):
    """A node of another network: its frames go by the gateway's station, both ways."""
    bypass = netns.CoronetDpdk.of_build(args.build)
    with vsrun.Run(args.build, 3, {"idle": "yield"}, quick=not args.full, seed=args.seed,
                   kind=bypass, behind=[3]) as run:
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        run.clients_have(500, 60)
        run.kill(3)
        run.wait()
        run.cluster.start(3)
        run.client(3, "--rate", 200)
        run.wait()
        time.sleep(1)
        run.finish()
        text = run.verdict(least=1000)
        run.stop()
        return text


# Only among the long forms: others differ from them in one thing at a time.
LONG = ("three nodes, udpu", "three nodes, udp multicast", "three nodes, udpu, IPv6",
        "beside two kernel nodes, udpu", "beside two kernel nodes, udp multicast",
        "tagged, VLAN 12", "jumbo frames", "two ports, active, multicast", "two ports, at rest")


def main():
    args = vsrun.arguments(__doc__)
    if not has_dpdk(args.build):
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(77)
    parts = [
        ("three nodes, udpu", ring("udpu", 4, False)),
        ("three nodes, udp multicast", ring("udp", 4, False)),
        ("three nodes, udpu, IPv6", ring("udpu", 6, False)),
        ("beside two kernel nodes, udpu", ring("udpu", 4, True)),
        ("beside two kernel nodes, udp multicast", ring("udp", 4, True)),
        ("beside two kernel nodes, udp multicast, IPv6", ring("udp", 6, True)),
        ("a busy node alone, udp multicast", busy_alone(netns.CoronetDpdk)),
        ("asleep when idle", ring("udpu", 4, False, idle="block")),
        ("asleep on interrupts", interrupts),
        ("full frames in two fragments", ring("udpu", 4, True, netmtu=1600)),
        ("beside a kernel node with longer frames", longer_frames(netns.CoronetDpdk)),
        ("tagged, VLAN 12", ring("udpu", 4, False, port={"vlan": 12, "queues": 2})),
        ("jumbo frames", ring("udpu", 4, False, mtu=9000, netmtu=8900, memory=256, port={
            # A ring's frame must fit into a buffer; a block holds whole frames and whole pages.
            "mtu": 8960, "device": netns.CoronetDpdk.device + ",framesz=9056,blocksz=1159168"
                                   ",framecnt=128"})),
        ("two ports, passive", two_ports("passive")),
        ("two ports, active, multicast", two_ports("active", transport="udp")),
        ("two ports beside a kernel node", two_ports("passive", plain=[1])),
        ("two ports, one broken in one direction", one_way),
        ("two ports of a hot ring, one-way", lambda a: one_way(a, "yield")),
        ("two ports, at rest", idle_links),
        ("two ports, at rest, parked", lambda a: idle_links(a, lease=5)),
        ("behind a switch that snoops", snooping),
        ("an address that another host claims", claimed),
        ("a node behind a gateway", routed),
        ("the kernel's UDP as a fallback", fallback)]
    vsrun.parts(args, [p for p in parts if args.full or args.only or p[0] not in LONG])


if __name__ == "__main__":
    main()

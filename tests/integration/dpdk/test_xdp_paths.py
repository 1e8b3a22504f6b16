#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An AF_XDP port goes where the kernel would: bridges, tunnels, routes, IPsec and addresses that
change. It cuts the kernel's batches, and works behind a closed firewall."""

import json
import os
import subprocess
import sys
import time

import harness  # noqa: F401
import netns
import vsrun
from checks import expect, expect_safe
from dpdk_ring import GROUP, MULTICAST, counter
from network_faults import PATIENT, begin, end, go_on
from xdp_hosts import HERE, bypasses, exchange, ip, link, pair, says, xdp

STEADY = ("--rate", 200, "--max", 400)
BURSTS = ("--rate", 100, "--min", 12000, "--max", 12000)
# One end of a tunnel that carries bare IP packets.
TUNNEL = """
import fcntl, os, select, socket, struct, sys
tun = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(tun, 0x400454ca, struct.pack("16sH22x", b"tun0", 0x1001))
wire = socket.socket(type=socket.SOCK_DGRAM)
wire.setsockopt(socket.SOL_SOCKET, 33, 16 << 20)  # SO_RCVBUFFORCE
wire.bind(("", 7000))
print("ready", flush=True)
while True:
    if wire in select.select([tun, wire], [], [])[0]:
        os.write(tun, wire.recv(65536))
    else:
        wire.sendto(os.read(tun, 65536), (sys.argv[1], 7000))
"""


def switch(*commands):
    for command in commands:
        subprocess.run(command.split(), check=True)


def packet_filter(run, node, family, **rules):
    """rules: by hook."""
    on = "device eth0" if family == "netdev" else ""
    chains = "".join(f"chain {hook} {{\ntype filter hook {hook} {on} priority 0\n{rule}\n}}\n"
                     for hook, rule in rules.items())
    subprocess.run(run.cluster.nodes[node].enter_argv(["nft", "-f", "-"]), check=True, text=True,
                   input=f"table {family} paths {{\n{chains}}}\n")


def counted(run, node):
    """Packets that the one counter of a node's filter has seen."""
    return int(run.cluster.run(node, ["nft", "list", "ruleset"]).stdout
               .split("counter packets ")[1].split()[0])


def each_once(run, *client, in_batches=False):
    """The ring works, and node 1 gets each of node 2's frames once, without asking for it."""
    def ratio():
        # Node 2's watcher sends a probe each second, which its daemon does not count.
        received = counter(run, 1, "transport.rx_frames")
        probes = time.time() - os.stat(run.cluster.nodes[2].conf).st_mtime
        return (received - probes) / counter(run, 2, "transport.tx_frames")

    begin(run, *client)
    vsrun.wait_for(lambda: counter(run, 1, "srp.mcast_rx") > 500, 60, "node 1 counts little")
    vsrun.wait_for(lambda: not in_batches or counted(run, 1) > 30, 60, "few batches arrive")
    run.finish()
    run.verdict()
    vsrun.wait_for(lambda: 0.9 < ratio() <= 1, 60, lambda: f"a frame arrives {ratio()} times")
    requested = counter(run, 1, "srp.mcast_requested")
    expect(requested < 25, f"{requested} frames were requested again")
    run.stop()


def gro_batches(args):
    """The card joins datagrams, on a queue without a socket."""
    kind = xdp(args, "net_af_xdp0,iface=eth0,start_queue=1", own_address=True)
    with pair(args, kind, totem=PATIENT) as run:
        switch("ip link del cnv1",
               f"ip link add cnv1 up master {netns.BRIDGE} numtxqueues 1 numrxqueues 4 type veth "
               f"peer name eth0 numrxqueues 4 numtxqueues 4 "
               f"netns {run.cluster.nodes[1].holder.pid}")
        ip(run, 1, "link set eth0 up")
        run.cluster.run(1, ["sh", "-c", "ethtool -K eth0 gro on rx-udp-gro-forwarding on && "
                            "mount -t sysfs sysfs /sys && "
                            "echo 200000 >/sys/class/net/eth0/gro_flush_timeout"])
        packet_filter(run, 1, "netdev", ingress="meta length > 1500 counter")
        each_once(run, *BURSTS, in_batches=True)


def move_to_underlay(run, node):
    ip(run, node, "addr flush dev eth0", f"addr add 10.79.0.{node}/24 dev eth0")


def gso_batches(args):
    """A peer on the same machine hands its batches over whole. Some fit a slot, and some do not."""
    with pair(args, xdp(args, "vx0"), totem=PATIENT) as run:
        for node in run.nodes:
            move_to_underlay(run, node)
            ip(run, node, f"link add vx0 up type vxlan id 7 remote 10.79.0.{3 - node} dev eth0 "
               "dstport 4789", f"addr add 10.77.0.{node}/24 dev vx0")
        packet_filter(run, 1, "inet", input='iifname "vx0" meta length > 1450 counter')
        each_once(run, "--rate", 200, "--min", 1500, "--max", 4000, in_batches=True)
        says(run, "note", "goes through the kernel, because vx0 is no Ethernet card")


def bridge(args):
    """The card joins a bridge under the running daemon."""
    with pair(args, xdp(args), totem=PATIENT) as run:
        run.up()
        ip(run, 1, "link add br0 up type bridge", "link set eth0 master br0", "addr flush dev eth0",
           "addr add 10.77.0.1/24 dev br0")
        says(run, "note", "goes through the kernel, because br0 is no Ethernet card")
        expect("xdp" not in link(run), "the card keeps the XDP program")
        each_once(run, *BURSTS)


def tunnel(args):
    with pair(args, xdp(args, "tun0"), totem={**PATIENT, "netmtu": 4000}) as run:
        for node in run.nodes:
            move_to_underlay(run, node)
            vsrun.read_until(run.cluster.popen(
                node, [sys.executable, "-Sc", TUNNEL, f"10.79.0.{3 - node}"],
                stdout=subprocess.PIPE), "ready")
            ip(run, node, "link set tun0 up mtu 1400 txqueuelen 10000",
               f"addr add 10.77.0.{node}/24 dev tun0")
        each_once(run, "--rate", 300, "--max", 4000)


def host_routes(args):
    """The switch's ports are isolated, and the hosts reach each other through a router."""
    kind = xdp(args)
    with pair(args, kind, kind) as run:
        switch(f"ip addr replace 10.77.0.254/24 dev {netns.BRIDGE}",
               "sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0 "
               f"net.ipv4.conf.{netns.BRIDGE}.send_redirects=0")
        for node in run.nodes:
            switch(f"bridge link set dev cnv{node} isolated on")
            ip(run, node, f"route add 10.77.0.{3 - node} via 10.77.0.254")
        bypasses(run)


def another_interface(args):
    """The routes move to a second cable. The ring follows once that carries its datagrams."""
    kind = xdp(args)
    with pair(args, kind, kind, totem=PATIENT) as run:
        ring = begin(run, *STEADY)
        ip(run, 1, f"link add side type veth peer side netns {run.cluster.nodes[2].holder.pid}")
        for node in run.nodes:
            packet_filter(run, node, "inet", input="meta l4proto udp drop")
            ip(run, node, "link set side up", f"route add 10.77.0.{3 - node} dev side")
        says(run, "note", "10.77.0.2 is reached through the kernel: its route leaves by another")
        go_on(run, 100)
        for node in run.nodes:
            run.cluster.run(node, ["nft", "flush", "ruleset"])
        run.cluster.cable(1, 0, False)
        go_on(run, 200)
        return end(run, ring)


def closed_firewall(args):
    kind = xdp(args)
    with pair(args, kind, kind, totem=PATIENT) as run:
        for node in run.nodes:
            packet_filter(run, node, "inet", input="drop", output="drop")
        each_once(run, *BURSTS)


def ipsec(args):
    """Without a security association nothing may leave. tests/vm/test_xdp.py has ESP itself."""
    kind = xdp(args)
    with pair(args, kind, kind) as run:
        for node in run.nodes:
            ip(run, node, "xfrm policy add src 10.77.0.0/24 dst 10.77.0.0/24 dir out "
               "tmpl proto esp mode transport")
        run.cluster.start()
        says(run, "note", "an IPsec policy covers it")
        vsrun.wait_for(lambda: counter(run, 1, "transport.tx_frames") > 10, 60, "node 1 is mute")
        expect(counter(run, 2, "transport.rx_frames") == 0, "node 1 sends in the clear")
        for node in run.nodes:
            ip(run, node, "xfrm policy flush")
        bypasses(run)


def ipsec_beside_clear_peer(args, direction):
    """Only node 1 has a policy. It neither answers node 2 in the clear, nor listens to it so."""
    def arrived():
        figures = run.figures(1)
        return figures["transport.rx_frames"] + figures["dpdk.0.rx_clear"]

    with pair(args, xdp(args)) as run:
        ip(run, 1, f"xfrm policy add dst 10.77.0.0/24 dir {direction} tmpl proto esp")
        run.up(1)
        run.cluster.wait_log(1, "an IPsec policy covers it")
        run.cluster.start(2)
        vsrun.wait_for(lambda: arrived() > 30, 60, "node 2 is mute")
        listener = 2 if direction == "out" else 1
        expect_safe(run.fresh_figures(listener)["transport.rx_frames"] == 0,
                    f"node {listener} has received packets in the clear")


def ipsec_beside_multicast(args):
    """The policies cover only unicast. Multicasts pass in the clear, also on a queue without an
    AF_XDP socket, and are no reason to answer in the clear."""
    def arrived(node):
        figures = run.figures(node)
        return figures["transport.rx_frames"] + figures["dpdk.0.rx_clear"]

    with pair(args, xdp(args, "net_af_xdp0,iface=eth0,start_queue=1"), xdp(args), transport="udp",
              extra=MULTICAST % GROUP[4]) as run:
        for node in run.nodes:
            ip(run, node, *(f"xfrm policy add dst 10.77.0.0/24 dir {direction} tmpl proto esp"
                            for direction in ("in", "out")))
        packet_filter(run, 1, "netdev", ingress="ip daddr 10.77.0.1 meta l4proto udp counter")
        run.cluster.start()
        says(run, "note", "an IPsec policy covers it")
        run.cluster.wait_log(2, "an IPsec policy covers it")
        vsrun.wait_for(lambda: min(map(arrived, run.nodes)) > 20, 60, "few multicasts arrive")
        expect(counter(run, 1, "dpdk.0.rx_clear") == 0, "node 1 drops multicasts")
        expect(counted(run, 1) == 0, "node 2 sends unicasts in the clear")


def interface_changes(args):
    kind = xdp(args)
    with pair(args, kind, kind, totem=PATIENT) as run:
        mac = json.loads(run.cluster.run(2, "ip -j link show eth0".split()).stdout)[0]["address"]
        ring = begin(run, "--rate", 200, "--max", 4000)
        ip(run, 1, "link set eth0 address 02:00:00:00:07:01")
        vsrun.wait_for(lambda: counter(run, 1, "dpdk.0.mac") == 0x020000000701, 60, "the old MAC")
        go_on(run, 100)
        ip(run, 1, f"neigh replace 10.77.0.2 lladdr {mac} dev eth0 nud permanent")
        for node in run.nodes:
            ip(run, node, "link set eth0 mtu 1300")
        go_on(run, 100)
        ip(run, 1, "link set eth0 xdp off")
        vsrun.wait_for(lambda: "xdp" in link(run), 60, "the program does not return")
        go_on(run, 100)
        expect("PERMANENT" in run.cluster.run(1, ["ip", "neigh"]).stdout, "the entry has changed")
        return end(run, ring)


def order(args):
    """Bursts wait in a queue of the kernel, which AF_XDP passes by. A token that overtook them
    would have them retransmitted."""
    with pair(args, netns.Coronet.of_build(args.build), xdp(args), totem=PATIENT) as run:
        run.cluster.run(2, "tc qdisc add dev eth0 root tbf rate 20mbit burst 4k limit 4m".split())
        each_once(run, *BURSTS)
        shown = json.loads(run.cluster.run(2, "tc -s -j qdisc show dev eth0".split()).stdout)
        expect(shown[0]["packets"] > 300, f"the bursts have not left through the kernel: {shown}")


def lost_redirects(args):
    """The kernel drops what is redirected to a socket of another device, as below hv_netvsc."""
    with pair(args, xdp(args), totem=PATIENT) as run:
        run.up()
        vsrun.read_until(run.cluster.popen(
            1, [sys.executable, f"{HERE}/misdirect.py", str(link(run)["xdp"]["prog"]["id"])],
            stdout=subprocess.PIPE), "ready")
        exchange(run)
        run.cluster.wait_log(1, "the driver of eth0 loses what XDP redirects")

        def status():
            return run.cluster.run(1, [f"{run.build}/apps/coronet/coronet", "status"]).stdout

        # The daemon writes its status once a second, so the log may be ahead of it.
        vsrun.wait_for(lambda: "kernel bypass, link 0: 0 queues;" in status(), 60, status)


PARTS = [("batches of GRO", gro_batches),
         ("batches of GSO, VXLAN", gso_batches),
         ("a bridge", bridge),
         ("an IP tunnel", tunnel),
         ("host routes", host_routes),
         ("another interface", another_interface),
         ("a closed firewall", closed_firewall),
         ("IPsec", ipsec),
         *((f"IPsec beside a clear peer, {direction}",
            lambda args, d=direction: ipsec_beside_clear_peer(args, d))
           for direction in ("out", "in")),
         ("IPsec beside multicast", ipsec_beside_multicast),
         ("the interface changes", interface_changes),
         ("the token follows its burst", order),
         ("lost redirects", lost_redirects)]

if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), PARTS)

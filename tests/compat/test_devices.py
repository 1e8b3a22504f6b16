#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Each of DPDK's virtual devices that the last release started starts today, from the same file.
Those on the node's interface also form a ring with a node on kernel sockets.

With --full the release runs too.
"""

import functools
import os
from typing import NamedTuple

import release

import netns
import vsrun
from checks import NotRun, expect_equal

STARTED = "frames: "


class Device(NamedTuple):
    text: str  # DIR is the cluster's directory
    is_wired: bool = False
    has_kernel_address: bool = False
    server: str = ""  # the device of another node, which must run first


DEVICES = {
    "af_packet": Device("net_af_packet0,iface=eth0", True),
    "af_packet, kernel address": Device("net_af_packet0,iface=eth0", True, True),
    "af_xdp": Device("net_af_xdp0,iface=eth0", True),
    "af_xdp, kernel address": Device("net_af_xdp0,iface=eth0", True, True),
    "pcap": Device("net_pcap0,iface=eth0", True),
    "pcap, file": Device("net_pcap0,tx_pcap=DIR/sent.pcap"),
    "tap": Device("net_tap0,iface=tap0"),
    "memif, server": Device("net_memif0,role=server"),
    "memif, client": Device("net_memif0,role=client,socket=DIR/s,socket-abstract=no",
                            server="net_memif0,role=server,socket=DIR/s,socket-abstract=no"),
    "vhost": Device("net_vhost0,iface=DIR/s"),
    "virtio_user": Device("virtio_user0,path=DIR/s", server="net_vhost0,iface=DIR/s"),
    "ring": Device("net_ring0"),
    "null": Device("net_null0"),
    "null, old name": Device("eth_null0"),
    "failsafe": Device("net_failsafe0,dev(net_null0)"),
}


def wait_started(cluster, node):
    """NetnsError if the daemon ends instead. A port without a link starts, but has no ring."""
    vsrun.wait_for(lambda: STARTED in cluster.log_text(node) or not cluster.alive(node),
                   release.PATIENCE, lambda: cluster.log_text(node))
    if not cluster.alive(node):
        raise netns.NetnsError(cluster.log_text(node))


def start(tree, device, with_peer):
    """Node 1 runs on the device and ends well, or NetnsError."""
    kinds = {1: tree.kind(cls=netns.CoronetDpdk),
             2: tree.kind(cls=netns.CoronetDpdk if device.server else netns.Coronet)}
    with netns.Cluster(kinds, totem={"idle": "block"}) as c:
        for node, text in zip(c.nodes.values(), filter(None, (device.text, device.server))):
            node.kind.device, node.kind.dpdk["memory"] = text.replace("DIR", c.dir), 96
            c.set_conf(node.id, node.kind.conf(node, c.conf(node)))
        if device.has_kernel_address:
            c.nodes[1].ip("addr", "add", f"{c.nodes[1].addr}/24", "dev", "eth0")
        has_peer = device.server or (device.is_wired and with_peer)
        if has_peer:
            c.start(2)
            wait_started(c, 2)
        c.start(1)
        wait_started(c, 1)
        if has_peer:
            c.wait_ring([1, 2])
        expect_equal("exit status", c.stop(1), {1: 0})


def part(device, args):
    if "transport dpdk: yes" not in args.new.run("coronetd", "--version").stdout:
        raise NotRun("this build has no DPDK transport")
    if "af_xdp" in device.text:
        netns.CoronetXdp.of_build(args.build)  # NotRun without root
    if "net_tap" in device.text and not os.access("/dev/net/tun", os.W_OK):
        raise NotRun("a tap needs /dev/net/tun")
    if args.full:
        start(release.beside(args).old, device, with_peer=False)
    start(args.new, device, with_peer=True)


if __name__ == "__main__":
    vsrun.parts(release.arguments(__doc__),
                [(name, functools.partial(part, device)) for name, device in DEVICES.items()])

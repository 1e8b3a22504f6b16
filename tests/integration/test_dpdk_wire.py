#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The transport over DPDK puts on the wire what the one over kernel sockets puts there. Two nodes
with one address and one station send the same frames, one through the kernel and one past it, to a
node and to all; the packets are taken from the wire and must be equal byte for byte, but for what
`Packets` leaves out."""

import collections
import os
import socket
import sys

import harness  # noqa: F401
import netns
import vsrun
from dpdk_ring import GROUP, has_dpdk

KERNEL, BYPASS, TO = 1, 2, 3
STATION, TO_STATION = "02:00:00:00:00:01", "02:00:00:00:00:03"
BROADCAST = "255.255.255.255"
IPV4, IPV6 = 0x0800, 0x86dd
UDP, FRAGMENT = 17, 44
ETH_P_ALL = 3


def checksum(data):
    """Of an IP header; 0 if it is right."""
    total = sum(int.from_bytes(data[i:i + 2], "big") for i in range(0, len(data), 2))
    while total > 0xffff:
        total = (total & 0xffff) + (total >> 16)
    return 0xffff - total


class Packets:
    """The UDP packets that a node puts on its wire.

    Left out are the numbers by which fragments find together: what matters is which ones share one.
    Whole packets need none. With the number goes the IPv4 header's checksum, which must be right.
    And IPv6's flow label, which the kernel makes of addresses and ports for routers that share out
    load, and which may be 0."""

    def __init__(self, node):
        self.ids = {}
        self.wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        # The longest that an ordinary user gets holds more than send_frames sends.
        self.wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 23)
        self.wire.bind((f"cnv{node}", ETH_P_ALL))
        self.wire.settimeout(60)

    def number(self, value):
        """In place of a number of a packet: the how manieth it is."""
        return bytes([self.ids.setdefault(value, len(self.ids))])

    def plain(self, p):
        """A packet without what is left out, and its payload's length; None: it is not UDP."""
        kind = int.from_bytes(p[12:14], "big")
        if kind == IPV4 and p[23] == UDP:
            if checksum(p[14:34]) != 0:
                raise vsrun.Failed(f"a wrong IPv4 checksum: {p[:34].hex()}")
            cut = int.from_bytes(p[20:22], "big") & 0x3fff != 0
            return p[:18] + (self.number(p[18:20]) if cut else b"") + p[20:24] + p[26:]
        if kind == IPV6 and p[20] == UDP:
            return p[:15] + bytes([p[15] & 0xf0]) + p[18:]
        if kind == IPV6 and p[20] == FRAGMENT:
            return p[:15] + bytes([p[15] & 0xf0]) + p[18:58] + self.number(p[58:62]) + p[62:]
        return None

    def take(self):
        """Those from the first frame of one byte to the second."""
        found, marks = [], 0
        while marks < 2:
            packet, where = self.wire.recvfrom(1 << 16)
            if where[2] == socket.PACKET_OUTGOING:
                continue
            plain = self.plain(packet)
            if plain is not None:
                found.append(plain)
                marks += len(packet) in (14 + 20 + 8 + 1, 14 + 40 + 8 + 1)
        self.wire.close()
        return found


def same(family, group=None):
    """The frames of send_frames.c, by each way."""
    def part(args):
        plain, bypass = (k.of_build(args.build) for k in (netns.Coronet, netns.CoronetDpdk))
        program = os.path.join(args.build, "tests", "integration", "send_frames")
        with netns.Cluster({KERNEL: plain, BYPASS: bypass, TO: plain}, family=family) as cluster:
            nodes, sent = cluster.nodes, {}
            nodes[TO].ip("link", "set", "eth0", "address", TO_STATION)
            # What waits for an answer would be overtaken by what goes to all.
            nodes[KERNEL].ip("neigh", "replace", nodes[TO].addr, "lladdr", TO_STATION, "dev",
                             "eth0")
            for i, transport in ((KERNEL, "udp" if group else "udpu"), (BYPASS, "dpdk")):
                nodes[i].ip("link", "set", "eth0", "address", STATION)
                packets = Packets(i)
                cluster.run(i, [program, transport, nodes[KERNEL].addr, nodes[TO].addr]
                            + ([group] if group else []))
                sent[i] = packets.take()
                nodes[i].ip("link", "set", "eth0", "down")  # the station is the other one's now
        for at, (a, b) in enumerate(zip(sent[KERNEL], sent[BYPASS])):
            if a != b:
                off = next((k for k, (x, y) in enumerate(zip(a, b)) if x != y), min(len(a), len(b)))
                raise vsrun.Failed(f"packet {at} differs from byte {off} on: the kernel sends "
                                   f"{len(a)} bytes, {a[:70].hex()}, DPDK {len(b)}, "
                                   f"{b[:70].hex()}")
        if len(sent[KERNEL]) != len(sent[BYPASS]):
            raise vsrun.Failed(f"packets: {({i: len(p) for i, p in sent.items()})}")
        lengths = collections.Counter(len(p) for p in sent[KERNEL])
        return f"{len(sent[KERNEL])} packets of {len(lengths)} lengths"
    return part


def main():
    args = vsrun.arguments(__doc__)
    if not has_dpdk(args.build):
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(77)
    vsrun.parts(args, [
        ("unicast, IPv4", same(4)),
        ("unicast, IPv6", same(6)),
        ("multicast, IPv4", same(4, GROUP[4])),
        ("multicast, IPv6", same(6, GROUP[6])),
        ("broadcast", same(4, BROADCAST))])


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Hot rings over DPDK and AF_XDP, with daemons and embedded nodes, and from the files of
`coronet init`. The parts are those of hot_ring.py.

--full takes more offers in each step, and adds multicast, and two ports that are both active.
"""

import functools

import harness  # noqa: F401
import dpdk_ring
import hot_ring
import netns
import vsrun

DPDK, XDP = netns.CoronetDpdk, netns.CoronetXdp


def kind_of(args, cls):
    if not dpdk_ring.has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    return cls.of_build(args.build)


def ring(args, cls, **cluster):
    """Node 2 is embedded, and the others are daemons."""
    kinds = {node: kind_of(args, cls) for node in (1, 2, 3)}
    hot_ring.embedded(args, kinds[2])
    return hot_ring.transport(args, kind=kinds, **cluster)


def two_ports(args, **cluster):
    """The second port's thread sleeps, as `coronet init` has it."""
    kind = kind_of(args, DPDK)
    kind.links, kind.second["idle"], kind.dpdk["memory"] = 2, "block", 96
    return hot_ring.transport(args, links=2, kind=kind, **cluster)


def init(args, cls):
    kind = kind_of(args, cls)
    return hot_ring.from_init(args, ["--transport", "dpdk", "--device", kind.device], kind)


def main():
    args = vsrun.arguments(__doc__)
    part = functools.partial
    parts = [("DPDK", part(ring, cls=DPDK)),
             ("two ports with a key", part(two_ports, transport=netns.Knet(2, "openssl"))),
             ("two ports, passive", two_ports),
             ("AF_XDP with a key", part(ring, cls=XDP, transport=netns.Knet(1, "openssl"))),
             ("coronet init, DPDK", part(init, cls=DPDK)),
             ("coronet init, AF_XDP", part(init, cls=XDP))]
    if args.full:
        parts += [("AF_XDP in the clear", part(ring, cls=XDP)),
                  ("multicast", part(ring, cls=DPDK, transport="udp",
                                     extra=dpdk_ring.MULTICAST % dpdk_ring.GROUP[4])),
                  ("two ports, active", part(two_ports, totem={"link_mode": "active"}))]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()

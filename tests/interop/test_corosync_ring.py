#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""One ring with the real thing: Debian's corosync 3.1.7 and coronetd as members of one ring.

Two corosync and one coronetd, and one corosync and two coronetd, over udpu and udp multicast.
The ring forms whoever starts first; every node sends at the same time and all see one order;
each node in turn is killed and comes back while the others send; corosync's log shows no message
that it did not expect. And two corosync beside one coronetd whose port is driven by DPDK, with full
frames: those that recovery sends again are longer than a packet, and over IPv6 all are.
"""

import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import harness  # noqa: E402,F401
import hot_ring  # noqa: E402
import mixed_merge as merge  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402
from dpdk_ring import has_dpdk  # noqa: E402
from mixed_ring import (COUNT, MIXES, NODES, SHORT, all_send, check_logs, kill_each,  # noqa: E402
                        part)


def bypass(args):
    """Two corosync and a coronetd over DPDK, node 1. A corosync is killed under load while frames
    are lost, so that recovery sends full ones again, which are longer than a packet and go as two
    fragments."""
    kinds = {1: netns.CoronetDpdk.of_build(args.build), 2: netns.Corosync(), 3: netns.Corosync()}

    def client(node):
        run.client(node, "--min", 1000, "--max", 20000, "--rate", 200, "--safe", 0)

    with vsrun.Run(args.build, 3, {"netmtu": 1500, **SHORT}, seed=args.seed, kind=kinds,
                   transport="udpu") as run:
        run.up()
        all_send(run, COUNT[args.full] // 4)
        for n in NODES:
            client(n)
        kills = 0
        while kills < 2 or (kills < 12 and not run.figures(1)["dpdk.0.tx_fragmented"]):
            victim = NODES[1 + kills % 2]
            run.cluster.loss(5)
            have = run.clients[0].got()
            vsrun.wait_for(lambda have=have: run.clients[0].got() >= have + 200, 60,
                           "nothing goes through")
            run.kill(victim)
            run.wait([n for n in NODES if n != victim])
            run.cluster.loss(0)
            run.cluster.start(victim)
            run.wait(list(NODES))
            client(victim)
            kills += 1
        cut = run.figures(1)["dpdk.0.tx_fragmented"]
        run.finish()
        bad, text = merge.judge(run, merge.logs_of(run, "rcc"), "rcc")
        if bad:
            raise vsrun.Unsafe("\n".join(bad[:20] + [text]))
        if not cut:
            raise vsrun.Failed(f"no packet was cut in {kills} recoveries")
        check_logs(run, "rcc")
        run.cluster.stop()
        return f"{cut} packets sent in fragments, {kills} recoveries; {text}"


def fragments(args):
    """Two corosync and a coronetd over DPDK, node 1, by IPv6: each full frame is longer than a
    packet there and goes as two fragments, which the port puts together. Over IPv4 the kernel does
    that for a packet socket."""
    kinds = {1: netns.CoronetDpdk.of_build(args.build), 2: netns.Corosync(), 3: netns.Corosync()}
    with vsrun.Run(args.build, 3, {"netmtu": 1500, "ip_version": "ipv6"},
                   seed=args.seed, kind=kinds, transport="udpu", family=6) as run:
        run.up()
        all_send(run, COUNT[args.full] // 4)
        figures = run.fresh_figures(1)
        cut, joined = figures["dpdk.0.tx_fragmented"], figures["dpdk.0.rx_joined"]
        if not cut or not joined:
            raise vsrun.Failed(f"packets sent in fragments: {cut}, put together: {joined}")
        check_logs(run, "rcc")
        run.cluster.stop()
        return f"{cut} packets sent in fragments, {joined} put together"


def af_xdp(args, transport):
    """One corosync and two coronetd that share their interfaces with the kernel."""
    kind = netns.CoronetXdp.of_build(args.build)
    with vsrun.Run(args.build, 3, SHORT, seed=args.seed,
                   kind={1: kind, 2: kind, 3: netns.Corosync()}, transport=transport) as run:
        run.up()
        all_send(run, COUNT[args.full] // 4)
        vsrun.wait_for(lambda: (f := run.figures(1))["dpdk.0.rx_slow_path"]
                       < f["dpdk.0.rx_packets"] / 4, 60, "the packets come through the kernel")
        text = kill_each(run, "rrc", 2) if args.full else ""
        check_logs(run, "rrc")
        run.cluster.stop()
        return text


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    named, turn = [], 0
    for transport in ("udpu", "udp"):
        for name, letters in MIXES.items():
            # In the short form each transport has one of the mixes.
            if not args.full and not args.only and (transport == "udp") == (letters == "ccr"):
                continue
            for first in NODES if args.full else (1 + turn % 3,):
                named.append((f"{transport}, {name} ({letters}), node {first} first",
                              part(transport, letters, first)))
                turn += 1
    named.append(("corosync joins a hot ring", lambda a: hot_ring.stranger(a, netns.Corosync())))
    if has_dpdk(args.build):
        named.append(("udpu, two corosync, one coronetd over DPDK", bypass))
        named.append(("udpu, IPv6, two corosync, one coronetd over DPDK", fragments))
        named.append(("af_xdp, udpu", lambda a: af_xdp(a, "udpu")))
        named.append(("af_xdp, knet with a key", lambda a: af_xdp(a, netns.Knet(crypto="openssl"))))
    vsrun.parts(args, named)
    return 0


if __name__ == "__main__":
    sys.exit(main())

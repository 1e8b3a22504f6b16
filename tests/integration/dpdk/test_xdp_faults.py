#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The fault tests of kernel sockets and of DPDK, with daemons on AF_XDP.

A node's own packet filter does not see AF_XDP, so the rules that stand for the network are the
switch's.
"""

from functools import partial
from unittest import mock

import harness  # noqa: F401
import dpdk_ring
import knet_paths
import netns
import network_faults
import udp_forms
import vsrun
from checks import expect
from network_faults import PATIENT, begin, end, go_on, nft

KEYED = netns.Knet(crypto="openssl")
BURSTS = ("--rate", 50, "--min", 12000, "--max", 12000)


class Daemon(netns.CoronetXdp):
    """With memory for two ports, or for jumbo frames."""

    def __init__(self, *args, **kw):
        super().__init__(*args, **kw)
        self.dpdk["memory"] = 128


class LinkLocal(network_faults.LinkLocal, Daemon):
    pass


def lossy_link(args):
    def at_switch(cluster, nodeid, _hook, rule):
        rule = rule.replace('oifname "eth0"', f'iifname "cnv{nodeid}"')
        cluster.nodes[nodeid].rules_apply_outside([], [rule] if rule else [])
    with mock.patch.object(network_faults, "nft", at_switch):
        return network_faults.lossy_link(args)


def batches_lost(args, transport, is_refused):
    """A filter sees a batch as one packet. The sender's own refuses it, the switch's drops it."""
    rule = "meta l4proto udp meta length > 1500 drop"
    with vsrun.Run(args.build, 3, PATIENT, quick=False, seed=args.seed, transport=transport) as run:
        ring = begin(run, *BURSTS)
        if is_refused:
            nft(run.cluster, 1, "output", rule)
        else:
            run.cluster.nodes[1].rules_apply_outside([], [rule])
        go_on(run, 150)
        vsrun.wait_for(lambda: run.figures(1)["transport.offload_pauses"], 60, "no pause")
        expect(run.figures(1)["dpdk.0.dev_tx_errors"] == 0, "what the kernel refused is lost")
        return end(run, ring)


def loaded_ring(transport, family, mixed):
    return dpdk_ring.ring(transport, family, mixed, "block", memory=96, cls=netns.CoronetXdp)


returns = partial(network_faults.interface_returns, cls=LinkLocal)
PARTS = [("knet, batches refused", partial(batches_lost, transport=KEYED, is_refused=True)),
         ("udpu, batches dropped", partial(batches_lost, transport="udpu", is_refused=False)),
         ("multicast, IPv4, an interface made anew", udp_forms.replugged(4)),
         ("a path narrows", knet_paths.path_narrows)]
FULL_PARTS = [
    ("udpu, batches refused", partial(batches_lost, transport="udpu", is_refused=True)),
    ("knet, batches dropped", partial(batches_lost, transport=KEYED, is_refused=False)),
    ("multicast, IPv6, an interface made anew", udp_forms.replugged(6)),
    ("knet, an interface returns", partial(returns, transport=KEYED)),
    ("udpu, an interface returns", partial(returns, transport="udpu")),
    ("a lossy link", lossy_link),
    ("one link fails", partial(knet_paths.one_link_fails, knet=netns.Knet(2, "openssl"))),
    ("an address comes late", knet_paths.address_comes_late),
    ("partition and kill, jumbo frames", udp_forms.form("udp", 4, mtu=9000, netmtu=8800)),
    ("DPDK's faults, udpu", loaded_ring("udpu", 4, False)),
    ("DPDK's faults, multicast beside sockets", loaded_ring("udp", 6, True)),
    ("DPDK's faults, knet beside sockets", loaded_ring(KEYED, 4, True))]

if __name__ == "__main__":
    ARGS = vsrun.arguments(__doc__)
    vsrun.Run.daemon = Daemon
    vsrun.parts(ARGS, PARTS + FULL_PARTS * bool(ARGS.full or ARGS.only))

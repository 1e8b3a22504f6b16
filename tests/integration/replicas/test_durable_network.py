#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A durable group works on every faulty network on which the ring does.

The ring is all but idle beside a direct epoch, so the replicas' own traffic has to reveal a fault.
No timeout can end the ring. --full plays each fault on each transport.
"""

import functools
import subprocess

import harness  # noqa: F401
import hot_ring
import netns
import vsrun
from checks import expect
from ledger import Ledgers
from network_faults import PATIENT, nft
from replica_faults import IS_DATAGRAM, drop

FORMS = {"udpu": "udpu", "knet": netns.Knet(crypto="openssl"), "multicast": "udp"}
MULTICAST = {"interface": [{"linknumber": 0, "mcastaddr": "239.77.0.1"}]}


def narrow_port(_cluster):
    subprocess.run(["ip", "link", "set", "cnv2", "mtu", "1000"], check=True)


FAULTS = {
    "batches dropped": drop("input", "meta length > 1500", 1, 2, 3),
    "batches dropped at one node": drop("input", "meta length > 1500", 2),
    "batches refused": drop("output", "meta length > 1500", 1, 2, 3),
    "long packets dropped": drop("input", "meta length > 1200", 1, 2, 3),
    "long packets refused": drop("output", "meta length > 1200", 1),
    "a narrow switch port": narrow_port,
    "a switch drops long packets": lambda cluster: cluster.nodes[2].rules_apply_outside(
        ["meta length > 1000 drop"], ["meta length > 1000 drop"]),
    "loss": lambda cluster: cluster.loss(10),
    "an interface made anew": lambda cluster: cluster.nodes[3].replug(True),
}
SHORT = {("udpu", "batches dropped"), ("knet", "batches dropped at one node"),
         ("knet", "long packets dropped"), ("udpu", "a narrow switch port")}


def group(args, transport, kind=netns.Coronet, idle="block"):
    # DPDK drops knet's first ping while it waits for ARP, and `token` sets the time of the next.
    totem = PATIENT if kind is netns.Coronet else {**PATIENT, "token": 10000}
    totem = totem if idle == "block" else {**totem, "idle": idle}
    return Ledgers(args, rate=100, options={"size": 10000}, transport=transport,
                   kind=kind.of_build(args.build),
                   totem=totem | (MULTICAST if transport == "udp" else {}))


def write_through(args, g, fault):
    g.start()
    g.whole()
    g.wait_mode("direct")
    fault(g.cluster)
    g.working(writes=600 if args.full else 100)


def stays_direct(transport, fault, args, kind=netns.Coronet, idle="block"):
    with group(args, transport, kind, idle) as g:
        write_through(args, g, fault)
        if idle != "block":
            hot_ring.becomes(g, True)
        expect(not any("(fallback" in g.cluster.log_text(node) for node in g.nodes),
               "the group has fallen back")
        g.wait_mode("direct")
        return g.verdict()


def falls_back(nodes, args):
    """No way of sending helps against a filter that picks the datagrams out."""
    with group(args, "udpu") as g:
        write_through(args, g, drop("input", IS_DATAGRAM, *nodes))
        g.wait_mode("ordered")
        vsrun.wait_for(lambda: "replica_path" in g.coronet(1, "diagnose", "--json").stdout, 60,
                       "the fallback is no finding")
        vsrun.wait_for(lambda: any("(fallback 1)" in g.cluster.log_text(n) for n in g.nodes), 60,
                       "the fallback is not logged")
        if args.full:
            for node in nodes:
                nft(g.cluster, node, "input", "")
            g.wait_mode("direct")
            g.working()
        return g.verdict()


def main():
    args = vsrun.arguments(__doc__)
    named = [(f"{form}, {name}", functools.partial(stays_direct, transport, fault))
             for form, transport in FORMS.items() for name, fault in FAULTS.items()
             if args.full or args.only or (form, name) in SHORT]
    named += [(f"a hot ring, {name}", functools.partial(stays_direct, "udpu", fault, idle="yield"))
              for name, fault in FAULTS.items() if args.full or args.only or name == "loss"]
    named.append(("no datagrams, at one node", functools.partial(falls_back, [2])))
    if args.full or args.only:
        lossy = drop("output", 'oifname "eth0" numgen random mod 100 < 60', 3)
        named += [("no datagrams, anywhere", functools.partial(falls_back, [1, 2, 3])),
                  ("two links, one lossy", functools.partial(stays_direct, netns.Knet(2), lossy))]
    # The kernel's filters do not see these daemons' packets.
    named += [(f"{kind.name}, {name}",
               functools.partial(stays_direct, FORMS["knet"], FAULTS[name], kind=kind))
              for kind in (netns.CoronetDpdk, netns.CoronetXdp)
              for name in ("a switch drops long packets", "loss")]
    vsrun.parts(args, named)


if __name__ == "__main__":
    main()

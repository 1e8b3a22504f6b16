#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The forms of the UDP transport between namespaces: unicast and multicast, IPv4 and IPv6, jumbo
frames; each under load, through a partition and the death of a node."""

import time

import harness  # noqa: F401
import netns
import vsrun

MULTICAST = """totem {
	interface {
		linknumber: 0
		mcastaddr: %s
		mcastport: 5405
	}
}
"""
GROUP = {4: "239.77.1.1", 6: "ff15::7701"}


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


def replugged(family):
    """An interface is made anew while the ring is idle: its node hears the others again, although
    it has said nothing itself."""
    def part(args):
        with vsrun.Run(args.build, 3, {"ip_version": f"ipv{family}"}, quick=not args.full,
                       seed=args.seed, transport="udp", family=family,
                       extra=MULTICAST % GROUP[family]) as run:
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


class Limited(netns.Coronet):
    """A coronetd that may not exceed net.core.wmem_max, with three more hosts in its list: they are
    off."""

    def conf(self, _node, text):
        off = [f"\tnode {{\n\t\tring0_addr: {netns.PREFIX}.{i}\n\t\tnodeid: {i}\n\t}}\n"
               for i in (101, 102, 103)]
        return text.replace("nodelist {\n", "nodelist {\n" + "".join(off))

    def argv(self, node):
        return ["setpriv", "--bounding-set=-net_admin", "--inh-caps=-net_admin",
                *super().argv(node)]


def hosts_off(args):
    """The kernel keeps what is sent to a host that is off at the expense of the send buffer. Here
    it keeps as much as one buffer holds for each, however large net.core.wmem_max is."""
    with open("/proc/sys/net/core/wmem_max", encoding="ascii") as f:
        room = 2 * int(f.read())
    with vsrun.Run(args.build, 3, quick=not args.full, seed=args.seed,
                   kind=Limited.of_build(args.build)) as run:
        for i in run.nodes:
            run.cluster.run(i, ["sh", "-c", f"echo {room} > "
                                "/proc/sys/net/ipv4/neigh/eth0/unres_qlen_bytes"])
        run.up()
        for i in run.nodes:
            run.client(i, "--min", 20000, "--max", 60000, "--rate", 0)
        run.clients_have(3000, 20)
        run.finish()
        text = run.verdict(least=9000)
        run.stop()
        return text


def main():
    args = vsrun.arguments(__doc__)
    named = [
        ("udpu, IPv4", form("udpu", 4)),
        ("udpu, IPv6", form("udpu", 6)),
        ("udpu, hosts that are off", hosts_off),
        ("udp multicast, IPv4", form("udp", 4)),
        ("udp multicast, IPv6", form("udp", 6)),
        ("udp multicast, IPv4, an interface made anew", replugged(4)),
        ("udp multicast, IPv6, an interface made anew", replugged(6)),
        ("udp multicast, jumbo frames", form("udp", 4, mtu=9000, netmtu=8800))]
    if args.full or args.only:
        named.append(("udpu, jumbo frames", form("udpu", 4, mtu=9000, netmtu=8800)))
    vsrun.parts(args, named)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The forms of the UDP transport between namespaces: unicast and multicast, IPv4 and IPv6, jumbo
frames; each under load, through a partition and the death of a node."""

import harness  # noqa: F401
import netns
import vsrun
from udp_forms import busy_alone, form, longer_frames, replugged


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
    with vsrun.Run(args.build, 3, seed=args.seed,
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
        ("udp multicast, a busy node alone", busy_alone()),
        ("udpu, a member with longer frames", longer_frames()),
        ("udp multicast, jumbo frames", form("udp", 4, mtu=9000, netmtu=8800))]
    if args.full or args.only:
        named.append(("udpu, jumbo frames", form("udpu", 4, mtu=9000, netmtu=8800)))
    vsrun.parts(args, named)


if __name__ == "__main__":
    main()

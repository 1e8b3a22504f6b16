#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""AF_XDP on emulated cards under the kernel's drivers, with interfaces stacked on them.

The nodes' addresses are on VLAN interfaces: node 1 names its card, node 2 its VLAN interface, and
node 3 uses kernel sockets. IPsec, a bond and a card without XDP go through the kernel.
"""

import itertools
import os
import signal

import guest_ring
import netns
import vmtest
from checks import expect
from guest_ring import NODES, PATIENCE


def inside(node):
    return ["nsenter", f"--net=/run/netns/n{node}"]


def ip(g, node, *commands):
    return "".join(g.run([*inside(node), "ip", *command.split()]).text for command in commands)


class Ring(guest_ring.Ring):
    """Each daemon is in the network namespace of its card. devices: by node, for AF_XDP."""

    def __init__(self, g, build, name, devices, form="udpu"):
        self.devices, self.form = devices, form
        super().__init__(g, build, name, None)

    def conf(self, i):
        device = self.devices.get(i)
        totem = {"token": self.token_ms, "idle": "block"}
        if self.form == "udp":
            totem["interface"] = [{"linknumber": 0, "mcastaddr": "239.77.0.1"}]
        text = netns.conf_text({n: f"10.77.0.{n}" for n in NODES}, "dpdk" if device else self.form,
                               totem)
        if device:
            text += (f"dpdk {{\n\tform: {self.form}\n\tmemory: 96\n"
                     f"\tport {{\n\t\tdevice: {device}\n\t}}\n}}\n")
        return text

    def argv(self, i):
        return [*inside(i), *super().argv(i)]


def hosts_answer(g):
    ip(g, 3, "neigh flush all")
    for node in (1, 2):
        g.run([*inside(3), "busybox", "ping", "-c1", "-W30", f"10.77.0.{node}"])


def carries(g, build, r, count=500):
    for client in [g.popen([os.path.join(build, "apps/bench/coronet-bench"), "integrity",
                            "-m3", f"-n{count}", "-s16-8K"], env=r.env(i)) for i in NODES]:
        expect(client.wait(PATIENCE) == 0,
               "\n".join([client.text, *(daemon.text[-2500:] for daemon in r.daemons.values())]))


def demand_esp(g):
    for i in NODES:
        states = [f"xfrm state add src 10.77.0.{a} dst 10.77.0.{b} proto esp spi 10{a}{b} "
                  f"aead rfc4106(gcm(aes)) 0x{'17' * 20} 128"
                  for a, b in itertools.permutations(NODES, 2) if i in (a, b)]
        ip(g, i, *states)
    for direction in ("out", "in"):
        for i in NODES:
            ip(g, i, f"xfrm policy add src 10.77.0.0/24 dst 10.77.0.0/24 dir {direction} "
               "tmpl proto esp")


def vlan(g, build):
    for i in NODES:
        ip(g, i, "link set eth0 up", "link add link eth0 name eth0.12 up type vlan id 12",
           f"addr add 10.77.0.{i}/24 dev eth0.12")
    r = Ring(g, build, "vlan", {1: "eth0", 2: "eth0.12"})
    try:
        for i in NODES:
            r.start(i)
        r.wait(3, NODES)
        hosts_answer(g)
        r.daemons[2].signal(signal.SIGKILL)
        r.wait(2, (1, 3))
        hosts_answer(g)
        r.start(2)
        r.wait(3, NODES)
        carries(g, build, r)
        counts = [(r.counter(i, "dpdk.0.rx_slow_path"), r.counter(i, "dpdk.0.rx_packets"))
                  for i in r.devices]
        text = f"packets through the kernel, and in all: {counts}"
        expect(all(slow < every / 4 for slow, every in counts), text)
        demand_esp(g)
        r.wait(3, NODES)
        # An emulated CPU encrypts slowly, and the token waits behind the data.
        carries(g, build, r, 20)
        before = [r.counter(i, "dpdk.0.rx_bypass") for i in r.devices]
        carries(g, build, r, 20)
        expect(before == [r.counter(i, "dpdk.0.rx_bypass") for i in r.devices],
               "datagrams arrive in the clear")
    finally:
        r.stop()
        for i in NODES:
            ip(g, i, "link del eth0.12", "xfrm policy flush", "xfrm state flush")
    expect(not any("xdp" in ip(g, i, "link") for i in NODES), "an XDP program is left")
    return text


def multicast(g, build):
    """Unicasts take ESP, and multicasts stay in the clear. Node 3's driver has no XDP."""
    for i in NODES:
        ip(g, i, "link set eth0 up", f"addr add 10.77.0.{i}/24 dev eth0")
    demand_esp(g)
    r = Ring(g, build, "multicast", {1: "eth0", 3: "eth0"}, "udp")
    try:
        for i in NODES:
            r.start(i)
        r.wait(3, NODES)
        carries(g, build, r, 20)
        expect("the driver of eth0 refuses XDP" in r.daemons[3].text, r.daemons[3].text)
        expect(not any(r.counter(i, "dpdk.0.rx_clear") for i in r.devices), "packets are dropped")
    finally:
        r.stop()
        for i in NODES:
            ip(g, i, "addr flush dev eth0", "xfrm policy flush", "xfrm state flush")


def bond(g, build):
    for i in NODES:
        ip(g, i, "link set eth0 down", "link add bond0 type bond mode active-backup",
           "link set eth0 master bond0", "link set bond0 up", f"addr add 10.77.0.{i}/24 dev bond0")
    r = Ring(g, build, "bond", {1: "bond0", 2: "eth0", 3: "net_af_xdp0,iface=bond0"})
    try:
        for i in NODES:
            r.start(i)
        r.wait(3, NODES)
        carries(g, build, r)
        expect(not any("xdp" in ip(g, i, "link") for i in NODES), "a bond has an XDP program")
    finally:
        r.stop()


def main():
    args = vmtest.arguments(__doc__)
    if not os.path.exists(os.path.join(args.build, "dataplane/transport/dpdk/xdp/filter.bpf.o")):
        print("this build has no XDP program")
        raise SystemExit(vmtest.NOT_RUN)
    modules = ("8021q bonding e1000e xfrm_user esp4 ctr ghash-generic gcm sha512_generic drbg "
               "seqiv").split()
    with vmtest.boot_or_skip(nics=["virtio", "virtio", "e1000e"], modules=modules) as g:
        g.run(["vmctl", "bind", "kernel"])
        for i, row in zip(NODES, g.run(["vmctl", "nics"]).text.splitlines()):
            g.run(["ip", "netns", "add", f"n{i}"])
            g.run(["ip", "link", "set", row.split()[-1], "netns", f"n{i}", "name", "eth0"])
            ip(g, i, "link set lo up")
        vmtest.parts(g, args, [("a VLAN, and IPsec", lambda: vlan(g, args.build)),
                               ("multicast beside IPsec, e1000e", lambda: multicast(g, args.build)),
                               ("a bond", lambda: bond(g, args.build))])


if __name__ == "__main__":
    main()

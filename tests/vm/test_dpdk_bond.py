#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Node 1 drives virtio cards with DPDK, and the guest's kernel is its switch, with nodes 2 and 3 on
kernel sockets behind it. An encrypted ring survives each pulled cable of a bond, in active-backup
and in 802.3ad against Linux's bonding, and resets of cards that filter its VLAN."""

import os
import re
import subprocess
import sys
import time

import guest_ring
import vmtest
from guest_ring import NODES
from vmtest import Failed

import netns  # pylint: disable=wrong-import-order

KEY = "/run/authkey"
VLAN = 12
# Twice LACP's timeout, after which the switch would have dropped a silent member.
SETTLE_S = 6
NEW_MESSAGES = 20
# Cable k has the NIC n<k> of node 1 at one end, and n<2 + k>, the switch's port s<k>, at the other.
NICS = ["virtio@0", "virtio@1", "virtio@0", "virtio@1"]


def shell(g, *commands):
    """Runs commands until one fails."""
    g.run(["sh", "-ec", "\n".join(commands)], timeout=600)


def build_switch(g, names):
    """Nodes 2 and 3 have the untagged interface eth0, and v0 in the VLAN."""
    shell(g, f"umask 077; head -c 256 /dev/urandom > {KEY}",
          "ip link add sw up type bridge mcast_snooping 0",
          *(f"ip link set {name} name s{k}; ethtool -s s{k} speed 1000 duplex full"
            for k, name in enumerate(names)))
    for i in NODES[1:]:
        shell(g, f"ip netns add n{i}",
              f"ip link add p{i} up master sw type veth peer name eth0 netns n{i}",
              f"ip -n n{i} link set lo up; ip -n n{i} link set eth0 up",
              f"ip netns exec n{i} ethtool -K eth0 tx off",
              f"ip -n n{i} link add link eth0 v0 up type vlan id {VLAN}")


class Ring(guest_ring.Ring):
    """The nodes in knet's form, with encryption."""

    # Beside other work a guest stands still for seconds.
    token_ms = 15000

    def __init__(self, g, build, name, port, uplinks):
        """port: directives of node 1's port. uplinks: the switch's ports towards it."""
        self.port = port
        self.library = os.path.join(build, "tests", "integration", "libcard_faults.so")
        super().__init__(g, build, name, None)
        for i in NODES[1:]:
            shell(g, f"ip -n n{i} addr flush to 10.77.0.0/24",
                  f"ip -n n{i} addr add 10.77.0.{i}/24 dev {'v0' if 'vlan' in port else 'eth0'}")
        shell(g, *(f"ip link set {name} master sw up" for name in uplinks))
        self.ring = None

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.stop()
        for k in range(len(NICS)):
            self.g.link(f"n{k}", True)
        shell(self.g, "ip link del bond0 || true", "ip link set s0 nomaster down",
              "ip link set s1 nomaster down")

    def conf(self, i):
        totem = {"token": self.token_ms, "idle": "block", "crypto_model": "openssl",
                 "crypto_cipher": "aes256", "crypto_hash": "sha256", "keyfile": KEY}
        text = netns.conf_text({n: f"10.77.0.{n}" for n in NODES}, "knet" if i != 1 else "dpdk",
                               totem) + "ipc {\n\thugepages: no\n}\n"
        port = "".join(f"\t\t{key}: {value}\n" for key, value in self.port.items())
        return text if i != 1 else text + (
            "dpdk {\n\tform: knet\n\tmemory: 96\n\thugepages: yes\n"
            f"\tport {{\n\t\taddress: 10.77.0.1/24\n{port}\t}}\n}}\n")

    def argv(self, i):
        before = (["ip", "netns", "exec", f"n{i}"] if i != 1 else
                  ["env", f"LD_PRELOAD={self.library}", "CORONET_TEST_CARD_FAULTS=/run/faults"])
        return before + super().argv(i)

    def load(self):
        """Forms the ring, and starts a client at each node."""
        for i in NODES:
            self.start(i)
        self.wait(3, NODES)
        for i in NODES:
            self.client(i)
        self.until(self.take_baseline, "the nodes do not show the same ring")

    def take_baseline(self):
        """Notes the ring's number. A node's statistics may lag, and show 0 or an earlier one."""
        self.ring = self.sequence()
        return len(set(self.ring)) == 1 and self.ring[0] != "0"

    def until(self, is_true, what):
        """Waits for something at node 1."""
        deadline = time.monotonic() + 90
        while not is_true():
            if time.monotonic() > deadline:
                raise Failed(f"{what}:\n{self.ports()}{self.daemons[1].text[-2000:]}")
            time.sleep(0.2)

    def ports(self):
        """What `coronet dpdk ports` says at node 1."""
        return self.g.run([self.coronet, "dpdk", "ports"], env=self.env(1)).text

    def member_is(self, k, text):
        """Waits until a member is shown so."""
        line = f"member {k} (0000:00:1{k}.0): link {text}"
        self.until(lambda: line in self.ports(), f"no {line!r}")

    def last(self, i, record):
        """The highest message number in such records of a node's trace, as the guest has it."""
        trace = self.g.run(["cat", f"/run/share/{self.model}/trace-{i}"]).text
        return max(map(int, re.findall(rf"(?m)^{record} (\d+) ", trace)), default=0)

    def delivers(self, sender, receiver):
        """Waits for messages that are yet to be sent. In a slow guest many are queued before them,
        so only a standstill fails."""
        due, record = self.last(sender, r"S \d+") + NEW_MESSAGES, rf"M \d+ {sender} \d+"
        while (got := self.last(receiver, record)) < due:
            time.sleep(1)
            self.until(lambda: self.last(receiver, record) > got,
                       f"node {receiver} gets nothing behind message {got} of node {sender}")

    def stays(self):
        """New messages go from node 1 to node 2 and back, in the same ring."""
        time.sleep(SETTLE_S)
        self.delivers(1, 2)
        self.delivers(2, 1)
        if self.sequence() != self.ring:
            raise Failed(f"the ring was {self.ring}, and is {self.sequence()}:\n"
                         f"{self.daemons[1].text[-2000:]}")

    def cable(self, k, is_in):
        """Pulls a cable or plugs it in, at both ends."""
        for nic in (k, 2 + k):
            self.g.link(f"n{nic}", is_in)

    def reset(self, device):
        """Makes the driver of a card request a reset, and waits for its end."""
        self.g.run(["touch", f"/run/faults/reset.{device}"])
        self.until(lambda: f"{device}: recovered after its reset" in self.daemons[1].text,
                   f"{device} is not reset")


def vlan(g, build, pci):
    """One card, which drops every VLAN that is not in its filter."""
    with Ring(g, build, "vlan", {"device": pci[0], "vlan": VLAN}, ["s0"]) as r:
        r.load()
        r.reset(pci[0])
        r.stays()
        return r.verdict()


def bond(g, build, pci, is_lacp):
    """Each cable is pulled and plugged in, and then the first member is reset and carries the ring
    alone. With LACP the ring is in a VLAN, and the second cable is missing at the start."""
    name = "802.3ad" if is_lacp else "active-backup"
    port = {"device": f"net_bonding0,mode={name},slave={pci[0]},member={pci[1]}"}
    if is_lacp:
        port["vlan"] = VLAN
        shell(g, "ip link add bond0 type bond mode 802.3ad miimon 100 lacp_rate fast",
              "ip link set s0 master bond0", "ip link set s1 master bond0")
    back = "up, active" if is_lacp else "up, not active"
    with Ring(g, build, name, port, ["bond0"] if is_lacp else ["s0", "s1"]) as r:
        r.cable(1, not is_lacp)
        r.load()
        r.cable(1, True)
        r.member_is(1, back)
        for k in (0, 1):
            r.cable(k, False)
            r.member_is(k, "down")
            r.member_is(1 - k, "up, active")
            r.stays()
            r.cable(k, True)
            r.member_is(k, back)
        r.reset(pci[0])
        r.member_is(0, back)
        r.cable(1, False)
        r.stays()
        if f"member {pci[1]} is down: check its cable" not in r.daemons[1].text:
            raise Failed(f"the lost member is not logged:\n{r.daemons[1].text}")
        return r.verdict()


def main():
    args = vmtest.arguments(__doc__)
    daemon = netns.Coronet.of_build(args.build).daemon
    said = subprocess.run([daemon, "--version"], capture_output=True, text=True, check=True).stdout
    if "transport dpdk: yes" not in said:
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(vmtest.NOT_RUN)
    with vmtest.boot_or_skip(nics=NICS, iommu=True, hugepages=80,
                             modules=["8021q", "bonding", "bridge", "veth"]) as g:
        shell(g, "vmctl bind vfio-pci n0 n1", "vmctl bind kernel n2 n3", "mkdir /run/faults")
        rows = [line.split() for line in g.run(["vmctl", "nics"]).text.splitlines()]
        pci = [row[1] for row in rows[:2]]
        build_switch(g, [row[-1] for row in rows[2:]])
        vmtest.parts(g, args, [("a VLAN", lambda: vlan(g, args.build, pci)),
                               ("active-backup", lambda: bond(g, args.build, pci, False)),
                               ("802.3ad", lambda: bond(g, args.build, pci, True))])


if __name__ == "__main__":
    main()

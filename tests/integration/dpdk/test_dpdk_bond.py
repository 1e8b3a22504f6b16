#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Rings on ports that are bonds, with DPDK's own bonding driver over packet sockets: pulled cables
and resets of members under load, with no change of membership. A packet socket notices neither,
so the daemons are preloaded with programs/card_faults.c."""

import contextlib
import json
import os
import subprocess
import sys

import harness  # noqa: F401
import netns
import vsrun
from clusterconf import Knet
from dpdk_ring import GROUP, MULTICAST, has_dpdk

TOTEM = {"idle": "block", "window_frames": 2048}
UUID = "f8615163-0001-1000-2000-000d3a6f1b2c"
# Ends once a gratuitous ARP and an IGMP report have come in on an interface.
SNIFFER = """
import socket, sys
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
s.bind((sys.argv[1], 3))
print("ready", flush=True)
arp = igmp = False
while not (arp and igmp):
    f, address = s.recvfrom(2048)
    if address[2] != socket.PACKET_OUTGOING:
        arp = arp or (f[12:14] == b"\\x08\\x06" and f[28:32] == f[38:42])
        igmp = igmp or (f[12:14] == b"\\x08\\x00" and f[23] == 2)
"""


def card(member):
    """DPDK's name of a member, whose interface is m0, m1 or m2."""
    return f"net_af_packet{5 + member}"


def bond(mode, more=""):
    """The device, in both spellings."""
    return (f"net_bonding0,mode={mode},slave=[{card(0)},iface=m0],member=[{card(1)},iface=m1]"
            + more)


class WithFaults(netns.CoronetDpdk):
    """A coronetd whose cards fail when files appear in the node's directory."""

    library = ""

    def argv(self, node):
        return ["env", self.preload(self.library), f"CORONET_TEST_CARD_FAULTS={node.dir}",
                *super().argv(node)]


def kind_of(build, **port):
    """The kind of node with these directives for port 0."""
    kind = WithFaults.of_build(build)
    kind.library = os.path.abspath(os.path.join(build, "tests/integration/libcard_faults.so"))
    kind.port.update(port)
    return kind


def fault(run, nodeid, name, member, is_there=True):
    """Begins or ends a fault of card_faults.c."""
    path = os.path.join(run.cluster.nodes[nodeid].dir, f"{name}.{card(member)}")
    if is_there:
        with open(path, "w", encoding="ascii"):
            pass
    else:
        os.unlink(path)


def wire_to_switch(node, members=2):
    """Plugs m0, m1 and so on into a learning bridge, as its ports s0, s1 and so on."""
    node.ip("link", "add", "sw", "up", "type", "bridge", "mcast_snooping", "0")
    node.ip("link", "set", "eth0", "master", "sw")
    for k in range(members):
        node.ip("link", "add", f"m{k}", "up", "type", "veth", "peer", "name", f"s{k}")
        node.ip("link", "set", f"s{k}", "master", "sw", "up")


def wire_together(run):
    """Connects m0 and m1 of node 1 to those of node 2."""
    first, second = run.cluster.nodes[1], run.cluster.nodes[2]
    for name in ("m0", "m1"):
        first.ip("link", "add", name, "up", "type", "veth", "peer", "name", name, "netns",
                 str(second.holder.pid))
        second.ip("link", "set", name, "up")


def cable(run, nodeids, member, is_in):
    """Pulls a member's cable or plugs it in, as these nodes see it. No event tells them of its
    return, so the driver has to poll."""
    for i in nodeids:
        fault(run, i, "down", member, not is_in)
        if not is_in:
            fault(run, i, "link", member)
    if len(nodeids) == 1:
        switch = ["master", "sw"] if is_in else ["nomaster"]
        run.cluster.nodes[1].ip("link", "set", f"s{member}", *switch)


def wait_members(run, nodeid, states, port=0):
    """Waits until each member is "down", "up" or "active"."""
    def now():
        shown = run.cluster.run(nodeid, [f"{run.build}/apps/coronet/coronet", "dpdk", "ports",
                                         "--json"]).stdout
        return [("down", "up", "active")[m["link_up"] + m["active"]]
                for m in json.loads(shown)["ports"][port]["members"]]
    vsrun.wait_for(lambda: now() == states, 60,
                   lambda: f"the members of node {nodeid} are {now()}, not {states}")


def wait_logged(run, nodeid, text):
    """Waits until the node's log has a text."""
    vsrun.wait_for(lambda: text in run.cluster.log_text(nodeid), 60,
                   lambda: f"no {text!r} in:\n{run.cluster.log_text(nodeid)[-2000:]}")


def goes_on(run, ring):
    """More messages are delivered, in the same ring."""
    run.clients_have(max(c.got() for c in run.running()) + 100, 60)
    if run.wait() != ring:
        raise vsrun.Failed(f"the ring was {ring}, and is {run.wait()}")


def loaded(run):
    """Starts a client at each node that runs, and returns the ring."""
    ring = run.wait()
    for i in filter(run.cluster.alive, run.nodes):
        run.client(i, "--rate", 200)
    goes_on(run, ring)
    return ring


def finish(run):
    """Ends the run; the clients' logs must agree."""
    run.finish()
    text = run.verdict(least=100)
    run.stop()
    return text


def active_backup(args):
    """Each cable in turn. The backup has heard the multicasts of a node that has left since, and
    must not deliver them when it takes over."""
    kinds = {1: kind_of(args.build, device=bond("active-backup")), 2: kind_of(args.build),
             3: kind_of(args.build)}
    with vsrun.Run(args.build, 3, TOTEM, seed=args.seed, kind=kinds, transport="udp",
                   extra=MULTICAST % GROUP[4]) as run:
        node = run.cluster.nodes[1]
        wire_to_switch(node)
        run.up()
        run.cluster.stop(3)
        ring = loaded(run)
        wait_members(run, 1, ["active", "up"])
        for lost, states in ((0, ["down", "active"]), (1, ["active", "down"])):
            with subprocess.Popen(node.enter_argv(["timeout", "60", sys.executable, "-c", SNIFFER,
                                                   f"s{1 - lost}"]), stdout=subprocess.PIPE) as ear:
                ear.stdout.readline()
                cable(run, [1], lost, False)
                if ear.wait() != 0:
                    raise vsrun.Failed("the port does not announce itself after a failover")
            wait_members(run, 1, states)
            wait_logged(run, 1, f"member {card(lost)} is down: check its cable")
            shown = run.cluster.run(1, [f"{args.build}/apps/coronet/coronet", "dpdk", "ports"])
            if f"member {lost}: link down, not active" not in shown.stdout:
                raise vsrun.Failed(shown.stdout)
            goes_on(run, ring)
            cable(run, [1], lost, True)
            wait_members(run, 1, [s.replace("down", "up") for s in states])
        goes_on(run, ring)
        return finish(run)


def resets(args):
    """A member that is down at the start; one whose reset fails for a while; both at once."""
    device = bond(1, f",primary={card(0)},mac=02:00:00:00:77:01")
    kinds = {1: kind_of(args.build, device=device, queues=2), 2: kind_of(args.build)}
    with vsrun.Run(args.build, 2, TOTEM, seed=args.seed, kind=kinds) as run:
        wire_to_switch(run.cluster.nodes[1])
        fault(run, 1, "down", 0)
        run.up()
        ring = loaded(run)
        wait_members(run, 1, ["down", "active"])
        fault(run, 1, "down", 0, False)
        wait_members(run, 1, ["active", "up"])
        fault(run, 1, "stuck", 0)
        fault(run, 1, "reset", 0)
        wait_logged(run, 1, f"device {card(0)}: the reset failed")
        wait_members(run, 1, ["down", "active"])
        goes_on(run, ring)
        fault(run, 1, "reset", 1)
        wait_logged(run, 1, f"device {card(1)}: recovered after its reset")
        goes_on(run, ring)
        fault(run, 1, "stuck", 0, False)
        wait_members(run, 1, ["active", "up"])
        goes_on(run, ring)
        figures = run.figures(1)
        if (figures["dpdk.0.resets"], figures["dpdk.0.mac"]) != (2, 0x020000007701):
            raise vsrun.Failed(f"resets and MAC address: {figures}")
        return finish(run)


@contextlib.contextmanager
def alone(args, device, members=2):
    """One node whose first member is active."""
    with vsrun.Run(args.build, 1, TOTEM, kind=kind_of(args.build, device=device)) as run:
        wire_to_switch(run.cluster.nodes[1], members)
        run.up()
        wait_members(run, 1, ["active"] + ["up"] * (members - 1))
        yield run
        run.stop()


def reset(run, member):
    """Resets a member of node 1 for the first time."""
    fault(run, 1, "reset", member)
    wait_logged(run, 1, f"device {card(member)}: recovered after its reset")


def short_flap(args):
    """The driver gives a primary its own MAC address when its link drops, and leaves it at that."""
    mac = "02:00:00:00:77:01"
    with alone(args, bond(1, f",primary={card(0)},mac={mac}")) as run:
        def has_mac(name):
            return mac in run.cluster.run(1, ["ip", "link", "show", name]).stdout
        fault(run, 1, "flap", 0)
        vsrun.wait_for(lambda: has_mac("m1"), 60, "the backup has not taken over")
        vsrun.wait_for(lambda: has_mac("m0"), 20, "the primary lacks the bond's address")


def missed_link(args):
    """A member whose link the driver has missed comes back."""
    with alone(args, bond(1)) as run:
        fault(run, 1, "miss", 0)
        wait_logged(run, 1, f"device {card(0)}: its link is up, but the bonding driver")
        wait_members(run, 1, ["up", "active"])


def primary_after_reset(args):
    """Without primary=, the survivor of a reset does not take over again when its link returns."""
    with alone(args, bond(1)) as run:
        reset(run, 0)
        wait_members(run, 1, ["up", "active"])
        cable(run, [1], 1, False)
        wait_members(run, 1, ["active", "down"])
        cable(run, [1], 1, True)
        wait_members(run, 1, ["active", "up"])


def primary_of_three(args):
    """The configured primary takes over again, though another member was reset meanwhile."""
    with alone(args, bond(1, f",member=[{card(2)},iface=m2],primary={card(0)}"), 3) as run:
        cable(run, [1], 0, False)
        wait_members(run, 1, ["down", "active", "up"])
        reset(run, 2)
        cable(run, [1], 0, True)
        wait_members(run, 1, ["active", "up", "up"])


def lacp(args):
    """Two bonds back to back carry an encrypted ring in a VLAN, while each cable is pulled."""
    kind = kind_of(args.build, device=bond("802.3ad"), vlan=12)
    with vsrun.Run(args.build, 2, TOTEM, seed=args.seed, kind=kind,
                   transport=Knet(crypto="openssl")) as run:
        wire_together(run)
        run.up()
        ring = loaded(run)
        for lost, states in ((0, ["down", "active"]), (1, ["active", "down"])):
            for i in run.nodes:
                wait_members(run, i, ["active", "active"])
            cable(run, run.nodes, lost, False)
            wait_members(run, 1, states)
            goes_on(run, ring)
            cable(run, run.nodes, lost, True)
        return finish(run)


def lacp_on_second_port(args):
    """The thread of a second port sends nothing of its own before LACP has agreed. Until then the
    port is down, though its members have links."""
    kind = kind_of(args.build)
    kind.links = 2
    kind.second["device"] = bond(4)
    with vsrun.Run(args.build, 2, TOTEM, seed=args.seed, kind=kind) as run:
        wire_together(run)
        run.up(1)
        wait_members(run, 1, ["up", "up"], port=1)
        if run.figures(1)["dpdk.1.link_up"] != 0:
            raise vsrun.Failed("the port is up without an LACP partner")
        run.up(2)
        wait_members(run, 1, ["active", "active"], port=1)
        vsrun.wait_for(lambda: run.figures(1)["dpdk.1.link_ready"] == 1, 60, "link 1 is not ready")
        run.stop()
        return "agreed"


def other_modes(args):
    """A node starts in each of the driver's other modes, and shows its members' counters."""
    modes = (0, 2, 3, 5, 6) if args.full else (2,)
    for mode in modes:
        kinds = {1: kind_of(args.build, device=bond(mode))}
        with vsrun.Run(args.build, 1, TOTEM, seed=args.seed, kind=kinds) as run:
            wire_to_switch(run.cluster.nodes[1])
            run.up()
            wait_members(run, 1, ["active", "active"])
            stats = [f"{args.build}/apps/coronet/coronet", "dpdk", "stats", "--json"]
            vsrun.wait_for(lambda r=run, s=stats: card(1) in r.cluster.run(1, s).stdout, 60,
                           "the counters of a member's card are not shown")
            run.stop()
    return f"modes {modes}"


def refused(args):
    """The start and the doctor name the same faults."""
    cases = (("net_bonding0,mode=1,slave=0000:fd:00.0", "device 0000:fd:00.0: ", True),
             ("net_bonding0,mode=lacp,slave=net_null0", '"mode=lacp": expected', True),
             ("net_bonding0,mode=1,slave=net_null0,member=net_null0", "named twice", True),
             (UUID, "no such VMBus device", True),
             (bond(1), card(0), False),
             ("net_bonding0,mode=1,slave=net_null0,colour=red", "colour", False))
    for device, text, is_foreseen in cases:
        with vsrun.Run(args.build, 1, TOTEM, kind=kind_of(args.build, device=device)) as run:
            node = run.cluster.nodes[1]
            run.cluster.start()
            if node.daemon.wait(60) <= 0:
                raise vsrun.Failed(f"{device}: status {node.daemon.returncode}")
            wait_logged(run, 1, text)
            doctor = subprocess.run(
                node.enter_argv([f"{args.build}/apps/coronet/coronet", "doctor", node.conf]),
                capture_output=True, text=True, check=False)
            if is_foreseen and (doctor.returncode == 0 or text not in doctor.stdout):
                raise vsrun.Failed(f"{device}: the doctor says {doctor.stdout}{doctor.stderr}")
    return f"{len(cases)} devices"


def main():
    args = vsrun.arguments(__doc__)
    if not has_dpdk(args.build):
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(77)
    vsrun.parts(args, [("active-backup", active_backup), ("resets", resets),
                       ("a short flap", short_flap), ("a missed link", missed_link),
                       ("no primary", primary_after_reset), ("three members", primary_of_three),
                       ("802.3ad, cables", lacp), ("802.3ad, second port", lacp_on_second_port),
                       ("other modes", other_modes), ("refused", refused)])


if __name__ == "__main__":
    main()

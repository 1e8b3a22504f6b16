# SPDX-License-Identifier: BSD-3-Clause
"""Faults below the ring, and a loaded cluster that must ride them out on any transport."""

import subprocess

import harness  # noqa: F401
import netns
import vsrun
from checks import expect

WAIT_S = 60
PATIENT = {"token": 600000, "token_retransmit": 200}


def nft(cluster, nodeid, hook, rule):
    """Gives a node's packet filter one rule, or none."""
    text = ("table inet test\ndelete table inet test\ntable inet test {\n chain c {\n"
            f"  type filter hook {hook} priority 0; policy accept;\n  {rule}\n }}\n}}\n")
    subprocess.run(cluster.nodes[nodeid].enter_argv(["nft", "-f", "-"]), input=text, text=True,
                   check=True)


def begin(run, *client):
    """Starts the ring and a client on each node. Returns the ring."""
    run.up()
    for i in run.nodes:
        run.client(i, *client)
    run.joined()
    go_on(run, 30)
    return run.wait()


def go_on(run, n):
    """Waits until each client has got n more messages."""
    run.clients_have(max(c.got() for c in run.clients) + n, WAIT_S)


def end(run, ring):
    expect(run.wait() == ring, lambda: f"the ring has changed:\n{run.cluster.log_text(1)}")
    run.finish()
    text = run.verdict()
    run.stop()
    return text


def lossy_link(args):
    """Link 0 loses 60 % of what node 3 sends. Data leaves it once, and returns after the repair."""
    with vsrun.Run(args.build, 3, PATIENT, quick=False, seed=args.seed,
                   transport=netns.Knet(2)) as run:
        ring = begin(run, "--rate", 100, "--max", 400)
        nft(run.cluster, 3, "output",
            'oifname "eth0" meta l4proto udp numgen random mod 100 < 60 drop')
        for i, other in ((1, 3), (2, 3), (3, 1), (3, 2)):
            run.cluster.wait_log(i, rf"Link 0 to node {other} loses packets", WAIT_S)
        go_on(run, 3000 if args.full else 600)
        log = run.cluster.log_text(1)
        expect("Link 1 to" not in log and "to node 2 loses" not in log and "stopped" not in log,
               f"a sound link is blamed, or the lossy one is released:\n{log}")
        nft(run.cluster, 3, "output", "")
        run.cluster.wait_log(1, r"(?s)Link 0 to node 3 has stopped losing.*"
                             r"host: 3 \(passive\) best link: 0", WAIT_S)
        return end(run, ring)


class LinkLocal(netns.Coronet):
    """A coronetd whose nodes have the addresses fe80::ID%eth0."""

    def conf(self, node, text):
        for i in (1, 2, 3):
            text = text.replace(f"{netns.PREFIX6}::{i}\n", f"fe80::{i}%eth0\n")
        return super().conf(node, text)


def add_address(node, device):
    node.ip("addr", "add", f"fe80::{node.id}/64", "dev", device, "nodad")


def interface_returns(args, transport, cls=LinkLocal):
    """Node 3's address is on another interface too, which is all that it has at its start and after
    the ring's interface is deleted."""
    with vsrun.Run(args.build, 3, {"ip_version": "ipv6", **vsrun.SHORT}, seed=args.seed, family=6,
                   kind=cls.of_build(args.build), transport=transport) as run:
        node = run.cluster.nodes[3]
        node.ip("link", "add", "other", "type", "veth", "peer", "name", "other-end")
        for device in ("other", "other-end"):
            node.ip("link", "set", device, "up")
        add_address(node, "other")
        for i in (1, 2):
            add_address(run.cluster.nodes[i], "eth0")
        node.ip("link", "set", "eth0", "down", "name", "later")
        run.cluster.start()
        run.cluster.wait_log(3, "No network interface with the address fe80::3 is up", WAIT_S)
        node.ip("link", "set", "later", "name", "eth0")
        node.ip("link", "set", "eth0", "up")
        add_address(node, "eth0")
        run.wait()
        for same_mac in (True, False):
            node.replug(same_mac)
            run.wait([1, 2])
            run.wait([3])
            add_address(node, "eth0")
            run.wait()
        # The watcher finds the new interface too.
        run.cluster.kill(3)
        run.cluster.wait_log(1, "Node 3 left the ring: its daemon crashed", WAIT_S)
        run.cluster.cable(3, 0, False)
        doctor = [f"{run.build}/apps/coronet/coronet", "doctor", "-n", "3", node.conf]
        vsrun.wait_for(lambda: "has no carrier" in run.cluster.run(3, doctor, check=False).stdout,
                       WAIT_S, "the doctor takes the other interface for the ring's")
        run.stop()

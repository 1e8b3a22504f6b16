# SPDX-License-Identifier: BSD-3-Clause
"""The experiments of perf/compare/failover. Each builds a cluster, applies a fault and returns what
a steady sender on node 1 has seen."""

import json
import os
import re
import select
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import machines
import netns
from clusterconf import Knet
from cpg_load import BENCH

Figures = dict[str, float]

VOTES = "quorum {\n\tprovider: corosync_votequorum\n}\n"
PATIENCE_S = 150
# The sender is watched for so long before a fault, and after the ring that follows it.
SETTLE_S = 0.3
# A listener sends only after this many of the sender's pauses without a delivery.
LISTENER_PAUSES = 5
FLAP_DOWN_S, FLAP_UP_S = 4, 2
# libknet's timeout is ten times as long at first, and has fallen to its setting after so long.
LINK_SETTLE_S = 10
# A link is cut for so long, and watched for as long after its return.
LINK_CUT_S = 4
# Longer than the default totem.token_retransmit of three nodes.
TOKEN_REPAIR_S = 1.2


@dataclass(frozen=True)
class Subject:
    """The system under test. One that has the machine `alone` keeps its default, real-time
    priority. Others run at normal priority and send less often, so that none starves the rest."""

    kind: netns.Kind
    build: str
    alone: bool

    def settings(self) -> dict[str, Any]:
        return {"extra": VOTES,
                "system": {"sched_rr": None, "priority": None} if self.alone else {}}


def wait_until(done: Callable[[], bool], what: str, step_s: float = 0.02) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not done():
        if time.monotonic() > deadline:
            raise netns.NetnsError(f"no {what} within {PATIENCE_S} s")
        time.sleep(step_s)


class Sender:
    """A steady-sender process. It ends with its daemon or its cluster."""

    def __init__(self, subject: Subject, cluster: netns.Cluster, node: int = 1, size: int = 64,
                 pauses: int = 1) -> None:
        self.cluster, self.node = cluster, node
        self.step_s = 0.02 if subject.alone else 0.2
        argv = [os.path.join(subject.build, "perf", "steady-sender"),
                str(pauses * (1 if subject.alone else 50)), str(size)]
        self.process = cluster.popen(node, argv, bufsize=0, stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def _ask(self, request: bytes = b"?") -> dict[str, int]:
        line = b""
        try:
            self.process.stdin.write(request)
            wait_until(lambda: bool(select.select([self.process.stdout], [], [], 1)[0])
                       or not self.cluster.alive(self.node), "answer of the sender", 0)
            if self.cluster.alive(self.node):
                line = self.process.stdout.readline()
            state: dict[str, int] = json.loads(line)
            return state
        except (OSError, ValueError):
            log = "\n".join(self.cluster.log_text(self.node).splitlines()[-4:])
            raise netns.NetnsError(f"node {self.node}: the sender or its daemon has ended: "
                                   f"{line.decode().strip()}\n{log}") from None

    def wait_ring(self, members: int) -> None:
        def delivers() -> bool:
            state = self._ask()
            return state["members"] == members and bool(state["delivering"])

        wait_until(delivers, f"delivery in a ring of {members} nodes", self.step_s)

    def begin(self, members: int) -> None:
        """Starts the figures anew, once the ring has settled."""
        self.wait_ring(members)
        time.sleep(SETTLE_S)
        self.restart()

    def restart(self) -> None:
        """Starts the figures anew."""
        self._ask(b"r")

    def figures(self) -> Figures:
        state = self._ask()
        return {"ms": state["longest_ns"] / 1e6, "stalled_s": state["stalled_ns"] / 1e9,
                "changes": state["changes"], "members": state["members"]}


def run_in(node: netns.Node, argv: list[str], text: str) -> None:
    subprocess.run(node.enter_argv(argv), input=text, text=True, check=True)


@contextmanager
def cluster_of(subject: Subject, nodes: int, transport: str | Knet = "udpu",
               totem: dict[str, object] | None = None) -> Iterator[netns.Cluster]:
    with netns.Cluster(dict.fromkeys(range(1, nodes + 1), subject.kind), transport, totem=totem,
                       **subject.settings()) as cluster:
        cluster.fix_neighbours()
        try:
            yield cluster
        finally:
            # Daemons that are killed one by one would form a ring after each.
            cluster.pause()


def node_lost(subject: Subject, nodes: int, transport: str | Knet = "udpu",
              silent: bool = False, holder: bool = False, token: int | None = None) -> Figures:
    """The last node is killed or unplugged. With `holder`, it is the only one that sends."""
    with cluster_of(subject, nodes, transport, {"token": token}) as cluster:
        cluster.start()
        if holder:
            Sender(subject, cluster, nodes).wait_ring(nodes)
        sender = Sender(subject, cluster, pauses=LISTENER_PAUSES if holder else 1)
        sender.begin(nodes)
        if silent:
            cluster.cable(nodes, 0, False)
        else:
            cluster.kill(nodes)
        sender.wait_ring(nodes - 1)
        time.sleep(SETTLE_S)
        return sender.figures()


def link_lost(subject: Subject, mode: str) -> Figures:
    """The first of two links of node 1 passes nothing for a while, and keeps its carrier. All
    nodes send, so that the token rotates."""
    with cluster_of(subject, 3, Knet(2, "nss", mode)) as cluster:
        cluster.start()
        for node in (2, 3):
            Sender(subject, cluster, node).wait_ring(3)
        time.sleep(LINK_SETTLE_S if isinstance(subject.kind, netns.Corosync) else 0)
        sender = Sender(subject, cluster)
        sender.begin(3)
        for silent in (True, False):
            cluster.silence(1, 0, silent)
            time.sleep(LINK_CUT_S)
        return sender.figures()


def token_lost(subject: Subject) -> Figures:
    """Three nodes send, so that the token rotates. Node 2's firewall drops exactly one token."""
    # A Totem packet's type is its fourth byte, and a token's is 0.
    rules = ("table inet token {\nchain input {\ntype filter hook input priority 0;\n"
             "udp dport 5405 @th,88,8 0 numgen inc mod 1000000000 100 counter drop\n}\n}\n")
    load = [os.path.join(subject.build, BENCH), "rate", "--rate=20000", "--members=3",
            f"--duration={PATIENCE_S}"]
    with cluster_of(subject, 3) as cluster:
        cluster.start()
        sender = Sender(subject, cluster)
        sender.wait_ring(3)
        for node in cluster.nodes:
            cluster.popen(node, load, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        sender.begin(3)
        run_in(cluster.nodes[2], ["nft", "-f", "-"], rules)
        wait_until(lambda: "packets 1 " in cluster.run(2, ["nft", "list table inet token"]).stdout,
                   "token to drop", SETTLE_S)
        time.sleep(TOKEN_REPAIR_S)
        return sender.figures()


def lasting(subject: Subject, seconds: float, fault: Callable[[netns.Cluster], object],
            transport: str = "udpu", size: int = 64) -> Figures:
    """A fault in a ring of three. Offload is off: veth passes offloaded packets of any size."""
    with cluster_of(subject, 3, transport, {"udp_offload": "no" if size > 64 else None}) as cluster:
        cluster.start()
        sender = Sender(subject, cluster, size=size)
        sender.begin(3)
        fault(cluster)
        time.sleep(seconds)
        return sender.figures()


def one_way(subject: Subject, seconds: float) -> Figures:
    return lasting(subject, seconds, lambda cluster: cluster.cut(3, 1))


def lost_multicast(subject: Subject, seconds: float) -> Figures:
    rules = ("table inet multicast {\nchain input {\ntype filter hook input priority 0;\n"
             "iifname eth0 ip daddr 224.0.0.0/4 drop\n}\n}\n")
    return lasting(subject, seconds, lambda c: run_in(c.nodes[3], ["nft", "-f", "-"], rules), "udp")


def small_mtu(subject: Subject, seconds: float) -> Figures:
    narrow = ["ip", "link", "set", "cnv3", "mtu", "1400"]
    return lasting(subject, seconds, lambda _: subprocess.run(narrow, check=True), size=4000)


def flapping(subject: Subject, seconds: float) -> Figures:
    def flap(cluster: netns.Cluster) -> None:
        for _ in range(max(1, int(seconds / (FLAP_DOWN_S + FLAP_UP_S)))):
            for plugged, wait_s in ((False, FLAP_DOWN_S), (True, FLAP_UP_S)):
                cluster.cable(3, 0, plugged)
                time.sleep(wait_s)

    return lasting(subject, 0, flap)


def node_3_starts(subject: Subject, cluster: netns.Cluster, seconds: float) -> Figures:
    others = [node for node in cluster.nodes if node != 3]
    cluster.start(*others)
    sender = Sender(subject, cluster)
    sender.begin(len(others))
    cluster.start(3)
    time.sleep(seconds)
    return sender.figures()


def closed_firewall(subject: Subject, seconds: float) -> Figures:
    with cluster_of(subject, 3) as cluster:
        cluster.deaf(3)
        return node_3_starts(subject, cluster, seconds)


def old_file(subject: Subject, seconds: float) -> Figures:
    """Node 3 has missed that node 4 was added."""
    with cluster_of(subject, 4, totem={"config_version": 2}) as cluster:
        old = re.sub(r"\tnode {[^}]*nodeid: 4\n[^}]*}\n", "", cluster.conf(cluster.nodes[3]))
        cluster.set_conf(3, old.replace("config_version: 2", "config_version: 1"))
        return node_3_starts(subject, cluster, seconds)


def pacemaker(subject: Subject) -> Figures:
    """From the kill of the daemon on a resource's node to the resource's start on another."""
    nodes = (1, 2, 3)
    machines.check_user()
    with machines.Machines(dict.fromkeys(nodes, subject.kind), **subject.settings()) as hosts:
        def running() -> set[int]:
            return {i for i in nodes
                    if Path(hosts.cluster.nodes[i].run_dir, "Dummy-dummy.state").exists()}

        hosts.boot(*nodes)
        wait_until(lambda: all(len((hosts.crm_mon(i) or [()])[0]) == len(nodes) for i in nodes),
                   "Pacemaker on all nodes", 0.5)
        hosts.run(1, ["cibadmin", "-C", "-o", "resources", "--xml-text",
                      '<primitive id="dummy" class="ocf" provider="pacemaker" type="Dummy"/>'])
        wait_until(lambda: bool(running()), "start of the resource")
        time.sleep(1)
        home = running()
        began = time.monotonic()
        hosts.cluster.kill(*home)
        wait_until(lambda: bool(running() - home), "move of the resource", 0.005)
        return {"ms": (time.monotonic() - began) * 1e3}


def soak(subject: Subject, minutes: float) -> Figures:
    """Two busy loops a core, 5 % loss, and every other second one of three daemons is frozen."""
    with cluster_of(subject, 3) as cluster:
        cluster.start()
        sender = Sender(subject, cluster)
        sender.begin(3)
        cluster.loss(5)
        for _ in range(2 * len(os.sched_getaffinity(0))):
            cluster.popen(1, [sys.executable, "-c", "while True: pass"])
        end, node = time.monotonic() + minutes * 60, 1
        while time.monotonic() < end:
            for act in (cluster.pause, cluster.resume):
                act(node)
                time.sleep(1)
            node = node % 3 + 1
        return sender.figures()

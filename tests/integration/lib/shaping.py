# SPDX-License-Identifier: BSD-3-Clause
"""Gives the links of a netns.Cluster a rate and a finite buffer, and counts what overflows.

    with shaping.shaped(cluster, shaping.SHALLOW_PORTS) as queues:
        ...
        print(queues.counts().dropped_percent)
"""

import enum
import json
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

import netns


class Place(enum.Enum):
    HOSTS = enum.auto()  # limits what a host sends; AF_XDP and DPDK bypass this queue
    PORTS = enum.auto()  # limits what the switch sends to a host


@dataclass(frozen=True)
class Shape:
    place: Place
    mbit: int
    buffer_kb: int


DEEP_HOSTS = Shape(Place.HOSTS, 300, 8192)
SHALLOW_PORTS = Shape(Place.PORTS, 100, 96)


@dataclass(frozen=True)
class Counts:
    """Of packets."""

    passed: int
    dropped: int

    def __sub__(self, earlier: "Counts") -> "Counts":
        return Counts(self.passed - earlier.passed, self.dropped - earlier.dropped)

    @property
    def dropped_percent(self) -> float:
        return 100 * self.dropped / max(self.passed + self.dropped, 1)


@dataclass(frozen=True)
class Queues:
    """The queues at one end of these nodes' links."""

    nodes: Sequence[netns.Node]
    place: Place

    def tc(self, node: netns.Node, verb: str, *words: str) -> str:
        command = ["tc", "-statistics", "-json", "qdisc", verb, "dev"]
        argv = (node.enter_argv([*command, "eth0"]) if self.place is Place.HOSTS
                else [*command, f"cnv{node.id}"])
        return subprocess.run([*argv, "root", *words], stdout=subprocess.PIPE, text=True,
                              check=True).stdout

    def counts(self) -> Counts:
        """The sum over all queues, since they were made."""
        shown = [json.loads(self.tc(node, "show"))[0] for node in self.nodes]
        return Counts(sum(queue["packets"] for queue in shown),
                      sum(queue["drops"] for queue in shown))


@contextmanager
def shaped(cluster: netns.Cluster, shape: Shape, *nodeids: int) -> Iterator[Queues]:
    """Shapes link 0 of these nodes (default: all) for a while. Segmentation offload is turned off
    and stays so, because a queue would drop and count a whole batch as one packet."""
    queues = Queues([cluster.nodes[nodeid] for nodeid in nodeids or cluster.nodes], shape.place)
    # The bucket holds half a millisecond, so that a late timer costs no rate.
    burst_bytes = max(shape.mbit * 125 // 2, 2 * cluster.mtu)
    for node in cluster.nodes.values():
        node.ip("link", "set", "eth0", "gso_max_segs", "1")
    with ExitStack() as stack:
        for node in queues.nodes:
            queues.tc(node, "add", "tbf", "rate", f"{shape.mbit}mbit", "burst", str(burst_bytes),
                      "limit", f"{shape.buffer_kb}kb")
            stack.callback(queues.tc, node, "del")
        yield queues


@contextmanager
def detoured(cluster: netns.Cluster, nodeid: int) -> Iterator[None]:
    """The IPv4 packets that a node receives pass its tap device `delay`, which a running
    perf/compare/delay_line.c has made."""
    link, = json.loads(cluster.run(nodeid, "ip -json link show eth0".split()).stdout)
    cluster.run(nodeid, ["sh", "-ec", f"""
        ip link set delay address {link["address"]} txqueuelen 10000 up
        echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter
        for group in $(ip -4 maddr show dev eth0 | grep -o '239[.0-9]*'); do
            ip addr add $group/32 dev delay autojoin
        done
        tc qdisc add dev eth0 ingress
        tc filter add dev eth0 ingress protocol ip u32 match u32 0 0 \
            action mirred egress redirect dev delay"""])
    try:
        yield
    finally:
        cluster.run(nodeid, "tc qdisc del dev eth0 ingress".split())

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A node that holds up the ring without breaking it is named on every node, with the cause: it
stalls, its packets are lost, or its round trips are long."""

import contextlib
import re
import sys
import threading

import harness  # noqa: F401
import vsrun
from checks import expect
from clusterconf import Knet
from findings import coronet, diagnose, finds, over_each_transport, status

# Blocks whenever its send buffer is full, so the buffer's size sets the length of the queue.
FLOOD = """import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 80000)
while True:
    s.sendto(bytes(1400), (sys.argv[1], 9))
"""


@contextlib.contextmanager
def throttled(cluster, node, running_s, period_s):
    """The node's daemon runs only for the first part of each period."""
    over = threading.Event()

    def throttle():
        while not over.wait(running_s):
            cluster.pause(node)
            over.wait(period_s - running_s)
            cluster.resume(node)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def names(run, kind, pattern, nodes=None):
    """Waits until each node has such a finding; the same report must not suspect another node."""
    for node in nodes or run.nodes:
        found = {}

        def has_it(node=node, found=found):
            found.clear()
            found.update(diagnose(run, node)[1])
            return any(re.search(pattern, text) for text in found.get(kind, []))

        vsrun.wait_for(has_it, 90, lambda n=node, f=found: f"node {n} finds no {pattern!r}: {f}")
        expect("slow" not in found and "was the last to send" not in str(found),
               f"node {node} suspects another node: {found}")


def stalls(args, transport):
    """Long stalls in an idle ring, and short ones, as of a CPU quota, in a busy one."""
    with vsrun.Run(args.build, 3, quick=False, transport=transport) as run:
        run.up()
        with throttled(run.cluster, 3, 0.05, 1.6):
            names(run, "stalled", "^Node 3 holds up the ring", (1, 2))
        run.cluster.wait_log(1, "Node 3 holds up the ring")
        run.client(1, "--rate", 50)
        with throttled(run.cluster, 2, 0.02, 0.15):
            names(run, "stalled", "^Node 2 holds up the ring")
        vsrun.wait_for(lambda: not re.search("Node [23] holds up", str(diagnose(run, 1))), 60,
                       "the finding outlasts the stalls")


def congest(run, node):
    """Other traffic keeps a node's transmit queue 200 to 400 ms long, without overflowing it."""
    run.cluster.run(node, "tc qdisc add dev eth0 root tbf rate 2mbit burst 4kb latency 5s".split())
    run.cluster.popen(node, [sys.executable, "-c", FLOOD, run.cluster.nodes[1].addr])


def lose(run, node, link, percent):
    """Drops a share of what arrives from a node on a link, at all the others."""
    source = run.cluster.nodes[node].addrs[link]
    for other in set(run.nodes) - {node}:
        run.cluster.run(other, [
            "nft", "add table ip lossy; add chain ip lossy in { type filter hook input priority 0; "
            f"}}; add rule ip lossy in ip saddr {source} meta l4proto udp "
            f"numgen random mod 100 < {percent} drop"])


def loss(args, transport):
    with vsrun.Run(args.build, 3, {"token": 1000}, transport=transport, quick=True) as run:
        run.up()
        run.client(1, "--rate", 50)
        lose(run, 3, 0, 35)
        names(run, "loss", r"^Link 0 loses packets from node 3 to nodes 1, 2: about \d+ %.* node 3")


def loss_on_one_link(args):
    pings = [{"linknumber": link, "knet_ping_interval": 100} for link in (0, 1)]
    with vsrun.Run(args.build, 3, {"interface": pings}, quick=False,
                   transport=Knet(links=2)) as run:
        run.up()
        run.client(1, "--rate", 50)
        lose(run, 3, 0, 50)
        names(run, "loss", r"^Link 0 loses packets .*: \d+ % .* at node 3\.$")
        lossy = [(e["node"], e["link"]) for e in status(run)["link"] if e.get("lossy")]
        expect(lossy == [(3, 0)], f"lossy links: {lossy}")


def delay(args, transport):
    """A round trip beyond what a heartbeat can carry is exact where it is measured."""
    with vsrun.Run(args.build, 3, {"token": 2000}, transport=transport, quick=True) as run:
        run.up()
        congest(run, 3)
        for node in run.nodes:
            finds(run, node, "delay", "round trip between node 3 and nodes 1, 2 is above 65 ms")
        own, other = (row["from"][1] for row in status(run)["matrix"][:2])
        expect(own["rtt_us"] > 65535 and not own["rtt_capped"] and other["rtt_capped"],
               f"round trips to node 3: {own}, {other}")
        expect(re.search(r"^matrix: 2 .* >65535$", coronet(run, "status"), re.M),
               lambda: coronet(run, "status"))


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [*over_each_transport(stalls, loss, delay),
                                           ("loss on one link", loss_on_one_link)])

# SPDX-License-Identifier: BSD-3-Clause
"""What the nodes of a test cluster say about the probes of each other's watchers."""

import json
import subprocess
import time

import findings
import vsrun
from checks import expect
from failover_run import WAIT_S

MISSED = "The probes of coronet-watch on {}.* do not arrive"
RETURNED = "The probes of coronet-watch on {}.* arrive again"
# A node warns after 8 s without a probe.
WARNING_S = 12
# With knet, only a watcher sends from another port than the ring's.
FROM_WATCHER = "udp dport 5405 udp sport != 5405"


def misses(run, missed):
    """Waits until each node misses the probes of exactly these: {node: [node]}."""
    def present():
        return {i: findings.status(run, i)["unwatched"] for i in missed}

    for node, peers in missed.items():
        if peers:  # the log costs less to ask than the status
            run.cluster.wait_log(node, MISSED.format("node"), WAIT_S)
    vsrun.wait_for(lambda: present() == missed, WAIT_S, lambda: f"the nodes miss {present()}")
    for node, peers in missed.items():
        named = f"on nodes? {', '.join(map(str, peers))} do not arrive"
        findings.finds(run, node, "unwatched", *[named] * bool(peers))


def never_warned(run, nodes):
    """Gives the nodes the time to warn, and expects that none does."""
    time.sleep(WARNING_S)
    for node in nodes:
        log = run.cluster.log_text(node)
        expect("probes of" not in log and "watch address" not in log, f"node {node} says:\n{log}")


def counted(run, node):
    """The packets that the one counting rule of the node's filter has matched."""
    listing = subprocess.run(
        run.cluster.nodes[node].enter_argv("nft -j list table inet test".split()),
        capture_output=True, text=True, check=True).stdout
    (packets,) = [part["counter"]["packets"] for item in json.loads(listing)["nftables"]
                  for part in item.get("rule", {}).get("expr", []) if "counter" in part]
    return packets

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet diagnose` names broken paths, differing files and ended daemons, over udpu and knet."""

import json
import re

import harness  # noqa: F401
import hot_ring
import vsrun
from findings import coronet, diagnose, finds, finds_only, over_each_transport


def faults(args, transport):
    """A ring that is well, a direction between two nodes that is blocked, a member that loses
    much: each is named, and nothing else is. Without heartbeats, the link is inferred."""
    with vsrun.Run(args.build, 3, {"failure_detection": "classic"},
                   seed=args.seed, transport=transport, quick=True) as run:
        run.up()
        vsrun.wait_for(lambda: not {"missing", "forming"} & set(diagnose(run, 1)[1]), 60,
                       "node 1 does not see that the ring is formed")
        finds_only(run, 1)
        run.cluster.cut(1, 2)
        for node in (2, 3):
            vsrun.wait_for(lambda n=node: any(t.startswith("Node 2 does not hear node 1,")
                                              for t in diagnose(run, n)[1].get("link", [])),
                           60, f"node {node} does not find the link from 1 to 2")
        vsrun.wait_for(lambda: "missing" in diagnose(run, 2)[1], 60, "nobody is missing")
        text = diagnose(run, 2)[1]["link"][0]
        for node in run.nodes:
            wrong = [t for t in diagnose(run, node)[1].get("link", [])
                     if not t.startswith(("Node 2 does not hear node 1,",
                                          f"Link 0 to node {3 - node} is down"))]  # knet's pings
            if wrong:
                raise vsrun.Failed(f"node {node} blames a link that is well: {wrong}")
        run.cluster.merge()
        run.wait()
        for node in run.nodes:
            run.client(node, "--rate", 300)
        run.cluster.loss(15, 3)
        # With knet the pings measure the loss, which overrules the suspicion.
        vsrun.wait_for(lambda: any(re.search("^Node 3 is slow|loses packets .* at node 3", text)
                                   for n in run.nodes for texts in diagnose(run, n)[1].values()
                                   for text in texts),
                       60, lambda: f"nobody names node 3: {[diagnose(run, n) for n in run.nodes]}")
        run.cluster.heal()
        return text


def long_packets(args, transport):
    """Node 2 drops a part of its long packets, which neither heartbeats nor pings show. It is
    named for as long as that lasts."""
    with vsrun.Run(args.build, 2, seed=args.seed, transport=transport) as run:
        run.up()
        hot_ring.becomes(run, args.hot)
        run.cluster.run(2, ["nft", "table inet long { chain in { type filter hook input priority 0;"
                            " udp length 700-1200 numgen random mod 10 < 3 drop; }; }"])
        run.client(1, "--rate", 100, "--min", 800, "--max", 800)
        finds(run, 1, "slow", "^Node 2 is slow, or loses packets")
        run.cluster.run(2, ["nft", "delete table inet long"])
        finds(run, 1, "slow")


def paths(args, transport):
    """Every node names a path that is cut in one direction or in both, and no other path."""
    # A stall that ended the ring would change who is left out.
    with vsrun.Run(args.build, 3, {"token": 1000}, seed=args.seed, transport=transport) as run:
        run.up()
        run.cluster.cut(3, 1)
        for node in run.nodes:
            finds(run, node, "link", "^Node 1 does not hear node 3, .* from node 3 to node 1")
        finds(run, 3, "excluded", "because node 1 does not hear node 3")
        run.cluster.wait_log(2, "The path from node 3 to node 1 is broken")
        vsrun.wait_for(
            lambda: re.search(r"^matrix: 1 +\. +[+\d]+ +X$", coronet(run, "status", node=2), re.M),
            60, lambda: f"status: {coronet(run, 'status', node=2)}")
        run.cluster.merge()
        run.cluster.cut(1, 2)
        run.cluster.cut(2, 1)
        finds(run, 3, "link", "^Node 1 and node 2 do not hear each other")
        finds(run, 1, "link", "^Node 1 does not hear node 2,")
        finds(run, 2, "link", "^Node 2 does not hear node 1,")
        for node in run.nodes:
            finds(run, node, "dropped")


def files(args, transport):
    """A member with other keys, and a node that has missed an addition to the node list."""
    with vsrun.Run(args.build, 4, {"config_version": 2}, quick=False,
                   seed=args.seed, transport=transport) as run:
        cluster = run.cluster
        text = cluster.conf(cluster.nodes[3])
        cluster.set_conf(3, text.replace("name: netns", "name: other\ntoken: 30000"))
        run.up()
        keys = r"from this node's in totem\.cluster_name; totem\.token\."
        finds(run, 1, "config", f"of node 3 differs {keys}")
        finds(run, 3, "config", f"of nodes 1, 2, 4 differs {keys}")
        cluster.wait_log(2, "The configuration of node 3 differs")
        cluster.stop(3)
        cluster.set_conf(3, re.sub(r"\tnode {\n.*\n\t\tnodeid: 4\n[^}]*}\n", "", text)
                         .replace("config_version: 2", "config_version: 1"))
        cluster.start(3)
        finds(run, 1, "config", r"node 3 .* the node list; config_version \(1 there, 2 here\)")
        finds(run, 4, "config", "node 3 .* the node list")
        finds(run, 3, "config", r"nodes 1, 2 .* node list; config_version \(2 there, 1 here\)")
        finds(run, 3, "excluded", "its node list differs")
        for node in run.nodes:
            finds(run, node, "link")


def endings(args, transport):
    """The log, the counters and the status tell a stopped daemon from a killed one."""
    with vsrun.Run(args.build, 3, quick=False, seed=args.seed, transport=transport) as run:
        run.up()
        run.cluster.stop(3)
        finds(run, 1, "missing", "Node 3 .* Its daemon was stopped")
        run.cluster.wait_log(1, "Node 3 left the ring: its daemon was stopped")
        if (re.search("processor failed|Failed to receive|token lost", run.cluster.log_text(1)) or
                run.figures(1)["memb.operational_token_lost"] != 0):
            raise vsrun.Failed(f"a clean leave is taken for a failure: {run.cluster.log_text(1)}")
        run.cluster.kill(2)
        finds(run, 1, "missing", "Node 2 .* crashed or was killed", "Node 3 .* was stopped")
        finds(run, 1, "broken", " 1 ring ended")
        for line in ("token lost", "A processor failed, forming new configuration",
                     "Failed to receive the leave message. failed: 2\n", "Node 2 left .* killed"):
            run.cluster.wait_log(1, line)
        change = json.loads(coronet(run, "status", "--json"))["last_change"]
        if change["failed"] != [2]:
            raise vsrun.Failed(f"after a stop and a kill: {change}")
        # The poll thread publishes its counters later than the control thread its status.
        vsrun.wait_for(lambda: run.figures(1)["detector.ended"] == 2, 60,
                       lambda: f"two daemons have ended: {run.figures(1)}")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                over_each_transport(faults, long_packets, paths, files, endings))

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Debian's corosync over knet: its tools' view of the links, and partitions under load.

--full adds the partitions, in every ring of knet_matrix.py. --only selects from those, in the short
form. test_knet_kills.py kills the nodes of the same rings.
"""

import itertools
import os
import re
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import mixed_merge as merge  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402
from knet_matrix import RINGS  # noqa: E402

PINGS = [{"linknumber": k, "knet_ping_interval": 200, "knet_ping_timeout": 1000} for k in (0, 1)]
# Statistics that do not depend on traffic or time.
STEADY = re.compile(r"\.(enabled|connected|mtu) |node3\.link\d\.(up_count|down_count|latency)")


class Observer:
    """Node 1, which is Corosync or Coronet, as Corosync's tools show it."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.events = os.path.join(cluster.dir, "notifyd")

    def says(self, *argv):
        return self.cluster.run(1, argv, env=self.cluster.nodes[1].kind.load_env()).stdout

    def facts(self):
        """{question: answer}. libknet appends a scope to every IPv6 address."""
        found = {option: re.sub(r"%\d+", "", self.says("corosync-cfgtool", option))
                 for option in ("-s", "-sb", "-n")}
        stats = self.says("corosync-cmapctl", "-m", "stats", "stats.knet.handle.",
                          "stats.knet.node").splitlines()
        found["stats"] = "\n".join(s if STEADY.search(s) else s.split(" = ")[0] for s in stats)
        found["keys"] = self.says("corosync-cmapctl", "totem.", "runtime.config.totem.knet",
                                  "runtime.config.totem.interface", "runtime.members.2.ip")
        return found

    def notified(self):
        with open(self.events, encoding="utf-8") as f:
            return f.read()

    def check_notifyd(self):
        """notifyd reports that link 1 of node 2 fails and returns."""
        with open(self.events, "w", encoding="utf-8") as f:
            notifyd = self.cluster.popen(1, ["stdbuf", "-oL", "corosync-notifyd", "-f", "-o", "-n"],
                                         self.cluster.nodes[1].kind.load_env(), stdout=f, stderr=f)
        # It reports clients once its loop runs, and by then it tracks the links.
        vsrun.wait_for(
            lambda: self.says("corosync-cfgtool", "-s") and "connected" in self.notified(), 60,
            "notifyd says nothing")
        for silent, word in ((True, "disconnected"), (False, "operational")):
            since = len(self.notified())
            self.cluster.silence(2, 1, silent)
            pattern = f"link 1 to node 2 is now {word}"
            vsrun.wait_for(lambda p=pattern, s=since: p in self.notified()[s:], 60,
                           lambda p=pattern: f"notifyd does not say {p}:\n{self.notified()}")
        notifyd.kill()


def wait_for_mtus(cluster, corosync, peer):
    """Waits until a corosync has found the MTUs of both links, for which the peer must answer."""
    pattern = rf"nodeid: {peer} reachable.*\n.* connected mtu: 1397\n.* connected mtu: 1365\n"
    vsrun.wait_for(
        lambda: re.search(pattern, cluster.run(corosync, ["corosync-cfgtool", "-n"]).stdout), 60,
        f"corosync on node {corosync} does not find the MTUs to node {peer}")


def tools(args):
    """Node 1 is Corosync, then Coronet; node 2 runs and node 3 does not. The answers are equal."""
    corosync = netns.Corosync()
    with netns.Cluster(dict.fromkeys((1, 2, 3), corosync), totem={"interface": PINGS},
                       transport=netns.Knet(2, "nss", second_family=6)) as c:
        node1 = Observer(c)
        c.start(1, 2)
        c.wait_ring([1, 2])
        wait_for_mtus(c, 1, 2)
        theirs = node1.facts()
        c.stop(1)
        c.nodes[1].kind = netns.Coronet.of_build(args.build)
        c.start(1)
        c.wait_ring([1, 2])

        def differences():
            ours = node1.facts()
            return "".join(f"\n{q}: corosync {a!r}, coronetd {b!r}" for q in theirs for a, b in
                           itertools.zip_longest(theirs[q].splitlines(), ours[q].splitlines())
                           if a != b)

        vsrun.wait_for(lambda: not differences(), 30, lambda: differences()[:2000])
        node1.check_notifyd()
        c.nodes[3].kind = c.nodes[1].kind
        c.start(3)
        wait_for_mtus(c, 2, 3)
        return f"{len(theirs['stats'].splitlines())} statistics"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    named = [("tools", tools)]
    if args.full or args.only:
        named += [(f"merges, {letters}, {form}", merge.part(letters, form))
                  for form, letters in RINGS]
    vsrun.parts(args, named)
    return 0


if __name__ == "__main__":
    sys.exit(main())

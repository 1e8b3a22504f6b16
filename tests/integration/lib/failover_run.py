# SPDX-License-Identifier: BSD-3-Clause
"""A cluster whose changes of ring and of quorum are recorded, to test failure detection."""

import os
import re
import subprocess

import harness  # noqa: F401
import netns
import vsrun
from checks import expect

# Longer than any wait here, so that only a report can end a ring.
LONG = {"token": 120000, "token_retransmit": 100}
WAIT_S = 30
VOTES = "quorum {\n\tprovider: corosync_votequorum\n}\n"
ALL = [1, 2, 3]
NO_QUORUM = "This partition has no quorum."


class Run(vsrun.Run):
    """A cluster with votequorum, whose rings are read from the daemons' logs."""

    def __init__(self, args, totem, nodes=3, **cluster):
        super().__init__(args.build, nodes, totem, quick=False, seed=args.seed, extra=VOTES,
                         **cluster)
        self.before = {}

    def all_rings(self, nodeid):
        """The members of each ring of the node's present daemon."""
        log = self.cluster.log_text(nodeid).rpartition("starting up")[2]
        rings, members = [], set()
        for joined, left in re.findall(r"was formed\.(?: Members joined: ([\d ]*\d))?"
                                       r"(?: Members left: ([\d ]*\d))?", log):
            members = members - set(map(int, left.split())) | set(map(int, joined.split()))
            rings.append(sorted(members))
        return rings

    def rings(self, nodeid):
        """Those since mark()."""
        return self.all_rings(nodeid)[self.before.get(nodeid, 0):]

    def mark(self):
        self.before = {i: len(self.all_rings(i)) for i in self.nodes}
        self.fault()

    def reach(self, members):
        """Waits until these nodes have logged a ring of themselves."""
        for i in members:
            vsrun.wait_for(lambda i=i: self.all_rings(i)[-1:] == [members], WAIT_S,
                           lambda i=i: f"node {i} had {self.all_rings(i)}, and no ring {members}")

    def begin(self, members, senders=()):
        """Starts these nodes, and a client on each of senders."""
        self.cluster.start(*members)
        self.wait(members)
        self.reach(members)
        for i in senders:
            self.client(i, "--rate", 500, "--max", 400)
        self.joined()
        self.clients_have(20, WAIT_S)
        self.mark()

    def split_into(self, *sides):
        """Waits until each side has a ring of itself."""
        for side in sides:
            self.reach(side)

    def expect_no_change(self, nodeids):
        """Only for a token timeout that no stall reaches."""
        for i in nodeids:
            if self.rings(i):
                tail = "\n".join(self.cluster.log_text(i).splitlines()[-15:])
                raise vsrun.Failed(f"node {i} had the rings {self.rings(i)}:\n{tail}")

    def filter(self, nodeid, *rules, interface="eth0"):
        """Replaces the test's own rules for what comes in at a node."""
        lines = "".join(f"iifname {interface} {rule}\n" for rule in rules)
        text = ("table inet test\ndelete table inet test\ntable inet test {\nchain input {\n"
                f"type filter hook input priority 0;\n{lines}}}\n}}\n")
        subprocess.run(self.cluster.nodes[nodeid].enter_argv(["nft", "-f", "-"]), input=text,
                       text=True, check=True)

    def watchers(self, nodeid):
        """Ids of the node's coronet-watch processes that have not ended."""
        found = []
        for pid in self.cluster.processes_of(nodeid):
            try:
                if os.path.basename(os.readlink(f"/proc/{pid}/exe")) == "coronet-watch":
                    found.append(pid)
            except OSError:
                pass  # it has ended meanwhile
        return found

    def end(self):
        self.finish()
        return self.verdict()


def embedded(args, cls=netns.Coronet):
    """A kind of node that is an application, which has asked for a watcher."""
    kind = cls.of_build(args.build, ["-W", f"{args.build}/apps/coronetd/coronet-watch"])
    kind.daemon = f"{args.build}/tests/integration/embedded_node"
    return kind


class Watched(Run):
    """A whole cluster with quorum, which notices when a node loses that."""

    def __init__(self, args, totem, nodes=3, option=None, **cluster):
        super().__init__(args, totem, nodes, **cluster)
        if option:
            for i, node in self.cluster.nodes.items():
                self.cluster.set_conf(i, self.cluster.conf(node).replace(
                    VOTES, VOTES.replace("}", f"\t{option}: 1\n}}")))
        self.losses = {}

    def start(self):
        self.begin(self.nodes)
        self.has_quorum(self.nodes)
        self.losses = {i: self.cluster.log_text(i).count(NO_QUORUM) for i in self.nodes}

    def has_quorum(self, members):
        """Waits until these nodes are a ring, and the last word of each is that it has quorum."""
        self.reach(members)
        for i in members:
            vsrun.wait_for(
                lambda i=i: self.cluster.log_text(i).rpartition("This partition has ")[2]
                .startswith("quorum"), WAIT_S, f"node {i} has no quorum in the ring {members}")

    def lost_quorum(self, nodeid):
        return self.cluster.log_text(nodeid).count(NO_QUORUM) > self.losses[nodeid]

    def expect_quorum_kept(self, nodeids):
        for i in nodeids:
            expect(not self.lost_quorum(i), lambda i=i: f"node {i} lost quorum: {self.rings(i)}")

# SPDX-License-Identifier: BSD-3-Clause
"""Debian's Pacemaker on three nodes, with one resource."""

import os
import time

import machines
import vsrun

NODES = (1, 2, 3)
NAMES = {f"node{i}" for i in NODES}
# Short, but no node is given up because others keep it from the processors for a moment.
TOKEN = {"token": 1000, "token_coefficient": 0}
RESOURCE = "dummy"
STATE = f"Dummy-{RESOURCE}.state"
LOADED = ("libcpg.so.4", "libcmap.so.4", "libquorum.so.5", "libcfg.so.7",
          "libcorosync_common.so.4")
# Timeout from the start of a node, or its crash, until all is in order [s].
PATIENCE = 120


class Pacemaker(machines.Machines):
    """Three nodes with one resource. kinds: what runs on them, in turn."""

    def __init__(self, kinds, existing=None):
        super().__init__({i: kinds[i % len(kinds)] for i in NODES}, existing=existing,
                         totem=TOKEN, extra="quorum {\n\tprovider: corosync_votequorum\n}\n")

    def running_on(self):
        """Nodes whose resource agent has started the resource and not stopped it."""
        return [i for i in NODES
                if os.path.exists(os.path.join(self.cluster.nodes[i].run_dir, STATE))]

    def judge(self, expected):
        """None if the nodes that are expected to run are in order, else what is not."""
        names = {f"node{i}" for i in expected}
        here = self.running_on()
        if len(here) != 1:
            return f"the resource runs on {here}"
        views = []
        for i in expected:
            seen = self.crm_mon(i)
            if seen is None:
                return f"crm_mon says nothing on node {i}"
            online, resources = seen
            if online != names:
                return f"crm_mon on node {i}: online are {sorted(online)}"
            if resources.get(RESOURCE) != [f"node{here[0]}"]:
                return f"crm_mon on node {i}: {resources}, but it runs on node {here[0]}"
            views.append(self.quorum(i))
        if None in views or len(set(views)) != 1 or "Quorate:          Yes" not in views[0]:
            return "the ring and the votes: " + "\n".join(map(str, views))
        return None

    def settle(self, expected=NODES, also=lambda: True, since=None):
        """Waits until all is in order, and returns how long that took, from `since` on."""
        called = time.monotonic()
        began = called if since is None else since
        while True:
            found = self.judge(expected)
            took = time.monotonic() - began
            if found is None and also():
                return took
            if time.monotonic() - called > PATIENCE:
                logs = "\n".join(f"--- node {i}\n{self.log_tail(i)}" for i in expected)
                raise vsrun.Failed(f"not in order within {PATIENCE} s: "
                                   f"{found or 'the resource has not moved'}\n{logs}")
            time.sleep(0.25)

    def begin(self, nodeid):
        """Starts a node; all is as it was."""
        since = time.monotonic()
        self.boot(nodeid)
        return self.settle(since=since)

    def end(self, nodeid, crash):
        """Ends a node, one way or the other; the others take over."""
        since = time.monotonic()
        if crash:
            self.crash(nodeid)
        else:
            self.shut_down(nodeid)  # it leaves in its own time
            since = None
        return self.settle([i for i in NODES if i != nodeid], since=since)


def the_libraries(p):
    """Pacemaker's processes have loaded those of the node's engine."""
    kind = p.cluster.nodes[1].kind
    folder = kind.libdir if kind.name == "corosync" else machines.LIBRARIES
    found = set()
    for pid in p.cluster.processes_of(1):
        try:
            with open(f"/proc/{pid}/maps", encoding="utf-8", errors="replace") as f:
                found.update(line.split()[5] for line in f if line.count("/"))
        except OSError:
            continue  # it has ended meanwhile
    for name in LOADED:
        if not any(os.path.basename(f).startswith(name) and
                   os.path.dirname(f).endswith(folder) for f in found):
            raise vsrun.Failed(f"nobody has loaded {folder}/{name}")


def first_start(p):
    """Starts all nodes, and the resource."""
    p.boot(*NODES)
    vsrun.wait_for(lambda: all((p.crm_mon(i) or [None])[0] == NAMES for i in NODES), 120,
                   lambda: "not online: " + "\n".join(p.log_tail(i) for i in NODES))
    the_libraries(p)
    p.run(1, ["cibadmin", "-C", "-o", "resources", "--xml-text",
              f'<primitive id="{RESOURCE}" class="ocf" provider="pacemaker" type="Dummy">'
              f'<operations><op id="{RESOURCE}-monitor" name="monitor" interval="10s"/>'
              '</operations></primitive>'])
    p.settle()

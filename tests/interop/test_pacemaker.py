#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Debian's Pacemaker, unmodified, on three nodes: a resource starts, moves when its node dies,
moves back by a constraint; every node is stopped and started in turn; then cycles of crashes and
stops. After each cycle all nodes are online for all nodes, the resource runs once, and all agree
about the ring and the votes. --only corosync and --only mixed: on Debian's corosync, and on both
in one ring. --only af_xdp: over DPDK on the nodes' own interfaces."""

import os
import shutil
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration"))

import machines  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402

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
PROGRAMS = (("pacemakerd", "pacemaker"), ("crm_mon", "pacemaker-cli-utils"))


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


def the_resource(p):
    """Starts, moves when its node dies, moves back by a constraint."""
    first_start(p)
    home = p.running_on()[0]
    moved = p.end(home, crash=True)
    away = p.running_on()[0]
    back = p.begin(home)
    p.run(away, ["crm_resource", "--move", "-r", RESOURCE, "-N", f"node{home}"])
    p.settle(also=lambda: p.running_on() == [home])
    p.run(away, ["crm_resource", "--clear", "-r", RESOURCE])
    return f"elsewhere {moved:.1f} s after the crash, online {back:.1f} s after the start"


def each_in_turn(p):
    """Stop and start of every node."""
    times = []
    for i in NODES:
        p.end(i, crash=False)
        times.append(p.begin(i))
    return "online after " + ", ".join(f"{t:.1f}" for t in times) + " s"


def the_engine_alone(p):
    """Pacemaker refuses the engine's polite end; when the engine dies it waits for the next one."""
    done = p.run(2, ["corosync-cfgtool", "-H"], check=False)
    if "Could not shutdown" not in done.stdout + done.stderr or not p.cluster.alive(2):
        raise vsrun.Failed(f"corosync-cfgtool -H: {done.stdout}{done.stderr}, "
                           f"engine: {p.cluster.alive(2)}")
    since = time.monotonic()
    p.cluster.kill(2)
    gone = p.settle([1, 3], since=since)
    if p.pacemakers[2].poll() is not None:
        raise vsrun.Failed(f"pacemakerd ended with {p.pacemakers[2].returncode}")
    since = time.monotonic()
    p.start_engine(2)
    back = p.settle(since=since)
    return f"the others in order after {gone:.1f} s; all after {back:.1f} s"


def cycles(p, count):
    """Crash and stop alternate, over all nodes."""
    slowest = 0.0
    for n in range(count):
        node, crash = NODES[n % len(NODES)], n % 2 == 0
        # What the turn does not hit often enough: the node that has the resource.
        if n % 7 == 6:
            node = p.running_on()[0]
        gone = p.end(node, crash)
        back = p.begin(node)
        slowest = max(slowest, back)
        print(f"cycle {n + 1}: {'crash' if crash else 'stop'} of node {node}: the others in order "
              f"after {gone:.1f} s; all after {back:.1f} s", flush=True)
    return f"{count} cycles, the slowest {slowest:.1f} s"


def whole(kinds, count):
    """All of it on one cluster, whose start takes longer than most of what follows."""
    with Pacemaker(kinds) as p:
        for name, act in (("a resource", the_resource), ("each node in turn", each_in_turn),
                          ("the engine alone", the_engine_alone)):
            print(f"{name}: {act(p)}", flush=True)
        return cycles(p, count)


def main():
    args = vsrun.arguments(__doc__)
    for program, package in PROGRAMS:
        if shutil.which(program, path=os.environ["PATH"] + ":/usr/sbin") is None:
            print(f"{program} is not installed (package {package})")
            return 77
    try:
        coronet, corosync = netns.Coronet.of_build(args.build), netns.Corosync()
        machines.check_user()
    except netns.NetnsError as e:
        print(f"SKIP: {e}")
        return 77
    named = [("coronetd", lambda _: whole([coronet], 100 if args.full else 5))]
    # To compare, and both in one ring: what the tests of the ring itself have shown before.
    if args.full or args.only:
        named += [("corosync", lambda _: whole([corosync], 5)),
                  ("mixed", lambda _: whole([coronet, corosync], 5)),
                  ("af_xdp", lambda _: whole([netns.CoronetXdp.of_build(args.build)], 5))]
    vsrun.parts(args, named)
    return 0


if __name__ == "__main__":
    sys.exit(main())

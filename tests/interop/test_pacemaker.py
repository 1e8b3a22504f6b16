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
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import machines  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402
from pacemaker_cluster import NODES, RESOURCE, Pacemaker, first_start  # noqa: E402

PROGRAMS = (("pacemakerd", "pacemaker"), ("crm_mon", "pacemaker-cli-utils"))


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

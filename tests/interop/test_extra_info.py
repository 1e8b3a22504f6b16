#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Extra information of quorum devices (COROSYNC_VOTEQUORUM_1.1) on a ring of real daemons.

It reaches members, trackers and nodes that join later, and goes away with its node's daemon. Node 3
runs Debian's corosync, which does not know the message and must stay in the ring.
"""

import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import netns  # noqa: E402
import vsrun  # noqa: E402

QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
OK, NOT_EXIST, TOO_BIG = "1", "12", "26"
NONE = NOT_EXIST + " 0"
LONGEST = "x" * 4096


def spreads(args):
    program = os.path.join(args.build, "tests", "interop", "extra_info")
    ours = netns.Coronet.of_build(args.build)
    kinds = {1: ours, 2: ours, 3: netns.Corosync()}
    with netns.Cluster(kinds, totem={"token": 2000}, extra=QUORUM) as cluster:

        def call(node, *argv):
            return cluster.run(node, [program, *argv]).stdout.strip()

        def expect(node, argv, wanted):
            got = call(node, *argv)
            if got != wanted:
                raise vsrun.Failed(f"{argv[0]} on node {node}: {got[:80]}, not {wanted[:80]}")

        def eventually(node, of, wanted):
            vsrun.wait_for(lambda: call(node, "get", str(of)) == wanted, 30,
                           f"node {node} does not get {wanted[:80]} of node {of}")

        def notified(tracker, text):
            if text not in vsrun.read_until(tracker, text, 30):
                raise vsrun.Failed(f"the tracker does not get {text}")

        cluster.start(1, 3)
        cluster.wait_ring([1, 3])
        expect(1, ["get", "0"], NONE)
        expect(1, ["set", LONGEST + "x"], TOO_BIG)
        expect(1, ["set", LONGEST], OK)
        expect(1, ["get", "0"], f"{OK} 1 {LONGEST}")

        cluster.start(2)
        cluster.wait_ring([1, 2, 3])
        eventually(2, 1, f"{OK} 1 {LONGEST}")
        expect(2, ["get", "3"], NONE)
        expect(2, ["get", "99"], NONE)
        tracker = cluster.popen(2, [program, "track"], stdout=subprocess.PIPE)
        notified(tracker, f"1={LONGEST};")
        for node, text in ((1, "key"), (2, "own"), (1, ""), (1, "again")):
            expect(node, ["set", text], OK)
            notified(tracker, f"{node}={text};")
            expect(2, ["get", str(node)], f"{OK} 1 {text}" if text else NONE)

        cluster.stop(1)
        cluster.start(1)
        cluster.wait_ring([1, 2, 3])
        notified(tracker, "1=;")
        expect(2, ["get", "1"], NONE)
        eventually(1, 2, f"{OK} 1 own")
    return "set, tracked, removed, and passed on to nodes that join"


if __name__ == "__main__":
    vsrun.need_corosync()
    vsrun.parts(vsrun.arguments(__doc__), [("spreads", spreads)])

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Full disks: nodes start, stay up, keep their quorum, name the file and the cause, and catch up
once there is space again."""

import os
import struct

import harness  # noqa: F401
import vsrun
from checks import expect_equal as expect
from disks import FULL, Disks
from keys_ring import OK


def full_disk(args):
    """Nodes 1 and 2 have no blocks and no inodes left while node 3 restarts."""
    with Disks(args) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        expect("set", c.must(1, "set", "shared.a", "before"), OK)
        c.fill(1)
        c.fill(2, inodes=True)
        for _ in range(20 if args.full else 2):
            ring = c.restart(3)
            for i in (1, 2):
                expect("the file covers the ring", c.ring_number(i) >= ring["seq"], True)
        for i in (1, 2):
            c.reports(i, "", FULL)
        expect("set with quorum", c.must(3, "set", "shared.a", "after"), OK)
        expect("set on the full disk", c.must(1, "size", "shared.big", 16384), OK)
        c.reports(1, "shared_keys_1", FULL)
        c.restart(1)
        for i in (1, 2):
            c.free(i)
        for i in (1, 2):
            c.recovers(i)
        expect("the key is stored by now", b"shared.big" in c.read(1, "shared_keys_1"), True)
    return "quorum kept, and node 1 starts on its full disk"


def first_start(args):
    """On a full disk, a node needs only Corosync's ring id file; it leaves if that fails too."""
    with Disks(args, 2) as c:
        c.fill(1, inodes=True)
        c.refuses_to_start(1, FULL)
        os.rename(c.path(1, "filler0"), c.path(1, "ringid_1"))
        c.start()
        c.wait_ring([1, 2])
        for name in ("starts_1", "ev_tracking", "shared_keys_1", "log"):
            c.reports(1, name, FULL)
        c.fault(1, "write")
        c.kill(2)
        c.start(2)
        expect("exit status", c.nodes[1].daemon.wait(60), 21)
        c.wait_ring([2])
        c.fault(1)
        c.start(1)
        c.wait_ring([1, 2])
        c.reports(1, "log", FULL)
        c.free(1)
        c.recovers(1)
        vsrun.wait_for(lambda: os.path.exists(c.path(1, "ev_tracking"))
                       and c.read(1, "ev_tracking") == struct.pack("=I", 2), 60,
                       "the expected votes are not stored")
    return "the other files follow later"


def runtime_directory(args):
    """Without blocks the pid file stays empty and still locks; without inodes there is no start."""
    with Disks(args, 1) as c:
        node = c.nodes[1]
        c.run(1, ["mount", "--bind", node.state_dir, node.run_dir])
        with open(c.path(1, "ringid_1"), "wb") as f:
            f.write(bytes(8))
        c.fill(1)
        c.start()
        c.wait_ring([1])
        c.wait_log(1, f"pid file .* stays empty: {FULL}")
        expect("a second daemon", c.run(1, node.kind.argv(node), check=False).returncode, 18)
        expect("exit status", c.stop(), {1: 0})
        c.free(1)
        c.fill(1, inodes=True)
        c.start()
        expect("exit status", node.daemon.wait(60), 17)
        c.wait_log(1, f"pid file .*: {FULL}$")
    return "starts without blocks"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("full disk", full_disk), ("first start", first_start),
                       ("runtime directory", runtime_directory)])


if __name__ == "__main__":
    main()

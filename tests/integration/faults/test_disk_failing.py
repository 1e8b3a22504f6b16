#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Read-only, failing and hanging disks: nodes stay up, keep their quorum, name the file and the
cause, repeat no ring id, and catch up once the disk works again."""

import os
import select
import signal
import time
import subprocess

import harness  # noqa: F401
import netns
import vsrun
from checks import expect_equal as expect, expect_kept
from disks import FAILED_OPERATION, HANGS, IO_ERROR, READ_ONLY, Disks, private_numbers_beside
from keys_ring import ACCESS, OK


def read_only(args):
    """The disks of nodes 1 and 2 turn read-only, and node 1 restarts with its stale file."""
    with Disks(args) as c:
        for node in c.nodes.values():  # an open log file would prevent the remount
            c.set_conf(node.id, c.conf(node))
        c.start()
        rings = [c.wait_ring([1, 2, 3])[1]]
        for i in (1, 2):
            c.remount(i, "ro")
        rings += [c.restart(3), c.restart(3)]
        for i in (1, 2):
            c.reports(i, f"ringid_{i}", READ_ONLY)
        expect("set with one sound disk", c.must(3, "set", "shared.a", "x"), ACCESS)
        c.remount(2, "rw")
        c.recovers(2)
        for i in (1, 3):
            c.wait_log(i, "are writable again")
        expect("set with two sound disks", c.must(3, "set", "shared.a", "x"), OK)
        expect("set on the read-only disk", c.must(1, "set", "shared.a", "y"), OK)
        expect("the file covers the ring", c.ring_number(2) >= rings[-1]["seq"], True)
        c.kill(1, 2, 3)
        c.refuses_to_start(1, READ_ONLY)
        c.remount(1, "rw")
        expect("the file is stale", c.ring_number(1) < rings[-1]["seq"], True)
        # The same history again, beside a node that remembers nothing of the first.
        os.unlink(c.path(3, "ringid_3"))
        c.start(1, 3)
        rings.append(c.wait_ring([1, 3])[1])
        c.remount(1, "ro")
        c.kill(3)
        c.start(3)
        rings.append(c.wait_ring([1, 3])[3])
        ids = [(r["rep"], r["seq"]) for r in rings]
        expect_kept(f"distinct ring ids in {ids}", len(set(ids)), len(ids))
    return " ".join(f"{rep}.{seq:x}" for rep, seq in ids)


def failing_disk(args):
    """EIO from write, fsync and rename, each at one node; then short writes."""
    faults = {1: "write", 2: "fsync", 3: "rename"}
    with Disks(args, 4) as c:
        c.start()
        c.wait_ring([1, 2, 3, 4])
        expect("set", c.must(2, "set", "shared.a", "before"), OK)
        for i, fault in faults.items():
            c.nodes[i].daemon.send_signal(signal.SIGUSR2)
            c.wait_log(i, "Flight recorders written")
            c.fault(i, fault)
        good = {(i, name): c.read(i, name) for i in faults
                for name in (f"ringid_{i}", f"blackbox-{i}")}
        for i in (1, 2):  # before the next ring, in which too few disks work for changes
            expect("set", c.must(i, "set", "shared.a", f"of {i}"), OK)
        c.fault(4, "write")
        expect("set with one sound file", c.must(3, "set", "shared.b", "x"), FAILED_OPERATION)
        c.fault(4)
        c.restart(4)
        for i in faults:
            c.reports(i, f"ringid_{i}", IO_ERROR)
            c.nodes[i].daemon.send_signal(signal.SIGUSR2)
            c.wait_log(i, f"Cannot write the flight recorders to .*: {IO_ERROR}")
        c.reports(1, "log", IO_ERROR)
        expect("changed files", [f for f, data in good.items() if c.read(*f) != data], [])
        for i in faults:
            c.fault(i, "short")
        for i in faults:
            c.recovers(i)
            expect("the key is stored by now", b"of 2" in c.read(i, f"shared_keys_{i}"), True)
        expect("the log marks its gap", b"log lines were dropped here" in c.read(1, "log"), True)
        expect("exit statuses", set(c.stop().values()), {0})
    return "the last good files stay"


def repaired_disk(args):
    """A pair needs both disks. The first change after a fault does not wait for a timer."""
    with Disks(args, 2, quorum="quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}\n") as c:
        c.start()
        c.wait_ring([1, 2])
        expect("set", c.must(1, "set", "shared.a", "before"), OK)
        for i in (1, 2):
            c.fault(i, "fsync")
            expect("set with a fault", c.must(1, "set", "shared.a", "x"), FAILED_OPERATION)
            time.sleep(0.5)
            c.fault(i)
            time.sleep(0.5)
            expect("set after the fault", c.must(1, "set", "shared.a", "after"), OK)


def forgotten_ring(args):
    """A ring whose number only node 2 has stored does not outrank a later one of nodes 1 and 3."""
    with Disks(args) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        expect("set", c.must(1, "set", "shared.a", "old"), OK)
        c.kill(2, 3)
        c.fault(1, "write")
        c.start(2)
        forgotten = c.wait_ring([1, 2])[1]["seq"]
        refusal = c.must(2, "set", "shared.b", "x")
        c.kill(1)
        c.stop(2)
        c.fault(1)
        c.start(1, 3)
        expect("a lower ring number", c.wait_ring([1, 3])[1]["seq"] < forgotten, True)
        expect("set", c.must(3, "set", "shared.a", "new"), OK)
        acknowledged = c.dump(3)
        c.start(2)
        c.wait_ring([1, 2, 3])
        expect_kept("the keys", c.equal(1, 2, 3), acknowledged)
        expect("set in the forgotten ring", refusal, ACCESS)
    return "the acknowledged change stays"


def hanging_disk(args):
    """The disk of the representative stops responding; the changes of all clients go on."""
    with Disks(args) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        c.fault(1, "hang")
        c.nodes[1].daemon.send_signal(signal.SIGUSR2)
        c.restart(3)
        c.reports(1, "ringid_1", HANGS, logged=False)  # the log hangs too
        expect("set with quorum", c.must(2, "set", "shared.a", "x"), OK)
        expect("set on the hanging disk", c.must(1, "set", "shared.a", "y"), OK)
        if args.full:
            for name in ("shared_keys_1", "log"):
                c.reports(1, name, HANGS, logged=False)
            expect("exit status", c.stop(1, timeout=60), {1: 0})
        else:
            c.fault(1)
            c.recovers(1)
            c.wait_log(1, f"Cannot write the flight recorders to .*: {HANGS}")
            c.wait_log(1, "Flight recorders written")
    return "all three in one ring"


def slow_majority(args):
    """Nodes 2 and 3 are slow to sync a change. All daemons are killed, and these two return."""
    with Disks(args) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        expect("set", c.must(1, "set", "shared.a", "old"), OK)
        for i in (2, 3):
            c.fault(i, "hang")
        client = c.call(1, "calls", stdin=subprocess.PIPE)
        print("set", "shared.a", "new", sep="\t", file=client.stdin, flush=True)
        vsrun.wait_for(lambda: b"new" in c.read(1, "shared_keys_1"), 60, "node 1 stores nothing")
        if not select.select([client.stdout], [], [], 1)[0]:
            c.fault(3)
        expect("set", int(client.stdout.readline()), OK)
        c.kill(1, 2, 3)
        for i in (2, 3):
            c.fault(i)
        c.start(2, 3)
        c.wait_ring([2, 3])
        expect_kept("the acknowledged value", b"new".hex() in c.equal(2, 3), True)
    return "the acknowledged change stays"


def beside_corosync(args):
    try:
        kind = netns.Corosync()
    except netns.NetnsError as reason:
        raise vsrun.NotRun(str(reason)) from reason
    return private_numbers_beside(args, kind)


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("read-only", read_only), ("failing disk", failing_disk),
                       ("forgotten ring", forgotten_ring), ("hanging disk", hanging_disk),
                       ("repaired disk", repaired_disk), ("slow majority", slow_majority),
                       ("beside Corosync", beside_corosync)])


if __name__ == "__main__":
    main()

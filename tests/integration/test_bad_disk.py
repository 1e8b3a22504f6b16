#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Full, read-only, failing and hanging disks: nodes stay up, keep their quorum, name the file and
the cause, repeat no ring id, and catch up once the disk works again.

A node's disk is a small tmpfs in its own mount namespace; bad_disk.c adds the errors."""

import contextlib
import errno
import os
import signal
import struct

import netns
import vsrun
from test_shared_keys import OK, Ring, expect

FAILED_OPERATION = 21
FULL, READ_ONLY, IO_ERROR = (os.strerror(e) for e in (errno.ENOSPC, errno.EROFS, errno.EIO))
HANGS = "The disk does not respond"
QUORUM = "quorum {\n\tprovider: corosync_votequorum\n\texpected_votes_tracking: 1\n}\n"
SHIM = os.path.join("tests", "integration", "libbad_disk.so")


class Preloaded(netns.Coronet):
    """A coronetd with bad_disk.c on its state directory, and its log file there too."""

    shim = ""

    def conf(self, node, text):
        return text.replace("to_logfile: no", f"to_logfile: yes\n\tlogfile: {node.state_dir}/log")

    def argv(self, node):
        preload = f"{self.load_env().get('LD_PRELOAD', '')} {self.shim}".strip()
        return ["env", f"LD_PRELOAD={preload}", f"CORONET_TEST_DISK={node.state_dir}",
                *super().argv(node)]


class Disks(Ring):
    """A cluster in which each node's state directory is a file system of its own."""

    def __init__(self, args, n=3):
        kind = Preloaded.of_build(args.build)
        kind.shim = os.path.join(args.build, SHIM)
        self.tool = os.path.join(args.build, "apps", "coronet", "coronet")
        super().__init__(args, kinds={i: kind for i in range(1, n + 1)}, extra=QUORUM)
        for i, node in self.nodes.items():
            self.run(i, ["mount", "-t", "tmpfs", "-o", "size=2m,nr_inodes=32", "disk",
                         node.state_dir])

    def path(self, i, name=""):
        """A file of a node's disk, as seen from outside its mount namespace."""
        return f"/proc/{self.nodes[i].holder.pid}/root{self.nodes[i].state_dir}/{name}"

    def read(self, i, name):
        with open(self.path(i, name), "rb") as f:
            return f.read()

    def ring_number(self, i):
        return struct.unpack("=Q", self.read(i, f"ringid_{i}"))[0]

    def fill(self, i, inodes=False):
        """Uses up all blocks, or all inodes."""
        try:
            for n in range(100):
                with open(self.path(i, f"filler{n}"), "wb", buffering=0) as f:
                    f.write(bytes(0 if inodes else 4 << 20))
        except OSError as e:
            expect("filling the disk", e.errno, errno.ENOSPC)

    def free(self, i):
        for name in os.listdir(self.path(i)):
            if name.startswith("filler"):
                os.unlink(self.path(i, name))

    def remount(self, i, mode):
        self.run(i, ["mount", "-o", f"remount,{mode}", self.nodes[i].state_dir])

    def fault(self, i, name=None):
        """Sets or ends one of the faults of bad_disk.c."""
        link = self.nodes[i].state_dir + ".fault"
        with contextlib.suppress(FileNotFoundError):
            os.unlink(link)
        if name:
            os.symlink(name, link)

    def restart(self, i):
        """Kills a node and starts it again. Returns the ring of all nodes."""
        self.kill(i)
        self.start(i)
        return self.wait_ring(list(self.nodes))[i]

    def reports(self, i, name, cause):
        """Waits until the node names this file of its disk and the cause."""
        text = f"{os.path.join(self.nodes[i].state_dir, name).rstrip('/')}: {cause}"
        self.wait_log(i, f"Cannot write {text}")

    def recovers(self, i):
        """Waits until the node has reported the end of each fault; nothing is left lying about."""
        def all_ended():
            log = self.log_text(i).rsplit("starting up", 1)[1]
            failed = [line.split("Cannot write ")[1].split(":")[0]
                      for line in log.splitlines() if "Cannot write /" in line]
            return all(log.rfind(f"{f} can be written") > log.rfind(f"write {f}:") for f in failed)
        vsrun.wait_for(all_ended, 60, lambda: f"node {i} does not recover:\n{self.log_text(i)}")
        vsrun.wait_for(lambda: not [f for f in os.listdir(self.path(i)) if f.endswith("new")], 60,
                       f"node {i} has left temporary files")

    def refuses_to_start(self, i, cause):
        self.start(i)
        expect("exit status", self.nodes[i].daemon.wait(60), 21)
        self.wait_log(i, f"ring id file .*/ringid_{i}: {cause}")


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
        expect("set on the full disk", c.must(1, "size", "shared.big", 16384), FAILED_OPERATION)
        c.reports(1, "shared_keys_1", FULL)
        c.restart(1)
        for i in (1, 2):
            c.free(i)
        for i in (1, 2):
            c.recovers(i)
        expect("the key is stored by now", b"shared.big" in c.read(1, "shared_keys_1"), True)
    return "quorum kept, and node 1 starts on its full disk"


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
        expect("set with quorum", c.must(3, "set", "shared.a", "x"), OK)
        expect("set on the read-only disk", c.must(2, "set", "shared.a", "y"), FAILED_OPERATION)
        c.remount(2, "rw")
        c.recovers(2)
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
        expect(f"distinct ring ids in {ids}", len(set(ids)), len(ids))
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
        c.restart(4)
        for i in faults:
            c.reports(i, f"ringid_{i}", IO_ERROR)
            c.nodes[i].daemon.send_signal(signal.SIGUSR2)
            c.wait_log(i, f"Cannot write the flight recorders to .*: {IO_ERROR}")
        for i in (1, 2):
            expect("set", c.must(i, "set", "shared.a", f"of {i}"), FAILED_OPERATION)
        c.reports(1, "log", IO_ERROR)
        expect("changed files", [f for f, data in good.items() if c.read(*f) != data], [])
        for i in faults:
            c.fault(i, "short")
        for i in faults:
            c.recovers(i)
            expect("the key is stored by now", b"of 2" in c.read(i, f"shared_keys_{i}"), True)
        expect("the log marks its gap", b"lines are missing here" in c.read(1, "log"), True)
        expect("exit statuses", set(c.stop().values()), {0})
    return "the last good files stay"


def hanging_disk(args):
    """The disk of the representative stops responding; only its own clients' changes fail."""
    with Disks(args) as c:
        for node in c.nodes.values():  # a log file that hangs holds up standard error as well
            c.set_conf(node.id, c.conf(node))
        c.start()
        c.wait_ring([1, 2, 3])
        c.fault(1, "hang")
        c.nodes[1].daemon.send_signal(signal.SIGUSR2)
        c.wait_log(1, f"Cannot write the flight recorders to .*: {HANGS}")
        c.restart(3)
        c.reports(1, "ringid_1", HANGS)
        expect("set with quorum", c.must(2, "set", "shared.a", "x"), OK)
        if args.full:
            expect("set", c.must(1, "set", "shared.a", "y"), FAILED_OPERATION)
            c.reports(1, "shared_keys_1", HANGS)
            expect("exit status", c.stop(1, timeout=60), {1: 0})
        else:
            c.fault(1)
            c.recovers(1)
            c.wait_log(1, "Flight recorders written")
    return "all three in one ring"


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
        expect("expected votes", struct.unpack("=I", c.read(1, "ev_tracking"))[0], 2)
    return "the other files follow later"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("full disk", full_disk), ("read-only", read_only),
                       ("failing disk", failing_disk), ("hanging disk", hanging_disk),
                       ("first start", first_start)])


if __name__ == "__main__":
    main()

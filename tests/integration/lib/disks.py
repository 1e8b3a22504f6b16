# SPDX-License-Identifier: BSD-3-Clause
"""A cluster whose disks can be filled, remounted and made to fail, for test_disk_*.py.

A node's disk is a small tmpfs in its own mount namespace; bad_disk.c adds the errors."""

import contextlib
import errno
import json
import os
import struct

import netns
import vsrun
from checks import expect_equal as expect
from keys_ring import Ring

FAILED_OPERATION = 21
FULL, READ_ONLY, IO_ERROR = (os.strerror(e) for e in (errno.ENOSPC, errno.EROFS, errno.EIO))
HANGS = "The disk does not respond"
QUORUM = "quorum {\n\tprovider: corosync_votequorum\n\texpected_votes_tracking: 1\n}\n"
# CN_RING_SEQ_BLOCK; the upper half of each block holds the private ring numbers.
BLOCK = 1 << 24
SHIM = os.path.join("tests", "integration", "libbad_disk.so")


class Preloaded(netns.Coronet):
    """A coronetd with bad_disk.c on its state directory, and its log file there too."""

    shim = ""

    def conf(self, node, text):
        return text.replace("to_logfile: no", f"to_logfile: yes\n\tlogfile: {node.state_dir}/log")

    def argv(self, node):
        return ["env", self.preload(self.shim), f"CORONET_TEST_DISK={node.state_dir}",
                *super().argv(node)]


class Disks(Ring):
    """A cluster in which each node's state directory is a file system of its own."""

    def __init__(self, args, n=3, others=None, quorum=QUORUM):
        kind = Preloaded.of_build(args.build)
        kind.shim = os.path.join(args.build, SHIM)
        self.tool = os.path.join(args.build, "apps", "coronet", "coronet")
        kinds = {i: kind for i in range(1, n + 1)} | (others or {})
        super().__init__(args, kinds=kinds, extra=quorum)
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

    def coronet(self, i, *argv):
        return self.run(i, [self.tool, *argv], check=False).stdout

    def unwritable(self, i):
        """{path: cause} from the node's status."""
        return {w["path"]: w["text"]
                for w in json.loads(self.coronet(i, "status", "--json"))["unwritable"]}

    def reports(self, i, name, cause, logged=True):
        """Waits until log, status and diagnose name this file of the node's disk and the cause."""
        path = os.path.join(self.nodes[i].state_dir, name).rstrip("/")
        if logged:
            self.wait_log(i, f"Cannot write {path}: {cause}")
        for command in ("status", "diagnose"):
            vsrun.wait_for(lambda c=command: f"{path}: {cause}" in self.coronet(i, c), 60,
                           lambda c=command: f"no {path}: {cause} in:\n{self.coronet(i, c)}")

    def recovers(self, i):
        """Waits until the node can write all its files again, and has no temporary ones."""
        self.wait_log(i, "can be written again")
        vsrun.wait_for(lambda: not self.unwritable(i), 60,
                       lambda: f"node {i} does not recover: {self.unwritable(i)}")
        vsrun.wait_for(lambda: not [f for f in os.listdir(self.path(i)) if f.endswith("new")], 60,
                       f"node {i} has left temporary files")

    def refuses_to_start(self, i, cause):
        self.start(i)
        expect("exit status", self.nodes[i].daemon.wait(60), 21)
        self.wait_log(i, f"ring id file .*/ringid_{i}: {cause}")


def private_numbers_beside(args, kind):
    """A node of a kind that knows no private ring numbers joins a ring that has one, leads the
    next ring, and stores its number."""
    with Disks(args, others={2: kind}) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        c.restart(3)  # a node 1 whose first ring was late has reserved more numbers than node 3
        c.fault(1, "write")
        rings = [c.restart(3)]
        expect("the private number of the first start", rings[0]["seq"] % BLOCK, BLOCK // 2 + 1)
        c.kill(1)
        rings.append(c.wait_ring([2, 3])[2])
        c.kill(2, 3)
        c.fault(1)
        c.start(1, 2)
        rings.append(c.wait_ring([1, 2])[1])
        numbers = [r["seq"] for r in rings]
        expect("ring numbers in ascending order", numbers, sorted(set(numbers)))
    return " ".join(f"{r['rep']}.{r['seq']:x}" for r in rings)

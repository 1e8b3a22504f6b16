# SPDX-License-Identifier: BSD-3-Clause
"""The kinds of storage that a volume of the replicated disk can be on, and their page caches."""

import contextlib
import os
import pathlib
import shutil
import subprocess

import harness  # noqa: F401
import vsrun
from checks import expect_equal
from nbd_disk import loop_device

MIB = 1 << 20
# The file system behind a loop device decides what it can do, by (writes zeros, discards).
BACKING = {(True, True): "ext4", (True, False): "ext4", (False, True): "tmpfs",
           (False, False): "ramfs"}
MKFS = {"ext2": ["-q"], "ext4": ["-q"], "xfs": ["-q"], "btrfs": ["-q", "--nodiscard"]}


def run(*command):
    subprocess.run(command, capture_output=True, check=True)


def drop_cache(path):
    """Writes and evicts the cached pages of one file or device."""
    with open(path, "rb") as f:
        os.fsync(f.fileno())
        os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Media(contextlib.ExitStack):
    """Gives the nodes of a disk their storage, before their servers start."""

    def __init__(self, disk):
        super().__init__()
        if not os.access("/dev/loop-control", os.W_OK):
            raise vsrun.NotRun("loop devices need root")
        self.disk, self.volumes, self.backings = disk, {}, {}

    def __exit__(self, *failure):
        self.disk.kill_servers(*self.disk.servers)
        return super().__exit__(*failure)

    def mount_arguments(self, node, kind):
        if kind not in MKFS:
            return ["-t", kind, "none"]
        known = pathlib.Path("/proc/filesystems").read_text(encoding="utf-8").split()
        if not shutil.which(f"mkfs.{kind}") or kind not in known:
            raise vsrun.NotRun(f"needs mkfs.{kind}, and a kernel with that file system")
        image = os.path.join(self.disk.cluster.dir, f"image{node}")
        run("truncate", "--size=1G", image)
        run(f"mkfs.{kind}", *MKFS[kind], image)
        return ["-o", "loop", image]

    def file(self, node, kind):
        """The node's directory is a file system of this kind."""
        os.mkdir(self.disk.dir(node))
        self.disk.cluster.run(node, ["mount", *self.mount_arguments(node, kind),
                                     self.disk.dir(node)])
        self.volumes[node] = self.disk.file(node, "volume")

    def device(self, node, sector, writes_zeros, discards):
        """The node's volume is a loop device with these properties."""
        folder = pathlib.Path(self.disk.cluster.dir, f"backing{node}")
        folder.mkdir()
        run("mount", *self.mount_arguments(node, BACKING[writes_zeros, discards]), folder)
        self.callback(run, "umount", "--lazy", folder)
        self.backings[node] = folder / "device"
        name = self.enter_context(loop_device(self.backings[node], self.disk.size + MIB, sector))
        zeros, discard = (pathlib.Path("/sys/block", os.path.basename(name), "queue", limit)
                          for limit in ("write_zeroes_max_bytes", "discard_max_bytes"))
        if writes_zeros and not discards:
            # The limit outlives the loop device's use.
            self.callback(discard.write_bytes, discard.read_bytes())
            discard.write_bytes(b"0")
        if discards and not writes_zeros:
            # The driver withdraws the command once tmpfs has refused it.
            run("blkdiscard", "--zeroout", "--length=65536", name)
        found = tuple(int(limit.read_bytes()) != 0 for limit in (zeros, discard))
        if discards and found == (True, True) and not writes_zeros:
            raise vsrun.NotRun("this kernel has no loop device that only discards")
        expect_equal("whether the device writes zeros, and discards", found,
                     (writes_zeros, discards))
        self.volumes[node], self.disk.parameters[node] = pathlib.Path(name), [f"device={name}"]

    def drop_caches(self):
        for volume in self.volumes.values():
            drop_cache(volume)

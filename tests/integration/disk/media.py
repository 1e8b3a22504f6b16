# SPDX-License-Identifier: BSD-3-Clause
"""The kinds of storage that a volume of the replicated disk can be on, and their page caches."""

import contextlib
import errno
import fcntl
import itertools
import mmap
import os
import pathlib
import shutil
import subprocess

import harness  # noqa: F401
import vsrun
from checks import expect, expect_equal
from nbd_disk import NODES, loop_device

MIB = 1 << 20
LOOP_CTL_ADD, LOOP_CTL_REMOVE = 0x4C80, 0x4C81
# The file system behind a loop device decides what it can do, by (writes zeros, discards).
BACKING = {(True, True): "ext4", (True, False): "ext4", (False, True): "tmpfs",
           (False, False): "ramfs"}
MKFS = {"ext2": ["-q"], "ext4": ["-q"], "xfs": ["-q"], "btrfs": ["-q", "--nodiscard"]}


def run(*command):
    subprocess.run(command, capture_output=True, check=True)


@contextlib.contextmanager
def private_loop_device():
    """Yields the name of a new loop device, and removes it: a limit that is set on one would stay
    for its next user."""
    def control(request, number, refusal):
        with open("/dev/loop-control", "rb") as f:
            try:
                fcntl.ioctl(f, request, number)
            except OSError as e:
                if e.errno != refusal:
                    raise
                return False
        return True

    number = next(n for n in itertools.count(1000) if control(LOOP_CTL_ADD, n, errno.EEXIST))
    try:
        if not os.path.exists(f"/dev/loop{number}"):
            raise vsrun.NotRun("new loop devices do not appear in /dev")
        yield f"/dev/loop{number}"
    finally:
        vsrun.wait_for(lambda: control(LOOP_CTL_REMOVE, number, errno.EBUSY), 60, "it is in use")


class Model:
    """Puts programs/bad_volume.c in front of the nodes' volumes, before their servers start."""

    def __init__(self, disk, build, volumes=None):
        self.disk = disk
        for node in NODES:
            self.folder(node).mkdir()
            volume = (volumes or {}).get(node, disk.file(node, "volume"))
            (self.folder(node) / "volume").symlink_to(volume)
            preload = disk.cluster.nodes[node].kind.preload(
                f"{build}/tests/integration/libbad_volume.so")
            disk.prefixes[node] = ["env", preload, f"CORONET_TEST_VOLUME={self.folder(node)}"]

    def folder(self, node):
        return pathlib.Path(self.disk.cluster.dir, f"model{node}")

    def set(self, name, value, nodes=NODES):
        """Changes one of the model's settings; None removes it."""
        for node in nodes:
            (self.folder(node) / name).unlink(missing_ok=True)
            if value is not None:
                (self.folder(node) / name).symlink_to(str(value))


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
        if not shutil.which(f"mkfs.{kind}"):
            raise vsrun.NotRun(f"needs mkfs.{kind}")
        image = os.path.join(self.disk.cluster.dir, f"image{node}")
        run("truncate", "--size=1G", image)
        run(f"mkfs.{kind}", *MKFS[kind], image)
        return ["-o", "loop", image]

    def file(self, node, kind, device=None):
        """The node's directory is a file system of this kind, or the one on the device."""
        os.mkdir(self.disk.dir(node))
        source = [device] if device else self.mount_arguments(node, kind)
        done = self.disk.cluster.run(node, ["mount", *source, self.disk.dir(node)], check=False)
        if "unknown filesystem type" in done.stderr:
            raise vsrun.NotRun(done.stderr)
        expect(done.returncode == 0, done.stderr)
        self.volumes[node] = self.disk.file(node, "volume")

    def mount_backing(self, node, kind):
        folder = pathlib.Path(self.disk.cluster.dir, f"backing{node}")
        folder.mkdir()
        run("mount", *self.mount_arguments(node, kind), folder)
        self.callback(run, "umount", "--lazy", folder)
        self.backings[node] = folder / "device"

    def fragile_file(self, node):
        """The node's directory is ext4, on a device whose blocks Btrfs keeps with checksums."""
        self.mount_backing(node, "btrfs")
        name = self.enter_context(loop_device(self.backings[node], 512 * MIB, 4096))
        run("losetup", "--direct-io=on", name)
        run("mkfs.ext4", "-q", name)
        self.file(node, "ext4", name)

    def make_unreadable(self, node, offset):
        """Damages a block of a fragile file, so that reads fail until it is written again."""
        mark = os.urandom(4096)
        with open(self.volumes[node], "r+b") as f:
            os.pwrite(f.fileno(), mark, offset)
        self.drop_caches()
        with open(os.path.join(self.disk.cluster.dir, f"image{node}"), "r+b") as f, \
                mmap.mmap(f.fileno(), 0) as image:
            image[image.find(mark, 0)] ^= 1

    def device(self, node, sector, writes_zeros, discards):
        """The node's volume is a loop device with these properties."""
        self.mount_backing(node, BACKING[writes_zeros, discards])
        is_limited = writes_zeros and not discards
        which = self.enter_context(private_loop_device()) if is_limited else "--find"
        name = self.enter_context(
            loop_device(self.backings[node], self.disk.size + MIB, sector, which))
        zeros, discard = (pathlib.Path("/sys/block", os.path.basename(name), "queue", limit)
                          for limit in ("write_zeroes_max_bytes", "discard_max_bytes"))
        if is_limited:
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

    def sync(self):
        for volume in self.volumes.values():
            with open(volume, "rb") as f:
                os.fsync(f.fileno())

    def drop_caches(self):
        """Evicts the cached pages of the volumes, and no others."""
        self.sync()
        for volume in self.volumes.values():
            with open(volume, "rb") as f:
                os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def change_behind_cache(self, node, offset, data):
        """Changes the volume on a node's device, whose page cache does not notice."""
        self.sync()
        with open(self.backings[node], "r+b") as f:
            os.pwrite(f.fileno(), data, MIB + offset)

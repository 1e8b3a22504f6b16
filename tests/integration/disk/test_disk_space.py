#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""On a file system that is full, the replicated disk still overwrites and trims, and it can use
the space of a trim at once."""

import errno
import os
import shutil

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect
from media import Model
from nbd_disk import NODES, connect, coronet, everywhere, part
from volumes import MIB, Volumes

SIZE = 128 * MIB
TOTEM = {"token": 3000, "token_coefficient": 0}


def filled(disk, mib):
    """The logs have file systems of their own, so only the disk's files take space."""
    for node in NODES:
        os.mkdir(disk.dir(node))
        disk.cluster.run(node, ["sh", "-ec", f"""mount -t tmpfs -o size=200M none {disk.dir(node)}
                                                 mkdir {disk.dir(node)}/replica
                                                 mount -t tmpfs none {disk.dir(node)}/replica"""])
    disk.start(*NODES)
    client = connect(disk, 1)
    for at in range(0, mib * MIB, 8 * MIB):
        client.write(at, b"x" * 8 * MIB)
    Volumes(disk).await_checkpoints(*NODES)
    return connect(disk, 1)


def leave_free(disk, mib, *nodes):
    for node in nodes:
        fs = os.statvfs(disk.file(node, ""))
        with disk.file(node, "other").open("wb") as f:
            os.posix_fallocate(f.fileno(), 0, fs.f_bavail * fs.f_frsize - mib * MIB)


def a_full_file_system_ends_no_node(disk, _args):
    """The journal grows, and so does the table for the trim of a hole."""
    client = filled(disk, 8)
    leave_free(disk, 0, *NODES)
    client.write(512, b"y" * 512)
    client.request(nbd.TRIM, 65 * MIB, length=4096)
    Volumes(disk).await_checkpoints(*NODES)
    everywhere(disk, 0, b"x" * 512 + b"y" * 512)


def overwrites_take_no_space(disk, _args):
    client = filled(disk, 32)
    before = disk.file(1, "table").stat().st_blocks
    for _ in range(2):
        for at in range(0, 32 * MIB, MIB):
            client.write(at, os.urandom(4096))
        Volumes(disk).await_checkpoints(1)
    expect(disk.file(1, "table").stat().st_blocks == before, "the table has grown")


def zeros_keep_the_space_they_had(disk, _args):
    client = filled(disk, 8)
    leave_free(disk, 20, *NODES)
    client.request(nbd.ZERO, 0, length=MIB, flags=nbd.NO_HOLE)
    vsrun.wait_for(lambda: b"x" not in disk.file(1, "volume").read_bytes()[:MIB], 60,
                   "the medium is not told")
    vsrun.wait_for(lambda: disk.file(1, "volume").stat().st_blocks * 512 >= 8 * MIB, 10,
                   "the zeros are a hole")


def a_write_gets_the_space_of_a_trim(disk, args):
    """In the background the media would need half a minute."""
    Model(disk, args.build).set("erase_ms", 20)
    client = filled(disk, 64)
    leave_free(disk, 20, *NODES)
    client.write(100 * MIB, b"y" * MIB, errno.ENOSPC)
    client.request(nbd.TRIM, 0, length=64 * MIB)
    client.write(100 * MIB, b"y" * MIB)
    everywhere(disk, 100 * MIB, b"y" * MIB)


def a_node_that_catches_up_gets_it_too(disk, _args):
    client = filled(disk, 64)
    disk.kill_servers(3)
    leave_free(disk, 4, 3)
    client.request(nbd.TRIM, 0, length=40 * MIB)
    client.write(100 * MIB, b"y" * 8 * MIB)
    disk.start(3)
    everywhere(disk, 100 * MIB, b"y" * 8 * MIB)


def a_refill_gets_the_space_of_the_old_data(disk, _args):
    client, volumes = filled(disk, 16), Volumes(disk)
    disk.kill_servers(3)
    leave_free(disk, 4, 3)
    client.request(nbd.TRIM, 0, length=16 * MIB)
    client.write(100 * MIB, b"y" * 8 * MIB)
    volumes.trim_logs(max(volumes.segments(3)) + 1)
    disk.start(3)
    everywhere(disk, 100 * MIB, b"y" * 8 * MIB)


def a_write_gets_the_space_of_the_recent_changes(disk, _args):
    """The small writes add 4 MiB to `recent.*` in each round, unless a checkpoint comes between."""
    client = filled(disk, 8)
    leave_free(disk, 38, 1)
    for _ in range(6):
        for _ in range(16):
            for sector in range(64):
                client.send(nbd.WRITE, sector * 512, data=b"y" * 512)
            expect(not any(client.error() for _ in range(64)), "an overwrite fails")
        client.write(32 * MIB, b"z" * 4 * MIB)
        client.request(nbd.TRIM, 32 * MIB, length=4 * MIB)


def a_refused_write_spares_the_recent_changes(disk, _args, free_mib=60, length=64 * MIB):
    """Their space would not help it, and an adoption needs them."""
    client = filled(disk, 8)
    client.write(512, b"y" * 512)
    leave_free(disk, free_mib, 1)
    client.request(nbd.ZERO, 32 * MIB, errno.ENOSPC, length=length, flags=nbd.NO_HOLE)
    disk.kill_servers(*NODES)
    shutil.rmtree(disk.file(1, "replica"), ignore_errors=True)  # all but the mount point
    disk.file(1, "index").unlink()
    coronet(disk, "replica", "create", "disk", f"{disk.dir(1)}/replica")
    disk.file(1, "keep-trims").touch()
    disk.start(1)
    everywhere(disk, 0, b"x" * 512 + b"y" * 512)


def a_refused_write_spares_them_within_the_reserve(disk, args):
    a_refused_write_spares_the_recent_changes(disk, args, 20, 4096)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [part(function, SIZE, (), totem=TOTEM) for function in (
        a_full_file_system_ends_no_node, overwrites_take_no_space, zeros_keep_the_space_they_had,
        a_write_gets_the_space_of_a_trim, a_node_that_catches_up_gets_it_too,
        a_refill_gets_the_space_of_the_old_data, a_write_gets_the_space_of_the_recent_changes,
        a_refused_write_spares_the_recent_changes,
        a_refused_write_spares_them_within_the_reserve)])

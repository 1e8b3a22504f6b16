#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The replicated disk serves on beside unreadable sectors, and orders long writes, on media that
cannot write zeros. programs/bad_volume.c models them."""

import errno
import os
import pathlib
import signal

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect_equal, expect_safe
from media import Media, Model
from nbd_disk import NODES, connect, everywhere, loop_device, part, several_writers
from volumes import Volumes

MIB, PAGE = 1 << 20, 4096
SIZE = 64 * MIB
# Of the pages with a bad sector, by node.
BAD = {1: SIZE - PAGE, 2: 5 * MIB + 65536}


def start(disk, args):
    """Fills the disk; returns the model, a client of node 1, and the content."""
    model = Model(disk, args.build)
    disk.start(*NODES)
    client, content = connect(disk, 1), bytearray(os.urandom(SIZE))
    for at in range(0, SIZE, 4 * MIB):
        client.write(at, content[at:at + 4 * MIB])
    everywhere(disk, SIZE - PAGE, content[-PAGE:])
    return model, client, content


def damage(model):
    for node, page in BAD.items():
        model.set("bad_sector", page + 512, [node])


def trim(client, content, start_at, end):
    client.request(nbd.TRIM, start_at, length=end - start_at)
    content[start_at:end] = bytes(end - start_at)


def all_have(disk, content):
    for at in range(0, SIZE, 16 * MIB):
        everywhere(disk, at, content[at:at + 16 * MIB])


def both_donors_have_a_bad_sector(disk, args):
    """They name it and repair it, and node 3 is filled."""
    model, client, content = start(disk, args)
    segments = [min(disk.file(node, "replica").glob("segment-*")) for node in NODES]

    def log_is_trimmed():
        client.write(SIZE - 4 * MIB, content[-4 * MIB:])
        return not any(segment.exists() for segment in segments)

    vsrun.wait_for(log_is_trimmed, 120, "the log alone could still fill node 3")
    everywhere(disk, SIZE - PAGE, content[-PAGE:])
    disk.kill_servers(3)
    disk.file(3, "volume").unlink()
    damage(model)
    disk.start(3)
    for node, page in BAD.items():
        text = f"{PAGE} bytes at {page} of the disk (from sector {page // 512} of"
        vsrun.wait_for(lambda n=node, t=text: t in disk.errors(n), 90,
                       f"node {node} does not name its sector")
    disk.kill_servers(1)
    disk.start(1)
    client = connect(disk, 1)
    content[:6] = b"served"
    client.write(0, b"served")
    connect(disk, 2).expect(0, b"served")
    all_have(disk, content)


def a_trim_overwrites_bad_sectors(disk, args):
    """It begins within a page, and a backup is open, which cannot get the old block."""
    model, client, content = start(disk, args)
    backup, old = connect(disk, 2, b"snapshot"), content[BAD[2]:BAD[2] + PAGE]
    damage(model)
    trim(client, content, 5 * MIB + 512, SIZE)
    all_have(disk, content)
    expect_safe(backup.read(BAD[2], PAGE, errno.EIO) in (None, old), "the backup has other bytes")


def clients_read_a_bad_sector(disk, args):
    """Each gets the bytes of another node, and the sector is written again."""
    model, client, content = start(disk, args)
    for reader, node in (connect(disk, 2, b"snapshot"), 2), (client, 1):
        model.set("bad_sector", BAD[node] + 512, [node])
        reader.expect(BAD[node] - PAGE, content[BAD[node] - PAGE:BAD[node] + PAGE])
        vsrun.wait_for(lambda n=node: not (model.folder(n) / "bad_sector").is_symlink(), 60,
                       "the sector is not written")


def the_name_leads_to_another_device(disk, args):
    """A read at a bad sector has to bypass the page cache, and must still reach the volume."""
    link, other = (pathlib.Path(disk.cluster.dir, name) for name in ("link", "other"))
    with Media(disk) as media, loop_device(other, SIZE + MIB) as other_device:
        media.device(1, 512, writes_zeros=False, discards=False)
        link.symlink_to(media.volumes[1])
        disk.parameters[1] = [f"device={link}"]
        model = Model(disk, args.build, media.volumes)
        disk.start(*NODES)
        client = connect(disk, 1)
        client.write(0, b"w" * PAGE)
        link.unlink()
        link.symlink_to(other_device)
        model.set("bad_sector", MIB + 512, [1])
        client.write(512, b"x" * 512)
        expect_safe(b"x" not in other.read_bytes(), "the other device was written")
        everywhere(disk, 0, b"w" * 512 + b"x" * 512)


@several_writers
def a_long_write_spares_a_later_one(disk, args):
    """It succeeds, and leaves out exactly what a later client has changed: the end of a part, whole
    parts, and bytes within one. That client is on another node, or had connected to the same."""
    model, client, content = start(disk, args)
    end, part_len = 32 * MIB, 252 * 1024
    for node in 2, 1:
        later, looking = connect(disk, node), connect(disk, 3, b"readonly")
        content[:end] = os.urandom(end)
        model.set("mb_per_s", 4)
        client.send(nbd.WRITE, data=content[:end])
        vsrun.wait_for(lambda c=looking: c.read(0, 16) == content[:16], 60, "it does not begin")
        for place in 120 * part_len - 5, 121 * part_len + 7, 121 * part_len + 13, end - 2:
            later.write(place, b"later")
            content[place:place + 5] = b"later"
        trim(later, content, 123 * part_len + 512, 126 * part_len + 512)
        model.set("mb_per_s", None)
        expect_equal("the long write's error", client.error(), 0)
        all_have(disk, content)


@several_writers
def a_frozen_write_spares_a_later_one(disk, args):
    """Its node finds the fence and the successor's write at once when it goes on."""
    model, client, content = start(disk, args)
    end, successor = 32 * MIB, connect(disk, 2)
    content[:end] = os.urandom(end)
    model.set("mb_per_s", 4)
    client.send(nbd.WRITE, data=content[:end])
    vsrun.wait_for(lambda: successor.read(0, 16) == content[:16], 60, "it does not begin")
    disk.servers[1].send_signal(signal.SIGSTOP)
    model.set("mb_per_s", None)
    for place in range(MIB, end, MIB):
        successor.write(place, b"later")
        content[place:place + 5] = b"later"
    disk.servers[1].send_signal(signal.SIGCONT)
    expect_equal("the long write's error", client.error(), 0)
    all_have(disk, content)


@several_writers
def a_refilled_node_spares_a_later_write(disk, args):
    """Its node is cut off, and returns by a snapshot, which does not tell who has written what."""
    model, client, _ = start(disk, args)
    end, successor, volumes = 32 * MIB, connect(disk, 2), Volumes(disk)
    model.set("mb_per_s", 1)
    client.send(nbd.WRITE, data=b"h" * end)
    vsrun.wait_for(lambda: successor.read(0, 16) == b"h" * 16, 60, "it does not begin")
    disk.cluster.partition([1], [2, 3])
    model.set("mb_per_s", None)
    successor.write(end - 5, b"later")
    cut_off = disk.servers.pop(1)
    volumes.trim_logs(max(volumes.segments(1)))
    disk.servers[1] = cut_off
    disk.cluster.heal()
    error = client.error()
    everywhere(disk, end - 5, b"later")
    expect_equal("the long write's error", error, errno.EIO)
    client.write(0, b"the next write")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [part(function, SIZE, ()) for function in (
        both_donors_have_a_bad_sector, a_trim_overwrites_bad_sectors, clients_read_a_bad_sector,
        the_name_leads_to_another_device,
        a_long_write_spares_a_later_one, a_frozen_write_spares_a_later_one,
        a_refilled_node_spares_a_later_write)])

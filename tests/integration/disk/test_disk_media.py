#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What the replicated disk has acknowledged must be on the medium, on every kind of volume. The
page cache can show something else, so these tests read behind it."""

import os
import random

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_safe
from media import MIB, Media
from nbd_disk import NODES, connect, everywhere, part

SIZE = 4 * MIB
TOTEM = {"token": 3000, "token_coefficient": 0}


def zeros_within_a_page(disk, _args):
    """The devices cannot write zeros, and the page is cached and clean when they are asked to."""
    with Media(disk) as media:
        for node in NODES:
            media.device(node, 512, writes_zeros=False, discards=False)
        disk.start(*NODES)
        client, content = connect(disk, 1), bytearray(os.urandom(65536))
        client.write(0, content)
        everywhere(disk, 0, content)
        media.drop_caches()
        everywhere(disk, 0, content)
        for command, offset, length in (nbd.ZERO, 512, 1024), (nbd.TRIM, 11264, 8192):
            client.request(command, offset, length=length)
            content[offset:offset + length] = bytes(length)
        everywhere(disk, 0, content)
        media.drop_caches()
        everywhere(disk, 0, content)


def check(disk, args):
    return disk.cluster.run(1, [f"{args.build}/apps/coronet/coronet", "replica", "check",
                                "--timeout=60", "disk"], check=False)


def the_check_reads_the_medium(disk, args):
    """A byte changes behind node 2's device, whose cache still has the right one."""
    with Media(disk) as media:
        media.device(2, 512, writes_zeros=False, discards=False)
        disk.start(*NODES)
        connect(disk, 1).write(2 * MIB, b"x" * 4096)
        everywhere(disk, 2 * MIB, b"x" * 4096)
        media.change_behind_cache(2, 2 * MIB, b"y")
        everywhere(disk, 2 * MIB, b"x" * 4096)
        said = check(disk, args).stdout
        expect_safe("2: DIFFERS" in said and "in part 2" in said, said)


def a_start_reads_the_medium(disk, _args):
    """After a failed write the cache has bytes that the device lacks, here a block of zeros. The
    cache outlives the server, since another process has the device open."""
    with Media(disk) as media:
        media.device(2, 512, writes_zeros=False, discards=False)
        disk.start(*NODES)
        everywhere(disk, 0, bytes(4096))
        with open(media.volumes[2], "rb"):
            disk.kill_servers(2)
            media.change_behind_cache(2, 0, b"stored")
            disk.start(2)
            connect(disk, 2).expect(0, b"stored")


def random_range(rng):
    """Each end is at a byte, a sector, a page or a larger block."""
    def aligned(place):
        return place - place % rng.choice((1, 512, 512, 4096, 65536))

    start = aligned(rng.randrange(SIZE // 8) if rng.random() < 0.8 else rng.randrange(SIZE))
    end = aligned(start + rng.randrange(rng.choice((2048, 16384, 200000, 2 * MIB))))
    return start, min(max(end, start + 1), SIZE) - start


def random_requests(disk, args, media):
    """Each round begins with pages that are cached and clean, and ends behind the cache."""
    rng = random.Random(args.seed)
    disk.start(*NODES)
    clients = [connect(disk, node) for node in NODES]
    content = bytearray(SIZE)
    for turn in range(40 if args.full else 4):
        if turn % 2 == 0:
            content[:] = rng.randbytes(SIZE)
            clients[0].write(0, content)
            everywhere(disk, 0, content)
            media.sync()
        for _ in range(25):
            client, (offset, length) = rng.choice(clients), random_range(rng)
            command, flags = rng.choice(((nbd.WRITE, 0), (nbd.TRIM, 0), (nbd.ZERO, 0),
                                         (nbd.ZERO, nbd.NO_HOLE)))
            data = rng.randbytes(length) if command == nbd.WRITE else b""
            client.request(command, offset, length=length, data=data, flags=flags)
            content[offset:offset + length] = data or bytes(length)
            rng.choice(clients).expect(offset, content[offset:offset + length])
        everywhere(disk, 0, content)
        media.drop_caches()
        everywhere(disk, 0, content)
    done = check(disk, args)
    expect(done.returncode == 0, done.stdout)


def random_part(name, give, kinds):
    """The nodes get one kind of volume each, by give(media, node, *kind)."""
    def run(disk, args):
        with Media(disk) as media:
            for node, kind in zip(NODES, kinds):
                give(media, node, *kind)
            random_requests(disk, args, media)

    return f"random requests on {name}", part(run, SIZE, (), totem=TOTEM)[1]


def main():
    args = vsrun.arguments(__doc__)
    # A device is (sector, writes zeros, discards).
    short = [
        random_part("plain devices", Media.device,
                    [(512, False, False), (4096, False, False), (512, True, True)]),
        random_part("ext4, XFS and Btrfs", Media.file, [("ext4",), ("xfs",), ("btrfs",)])]
    long = [
        random_part("devices that write zeros", Media.device,
                    [(512, True, False), (4096, True, False), (4096, True, True)]),
        random_part("devices that only discard", Media.device,
                    [(512, False, True), (4096, False, True)]),
        random_part("ext2, tmpfs and ramfs", Media.file, [("ext2",), ("tmpfs",), ("ramfs",)])]
    vsrun.parts(args, [
        *(part(function, SIZE, (), totem=TOTEM) for function in (
            zeros_within_a_page, the_check_reads_the_medium,
            *[a_start_reads_the_medium] * args.full)),
        *short, *long * args.full])


if __name__ == "__main__":
    main()

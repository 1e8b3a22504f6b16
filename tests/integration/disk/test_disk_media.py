#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What the replicated disk has acknowledged must be on the medium, on every kind of volume. The
page cache can show something else, so these tests read behind it."""

import errno
import os
import random
import re

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_equal, expect_safe
from media import MIB, Media, Model
from nbd_disk import NODES, connect, everywhere, part

SIZE, LARGE, PAGE, PART_MAX = 4 * MIB, 16 * MIB, 4096, MIB // 4
CHANGES = (nbd.WRITE, 0), (nbd.TRIM, 0), (nbd.ZERO, 0), (nbd.ZERO, nbd.NO_HOLE)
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
        vsrun.wait_for(lambda: "is repaired" in disk.errors(2), 60, said)
        vsrun.wait_for(lambda: b"y" not in media.backings[2].read_bytes()[MIB:], 60, "it stays")
        expect_equal("the next check", check(disk, args).returncode, 0)


def a_bad_sector_behind_the_cache(disk, _args):
    """While a client reads on and on, Linux reads ever more pages as one, which fail together."""
    bad, content = 11 * MIB + 37 * PAGE, bytearray(os.urandom(LARGE))
    with Media(disk) as media:
        media.fragile_file(2)
        disk.start(*NODES)
        reader = connect(disk, 2, b"readonly")
        connect(disk, 1).write(0, content)
        everywhere(disk, 0, content)
        media.make_unreadable(2, bad)
        for place in range(0, LARGE, 16 * PAGE):
            reader.expect(place, content[place:place + 16 * PAGE])
        expect_equal("the blocks that the log names",
                     re.findall(r"bytes at (\d+) ", disk.errors(2)), [str(bad)])
        everywhere(disk, 0, content)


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
    readers, content = [connect(disk, node) for node in NODES], bytearray(SIZE)
    for turn in range(40 if args.full else 4):
        if turn % 2 == 0:
            content[:] = rng.randbytes(SIZE)
            connect(disk, 1).write(0, content)
            everywhere(disk, 0, content)
            media.sync()
        for _ in range(25):
            client, (offset, length) = connect(disk, rng.choice(NODES)), random_range(rng)
            command, flags = rng.choice(CHANGES)
            data = rng.randbytes(length) if command == nbd.WRITE else b""
            client.request(command, offset, length=length, data=data, flags=flags)
            content[offset:offset + length] = data or bytes(length)
            rng.choice(readers).expect(offset, content[offset:offset + length])
        everywhere(disk, 0, content)
        media.drop_caches()
        everywhere(disk, 0, content)
    done = check(disk, args)
    expect(done.returncode == 0, done.stdout)


def hang_and_succeed(disk, rng, model, content, request):
    """A client hangs within a request, and its successor on another node reads and writes. Updates
    the content."""
    command, flags = request
    first, second = rng.sample(NODES, 2)
    start, end = rng.randrange(2 * MIB), LARGE - rng.randrange(2 * MIB)
    new = rng.randbytes(end - start) if command == nbd.WRITE else bytes(end - start)
    hung, watcher = connect(disk, first), connect(disk, first, b"readonly")
    model.set("mb_per_s", rng.choice((8, 16, 32)))
    hung.send(command, start, end - start, new if command == nbd.WRITE else b"", flags)
    if command == nbd.READ:
        new = content[start:end]
    vsrun.wait_for(lambda: watcher.read(start, 16) == new[:16], 60, "the request does not begin")
    successor = connect(disk, second)
    places = sorted(rng.sample(range(0, LARGE, PAGE), 4))
    # A write's further parts may change what was read, so that an exclusive disk is refused.
    if command != nbd.WRITE:
        successor.read(rng.choice(places), PAGE)
    written = {place: rng.randbytes(PAGE) for place in places}
    under_way = {}
    for place, data in written.items():
        successor.write(place, data)
        # Only a write goes in parts. One can be under way, if those before it have arrived.
        behind = max(place - PART_MAX, start)
        under_way[place] = (command == nbd.WRITE
                            and successor.read(behind, 16) != content[behind:behind + 16])
    model.set("mb_per_s", None)
    error, is_exclusive = hung.error(), disk.parameters[first][-1] == "exclusive=true"
    if error != 0:
        expect_equal("the hung request, its error, and whether the disk is exclusive",
                     (command, error, is_exclusive), (nbd.WRITE, errno.EPERM, True))
    found = watcher.read(0, LARGE)
    allowed = [content[:start] + new + content[end:], *[content] * (error != 0)]
    for place in range(0, LARGE, PAGE):
        page, others = found[place:place + PAGE], [c[place:place + PAGE] for c in allowed]
        if place in written:
            others = [written[place], *others * under_way[place]]
        # A page at the end of a range or of a part has bytes of both.
        expect_safe(page in others or all(byte in old for byte, *old in zip(page, *others)),
                    f"after a hang within request {request}, the page at {place} has other bytes"
                    + " than the successor has written" * (place in written))
    content[:] = found


def random_hangs(disk, args, media):
    """Each kind of request, on a disk for several writers or on an exclusive one."""
    rng, model = random.Random(args.seed), Model(disk, args.build, media.volumes)
    model.set("erase_ms", 1)
    kinds = [*CHANGES, (nbd.READ, 0)] * (6 if args.full else 1)
    rng.shuffle(kinds)
    for exclusive, requests in ("false", kinds[::2]), ("true", kinds[1::2]):
        disk.kill_servers(*disk.servers)
        for node in NODES:
            disk.parameters.setdefault(node, []).append(f"exclusive={exclusive}")
        disk.start(*NODES)
        for request in requests:
            content = bytearray(rng.randbytes(LARGE))
            connect(disk, 1).write(0, content)
            hang_and_succeed(disk, rng, model, content, request)
            media.drop_caches()
            everywhere(disk, 0, content)
    done = check(disk, args)
    expect(done.returncode == 0, done.stdout)


def random_part(name, give, kinds, play=random_requests):
    """The nodes get one kind of volume each, by give(media, node, *kind)."""
    def run(disk, args):
        with Media(disk) as media:
            for node, kind in zip(NODES, kinds):
                give(media, node, *kind)
            play(disk, args, media)

    size = SIZE if play is random_requests else LARGE
    return f"{play.__name__.replace('_', ' ')} on {name}", part(run, size, (), totem=TOTEM)[1]


def main():
    args = vsrun.arguments(__doc__)
    # A device is (sector, writes zeros, discards).
    plain = ("plain devices", Media.device,
             [(512, False, False), (4096, False, False), (512, True, True)])
    files = "ext4, XFS and Btrfs", Media.file, [("ext4",), ("xfs",), ("btrfs",)]
    others = "ext2, tmpfs and ramfs", Media.file, [("ext2",), ("tmpfs",), ("ramfs",)]
    short = [random_part(*plain), random_part(*files), random_part(*plain, random_hangs)]
    long = [
        random_part("devices that write zeros", Media.device,
                    [(512, True, False), (4096, True, False), (4096, True, True)]),
        random_part("devices that only discard", Media.device,
                    [(512, False, True), (4096, False, True)]),
        random_part(*others), random_part(*files, random_hangs), random_part(*others, random_hangs)]
    vsrun.parts(args, [
        *(part(function, SIZE, (), totem=TOTEM) for function in (
            zeros_within_a_page, the_check_reads_the_medium)),
        part(a_bad_sector_behind_the_cache, LARGE, (), totem=TOTEM), *short, *long * args.full])


if __name__ == "__main__":
    main()

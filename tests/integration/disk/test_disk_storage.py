#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What the replicated disk stores: the log for a node that is away, the room of a refill, and
volumes on block devices."""

import contextlib
import os
import pathlib
import random
import shutil
import signal
import subprocess
import time
from argparse import Namespace

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_safe
from nbd_disk import Disk, connect, everywhere, expect_end, loop_device, part, start_on

MIB = 1 << 20
SIZE = 16 * MIB
RECORDS_PER_MIB = 5
TOTEM = {"token": 3000, "token_coefficient": 0}


def write(client: nbd.Client, mebibytes: int, span: int) -> bytes:
    """Writes so many MiB, round and round in the first `span`. Returns what each has."""
    data = os.urandom(MIB)
    for i in range(mebibytes):
        client.write(i % span * MIB, data)
    return data


def wait_for_all(disk: Disk) -> None:
    connect(disk, 1).write(0, b"x")
    everywhere(disk, 0, b"x")


def room(disk: Disk, node: int, pattern: str) -> int:
    """Of some files in the node's directory [MiB]."""
    folder = pathlib.Path(f"/proc/{disk.cluster.nodes[node].holder.pid}/root{disk.dir(node)}")
    total = 0
    for file in folder.glob(pattern):
        with contextlib.suppress(FileNotFoundError):
            total += file.stat().st_size
    return total // MIB


def wait_for_snapshots(disk: Disk, mebibytes: int) -> None:
    """Until nodes 1 and 2 may trim the first so many MiB that were written."""
    def index(file: pathlib.Path) -> int:
        with contextlib.suppress(FileNotFoundError), file.open("rb") as f:
            return int.from_bytes(f.read(216)[208:], "little")
        return 0

    vsrun.wait_for(lambda: all(
        any(index(file) > mebibytes * RECORDS_PER_MIB
            for file in pathlib.Path(disk.dir(node)).glob("replica/snapshot-*"))
        for node in (1, 2)), 60, "the others take no snapshot")


def received(disk: Disk, node: int) -> int:
    """By the node's interface [bytes]."""
    lines = disk.cluster.run(node, ["cat", "/proc/net/dev"]).stdout
    return int(lines.split("eth0:")[1].split()[0])


def a_node_gets_what_it_missed(disk: Disk, _args: Namespace) -> str:
    """Both others restart meanwhile, as in a round of reboots that one node is slow to finish."""
    filled, missed = 600, 191
    write(connect(disk, 1), filled, filled)
    wait_for_all(disk)
    disk.kill(3)
    data = write(connect(disk, 1), missed, 1)
    wait_for_snapshots(disk, filled + missed - 70)
    time.sleep(1)  # for a trim, which must not come
    for node in 1, 2:
        disk.kill_servers(node)
        disk.start(node)
    start = received(disk, 3)
    disk.start(3)
    everywhere(disk, 0, data)
    length = received(disk, 3) - start
    expect(length < 1.5 * missed * MIB, f"{length} bytes for {missed} MiB")
    vsrun.wait_for(lambda: room(disk, 1, "replica/segment-*") < missed, 60, "the log is kept")
    return f"{length / 1e6:.0f} MB for {missed * MIB / 1e6:.0f} MB of writes"


def a_refill_leaves_no_copy(disk: Disk, _args: Namespace) -> None:
    """The log for node 3 outgrows the volume's data."""
    for turn in range(2):
        wait_for_all(disk)
        disk.kill_servers(3)
        data = write(connect(disk, 1), 130, SIZE // MIB)
        wait_for_snapshots(disk, 130 * turn + 60)
        vsrun.wait_for(lambda: all(room(disk, n, "replica/segment-*") <= 112 for n in (1, 2)), 60,
                       "the log is kept")
        disk.start(3)
        everywhere(disk, SIZE - MIB, data)
        vsrun.wait_for(lambda: room(disk, 3, "replica/snapshot-*") == 0, 20, "the snapshot stays")
    disk.kill_servers(1, 3)
    disk.start(3)
    everywhere(disk, 0, data)


def a_refill_stays_sparse(disk: Disk, args: Namespace) -> str:
    """Pieces of data lie far apart, close together, and among zeros that have space. An adopted
    image is in no log, so node 2 gets a snapshot."""
    def space(node: int) -> int:
        return disk.file(node, "volume").stat().st_blocks * 512

    rng, coronet = random.Random(1), [f"{args.build}/apps/coronet/coronet", "replica"]
    pieces = {i * 4 * MIB + 8192: rng.randbytes(4096) for i in range(200)}
    pieces |= {900 * MIB + i * 20480: rng.randbytes(4096) for i in range(200)}
    pieces |= {950 * MIB + i * 70000: rng.randbytes(rng.randrange(1, 9000)) for i in range(20)}
    pieces[990 * MIB] = b"".join(rng.choice((bytes(4096), rng.randbytes(4096))) for _ in range(99))
    pieces[disk.size - 1] = b"x"
    os.mkdir(disk.dir(1))
    with disk.file(1, "volume").open("wb") as f:
        for offset, data in pieces.items():
            os.pwrite(f.fileno(), data, offset)
    disk.cluster.run(1, [*coronet, "create", "disk", f"{disk.dir(1)}/replica"])
    disk.start(1)
    everywhere(disk, 0, bytes(512))
    start = received(disk, 2)
    disk.start(2)
    disk.cluster.run(1, [*coronet, "add", "--timeout", "60", "disk", "2"])
    client, length = connect(disk, 2), received(disk, 2) - start
    for offset, data in pieces.items():
        client.expect(offset - 512, bytes(512) + data)
    said = f"{space(1)} bytes became {space(2)}, and {length} were sent"
    expect(max(space(2), length) < 1.5 * space(1), said)
    return said


def the_log_leaves_room(disk: Disk, _args: Namespace) -> None:
    """The volume has more data than the file system has free space, and the log would too."""
    client = start_on(disk, "-t", "tmpfs", "-o", "size=1100M")
    client.request(nbd.ZERO, 0, length=600 * MIB, flags=nbd.NO_HOLE)
    disk.kill_servers(3)
    for _ in range(11):
        write(client, 50, 1)
        vsrun.wait_for(lambda: room(disk, 1, "replica/segment-*") < 350, 20, "the log is kept")


def on_devices(disk: Disk, args: Namespace) -> None:
    """Nodes 1 and 2 have devices, with room to grow."""
    def use(node: int, device: str, *more: str) -> None:
        disk.parameters[node] = [f"device={device}", *more]
        disk.start(node)

    def refused(device: str, says: str) -> None:
        before = pathlib.Path(device).read_bytes()
        use(1, device)
        expect_end(disk, 1, says)
        expect_safe(pathlib.Path(device).read_bytes() == before, f"{device} has changed")

    with contextlib.ExitStack() as stack:
        first, second, other, small = (
            stack.enter_context(loop_device(f"{disk.cluster.dir}/device{i}", size))
            for i, size in enumerate((3 * SIZE, 3 * SIZE, 3 * SIZE, SIZE)))
        with open(other, "r+b") as f:
            os.pwrite(f.fileno(), b"somebody's", 3 * SIZE - 10)
        refused(other, "has data in MiB 47")
        refused(small, "1 MiB for its label")
        refused(__file__, "no block device")
        use(1, first)
        use(2, second)
        disk.start(3)
        client, data = connect(disk, 1), os.urandom(MIB)
        client.write(0, data * 3)
        client.request(nbd.TRIM, 100, length=MIB)
        client.request(nbd.ZERO, 2 * MIB, length=MIB - 1, flags=nbd.NO_HOLE)
        content = data[:100] + bytes(MIB) + data[100:] + bytes(MIB - 1) + data[-1:]
        everywhere(disk, 0, content)
        disk.kill_servers(1)
        # Node 2 would otherwise write its next checkpoint into the label meanwhile.
        disk.servers[2].send_signal(signal.SIGSTOP)
        os.waitpid(disk.servers[2].pid, os.WUNTRACED)
        refused(second, "mounted, or in use")
        disk.kill_servers(2)
        refused(second, "is not this node's volume")
        disk.parameters[1] = []
        disk.start(1)
        expect_end(disk, 1, "set device=")
        with open(first, "r+b") as f:
            os.pwrite(f.fileno(), b"beyond", 2 * SIZE)
        use(1, first)
        use(2, second, f"size={2 * SIZE}", "grow=true")
        vsrun.wait_for(lambda: connect(disk, 1).size == 2 * SIZE, 60, "the disk does not grow")
        everywhere(disk, 0, content.ljust(2 * SIZE, b"\0"))
        disk.kill_servers(1)
        if args.full:
            write(connect(disk, 2), 200, 1)
            connect(disk, 2).write(0, content)
        subprocess.run(["blkdiscard", "-f", "-z", other], capture_output=True, check=True)
        files = [pathlib.Path(disk.dir(1), name) for name in ("device", "index")]
        stored = [file.read_bytes() for file in files]
        refused(other, "remove the file `device`")
        expect([file.read_bytes() for file in files] == stored, "the real device is forgotten")
        files[0].unlink()
        use(1, other)
        everywhere(disk, 0, content)
        disk.cluster.run(1, [f"{args.build}/apps/coronet/coronet", "replica", "check",
                             "--timeout=60", "disk"])
        disk.kill_servers(1)
        shutil.rmtree(disk.dir(1))
        refused(other, "blkdiscard -z")


def large_blocks(disk: Disk, _args: Namespace) -> None:
    """A device erases only whole blocks, which have up to 64 KiB since Linux 6.15."""
    with contextlib.ExitStack() as stack:
        for node, block_size in (1, 65536), (2, 16384), (3, 512):
            device = loop_device(f"{disk.cluster.dir}/device{node}", 2 * SIZE, block_size)
            disk.parameters[node] = [f"device={stack.enter_context(device)}"]
        disk.start(1, 2, 3)
        client, content = connect(disk, 1), bytearray(os.urandom(MIB))
        client.write(0, content)
        for command, flags, offset, length in ((nbd.TRIM, 0, 4096, 4096),
                                               (nbd.TRIM, 0, 12288, 200000),
                                               (nbd.ZERO, nbd.NO_HOLE, 266240, 8192),
                                               (nbd.ZERO, 0, 300000, 300000)):
            client.request(command, offset, length=length, flags=flags)
            content[offset:offset + length] = bytes(length)
        everywhere(disk, 0, content)


def main() -> None:
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [part(on_devices, SIZE, (), totem=TOTEM),
                       part(large_blocks, SIZE + 4096, (), totem=TOTEM),
                       part(a_refill_stays_sparse, 1000 * MIB + 512, (), totem=TOTEM),
                       *[part(a_node_gets_what_it_missed, 4 << 30, totem=TOTEM),
                         part(a_refill_leaves_no_copy, SIZE, totem=TOTEM),
                         part(the_log_leaves_room, 600 * MIB, (), totem=TOTEM)] * args.full])


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A trim or a write of zeros is one record on every medium, and has one place among the other
requests, also where a node writes the zeros later. programs/bad_volume.c models the media."""

import os
import select
import signal
import socket
import time

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_equal, expect_safe
from media import MIB, Media, Model
from nbd_disk import NODES, connect, everywhere, part, several_writers

SIZE, GIB = 32 * MIB, 1 << 30
TOTEM = {"token": 3000, "token_coefficient": 0}


def fill(disk):
    disk.start(*NODES)
    client = connect(disk, 1)
    client.write(0, b"x" * SIZE)
    everywhere(disk, SIZE - 1, b"x")
    return client


def begin_slow_erase(disk, model, client, command=nbd.TRIM, flags=0):
    """Until the test lifts the limit, the erase needs half a minute."""
    model.set("mb_per_s", 1)
    client.send(command, 0, length=SIZE, flags=flags)
    reader = connect(disk, 2, b"readonly")
    vsrun.wait_for(lambda: reader.read(0, 1) == b"\0", 60, "the erase does not begin")


def succeed_a_hung_client(disk, model, command, flags):
    """The successor reads before it writes, as a file system does."""
    hung = fill(disk)
    begin_slow_erase(disk, model, hung, command, flags)
    successor = connect(disk, 2)
    successor.read(SIZE - MIB, MIB)
    successor.write(SIZE - 512, b"first")
    expect(not select.select([hung.socket], [], [], 0)[0], "it has waited for the erase")
    model.set("mb_per_s", None)
    expect_equal("the erase's error", hung.error(), 0)
    everywhere(disk, 0, bytes(SIZE - 512) + b"first".ljust(512, b"\0"))


def a_hung_trim_spares_its_successor(disk, args):
    succeed_a_hung_client(disk, Model(disk, args.build), nbd.TRIM, 0)


def hung_zeros_spare_their_successor(disk, args):
    """They keep their space, so Linux would not refuse them, but write them."""
    with Media(disk) as media:
        for node in NODES:
            media.device(node, 512, writes_zeros=False, discards=False)
        succeed_a_hung_client(disk, Model(disk, args.build, media.volumes), nbd.ZERO, nbd.NO_HOLE)


def the_successor_has_an_exclusive_disk(disk, args):
    """It reads while the trim is open, and writes when that has ended."""
    model = Model(disk, args.build)
    hung = fill(disk)
    begin_slow_erase(disk, model, hung)
    successor = connect(disk, 2)
    successor.read(SIZE - 512, 512)
    model.set("mb_per_s", None)
    expect_equal("the trim's error", hung.error(), 0)
    successor.write(0, b"taken")
    everywhere(disk, 0, b"taken".ljust(SIZE, b"\0"))


@several_writers
def a_second_erase_holds_up_nobody(disk, args):
    """The successor sends the trim again. A write in the range's last MiB ends before either."""
    model = Model(disk, args.build)
    hung = fill(disk)
    begin_slow_erase(disk, model, hung)
    successor, other = connect(disk, 2), connect(disk, 3)
    with open(disk.file(2, "volume"), "rb") as volume:
        vsrun.wait_for(lambda: os.pread(volume.fileno(), 1, 0) == b"\0", 60, "no zeros are written")
    other.write(SIZE - 512, b"early")
    successor.send(nbd.TRIM, 0, length=SIZE)
    vsrun.wait_for(lambda: other.read(SIZE - 512, 5) == bytes(5), 60, "the trim is not applied")
    other.write(SIZE - 512, b"later")
    expect(b"x" in disk.file(2, "volume").read_bytes(), "the write has waited for the zeros")
    model.set("mb_per_s", None)
    expect_equal("the trims' errors", (hung.error(), successor.error()), (0, 0))
    everywhere(disk, 0, bytes(SIZE - 512) + b"later".ljust(512, b"\0"))


def a_backup_holds_up_nobody(disk, args):
    """The medium can erase, but node 2 has to read the range first. A second backup begins while
    that goes on, and a write lands in the middle."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1)
    client = fill(disk)
    before, other = connect(disk, 2, b"snapshot"), connect(disk, 2)
    model.set("read_mb_per_s", 1, [2])
    client.request(nbd.TRIM, 512, length=SIZE - 1024)
    after = connect(disk, 2, b"snapshot")
    other.write(SIZE // 2, b"served")
    with open(disk.file(2, "volume"), "rb") as volume:
        expect(os.pread(volume.fileno(), 1, SIZE - 2 * MIB) == b"x", "it has waited for the trim")
    trimmed = (b"x" * 512).ljust(SIZE - 512, b"\0") + b"x" * 512
    before.expect(SIZE - 2 * MIB, b"x")
    after.expect(SIZE - 2 * MIB, b"\0")
    model.set("read_mb_per_s", None)
    content = trimmed[:SIZE // 2] + b"served" + trimmed[SIZE // 2 + 6:]
    vsrun.wait_for(lambda: disk.file(2, "volume").read_bytes() == content, 60, "no zeros")
    before.expect(0, b"x" * SIZE)
    after.expect(0, trimmed)


def space_in_use(disk, node):
    """After the deferred zeros. The node writes those of a MiB before it answers an erase in it."""
    client = connect(disk, node)
    for at in range(0, SIZE, MIB):
        client.request(nbd.ZERO, at, length=1, flags=nbd.NO_HOLE)
    return disk.file(node, "volume").stat().st_blocks * 512


def a_backup_keeps_no_reserved_space(disk, _args):
    """Reserved space looks like a hole, in which a backup has nothing to save. Through node 1, the
    reservation is still deferred on node 2 when the trim comes."""
    disk.start(*NODES)
    backup = connect(disk, 2, b"snapshot")
    for node in 2, 1:
        client = connect(disk, node)
        client.request(nbd.ZERO, 0, length=SIZE, flags=nbd.NO_HOLE)
        expect(disk.file(node, "volume").stat().st_blocks * 512 >= SIZE, "no space is reserved")
        client.request(nbd.TRIM, 0, length=SIZE)
        expect(space_in_use(disk, 2) < MIB, f"the trim through node {node} has freed no space")
    backup.expect(0, bytes(SIZE))


def a_reservation_outlasts_an_earlier_trim(disk, args):
    """The trim was deferred for a backup that has ended. An erase that is running still frees
    its range, which here is one MiB."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1)
    client = fill(disk)
    backup = connect(disk, 2, b"snapshot")
    model.set("erase_ms", 200, [2])
    client.request(nbd.TRIM, 0, length=SIZE)
    connect(disk, 2, b"readonly").expect(0, b"\0")
    backup.socket.shutdown(socket.SHUT_WR)
    expect_equal("what a closed connection reads", backup.socket.recv(1), b"")
    client.request(nbd.ZERO, 0, length=SIZE, flags=nbd.NO_HOLE)
    connect(disk, 2, b"readonly").expect(0, b"\0")
    model.set("erase_ms", 1, [2])
    expect(space_in_use(disk, 2) >= SIZE - 2 * MIB, "the trim has freed the reserved space")


def holes_cost_a_backup_no_erases(disk, args):
    """Each erase may be slow, and one that precedes the deferral would hold up the node."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1)
    disk.start(*NODES)
    client, content = connect(disk, 2), b"x".ljust(4 * MIB, b"\0") * 8
    for at in range(0, SIZE, 4 * MIB):
        client.write(at, b"x")
    backup = connect(disk, 2, b"snapshot")
    client.request(nbd.TRIM, 0, length=SIZE)
    expect_equal("erases for 8 pieces of data", (model.folder(2) / "erases").stat().st_size, 8)
    backup.expect(0, content)
    everywhere(disk, 0, bytes(SIZE))


@several_writers
def writes_pass_a_slow_save(disk, args):
    """Node 2 needs a second to save each MiB of the trim. The written block is saved already."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1)
    fill(disk)
    client, other, backup = connect(disk, 2), connect(disk, 2), connect(disk, 2, b"snapshot")
    other.write(0, b"y")
    model.set("read_mb_per_s", 1, [2])
    client.send(nbd.TRIM, MIB, length=SIZE - MIB)
    for _ in range(100):
        other.write(0, b"y")
    expect(disk.file(2, "volume").read_bytes().endswith(b"x"), "the writes have waited for it")
    model.set("read_mb_per_s", None)
    expect_equal("the trim's error", client.error(), 0)
    backup.expect(0, b"x" * SIZE)


def a_backup_skips_a_trimmed_bad_sector(disk, args):
    """The zeros that mend the sector are still deferred."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1, [1])
    client = fill(disk)
    model.set("zeros_mb_per_s", 1, [2])
    model.set("bad_sector", SIZE - 512, [2])
    client.request(nbd.TRIM, 0, length=SIZE)
    connect(disk, 2, b"snapshot").expect(SIZE - MIB, bytes(MIB))
    model.set("zeros_mb_per_s", None)


def a_stop_saves_nothing_for_a_backup(disk, args):
    """To save the whole range would take half a minute."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1)
    client = fill(disk)
    backup = connect(disk, 2, b"snapshot")
    model.set("read_mb_per_s", 1, [2])
    model.set("bad_sector", SIZE - 2 * MIB, [2])
    client.request(nbd.TRIM, 0, length=SIZE)
    connect(disk, 2, b"readonly").expect(0, b"\0")
    disk.servers[2].send_signal(signal.SIGTERM)
    expect_equal("nbdkit's status", disk.servers[2].wait(60), 0)
    expect("cannot read" not in disk.errors(2), "it has read up to the range's end")
    expect_safe(b"x" not in disk.file(2, "volume").read_bytes(), "the volume has erased data")
    backup.socket.close()


def erase_counts(disk, model, length, nodes):
    """Trims as mkfs.ext4 does, 2 GiB at a time; returns the erases of these nodes' media."""
    disk.start(*NODES)
    client = connect(disk, 1)
    client.write(length - 4 * MIB, b"x" * 4 * MIB)
    for at in range(0, length, 2 * GIB):
        client.request(nbd.TRIM, at, length=min(2 * GIB, length - at))
    everywhere(disk, length - 4 * MIB, bytes(4 * MIB))
    return [(model.folder(node) / "erases").stat().st_size for node in nodes]


def a_large_disk_is_trimmed(disk, args):
    model = Model(disk, args.build)
    model.set("erase_ms", 1)
    expect_equal("erases for 256 trims", erase_counts(disk, model, 512 * GIB, NODES), [256] * 3)


def each_erase_is_slow(disk, args):
    model = Model(disk, args.build)
    model.set("erase_ms", 25)
    expect_equal("erases for one trim", erase_counts(disk, model, 64 * MIB, NODES), [1] * 3)


def only_the_serving_node_writes_zeros(disk, args):
    model = Model(disk, args.build)
    model.set("erase_ms", 25, [2, 3])
    expect_equal("erases for one trim", erase_counts(disk, model, 64 * MIB, [2, 3]), [1] * 2)


def only_the_other_nodes_write_zeros(disk, args):
    """They serve meanwhile. A kill does not lose the zeros that they have deferred."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1, [1])
    client = fill(disk)
    model.set("mb_per_s", 1, [2, 3])
    client.request(nbd.TRIM, 0, length=SIZE)
    connect(disk, 2).write(SIZE // 2, b"served")
    time.sleep(2)  # for a checkpoint that would wrongly pass the trim
    disk.kill_servers(2, 3)
    for node in 2, 3:
        expect(b"x" in disk.file(node, "volume").read_bytes(), f"node {node} has waited for it")
    model.set("mb_per_s", None)
    disk.start(2, 3)
    content = bytes(SIZE // 2) + b"served".ljust(SIZE // 2, b"\0")
    vsrun.wait_for(lambda: all(disk.file(n, "volume").read_bytes() == content for n in NODES), 60,
                   "the zeros are not written unless a client asks for them")


def a_stop_leaves_a_whole_volume(disk, args):
    """It may be adopted without its log. Node 2 has a client when it stops, and node 3 has none."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1, [1])
    client = fill(disk)
    model.set("zeros_mb_per_s", 20, [2, 3])
    client.request(nbd.TRIM, 0, length=SIZE)
    readers = {node: connect(disk, node, b"readonly") for node in (2, 3)}
    for reader in readers.values():
        reader.expect(SIZE - 1, b"\0")
    readers[3].socket.close()
    for node in readers:
        disk.servers[node].send_signal(signal.SIGTERM)
    for node in readers:
        expect_equal("nbdkit's status", disk.servers[node].wait(60), 0)
        expect_safe(b"x" not in disk.file(node, "volume").read_bytes(),
                    f"the volume of node {node} has erased data")


def leave_free_space(disk, args, free):
    """Node 3 has so many bytes free, and needs half a minute to zero the disk."""
    os.mkdir(disk.dir(3))
    disk.cluster.run(3, ["mount", "-t", "tmpfs", "-o", "size=1G", "none", disk.dir(3)])
    model = Model(disk, args.build)
    model.set("erase_ms", 1, [1, 2])
    client = fill(disk)
    time.sleep(1)  # for the log's next segment
    fs = os.statvfs(disk.file(3, "volume"))
    size = (fs.f_blocks - fs.f_bavail) * fs.f_frsize + free
    disk.cluster.run(3, ["mount", "-o", f"remount,size={size}", disk.dir(3)])
    model.set("zeros_mb_per_s", 1, [3])
    return model, client


def little_space_holds_up_nobody(disk, args):
    """A few writes hardly make the log grow."""
    model, client = leave_free_space(disk, args, 60 * MIB)
    client.request(nbd.TRIM, MIB, length=SIZE - MIB)
    connect(disk, 3).write(0, b"served")
    expect(disk.file(3, "volume").read_bytes().endswith(b"x"), "it has waited for the zeros")
    model.set("zeros_mb_per_s", None)
    everywhere(disk, 0, b"served".ljust(MIB, b"x") + bytes(SIZE - MIB))


def write_beside_zeros(disk, args, length, count, free):
    """No checkpoint can trim the log of node 3 before it has written the zeros. The writes would
    fill its file system, and take less time than the zeros, so it has to fall behind."""
    model, client = leave_free_space(disk, args, free)
    client.request(nbd.TRIM, MIB, length=SIZE - MIB)
    for _ in range(count):
        client.write(0, b"y" * length)
        fs = os.statvfs(disk.file(3, "volume"))
        with open(disk.file(3, "volume"), "rb") as volume:
            if os.pread(volume.fileno(), 1, SIZE - 1) != b"x":
                break
        expect(fs.f_bavail * fs.f_frsize > 32 * MIB, "the log has taken the reserve")
    model.set("zeros_mb_per_s", None)
    everywhere(disk, 0, (b"y" * length).ljust(MIB, b"x") + bytes(SIZE - MIB))


def the_log_leaves_space_free(disk, args):
    write_beside_zeros(disk, args, MIB, 200, 110 * MIB)


def short_writes_leave_space_free(disk, args):
    """Each takes a whole block of the log."""
    write_beside_zeros(disk, args, 512, 8000, 46 * MIB)


def the_log_spares_a_backup(disk, args):
    """The writes that follow the trim would leave too little space to save its range. They go
    through node 3, which would otherwise fall behind and be refilled."""
    model, client = leave_free_space(disk, args, 400 * MIB)
    backup, writer = connect(disk, 3, b"snapshot"), connect(disk, 3)
    client.request(nbd.TRIM, MIB, length=SIZE - MIB)
    for _ in range(300):
        writer.write(0, b"y" * MIB)
    model.set("zeros_mb_per_s", None)
    everywhere(disk, 0, (b"y" * MIB).ljust(SIZE, b"\0"))
    backup.expect(0, b"x" * SIZE)


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [
        *(part(function, SIZE, (), totem=TOTEM) for function in (
            a_hung_trim_spares_its_successor, the_successor_has_an_exclusive_disk,
            a_second_erase_holds_up_nobody, only_the_other_nodes_write_zeros,
            a_stop_leaves_a_whole_volume, a_backup_holds_up_nobody, little_space_holds_up_nobody,
            a_backup_keeps_no_reserved_space, a_backup_skips_a_trimmed_bad_sector,
            a_stop_saves_nothing_for_a_backup, a_reservation_outlasts_an_earlier_trim,
            holes_cost_a_backup_no_erases, writes_pass_a_slow_save,
            *[hung_zeros_spare_their_successor, the_log_leaves_space_free,
              short_writes_leave_space_free, the_log_spares_a_backup] * args.full)),
        *(part(function, 512 * GIB, (), totem=TOTEM) for function in (
            a_large_disk_is_trimmed, each_erase_is_slow,
            *[only_the_serving_node_writes_zeros] * args.full))])


if __name__ == "__main__":
    main()

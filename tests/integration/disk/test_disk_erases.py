#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A trim or a write of zeros changes only the table, so no client, checkpoint or stop waits for a
medium or a backup. The space comes back later. programs/bad_volume.c models the media."""

import os
import shutil
import signal

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_equal
from media import MIB, Media, Model
from nbd_disk import NODES, connect, coronet, everywhere, expect_end, part
from volumes import Volumes

SIZE, GIB = 32 * MIB, 1 << 30
TOTEM = {"token": 3000, "token_coefficient": 0}


def fill(disk):
    disk.start(*NODES)
    client = connect(disk, 1)
    client.write(0, b"x" * SIZE)
    everywhere(disk, SIZE - 1, b"x")
    return client


def space(disk, node):
    return disk.file(node, "volume").stat().st_blocks * 512


def await_space(disk, nodes, least, most):
    vsrun.wait_for(lambda: all(least <= space(disk, node) <= most for node in nodes), 60,
                   lambda: f"the volumes take {[space(disk, node) for node in nodes]} bytes")


def write_until_checkpoints(disk, client, offset):
    """Writes until each node has taken two more checkpoints."""
    def has_both():
        client.write(offset, b"served")
        for node in NODES:
            seen[node].add(Volumes(disk).checkpoint(node))
        return all(len(indexes) > 2 for indexes in seen.values())

    seen = {node: set() for node in NODES}
    vsrun.wait_for(has_both, 20, "no checkpoints are taken")


def stop(disk, node):
    disk.servers[node].send_signal(signal.SIGTERM)
    expect_equal("nbdkit's status", disk.servers[node].wait(20), 0)
    disk.kill_servers(node)


def a_slow_erase_holds_up_nobody(disk, args):
    """The media would need a minute. Node 2 is stopped meanwhile, and node 3 killed."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1000)
    client = fill(disk)
    client.request(nbd.TRIM, 0, length=SIZE)
    write_until_checkpoints(disk, client, SIZE // 2)
    content = bytes(SIZE // 2) + b"served".ljust(SIZE // 2, b"\0")
    everywhere(disk, 0, content)
    stop(disk, 2)
    disk.kill_servers(3)
    expect(all(space(disk, node) > SIZE // 2 for node in NODES), "somebody has waited for it")
    model.set("erase_ms", 1)
    disk.start(2, 3)
    await_space(disk, NODES, 0, MIB)
    everywhere(disk, 0, content)


def a_write_outlasts_a_running_erase(disk, args):
    """The medium has been asked to erase its block, and does so a second later."""
    model = Model(disk, args.build)
    model.set("erase_ms", 1000)
    client, erases = fill(disk), model.folder(1) / "erases"
    client.request(nbd.TRIM, 0, length=MIB)
    vsrun.wait_for(erases.exists, 60, "the erase does not begin")
    client.write(0, b"y" * 4096)
    await_space(disk, NODES, 0, SIZE - MIB // 2)
    everywhere(disk, 0, (b"y" * 4096).ljust(MIB, b"\0"))
    Volumes(disk).expect_repairs()


def a_device_that_cannot_erase_is_not_written(disk, _args):
    with Media(disk) as media:
        for node in NODES:
            media.device(node, 512, writes_zeros=False, discards=False)
        client = fill(disk)
        media.sync()
        client.request(nbd.TRIM, 0, length=SIZE // 2)
        client.request(nbd.ZERO, SIZE // 2, length=SIZE // 2, flags=nbd.NO_HOLE)
        write_until_checkpoints(disk, client, 0)
        disk.kill_servers(*NODES)
        for node in NODES:
            expect(media.backings[node].read_bytes().endswith(b"x" * (SIZE - 4096)),
                   f"node {node} has written zeros")
        disk.start(*NODES)
        everywhere(disk, 0, b"served".ljust(SIZE, b"\0"))


def a_backup_holds_up_nobody(disk, args):
    """To save the range, node 2 would need half a minute, and more space than it may take. A
    second backup begins after the trim, and a write lands in the middle."""
    os.mkdir(disk.dir(2))
    disk.cluster.run(2, ["mount", "-t", "tmpfs", "-o", "size=1G", "none", disk.dir(2)])
    model = Model(disk, args.build)
    model.set("erase_ms", 1)
    client = fill(disk)
    fs = os.statvfs(disk.file(2, "volume"))
    size = (fs.f_blocks - fs.f_bavail) * fs.f_frsize + 150 * MIB
    disk.cluster.run(2, ["mount", "-o", f"remount,size={size}", disk.dir(2)])
    before = connect(disk, 2, b"snapshot")
    model.set("read_mb_per_s", 1, [2])
    client.request(nbd.TRIM, 512, length=SIZE - 1024)
    after, other = connect(disk, 2, b"snapshot"), connect(disk, 2)
    write_until_checkpoints(disk, other, SIZE // 2)
    await_space(disk, [1, 3], 0, MIB)
    model.set("read_mb_per_s", None)
    before.expect(0, b"x" * SIZE)
    after.expect(0, (b"x" * 512).ljust(SIZE - 512, b"\0") + b"x" * 512)
    before.socket.close()
    await_space(disk, [2], 0, SIZE // 4)
    after.socket.close()
    await_space(disk, [2], 0, MIB)


def a_backup_keeps_no_reserved_space(disk, _args):
    """Reserved space looks like a hole, in which a backup has nothing to save."""
    disk.start(*NODES)
    backup, client = connect(disk, 2, b"snapshot"), connect(disk, 1)
    client.request(nbd.ZERO, 0, length=SIZE, flags=nbd.NO_HOLE)
    await_space(disk, NODES, SIZE, 2 * SIZE)
    client.request(nbd.TRIM, 0, length=SIZE)
    await_space(disk, NODES, 0, MIB)
    backup.expect(0, bytes(SIZE))


def a_reservation_outlasts_an_earlier_trim(disk, args):
    """The medium is still freeing the trim's space."""
    model = Model(disk, args.build)
    model.set("erase_ms", 200)
    client = fill(disk)
    client.request(nbd.TRIM, 0, length=SIZE)
    await_space(disk, NODES, 0, SIZE - MIB)
    client.request(nbd.ZERO, 0, length=SIZE, flags=nbd.NO_HOLE)
    model.set("erase_ms", 1)
    vsrun.wait_for(lambda: not any(b"x" in disk.file(n, "volume").read_bytes() for n in NODES), 60,
                   "a volume keeps its data")
    await_space(disk, NODES, SIZE, 2 * SIZE)


def adoption_asks_about_trimmed_data(disk, args):
    """The medium cannot erase. So the node's own volume equals a backup from before the trim."""
    def adopt():
        stop(disk, 1)
        shutil.rmtree(disk.file(1, "replica"))
        disk.file(1, "index").unlink()
        coronet(disk, "replica", "create", "disk", f"{disk.dir(1)}/replica")
        disk.start(1)
        expect_end(disk, 1, "create the file `keep-trims`")

    Model(disk, args.build)
    fill(disk).request(nbd.TRIM, MIB, length=MIB)
    disk.kill_servers(2, 3)
    adopt()
    disk.file(1, "keep-trims").touch()
    disk.start(1)
    everywhere(disk, 0, (b"x" * MIB + bytes(MIB)).ljust(SIZE, b"x"))
    adopt()
    disk.file(1, "table").unlink()
    disk.start(1)
    everywhere(disk, 0, b"x" * SIZE)


def crash_and_adopt(disk, args, meddle):
    """Node 1 dies right after its last writes, and loses its log. Its medium cannot erase.
    Returns the content that was acknowledged."""
    def change(offset, length, byte):
        content[offset:offset + length] = byte * length
        if byte == b"\0":
            client.request(nbd.TRIM, offset, length=length)
        else:
            client.write(offset, byte * length)

    Model(disk, args.build)
    client, content = fill(disk), bytearray(b"x" * SIZE)
    change(2 * MIB, MIB, b"\0")
    write_until_checkpoints(disk, client, 0)
    for step in ((0, 512, b"a"), (4096, 512, b"b"), (MIB, 12288, b"\0"), (MIB + 512, 512, b"c"),
                 (4096, 4096, b"x"), (MIB + 4096, 4096, b"d"), (2 * MIB, 4096, b"e")):
        change(*step)
    disk.kill_servers(*NODES)
    shutil.rmtree(disk.file(1, "replica"))
    meddle()
    volume = disk.file(1, "volume").read_bytes()
    disk.file(1, "index").unlink()
    coronet(disk, "replica", "create", "disk", f"{disk.dir(1)}/replica")
    if disk.file(1, "table").exists():
        disk.start(1)
        expect_end(disk, 1, "create the file `keep-trims`")
        expect(disk.file(1, "volume").read_bytes() == volume, "a refused volume is changed")
        disk.file(1, "keep-trims").touch()
    disk.start(1)
    return content


def adoption_after_a_crash_has_every_write(disk, args):
    content = crash_and_adopt(disk, args, lambda: None)
    everywhere(disk, 0, content)


def a_start_without_a_log_keeps_the_last_writes(disk, args):
    """The unit restarts the node before anybody adopts its volume."""
    def restart():
        disk.start(1)
        stop(disk, 1)
        shutil.rmtree(disk.file(1, "replica"))

    content = crash_and_adopt(disk, args, restart)
    everywhere(disk, 0, content)


def adoption_ignores_torn_changes(disk, args):
    """The files lack their last three changes, one of which has replaced a held block."""
    def tear():
        for file in disk.file(1, "table").parent.glob("recent.*"):
            os.truncate(file, max(file.stat().st_size - 96, 0))

    crash_and_adopt(disk, args, tear)
    everywhere(disk, 4096, b"x" * 4096)


def a_backup_gets_no_writes_of_the_crashed_node(disk, args):
    def put_back():
        disk.file(1, "volume").write_bytes(b"x" * SIZE)
        disk.file(1, "table").unlink()

    crash_and_adopt(disk, args, put_back)
    everywhere(disk, 0, b"x" * SIZE)


def a_start_without_an_index_changes_no_backup(disk, _args):
    """The unit restarts the node while the user is halfway through the adoption."""
    fill(disk)
    Volumes(disk).trim_logs()
    client = connect(disk, 1)
    for block in range(20):
        client.write(2 * MIB + block * 4096, b"a" * 512)
    disk.kill_servers(*NODES)
    disk.file(1, "volume").write_bytes(b"y" * SIZE)
    disk.file(1, "index").unlink()
    disk.start(1)
    stop(disk, 1)
    expect(disk.file(1, "volume").read_bytes() == b"y" * SIZE, "the backup is changed")


def a_killed_start_keeps_the_last_writes(disk, args):
    """It lacks `index`, and is killed while it reads its volume."""
    model = Model(disk, args.build)
    fill(disk)
    Volumes(disk).trim_logs()
    client = connect(disk, 1)
    for block in range(20):
        client.write(2 * MIB + block * 4096, b"a" * 512)
    disk.kill_servers(*NODES)
    disk.file(1, "index").unlink()
    model.set("read_mb_per_s", 1, [1])
    disk.launch(1)
    vsrun.wait_for(lambda: "serves when that is done" in disk.errors(1), 60, "it reads nothing")
    disk.kill_servers(1)
    model.set("read_mb_per_s", None)
    shutil.rmtree(disk.file(1, "replica"))
    disk.file(1, "index").unlink()
    coronet(disk, "replica", "create", "disk", f"{disk.dir(1)}/replica")
    disk.file(1, "keep-trims").touch()
    disk.start(1)
    everywhere(disk, 2 * MIB, (b"a" * 512 + b"x" * 3584) * 20)


def a_refill_frees_a_file_that_cannot_erase(disk, args):
    """Otherwise the old data would take the snapshot's space, and outlast its destruction."""
    Model(disk, args.build)
    client, volumes = fill(disk), Volumes(disk)
    disk.kill_servers(3)
    client.write(0, bytes(SIZE))
    volumes.trim_logs(max(volumes.segments(3)) + 1)
    disk.start(3)
    everywhere(disk, 16 * MIB, bytes(16 * MIB))
    await_space(disk, (3,), 0, SIZE // 2)


def a_lost_index_needs_no_answer(disk, args):
    """The other nodes fill the volume again."""
    Model(disk, args.build)
    fill(disk)
    Volumes(disk).trim_logs()
    client = connect(disk, 1)
    client.request(nbd.TRIM, 0, length=2 * MIB)
    write_until_checkpoints(disk, client, 4 * MIB)
    client.write(5 * MIB, b"y" * 4096)
    everywhere(disk, 5 * MIB, b"y")
    disk.kill_servers(3)
    disk.file(3, "index").unlink()
    disk.start(3)
    everywhere(disk, 0, bytes(2 * MIB) + b"x")


def freeing_spares_the_stored_table(disk, _args):
    """Two trims fill a page of the table, and a start replays only the second. Putting `index` back
    stands for a crash just before it is written."""
    def next_index():
        old = disk.file(1, "index").read_bytes()
        vsrun.wait_for(lambda: disk.file(1, "index").read_bytes() != old, 20, "no checkpoint")
        return disk.file(1, "index").read_bytes()

    disk.start()
    os.mkdir(disk.dir(1))
    coronet(disk, "replica", "create", "disk", f"{disk.dir(1)}/replica")
    disk.start(1)
    client = connect(disk, 1)
    client.write(8 * MIB, b"x" * 4096)
    backup = connect(disk, 1, b"snapshot")  # delays the freeing
    client.write(8 * MIB, b"y" * 4096)
    next_index()
    client.write(MIB, b"x" * MIB)
    client.request(nbd.TRIM, 0, length=MIB)
    index = next_index()
    client.request(nbd.TRIM, MIB, length=MIB)
    backup.socket.close()
    await_space(disk, [1], 0, 8192)
    client.write(MIB, b"z" * 4096)
    next_index()
    disk.kill_servers(1)
    disk.file(1, "index").write_bytes(index)
    disk.start(1)
    everywhere(disk, 0, bytes(MIB) + b"z")


def a_large_disk_is_trimmed(disk, args):
    """As by mkfs.ext4, 2 GiB at a time, on media that cannot erase. The check skips all that."""
    Model(disk, args.build)
    disk.start(*NODES)
    client = connect(disk, 1)
    for at in range(0, disk.size, 64 * GIB):
        client.write(at, b"x" * MIB)
    for at in range(0, disk.size - 64 * GIB, 2 * GIB):
        client.request(nbd.TRIM, at, length=2 * GIB)
    everywhere(disk, 0, bytes(MIB))
    done = coronet(disk, "replica", "check", "--timeout=60", "disk")
    expect(done.returncode == 0 and " 2 parts" in done.stdout, done.stdout)


def main():
    vsrun.parts(vsrun.arguments(__doc__), [
        *(part(function, SIZE, (), totem=TOTEM) for function in (
            a_slow_erase_holds_up_nobody, a_write_outlasts_a_running_erase,
            a_device_that_cannot_erase_is_not_written, a_backup_holds_up_nobody,
            a_backup_keeps_no_reserved_space, a_reservation_outlasts_an_earlier_trim,
            adoption_asks_about_trimmed_data, a_lost_index_needs_no_answer,
            adoption_after_a_crash_has_every_write, a_start_without_a_log_keeps_the_last_writes,
            adoption_ignores_torn_changes, a_backup_gets_no_writes_of_the_crashed_node,
            a_start_without_an_index_changes_no_backup, a_refill_frees_a_file_that_cannot_erase,
            a_killed_start_keeps_the_last_writes, freeing_spares_the_stored_table)),
        part(a_large_disk_is_trimmed, 4096 * GIB, (), totem=TOTEM)])


if __name__ == "__main__":
    main()

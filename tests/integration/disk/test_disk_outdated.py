#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A volume of the replicated disk is put back from an old copy, while the rest of its directory
stays. Its node must never serve the old data, and no crash may look like that."""

import concurrent.futures
import contextlib
import fcntl
import os
import pathlib
import random
import select
import shutil
import signal
import struct
import subprocess
import time

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_equal, expect_safe
from ledger import EXT4_IOC_SHUTDOWN, LOOP_MAJOR, NOLOGFLUSH
from nbd_disk import NODES, connect, everywhere, part
from volumes import MIB, Volumes

SIZE = 8 * MIB
TOTEM = {"token": 3000, "token_coefficient": 0}


def old_copies(volumes, *nodes):
    """Starts the disk. Returns copies of these nodes' volumes, which then miss a write."""
    volumes.disk.start(*NODES)
    volumes.write(3, 0, 4 * MIB)
    volumes.verify()
    copies = volumes.copy(*nodes)
    volumes.write(3, MIB, 2 * MIB)
    return copies


def the_only_sound_volume_is_kept(disk, _args):
    """Node 1 has a file, and node 2 a device. Their logs have only the later writes. If they
    served while node 3 is down, it would come to need their snapshot. Node 2's table is old too."""
    with Volumes(disk, [2]) as volumes:
        copies, table = old_copies(volumes, 1, 2), disk.file(2, "table").read_bytes()
        volumes.trim_logs()
        volumes.stop(*NODES)
        volumes.put_back(copies)
        disk.file(2, "table").write_bytes(table)
        disk.start(1, 2)
        disk.kill_servers(1, 2)  # the log has mended the block that has given them away
        disk.start(1, 2)
        client = connect(disk, 1, b"readonly")
        client.send(nbd.READ, length=1)
        expect_safe(not select.select([client.socket], [], [], 3)[0], "old volumes serve")
        disk.start(3)
        expect_equal("the read's error", client.error(), 0)
        volumes.verify()
        volumes.expect_repairs(1, 2)
        expect("still outdated" in disk.errors(2), "node 2 has not noticed its old table")


def one_damaged_block_is_no_old_volume(disk, _args):
    """It is the last that was written, and the log has only a part of it. A refill could erase the
    last sound copies of other blocks, and a single node would wait for ever."""
    with Volumes(disk) as volumes:
        disk.start(*NODES)
        volumes.write(1, 2 * MIB, 512)
        volumes.stop(1)
        with volumes.paths[1].open("r+b") as f:
            os.pwrite(f.fileno(), b"damage", 2 * MIB + 2000)
        disk.start(1)
        volumes.verify()
        expect("still outdated" not in disk.errors(1), "the node is filled again")


def they_are_repaired_without_a_read(disk, _args):
    """Node 1's table is put back with its volume."""
    with Volumes(disk, [2]) as volumes:
        disk.start(*NODES)
        volumes.write(3, 0, 4 * MIB)
        volumes.stop(1)
        copies, table = volumes.copy(1, 2), disk.file(1, "table").read_bytes()
        disk.start(1)
        volumes.write(3, MIB, 6 * MIB)
        volumes.stop(1, 2)
        volumes.put_back(copies)
        disk.file(1, "table").write_bytes(table)
        disk.start(1, 2)
        volumes.await_content(1, 2)


def later_writes_do_not_hide_it(disk, _args):
    """While node 1 is away, a client overwrites parts of the blocks that its copy lacks."""
    with Volumes(disk) as volumes:
        disk.start(*NODES)
        volumes.verify()
        copies = volumes.copy(1)
        volumes.write(2, 0, 65536)
        volumes.stop(1)
        volumes.put_back(copies)
        volumes.write(2, 0, 4608)
        volumes.write(2, 61000, 4096)
        disk.start(1)
        volumes.verify()
        volumes.expect_repairs(1)


def another_disks_image(disk, _args):
    """It has data where the log has never written."""
    with Volumes(disk) as volumes:
        old_copies(volumes)
        volumes.stop(1)
        volumes.put_back({1: os.urandom(SIZE)})
        disk.start(1)
        volumes.verify()


def a_device_from_before_the_disk_grew(disk, _args):
    with Volumes(disk, [2]) as volumes:
        disk.start(*NODES)
        volumes.write(3, 0, MIB)
        volumes.stop(2)
        copies = volumes.copy(2)
        disk.parameters[2] += [f"size={2 * SIZE}", "grow=true"]
        disk.start(2)
        vsrun.wait_for(lambda: all(connect(disk, n).size == 2 * SIZE for n in (1, 3)), 60,
                       "the disk does not grow")
        volumes.content += bytes(SIZE)
        volumes.write(3, SIZE, MIB)
        volumes.stop(2)
        volumes.put_back(copies)
        disk.parameters[2].remove("grow=true")
        disk.start(2)
        volumes.verify()
        volumes.expect_repairs(2)


def expect_refusal(disk, node):
    server = disk.cluster.popen(node, disk.command(node), disk.cluster.nodes[node].kind.load_env(),
                                stderr=subprocess.PIPE, text=True)
    expect_safe("is not this node's volume" in server.communicate(timeout=30)[1],
                "the device is not refused")


def a_device_from_before_its_log_was_lost(disk, _args):
    """The node cannot know whether it has been filled from the same history."""
    with Volumes(disk, [2]) as volumes:
        copies = old_copies(volumes, 2)
        volumes.stop(2)
        shutil.rmtree(disk.file(2, "replica"))
        disk.start(2)
        volumes.verify()
        volumes.stop(2)
        volumes.put_back(copies)
        expect_refusal(disk, 2)


def a_device_from_before_its_adoption(disk, args):
    with Volumes(disk, [1]) as volumes:
        disk.start(*NODES)
        volumes.write(1, 0, 4096, times=200)
        volumes.stop(*NODES)
        copies = volumes.copy(1)
        shutil.rmtree(disk.file(1, "replica"))
        disk.file(1, "index").unlink()
        disk.cluster.run(1, [f"{args.build}/apps/coronet/coronet", "replica", "create", "disk",
                             f"{disk.dir(1)}/replica"])
        disk.start(1)
        volumes.write(1, 0, 4096)
        volumes.stop(1)
        volumes.put_back(copies)
        expect_refusal(disk, 1)


def three_old_volumes_lose_nothing(disk, _args):
    """The logs do not help, so all wait until one node has its current volume again."""
    with Volumes(disk, [2]) as volumes:
        copies = old_copies(volumes, *NODES)
        volumes.trim_logs()
        volumes.stop(*NODES)
        current = volumes.copy(1)
        volumes.put_back(copies)
        disk.start(*NODES)
        expect(all("adopt the best" in disk.errors(node) for node in NODES), "no remedy is logged")
        disk.kill_servers(1)
        volumes.put_back(current)
        disk.start(1)
        volumes.verify()


def leave_node_3_behind(volumes):
    """Node 3 stops, and needs a snapshot. Returns a copy of node 1's volume from before."""
    copies = old_copies(volumes, 1)
    volumes.stop(3)
    volumes.trim_logs(max(volumes.segments(3)) + 1)
    return copies


def die_ahead_of_the_checkpoint(volumes):
    """Nodes 1 and 2 die when a block of node 1 has just been overwritten. The write is the last
    in its log, so nothing there tells that it was committed."""
    disk = volumes.disk
    volumes.write(1, 4 * MIB, 4096)
    volumes.stop(1)
    disk.start(1)
    volumes.verify()
    stored = disk.file(1, "index").read_bytes()
    volumes.write(1, 4 * MIB, 4096)
    disk.kill_servers(1, 2)
    disk.file(1, "index").write_bytes(stored)  # in case a checkpoint came between


def a_volume_that_is_ahead_fills_a_peer(disk, _args):
    """No commit can come before node 3 has node 1's snapshot."""
    with Volumes(disk) as volumes:
        leave_node_3_behind(volumes)
        die_ahead_of_the_checkpoint(volumes)
        disk.start(1, 3)
        volumes.verify()
        volumes.expect_repairs()


def an_old_volume_gives_no_peer_its_bytes(disk, _args):
    """The same, but node 1's volume is put back. Node 3 keeps the blocks that have not changed
    since it stopped. Reads of the others wait for node 2."""
    with Volumes(disk) as volumes:
        copies = leave_node_3_behind(volumes)
        die_ahead_of_the_checkpoint(volumes)
        volumes.put_back(copies)
        disk.start(1, 3)
        client = connect(disk, 3)
        client.expect(2 * MIB, volumes.content[2 * MIB:2 * MIB + 4096])
        client.send(nbd.READ, length=4096)
        vsrun.wait_for(lambda: "wait for a sound copy" in disk.errors(3), 60, "no cause is logged")
        expect_safe(not select.select([client.socket], [], [], 1)[0], "the read is answered")
        disk.start(2)
        expect_equal("the read's error", client.error(), 0)
        volumes.verify()


def write_until_lost(client, seed):
    """Keeps changing a few blocks, so that the volumes are ahead of their tables."""
    rng = random.Random(seed)
    with contextlib.suppress(ConnectionError):
        while True:
            offset, length = rng.randrange(MIB // 4), rng.choice((1, 512, 4096, 20000))
            if rng.random() < 0.1:
                client.request(rng.choice((nbd.TRIM, nbd.ZERO)), offset, length=length)
            else:
                client.write(offset, rng.randbytes(length))
            time.sleep(0.001)


def crashes(volumes, args, crash, rounds):
    """All nodes crash under load: by turns after a new checkpoint, and soon after their start."""
    disk, rng = volumes.disk, random.Random(args.seed)
    disk.start(*NODES)
    for turn in range(rounds):
        client = connect(disk, NODES[turn % 3])
        client.write(MIB, b"%8d" % turn)
        before = volumes.checkpoint(1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            job = pool.submit(write_until_lost, client, rng.random())
            try:
                if turn % 2 == 0:
                    vsrun.wait_for(lambda b=before: volumes.checkpoint(1) != b, 60, "no checkpoint")
                time.sleep(rng.uniform(0, 1.1 if args.full else 0.2))
            finally:
                crash()
        job.result()
        disk.start(*NODES)
        everywhere(disk, MIB, b"%8d" % turn)
        volumes.expect_repairs()
    disk.cluster.run(1, [f"{args.build}/apps/coronet/coronet", "replica", "check", "--timeout=60",
                         "disk"])
    return f"{rounds} times"


def kills_raise_no_alarm(disk, args):
    with Volumes(disk, [2]) as volumes:
        return crashes(volumes, args, lambda: disk.kill_servers(*NODES), 20 if args.full else 2)


def power_failures_raise_no_alarm(disk, args):
    """Each directory is an ext4 of its own. Node 2's device loses its page cache."""
    def mount(node):
        disk.cluster.run(node, ["mount", "-o", "loop,commit=600", "/dev/shm/disk", disk.dir(node)])

    def is_stopped(server):
        states = pathlib.Path(f"/proc/{server.pid}/task").glob("*/stat")
        return all(file.read_text().rsplit(") ", 1)[1][0] == "T" for file in states)

    def cut_power():
        for server in disk.servers.values():
            server.send_signal(signal.SIGSTOP)
        vsrun.wait_for(lambda: all(map(is_stopped, disk.servers.values())), 60, "nbdkit goes on")
        durable = volumes.backing(2).read_bytes()
        for node in NODES:
            fd = os.open(disk.file(node, "."), os.O_RDONLY)
            expect(os.major(os.fstat(fd).st_dev) == LOOP_MAJOR, "it is not the test's file system")
            fcntl.ioctl(fd, EXT4_IOC_SHUTDOWN, struct.pack("=I", NOLOGFLUSH))
            os.close(fd)
        disk.kill_servers(*NODES)
        volumes.put_back({2: durable})
        for node in NODES:
            disk.cluster.run(node, ["umount", disk.dir(node)])
            mount(node)

    with Volumes(disk, [2]) as volumes:
        for node in NODES:
            os.mkdir(disk.dir(node))
            disk.cluster.run(node, ["mkfs.ext4", "-q", "-b4096", "-m0", "/dev/shm/disk", "1G"])
            mount(node)
        return crashes(volumes, args, cut_power, 20 if args.full else 1)


def main():
    args = vsrun.arguments(__doc__)
    short = [the_only_sound_volume_is_kept, they_are_repaired_without_a_read,
             later_writes_do_not_hide_it, kills_raise_no_alarm, power_failures_raise_no_alarm,
             a_volume_that_is_ahead_fills_a_peer, one_damaged_block_is_no_old_volume]
    long = [another_disks_image, a_device_from_before_the_disk_grew,
            a_device_from_before_its_adoption, a_device_from_before_its_log_was_lost,
            three_old_volumes_lose_nothing, an_old_volume_gives_no_peer_its_bytes]
    vsrun.parts(args, [part(function, SIZE, (), totem=TOTEM)
                       for function in short + long * args.full])


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A damaged block of the replicated disk is never served or copied. It is repaired from another
node, and `coronet diagnose` and the metrics tell. tests/sim/volume has the random cases."""

import errno
import os
import shutil
import signal
import subprocess
import time

import harness  # noqa: F401
import nbd_client as nbd
import served
import vsrun
from checks import expect, expect_equal
from nbd_disk import NODES, connect, coronet, part
from volumes import MIB, Volumes

SIZE, PLACE = 8 * MIB, 5 * MIB + 8192
TOTEM = {"token": 3000, "token_coefficient": 0}


def filled(disk):
    volumes = Volumes(disk)
    volumes.write(1, 0, SIZE)
    volumes.verify()
    return volumes


def damage(disk, *nodes):
    for node in nodes:
        with disk.file(node, "volume").open("r+b") as f:
            os.pwrite(f.fileno(), b"damaged on %d" % node, PLACE + 1000)


def await_finding(disk, text, is_there=True):
    vsrun.wait_for(lambda: (text in coronet(disk, "diagnose", "--json").stdout) == is_there, 30,
                   lambda: f"{text!r}: {coronet(disk, 'diagnose').stdout}")


def await_metric(disk, args, name, value):
    """Of node 1."""
    with served.Server(args.build, disk.cluster.nodes[1].run_dir) as server:
        server.wait_metrics({
            f'coronet_replica_{name}{{group="disk",node="1",pid="{disk.servers[1].pid}"}}': value})


def a_refill_copies_no_damage(disk, _args):
    """One byte of node 1 changes, and then the disk of node 3 is replaced."""
    volumes = filled(disk)
    volumes.trim_logs()
    volumes.stop(3)
    shutil.rmtree(disk.dir(3))
    damage(disk, 1)
    disk.start(3)
    volumes.verify()
    volumes.await_content(*NODES)
    expect_equal("the check", coronet(disk, "replica", "check", "disk").returncode, 0)


def a_refill_keeps_the_only_sound_copy(disk, _args):
    """Node 3 has it, and misses a trim and so many writes that it needs a snapshot. Node 1 has no
    majority before that, so it cannot repair the block first."""
    volumes = filled(disk)
    volumes.stop(3)
    connect(disk, 1).request(nbd.TRIM, 2 * MIB, length=MIB)
    volumes.content[2 * MIB:3 * MIB] = bytes(MIB)
    volumes.trim_logs(max(volumes.segments(3)) + 1)
    volumes.stop(1, 2)
    damage(disk, 1, 2)
    disk.start(1, 3)
    connect(disk, 3, b"readonly").expect(0, volumes.content[:PLACE])
    disk.start(2)
    volumes.verify()
    volumes.await_content(*NODES)


def a_read_waits_for_the_only_sound_copy(disk, args):
    volumes = filled(disk)
    volumes.stop(3)
    damage(disk, 1, 2)
    client = connect(disk, 1)
    client.send(nbd.READ, PLACE, length=1)
    await_finding(disk, f"at byte {PLACE}, which waits for a sound copy")
    disk.start(3)
    expect_equal("the read's error", client.error(), 0)
    volumes.verify()
    await_metric(disk, args, "repaired_blocks_total", 1)
    await_finding(disk, "on node 1 has repaired damaged blocks: 1.")
    await_finding(disk, "has a damaged block", False)


def a_lost_block_is_named(disk, args):
    """A write of a part of it does not mend it. The nodes serve on."""
    volumes = filled(disk)
    volumes.stop(*NODES)
    damage(disk, *NODES)
    disk.start(*NODES)
    client = connect(disk, 1)
    client.request(nbd.READ, PLACE - 4096, errno.EIO, length=8192)
    client.write(PLACE, b"a part")
    client.request(nbd.READ, PLACE, errno.EIO, length=512)
    client.expect(0, volumes.content[:PLACE])
    await_finding(disk, f"at byte {PLACE}, and no replica has a sound copy")
    await_metric(disk, args, "lost_block_offset_bytes", PLACE)
    volumes.write(1, PLACE, 4096)
    volumes.verify()
    await_finding(disk, "has a damaged block", False)


def the_pass_finds_what_nobody_reads(disk, _args):
    volumes = filled(disk)
    damage(disk, 2)
    volumes.await_content(2)
    volumes.expect_repairs(2)


def a_busy_block_is_repaired(disk, _args):
    """Sectors of the damaged block are written all the time, so no node has its old bytes."""
    volumes = filled(disk)
    volumes.stop(2)
    damage(disk, 2)
    volumes.write(1, PLACE, 512)
    disk.start(2)
    client, until = connect(disk, 1), time.monotonic() + 60
    while "is repaired" not in disk.errors(2):
        expect(time.monotonic() < until, "it is not repaired while it is written")
        for at in range(PLACE, PLACE + 1024, 8):
            volumes.content[at:at + 8] = os.urandom(8)
            client.write(at, volumes.content[at:at + 8])
    volumes.verify()


def a_lost_table_is_repaired(disk, _args):
    volumes = filled(disk)
    volumes.stop(2)
    disk.file(2, "table").unlink()
    volumes.write(1, MIB + 512, 10000)
    disk.start(2)
    volumes.verify()
    volumes.expect_repairs(2)


def a_hung_node_delays_no_repair(disk, _args):
    """The read needs 64 rounds, and only the first may wait its 2 s for node 3."""
    volumes = filled(disk)
    disk.servers[3].send_signal(signal.SIGSTOP)
    try:
        client = connect(disk, 1, b"readonly")
        client.socket.settimeout(25)
        volumes.put_back({1: b"?" * SIZE})
        client.expect(0, volumes.content)
    finally:
        disk.servers[3].send_signal(signal.SIGCONT)


def the_logs_repair_three_old_volumes(disk, _args):
    volumes = Volumes(disk)
    volumes.write(1, 0, MIB)
    volumes.stop(*NODES)
    copies = volumes.copy(*NODES)
    disk.start(*NODES)
    for offset, length in (100, 200), (4000, 9000), (200, 300), (MIB - 8192, 16384):
        volumes.write(1, offset, length)
    volumes.stop(*NODES)
    volumes.put_back(copies)
    disk.start(*NODES)
    volumes.verify()


def the_pass_evicts_nothing(disk, _args):
    """It repairs the last block, so it has read all before."""
    volumes = filled(disk)
    volumes.await_checkpoints(1)
    with disk.file(1, "volume").open("r+b") as f:
        os.pwrite(f.fileno(), b"damaged", SIZE - 100)
        os.fsync(f.fileno())
        f.read()
        disk.kill_servers(3)
        disk.start(3)
        vsrun.wait_for(lambda: "is repaired" in disk.errors(1), 60, "no pass has run")
    cached = subprocess.check_output(["fincore", "-bno", "RES", disk.file(1, "volume")])
    expect(int(cached) > SIZE // 2, f"only {int(cached)} bytes are still cached")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [part(function, SIZE, totem=TOTEM) for function in (
        a_refill_copies_no_damage, a_read_waits_for_the_only_sound_copy, a_lost_block_is_named,
        the_pass_finds_what_nobody_reads, a_busy_block_is_repaired, a_lost_table_is_repaired,
        a_hung_node_delays_no_repair, the_logs_repair_three_old_volumes, the_pass_evicts_nothing,
        a_refill_keeps_the_only_sound_copy)])

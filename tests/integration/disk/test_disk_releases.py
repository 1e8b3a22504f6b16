#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The replicated disk passes from the last release's plugin to today's, node by node.
test_disk_stored.py has what earlier ones have stored."""

import errno
import os
import re
import shutil
import subprocess
import time

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_equal, expect_safe
from media import Model
from nbd_disk import NODES, connect, coronet, everywhere, expect_end, part, released_plugin
from volumes import MIB, Volumes

SIZE = 8 * MIB
TOTEM = {"token": 3000, "token_coefficient": 0}


def start_old(disk, args):
    disk.plugins = dict.fromkeys(NODES, released_plugin(disk, args))
    disk.start(*NODES)
    return disk.plugins[1]


def upgrade(disk, *nodes):
    for node in nodes:
        if node in disk.servers:
            disk.kill_servers(node)
        del disk.plugins[node]
        disk.start(node)


def it_refuses_a_table(disk, args):
    """It would ignore it. Once its directory is emptied, today's nodes fill it."""
    with Volumes(disk, [2]) as volumes:
        old = start_old(disk, args)
        volumes.write(3, 512, MIB)
        volumes.stop(1, 2)
        upgrade(disk, *NODES)
        volumes.trim_logs()
        volumes.stop(1, 2)
        before = volumes.copy(1, 2), [disk.file(node, "index").read_bytes() for node in (1, 2)]
        for node in 1, 2:
            disk.plugins[node] = old
            disk.start(node)
            expect_end(disk, node, "the volume has another size")
        expect_safe(before == (volumes.copy(1, 2), [disk.file(node, "index").read_bytes()
                                                    for node in (1, 2)]), "it has changed them")
        upgrade(disk, 2)
        shutil.rmtree(disk.dir(1))
        disk.start(1)
        volumes.verify()
        expect_equal("the check", coronet(disk, "replica", "check", "disk").returncode, 0)


def upgraded_under_fio(disk, args):
    """Its blocks have 1 KiB to 64 KiB, and it goes through a node that is not being upgraded."""
    def fio(node, seed, *options):
        return subprocess.Popen(
            ["fio", "--name=disk", "--ioengine=nbd", f"--uri={disk.uri(node)}", "--rw=randwrite",
             "--bsrange=1k-64k", "--iodepth=8", "--verify=crc32c", "--verify_fatal=1", "--minimal",
             "--verify_state_save=0", f"--randseed={seed}", *options], stdout=subprocess.PIPE)

    def succeeds(job):
        out = job.communicate(timeout=120)[0]
        expect_safe(job.returncode == 0, f"fio: {out[-600:]}")

    start_old(disk, args)
    for node in NODES:
        job = fio(node % 3 + 1, node, "--rate=,2m")
        time.sleep(1.5)
        upgrade(disk, node)
        expect(job.poll() is None, "fio has ended before the upgrade")
        succeeds(job)
        succeeds(fio(node, node, "--verify_only"))
        expect_equal("the check", coronet(disk, "replica", "check", "disk").returncode, 0)
    Volumes(disk).expect_repairs()


def a_migrating_node_is_a_voter(disk, args):
    """Its medium needs a minute, and node 2 dies meanwhile. After a kill the migration goes on."""
    def places():
        return [int(mib) for mib in re.findall(r"at MiB (\d+) of", disk.errors(1))]

    with Volumes(disk) as volumes:
        model = slowly_upgraded(disk, args, volumes, 1)
        disk.kill_servers(2)
        volumes.write(3, disk.size - 1000, 500)
        connect(disk, 1).expect(disk.size - 8192, volumes.content[-8192:])
        expect(places() in ([], [0]), f"it has served only at MiB {places()}")
        vsrun.wait_for(lambda: len(disk.file(1, "table").read_bytes().replace(b"\0", b"")) > 16384,
                       60, "nothing is hashed")
        volumes.await_checkpoints(1)
        disk.kill_servers(1)
        model.set("read_mb_per_s", None)
        n_before = len(places())
        disk.start(1)
        volumes.verify()
        vsrun.wait_for(lambda: len(places()) > n_before, 60, "the migration does not go on")
        expect(places()[n_before] > 0, "it has begun again")
        volumes.expect_repairs()


def slowly_upgraded(disk, args, volumes, *nodes):
    """The nodes' migrations would take a minute. Returns the model of their media."""
    model = Model(disk, args.build)
    start_old(disk, args)
    for at in range(0, disk.size, SIZE):
        volumes.write(3, at, SIZE)
    volumes.stop(*nodes)
    model.set("read_mb_per_s", 1, nodes)
    upgrade(disk, *nodes)
    return model


def a_passing_read_error_loses_nothing(disk, args):
    """The same sector fails on all nodes while they hash it."""
    with Volumes(disk) as volumes:
        model = slowly_upgraded(disk, args, volumes, *NODES)
        model.set("bad_sector", disk.size - 512)
        model.set("read_mb_per_s", None)
        vsrun.wait_for(lambda: all("cannot read" in disk.errors(node) for node in NODES), 60,
                       "the migration does not get there")
        volumes.await_checkpoints(*NODES)
        model.set("bad_sector", None)
        volumes.verify()


def volumes_are_put_back_during_their_migration(disk, args):
    """Nothing is written after the upgrade. Node 2 has a device, and node 3 runs 0.9.0."""
    with Volumes(disk, [2]) as volumes:
        model = Model(disk, args.build, volumes.paths)
        start_old(disk, args)
        volumes.write(3, 0, SIZE)
        volumes.stop(1, 2)
        copies = volumes.copy(1, 2)
        disk.start(1, 2)
        volumes.write(3, 0, MIB)
        volumes.stop(1, 2)
        model.set("read_mb_per_s", 1, [1, 2])
        upgrade(disk, 1, 2)
        disk.kill_servers(1, 2)
        model.set("read_mb_per_s", None)
        volumes.put_back(copies)
        disk.start(1, 2)
        volumes.verify()
        volumes.expect_repairs(1, 2)


def a_migration_takes_its_room_first(disk, args):
    """Or the clients could fill the file system before the table has grown."""
    with Volumes(disk) as volumes:
        slowly_upgraded(disk, args, volumes, 1)
        taken = disk.file(1, "table").stat().st_blocks * 512
        expect(taken >= disk.size // 256, f"the table has only {taken} bytes")


def a_migrating_node_sends_no_zeros(disk, args):
    """Each 2 MiB have one block. Node 3 runs 0.9.0, and has no room for them all."""
    def is_filled():
        fs = os.statvfs(disk.file(3, ""))
        expect(fs.f_bavail > fs.f_blocks // 5, "the snapshot fills the file system")
        return disk.file(3, "volume").stat().st_blocks * 512 >= disk.size // 512

    start_old(disk, args)
    volumes = Volumes(disk)
    volumes.trim_logs()
    client = connect(disk, 3)
    for at in range(2 * MIB, disk.size, 2 * MIB):
        client.write(at + MIB, b"x" * 4096)
    volumes.await_checkpoints(*NODES)
    disk.kill_servers(*NODES)
    disk.cluster.run(3, ["mount", "-t", "tmpfs", "-o", "size=150M", "none", disk.dir(3)])
    upgrade(disk, 1, 2)
    disk.start(3)
    vsrun.wait_for(is_filled, 120, "node 3 is not filled")
    reader = connect(disk, 3, b"readonly")
    reader.expect(0, volumes.content[:MIB])
    reader.expect(disk.size - 2 * MIB, bytes(MIB) + b"x" * 4096 + bytes(4096))


def the_majority_corrects_earlier_damage(disk, args):
    """Node 1's table vouches for the wrong byte."""
    with Volumes(disk) as volumes:
        start_old(disk, args)
        volumes.write(3, 0, SIZE)
        volumes.stop(1)
        with volumes.paths[1].open("r+b") as f:
            os.pwrite(f.fileno(), b"damaged", 5 * MIB)
        upgrade(disk, *NODES)
        volumes.await_content(*NODES)
        volumes.verify()
        volumes.expect_repairs(1)


def an_outdated_volume_gets_no_hashes(disk, args):
    """The label of node 2's device shows it."""
    with Volumes(disk, [2]) as volumes:
        start_old(disk, args)
        volumes.write(3, 0, MIB)
        volumes.stop(2)
        copies = volumes.copy(2)
        disk.start(2)
        volumes.write(3, 0, 2 * MIB)
        volumes.stop(2)
        volumes.put_back(copies)
        upgrade(disk, 1, 2)
        volumes.verify()


def two_old_files_outvote_nobody(disk, args):
    """Their witnesses show it. Node 3 is killed with its volume ahead of them, which is sound."""
    with Volumes(disk) as volumes:
        start_old(disk, args)
        volumes.write(3, 0, MIB)
        volumes.stop(1, 2)
        copies = volumes.copy(1, 2)
        disk.start(1, 2)
        volumes.write(3, 0, 2 * MIB)
        volumes.write(3, 4 * MIB, 4096)
        volumes.await_checkpoints(*NODES)
        volumes.write(3, 4 * MIB, 4096)
        volumes.verify()
        disk.kill_servers(*NODES)
        volumes.put_back(copies)
        upgrade(disk, *NODES)
        volumes.verify()
        volumes.await_content(*NODES)


def the_first_node_ends_at_a_bad_sector(disk, args):
    """Nobody can repair it, so its client has to move. A mere reader gets an error."""
    with Volumes(disk) as volumes:
        model = Model(disk, args.build)
        start_old(disk, args)
        volumes.write(3, 0, MIB)
        volumes.stop(1)
        model.set("bad_sector", 512, [1])
        upgrade(disk, 1)
        connect(disk, 1, b"readonly").request(nbd.READ, 0, errno.EIO, length=4096)
        client = connect(disk, 1)
        disk.kill_servers(2)
        client.send(nbd.READ, length=4096)
        time.sleep(6)
        expect_safe(disk.servers[1].poll() is None, "it has left node 3 without a majority")
        disk.start(2)
        expect_end(disk, 1, "move the clients")
        volumes.verify()


def the_first_node_stays_at_a_wrong_block(disk, args):
    """The read waits for the second upgrade, during which the other two nodes are the majority."""
    with Volumes(disk) as volumes:
        start_old(disk, args)
        upgrade(disk, 1)
        volumes.write(3, 5 * MIB, 4096)
        volumes.write(3, 0, 4096)
        volumes.stop(1)
        with volumes.paths[1].open("r+b") as f:
            os.pwrite(f.fileno(), b"damaged", 5 * MIB)
        disk.start(1)
        client = connect(disk, 1)
        client.send(nbd.READ, 5 * MIB, length=4096)
        # Each of these takes as long as the node would wait before its end.
        for _ in range(2):
            connect(disk, 1, b"readonly").request(nbd.READ, 5 * MIB, errno.EIO, length=4096)
        expect(disk.servers[1].poll() is None, "it has ended")
        disk.kill_servers(2)
        volumes.write(3, 0, 4096)
        upgrade(disk, 2)
        expect_equal("the waiting read's error", client.error(), 0)
        volumes.verify()


def a_damaged_donor_strands_no_old_node(disk, args):
    """Node 3 runs 0.9.0, and needs a snapshot while only node 1 can give one."""
    with Volumes(disk) as volumes:
        disk.plugins = dict.fromkeys((2, 3), released_plugin(disk, args))
        disk.start(*NODES)
        volumes.write(1, 5 * MIB, 4096)
        volumes.write(1, 0, 4096)
        disk.kill_servers(3)
        volumes.trim_logs()
        disk.kill_servers(2)
        with volumes.paths[1].open("r+b") as f:
            os.pwrite(f.fileno(), b"damaged", 5 * MIB)
        disk.start(3)
        time.sleep(2)
        disk.start(2)
        client = connect(disk, 3, b"readonly")
        client.socket.settimeout(30)
        client.expect(0, volumes.content)


def a_migration_without_room_changes_nothing(disk, args):
    os.mkdir(disk.dir(1))
    disk.cluster.run(1, ["mount", "-t", "tmpfs", "-o", "size=100M", "none", disk.dir(1)])
    with Volumes(disk) as volumes:
        old = start_old(disk, args)
        volumes.write(3, 0, SIZE)
        volumes.stop(1)
        fs = os.statvfs(disk.file(1, ""))
        disk.file(1, "other").write_bytes(bytes(fs.f_bavail * fs.f_frsize - 8192))
        upgrade(disk, 1)
        expect_end(disk, 1, "table of blocks needs 1 MiB")
        disk.file(1, "other").unlink()
        disk.plugins[1] = old
        disk.start(1)
        volumes.verify()


def upgraded_from_0_9_0(disk, args):
    """A client with two connections writes through a node of 0.9.0 while another node is upgraded.
    A client of the upgraded node then bars it."""
    start_old(disk, args)
    everywhere(disk, 0, bytes(8))  # a new group needs all its voters once
    for node in NODES:
        earlier = [connect(disk, node % 3 + 1) for _ in range(1 if node == 3 else 2)]
        for step in disk.kill_servers, disk.plugins.pop, disk.start:
            step(node)
            for client in earlier:
                client.write(node * MIB, b"meanwhile")
        connect(disk, node).write(0, b"node %d" % node)
        for client in earlier:
            client.write(0, b"barred", errno.EPERM)
        everywhere(disk, 0, b"node %d" % node)
        everywhere(disk, node * MIB, b"meanwhile")


def a_new_disk_beside_an_unfenced_node(disk, args):
    """Today's majority fences the first write, and node 3 follows."""
    disk.plugins[3], disk.parameters[3] = released_plugin(disk, args), ["upgrade=false"]
    disk.start(*NODES)
    for earlier in 1, 3:
        client = connect(disk, earlier)
        client.write(0, b"earlier")
        connect(disk, 2).write(0, b"later")
        client.write(0, b"barred", errno.EPERM)
    everywhere(disk, 0, b"later")


def an_unfenced_disk_is_upgraded(disk, args):
    """The first of today's nodes holds its client back, and says why. Node 3 serves throughout."""
    disk.plugins = dict.fromkeys(NODES, released_plugin(disk, args))
    disk.parameters = dict.fromkeys(NODES, ["upgrade=false"])
    disk.start(*NODES)
    old, waiting = connect(disk, 3), None
    for node in 1, 2:
        old.write(node * MIB, b"unfenced")
        disk.kill_servers(node)
        del disk.plugins[node]
        disk.parameters[node] = ["exclusive=false"]
        disk.start(node)
        if waiting is None:
            waiting = connect(disk, 1)
            waiting.send(nbd.WRITE, data=b"waited")
            vsrun.wait_for(lambda: "without upgrade=false" in disk.errors(1), 60, "no cause")
            old.expect(0, bytes(6))
    expect_equal("the waiting client's error", waiting.error(), 0)
    old.write(3 * MIB, b"fenced")
    for offset, data in enumerate((b"waited", b"unfenced", b"unfenced", b"fenced")):
        everywhere(disk, offset * MIB, data)


def main():
    vsrun.parts(vsrun.arguments(__doc__), [part(function, SIZE, (), totem=TOTEM) for function in (
        upgraded_from_0_9_0, upgraded_under_fio, it_refuses_a_table,
        the_majority_corrects_earlier_damage,
        an_outdated_volume_gets_no_hashes, two_old_files_outvote_nobody,
        the_first_node_ends_at_a_bad_sector, a_migration_without_room_changes_nothing,
        a_damaged_donor_strands_no_old_node, a_new_disk_beside_an_unfenced_node,
        an_unfenced_disk_is_upgraded, the_first_node_stays_at_a_wrong_block)] + [
        part(function, 8 * SIZE, (), totem=TOTEM) for function in (
            a_migrating_node_is_a_voter, a_passing_read_error_loses_nothing,
            volumes_are_put_back_during_their_migration,
            a_migration_takes_its_room_first)] + [
        part(a_migrating_node_sends_no_zeros, 512 * SIZE, (), totem=TOTEM)])


if __name__ == "__main__":
    main()

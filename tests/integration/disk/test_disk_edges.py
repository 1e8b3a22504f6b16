#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The replicated disk at its edges: clients that move, nodes that do not fit, and what NBD demands
of a server."""

import concurrent.futures
import contextlib
import errno
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_equal, expect_safe
from nbd_disk import NODES, connect, everywhere, expect_end, part, several_writers, start_on

MIB = 1 << 20
SIZE = 64 * MIB
# Long, so that a link returns before the ring drops its node.
TOTEM = {"token": 3000, "token_coefficient": 0}


def volume(disk, node):
    return pathlib.Path(disk.dir(node), "volume")


def cut_off_with_open_write(disk, data):
    """Returns the client of node 1 whose write is open."""
    client = connect(disk, 1)
    client.write(0, b"before")
    disk.cluster.partition([1], [2, 3])
    client.send(nbd.WRITE, data=data)
    time.sleep(0.1)  # for nbdkit to pass it on; if it has not, the move is only easier
    return client


def a_dead_write_is_dropped(disk, args):
    """The link returns within the token's timeout, so node 1's daemon still has the write."""
    for i in range(12 if args.full else 2):
        with cut_off_with_open_write(disk, b"dead  ").socket:
            disk.kill_servers(1)
        moved = connect(disk, 2)
        moved.send(nbd.WRITE, data=b"new %2d" % i)
        time.sleep(0.1)
        disk.cluster.heal()
        expect_equal("the moved client's error", moved.error(), 0)
        disk.start(1)
        everywhere(disk, 0, b"new %2d" % i)


@several_writers
def only_a_waiting_client_passes_a_fence(disk, _args):
    """Node 1 keeps running, and sends both writes again after the merge."""
    waiting = connect(disk, 1)
    waiting.write(4096, b"before")
    gone = cut_off_with_open_write(disk, b"dead")
    waiting.send(nbd.WRITE, 4096, data=b"waited")
    gone.socket.close()
    connect(disk, 2).write(0, b"newer")
    disk.cluster.heal()
    expect_equal("the waiting client's error", waiting.error(), 0)
    for _ in range(2):  # a replay gives the same verdicts
        everywhere(disk, 0, b"newer")
        everywhere(disk, 4096, b"waited")
        disk.kill_servers(*NODES)
        disk.start(*NODES)


def only_the_latest_client_writes(disk, _args):
    disk.parameters[3] = ["exclusive=false"]
    disk.start(*NODES)
    first = cut_off_with_open_write(disk, b"late")
    latest = connect(disk, 2)
    latest.write(0, b"newer")
    disk.cluster.heal()
    expect_equal("the first client's error", first.error(), errno.EPERM)
    everywhere(disk, 0, b"newer")
    for node in (2, 3, 1):
        latest.write(0, b"node %d" % node)
        earlier, latest = latest, connect(disk, node)
        latest.expect(0, b"node %d" % node)
        latest.write(8, b"taken")
        earlier.write(0, b"late", errno.EPERM)


def looking_takes_nothing_away(disk, _args):
    """Node 3 is not exclusive itself."""
    disk.parameters[3] = ["exclusive=false"]
    disk.start(*NODES)
    idle, writer = connect(disk, 2), connect(disk, 1)
    for node in NODES:
        for *command, after in (("nbdinfo", "--list", []), ("nbdinfo", []), ("nbdcopy", ["null:"]),
                                ("nbdinfo", "--map", []), ("qemu-img", "info", [])):
            writer.write(0, b"before")
            subprocess.run([*command, disk.uri(node), *after], capture_output=True, check=True)
            writer.write(0, b"behind")
    idle.write(0, b"late", errno.EPERM)
    earlier, later = connect(disk, 1), connect(disk, 2)
    for client in earlier, later:
        client.write(0, b"in turn")
    earlier.write(0, b"late", errno.EPERM)


def a_stale_reader_may_not_write(disk, _args):
    disk.start(*NODES)
    first, second = connect(disk, 1), connect(disk, 2)
    second.expect(0, b"\0")
    first.write(MIB, b"elsewhere")
    second.write(0, b"second")
    third = connect(disk, 3)
    third.expect(0, b"second")
    second.write(0, b"change")
    for client in third, third, second:
        client.write(0, b"stale!", errno.EPERM)
    everywhere(disk, 0, b"change")
    connect(disk, 3).write(0, b"again")


@contextlib.contextmanager
def writing(disk, *nodes):
    """A client on each of these nodes writes and checks a range of its own meanwhile."""
    def write(node):
        client, count = connect(disk, node), 0
        while not ended or count < 10:
            data = b"%8d" % (count := count + 1) * 40000
            client.write(node * MIB, data)
            client.expect(node * MIB, data)
            time.sleep(0.05)
        return data

    ended = False
    with concurrent.futures.ThreadPoolExecutor() as pool:
        jobs = {node: pool.submit(write, node) for node in nodes}
        try:
            yield
        finally:
            ended = True
    for node, job in jobs.items():
        everywhere(disk, node * MIB, job.result())


@several_writers
def two_writers_beside_new_clients(disk, _args):
    with writing(disk, 1, 2):
        for i in range(30):
            connect(disk, NODES[i % 3]).write(0, b"%d" % i)


def another_size_is_refused(disk, _args):
    """At the disk's beginning, and then as a larger and as a smaller newcomer."""
    disk.start(2, 3)
    for size in (640, 640, 32):
        shutil.rmtree(disk.dir(1), ignore_errors=True)
        disk.parameters[1] = [f"size={size}M"]
        disk.start(1)
        write = subprocess.run(["qemu-io", "-f", "raw", "-c", f"write {size - 1}M 4k", disk.uri(1)],
                               capture_output=True, timeout=120, check=False)
        expect(b"wrote" not in write.stdout, "the odd node has taken a write")
        expect_end(disk, 1, f"the disk has {SIZE} bytes")
        connect(disk, 2).write(0, b"%d" % size)
    disk.parameters.clear()
    disk.start(1)
    everywhere(disk, 0, b"32")


def an_image_is_refused(disk, _args):
    image = b"an image".ljust(SIZE, b"\0")
    os.mkdir(disk.dir(1))
    volume(disk, 1).write_bytes(image)
    disk.start(1)
    expect_end(disk, 1, "coronet replica create")
    # The same beside a directory that has only waited for its group.
    volume(disk, 1).unlink()
    disk.start(1, 2)
    vsrun.wait_for(pathlib.Path(disk.dir(1), "replica/replica.state").exists, 60, "no directory")
    disk.kill_servers(1)
    volume(disk, 1).write_bytes(image)
    disk.start(1, 3)
    expect_end(disk, 1, "coronet replica create")
    expect(volume(disk, 1).read_bytes() == image, "the image has changed")
    volume(disk, 1).unlink()
    disk.start(1)
    connect(disk, 1).write(4, b"disk")
    volume(disk, 1).with_suffix(".new").write_bytes(image)
    volume(disk, 1).with_suffix(".new").rename(volume(disk, 1))
    expect_end(disk, 1, "replaced while in use")
    disk.start(1)
    everywhere(disk, 0, b"\0\0\0\0disk")
    expect_safe(volume(disk, 1).with_suffix(".unknown").read_bytes() == image, "the image is lost")


def holes_are_shown(disk, _args):
    connect(disk, 1).write(1 << 39, b"x" * 2 * MIB)
    runs = json.loads(subprocess.check_output(["nbdinfo", "--map", "--json", disk.uri(2)]))
    expect_equal("the data", [(run["offset"], run["length"]) for run in runs if run["type"] == 0],
                 [(1 << 39, 2 * MIB)])


def zeroing_keeps_its_space(disk, _args):
    client = connect(disk, 1)
    for flags, wanted in ((nbd.NO_HOLE, 8), (0, 0)):
        client.write(0, b"x" * MIB)
        client.request(nbd.ZERO, 0, length=8 * MIB, flags=flags)
        everywhere(disk, 0, bytes(MIB))
        vsrun.wait_for(lambda w=wanted: {volume(disk, n).stat().st_blocks >> 11 for n in NODES}
                       == {w}, 60, f"the volumes do not take {wanted} MiB")


def trimming_without_holes(disk, _args):
    client = start_on(disk, "-t", "ramfs")
    client.write(0, b"x" * MIB)
    client.request(nbd.TRIM, 512, length=MIB - 1024)
    everywhere(disk, 0, b"x" * 512 + bytes(MIB - 1024) + b"x" * 512)


def a_request_for_too_much_space(disk, _args):
    client = start_on(disk, "-t", "tmpfs", "-o", "size=90M")
    client.request(nbd.ZERO, 0, errno.ENOSPC, length=SIZE, flags=nbd.NO_HOLE)
    client.write(0, b"fits")
    everywhere(disk, 0, b"fits")


def only_holes_need_space(disk, _args):
    """Node 1 has 4 MiB above its reserve. Its log is elsewhere, and takes nothing of that."""
    os.mkdir(disk.dir(1))
    disk.cluster.run(1, ["sh", "-ec", f"""mount -t tmpfs -o size=44M none {disk.dir(1)}
                                          mkdir {disk.dir(1)}/replica
                                          mount -t tmpfs none {disk.dir(1)}/replica"""])
    disk.start(*NODES)
    client = connect(disk, 1)
    client.write(0, b"x" * 8 * MIB)
    client.write(7 * MIB, b"y" * 6 * MIB, errno.ENOSPC)
    client.write(0, b"z" * 9 * MIB)
    everywhere(disk, 0, b"z" * 9 * MIB + bytes(MIB))


def writes_before_a_disconnect(disk, args):
    everywhere(disk, 0, b"\0")
    for i in range(3 if args.full else 1):
        client, data = connect(disk, 1), b"%d" % i * 32 * MIB
        client.send(nbd.WRITE, data=data)
        client.send(nbd.DISCONNECT)
        while client.socket.recv(4096):
            pass
        connect(disk, 2).expect(0, data)


def shutdown_and_no_daemon(disk, _args):
    client = connect(disk, 1)
    client.write(0, b"x")
    disk.kill(2, 3)
    client.send(nbd.WRITE, data=b"y")
    client.write(SIZE, b"z", errno.ENOSPC)  # nbdkit answers this itself, so it has read both
    time.sleep(0.2)
    disk.servers[1].send_signal(signal.SIGTERM)
    expect_equal("the answer to the open write", client.socket.recv(16), b"")
    expect_equal("nbdkit's status", disk.servers[1].wait(60), 0)
    done = disk.cluster.run(2, [word for word in disk.command(2) if word != "-f"], check=False,
                            env=disk.cluster.nodes[2].kind.load_env())
    expect(done.returncode != 0 and "does coronetd run?" in done.stderr, f"without -f: {done}")


def a_snapshot_stands_still(disk, _args):
    """Its copy goes by the holes that it shows, which the writer moves meanwhile."""
    def has_client(node):
        files = pathlib.Path(f"/proc/{disk.servers[node].pid}/fd").iterdir()
        with contextlib.suppress(FileNotFoundError):  # a descriptor was closed meanwhile
            return any("frozen" in os.readlink(file) for file in files)
        return False

    client, data = connect(disk, 1), os.urandom(MIB)
    client.write(MIB + 512, data)
    frozen, image = connect(disk, 2, b"snapshot"), os.path.join(disk.cluster.dir, "image")
    # qemu-nbd holds one connection open, and passes its holes on.
    held = os.path.join(disk.cluster.dir, "held")
    disk.cluster.popen(3, ["qemu-nbd", "-r", "-f", "raw", "-k", held, disk.uri(3, "snapshot")])
    vsrun.wait_for(lambda: os.path.exists(held) and has_client(3), 60, "no snapshot is held")
    client.request(nbd.TRIM, 0, length=MIB + 70000)
    client.write(2 * MIB, b"x" * MIB)
    everywhere(disk, 2 * MIB, b"x")
    before = bytes(MIB + 512) + data + bytes(MIB)
    frozen.expect(0, before)
    subprocess.run(["nbdcopy", f"nbd+unix://?socket={held}", image], check=True)
    expect(pathlib.Path(image).read_bytes().startswith(before), "the copy has changed")
    frozen.write(0, b"x", errno.EPERM)
    subprocess.run(["nbdcopy", disk.uri(2, "snapshot"), image], check=True)
    expect(pathlib.Path(image).read_bytes()[MIB:3 * MIB]
           == bytes(70000) + data[70000 - 512:MIB - 512] + b"x" * MIB, "a later snapshot is old")


def a_snapshot_without_room(disk, _args):
    client = start_on(disk, "-t", "tmpfs", "-o", "size=90M")
    frozen = connect(disk, 1, b"snapshot")
    client.write(0, b"goes on")
    frozen.request(nbd.READ, 0, errno.EIO, length=512)


def an_adopted_image_without_an_index(disk, args):
    """Beside other voters such a volume is not trusted."""
    coronet = [f"{args.build}/apps/coronet/coronet", "replica"]
    os.mkdir(disk.dir(1))
    volume(disk, 1).write_bytes(b"an image".ljust(SIZE, b"\0"))
    disk.cluster.run(1, [*coronet, "create", "disk", f"{disk.dir(1)}/replica"])
    disk.start(1, 2)
    disk.cluster.run(1, [*coronet, "add", "--timeout", "60", "disk", "2"])
    disk.kill_servers(1)
    os.unlink(f"{disk.dir(1)}/index")
    volume(disk, 1).write_bytes(b"another".ljust(SIZE, b"\0"))
    disk.start(1)
    everywhere(disk, 0, b"an image")
    expect_safe(volume(disk, 1).with_suffix(".unknown").exists(), "the other image is lost")


def main():
    args = vsrun.arguments(__doc__)
    quick = {"token": 1000, "token_coefficient": 0}
    vsrun.parts(args, [
        part(a_dead_write_is_dropped, SIZE, totem=TOTEM),
        part(holes_are_shown, 1 << 40, totem=TOTEM),
        part(only_a_waiting_client_passes_a_fence, SIZE, totem=quick),
        part(only_the_latest_client_writes, SIZE, (), totem=quick),
        *(part(function, SIZE, totem=TOTEM) for function in (
            two_writers_beside_new_clients,
            zeroing_keeps_its_space, shutdown_and_no_daemon, a_snapshot_stands_still)),
        part(writes_before_a_disconnect, SIZE, totem=TOTEM),
        *(part(function, SIZE, (), totem=TOTEM) for function in (
            looking_takes_nothing_away, a_stale_reader_may_not_write,
            another_size_is_refused, an_image_is_refused,
            trimming_without_holes, a_request_for_too_much_space,
            *[a_snapshot_without_room, only_holes_need_space,
              an_adopted_image_without_an_index] * args.full))])


if __name__ == "__main__":
    main()

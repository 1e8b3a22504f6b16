#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The nbdkit plugin with real clients (qemu-io, nbdcopy, fio with verification), through kills, a
partition, the kill of all nodes and the loss of a node's files."""

import os
import random
import shutil
import signal
import subprocess
import time

import harness  # noqa: F401
import vsrun
from checks import expect, expect_equal, expect_safe
from nbd_disk import NODES, part

SIZE = 32 << 20
SECONDS = 180
STEADY = {"token": 3000, "token_coefficient": 0}
QUICK = {"token": 1000, "token_coefficient": 0}


def run(*command):
    done = subprocess.run(command, capture_output=True, timeout=SECONDS, check=False)
    said = f"{' '.join(command)}: {(done.stdout + done.stderr)[-600:]}"
    expect_safe(b"verif" not in done.stdout[:200] + done.stderr, said)
    expect(done.returncode == 0 and b"failed" not in done.stdout[:200], said)
    return done.stdout


def qemu_io(disk, node, *commands):
    return ["qemu-io", "-f", "raw", *(word for c in commands for word in ("-c", c)), disk.uri(node)]


def fio(disk, node, *options):
    """Writes every block once, in random order, with a checksum and a pattern of its own."""
    return ["fio", "--name=disk", "--ioengine=nbd", f"--uri={disk.uri(node)}", "--rw=randwrite",
            "--bs=16k", "--iodepth=8", "--verify=crc32c", "--verify_fatal=1", "--minimal",
            "--verify_state_save=0", *options]


def expect_content(disk, nodes, content):
    for node in nodes:
        expect_safe(run("nbdcopy", disk.uri(node), "-") == content,
                    f"node {node} has another content")


def reads_are_not_stale(disk, _args):
    for pattern in range(1, 10):
        writer, reader = NODES[pattern % 3], NODES[(pattern + 1) % 3]
        run(*qemu_io(disk, writer, f"write -P {pattern} 513 700k", "write -z 4096 8k", "flush"))
        run(*qemu_io(disk, reader, f"read -P {pattern} 12288 600k", "read -P 0 4096 8k"))
    disk.cluster.partition([1], [2, 3])
    run(*qemu_io(disk, 2, "write -P 77 0 64k"))
    with subprocess.Popen(qemu_io(disk, 1, "read -P 77 0 64k"), stdout=subprocess.PIPE) as cut_off:
        time.sleep(2)
        answered = cut_off.poll() is not None
        disk.cluster.heal()
        out = cut_off.communicate(timeout=120)[0]
    expect_safe(not answered, f"a node that is cut off answers a read: {out}")
    expect_safe(cut_off.returncode == 0 and b"failed" not in out, f"after the merge: {out}")
    return "a node that is cut off waits, and then reads the new data"


def fio_through_faults(disk, args):
    rounds = 10 if args.full else 1
    for i in range(rounds):
        server, victim, other = NODES[i % 3], NODES[(i + 1) % 3], NODES[(i + 2) % 3]
        seed = f"--randseed={i + 1}"
        with subprocess.Popen(fio(disk, server, seed, "--rate=,4m"), stdout=subprocess.PIPE) as job:
            time.sleep(1)
            disk.kill(victim)
            time.sleep(1)
            disk.start(victim)
            disk.cluster.partition([server], [victim, other])
            disk.cluster.wait_ring([server])
            expect(job.poll() is None, "fio ended before the last fault")
            disk.cluster.heal()
            out = job.communicate(timeout=SECONDS)[0]
        expect_safe(job.returncode == 0, f"fio: {out[-600:]}")
        content = run("nbdcopy", disk.uri(server), "-")
        disk.kill(*NODES)
        disk.start(*NODES)
        run(*fio(disk, victim, seed, "--verify_only"))
        expect_content(disk, NODES, content)
    return f"{rounds} times a kill, a partition and the kill of all"


def kill_all_under_load(disk, _args):
    """Block i gets the pattern i; qemu-io prints a line for each write that has returned."""
    writes = [f"write -P {i % 255 + 1} {i * 4096} 4k" for i in range(4000)]
    with subprocess.Popen(["stdbuf", "-oL", *qemu_io(disk, 1, *writes)], stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL) as job:
        acknowledged = 0
        for line in job.stdout:
            acknowledged += line.startswith(b"wrote")
            if acknowledged == 300 and disk.servers:
                disk.kill(*NODES)
    expect(300 <= acknowledged < len(writes), f"{acknowledged} writes were acknowledged")
    disk.start(2, 3)
    content = run("nbdcopy", disk.uri(2), "-")
    for i in range(acknowledged):
        expect_safe(content[i * 4096:(i + 1) * 4096] == bytes([i % 255 + 1]) * 4096, f"{i} is lost")
    return f"{acknowledged} acknowledged writes are there without their node"


def lost_files(disk, _args):
    """More is written than the log retains, so the other nodes must send their volume."""
    image = os.path.join(disk.cluster.dir, "image")
    for i in range(6):
        content = random.Random(i).randbytes(SIZE - (4 << 20)) + bytes(4 << 20)
        with open(image, "wb") as f:
            f.write(content)
        run("nbdcopy", image, disk.uri(1))
    time.sleep(2.5)  # the volumes are synced, and the logs trimmed
    disk.kill(3)
    shutil.rmtree(disk.dir(3))
    disk.start(3)
    expect_content(disk, [3], content)
    disk.kill(2)
    os.unlink(os.path.join(disk.dir(2), "volume"))
    disk.start(2)
    expect_content(disk, [2], content)
    disk.kill(1)
    expect_content(disk, [2, 3], content)
    return "an empty directory and a missing volume are filled again"


def foreign_volume(disk, _args):
    """Without its log, nothing shows that a volume is of this disk's history."""
    run(*qemu_io(disk, 1, "write -P 5 0 4k"))
    run(*qemu_io(disk, 3, "read -P 5 0 4k"))
    index = os.path.join(disk.dir(3), "index")
    vsrun.wait_for(lambda: os.path.getsize(index) != 0, 60, "the volume is not synced")
    disk.kill(3)
    shutil.rmtree(os.path.join(disk.dir(3), "replica"))
    with open(os.path.join(disk.dir(3), "volume"), "r+b") as f:
        f.write(b"x" * 8192)
    disk.start(3)
    run(*qemu_io(disk, 3, "read -P 5 0 4k", "read -P 0 4k 4k"))
    return "it is emptied, and filled again"


def start_and_stop(disk, _args):
    run(*qemu_io(disk, 1, "write -P 5 0 4k"))
    disk.kill(2, 3)
    refused = disk.cluster.run(2, disk.command(2, SIZE * 2), check=False,
                               env=disk.cluster.nodes[2].kind.load_env())
    expect(refused.returncode != 0 and "the volume has another size" in refused.stderr,
           f"another size: {refused.stderr}")
    with subprocess.Popen(qemu_io(disk, 1, "write 0 4k"), stdout=subprocess.PIPE) as waiting:
        time.sleep(1)
        disk.servers[1].send_signal(signal.SIGTERM)
        out = waiting.communicate(timeout=60)[0]
    expect_safe(b"wrote" not in out, f"a write without a majority: {out}")
    expect_equal("nbdkit's status after SIGTERM", disk.servers[1].wait(60), 0)
    return "a wrong size is refused; nbdkit ends while a write waits for a majority"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        *(part(function, SIZE, totem=QUICK) for function in (
            reads_are_not_stale, fio_through_faults)),
        *(part(function, SIZE, totem=STEADY) for function in (
            kill_all_under_load, lost_files, foreign_volume, start_and_stop))])

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The replicated disk's files and devices pass between today's plugin and those of the releases,
in both directions, and none is refilled. test_disk_edges.py has the plugin of 0.3.0."""

import errno
import glob
import os
import subprocess

import harness
import nbd_client as nbd
import vsrun
from checks import expect_safe
from media import Model
from nbd_disk import NODES, connect, everywhere, part
from volumes import MIB, Volumes

SIZE = 8 * MIB
TOTEM = {"token": 3000, "token_coefficient": 0}
MARK = b"only in this volume"


def plugin_of(commit, disk, args):
    """Builds it from the git history, with today's library."""
    folder = os.path.join(disk.cluster.dir, commit)
    archive = subprocess.run(["git", "-C", harness.ROOT, "archive", commit, "apps/disk"],
                             capture_output=True, check=False)
    if archive.returncode != 0:
        raise vsrun.NotRun(f"commit {commit} is not in the git history; use a full clone")
    os.mkdir(folder)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", f"-I{folder}",
                    f"-I{harness.ROOT}/ipc-shm/include", *glob.glob(f"{folder}/apps/disk/*.c"),
                    "-o", f"{folder}/plugin.so", f"-L{args.build}/ipc-shm/lib/coronet",
                    "-lcoronet"], check=True)
    return f"{folder}/plugin.so"


def there_and_back(disk, args, commit, on_devices):
    """Each plugin overwrites what the other has written. A mark in each volume, of which the log
    knows nothing, would not survive a refill. In the end the first copies are put back."""
    old = plugin_of(commit, disk, args)
    marks = {1: SIZE - MIB, **dict.fromkeys(on_devices, SIZE)}
    with Volumes(disk, on_devices) as volumes:
        del volumes.content[SIZE - MIB:]
        copies = {}
        for plugin in [*[old] * args.full, disk.plugin, old, disk.plugin]:
            disk.plugins = dict.fromkeys(NODES, plugin)
            disk.start(*NODES)
            volumes.verify()
            volumes.write(3, 0, MIB)
            volumes.stop(*NODES)
            if not copies:
                copies = volumes.copy(*marks)
                for node, offset in marks.items():
                    with volumes.paths[node].open("r+b") as f:
                        os.pwrite(f.fileno(), MARK, offset)
        volumes.expect_alarms(0, 0, 0)
        for node, data in volumes.copy(*marks).items():
            expect_safe(data.startswith(MARK, marks[node]), f"node {node} was refilled")
        volumes.put_back(copies)
        disk.start(*NODES)
        volumes.verify()
        volumes.expect_alarms(1, len(on_devices), 0)


def three_releases_share_erases(disk, args):
    """No medium can erase. 0.8.0 sends a trim in steps, and only today's plugin defers zeros."""
    disk.plugins = {1: plugin_of("05b5bbc3", disk, args), 2: plugin_of("9c7b3f45", disk, args)}
    Model(disk, args.build)
    disk.start(*NODES)
    for node in NODES:
        client = connect(disk, node)
        for command, flags in (nbd.TRIM, 0), (nbd.ZERO, nbd.NO_HOLE):
            client.write(0, b"x" * SIZE)
            client.request(command, 512, length=SIZE - 1024, flags=flags)
            client.write(MIB, b"y")
            content = (b"x" * 512).ljust(MIB, b"\0") + b"y".ljust(SIZE - MIB - 512, b"\0")
            everywhere(disk, 0, content + b"x" * 512)


def upgraded_from_0_9_0(disk, args):
    """A client with two connections writes through a node of 0.9.0 while another node is upgraded.
    A client of the upgraded node then bars it."""
    disk.plugins = dict.fromkeys(NODES, plugin_of("f5a253e8", disk, args))
    disk.start(*NODES)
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


def release_0_8_0(disk, args):
    there_and_back(disk, args, "9c7b3f45", [2])


def release_0_7_0(disk, args):
    there_and_back(disk, args, "05b5bbc3", [2])


def release_0_6_0(disk, args):
    there_and_back(disk, args, "35d324b2", [2])


def release_0_5_0(disk, args):
    there_and_back(disk, args, "74fd4c23", [2])


def release_0_4_0(disk, args):
    there_and_back(disk, args, "0c802306", [])


def main():
    args = vsrun.arguments(__doc__)
    releases = [upgraded_from_0_9_0, release_0_8_0, release_0_5_0,
                *[release_0_7_0, release_0_6_0, release_0_4_0,
                  three_releases_share_erases] * args.full]
    vsrun.parts(args, [part(function, SIZE, (), totem=TOTEM) for function in releases])


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The replicated disk passes between today's plugin and that of the last release, node by node and
in both directions. test_disk_stored.py has what earlier ones have stored."""

import errno
import glob
import os
import subprocess

import harness
import nbd_client as nbd
import vsrun
from checks import expect_equal, expect_safe
from nbd_disk import NODES, connect, everywhere, part
from volumes import MIB, Volumes

SIZE = 8 * MIB
TOTEM = {"token": 3000, "token_coefficient": 0}
RELEASE = "f5a253e8"  # 0.9.0
MARK = b"only in this volume"


def released_plugin(disk, args):
    """Builds it from the git history, with today's library."""
    folder = os.path.join(disk.cluster.dir, RELEASE)
    archive = subprocess.run(["git", "-C", harness.ROOT, "archive", RELEASE, "apps/disk"],
                             capture_output=True, check=False)
    if archive.returncode != 0:
        raise vsrun.NotRun(f"commit {RELEASE} is not in the git history; use a full clone")
    os.mkdir(folder)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", f"-I{folder}",
                    f"-I{harness.ROOT}/ipc-shm/include", *glob.glob(f"{folder}/apps/disk/*.c"),
                    "-o", f"{folder}/plugin.so", f"-L{args.build}/ipc-shm/lib/coronet",
                    "-lcoronet"], check=True)
    return f"{folder}/plugin.so"


def there_and_back(disk, args):
    """Each plugin overwrites what the other has written. A mark in each volume, of which the log
    knows nothing, would not survive a refill. In the end the first copies are put back."""
    old = released_plugin(disk, args)
    marks = {1: SIZE - MIB, 2: SIZE}
    with Volumes(disk, [2]) as volumes:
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
        volumes.expect_alarms(1, 1, 0)


def upgraded_from_0_9_0(disk, args):
    """A client with two connections writes through a node of 0.9.0 while another node is upgraded.
    A client of the upgraded node then bars it."""
    disk.plugins = dict.fromkeys(NODES, released_plugin(disk, args))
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
        upgraded_from_0_9_0, there_and_back, a_new_disk_beside_an_unfenced_node,
        an_unfenced_disk_is_upgraded)])


if __name__ == "__main__":
    main()

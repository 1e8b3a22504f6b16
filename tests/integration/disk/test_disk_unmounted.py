#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""All hosts reboot, and the disk's storage is not mounted. No blank disk begins in its place."""

import argparse
import os
import shutil
import subprocess

import harness  # noqa: F401
import vsrun
from checks import expect_safe
from nbd_disk import NODES, Disk, connect, everywhere, part


def printed(disk: Disk, node: int, program: str, *words: str) -> str:
    path = os.path.join(os.path.dirname(os.path.dirname(disk.plugin)), program)
    return str(disk.cluster.run(node, [path, *words], check=False).stdout)


def the_disk_waits_for_its_storage(disk: Disk, _args: argparse.Namespace) -> None:
    def waits() -> bool:
        write = subprocess.run(["timeout", "1", "qemu-io", "-f", "raw", "-c", "write 0 4k",
                                disk.uri(1)], capture_output=True, check=False)
        expect_safe(b"wrote" not in write.stdout, "a blank disk has taken a write")
        return printed(disk, 1, "coronet/coronet", "groups").count("replica retire") == len(NODES)

    connect(disk, 1).write(0, b"data")
    vsrun.wait_for(lambda: all(printed(disk, node, "corosync-tools/corosync-cmapctl",
                                       "shared.coronet.groups.") for node in NODES),
                   60, "the disk is not recorded")
    disk.kill_servers(*NODES)
    disk.cluster.stop()
    for node in NODES:
        os.rename(disk.dir(node), disk.dir(node) + ".unmounted")
    disk.start(*NODES)
    vsrun.wait_for(waits, 60, "the replicas name no remedy")
    disk.kill_servers(*NODES)
    for node in NODES:
        shutil.rmtree(disk.dir(node))
        os.rename(disk.dir(node) + ".unmounted", disk.dir(node))
    disk.start(*NODES)
    everywhere(disk, 0, b"data")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [part(the_disk_waits_for_its_storage, 1 << 20)])

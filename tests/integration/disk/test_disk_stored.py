#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The volumes, logs, indexes and labels that releases have stored in tests/data/disk open whole,
without a refill or a repair, and the disk is fenced from then on."""

import errno
import os
import pathlib
import shutil

import harness  # noqa: F401
import stored
import vsrun
from checks import expect
from nbd_disk import NODES, connect, everywhere, part
from volumes import ALARM, MIB, Volumes

TOTEM = {"token": 3000, "token_coefficient": 0}
# The log knows nothing of this mark, so it would not survive a refill. No record writes there.
MARK, MARK_OFFSET = b"only in this volume", 6 * MIB


def past(disk):
    """The first entries of four epochs that began without a voter, from node 1's state file."""
    return disk.file(1, "replica/replica.state").read_bytes()[416:512]


def opens(archive, disk):
    folder = pathlib.Path(disk.folder)
    form = stored.unpack(archive, folder)["form"]
    content = bytearray((folder / "content").read_bytes())
    content[MARK_OFFSET:MARK_OFFSET + len(MARK)] = MARK
    # A majority must suffice to fence an unfenced disk. Node 3 of two forms has no sound copy.
    nodes = {"adopted": (1,), "files": NODES, "device": NODES}.get(form, (1, 2))
    label = (folder / "device2").read_bytes() if form == "device" else None
    latest_epoch = past(disk)[-24:]
    with Volumes(disk, [2] if label else []) as volumes:
        if label:
            volumes.put_back({2: label})
        for node in nodes:
            with volumes.paths[node].open("r+b") as f:
                os.pwrite(f.fileno(), MARK, MARK_OFFSET + (MIB if label and node == 2 else 0))
        if form == "odd-size":
            shutil.rmtree(disk.dir(3))
            disk.start(3)
        disk.start(*nodes)
        for node in nodes:
            connect(disk, node, b"readonly").expect(0, content)
        expect(not any(latest_epoch) or latest_epoch in past(disk), "the past is forgotten")
        if form == "differs":
            disk.start(3)  # only its state file tells it to replace the damaged volume
        if form in ("odd-size", "differs"):
            connect(disk, 3, b"readonly").expect(0, content[:MARK_OFFSET])
            disk.kill_servers(3)
        earlier = connect(disk, 1)
        for client in earlier, connect(disk, nodes[-1]):
            client.write(0, b"today")
        earlier.write(0, b"late!", errno.EPERM)
        disk.kill_servers(*nodes)
        disk.start(*nodes)
        everywhere(disk, 0, b"today" + content[5:])
        # A node that the log has filled lacks the mark, and the majority may have corrected that.
        expect(not any(ALARM in disk.errors(node) for node in nodes), "a stored volume is repaired")
        expect(not any(folder.glob("disk*/volume.unknown")), "a volume was set aside")
        disk.kill_servers(*nodes)


def main():
    vsrun.parts(vsrun.arguments(__doc__), [
        (name, part(lambda disk, _args, a=archive: opens(a, disk), stored.SIZE, (), totem=TOTEM)[1])
        for name, archive in stored.archives("disk").items()])


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Records archives for disk/ and service/ with the programs of a release's build; see README.md."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration/lib"))

import harness  # noqa: E402, F401
import nbd_client as nbd  # noqa: E402
import vsrun  # noqa: E402
from checks import expect, expect_equal  # noqa: E402
from nbd_disk import NODES, Disk, connect, everywhere, loop_device  # noqa: E402
from stored import SIZE, Books  # noqa: E402

KIB, MIB = 1 << 10, 1 << 20
# Each change is (command, flags, offset, length).
SYNCED = [(nbd.WRITE, 0, 0, 260 * KIB), (nbd.WRITE, 0, MIB - 16 * KIB, 32 * KIB),
          (nbd.WRITE, 0, 2 * MIB - 16 * KIB, 32 * KIB), (nbd.WRITE, 0, 3 * MIB + 512, 1024),
          (nbd.WRITE, 0, SIZE - 4 * KIB, 4 * KIB), (nbd.TRIM, 0, 64 * KIB + 512, 20 * KIB),
          (nbd.ZERO, nbd.NO_HOLE, 128 * KIB, 16 * KIB)]
ONLY_LOGGED = [(nbd.TRIM, 0, MIB - 1024, MIB + 2048), (nbd.WRITE, 0, MIB + 8704, 512),
               (nbd.ZERO, nbd.NO_HOLE, 200 * KIB + 512, 9 * KIB), (nbd.WRITE, 0, 1000, 5000),
               (nbd.WRITE, 0, 5 * MIB, 16 * KIB), (nbd.TRIM, 0, 5 * MIB + 4 * KIB, 4 * KIB)]
GATEWAY = """
import coronet, sys, time
with coronet.Client(sys.argv[1], key_file=sys.argv[2], connect_timeout=60) as client:
    for line in b"buy 101 3", b"sell 500 1 1", b"sell 400 2":
        client.call(line)
    time.sleep(0.5)
"""


def pack(args, folder, path, expected):
    (folder / "expected.json").write_text(json.dumps(expected, indent=1) + "\n")
    version = subprocess.check_output([f"{args.build}/apps/coronetd/coronetd", "--version"],
                                      text=True).split()[1]
    subprocess.run(["tar", "--sparse", "--hole-detection=raw", "--sort=name", "-cJf",
                    HERE / path.format(version), "-C", folder, "."], check=True)


def change(client, content, changes):
    for command, flags, offset, length in changes:
        data = bytes(length)
        if command == nbd.WRITE:
            data = b"".join((b"%d of %d; " % (at, offset) * 512)[:512]
                            for at in range(offset, offset + length, 512))[:length]
        client.request(command, offset, length=length, flags=flags,
                       data=data if command == nbd.WRITE else b"")
        content[offset:offset + length] = data


def disk_of(args, form):
    """Node 1 loses its power, so its volume has only what the checkpoint covers."""
    def replica(*argv, check=True):
        return disk.cluster.run(1, [f"{args.build}/apps/coronet/coronet", "replica", *argv],
                                check=check)

    def indexes():
        return [disk.file(node, "index").read_bytes() for node in disk.servers]

    with contextlib.ExitStack() as stack, Disk(args.build, SIZE) as disk:
        folder, content = pathlib.Path(disk.cluster.dir, "archive"), bytearray(SIZE)
        n_serving = 2 if form == "differs" else 3
        folder.mkdir()
        if form == "device":
            name = stack.enter_context(loop_device(folder / "device2", SIZE + MIB))
            disk.parameters[2] = [f"device={name}"]
        elif form in ("unfenced", "odd-size"):
            disk.parameters = {n: ["upgrade=false", "exclusive=false"] for n in NODES}
            disk.parameters[3] += [f"size={2 * SIZE}"] * (form == "odd-size")
        elif form == "adopted":
            os.mkdir(disk.dir(1))
            content[:8], disk.parameters[1] = b"an image", ["replicas=1"]
            disk.file(1, "volume").write_bytes(content)
            replica("create", "disk", f"{disk.dir(1)}/replica")
        disk.start(*(NODES[:1] if form == "adopted" else NODES))
        everywhere(disk, 0, content)
        if form != "adopted":
            time.sleep(2)  # for the nodes to agree on the size
            change(client := connect(disk, 1), content, SYNCED)
            time.sleep(3)
            replica("snapshot", "disk", check=False)  # not every release has the command
        if form == "differs":
            with disk.file(3, "volume").open("r+b") as f:
                os.pwrite(f.fileno(), b"damage", 4 * MIB)
            expect_equal("the check", replica("check", "disk", check=False).returncode, 1)
            time.sleep(2)
            disk.kill_servers(3)  # the others store an epoch that began without it
            time.sleep(2)
            disk.start(3)
            time.sleep(2)
        if form != "adopted":
            # The next checkpoint is a second away once every node has taken this one.
            before = indexes()
            change(client, content, SYNCED[-1:])
            vsrun.wait_for(lambda: all(map(bytes.__ne__, indexes()[:n_serving], before)), 60,
                           "no checkpoint is taken")
        synced, before = disk.file(1, "volume").read_bytes(), indexes()
        if form != "adopted":
            change(client, content, ONLY_LOGGED)
        if form == "odd-size":
            connect(disk, 3).write(SIZE + MIB, b"beyond")
        time.sleep(0.05)
        expect(indexes()[:2] == before[:2], "a checkpoint has come between; run this again")
        disk.kill(*(nodes := tuple(disk.servers)))
        for node in nodes:
            shutil.copytree(disk.dir(node), folder / f"disk{node}")
        (folder / "disk1/volume").write_bytes(synced)
        (folder / "content").write_bytes(content)
        stack.close()
        pack(args, folder, f"disk/{{}}-{form}.tar.xz", {"form": form})


def service(args):
    info = json.loads(pathlib.Path(args.build, "meson-info/meson-info.json").read_text())
    with Books(args.build) as g:
        g.start(*NODES)
        g.order("sell 100 10", "buy 90 5", "buy 100 4")
        g.replica("snapshot", "order_book", check=False)  # not every release has the command
        mirror = ("mirror", "--once", "--key", g.key, g.address, g.folder / "mirror")
        g.replica(*mirror)
        g.cluster.run(1, ["/usr/bin/python3", "-B", "-c", GATEWAY, g.address, g.key],
                      env={"PYTHONPATH": f"{info['directories']['source']}/python"})
        g.order("sell 200 7")
        g.replica(*mirror)
        shutil.copytree(g.folder / "mirror", g.folder / "mirror-converted")
        if g.replica("convert", g.folder / "mirror-converted", check=False).returncode != 0:
            shutil.rmtree(g.folder / "mirror-converted")
        time.sleep(3)  # for the daemons to record the group
        book = g.books()[0]
        g.stop()
        for node in NODES:
            shutil.copytree(g.cluster.nodes[node].state_dir, g.folder / f"state{node}")
        pack(args, g.folder, "service/{}.tar.xz", {"book": book, "entries": {
            path.parent.name: g.dump(path.parent) for path in g.folder.glob("*/replica.state")}})


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("service", service), *(
        (form, lambda args, form=form: disk_of(args, form))
        for form in ("files", "device", "differs", "unfenced", "odd-size", "adopted"))])

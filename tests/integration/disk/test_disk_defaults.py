#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Without any parameter, the replicated disk bars a client that has a successor, and refuses an
export that it does not have. Real clients need no option for that."""

import contextlib
import errno
import json
import os
import pathlib
import socket
import subprocess

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from checks import expect, expect_equal, expect_safe
from nbd_disk import connect, everywhere, expect_end, part

SIZE = 8 << 20
TOTEM = {"token": 1000, "token_coefficient": 0}


def run(*command):
    return subprocess.run(command, capture_output=True, timeout=120, check=False)


def a_client_that_wakes_changes_nothing(disk, _args):
    """It has written before, or not yet. Its successor is on another node, or on the same."""
    for node in 2, 1:
        hung, idle = connect(disk, 1), connect(disk, 3)
        hung.write(0, b"first")
        successor = connect(disk, node)
        successor.expect(0, b"first")
        successor.write(0, b"synced")
        for client in hung, idle:
            for command, data in (nbd.WRITE, b"stale!"), (nbd.TRIM, b""), (nbd.ZERO, b""):
                client.send(command, 0, 6, data)
                error = client.error()
                everywhere(disk, 0, b"synced")
                expect_equal(f"the error of command {command}", error, errno.EPERM)
        successor.write(8, b"goes on")
    expect("write exclusive=false" in disk.errors(1), "the log does not name the parameter")


def an_unknown_export_is_refused(disk, _args):
    writer = connect(disk, 1)
    for name in "snapshots", "Snapshot", "read-only", "disk", "/snapshot", "x" * 1000:
        writer.write(0, b"live")
        expect_safe(run("nbdinfo", "--size", disk.uri(2, name)).returncode != 0,
                    f"the export {name} opens")
        expect(f"no export `{name[:64]}`" in disk.errors(2), "the log does not name the export")
    for name in "", "readonly", "snapshot":
        expect(run("nbdcopy", disk.uri(2, name), "-").stdout.startswith(b"live"),
               f"the export {name!r} is not served")
    writer.write(0, b"still")


def nbdcopy_asks_for_several_connections(disk, _args):
    image, data = pathlib.Path(disk.cluster.dir, "image"), os.urandom(SIZE)
    image.write_bytes(data)
    for source, target in (image, disk.uri(1)), (disk.uri(2, "readonly"), image):
        done = run("nbdcopy", "--connections=4", "--threads=4", source, target)
        expect(done.returncode == 0, done.stderr)
    everywhere(disk, 0, data)
    expect_safe(image.read_bytes() == data, "the copy differs")


def a_virtual_machine_migrates(disk, _args):
    """The target opens the disk while the source writes to the boot sector and to the tables."""
    def start(node, form, *options):
        path = os.path.join(disk.cluster.dir, f"{form}{node}.qmp")
        machine = stack.enter_context(subprocess.Popen(
            ["qemu-system-x86_64", "-m", "32", "-nodefaults", "-display", "none", "-S", "-qmp",
             f"unix:{path},server=on,wait=off", "-device", "virtio-blk-pci,drive=d", "-drive",
             f"file={disk.uri(node)},format={form},if=none,id=d,cache=none", *options],
            stdout=subprocess.DEVNULL))
        stack.callback(machine.kill)
        monitor = stack.enter_context(socket.socket(socket.AF_UNIX))
        vsrun.wait_for(lambda: monitor.connect_ex(path) == 0, 60, "QEMU has no monitor")
        file = monitor.makefile("rw")
        ask(file, "qmp_capabilities")
        return file

    def ask(machine, command, **arguments):
        print(json.dumps({"execute": command, "arguments": arguments}), file=machine, flush=True)
        return next(a for a in map(json.loads, machine) if "return" in a or "error" in a)["return"]

    def write(machine, pattern):
        ask(machine, "human-monitor-command",
            **{"command-line": f'qemu-io d "write -f -P {pattern} 0 4k"'})

    for form in "raw", "qcow2":
        run("qemu-img", "create", "-f", form, disk.uri(1), "4M").check_returncode()
        channel = f"unix:{disk.cluster.dir}/{form}"
        with contextlib.ExitStack() as stack:
            source, target = start(1, form), start(2, form, "-incoming", channel)
            ask(source, "cont")
            write(source, 1)
            ask(source, "migrate", uri=channel)
            ask(target, "cont")
            vsrun.wait_for(lambda m=target: ask(m, "query-status")["running"], 60, "no migration")
            write(target, 2)
            done = run("qemu-io", "-r", "-f", form, "-c", "read -P 2 0 4k", disk.uri(3, "readonly"))
            expect_safe(done.returncode == 0, f"the target could not write {form}: {done.stdout}")


def a_new_disk_says_why_it_waits(disk, _args):
    disk.parameters[1] = ["upgrade=false"]
    disk.start(1)
    expect_end(disk, 1, "remove it on all nodes")
    disk.parameters[1] = ["exclusive=false"]
    disk.start(1)
    client = connect(disk, 1)
    client.send(nbd.WRITE, data=b"first")
    vsrun.wait_for(lambda: "a client waits: Replica 1 of disk is waiting. " in disk.errors(1), 60,
                   "the log has no cause")
    disk.start(2, 3)
    expect_equal("the write's error", client.error(), 0)
    everywhere(disk, 0, b"first")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        *(part(function, SIZE, totem=TOTEM) for function in (
            a_client_that_wakes_changes_nothing, an_unknown_export_is_refused,
            nbdcopy_asks_for_several_connections, a_virtual_machine_migrates)),
        part(a_new_disk_says_why_it_waits, SIZE, (), totem=TOTEM)])

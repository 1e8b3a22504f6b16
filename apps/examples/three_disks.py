#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A replicated disk on three nodes of one host: the serving node dies halfway through a copy.

Started by ./quickstart --disk, on the nodes of three_nodes.py.
"""
import hashlib
import os
import shutil
import subprocess
import sys
import time

from three_nodes import Failed, Node, main, say, title

SIZE = 64 << 20
MANUAL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "docs")
SECONDS = 120


def socket_of(node: Node) -> str:
    """Where the node serves the disk."""
    return os.path.join(node.dir, "nbd.sock")


def uri_of(node: Node) -> str:
    """The same for an NBD client."""
    return "nbd+unix://?socket=" + socket_of(node)


def serve(node: Node) -> subprocess.Popen[bytes]:
    """Starts nbdkit on a node whose daemon is starting, and waits until it listens."""
    node.watch()
    node.change(lambda _: True, 0)
    folder = os.path.join(node.dir, "disk")
    os.mkdir(folder)
    server = subprocess.Popen(
        ["nbdkit", "--exit-with-parent", "-U", socket_of(node),
         os.path.join(node.build, "apps/disk/nbdkit-coronet-plugin.so"),
         f"dir={folder}", f"size={SIZE}"], env=node.env, stdin=subprocess.DEVNULL)
    while not os.path.exists(socket_of(node)):
        if server.poll() is not None:
            raise Failed(f"nbdkit of node {node.number} does not start")
        time.sleep(0.01)
    return server


def run(*command: str) -> bytes:
    """Runs a program that must succeed, and returns its output."""
    done = subprocess.run(command, stdout=subprocess.PIPE, timeout=SECONDS, check=False)
    if done.returncode != 0:
        raise Failed(f"{command[0]} ended with {done.returncode}")
    return done.stdout


def make_image(folder: str) -> str:
    """Makes a file system that is mostly full, and returns its path."""
    image, files = os.path.join(folder, "ext4.img"), os.path.join(folder, "files")
    shutil.copytree(MANUAL, files)
    with open(os.path.join(files, "random"), "wb") as f:
        f.write(os.urandom(SIZE * 3 // 4))
    mke2fs = shutil.which("mke2fs", path=os.environ["PATH"] + ":/usr/sbin:/sbin") or "mke2fs"
    run(mke2fs, "-q", "-t", "ext4", "-d", files, image, f"{SIZE >> 10}k")
    say(f"an ext4 image of {SIZE >> 20} MiB holds Coronet's manual and a file of random bytes")
    return image


def copy_half(image: str, node: Node, server: subprocess.Popen[bytes]) -> int:
    """Copies the image in, and kills the node at 50 %. Returns how much was acknowledged."""
    percent = 0
    with subprocess.Popen(["nbdcopy", "--synchronous", "--no-extents", "--sparse=0", "--progress=1",
                           image, uri_of(node)], stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL) as copy:
        assert copy.stdout is not None
        while percent < 50 and (line := copy.stdout.readline()):
            percent = int(line.split(b"/")[0])
        server.kill()
        node.kill()
        copy.communicate(timeout=SECONDS)
    if percent < 50:
        raise Failed(f"nbdcopy ended at {percent} %")
    say(f"at {percent} %, node 1 is killed (SIGKILL); nbdcopy ends with status {copy.returncode}")
    return SIZE * percent // 100 >> 20 << 20


def copy_and_compare(nodes: list[Node], conf: str, servers: list[subprocess.Popen[bytes]]) -> None:
    """The demonstration. `servers` has the nbdkit processes."""
    title("Three nodes start, each with a copy of the disk that it serves over NBD")
    for node in nodes:
        node.start(conf)
    servers.extend(serve(node) for node in nodes)
    image = make_image(os.path.dirname(conf))

    title("nbdcopy copies the image in through node 1")
    kept = copy_half(image, nodes[0], servers[0])

    title(f"The rest, from {kept >> 20} MiB on, goes through node 2")
    rest = ("--filter=offset", f"offset={kept}", "]")
    run("nbdcopy", "--", "[", "nbdkit", "-r", "file", image, *rest,
        "[", "nbdkit", "nbd", f"socket={socket_of(nodes[1])}", *rest)

    title("The disk is read through node 3")
    with open(image, "rb") as f:
        digests = [hashlib.sha256(data).hexdigest()
                   for data in (f.read(), run("nbdcopy", uri_of(nodes[2]), "-"))]
    say(f"image: SHA-256 {digests[0]}")
    say(f"disk:  SHA-256 {digests[1]}")
    if digests[0] != digests[1]:
        raise Failed("the disk differs from the image")
    say("equal: all that node 1 had acknowledged is there")


def demonstrate(nodes: list[Node], conf: str) -> None:
    """Runs the demonstration, and leaves no nbdkit behind."""
    servers: list[subprocess.Popen[bytes]] = []
    try:
        copy_and_compare(nodes, conf, servers)
    finally:
        for server in servers:
            server.kill()
            server.wait()


if __name__ == "__main__":
    sys.exit(main(demonstrate))

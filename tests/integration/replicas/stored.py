# SPDX-License-Identifier: BSD-3-Clause
"""The archives in tests/data that releases have written, and the service that runs on some."""

import json
import pathlib
import subprocess
import sys
import tarfile

import harness
import netns
import vsrun
from console import Console, final_states

SIZE = 8 << 20  # of each recorded disk
NODES = (1, 2, 3)


def archives(kind):
    """By name."""
    paths = sorted(pathlib.Path(harness.ROOT, "tests", "data", kind).glob("*.tar.xz"))
    return {path.name.removesuffix(".tar.xz"): path for path in paths}


def unpack(archive, folder):
    """Returns its expected.json."""
    if sys.byteorder != "little":
        raise vsrun.NotRun("the recorded files are little-endian")
    with tarfile.open(archive) as tar:
        tar.extraction_filter = getattr(tarfile, "data_filter", None)
        tar.extractall(folder)
    return json.loads(pathlib.Path(folder, "expected.json").read_text(encoding="utf-8"))


class Books:
    """The example order_book on three nodes, with its directories in `folder`."""

    def __init__(self, build):
        self.build, self.running = build, {}
        self.cluster = netns.Cluster(dict.fromkeys(NODES, netns.Coronet.of_build(build)))
        self.folder = pathlib.Path(self.cluster.dir, "archive")
        self.folder.mkdir()
        self.key, self.address = f"{self.cluster.dir}/key", f"{netns.PREFIX}.1:7100"
        self.replica("keygen", self.key)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.cluster.close()

    def coronet(self, *argv, check=True):
        return self.cluster.run(1, [f"{self.build}/apps/coronet/coronet", *map(str, argv)],
                                check=check)

    def replica(self, *argv, check=True):
        return self.coronet("replica", *argv, check=check)

    def dump(self, path):
        return [json.loads(line) for line in self.replica("dump", path).stdout.splitlines()]

    def start(self, *nodes, directory=None):
        self.cluster.start()
        self.cluster.wait_ring(list(NODES))
        for node in nodes:
            self.running[node] = Console(f"node {node}", self.cluster.popen(
                node, [f"{self.build}/apps/examples/order_book", str(len(nodes)), "--dir",
                       directory or self.folder / f"replica{node}", "--listen", ":7100", "--key",
                       self.key], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        for console in self.running.values():
            console.wait_ready(len(nodes))

    def order(self, *lines):
        console = self.running[1]
        for line in lines:
            count = len(console.outcomes)
            console.ask(line)
            vsrun.wait_for(lambda n=count: len(console.outcomes) > n, 60, f"{line} is not done")

    def books(self):
        return final_states(list(self.running.values()), "book")

    def stop(self):
        while self.running:
            self.running.popitem()[1].kill()
        self.cluster.stop()

# SPDX-License-Identifier: BSD-3-Clause
"""The replicated disk of apps/examples on a cluster of three, for its test and its benchmark."""

import contextlib
import os
import shutil
import subprocess

import netns
import vsrun

NODES = (1, 2, 3)


class Disk:
    """A cluster whose nodes each serve the disk at a socket; a context manager."""

    def __init__(self, build, size, folder=None, **cluster):
        self.plugin = os.path.join(build, "apps", "examples", "replicated_disk.so")
        for tool in ("nbdkit", "nbdcopy", "qemu-io", "fio"):
            if shutil.which(tool) is None or not os.path.exists(self.plugin):
                raise vsrun.NotRun(f"needs {tool}, and a build with nbdkit-plugin-dev")
        kind = netns.Coronet.of_build(build)
        self.cluster = netns.Cluster({n: kind for n in NODES}, **cluster)
        self.size, self.folder, self.servers = size, folder or self.cluster.dir, {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.cluster.close()

    def dir(self, node):
        return os.path.join(self.folder, f"disk{node}")

    def socket(self, node):
        return os.path.join(self.cluster.dir, f"nbd{node}")

    def uri(self, node):
        return "nbd+unix://?socket=" + self.socket(node)

    def command(self, node, size=None):
        return ["nbdkit", "-f", "-U", self.socket(node), self.plugin, f"dir={self.dir(node)}",
                f"size={size or self.size}"]

    def start(self, *nodes):
        """Starts the nodes' daemons unless they run, and their servers."""
        self.cluster.start()
        self.cluster.wait_ring(list(NODES))
        for node in nodes:
            os.makedirs(self.dir(node), exist_ok=True)
            self.servers[node] = self.cluster.popen(node, self.command(node),
                                                    env=self.cluster.nodes[node].kind.load_env(),
                                                    stdin=subprocess.DEVNULL)
        for node in nodes:
            vsrun.wait_for(lambda n=node: os.path.exists(self.socket(n)), 60, "nbdkit is not up")

    def kill(self, *nodes):
        """SIGKILL for the nodes' servers and daemons."""
        for node in nodes:
            self.servers[node].kill()
        self.cluster.kill(*nodes)
        for node in nodes:
            self.servers.pop(node).wait()
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self.socket(node))

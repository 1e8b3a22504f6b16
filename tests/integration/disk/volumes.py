# SPDX-License-Identifier: BSD-3-Clause
"""The volumes of the replicated disk, in files and on devices: copying them, and putting them
back behind a node's back."""

import contextlib
import os
import pathlib

import harness  # noqa: F401
import vsrun
from checks import expect
from nbd_disk import NODES, connect, everywhere, loop_device

MIB = 1 << 20
ALARM = "is repaired from"


class Volumes(contextlib.ExitStack):
    """Gives some nodes of a disk a device, and knows the disk's content."""

    def __init__(self, disk, on_devices=()):
        super().__init__()
        self.disk, self.content = disk, bytearray(disk.size)
        self.paths = {node: disk.file(node, "volume") for node in NODES}
        for node in on_devices:
            name = self.enter_context(loop_device(self.backing(node), 2 * disk.size + MIB))
            self.paths[node], disk.parameters[node] = pathlib.Path(name), [f"device={name}"]

    def backing(self, node):
        """The file behind a node's device. It lacks what is only in the device's page cache."""
        return pathlib.Path(self.disk.cluster.dir, f"device{node}")

    def write(self, node, offset, length, times=1):
        client, data = connect(self.disk, node), os.urandom(length)
        for _ in range(times):
            client.write(offset, data)
        self.content[offset:offset + length] = data

    def verify(self):
        everywhere(self.disk, 0, self.content)

    def checkpoint(self, node):
        return int.from_bytes(self.disk.file(node, "index").read_bytes()[:8], "little")

    def await_checkpoints(self, *nodes):
        """Waits until these nodes' checkpoints have all writes so far."""
        def is_stored(node):
            # The second checkpoint from now has begun after now; each connection logs a fence.
            seen[node].add(self.checkpoint(node))
            return len(seen[node]) > 2

        seen = {node: set() for node in nodes}
        vsrun.wait_for(lambda: connect(self.disk, nodes[0]) and all([is_stored(n) for n in nodes]),
                       60, "no checkpoint is taken")

    def stop(self, *nodes):
        """Kills these nodes' servers, once their checkpoints have all writes so far."""
        self.verify()
        self.await_checkpoints(*nodes)
        self.disk.kill_servers(*nodes)

    def copy(self, *nodes):
        return {node: self.paths[node].read_bytes() for node in nodes}

    def put_back(self, copies):
        """In place, as `cp` and `dd` do."""
        for node, data in copies.items():
            self.paths[node].write_bytes(data)

    def segments(self, node):
        """The numbers of the node's log files."""
        return [int(file.name.split("-")[1])
                for file in self.disk.file(node, "replica").glob("segment-*")]

    def trim_logs(self, segment=1):
        """Writes until no node that runs has its log up to this segment."""
        def is_trimmed():
            self.write(min(self.disk.servers), 0, MIB, times=8)
            return all(min(self.segments(node)) > segment for node in self.disk.servers)

        vsrun.wait_for(is_trimmed, 120, "the logs are not trimmed")

    def has_content(self, node):
        """Whether the volume itself has it, which no client has to read for that."""
        start = MIB if self.paths[node].is_block_device() else 0
        return self.paths[node].read_bytes().startswith(self.content, start)

    def await_content(self, *nodes):
        vsrun.wait_for(lambda: all(map(self.has_content, nodes)), 60, "a volume is not repaired")

    def expect_repairs(self, *nodes):
        """Exactly these nodes have logged a repair."""
        found = [node for node in NODES if ALARM in self.disk.errors(node)]
        expect(found == list(nodes), f"repairs on {found}, expected on {nodes}")

# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that are guests: one can be saved and restored, and its daemon's clock shows no pause."""

import pathlib
import struct
import time

import harness  # noqa: F401
from hosts import Hosts

LAG = struct.Struct("q")


class Guests(Hosts):
    """Each daemon runs with guest_clock.c."""

    def _clock(self, node):
        return pathlib.Path(self.cluster.nodes[node].dir, "clock")

    def spawn(self, node, name, *argv):
        if name == "daemon":
            self._clock(node).write_bytes(LAG.pack(0))
            library = pathlib.Path(self.witness).with_name("guest_clock.so")
            argv = ("env", f"LD_PRELOAD={library}", f"GUEST_CLOCK={self._clock(node)}", *argv)
        super().spawn(node, name, *argv)

    def save(self, node, seconds):
        """The guest is away for so long, and receives nothing meanwhile."""
        self.pause(node)
        since = time.monotonic_ns()
        self.unplug(node)
        self.sleep(seconds)
        self.plug(node)
        with self._clock(node).open("r+b") as clock:
            (lag,) = LAG.unpack(clock.read())
            clock.seek(0)
            clock.write(LAG.pack(lag + time.monotonic_ns() - since))
        self.resume(node)

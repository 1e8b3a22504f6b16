# SPDX-License-Identifier: BSD-3-Clause
"""A service with a large state, on disks of the size that the manual asks for."""

import os
import subprocess

import harness  # noqa: F401
import ledger
from chain import FIRST_HOST, Chain
from checks import expect

STATE_MIB, REQUEST_LEN = 200, 128 << 10
# The manual's room: three snapshots, the log that is kept, and 200 MiB.
ROOM_MIB = 3 * STATE_MIB + 64 + 200


class Disks(Chain):
    def __init__(self, args, **settings):
        super().__init__(args, rate=0, disks=True, options={"ballast": STATE_MIB}, **settings)
        self.fillers = self.leave_free(ROOM_MIB)

    def leave_free(self, mib):
        """Fills the rest of each disk. Returns {file: its length}."""
        lengths = {path: os.path.getsize(path) - (mib << 20) for path in map(self.fill, self.nodes)}
        for path, length in lengths.items():
            os.truncate(path, length)
        return lengths

    def restore_room(self):
        for path, length in self.fillers.items():
            os.truncate(path, length)

    def is_full(self):
        return sum(console.status()["reason"] == str(ledger.DISK_FULL)
                   for console in self.running.values()) > 1

    def flood(self, mib):
        """Returns whether a client gets so much written, before a majority's disks stay full."""
        argv = self._client_argv(count=(mib << 20) // REQUEST_LEN, size=REQUEST_LEN,
                                 trace="/dev/null")
        with self.cluster.popen(FIRST_HOST, argv, stderr=subprocess.PIPE, text=True) as client:
            n_full = 0
            for _ in range(600):
                try:
                    errors = client.communicate(timeout=1)[1]
                except subprocess.TimeoutExpired:
                    n_full = n_full + 1 if self.is_full() else 0
                    if n_full < 10:
                        continue
                    break
                expect(client.returncode == 0, errors)
                return True
            client.kill()
        return False

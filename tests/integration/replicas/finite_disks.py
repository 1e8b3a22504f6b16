# SPDX-License-Identifier: BSD-3-Clause
"""A service with a large state, on disks of the size that the manual asks for."""

import contextlib
import os
import subprocess
import time

import harness  # noqa: F401
import ledger
from chain import FIRST_HOST, Chain
from checks import expect

STATE_MIB, REQUEST_LEN = 200, 128 << 10
# The manual's room: three snapshots, the log that is kept, and 200 MiB.
ROOM_MIB = 3 * STATE_MIB + 64 + 200
STILL_S = 300


class Disks(Chain):
    def __init__(self, args, **settings):
        settings.setdefault("options", {"ballast": STATE_MIB})
        super().__init__(args, rate=0, disks=True, **settings)
        self.fillers = self.leave_free(ROOM_MIB)

    def leave_free(self, mib):
        """Fills the rest of each disk. Returns {file: its length}."""
        lengths = {path: os.path.getsize(path) - (mib << 20) for path in map(self.fill, self.nodes)}
        for path, length in lengths.items():
            os.truncate(path, length)
        return lengths

    def _kept_len(self, node):
        """The length of a replica's log and snapshot. The free space does not tell its room: spare
        segments are room too, and so is a second snapshot that is about to fail."""
        while True:
            files = self.files(node)
            snapshot = next(path for path in files if "/snapshot-" in path)
            with contextlib.suppress(FileNotFoundError):  # a segment has just been renamed
                return sum(512 * os.stat(path).st_blocks for path in files
                           if path == snapshot or "/segment" in path)

    def run_short(self, times=2):
        """Other files leave too little room for a snapshot, and writes go on until that stops them.
        Each further time the files shrink, again by too little."""
        expect(self.flood(STATE_MIB // 4), "the writes stand still")
        self.admin(1, "snapshot", "--timeout=60", "ledger")
        expect(self.flood(STATE_MIB // 2), "the writes stand still")
        for _ in range(times):
            for node in self.nodes:
                path = self.fill(node)
                excess = ((ROOM_MIB - STATE_MIB + 20) << 20) - self._kept_len(node)
                os.truncate(path, min(os.path.getsize(path), self.fillers[path] + max(excess, 0)))
            self.fresh_replicas()
            expect(not self.flood(STATE_MIB + 20), "the disks do not fill")

    def restore_room(self):
        for path, length in self.fillers.items():
            os.truncate(path, length)

    def is_full(self, n_full_max=1):
        return sum(console.status()["reason"] == str(ledger.DISK_FULL)
                   for console in self.running.values()) > n_full_max

    def last_index(self):
        return max(int(console.status()["index"]) for console in self.running.values())

    def flood(self, mib, n_full_max=1):
        """Returns whether a client gets so much written, before more disks than that stay full or
        the writes stand still. A slow host or build may take any time."""
        argv = self._client_argv(count=(mib << 20) // REQUEST_LEN, size=REQUEST_LEN,
                                 trace="/dev/null")
        with self.cluster.popen(FIRST_HOST, argv, stderr=subprocess.PIPE, text=True) as client:
            n_full, index, advanced = 0, None, time.monotonic()
            while time.monotonic() - advanced < STILL_S:
                try:
                    errors = client.communicate(timeout=1)[1]
                except subprocess.TimeoutExpired:
                    if (now := self.last_index()) != index:
                        index, advanced = now, time.monotonic()
                    n_full = n_full + 1 if self.is_full(n_full_max) else 0
                    if n_full < 10:
                        continue
                    break
                expect(client.returncode == 0, errors)
                return True
            client.kill()
        return False

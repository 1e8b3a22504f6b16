# SPDX-License-Identifier: BSD-3-Clause
"""Counts the bytes that a process copies and hashes; perf/byte_counts.c says what is seen.

    counts = ByteCounts(run)
    ...start the process as [*counts.command, program, ...], and let it warm up...
    counts.zero()
    ...send n bytes...
    figures = counts.per_byte(n)
"""

import struct
import tempfile
from pathlib import Path

import isolate
from results import Figures
from section import Run, Void

COPIES, HASHES = "[copies of a byte]", "[hashes of a byte]"


class ByteCounts:
    """The counts of one process of any build, which is started with `command` in front."""

    def __init__(self, run: Run) -> None:
        self.file = Path(tempfile.mkdtemp(dir=isolate.directory()), "counts")
        self.command = ["env", f"LD_PRELOAD={run.program('perf/libbyte-counts.so')}",
                        f"BYTE_COUNTS={self.file}", "GLIBC_TUNABLES=glibc.cpu.hwcaps=-AVX2"]
        self.before = (0, 0)

    def _read(self) -> tuple[int, int]:
        copied, hashed = struct.unpack("QQ", self.file.read_bytes())
        return copied, hashed

    def zero(self) -> None:
        self.before = self._read()

    def per_byte(self, n_bytes: int) -> Figures:
        """The counts since zero(), for each of so many bytes."""
        if not n_bytes:
            raise Void("no byte got through")
        return {title: (now - before) / n_bytes
                for title, now, before in zip((COPIES, HASHES), self._read(), self.before)}

# SPDX-License-Identifier: BSD-3-Clause
"""Counts the instructions that a process runs within some functions, with valgrind's callgrind."""

import re
import subprocess
import tempfile
from pathlib import Path

import isolate
from section import Void


class Counter:
    """The count of one process, which is started with `command` in front."""

    def __init__(self, *functions: str) -> None:
        self.folder = Path(tempfile.mkdtemp(dir=isolate.directory()))
        self.pipes = f"--vgdb-prefix={self.folder}/vgdb"
        # Valgrind runs one thread at a time. With its default lock, a thread that spins can keep
        # the control thread from ever running.
        self.command = ["valgrind", "--quiet", "--tool=callgrind", "--fair-sched=yes", self.pipes,
                        f"--callgrind-out-file={self.folder}/profile",
                        *(f"--toggle-collect={name}" for name in functions)]

    def tell(self, pid: int, order: str) -> None:
        """Has a running process `zero` its count, or `dump` it as it does at its end."""
        subprocess.run(["vgdb", self.pipes, f"--pid={pid}", order], capture_output=True,
                       timeout=30, check=True)

    def profile(self) -> str:
        """The first dump, as callgrind_annotate reads it."""
        early = self.folder / "profile.1"
        return (early if early.exists() else self.folder / "profile").read_text(encoding="utf-8")

    def instructions(self) -> int:
        found = re.search(r"(?m)^totals: ([1-9]\d*)", self.profile())
        if not found:
            raise Void("callgrind has counted nothing; if LTO has inlined the counted function, "
                       "give --build a build without LTO")
        return int(found[1])

# SPDX-License-Identifier: BSD-3-Clause
"""Reserves hugepages of the host for the scripts that need them, and gives them back."""

import contextlib
import os
import pathlib

# Each of these scripts needs 160 free pages, and the daemons of those beside it take some too.
WANTED = 1024


@contextlib.contextmanager
def reserved():
    """Yields how many pages the host has meanwhile. Only root can add any. A part that lacks pages
    says so itself, and counts as not run."""
    sysctls = pathlib.Path(os.environ.get("CORONET_VM_SYSCTLS", "/proc/sys/vm"))
    pool = sysctls / "nr_hugepages"

    def size():
        return int(pool.read_text()) if pool.exists() else 0

    def write(path, number):
        with contextlib.suppress(OSError):
            path.write_text(f"{number}\n")

    before = size()
    try:
        if before < WANTED:
            write(sysctls / "compact_memory", 1)
            write(pool, WANTED)
        if size() < WANTED:  # after the builds, cached files can leave too few whole pages
            write(sysctls / "drop_caches", 3)
            write(sysctls / "compact_memory", 1)
            write(pool, WANTED)
        yield size()
    finally:
        if before < WANTED:
            write(pool, before)

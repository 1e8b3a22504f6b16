# SPDX-License-Identifier: BSD-3-Clause
"""Reserves hugepages for a demonstration or a measurement, and gives them back."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

POOL = Path("/sys/kernel/mm/hugepages/hugepages-2048kB")
PAGE_MIB = 2


def _count(name: str) -> int:
    return int((POOL / f"{name}_hugepages").read_text(encoding="ascii"))


def _grow(pages: int) -> int:
    """Returns by how many pages the kernel has changed its pool."""
    before = _count("nr")
    (POOL / "nr_hugepages").write_text(str(max(before + pages, 0)), encoding="ascii")
    return _count("nr") - before


@contextmanager
def reserved(mib: int) -> Iterator[bool]:
    """Adds pages to the host's pool, whose own may be meant for others. Yields whether all came."""
    pages, added = -(-mib // PAGE_MIB), 0
    try:
        with suppress(OSError):
            added = _grow(pages)
        yield added >= pages
    finally:
        if added:
            _grow(-added)

# SPDX-License-Identifier: BSD-3-Clause
"""Reserves hugepages for a demonstration or a measurement, and gives them back."""

import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

POOL = Path("/sys/kernel/mm/hugepages/hugepages-2048kB")
PAGE_MIB = 2


def _count(name: str) -> int:
    return int((POOL / f"{name}_hugepages").read_text(encoding="ascii"))


def _size() -> int:
    """Without the surplus: pages that have left the pool, but are still mapped."""
    return _count("nr") - _count("surplus")


def _grow(pages: int) -> int:
    """Returns by how many pages the kernel has changed its pool."""
    before = _size()
    (POOL / "nr_hugepages").write_text(str(max(before + pages, 0)), encoding="ascii")
    return _size() - before


@contextmanager
def _signals_held() -> Iterator[None]:
    before = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


@contextmanager
def reserved(mib: int) -> Iterator[bool]:
    """Adds pages to the host's pool, whose own may be meant for others. Yields whether all came."""
    pages, added = -(-mib // PAGE_MIB), 0
    try:
        # The kernel may take seconds, and a ^C meanwhile must not lose the count.
        with _signals_held(), suppress(OSError):
            added = _grow(pages)
        yield added >= pages
    finally:
        if added:
            _grow(-added)

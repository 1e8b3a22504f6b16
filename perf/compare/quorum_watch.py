#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prints a line for each notification of libquorum, until the daemon ends: the time of
CLOCK_MONOTONIC [s], 1 or 0 for quorum, and the members."""

import ctypes
import sys
import time
from collections.abc import Callable
from typing import Any

CS_OK, CS_DISPATCH_BLOCKING, CS_TRACK_CURRENT, CS_TRACK_CHANGES = 1, 3, 1, 2
CS_ERR_TRY_AGAIN = 6
RETRY_S = 0.01
NOTIFY = ctypes.CFUNCTYPE(None, ctypes.c_uint64, ctypes.c_uint32, ctypes.c_uint64, ctypes.c_uint32,
                          ctypes.POINTER(ctypes.c_uint32))


def notify(_handle: int, quorate: int, _ring: int, n_members: int, members: Any) -> None:
    print(time.monotonic(), quorate, *members[:n_members], flush=True)


def call(function: Callable[..., int], *args: object) -> None:
    """A daemon that has not synchronised its ring yet asks its clients to try again."""
    while (error := function(*args)) == CS_ERR_TRY_AGAIN:
        time.sleep(RETRY_S)
    if error != CS_OK:
        sys.exit(f"quorum_watch.py: {function.__name__}: error {error}")


def main() -> int:
    lib, callback = ctypes.CDLL("libquorum.so.5"), NOTIFY(notify)
    handle, kind = ctypes.c_uint64(), ctypes.c_uint32()
    call(lib.quorum_initialize, *map(ctypes.byref, (handle, callback, kind)))
    call(lib.quorum_trackstart, handle, CS_TRACK_CURRENT | CS_TRACK_CHANGES)
    lib.quorum_dispatch(handle, CS_DISPATCH_BLOCKING)
    return 0


if __name__ == "__main__":
    sys.exit(main())

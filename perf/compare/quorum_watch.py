#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prints a line for each notification of libquorum, until the daemon ends: the time of
CLOCK_MONOTONIC [s], 1 or 0 for quorum, and the members."""

import ctypes
import sys
import time
from typing import Any

CS_OK, CS_DISPATCH_BLOCKING, CS_TRACK_CURRENT, CS_TRACK_CHANGES = 1, 3, 1, 2
NOTIFY = ctypes.CFUNCTYPE(None, ctypes.c_uint64, ctypes.c_uint32, ctypes.c_uint64, ctypes.c_uint32,
                          ctypes.POINTER(ctypes.c_uint32))


def notify(_handle: int, quorate: int, _ring: int, n_members: int, members: Any) -> None:
    print(time.monotonic(), quorate, *members[:n_members], flush=True)


def main() -> int:
    lib, callback = ctypes.CDLL("libquorum.so.5"), NOTIFY(notify)
    handle, kind = ctypes.c_uint64(), ctypes.c_uint32()
    if lib.quorum_initialize(*map(ctypes.byref, (handle, callback, kind))) != CS_OK:
        return 1
    if lib.quorum_trackstart(handle, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK:
        return 1
    lib.quorum_dispatch(handle, CS_DISPATCH_BLOCKING)
    return 0


if __name__ == "__main__":
    sys.exit(main())

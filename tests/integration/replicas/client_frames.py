# SPDX-License-Identifier: BSD-3-Clause
"""Frames of the service's client protocol, for tests that speak it by hand."""

import struct

HEADER = struct.Struct("=IHHQQQ")


def frame(kind, data=b"", code=0, number=0, serial=0):
    return HEADER.pack(len(data), kind, code, number, serial, 0) + data

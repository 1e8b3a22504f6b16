# SPDX-License-Identifier: BSD-3-Clause
"""Runs in the guest, and reads daemons' counters for guest_ring.py. Tests poll counters, and each
start of `coronet stats` costs an emulated CPU half a second.

A line of input has a runtime directory and the names of counters. The answer is a line with their
values, and "-" for each that no daemon there has."""

import os
import socket
import struct
import sys

# struct cn_attach_hello, of a client that wants the pages alone.
HELLO = struct.pack("=IHHII", 0x49504E43, 2, 0xFFFF, 36864, 1052672)
OFFER_SIZE, PAGES_MAX = 64, 4
# struct cn_stats_page and struct cn_stat.
PAGE_MAGIC, PAGE_SIZE = b"CNST", 32768
NAME_SIZE, VALUE_AT = 55, 56


def read_pages(directory):
    """The daemon's pages of named counters; none if it does not answer."""
    with socket.socket(socket.AF_UNIX) as s:
        s.settimeout(5)
        try:
            s.connect(f"{directory}/ipc.sock")
            s.sendall(HELLO)
            fds = socket.recv_fds(s, OFFER_SIZE, PAGES_MAX)[1]
        except OSError:
            return b""
    pages = [os.pread(fd, PAGE_SIZE, 0) for fd in fds if os.pread(fd, 4, 0) == PAGE_MAGIC]
    for fd in fds:
        os.close(fd)
    return b"".join(pages)


def value(pages, name):
    at = pages.find(name.encode().ljust(NAME_SIZE, b"\0"))
    return struct.unpack_from("=Q", pages, at + VALUE_AT)[0] if at >= 0 else "-"


def main():
    for line in sys.stdin:
        directory, *names = line.split()
        pages = read_pages(directory)
        print(*(value(pages, name) for name in names), flush=True)


if __name__ == "__main__":
    main()

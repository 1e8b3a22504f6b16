#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What the replicated disk has acknowledged must be on the medium, on every kind of volume. The
page cache can show something else, so these tests read behind it."""

import os

import harness  # noqa: F401
import nbd_client as nbd
import vsrun
from media import MIB, Media
from nbd_disk import NODES, connect, everywhere, part

SIZE = 4 * MIB
TOTEM = {"token": 3000, "token_coefficient": 0}


def zeros_within_a_page(disk, _args):
    """The devices cannot write zeros, and the page is cached and clean when they are asked to."""
    with Media(disk) as media:
        for node in NODES:
            media.device(node, 512, writes_zeros=False, discards=False)
        disk.start(*NODES)
        client, content = connect(disk, 1), bytearray(os.urandom(65536))
        client.write(0, content)
        everywhere(disk, 0, content)
        media.drop_caches()
        everywhere(disk, 0, content)
        for command, offset, length in (nbd.ZERO, 512, 1024), (nbd.TRIM, 11264, 8192):
            client.request(command, offset, length=length)
            content[offset:offset + length] = bytes(length)
        everywhere(disk, 0, content)
        media.drop_caches()
        everywhere(disk, 0, content)


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [part(zeros_within_a_page, SIZE, (), totem=TOTEM)])


if __name__ == "__main__":
    main()

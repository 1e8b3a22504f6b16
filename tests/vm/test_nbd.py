#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The steps of docs/disk.md that need the kernel's NBD driver, whose module is not the machine's
to load. What happens in the guest is in nbd_mount.py."""

import vmtest
from vmtest import inside


def main() -> None:
    args = vmtest.arguments(__doc__)
    for program, package in ("nbd-client",) * 2, ("nbdkit",) * 2, ("qemu-nbd", "qemu-utils"):
        vmtest.need_or_skip(program, package)
    with vmtest.boot_or_skip(memory=3072, modules=("bridge", "veth", "ext4", "crc32c")) as g:
        vmtest.parts(g, args, [("mounting", lambda: inside(g, "nbd_mount.py", args.build))])


if __name__ == "__main__":
    main()

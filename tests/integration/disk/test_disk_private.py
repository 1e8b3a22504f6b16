#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Only their owner can read the disk's files. A start corrects their modes, but not that of a
folder that holds other files too."""

import argparse
import os
import subprocess
from pathlib import Path

import harness  # noqa: F401
import vsrun
from checks import expect_equal
from nbd_disk import NODES, Disk, connect, everywhere, part


def open_to_others(folder: str) -> set[str]:
    return {str(path.relative_to(folder)) for path in (Path(folder), *Path(folder).rglob("*"))
            if path.stat().st_mode & 0o077}


def a_start_corrects_the_modes(disk: Disk, _args: argparse.Namespace) -> None:
    connect(disk, 1).write(0, b"data")
    disk.kill_servers(*NODES)
    expect_equal("a new disk's open files", open_to_others(disk.dir(1)), set())
    disk.file(2, "notes").touch()
    subprocess.run(["chmod", "-R", "go+rX", *map(disk.dir, NODES)], check=True)
    disk.start(*NODES)
    everywhere(disk, 0, b"data")
    disk.kill_servers(*NODES)
    expect_equal("an old disk's open files", open_to_others(disk.dir(1)), set())
    expect_equal("those in a shared folder", open_to_others(disk.dir(2)), {".", "notes"})


if __name__ == "__main__":
    os.umask(0o022)
    vsrun.parts(vsrun.arguments(__doc__), [part(a_start_corrects_the_modes, 1 << 20)])

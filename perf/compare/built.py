# SPDX-License-Identifier: BSD-3-Clause
"""The build that a comparison measures."""

import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
FOLDER = os.path.join(ROOT, "out", "build")


def argument(parser):
    """Adds --build, whose default is made if it is not there."""
    parser.add_argument("--build", metavar="DIR",
                        help="meson build folder (out/build, which is made if need be)")


def folder(name):
    """The folder that --build names, or a release build of this tree."""
    if name is not None:
        return os.path.abspath(name)
    if not os.path.exists(os.path.join(FOLDER, "build.ninja")):
        print(f"building Coronet in {FOLDER}", file=sys.stderr, flush=True)
        subprocess.run(["meson", "setup", FOLDER, ROOT, "-Dbuildtype=release", "-Db_lto=true",
                        "-Dtests=disabled"], stdout=subprocess.DEVNULL, check=True)
    subprocess.run(["ninja", "-C", FOLDER, "--quiet"], stdout=sys.stderr, check=True)
    return FOLDER

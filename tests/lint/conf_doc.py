#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that docs/reference/configuration.md is what the table of keys prints now.

usage: conf_doc.py CORONET PAGE [--write]
"""
import pathlib
import subprocess
import sys


def main(argv):
    coronet, page = argv[1], pathlib.Path(argv[2])
    fresh = subprocess.run([coronet, "conf", "doc"], capture_output=True, check=True).stdout
    if "--write" in argv:
        page.write_bytes(fresh)
        return 0
    if page.read_bytes() == fresh:
        return 0
    print(f"{page} is stale: run {argv[0]} {coronet} {page} --write")
    return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv))

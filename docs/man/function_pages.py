#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""function_pages.py FOLDER PAGE...: fills FOLDER with a page for each coronet_* function that the
pages describe, so that `man NAME` finds it. The functions of Corosync's libraries get none, because
its development packages own those names."""

import re
import shutil
import sys
from pathlib import Path


def main() -> None:
    folder, *pages = (Path(argument) for argument in sys.argv[1:])
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    for page in pages:
        for name in re.findall(r"^\.It Fn (coronet_\w+)$", page.read_text(encoding="utf-8"), re.M):
            if name not in (other.stem for other in pages):
                (folder / f"{name}.3").write_text(f".so man3/{page.name}\n", encoding="utf-8")


if __name__ == "__main__":
    main()

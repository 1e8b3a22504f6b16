#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Writes the C source of what embedded.h declares.

The help texts come from the reference's tables of statistics. tests/lint/docs.py keeps those equal
to the tables in the source, some of which only compile with DPDK's or RDMA's headers.
"""

import argparse
import json
import re
from pathlib import Path
from typing import Iterator

CONTENT_TYPES = {
    ".css": "text/css; charset=utf-8",
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".svg": "image/svg+xml",
}
ROW = re.compile(r"^\| `(\w+\.[\w.]+)` \| (.+) \|$", re.MULTILINE)


def file_table(files: list[Path]) -> Iterator[str]:
    """The lines that define cn_embedded_files."""
    for index, file in enumerate(files):
        data = ",".join(map(str, file.read_bytes()))
        yield f"static const unsigned char file{index}[] = {{{data}}};"
    yield "const struct cn_embedded_file cn_embedded_files[] = {"
    for index, file in enumerate(files):
        path = "/" if file.name == "index.html" else f"/{file.name}"
        yield f'\t{{"{path}", "{CONTENT_TYPES[file.suffix]}", file{index}, sizeof file{index}}},'
    yield "\t{0}};"


def help_table(reference: str) -> Iterator[str]:
    """The lines that define cn_embedded_help."""
    yield "const struct cn_embedded_help cn_embedded_help[] = {"
    rows = ROW.findall(reference)
    second_link = [(name.replace("rdma.", "rdma.link1.", 1), meaning)
                   for name, meaning in rows if name.startswith("rdma.")]
    for name, meaning in rows + second_link:
        pattern = name.replace(".N.", ".[0-9].")
        text = json.dumps(f"{name}: {meaning.replace('`', '')}.", ensure_ascii=False)
        yield f'\t{{"{pattern}", {text}}},'
    yield "\t{0}};"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--output", type=Path, required=True)
    parser.add_argument("statistics", type=Path, help="the reference page of the statistics")
    parser.add_argument("files", type=Path, nargs="+", help="the files of the live page")
    args = parser.parse_args()
    lines = ['#include "apps/coronet/serve/embedded.h"', *file_table(args.files),
             *help_table(args.statistics.read_text(encoding="utf-8"))]
    args.output.write_text("\n".join(lines) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()

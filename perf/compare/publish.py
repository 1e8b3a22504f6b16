#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Publishes perf/results/performance.json, a result of perf/compare/compare: it writes
docs/performance.md, docs/reference/measurements.md and docs/internals/counts.md from their
templates beside this file, the plots in docs/img, and the headline of README.md.

In a template, {{NAME: NODES}} stands for the table of a section or of summary.py. NODES says how
many nodes there are and how they wait, and goes into the table's corner.

No file is changed if the result lacks a section, is of a shortened run, or of several machines.
"""

import argparse
import os
import re
import sys
from pathlib import Path

import paths  # before the modules that need it
import ahead
import charts
import headline
import results
import summary
import tables
from results import Results
from sections import SECTIONS

RESULT = "perf/results/performance.json"
PAGE, FURTHER, IMAGES = "docs/performance.md", "docs/reference/measurements.md", "docs/img"
PAGES = (PAGE, FURTHER, "docs/internals/counts.md")
BEGIN, END = "<!-- headline: begin -->\n", "<!-- headline: end -->"


def require_whole(found: Results) -> None:
    lacking = [name for name, s in SECTIONS.items() if name not in found and not s.on_request]
    if lacking:
        raise ValueError(f"{RESULT} lacks {', '.join(lacking)}: run compare with --continue")
    for name, sheet in found.items():
        if sheet.draft:
            raise ValueError(f"{name} was measured with {', '.join(sheet.draft)}: repeat it "
                             "without, or pass --draft")


def machine(found: Results) -> str:
    """The one machine of all sections. Readers compare tables, which across machines misleads."""
    sections = {sheet.machine: name for name, sheet in found.items() if sheet.machine}
    if len(sections) != 1:
        raise ValueError(f"{RESULT} must be of one machine, but "
                         + "; ".join(f"{name} ran on {where}" for where, name in sections.items())
                         + ". Remove the file, and run compare again")
    return next(iter(sections)).replace("(R)", "").replace(" Processor", "")


def template(page: str) -> str:
    return Path(__file__).with_name(f"{Path(page).name}.in").read_text(encoding="utf-8")


def table_block(placeholder: str, found: Results, said: set[str]) -> str:
    """A table, and those of its remarks that no earlier section has `said`."""
    name, _, nodes = placeholder.partition(": ")
    if not nodes:
        raise ValueError(f"the template does not name the nodes of the table {name}")
    if name in SECTIONS:
        sheet = found[name]
        table, remarks = tables.published(SECTIONS[name], sheet)
        remarks += [remark for remark in tables.remarks(sheet) if remark not in said]
        said.update(note for note in sheet.notes if " is version " in note)
    else:
        table, remarks = summary.TABLES[name](found), []
    table[0][0] = "; ".join(filter(None, (nodes, table[0][0]))).replace("; [", " [")
    return "\n\n".join(filter(None, (tables.markdown(table) * (len(table) > 1), " ".join(remarks))))


def readme(root: Path, found: Results) -> str:
    """README.md, with the text between its markers written anew."""
    head, _, rest = (root / "README.md").read_text(encoding="utf-8").partition(BEGIN)
    if END not in rest:
        raise ValueError("README.md has no markers for the headline")
    return (f"{head}{BEGIN}{headline.table(found)}\n\nAll nodes share "
            f"{machine(found).partition(',')[0]}.\n{rest[rest.index(END):]}")


def pages(root: Path, found: Results) -> dict[str, str]:
    """The text of each file that is written, by its path."""
    plots = {name: svg for name, (_, draw) in charts.CHARTS.items() if (svg := draw(found))}
    said: set[str] = set()

    def fill(page: str) -> str:
        text, folder = template(page), os.path.relpath(IMAGES, Path(page).parent)
        # A section that has not run is left out, with a sentence that introduces it by a colon.
        for name in SECTIONS.keys() - found.keys():
            text = re.sub(r"(?m)^((.+\n)*.+:\n\n)?{{" + name + ": .*}}\n\n", "", text)
        text = re.sub(r"(?m)^(### .*\n\n(?=##)|## .*\n\n(?=## ))", "", text)  # and its heading
        blocks = {"machine": machine(found),
                  "commit": " or ".join(dict.fromkeys(sheet.commit for sheet in found.values())),
                  "ahead": ahead.others_ahead(found),
                  "stalls": results.number(max(sheet.stalls.get("longest_ms", 0)
                                               for sheet in found.values())),
                  **{f"{name}.svg": f"![{title}]({folder}/{name}.svg)" * (name in plots)
                     for name, (title, _) in charts.CHARTS.items()}}
        return re.sub(r"{{(.*?)}}", lambda m: blocks[m[1]] if m[1] in blocks
                      else table_block(m[1], found, said), text)

    return {**{page: fill(page) for page in PAGES}, "README.md": readme(root, found),
            **{f"{IMAGES}/{name}.svg": svg for name, svg in plots.items()}}


def publish(root: Path, draft: bool) -> None:
    found = results.load(root / RESULT)
    if not (draft and found):
        require_whole(found)
    files = pages(root, found)
    for plot in charts.CHARTS:
        (root / IMAGES / f"{plot}.svg").unlink(missing_ok=True)
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text, encoding="utf-8")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", type=Path, default=paths.ROOT, metavar="DIR",
                        help="the tree with the result and the pages (this one)")
    parser.add_argument("--draft", action="store_true",
                        help="accept a shortened or partial run, to see how it looks")
    args = parser.parse_args()
    try:
        publish(args.root, args.draft)
    except (OSError, ValueError) as e:
        print(f"publish: {e}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())

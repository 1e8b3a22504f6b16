#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Publishes perf/results/performance.json, a result of perf/compare/compare: it writes
docs/performance.md from performance.md.in, the plots in docs/img, and the headline of README.md.

If the result lacks a section, or is of a shortened run, no file is changed.
"""

import argparse
import re
import sys
from pathlib import Path

import paths  # before the modules that need it
import charts
import goals
import results
import tables
from results import Results
from sections import SECTIONS

RESULT = "perf/results/performance.json"
TEMPLATE = Path(__file__).with_name("performance.md.in")
PAGE, IMAGES = "docs/performance.md", "docs/img"
BEGIN, END = "<!-- headline: begin -->\n", "<!-- headline: end -->"


def require_whole(found: Results) -> None:
    lacking = [name for name, s in SECTIONS.items() if name not in found and not s.on_request]
    if lacking:
        raise ValueError(f"{RESULT} lacks {', '.join(lacking)}: run compare with --continue")
    for name, sheet in found.items():
        if sheet.draft:
            raise ValueError(f"{name} was measured with {', '.join(sheet.draft)}: repeat it "
                             "without, or pass --draft")


def section_block(name: str, found: Results) -> str:
    if name not in found:
        return f"Not measured: this section runs on request, by `--sections {name}`."
    sheet = found[name]
    table = tables.markdown(tables.cells(SECTIONS[name], sheet)) if sheet.samples else ""
    return "\n\n".join(filter(None, (table, " ".join(tables.remarks(sheet)))))


def machines(found: Results) -> str:
    """Where the sections have run; only the exceptions are named."""
    sections: dict[str, list[str]] = {}
    for name, sheet in found.items():
        sections.setdefault(sheet.machine, []).append(f"`{name}`")
    usual, *others = sorted(sections, key=lambda machine: -len(sections[machine]))
    return usual + "".join(f"; {', '.join(sections[machine])} on {machine}" for machine in others)


def pages(root: Path, found: Results) -> dict[str, str]:
    """The text of each file that is written, by its path."""
    plots = {name: svg for name, (_, draw) in charts.CHARTS.items() if (svg := draw(found))}

    def image(name: str, folder: str) -> str:
        return f"![{charts.CHARTS[name][0]}]({folder}/{name}.svg)" if name in plots else ""

    blocks = {"machine": machines(found), "goals": tables.markdown(goals.table(found)),
              **{name: section_block(name, found) for name in SECTIONS},
              **{f"{name}.svg": image(name, "img") for name in charts.CHARTS}}
    page = re.sub(r"{{(.*?)}}", lambda name: blocks[name[1]], TEMPLATE.read_text(encoding="utf-8"))
    head, begin, rest = (root / "README.md").read_text(encoding="utf-8").partition(BEGIN)
    if END not in rest:
        raise ValueError("README.md has no markers for the headline")
    headline = (f"{image('headline', IMAGES)}\n\n{tables.markdown(charts.headline(found))}\n\n"
                f"The hosts are network namespaces that share {machines(found).partition(',')[0]}. "
                "Their devices are virtual (veth), and carry one\npacket at a time. The AF_XDP "
                "rows are of two nodes in the clear, with hugepages; Aeron uses kernel sockets.\n"
                "The others are of three nodes on kernel sockets, encrypted as `coronet init` "
                "writes it.\n"
                f"[Performance]({PAGE}) has the method and all figures.")
    headline += " † varied by more than 15 %.\n" if "†" in headline else "\n"
    return {PAGE: page, "README.md": head + begin + headline + rest[rest.index(END):],
            **{f"{IMAGES}/{name}.svg": svg for name, svg in plots.items()}}


def publish(root: Path, draft: bool) -> None:
    found = results.load(root / RESULT)
    if not (draft and found):
        require_whole(found)
    files = pages(root, found)
    (root / IMAGES).mkdir(parents=True, exist_ok=True)
    for plot in (root / IMAGES).glob("*.svg"):
        plot.unlink()
    for name, text in files.items():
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

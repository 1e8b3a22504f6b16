#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Publishes a result of perf/compare/compare: the tables in docs/performance.md, the throughput
plot, and the headline figures in README.md.

    perf/compare/compare --json docs/performance.json
    perf/compare/publish.py

Only the text between `<!-- NAME: begin -->` and `<!-- NAME: end -->` is replaced. If the result or
a page is unusable, no file is changed.
"""

import argparse
import json
import shlex
import sys
from dataclasses import dataclass
from pathlib import Path

import plot

RESULT = "docs/performance.json"
PAGE = "docs/performance.md"
PLOT = "docs/img/throughput.svg"

OURS = "coronet-udpu"
BASELINE = "corosync-udpu"
SYSTEMS = {BASELINE: "Corosync udpu", "corosync-knet": "Corosync knet", OURS: "Coronet udpu"}
SIZES = {"64 B": 64, "1 KB": 1024, "8 KB": 8192, "64 KB": 65536, "1 MB": 1000000}
PANELS = {"one sender, 2 receivers": "One sender, two receivers",
          "three senders, sum": "Three senders, total"}
HEADLINES = {
    "64 B, three senders, sum": "64-byte messages, three senders",
    "64 KB, three senders, sum": "64 KB messages, three senders",
    "64 B one in flight, own delivery: p50": "send to delivery, median",
}


class Unusable(Exception):
    """The result or a page lacks something that publishing needs."""


@dataclass
class Row:
    """One measured quantity. A system's median is None if one of its runs was void."""

    name: str
    unit: str
    medians: dict[str, float | None]
    ratio: float | None  # how many times better OURS is than BASELINE


@dataclass
class Result:
    """One invocation of compare."""

    command: str
    machine: str
    setup: str
    rows: dict[str, Row]

    def row(self, name: str) -> Row:
        if name not in self.rows:
            raise Unusable(f"{RESULT} has no row '{name}': run compare without --rows")
        return self.rows[name]

    def systems(self) -> list[str]:
        return [s for s in SYSTEMS if all(s in row.medians for row in self.rows.values())]


def load(path: Path) -> Result:
    try:
        data = json.loads(path.read_text(encoding="utf-8"))
        rows = {r["name"]: Row(r["name"], r["unit"],
                               {system: s["median"] for system, s in r["systems"].items()},
                               r["ratios"].get(f"{OURS}/{BASELINE}")) for r in data["rows"]}
        result = Result(shlex.join(["perf/compare/compare", *data["options"], "--json", RESULT]),
                        "{cores} cores of {processor}".format(**data["machine"]),
                        data["header"], rows)
    except (ValueError, KeyError, TypeError) as e:
        raise Unusable(f"{path} is not a result of compare: {e!r}") from e
    if not {OURS, BASELINE} <= set(result.systems()):
        raise Unusable(f"{path} must have both {BASELINE} and {OURS}")
    return result


def number(value: float | None) -> str:
    """Three significant digits: runs differ by more than that."""
    if value is None:
        return "void"
    return f"{float(f'{value:.3g}'):,.0f}" if value >= 100 else f"{value:.3g}"


def table(rows: list[tuple[str, Row]], systems: list[str]) -> str:
    lines = ["| | " + " | ".join(SYSTEMS[s] for s in systems) + " | ratio |",
             "|---|" + "--:|" * (len(systems) + 1)]
    for label, row in rows:
        cells = [f"{label} [{row.unit}]", *(number(row.medians[s]) for s in systems),
                 "-" if row.ratio is None else f"{row.ratio:.{1 if row.ratio >= 2 else 2}f}"]
        lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines)


def section_of(row: Row) -> str | None:
    """The heading under which a row is shown; None if only the JSON file has it."""
    if row.unit in ("msg/s", "MB/s"):
        return "Throughput"
    if row.unit == "us":
        return "Latency"
    if row.unit == "ns/msg" and "three senders" not in row.name:
        return None
    return "CPU and memory"


def comparison(result: Result) -> str:
    parts = [f"    {result.command}", "Measured on " + result.setup.replace("\n", ";\n") + "."]
    for section in ("Throughput", "Latency", "CPU and memory"):
        parts.append(f"### {section}")
        if section == "Throughput":
            parts.append(f"![Throughput by message size]({PLOT.removeprefix('docs/')})")
        rows = [(row.name, row) for row in result.rows.values() if section_of(row) == section]
        parts.append(table(rows, result.systems()))
    return "\n\n".join(parts)


def headline(result: Result) -> str:
    rows = [(label, result.row(name)) for name, label in HEADLINES.items()]
    return (f"Three nodes in network namespaces on {result.machine} "
            f"([method and all figures]({PAGE})):\n\n" + table(rows, [BASELINE, OURS]))


def throughput_plot(result: Result) -> str:
    def megabytes(size: str, load: str, system: str) -> float | None:
        row = result.row(f"{size}, {load}")
        value = row.medians[system]
        return value * SIZES[size] / 1e6 if value and row.unit == "msg/s" else value

    panels = {title: {SYSTEMS[s]: [megabytes(size, load, s) for size in SIZES]
                      for s in reversed(result.systems())} for load, title in PANELS.items()}
    return plot.log_lines(panels, list(SIZES), "message size", "MB/s at each node (log scale)")


def filled(path: Path, name: str, content: str) -> str:
    """The text of a page with `content` between its two markers."""
    begin, end = f"<!-- {name}: begin -->\n", f"<!-- {name}: end -->"
    head, _, rest = path.read_text(encoding="utf-8").partition(begin)
    if end not in rest:
        raise Unusable(f"{path} has no markers for '{name}'")
    return f"{head}{begin}{content}\n{rest[rest.index(end):]}"


def publish(root: Path) -> None:
    result = load(root / RESULT)
    files = {PAGE: filled(root / PAGE, "comparison", comparison(result)),
             "README.md": filled(root / "README.md", "headline", headline(result)),
             PLOT: throughput_plot(result)}
    (root / PLOT).parent.mkdir(exist_ok=True)
    for name, text in files.items():
        (root / name).write_text(text, encoding="utf-8")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[2],
                        metavar="DIR", help="the source tree (this one)")
    try:
        publish(parser.parse_args().root)
    except (Unusable, OSError, ValueError) as e:
        print(f"publish: {e}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())

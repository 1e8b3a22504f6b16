#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Publishes a result of perf/compare/compare: the tables in docs/performance.md, the plots in
docs/img, and the headline figures in README.md. A result of perf/compare/failover in
perf/results/failover.json is published with it, and so is one of `compare --knet` in
perf/results/performance-knet.json.

    perf/compare/compare --json perf/results/performance.json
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

import cases
import charts
import failover_report
import knet_report
from cases import Case, row_name
from results import CORONET, COROSYNC, SYSTEMS, Row, Table, systems_of

RESULT = "perf/results/performance.json"
PAGE = "docs/performance.md"
IMAGES = "docs/img"

# The lines of a table by their labels. A line with several rows has cells such as "20 / 35".
Lines = dict[str, list[Row]]


class Unusable(Exception):
    """The result or a page lacks something that publishing needs."""


@dataclass
class Result:
    """One invocation of compare."""

    command: str
    machine: str
    setup: str
    table: Table

    def rows(self, case: Case, *figures: str) -> list[Row]:
        """The rows of a case, which both Coronet and Corosync must have been through."""
        found = []
        for name in (row_name(case, figure) for figure in figures or [cases.VALUE]):
            row = self.table.rows.get(name)
            if row is None or not row.has(CORONET) or not (row.has(COROSYNC) or case == cases.SAFE):
                raise Unusable(f"{RESULT} has no row '{name}' of both {CORONET} and {COROSYNC}: "
                               "run compare without --only, --sections and --rows")
            found.append(row)
        return found


def load(root: Path, name: str) -> Result:
    path = root / name
    try:
        data = json.loads(path.read_text(encoding="utf-8"))
        return Result(shlex.join(["perf/compare/compare", *data["options"], "--json", name]),
                      "{cores} cores of {processor}".format(**data["machine"]),
                      data["header"], Table.from_json(data["rows"]))
    except (ValueError, KeyError, TypeError, AttributeError) as e:
        raise Unusable(f"{path} is not a result of compare: {e!r}") from e


def ratio_text(row: Row, system: str = CORONET, other: str = COROSYNC) -> str:
    ratio = row.ratio(system, other)
    if ratio is None:
        return ""
    return f"{ratio:.{0 if ratio >= 20 else 1 if ratio >= 2 else 2}f}"


def cell(texts: list[str]) -> str:
    """A word that stands for all rows of a line, such as "void", is given once."""
    if len(set(texts)) == 1 and not texts[0][:1].isdigit():
        return texts[0]
    return " / ".join(text or "-" for text in texts)


def markdown(cells: list[list[str]]) -> str:
    head, *body = ("| " + " | ".join(line) + " |" for line in cells)
    return "\n".join([head, "|---|" + "--:|" * (len(cells[0]) - 1), *body])


def table(corner: str, lines: Lines, systems: list[str] | None = None) -> str:
    systems = systems or systems_of([row for rows in lines.values() for row in rows])
    cells = [[corner, *(SYSTEMS[s] for s in systems), "ratio"]]
    cells += [[label, *(cell([row.cell(s) for row in rows]) for s in systems),
               cell([ratio_text(row) for row in rows])] for label, rows in lines.items()]
    return markdown(cells)


def with_units(rows: dict[str, list[Row]]) -> Lines:
    return {f"{label} [{some[0].unit}]": some for label, some in rows.items()}


def latencies(result: Result, some: dict[str, Case]) -> str:
    return table("p50 / p99 [us]",
                 {label: result.rows(case, "p50", "p99") for label, case in some.items()})


def page_blocks(result: Result) -> dict[str, str]:
    """The generated parts of PAGE, by the names of their markers."""
    floods = [flood(size) for size in cases.SIZES
              for flood in (cases.alone, cases.one_sender, cases.three_senders)]
    resources: list[Case] = [cases.IDLE_CPU, cases.IDLE_MEMORY, cases.LOADED_MEMORY]
    footprint = {case.name: result.rows(case) for case in resources}
    footprint |= {f"daemon CPU, {size}, one sender":
                  result.rows(cases.one_sender(size), cases.CPU) for size in ("64 B", "64 KB")}
    return {
        "setup": f"    {result.command}\n\nMeasured on " + result.setup.replace("\n", ";\n") + ".",
        "latency": latencies(result, {
            "own delivery": cases.OWN, "own delivery, paced": cases.PACED,
            "own delivery, SAFE": cases.SAFE, "own delivery, `sched_rr: no`": cases.OWN_NO_RR,
            "a peer's answer": cases.ANSWER,
            "a peer's answer, `sched_rr: no`": cases.ANSWER_NO_RR}),
        "datagrams": table("datagrams a message", {
            "back to back": result.rows(cases.OWN, cases.DATAGRAMS),
            "paced": result.rows(cases.PACED, cases.DATAGRAMS)}),
        "load": latencies(result, {f"{rate:,} msg/s": cases.OpenLoop(rate)
                                   for rate in cases.RATES}),
        "nodes": latencies(result, {f"{n} nodes, {r} receivers": cases.ring_of(n, r)
                                    for n in cases.NODE_COUNTS for r in (2, n - 1)}),
        "throughput": table("", with_units({case.name: result.rows(case) for case in floods})),
        "footprint": table("", with_units(footprint))}


def knet_block(result: Result) -> str:
    systems, ratios = knet_report.SYSTEMS, knet_report.RATIOS
    cells = [["", *("Coronet udpu" if s == CORONET else SYSTEMS[s] for s in systems), *ratios]]
    cells += [[label, *map(row.cell, systems), *(ratio_text(row, *of) for of in ratios.values())]
              for label, row in knet_report.lines(result.table).items()]
    return f"{markdown(cells)}\n\n    {result.command}\n\nMeasured on {result.machine}."


def headline(result: Result) -> str:
    most = cases.NODE_COUNTS[-1]
    lines = with_units({
        "send to own delivery, median": result.rows(cases.OWN, "p50"),
        f"the same on {most} nodes": result.rows(cases.ring_of(most, most - 1), "p50"),
        "64-byte messages, one sender": result.rows(cases.one_sender("64 B")),
        "64 KB messages, one sender": result.rows(cases.one_sender("64 KB"))})
    return (f"![Latency of Coronet and Corosync]({IMAGES}/latency.svg)\n\n"
            f"Nodes in network namespaces on {result.machine}, over udpu "
            f"([method and all figures]({PAGE})):\n\n" + table("", lines, [COROSYNC, CORONET]))


def filled(path: Path, blocks: dict[str, str]) -> str:
    """The text of a page with each block between its two markers."""
    text = path.read_text(encoding="utf-8")
    for name, content in blocks.items():
        begin, end = f"<!-- {name}: begin -->\n", f"<!-- {name}: end -->"
        head, _, rest = text.partition(begin)
        if end not in rest:
            raise Unusable(f"{path} has no markers for '{name}'")
        text = f"{head}{begin}{content}\n{rest[rest.index(end):]}"
    return text


def publish(root: Path) -> None:
    result = load(root, RESULT)
    blocks, summary, plots = page_blocks(result), headline(result), charts.draw(result.table)
    if len(plots) != len(charts.CHARTS):
        raise Unusable(f"{RESULT} has a section in which every row is void: run compare again")
    if (root / failover_report.RESULT).exists():
        rows = failover_report.load(root / failover_report.RESULT)
        blocks["failover"] = failover_report.section(rows)
        summary += "\n" + failover_report.headline(rows)
        plots[failover_report.PLOT] = failover_report.chart(rows)
    if (root / knet_report.RESULT).exists():
        blocks["knet"] = knet_block(load(root, knet_report.RESULT))
    files = {PAGE: filled(root / PAGE, blocks),
             "README.md": filled(root / "README.md", {"headline": summary})}
    files |= {f"{IMAGES}/{name}": svg for name, svg in plots.items()}
    (root / IMAGES).mkdir(exist_ok=True)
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

# SPDX-License-Identifier: BSD-3-Clause
"""The result of perf/compare/failover: its file, its table and its plot."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path

import charts
import plot
from results import CORONET, COROSYNC, number

RESULT = "perf/results/failover.json"
PLOT = "failover.svg"
KILLED, SILENT = "a daemon is killed", "a host falls silent"

# The figures of a trial, or why it failed.
Outcome = dict[str, float] | str

INTRODUCTION = f"""## Failover

![Time without delivery after a failure, by the number of nodes](img/{PLOT})

A client on node 1 sends steadily while another node has a fault. The table gives its longest time
without a delivery, and the membership changes that it sees. *Stalled* is the sum of the gaps longer
than a second, and *no quorum* the time for which a sound node lacked it.
Settings are the defaults, with votequorum, over udpu unless the row names
another transport. Each figure is one trial.
Lasting faults and Corosync's long timeouts are measured side by side, at normal priority and with
50 ms between messages instead of 1 ms.
A trial that failed, as when Corosync aborts on an assertion, is *void*."""


@dataclass
class Row:
    section: str
    label: str
    nodes: int
    origin: str  # the command and the machine
    outcomes: dict[str, Outcome]  # by system

    def figure(self, system: str, name: str = "ms") -> float | None:
        outcome = self.outcomes.get(system)
        return outcome.get(name) if isinstance(outcome, dict) else None

    def cell(self, system: str) -> str:
        outcome = self.outcomes.get(system)
        if not isinstance(outcome, dict):
            return "-" if outcome is None else "void"
        if "kbit_s" in outcome:
            return f"{number(outcome['kbit_s'])} kbit/s"
        text = f"{number(outcome['ms'])} ms"
        if "starts" in outcome:
            return f"{text} (slowest of {outcome['starts']:g})"
        if "two_sides_s" in outcome:
            return f"{text} (two sides have quorum for {outcome['two_sides_s']:.1f} s)"
        if "no_quorum_s" in outcome:
            return (f"{text} (stalled {outcome['stalled_s']:.0f} s, no quorum "
                    f"{outcome['no_quorum_s']:.1f} s)")
        if self.section == "lasting":
            return f"{text} (stalled {outcome['stalled_s']:.0f} s)"
        return text


def save(path: Path, rows: list[Row]) -> None:
    path.write_text(json.dumps([asdict(row) for row in rows], indent=1) + "\n", encoding="utf-8")


def load(path: Path) -> list[Row]:
    try:
        return [Row(**row) for row in json.loads(path.read_text(encoding="utf-8"))]
    except (ValueError, TypeError) as e:
        raise ValueError(f"{path} is not a result of failover: {e}") from e


def table(rows: list[Row]) -> str:
    lines = ["| | nodes | Corosync | Coronet | changes, Corosync / Coronet |",
             "|---|--:|--:|--:|--:|"]
    for row in rows:
        changes = " / ".join("-" if (n := row.figure(system, "changes")) is None else f"{n:g}"
                             for system in (COROSYNC, CORONET))
        lines.append(f"| {row.label} | {row.nodes} | {row.cell(COROSYNC)} | {row.cell(CORONET)} | "
                     f"{changes} |")
    return "\n".join(lines)


def section(rows: list[Row]) -> str:
    origins = "\n".join(f"- {origin}." for origin in dict.fromkeys(row.origin for row in rows))
    return f"{INTRODUCTION}\n\n{table(rows)}\n\nMeasured by:\n\n{origins}"


def headline(rows: list[Row]) -> str:
    """A line for the README's table: the kill on the smallest ring."""
    for row in sorted(rows, key=lambda row: row.nodes):
        theirs, ours = row.figure(COROSYNC), row.figure(CORONET)
        if row.label == KILLED and theirs and ours:
            return (f"| no delivery after {KILLED}, {row.nodes} nodes [ms] | {number(theirs)} | "
                    f"{number(ours)} | {number(theirs / ours)} |")
    raise ValueError(f"{RESULT} has no row '{KILLED}' of both systems: run failover without --only")


def chart(rows: list[Row]) -> str:
    drawn = {(row.label, row.nodes): row for row in rows if row.label in (KILLED, SILENT)}
    counts = sorted({nodes for _, nodes in drawn})
    if len(counts) < 2 or len(drawn) != 2 * len(counts):
        raise ValueError(f"{RESULT} needs the sections kill and silence, both with the same two or "
                         "more --nodes")
    panels = {label.capitalize(): {charts.SERIES[system]: [drawn[label, n].figure(system)
                                                           for n in counts]
                                   for system in (COROSYNC, CORONET)} for label in (KILLED, SILENT)}
    return plot.lines("Time without delivery after a failure",
                      "Milliseconds, with default settings; lower is better.", panels,
                      plot.Axes("nodes", {float(n): str(n) for n in counts}, True))

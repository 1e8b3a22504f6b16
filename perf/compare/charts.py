# SPDX-License-Identifier: BSD-3-Clause
"""The plots of a comparison: which rows each shows, and its labels."""

import cases
import plot
from cases import row_name
from results import (CORONET, COROSYNC, FLOOR, FLOOR_POLLING, KNET, RAW_UDP, REFERENCES, SYSTEMS,
                     Table, number)

# The systems that are drawn. A baseline is in the tables only.
COLOURS = {COROSYNC: "orange", KNET: "purple", CORONET: "blue", FLOOR: "grey",
           FLOOR_POLLING: "green", RAW_UDP: "grey"}
SERIES = {system: plot.Series(SYSTEMS[system], colour, system in REFERENCES)
          for system, colour in COLOURS.items()}


def panel(table: Table, rows: list[str]) -> plot.Panel:
    return {SERIES[system]: [table.median(row, system) for row in rows] for system in SERIES}


def lines(title: str, subtitle: str, panels: dict[str, plot.Panel], axes: plot.Axes) -> str | None:
    if not any(any(values) for one in panels.values() for values in one.values()):
        return None
    return plot.lines(title, subtitle, panels, axes)


def latency(table: Table) -> str | None:
    groups = {}
    for label, case in ((("Own delivery", "back to back"), cases.OWN),
                        (("Own delivery", "after a pause of 1 ms"), cases.PACED),
                        (("A peer's answer", "there and back"), cases.ANSWER),
                        (("SAFE own delivery", "Corosync has none"), cases.SAFE)):
        row = table.rows.get(row_name(case, "p50"))
        bars = []
        for system in SERIES:
            if row and (value := row.median(system)):
                ratio = row.ratio(system, COROSYNC) if system == CORONET else None
                bars.append(plot.Bar(SERIES[system], value, f"{number(value)} µs",
                                     f"{ratio:.1f}× as fast as Corosync" if ratio else ""))
        if bars:
            groups[label] = bars
    if not groups:
        return None
    return plot.bars("Latency of a 64-byte message on three nodes",
                     "Median; shorter is better. The floor is the same path without any protocol.",
                     groups)


def load(table: Table) -> str | None:
    ticks = {float(rate): f"{rate // 10 ** 6}M" if rate >= 10 ** 6 else f"{rate // 1000}k"
             for rate in cases.RATES}
    panels = {title: panel(table, [row_name(cases.OpenLoop(rate), figure) for rate in cases.RATES])
              for title, figure in (("Median", "p50"), ("99th percentile", "p99"))}
    return lines("Latency against offered load",
                 "Microseconds from the intended send to own delivery. A line ends where the "
                 "system saturates.", panels, plot.Axes("messages a second", ticks, True))


def nodes(table: Table) -> str | None:
    counts = cases.NODE_COUNTS
    panels = {"Receivers on two other nodes": [cases.ring_of(n, 2) for n in counts],
              "Receivers on all other nodes": [cases.ring_of(n, n - 1) for n in counts]}
    drawn = {title: panel(table, [row_name(case, "p50") for case in some])
             for title, some in panels.items()}
    two, every = drawn.values()
    every |= {SERIES[system]: two[SERIES[system]] for system in REFERENCES}
    return lines("Latency against the number of nodes",
                 "Microseconds from send to own delivery, median. All nodes share one machine.",
                 drawn, plot.Axes("nodes", {n: str(n) for n in counts}, False))


def throughput(table: Table) -> str | None:
    def megabytes(flood: cases.Flood, system: str) -> float | None:
        value = table.median(flood.name, system)
        in_messages = flood.units()[cases.VALUE] == "msg/s"
        return value * flood.size / 1e6 if value and in_messages else value

    panels = {title: {SERIES[system]: [megabytes(flood(size), system) for size in cases.SIZES]
                      for system in SERIES}
              for title, flood in (("One sender, two receivers", cases.one_sender),
                                   ("Three senders, total", cases.three_senders))}
    ceiling = table.median(cases.one_sender("64 KB").name, RAW_UDP)
    panels["One sender, two receivers"][SERIES[RAW_UDP]] = [ceiling] * len(cases.SIZES)
    ticks = {float(size): name for name, size in cases.SIZES.items()}
    return lines("Throughput against message size", "MB/s that each member receives.", panels,
                 plot.Axes("message size", ticks, True))


CHARTS = {"latency.svg": latency, "load.svg": load, "nodes.svg": nodes,
          "throughput.svg": throughput}


def draw(table: Table) -> dict[str, str]:
    """The plots for which the table has values, by their file names."""
    drawn = {name: chart(table) for name, chart in CHARTS.items()}
    return {name: svg for name, svg in drawn.items() if svg}

# SPDX-License-Identifier: BSD-3-Clause
"""The main figures, and the plots that show them."""

from dataclasses import dataclass, field, replace

import plot
from cpg_load import MEGABYTES, MESSAGES, SIZES
from results import RATE_UNITS, Cell, Results, Sheet, number, split_unit
from section import CORONET, COROSYNC, P50, P99, Arrivals
from sections import aeron, arrivals, corosync, failover, large, replicas, sharing
from shortest_token import TUNED
from tables import clear_ratio, turn_ratios, verdict

SERIES = {COROSYNC: plot.Series("Corosync", "orange"), CORONET: plot.Series("Coronet", "blue"),
          "libraft": plot.Series("libraft", "green"), "etcd": plot.Series("etcd", "grey"),
          "aeron": plot.Series("Aeron on sockets", "purple")}
SERIES["aeron-driver"] = SERIES["aeron"]
SERIES[TUNED] = SERIES[COROSYNC]


@dataclass(frozen=True)
class Pair:
    """A figure of Coronet's beside another system's. Pairs that differ only in words are equal."""

    title: str = field(compare=False)
    detail: str = field(compare=False)
    section: str
    case: str
    figure: str
    other: str = COROSYNC
    system: str = CORONET

    def cells(self, results: Results) -> tuple[Cell, Cell]:
        """The other system's, and Coronet's."""
        sheet = results.get(self.section, Sheet())
        return (sheet.cell(self.case, self.other, self.figure),
                sheet.cell(self.case, self.system, self.figure))

    def amounts(self, results: Results) -> list[str]:
        return [amount(cell, self.figure) for cell in self.cells(results)]

    def ratio(self, results: Results) -> float | None:
        """How many times better Coronet is; None if there is no clear difference."""
        theirs, ours = self.cells(results)
        return clear_ratio(turn_ratios(ours, theirs, self.figure))

    def verdict(self, results: Results) -> str:
        theirs, ours = self.cells(results)
        is_speed = split_unit(self.figure)[1] in ("us", "ms", *RATE_UNITS)
        return verdict(ours, theirs, self.figure,
                       *(("faster", "**slower**") if is_speed else ("better", "**worse**")))


def at_random(row: Arrivals) -> Pair:
    """A row of the section arrivals, with its load in words."""
    first, second = row.rates
    rate = f"{first:,}/s" + (" each" if first == second else f" and {second:,}/s" * bool(second))
    return Pair("two senders" if second else "one sender", rate + arrivals.variant(row),
                "arrivals", arrivals.title(row), P50, "aeron", "xdp")


ROUND_TRIP = Pair("round trip", "64 B", "default", corosync.ANSWER.name, P50)
FLOODS = [Pair("throughput", size, "default", corosync.ONE_SENDER[size].name, figure)
          for size, figure in (("64 B", MESSAGES), ("64 KB", MEGABYTES))]
SHARED = Pair("", "", "sharing", sharing.HEADLINE, sharing.TIMES["p50"])
KILL = Pair("", "", "failover", failover.KILLED_BY_DEFAULT, failover.PAUSE)
SILENCE = replace(KILL, case=failover.on(3, failover.SILENT))
KILL_TUNED = replace(KILL, other=TUNED)
SILENCE_TUNED = replace(KILL_TUNED, case=failover.SILENT_IN_PROFILE)
SAFE = at_random(Arrivals((5000, 5000), safe=True))
ONE_WRITE = Pair("", "", "durable", replicas.ONE, P50, "libraft")
MANY_WRITES = Pair("", "", "durable", replicas.MANY, replicas.RATE, "libraft")
REQUEST = Pair("", "", "service", replicas.ONE, P50, "etcd")


def with_unit(value: float, figure: str) -> str:
    unit = split_unit(figure)[1].replace("us", "µs")
    if unit == "Mbit/s" and value < 1:
        value, unit = value * 1e3, "kbit/s"
    return number(value) + ("/s" if unit == "1/s" else f" {unit}")


def amount(cell: Cell, figure: str) -> str:
    """The median with its unit, or why there is none."""
    return (str(cell) or "not measured") if cell.median is None else with_unit(cell.median, figure)


def bar(series: plot.Series, value: float, figure: str) -> plot.Bar:
    return plot.Bar(series, value, with_unit(value, figure))


def aeron_bars(results: Results) -> str | None:
    ours = {"embedded": plot.Series("Coronet, embedded", "blue"),
            "embedded-no-offload": plot.Series("the same without offload", "grey")}
    sheet, groups = results.get("rates", Sheet()), {}
    for size in SIZES:
        rates = {system: sheet.cell(aeron.flood(size), system, MESSAGES).median or 0
                 for system in (*aeron.AERONS, *ours)}
        values = {SERIES["aeron"]: max(rates[system] for system in aeron.AERONS),
                  **{series: rates[system] for system, series in ours.items()}}
        if bars := [bar(series, value, MESSAGES) for series, value in values.items() if value]:
            groups[size, "to two receivers"] = bars
    return plot.bars("Throughput on kernel sockets: longer is better",
                     "Medians of three polling nodes. "
                     "Aeron's rate is that of its best setting.", groups) if groups else None


def panel(results: Results, figure: str, points: list[tuple[str, str]]) -> plot.Panel:
    """A line for Corosync and one for Coronet, through points given by section and case."""
    return {SERIES[system]: [results.get(section, Sheet()).cell(case, system, figure).median
                             for section, case in points] for system in (COROSYNC, CORONET)}


def lines(title: str, subtitle: str, panels: dict[str, plot.Panel], axes: plot.Axes) -> str | None:
    if not any(any(values) for one in panels.values() for values in one.values()):
        return None
    return plot.lines(title, subtitle, panels, axes)


def load_lines(results: Results) -> str | None:
    points = [("load", case.name) for case in corosync.OFFERED]
    ticks = {float(case.rate): f"{case.rate // 1000}k" for case in corosync.OFFERED}
    return lines("Latency against offered load",
                 "Microseconds from the intended send to own delivery. A line ends where the "
                 "system saturates.",
                 {"Median": panel(results, P50, points),
                  "99th percentile": panel(results, P99, points)},
                 plot.Axes("messages a second", ticks, True))


def failover_lines(results: Results) -> str | None:
    """Kills in larger rings are of the section large."""
    sizes = failover.RING_SIZES
    killed = panel(results, failover.PAUSE, [("failover", failover.KILLED_BY_DEFAULT)])
    larger = panel(results, large.PAUSE, [("large", large.of(n)) for n in sizes[1:]])
    silent = panel(results, failover.PAUSE,
                   [("failover", failover.on(n, failover.SILENT)) for n in sizes])
    return lines("Time without delivery after a failure",
                 "Milliseconds; lower is better. Corosync has its default timeouts, and Coronet "
                 "fast failure detection.",
                 {failover.KILLED.capitalize(): {
                     series: [first, *(seconds and seconds * 1e3 for seconds in larger[series])]
                     for series, (first,) in killed.items()},
                  failover.SILENT.capitalize(): silent},
                 plot.Axes("nodes", {float(n): str(n) for n in sizes}, True))


def large_lines(results: Results) -> str | None:
    points = [("large", large.of(n)) for n in large.SIZES]
    return lines("Large clusters on one machine",
                 "Seconds, over encrypted knet, with fast failure detection; lower is better.",
                 {split_unit(figure)[0].capitalize(): panel(results, figure, points)
                  for figure in (large.START, large.PAUSE)},
                 plot.Axes("nodes", {float(n): str(n) for n in large.SIZES}, True))


# By the name of its file: what a plot shows, and how it is drawn. None: there is nothing to draw.
CHARTS = {"aeron": ("Coronet beside Aeron", aeron_bars),
          "load": ("Latency against offered load", load_lines),
          "large": ("Large clusters on one machine", large_lines),
          "failover": ("Time without delivery after a failure", failover_lines)}

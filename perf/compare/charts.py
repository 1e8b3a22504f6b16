# SPDX-License-Identifier: BSD-3-Clause
"""Which figures the plots show, and the list of where peers are ahead."""

from dataclasses import dataclass

import plot
from cpg_load import MEGABYTES, MESSAGES, SIZES
from results import Cell, Results, Sheet, number, split_unit
from section import CORONET, COROSYNC, P50, P99
from sections import aeron, corosync, failover, large, leader, replicas
from tables import lead, times_better, verdict

SERIES = {COROSYNC: plot.Series("Corosync", "orange"), CORONET: plot.Series("Coronet", "blue"),
          "libraft": plot.Series("libraft", "green"), "aeron": plot.Series("Aeron", "purple")}
SERIES["aeron-driver"] = SERIES["aeron"]
SERIES["etcd"] = plot.Series("etcd", "grey")


@dataclass(frozen=True)
class Pair:
    """A figure of Coronet's beside a peer's."""

    title: str
    detail: str
    section: str
    case: str
    figure: str
    peer: str = COROSYNC
    system: str = CORONET

    def cells(self, results: Results) -> tuple[Cell, Cell]:
        """The peer's, and Coronet's."""
        sheet = results.get(self.section, Sheet())
        return (sheet.cell(self.case, self.peer, self.figure),
                sheet.cell(self.case, self.system, self.figure))

    def ratio(self, results: Results) -> float | None:
        """How many times better Coronet is."""
        theirs, ours = self.cells(results)
        return times_better(ours, theirs, self.figure)

    def verdict(self, results: Results, slower: str) -> str:
        theirs, ours = self.cells(results)
        return verdict(ours, theirs, self.figure, "faster", slower)


DURABLE = [
    Pair("A client's durable request", "128 B, TLS, median", "service", replicas.ONE, P50, "etcd"),
    Pair("A durable write", "128 B, median", "durable", replicas.ONE, P50, "libraft")]

HEADLINE = [
    Pair("Small messages", "64 B, to two receivers", "default", corosync.ONE_SENDER["64 B"].name,
         MESSAGES),
    Pair("A peer's answer", "64 B, median", "default", corosync.ANSWER.name, P50),
    Pair("A daemon is killed", "pause, short patience", "failover", failover.KILLED_BY_DEFAULT,
         failover.PAUSE),
    Pair("Large messages", "64 KB, to two receivers", "default", corosync.ONE_SENDER["64 KB"].name,
         MEGABYTES),
    Pair("A host falls silent", "pause, short patience", "failover",
         failover.on(3, failover.SILENT), failover.PAUSE),
    *DURABLE,
    Pair("AF_XDP: an answer", "64 B, daemon, median", "xdp", aeron.ROUND_TRIP, P50,
         "aeron-driver", "daemon"),
    Pair("AF_XDP: an answer", "64 B, embedded, median", "xdp", aeron.ROUND_TRIP, P50, "aeron",
         "embedded")]

# The peers' strongest cases. Each title is a sentence, which is shown while the peer is ahead.
# It takes lead(); or, for a pause, {theirs} and {ours}. It must make sense without the others.
CONTESTED = [
    Pair("Through a bridge, Aeron's invoker answers {} faster than an embedded node on sockets", "",
         "answer", aeron.ROUND_TRIP, P50, "aeron", "embedded"),
    Pair("At the 99th percentile, Aeron's invoker answers {} faster on kernel sockets", "",
         "answer", aeron.ROUND_TRIP, P99, "aeron", "embedded"),
    Pair("Aeron's driver process, which yields, answers {} faster than Coronet's sleeping daemon",
         "", "answer", aeron.ROUND_TRIP, P50, "aeron-driver", "daemon"),
    Pair("With multicast and IP fragments, Aeron sends 1 KB to two hosts {} faster", "",
         "rates", aeron.flood("1 KB"), MESSAGES, "aeron-multicast", "embedded"),
    *(Pair("Where Coronet has no segmentation offload, Aeron with multicast and IP fragments sends "
           f"{size} {{}} faster", "", "rates", aeron.flood(size), MESSAGES, "aeron-multicast",
           "embedded-no-offload") for size in ("1 KB", "64 KB")),
    Pair("libraft commits a lone write {} faster than replicas behind daemons", "",
         "durable", replicas.ONE, P50, "libraft"),
    Pair("libraft commits a lone write {} faster than embedded replicas", "",
         "durable", replicas.ONE, P50, "libraft", "embedded"),
    Pair("At the 99th percentile, libraft commits a lone write {} faster", "",
         "durable", replicas.ONE, P99, "libraft"),
    Pair("Without a sync, libraft's 99th percentile is {} lower", "",
         "durable-variants", replicas.UNSYNCED, P99, "libraft"),
    Pair("When the leader's host falls silent, etcd commits again after {theirs} and Coronet after "
         "{ours}, with default timeouts and the short patience", "",
         "leader", leader.SILENT, replicas.PAUSE, "etcd"),
    Pair("In an idle ring of 32 nodes, Corosync sends {} fewer bytes, as Coronet adds heartbeats",
         "", "large", "32 nodes", large.IDLE_SENT),
    Pair("In an idle ring of 32 nodes, Corosync takes {} less CPU time",
         "", "large", "32 nodes", large.IDLE_CPU)]


def unit(figure: str) -> str:
    return split_unit(figure)[1].replace("us", "µs")


def peers_ahead(results: Results, most: int | None = None) -> str:
    """A list of the cases in which a peer leads, the furthest first."""
    ahead = []
    for pair in CONTESTED:
        theirs, ours = pair.cells(results)
        if (ratio := pair.ratio(results)) and ratio < 1 and (by := lead(ours, theirs)):
            ahead.append((ratio, pair.title.format(
                by, theirs=f"{theirs} {unit(pair.figure)}",
                ours=f"{ours} {unit(pair.figure)}")))
    return "\n".join(f"- {sentence}." for _, sentence in sorted(ahead)[:most])


def bar(series: plot.Series, value: float, figure: str, remark: str = "") -> plot.Bar:
    return plot.Bar(series, value, f"{number(value)} {unit(figure)}", remark)


def headline_bars(results: Results) -> str | None:
    groups = {}
    for pair in HEADLINE:
        theirs, ours = pair.cells(results)
        if theirs.median and ours.median:
            groups[pair.title, pair.detail] = [
                bar(SERIES[pair.peer], theirs.median, pair.figure),
                bar(SERIES[CORONET], ours.median, pair.figure, pair.verdict(results, "slower"))]
    return plot.bars("Coronet beside its peers, on virtual devices",
                     "AF_XDP: two nodes. The rest: three, on kernel sockets.",
                     groups) if groups else None


def aeron_bars(results: Results) -> str | None:
    ours = {"embedded": plot.Series("Coronet, embedded", "blue"),
            "embedded-no-offload": plot.Series("the same without offload", "grey")}
    shown = [(("A peer's answer", "shorter is better"), "answer", aeron.ROUND_TRIP, P50)]
    shown += [((aeron.flood(size), "longer is better"), "rates", aeron.flood(size), MESSAGES)
              for size in SIZES]
    groups = {}
    for title, section, case, figure in shown:
        sheet = results.get(section, Sheet())
        settings = aeron.AERONS if section == "rates" else ("aeron",)
        values = {SERIES["aeron"]: max(sheet.cell(case, s, figure).median or 0 for s in settings),
                  **{series: sheet.cell(case, s, figure).median or 0 for s, series in ours.items()}}
        if bars := [bar(series, value, figure) for series, value in values.items() if value]:
            groups[title] = bars
    return plot.bars("Coronet beside Aeron", "Medians, on links that carry one packet at a time. "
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
    sizes = failover.RING_SIZES
    killed = panel(results, failover.PAUSE, [("failover", failover.KILLED_BY_DEFAULT)])
    larger = panel(results, large.PAUSE, [("large", large.of(n)) for n in sizes[1:]])
    silent = panel(results, failover.PAUSE,
                   [("failover", failover.on(n, failover.SILENT)) for n in sizes])
    return lines("Time without delivery after a failure",
                 "Milliseconds; Coronet has the short patience. Lower is better.",
                 {failover.KILLED.capitalize(): {
                     series: [*first, *(seconds and seconds * 1e3 for seconds in larger[series])]
                     for series, first in killed.items()},
                  failover.SILENT.capitalize(): silent},
                 plot.Axes("nodes", {float(n): str(n) for n in sizes}, True))


def large_lines(results: Results) -> str | None:
    points = [("large", large.of(n)) for n in large.SIZES]
    return lines("Large clusters on one machine",
                 "Seconds, over encrypted knet, with the short patience; lower is better.",
                 {split_unit(figure)[0].capitalize(): panel(results, figure, points)
                  for figure in (large.START, large.PAUSE)},
                 plot.Axes("nodes", {float(n): str(n) for n in large.SIZES}, True))


# By the name of its file: what a plot shows, and how it is drawn. None: there is nothing to draw.
CHARTS = {"headline": ("Coronet beside Aeron, Corosync, etcd and libraft", headline_bars),
          "aeron": ("Coronet beside Aeron", aeron_bars),
          "load": ("Latency against offered load", load_lines),
          "large": ("Large clusters on one machine", large_lines),
          "failover": ("Time without delivery after a failure", failover_lines)}

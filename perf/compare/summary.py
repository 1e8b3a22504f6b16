# SPDX-License-Identifier: BSD-3-Clause
"""The short tables of docs/performance.md. The reference has each section's whole table, with the
marks of a wide spread."""

from dataclasses import replace

import charts
import cpus
from charts import Pair
from flood_load import FLOOD
from results import Results, Sheet, number
from section import P50, P99, Arrivals
from sections import arrivals, failover, replicas
from shortest_token import TOKEN, TUNED
from tables import Table

ARRIVALS = (Arrivals((10000, 0)), Arrivals((200, 0)), Arrivals((200, 200)), Arrivals((5000, 5000)),
            Arrivals((20000, 20000)), Arrivals((50000, 50000)), Arrivals((5000, 5000), burst=20),
            Arrivals((5000, 5000), loss=1))


def compared(results: Results, rows: dict[str, Pair]) -> Table:
    """A line for each label. All pairs have the same other system."""
    other, = {charts.SERIES[pair.other].title for pair in rows.values()}
    table = [["", other, "Coronet", "Coronet is"],
             *([label, *pair.amounts(results), pair.verdict(results, "**slower**")]
               for label, pair in rows.items())]
    return cpus.marked(results, table, [pair.section for pair in rows.values()])


def percentiles(label: str, pair: Pair) -> dict[str, Pair]:
    return {f"{label}, {name}": replace(pair, figure=pair.figure.replace("p50", name))
            for name in ("p50", "p99")}


def beside_corosync(results: Results) -> Table:
    return compared(results, {
        **percentiles("round trip", charts.ROUND_TRIP),
        "round trip, p50, unencrypted `udpu`": charts.ON_UDPU,
        **{f"{pair.title}, {pair.detail}": pair for pair in charts.FLOODS},
        "the same, Coronet with [AES-GCM](security.md)": replace(charts.FLOODS[-1], system="gcm")})


def one_way(results: Results, label: str, pair: Pair) -> list[str]:
    """A row of the section arrivals, with a verdict for each of Coronet's devices. It has both
    percentiles, since they can favour different systems."""
    def times(system: str) -> str:
        p50, p99 = (sheet.cell(pair.case, system, figure) for figure in (P50, P99))
        if p50.median is None or p99.median is None:
            return str(p50) or "not measured"
        return f"{number(p50.median)}/{number(p99.median)}"

    def ours(system: str) -> str:
        said = replace(pair, system=system).verdict(results, "**slower**")
        return times(system) + f" ({said})" * bool(said)

    sheet = results.get(pair.section, Sheet())
    return [label, times(pair.other), ours("sockets"), ours("xdp")]


def at_random(results: Results, corner: str, rows: list[tuple[str, Pair]]) -> Table:
    table = [[corner, "Aeron, sockets", "Coronet, sockets", "Coronet, DPDK on AF_XDP"],
             *(one_way(results, label, pair) for label, pair in rows)]
    return cpus.marked(results, table, [pair.section for _, pair in rows])


def labelled(pair: Pair) -> tuple[str, Pair]:
    return f"{pair.title}, {pair.detail}", pair


def beside_aeron(results: Results) -> Table:
    rows = [labelled(charts.at_random(row)) for row in ARRIVALS]
    for row in (row for row in arrivals.ROWS if row.safe):
        pair = charts.at_random(row)
        rows += [labelled(pair), ("until confirmed", replace(pair, case=arrivals.confirmed(row)))]
    return at_random(results, "p50/p99 [µs]", rows)


def shared_links(results: Results) -> Table:
    """Corosync answers too seldom here for a 99th percentile."""
    return compared(results, {"round trip, p50": charts.SHARED,
                              "bulk data": replace(charts.SHARED, figure=FLOOD)})


def shared_cpus(results: Results) -> Table:
    pair = Pair("", "", "sharing-hot", "a flood, other host", P50, "aeron", "xdp")
    return compared(results, {**percentiles("one way", pair),
                              "bulk data": replace(pair, figure=FLOOD)})


def pauses(results: Results) -> Table:
    token = results.get("failover", Sheet()).cell(failover.KILLED_BY_DEFAULT, TUNED, TOKEN).median
    rows = {failover.KILLED: charts.KILL,
            "the same, Corosync tuned" + (f" (`token: {token:g}`)" if token else ""):
                charts.KILL_TUNED,
            failover.SILENT: charts.SILENCE, charts.SILENCE_TUNED.title: charts.SILENCE_TUNED}
    table = [["", "Corosync", "Coronet"],
             *([label, *pair.amounts(results)] for label, pair in rows.items())]
    return cpus.marked(results, table, [pair.section for pair in rows.values()])


def beside_libraft(results: Results) -> Table:
    return compared(results, {
        **percentiles("one write", charts.ONE_WRITE),
        "1,024 writes in flight": charts.MANY_WRITES,
        replicas.BULK: replace(charts.ONE_WRITE, case=replicas.BULK, figure=replicas.BANDWIDTH)})


def beside_etcd(results: Results) -> Table:
    return compared(results, percentiles("one request", charts.REQUEST))


# By their names in the template.
TABLES = {"beside-corosync": beside_corosync, "beside-aeron": beside_aeron, "pauses": pauses,
          "shared-links": shared_links, "shared-cpus": shared_cpus,
          "beside-libraft": beside_libraft, "beside-etcd": beside_etcd}

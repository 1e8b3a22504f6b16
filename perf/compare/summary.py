# SPDX-License-Identifier: BSD-3-Clause
"""The short tables of docs/performance.md. The reference has each section's whole table, with the
marks of a wide spread."""

from dataclasses import replace

import charts
from charts import Pair
from flood_load import FLOOD
from results import Results, Sheet, number
from section import P50, P99, Arrivals
from sections import failover, replicas
from tables import Table, joined

ARRIVALS = (Arrivals((10000, 0)), Arrivals((200, 0)), Arrivals((200, 200)), Arrivals((5000, 5000)),
            Arrivals((20000, 20000)), Arrivals((50000, 50000)), Arrivals((5000, 5000), burst=20),
            Arrivals((5000, 5000), safe=True), Arrivals((5000, 5000), loss=1))


def compared(results: Results, rows: dict[str, Pair]) -> Table:
    """A line for each label. All pairs have the same other system."""
    other, = {charts.SERIES[pair.other].title for pair in rows.values()}
    return [["", other, "Coronet", "Coronet is"],
            *([label, *pair.amounts(results), pair.verdict(results, "**slower**")]
              for label, pair in rows.items())]


def percentiles(label: str, pair: Pair) -> dict[str, Pair]:
    return {f"{label}, {name}": replace(pair, figure=pair.figure.replace("p50", name))
            for name in ("p50", "p99")}


def beside_corosync(results: Results) -> Table:
    return compared(results, {
        **percentiles("round trip", charts.ROUND_TRIP),
        "round trip, p50, unencrypted `udpu`": charts.ON_UDPU,
        **{f"{pair.title}, {pair.detail}": pair for pair in charts.FLOODS},
        "the same, Coronet with [AES-GCM](security.md)": replace(charts.FLOODS[-1], system="gcm")})


def one_way(results: Results, pair: Pair) -> list[str]:
    """A row of the section arrivals. It has both percentiles, since they can favour different
    systems."""
    def times(system: str) -> str:
        cells = (sheet.cell(pair.case, system, figure) for figure in (P50, P99))
        both = joined(cell if cell.median is None else number(cell.median) for cell in cells)
        return both or "not measured"

    sheet = results.get(pair.section, Sheet())
    return [f"{pair.title}, {pair.detail}", *map(times, (pair.other, "sockets", pair.system)),
            pair.verdict(results, "**slower**")]


def beside_aeron(results: Results) -> Table:
    return [["p50 / p99 [µs]", "Aeron, sockets", "Coronet, sockets", "Coronet, AF_XDP",
             "AF_XDP against Aeron, p50"],
            *(one_way(results, charts.at_random(row)) for row in ARRIVALS)]


def shared_links(results: Results) -> Table:
    """Corosync answers too seldom here for a 99th percentile."""
    return compared(results, {"round trip, p50": charts.SHARED,
                              "bulk data": replace(charts.SHARED, figure=FLOOD)})


def shared_cpus(results: Results) -> Table:
    pair = Pair("", "", "sharing-hot", "a flood, other host", P50, "aeron", "xdp")
    return compared(results, {**percentiles("one way", pair),
                              "bulk data": replace(pair, figure=FLOOD)})


def pauses(results: Results) -> Table:
    in_profile = replace(charts.SILENCE, case=failover.SILENT_IN_PROFILE)
    return [["", "Corosync", "Coronet"],
            [failover.KILLED, *charts.KILL.amounts(results)],
            [failover.SILENT, *charts.SILENCE.amounts(results)],
            ["the same, with the [latency profile](tuning.md#the-latency-profile)",
             *in_profile.amounts(results)]]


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

# SPDX-License-Identifier: BSD-3-Clause
"""The short tables of docs/performance.md. The reference has each section's whole table, with the
marks of a wide spread."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

import charts
from charts import Pair
from cpg_load import MESSAGES
from flood_load import FLOOD
from results import Results, Sheet, number
from section import P50, P99, Arrivals
from sections import aeron, arrivals, failover, replicas
from shortest_token import TOKEN, TUNED
from tables import Table

# Pairs by their labels.
Rows = dict[str, Pair]


def percentiles(label: str, pair: Pair) -> Rows:
    return {f"{label}, {name}": replace(pair, figure=pair.figure.replace("p50", name))
            for name in ("p50", "p99")}


def at_random(row: Arrivals) -> Rows:
    pair = charts.at_random(row)
    label = f"{pair.title}, {pair.detail}"
    confirmed = {f"{label}, until confirmed": replace(pair, case=arrivals.confirmed(row))}
    return {label: pair, **(confirmed if row.safe else {})}


DEVICES = ("sockets", "xdp")
ONE_WAY = {label: pair for row in (
    Arrivals((10000, 0)), Arrivals((200, 200)), Arrivals((5000, 5000)), Arrivals((50000, 50000)),
    Arrivals((5000, 5000), burst=20), Arrivals((5000, 5000), loss=1),
    *(row for row in arrivals.ROWS if row.safe)) for label, pair in at_random(row).items()}
ON_XDP = Pair("", "", "xdp", aeron.ROUND_TRIP, P50, "aeron", "embedded")
BESIDE_A_FLOOD = Pair("", "", "sharing-hot", "a flood, other host", P50, "aeron", "xdp")
PAUSES = {failover.KILLED: charts.KILL, "the same, Corosync tuned": charts.KILL_TUNED,
          failover.SILENT: charts.SILENCE, "the same, both tuned": charts.SILENCE_TUNED}
# The tables with a verdict in each row, by their names in the template.
COMPARED: dict[str, Rows] = {
    "beside-corosync": {
        **percentiles("round trip", charts.ROUND_TRIP),
        "round trip, p50, unencrypted `udpu`": replace(charts.ROUND_TRIP, section="latency"),
        **{f"{pair.title}, {pair.detail}": pair for pair in charts.FLOODS},
        "the same, Coronet with [AES-GCM](security.md)": replace(charts.FLOODS[-1], system="gcm")},
    "on-xdp": {
        "round trip, p50, embedded": ON_XDP,
        "the same through a daemon": replace(ON_XDP, other="aeron-driver", system="daemon"),
        "throughput, 64 B, embedded": replace(ON_XDP, case="64 B", figure=MESSAGES)},
    # Corosync answers too seldom here for a 99th percentile.
    "shared-links": {"round trip, p50": charts.SHARED,
                     "bulk data": replace(charts.SHARED, figure=FLOOD)},
    "shared-cpus": {**percentiles("one way", BESIDE_A_FLOOD),
                    "bulk data": replace(BESIDE_A_FLOOD, figure=FLOOD)},
    "beside-libraft": {
        **percentiles("one write", charts.ONE_WRITE),
        "one write, p50, embedded": replace(charts.ONE_WRITE, system="embedded"),
        "1,024 writes in flight": charts.MANY_WRITES,
        replicas.BULK: replace(charts.ONE_WRITE, case=replicas.BULK, figure=replicas.BANDWIDTH)},
    "beside-etcd": percentiles("one request", charts.REQUEST)}
# Every pair that these tables state.
STATED = {*PAUSES.values(), *(pair for rows in COMPARED.values() for pair in rows.values()),
          *(replace(pair, system=system, figure=figure)
            for pair in ONE_WAY.values() for system in DEVICES for figure in (P50, P99))}


def compared(rows: Rows, results: Results) -> Table:
    """All pairs have the same other system."""
    other, = {charts.SERIES[pair.other].title for pair in rows.values()}
    return [["", other, "Coronet", "Coronet is"],
            *([label, *pair.amounts(results), pair.verdict(results)]
              for label, pair in rows.items())]


def one_way(results: Results, label: str, pair: Pair) -> list[str]:
    """A row of the section arrivals, with a verdict for each of Coronet's devices. It has both
    percentiles, since they can favour different systems."""
    def times(system: str) -> str:
        p50, p99 = (sheet.cell(pair.case, system, figure) for figure in (P50, P99))
        if p50.median is None or p99.median is None:
            return str(p50) or "not measured"
        return f"{number(p50.median)}/{number(p99.median)}"

    def ours(system: str) -> str:
        said = replace(pair, system=system).verdict(results)
        return times(system) + f" ({said})" * bool(said)

    sheet = results.get(pair.section, Sheet())
    return [label, times(pair.other), *map(ours, DEVICES)]


def beside_aeron(results: Results) -> Table:
    return [["p50/p99 [µs]", "Aeron, sockets", "Coronet, sockets", "Coronet, DPDK on AF_XDP"],
            *(one_way(results, label, pair) for label, pair in ONE_WAY.items())]


def pauses(results: Results) -> Table:
    token = results.get("failover", Sheet()).cell(failover.KILLED_BY_DEFAULT, TUNED, TOKEN).median
    return [["", "Corosync", "Coronet"],
            *([label + (f" (`token: {token:g}`)" if token and pair == charts.KILL_TUNED else ""),
               *pair.amounts(results)] for label, pair in PAUSES.items())]


# By their names in the template.
TABLES: dict[str, Callable[[Results], Table]] = {
    "beside-aeron": beside_aeron, "pauses": pauses,
    **{name: partial(compared, rows) for name, rows in COMPARED.items()}}

# SPDX-License-Identifier: BSD-3-Clause
"""The README's table of speed. A row comes from one section, in which the systems took turns, so
its figures compare. The marks of a wide spread are left to the manual."""

from dataclasses import replace

import ahead
import charts
import tables
from results import Results
from section import Arrivals
from summary import Rows

TWO_SENDERS = charts.at_random(Arrivals((5000, 5000)))
# For each other system, what both run on, and the rows that are shown whoever wins them.
GROUPS: dict[str, tuple[str, Rows]] = {
    "Corosync": ("Three daemons on encrypted UDP", {
        "round trip of 64 bytes": charts.ROUND_TRIP,
        "throughput in messages of 64 bytes": charts.FLOODS[0],
        "throughput in messages of 64 KB": charts.FLOODS[1],
        "round trip beside bulk data on a slow link, unencrypted": charts.SHARED,
        "pause after a crash, both set for fast failover": charts.KILL_TUNED}),
    "Aeron": ("Two embedded nodes that spin; Aeron on sockets", {
        "one way, each sends 5,000/s, Coronet on sockets": replace(TWO_SENDERS, system="sockets"),
        "the same, Coronet with DPDK on AF_XDP": TWO_SENDERS,
        "the same with SAFE delivery, which Aeron lacks": charts.SAFE}),
    "libraft": ("Three durable replicas", {
        "one synced write": charts.ONE_WRITE,
        "synced writes, 1,024 in flight": charts.MANY_WRITES}),
    "etcd": ("Three replicas of a service",
             {"one synced request from outside, over TLS": charts.REQUEST})}


def table(results: Results) -> str:
    """Each group also has the case in which the other system leads furthest."""
    furthest = {ahead.rival(pair): pair for pair in reversed(ahead.losses(results))}
    lines = []
    for rival, (nodes, rows) in GROUPS.items():
        if (worst := furthest.get(rival)) and worst not in rows.values():
            rows = {**rows, worst.title: worst}
        lines += [[f"**{nodes}**", f"**{rival}**", "**Coronet**", ""],
                  *([label, *pair.amounts(results), pair.verdict(results)]
                    for label, pair in rows.items())]
    lines[0][-1] = "**Coronet is**"
    return tables.markdown(lines)

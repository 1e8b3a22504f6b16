# SPDX-License-Identifier: BSD-3-Clause
"""The cases in which other systems are ahead."""

from dataclasses import replace

import summary
from charts import SERIES, SHARED, SILENCE_TUNED, Pair, at_random
from cpg_load import MESSAGES, SIZES
from flood_load import FLOOD
from results import Results
from section import P50, P99
from sections import aeron, arrivals, large, leader, replicas, sharing, sharing_hot
from tables import Table, markdown, turn_ratios

PERCENTILES = {P50: "p50", P99: "p99"}
DEVICES = {system: arrivals.NODES[system] for system in ("sockets", "xdp")}
BULK_SENDERS = {(1,): "the same host", (3,): "another host", (1, 2, 3): "all hosts"}


def long_messages(case: str) -> str:
    """The bulk data of a row of the section sharing-hot."""
    words = sharing_hot.ROWS[case]
    size = "1 MB" if words["background_rate"] else "64 KiB"
    return f"{size} messages from {'the same' if words['background'] == 1 else 'another'} host"


# The strongest cases of other systems. A title names the figure and the conditions that produce it.
# Cases with the same detail are variants, of which the table has the worst for Coronet.
CONTESTED = [
    *(Pair(f"round trip {name}, embedded, sockets", "", "answer", aeron.ROUND_TRIP, figure,
           "aeron", "embedded") for figure, name in PERCENTILES.items()),
    Pair("round trip p50, sockets, polling driver against sleeping daemon", "",
         "answer", aeron.ROUND_TRIP, P50, "aeron-driver", "daemon"),
    # Aeron has no SAFE delivery, so it cannot be ahead in that.
    *(replace(pair, title=f"{name}, {pair.title}, {pair.detail}, {device}",
              detail=f"{name} {device}", system=system, figure=figure)
      for pair in (at_random(row) for row in arrivals.ROWS if not row.safe)
      for system, device in DEVICES.items() for figure, name in PERCENTILES.items()),
    *(Pair(f"{size} messages to two receivers, sockets, {how}", "rate",
           "rates", aeron.flood(size), MESSAGES, theirs, ours) for size in SIZES
      for theirs, ours, how in (("aeron-multicast", "embedded", "Aeron on multicast"),
                                ("aeron-driver", "daemon", "daemons"))),
    *(Pair(f"{name} {long_messages(case)}, {device}", f"{name} {device}",
           "sharing-hot", case, figure, "aeron", system)
      for case in sharing_hot.ROWS for system, device in DEVICES.items()
      for figure, name in ((P50, "p50 beside"), (P99, "p99 beside"), (FLOOD, "rate of"))),
    *(replace(SHARED, title=f"{name} bulk data from {BULK_SENDERS[senders]}, {link} queues",
              detail=name, case=f"{link}, {who}", figure=figure)
      for link in sharing.LINKS for who, senders in sharing.SENDERS.items() if senders
      for figure, name in ((SHARED.figure, "round trip beside"), (FLOOD, "rate of"))),
    Pair("one synced write, p50", "", "durable", replicas.ONE, P50, "libraft"),
    Pair("one synced write, p50, embedded", "", "durable", replicas.ONE, P50, "libraft",
         "embedded"),
    Pair("one synced write, p99", "", "durable", replicas.ONE, P99, "libraft"),
    Pair("one unsynced write, p99", "", "durable-variants", replicas.UNSYNCED, P99, "libraft"),
    Pair("pause for a silent leader, `patience: short`", "", "leader", leader.SILENT,
         replicas.PAUSE, "etcd"),
    replace(SILENCE_TUNED, title="pause for a silent host, both tuned", detail=""),
    Pair("traffic of an idle node, in a ring of 16", "", "large", "16 nodes", large.IDLE_SENT),
    Pair("CPU time of 32 idle nodes", "", "large", "32 nodes", large.IDLE_CPU)]


def rival(pair: Pair) -> str:
    """The other system's name, without its setting."""
    return SERIES[pair.other.partition("-")[0]].title.split()[0]


def deficit(pair: Pair, results: Results) -> float | None:
    """Coronet's ratio if the other system leads. A twofold lead counts even if one turn contradicts
    it, because a single stall of the rival would otherwise hide Coronet's worst case."""
    theirs, ours = pair.cells(results)
    turns = turn_ratios(ours, theirs, pair.figure)
    far_behind = len(turns.samples) > 2 and sorted(turns.samples)[-2] < 1 / 2
    ratio = turns.median if far_behind else pair.ratio(results)
    return ratio if ratio and ratio < 1 else None


def losses(results: Results) -> list[Pair]:
    """The cases in which another system leads, the furthest first."""
    lost = {pair: ratio for pair in CONTESTED if (ratio := deficit(pair, results))}
    shown: dict[str, Pair] = {}
    for pair in sorted(lost, key=lost.__getitem__):
        shown.setdefault(pair.detail or pair.title, pair)
    return list(shown.values())


def others_ahead(results: Results) -> str:
    """The losses that no other table of docs/performance.md has."""
    table: Table = [["case", "theirs", "Coronet"]]
    for pair in losses(results):
        if pair not in summary.STATED:
            theirs, ours = pair.amounts(results)
            table.append([pair.title, f"{rival(pair)}: {theirs}", ours])
    return markdown(table) * (len(table) > 1)

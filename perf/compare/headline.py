# SPDX-License-Identifier: BSD-3-Clause
"""The figures of the README. A row of its tables comes from one section, in which the systems took
turns, so its figures compare. The marks of a wide spread are left to the manual."""

import ahead
import charts
import cpus
import summary
import tables
from charts import Pair
from results import Results


def row(results: Results, pair: Pair) -> list[str]:
    return [f"{pair.title}, {pair.detail}", *pair.amounts(results),
            pair.verdict(results, "**slower**")]


def with_nodes(nodes: str, table: tables.Table) -> str:
    table[0][0] = "; ".join(filter(None, (nodes, table[0][0])))
    return tables.markdown(table)


def beside_corosync(results: Results) -> str:
    """The pause stands outside the table because it has no ratio: Corosync's is a timeout."""
    pairs = (charts.ROUND_TRIP, charts.ON_UDPU, *charts.FLOODS, charts.SHARED)
    table = cpus.marked(results, [["", "Corosync", "Coronet", "ratio"],
                                  *(row(results, pair) for pair in pairs)],
                        [pair.section for pair in pairs])
    theirs, ours = charts.KILL.amounts(results)
    shortest, _ = charts.KILL_TUNED.cells(results)
    tuned = f", or {charts.amount(shortest, charts.KILL.figure)} at its shortest working timeout"
    return (f"{with_nodes('three sleeping daemons; encrypted UDP', table)}\n\nWith fast failure "
            "detection (`patience: short`), killing a daemon pauses delivery for "
            f"{ours}{cpus.mark(results, charts.KILL.section)}. Corosync takes "
            f"{theirs}{tuned * bool(shortest.samples)}. By default, Coronet keeps "
            "Corosync's timeouts.")


def beside_aeron(results: Results) -> str:
    _, medium, heavy = charts.AT_RANDOM
    table = summary.at_random(results, "one way, p50/p99 [µs]", [
        (medium.detail, medium), ("the same, SAFE", charts.SAFE), (heavy.detail, heavy)])
    return (f"{with_nodes('two spinning embedded nodes, both sending', table)}\n\nMessages: 64 B, "
            "unencrypted, at random times; verdicts compare p50. Orders need "
            "[SAFE](docs/groups.md#when-to-acknowledge) delivery, which Aeron lacks. A third "
            "sender costs Coronet more hops.")


def beside_libraft(results: Results) -> str:
    their_time, our_time = charts.ONE_WRITE.amounts(results)
    their_rate, our_rate = charts.MANY_WRITES.amounts(results)
    return (f"Three replicas{cpus.mark(results, charts.ONE_WRITE.section)} commit one synced write "
            f"in {our_time} (libraft: {their_time}), and pipelined ones at {our_rate} (libraft: "
            f"{their_rate}).")


def conditions(results: Results) -> str:
    shown = (charts.ROUND_TRIP, charts.ON_UDPU, charts.SHARED, charts.KILL, charts.ONE_WRITE,
             charts.SAFE, *ahead.losses(results, each_once=True))
    return (f"All nodes share {cpus.listed(results, (pair.section for pair in shown))}. Figures "
            "are medians; ratios are medians of paired runs, and can vary twofold.")


def blocks(results: Results) -> dict[str, str]:
    """The text between each pair of markers, by their name."""
    parts = (beside_corosync, beside_aeron, beside_libraft, conditions)
    return {"headline": "\n\n".join(part(results) for part in parts),
            "ahead": ahead.others_ahead(results, each_once=True)}

# SPDX-License-Identifier: BSD-3-Clause
"""The figures of the README. A row of its tables comes from one section, in which the systems took
turns, so its figures compare. The marks of a wide spread are left to the manual."""

import ahead
import charts
import summary
import tables
from charts import Pair
from results import Results


def row(results: Results, pair: Pair) -> list[str]:
    return [f"{pair.title}, {pair.detail}", *pair.amounts(results),
            pair.verdict(results, "**slower**")]


def beside_corosync(results: Results) -> str:
    """The pause stands outside the table because it has no ratio: Corosync's is a timeout."""
    pairs = (charts.ROUND_TRIP, charts.ON_UDPU, *charts.FLOODS, charts.SHARED)
    table = [["three daemons that sleep when idle; UDP, encrypted unless stated", "Corosync",
              "Coronet", "ratio"],
             *(row(results, pair) for pair in pairs)]
    theirs, ours = charts.KILL.amounts(results)
    return (f"{tables.markdown(table)}\n\nWith fast failure detection (`patience: short`), killing "
            f"a daemon pauses delivery for {ours} (Corosync's defaults: {theirs}). As Corosync's "
            "replacement, Coronet keeps those defaults.")


def beside_aeron(results: Results) -> str:
    table = tables.markdown([
        ["two spinning in-process nodes; one way, p50 / p99 [µs]", "Aeron, sockets",
         "Coronet, sockets", "Coronet, DPDK on AF_XDP", "DPDK against Aeron, p50"],
        *(summary.one_way(results, pair) for pair in charts.AT_RANDOM)])
    return (f"{table}\n\nMessages: 64 B, unencrypted, at random times. A third sender costs "
            "Coronet more network hops.")


def beside_libraft(results: Results) -> str:
    their_time, our_time = charts.ONE_WRITE.amounts(results)
    their_rate, our_rate = charts.MANY_WRITES.amounts(results)
    return (f"Three replicas commit one synced write in {our_time} (libraft: {their_time}), and "
            f"pipelined ones at {our_rate} (libraft: {their_rate}).")


def conditions(results: Results) -> str:
    shown = (charts.ROUND_TRIP, charts.SHARED, charts.KILL, charts.ONE_WRITE, *charts.AT_RANDOM)
    cpus = dict.fromkeys(results[pair.section].machine.partition(",")[0].replace("(R)", "")
                         for pair in shown if pair.section in results)
    return (f"All nodes share {', or '.join(cpus)}. Figures are medians. Ratios are medians of "
            "paired runs, not quotients of the columns, and can vary twofold.")


def blocks(results: Results) -> dict[str, str]:
    """The text between each pair of markers, by their name."""
    parts = (beside_corosync, beside_aeron, beside_libraft, conditions)
    return {"headline": "\n\n".join(part(results) for part in parts),
            "ahead": ahead.others_ahead(results, each_once=True)}

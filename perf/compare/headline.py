# SPDX-License-Identifier: BSD-3-Clause
"""The figures of the README. A row of its tables comes from one section, in which the systems took
turns, so its figures compare. The marks of a wide spread are left to the manual."""

import charts
import tables
from charts import Pair
from results import Results, Sheet


def row(results: Results, pair: Pair, *before: str) -> list[str]:
    """before: further systems of the pair's case, whose figures come first."""
    sheet = results.get(pair.section, Sheet())
    cells = [sheet.cell(pair.case, system, pair.figure)
             for system in (*before, pair.other, pair.system)]
    return [f"{pair.title}, {pair.detail}", *(charts.amount(cell, pair.figure) for cell in cells),
            pair.verdict(results, "**slower**")]


def beside_corosync(results: Results) -> str:
    """The pause stands outside the table because it has no ratio: Corosync's is a timeout."""
    table = [["kernel UDP, three nodes, one configuration, encrypted", "Corosync", "Coronet",
              "ratio"], *(row(results, pair) for pair in (charts.ROUND_TRIP, *charts.FLOODS))]
    theirs, ours = charts.KILL.amounts(results)
    return (f"{tables.markdown(table)}\n\nThe pause after `kill -9` is {ours}, and Corosync's "
            f"{theirs}. That needs `patience: short`, which `coronet init` writes; a migrated "
            "cluster keeps Corosync's timeouts.")


def beside_aeron(results: Results) -> str:
    return tables.markdown([
        ["one-way latency, 64 B at random times, two nodes, unencrypted", "bare AF_XDP",
         "Aeron on sockets", "Coronet embedded, on AF_XDP", "against Aeron"],
        *(row(results, pair, "bare") for pair in charts.AT_RANDOM)])


def conditions(results: Results) -> str:
    shown = (charts.ROUND_TRIP, charts.KILL, *charts.AT_RANDOM)
    cpus = dict.fromkeys(results[pair.section].machine.partition(",")[0].replace("(R)", "")
                         for pair in shown if pair.section in results)
    return (f"Figures are medians on virtual devices; all nodes share {', or '.join(cpus)}, and "
            "ratios can differ by half between runs.")


def blocks(results: Results) -> dict[str, str]:
    """The text between each pair of markers, by their name."""
    parts = (beside_corosync, beside_aeron, conditions)
    return {"headline": "\n\n".join(part(results) for part in parts),
            "ahead": charts.others_ahead(results, each_once=True)}

# SPDX-License-Identifier: BSD-3-Clause
"""The figures of the README: a row for each transport, replicas, and where peers are ahead."""

from dataclasses import dataclass

import charts
import tables
from cpg_load import MEGABYTES, MESSAGES
from results import SPREAD_MAX, Results, Sheet
from section import CORONET, COROSYNC, P50
from sections import SECTIONS, bulk, bypass, corosync, failover, rdma_daemons, xdp

# How many of the cases in which a peer is ahead are named.
DEFEATS = 3

# The titles of the columns, and their figures.
COLUMNS = {"an answer (64 B, median)": P50, "short messages (64 B)": MESSAGES,
           "long encrypted ones (64 KB)": MEGABYTES,
           "a killed daemon (no delivery)": failover.PAUSE}


@dataclass(frozen=True)
class Row:
    title: str
    sources: list[tuple[str, str]]  # a section and its case, for each of COLUMNS
    system: str = CORONET

    @property
    def name(self) -> str:
        return self.title.replace("*", "").partition(",")[0]


ON_SOCKETS = [("default", corosync.ANSWER.name), ("default", corosync.ONE_SENDER["64 B"].name),
              ("default", corosync.ONE_SENDER["64 KB"].name),
              ("failover", failover.KILLED_BY_DEFAULT)]
ROWS = [
    Row("Corosync", ON_SOCKETS, COROSYNC),
    Row("**Kernel UDP**", ON_SOCKETS),
    Row("**DPDK**, poll mode", [("dpdk", bypass.ROUND_TRIP), ("dpdk", bypass.FLOOD),
                                ("bulk", bulk.HEADLINE), ("kills", xdp.DAEMON_KILLED)]),
    Row("**RDMA**, emulated", [("rdma-daemons", case) for case in (
        corosync.ANSWER.name, rdma_daemons.SHORT.name, rdma_daemons.LONG.name, failover.KILLED)])]

CONDITIONS = (
    "All nodes share {cpus}. Only the first two rows compare: three daemons with one "
    "configuration, all encrypted. DPDK is two embedded nodes on the virtual device memif; its "
    "kill is of a daemon on AF_XDP. RDMA is three daemons on soft RoCE in an emulated QEMU guest, "
    "which shows that it works, not how fast a card is. DPDK and RDMA encrypt only long messages, "
    "with AES-GCM. Coronet's kills have `patience: short`; under Corosync's name it waits as long "
    "as Corosync.")


def cell(results: Results, name: str, case: str, system: str, figure: str) -> str:
    """Empty if there is no figure."""
    sheet = results.get(name, Sheet())
    found = sheet.cell(case, system, figure)
    if tables.is_noise(SECTIONS[name], sheet, case, found, figure):
        return tables.NOISE
    return f"{found} {charts.unit(figure)}" if found.median else ""


def cpus(results: Results) -> str:
    """Of each machine on which a figure of the table was measured."""
    machines = (results[name].machine for row in ROWS for name, _ in row.sources if name in results)
    return ", or ".join(dict.fromkeys(machine.partition(",")[0] for machine in machines))


def why_empty(results: Results, name: str, case: str, system: str) -> str:
    sheet = results.get(name, Sheet())
    if system in sheet.void.get(case, {}):
        return "a turn has failed"
    return sheet.skipped or "it was not measured"


def transports(results: Results) -> tuple[tables.Table, list[str]]:
    """The table, and a sentence for each reason that a row lacks a figure."""
    table, gaps = [["", *COLUMNS]], []
    for row in ROWS:
        cells = [cell(results, name, case, row.system, figure)
                 for (name, case), figure in zip(row.sources, COLUMNS.values())]
        table.append([row.title, *cells])
        gaps += [f"Empty for {row.name}: {why_empty(results, *source, row.system)}."
                 for source, text in zip(row.sources, cells) if not text]
    return table, list(dict.fromkeys(gaps))


def durable(results: Results) -> tables.Table:
    table = [["three replicas", "Coronet", "the peer", "Coronet is"]]
    for pair in charts.DURABLE:
        theirs, ours = pair.cells(results)
        if ours.median:
            unit = charts.unit(pair.figure)
            peer = f"{charts.SERIES[pair.peer].title}: {theirs} {unit}"
            table.append([f"{pair.title} ({pair.detail})", f"{ours} {unit}",
                          peer if theirs.median else "", pair.verdict(results, "**slower**")])
    return table


def blocks(results: Results) -> dict[str, str]:
    """The text between each pair of markers, by their name."""
    table, gaps = transports(results)
    further = (f"The peers are furthest ahead here:\n\n{charts.peers_ahead(results, DEFEATS)}\n\n"
               f"{tables.markdown(durable(results))}")
    first = tables.markdown(table)
    remarks = [CONDITIONS.format(cpus=cpus(results)), *gaps]
    if "†" in first + further:
        remarks.append(f"† varied by more than {SPREAD_MAX * 100:g} %.")
    return {"headline": f"{first}\n\n{' '.join(remarks)}", "further figures": further}

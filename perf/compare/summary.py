# SPDX-License-Identifier: BSD-3-Clause
"""A comparison as text for the terminal: every median, then Coronet's key figures with their
goals. The goals are shown, never enforced."""

from dataclasses import dataclass

import cases
from cases import row_name
from results import (BASELINE, CORONET, CORONET_AES, CORONET_KNET, COROSYNC, FLOOR, FLOOR_POLLING,
                     KNET, KNET_AES, RAW_UDP, SYSTEMS, Row, Table, number, systems_of)


@dataclass
class KeyFigure:
    """Coronet's median in `row`, divided by that of `against` if there is one."""

    label: str
    row: str
    against: str | None
    goal: float
    against_row: str | None = None  # if it is not `row`
    system: str = CORONET

    def value(self, table: Table, system: str | None = None) -> float | None:
        value = table.median(self.row, system or self.system)
        if value is None or self.against is None:
            return value
        other = table.median(self.against_row or self.row, self.against)
        return value / other if other else None


def key_figures() -> list[KeyFigure]:
    own, most = row_name(cases.OWN, "p50"), cases.NODE_COUNTS[-1]
    found = [
        KeyFigure("own delivery, p50", own, COROSYNC, 0.25),
        KeyFigure("own delivery, p99", row_name(cases.OWN, "p99"), COROSYNC, 0.33),
        KeyFigure("own delivery, paced", row_name(cases.PACED, "p50"), COROSYNC, 0.5),
        KeyFigure("a peer's answer", row_name(cases.ANSWER, "p50"), COROSYNC, 0.6),
        KeyFigure("a peer's answer, sched_rr: no", row_name(cases.ANSWER_NO_RR, "p50"), COROSYNC,
                  0.33),
        KeyFigure("SAFE own delivery, against AGREED", row_name(cases.SAFE, "p50"), COROSYNC, 0.7,
                  own),
        *(KeyFigure(case.name, row_name(case, "p50"), COROSYNC, 0.33)
          for case in (cases.ring_of(most, 2), cases.ring_of(most, most - 1))),
        KeyFigure("datagrams a message", row_name(cases.OWN, cases.DATAGRAMS), None, 2.5),
        KeyFigure("datagrams a message, paced", row_name(cases.PACED, cases.DATAGRAMS), None, 4)]
    found += [KeyFigure(case.name, case.name, against, goal) for case, against, goal in (
        (cases.alone("64 B"), COROSYNC, 30), (cases.one_sender("64 B"), COROSYNC, 30),
        (cases.one_sender("64 KB"), RAW_UDP, 0.5))]
    small, large = cases.one_sender("64 B").name, cases.one_sender("64 KB").name
    for label, row, encrypted, clear in (("own delivery, p50", own, 0.167, 1.1),
                                         (small, small, 25, 0.9), (large, large, 6, 0.9)):
        found += [KeyFigure(f"aes256: {label}", row, KNET_AES, encrypted, system=CORONET_AES),
                  KeyFigure(f"knet: {label}", row, CORONET, clear, system=CORONET_KNET)]
    names = [cases.three_senders(size).name for size in cases.SIZES]
    names += [cases.IDLE_CPU.name, cases.IDLE_MEMORY.name, cases.LOADED_MEMORY.name]
    return found + [KeyFigure(name, name, BASELINE, 1) for name in names]


def aligned(lines: list[list[str]]) -> str:
    """Columns of text: the first flush left, the others flush right."""
    widths = [max(map(len, column)) for column in zip(*lines)]
    return "\n".join("  ".join([line[0].ljust(widths[0]), *map(str.rjust, line[1:], widths[1:])])
                     .rstrip() for line in lines)


def medians(section: str, rows: list[Row]) -> str:
    """The medians, then how many times better Coronet is than the other daemons."""
    systems = systems_of(rows)
    on_knet = CORONET_KNET if CORONET_KNET in systems else CORONET
    pairs = [pair for pair in ((CORONET, COROSYNC), (on_knet, KNET), (CORONET_AES, KNET_AES),
                               (CORONET, BASELINE)) if set(pair) <= set(systems)]
    lines = [[section, "", *(SYSTEMS[s] for s in systems), *(f"vs {SYSTEMS[s]}" for _, s in pairs)]]
    for row in rows:
        ratios = (row.ratio(*pair) for pair in pairs)
        lines.append([row.name, row.unit, *(row.cell(s) for s in systems),
                      *("" if ratio is None else f"{ratio:.2f}x" for ratio in ratios)])
    return aligned(lines)


def goals(table: Table) -> str:
    """The key figures that the table has the rows for; empty if there is none."""
    systems = [s for s in (BASELINE, FLOOR, FLOOR_POLLING)
               if s in systems_of(list(table.rows.values()))]
    lines = [["key figures", "divided by", "Coronet", "goal", "", *(SYSTEMS[s] for s in systems)]]
    for figure in key_figures():
        value = figure.value(table)
        if value is None:
            continue
        at_least = table.rows[figure.row].higher_is_better
        met = value >= figure.goal if at_least else value <= figure.goal
        others = (None if s == figure.against else figure.value(table, s) for s in systems)
        lines.append([figure.label, SYSTEMS[figure.against] if figure.against else "",
                      number(value), f"{'>=' if at_least else '<='} {figure.goal:g}",
                      "met" if met else "missed",
                      *("" if x is None else number(x) for x in others)])
    return aligned(lines) if len(lines) > 1 else ""


def text(table: Table) -> str:
    parts = [medians(section, table.section(section)) for section in cases.SECTIONS
             if table.section(section)]
    voids = [f"void: {system}, {row.name}: "
             + "; ".join(sorted({reason.partition("\n")[0] for reason in reasons}))
             for row in table.rows.values() for system, reasons in row.void.items()]
    return "\n\n".join(filter(None, [*parts, goals(table), "\n".join(voids)]))

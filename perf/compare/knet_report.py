# SPDX-License-Identifier: BSD-3-Clause
"""The part of a comparison that is about knet: its systems, its cases, and its table."""

import cases
from results import CORONET, CORONET_AES, CORONET_KNET, KNET, KNET_AES, Row, Table

RESULT = "perf/results/performance-knet.json"

SYSTEMS = [KNET_AES, CORONET_AES, KNET, CORONET_KNET, CORONET]
CASES: list[cases.Case] = [cases.OWN, cases.ANSWER,
                           *(flood(size) for size in ("64 B", "64 KB")
                             for flood in (cases.alone, cases.one_sender))]

# The columns of ratios: how many times better the first system is than the second.
RATIOS = {"ratio, encrypted": (CORONET_AES, KNET_AES), "ratio, clear": (CORONET_KNET, KNET),
          "clear knet / udpu": (CORONET_KNET, CORONET)}


def lines(table: Table) -> dict[str, Row]:
    """The rows that are shown, by their labels. Raises ValueError if one lacks a system."""
    names = {"own delivery, p50": cases.row_name(cases.OWN, "p50"),
             "own delivery, p99": cases.row_name(cases.OWN, "p99"),
             "a peer's answer, p50": cases.row_name(cases.ANSWER, "p50")}
    names |= {case.name: case.name for case in CASES if isinstance(case, cases.Flood)}
    for name in names.values():
        if name not in table.rows or not all(map(table.rows[name].has, SYSTEMS)):
            raise ValueError(f"{RESULT} has no row '{name}' of all systems: run compare --knet "
                             "without --only, --sections and --rows")
    return {f"{label} [{table.rows[name].unit}]": table.rows[name] for label, name in names.items()}

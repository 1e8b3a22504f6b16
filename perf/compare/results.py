# SPDX-License-Identifier: BSD-3-Clause
"""The samples of a comparison, their medians and ratios, and their form as JSON."""

import math
import statistics
from dataclasses import dataclass, field
from typing import Any

COROSYNC = "corosync-udpu"
KNET = "corosync-knet"
KNET_AES = "corosync-knet-aes"
CORONET = "coronet-udpu"
CORONET_KNET = "coronet-knet"
CORONET_AES = "coronet-knet-aes"
BASELINE = "baseline"
FLOOR = "floor"
FLOOR_POLLING = "floor-polling"
RAW_UDP = "raw-udp"

# Every system and its title, in the order of the columns.
SYSTEMS = {COROSYNC: "Corosync", KNET: "Corosync knet", KNET_AES: "Corosync aes256",
           BASELINE: "baseline", CORONET: "Coronet", CORONET_KNET: "Coronet knet",
           CORONET_AES: "Coronet aes256",
           FLOOR: "floor", FLOOR_POLLING: "floor, polling", RAW_UDP: "raw UDP"}
REFERENCES = (FLOOR, FLOOR_POLLING, RAW_UDP)

# The latency of a system that does not keep up with the offered load. It sorts above every real
# sample, so a median is finite only if most turns kept up.
SATURATED = math.inf


@dataclass
class Row:
    """One measured quantity: each system's samples, and the reasons for its void turns."""

    section: str
    name: str
    unit: str
    samples: dict[str, list[float]] = field(default_factory=dict)
    void: dict[str, list[str]] = field(default_factory=dict)

    @property
    def higher_is_better(self) -> bool:
        return self.unit in ("msg/s", "MB/s")

    def has(self, system: str) -> bool:
        return system in self.samples or system in self.void

    def median(self, system: str) -> float | None:
        """None if the system has no sample, has a void turn, or is saturated."""
        if system in self.void or system not in self.samples:
            return None
        value = statistics.median(self.samples[system])
        return None if value == SATURATED else value

    def ratio(self, system: str, other: str) -> float | None:
        """How many times better `system` is than `other`."""
        ours, theirs = self.median(system), self.median(other)
        if not ours or not theirs:
            return None
        return ours / theirs if self.higher_is_better else theirs / ours

    def cell(self, system: str) -> str:
        """The median as text, or why there is none."""
        value = self.median(system)
        if value is not None:
            return number(value)
        if system in self.void:
            return "void"
        return "saturated" if system in self.samples else ""


class Table:
    """All rows by name, in the order in which they were first measured."""

    def __init__(self) -> None:
        self.rows: dict[str, Row] = {}

    def row(self, section: str, name: str, unit: str) -> Row:
        """The row of that name, which is added if it is new."""
        return self.rows.setdefault(name, Row(section, name, unit))

    def median(self, name: str, system: str) -> float | None:
        return self.rows[name].median(system) if name in self.rows else None

    def section(self, section: str) -> list[Row]:
        return [row for row in self.rows.values() if row.section == section]

    def any_void(self) -> bool:
        return any(row.void for row in self.rows.values())

    def to_json(self) -> list[dict[str, Any]]:
        """JSON has no infinity, so a saturated sample is null."""
        return [{"section": row.section, "name": row.name, "unit": row.unit,
                 "higher_is_better": row.higher_is_better,
                 "systems": {s: {"median": row.median(s),
                                 "samples": [None if x == SATURATED else x
                                             for x in row.samples.get(s, [])],
                                 "void": row.void.get(s, [])} for s in systems_of([row])},
                 "ratios": {f"{CORONET}/{s}": row.ratio(CORONET, s) for s in systems_of([row])
                            if s != CORONET and row.has(CORONET)}}
                for row in self.rows.values()]

    @classmethod
    def from_json(cls, rows: list[dict[str, Any]]) -> "Table":
        """Raises KeyError, TypeError, AttributeError or ValueError if to_json did not write it."""
        table = cls()
        for item in rows:
            row = table.row(item["section"], item["name"], item["unit"])
            for system, found in item["systems"].items():
                if found["samples"]:
                    row.samples[system] = [SATURATED if x is None else float(x)
                                           for x in found["samples"]]
                if found["void"]:
                    row.void[system] = found["void"]
        return table


def systems_of(rows: list[Row]) -> list[str]:
    """The systems that take part in any of these rows."""
    return [system for system in SYSTEMS if any(row.has(system) for row in rows)]


def number(value: float) -> str:
    """Three significant digits: turns differ by more than that."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:.3g}"

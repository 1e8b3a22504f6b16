# SPDX-License-Identifier: BSD-3-Clause
"""Where a step's messages spent their time in each daemon, by the histograms of `coronet stats`."""

from pathlib import Path

import inventory
from baseline import Row

STAGES = ("wait", "send", "receive")
Counters = dict[str, int]


def read(bench: Path) -> Counters:
    """Of this host's daemon."""
    lines = inventory.output_of(inventory.coronet_tool(bench), "stats", "stage.").splitlines()
    return {name: int(value) for name, value in map(str.split, lines)}


def figures(gained: Counters) -> Row:
    """Of one stage. A percentile is the upper bound of its bucket."""
    samples = gained["count"]

    def percentile_us(share: float) -> float | None:
        return min((int(name.removeprefix("le_ns.")) / 1000 for name, count in gained.items()
                    if name.startswith("le_ns.") and count >= share * samples), default=None)

    return {"samples": samples, "mean_us": gained["sum_ns"] / samples / 1000,
            "p50_us": percentile_us(0.5), "p99_us": percentile_us(0.99) if samples >= 100 else None}


def between(before: Counters, after: Counters) -> dict[str, Row]:
    """The figures of each stage that has had samples between two readings."""
    gained: dict[str, Counters] = {}
    for name, value in after.items():
        _, stage, counter = name.split(".", 2)
        gained.setdefault(stage, {})[counter] = value - before[name]
    return {stage: figures(counters) for stage, counters in gained.items() if counters["count"] > 0}

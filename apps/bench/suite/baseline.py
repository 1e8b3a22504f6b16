# SPDX-License-Identifier: BSD-3-Clause
"""An earlier result of the suite, with which a run compares its rows and its settings."""

import json
from pathlib import Path
from typing import Any

Row = dict[str, Any]

# The keys that tell the rows of each section apart.
IDENTITY = {"latency": ("delivery", "rate"), "round_trip": ("peer",),
            "throughput": ("senders", "bytes"), "durable": ("bytes", "in_flight"),
            "beside_flood": ("flooder", "delivery")}
HOST_FACTS = ("version", "ring_size", "transport", "cipher", "driver", "pages", "cpu", "kernel",
              "disk")


def identity(results: Row, section: str, row: Row) -> tuple[object, ...]:
    """A peer is known by its place in --hosts, so that two clusters can be compared."""
    return (section, *(list(results["hosts"]).index(row[key]) if key in ("peer", "flooder")
                       else row[key] for key in IDENTITY[section]))


def figures(row: Row) -> dict[str, float]:
    """Latencies without a schedule are left out: they do not compare with those that have one."""
    latency = row["latency_us"] if row.get("rate") else {}
    found = {"per_second": row["per_second"], "p50": latency.get("p50"), "p99": latency.get("p99")}
    return {key: float(value) for key, value in found.items() if value}


def conditions(results: Row) -> dict[str, str]:
    """What the figures depend on. Hosts that differ give several values."""
    values = {key: {str(results[key])} for key in ("duration_s", "api", "spin")}
    for host in results["hosts"].values():
        for key, value in ({key: host[key] for key in HOST_FACTS}
                           | host.get("settings", {})).items():
            values.setdefault(key, set()).add(str(value))
    return {key: " or ".join(sorted(texts)) for key, texts in values.items()}


class Baseline:
    def __init__(self, path: str) -> None:
        """Raises ValueError, with the cause, if the file is no such result."""
        self.path = path
        try:
            results = json.loads(Path(path).read_bytes())
            results.setdefault("beside_flood", [])  # the first format lacks it
            self.started, self.conditions = str(results["started"]), conditions(results)
            self.rows = {identity(results, section, row): figures(row)
                         for section in IDENTITY for row in results[section]}
        except OSError as error:
            raise ValueError(f"cannot read {path}: {error.strerror}") from None
        except (ValueError, LookupError, TypeError, AttributeError) as error:
            raise ValueError(f"{path} is not the JSON of an earlier run: {error!r}") from None

    def describe(self, results: Row) -> Row:
        """Names the baseline, and each condition of both runs that differs: then and now."""
        return {"file": self.path, "started": self.started, "differences": {
            key: [self.conditions[key], now] for key, now in conditions(results).items()
            if self.conditions.get(key, now) != now}}

    def ratios(self, results: Row, section: str, row: Row) -> dict[str, float]:
        """Each figure of the row, divided by the baseline's if that has it."""
        before = self.rows.get(identity(results, section, row), {})
        return {key: value / before[key] for key, value in figures(row).items() if key in before}

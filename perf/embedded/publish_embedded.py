#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Publishes a result of perf/embedded/embedded: its table in docs/performance.md, and its plot in
docs/img. If the result or the page is unusable, no file is changed."""

import argparse
import json
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "perf" / "compare"))

import plot  # noqa: E402
import publish  # noqa: E402

RESULT = "perf/results/performance-embedded.json"
IMAGE = f"{publish.IMAGES}/embedded.svg"
DEVICES = {"udp": ("kernel UDP", "veth and a bridge"), "memif": ("DPDK", "memif")}
RAW = plot.Series("raw ping-pong", "grey")
EMBEDDED = plot.Series("embedded nodes", "blue")


def times(figures: dict[str, float]) -> str:
    return f"{figures['p50_ns'] / 1e3:.2f} / {figures['p99_ns'] / 1e3:.2f}"


def block(result: dict[str, Any]) -> str:
    rows = [result["devices"][device] for device in DEVICES]
    cells = {
        "64 B": [f"{name} ({device})" for name, device in DEVICES.values()],
        "---": ["--:"] * len(rows),
        "raw round trip, p50 / p99 [us]": [times(row["raw"]) for row in rows],
        "a peer's answer, p50 / p99 [us]": [times(row["embedded"]) for row in rows],
        "ratio of p50": [f"{row['ratio']:.2f}" for row in rows],
        "one sender [million msg/s]": [f"{row['embedded']['messages_per_s'] / 1e6:.1f}"
                                       for row in rows],
        "cycles a message at the busier end": [f"{row['cycles_per_message']:.0f}" for row in rows]}
    return ("".join(f"| {' | '.join([label, *values])} |\n" for label, values in cells.items())
            + f"\n    perf/embedded/embedded --json {RESULT}\n\n"
            f"Medians of {result['runs']} turns on two cores of {result['processor']}; cycles are "
            f"time at its nominal {result['mhz'] / 1e3:.1f} GHz.")


def chart(result: dict[str, Any]) -> str:
    groups = {}
    for device, title in DEVICES.items():
        row = result["devices"][device]
        raw, embedded = (row[system]["p50_ns"] / 1e3 for system in ("raw", "embedded"))
        groups[title] = [plot.Bar(RAW, raw, f"{raw:.2f}"),
                         plot.Bar(EMBEDDED, embedded, f"{embedded:.2f}",
                                  f"{row['ratio']:.2f} times raw")]
    return plot.bars("A peer's answer between two embedded nodes",
                     "64 B, median round trip in microseconds; less is better", groups)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=Path, default=ROOT, metavar="DIR",
                        help="the source tree (this one)")
    root = parser.parse_args().root
    try:
        try:
            result = json.loads((root / RESULT).read_text(encoding="utf-8"))
            table, image = block(result), chart(result)
        except (ValueError, KeyError, TypeError) as e:
            raise publish.Unusable(f"{RESULT} is no result of both devices: {e!r}") from e
        page = publish.filled(root / publish.PAGE, {"embedded": table})
        (root / IMAGE).write_text(image, encoding="utf-8")
        (root / publish.PAGE).write_text(page, encoding="utf-8")
    except (publish.Unusable, OSError) as e:
        print(f"publish_embedded: {e}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())

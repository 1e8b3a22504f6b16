#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The section arrivals of perf/compare/compare gives each contender's figures at the rates that it
is told, and its loss reaches all of them. Judges no time. The environment's AERON_BUILD, if it is
set, is passed as --aeron.

Called by tests/run --full: test_arrivals.py --build DIR [--full].
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

COMPARE = Path(__file__).resolve().parents[2] / "perf/compare/compare"
SKIPPED = 77
TIMES = {"p50 [us]", "p99 [us]", "later than 1 ms [%]"}
MULTIPLES = {"p50 [× Aeron's]", "p99 [× Aeron's]"}
RARE = ["the rarer sender's p50 [us]", "the rarer sender's p50 [× Aeron's]"]
LOSSY = {"more than without loss [%]", "datagrams lost [%]"}


def problems(samples, aeron):
    lossy = ["sockets", "xdp", *["aeron"] * aeron]
    for row, systems, more in (("3,000 / 0", [*lossy, "bare", "memif"], set()),
                               ("700 / 2,000", [*lossy, "bare", "memif"], set()),
                               ("900 / 900, bursts of 20, SAFE", [*lossy, "bare", "memif"], set()),
                               ("4,000 / 4,000, 2 % loss", lossy, LOSSY)):
        for system in systems:
            figures = samples.get(row, {}).get(system, {})
            compared = aeron and system != "aeron"
            rare = set(RARE[:1 + compared]) if row == "700 / 2,000" else set()
            if set(figures) != TIMES | more | rare | (MULTIPLES if compared else set()):
                yield f"{row}, {system}: the figures are {list(figures)}"
            elif more and not 1 < figures["datagrams lost [%]"][0] < 3:
                yield f"{row}, {system}: {figures['datagrams lost [%]'][0]} % were lost"


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    aeron = ["--aeron", os.environ["AERON_BUILD"]] if "AERON_BUILD" in os.environ else []
    with tempfile.TemporaryDirectory() as tmp:
        result = Path(tmp, "result.json")
        subprocess.run([COMPARE, "--build", args.build, *aeron, "--json", result, "--runs", "1",
                        "--sections", "arrivals", "--rates", "3000/0", "700/2000", "900/900x20s",
                        "4000/4000@2"], check=True)
        sheet = json.loads(result.read_text(encoding="utf-8"))["arrivals"]
    if sheet["skipped"]:
        print(sheet["skipped"])
        return SKIPPED
    found = list(problems(sheet["samples"], bool(aeron)))
    print(*found, sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The section arrivals of perf/compare/compare gives each contender's figures at the rates that it
is told, and its loss reaches all of them. SAFE rows have the time until a message is confirmed,
also for a baseline, and a message that is not confirmed is an error. Judges no time. The
environment's AERON_BUILD, if it is set, is passed as --aeron.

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
sys.path.insert(0, str(COMPARE.parent))
import paths  # noqa: E402,F401
import isolate  # noqa: E402
import netns  # noqa: E402
from faults import VOTES  # noqa: E402
from section import Void  # noqa: E402
from stream_load import Embedded, embedded_kind, schedule  # noqa: E402
from testbed import Setup, Testbed  # noqa: E402

SKIPPED = 77
PERCENTILES = {"p50 [us]", "p99 [us]"}
TIMES = PERCENTILES | {"later than 1 ms [%]"}
MULTIPLES = {"p50 [× Aeron's]", "p99 [× Aeron's]"}
RARE = ["the rarer sender's p50 [us]", "the rarer sender's p50 [× Aeron's]"]
LOSSY = {"more than without loss [%]", "datagrams lost [%]"}


def problems(samples, aeron):
    lossy = ["sockets", "xdp", *["aeron"] * aeron]
    for row, systems, more in (("3,000 / 0", [*lossy, "bare", "memif"], set()),
                               ("700 / 2,000", [*lossy, "bare", "memif"], set()),
                               ("900 / 900, bursts of 20, SAFE", [*lossy, "bare", "memif"], set()),
                               ("4,000 / 0, SAFE, 2 % loss", lossy, LOSSY),
                               ("4,000 / 4,000, 2 % loss", lossy, LOSSY)):
        for system in systems:
            figures = samples.get(row, {}).get(system, {})
            compared = aeron and system != "aeron"
            rare = set(RARE[:1 + compared]) if row == "700 / 2,000" else set()
            if set(figures) != TIMES | more | rare | (MULTIPLES if compared else set()):
                yield f"{row}, {system}: the figures are {list(figures)}"
            elif more and not 1 < figures["datagrams lost [%]"][0] < 3:
                yield f"{row}, {system}: {figures['datagrams lost [%]'][0]} % were lost"


def problems_of_confirmed(samples, aeron):
    found = {row: systems for row, systems in samples.items() if row.endswith(", confirmed")}
    rows = {"900 / 900, bursts of 20, SAFE, confirmed": ["sockets", "xdp", "memif"],
            "4,000 / 0, SAFE, 2 % loss, confirmed": ["sockets", "xdp"]}
    if set(found) != set(rows):
        yield f"the rows of confirmed messages are {list(found)}"
    for row, nodes in rows.items():
        expected = {prefix + node: PERCENTILES | (MULTIPLES if aeron else set())
                    for node in nodes for prefix in ("", "baseline-")}
        expected |= {"aeron": PERCENTILES} if aeron else {}
        figures = {system: set(of) for system, of in found.get(row, {}).items()}
        if figures != expected:
            yield f"{row}: the figures are {figures}"


def problems_of_unconfirmed(build):
    """The ring has quorum, but the messages are AGREED."""
    with Testbed(2) as bed:
        setup = Setup(embedded_kind(netns.Coronet, build), realtime=False, extra=VOTES)
        nodes = Embedded(bed, f"{build}/perf/stream-coronet", setup,
                         more={**schedule(1), "confirmed": 1})
        try:
            with nodes.prepared((1, 2)):
                yield f"unconfirmed messages were timed: {nodes.lines(2, ['1000/0'], 0.1)}"
        except Void as reason:
            if "not confirmed" not in str(reason):
                yield f"unconfirmed messages ended the run for another reason: {reason}"


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    isolate.enter_or_skip()
    aeron = ["--aeron", os.environ["AERON_BUILD"]] if "AERON_BUILD" in os.environ else []
    with tempfile.TemporaryDirectory() as tmp:
        result = Path(tmp, "result.json")
        subprocess.run([COMPARE, "--build", args.build, *aeron, "--json", result, "--runs", "1",
                        "--baseline", args.build,
                        "--sections", "arrivals", "--rates", "3000/0", "700/2000", "900/900x20s",
                        "4000/0s@2", "4000/4000@2"], check=True)
        sheet = json.loads(result.read_text(encoding="utf-8"))["arrivals"]
    if sheet["skipped"]:
        print(sheet["skipped"])
        return SKIPPED
    found = [*problems(sheet["samples"], bool(aeron)),
             *problems_of_confirmed(sheet["samples"], bool(aeron)),
             *problems_of_unconfirmed(os.path.abspath(args.build))]
    print(*found, sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())

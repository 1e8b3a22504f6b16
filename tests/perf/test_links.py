#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The links on which the benchmark shares a ring are what they claim: a shaped one drops and counts
what overflows its buffer, and a delayed one takes its time. Both end with their block."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "perf/compare"))

import paths  # noqa: E402, F401 (before the modules that need it)
import impairments  # noqa: E402
import vsrun  # noqa: E402
from checks import expect  # noqa: E402
from shaping import Place, Shape, shaped  # noqa: E402
from testbed import Testbed  # noqa: E402

BURST = """import socket, sys
out = socket.socket(type=socket.SOCK_DGRAM)
for _ in range(1000):
    out.sendto(bytes(1400), (sys.argv[1], 9))"""
# A closed port refuses a connection after one round trip.
LEAST_ROUND_TRIP = """import socket, sys, timeit
print(min(timeit.repeat(lambda: socket.socket().connect_ex((sys.argv[1], 9)), number=1)))"""


def towards_host_2(bed, script):
    return bed.cluster.run(1, [sys.executable, "-S", "-c", script, bed.address(2)]).stdout


def overflow(_args):
    with Testbed(2) as bed:
        bed.cluster.fix_neighbours()
        for place, host, is_on_path in ((Place.HOSTS, 1, True), (Place.HOSTS, 2, False),
                                        (Place.PORTS, 2, True), (Place.PORTS, 1, False)):
            with shaped(bed.cluster, Shape(place, 1, 30), host) as queues:
                towards_host_2(bed, BURST)
                dropped = queues.counts().dropped
            expect(500 < dropped < 1000 if is_on_path else dropped == 0,
                   f"{place} of host {host}: {dropped} packets were dropped")


def delay(args):
    with Testbed(2) as bed:
        with impairments.delayed(bed.cluster, f"{args.build}/perf/delay-line", 100):
            during = float(towards_host_2(bed, LEAST_ROUND_TRIP))
        after = float(towards_host_2(bed, LEAST_ROUND_TRIP))
    expect(after < 0.05 and 0.1 <= during < 0.2, f"round trips of {during} s, and then {after} s")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("a buffer overflows", overflow), ("a delay", delay)])

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The benchmark's link delivers an offloaded batch packet by packet, and its veth in one piece."""

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "perf/compare"))

import paths  # noqa: E402, F401 (before the modules that need it)
import isolate  # noqa: E402
from testbed import VETH, WIRE, Testbed  # noqa: E402

SEGMENTS = 40
# Both ends ask for offload: 103 is UDP_SEGMENT, 104 UDP_GRO. The receiver prints its first length.
OPEN = "import socket; s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.settimeout(60)\n"
RECEIVE = OPEN + ("s.setsockopt(17, 104, 1); s.bind(('', 5499)); print(flush=True)\n"
                  "print(len(s.recv(65536)))")
SEND = OPEN + f"s.setsockopt(17, 103, 1000); s.sendto(bytes({SEGMENTS * 1000}), ('%s', 5499))"


def first_read(bed, link):
    """How many segments of a batch the receiver gets by one call."""
    with bed.linked(link):
        receiver = bed.cluster.popen(2, [sys.executable, "-c", RECEIVE], stdout=-1, text=True)
        receiver.stdout.readline()
        bed.cluster.run(1, [sys.executable, "-c", SEND % bed.address(2)])
        return int(receiver.communicate()[0]) // 1000


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", help="not used")
    parser.add_argument("--full", action="store_true", help="not used")
    parser.parse_args()
    isolate.enter_or_skip()
    with Testbed(2) as bed:
        found = [first_read(bed, link) for link in (WIRE, VETH, WIRE)]
    print(f"segments in the first read, on a wire, a veth and a wire again: {found}")
    return 0 if found == [1, SEGMENTS, 1] else 1


if __name__ == "__main__":
    sys.exit(main())

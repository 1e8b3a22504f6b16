#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""tshark with the dissector reads what `coronet dpdk capture` writes under a flood, from a file and
from a pipe, and the capture costs the ring no frame."""

import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import harness  # noqa: E402, F401
import dpdk_capture as capture  # noqa: E402
import netns  # noqa: E402
import tshark  # noqa: E402
import vsrun  # noqa: E402
from checks import expect, expect_equal  # noqa: E402
from dpdk_ring import has_dpdk  # noqa: E402

COUNT = 400


def under_a_flood(args):
    if not has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    tshark.install(args.build)
    kinds = {1: netns.CoronetDpdk.of_build(args.build), 2: netns.Coronet.of_build(args.build)}
    with vsrun.Run(args.build, 2, {"idle": "block", "window_frames": 128}, kind=kinds) as run:
        run.up()
        with capture.flood(run), capture.costs_no_frame(run):
            proc, path = capture.start_file(run, "-c", COUNT)
            got = capture.finish(proc, path)
            piped = capture.start(run, "-w", "-", "-c", COUNT, stdout=subprocess.PIPE)
            capture.let_pass(run, COUNT)
        lines = subprocess.run(["tshark", "-n", "-r", "-"], stdin=piped.stdout, text=True,
                               capture_output=True, check=True, timeout=tshark.TIMEOUT).stdout
        expect_equal("packets in the pipe", (len(lines.splitlines()), capture.end(piped)[0]),
                     (COUNT, COUNT))
        run.stop()
        rows = tshark.fields(path, ["frame.time_epoch", "frame.packet_flags_direction",
                                    "frame.interface_name", ".malformed", "_ws.malformed"])
        expect_equal("packets", len(rows), COUNT)
        for row, packet in zip(rows, got.packets):
            expect(abs(float(row["frame.time_epoch"][0]) - packet.time) < 1e-5 and
                   int(row["frame.packet_flags_direction"][0], 0) == packet.direction and
                   row["frame.interface_name"] == ["port0"] and
                   not row[".malformed"] + row["_ws.malformed"], f"tshark reads {row}")
        expect_equal("nodes whose messages are decoded",
                     {m[0] for m in tshark.cpg_messages(path) if capture.TEXT in m[3]}, {1, 2})


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("under a flood", under_a_flood)])

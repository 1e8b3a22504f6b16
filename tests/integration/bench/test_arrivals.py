#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""coronet-bench arrivals between real daemons: who times what, and that a stall is not hidden."""

import json
import signal
import subprocess
import time
from pathlib import Path

import harness  # noqa: F401
import netns
import vsrun
from checks import expect, expect_equal

PATIENCE_S = 120
STALL_S = 0.5


def start(args, cluster, *modes):
    """A process on each of the first nodes."""
    return [cluster.popen(nodeid, [f"{args.build}/apps/bench/coronet-bench", *mode.split(),
                                   f"--members={len(modes)}", "--json"], stdout=subprocess.PIPE)
            for nodeid, mode in enumerate(modes, 1)]


def reports(processes):
    found = [json.loads(process.communicate(timeout=PATIENCE_S)[0]) for process in processes]
    expect(all(report["good"] for report in found), f"a bad report: {found}")
    return found


def ring(args, n_nodes):
    cluster = netns.Cluster({i: netns.Coronet.of_build(args.build) for i in range(1, n_nodes + 1)})
    cluster.start()
    cluster.wait_ring(list(cluster.nodes))
    return cluster


def who_times(args):
    with ring(args, 3) as cluster:
        histogram = Path(cluster.dir, "times.hgrm")
        found = reports(start(args, cluster, "arrivals -r 2000 -n 300 -w 20 --verify=full",
                              "arrivals -r 2000 -n 500 -w 0 -s 32-3000 --api=native",
                              f"receive --histogram={histogram}"))
        expect_equal("timed messages", [report["latency_ns"]["count"] for report in found],
                     [500, 280, 780])
        expect(" 780]" in histogram.read_text(encoding="ascii"), "the histogram lacks the count")
    return "each times the others' messages, without their warm-up"


def stalled_sender(args):
    """The sender sleeps until each message is due, so its wake-ups show that it has begun."""
    with ring(args, 2) as cluster:
        sender, receiver = start(args, cluster, "arrivals -r 1000 -d 4 -w 0", "receive")
        status = Path(f"/proc/{sender.pid}/status")

        def wake_ups():
            return int(status.read_text(encoding="ascii").split("\nvoluntary_ctxt_switches:")[1]
                       .split()[0])

        vsrun.wait_for(lambda: wake_ups() > 300, PATIENCE_S, "the sender does not begin")
        sender.send_signal(signal.SIGSTOP)
        time.sleep(STALL_S)
        sender.send_signal(signal.SIGCONT)
        _, report = reports([sender, receiver])
    late = report["one_way"]["over_1_ms"]
    expect(late > 350 and report["latency_ns"]["max"] > STALL_S * 0.8e9,
           f"the messages that were due during the stall are not late: {report}")
    return f"{late} messages are late"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("who times", who_times),
                                           ("a stalled sender", stalled_sender)])

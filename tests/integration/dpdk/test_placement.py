#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""No other thread of a node runs on a poll core, in a daemon or in an application.
tests/vm/numa.py checks the memory."""

import os
import subprocess
from pathlib import Path

import harness  # noqa: F401
import embedded_nodes
import netns
import vsrun
from checks import expect, expect_equal

CPUS = os.sched_getaffinity(0)
POLL, OTHER = max(CPUS), min(CPUS)
RUNS = "A new membership"


def cluster(args, dpdk=False, helper_cpus=None, **totem):
    if len(CPUS) < 2:
        raise vsrun.NotRun("the host has one CPU")
    kind = embedded_nodes.kind_of(args, dpdk)
    if dpdk:
        kind.dpdk["telemetry"] = "yes"
    return netns.Cluster({1: kind}, totem=totem,
                         system={} if helper_cpus is None else {"helper_cpus": helper_cpus})


def expect_threads(pid, poller, helpers):
    tasks = list(Path(f"/proc/{pid}/task").iterdir())
    expect(len(tasks) >= 5, f"only {len(tasks)} threads")
    for task in tasks:
        name = (task / "comm").read_text().strip()
        expect_equal(f"the CPUs of {name}", os.sched_getaffinity(int(task.name)),
                     {POLL} if name == poller else helpers)


def daemon(helpers, logged=RUNS, **settings):
    def part(args):
        with cluster(args, poll_core=POLL, **settings) as c:
            c.start()
            c.wait_log(1, RUNS)
            c.wait_log(1, logged)
            expect_threads(c.nodes[1].daemon.pid, "coronet-poll", helpers)
    return part


def bad_list(args):
    with cluster(args, helper_cpus="3-1") as c:
        c.start()
        expect(c.nodes[1].daemon.wait(30) > 0, "the list is accepted")
        expect('system.helper_cpus is "3-1": expected' in c.log_text(1), c.log_text(1))


def on_lcore(args):
    """DPDK has pinned the thread that opens the node."""
    with cluster(args, dpdk=True) as c, open(c.nodes[1].log, "wb") as log:
        node = c.nodes[1]
        feed = c.popen(1, [f"{args.build}/apps/examples/dpdk_feed", f"--lcores=0@{POLL}",
                           "--no-pci", "--no-huge", "--no-shconf", "-m160", "--vdev=net_ring0",
                           "--", "net_ring0", node.conf, node.kind.engine_dir(node)],
                       stdout=log, stderr=log)
        c.wait_log(1, "1 members")
        expect_threads(feed.pid, "dpdk_feed", CPUS - {POLL})


def pinned(realtime, **settings):
    """An application without DPDK, whose whole process has one CPU."""
    def part(args):
        policy = ["chrt", "--fifo", "1"] if realtime else []
        with cluster(args, **settings) as c, open(c.nodes[1].log, "wb") as log:
            if c.run(1, [*policy, "true"], check=False).returncode != 0:
                raise vsrun.NotRun("real-time priority is not allowed")
            node = c.nodes[1]
            app = c.popen(1, [*policy, "taskset", "-c", str(POLL),
                              f"{args.build}/tests/integration/dpdk_host", node.conf, "1",
                              node.kind.engine_dir(node), "echo"],
                          stdout=log, stderr=subprocess.STDOUT)
            c.wait_log(1, RUNS)
            expect_threads(app.pid, "dpdk_host", CPUS - {POLL} if realtime else {OTHER})
    return part


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("a daemon", daemon(CPUS - {POLL})),
        ("a daemon on DPDK", daemon({OTHER}, dpdk=True, helper_cpus=f"{OTHER},{POLL}")),
        ("no other CPU", daemon({POLL}, "threads share a poll core", helper_cpus=POLL)),
        ("a CPU that is missing", daemon(CPUS - {POLL}, "Cannot run on the CPUs 1023",
                                         helper_cpus=1023)),
        ("a bad list", bad_list),
        ("an application's lcore", on_lcore),
        ("a pinned application with the key", pinned(False, helper_cpus=OTHER)),
        ("a real-time application", pinned(True))])

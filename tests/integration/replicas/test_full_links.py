#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable groups that fill their links cause no membership change, and a silent follower makes
nobody's memory grow. With --full, the links are full for ten minutes with each profile."""

import contextlib
import os
import signal
import sys
import time
from pathlib import Path

import harness
import layerrun
import vsrun
from checks import expect, expect_equal

sys.path.append(os.path.join(harness.ROOT, "perf", "compare"))
from testbed import configure_by_init, init_command  # noqa: E402

NODES = (1, 2, 3)
LINK_MBIT = 100
# By the node that writes to each group: the size of a write, and how many are in flight.
LOADS = {1: (65536, 16), 2: (4096, 256), 3: (512, 1024)}
MIB = 1 << 20
PROFILES = ("default", "latency")


@contextlib.contextmanager
def ring(args, profile):
    if not os.path.exists(os.path.join(args.build, "perf", "writes-coronet")):
        raise vsrun.NotRun("this build has no perf/writes-coronet")
    with vsrun.Run(args.build, quick=False) as run:
        configure_by_init(run.cluster, NODES, init_command(args.build, "--profile", profile))
        run.up()
        yield run
        run.check_daemons()


def group(run, name):
    """Its replicas by node, once they are ready. They do not sync, so the links are the limit."""
    replicas = {}
    for node in NODES:
        directory = Path(run.cluster.dir, f"{name}-{node}")
        directory.mkdir(mode=0o700)
        replicas[node] = layerrun.console(run.cluster, node, [
            os.path.join(run.build, "perf", "writes-coronet"), f"group={name}", f"dir={directory}",
            "no_sync=1"])
    for replica in replicas.values():
        replica.report()
    return replicas


def full_links(args, profile):
    with ring(args, profile) as run:
        writers = {node: group(run, f"g{node}")[node] for node in NODES}
        run.cluster.rate(f"{LINK_MBIT}mbit")
        before = {node: run.figures(node) for node in NODES}
        began = time.monotonic()
        for node, (size, window) in LOADS.items():
            writers[node].ask(f"load {size} {window}")
        while time.monotonic() < began + (600 if args.full else 10):
            time.sleep(5)
            for node, writer in writers.items():
                expect_equal(f"rings that node {node} has lost",
                             run.figures(node)["core.handovers"], before[node]["core.handovers"])
                report = writer.report()
                expect(report["writes"] and not report["failed"], f"group {node}: {report}")
        for node in NODES:
            queue = run.cluster.run(node, "tc -s qdisc show dev eth0".split()).stdout
            expect("overlimits 0 " not in queue, f"the link of node {node} was never full")
        sent = min(run.figures(n)["transport.tx_bytes"] - before[n]["transport.tx_bytes"]
                   for n in NODES)
        return f"each node sent {sent * 8e-6 / (time.monotonic() - began):.0f} Mbit/s or more"


def peak_mib(pid):
    status = Path(f"/proc/{pid}/status").read_text(encoding="ascii")
    return int(status.partition("VmHWM:")[2].split()[0]) // 1024


def write(replica, mib):
    size, window = LOADS[1]
    written = 0

    def is_written():
        nonlocal written
        written += replica.report()["writes"] * size
        return written >= mib * MIB

    replica.ask(f"load {size} {window}")
    vsrun.wait_for(is_written, 300, "the writes have stopped")


def silent_follower(args):
    """The first half fills every bounded buffer. Whoever kept the second would grow by its size."""
    half = 1024 if args.full else 192
    with ring(args, "default") as run:
        replicas = group(run, "g")
        pids = {**{f"replica {node}": replicas[node].process.pid for node in (1, 2)},
                **{f"daemon {node}": run.cluster.nodes[node].daemon.pid for node in NODES}}
        replicas[3].process.send_signal(signal.SIGSTOP)
        write(replicas[1], half)
        before = {name: peak_mib(pid) for name, pid in pids.items()}
        write(replicas[1], half)
        after = {name: peak_mib(pid) for name, pid in pids.items()}
        expect(all(after[name] <= before[name] + 32 for name in pids),
               f"peak memory has grown from {before} to {after} MiB")
        return f"at most {max(after.values())} MiB"


def main():
    args = vsrun.arguments(__doc__)
    profiles = [(f"profile {name}", lambda a, p=name: full_links(a, p)) for name in PROFILES]
    vsrun.parts(args, [*profiles, ("silent follower", silent_follower)])


if __name__ == "__main__":
    main()

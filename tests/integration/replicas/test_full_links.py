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
import host_stalls
import layerrun
import vsrun
from checks import expect, subject_is_a_pause

sys.path.append(os.path.join(harness.ROOT, "perf", "compare"))
from testbed import configure_by_init, init_command  # noqa: E402

NODES = (1, 2, 3)
LINK_MBIT = 100
# By the node that writes to each group: the size of a write, and how many are in flight.
LOADS = {1: (65536, 16), 2: (4096, 256), 3: (512, 1024)}
MIB = 1 << 20
# The token timeout of each profile [s].
PROFILES = {"default": 3, "latency": 0.1}
# What each node sends in a round: three seconds of its link [bytes].
ROUND = 3 * LINK_MBIT * 10**6 // 8
SPOILT_MAX = 20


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


def send_a_round(run, writers):
    """Waits until each node has sent ROUND more bytes, and each group has committed a write."""
    until = {node: run.figures(node)["transport.tx_bytes"] + ROUND for node in NODES}
    writes = dict.fromkeys(writers, 0)

    def is_sent():
        time.sleep(0.5)  # each look starts programs, which compete with the daemons for the CPUs
        for node, writer in writers.items():
            report = writer.report()
            expect(not report["failed"], f"group {node}: {report}")
            writes[node] += report["writes"]
        return all(writes[n] and run.figures(n)["transport.tx_bytes"] >= until[n] for n in NODES)

    vsrun.wait_for(is_sent, 120, lambda: f"the links stay empty; writes by group: {writes}")


def full_links(args, profile):
    """A ring may be lost only behind a stall of the host, and that round does not count."""
    def rings_lost():
        return {node: run.figures(node)["core.handovers"] for node in NODES}

    if PROFILES[profile] < host_stalls.STOP_S:
        subject_is_a_pause("its token timeout is shorter than a stall")
    with ring(args, profile) as run, host_stalls.Meter() as meter:
        writers = {node: group(run, f"g{node}")[node] for node in NODES}
        run.cluster.rate(f"{LINK_MBIT}mbit")
        before = {node: run.figures(node) for node in NODES}
        began, lost = time.monotonic(), rings_lost()
        for node, (size, window) in LOADS.items():
            writers[node].ask(f"load {size} {window}")
        starts, spoilt, excused_until = [began], 0, began
        # Two rounds must count, and most of them.
        while len(starts) - 1 < 2 * spoilt + 2 or time.monotonic() < began + 600 * args.full:
            starts.append(time.monotonic())
            send_a_round(run, writers)
            if (now := rings_lost()) != lost:
                # The counters lag, so the stall may have been in the round before.
                expect(meter.since(max(starts[-2], excused_until), PROFILES[profile] * 0.7),
                       f"the rings that each node has lost have gone from {lost} to {now}")
                if (spoilt := spoilt + 1) > SPOILT_MAX:
                    raise vsrun.NotRun(f"the host has stalled in {spoilt} rounds")
                run.wait()
                excused_until = time.monotonic()  # these stalls excuse no further round
                lost = rings_lost()
        for node in NODES:
            queue = run.cluster.run(node, "tc -s qdisc show dev eth0".split()).stdout
            expect("overlimits 0 " not in queue, f"the link of node {node} was never full")
        sent = min(run.figures(n)["transport.tx_bytes"] - before[n]["transport.tx_bytes"]
                   for n in NODES)
        return (f"each node sent {sent * 8e-6 / (time.monotonic() - began):.0f} Mbit/s or more; "
                f"stalls of the host have spoilt {spoilt} rounds")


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

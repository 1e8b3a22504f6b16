#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a demonstration over DPDK or RDMA, and then measures that transport beside kernel UDP.

Started by ./quickstart --dpdk and --rdma. Further options are those of three_nodes.py.
"""
import argparse
import contextlib
import importlib
import json
import os
import statistics
import subprocess
import sys
from pathlib import Path
from typing import Any

import three_nodes
from networks import CPUS, Namespaces, Network, SoftRoce
from three_nodes import Failed, Node, say, title

ROUNDS = 3
SECONDS = 0.5
ROWS = ("round trip of 64 B, p50 [us]", "round trip of 64 B, p99 [us]",
        "messages of 64 B per second", "messages of 1 KB per second")


def poll_cpu(node: Node) -> int:
    """From the last CPU down, since the first takes most interrupts."""
    return CPUS[-int(node.number) % len(CPUS)]


class Ring:
    """The nodes on a network. `conf` is their file for kernel UDP on the loopback interface."""

    def __init__(self, network: Network, nodes: list[Node], conf: str) -> None:
        self.network, self.nodes, self.conf = network, nodes, conf

    def configure(self, nodes: list[Node], bypass: bool) -> None:
        """Stops all nodes, and makes these a cluster on the network's transport or kernel UDP."""
        text = Path(self.conf).read_text("ascii")
        for node in self.nodes:
            node.stop()
            if node not in nodes:
                text = text.replace(three_nodes.NODE.format(n=node.number), "")
            text = text.replace(f"127.0.0.{node.number}", self.network.address(node))
        for node in nodes:
            totem = (f"transport: {self.network.transport if bypass else 'udpu'}\n"
                     f"    poll_core: {poll_cpu(node)}\n    idle: {self.network.idle}")
            node.own_conf = os.path.join(node.dir, "corosync.conf")
            Path(node.own_conf).write_text(
                text.replace("transport: udpu", totem) + self.network.prepare(node, bypass),
                "ascii")

    def restart(self, nodes: list[Node], bypass: bool) -> None:
        """Forms a ring of these nodes alone."""
        self.configure(nodes, bypass)
        members = ",".join(str(node.number) for node in nodes)
        for node in nodes:
            node.start(self.conf)
            node.watch()
        for node in nodes:
            node.change(lambda fields: fields["members"] == members, 0)


def bench(pair: list[Node], *modes: str) -> list[Any]:
    """Runs coronet-bench on two nodes, in a mode each. Returns their reports."""
    clients = []
    for node, mode in zip(pair, modes):
        cpu = CPUS[node.number - 1] if len(CPUS) >= 4 else poll_cpu(node)
        clients.append(subprocess.Popen(
            ["taskset", "-c", str(cpu), os.path.join(node.build, "apps/bench/coronet-bench"),
             *mode.split(), "--members=2", "--api=native", "--json"],
            env=node.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE))
    reports = [client.communicate(timeout=120)[0] for client in clients]
    if any(client.returncode for client in clients):
        raise Failed(f"coronet-bench {modes[0]} has failed")
    return [json.loads(report) for report in reports]


def measure(pair: list[Node]) -> list[float]:
    """One value for each of ROWS."""
    latency = bench(pair, f"pingpong --duration={SECONDS} --warmup=0", "echo")[0]["latency_ns"]
    rates = [bench(pair, f"throughput --size={size} --duration={SECONDS}", "receive")[1]
             ["received"]["msgs_per_s"] for size in (64, 1024)]
    return [latency["p50"] / 1000, latency["p99"] / 1000, *rates]


def compare(ring: Ring, rounds: int) -> None:
    """The transports take turns, so that other load on the host falls on both."""
    label, pair = ring.network.label, ring.nodes[:2]
    title(f"{label} beside kernel UDP")
    say("a cluster of two nodes: from a client on one to a client on the other")
    say("same settings, and the same links, which carry one packet at a time; "
        f"median of {rounds} turns")
    results: dict[bool, list[list[float]]] = {False: [], True: []}
    for bypass in (False, True) * rounds:
        ring.restart(pair, bypass)
        results[bypass].append(measure(pair))
    print()
    say(f"{'':30}{label:>16}{'kernel UDP':>14}{'ratio':>8}")
    for i, row in enumerate(ROWS):
        ours, udp = (statistics.median(turn[i] for turn in results[b]) for b in (True, False))
        digits = 1 if row.endswith("[us]") else 0
        say(f"{row:30}{ours:16,.{digits}f}{udp:14,.{digits}f}{ours / udp:8.2f}")
    print()
    say(ring.network.caveat)
    say("docs/benchmark.md tells how to measure real hosts.")


def main() -> int:
    """The network outlasts three_nodes.main(), which ends all daemons, also at a signal."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("transport", choices=("dpdk", "rdma"))
    parser.add_argument("demo", choices=("three_nodes", "three_books", "three_disks"))
    parser.add_argument("--rounds", type=int, default=ROUNDS, help="of the comparison")
    args, options = parser.parse_known_args()
    network = Namespaces() if args.transport == "dpdk" else SoftRoce()

    def demonstrate(nodes: list[Node], conf: str) -> None:
        title(f"The network: {network.label}")
        network.build(nodes, cleanup)
        say(f"poll threads are pinned to the CPUs {', '.join(str(poll_cpu(n)) for n in nodes)}, "
            f"with `idle: {network.idle}`")
        ring = Ring(network, nodes, conf)
        ring.configure(nodes, bypass=True)
        importlib.import_module(args.demo).demonstrate(nodes, conf)
        compare(ring, args.rounds)
        if "--keep" in options:
            ring.restart(nodes, bypass=True)

    with contextlib.ExitStack() as cleanup:
        status: int = three_nodes.main(demonstrate, network.token_ms, 0, options)
    return status


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a demonstration over DPDK or RDMA, and then measures that transport beside kernel UDP.

Started by ./quickstart --dpdk and --rdma. Further options are those of three_nodes.py.
"""
import argparse
import contextlib
import importlib
import itertools
import json
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import three_nodes
from networks import CPUS, KERNEL_UDP, Namespaces, Network, SoftRoce
from three_nodes import Failed, Node, say, title

ROUNDS = 3
SECONDS = 0.5
START_SECONDS = 60
RUNS = itertools.count(1)
ROWS = ("round trip of 64 B, p50 [us]", "round trip of 64 B, p99 [us]",
        "64 B at random times, p50 [us]",
        "messages of 64 B per second", "messages of 1 KB per second", "64 KiB, encrypted [MB/s]")
LONG = 65536
# Messages a second from each node, at random times.
ARRIVALS = 1000


def poll_cpu(node: Node) -> int:
    """From the last CPU down, since the first takes most interrupts."""
    return CPUS[-int(node.number) % len(CPUS)]


class Ring:
    """The nodes on a network. `conf` is their file for kernel UDP on the loopback interface."""

    def __init__(self, network: Network, nodes: list[Node], conf: str) -> None:
        self.network, self.nodes, self.conf = network, nodes, conf

    def configure(self, nodes: list[Node], label: str, key: Path | None = None) -> None:
        """Stops all nodes, and makes these a cluster on a contender or on kernel UDP."""
        kernel, crypto = "udpu", ""
        if key:  # only knet encrypts over kernel UDP
            kernel = "knet"
            crypto = f"\n    crypto_cipher: aes256\n    crypto_hash: sha256\n    keyfile: {key}"
        text = Path(self.conf).read_text("ascii")
        for node in self.nodes:
            node.stop()
            if node not in nodes:
                text = text.replace(three_nodes.NODE.format(n=node.number), "")
            text = text.replace(f"127.0.0.{node.number}", self.network.address(node))
        for node in nodes:
            totem = (f"transport: {kernel if label == KERNEL_UDP else self.network.transport}\n"
                     f"    poll_core: {poll_cpu(node)}\n    idle: {self.network.idle}{crypto}")
            node.own_conf = os.path.join(node.dir, "corosync.conf")
            sections = self.network.prepare(node, label, key is not None)
            Path(node.own_conf).write_text(text.replace("transport: udpu", totem) + sections,
                                           "ascii")

    def restart(self, nodes: list[Node], label: str, key: Path | None = None) -> None:
        """Forms a ring of these nodes alone."""
        self.configure(nodes, label, key)
        members = ",".join(str(node.number) for node in nodes)
        for node in nodes:
            node.start(self.conf)
            node.watch()
            deadline = time.monotonic() + START_SECONDS
            while not self.network.is_listening(node, label):
                if time.monotonic() > deadline:
                    raise Failed(f"node {node.number} does not start on {label}")
                time.sleep(0.02)
        for node in nodes:
            node.change(lambda fields: fields["members"] == members, 0)


def bench(pair: list[Node], *modes: str) -> list[Any]:
    """Runs coronet-bench on two nodes, in a mode each. Returns their reports."""
    clients = []
    # The last run's processes have exited, but their leave may not be ordered yet.
    group = f"--group=bypass-{next(RUNS)}"
    for node, mode in zip(pair, modes):
        cpu = CPUS[node.number - 1] if len(CPUS) >= 4 else poll_cpu(node)
        clients.append(subprocess.Popen(
            ["taskset", "-c", str(cpu), os.path.join(node.build, "apps/bench/coronet-bench"),
             *mode.split(), group, "--members=2", "--api=native", "--json"],
            env=node.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE))
    reports = [client.communicate(timeout=120)[0] for client in clients]
    if any(client.returncode for client in clients):
        raise Failed(f"coronet-bench {modes[0]} has failed")
    return [json.loads(report) for report in reports]


def measure(pair: list[Node]) -> list[float]:
    """One value for each of ROWS but the last."""
    latency = bench(pair, f"pingpong --duration={SECONDS} --warmup=0", "echo")[0]["latency_ns"]
    arrivals = f"arrivals --rate={ARRIVALS} --duration={SECONDS}"
    one_way = statistics.mean(report["latency_ns"]["p50"]
                              for report in bench(pair, arrivals, arrivals))
    rates = [bench(pair, f"throughput --size={size} --duration={SECONDS}", "receive")[1]
             ["received"]["msgs_per_s"] for size in (64, 1024)]
    return [latency["p50"] / 1000, latency["p99"] / 1000, one_way / 1000, *rates]


def measure_encrypted(ring: Ring, pair: list[Node], label: str) -> float:
    """The value for the last of ROWS, with the cipher and hash of `coronet init`."""
    key = Path(ring.conf).with_name("authkey")
    key.touch(0o600)
    key.write_bytes(os.urandom(256))
    ring.restart(pair, label, key)
    report = bench(pair, f"throughput --size={LONG} --duration={SECONDS}", "receive")[1]
    return float(report["received"]["msgs_per_s"]) * LONG / 1e6


def compare(ring: Ring, rounds: int) -> None:
    """The transports take turns, so that other load on the host falls on both."""
    labels, pair = ring.network.contenders, ring.nodes[:2]
    title(f"{' and '.join(labels)} beside kernel UDP")
    say("a cluster of two nodes: from a client on one to a client on the other")
    say(f"at random times each sends {ARRIVALS:,} messages a second, which are timed one way")
    say(f"same settings, and links that carry one packet at a time; median of {rounds} turns")
    results: dict[str, list[list[float]]] = {label: [] for label in (KERNEL_UDP, *labels)}
    for label in [*results] * rounds:
        ring.restart(pair, label)
        results[label].append([*measure(pair), measure_encrypted(ring, pair, label)])
    for label in labels:
        print()
        say(f"{'':30}{label:>16}{KERNEL_UDP:>14}{'ratio':>8}")
        for i, row in enumerate(ROWS):
            ours, udp = (statistics.median(turn[i] for turn in results[of])
                         for of in (label, KERNEL_UDP))
            digits = 1 if row.endswith("]") else 0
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
        ring.configure(nodes, network.label)
        importlib.import_module(args.demo).demonstrate(nodes, conf)
        compare(ring, args.rounds)
        if "--keep" in options:
            ring.restart(nodes, network.label)

    with contextlib.ExitStack() as cleanup:
        status: int = three_nodes.main(demonstrate, network.token_ms, 0, options)
    return status


if __name__ == "__main__":
    sys.exit(main())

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
from pathlib import Path
from typing import Any

import memif_relay
import three_nodes
from networks import CPUS, KERNEL_UDP, MEMIF, Namespaces, Network, SoftRoce, memif_socket
from three_nodes import Failed, Node, say, title

ROUNDS = 3
SECONDS = 0.5
RUNS = itertools.count(1)
# The two lines of each column's title, and its decimal places.
COLUMNS = (("round trip", "p50 [us]", 1), ("round trip", "p99 [us]", 1), ("one way", "p50 [us]", 1),
           ("64 B", "[msg/s]", 0), ("1 KB", "[msg/s]", 0), ("64 KiB", "[MB/s]", 1))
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

    def configure(self, nodes: list[Node], label: str, idle: str, key: Path | None = None) -> None:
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
                     f"    poll_core: {poll_cpu(node)}\n    idle: {idle}{crypto}")
            node.own_conf = os.path.join(node.dir, "corosync.conf")
            sections = self.network.prepare(node, label, key is not None)
            # An embedded node would keep its state outside /tmp, and leave it behind.
            sections += f"system {{\n    state_dir: {node.dir}/state\n}}\n"
            Path(node.own_conf).write_text(text.replace("transport: udpu", totem) + sections,
                                           "utf-8")

    def restart(self, nodes: list[Node], label: str, key: Path | None = None) -> None:
        """Forms a ring of these nodes alone."""
        self.configure(nodes, label, self.network.idle, key)
        members = ",".join(str(node.number) for node in nodes)
        for node in nodes:
            node.start(self.conf)
            node.watch()
        for node in nodes:
            node.change(lambda fields: fields["members"] == members, 0)


def start_bench(node: Node, options: list[str]) -> subprocess.Popen[bytes]:
    """Starts coronet-bench on the node's host and CPU."""
    with Path(node.dir, "log").open("ab") as log:
        return subprocess.Popen(
            [*node.enter, "taskset", "-c", str(poll_cpu(node)),
             os.path.join(node.build, "apps/bench/coronet-bench"), *options],
            env=node.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log)


class Trial:
    """Runs of coronet-bench on some nodes and one transport, through their daemons."""

    def __init__(self, ring: Ring, label: str, size: int, key: Path | None = None) -> None:
        self.ring, self.label, self.nodes, self.key = ring, label, ring.nodes[:size], key
        self.is_ready = False

    def prepare(self) -> None:
        """Readies the nodes for a run."""
        if not self.is_ready:
            self.ring.restart(self.nodes, self.label, self.key)
        self.is_ready = True

    def start(self, node: Node, options: list[str]) -> subprocess.Popen[bytes]:
        """Starts the node's coronet-bench."""
        return start_bench(node, [*options, "--api=native"])

    def run(self, *modes: str) -> list[Any]:
        """Gives each node a mode, or else `receive`. Returns their reports."""
        # The last run's processes have exited, but their leave may not be ordered yet.
        common = [f"--group=bypass-{next(RUNS)}", f"--members={len(self.nodes)}", "--json"]
        self.prepare()
        with contextlib.ExitStack() as running:
            if self.label == MEMIF:
                listener = running.enter_context(memif_relay.listening(memif_socket(self.nodes[1])))
            benches = []
            for node, mode in zip(self.nodes, itertools.chain(modes, itertools.repeat("receive"))):
                benches.append(running.enter_context(self.start(node, [*mode.split(), *common])))
                running.callback(benches[-1].kill)
            if self.label == MEMIF:
                running.enter_context(memif_relay.connected(listener, memif_socket(self.nodes[0])))
            reports = [bench.communicate(timeout=120)[0] for bench in benches]
        for node, bench in zip(self.nodes, benches):
            if bench.returncode != 0:
                raise Failed(f"coronet-bench {modes[0]} has ended with {bench.returncode} on "
                             f"{self.label}; its log is {node.dir}/log")
        return [json.loads(report) for report in reports]

    def rate(self, size: int) -> float:
        """Messages a second from the first node to the second."""
        report = self.run(f"throughput --size={size} --duration={SECONDS}")[1]
        return float(report["received"]["msgs_per_s"])


class PollingTrial(Trial):
    """Each coronet-bench is its own node, so one thread that never sleeps does all its work."""

    def prepare(self) -> None:
        self.ring.configure(self.nodes, self.label, "spin", self.key)

    def start(self, node: Node, options: list[str]) -> subprocess.Popen[bytes]:
        return start_bench(node, [*options, "--api=embedded", "--spin", f"--config={node.own_conf}",
                                  f"--node={node.number}", f"--engines={node.engines}"])


def measure(trial: Trial, encrypted: Trial) -> list[float]:
    """One value for each of COLUMNS."""
    latency = trial.run(f"pingpong --duration={SECONDS} --warmup=0", "echo")[0]["latency_ns"]
    arrivals = [f"arrivals --rate={ARRIVALS} --duration={SECONDS}"] * len(trial.nodes)
    one_way = statistics.mean(report["latency_ns"]["p50"] for report in trial.run(*arrivals))
    return [latency["p50"] / 1000, latency["p99"] / 1000, one_way / 1000,
            trial.rate(64), trial.rate(1024), encrypted.rate(LONG) * LONG / 1e6]


def print_table(results: dict[tuple[str, int], list[list[float]]]) -> None:
    """A row for each transport and number of nodes, with the medians of its turns."""
    print()
    say(f"{'':20}" + "".join(f"{what:>12}" for what, _, _ in COLUMNS))
    say(f"{'nodes':>20}" + "".join(f"{unit:>12}" for _, unit, _ in COLUMNS))
    for (label, size), turns in results.items():
        say(f"{label:15}{size:5}" + "".join(
            f"{statistics.median(values):12,.{digits}f}"
            for (_, _, digits), values in zip(COLUMNS, zip(*turns))))
    print()


def compare(ring: Ring, rounds: int) -> None:
    """The transports take turns, so that other load on the host falls on all of them."""
    network = ring.network
    most = min(len(ring.nodes), len(CPUS)) if network.polls else 2
    kind = PollingTrial if network.polls else Trial
    title(f"{' and '.join(network.contenders)} beside kernel UDP")
    if network.polls:
        say("each node is embedded in coronet-bench, and polls on a CPU of its own (`idle: spin`);")
        say(f"{most} nodes take {most} of {len(CPUS)} CPUs; other load on those adds milliseconds")
    else:
        say("there is no CPU for each node to poll on, so each client shares one with its daemon;")
        say("the times are mostly those of switching between threads")
    say("same settings, and links that carry one packet at a time; "
        + (f"median of {rounds} turns" if rounds > 1 else "one turn each"))
    key = Path(ring.conf).with_name("authkey")
    key.touch(0o600)
    key.write_bytes(os.urandom(256))
    results: dict[tuple[str, int], list[list[float]]] = {
        (label, size): [] for size in range(2, most + 1)
        for label in (KERNEL_UDP, *network.contenders) if label != MEMIF or size == 2}
    for row in [*results] * rounds:
        results[row].append(measure(kind(ring, *row), kind(ring, *row, key)))
    print_table(results)
    say("Round trip: 64 B to another node, and its answer. One way: each node sends 64 B at")
    say(f"{ARRIVALS:,} random times a second. Rates: one node sends; the 64 KiB are encrypted.")
    say(f"Each figure is of {SECONDS} s, with coronet-bench's checks of every message. In a")
    say("virtual machine the shortest times also depend on where the hypervisor puts the CPUs.")
    say(network.caveat)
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
        ring.configure(nodes, network.label, network.idle)
        importlib.import_module(args.demo).demonstrate(nodes, conf)
        compare(ring, args.rounds)
        if "--keep" in options:
            ring.restart(nodes, network.label)

    with contextlib.ExitStack() as cleanup:
        status: int = three_nodes.main(demonstrate, network.token_ms, 0, options)
    return status


if __name__ == "__main__":
    sys.exit(main())

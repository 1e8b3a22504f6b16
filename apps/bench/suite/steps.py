# SPDX-License-Identifier: BSD-3-Clause
"""The suite's measurements. Every time is taken on the first host's clock alone.
docs/benchmark.md describes the results."""

import argparse
import secrets
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from remote import Hosts, SuiteError

Row = dict[str, Any]

# Each percentile, and the least samples that it needs.
PERCENTILES = {"p50": 1, "p90": 10, "p99": 100, "p99_9": 1000, "p99_99": 10_000, "max": 1}
LATENCY_BYTES = 64
WRITE_BYTES = (128, 4096)
WRITES_IN_FLIGHT = (1, 16, 256)
# A rate that the ring cannot carry prolongs its step; by at most this factor.
OVERLOAD_MAX = 10


def latencies(count: int, value_us: Callable[[str], float]) -> Row:
    return {"samples": count, "latency_us": {key: value_us(key) if count >= least else None
                                             for key, least in PERCENTILES.items()}}


def timed(report: Row) -> Row:
    """The figures of a sender's report."""
    ns = report["latency_ns"] or {"count": 0}
    return {"per_second": report["sent"]["msgs_per_s"],
            **latencies(ns["count"], lambda key: int(ns[key]) / 1000)}


def summary(row: Row) -> str:
    return f"{row['per_second']:>11,.0f}/s" + "".join(
        f"  {key} {value:,.0f} us" for key in ("p50", "p99")
        if (value := row.get("latency_us", {}).get(key)))


class Suite:
    def __init__(self, hosts: Hosts, options: argparse.Namespace) -> None:
        self.hosts, self.options = hosts, options
        self.names: list[str] = options.hosts
        self.sender = self.names[0]
        self.results: Row = {
            "started": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), "error": None,
            "duration_s": options.duration, "api": options.api, "spin": options.spin, "hosts": {},
            "latency": [], "round_trip": [], "throughput": [], "durable": []}

    def plan(self) -> list[tuple[str, str, Callable[[], Row]]]:
        """Each step's key in the results, its title and its function."""
        return [
            *(("latency", f"latency, {delivery}, {rate:,}/s", partial(self.latency, delivery, rate))
              for delivery in ("agreed", "safe") for rate in self.options.rates),
            *(("round_trip", f"round trip to {peer}", partial(self.round_trip, peer))
              for peer in self.names[1:]),
            *(("throughput", f"rate, {size:,} B, {n} sending", partial(self.throughput, n, size))
              for n in sorted({1, len(self.names)}) for size in self.options.sizes),
            *(("durable", f"durable, {size:,} B, {n} in flight", partial(self.durable, size, n))
              for size in WRITE_BYTES for n in WRITES_IN_FLIGHT if not self.options.no_durable)]

    def run(self) -> None:
        self.results["hosts"] = self.describe()
        for name, host in self.results["hosts"].items():
            print(f"{name}: node {host['node']}, {host['version']}, {host['transport']}, "
                  f"{host['driver']}, {host['pages']}")
        plan = self.plan()
        for number, (key, title, step) in enumerate(plan, 1):
            print(f"[{number:2}/{len(plan)}] {title:<32}", end="", flush=True)
            outcome = " failed"
            try:
                row = step()
                self.check_ring()
                self.results[key].append(row)
                outcome = summary(row)
            finally:
                print(outcome, flush=True)

    def describe(self) -> dict[str, Row]:
        """The hosts, which must be different nodes of one ring."""
        directory = None if self.options.no_durable else self.options.dir
        hosts = self.hosts.ask(dict.fromkeys(self.names, ["describe", directory]))
        by_node: dict[int, str] = {}
        for name, host in hosts.items():
            if any(host[key] != hosts[self.sender][key] for key in ("cluster", "ring")):
                raise SuiteError(f"{name}: not in the ring of {self.sender}; run "
                                 "`coronet diagnose` there")
            if by_node.setdefault(host["node"], name) != name:
                raise SuiteError(f"{name}: the same node as {by_node[host['node']]}; name it once")
        return hosts

    def check_ring(self) -> None:
        """Durable writes go on without a minority, but the figure would be of another cluster."""
        if self.describe()[self.sender]["ring"] != self.results["hosts"][self.sender]["ring"]:
            raise SuiteError(f"{self.sender}: the ring has changed during the step; run "
                             "`coronet diagnose` there")

    @staticmethod
    def new_group() -> str:
        return f"coronet-bench-{secrets.token_hex(4)}"

    def bench(self, modes: dict[str, list[str]]) -> dict[str, Row]:
        """One run of coronet-bench on every host. Those without a mode receive."""
        options = self.options
        common = [f"--group={self.new_group()}", f"--members={len(self.names)}",
                  f"--api={options.api}", f"--timeout={options.timeout}",
                  *(["--spin"] if options.spin else [])]
        return self.hosts.ask({name: ["bench", *modes.get(name, ["receive"]), *common]
                               for name in self.names}, OVERLOAD_MAX * options.duration)

    def sending(self, mode: str, size: int) -> list[str]:
        return [mode, f"--size={size}", f"--duration={self.options.duration}"]

    def latency(self, delivery: str, rate: int) -> Row:
        mode = [*self.sending("rate", LATENCY_BYTES), f"--rate={rate}",
                f"--warmup={int(rate * self.options.duration / 10)}",
                *(["--safe"] if delivery == "safe" else [])]
        report = self.bench({self.sender: mode})[self.sender]
        return {"delivery": delivery, "rate": rate, **timed(report)}

    def round_trip(self, peer: str) -> Row:
        reports = self.bench({self.sender: self.sending("pingpong", LATENCY_BYTES), peer: ["echo"]})
        return {"peer": peer, **timed(reports[self.sender])}

    def throughput(self, senders: int, size: int) -> Row:
        reports = self.bench(dict.fromkeys(self.names[:senders], self.sending("throughput", size)))
        rate = min(report["received"]["msgs_per_s"] for report in reports.values())
        return {"senders": senders, "bytes": size, "per_second": rate,
                "mb_per_second": rate * size / 1e6}

    def durable(self, size: int, in_flight: int) -> Row:
        if not self.results["durable"]:
            self.hosts.ask(dict.fromkeys(
                self.names, ["replica", self.options.dir, self.new_group(), len(self.names)]))
        seconds = self.options.duration
        figures = self.hosts.ask(
            {name: ["writes", size, in_flight if name == self.sender else 0, seconds]
             for name in self.names}, 2 * seconds)[self.sender]
        if figures["failed"]:
            raise SuiteError(f"{self.sender}: {figures['failed']} durable writes have failed; run "
                             "`coronet diagnose` there")
        return {"bytes": size, "in_flight": in_flight, "per_second": figures["per_second"],
                **latencies(figures["writes"], lambda key: int(figures[key + "_us"]))}

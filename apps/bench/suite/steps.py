# SPDX-License-Identifier: BSD-3-Clause
"""The suite's measurements. Every time is taken on the first host's clock alone.
docs/reference/benchmark.md describes the results."""

import argparse
import secrets
import time
from collections.abc import Callable
from functools import partial

import advice
import stages
from baseline import Row
from inventory import is_corosync
from remote import Hosts, SuiteError

# Each percentile, and the least samples that it needs.
PERCENTILES = {"p50": 1, "p90": 10, "p99": 100, "p99_9": 1000, "p99_99": 10_000, "max": 1}
LATENCY_BYTES = 64
FLOOD_BYTES = 65536
RATE_BESIDE_FLOOD = 1000
# A flood lasts so many times as long as the messages beside it, whose group may begin later.
FLOOD_LENGTH = 1.5
WRITE_BYTES = (128, 4096)
WRITES_IN_FLIGHT = (1, 16, 256)
# A rate that the ring cannot carry prolongs its step; by at most this factor.
OVERLOAD_MAX = 10
# A row that achieves less than this share of its rate is marked.
RATE_KEPT = 0.95
# Round trips and durable writes are timed at this share of the most that they achieve.
SCHEDULED_LOAD = 0.5


def latencies(count: int, value_us: Callable[[str], float]) -> Row:
    return {"samples": count, "latency_us": {key: value_us(key) if count >= least else None
                                             for key, least in PERCENTILES.items()}}


def timed(report: Row) -> Row:
    """The figures of a sender's report."""
    ns = report["latency_ns"] or {"count": 0}
    return {"per_second": report["sent"]["msgs_per_s"],
            **latencies(ns["count"], lambda key: int(ns[key]) / 1000)}


def same_ring(host: Row, other: Row) -> bool:
    return all(len({host[key], other[key]} - {None}) <= 1
               for key in ("cluster", "ring", "ring_size"))


def at_rate(rate: int, row: Row) -> Row:
    return {"rate": rate, **row, "missed_rate": row["per_second"] < RATE_KEPT * rate}


def longest_stall_ms(row: Row) -> float | None:
    return max((host["longest_ms"] for host in row["stalls"].values()), default=None)


def times_baseline(row: Row, key: str) -> str:
    return f" ({ratio:.2f}x)" if (ratio := row.get("times_baseline", {}).get(key)) else ""


def summary(row: Row) -> str:
    parts = [f"{row['per_second']:>11,.0f}/s{times_baseline(row, 'per_second')}",
             *(f"{key} {value:,.0f} us{times_baseline(row, key)}" for key in ("p50", "p99")
               if (value := row.get("latency_us", {}).get(key)))]
    if flood := row.get("flood_mb_per_second"):
        parts.append(f"flood {flood:,.1f} MB/s")
    if stall := longest_stall_ms(row):
        parts.append(f"host stall {stall:g} ms")
    if row.get("missed_rate"):
        parts.append(f"MISSED {row['rate']:,}/s")
    return "  ".join(parts)


class Suite:
    def __init__(self, hosts: Hosts, options: argparse.Namespace) -> None:
        self.hosts, self.options = hosts, options
        self.names: list[str] = options.hosts
        self.sender = self.names[0]
        self.deliveries = ["agreed", "safe"]
        self.flooders: list[str] = []
        self.results: Row = {
            "started": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), "error": None,
            "duration_s": options.duration, "api": options.api, "spin": options.spin, "hosts": {},
            "rates": options.rates, "sizes": options.sizes, "dir": options.dir, "baseline": None,
            "latency": [], "round_trip": [], "throughput": [], "beside_flood": [], "durable": [],
            "advice": [], "not_checked": {}}

    def plan(self) -> list[tuple[str, str, Callable[[], Row]]]:
        """Each step's key in the results, its title and its function."""
        return [
            *(("latency", f"latency, {delivery}, {rate:,}/s", partial(self.latency, delivery, rate))
              for delivery in self.deliveries for rate in self.options.rates),
            *(("round_trip", f"round trip to {peer}", partial(self.round_trip, peer))
              for peer in self.names[1:]),
            *(("throughput", f"rate, {size:,} B, {n} sending", partial(self.throughput, n, size))
              for n in sorted({1, len(self.names)}) for size in self.options.sizes),
            *(("beside_flood", f"latency while {name} floods", partial(self.beside_flood, name))
              for name in self.flooders),
            *(("durable", f"durable, {size:,} B, {n} in flight", partial(self.durable, size, n))
              for size in WRITE_BYTES for n in WRITES_IN_FLIGHT if not self.options.no_durable)]

    def prepare(self) -> None:
        """Describes the hosts, and fits the options to them."""
        options = self.options
        hosts = self.results["hosts"] = self.describe()
        for name, host in hosts.items():
            print(f"{name}: node {host['node']}, {host['version']}, {host['transport']}, "
                  f"{host['driver']}, {host['pages']}")
        if older := [name for name, host in hosts.items() if not host.get("can_advise")]:
            raise SuiteError(f"{older[0]}: its coronet-bench is older than 0.9.0; upgrade it")
        if corosync := [name for name, host in hosts.items() if is_corosync(host)]:
            if options.api == "native":
                raise SuiteError(f"{corosync[0]}: Corosync has no native API; use --api cpg")
            print("Corosync has neither safe delivery nor durable writes, so those are left out.")
            options.api, options.no_durable, self.deliveries = "cpg", True, ["agreed"]
        options.api = self.results["api"] = options.api or "native"
        if len(self.names) > 1:
            self.flooders = [self.sender, self.names[-1]]
        if options.baseline:
            self.results["baseline"] = options.baseline.describe(self.results)
            for key, (then, now) in self.results["baseline"]["differences"].items():
                print(f"{key} is {now}, and {then} in the baseline")

    def ask_doctors(self) -> None:
        """Before the steps, so that a run that fails has the advice too."""
        hosts = self.results["hosts"]
        answers = {name: {"not_checked": "it runs Corosync"} for name in hosts}
        answers |= self.hosts.ask({name: ["doctor", self.options.timeout]
                                   for name, host in hosts.items() if not is_corosync(host)})
        self.results |= advice.merge(answers)

    def stalls(self) -> Row:
        """Of each host, since the last call."""
        return self.hosts.ask(dict.fromkeys(self.names, ["stalls"]))

    def stage_counters(self) -> dict[str, stages.Counters]:
        """Of the hosts that have them: Corosync has none."""
        return self.hosts.ask({name: ["stages"] for name, host in self.results["hosts"].items()
                               if host.get("has_stages")})

    def run(self) -> None:
        self.prepare()
        self.ask_doctors()
        plan = self.plan()
        for number, (key, title, step) in enumerate(plan, 1):
            print(f"[{number:2}/{len(plan)}] {title:<32}", end="", flush=True)
            outcome = " failed"
            try:
                before = self.stage_counters()
                self.stalls()
                row: Row = {**step(), "stalls": self.stalls()}
                self.check_ring()
                row["step"] = title
                row["stages"] = {name: stages.between(before[name], after)
                                 for name, after in self.stage_counters().items()}
                if self.options.baseline:
                    row["times_baseline"] = self.options.baseline.ratios(self.results, key, row)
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
            if not same_ring(host, hosts[self.sender]):
                raise SuiteError(f"{name}: not in the ring of {self.sender}; run "
                                 "`coronet diagnose` there")
            if by_node.setdefault(host["node"], name) != name:
                raise SuiteError(f"{name}: the same node as {by_node[host['node']]}; name it once")
        return hosts

    def check_ring(self) -> None:
        """Durable writes go on without a minority, but the figure would be of another cluster."""
        if not same_ring(self.describe()[self.sender], self.results["hosts"][self.sender]):
            raise SuiteError(f"{self.sender}: the ring has changed during the step; run "
                             "`coronet diagnose` there")

    @staticmethod
    def new_group() -> str:
        return f"coronet-bench-{secrets.token_hex(4)}"

    def arguments(self, modes: dict[str, list[str]], spin: bool) -> dict[str, list[str]]:
        """For one run of coronet-bench on every host. Those without a mode receive."""
        options = self.options
        common = [f"--group={self.new_group()}", f"--members={len(self.names)}",
                  f"--api={options.api}", f"--timeout={options.timeout}",
                  *(["--spin"] if spin else [])]
        return {name: [*modes.get(name, ["receive"]), *common] for name in self.names}

    def bench(self, modes: dict[str, list[str]]) -> dict[str, Row]:
        arguments = self.arguments(modes, self.options.spin)
        return self.hosts.ask({name: ["bench", *arguments[name]] for name in self.names},
                              OVERLOAD_MAX * self.options.duration)

    def sending(self, mode: str, size: int) -> list[str]:
        return [mode, f"--size={size}", f"--duration={self.options.duration}"]

    def paced(self, delivery: str, rate: int) -> list[str]:
        return [*self.sending("rate", LATENCY_BYTES), f"--rate={rate}",
                f"--warmup={int(rate * self.options.duration / 10)}",
                *(["--safe"] if delivery == "safe" else [])]

    def latency(self, delivery: str, rate: int) -> Row:
        report = self.bench({self.sender: self.paced(delivery, rate)})[self.sender]
        return {"delivery": delivery, **at_rate(rate, timed(report))}

    def beside_flood(self, flooder: str) -> Row:
        """With safe delivery if the ring has it, because only that must cross the network."""
        delivery, seconds = self.deliveries[-1], self.options.duration
        short = self.arguments({self.sender: self.paced(delivery, RATE_BESIDE_FLOOD)},
                               self.options.spin)
        flood = self.arguments({flooder: ["throughput", f"--size={FLOOD_BYTES}",
                                          f"--duration={FLOOD_LENGTH * seconds:.3f}"]}, spin=False)
        reports = self.hosts.ask({name: ["beside", short[name], flood[name]]
                                  for name in self.names}, OVERLOAD_MAX * seconds)
        slowest = min(of["flood"]["received"]["bytes_per_s"] for of in reports.values())
        return {"flooder": flooder, "delivery": delivery, "flood_mb_per_second": slowest / 1e6,
                **at_rate(RATE_BESIDE_FLOOD, timed(reports[self.sender]["timed"]))}

    def scheduled(self, measure: Callable[[int], Row]) -> Row:
        """A sender that waits for answers sends nothing during a stall, so hardly a sample shows
        the stall. Such a pass, with the rate 0, finds the most that gets through. A second pass
        keeps a schedule, and times each message from when it was due."""
        closed = measure(0)
        rate = max(round(closed["per_second"] * SCHEDULED_LOAD), 10)
        return {**at_rate(rate, measure(rate)), "per_second": closed["per_second"],
                "closed_loop_us": closed["latency_us"]}

    def round_trip(self, peer: str) -> Row:
        def measure(rate: int) -> Row:
            mode = self.sending("pingpong", LATENCY_BYTES) + ([f"--rate={rate}"] if rate else [])
            return timed(self.bench({self.sender: mode, peer: ["echo"]})[self.sender])

        return {"peer": peer, **self.scheduled(measure)}

    def throughput(self, senders: int, size: int) -> Row:
        reports = self.bench(dict.fromkeys(self.names[:senders], self.sending("throughput", size)))
        rate = min(report["received"]["msgs_per_s"] for report in reports.values())
        return {"senders": senders, "bytes": size, "per_second": rate,
                "mb_per_second": rate * size / 1e6}

    def durable(self, size: int, in_flight: int) -> Row:
        if not self.results["durable"]:
            self.hosts.ask(dict.fromkeys(
                self.names, ["replica", self.options.dir, self.new_group(), len(self.names)]))
        return {"bytes": size, "in_flight": in_flight,
                **self.scheduled(partial(self.writes, size, in_flight))}

    def writes(self, size: int, in_flight: int, rate: int) -> Row:
        seconds = self.options.duration
        requests = dict.fromkeys(self.names, ["writes", size, 0, seconds])
        requests[self.sender] = ["writes", size, in_flight, seconds, *([rate] if rate else [])]
        figures = self.hosts.ask(requests, 2 * seconds)[self.sender]
        if figures["failed"]:
            raise SuiteError(f"{self.sender}: {figures['failed']} durable writes have failed; run "
                             "`coronet diagnose` there")
        return {"per_second": figures["per_second"],
                **latencies(figures["writes"], lambda key: int(figures[key + "_us"]))}

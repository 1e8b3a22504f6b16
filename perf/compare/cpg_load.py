# SPDX-License-Identifier: BSD-3-Clause
"""The cases that coronet-bench drives through the daemons of Coronet and Corosync, and the two
programs without any protocol that show the machine's limits in some of them."""

import json
import os
import select
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from typing import Any

import netns
from results import SATURATED, Figures
from section import P50, P99, Run, Void
from testbed import Link, Setup, Testbed

Report = dict[str, Any]

BENCH = "apps/bench/coronet-bench"
THREE = (1, 2, 3)
SIZES = {"64 B": 64, "1 KB": 1024, "64 KB": 65536}
MESSAGES, MEGABYTES = "[msg/s]", "[MB/s]"
DATAGRAMS, CPU = "datagrams [a message]", "daemons' CPU time [us a message]"
PAUSE_US = 1000
PATIENCE_S = 30  # with a program, beyond the time for which it sends
NO_LIMIT = 10 ** 12
# A system has not kept up with an offered load if it needs this much longer than the sender.
OVERRUN = 1.25


@dataclass(frozen=True)
class InFlight:
    """One 64 B message at a time from the first host to a receiver on each other one, timed until
    its delivery to the sender, or its answer's."""

    name: str
    answer: bool = False
    safe: bool = False
    paced: bool = False
    datagrams: bool = False


@dataclass(frozen=True)
class OpenLoop:
    """64 B messages at a fixed rate, each timed from its intended send to its own delivery."""

    rate: int

    @property
    def name(self) -> str:
        return f"{self.rate:,} msg/s"


@dataclass(frozen=True)
class Flood:
    """Messages as fast as the daemons take them."""

    name: str
    size: int
    senders: int = 1
    receivers: int = 2
    cpu: bool = False

    @property
    def figure(self) -> str:
        return MESSAGES if self.size == SIZES["64 B"] else MEGABYTES


Case = InFlight | OpenLoop | Flood


def checked_report(who: str, status: int, output: str, errors: str) -> Report:
    """The report that coronet-bench has printed. Raises Void unless it says that all went well."""
    try:
        report: Report = json.loads(output[output.index("{\n"):])
    except ValueError:
        last = (errors.strip().splitlines() or ["no report"])[-1]
        raise Void(f"{who}: status {status}: {last}") from None
    if not report["order_equal"]:
        raise Void("the members saw different orders")
    if not report["good"]:
        raise Void(f"{who}: messages lost or damaged")
    return report


def finish(process: "subprocess.Popen[bytes]", deadline: float) -> None:
    """Waits for a process, and kills it at the deadline. Popen.wait() with a timeout would poll,
    and take a CPU from the measured programs each time."""
    if process.poll() is None:
        with os.fdopen(os.pidfd_open(process.pid)) as ended:
            if not select.select([ended], [], [], max(0, deadline - time.monotonic()))[0]:
                process.kill()
        process.wait()


def percentiles(report: Report) -> Figures:
    if report["latency_ns"] is None:
        raise Void("no message was timed: raise --duration")
    return {P50: report["latency_ns"]["p50"] / 1e3, P99: report["latency_ns"]["p99"] / 1e3}


def flood_rate(case: Flood, report: Report) -> Figures:
    """What each member has received, over the time that the slowest took."""
    first = report["members"][0]
    if first["messages"] == 0:
        raise Void("no message was sent: raise --duration")
    took = max(member["elapsed_ns"] for member in report["members"]) / 1e9
    return {case.figure: (first["messages"] if case.figure == MESSAGES
                          else first["bytes"] / 1e6) / took}


def in_flight_figures(case: InFlight, datagrams: Callable[[], int],
                      send: Callable[[bool], Report]) -> Figures:
    """Measures a case by send(False). send(True) sends a single message: its datagrams are those of
    joining, comparing digests and leaving, and are subtracted."""
    start = datagrams()
    report = send(False)
    figures = percentiles(report)
    if case.datagrams:
        middle = datagrams()
        messages = report["sent"]["messages"] - send(True)["sent"]["messages"]
        if messages < 1:
            raise Void("too few messages to count datagrams: raise --duration")
        figures[DATAGRAMS] = ((middle - start) - (datagrams() - middle)) / messages
    return figures


@dataclass
class Contender:
    """A system on some hosts of a testbed."""

    bed: Testbed
    program: str
    hosts: Sequence[int]

    def takes_part(self, case: Case) -> bool:
        raise NotImplementedError

    @contextmanager
    def running(self) -> Iterator[None]:
        """The time in which measure() may be called."""
        yield

    def measure(self, case: Case, seconds: float) -> Figures:
        raise NotImplementedError

    def _reference(self, *words: object) -> Report:
        """The report of floor or raw-udp, which have time limits of their own."""
        hosts = (f"{self.bed.proc(host)}/ns/net={self.bed.address(host)}" for host in self.hosts)
        done = subprocess.run([self.program, *map(str, words), *hosts], capture_output=True,
                              text=True, check=False)
        if done.returncode != 0:
            raise Void(done.stderr.strip() or f"{self.program}: status {done.returncode}")
        report: Report = json.loads(done.stdout)
        return report


@dataclass
class Floor(Contender):
    """floor.c, whose daemons busy-poll for `poll_us` before they sleep."""

    poll_us: int

    def takes_part(self, case: Case) -> bool:
        return isinstance(case, InFlight) and not case.safe

    def measure(self, case: Case, seconds: float) -> Figures:
        assert isinstance(case, InFlight)
        mode, pause_us = "answer" if case.answer else "own", PAUSE_US if case.paced else 0

        def send(single: bool) -> Report:
            limits = (1, NO_LIMIT) if single else (NO_LIMIT, round(seconds * 1e6))
            return self._reference(mode, *limits, pause_us, self.poll_us)

        return in_flight_figures(case, partial(self.bed.datagrams, self.hosts), send)


@dataclass
class RawUdp(Contender):
    """raw_udp.c. It sends a stream of 64 KB batches, so it stands beside messages of that size."""

    link: Link

    def takes_part(self, case: Case) -> bool:
        return isinstance(case, Flood) and case.size == SIZES["64 KB"] and case.senders == 1

    def measure(self, case: Case, seconds: float) -> Figures:
        with self.bed.linked(self.link):
            report = self._reference(round(seconds * 1e6))
        return {MEGABYTES: report["bytes"] / report["elapsed_ns"] * 1e3}


@dataclass
class Daemons(Contender):
    """Corosync or Coronet. The program is coronet-bench, which loads that system's library."""

    setup: Setup
    api: str = "cpg"
    saturated: bool = False

    def takes_part(self, case: Case) -> bool:
        if isinstance(case, InFlight) and case.safe:
            # Corosync's libcpg accepts CPG_TYPE_SAFE, but its daemon sends the message as AGREED.
            return not isinstance(self.setup.kind, netns.Corosync)
        # One message in flight makes no batch, so a link that keeps batches whole shows nothing.
        return isinstance(case, Flood) or self.setup.link.splits

    @contextmanager
    def running(self) -> Iterator[None]:
        self.saturated = False
        with self.bed.ring(self.setup, self.hosts):
            yield

    def measure(self, case: Case, seconds: float) -> Figures:
        self.bed.require_daemons(self.hosts)
        if isinstance(case, InFlight):
            return self._in_flight(case, seconds)
        if isinstance(case, OpenLoop):
            return self._open_loop(case, seconds)
        return self._flood(case, seconds)

    def _in_flight(self, case: InFlight, seconds: float) -> Figures:
        sender = ["pingpong" if case.answer else "latency"]
        sender += ["--safe"] if case.safe else []
        sender += [f"--pause={PAUSE_US / 1e6}"] if case.paced else []
        others = [["echo" if case.answer and i == 0 else "receive"]
                  for i in range(len(self.hosts) - 1)]

        def send(single: bool) -> Report:
            # The default warm-up could take all messages of a short sample on a large ring.
            limit = ["--count=1"] if single else [f"--duration={seconds}", "--warmup=10"]
            return self._group([sender + limit, *others], seconds)

        return in_flight_figures(case, partial(self.bed.datagrams, self.hosts), send)

    def _open_loop(self, case: OpenLoop, seconds: float) -> Figures:
        """The rates rise within a turn. Those above a saturated one are not tried, because their
        backlog would take long to drain."""
        if not self.saturated:
            sender = ["rate", f"--rate={case.rate}", f"--duration={seconds}"]
            report = self._group([sender, ["receive"], ["receive"]], seconds)
            took = max(member["elapsed_ns"] for member in report["members"]) / 1e9
            self.saturated = took > OVERRUN * seconds
            if not self.saturated:
                return percentiles(report)
        return dict.fromkeys((P50, P99), SATURATED)

    def _flood(self, case: Flood, seconds: float) -> Figures:
        sender = ["throughput", f"--size={case.size}", f"--duration={seconds}"]
        before = self.bed.cluster.cpu_seconds(*self.hosts)
        report = self._group([sender] * case.senders + [["receive"]] * case.receivers, seconds)
        cpu_seconds = self.bed.cluster.cpu_seconds(*self.hosts) - before
        figures = flood_rate(case, report)
        if case.cpu:
            figures[CPU] = cpu_seconds * 1e6 / report["members"][0]["messages"]
        return figures

    def _group(self, commands: list[list[str]], seconds: float) -> Report:
        """Runs a command on each host. Checks every member's report, and returns the first."""
        deadline = time.monotonic() + PATIENCE_S + seconds
        with ExitStack() as stack:
            members = []
            for host, words in zip(self.hosts, commands):
                out, err = (stack.enter_context(tempfile.TemporaryFile("w+")) for _ in range(2))
                argv = [self.program, *words, "--json", f"--members={len(commands)}"]
                argv += [f"--api={self.api}"] if self.api != "cpg" else []
                members.append((f"host {host}, {words[0]}", out, err,
                                self.bed.cluster.popen(host, argv, stdout=out, stderr=err)))
            for _, out, err, process in members:
                finish(process, deadline)
                out.seek(0)
                err.seek(0)
            reports = [checked_report(who, process.returncode, out.read(), err.read())
                       for who, out, err, process in members]
        return reports[0]


def on_three(run: Run, bed: Testbed, setups: Mapping[str, Setup]) -> dict[str, Contender]:
    return {system: Daemons(bed, run.program(BENCH), THREE, setup)
            for system, setup in setups.items()}


def one_turn(run: Run, contenders: Mapping[str, Contender], cases: Sequence[Case],
             seconds: float) -> None:
    """Each contender starts afresh, and goes through its cases."""
    for system, contender in contenders.items():
        todo = [c for c in cases if run.wants(c.name, system) and contender.takes_part(c)]
        if todo:
            with run.attempt([case.name for case in todo], system), contender.running():
                for case in todo:
                    run.record(case.name, system,
                               partial(contender.measure, case, run.seconds(seconds)))

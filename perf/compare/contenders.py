# SPDX-License-Identifier: BSD-3-Clause
"""How each system is driven through a case: the daemons by coronet-bench, the references by
programs of their own."""

import json
import os
import select
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any

import cases
import netns
from cases import Case, Flood, IdleCpu, InFlight, Memory, OpenLoop, Stage
from clusterconf import Knet
from results import SATURATED
from testbed import Testbed

Figures = dict[str, float]
Report = dict[str, Any]

TIMEOUT = 180  # of a program, beyond the time for which it sends [s]
NO_LIMIT = 10 ** 12
# A system has not kept up with an offered load if it needs this much longer than the sender.
OVERRUN = 1.25


class Void(Exception):
    """A case that cannot count in this turn; the text says why."""


@dataclass
class Effort:
    """How long each case is measured."""

    duration: float  # [s]
    count: int | None  # messages of a case with one in flight, instead of the duration
    idle: float  # [s]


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
    return {name: report["latency_ns"][key] / 1e3 for name, key in cases.PERCENTILES.items()}


def in_flight_figures(case: InFlight, datagrams: Callable[[], int],
                      run: Callable[[bool], Report]) -> Figures:
    """Measures a case by run(False). run(True) sends a single message: its datagrams are those of
    joining, comparing digests and leaving, and are subtracted."""
    start = datagrams()
    report = run(False)
    figures = percentiles(report)
    if case.datagrams:
        middle = datagrams()
        messages = report["sent"]["messages"] - run(True)["sent"]["messages"]
        if messages < 1:
            raise Void("too few messages to count datagrams: raise --duration")
        figures[cases.DATAGRAMS] = ((middle - start) - (datagrams() - middle)) / messages
    return figures


class Contender:
    """A system of the comparison."""

    def __init__(self, program: str, effort: Effort) -> None:
        self.program = program
        self.effort = effort

    def takes_part(self, case: Case) -> bool:
        raise NotImplementedError

    @contextmanager
    def running(self, bed: Testbed, stage: Stage) -> Iterator[None]:
        """The time in which measure() may be called."""
        yield

    def measure(self, bed: Testbed, stage: Stage, case: Case) -> Figures:
        """Raises Void if the case failed, and NetnsError if the whole stage did."""
        raise NotImplementedError

    def _run(self, words: list[object]) -> Report:
        """The report of a reference program, which has time limits of its own."""
        done = subprocess.run([self.program, *map(str, words)], capture_output=True, text=True,
                              check=False)
        if done.returncode != 0:
            raise Void(done.stderr.strip() or f"{self.program}: status {done.returncode}")
        report: Report = json.loads(done.stdout)
        return report


class Floor(Contender):
    """floor.c, whose daemons busy-poll for `poll_us` before they sleep."""

    def __init__(self, program: str, effort: Effort, poll_us: int) -> None:
        super().__init__(program, effort)
        self.poll_us = poll_us

    def takes_part(self, case: Case) -> bool:
        # The floor wakes no client that only receives, so more of them would change nothing.
        return isinstance(case, InFlight) and not case.safe and case.receivers == 2

    def measure(self, bed: Testbed, stage: Stage, case: Case) -> Figures:
        assert isinstance(case, InFlight)
        mode, pause_us = "answer" if case.answer else "own", cases.PAUSE_US if case.paced else 0

        def run(single: bool) -> Report:
            count = 1 if single else self.effort.count
            limits = [count, NO_LIMIT] if count else [NO_LIMIT, round(self.effort.duration * 1e6)]
            return self._run([mode, *limits, pause_us, self.poll_us, *bed.hosts(stage.nodes)])

        return in_flight_figures(case, bed.datagrams, run)


class RawUdp(Contender):
    """raw_udp.c. It sends a stream of 64 KB batches, so it stands beside messages of that size."""

    def takes_part(self, case: Case) -> bool:
        return case == cases.one_sender("64 KB")

    def measure(self, bed: Testbed, stage: Stage, case: Case) -> Figures:
        report = self._run([round(self.effort.duration * 1e6), *bed.hosts(stage.nodes)])
        return {cases.VALUE: report["bytes"] / report["elapsed_ns"] * 1e3}


@dataclass
class Setup:
    """Which daemons run, and how they are configured."""

    kind: netns.Kind
    transport: str | Knet
    totem: dict[str, int]
    sched_rr: bool


class Daemons(Contender):
    """Corosync or Coronet. The program is coronet-bench, which loads that system's `api`."""

    def __init__(self, program: str, effort: Effort, setup: Setup, api: str = "cpg") -> None:
        super().__init__(program, effort)
        self.api = api
        self.setup = setup
        self.saturated = False

    def takes_part(self, case: Case) -> bool:
        # Corosync's libcpg accepts CPG_TYPE_SAFE, but its daemon sends the message as AGREED.
        return case != cases.SAFE or not isinstance(self.setup.kind, netns.Corosync)

    @contextmanager
    def running(self, bed: Testbed, stage: Stage) -> Iterator[None]:
        setup = self.setup
        self.saturated = False
        with bed.ring(setup.kind, stage.nodes, setup.transport, setup.totem,
                      setup.sched_rr and stage.sched_rr):
            yield
            bed.require_daemons(stage.nodes)

    def measure(self, bed: Testbed, stage: Stage, case: Case) -> Figures:
        bed.require_daemons(stage.nodes)
        match case:
            case InFlight():
                return self._in_flight(bed, case)
            case OpenLoop():
                return self._open_loop(bed, case)
            case Flood():
                return self._flood(bed, case)
            case IdleCpu():
                before = bed.cluster.cpu_seconds()
                time.sleep(self.effort.idle)
                return {cases.VALUE: (bed.cluster.cpu_seconds() - before) * 100 / self.effort.idle}
        return self._memory(bed, stage, case)

    def _memory(self, bed: Testbed, stage: Stage, case: Memory) -> Figures:
        if case.after:
            self._flood(bed, case.after)
        sizes = (bed.cluster.memory(n) for n in range(1, stage.nodes + 1))
        return {cases.VALUE: statistics.mean(sizes) / 1e6}

    def _in_flight(self, bed: Testbed, case: InFlight) -> Figures:
        sender = ["pingpong" if case.answer else "latency"]
        sender += ["--safe"] if case.safe else []
        sender += [f"--pause={cases.PAUSE_US / 1e6}"] if case.paced else []
        others = [["echo" if case.answer else "receive"]] + [["receive"]] * (case.receivers - 1)

        def run(single: bool) -> Report:
            count = 1 if single else self.effort.count
            # The default warm-up could take all messages of a short run on a large ring.
            limit = [f"--count={count}"] if count else [f"--duration={self.effort.duration}",
                                                        "--warmup=10"]
            return self._group(bed, [sender + limit, *others])

        return in_flight_figures(case, bed.datagrams, run)

    def _open_loop(self, bed: Testbed, case: OpenLoop) -> Figures:
        """The rates rise within a turn. Those above a saturated one are not tried, because their
        backlog would take long to drain."""
        if not self.saturated:
            sender = ["rate", f"--rate={case.rate}", f"--duration={self.effort.duration}"]
            report = self._group(bed, [sender, ["receive"], ["receive"]])
            seconds = max(member["elapsed_ns"] for member in report["members"]) / 1e9
            self.saturated = seconds > OVERRUN * self.effort.duration
            if not self.saturated:
                return percentiles(report)
        return dict.fromkeys(case.units(), SATURATED)

    def _flood(self, bed: Testbed, case: Flood) -> Figures:
        sender = ["throughput", f"--size={case.size}", f"--duration={self.effort.duration}"]
        before = bed.cluster.cpu_seconds()
        report = self._group(bed, [sender] * case.senders + [["receive"]] * case.receivers)
        cpu_seconds = bed.cluster.cpu_seconds() - before
        first = report["members"][0]
        if first["messages"] == 0:
            raise Void("no message was sent: raise --duration")
        seconds = max(member["elapsed_ns"] for member in report["members"]) / 1e9
        amount = first["messages"] if case.units()[cases.VALUE] == "msg/s" else first["bytes"] / 1e6
        return {cases.VALUE: amount / seconds, cases.CPU: cpu_seconds * 1e9 / first["messages"]}

    def _group(self, bed: Testbed, commands: list[list[str]]) -> Report:
        """Runs command i on node i + 1. Checks every member's report, and returns the first."""
        deadline = time.monotonic() + TIMEOUT + self.effort.duration
        with ExitStack() as stack:
            members = []
            for node, words in enumerate(commands, 1):
                out, err = (stack.enter_context(tempfile.TemporaryFile("w+")) for _ in range(2))
                argv = [self.program, *words, "--json", f"--members={len(commands)}"]
                argv += [f"--api={self.api}"] if self.api != "cpg" else []
                members.append((f"node {node}, {words[0]}", out, err,
                                bed.cluster.popen(node, argv, stdout=out, stderr=err)))
            for _, out, err, process in members:
                finish(process, deadline)
                out.seek(0)
                err.seek(0)
            reports = [checked_report(who, process.returncode, out.read(), err.read())
                       for who, out, err, process in members]
        return reports[0]

# SPDX-License-Identifier: BSD-3-Clause
"""One daemon and its clients: its CPU time and memory, libcmap, and what clients do to others."""

import resource
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

import vsrun
from client_attacks import ATTACKS
from cpg_load import BENCH, SIZES, THREE, Daemons, Flood, InFlight, finish
from paths import ROOT
from results import Figures
from section import DAEMONS, P50, P99, Ratio, Run, Section, Void
from testbed import Setup, Testbed

IDLE, LOADED = "idle", "after a flood of 64 KB messages"
RESIDENT = "resident memory [MB]"
KEYS = 100000
CALLS = {"get": "get", "set": "set", "track": "from a set to its tracker's callback"}
# The slow reader's group: its sender's rate and the reader's [B/s], and a first burst [B] that
# nearly fills half of ipc.client_backlog. Beyond that half the daemon applies backpressure.
SEND_RATE, SLOW_RATE, BURST, HALF_BACKLOG = 3_000_000, 64 * 1024, 29_000_000, 32 << 20


@contextmanager
def client(bed: Testbed, host: int, *argv: object) -> Iterator[None]:
    """Runs a program from when it has said "ready", and makes sure that it lasts."""
    process = bed.cluster.popen(host, list(map(str, argv)), stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE)
    try:
        if process.stdout.readline() != b"ready\n":
            raise Void(f"{argv} does not start")
        yield
        if process.poll() is not None:
            raise Void(f"{argv} has ended too soon")
    finally:
        finish(process, 0)


@contextmanager
def idle_handles(bed: Testbed, count: int) -> Iterator[None]:
    with client(bed, 1, sys.executable, ROOT / "tests/integration/lib/cpgcall.py", "hold", count):
        yield


def allow_many_handles() -> None:
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65536), hard))


def footprint(run: Run) -> None:
    def resident() -> Figures:
        return {RESIDENT: statistics.mean(map(bed.cluster.memory, THREE)) / 1e6}

    def idle() -> Figures:
        seconds, before = run.seconds(2), bed.cluster.cpu_seconds()
        time.sleep(seconds)
        used = (bed.cluster.cpu_seconds() - before) / len(THREE)
        return {"CPU time [% of a core]": 100 * used / seconds, **resident()}

    def with_handles() -> Figures:
        before = bed.cluster.memory(1)
        with idle_handles(bed, 100):
            return {"resident memory [KB]": (bed.cluster.memory(1) - before) / 100 / 1e3}

    def loaded() -> Figures:
        ring.measure(Flood(LOADED, SIZES["64 KB"]), run.seconds(0.5))
        return resident()

    cases = {IDLE: idle, "each idle handle": with_handles, LOADED: loaded}
    with Testbed(3) as bed:
        for _ in run.turns(3):
            for system, kind in run.daemons().items():
                ring = Daemons(bed, run.program(BENCH), THREE, Setup(kind))
                if any(run.wants(case, system) for case in cases):
                    with run.attempt(cases, system), ring.running():
                        for case, measure in cases.items():
                            run.record(case, system, measure)


def cmap(run: Run) -> None:
    argv = [run.program("perf/cmap-load"), str(KEYS), "2000" if run.options.quick else "10000"]
    with Testbed(1) as bed:
        for _ in run.turns(3):
            for system, kind in run.daemons().items():
                todo = {call: case for call, case in CALLS.items() if run.wants(case, system)}
                if not todo:
                    continue
                with run.attempt(todo.values(), system), bed.ring(Setup(kind, realtime=False), [1]):
                    for line in bed.cluster.run(1, argv).stdout.splitlines():
                        call, p50, p99 = line.split()
                        if call in todo:
                            run.sheet.add(todo[call], system,
                                          {P50: int(p50) / 1e3, P99: int(p99) / 1e3})


def lone_client(run: Run, bed: Testbed, host: int) -> Figures:
    """The own delivery of a client that has its group to itself."""
    ring = Daemons(bed, run.program(BENCH), [host], Setup(run.coronet()))
    return ring.measure(InFlight("own delivery"), run.seconds(1))


def neighbours(run: Run) -> None:
    def backlog_is_half_full() -> bool:
        argv = [run.program("apps/coronet/coronet"), "stats", "ipc.backlog"]
        return any(words[0] == "ipc.backlog" and int(words[1]) > HALF_BACKLOG
                   for words in map(str.split, bed.cluster.run(3, argv).stdout.splitlines()))

    def beside_reader(slow: bool) -> Figures:
        with bed.ring(setup, THREE), \
                client(bed, 3, paced, "busy", 0, SLOW_RATE if slow else 0, 0), \
                client(bed, 1, paced, "busy", SEND_RATE, 0, BURST if slow else 0):
            if slow:
                vsrun.wait_for(backlog_is_half_full, 60, "the reader has no backlog")
                time.sleep(run.seconds(1))
            return lone_client(run, bed, 2)

    def beside_handles(count: int) -> Figures:
        with bed.ring(setup, [1]), idle_handles(bed, count):
            return lone_client(run, bed, 1)

    allow_many_handles()
    paced, setup = run.program("perf/paced-load"), Setup(run.coronet(), realtime=False)
    with Testbed(3) as bed:
        for _ in run.turns(3):
            for system, disturbed in (("without", False), ("with", True)):
                run.record("another group's slow reader", system, partial(beside_reader, disturbed))
                run.record("1,000 idle handles, on a ring of one", system,
                           partial(beside_handles, 1000 if disturbed else 1))


def misbehaving(run: Run) -> None:
    def beside(name: str) -> Figures:
        other = bed.cluster.popen(1, ["nice", "-n", "19", program, name, "--seconds", "0.3",
                                      "--hold", "0"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        figures = lone_client(run, bed, 1)
        said = other.communicate(timeout=120)[0]
        if other.returncode != 0:
            raise Void(f"hostile_client {name} has ended with {other.returncode}: {said!r}")
        return figures

    program = run.program("tests/integration/hostile_client", run.options.test_build)
    with Testbed(1) as bed, bed.ring(Setup(run.coronet(), realtime=False), [1]):
        for _ in run.turns():
            for name in ATTACKS:
                run.record(name, "without", partial(lone_client, run, bed, 1))
                run.record(name, "with", partial(beside, name))


BESIDE = {"without": "without", "with": "with"}
SLOWER = (Ratio("with is", "with", "without"),)

FOOTPRINT = Section("footprint", "a daemon's CPU time and memory", footprint, 30, DAEMONS,
                    (Ratio(),))
CMAP = Section("cmap", f"calls of libcmap with {KEYS:,} keys", cmap, 15, DAEMONS, (Ratio(),))
NEIGHBOURS = Section("neighbours", "a client's latency beside a slow reader, and idle handles",
                     neighbours, 30, BESIDE, SLOWER, on_request=True)
MISBEHAVING = Section("misbehaving", "the same beside each misbehaving client of the tests",
                      misbehaving, 120, BESIDE, SLOWER, on_request=True)

# SPDX-License-Identifier: BSD-3-Clause
"""Requests from a host outside the ring, beside a replica's own writes and beside etcd."""

import contextlib
import os
import resource
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from functools import partial

import systems
from console import Console
from machine import peak_mb
from paths import ROOT
from results import Figures
from section import BASELINE, CORONET, P50, P99, Columns, Ratio, Run, Section, Void
from sections.replicas import ELECTION_S, MANY, ONE, PAUSE, RATE, SMALL, installed
from systems import CLIENT, HOSTS, Service, System

OWN, QUERY, KILLED = "own", "a query", "the serving replica, or etcd's leader, is killed"
WINDOWS = {ONE: 1, MANY: 1024}
# A disk's speed drifts within seconds, so two variants alternate so often within a turn.
PAIRS = 4


def sample(run: Run, system: System, host: int, window: int, seconds: float = 0.4) -> Figures:
    """The warm-up is long enough for the writer's replica to become the sequencer."""
    report = system.measure_at([host], SMALL, window, max(run.seconds(seconds), 0.3))
    return ({RATE: report["per_second"]} if window > 1 else
            {P50: report["p50_us"], P99: report["p99_us"]})


def medians(samples: list[Figures]) -> Figures:
    return {unit: statistics.median(each[unit] for each in samples) for unit in samples[0]}


def pairs(run: Run) -> range:
    return range(1 if run.options.quick else PAIRS)


def pause(system: System, victim: int, seconds: float) -> Figures:
    system.load(CLIENT, SMALL, 1)
    time.sleep(0.3)
    system.running[CLIENT].report()
    system.kill(victim)
    time.sleep(seconds)
    return {PAUSE: system.running[CLIENT].report()["pause_us"] / 1e3}


def coronet_turn(run: Run, system: Service) -> None:
    system.connect(queries=1)
    run.record(QUERY, CORONET, partial(sample, run, system, CLIENT, 1))
    system.connect()
    for case, window in WINDOWS.items():
        if run.wants(case, CORONET):
            both = [(sample(run, system, 1, window), sample(run, system, CLIENT, window))
                    for _ in pairs(run)]
            run.sheet.add(case, OWN, medians([own for own, _ in both]))
            run.sheet.add(case, CORONET, medians([client for _, client in both]))
    run.record(KILLED, CORONET, partial(pause, system, 1, 0.5))


def baseline_turn(run: Run, system: Service) -> None:
    """As for Coronet, own writes come between the samples, since they move the sequencer."""
    system.connect()
    for case, window in WINDOWS.items():
        both = [(sample(run, system, 1, window), sample(run, system, CLIENT, window))
                for _ in pairs(run)]
        run.sheet.add(case, BASELINE, medians([client for _, client in both]))


def etcd_turn(run: Run, system: systems.EtcdService, with_kill: bool) -> None:
    """Through the kill the client stays with a follower, so it need not even reconnect. TLS costs
    etcd most of its rate, but nothing that a lone request would show."""
    leader = system.leader()
    for case, window in WINDOWS.items():
        for name, tls in [("etcd-cleartext", False)] * (case == MANY) + [("etcd", True)]:
            system.connect(leader, tls, patient=1)
            run.record(case, name, partial(sample, run, system, CLIENT, window, 0.4 * PAIRS))
    if with_kill:
        system.connect(max(set(HOSTS) - {leader}), True)
        run.record(KILLED, "etcd", partial(pause, system, leader, ELECTION_S))


def requests(run: Run) -> None:
    build, folder = run.options.build, run.options.dir
    has_etcd = "etcd" in installed(run) and "etcd" in (run.options.only or ["etcd"])
    for number, turn in enumerate(run.headline_turns([ONE], (CORONET, "etcd"), 3)):
        with run.attempt(WINDOWS, CORONET), Service(build, folder) as ours:
            coronet_turn(turn, ours)
        if run.options.baseline:
            with run.attempt(WINDOWS, BASELINE), Service(run.options.baseline, folder) as old:
                baseline_turn(run, old)
        if has_etcd:
            with run.attempt(WINDOWS, "etcd"), systems.EtcdService(build, folder) as theirs:
                etcd_turn(turn, theirs, number == 0)


def beside(run: Run, system: Service, pid: int) -> Figures:
    """A request's time in a group with the process `pid` as a client, and in a second group on the
    same hosts without it, for which the process is stopped."""
    system.start_group("alone", Service.PORT + 1)
    times: dict[int, list[float]] = {signal.SIGSTOP: [], signal.SIGCONT: []}
    for _ in pairs(run):
        for signum, port in ((signal.SIGSTOP, Service.PORT + 1), (signal.SIGCONT, Service.PORT)):
            os.kill(pid, signum)
            system.connect(port)
            times[signum].append(sample(run, system, CLIENT, 1)[P50])
    without, loaded = (statistics.median(each) for each in times.values())
    return {"p50 without [us]": without, "with [us]": loaded}


def idle_sessions(run: Run, count: int) -> Figures:
    with Service(run.options.build, run.options.dir) as system:
        before, began = peak_mb(system.pid(1)), time.monotonic()
        idle = system.client(sessions=count)
        idle.report()
        figures = {"to connect one by one [s]": time.monotonic() - began,
                   "the replica's memory for them [MB]": peak_mb(system.pid(1)) - before}
        figures = beside(run, system, idle.process.pid) | figures
        idle.report()  # fails if a session has ended
        return figures


def far_mirror(run: Run) -> Figures:
    """Another site has a disk of its own, so the mirror's directory is in memory here."""
    folder = "/dev/shm/mirror"  # each host has its own
    with Service(run.options.build, run.options.dir) as system:
        system.cluster.popen(CLIENT, [sys.executable, str(ROOT / "perf/durable/far_link.py"),
                                      system.cluster.nodes[1].addr, str(Service.PORT)])
        mirror = system.cluster.popen(CLIENT, [
            system.tool, "replica", "mirror", f"127.0.0.1:{Service.PORT}", folder,
            "--key", system.key], text=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        Console("the mirror", mirror).next_line("its start")
        figures = beside(run, system, mirror.pid)
        files = system.cluster.run(CLIENT, ["ls", folder]).stdout
        if mirror.poll() is not None or "segment-" not in files:
            raise Void("the mirror has not followed the log")
        return figures


@contextlib.contextmanager
def all_descriptors() -> Iterator[None]:
    """Processes that start meanwhile may open as many files as the hard limit allows."""
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)


def bystanders(run: Run) -> None:
    with all_descriptors():
        for turn in run.turns(3):
            run.record("a mirror 40 ms away", CORONET, partial(far_mirror, run))
            for count in (1000, 10000) if turn == 0 and not run.options.quick else (1000,):
                run.record(f"{count:,} idle sessions", CORONET, partial(idle_sessions, run, count))


REQUESTS = Section(
    "service", "requests from another host over TLS, beside etcd", requests, 170,
    {"etcd": "etcd", "etcd-cleartext": "etcd without TLS", OWN: "a replica's own write",
     BASELINE: "baseline", CORONET: "Coronet"},
    (Ratio("against etcd", other="etcd"), Ratio("against the own write", other=OWN),
     Ratio("against the baseline", other=BASELINE)), controls=(OWN,), noise_ms=0)
BYSTANDERS = Section("bystanders", "a request's time beside idle sessions, and beside a mirror",
                     bystanders, 130, {CORONET: "Coronet"}, columns=Columns.FIGURES,
                     on_request=True)

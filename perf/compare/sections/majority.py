# SPDX-License-Identifier: BSD-3-Clause
"""What a slow, silent or returning minority costs durable writes, beside libraft and etcd."""

import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import contextmanager, suppress
from functools import partial

import systems
from results import SATURATED, Figures
from section import BASELINE, CORONET, Run, Section, Void
from sections.replicas import LARGE, SMALL, Fault, installed
from systems import HOSTS, System

OUTSIDER = 4
DELAY = "delay [ms]"
OUTSIDE, FAR_LEARNER = "the fourth node receives", "a replica without a vote is 40 ms away"
# The status page names a new sequencer within this time [s].
STATUS_S = 1.2
# Longer than a ring of four takes to go on without a silent node [s].
CUT_OFF_S = 5
# A system that has not recovered by then counts as saturated [s].
LIMIT_S = 15
# It blocks on its send buffer, which thus keeps a queue of about 40 ms at 20 Mbit/s.
FLOOD = """import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 107000)
while True:
    s.sendto(bytes(1400), (sys.argv[1], 9))
"""


def freeze(system: System, host: int) -> None:
    pids = system.cluster.processes_of(host)
    for signum, seconds in ((signal.SIGSTOP, 0.5), (signal.SIGCONT, 0.3)):
        for pid in pids:
            os.kill(pid, signum)
        time.sleep(seconds)


def lose(_: System, host: int) -> None:
    """In both directions, and of every protocol."""
    rules = "".join(f"{port} cnv{host} numgen random mod 10 == 0 drop; "
                    for port in ("iifname", "oifname"))
    subprocess.run(["nft", "table bridge lossy { chain forward { "
                    f"type filter hook forward priority 0; {rules} }}; }}"], check=True)
    time.sleep(1)
    subprocess.run(["nft", "delete table bridge lossy"], check=True)


def cut_off(system: System, host: int) -> None:
    system.cluster.silence(host, 0)
    time.sleep(CUT_OFF_S)


def limit_link(system: System, host: int) -> None:
    """20 Mbit/s in both directions."""
    limit = "root tbf rate 20mbit burst 20kb latency 200ms".split()
    system.cluster.run(host, ["tc", "qdisc", "add", "dev", "eth0", *limit])
    subprocess.run(["tc", "qdisc", "add", "dev", f"cnv{host}", *limit], check=True)


def longest_ms(system: System, host: int) -> float:
    """The longest write since the last report, or the longest time without a commit."""
    report = system.running[host].report()
    return max(report["max_us"], report["pause_us"]) / 1e3


def calm_ms(system: System, host: int) -> float:
    """The same during one second without a fault."""
    system.running[host].report()
    time.sleep(1)
    return longest_ms(system, host)


def sole_writer(system: System) -> tuple[int, int]:
    """Starts one write at a time on the leader's host. Returns that host, and a follower's."""
    writer = system.leader()
    system.load(writer, SMALL, 1)
    time.sleep(STATUS_S if isinstance(system, systems.FourNodes) else 0.2)
    return writer, max(set(HOSTS) - {writer})


def minority_faults(run: Run, name: str, system: System, faults: dict[str, Fault],
                    victim: int | None) -> None:
    """The faults strike one host in turn: the victim, or else a follower's."""
    writer, follower = sole_writer(system)
    calm = calm_ms(system, writer)
    for case, fault in faults.items():
        fault(system, victim or follower)
        run.sheet.add(case, name, {DELAY: max(longest_ms(system, writer) - calm, 0)})


def leader_hangs(system: System) -> Figures:
    """Two hosts write, since a sole writer becomes the sequencer; with libraft, whoever leads."""
    writers = HOSTS if isinstance(system, systems.Raft) else HOSTS[:2]
    for host in writers:
        system.load(host, SMALL, 1)
    time.sleep(0.2)
    for host in writers:
        system.running[host].report()
    time.sleep(1)
    calm = {host: longest_ms(system, host) for host in writers}
    victim = system.leader()
    witness, third = sorted(set(HOSTS) - {victim})
    system.running[witness].report()
    os.kill(system.pid(victim), signal.SIGSTOP)
    # A report restarts the witness's clock, so the third host shows when writes go on.
    time.sleep(0.3)
    system.load(third, SMALL, 1)
    for _ in range(LIMIT_S * 10):
        time.sleep(0.1)
        report = system.running[third].report()
        if report["writes"] or report["pause_us"] < 50_000:
            time.sleep(0.3)
            return {DELAY: max(longest_ms(system, witness) - calm[witness], 0)}
    return {DELAY: SATURATED}


def writes_in(system: System, host: int, window: int, seconds: float) -> dict[str, int]:
    """The figures of a host's writes, after a warm-up."""
    for pause in (seconds / 4, seconds):
        system.load(host, SMALL, window)
        time.sleep(pause)
    report = system.running[host].report()
    if not report["writes"]:
        raise Void("no write was acknowledged")
    return report


def received(system: System, host: int) -> int:
    counters = system.cluster.run(host, ["cat", "/proc/net/dev"]).stdout
    return int(counters.partition("eth0:")[2].split()[0])


def bytes_outside(system: System) -> Figures:
    """All that the node receives counts, the ring's tokens and heartbeats too."""
    writer, _ = sole_writer(system)
    before = received(system, OUTSIDER)
    system.load(writer, SMALL, 1024)
    time.sleep(1)
    writes = system.load(writer, SMALL, 0)["writes"]
    got = received(system, OUTSIDER) - before
    return {"for each write [B]": got / writes if writes else SATURATED}


@contextmanager
def returning(system: System, host: int) -> Iterator["Future[float]"]:
    """Starts a replica. Yields how long it takes until a write of its own is applied there [s]."""
    def catch_up() -> float:
        system.load(host, SMALL, 1)
        while not console.report()["writes"]:
            time.sleep(0.05)
        return time.monotonic() - began

    began = time.monotonic()
    console = system.running[host] = system.spawn(host)
    with ThreadPoolExecutor() as pool:
        try:
            yield pool.submit(catch_up)
        finally:
            system.kill(host)


def seconds_of(caught_up: "Future[float]") -> float:
    return caught_up.result() if wait([caught_up], LIMIT_S).done else SATURATED


def directory_mb(system: System, host: int) -> float:
    total = 0
    for entry in os.scandir(system.directory(host)):
        with suppress(FileNotFoundError):
            total += entry.stat().st_size
    return total / 1e6


def returns_to_full_links(system: System) -> Figures:
    system.cluster.rate("100mbit")
    for host in (1, 2):
        system.load(host, LARGE, 8)
    time.sleep(0.5)
    system.kill(3)
    time.sleep(3)
    with returning(system, 3) as caught_up:
        return {"catches up [s]": seconds_of(caught_up),
                "a donor's directory [MB]": max(directory_mb(system, host) for host in (1, 2))}


def fetches_log(system: System) -> Figures:
    """The other group does not sync, so that its latency is the network's."""
    other = [system.spawn(host, group="other", dir=system.directory(host, "other"), no_sync=1)
             for host in HOSTS]
    written = 0
    while written < 60e6:
        written += system.load(1, LARGE, 4)["writes"] * LARGE
    system.load(1, LARGE, 0)
    system.kill(3)
    shutil.rmtree(system.directory(3))
    system.cluster.rate("100mbit")
    other[0].ask(f"load {SMALL} 1")
    time.sleep(STATUS_S)
    before = other[0].report()["p50_us"]
    with returning(system, 3) as caught_up:
        # The many fast writes around the transfer would hide it, so only its middle is sampled.
        under_way, until = received(system, 3) + 5e6, time.monotonic() + LIMIT_S
        while received(system, 3) < under_way and time.monotonic() < until:
            time.sleep(0.2)
        other[0].report()
        time.sleep(2)
        during = other[0].report()
        return {"catches up [s]": seconds_of(caught_up),
                "another group's p50 before [ms]": before / 1e3,
                "during [ms]": during["p50_us"] / 1e3 or SATURATED,
                "p99 [ms]": during["p99_us"] / 1e3 or SATURATED}


def far_learner(system: System) -> Figures:
    system.spawn(OUTSIDER)
    writer, _ = sole_writer(system)
    before = writes_in(system, writer, 1, 0.5)["p50_us"]
    limit_link(system, OUTSIDER)
    system.cluster.popen(OUTSIDER, [sys.executable, "-c", FLOOD, system.cluster.nodes[1].addr])
    return {"p50 before [ms]": before / 1e3,
            "during [ms]": writes_in(system, writer, 1, 1)["p50_us"] / 1e3}


Trial = Callable[[System], Figures]
# A host that is cut off stays away, so that comes last.
MINORITY: dict[str, Fault] = {"freezes for 500 ms": freeze, "loses 10 %": lose,
                              "is cut off": cut_off}
# The section replica-faults kills the leader.
LEADER: dict[str, Trial] = {"the leader's process hangs": leader_hangs}
ONCE_OURS: dict[str, Trial] = {
    OUTSIDE: bytes_outside,
    "a replica was away for 3 s; two writers fill the links": returns_to_full_links,
    "an empty replica fetches 60 MB": fetches_log,
    FAR_LEARNER: far_learner}


def one_turn(run: Run, name: str, kind: type[System], whole: bool) -> None:
    """Unless it is whole, a turn has only the delays at a follower and at the leader."""
    def measure(trial: Trial) -> Figures:
        with fresh() as system:
            return trial(system)

    build = run.options.baseline if name == BASELINE else None
    fresh = partial(kind, build or run.options.build, run.options.dir)
    ours = whole and OUTSIDER in kind.nodes
    trials = LEADER | (ONCE_OURS if ours else {})
    for who, victim in (("a follower", None), ("the fourth node", OUTSIDER)):
        faults = {case: fault for what, fault in MINORITY.items()
                  if run.wants(case := f"{who} {what}", name)}
        if faults and (victim is None or ours):
            with run.attempt(faults, name), fresh() as system:
                minority_faults(run, name, system, faults, victim)
    for case, trial in trials.items():
        run.record(case, name, partial(measure, trial))


def majority(run: Run) -> None:
    peers = {name: kind for name, kind in installed(run).items() if name in ("etcd", "libraft")}
    for turn in run.turns(3):
        whole = turn == 0 or bool(run.options.runs)
        for name in (CORONET, BASELINE) if run.options.baseline and whole else (CORONET,):
            one_turn(run, name, systems.FourNodes, whole)
        for name, kind in peers.items() if whole else ():
            one_turn(run, name, kind, whole)


MAJORITY = Section("majority", "durable writes beside a slow, silent or returning minority",
                   majority, 180,
                   {"etcd": "etcd", "libraft": "libraft", BASELINE: "baseline", CORONET: "Coronet"},
                   controls=(OUTSIDE, FAR_LEARNER), noise_ms=0, on_request=True)

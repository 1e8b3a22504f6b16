# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas beside libraft, etcd and the bare disk: writes, faults, and starts."""

import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from functools import partial

import isolate
import netns
import systems
from checks import NotRun
from machine import peak_mb
from results import Figures
from section import BASELINE, CORONET, HEADLINE_S, NO_FAULT, P50, P99, Columns, Ratio, Run, Section
from systems import HOSTS, System

SMALL, LARGE, BLOCK, MIB = 128, 65536, 4096, 1 << 20
# 1,024 entries of SMALL bytes, as the log has them [bytes].
MANY_BATCH = 50 * BLOCK
LIMIT = "limit"
ONE, MANY, BULK = "one in flight", "1,024 in flight", "writes of 64 KiB"
UNSYNCED = "one in flight, without a sync"
SAMPLE_S = {ONE: HEADLINE_S, UNSYNCED: 0.4}
RATE, BANDWIDTH, PAUSE = "[1/s]", "[MB/s]", "[ms]"
KILLED = "a replica, or the leader, is killed"
DAEMON_KILLED, SNAPSHOT = "a replica's daemon is killed", "all write a snapshot of 100 MB"
HANGS, RETURNS = "a replica hangs for a minute", "it returns, and catches up"
# The log before the first snapshot, which a start does not read [bytes].
FIRST_SNAPSHOT = 64 * MIB
# The pause after a leader's death is over within this time [s].
ELECTION_S = 4


def installed(run: Run) -> dict[str, type[System]]:
    """The contenders that can run here."""
    run.program(f"perf/{systems.Coronet.program}")
    found: dict[str, type[System]] = {CORONET: systems.Coronet, "embedded": systems.Embedded,
                                      "default": systems.Default, "disk": systems.Disk,
                                      LIMIT: systems.Floor}
    if os.path.exists(os.path.join(run.options.build, "perf", systems.Raft.program)):
        found["libraft"] = systems.Raft
    else:
        run.note("libraft was not installed.")
    if shutil.which("etcd"):
        found["etcd"] = systems.Etcd
    else:
        run.note("etcd was not installed.")
    return found


def write_figures(system: System, case: str, seconds: float) -> Figures:
    """The limit appends what a log would at best: a block, all 1,024 entries at once, or 1 MiB."""
    bare = isinstance(system, systems.Floor)
    if case == MANY and bare:
        return {RATE: system.measure(MANY_BATCH, 1, seconds)["per_second"] * 1024}
    if case == MANY:
        return {RATE: system.measure(SMALL, 1024, seconds)["per_second"]}
    if case == BULK:
        size, window = (MIB, 1) if bare else (LARGE, 64)
        return {BANDWIDTH: system.measure(size, window, seconds)["per_second"] * size / 1e6}
    report = system.measure(BLOCK if bare else SMALL, 1, seconds)
    return {P50: report["p50_us"], P99: report["p99_us"]}


# A system, the folder of its logs, its options, and its cases.
Start = tuple[str, str, dict[str, object], list[str]]


def take_turns(turns: list[Run], kinds: dict[str, type[System]], starts: list[Start]) -> None:
    builds = turns[0].builds()
    kinds = kinds | dict.fromkeys(builds, systems.Coronet)
    for run in turns:
        for name, folder, options, cases in starts:
            todo = [case for case in cases if run.wants(case, name)]
            if name in kinds and todo:
                build = builds.get(name, run.options.build)
                with run.attempt(todo, name), kinds[name](build, folder, **options) as system:
                    if UNSYNCED not in todo and not run.options.quick:
                        system.settle()
                    for case in todo:
                        seconds = max(run.seconds(SAMPLE_S.get(case, 0.8)), 0.3)
                        run.record(case, name, partial(write_figures, system, case, seconds))


def writes(run: Run) -> None:
    disk, cases = run.options.dir, [ONE, MANY, BULK]
    take_turns(run.headline_turns([ONE], (CORONET, "libraft"), 3), installed(run), [
        (LIMIT, disk, {}, cases),
        (CORONET, disk, {}, cases),
        (BASELINE, disk, {}, cases),
        ("libraft", disk, {}, cases),
        ("embedded", disk, {}, cases),
        ("default", disk, {}, [ONE]),
        ("etcd", disk, {"patient": 1}, cases)])


def mount_tmpfs() -> str:
    """Returns a folder for logs in memory, which ends with the section's namespaces."""
    tmpfs = os.path.join(isolate.directory(), "tmpfs")
    os.mkdir(tmpfs)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", tmpfs], check=True)
    return tmpfs


def variants(run: Run) -> None:
    disk, tmpfs = run.options.dir, mount_tmpfs()
    kinds = installed(run)
    try:
        netns.CoronetXdp.of_build(run.options.build)
        kinds |= {"xdp": systems.OnXdp, "xdp-embedded": systems.EmbeddedOnXdp}
    except NotRun as reason:
        run.note(f"AF_XDP was left out: {reason}.")
    take_turns([run for _ in run.turns(3)], kinds, [
        (CORONET, disk, {}, [ONE, MANY]),
        ("xdp", disk, {}, [ONE, MANY]),
        ("embedded", disk, {}, [ONE, MANY]),
        ("xdp-embedded", disk, {}, [ONE, MANY]),
        (CORONET, disk, {"no_sync": 1}, [UNSYNCED]),
        (BASELINE, disk, {"no_sync": 1}, [UNSYNCED]),
        ("embedded", disk, {"no_sync": 1}, [UNSYNCED]),
        ("libraft", tmpfs, {}, [UNSYNCED])])


Fault = Callable[[System, int], None]


def kill_replica(system: System, host: int) -> None:
    system.kill(host)


def kill_daemon(system: System, host: int) -> None:
    system.cluster.kill(host)


def hang(seconds: float, system: System, host: int) -> None:
    system.running[host].process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)


def resume(system: System, host: int) -> None:
    system.running[host].process.send_signal(signal.SIGCONT)
    system.load(host, SMALL, 1)
    while not system.running[host].report()["writes"]:
        time.sleep(0.05)


def snapshot(system: System, host: int) -> None:
    system.load(host, LARGE, 1)
    while not system.running[host].report()["snapshots"]:
        time.sleep(0.05)
    system.load(host, LARGE, 0)


def trial(run: Run, name: str, kind: type[System], faults: dict[str, Fault]) -> None:
    """Records the longest time without a commit through each of the faults, which strike the
    leader's host in turn. Another host writes, one at a time; if only leaders can, whoever leads.
    """
    state = 10 ** 8 if SNAPSHOT in faults else 8
    with run.attempt(faults, name), kind(run.options.build, run.options.dir, state=state) as system:
        victim = system.leader()
        witness = next(host for host in HOSTS if host != victim)
        for host in HOSTS if kind in (systems.Raft, systems.Disk) else (witness,):
            system.load(host, BLOCK if kind is systems.Disk else SMALL, 1)
        time.sleep(0.5)
        system.running[witness].report()
        for case, fault in faults.items():
            fault(system, victim)
            time.sleep(ELECTION_S if kind in (systems.Raft, systems.Etcd) else 1)
            run.sheet.add(case, name, {PAUSE: system.running[witness].report()["pause_us"] / 1e3})


def pauses(run: Run) -> None:
    # Each has its systems, its usual number of turns, and its faults.
    trials: list[tuple[tuple[str, ...], int, dict[str, Fault]]] = [
        (("disk", CORONET), 3, {NO_FAULT: lambda system, host: None}),
        (("etcd", "libraft"), 1, {KILLED: kill_replica}),
        ((CORONET,), 3, {KILLED: kill_replica}),
        ((CORONET,), 3, {DAEMON_KILLED: kill_daemon}),
        ((CORONET,), 1, {HANGS: partial(hang, 1 if run.options.quick else 60), RETURNS: resume}),
        ((CORONET,), 3, {SNAPSHOT: snapshot})]
    kinds = installed(run)
    for names, turns, faults in trials:
        for _ in run.turns(turns):
            for name in names:
                if name in kinds and any(run.wants(case, name) for case in faults):
                    trial(run, name, kinds[name], faults)


def evict(folder: str) -> float:
    """Drops a directory's files from the page cache. Returns their size [MB]."""
    total = 0
    for entry in os.scandir(folder):
        with open(entry.path, "rb") as f:
            os.fsync(f.fileno())
            os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        total += entry.stat().st_size
    return total / 1e6


def restart(run: Run, megabytes: int) -> Figures:
    """A start from a snapshot with half as much log behind it."""
    def peak() -> float:
        return max(peak_mb(console.process.pid) for console in system.running.values())

    with systems.Coronet(run.options.build, run.options.dir, state=megabytes * 10 ** 6) as system:
        system.load(1, LARGE, 1)
        waiting, written = set(HOSTS), 0
        while waiting or written * LARGE < FIRST_SNAPSHOT + megabytes * 10 ** 6 / 2:
            time.sleep(0.02)
            reports = {host: system.running[host].report() for host in HOSTS}
            waiting -= {host for host in HOSTS if reports[host]["snapshots"]}
            written += reports[1]["writes"]
        system.load(1, LARGE, 0)
        time.sleep(1)  # for the snapshots' last syncs
        writing = peak()
        for host in HOSTS:
            system.kill(host)
        stored = max(evict(system.directory(host)) for host in HOSTS)
        began = time.monotonic()
        system.start()
        return {"directory [MB]": stored, "start of all three [s]": time.monotonic() - began,
                "peak memory, writing [MB]": writing, "peak memory, starting [MB]": peak()}


def restarts(run: Run) -> None:
    for _ in run.turns(1):
        for megabytes in (100,) if run.options.quick else (100, 1000):
            run.record(f"a snapshot of {megabytes} MB", CORONET, partial(restart, run, megabytes))


AGAINST_LIBRAFT = (Ratio("Coronet against libraft", other="libraft"),
                   Ratio("the same, embedded", "embedded", "libraft"))
WRITES = Section(
    "durable", "acknowledged writes beside libraft, etcd and the disk's limit", writes, 250,
    {LIMIT: "the limit", "etcd": "etcd", "libraft": "libraft", CORONET: "Coronet",
     "embedded": "Coronet, embedded", "default": "Coronet, `coronet init`", BASELINE: "baseline"},
    (*AGAINST_LIBRAFT, Ratio("Coronet against the limit", other=LIMIT),
     Ratio("against the baseline", other=BASELINE)))
VARIANTS = Section(
    "durable-variants", "acknowledged writes on AF_XDP, and without a sync", variants, 160,
    {"libraft": "libraft", CORONET: "Coronet", "embedded": "Coronet, embedded", "xdp": "AF_XDP",
     "xdp-embedded": "AF_XDP, embedded", BASELINE: "baseline"},
    (*AGAINST_LIBRAFT, Ratio("AF_XDP against sockets", "xdp", CORONET),
     Ratio("AF_XDP against sockets, embedded", "xdp-embedded", "embedded"),
     Ratio("against the baseline", other=BASELINE)))
PAUSES = Section(
    "replica-faults", "the longest time without a commit, through a fault", pauses, 130,
    {"disk": "the disk", "etcd": "etcd", "libraft": "libraft", CORONET: "Coronet"},
    controls=(NO_FAULT, "disk"), noise_ms=0)
RESTARTS = Section("replica-start", "start time and memory with a large state and log", restarts,
                   90, {CORONET: "Coronet"}, columns=Columns.FIGURES)

# SPDX-License-Identifier: BSD-3-Clause
"""How long durable writes pause when their leader stops as planned, or falls silent."""

import signal
import time
from dataclasses import dataclass
from functools import partial

import systems
from results import SATURATED, Figures
from section import BASELINE, CORONET, NO_FAULT, Run, Section
from sections.replicas import PAUSE, SMALL, Fault, installed
from systems import HOSTS, System

EMBEDDED, PROFILE, ETCD = "embedded", "profile", "etcd"
SILENT = "its host falls silent"


def stop_program(system: System, host: int) -> None:
    """Coronet's program calls coronet_leave(), and closes its node if it has one."""
    if isinstance(system, systems.Etcd):
        system.servers[host].send_signal(signal.SIGTERM)
    else:
        stdin = system.running[host].process.stdin
        assert stdin is not None
        stdin.close()


def stop_daemon(system: System, host: int) -> None:
    system.cluster.stop(host)


def silence(system: System, host: int) -> None:
    system.cluster.silence(host, 0)


@dataclass(frozen=True)
class Case:
    fault: Fault
    seconds: float  # within which all systems go on
    systems: tuple[str, ...]
    no_sync: bool = False


CASES = {
    NO_FAULT: Case(lambda system, host: None, 0.3, (ETCD, CORONET)),
    "its program stops": Case(stop_program, 0.3, (ETCD, BASELINE, CORONET, EMBEDDED)),
    "its program stops, without a sync": Case(stop_program, 0.3, (BASELINE, CORONET), True),
    "the sequencer's daemon stops": Case(stop_daemon, 0.3, (BASELINE, CORONET)),
    SILENT: Case(silence, 4, (ETCD, CORONET, PROFILE))}


def pause(system: System, case: Case) -> Figures:
    """A sole writer becomes the sequencer, and stays that while it writes."""
    victim = system.leader()
    witness = max(set(HOSTS) - {victim})
    for host in victim, witness:
        system.load(host, SMALL, 1)
        time.sleep(0.5)
    system.running[witness].report()
    case.fault(system, victim)
    time.sleep(case.seconds)
    longest = system.running[witness].report()["pause_us"] / 1e3
    time.sleep(0.2)
    return {PAUSE: longest if system.running[witness].report()["writes"] else SATURATED}


def leader(run: Run) -> None:
    def measure(name: str, case: Case) -> Figures:
        options = {"no_sync": 1} if case.no_sync else {}
        with kinds[name](builds.get(name, run.options.build), run.options.dir, **options) as system:
            return pause(system, case)

    builds = run.builds()
    kinds = installed(run) | {PROFILE: systems.LatencyProfile}
    kinds |= dict.fromkeys(builds, systems.Coronet)
    for _ in run.turns(3):
        for title, case in CASES.items():
            for name in case.systems:
                if name in kinds:
                    run.record(title, name, partial(measure, name, case))


LEADER = Section("leader", "the pause when the leader stops as planned, or falls silent", leader,
                 100, {ETCD: "etcd", BASELINE: "baseline", CORONET: "Coronet, short patience",
                       EMBEDDED: "the same, embedded", PROFILE: "Coronet, latency profile"},
                 controls=(NO_FAULT,), noise_ms=0)

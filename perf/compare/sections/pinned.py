# SPDX-License-Identifier: BSD-3-Clause
"""A daemon that spins on one CPU in a ring of one, and a client on another that waits for the
delivery of its own 64 B."""

import os
from dataclasses import dataclass
from functools import partial

import netns
from results import Figures
from section import BASELINE, CORONET, DAEMONS, Ratio, Run, Section
from sections.bypass import two_cpus
from sections.clients import allow_many_handles
from testbed import Setup, Testbed

APIS = {"libcoronet": "native", "libcpg": "cpg"}
FIGURES = ("the call [us]", "the round trip [us]", "30 loads [us]")
SAMPLE_S = 0.3
BUSY_US = 3  # about what a sample takes without a pause


@dataclass(frozen=True)
class Load:
    pause_us: int = 0
    listeners: int = 0
    senders: int = 0


LOADS = {"a busy client": Load(),
         "a busy client beside 30 quiet senders": Load(senders=30),
         "a busy client beside 500 idle handles": Load(listeners=500),
         "after 3 ms of quiet": Load(3000),
         "after 3 ms, beside 30 idle handles": Load(3000, 30),
         "after 3 ms, beside 500 idle handles": Load(3000, 500)}


def pinned(run: Run) -> None:
    def measure(build: str, api: str, load: Load) -> Figures:
        samples = min(int(run.seconds(SAMPLE_S) * 1e6 / (load.pause_us + BUSY_US)) + 1, 10**6)
        argv = ["taskset", "--cpu-list", client_cpu, program, api, samples, load.pause_us,
                load.listeners, load.senders]
        totem = {"idle": "spin", "poll_core": daemon_cpu}
        with bed.ring(Setup(netns.Coronet.of_build(build), totem=totem, realtime=False), [1]):
            medians = bed.cluster.run(1, list(map(str, argv))).stdout.split()
        return {figure: int(ns) / 1e3 for figure, ns in zip(FIGURES, medians)}

    two_cpus()
    allow_many_handles()
    client_cpu, daemon_cpu = sorted(os.sched_getaffinity(0))[:2]
    program = run.program("perf/quiet-client")
    with Testbed(1) as bed:
        for _ in run.turns():
            for library, api in APIS.items():
                for title, load in LOADS.items():
                    for system, build in run.builds().items():
                        run.record(f"{library}, {title}", system,
                                   partial(measure, build, api, load))


SECTION = Section("pinned", "a client of a spinning daemon, busy and after a pause", pinned, 90,
                  {system: DAEMONS[system] for system in (BASELINE, CORONET)},
                  (Ratio("Coronet is", CORONET, BASELINE),))

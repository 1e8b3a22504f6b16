# SPDX-License-Identifier: BSD-3-Clause
"""Runs the experiments of faults.py and its like. Short times are measured one at a time. Clusters
that mostly wait for timeouts then run side by side, each in a process of its own."""

import multiprocessing
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from itertools import product
from multiprocessing.connection import wait

import isolate
from faults import Subject
from results import Figures
from section import BASELINE, CORONET, COROSYNC, FAILURES, Run, say

BOTH = (CORONET, COROSYNC)
# Clusters that run side by side start this far apart, for each of their nodes [s].
STAGGER_S = 0.1


@dataclass(frozen=True)
class Case:
    name: str
    nodes: int
    experiment: Callable[[Subject], Figures]
    alone: tuple[str, ...] = ()  # the systems that need the machine to themselves
    turns: int = 1  # of those
    systems: tuple[str, ...] = BOTH


def with_baseline(systems: tuple[str, ...]) -> tuple[str, ...]:
    """Another build of Coronet is measured in the same way as this one."""
    return (*systems, BASELINE) if CORONET in systems else systems


class Trial:
    """A case on one system, started in a process with its own network namespace for the bridge."""

    def __init__(self, case: Case, system: str, subject: Subject) -> None:
        self.case, self.system, self.subject = case, system, subject
        self.answer, sending = multiprocessing.Pipe(duplex=False)
        self.process = multiprocessing.get_context("fork").Process(
            target=lambda: sending.send(self._measure()), daemon=True)
        self.process.start()
        sending.close()

    def _measure(self) -> Figures | str:
        if isolate.libc.unshare(isolate.CLONE_NEWNET) != 0:
            return "cannot make a network namespace"
        try:
            return self.case.experiment(self.subject)
        except FAILURES as reason:
            return str(reason)
        except KeyboardInterrupt:
            return "interrupted"

    def record(self, run: Run, titles: Mapping[str, str]) -> None:
        """Waits for the end."""
        try:
            outcome: Figures | str = self.answer.recv()
        except EOFError:
            outcome = "the trial's process has crashed"
        self.process.join()
        if isinstance(outcome, str):
            say(f"  void: {self.system}: {self.case.name}: {outcome}")
            run.sheet.add_void(self.case.name, self.system, outcome)
        else:
            run.sheet.add(self.case.name, self.system,
                          {title: outcome[key] for key, title in titles.items() if key in outcome})


def run_trials(run: Run, cases: Iterable[Case], titles: Mapping[str, str]) -> None:
    """`titles` names the experiments' figures that are recorded, by their keys."""
    def start(case: Case, system: str) -> Trial:
        build = (system == BASELINE and run.options.baseline) or run.options.build
        return Trial(case, system, Subject(kinds[system], build, system in case.alone))

    run.program("perf/steady-sender")
    kinds = run.daemons()
    cases = [replace(case, alone=with_baseline(case.alone), systems=with_baseline(case.systems))
             for case in cases]
    todo = [(case, system) for case in cases for system in case.systems
            if system in kinds and run.wants(case.name, system)]
    for case, system in todo:
        run.sheet.add(case.name, system, {})  # the table has the order of the cases
    for case in cases:
        for _, system in product(run.turns(case.turns), case.alone):
            if (case, system) in todo:
                start(case, system).record(run, titles)
    running = []
    # The largest rings have the longest timeouts, so they start first.
    for case, system in sorted(todo, key=lambda trial: -trial[0].nodes):
        if system not in case.alone:
            running.append(start(case, system))
            time.sleep(STAGGER_S * case.nodes)
    while running:
        ended = wait([trial.answer for trial in running])
        for trial in [trial for trial in running if trial.answer in ended]:
            trial.record(run, titles)
            running.remove(trial)

# SPDX-License-Identifier: BSD-3-Clause
"""A ring of three daemons that one group floods: what another group's answers and durable writes
take meanwhile."""

import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

import flood_load
import netns
import systems
from cpg_load import THREE
from results import Figures
from section import BASELINE, CORONET, DAEMONS, Columns, Run, Section
from sections.replicas import SMALL
from shaping import DEEP_HOSTS, SHALLOW_PORTS, Shape, shaped
from testbed import Setup, Testbed, memberships

FIXED = "fixed"
FIXED_WINDOW = {"max_messages": 12, "window_size": 36}
SYSTEMS = {**DAEMONS, FIXED: "baseline, a small fixed window"}
LINKS = {"deep": DEEP_HOSTS, "shallow": SHALLOW_PORTS}
SENDERS = {"no flood": (), "host 1 floods": (1,), "host 3 floods": (3,), "all flood": THREE}
# Of the rows with a flood, this is Corosync's best.
HEADLINE = "deep, host 3 floods"
TIMES = {"p50": "p50 [ms]", "p99": "p99 [ms]", "max": "longest [ms]"}
DROPPED, CHANGES = "packets dropped [%]", "changes of membership"
AT_START, ANSWERED = "longest at the start [ms]", "answers [1/s]"
TURNS, SAMPLE_S = 3, 2.0


@contextmanager
def congested(run: Run, cluster: netns.Cluster, shape: Shape,
              senders: tuple[int, ...]) -> Iterator[Figures]:
    """A flood on shaped links. Afterwards the figures have its rate, and the drops."""
    with shaped(cluster, shape) as queues, \
            flood_load.flooding(cluster, run.program(flood_load.PROGRAM), senders) as figures:
        before = queues.counts()
        yield figures
        figures[DROPPED] = (queues.counts() - before).dropped_percent


def setups(run: Run, transport: str, realtime: bool = True) -> dict[str, Setup]:
    """Those of SYSTEMS that are there."""
    found = {system: Setup(kind, transport, realtime=realtime)
             for system, kind in run.daemons().items()}
    if BASELINE in found:
        found[FIXED] = replace(found[BASELINE], totem=FIXED_WINDOW)
    return found


def take_turns(run: Run, bed: Testbed, cases: Mapping[str, Callable[[], Figures]]) -> None:
    """Each case gets fresh daemons, so that none inherits a window or a backlog."""
    def on_new_ring(setup: Setup, measure: Callable[[], Figures]) -> Figures:
        with bed.ring(setup, THREE):
            before = memberships(bed.cluster)
            return {**measure(), CHANGES: memberships(bed.cluster) - before}

    for turn in run.headline_turns([HEADLINE], DAEMONS, TURNS):
        for case, measure in cases.items():
            for system, setup in setups(run, "knet").items():
                turn.record(case, system, partial(on_new_ring, setup, measure))


def answers(run: Run) -> None:
    def measure(shape: Shape, senders: tuple[int, ...]) -> Figures:
        member = partial(flood_load.member, bed.cluster, run.program(flood_load.PROGRAM))
        with member(2, "echo"), member(1, "ask") as asking:
            asking.ask("start")
            with congested(run, bed.cluster, shape, senders) as beside:
                at_start = asking.report()
                time.sleep(run.seconds(SAMPLE_S))
                report = asking.report()
        return {**{name: report[key] / 1e6 for key, name in TIMES.items()},
                AT_START: at_start["max"] / 1e6, ANSWERED: 1e9 * report["answers"] / report["ns"],
                **beside}

    with Testbed(3) as bed:
        take_turns(run, bed, {f"{link}, {who}": partial(measure, shape, senders)
                              for link, shape in LINKS.items() for who, senders in SENDERS.items()
                              if senders or shape is DEEP_HOSTS})


def writes(run: Run) -> None:
    def measure(build: str, shape: Shape, flooder: str) -> Figures:
        with systems.Coronet(build, run.options.dir) as system:
            writer, before = system.leader(), memberships(system.cluster)
            senders = {"no": (), "the own": (writer,), "another": (writer % 3 + 1,)}[flooder]
            with congested(run, system.cluster, shape, senders) as beside:
                # Behind a full queue, a shorter sample might hold no write.
                report = system.measure_at([writer], SMALL, 1, max(run.seconds(SAMPLE_S), 1))
            return {**{name: report[f"{key}_us"] / 1e3 for key, name in TIMES.items()}, **beside,
                    CHANGES: memberships(system.cluster) - before}

    run.program(f"perf/{systems.Coronet.program}")
    cases = [("deep", "no"), *((link, who) for link in LINKS for who in ("the own", "another"))]
    for _ in run.turns(TURNS):
        for link, flooder in cases:
            for name, build in run.builds().items():
                run.record(f"{link}, {flooder} host floods", name,
                           partial(measure, build, LINKS[link], flooder))


ANSWERS = Section("sharing", "a peer's answer beside a flood, on slow links", answers, 480, SYSTEMS,
                  columns=Columns.FIGURES, controls=(FIXED, TIMES["max"]))
WRITES = Section("sharing-writes", "a lone durable write beside a flood", writes, 150,
                 {name: DAEMONS[name] for name in (BASELINE, CORONET)}, columns=Columns.FIGURES)

# SPDX-License-Identifier: BSD-3-Clause
"""What a section of the benchmark is, and the run through which it records its figures."""

import enum
import os
import subprocess
import sys
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from itertools import product
from pathlib import Path

import netns
import vsrun
from console import ConsoleError
from results import Figures, Sheet

CORONET, COROSYNC, BASELINE = "coronet", "corosync", "baseline"
# The titles of the systems that many sections have.
DAEMONS = {COROSYNC: "Corosync", BASELINE: "baseline", CORONET: "Coronet"}
P50, P99 = "p50 [us]", "p99 [us]"
QUICK_S = 0.1
# For the main figures: the turns, and the length of a sample [s]. A shared host drifts for
# seconds at a time, so fewer or shorter ones do not repeat.
HEADLINE_TURNS, HEADLINE_S = 9, 2.0
NO_FAULT = "no fault"


class Void(Exception):
    """A case cannot count in this turn; the text says why."""


class Skipped(Exception):
    """The section cannot run here; the text says what is missing."""


# What a system under test, or a tool around it, can do to a turn.
FAILURES = (Void, netns.NetnsError, vsrun.Failed, ConsoleError, subprocess.SubprocessError, OSError)


@dataclass(frozen=True)
class Arrivals:
    """Messages at random times between two hosts."""

    rates: tuple[int, int]  # from each host [1/s]
    loss: float = 0  # [%]
    burst: int = 1  # messages that are due at once
    safe: bool = False


@dataclass
class Options:
    """The command line, as far as sections look at it; `compare --help` explains each."""

    build: str
    test_build: str
    baseline: str | None
    aeron: Path | None
    dir: str
    profiles: str | None
    only: list[str] | None
    rows: str
    rates: list[Arrivals] | None
    runs: int | None
    duration: float | None
    minutes: float | None
    quick: bool


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


@dataclass
class Run:
    """A section at work."""

    options: Options
    sheet: Sheet
    # If it is set, only these pairs of a case and a system are measured.
    narrowed: Collection[tuple[str, str]] | None = None

    def turns(self, usual: int = 5) -> range:
        """In each turn every system is measured once, so a drift of the machine hits all alike."""
        return range(self.options.runs or (1 if self.options.quick else usual))

    def headline_turns(self, cases: Iterable[str], systems: Iterable[str],
                       usual: int = 5) -> list["Run"]:
        """A run for each turn. Those beyond the usual ones measure only the main figures: these
        cases of these systems."""
        further = replace(self, narrowed=set(product(cases, systems)))
        return [self if turn in self.turns(usual) else further
                for turn in self.turns(HEADLINE_TURNS)]

    def seconds(self, usual: float) -> float:
        """The length of a sample."""
        return self.options.duration or (QUICK_S if self.options.quick else usual)

    def minutes(self, usual: float) -> float:
        """The length of a soak."""
        return self.options.minutes or (0.05 if self.options.quick else usual)

    def program(self, path: str, build: str | None = None) -> str:
        """A program of the build, without which the section is skipped."""
        full = os.path.join(build or self.options.build, path)
        if not os.access(full, os.X_OK):
            raise Skipped(f"the build has no {os.path.basename(path)}")
        return full

    def coronet(self) -> netns.Coronet:
        kind: netns.Coronet = netns.Coronet.of_build(self.options.build)
        return kind

    def builds(self) -> dict[str, str]:
        """The folders of Coronet's builds, by their systems."""
        baseline = {BASELINE: self.options.baseline} if self.options.baseline else {}
        return {**baseline, CORONET: self.options.build}

    def daemons(self) -> dict[str, netns.Kind]:
        """Those of DAEMONS that are there. Without Corosync, the others are measured alone."""
        kinds: dict[str, netns.Kind] = {}
        try:
            kinds[COROSYNC] = netns.Corosync()
        except netns.NetnsError:
            self.note("Corosync was not installed.")
        if self.options.baseline:
            kinds[BASELINE] = netns.Coronet.of_build(self.options.baseline)
        return {**kinds, CORONET: self.coronet()}

    def note(self, text: str) -> None:
        """A sentence for below the section's table."""
        if text not in self.sheet.notes:
            self.sheet.notes.append(text)

    def wants(self, case: str, system: str) -> bool:
        only = self.options.only
        return (self.options.rows in case and (only is None or system in only)
                and (self.narrowed is None or (case, system) in self.narrowed))

    @contextmanager
    def attempt(self, cases: Iterable[str], system: str) -> Iterator[None]:
        """A failure in this block voids these cases of the system, and the section goes on."""
        try:
            yield
        except FAILURES as reason:
            say(f"  void: {system}: {reason}")
            for case in cases:
                self.sheet.add_void(case, system, str(reason))

    def record(self, case: str, system: str, measure: Callable[[], Figures]) -> None:
        """One turn of a system through a case, unless the command line leaves it out."""
        if self.wants(case, system):
            with self.attempt([case], system):
                self.sheet.add(case, system, measure())


class Columns(enum.Enum):
    """What the columns of a section's table are."""

    SYSTEMS = enum.auto()  # a line for each case and unit
    CASES = enum.auto()  # a line for each system
    FIGURES = enum.auto()  # a line for each case, with all systems in each cell


@dataclass(frozen=True)
class Ratio:
    """A column that says how many times better or worse one system is than another."""

    title: str = "Coronet against Corosync"
    system: str = CORONET
    other: str = COROSYNC


@dataclass(frozen=True)
class Section:
    name: str
    summary: str
    measure: Callable[[Run], None]
    seconds: int  # about how long it takes on two cores
    systems: dict[str, str]  # their titles, by the names that --only takes
    ratios: tuple[Ratio, ...] = ()
    columns: Columns = Columns.SYSTEMS
    on_request: bool = False  # it runs only if --sections names it
    needs_guest: bool = False  # it boots the QEMU guest of tests/vm
    # Cases, systems and figures that are measured only to compare with, or to see that they make no
    # difference. The manual leaves them out.
    controls: tuple[str, ...] = ()
    # If it is set, pauses occur without a fault too, and may be this long; see tables.noise_ms().
    noise_ms: float | None = None

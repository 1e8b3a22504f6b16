# SPDX-License-Identifier: BSD-3-Clause
"""The samples of a run, their medians and spreads, and the file that holds them."""

import json
import math
import re
import statistics
from dataclasses import asdict, dataclass, field
from pathlib import Path

# What one turn of a system through a case gives. A name ends in its unit, as "p50 [us]" does.
Figures = dict[str, float]

# The latency of a system that does not keep up with the offered load. It sorts above every real
# sample, so a median is finite only if most turns kept up.
SATURATED = math.inf
# A figure whose turns lie further apart than this share of their median is marked.
SPREAD_MAX = 0.15
# The significant digits of a published figure: turns differ by more than that.
DIGITS = 2
RATE_UNITS = ("msg/s", "MB/s", "1/s")


def split_unit(figure: str) -> tuple[str, str]:
    """The name and the unit of a figure. Either may be empty."""
    name, _, unit = figure.partition("[")
    return name.strip(), unit.rstrip("]")


def more_is_better(figure: str) -> bool:
    return split_unit(figure)[1] in RATE_UNITS


def is_pause(figure: str) -> bool:
    """Whether the figure is a time without service after a fault."""
    return split_unit(figure) in (("", "ms"), ("longest pause", "ms"), ("delay", "ms"))


def number(value: float, digits: int = DIGITS) -> str:
    rounded = float(f"{value:.{digits}g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}"


@dataclass
class Cell:
    """One figure of one system in one case: a sample for each turn."""

    samples: list[float] = field(default_factory=list)
    void: bool = False  # a turn has failed, so the others do not count

    @property
    def median(self) -> float | None:
        """None if there is no sample, a turn is void, or the system is saturated."""
        value = statistics.median(self.samples) if self.samples and not self.void else SATURATED
        return None if value == SATURATED else value

    @property
    def middle(self) -> list[float]:
        """The samples in order. Of five or more, the highest and the lowest quarter are left out,
        since they do not move the median."""
        cut = len(self.samples) // 4 if len(self.samples) >= 5 else 0
        return sorted(self.samples)[cut:len(self.samples) - cut]

    @property
    def spread(self) -> float | None:
        """The range of the middle samples as a share of their median."""
        if len(self.samples) < 2 or not self.median:
            return None
        return (self.middle[-1] - self.middle[0]) / self.median

    @property
    def unsteady(self) -> bool:
        return (self.spread or 0) > SPREAD_MAX

    def text(self, digits: int = DIGITS) -> str:
        if self.median is not None:
            return number(self.median, digits) + "†" * self.unsteady
        return "void" if self.void else "saturated" if self.samples else ""

    def __str__(self) -> str:
        return self.text()


@dataclass
class Sheet:
    """What one section has measured."""

    machine: str = ""
    date: str = ""
    commit: str = ""
    seconds: float = 0
    # The options that have shortened or narrowed the section. Such a sheet is not published.
    draft: list[str] = field(default_factory=list)
    skipped: str = ""  # why the section could not run
    failed: str = ""  # why it has not come to its end
    stalls: dict[str, float] = field(default_factory=dict)  # of the host itself; see stalls.py
    notes: list[str] = field(default_factory=list)
    # By case, system and figure.
    samples: dict[str, dict[str, dict[str, list[float]]]] = field(default_factory=dict)
    # Why a turn has failed, by case and system.
    void: dict[str, dict[str, str]] = field(default_factory=dict)

    def add(self, case: str, system: str, figures: Figures) -> None:
        of_system = self.samples.setdefault(case, {}).setdefault(system, {})
        for figure, value in figures.items():
            of_system.setdefault(figure, []).append(value)

    def add_void(self, case: str, system: str, reason: str) -> None:
        self.add(case, system, {})
        self.void.setdefault(case, {}).setdefault(system, reason)

    def cell(self, case: str, system: str, figure: str) -> Cell:
        return Cell(self.samples.get(case, {}).get(system, {}).get(figure, []),
                    system in self.void.get(case, {}))

    def figures(self, case: str) -> list[str]:
        return list(dict.fromkeys(name for names in self.samples[case].values() for name in names))

    def has(self, system: str) -> bool:
        return any(system in systems for systems in self.samples.values())

    @property
    def sound(self) -> bool:
        return not (self.failed or self.void)

    @property
    def whole(self) -> bool:
        """Measuring the section again would add nothing."""
        return self.sound and not (self.draft or self.skipped)


# By section.
Results = dict[str, Sheet]


def save(path: Path, results: Results) -> None:
    """Writes the samples, and beside them the spreads for a reader. Infinity becomes null."""
    sheets = {name: {**asdict(sheet), "spreads": {
        f"{case}; {system}; {figure}": spread
        for case, systems in sheet.samples.items() for system, figures in systems.items()
        for figure in figures if (spread := sheet.cell(case, system, figure).spread) is not None}}
        for name, sheet in results.items()}
    short = json.loads(json.dumps(sheets), parse_float=lambda text: float(f"{float(text):.5g}"),
                       parse_constant=lambda _: None)
    text = re.sub(r"\[\n[-+\s\d.,enul]*\]", lambda m: json.dumps(json.loads(m[0])),
                  json.dumps(short, indent=1))
    new = path.with_name(path.name + ".new")
    new.write_text(text + "\n", encoding="utf-8")
    new.replace(path)


def load(path: Path) -> Results:
    """What save() has written; nothing if there is no such file. Raises ValueError for others."""
    if not path.exists():
        return {}
    try:
        results = {}
        for name, fields in json.loads(path.read_text(encoding="utf-8")).items():
            del fields["spreads"]
            sheet = results[name] = Sheet(**fields)
            for figures in (f for systems in sheet.samples.values() for f in systems.values()):
                for samples in figures.values():
                    samples[:] = [SATURATED if x is None else float(x) for x in samples]
        return results
    except (ValueError, KeyError, TypeError, AttributeError) as e:
        raise ValueError(f"{path} is not a result of compare: {e!r}") from e

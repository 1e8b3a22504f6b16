# SPDX-License-Identifier: BSD-3-Clause
"""A section's figures as a table, for the manual and for the terminal. The rules by which
noise is kept out of both are here: verdict() for ratios, and noise_ms() for pauses."""

import math
from collections.abc import Iterable
from dataclasses import replace

from results import DIGITS, SPREAD_MAX, Cell, Sheet, is_pause, more_is_better, number, split_unit
from section import BASELINE, HEADLINE_TURNS, NO_FAULT, Columns, Ratio, Section

# Its first line has the columns' titles.
Table = list[list[str]]
COLUMNS_MAX = 6
TIE, NOISE = "no clear difference", "not measurable"


def joined(parts: Iterable[object]) -> str:
    """Several values in one cell. A word that stands for all, such as "void", is given once."""
    texts = list(map(str, parts))
    if len(set(texts)) == 1 and not texts[0][:1].isdigit():
        return texts[0]
    return " / ".join(text or "-" for text in texts)


def by_unit(sheet: Sheet) -> list[tuple[str, str, list[str]]]:
    """A label, a case and its figures, for each unit of each case."""
    groups = []
    for case in sheet.samples:
        units: dict[str, list[str]] = {}
        for figure in sheet.figures(case) or [""]:
            units.setdefault(split_unit(figure)[1], []).append(figure)
        for unit, figures in units.items():
            names = " / ".join(split_unit(figure)[0] for figure in figures)
            label = ", ".join(filter(None, (case, names))) + (f" [{unit}]" if unit else "")
            groups.append((label, case, figures))
    return groups


def turn_ratios(ours: Cell, theirs: Cell, figure: str) -> Cell:
    """How many times better ours is in each turn that both have had. A drift of the machine hits
    both samples of a turn, so it cancels here, but not in a ratio of the two medians."""
    if not ours.median or not theirs.median:
        return Cell()
    above, below = (ours, theirs) if more_is_better(figure) else (theirs, ours)
    return Cell([1 if a == b else a / b if b else math.inf
                 for a, b in zip(above.samples, below.samples)])


def factor(ratio: float) -> str:
    """A ratio or its inverse, whichever is at least 1."""
    ratio = max(ratio, 1 / ratio)
    return (number(ratio) if ratio >= 9.95 else f"{ratio:.1f}") + "×"


def clear_ratio(ratios: Cell) -> float | None:
    """The median of the turns' ratios, or None if noise can explain it. It must exceed the factor
    between the middle turns' ratios, or one system must have won every turn. Equal systems do that
    through nine turns in one run of 256; fewer turns must each be won by more than SPREAD_MAX."""
    ratio, turns = ratios.median, ratios.samples
    if not ratio or factor(ratio) == factor(1):
        return None
    margin = 1 if len(turns) >= HEADLINE_TURNS else 1 + SPREAD_MAX
    wins_all = min(turns) > margin or max(turns) < 1 / margin
    repeats = len(turns) > 1 and max(ratio, 1 / ratio) * ratios.middle[0] > ratios.middle[-1]
    if len(turns) < HEADLINE_TURNS and min(turns) <= 1 <= max(turns):
        return None  # three middle turns of five agree by chance in one run of six
    return ratio if wins_all or repeats else None


def verdict(ours: Cell, theirs: Cell, figure: str, better: str = "better",
            worse: str = "worse") -> str:
    """A ratio with its direction in a word, because a bare 0.8 reads as a win or as a loss.
    Pauses have none: one of the two is a timeout, so the ratio would only restate a setting."""
    ratios = turn_ratios(ours, theirs, figure)
    if not ratios.median or is_pause(figure):
        return ""
    ratio = clear_ratio(ratios)
    return f"{factor(ratio)} {better if ratio > 1 else worse}" if ratio else TIE


def noise_ms(section: Section, sheet: Sheet) -> float | None:
    """The longest pause that needs no fault to explain it: the section's own bound, the host's
    longest stall, or the longest pause of the case NO_FAULT. None if the section has no bound."""
    if section.noise_ms is None:
        return None
    calm = [ms for system in sheet.samples.get(NO_FAULT, {})
            for figure in sheet.figures(NO_FAULT)
            if (ms := sheet.cell(NO_FAULT, system, figure).median)]
    return max(section.noise_ms, sheet.stalls.get("longest_ms", 0), *calm)


def is_noise(section: Section, sheet: Sheet, case: str, cell: Cell, figure: str) -> bool:
    noise = noise_ms(section, sheet)
    return (noise is not None and is_pause(figure) and case != NO_FAULT
            and cell.median is not None and cell.median <= noise)


def constants(section: Section, sheet: Sheet) -> dict[str, float]:
    """The figures that are the same for every system in three or more cases, and in all."""
    if section.columns is not Columns.FIGURES or len(sheet.samples) < 3:
        return {}
    found = {}
    for figure in sheet.figures(next(iter(sheet.samples))):
        values = {sheet.cell(case, system, figure).median
                  for case, systems in sheet.samples.items() for system in systems
                  if system not in section.controls}
        if len(values) == 1 and (value := values.pop()) is not None:
            found[figure] = value
    return found


def cells(section: Section, sheet: Sheet, digits: int = DIGITS,
          hidden: Iterable[str] = ()) -> Table:
    """`hidden` names cases, systems and figures that get no line or column."""
    def value(case: str, system: str, figure: str) -> str:
        cell = sheet.cell(case, system, figure)
        return NOISE if is_noise(section, sheet, case, cell, figure) else cell.text(digits)

    def compared(case: str, ratio: Ratio, figures: list[str]) -> str:
        return joined(verdict(sheet.cell(case, ratio.system, figure),
                              sheet.cell(case, ratio.other, figure), figure) for figure in figures)

    hidden = set(hidden)
    systems = {system: title for system, title in section.systems.items()
               if sheet.has(system) and system not in hidden}
    if section.columns is Columns.FIGURES:
        every = list(dict.fromkeys(name for case in sheet.samples for name in sheet.figures(case)
                                   if name not in hidden))
        return [[" / ".join(systems.values()) if len(systems) > 1 else "", *every],
                *([case, *(joined(value(case, system, figure) for system in systems)
                           if figure in (sheet.figures(case) or every) else "" for figure in every)]
                  for case in sheet.samples if case not in hidden)]
    ratios = [ratio for ratio in section.ratios
              if sheet.has(ratio.system) and sheet.has(ratio.other)]
    table = [["", *systems.values(), *(ratio.title for ratio in ratios)],
             *([label, *(joined(value(case, system, figure) for figure in figures)
                         for system in systems),
                *(compared(case, ratio, figures) for ratio in ratios)]
               for label, case, figures in by_unit(sheet) if case not in hidden)]
    return list(map(list, zip(*table))) if section.columns is Columns.CASES else table


def published(section: Section, sheet: Sheet) -> tuple[Table, list[str]]:
    """The manual's table, and the sentences that take the place of what it leaves out. The manual
    is about one build, so it has no baseline."""
    sheet = replace(sheet, samples={
        case: ours for case, systems in sheet.samples.items()
        if (ours := {name: of for name, of in systems.items() if name != BASELINE})})
    same = constants(section, sheet)
    table = cells(section, sheet, hidden=(*section.controls, *same))
    said = [f"{figure.capitalize()}: {number(value)} in each case."
            for figure, value in same.items()]
    head, *body = table
    quiet = [line for line in body if set(line[1:]) - {""} == {NOISE}]
    if any(NOISE in text for line in body for text in line):
        said.append(f"A pause of up to {number(noise_ms(section, sheet) or 0)} ms is {NOISE} here.")
    if quiet:
        cases = (split_unit(line[0])[0].removesuffix(", delay") for line in quiet)
        said.append(f"These cases caused no measurable pause: {'; '.join(cases)}.")
    return narrowed(one_unit([head, *(line for line in body if line not in quiet)])), said


def one_unit(table: Table) -> Table:
    """The table, with the unit in its corner if all of three or more lines have the same."""
    head, *body = table
    units = {split_unit(line[0])[1] for line in body}
    if head[0] or len(body) < 3 or len(units) != 1 or "" in units:
        return table
    return [[f"[{units.pop()}]", *head[1:]],
            *([split_unit(line[0])[0], *line[1:]] for line in body)]


def remarks(sheet: Sheet) -> list[str]:
    """The sentences below a table."""
    return (sheet.notes + [f"Not measured: {sheet.skipped}."] * bool(sheet.skipped)
            + [f"This section has not come to its end: {sheet.failed}."] * bool(sheet.failed))


def narrowed(table: Table) -> Table:
    """The table, turned if it has too many columns for a screen and fewer rows than that."""
    is_wide = len(table[0]) > max(COLUMNS_MAX, len(table))
    return list(map(list, zip(*table))) if is_wide else table


def markdown(table: Table) -> str:
    head, *body = ("| " + " | ".join(line) + " |" for line in table)
    return "\n".join([head, "|---|" + "--:|" * (len(table[0]) - 1), *body])


def aligned(table: Table) -> str:
    """The first column is flush left, the others are flush right."""
    widths = [max(map(len, column)) for column in zip(*table)]
    return "\n".join("  ".join([line[0].ljust(widths[0]), *map(str.rjust, line[1:], widths[1:])])
                     .rstrip() for line in table)

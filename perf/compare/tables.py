# SPDX-License-Identifier: BSD-3-Clause
"""A section's figures as a table, for the manual and for the terminal."""

from collections.abc import Iterable

from results import Cell, Sheet, more_is_better, number, split_unit
from section import Columns, Ratio, Section

# Its first line has the columns' titles.
Table = list[list[str]]
COLUMNS_MAX = 6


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


def times_better(ours: Cell, theirs: Cell, figure: str) -> float | None:
    if not ours.median or not theirs.median:
        return None
    return ours.median / theirs.median if more_is_better(figure) else theirs.median / ours.median


def factor(ratio: float) -> str:
    """A ratio or its inverse, whichever is at least 1."""
    ratio = max(ratio, 1 / ratio)
    return (number(ratio) if ratio >= 10 else f"{ratio:.{1 if ratio >= 2 else 2}f}") + "×"


def is_tie(ratio: float) -> bool:
    """Whether factor() rounds the ratio to 1."""
    return factor(ratio) == factor(1)


def verdict(ratio: float | None, better: str = "better", worse: str = "worse") -> str:
    """A ratio with its direction in a word, because a bare 0.80 reads as a win or as a loss."""
    if not ratio:
        return ""
    if is_tie(ratio):
        return "equal"
    return f"{factor(ratio)} {better if ratio > 1 else worse}"


def cells(section: Section, sheet: Sheet) -> Table:
    def values(case: str, system: str, figures: list[str]) -> str:
        return joined(sheet.cell(case, system, figure) for figure in figures)

    def compared(case: str, ratio: Ratio, figures: list[str]) -> str:
        return joined(verdict(times_better(sheet.cell(case, ratio.system, figure),
                                           sheet.cell(case, ratio.other, figure), figure))
                      for figure in figures)

    systems = {system: title for system, title in section.systems.items() if sheet.has(system)}
    if section.columns is Columns.FIGURES:
        every = list(dict.fromkeys(name for case in sheet.samples for name in sheet.figures(case)))
        return [[" / ".join(systems.values()) if len(systems) > 1 else "", *every],
                *([case, *(joined(sheet.cell(case, system, figure) for system in systems)
                           if figure in (sheet.figures(case) or every) else "" for figure in every)]
                  for case in sheet.samples)]
    ratios = [ratio for ratio in section.ratios if {ratio.system, ratio.other} <= set(systems)]
    table = [["", *systems.values(), *(ratio.title for ratio in ratios)],
             *([label, *(values(case, system, figures) for system in systems),
                *(compared(case, ratio, figures) for ratio in ratios)]
               for label, case, figures in by_unit(sheet))]
    return list(map(list, zip(*table))) if section.columns is Columns.CASES else table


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

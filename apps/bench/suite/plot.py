# SPDX-License-Identifier: BSD-3-Clause
"""Bar and line plots as SVG for the suite's page and the manual. The output is a few kilobytes of
stable text, so a new measurement gives a readable diff.

A plot follows the reader's light or dark colour scheme. It has a background of its own, so it stays
readable on a page that follows another."""

import math
from dataclasses import dataclass
from html import escape

# Each colour on a light and on a dark background. The series differ with colour blindness too.
COLOURS = {"paper": ("#ffffff", "#0d1117"), "grid": ("#e1e5ea", "#2a313a"),
           "ink": ("#1f2328", "#e6edf3"), "note": ("#59636e", "#9da7b1"),
           "blue": ("#0969da", "#4c9aff"), "orange": ("#dd7a1f", "#e8964a"),
           "purple": ("#a475d9", "#b88ae8"), "grey": ("#a3adb8", "#6b7580"),
           "green": ("#2a9d78", "#3fb68f")}
WIDTH, MARGIN = 820, 24  # [px]
TOP = 100  # below the title, the subtitle and the legend [px]
# The reader's system chooses the font. A label gets this much for each character, which is enough
# for bold DejaVu Sans, the widest of the usual ones [px].
CHARACTER = 8


@dataclass(frozen=True)
class Series:
    """What the legend says about some bars or a line."""

    title: str
    colour: str  # a key of COLOURS
    dashed: bool = False


@dataclass
class Bar:
    series: Series
    value: float
    label: str


@dataclass
class Axes:
    """The x axis is logarithmic. The y axis is too if `log_y`; else it starts at 0."""

    x_label: str
    x_ticks: dict[float, str]
    log_y: bool


# A line's value at each tick of the x axis; None leaves a gap.
Panel = dict[Series, list[float | None]]


def text(x: float, y: float, content: str, colour: str = "note", anchor: str = "start",
         attributes: str = "") -> str:
    return (f'<text x="{x:.0f}" y="{y:.0f}" class="{colour}" text-anchor="{anchor}"{attributes}>'
            f'{escape(content)}</text>')


def line(points: list[tuple[float, float]], colour: str, width: float, dashed: bool = False) -> str:
    path = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
    return (f'<polyline points="{path}" class="{colour}" stroke-width="{width}"'
            + (' stroke-dasharray="5 4"/>' if dashed else "/>"))


def style(scheme: int) -> str:
    return " ".join(f".{name}{{color:{pair[scheme]}}}" for name, pair in COLOURS.items())


def document(title: str, subtitle: str, legend: list[Series], height: float,
             shapes: list[str]) -> str:
    head = [f"<title>{escape(title)}</title>",
            "<style>\ntext,rect,circle{fill:currentColor} "
            "polyline{fill:none;stroke:currentColor;stroke-linejoin:round}\n"
            f"{style(0)}\n@media (prefers-color-scheme:dark){{{style(1)}}}\n</style>",
            f'<rect width="{WIDTH}" height="{height:.0f}" rx="8" class="paper"/>',
            text(MARGIN, 32, title, "ink", attributes=' font-size="17" font-weight="600"'),
            text(MARGIN, 52, subtitle)]
    x: float = MARGIN
    for series in legend:
        head += [line([(x, 76), (x + 23, 76)], series.colour, 2 if series.dashed else 6,
                      series.dashed), text(x + 30, 80, series.title, "ink")]
        x += 56 + 7 * len(series.title)
    return (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height:.0f}" '
            f'viewBox="0 0 {WIDTH} {height:.0f}" role="img" font-size="13" '
            'font-family="system-ui,Helvetica,Arial,sans-serif">\n'
            + "\n".join(head + shapes) + "\n</svg>\n")


def bars(title: str, subtitle: str, groups: dict[tuple[str, str], list[Bar]]) -> str:
    """Horizontal bars, each group on a linear scale of its own. A group's key is its title and a
    second line."""
    left = MARGIN + CHARACTER * (max(len(label) for key in groups for label in key) + 1)
    pitch = 19
    every = [bar for group in groups.values() for bar in group]
    right = 18 + CHARACTER * max(len(bar.label) for bar in every)
    shapes: list[str] = []
    y: float = TOP
    for (name, note), group in groups.items():
        height = max(len(group), 2) * pitch
        scale = (WIDTH - MARGIN - left - right) / max(bar.value for bar in group)
        shapes += [line([(MARGIN, y), (WIDTH - MARGIN, y)], "grid", 1),
                   text(MARGIN, y + 23, name, "ink", attributes=' font-weight="600"'),
                   text(MARGIN, y + 23 + pitch, note)]
        for i, bar in enumerate(group):
            top, length = y + 11 + i * pitch, max(bar.value * scale, 1.5)
            shapes += [f'<rect x="{left}" y="{top:.0f}" width="{length:.1f}" height="15" rx="2" '
                       f'class="{bar.series.colour}"/>',
                       text(left + length + 7, top + 12, bar.label, "ink")]
        y += height + 18
    legend = [Series(s.title, s.colour) for s in dict.fromkeys(bar.series for bar in every)]
    return document(title, subtitle, legend, y + 6, shapes)


def y_ticks(values: list[float], log: bool) -> list[float]:
    """Round values that enclose all `values`, which are positive."""
    if log:
        low, high = (math.floor(math.log10(value)) for value in (min(values), max(values)))
        return [10.0 ** power for power in range(low, high + 2)]
    unit = 10.0 ** math.floor(math.log10(max(values) / 5))
    step = next(unit * k for k in (1, 2, 5, 10) if max(values) <= 5 * unit * k)
    return [step * i for i in range(math.ceil(max(values) / step) + 1)]


def lines(title: str, subtitle: str, panels: dict[str, Panel], axes: Axes) -> str:
    """Panels side by side, by their titles. They share both axes and the legend."""
    ticks = y_ticks([value for panel in panels.values() for values in panel.values()
                     for value in values if value], axes.log_y)
    first, gap, inset, top, bottom = MARGIN + 56, 28, 22, TOP + 26, TOP + 266
    width = (WIDTH - MARGIN - first - gap * (len(panels) - 1)) / len(panels)

    def share(value: float, low: float, high: float, log: bool) -> float:
        return math.log(value / low, high / low) if log else (value - low) / (high - low)

    def y_of(value: float) -> float:
        return bottom - (bottom - top) * share(value, ticks[0], ticks[-1], axes.log_y)

    shapes = [text(first - 8, y_of(tick) + 4, f"{tick:,.10g}", anchor="end") for tick in ticks]
    for i, (name, panel) in enumerate(panels.items()):
        left = first + i * (width + gap)
        xs = [left + inset + (width - 2 * inset)
              * share(x, min(axes.x_ticks), max(axes.x_ticks), True) for x in axes.x_ticks]
        shapes += [text(left, top - 12, name, "ink", attributes=' font-weight="600"'),
                   text(left + width / 2, bottom + 40, axes.x_label, anchor="middle")]
        shapes += [line([(left, y_of(t)), (left + width, y_of(t))], "grid", 1) for t in ticks]
        shapes += [text(x, bottom + 19, label, anchor="middle")
                   for x, label in zip(xs, axes.x_ticks.values())]
        for series, values in panel.items():
            points = [(x, y_of(value)) if value else None for x, value in zip(xs, values)]
            shapes += [line([a, b], series.colour, 1.5 if series.dashed else 2.5, series.dashed)
                       for a, b in zip(points, points[1:]) if a and b]
            shapes += [f'<circle cx="{p[0]:.1f}" cy="{p[1]:.1f}" r="3.5" class="{series.colour}"/>'
                       for p in points if p and not series.dashed]
    legend = list(dict.fromkeys(series for panel in panels.values()
                                for series, values in panel.items() if any(values)))
    return document(title, subtitle, legend, bottom + 58, shapes)

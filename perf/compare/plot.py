# SPDX-License-Identifier: BSD-3-Clause
"""Line plots as SVG for the manual. The output is a few kilobytes of stable text, so a new
measurement gives a readable diff."""

import math
from html import escape

# The values of each series by its name, one per category; None leaves a gap in the line.
Panel = dict[str, list[float | None]]

COLOURS = ("#0072b2", "#999999", "#d55e00", "#009e73")  # distinct with colour blindness too
WIDTH, HEIGHT, GAP = 340, 240, 24  # of a panel's plotting area, and between panels [px]
LEFT, TOP, BOTTOM = 72, 36, 80  # margins [px]


def text(x: float, y: float, content: str, attributes: str = 'text-anchor="middle"') -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {attributes}>{escape(content)}</text>'


def line(x1: float, y1: float, x2: float, y2: float, colour: str, width: int) -> str:
    return (f'<line x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}" stroke="{colour}" '
            f'stroke-width="{width}"/>')


def height_of(value: float, decades: range) -> float:
    """The y coordinate of a value on a logarithmic axis that spans these powers of ten."""
    return TOP + HEIGHT * (decades[-1] - math.log10(value)) / (len(decades) - 1)


def draw_panel(left: float, panel: Panel, categories: list[str], decades: range) -> list[str]:
    xs = [left + WIDTH * (i + 0.5) / len(categories) for i in range(len(categories))]
    grid = (height_of(10.0 ** power, decades) for power in decades)
    shapes = [line(left, y, left + WIDTH, y, "#dddddd", 1) for y in grid]
    shapes += [text(x, TOP + HEIGHT + 18, name) for x, name in zip(xs, categories)]
    for colour, values in zip(COLOURS, panel.values()):
        points = [(x, height_of(v, decades)) if v else None for x, v in zip(xs, values)]
        shapes += [line(*a, *b, colour, 2) for a, b in zip(points, points[1:]) if a and b]
        shapes += [f'<circle cx="{p[0]:.1f}" cy="{p[1]:.1f}" r="3.5" fill="{colour}"/>'
                   for p in points if p]
    return shapes


def log_lines(panels: dict[str, Panel], categories: list[str], x_label: str, y_label: str) -> str:
    """Panels side by side, by their titles. They share a logarithmic y axis and the legend, so all
    must have the same series in the same order."""
    values = [v for panel in panels.values() for series in panel.values() for v in series if v]
    if not values:
        raise ValueError("no value to plot")
    decades = range(math.floor(math.log10(min(values))), math.floor(math.log10(max(values))) + 2)
    width, height = LEFT + len(panels) * (WIDTH + GAP), TOP + HEIGHT + BOTTOM

    # An opaque background keeps the plot readable on a dark page.
    shapes = [f'<rect width="{width}" height="{height}" fill="white"/>',
              text(-TOP - HEIGHT / 2, 18, y_label, 'text-anchor="middle" transform="rotate(-90)"')]
    shapes += [text(LEFT - 8, height_of(10.0 ** power, decades) + 4, f"{10.0 ** power:,g}",
                    'text-anchor="end"') for power in decades]
    for i, (title, panel) in enumerate(panels.items()):
        left = LEFT + i * (WIDTH + GAP)
        shapes += [text(left + WIDTH / 2, 22, title, 'text-anchor="middle" font-weight="bold"'),
                   text(left + WIDTH / 2, TOP + HEIGHT + 38, x_label),
                   *draw_panel(left, panel, categories, decades)]
    for i, (colour, name) in enumerate(zip(COLOURS, next(iter(panels.values())))):
        x, y = LEFT + i * 160, height - 16
        shapes += [line(x, y, x + 24, y, colour, 3),
                   text(x + 30, y + 4, name, 'text-anchor="start"')]
    return (f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
            'font-family="sans-serif" font-size="13">\n' + "\n".join(shapes) + "\n</svg>\n")

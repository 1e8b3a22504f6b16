# SPDX-License-Identifier: BSD-3-Clause
"""The suite's results as one HTML page, which loads nothing and has no script."""

import re
from collections.abc import Callable, Iterable
from html import escape
from itertools import cycle

import advice
import plot
from baseline import Row
from stages import STAGES
from steps import FLOOD_BYTES, LATENCY_BYTES, PERCENTILES, longest_stall_ms, times_baseline

STYLE = """
:root { color-scheme: light dark }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 820px; margin: 2em auto; padding: 0 1em }
@media (prefers-color-scheme: dark) { body { background: #0d1117 } }
h2 { margin-top: 2em }
svg { max-width: 100%; height: auto }
table { border-collapse: collapse; width: 100%; font-size: 13px }
th, td { padding: .3em .6em; border-bottom: 1px solid #8884; text-align: right }
tr > :first-child, .hosts td { text-align: left }
.error { border-left: 4px solid #d1242f; padding-left: 1em; white-space: pre-line }
"""
HOST_FACTS = {"node": "Node", "version": "Version", "transport": "Transport", "cipher": "Cipher",
              "driver": "Driver", "pages": "Packet buffers", "idle": "totem.idle", "cpu": "CPUs",
              "kernel": "Kernel", "disk": "Disk"}
TITLES = {"flooder": "flood from", "flood_mb_per_second": "its MB/s",
          "delivery": "delivery", "peer": "peer", "senders": "senders", "bytes": "bytes",
          "in_flight": "in flight", "rate": "offered/s", "per_second": "achieved/s",
          "mb_per_second": "MB/s", "samples": "samples",
          **{key: f"{key.replace('_', '.')} [µs]" for key in PERCENTILES},
          "stall": "host stall [ms]"}
SCHEDULE = (" The achieved rate is the most that got through. Latencies are those of a second pass "
            "at the offered rate, from the moment that each was due.")
STAGE_METHOD = ("Mean / p50 / p99 in µs, of at most one message a millisecond: the wait for the "
                "token or the window, sending, and from a received burst to the clients' queues.")


def cell(value: str | float | None) -> str:
    if value is None or isinstance(value, str):
        return escape(value or "–")
    return f"{value:,.1f}" if isinstance(value, float) and value < 100 else f"{value:,.0f}"


def table_row(values: Iterable[str | float | None], tag: str = "td") -> str:
    return "<tr>" + "".join(f"<{tag}>{cell(value)}</{tag}>" for value in values) + "</tr>\n"


def cells_of(row: Row) -> Row:
    flat: Row = {**row, **row.get("latency_us", {}), "stall": longest_stall_ms(row)}
    for key in row.get("times_baseline", ()):
        flat[key] = cell(flat[key]) + times_baseline(row, key)
    if row.get("missed_rate"):
        flat["rate"] = f"⚠ missed {row['rate']:,}"
    return flat


def table(rows: list[Row]) -> str:
    flat = list(map(cells_of, rows))
    keys = [key for key in TITLES if key in flat[0]]
    return ("<table>" + table_row((TITLES[key] for key in keys), "th")
            + "".join(table_row(row[key] for key in keys) for row in flat) + "</table>")


def stage_cell(figures: Row | None) -> str | None:
    if figures is None:
        return None
    return " / ".join([cell(figures["mean_us"]), *(f"≤{figures[key]:,.10g}" if figures[key] else "–"
                                                   for key in ("p50_us", "p99_us"))])


def stage_table(rows: list[Row]) -> str:
    """Nothing if no daemon has timed its stages."""
    lines = [table_row([row["step"], host, *(stage_cell(found.get(stage)) for stage in STAGES)])
             for row in rows for host, found in row.get("stages", {}).items() if found]
    return (f"<details><summary>Stages in the daemons</summary><p>{STAGE_METHOD}</p><table>"
            f"{table_row(['step', 'host', *STAGES], 'th')}{''.join(lines)}</table></details>"
            if lines else "")


def fact(hosts: dict[str, Row], key: str) -> str:
    """One value if all hosts agree, or else each with its hosts."""
    names: dict[str, list[str]] = {}
    for name, host in hosts.items():
        names.setdefault(str(host.get(key) or "–"), []).append(name)
    return "; ".join(f"{', '.join(those)}: {value}" if len(names) > 1 else value
                     for value, those in names.items())


def facts_table(rows: Iterable[Iterable[str]]) -> str:
    return f'<table class="hosts">{"".join(map(table_row, rows))}</table>'


def settings(hosts: dict[str, Row]) -> str:
    of = {name: host.get("settings", {}) for name, host in hosts.items()}
    rows = ((key, fact(of, key)) for key in sorted({key for keys in of.values() for key in keys}))
    return f"<details><summary>Settings</summary>{facts_table(rows)}</details>"


def comparison(baseline: Row) -> str:
    rows = [(key, *values) for key, values in baseline["differences"].items()]
    return (f"<h2>Baseline</h2><p>A factor in brackets is the figure divided by that of "
            f"{escape(baseline['file'])}, of {escape(baseline['started'])}.</p>"
            + (facts_table([("", "baseline", "this run"), *rows]) if rows else ""))


def advice_section(results: Row) -> str:
    body = "".join(f"<p>{'<br>'.join(map(escape, sentences))}</p>\n"
                   for sentences in advice.paragraphs(results))
    return f"<h2>{advice.HEADING}</h2>\n" + re.sub("`([^`<]*)`", r"<code>\1</code>", body)


def panel(lines: dict[str, list[float | None]]) -> plot.Panel:
    colours = cycle(("blue", "orange", "green", "purple", "grey"))
    return {plot.Series(title, next(colours)): values for title, values in lines.items()}


def chart(title: str, setup: str, panels: dict[str, plot.Panel], axes: plot.Axes) -> str:
    """Nothing if there is no line to draw."""
    has_values = any(any(values) for lines in panels.values() for values in lines.values())
    return plot.lines(title, setup, panels, axes) if has_values and len(axes.x_ticks) > 1 else ""


def latency_chart(rows: list[Row], setup: str) -> str:
    keys = [key for key in PERCENTILES if key != "max"]
    panels = {delivery: panel({f"{row['rate']:,}/s": [row["latency_us"][key] for key in keys]
                               for row in rows if row["delivery"] == delivery})
              for delivery in dict.fromkeys(row["delivery"] for row in rows)}
    ticks = {float(PERCENTILES[key]): key.replace("_", ".") for key in keys}
    return chart("Latency [µs]", setup, panels, plot.Axes("percentile", ticks, True))


def rate_chart(title: str, legend: str, x: str, y: str) -> Callable[[list[Row], str], str]:
    """Rows for which the format `legend` gives the same text are one line."""
    def draw(rows: list[Row], setup: str) -> str:
        lines: dict[str, list[float | None]] = {}
        for row in rows:
            lines.setdefault(legend.format(**row), []).append(row[y])
        axes = plot.Axes(TITLES[x], {row[x]: f"{row[x]:,}" for row in rows}, False)
        return chart(title, setup, {"": panel(lines)}, axes)

    return draw


SECTIONS = (
    ("latency", "Latency at fixed rates",
     f"From the moment that a message of {LATENCY_BYTES} bytes is due until its sender has it "
     "back. Agreed delivery need not cross the network; safe delivery waits until every node has "
     "the message. A dash stands for a percentile with too few samples.", latency_chart),
    ("round_trip", "Round trips",
     "One message in flight, until the answer of a process on the peer is delivered." + SCHEDULE,
     None),
    ("throughput", "Rates by size", "What the slowest host received. All hosts saw the same order.",
     rate_chart("Payload [MB/s]", "{senders} sending", "bytes", "mb_per_second")),
    ("beside_flood", "Latency beside a flood",
     f"As at fixed rates, while one host floods another group with {FLOOD_BYTES:,} bytes a "
     "message.", None),
    ("durable", "Durable writes",
     "A replica on each host. A write counts once a majority has it on disk." + SCHEDULE,
     rate_chart("Writes a second", "{bytes:,} bytes", "in_flight", "per_second")))


def render(results: Row) -> str:
    hosts = results["hosts"]
    sender, first = next(iter(hosts.items()))
    title = escape(f"{first['version'].split()[0]} on {', '.join(hosts)}")
    setup = ", ".join(" or ".join(dict.fromkeys(host[key] for host in hosts.values()))
                      for key in ("version", "transport", "driver", "pages"))
    parts = [f'<!DOCTYPE html>\n<html lang="en"><meta charset="utf-8"><title>{title}</title>',
             f'<meta name="viewport" content="width=device-width"><style>{STYLE}</style>',
             f"<h1>{title}</h1>",
             f"<p>{results['started']}, in a ring of {first['ring_size']}, with {escape(sender)} "
             f"as the sender. Each step took {results['duration_s']:g} s. Clients used the "
             f"{results['api']} API, and {'spun' if results['spin'] else 'slept'} to wait.</p>"]
    if results["error"]:
        parts.append(f'<p class="error">The run is incomplete: {escape(results["error"])}</p>')
    parts += [facts_table((name, fact(hosts, key)) for key, name in HOST_FACTS.items()),
              settings(hosts), comparison(results["baseline"]) if results["baseline"] else ""]
    for key, heading, method, draw in SECTIONS:
        if rows := results[key]:
            parts += [f"<h2>{heading}</h2><p>{method}</p>", draw(rows, setup) if draw else "",
                      table(rows), stage_table(rows)]
    return "\n".join([*parts, advice_section(results)]) + "\n</html>\n"

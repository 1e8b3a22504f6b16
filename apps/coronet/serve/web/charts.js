// SPDX-License-Identifier: BSD-3-Clause
// Line charts of the timeline. In those of the ring, a dashed line marks a change of membership.

import { html, svg } from "./dom.js";
import { bytes, clock, count, duration } from "./format.js";

/**
 * By the id of the element that shows each.
 * @type {Record<string, Chart>}
 */
export const CHARTS = {
  messages: {
    format: count,
    axis: linear,
    series: [["delivered", "delivered"], ["sent", "sent"], ["retransmits", "retransmits"]],
  },
  latency: {
    format: duration,
    axis: logarithmic,
    series: [["mean", "latency_mean_us"], ["p99", "latency_p99_us"], ["max ≤", "latency_max_us"]],
  },
  network: {
    format: bytes,
    axis: linear,
    series: [["received", "rx_bytes"], ["sent", "tx_bytes"]],
  },
};

/** The plot's edges [px]; the labels of the axes lie outside. */
const [LEFT, TOP, BOTTOM] = [48, 8, 108];
const MINUTE_MS = 60000;
const MINUTES_MAX = 5;
/** Points further apart are not joined: the daemon was down between them. */
const GAP_MS = 2500;

/**
 * An axis from zero to a round number.
 * @param {number[]} values @returns {Axis}
 */
export function linear(values) {
  const most = Math.max(2, ...values);
  const power = 10 ** Math.floor(Math.log10(most));
  const top = power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= most) || 10);
  return { ticks: [0, top / 2, top], share: (value) => value / top };
}

/**
 * An axis of whole decades, on which one stall does not flatten all other latencies.
 * @param {number[]} values positive @returns {Axis}
 */
export function logarithmic(values) {
  const low = Math.floor(Math.log10(Math.min(...values)));
  const decades = Math.max(Math.ceil(Math.log10(Math.max(...values))) - low, 1);
  return {
    ticks: Array.from({ length: decades + 1 }, (_, decade) => 10 ** (low + decade)),
    share: (value) => (Math.log10(value) - low) / decades,
  };
}

/**
 * Splits a series where it has gaps.
 * @param {ChartPoint[]} points @param {string} key
 */
function runsOf(points, key) {
  /** @type {[number, number][][]} */
  const runs = [];
  let previous = -Infinity;
  for (const point of points) {
    const value = point[key];
    if (value !== null) {
      if (point.time_ms - previous > GAP_MS) {
        runs.push([]);
      }
      runs[runs.length - 1].push([point.time_ms, value]);
      previous = point.time_ms;
    }
  }
  return runs;
}

/** @param {[number, number][]} run in pixels */
function curve(run) {
  const line = run.map(([x, y]) => `${x.toFixed(1)} ${y.toFixed(1)}`).join("L");
  return [
    svg("path", { class: "area", d: `M${line}V${BOTTOM}H${run[0][0].toFixed(1)}z` }),
    svg("path", { class: "line", d: `M${line}h0` }), // h0 makes a single point visible
  ];
}

/** @param {Chart} chart @param {ChartPoint | undefined} point */
function legend({ format, series }, point) {
  return html("div", { class: "legend" }, ...series.map(([label, key], index) => {
    const value = point ? point[key] : null;
    return html("span", { class: `dot series-${index}` },
      label, html("b", {}, value === null ? "–" : format(value)));
  }));
}

/**
 * @param {Chart} chart @param {{time_ms: number, points: ChartPoint[]}} timeline
 * @param {number[]} events Unix times of the dashed lines [ms]
 * @param {number} width [px]
 * @param {number | null} pointer [px] selects the point that the legend shows; null: the latest
 */
export function chartView(chart, timeline, events, width, pointer) {
  const now = timeline.time_ms;
  const age = timeline.points.length === 0 ? 0 : now - timeline.points[0].time_ms;
  const minutes = Math.min(Math.floor(age / MINUTE_MS) + 1, MINUTES_MAX);
  const x = (/** @type {number} */ ms) => width - (width - LEFT) * (now - ms) / minutes / MINUTE_MS;
  const points = timeline.points.filter((point) => x(point.time_ms) >= LEFT);
  const runs = chart.series.map(([, key]) => runsOf(points, key));
  const values = runs.flat(2).map(([, value]) => value);
  const axis = values.length === 0 ? { ticks: [], share: () => 0 } : chart.axis(values);
  const y = (/** @type {number} */ value) => BOTTOM - (BOTTOM - TOP) * axis.share(value);
  const chosen = pointer === null ? undefined : points.find((point) => x(point.time_ms) >= pointer);
  const vertical = (/** @type {string} */ style, /** @type {number} */ ms) =>
    svg("path", { class: style, d: `M${x(ms)} ${TOP}V${BOTTOM}` });

  const grid = axis.ticks.flatMap((value) => [
    svg("path", { class: "grid", d: `M${LEFT} ${y(value) + 0.5}H${width}` }),
    svg("text", { x: LEFT - 6, y: y(value) + 4, "text-anchor": "end" },
      value === 0 ? "0" : chart.format(value)),
  ]);
  const marks = events.filter((ms) => x(ms) >= LEFT).map((ms) => vertical("change", ms));
  const curves = runs.map((series, index) => svg("g", { class: `series-${index}` },
    ...series.flatMap((run) => curve(run.map(([ms, value]) => [x(ms), y(value)])))));

  return [
    legend(chart, chosen || points[points.length - 1]),
    svg("svg", { "aria-hidden": true },
      svg("g", {}, ...grid, values.length === 0 &&
        svg("text", { class: "note", x: width / 2, y: BOTTOM / 2 + TOP }, "Nothing measured")),
      svg("text", { x: LEFT, y: BOTTOM + 17 }, `${minutes} min ago`),
      svg("text", { x: width, y: BOTTOM + 17, "text-anchor": "end" },
        chosen ? clock(chosen.time_ms) : "now"),
      svg("g", {}, ...marks),
      ...curves.reverse(), // the first series on top
      chosen ? vertical("cursor", chosen.time_ms) : false),
  ];
}

// SPDX-License-Identifier: BSD-3-Clause
// The charts of one durable group. A dashed line marks a new epoch, which an election begins.

import { linear, logarithmic } from "./charts.js";
import { html } from "./dom.js";
import { count, duration, shorten } from "./format.js";

/**
 * By the id of the element that shows each.
 * @type {Record<string, Chart>}
 */
export const GROUP_CHARTS = {
  "commits": { format: count, axis: linear, series: [["committed", "commits"]] },
  "commit-time": {
    format: duration,
    axis: logarithmic,
    series: [["median", "commit_p50_us"], ["p99", "commit_p99_us"], ["max ≤", "commit_max_us"]],
  },
  "sync-apply": {
    format: duration,
    axis: logarithmic,
    series: [["sync", "sync_p99_us"], ["apply", "apply_p99_us"], ["max ≤", "apply_max_us"]],
  },
};

/**
 * The groups that have charts, and are not retired.
 * @param {Status} status @param {Timeline} timeline
 */
export function chartedGroups(status, timeline) {
  const names = [...status.replica_groups, ...status.absent_groups].map(({ group }) => group);
  return timeline.groups.filter(({ group }) => names.includes(group));
}

/** @param {GroupTimeline[]} groups */
export function groupOptions(groups) {
  return groups.map(({ group }) => html("option", { value: group }, shorten(group, 24)));
}

/** @param {GroupTimeline} group @returns {number[]} Unix times [ms] */
export function newEpochs({ points }) {
  return points.filter((point, index) => index !== 0 && point.epoch > points[index - 1].epoch)
    .map((point) => point.time_ms);
}

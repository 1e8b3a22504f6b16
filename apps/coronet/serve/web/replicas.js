// SPDX-License-Identifier: BSD-3-Clause
// The table of replicas: a line for each group, and below it one for each of its replicas.

import { html } from "./dom.js";
import { bytes, clock, count, duration } from "./format.js";
import { nameOf } from "./nodes.js";

/** A lag of so many writes is highlighted. */
const LAGGING = 10000;

const TONES = {
  ready: "good",
  loading: "warn",
  waiting: "warn",
  no_quorum: "warn",
  unresponsive: "bad",
  unknown: "quiet",
};

const FIGURES = ["Index", "Lag", "Commit p99", "Sync p99", "Apply p99", "On disk", "Free"];

const KINDS = { direct: "durable, direct", ordered: "durable, ordered", none: "durable" };

/** @param {ReplicaGroup} group @returns {[tone: string, text: string]} */
function verdict(group) {
  const copies = `${group.copies} of ${group.size} copies, ${group.majority} needed`;
  if (group.refuses_writes) {
    return ["bad", "refuses writes"];
  }
  if (group.replicas.some((replica) => replica.state === "unknown")) {
    return ["quiet", "not all replicas report"];
  }
  if (group.rollbacks !== 0) {
    return ["bad", `has rolled back; ${copies}`];
  }
  return [group.copies < group.size ? "warn" : "good", copies];
}

/** @param {ReplicaGroup} group */
function sessions(group) {
  const ready = group.replicas.find((each) => each.state === "ready" && each.service);
  const service = ready && ready.service;
  if (!service) {
    return "";
  }
  return service.begun ? `sessions: ${count(service.sessions)}, timers: ${count(service.timers)}`
    : "sessions begin when all voters run with a service";
}

/** @param {ReplicaGroup} group */
function activity({ commits_per_second: rate, epoch, elections }) {
  if (rate === undefined) {
    return "";
  }
  const causes = Object.entries(elections || {}).filter(([, n]) => n !== 0)
    .map(([cause, n]) => `${n} ${cause.replace("_", "-")}`);
  return [`${count(rate)} commits/s`, `epoch ${epoch}`,
    causes.length !== 0 && `elections: ${causes.join(", ")}`].filter(Boolean).join(" · ");
}

/**
 * @param {string} label shown on a phone, where the table has no head
 * @param {number | null | undefined} value @param {(value: number) => string} format
 */
function figure(label, value, format, classes = "number") {
  return html("td", { class: classes, "data-label": label },
    value === undefined || value === null ? "–" : format(value));
}

/**
 * @param {Replica} replica @param {ReplicaGroup} group @param {Map<number, ClusterNode>} nodes
 * @param {ReplicaTimes[]} allTimes
 */
function row(replica, group, nodes, allTimes) {
  const times = allTimes.find(({ node, pid }) => node === replica.node && pid === replica.pid);
  const role = group.sequencer && replica.id === group.sequencer ? "sequencer" : "";
  const clients = replica.service ? `, clients: ${count(replica.service.clients)}` : "";
  const loaded = replica.state === "loading" && replica.loaded_bytes;
  const tone = replica.state === "ready" && !replica.copy ? "warn" : TONES[replica.state];
  return html("tr", { "data-node": replica.node },
    html("td", { class: "name" }, nameOf(nodes, replica.node),
      html("small", {}, `process ${replica.pid}${clients}`)),
    html("td", { class: `dot ${tone}` }, replica.state.replace("_", " "),
      html("small", {}, loaded ? `${bytes(loaded)} so far` : role)),
    figure("Index", replica.index, (index) => index.toLocaleString("en")),
    figure("Lag", replica.lag, count, (replica.lag || 0) >= LAGGING ? "number lagging" : "number"),
    figure("Commit p99", times && times.commit_p99_us, duration),
    figure("Sync p99", times && times.sync_p99_us, duration),
    figure("Apply p99", times && times.apply_p99_us, duration),
    figure("On disk", replica.disk_bytes, bytes),
    figure("Free", replica.disk_free_bytes, bytes),
    html("td", { class: "why" }, replica.why));
}

/**
 * A row with the clients that a replica has refused last, if any.
 * @param {Replica} replica
 */
function refusals(replica) {
  const lines = replica.refusals || [];
  return lines.length === 0 ? [] : [html("tr", { class: "refusals" },
    html("td", { colspan: FIGURES.length + 3 }, ...lines.map(({ time_s, count: n, text }) =>
      html("div", {}, `${clock(1000 * time_s)} refused ${count(n)} from ${text}`))))];
}

/**
 * @param {string} name @param {string} kind @param {[string, string]} state
 * @param {string[]} notes
 */
function heading(name, kind, [tone, text], notes) {
  return html("tr", { class: "group" },
    html("td", { class: "name" }, name, html("small", {}, kind)),
    html("td", { class: `dot ${tone}`, colspan: FIGURES.length + 2 }, text,
      html("small", {}, notes.filter(Boolean).join(" · "))));
}

/**
 * @param {ReplicaGroup} group @param {Map<number, ClusterNode>} nodes
 * @param {GroupTimeline[]} timelines
 */
function section(group, nodes, timelines) {
  const timeline = timelines.find((each) => each.group === group.group);
  const times = timeline ? timeline.replicas : [];
  return html("tbody", {},
    heading(group.group, group.durable ? KINDS[group.mode || "none"] : "in memory", verdict(group),
      [activity(group), sessions(group)]),
    ...group.replicas.flatMap((each) => [row(each, group, nodes, times), ...refusals(each)]));
}

/** @param {AbsentGroup} group */
function absentSection({ group, voters }) {
  return html("tbody", {}, heading(group, "durable", ["bad", "absent: no replica runs"],
    [`voters ${voters.join(", ")}`]));
}

/**
 * @param {Status} status @param {Map<number, ClusterNode>} nodes
 * @param {GroupTimeline[]} timelines
 */
export function replicaTable(status, nodes, timelines) {
  const head = html("tr", {},
    ...["Group and node", "State"].map((title) => html("th", {}, title)),
    ...FIGURES.map((title) => html("th", { class: "number" }, title)),
    html("th", { class: "why" }, "Why"));
  return [html("table", {}, html("thead", {}, head), ...status.absent_groups.map(absentSection),
    ...status.replica_groups.map((group) => section(group, nodes, timelines)))];
}

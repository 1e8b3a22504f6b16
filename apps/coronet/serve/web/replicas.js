// SPDX-License-Identifier: BSD-3-Clause
// The table of replicas: a line for each group, and below it one for each of its replicas.

import { html } from "./dom.js";
import { bytes, count } from "./format.js";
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

/** @param {number | undefined} value @param {(value: number) => string} format */
function figure(value, format, classes = "number") {
  return html("td", { class: classes }, value === undefined ? "–" : format(value));
}

/** @param {Replica} replica @param {ReplicaGroup} group @param {Map<number, ClusterNode>} nodes */
function row(replica, group, nodes) {
  const role = group.sequencer && replica.id === group.sequencer ? "sequencer" : "";
  const clients = replica.service ? `, clients: ${count(replica.service.clients)}` : "";
  const loaded = replica.state === "loading" && replica.loaded_bytes;
  const tone = replica.state === "ready" && !replica.copy ? "warn" : TONES[replica.state];
  return html("tr", { "data-node": replica.node },
    html("td", { class: "name" }, nameOf(nodes, replica.node),
      html("small", {}, `process ${replica.pid}${clients}`)),
    html("td", { class: `dot ${tone}` }, replica.state.replace("_", " "),
      html("small", {}, loaded ? `${bytes(loaded)} so far` : role)),
    figure(replica.index, (index) => index.toLocaleString("en")),
    figure(replica.lag, count, (replica.lag || 0) >= LAGGING ? "number lagging" : "number"),
    figure(replica.disk_bytes, bytes),
    figure(replica.disk_free_bytes, bytes),
    html("td", { class: "why" }, replica.why));
}

/** @param {ReplicaGroup} group @param {Map<number, ClusterNode>} nodes */
function section(group, nodes) {
  const [tone, text] = verdict(group);
  const heading = html("tr", { class: "group" },
    html("td", { class: "name" }, group.group,
      html("small", {}, group.durable ? KINDS[group.mode || "none"] : "in memory")),
    html("td", { class: `dot ${tone}`, colspan: 6 }, text, html("small", {}, sessions(group))));
  return html("tbody", {}, heading,
    ...group.replicas.map((replica) => row(replica, group, nodes)));
}

/** @param {Status} status @param {Map<number, ClusterNode>} nodes */
export function replicaTable(status, nodes) {
  const head = html("tr", {},
    ...["Group and node", "State"].map((title) => html("th", {}, title)),
    ...["Index", "Lag", "On disk", "Free"].map((title) => html("th", { class: "number" }, title)),
    html("th", { class: "why" }, "Why"));
  return [html("table", {}, html("thead", {}, head),
    ...status.replica_groups.map((group) => section(group, nodes)))];
}

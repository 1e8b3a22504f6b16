// SPDX-License-Identifier: BSD-3-Clause
// The list of nodes that all views share, and the table of nodes and links.

import { html } from "./dom.js";
import { abbreviate, bytes, count, duration, plural } from "./format.js";

/** Rows of a large cluster's table: nodes with a fault, and the busiest of the others. */
const FOLDED = { unsound: 12, busiest: 5 };

/** Why a node is no member, by what the failure detector knows of it. */
const ABSENCE = {
  unknown: "never heard",
  heard: "outside the ring",
  silent: "silent",
  stopped: "stopped",
  died: "died",
  classic: "outside the ring",
};

/** @param {Status} status @returns {Map<number, ClusterNode>} by ascending id, the ring's order */
export function listNodes(status) {
  const members = new Set(status.member.map((entry) => entry.node));
  const entries = [...status.member, ...status.missing].sort((a, b) => a.node - b.node);
  return new Map(entries.map(({ node: id, name }) => {
    const peer = status.matrix.find((row) => row.node === id);
    const member = members.has(id);
    const absence = peer && peer.wrong_key ? "another key" : ABSENCE[peer ? peer.state : "classic"];
    const state = member ? "member" : absence;
    return [id, { id, name, member, state, local: id === status.node }];
  }));
}

/** @param {Map<number, ClusterNode>} nodes @param {number} id */
export function nameOf(nodes, id) {
  const node = nodes.get(id);
  return node ? node.name : `node ${id}`;
}

/** @param {Map<number, ClusterNode>} nodes @param {number} id @param {number} length at most */
export function shortNameOf(nodes, id, length) {
  return abbreviate(nameOf(nodes, id), [...nodes.values()].map((node) => node.name), length);
}

/** @param {Link} link @param {ClusterNode} node */
function linkLine(link, node) {
  const fault = node.member ? "bad" : "quiet";
  const up = link.up || link.connected;
  const notes = up ? [link.rtt_us && duration(link.rtt_us), link.in_use === false && "standby"]
    : [node.member && link.state];
  const works = link.lossy ? "warn" : "good";
  notes.push(link.lossy === true && `${link.loss_percent} % loss`);
  return html("div", { class: `dot ${up ? works : fault}`, title: `link ${link.link}` },
    link.address, html("small", {}, notes.filter(Boolean).join(", ")));
}

/** @param {Status} status @param {ClusterNode} node */
function row(status, node) {
  const links = status.link.filter((link) => (link.node || status.node) === node.id);
  const sender = status.senders.find((entry) => entry.node === node.id);
  return html("tr", { "data-node": node.id },
    html("td", { class: "number" }, String(node.id)),
    html("td", { class: "name" }, node.name, node.local && html("small", {}, "this node")),
    html("td", { class: `dot ${node.member ? "good" : "bad"}` }, node.state),
    html("td", {}, ...links.map((link) => linkLine(link, node))),
    html("td", { class: "number" }, sender ? count(sender.messages_per_second) : "–"),
    html("td", { class: "number" }, sender ? bytes(sender.bytes_per_second) : "–"));
}

/** @param {Status} status @returns {Set<number>} the nodes that a folded table shows */
function notable({ node, unsound, senders }) {
  const busiest = senders.filter((sender) => sender.messages_per_second > 0)
    .sort((a, b) => b.messages_per_second - a.messages_per_second).slice(0, FOLDED.busiest);
  return new Set([node, ...unsound.slice(0, FOLDED.unsound), ...busiest.map((s) => s.node)]);
}

/** @param {Status} status @param {ClusterNode[]} folded */
function foldedRow({ unsound }, folded) {
  const faulty = folded.filter((node) => unsound.includes(node.id)).length;
  const sound = folded.length - faulty;
  const parts = [faulty !== 0 && `${plural(faulty, "more node")} with a fault`,
    sound !== 0 && `${plural(sound, "more member")} without a fault`];
  return html("tr", { class: "folded" }, html("td", {}),
    html("td", { colspan: 5 }, parts.filter(Boolean).join(", ")));
}

/** @param {Status} status @param {Map<number, ClusterNode>} nodes @param {boolean} all */
export function nodeTable(status, nodes, all) {
  const ids = all || status.paths.shown === undefined ? nodes : notable(status);
  const shown = [...nodes.values()].filter((node) => ids.has(node.id));
  const folded = [...nodes.values()].filter((node) => !ids.has(node.id));
  const head = html("tr", {},
    html("th", { class: "number" }, "Id"),
    ...["Name", "State", "Links"].map((title) => html("th", {}, title)),
    ...["Messages/s", "Data/s"].map((title) => html("th", { class: "number" }, title)));
  return [html("table", {},
    html("thead", {}, head),
    html("tbody", {}, ...shown.map((node) => row(status, node)),
      folded.length !== 0 && foldedRow(status, folded)))];
}

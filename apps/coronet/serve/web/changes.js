// SPDX-License-Identifier: BSD-3-Clause
// The recent changes of membership, newest first, each with its cause.

import { html } from "./dom.js";
import { clock, duration, plural } from "./format.js";
import { nameOf } from "./nodes.js";

/** A longer list of nodes is counted instead of named. */
const NAMED = 5;

/** @param {number[]} ids @param {string} verb @param {Map<number, ClusterNode>} nodes */
function phrase(ids, verb, nodes) {
  const who = ids.length > NAMED ? `${ids.length} nodes`
    : ids.map((id) => nameOf(nodes, id)).join(", ");
  return who && `${who} ${verb}`;
}

/** @param {Change} change @param {Map<number, ClusterNode>} nodes */
function entry(change, nodes) {
  const { joined, left, failed, omitted } = change;
  // A node is in both lists if it was restarted, or was in another ring in between.
  const gone = left.filter((id) => !joined.includes(id));
  const lost = gone.filter((id) => failed.includes(id));
  const title = [
    phrase(lost, "failed", nodes),
    phrase(gone.filter((id) => !failed.includes(id)), "left", nodes),
    phrase(joined.filter((id) => !left.includes(id)), "joined", nodes),
    phrase(joined.filter((id) => left.includes(id)), "left and came back", nodes),
    omitted !== 0 && `${omitted} more changed`,
  ].filter(Boolean).join("; ");
  const tone = lost.length !== 0 ? "bad" : joined.length !== 0 ? "good" : "quiet";
  const cause = change.cause_text + (change.node ? ` (${nameOf(nodes, change.node)})` : "");

  return html("li", {},
    html("time", {}, clock(change.time_ms)),
    html("b", { class: `dot ${tone}` }, title || "The same members formed a new ring"),
    html("small", {}, `Cause: ${cause}`),
    html("small", {},
      `Ring of ${plural(change.members, "node")} formed in ${duration(change.formation_us)}`));
}

/** @param {Status} status @param {Map<number, ClusterNode>} nodes */
export function changeList(status, nodes) {
  return status.changes.length === 0 ? [html("li", { class: "empty" }, "No ring has formed yet.")]
    : status.changes.map((change) => entry(change, nodes));
}

// SPDX-License-Identifier: BSD-3-Clause
// The top of the page: the verdict, the main figures, and the findings of `coronet diagnose`.

import { html } from "./dom.js";
import { count, duration, plural } from "./format.js";

/** Kinds of findings that mean a node, a path or a group is out of service, or data is lost. */
const SEVERE = new Set(["interface", "forming", "quorum", "missing", "link", "writes",
  "rollback", "absent"]);

/** @typedef {{tone: string, title: string, text: string}} Verdict */

/** @param {Status} status @returns {Verdict} */
export function judge(status) {
  const found = plural(status.diagnose.findings.length, "finding");
  if (!status.operational) {
    return { tone: "warn", title: "Forming a ring", text: "No message is delivered meanwhile." };
  }
  if (!status.quorate) {
    const text = status.votes === null ? "This node may not run services."
      : `${plural(status.votes, "vote")} present, ${status.quorum_votes} needed.`;
    return { tone: "bad", title: "No quorum", text };
  }
  if (status.absent_groups.length !== 0) {
    const groups = plural(status.absent_groups.length, "durable group");
    return { tone: "bad", title: "Group absent", text: `No replica runs for ${groups}.` };
  }
  if (status.diagnose.findings.length !== 0) {
    return { tone: "warn", title: "Degraded", text: `The ring delivers messages, with ${found}.` };
  }
  return { tone: "good", title: "Healthy", text: "Nothing is wrong as far as this node can tell." };
}

/** @param {Verdict} verdict */
export function verdictView({ tone, title, text }) {
  return [html("h1", { class: `dot ${tone}` }, title), html("p", {}, text)];
}

/** @param {string} label @param {string} value @param {string} note */
function figure(label, value, note) {
  return html("div", {}, html("dt", {}, label), html("dd", {}, value, html("small", {}, note)));
}

/** @param {Status} status @param {Point | undefined} latest */
export function figures(status, latest) {
  const members = status.member.length;
  const [latency, unit = ""] =
    (latest && latest.latency_mean_us ? duration(latest.latency_mean_us) : "–").split(" ");
  const rates = status.replica_groups.flatMap(
    ({ commits_per_second: rate }) => typeof rate === "number" ? [rate] : []);
  const commits = rates.reduce((sum, rate) => sum + rate, 0);
  return [
    figure("Members", String(members), `of ${members + status.missing.length}`),
    status.votes === null ? figure("Votes", "–", "not counted")
      : figure("Votes", String(status.votes),
        `of ${status.expected_votes}, quorum ${status.quorum_votes}`),
    ...(rates.length === 0 ? [] : [figure("Committed", count(commits), "writes/s")]),
    figure("Ring messages", latest ? count(latest.delivered) : "–", "msg/s"),
    figure("Ring latency", latency, unit),
  ];
}

/** @param {Status} status */
export function findings(status) {
  return status.diagnose.findings.map(({ kind, text }) => html("li", {},
    html("b", { class: `dot ${SEVERE.has(kind) ? "bad" : "warn"}` }, kind),
    html("span", {}, text)));
}

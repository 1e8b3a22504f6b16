// SPDX-License-Identifier: BSD-3-Clause
// Fetches the status once a second and hands it to the views, which are functions from data to
// elements. When there is no status, the last one stays on the page, greyed out.

import { changeList } from "./changes.js";
import { CHARTS, chartView } from "./charts.js";
import { GROUP_CHARTS, chartedGroups, groupOptions, newEpochs } from "./commits.js";
import { byId, update } from "./dom.js";
import { matrixView } from "./matrix.js";
import { listNodes, nameOf, nodeTable } from "./nodes.js";
import { replicaTable } from "./replicas.js";
import { ringView } from "./ring.js";
import { figures, findings, judge, verdictView } from "./summary.js";

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 5000;

/**
 * What is on the page.
 * @type {{status: Status, timeline: Timeline} | null}
 */
let shown = null;
/**
 * The pointer's place within a chart [px]; all charts follow it.
 * @type {number | null}
 */
let pointer = null;

const showAll = /** @type {HTMLInputElement} */ (byId("show-all"));
const charted = /** @type {HTMLSelectElement} */ (byId("charted"));

/** @param {Record<string, Chart>} charts @param {ChartPoint[]} points @param {number[]} events */
function draw(charts, points, events) {
  const time_ms = shown === null ? 0 : shown.timeline.time_ms;
  for (const [id, chart] of Object.entries(charts)) {
    const box = byId(id);
    update(box, chartView(chart, { time_ms, points }, events, box.clientWidth, pointer));
  }
}

function showCharts() {
  if (shown === null) {
    return;
  }
  const groups = chartedGroups(shown.status, shown.timeline);
  const group = groups.find((each) => each.group === charted.value) || groups[0];

  for (const card of document.querySelectorAll(".commit-card")) {
    card.toggleAttribute("hidden", group === undefined);
  }
  draw(CHARTS, shown.timeline.points, shown.status.changes.map((change) => change.time_ms));
  if (group !== undefined) {
    update(charted, groupOptions(groups));
    charted.value = group.group;
    draw(GROUP_CHARTS, group.points, newEpochs(group));
  }
}

/** @param {import("./summary.js").Verdict} verdict */
function showVerdict(verdict) {
  const cluster = shown && shown.status.cluster_name;
  document.title = [verdict.title, cluster, "Coronet"].filter(Boolean).join(" · ");
  update(byId("verdict"), verdictView(verdict));
}

/** @param {Status} status @param {Timeline} timeline */
function showStatus(status, timeline) {
  const nodes = listNodes(status);
  const latest = timeline.points[timeline.points.length - 1];
  const identity = `seen from ${nameOf(nodes, status.node)} · ring ${status.ring} · ` +
    status.version;

  shown = { status, timeline };
  byId("details").hidden = false;
  byId("details").classList.remove("stale");
  showVerdict(judge(status));
  update(byId("cluster"), [document.createTextNode(status.cluster_name || "Coronet")]);
  update(byId("identity"), [document.createTextNode(identity)]);
  update(byId("figures"), figures(status, latest));
  update(byId("findings"), findings(status));
  byId("replica-card").hidden = status.replica_groups.length + status.absent_groups.length === 0;
  update(byId("replicas"), replicaTable(status, nodes, timeline.groups));
  update(byId("ring"), ringView(status, nodes, latest));
  update(byId("matrix"), matrixView(status, nodes));
  update(byId("changes"), changeList(status, nodes));
  byId("fold").hidden = status.paths.shown === undefined;
  update(byId("nodes"), nodeTable(status, nodes, showAll.checked));
  showCharts();
}

/** @param {string} title @param {string} text */
function showOutage(title, text) {
  byId("details").classList.add("stale");
  showVerdict({ tone: "bad", title, text });
  update(byId("figures"), []);
  update(byId("findings"), []);
}

/** @param {string} path */
async function get(path) {
  const request = new AbortController();
  setTimeout(() => request.abort(), TIMEOUT_MS);
  const response = await fetch(path, { signal: request.signal });
  return response.json(); // status 503 has a document too
}

async function refresh() {
  /** @type {[Status | Down, Timeline] | null} */
  const answer = await Promise.all([get("summary.json"), get("timeline.json")]).catch(() => null);

  setTimeout(refresh, INTERVAL_MS);
  if (answer === null) {
    showOutage("No connection", "coronet serve does not answer. This page keeps trying.");
  } else if (answer[0].up) {
    showStatus(answer[0], answer[1]);
  } else {
    showOutage("Daemon unavailable", answer[0].error);
  }
}

for (const box of Object.keys({ ...CHARTS, ...GROUP_CHARTS }).map(byId)) {
  box.addEventListener("pointermove", (event) => {
    pointer = event.clientX - box.getBoundingClientRect().left;
    showCharts();
  });
  box.addEventListener("pointerleave", () => {
    pointer = null;
    showCharts();
  });
}
showAll.addEventListener("change", () => {
  if (shown !== null) {
    update(byId("nodes"), nodeTable(shown.status, listNodes(shown.status), showAll.checked));
  }
});
charted.addEventListener("change", showCharts);
window.addEventListener("resize", showCharts);
refresh();

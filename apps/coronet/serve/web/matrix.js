// SPDX-License-Identifier: BSD-3-Clause
// The matrix of who hears whom. As in `coronet status`, a row is a receiver and a column a sender.

import { html } from "./dom.js";
import { count, duration } from "./format.js";
import { nameOf, shortNameOf } from "./nodes.js";

/** The round trips from which a cell takes the next shade [µs]. */
const SHADES = [100, 300, 1000, 10000];
/** Up to so many nodes, columns have names and faults words; up to NUMBERED, cells have text. */
const NAMED = 8;
const NUMBERED = 16;
/** The most characters of a name in a heading that wraps, and in one that does not. */
const NAME_WRAPPED = 48;
const NAME_UNWRAPPED = 16;

/** @param {Path} path @returns {{style: string, word: string, sign: string, text: string}} */
function describe({ heard, unicast, broken, lossy, mtu, rtt_us: rtt, rtt_capped: capped }) {
  if (!heard && unicast) {
    return { style: "limited", word: "unicast", sign: "u", text: "no multicast arrives" };
  }
  if (broken) {
    return { style: "broken", word: "broken", sign: "×", text: "broken" };
  }
  if (!heard) {
    return { style: "unheard", word: "", sign: "", text: "not heard" };
  }
  if (mtu !== null) {
    return { style: "limited", word: `MTU ${mtu}`, sign: "<", text: `the MTU is only ${mtu}` };
  }
  if (lossy) {
    return { style: "limited", word: "lossy", sign: "~", text: "packets are lost" };
  }
  if (capped) {
    return { style: "heat-4", word: "> 65 ms", sign: ">", text: "more than 65 ms" };
  }
  const shade = SHADES.filter((bound) => rtt !== null && rtt >= bound).length;
  return rtt === null ? { style: "heat-0", word: "heard", sign: "", text: "heard" }
    : { style: `heat-${shade}`, word: String(rtt), sign: "", text: duration(rtt) };
}

/** @param {Path} path @param {Peer} receiver @param {Map<number, ClusterNode>} nodes */
function cell(path, receiver, nodes) {
  const { style, word, sign, text } = describe(path);
  const title = `${nameOf(nodes, path.node)} → ${nameOf(nodes, receiver.node)}: ${text}`;
  const fits = nodes.size <= (sign === "" ? NUMBERED : NAMED);
  return html("td", { class: style, title, "data-from": path.node, "data-to": receiver.node },
    fits ? word : sign);
}

/** @param {Peer} peer @param {Map<number, ClusterNode>} nodes @param {"row" | "col"} scope */
function heading({ node: id }, nodes, scope) {
  const node = nodes.get(id);
  const name = nameOf(nodes, id);
  const length = nodes.size <= NAMED ? NAME_WRAPPED : NAME_UNWRAPPED;
  const style = node && node.member ? "" : "absent";
  return html("th", { scope, title: name, class: style, "data-id": id },
    scope === "row" || nodes.size <= NAMED ? shortNameOf(nodes, id, length) : String(id));
}

/** @param {Peer} receiver @param {Peer[]} peers @param {Map<number, ClusterNode>} nodes */
function row(receiver, peers, nodes) {
  if (receiver.state !== "heard") {
    const why = { classic: "sends no heartbeats", unknown: "never heard", silent: "silent",
      stopped: "stopped", died: "died" }[receiver.state];
    return html("tr", {}, heading(receiver, nodes, "row"),
      html("td", { class: "unheard", colspan: peers.length },
        receiver.wrong_key ? "another key" : why));
  }
  const paths = new Map(receiver.from.map((path) => [path.node, path]));
  return html("tr", {}, heading(receiver, nodes, "row"), ...peers.map((sender) => {
    const path = paths.get(sender.node);
    return path ? cell(path, receiver, nodes) : html("td", {});
  }));
}

function legend() {
  const entries = [
    ["heat-0", `< ${duration(SHADES[0])}`],
    ...SHADES.map((bound, index) => [`heat-${index + 1}`, `≥ ${duration(bound)}`]),
    ["unheard", "not heard"], ["limited", "limited"], ["broken", "broken"],
  ];
  return html("div", { class: "legend" },
    ...entries.map(([style, text]) => html("span", {}, html("i", { class: style }), text)));
}

/**
 * What a folded matrix leaves out.
 * @param {Paths} paths
 */
function summary({ sound, faulty, unknown, rtt_min_us: min, rtt_max_us: max }) {
  const range = min !== null && max !== null ? ` (${duration(min)} to ${duration(max)})` : "";
  return html("p", { class: "folded" }, `${count(sound)} paths are sound${range}, ` +
    `${count(faulty)} faulty and ${count(unknown)} unknown. The matrix has the worst.`);
}

/** @param {Status} status @param {Map<number, ClusterNode>} all */
export function matrixView({ matrix, paths }, all) {
  if (matrix.length < 2) {
    return [html("p", { class: "empty" }, all.size < 2 ? "A single node has no paths."
      : "Paths are not measured, because the failure detector is off.")];
  }
  const { shown = [...all.keys()] } = paths;
  const nodes = new Map([...all].filter(([id]) => shown.includes(id)));
  const peers = matrix.filter((peer) => nodes.has(peer.node));
  const classes = [nodes.size > 3 && "several", nodes.size > NAMED && "many",
    nodes.size > NUMBERED && "dense"];
  return [
    html("table", { class: classes.filter(Boolean).join(" ") },
      html("thead", {},
        html("tr", {}, html("td", {}), ...peers.map((peer) => heading(peer, nodes, "col")))),
      html("tbody", {}, ...peers.map((peer) => row(peer, peers, nodes)))),
    legend(),
    ...paths.shown === undefined ? [] : [summary(paths)],
  ];
}

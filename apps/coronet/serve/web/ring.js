// SPDX-License-Identifier: BSD-3-Clause
// Draws the ring. Each node keeps its angle; one that is no member stands outside the track.

import { svg } from "./dom.js";
import { count, shorten } from "./format.js";
import { nameOf } from "./nodes.js";

/** Up to so many nodes are drawn large, with their names. */
const NAMED = 12;
/** Radii of the track and of the nodes outside it, for large and for small nodes. */
const LARGE = { track: 88, outside: 122 };
const SMALL = { track: 128, outside: 152 };

/** @param {ClusterNode} node @param {number} index @param {number} n @param {boolean} holds */
function nodeMark(node, index, n, holds) {
  const named = n <= NAMED;
  const radii = named ? LARGE : SMALL;
  const size = named ? 16 : Math.min(13, 0.85 * Math.PI * radii.track / n);
  const distance = node.member ? radii.track : radii.outside;
  const [x, y] = [Math.sin(2 * Math.PI * index / n), -Math.cos(2 * Math.PI * index / n)];
  const classes = [node.local && "local", !node.member && "absent", !named && "small"];
  const name = shorten(node.name, 10);
  // A name beside a node needs more room than one above it. Outside the track there is none.
  const label = node.member ? { x: x * (30 + 3.4 * name.length), y: y * 36 }
    : { x: 0, y: y < 0 ? -27 : 27 };

  return svg("g", {
    class: classes.filter(Boolean).join(" "),
    transform: `translate(${x * distance} ${y * distance})`,
    "data-node": node.id,
  },
  svg("title", {}, `${node.name} (node ${node.id}): ${node.state}`),
  holds && svg("circle", { class: "halo", r: size + (named ? 5 : 3) }),
  svg("circle", { class: "disc", r: size }),
  size >= 7 && svg("text", { class: "id" }, shorten(String(node.id), 4)),
  named && svg("text", label, name));
}

/** @param {Status} status @param {Map<number, ClusterNode>} nodes @param {Point} [latest] */
function caption(status, nodes, latest) {
  if (!status.operational) {
    return ["No token", "the ring is forming"];
  }
  if (status.token_holder !== null) {
    return [shorten(nameOf(nodes, status.token_holder), 14), "holds the token"];
  }
  return ["Token rotates", latest ? `${count(latest.rotations)} times a second` : ""];
}

/** @param {Status} status @param {Map<number, ClusterNode>} nodes @param {Point} [latest] */
export function ringView(status, nodes, latest) {
  const { track } = nodes.size <= NAMED ? LARGE : SMALL;
  const rotates = status.operational && status.token_holder === null;
  const [headline, detail] = caption(status, nodes, latest);
  const marks = [...nodes.values()].map((node, index) =>
    nodeMark(node, index, nodes.size, status.operational && node.id === status.token_holder));

  return [svg("svg", { viewBox: "-185 -166 370 332", role: "img",
    "aria-label": `${headline}, ${detail}` },
  svg("circle", { class: status.operational ? "track" : "track forming", r: track }),
  svg("g", {}, rotates && svg("circle", { class: "token", cy: -track, r: 6 })),
  svg("text", { class: "headline", y: -9 }, headline),
  svg("text", { y: 12 }, detail),
  ...marks)];
}

// SPDX-License-Identifier: BSD-3-Clause
// Draws the ring. Each node keeps its angle; one that is no member stands outside the track.

import { svg } from "./dom.js";
import { count, shorten, wrap } from "./format.js";
import { shortNameOf } from "./nodes.js";

/** Up to so many nodes are drawn large, with their names. */
const NAMED = 12;
/** Radii of the track and of the nodes outside it, for large and for small nodes. */
const LARGE = { track: 88, outside: 122 };
const SMALL = { track: 128, outside: 152 };
/** Characters in each of a name's two lines, and the distance between these. */
const LINE = { width: 11, height: 13 };

/**
 * A name beside a node needs more room than one above it. Outside the track there is none.
 * @param {string} name @param {boolean} member @param {number} x @param {number} y the direction
 */
function label(name, member, x, y) {
  const lines = wrap(name, LINE.width);
  const width = Math.max(...lines.map((line) => [...line].length));
  const half = (lines.length - 1) * LINE.height / 2;
  const centre = member ? { x: x * (28 + 3.2 * width), y: y * (36 + half) }
    : { x: 0, y: (y < 0 ? -1 : 1) * (27 + half) };
  return svg("text", { class: "name" }, ...lines.map((line, index) =>
    svg("tspan", { x: centre.x, y: centre.y - half + index * LINE.height }, line)));
}

/**
 * @param {ClusterNode} node @param {number} index @param {Map<number, ClusterNode>} nodes
 * @param {boolean} holds
 */
function nodeMark(node, index, nodes, holds) {
  const n = nodes.size;
  const named = n <= NAMED;
  const radii = named ? LARGE : SMALL;
  const size = named ? 16 : Math.min(13, 0.85 * Math.PI * radii.track / n);
  const distance = node.member ? radii.track : radii.outside;
  const [x, y] = [Math.sin(2 * Math.PI * index / n), -Math.cos(2 * Math.PI * index / n)];
  const classes = [node.local && "local", !node.member && "absent", !named && "small"];

  return svg("g", {
    class: classes.filter(Boolean).join(" "),
    transform: `translate(${x * distance} ${y * distance})`,
    "data-node": node.id,
  },
  svg("title", {}, `${node.name} (node ${node.id}): ${node.state}`),
  holds && svg("circle", { class: "halo", r: size + (named ? 5 : 3) }),
  svg("circle", { class: "disc", r: size }),
  size >= 7 && svg("text", { class: "id" }, shorten(String(node.id), 4)),
  named && label(shortNameOf(nodes, node.id, 2 * LINE.width), node.member, x, y));
}

/** @param {Status} status @param {Map<number, ClusterNode>} nodes @param {Point} [latest] */
function caption(status, nodes, latest) {
  if (!status.operational) {
    return ["No token", "the ring is forming"];
  }
  if (status.token_holder !== null) {
    return [shortNameOf(nodes, status.token_holder, 15), "holds the token"];
  }
  return ["Token rotates", latest ? `${count(latest.rotations)} times a second` : ""];
}

/** @param {Status} status @param {Map<number, ClusterNode>} nodes @param {Point} [latest] */
export function ringView(status, nodes, latest) {
  const { track } = nodes.size <= NAMED ? LARGE : SMALL;
  const rotates = status.operational && status.token_holder === null;
  const [headline, detail] = caption(status, nodes, latest);
  const marks = [...nodes.values()].map((node, index) =>
    nodeMark(node, index, nodes, status.operational && node.id === status.token_holder));

  return [svg("svg", { viewBox: "-190 -172 380 344", role: "img",
    "aria-label": `${headline}, ${detail}` },
  svg("circle", { class: status.operational ? "track" : "track forming", r: track }),
  svg("g", {}, rotates && svg("circle", { class: "token", cy: -track, r: 6 })),
  svg("text", { class: "headline", y: -9 }, headline),
  svg("text", { y: 12 }, detail),
  ...marks)];
}

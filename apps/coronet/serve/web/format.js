// SPDX-License-Identifier: BSD-3-Clause
// Numbers with their units, to three significant digits.

/** @param {number} value @param {string[]} units each a thousand times the one before */
function scaled(value, units) {
  let unit = 0;
  while (value >= 999.5 && unit < units.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${Number(value.toPrecision(3))}${units[unit]}`;
}

/** @param {number} value */
export const count = (value) => scaled(Math.round(value * 10) / 10, ["", "k", "M", "G"]);

/** @param {number} value */
export const bytes = (value) => scaled(Math.round(value), [" B", " kB", " MB", " GB"]);

/** @param {number} us */
export const duration = (us) => scaled(us, [" µs", " ms", " s"]);

/** @param {number} n @param {string} noun */
export const plural = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;

/**
 * The time of day, with the date unless that is today.
 * @param {number} ms Unix time
 */
export function clock(ms) {
  const date = new Date(ms);
  const time = date.toLocaleTimeString([], { hourCycle: "h23" });
  return date.toDateString() === new Date().toDateString()
    ? time : `${date.toLocaleDateString([], { month: "short", day: "numeric" })} ${time}`;
}

/** @param {string} text @param {number} length the most characters of the result */
export function shorten(text, length) {
  const characters = [...text];
  return characters.length <= length ? text : `${characters.slice(0, length - 1).join("")}…`;
}

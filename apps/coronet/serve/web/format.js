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

/**
 * Shortens a name so that it still differs from the others: what they share is left out first.
 * @param {string} name @param {string[]} all @param {number} length the most characters
 */
export function abbreviate(name, all, length) {
  const characters = [...name];
  const shared = Math.max(0, ...all.filter((other) => other !== name).map((other) => {
    const theirs = [...other];
    const differs = characters.findIndex((character, index) => character !== theirs[index]);
    return differs === -1 ? characters.length : differs;
  }));
  if (characters.length <= length || shared < length - 3) {
    return shorten(name, length);
  }
  const head = Math.floor(length / 4);
  const rest = length - head - 1;
  const from = Math.min(characters.length - rest, shared - Math.floor(rest / 2));
  return `${characters.slice(0, head).join("")}…${shorten(characters.slice(from).join(""), rest)}`;
}

/**
 * One line, or two that are split near the middle, if possible after a separator.
 * @param {string} text @param {number} width the most characters of a line; text has at most twice
 */
export function wrap(text, width) {
  const characters = [...text];
  const n = characters.length;
  if (n <= width) {
    return [text];
  }
  const breaks = characters.map((_, index) => index)
    .filter((at) => at <= width && n - at <= width && /[-._ ]/.test(characters[at - 1]))
    .sort((a, b) => Math.abs(a - n / 2) - Math.abs(b - n / 2));
  const at = breaks.length !== 0 ? breaks[0] : Math.ceil(n / 2);
  return [characters.slice(0, at).join(""), characters.slice(at).join("")];
}

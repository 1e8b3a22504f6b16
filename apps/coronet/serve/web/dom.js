// SPDX-License-Identifier: BSD-3-Clause
// Builds and updates elements. A string only ever becomes a text node or an attribute's value, so
// no name that comes from the cluster can turn into markup.

/** @param {Element} element @param {object} attributes @param {Content[]} content */
function fill(element, attributes, content) {
  for (const [name, value] of Object.entries(attributes)) {
    element.setAttribute(name, value);
  }
  for (const item of content) {
    if (item) {
      element.append(item);
    }
  }
  return element;
}

/** @param {string} tag @param {object} attributes @param {Content[]} content */
export function html(tag, attributes, ...content) {
  return fill(document.createElement(tag), attributes, content);
}

/** @param {string} tag @param {object} attributes @param {Content[]} content */
export function svg(tag, attributes, ...content) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, content);
}

/** @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** @param {Element} element @param {Element} wanted */
function copyAttributes(element, wanted) {
  for (const name of element.getAttributeNames()) {
    if (!wanted.hasAttribute(name)) {
      element.removeAttribute(name);
    }
  }
  for (const { name, value } of wanted.attributes) {
    if (element.getAttribute(name) !== value) {
      element.setAttribute(name, value);
    }
  }
}

/**
 * Gives an element these children. It changes only what differs, so that selected text, tooltips
 * and animations outlast an update.
 * @param {Element} parent @param {Node[]} children
 */
export function update(parent, children) {
  const present = [...parent.childNodes];
  children.forEach((wanted, index) => {
    const node = present[index];
    if (node === undefined) {
      parent.append(wanted);
    } else if (node instanceof Element && wanted instanceof Element &&
               node.tagName === wanted.tagName) {
      copyAttributes(node, wanted);
      update(node, [...wanted.childNodes]);
    } else if (!node.isEqualNode(wanted)) {
      node.replaceWith(wanted);
    }
  });
  present.slice(children.length).forEach((node) => node.remove());
}

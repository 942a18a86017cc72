// These functions create elements. Strings become text nodes, never markup.
"use strict";

const byId = (id) => document.getElementById(id);

// An attribute whose name begins with "on" is a listener. False and undefined are left out.
function filled(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (value !== false && value !== undefined) element.setAttribute(name, value);
  }
  return fill(element, ...children);
}

function fill(element, ...children) {
  element.replaceChildren(...children.flat().filter((child) => child || child === 0));
  return element;
}

const html = (tag, attributes, ...children) =>
  filled(document.createElement(tag), attributes, children);

const svg = (tag, attributes, ...children) =>
  filled(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

const counted = (count, noun, plural = `${noun}s`) => `${count} ${count === 1 ? noun : plural}`;

// Returns "a, b and c", or "a, b or c".
const listed = (words, last) =>
  [words.slice(0, -1).join(", "), words.at(-1)].filter(Boolean).join(` ${last} `);

const rest = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Scrolls a list, but not the page, until it shows one of its items.
function reveal(list, item) {
  if (!item) return;
  const top = item.offsetTop - list.offsetTop;
  const lowest = top + item.offsetHeight - list.clientHeight;
  list.scrollTop = Math.min(top, Math.max(list.scrollTop, lowest));
}

// These functions turn values into text, and text into elements.

// Creates an element. Data gets into the page only as text, never as HTML.
export function element(tag, className = "", ...content) {
  const made = document.createElement(tag);
  if (className) made.className = className;
  made.append(...content.filter((part) => part !== ""));
  return made;
}

const NUMBER = /(\d[\d.,]*(?: (?:[µm]?s|min|h|days)\b)?)/g;

// Returns a paragraph for update(). Each number is a node of its own.
export function paragraph(className, text) {
  return element("p", className, ...text.split(NUMBER));
}

// Does what replaceChildren() does, but keeps the user's selection. So if a paragraph differs from
// an old one only in its numbers, the old one stays, and gets the new numbers.
export function update(place, paragraphs) {
  const wordsOf = (one) => one.className + one.textContent.replace(NUMBER, "0");
  const unused = new Set(place.children);
  const shown = paragraphs.map((made) => {
    const old = [...unused].find((one) => wordsOf(one) === wordsOf(made));
    if (!unused.delete(old)) return made;
    [...made.childNodes].forEach((node, i) => {
      const before = old.childNodes[i];
      if (node.isEqualNode(before)) return;
      if (node instanceof Text && before instanceof Text) before.data = node.data;
      else before.replaceWith(node);
    });
    return old;
  });
  for (const old of unused) old.remove();
  shown.forEach((one, i) => {
    if (place.children[i] !== one) place.insertBefore(one, place.children[i] ?? null);
  });
}

export function count(value) {
  return Math.round(value).toLocaleString("en");
}

// counted(2, "region") is "2 regions".
export function counted(value, noun) {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

// Shortens large numbers: 12,345 becomes "12.3k".
export function short(value) {
  if (value < 9999.5) return count(value);
  const units = ["k", "M", "G"];
  let unit = 0;
  for (value /= 1000; value >= 999.5 && unit + 1 < units.length; value /= 1000) ++unit;
  return value.toFixed(value < 99.95 ? 1 : 0) + units[unit];
}

// Returns a number of events per second. A small one keeps a decimal.
export function rate(value) {
  return value > 0 && value < 9.95 ? String(Math.max(0.1, Number(value.toFixed(1)))) : short(value);
}

// Returns a short time with two or three digits: "80 µs", "1.5 ms", "240 ms" or "2.1 s".
export function milliseconds(value) {
  if (value === 0) return "0";
  if (value < 0.9995) return `${Math.round(value * 1000)} µs`;
  const [number, unit] = value < 999.5 ? [value, "ms"] : [value / 1000, "s"];
  return `${Number(number.toFixed(number < 9.95 ? 1 : 0))} ${unit}`;
}

export function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  let unit = 0;
  while (value >= 1023.5 && unit + 1 < units.length) {
    value /= 1024;
    ++unit;
  }
  return `${value.toFixed(unit > 0 && value < 9.95 ? 1 : 0)} ${units[unit]}`;
}

export function percent(part) {
  return `${Math.round(part * 100)}%`;
}

// Returns a duration with one unit: "45 s", "12 min", "3 h" or "5 days".
export function duration(seconds) {
  if (seconds < 100) return `${Math.round(seconds)} s`;
  if (seconds < 100 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

const READABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S}]+$/u;

// The servers write other bytes than ASCII as \xNN. Returns a key with its UTF-8 text restored.
export function keyText(escaped) {
  return escaped.replace(/\\\\|(\\x[89a-f][0-9a-f])+/g, (part, isBytes) => {
    if (!isBytes) return part;
    const codes = Uint8Array.from(part.split("\\x").slice(1), (hex) => parseInt(hex, 16));
    const text = new TextDecoder("utf-8", {ignoreBOM: true}).decode(codes);
    return READABLE.test(text) && !text.includes("\ufffd") ? text : part;
  });
}

// Describes the keys of a range. The empty key is the start or the end of all keys.
export function keyRange({start, end}) {
  return `${start === "" ? "start" : keyText(start)} … ${end === "" ? "end" : keyText(end)}`;
}

// Describes an operator: "moves a peer from store 1 to store 4".
export function operatorText({add, remove, leader}) {
  if (add && remove) return `moves a peer from store ${remove} to store ${add}`;
  if (add) return `adds a peer on store ${add}`;
  if (remove) return `removes the peer on store ${remove}`;
  return `makes store ${leader} the leader`;
}

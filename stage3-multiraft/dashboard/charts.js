// This module draws the history as lines.
import {showTip} from "./tip.js";
import {duration, element} from "./text.js";

const HEIGHT = 190;
const LEFT = 60; // for the values
const RIGHT = 80; // for the names of the lines
const TOP = 10;
const BOTTOM = 22; // for the times
const NAME_HEIGHT = 14;
const OVERHANG = 5; // A line reaches so far into a gap, or a short burst would be a speck.
const NAMES_MAX = 8; // With more lines, only the highest and the lowest one have names.

export function shape(tag, attributes, text = "") {
  const made = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.textContent = text;
  return made;
}

// Returns the path of a line through all points. It has a gap where a value is missing.
function pathOf(xs, ys) {
  return ys.map((y, i) => {
    if (y === null) return "";
    const at = (shift) => `${(xs[i] + shift).toFixed(1)} ${y.toFixed(1)}`;
    const start = i === 0 ? `M${at(0)}` : ys[i - 1] === null ? `M${at(-OVERHANG)}` : "";
    return `${start}L${at(0)}${ys[i + 1] === null ? `L${at(OVERHANG)}` : ""}`;
  }).join("");
}

// Returns a round number that is not below `value`. Its quarters are round, too.
function roundUp(value, base) {
  const unit = base ** Math.max(0, Math.floor(Math.log(value / 4) / Math.log(base)));
  const steps = base === 2 ? [1, 1.5, 2] : [1, 2, 3, 4, 5, 6, 8, 10];
  return 4 * unit * steps.find((step) => 4 * unit * step >= value * 0.999);
}

// An axis is a function of all values of a chart. It returns the `marks` that get a label, and the
// function `heightOf`, which maps a value to a number from 0 to 1.

// Returns an axis that starts at 0. `base` is 2 for bytes and 10 for counts.
export const linear = (base) => (values) => {
  const max = roundUp(Math.max(1, ...values), base);
  return {marks: [0, 1, 2, 3, 4].map((i) => (max * i) / 4), heightOf: (value) => value / max};
};

// On this axis, each mark is ten times the one below. So a spike does not flatten the other values.
export function logarithmic(values) {
  const powers = values.filter((value) => value >= 1).map(Math.log10);
  const low = powers.length > 0 ? Math.floor(Math.min(...powers)) : 0;
  const steps = Math.ceil(Math.max(low + 1, ...powers)) - low;
  return {
    marks: Array.from({length: steps + 1}, (_, i) => 10 ** (low + i)),
    heightOf: (value) => Math.max(0, Math.log10(value) - low) / steps,
  };
}

// Draws a small line without axes.
export function sparkline(values) {
  const box = {viewBox: "0 0 100 24", preserveAspectRatio: "none"};
  const drawing = shape("svg", {class: "spark", "aria-hidden": "true", ...box});
  if (values.length < 2) return drawing;
  const max = Math.max(1, ...values);
  const xs = values.map((_, i) => (i / (values.length - 1)) * 100);
  const line = pathOf(xs, values.map((value) => 22 - (value / max) * 20));
  drawing.append(shape("path", {class: "area", d: `${line}L100 24L0 24Z`}));
  drawing.append(shape("path", {d: line}));
  return drawing;
}

// LineChart shows the last hour of several series. Each has a name, a colour and values. `ages` are
// the ages of the values in seconds, the oldest first.
export class LineChart {
  constructor(place, axis, format) {
    Object.assign(this, {place, axis, format, ages: [], series: []});
    place.classList.add("chart");
    place.addEventListener("pointermove", (event) => this.tell(event));
    new ResizeObserver(() => this.draw()).observe(place);
  }

  show(ages, series) {
    Object.assign(this, {ages, series});
    this.draw();
  }

  draw() {
    const width = this.place.clientWidth;
    if (width === 0) return;
    const {ages, series} = this;
    if (ages.length < 2) {
      this.place.replaceChildren(element("p", "empty", "The history begins now."));
      return;
    }
    const right = width - RIGHT;
    const bottom = HEIGHT - BOTTOM;
    const {marks, heightOf} = this.axis(series.flatMap(({values}) => values));
    const y = (value) => (value === null ? null : bottom - heightOf(value) * (bottom - TOP));
    this.xs = ages.map((age) => right - (age / ages[0]) * (right - LEFT));
    const drawing = shape("svg", {width, height: HEIGHT, role: "img"});
    for (const value of marks) {
      const level = y(value);
      drawing.append(
        shape("line", {class: "grid", x1: LEFT, x2: right, y1: level, y2: level}),
        shape("text", {x: LEFT - 8, y: level + 4, "text-anchor": "end"}, this.format(value)),
      );
    }
    drawing.append(
      shape("text", {x: LEFT, y: HEIGHT - 4}, `${duration(ages[0])} ago`),
      shape("text", {x: right, y: HEIGHT - 4, "text-anchor": "end"}, "now"),
    );
    for (const {colour, values} of series) {
      const many = series.length > NAMES_MAX ? "many" : "";
      const d = pathOf(this.xs, values.map(y));
      drawing.append(shape("path", {class: `line ${many} ${colour}`, d}));
    }
    drawing.append(...namesOf(series, y, right));
    this.cursor = shape("line", {class: "cursor", y1: TOP, y2: bottom, x1: -9, x2: -9});
    drawing.append(this.cursor);
    this.place.replaceChildren(drawing);
  }

  // Shows all values at the time under the pointer.
  tell(event) {
    if (this.ages.length < 2) return;
    const x = event.clientX - this.place.getBoundingClientRect().left;
    const distances = this.xs.map((other) => Math.abs(other - x));
    const at = distances.indexOf(Math.min(...distances));
    this.cursor.setAttribute("x1", this.xs[at]);
    this.cursor.setAttribute("x2", this.xs[at]);
    const known = this.series.filter(({values}) => values[at] !== null);
    known.sort((a, b) => b.values[at] - a.values[at]);
    const rows = known.map(({name, colour, values}) => (
        {colour, text: `${name}: ${this.format(values[at])}`}));
    showTip(event, this.place, `${duration(this.ages[at])} ago`, rows);
  }
}

// Returns the names of the lines, at the height of their last values. They do not overlap.
function namesOf(series, y, right) {
  let shown = series.map(({name, colour, values}) => (
      {name, colour, at: y(values.findLast((value) => value !== null) ?? 0)}));
  shown.sort((a, b) => a.at - b.at);
  if (shown.length > NAMES_MAX) shown = [shown[0], shown.at(-1)];
  const room = HEIGHT - BOTTOM - (shown.length - 1) * NAME_HEIGHT;
  let lowest = -NAME_HEIGHT;
  return shown.map(({name, colour, at}, i) => {
    lowest = Math.max(lowest + NAME_HEIGHT, Math.min(at, room + i * NAME_HEIGHT));
    return shape("text", {class: `name ${colour}`, x: right + 7, y: lowest + 4}, name);
  });
}

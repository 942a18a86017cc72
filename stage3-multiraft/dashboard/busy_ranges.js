// This module shows the busiest ranges of keys. Each has a strip whose colour follows its requests.
import {shape} from "./charts.js";
import {duration, element, keyRange, short} from "./text.js";
import {showTip} from "./tip.js";

const OPACITY_MIN = 0.08; // Few requests must differ from none.

function stripOf(range, ages, max) {
  const box = {viewBox: `0 0 ${ages.length} 1`, preserveAspectRatio: "none"};
  const strip = shape("svg", {class: "strip", "aria-hidden": "true", ...box});
  range.requests.forEach((requests, x) => {
    if (requests === null) return;
    const opacity = Math.max(OPACITY_MIN, requests / max).toFixed(2);
    strip.append(shape("rect", {x, width: 1, height: 1, opacity}));
  });
  strip.addEventListener("pointermove", (event) => {
    const {left, width} = strip.getBoundingClientRect();
    const index = Math.floor(((event.clientX - left) / width) * ages.length);
    const at = Math.max(0, Math.min(ages.length - 1, index));
    const requests = range.requests[at];
    const text = requests === null ? "not among the busiest" : `${short(requests)} accesses/s`;
    showTip(event, strip.closest("section"), `${duration(ages[at])} ago`,
        [{text: keyRange(range)}, {text}]);
  });
  return strip;
}

let shown = null;

export function showBusyRanges(place, past) {
  if (past === shown) return;
  shown = past;
  const {ages, ranges} = past;
  if (ranges.length === 0) {
    place.replaceChildren(element("p", "empty", "No region has reported requests yet."));
    return;
  }
  const max = Math.max(...ranges.flatMap(({requests}) => requests));
  const rows = ranges.map((range) => {
    const now = range.requests.at(-1);
    const keys = element("b", "", keyRange(range));
    keys.title = keyRange(range);
    // The region of an earlier range may have been split, merged or moved since.
    const ago = duration(ages[range.requests.findLastIndex((requests) => requests !== null)]);
    const where = element("span", "dim",
        now === null ? `busy until ${ago} ago` : `Region ${range.region} on store ${range.store}`);
    return element("div", "range", element("div", "keys", keys, where), stripOf(range, ages, max),
        now === null ? element("span", "dim", "earlier") : element("span", "", `${short(now)}/s`));
  });
  const times = element("div", "times", element("span", "", `${duration(ages[0])} ago`),
      element("span", "", element("i", "scale"), `0 to ${short(max)} accesses/s`),
      element("span", "", "now"));
  place.replaceChildren(...rows, element("div", "range", element("div", "keys"), times));
}

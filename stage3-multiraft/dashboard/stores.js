// This module shows the table of the stores.
import {answers, fillOf} from "./findings.js";
import {bytes, count, duration, element, percent, short} from "./text.js";

const STATES = {
  up: ["good", "up"],
  leaving: ["neutral", "leaves"],
  silent: ["warn", "silent"],
  dead: ["bad", "dead"],
};

// Returns a number with a bar that compares it with those of other stores.
export function meter(text, part, colour) {
  const bar = element("i", colour);
  bar.style.width = percent(Math.min(1, part));
  return element("div", "meter", element("span", "", text), element("div", "track", bar));
}

function stateOf({state, is_stalled: isStalled}) {
  const [level, word] = isStalled && state === "up" ? ["warn", "stalled"] : STATES[state];
  return element("span", `pill ${level}`, word);
}

function diskOf(store) {
  if (store.disk_bytes === 0) return element("span", "dim", "unknown");
  const fill = fillOf(store);
  const text = `${percent(fill)} of ${bytes(store.disk_bytes)}`;
  return meter(text, fill, fill > 0.9 ? "bad" : fill > 0.8 ? "warn" : "plain");
}

export function storeName(id, colour) {
  return element("b", "", element("i", `dot ${colour}`), `Store ${id}`);
}

function nameOf(store, colour) {
  const name = storeName(store.id, colour);
  const place = [store.address, store.location].filter(Boolean).join(" · ");
  return element("div", "", name, element("span", "dim", place));
}

// Each column has a title and a function that returns the cell of a store.
function columnsOf(stores, colours) {
  const compared = (key, format, among = stores) => {
    const max = Math.max(1, ...among.map((store) => store[key]));
    return (store) => meter(format(store[key]), store[key] / max, colours.get(store.id));
  };
  // The last report of a store that does not answer says nothing about its work.
  const work = (key, format) => {
    const cellOf = compared(key, format, stores.filter(answers));
    return (store) => (answers(store) ? cellOf(store) : element("span", "dim", "none"));
  };
  return [
    ["Store", (store) => nameOf(store, colours.get(store.id))],
    ["State", stateOf],
    ["Leaders", work("leaders", count)],
    ["Peers", compared("peers", count)],
    ["Lagging", ({lagging}) => element("span", lagging > 0 ? "warn" : "dim", count(lagging))],
    ["Requests/s", work("requests_per_second", short)],
    ["Data", compared("data_bytes", bytes)],
    ["Disk", diskOf],
    ["Last report", ({silent_seconds: age}) => element("span", "dim", `${duration(age)} ago`)],
  ];
}

export function showStores(table, {stores}, colours) {
  showTable(table, columnsOf(stores, colours), stores);
}

export function showTable(table, columns, stores) {
  const head = element("tr", "", ...columns.map(([title]) => element("th", "", title)));
  const rows = stores.map((store) => element("tr", "", ...columns.map(([title, cellOf]) => {
    const cell = element("td", "", cellOf(store));
    cell.dataset.title = title; // On a phone, each cell shows its title.
    return cell;
  })));
  table.replaceChildren(element("thead", "", head), element("tbody", "", ...rows));
}

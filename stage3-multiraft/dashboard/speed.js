// This module shows how fast the stores are, and why. Its data comes from /load and /load-history.
import {showBusyRanges} from "./busy_ranges.js";
import * as causes from "./causes.js";
import {LineChart, linear, logarithmic} from "./charts.js";
import {meter, showTable, storeName} from "./stores.js";
import {
  bytes, counted, element, keyText, milliseconds, paragraph, percent, rate, update,
} from "./text.js";

const CAUSES_MAX = 4;
const PERCENTILES = [[99, "strong"], [90, "accent"], [50, "weak"]];
const EVENTS = [
  ["errors", "Errors", "bad"],
  ["retries", "Retries", "weak"],
  ["conflicts", "Conflicts", "orange"],
  ["lock_waits", "Lock waits", "accent"],
];

const at = (id) => document.getElementById(id);
// A chart has whole numbers on its axis, so it gets microseconds and percents.
const microseconds = (value) => milliseconds(value / 1000);
const scaled = (values, factor) => values.map((value) => (value === null ? null : value * factor));
const charts = {
  read: new LineChart(at("reads"), logarithmic, microseconds),
  write: new LineChart(at("writes"), logarithmic, microseconds),
  events: new LineChart(at("events"), linear(10), rate),
  syncs: new LineChart(at("syncs"), logarithmic, microseconds),
  processors: new LineChart(at("processors"), linear(10), (value) => percent(value / 100)),
  memory: new LineChart(at("memory"), linear(2), bytes),
};

// Shows the page's part about speed, unless `load` is null. Returns whether something is slow.
export function showSpeed({stores, unavailable}, load, past, colours) {
  const hasLoad = load !== null && load.stores.length > 0;
  at("speed").hidden = !hasLoad;
  if (!hasLoad) return false;
  const found = causes.causesOf({...load, unavailable});
  update(at("causes"), found.slice(0, CAUSES_MAX).map(({level, text}) => (
      paragraph(`cause ${level}`, text))));
  const missing = stores.filter(({id}) => !load.stores.some((store) => store.id === id)).length;
  at("missing").textContent = missing === 0 ? "" :
      `The figures lack ${counted(missing, "store")}, which may be silent.`;
  showTable(at("loads"), columnsOf(load.stores, colours), load.stores);
  const hot = load.hot_key;
  at("hot").textContent = !hot ? "" :
      `The busiest key is “${keyText(hot.key)}”, with ${percent(hot.share)} of all accesses.`;
  if (past) showPast(past, colours);
  return found[0].level === "warn";
}

function marked(text, isHigh, isZero = false) {
  return element("span", isHigh ? "high" : isZero ? "dim" : "", text);
}

function latencyOf(store, kind) {
  if (store[`${kind}s`] === 0) return element("span", "dim", "none");
  const times = [50, 99].map((part) => milliseconds(store[`${kind}_p${part}_ms`]));
  return marked(times.join(" / "), causes.isSlow(store, kind));
}

// `limit` is 0 if the store does not know it.
function usageOf(text, used, limit, isFull) {
  if (limit === 0) return element("span", "dim", "unknown");
  return meter(text, used / limit, isFull ? "bad" : "plain");
}

function columnsOf(stores, colours) {
  const counter = (key, isHigh) => (store) => (
      marked(rate(store[key]), isHigh(store), store[key] === 0));
  // Stores without transactions do not count commits.
  const commits = ({commits: value}) => (
      marked(value === null ? "unknown" : rate(value), false, !value));
  return [
    ["Store", ({id}) => storeName(id, colours.get(id) ?? "")],
    ["Reads, 50% / 99%", (store) => latencyOf(store, "read")],
    ["Writes, 50% / 99%", (store) => latencyOf(store, "write")],
    ...(stores.some((store) => store.commits !== null) ? [["Commits/s", commits]] : []),
    ["Errors/s", counter("errors", causes.hasErrors)],
    ["Conflicts/s", counter("conflicts", causes.hasConflicts)],
    ["Lock waits/s", counter("lock_waits", causes.hasLockWaits)],
    ["Sync", (store) => marked(milliseconds(store.sync_ms), causes.hasSlowDisk(store, stores))],
    ["Processors", (store) => usageOf(
        `${store.processors_used.toFixed(2)} of ${store.processors}`,
        store.processors_used, store.processors, causes.hasFullProcessors(store))],
    ["Memory", (store) => usageOf(
        `${bytes(store.memory_bytes)} of ${bytes(store.memory_limit_bytes)}`,
        store.memory_bytes, store.memory_limit_bytes, causes.hasFullMemory(store))],
  ];
}

function showPast(past, colours) {
  const {ages, cluster, stores} = past;
  for (const kind of ["read", "write"]) {
    charts[kind].show(ages, PERCENTILES.map(([part, colour]) => (
        {name: `${part}%`, colour, values: scaled(cluster[`${kind}_p${part}_ms`] ?? [], 1000)})));
  }
  charts.events.show(ages, EVENTS.map(([key, name, colour]) => (
      {name, colour, values: cluster[key] ?? []})));
  const series = (key, factor) => stores.filter(({id}) => colours.has(id)).map(
      ({id, [key]: values}) => (
          {name: `Store ${id}`, colour: colours.get(id), values: scaled(values, factor)}));
  charts.syncs.show(ages, series("sync_ms", 1000));
  charts.processors.show(ages, series("processors_used", 100));
  charts.memory.show(ages, series("memory_bytes", 1));
  showBusyRanges(at("busy"), past);
}

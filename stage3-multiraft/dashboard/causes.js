// This module says why requests are slow, from the answer to /load.
import {bytes, counted, keyText, milliseconds, percent, rate} from "./text.js";

// Requests are slow if half of them, or one in a hundred, take this long.
const SLOW_MEDIAN_MS = 25;
const SLOW_TAIL_MS = 100;
const RATE_MIN = 0.5; // Fewer events per second are chance.
const SLOW_SYNC_MS = 20;
const SLOW_STARVED_SYNC_MS = 100; // The time of a sync includes the waits for a processor.
const SYNC_FACTOR_MAX = 4; // A store that waits for processors syncs this much slower than others.
const FULL = 0.9; // of the processors or of the memory
const AWAITED_MAX = 0.5; // So many threads of a store may wait for a processor, on average.
const WAITERS_MAX = 0.5; // So many requests may wait for a lock, on average.
const CONFLICTS_MAX = 0.1; // of the prewrites
const ERRORS_MAX = 0.05; // of the requests
const RETRIES_MAX = 0.2;
const LONG_WAIT_MS = 400; // Clients repeat a longer wait, so the stores do not see its real length.
const HOT_SHARE = 0.3; // of all accesses, or of all conflicts and waits
const HOT_RATE = 100; // Without conflicts, a key with fewer accesses per second does no harm.

// `kind` is "read" or "write". Few requests count only if most of them are very slow.
export function isSlow(figures, kind) {
  const [median, tail] = [50, 99].map((part) => figures[`${kind}_p${part}_ms`]);
  if (figures[`${kind}s`] < RATE_MIN) return figures[`${kind}s`] > 0 && median >= SLOW_TAIL_MS;
  return median >= SLOW_MEDIAN_MS || tail >= SLOW_TAIL_MS;
}

export function hasSlowDisk(store, stores) {
  if (store.sync_ms < SLOW_SYNC_MS) return false;
  const others = Math.max(0, ...stores.filter((one) => one !== store).map((one) => one.sync_ms));
  const standsOut = others > 0 && store.sync_ms >= SYNC_FACTOR_MAX * others;
  return standsOut || store.sync_ms >= SLOW_STARVED_SYNC_MS || !isStarved(store);
}

export const hasFullMemory = ({memory_bytes: used, memory_limit_bytes: limit}) =>
  limit > 0 && used >= FULL * limit;
export const hasFullProcessors = ({processors_used: used, processors}) =>
  processors > 0 && used >= FULL * processors;
export const hasLockWaits = (figures) => figures.lock_waiters >= WAITERS_MAX;
export const hasConflicts = ({conflicts, prewrites}) =>
  conflicts >= Math.max(RATE_MIN, CONFLICTS_MAX * prewrites);
export const hasErrors = ({errors, requests}) =>
  errors >= Math.max(RATE_MIN, ERRORS_MAX * requests);

// Returns sentences, the most likely cause first. Each has a level and a text. The level of the
// first one is "warn" if applications are slowed down. `load` may also have the number of the
// regions that are `unavailable`.
export function causesOf(load) {
  const slowness = slownessOf(load);
  const isWriting = slowness?.kind === "write";
  const machines = machineCauses(load.stores);
  // A slow machine also makes transactions hold their locks for longer, so it comes first.
  const blamed = machines.filter(({onlyWrites}) => slowness && (isWriting || !onlyWrites));
  const found = blamed.map(({cause, advice}, i) => ({
    level: "warn",
    text: i === 0 ? `${slowness.text} The likely cause is that ${cause}. ${advice}` :
        `Also, ${cause}. ${advice}`,
  }));
  if (load.unavailable > 0) {
    const text = "Requests fail or wait, because regions cannot serve them. The findings say why.";
    found.unshift({level: "warn", text});
  }
  found.push(...contention(load), ...refusals(load));
  if (slowness && found.length === 0) found.push(unexplained(slowness, load));
  if (found.length === 0) found.push(allWell(load.cluster));
  for (const {cause, isRisk} of machines.filter((one) => !blamed.includes(one))) {
    if (isRisk) found.push({level: "note", text: `It is a risk that ${cause}.`});
  }
  return found;
}

// Describes the slow kind of requests, in the cluster or else on one store. Returns null if no
// requests are slow.
function slownessOf({cluster, stores}) {
  for (const [kind, name] of [["write", "Writes"], ["read", "Reads"]]) {
    const figures = [cluster, ...stores].find((one) => isSlow(one, kind));
    if (!figures) continue;
    const where = figures === cluster ? "" : ` on store ${figures.id}`;
    const [median, tail] = [50, 99].map((part) => milliseconds(figures[`${kind}_p${part}_ms`]));
    return {kind, text: `${name} are slow${where}: half take over ${median}, and 1% over ${tail}.`};
  }
  return null;
}

// Each kind of cause names only the worst store, and counts the others.
function machineCauses(stores) {
  const worst = (has, measure, describe) => {
    const found = stores.filter(has).sort((a, b) => measure(b) - measure(a));
    if (found.length === 0) return [];
    const more = found.length > 1 ? `, like ${counted(found.length - 1, "other")},` : "";
    return [describe(found[0], `store ${found[0].id}${more}`)];
  };
  return [
    ...worst((store) => hasSlowDisk(store, stores), (store) => store.sync_ms, (store, name) => ({
      cause: `${name} has a slow disk: a sync takes ${milliseconds(store.sync_ms)}`,
      advice: "Check the disk, and what else uses it.",
      onlyWrites: true,
      isRisk: true,
    })),
    ...worst((store) => store.write_stalls > 0, (store) => store.write_stalls, (_, name) => ({
      cause: `${name} holds writes back until it has compacted its tables`,
      advice: "Write less at once, or add stores.",
      onlyWrites: true,
    })),
    ...worst(hasFullProcessors, (store) => store.processors_used, (store, name) => ({
      cause: `${name} uses ${percent(store.processors_used / store.processors)} of its processors`,
      advice: "Add processors or stores.",
      isRisk: true,
    })),
    ...worst(hasFullMemory, (store) => store.memory_bytes, (store, name) => ({
      cause: `${name} uses ${bytes(store.memory_bytes)} of its ` +
          `${bytes(store.memory_limit_bytes)} of memory`,
      advice: "Add memory, or lower the setting memory_bytes.",
      isRisk: true,
    })),
    ...worst(isStarved, (store) => store.processors_awaited, (_, name) => ({
      cause: `${name} waits for processors that other programs use`,
      advice: "Give it a machine of its own.",
    })),
  ];
}

function isStarved(store) {
  return store.processors_awaited >= Math.max(AWAITED_MAX, store.processors_used) &&
      !hasFullProcessors(store);
}

function placeOf({key, store}) {
  return `“${keyText(key)}” on store ${store}`;
}

function contention({cluster, contended_key: contended}) {
  const symptoms = [];
  const wait = (1000 * cluster.lock_waiters) / Math.max(cluster.lock_waits, 0.001);
  const hasLongWaits = hasLockWaits(cluster) && wait >= LONG_WAIT_MS;
  if (hasLongWaits) {
    const waiters = Math.round(cluster.lock_waiters);
    const who = `${counted(waiters, "request")} ${waiters === 1 ? "waits" : "wait"}`;
    symptoms.push(`${who} for a lock, for ${milliseconds(wait)} or longer`);
  } else if (hasLockWaits(cluster)) {
    const who = `${rate(cluster.lock_waits)} requests per second`;
    symptoms.push(`${who} wait ${milliseconds(wait)} for a lock`);
  }
  if (hasConflicts(cluster)) {
    const part = percent(Math.min(1, cluster.conflicts / cluster.prewrites));
    symptoms.push(`${part} of the attempts to commit meet a conflict`);
  }
  if (cluster.deadlocks >= RATE_MIN) {
    symptoms.push(`there are ${rate(cluster.deadlocks)} deadlocks per second`);
  }
  if (symptoms.length === 0) return [];
  const cause = contentionCause(contended, hasLongWaits, hasConflicts(cluster));
  const text = `Transactions hinder each other: ${symptoms.join(", and ")}. ${cause}`;
  return [{level: "warn", text}];
}

function contentionCause(contended, hasLongWaits, isRepeating) {
  if (!contended || contended.share < HOT_SHARE) {
    return '"tinykv-ctl locks" names the locked keys. Keep transactions short.';
  }
  const where = `${placeOf(contended)} has ${percent(contended.share)} of the conflicts and waits`;
  if (hasLongWaits) {
    return `The key ${where}. "tinykv-ctl locks" shows who holds it. Keep transactions short.`;
  }
  const advice = isRepeating ?
      'Change a counter with "add", and read other values with "get_for_update", so that ' +
          "transactions wait in line instead of repeating. Or spread its writes over more keys." :
      'With "add" and "get_for_update", its writers take turns. Keep transactions short, or ' +
          "spread its writes over more keys.";
  return `The likely cause is a hot key: ${where}. ${advice}`;
}

function refusals({cluster, unavailable}) {
  const part = (some) => percent(some / cluster.requests);
  return [
    hasErrors(cluster) && {
      level: "warn",
      text: `${part(cluster.errors)} of the requests fail. The clients get the reasons.`,
    },
    !unavailable && cluster.retries >= Math.max(RATE_MIN, RETRIES_MAX * cluster.requests) && {
      level: "warn",
      text: `Clients must repeat ${part(cluster.retries)} of their requests. The likely cause is ` +
          "that regions split or change their leaders, or that a store is too busy.",
    },
  ].filter(Boolean);
}

function unexplained(slowness, {hot_key: hot}) {
  const cause = hot?.share >= HOT_SHARE && hot.per_second >= HOT_RATE ?
      `The likely cause is a hot key: ${placeOf(hot)} gets ${percent(hot.share)} of all ` +
          "accesses. No split can spread one key." :
      "No disk, processor or lock explains it. Check the network between the servers, and " +
          "whether the requests are large.";
  return {level: "warn", text: `${slowness.text} ${cause}`};
}

function allWell(cluster) {
  const times = ["read", "write"].filter((kind) => cluster[`${kind}s`] > 0).map((kind) => (
      `${kind}s within ${milliseconds(cluster[`${kind}_p99_ms`])}`));
  if (times.length === 0 && cluster.requests > 0) {
    const text = `The stores get ${rate(cluster.requests)} requests per second, but these are ` +
        "refused, or only handle locks or whole ranges.";
    return {level: "note", text};
  }
  if (times.length === 0) return {level: "good", text: "The stores get no reads or writes."};
  return {
    level: "good",
    text: `Nothing points at the stores: they answer 99% of the ${times.join(", and of the ")}. ` +
        "If an application is slow, look at its own work and at its network.",
  };
}

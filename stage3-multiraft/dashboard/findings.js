// This module says what is wrong with the cluster, and what an operator can do.
import {counted, duration, percent} from "./text.js";

const FILL_MAX = 0.9; // A store with a fuller disk gets no new peers.
const START_SECONDS = 60; // After this time, all regions should have reported to a new leader.
const LEVELS = ["bad", "warn", "note"];

// Returns the findings, the worst ones first. Each has a level and a text. `silentMembers` has the
// ids of the schedulers that do not answer, and `reported` is the content of /findings.
export function findingsOf(cluster, silentMembers = [], reported = []) {
  if (cluster.stores.length === 0) {
    return [{level: "note", text: "The cluster has no stores yet. Start the first one."}];
  }
  // This page knows more about a silent server than /findings does, but less about all others.
  const living = reported.filter(({cause}) => cause !== "silent");
  const isExplained = (name) => living.some(({server, problem}) => server === name && problem);
  const stores = cluster.stores.filter(({id}) => !isExplained(`store ${id}`))
      .map((store) => withRemedy(storeFinding(store, cluster), `store ${store.id}`, reported));
  const members = silentMembers.filter((id) => !isExplained(`scheduler ${id}`)).map((id) => ({
    level: "warn",
    text: `Scheduler ${id} does not answer. Start it, because most schedulers must run.`,
  }));
  const found = [...regionFindings(cluster), ...living.map(serverFinding), ...stores, ...members];
  return found.filter(Boolean).sort((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level));
}

// Converts an element of /findings, which has the words of "tinykv-ctl doctor".
export function serverFinding({problem, note, remedy}) {
  const text = (problem ?? note).replace(/^./, (first) => first.toUpperCase());
  return {level: problem ? "warn" : "note", text: `${text}. To do: ${remedy}`};
}

// Adds the advice of "tinykv-ctl doctor" to this page's own warning about a silent server.
function withRemedy(finding, name, reported) {
  const silence = reported.find(({server, cause}) => server === name && cause === "silent");
  if (!silence || finding?.level !== "warn") return finding;
  return {...finding, text: `${finding.text} To do: ${silence.remedy}`};
}

function regionFindings(cluster) {
  const {stores, replicas, unavailable, too_few_peers: weak} = cluster;
  const inService = stores.filter(({state}) => state === "up").length;
  const remedy = stores.some(isSilent) ? "Start the silent ones, or add a store." : "Add a store.";
  return [
    unavailable > 0 && {
      level: "bad",
      text: `${counted(unavailable, "region")} cannot serve requests, because the leader or most ` +
          'of the peers do not work. "tinykv-ctl doctor" says what to do.',
    },
    !cluster.is_complete && startFinding(cluster),
    inService < replicas && {
      level: "warn",
      text: `Each region should have ${counted(replicas, "peer")}, but only ` +
          `${counted(inService, "store")} can take them. ${remedy}`,
    },
    cluster.stores_left_out > 0 && {
      level: "note",
      text: `This page leaves out ${counted(cluster.stores_left_out, "store")}. ` +
          "tinykv-ctl shows all.",
    },
    inService >= replicas && weak > 0 && {
      level: "warn",
      text: `${counted(weak, "region")} ${weak === 1 ? "has" : "have"} fewer than ` +
          `${counted(replicas, "working peer")}.`,
    },
  ];
}

function startFinding({leads_seconds: leads}) {
  if (leads < START_SECONDS) {
    return {level: "note", text: "A new scheduler leads. Some regions have yet to report."};
  }
  return {level: "bad", text: "No leader reports the regions of some keys. Check the stores."};
}

function isSilent({state}) {
  return state === "silent" || state === "dead";
}

// A stalled store is noticed long before it counts as silent.
export function answers(store) {
  return !isSilent(store) && !store.is_stalled;
}

// Returns undefined if the store needs no attention.
function storeFinding(store, cluster) {
  const name = `Store ${store.id}`;
  const fill = fillOf(store);
  if (isSilent(store)) return silenceFinding(store, cluster);
  if (store.trouble) return {level: "warn", text: `${name} ${store.trouble}.`};
  if (store.state === "leaving") {
    const rest = `It still has ${counted(store.peers, "peer")}.`;
    return {level: "note", text: `${name} leaves the cluster. ${rest}`};
  }
  if (fill > FILL_MAX) {
    return {level: "warn", text: `The disk of store ${store.id} is ${percent(fill)} full.`};
  }
  if (store.is_busy) {
    return {level: "warn", text: `${name} takes no new peers at the moment. Its status says why.`};
  }
  return undefined;
}

// This is the rule of StoreTable::CanTake().
function takesPeers(store) {
  return store.state === "up" && answers(store) && !store.is_busy && fillOf(store) <= FILL_MAX;
}

function silenceFinding(store, cluster) {
  const silence = `Store ${store.id} has been silent for ${duration(store.silent_seconds)}.`;
  const peers = counted(store.peers, "peer");
  if (store.peers === 0) {
    const advice = `"tinykv-ctl store offline ${store.id}" removes it from the cluster.`;
    return {level: "note", text: `${silence} It has no peers. ${advice}`};
  }
  const warning = (text) => ({level: "warn", text: `${silence} ${text}`});
  // A region without a quorum cannot get new peers.
  if (cluster.unavailable > 0) return warning(`It has ${peers}.`);
  if (cluster.stores.filter(takesPeers).length + cluster.stores_left_out < cluster.replicas) {
    return warning(`Too few other stores can take its ${peers}.`);
  }
  if (store.state === "dead") return warning(`The scheduler is replacing its ${peers}.`);
  const rest = cluster.replace_after_seconds - store.silent_seconds;
  if (rest <= 0) return warning(`It has ${peers}.`); // The scheduler suspects that it still runs.
  return warning(`Its ${peers} will be replaced in ${duration(rest)}.`);
}

export function fillOf({disk_bytes: disk, free_bytes: free}) {
  return disk === 0 ? 0 : 1 - free / disk;
}

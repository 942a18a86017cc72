// This module keeps the page up to date.
import {LineChart, sparkline} from "./charts.js";
import {findingsOf} from "./findings.js";
import {KeyMap} from "./key_map.js";
import {showStores} from "./stores.js";
import {bytes, count, counted, duration, element, operatorText, short} from "./text.js";

const INTERVAL = 2000; // ms
const HISTORY_INTERVAL = 10_000; // ms
const TIMEOUT = 5000; // ms
const AGE_MAX = 10; // seconds; an older view means that the scheduler hangs
const OTHERS = "If there are others, one of them leads now.";
const FINDINGS_MAX = 6;
const COLOURS = 8; // With more stores, all have the same colour.

const at = (id) => document.getElementById(id);
const map = new KeyMap(at("map"));
const leaders = new LineChart(at("leaders"), 10, short);
const data = new LineChart(at("data"), 2, bytes);

let history = null;
let historyTime = 0;
let answerTime = 0;

// ---- Requests ----------------------------------------------------------------------------------

async function ask(path) {
  const response = await fetch(path, {signal: AbortSignal.timeout(TIMEOUT)});
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  return response.json();
}

async function refresh() {
  try {
    const answer = await ask("cluster");
    if (answer.cluster && Date.now() - historyTime >= HISTORY_INTERVAL) {
      history = await ask("history");
      historyTime = Date.now();
    }
    answerTime = Date.now();
    show(answer);
  } catch (error) {
    console.debug(error);
    const time = answerTime ? ` for ${duration((Date.now() - answerTime) / 1000)}` : "";
    showTrouble("does not answer", `This scheduler has not answered${time}. ${OTHERS}`);
  }
  setTimeout(refresh, INTERVAL);
}

// ---- The head ----------------------------------------------------------------------------------

function showVerdict(className, text) {
  at("verdict").className = `pill ${className}`;
  at("verdict").textContent = text;
}

function showFindings(findings) {
  const shown = findings.slice(0, FINDINGS_MAX);
  const more = findings.length - shown.length;
  if (more > 0) shown.push({level: "note", text: `There are ${counted(more, "finding")} more.`});
  at("findings").replaceChildren(
      ...shown.map(({level, text}) => element("p", `finding ${level}`, text)));
}

// Shows that the rest of the page is old.
function showTrouble(verdict, text) {
  document.body.classList.add("stale");
  at("summary").textContent = "";
  showVerdict("bad", verdict);
  showFindings([{level: "bad", text}]);
}

// Returns the address of another member's page. The members tell each other only where they serve
// clients. So this assumes that the two ports of each member have the same distance.
function pageOf(member, self) {
  const page = new URL(member.url);
  page.port = Number(page.port) + Number(location.port || 80) - Number(new URL(self.url).port);
  return page.href;
}

function linkTo(member, self, text) {
  const link = element("a", "", text);
  link.href = pageOf(member, self);
  return link;
}

function showMembers(members, self, leader) {
  at("members").replaceChildren(...members.map((member) => {
    const text = `Scheduler ${member.id}${member === leader ? " (leads)" : ""}`;
    return member === self ? element("b", "", text) : linkTo(member, self, text);
  }));
}

function show({cluster, age, members, ...ids}) {
  const self = members.find(({id}) => id === ids.self);
  const leader = members.find(({id}) => id === ids.leader);
  showMembers(members, self, leader);
  if (age > AGE_MAX) {
    return showTrouble("hangs", `The scheduler hangs. This was its state ${duration(age)} ago.`);
  }
  document.body.classList.remove("stale");
  at("cluster").hidden = !cluster;
  at("summary").textContent = "";
  if (cluster) return showCluster(cluster);
  showVerdict("", "follows");
  if (!leader) {
    return showFindings([{level: "warn", text: "No scheduler leads. Most of them must run."}]);
  }
  const text = `Scheduler ${leader.id} leads. Only the leader knows the cluster. `;
  const link = linkTo(leader, self, "Open its page");
  at("findings").replaceChildren(element("p", "finding note", text, link));
}

// ---- The cluster -------------------------------------------------------------------------------

// Returns a level and a word.
function verdictOf(cluster, findings) {
  if (findings[0]?.level === "bad") return ["bad", "unavailable"];
  if (findings[0]?.level === "warn") return ["warn", "degraded"];
  return cluster.is_complete ? ["good", "healthy"] : ["", "starting"];
}

function showCluster(cluster) {
  const {stores, regions, ranges, replicas} = cluster;
  const findings = findingsOf(cluster);
  at("title").textContent = document.title = `Cluster ${cluster.id}`;
  at("cluster").hidden = stores.length === 0;
  showVerdict(...verdictOf(cluster, findings));
  showFindings(findings);
  if (findings.length === 0) {
    const which = regions === 1 ? "The region has" : "All regions have";
    at("summary").textContent = `${which} ${counted(replicas, "working peer")}.`;
  }
  const perColumn = Math.round(regions / Math.max(1, ranges.length));
  at("columns").textContent =
      regions > ranges.length ? `Each column has about ${counted(perColumn, "region")}.` : "";
  const hasMany = stores.length > COLOURS;
  const colours = new Map(stores.map(({id}, i) => [id, `store-${hasMany ? 0 : i}`]));
  showTiles(cluster);
  map.show(cluster, colours);
  showStores(at("stores"), cluster, colours);
  showHistory(colours);
  showOperators(cluster);
}

function showTiles({stores, regions, bytes: size, operators}) {
  const up = stores.filter(({state}) => state === "up" || state === "leaving");
  const requests = up.reduce((total, store) => total + store.requests_per_second, 0);
  const lagging = stores.reduce((total, store) => total + store.lagging, 0);
  const tiles = [
    ["Answering stores", `${up.length} of ${stores.length}`, "stores_up"],
    ["Regions", count(regions), "regions"],
    ["Data in one copy", bytes(size), "bytes"],
    ["Requests per second", short(requests), "requests"],
    ["Running operators", count(operators), "operators"],
    ["Lagging peers", count(lagging), "lagging"],
  ];
  at("tiles").replaceChildren(...tiles.map(([name, value, series]) => element(
      "div", "panel tile", element("span", "", name), element("b", "", value),
      history ? sparkline(history[series]) : "")));
}

function showHistory(colours) {
  if (!history) return;
  const stores = history.stores.filter(({id}) => colours.has(id));
  const series = (key) => stores.map((store) => (
      {name: `Store ${store.id}`, colour: colours.get(store.id), values: store[key]}));
  leaders.show(history.ages, series("leaders"));
  data.show(history.ages, series("bytes"));
}

// `end` describes the time of an operator.
function operatorList(operators, nothing, end) {
  if (operators.length === 0) return element("p", "empty", nothing);
  return element("ul", "operators", ...operators.map((operator) => element(
      "li", "", element("b", "", `Region ${operator.region}`),
      element("span", "", operatorText(operator)), end(operator))));
}

function showOperators({running, ended}) {
  at("running").replaceChildren(operatorList(running, "No operator is running.",
      ({seconds}) => element("span", "dim", `for ${duration(seconds)}`)));
  at("ended").replaceChildren(operatorList(ended, "No operator has ended yet.",
      ({is_finished: isFinished, ended_seconds: ago}) => isFinished ?
          element("span", "dim", `${duration(ago)} ago`) :
          element("span", "warn", `given up ${duration(ago)} ago`)));
}

refresh();

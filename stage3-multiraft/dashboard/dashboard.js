// This module keeps the page up to date.
import {LineChart, linear, sparkline} from "./charts.js";
import {answers, findingsOf, serverFinding} from "./findings.js";
import {KeyMap} from "./key_map.js";
import {Members} from "./members.js";
import {showSpeed} from "./speed.js";
import {showStores} from "./stores.js";
import {
  bytes, count, counted, duration, element, operatorText, paragraph, rate, short, update,
} from "./text.js";

const INTERVAL = 2000; // ms
const HISTORY_INTERVAL = 10_000; // ms
const TIMEOUT = 5000; // ms
const AGE_MAX = 10; // seconds; an older view means that the scheduler hangs
const OTHERS = "If there are others, one of them leads now.";
const FINDINGS_MAX = 6;
const COLOURS = 8; // With more stores, all have the same colour.

const at = (id) => document.getElementById(id);
const map = new KeyMap(at("map"));
const leaders = new LineChart(at("leaders"), linear(10), short);
const data = new LineChart(at("data"), linear(2), bytes);

let history = null;
let loadHistory = null;
let pages = [];
let reported = [];
let lastAnswer = null;
let historyTime = 0;
let answerTime = 0;

// ---- Requests ----------------------------------------------------------------------------------

// Returns `missing`, if it is given, for a route that the scheduler lacks, as in a hand-out.
async function ask(path, missing = undefined) {
  const response = await fetch(path, {signal: AbortSignal.timeout(TIMEOUT)});
  if (response.status === 404 && missing !== undefined) return missing;
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  return response.json();
}

async function refresh() {
  try {
    const answer = await ask("cluster");
    const load = answer.cluster ? await ask("load", null) : null;
    reported = await ask("findings", []);
    const isDue = Date.now() - historyTime >= HISTORY_INTERVAL;
    if (answer.members.length > 1 && (isDue || !answer.cluster)) pages = await ask("pages", []);
    if (answer.cluster && isDue) {
      [history, loadHistory] = await Promise.all([ask("history"), load && ask("load-history")]);
      historyTime = Date.now();
    }
    answerTime = Date.now();
    lastAnswer = answer;
    show(answer, load);
  } catch (error) {
    console.debug(error);
    // Nobody is known to lead, so each link may continue to the leader.
    if (lastAnswer) showMembers(new Members({...lastAnswer, leader: 0}, pages));
    const time = answerTime ? ` for ${duration((Date.now() - answerTime) / 1000)}` : "";
    showTrouble("does not answer", `This scheduler has not answered${time}. ${OTHERS}`);
  }
  setTimeout(refresh, INTERVAL);
}

// ---- The head ----------------------------------------------------------------------------------

function showVerdict(className, text) {
  at("verdict").className = `pill ${className}`;
  at("verdict").textContent = text;
  at("slow").hidden = true;
}

function showFindings(findings) {
  const shown = findings.slice(0, FINDINGS_MAX);
  const more = findings.length - shown.length;
  if (more > 0) shown.push({level: "note", text: `There are ${counted(more, "finding")} more.`});
  update(at("findings"), shown.map(({level, text}) => paragraph(`finding ${level}`, text)));
}

// Shows that the rest of the page is old.
function showTrouble(verdict, text) {
  document.body.classList.add("stale");
  at("summary").textContent = "";
  showVerdict("bad", verdict);
  showFindings([{level: "bad", text}]);
}

function showMembers(members) {
  at("members").replaceChildren(...members.links());
}

function show({cluster, age, ...answer}, load) {
  const members = new Members(answer, pages);
  showMembers(members);
  if (age > AGE_MAX) {
    return showTrouble("hangs", `The scheduler hangs. This was its state ${duration(age)} ago.`);
  }
  document.body.classList.remove("stale");
  at("cluster").hidden = !cluster;
  at("summary").textContent = "";
  if (cluster) return showCluster(cluster, load, members);
  if (!members.leader || members.leader === members.self) {
    showVerdict("bad", "no leader");
    const outage = {level: "bad", text: "No scheduler leads. Most of them must run."};
    return showFindings([outage, ...reported.map(serverFinding)]);
  }
  showVerdict("", "follows");
  update(at("findings"), [members.follow()]);
}

// ---- The cluster -------------------------------------------------------------------------------

// Returns a level and a word.
function verdictOf(cluster, findings) {
  if (findings[0]?.level === "bad") return ["bad", "unavailable"];
  if (findings[0]?.level === "warn") return ["warn", "degraded"];
  return cluster.is_complete ? ["good", "healthy"] : ["", "starting"];
}

function showCluster(cluster, load, members) {
  const {stores, regions, ranges, replicas} = cluster;
  const findings = findingsOf(cluster, members.silent, reported);
  at("title").textContent = document.title = `Cluster ${cluster.id}`;
  at("cluster").hidden = stores.length === 0;
  showVerdict(...verdictOf(cluster, findings));
  showFindings(findings);
  if (findings.length === 0) {
    const which = regions === 1 ? "The region has" : "All regions have";
    at("summary").textContent = `${which} ${counted(replicas, "working peer")}.`;
  }
  const perColumn = Math.round(regions / Math.max(1, ranges.length));
  const crowding = perColumn > 1 ? `Each column has about ${count(perColumn)} regions.` :
      "Some columns have two regions.";
  at("columns").textContent = regions > ranges.length ? crowding : "";
  const hasMany = stores.length > COLOURS;
  const colours = new Map(stores.map(({id}, i) => [id, `store-${hasMany ? 0 : i}`]));
  showTiles(cluster, load?.cluster.commits ?? null);
  at("slow").hidden = !showSpeed(cluster, load, loadHistory, colours);
  map.show(cluster, colours);
  showStores(at("stores"), cluster, colours);
  showHistory(colours);
  showOperators(cluster);
}

// `commits` is null unless all stores count them.
function showTiles({stores, regions, bytes: size, operators}, commits) {
  const up = stores.filter(answers);
  const requests = up.reduce((total, store) => total + store.requests_per_second, 0);
  const lagging = stores.reduce((total, store) => total + store.lagging, 0);
  const tiles = [
    ["Answering stores", `${up.length} of ${stores.length}`, history?.stores_up],
    ["Regions", count(regions), history?.regions],
    ["Data in one copy", bytes(size), history?.bytes],
    ["Requests per second", short(requests), history?.requests],
    ["Running operators", count(operators), history?.operators],
    ["Lagging peers", count(lagging), history?.lagging],
  ];
  if (commits !== null) {
    tiles.unshift(["Commits per second", rate(commits), loadHistory?.cluster.commits]);
  }
  at("tiles").replaceChildren(...tiles.map(([name, value, series]) => element(
      "div", "panel tile", element("span", "", name), element("b", "", value),
      series ? sparkline(series) : "")));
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

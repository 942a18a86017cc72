// This file connects the controls to the session. It reads the generated file shelf.js:
//
//   shelf.isServed   whether ./tinykv play serves the page; otherwise the cores are WebAssembly
//   shelf.scripts    the graders' scripts, by task and by name
//   shelf.tour       the lines and the steps of the tour
//   shelf.puzzles    a list of {name, title, chapter, fault, goal, hint, rule, script, solution, fewest}
//   shelf.opened     {name, text, isTask} to show first, if there is one
//   shelf.first      or the entry of the menu to show first
"use strict";

const RUN_PAUSE_MS = 450;
const PRESS_MS_MAX = 10_000;
const SCRIPT_BYTES_MAX = 256 << 10;
const TRACE_BYTES_MAX = 64 << 20;

const ownCore = shelf.isServed ? new ServedCore() : new BrowserCore("reference");
let session = null;
let runTimer = null;  // set while the group runs by itself
let waiting = 0;
let queue = Promise.resolve();
let released = null;  // resolves when the last press of the mouse or of a finger has ended

// Drawing replaces the buttons, so it would swallow a click that has begun.
document.addEventListener("pointerdown", ({button, target}) => {
  if (button !== 0 || target.closest("select")) return;  // A menu hides the end of the press.
  released = new Promise((resolve) => {
    for (const end of ["pointerup", "pointercancel"]) {
      document.addEventListener(end, () => setTimeout(resolve), {once: true});
    }
    setTimeout(resolve, PRESS_MS_MAX);
  });
});

// Performs `work` after all earlier work, and draws the result.
function perform(work) {
  waiting += 1;
  document.body.setAttribute("aria-busy", "true");
  queue = queue.then(work).then(() => released).then(draw).catch((error) => {
    pause();
    drawStatus("bad", "Error", error.message ?? String(error), error.details);
  }).finally(() => document.body.setAttribute("aria-busy", String(--waiting > 0)));
  return queue;
}

// Like perform(), for a command of the reader. It ends a run, and is ignored if it is impossible.
function command(isPossible, work) {
  pause();
  return perform(() => session?.[isPossible] && work());
}

// Performs an action on a member or a link. A run goes on, so the reader sees the consequences.
const act = (work) => perform(() => session?.canAct && work());

// Puts the chosen crash after the first word or words of a command, and resets the choice.
function withCrash(words) {
  const point = byId("point").value;
  byId("point").value = "";
  return point ? `${words} ${point}` : words;
}

const view = {
  member: 1,         // the id of the selected member
  message: 0,        // the number of the selected message
  showsHint: false,
  notice: null,      // replaces the status line once
  nextPuzzle: null,
  onSelect: (id) => perform(() => { view.member = id; }),
  onLine: (line) => act(() => session.act(line)),
  onGoTo: (count) => command("lines", () => session.goTo(count)),
  onHint: () => perform(() => { view.showsHint = !view.showsHint; }),
  onNext: () => choose(`puzzle=${view.nextPuzzle.name}`),
  onSolution: () => command("puzzle", () => session.showSolution()),
  onAnswer: (index) => perform(() => { session.chosen[session.place] = index; }),
  onTakeOver: () => command("steps", () => takeOver(session.text())),
  onMember: (member, key) => act(() => actOnMember(member.id, key)),
  onMessage: (message, verb) => command("canAct", () => actOnMessage(message.number, verb)),
};

function actOnMember(id, key) {
  const member = session.frame.members[id - 1];
  const action = member && actionsOf(session, member)[key];
  if (!action?.left) return null;
  view.member = id;
  return session.act(action.line.replace(/^campaign/, withCrash));
}

function actOnMessage(number, verb) {
  const message = session.frame.flight.find((one) => one.number === number);
  const words = `${verb} first`;
  return message && session.actOn(message, verb === "deliver" ? withCrash(words) : words);
}

function selectMessage(offset) {
  const flight = session?.frame?.flight ?? [];
  const place = flight.findIndex((one) => one.number === view.message);
  view.message = flight.at((place + offset) % flight.length)?.number;
}

function draw() {
  if (!session) return;
  const {frame} = session;
  const focused = document.activeElement?.dataset?.key;
  if (session.puzzle && session.isOver && !session.showsSolution) markSolved(session.puzzle);
  session.keep();
  // These parts and the status come first, because they set the height of the lists.
  for (const drawPart of [drawTour, drawPuzzle, drawRule, drawSkipped]) drawPart(session, view);
  drawStatus(...view.notice ?? statusOf(session));
  view.notice = null;
  drawLayout(session);
  if (frame) {
    if (!frame.flight.some((one) => one.number === view.message)) view.message = frame.flight[0]?.number;
    drawRing(frame, session instanceof Tour ? {} : view);
    for (const drawPart of [drawLinks, drawMembers, drawFlight]) drawPart(session, view);
  } else {
    for (const id of ["ring", "links", "members", "flight", "count"]) fill(byId(id));
  }
  drawScript(session, view);
  const enabled = {undo: session.canUndo, reset: session.canUndo, redo: session.canRedo,
                   step: session.canStep, run: session.canStep, save: !session.isRecording,
                   command: session.canAct, steer: session.canSteer,
                   back: session.canGoBack, next: session.canGoOn, replay: session.canReplay};
  for (const [id, isEnabled] of Object.entries(enabled)) byId(id).disabled = !isEnabled;
  byId("point-label").hidden = !session.canAct || frame.puzzle?.left.crashes === 0;
  if (byId("point-label").hidden) byId("point").value = "";
  byId("whose").textContent = session.isRecording ? `a recording of ${session.core.title}`
      : shelf.isServed ? "runs your code"
      : session instanceof Tour ? "runs the real Raft code of the course"
      : session.puzzle ? "runs the reference with one bug" : "runs the reference";
  if (focused) document.querySelector(`[data-key="${focused}"]`)?.focus({preventScroll: true});
}

function pause() {
  clearTimeout(runTimer);
  runTimer = null;
  byId("run").textContent = "Run";
}

function runOrPause() {
  if (runTimer !== null) return pause();
  byId("run").textContent = "Pause";
  const later = (delay) => {
    const timer = runTimer = setTimeout(async () => {
      await perform(() => session?.canStep && session.step());
      if (runTimer !== timer) return;
      if (session?.canStep) later(session.frame.flight.length ? RUN_PAUSE_MS : RUN_PAUSE_MS / 3);
      else pause();
    }, delay);
  };
  return later(0);
}

// Begins a session at the end of a script or a recording. A saved puzzle gets its faulty core again.
async function begin(name, text, atStart = false) {
  const Kind = Recording.kindOf(text);
  if (text.length > (Kind ? TRACE_BYTES_MAX : SCRIPT_BYTES_MAX)) throw new Error("The file is too large.");
  const puzzle = puzzleOf(text);
  const core = Kind ? new Kind(text) : puzzle ? new BrowserCore(puzzle.name) : ownCore;
  const next = new Session(name, core, Kind ? core.lines : linesOf(text).slice(0, 2001), puzzle);
  await next.goTo(atStart ? 0 : next.lines.length);
  session = next;
  Object.assign(view, {member: 1, showsHint: false,
                       nextPuzzle: puzzle && shelf.puzzles[shelf.puzzles.indexOf(puzzle) + 1]});
}

// The address names the step, as in "?tour=5", so that a reload or a link leads back to it.
async function beginTour(step) {
  const tour = new Tour(ownCore);
  await tour.jumpTo(tour.steps[step - 1] ? step - 1 : 0);
  session = tour;
  notePlace(tour.place);
}

const notePlace = (place) => history.replaceState(null, "", `?tour=${place + 1}`);

// A later command of the reader cuts the animation short.
function playStep(place) {
  notePlace(place);
  return session.play(place, draw, () => waiting > 1);
}

function goBack() {
  notePlace(session.place - 1);
  return session.jumpTo(session.place - 1);
}

async function takeOver(text) {
  await begin("session", text);
  addChoice("toured", "The group of the tour", () => takeOver(text));
}

// Maps each entry of the menu, which is also the query of the address, to the beginning of it.
const choices = new Map();

function fillMenu() {
  const addGroup = (label, entries) => entries.length && byId("choice").append(
    html("optgroup", {label}, entries.map(([key, title, start]) => {
      choices.set(key, start);
      return html("option", {value: key}, title);
    })));
  const {opened} = shelf;
  addGroup("Opened", opened ? [["opened", opened.name, () => begin(opened.name, opened.text)]] : []);
  addGroup("Earlier", ["file", "steered", "toured"].filter(keptMoves).map((key) => {
    const {name, origin} = keptMoves(key);
    return [key, name, () => begin(name, origin)];
  }));
  addGroup("Tour", [["tour", "Raft in twenty minutes", beginTour]]);
  addGroup("New group", [3, 5].map((size) =>
    [`group=${size}`, `${size} members`, () => begin("session", `group ${size}`)]));
  for (const chapter of new Set(shelf.puzzles.map((one) => one.chapter))) {
    addGroup(`Puzzles: ${chapter}`, shelf.puzzles.filter((one) => one.chapter === chapter).map((one) =>
      [`puzzle=${one.name}`, menuTitleOf(one), () => begin(one.name, one.script)]));
  }
  for (const [task, scripts] of Object.entries(shelf.scripts)) {
    addGroup(`Scripts of ${task}`, Object.entries(scripts).map(([name, text]) =>
      [`script=${task}/${name}`, name, () => begin(name, text, true)]));
  }
}

function choose(key, step = 1) {
  pause();
  byId("choice").value = key;
  history.replaceState(null, "", `?${key}`);
  return perform(async () => {
    await choices.get(key)(step);
    if (key !== "tour") await session.resume(key);
  });
}

function save() {
  const address = URL.createObjectURL(new Blob([session.text()], {type: "text/plain"}));
  html("a", {href: address, download: `${session.name}.txt`}).click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
}

async function openFile(file) {
  if (file.size > TRACE_BYTES_MAX) throw new Error("The file is too large.");
  await begin(file.name.replace(/\.\w+$/, ""), await file.text());
  addChoice("file", file.name, () => openFile(file));
}

// Puts the present session at the top of the menu.
function addChoice(key, title, start) {
  choices.set(key, start);
  byId("choice").querySelector(`[value=${key}]`)?.remove();
  byId("choice").prepend(html("option", {value: key}, title));
  byId("choice").value = session.key = key;
  history.replaceState(null, "", `?${key}`);
}

// Leaves a recording for a script with the same steps, at the same place.
async function steer({name, core, done}) {
  const next = new Session(name, ownCore, core.scriptOf(core.scripted));
  await next.goTo(core.scriptOf(done).length);
  session = next;
  addChoice("steered", `${name} as a script`, () => steer({name, core, done}));
}

async function rebuild() {
  drawStatus("", "Compiling your code …");
  const {error, trouble, details} = await ownCore.rebuild();
  if (trouble) throw Object.assign(new Error(trouble), {details});
  if (error) throw Object.assign(new Error("your code does not compile."), {details: error});
  if (session.isRecording && byId("choice").value === "opened" && shelf.opened.isTask) await recordAgain();
  else if (session instanceof Tour) await session.jumpTo(session.place);
  else await session.goTo(session.moves.count);
}

async function recordAgain() {
  drawStatus("", `Running ${session.name} …`);
  const {text, passed, error, details} = await ownCore.runTaskAgain();
  if (error) throw Object.assign(new Error(error), {details});
  if (passed) view.notice = ["won", "Passed", `${passed}. The page still shows the old run.`];
  else await begin(session.name, shelf.opened.text = text);
}

const controls = {
  undo: () => command("canUndo", () => session.undo()),
  redo: () => command("canRedo", () => session.redo()),
  step: () => command("canStep", () => session.step()),
  steer: () => command("canSteer", () => steer(session)),
  reset: () => view.onGoTo(0),
  back: () => command("canGoBack", goBack),
  next: () => command("canGoOn", () => playStep(session.place + 1)),
  replay: () => command("canReplay", () => playStep(session.place)),
  run: runOrPause,
  save,
  open: () => byId("file").click(),
  rebuild: () => command("lines", rebuild),
};

function onKey(event) {
  const {key, target} = event;
  if (event.ctrlKey || event.metaKey || event.altKey || target.matches("input")) return;
  if (target.matches("select") && /^\w$/.test(key)) {
    event.preventDefault();  // The menu would choose the entry that begins with this key.
    target.blur();
  }
  const control = session instanceof Tour ? {ArrowLeft: "back", ArrowRight: "next", r: "replay"}[key]
                                          : {u: "undo", y: "redo", s: "step", g: "run"}[key];
  if (control) controls[control]();
  else if (/^[1-9]$/.test(key)) view.onSelect(Number(key));
  else if (/^[jk]$/.test(key)) perform(() => selectMessage(key === "j" ? 1 : -1));
  else if (/^[tphc]$/.test(key)) act(() => actOnMember(view.member, key));
  else if (/^[dxrl]$/.test(key)) command("canAct", () => actOnMessage(view.message, MESSAGE_ACTIONS[key]));
  else return;
  event.preventDefault();
}

for (const [id, onclick] of Object.entries(controls)) byId(id).addEventListener("click", onclick);
document.addEventListener("keydown", onKey);
byId("choice").addEventListener("change", ({target}) => choose(target.value));
byId("command").addEventListener("keydown", ({key, target}) => {
  if (key !== "Enter" || !target.value.trim()) return;
  view.onLine(target.value.trim());
  target.value = "";
});
byId("file").addEventListener("change", ({target}) => {
  const [file] = target.files;
  target.value = "";
  pause();
  if (file) perform(() => openFile(file));
});
addEventListener("resize", () => session instanceof Tour && draw());
byId("rebuild").hidden = !shelf.isServed;
byId("book").hidden = !shelf.isInBook;
fillMenu();
byId("legend").open = innerWidth > 800 && innerHeight > 600;
const tourStep = new URLSearchParams(location.search).get("tour");
choose([tourStep ? "tour" : location.search.slice(1), shelf.first, "opened", "group=3"]
    .find((key) => choices.has(key)), Number(tourStep));

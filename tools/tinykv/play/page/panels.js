// These functions show a session as lists. `view` has the selection and the listeners (play.js).
"use strict";

// The attribute data-key lets a button keep the focus when it is drawn again.
const button = (key, label, isEnabled, onclick, more = {}) =>
  html("button", {"data-key": key, disabled: !isEnabled, onclick, ...more}, label);

// Returns the actions of a member by their keys. Each has a label and a command.
function actionsOf(session, {id, role}) {
  const left = session.frame.puzzle?.left ?? {timeouts: 1, proposals: 1, beats: 1, crashes: 1};
  if (role === "down") return {c: {label: "Start", line: `start ${id}`, left: 1}};
  const c = {label: "Crash", line: `crash ${id}`, left: left.crashes};
  if (role !== "leader") return {t: {label: "Timeout", line: `campaign ${id}`, left: left.timeouts}, c};
  const proposed = session.lines.slice(0, session.done).filter((line) => /^propose/.test(line));
  const data = "xyzuvw"[proposed.length] ?? `p${proposed.length}`;
  return {p: {label: "Propose", line: `propose ${id} ${data}`, left: left.proposals},
          h: {label: "Heartbeat", line: `beat ${id}`, left: left.beats}, c};
}

// `compacted` entries are missing in all logs. Others leave a gap, so that equal indexes line up.
function logOf(member, compacted) {
  const gap = member.omitted ? 0 : Math.min((member.log[0]?.index ?? member.compacted + 1) - 1 - compacted, 20);
  const cells = Array.from({length: gap}, () => html("li", {class: "entry gone"}));
  if (member.omitted) cells.push(html("li", {class: "nothing"}, `${member.omitted} more …`));
  for (const {index, term, data} of member.log) {
    const isCommitted = index <= member.commit;
    cells.push(html("li", {class: `entry term-${term % 6}${isCommitted ? " committed" : ""}`,
                           title: `entry ${index} of term ${term}${isCommitted ? ", committed" : ""}: ${data || "no data"}`},
      html("small", {}, index), html("b", {}, term), html("span", {}, data)));
  }
  const nothing = member.compacted ? `compacted up to ${member.compacted}` : "empty log";
  return html("ol", {class: "log"}, cells,
    !member.log.length && (member.name || member.term !== undefined) && html("li", {class: "nothing"}, nothing));
}

// A row of a recording is something besides the members, such as a disk (scene_picture.h).
function rowOf(row, compacted) {
  return html("div", {class: "member row"},
    html("div", {class: "facts"}, html("b", {}, row.name)),
    row.log && logOf(row, compacted),
    row.facts && html(row.log ? "small" : "span", {class: row.log ? "progress" : "log"}, row.facts));
}

// Hides the parts of the page that this session does not use.
function drawLayout({frame, isRecording, core}) {
  const hasMembers = !frame || frame.members.length > 0;
  byId("group").hidden = frame?.members.length < 2;
  byId("flight-panel").hidden = !hasMembers;
  byId("command").hidden = isRecording;
  byId("steer").hidden = !core.scripted;
  byId("members-title").textContent = hasMembers ? "Members" : "State";
  byId("script-title").textContent = isRecording ? "Steps" : "Script";
}

function drawMembers(session, view) {
  const {members, rows = []} = session.frame;
  const compacted = Math.min(...[...members, ...rows].map((one) => one.compacted ?? Infinity));
  fill(byId("members"), members.map((member) => {
    const {id, role, term, vote, progress, timer} = member;
    const facts = [term !== undefined && `term ${term}`, vote && `voted for ${vote}`];
    const buttons = Object.entries(actionsOf(session, member)).map(([key, action]) =>
      button(`${key}${id}`, action.label, session.canAct && action.left > 0,
             () => view.onMember(member, key), {"aria-label": `${action.label} ${id}`, title: key}));
    const others = progress.map((one) =>
      `${one.peer}: match ${one.match}, next ${one.next}${one.facts ? `, ${one.facts}` : ""}`);
    const details = member.facts ? [member.facts, ...others].join("\n") : others.join(" · ");
    return html("div", {class: `member ${role}${id === view.member ? " selected" : ""}`},
      html("span", {class: "badge"}, id),
      html("div", {class: "facts"}, html("b", {}, role), " ",
        timer && html("span", {class: "ticks", title: "ticks until its next election"}, `timer ${timer.left} `),
        html("span", {class: "state"}, facts.filter(Boolean).join(", "))),
      !session.isRecording && html("span", {class: "buttons"}, buttons),
      logOf(member, compacted),
      details && html("small", {class: "progress"}, details));
  }), rows.map((row) => rowOf(row, compacted)));
}

const MESSAGE_ACTIONS = {d: "deliver", x: "drop", r: "duplicate", l: "delay"};
const MESSAGE_LABELS = {d: "Deliver", x: "Drop", r: "Repeat", l: "Delay"};

// Returns a sentence with the actions that are enabled, or "" if there are none.
function adviceOf(session) {
  if (!session.canAct) return "";
  const phrases = {Timeout: "let a member time out", Propose: "propose an entry",
                   Heartbeat: "send heartbeats", Start: "start a member", Crash: "crash a member"};
  const actions = session.frame.members.flatMap((member) => Object.values(actionsOf(session, member)));
  const enabled = Object.keys(phrases).filter((label) => actions.some((one) => one.label === label && one.left));
  const time = session.canStep && !session.canRedo ? " Run lets time pass." : "";
  return enabled.length ? ` You can ${listed(enabled.map((label) => phrases[label]), "or")}.${time}` : "";
}

function drawFlight(session, view) {
  const {frame} = session;
  byId("count").textContent = counted(frame.flight.length, "message")
      + (frame.unlisted ? `, and ${frame.unlisted} more` : "");
  const rows = frame.flight.map((message, i) => {
    const {number, from, to, text} = message;
    const [type, ...rest] = text.split(" ");
    const isLost = cannotArrive(frame, message) || (to > frame.members.length && !session.isRecording);
    const buttons = Object.entries(MESSAGE_ACTIONS).map(([key, command]) =>
      button(`${key}-${i}`, MESSAGE_LABELS[key], session.canAct, () => view.onMessage(message, command),
             {"aria-label": `${MESSAGE_LABELS[key]} ${type} from ${from} to ${to}`, title: key}));
    return html("li", {class: `message ${lookOf(message)}${number === view.message ? " selected" : ""}`},
      html("span", {class: "badge"}, labelOf(message)),
      html("div", {class: "facts"}, html("b", {}, `${from} → ${to} ${type}`), " ", rest.join(" "),
        isLost && " ", isLost && html("em", {}, "would be lost")),
      !session.isRecording && html("span", {class: "buttons"}, buttons));
  });
  fill(byId("flight"), rows.length ? rows : html("li", {class: "nothing"}, `Nothing is in flight.${adviceOf(session)}`));
  reveal(byId("flight"), byId("flight").querySelector(".selected"));
}

function drawLinks(session, view) {
  const {frame} = session;
  fill(byId("links"), !session.isRecording && ["Cut or mend: ", ...pairsOf(frame.members).map(([a, b]) => {
    const isBroken = isCut(frame, a, b) || isCut(frame, b, a);
    return button(`link${a}-${b}`, `${a}–${b}`, session.canAct,
                  () => view.onLine(`${isBroken ? "mend" : "cut"} ${a}-${b}`),
                  {"aria-pressed": String(isBroken), "aria-label": `Cut the link ${a} to ${b}`});
  })]);
}

function drawScript(session, view) {
  const failed = session.failure?.line ?? (session.isRecording && session.isOver ? session.done : 0);
  const rows = session.lines.map((line, i) => {
    const classes = [i >= session.done && "later", i + 1 === session.done && "last",
                     i + 1 === failed && "failed", !isCommand(line) && "comment"];
    return html("li", {class: classes.filter(Boolean).join(" "), onclick: () => view.onGoTo(i + 1)},
                line.replace(/ +#/, "  #") || " ");
  });
  reveal(fill(byId("script"), rows), rows[(failed || session.done) - 1]);
  byId("printed").hidden = !session.printed;
  byId("printed").textContent = session.printed;
}

function drawSkipped({frame}) {
  const holes = frame?.skipped ?? [];
  const [are, them, they] = holes.length === 1 ? ["is", "it", "it is"] : ["are", "them", "they are"];
  byId("skipped").hidden = holes.length === 0;
  byId("skipped").textContent =
      `The ${holes.length === 1 ? "hole" : "holes"} ${listed(holes, "and")} ${are} still open, so the playground `
      + `has skipped ${them}. Elections work, but expect nothing to be replicated until ${they} filled.`;
}

// Returns the look, the title, the sentence and the details of the status line.
function statusOf({frame, failure, puzzle, isRecording, lines, canUndo, canRedo, canSteer}) {
  if (failure) {
    const titles = {"invalid": "Invalid", "unmet": "Does not hold", "not started": "Not started",
                    "crashed": "Crashed"};
    const place = frame ? ` (line ${failure.line}: ${lines[failure.line - 1].slice(0, 80)})` : "";
    return [failure.kind === "not started" ? "warn" : "bad", titles[failure.kind],
            failure.sentence + place, failure.stack?.join("\n")];
  }
  const {violation, puzzle: rules} = frame;
  if (rules?.damage) {
    const fewest = !puzzle ? "" : rules.moves > puzzle.fewest
        ? ` It can be done in ${puzzle.fewest}.` : " No solution is shorter.";
    return ["won", `Solved in ${counted(rules.moves, "move")}`, `${rules.damage.sentence}.${fewest}`];
  }
  if (rules?.is_lost) return ["bad", "No moves left", canUndo ? "undo or reset" : ""];
  if (violation && rules) {
    return ["warn", "Almost", `${violation.name} is broken, but no damage is done yet: ${violation.sentence}`];
  }
  if (violation) {
    const look = violation.name === "not started" ? "warn" : "bad";
    return [look, violation.name, violation.sentence, violation.stack?.join("\n")];
  }
  if (canSteer) return ["", "A recording", "the task fails in the last step. Steer lets you go on from here."];
  if (isRecording) return ["", "A recording", "you can move through it, but not change it."];
  return ["good", "All invariants hold", rules && canRedo ? "Step plays the next line of the script." : ""];
}

function drawStatus(look, title, sentence, details) {
  byId("status").className = look;
  fill(byId("status"), html("b", {}, title), sentence && `: ${sentence}`, details && html("pre", {}, details));
}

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
    const {id, role, term, vote, progress} = member;
    const facts = [term !== undefined && `term ${term}`, vote && `voted for ${vote}`];
    const buttons = Object.entries(actionsOf(session, member)).map(([key, action]) =>
      button(`${key}${id}`, action.label, session.canAct && action.left > 0,
             () => view.onMember(member, key), {"aria-label": `${action.label} ${id}`, title: key}));
    const peers = progress.map((one) =>
      `${one.peer}: match ${one.match}, next ${one.next}${one.facts ? `, ${one.facts}` : ""}`);
    const details = member.facts ? [member.facts, ...peers].join("\n") : peers.join(" · ");
    return html("div", {class: `member ${role}${id === view.member ? " selected" : ""}`},
      html("span", {class: "badge"}, id),
      html("div", {class: "facts"}, html("b", {}, role), " ", facts.filter(Boolean).join(", ")),
      !session.isRecording && html("span", {class: "buttons"}, buttons),
      logOf(member, compacted),
      details && html("small", {class: "progress"}, details));
  }), rows.map((row) => rowOf(row, compacted)));
}

const MESSAGE_ACTIONS = {d: "deliver", x: "drop", r: "duplicate", l: "delay"};
const MESSAGE_LABELS = {d: "Deliver", x: "Drop", r: "Repeat", l: "Delay"};

function drawFlight(session, view) {
  const {frame} = session;
  byId("count").textContent = counted(frame.flight.length, "message")
      + (frame.unlisted ? `, and ${frame.unlisted} more` : "");
  const rows = frame.flight.map((message, i) => {
    const {number, from, to, text} = message;
    const [type, ...rest] = text.split(" ");
    const isLost = isCut(frame, from, to) || frame.members[to - 1]?.role === "down"
        || (to > frame.members.length && !session.isRecording);
    const buttons = Object.entries(MESSAGE_ACTIONS).map(([key, command]) =>
      button(`${key}-${i}`, MESSAGE_LABELS[key], session.canAct, () => view.onMessage(message, command),
             {"aria-label": `${MESSAGE_LABELS[key]} ${type} from ${from} to ${to}`, title: key}));
    return html("li", {class: `message ${lookOf(message)}${number === view.message ? " selected" : ""}`},
      html("span", {class: "badge"}, number % 1000),
      html("div", {class: "facts"}, html("b", {}, `${from} → ${to} ${type}`), " ", rest.join(" "),
        isLost && " ", isLost && html("em", {}, "would be lost")),
      !session.isRecording && html("span", {class: "buttons"}, buttons));
  });
  const advice = session.canAct ? " Let a member time out, or let a leader send something." : "";
  fill(byId("flight"), rows.length ? rows : html("li", {class: "nothing"}, `Nothing is in flight.${advice}`));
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

function drawPuzzle({puzzle, frame}, view) {
  byId("puzzle").hidden = !puzzle;
  if (!puzzle) return;
  const {moves, left} = frame?.puzzle ?? {moves: 0, left: {}};
  const nouns = {timeouts: ["timeout"], proposals: ["proposal"], beats: ["heartbeat"],
                 crashes: ["crash", "crashes"]};
  const budget = Object.keys(nouns).filter((name) => puzzle.script.match(/# puzzle:.*/)[0].includes(name));
  fill(byId("puzzle"),
    html("div", {},
      html("h2", {}, `Puzzle: ${puzzle.title}`),
      html("p", {}, html("b", {}, "The bug: "), puzzle.fault, " ", html("b", {}, "Your goal: "), puzzle.goal),
      view.showsHint && html("p", {id: "hint"}, html("b", {}, "Hint: "), puzzle.hint)),
    html("p", {id: "score"}, html("b", {}, counted(moves, "move")), `; the fewest: ${puzzle.fewest}`,
      html("br", {}), `left: ${budget.map((name) => counted(left[name] ?? 0, ...nouns[name])).join(", ")}`),
    html("span", {class: "buttons"},
      button("hint", "Hint", true, view.onHint), button("solution", "Solution", true, view.onSolution),
      view.nextPuzzle && button("next", "Next", true, view.onNext)));
}

// Returns the look, the title, the sentence and the details of the status line.
function statusOf({frame, failure, puzzle, isRecording, lines, canRedo, canSteer}) {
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

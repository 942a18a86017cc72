// This file shows the panel of a puzzle, and remembers in the browser which puzzles are solved.
"use strict";

const SOLVED_KEY = "tinykv-solved-puzzles";

// A browser may refuse its storage. The marks then last until the page is closed.
const solved = new Set();
function readSolved() {
  try {
    for (const name of localStorage.getItem(SOLVED_KEY)?.split(" ") ?? []) solved.add(name);
  } catch {}
}
readSolved();

const menuTitleOf = ({name, title}) => solved.has(name) ? `✓ ${title} (solved)` : title;

function markSolved(puzzle) {
  readSolved();  // Another tab may have added marks.
  solved.add(puzzle.name);
  byId("choice").querySelector(`[value="puzzle=${puzzle.name}"]`).textContent = menuTitleOf(puzzle);
  try {
    localStorage.setItem(SOLVED_KEY, [...solved].join(" "));
  } catch {}
}

// Returns the puzzle with which a script begins. A saved script may have "peer" for "member".
function puzzleOf(text) {
  const script = text.replace(/^peer /gm, "member ");
  return shelf.puzzles.find((one) => script.startsWith(one.script));
}

function drawPuzzle({puzzle, frame}, view) {
  byId("puzzle").hidden = !puzzle;
  if (!puzzle) return;
  const {moves, left, damage} = frame?.puzzle ?? {moves: 0, left: {}};
  const nouns = {timeouts: ["timeout"], proposals: ["proposal"], beats: ["heartbeat"],
                 crashes: ["crash", "crashes"]};
  const budget = Object.keys(nouns).filter((name) => puzzle.script.match(/# puzzle:.*/)[0].includes(name));
  fill(byId("puzzle"),
    html("div", {},
      html("h2", {}, `Puzzle: ${puzzle.title}`),
      html("p", {}, html("b", {}, "The bug: "), puzzle.fault, " ", html("b", {}, "Your goal: "), puzzle.goal),
      view.showsHint && !damage && html("p", {id: "hint"}, html("b", {}, "Hint: "), puzzle.hint)),
    html("p", {id: "score"}, html("b", {}, counted(moves, "move")), `; the fewest: ${puzzle.fewest}`,
      html("br", {}), `left: ${budget.map((name) => counted(left[name] ?? 0, ...nouns[name])).join(", ")}`),
    html("span", {class: "buttons"},
      button("hint", "Hint", !damage, view.onHint), button("solution", "Solution", true, view.onSolution),
      view.nextPuzzle && button("next", "Next puzzle", true, view.onNext)));
}

// Shows the rule next to the status line, where the reader of a phone sees it, too.
function drawRule({puzzle, frame}) {
  byId("rule").hidden = !puzzle || !frame?.puzzle?.damage;
  fill(byId("rule"), html("b", {}, "The rule that prevents this: "), puzzle?.rule);
}

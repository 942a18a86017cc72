// This file plays the tour. tools/tinykv/play/tour.py describes shelf.tour.
"use strict";

const TICK_MS = 260;
const LOOK_MS = 750;  // the time to look at new messages before they arrive

// Tour is a session in which the reader moves by whole steps, and cannot act.
class Tour extends Session {
  constructor(core) {
    super("tour", core, shelf.tour.lines);
    this.steps = shelf.tour.steps;
    this.place = 0;    // the index of the step
    this.chosen = [];  // the reader's answer to each prediction
  }

  get canAct() { return false; }
  get canUndo() { return false; }
  get canRedo() { return false; }
  get canGoBack() { return this.place > 0; }
  get canGoOn() { return this.place + 1 < this.steps.length && !this.failure && !this.isOver; }
  get canReplay() { return this.canGoBack && Boolean(this.steps[this.place].watch); }

  // Goes to the end of a step at once.
  jumpTo(place) {
    this.place = place;
    return this.goTo(this.steps[place].end);
  }

  // Plays a step slowly, and calls `draw` for each state, until `isHurried` returns true.
  async play(place, draw, isHurried) {
    this.place = place;
    await this.goTo(this.steps[place - 1].end);
    if (mayMove() && !this.failure) {
      draw();
      for await (const [frame, pause] of this.statesOf(this.steps[place].end)) {
        if (frame.failure || frame.violation || isHurried()) break;
        await rest(pause);
        await land(frame);
        this.frame = frame;
        draw();
      }
    }
    await this.jumpTo(place);
  }

  // Yields the states up to a line, each with the pause before it. Yields each tick of "tick all",
  // and each round of messages of "deliver all".
  async *statesOf(end) {
    for (let done = this.done; done < end; ++done) {
      const line = this.lines[done];
      const after = (...more) => this.core.frame([...this.lines.slice(0, done), ...more]);
      const ticks = Number(line.match(/^tick all (\d+)$/)?.[1]);
      if (ticks) {
        for (let count = 1; count <= ticks; ++count) yield [await after(`tick all ${count}`), TICK_MS];
      } else if (line === "deliver all") {
        for (const rounds = ["deliver"]; this.frame.flight.length && rounds.length < 20; rounds.push("deliver")) {
          yield [await after(...rounds), LOOK_MS];
        }
      } else if (!line.startsWith("expect")) {
        yield [await after(line), LOOK_MS];
      }
    }
  }
}

// Returns the nodes of a text that has *emphasis* and `code` as in Markdown.
const prose = (text) => text.split(/(\*[^*]+\*|`[^`]+`)/).map((piece, i) =>
  i % 2 ? html(piece[0] === "*" ? "dfn" : "code", {}, piece.slice(1, -1)) : piece);

function predictionOf({answers, why}, chosen, view) {
  const buttons = answers.map(({text, isRight}, i) =>
    button(`answer${i}`, prose(text), true, () => view.onAnswer(i),
           {class: chosen === undefined ? "" : isRight ? "right" : i === chosen ? "wrong" : ""}));
  const verdict = answers[chosen]?.isRight ? "Right. " : "Not quite. ";
  return [html("div", {class: "choices"}, buttons),
          chosen !== undefined && html("p", {id: "why"}, html("b", {}, verdict), prose(why))];
}

function waysOn(view) {
  const [puzzle] = shelf.puzzles;
  return html("div", {class: "choices", id: "ways"},
    shelf.isInBook ? html("a", {href: "../stage2/log.html"}, "Read the next chapter: the log")
                   : html("p", {}, prose("The chapters on Raft begin with `docs/book/stage2/log.md`. The site of the book has the puzzles.")),
    puzzle && html("a", {href: `?puzzle=${puzzle.name}`}, "Break a faulty Raft: the first puzzle"),
    button("take-over", "Control this group yourself", true, view.onTakeOver));
}

let drawnStep = null;  // The text is drawn only if it changes, so that a screen reader reads it once.

function drawTour(session, view) {
  const isTour = session instanceof Tour;
  document.body.classList.toggle("tour", isTour);
  const key = isTour ? `${session.place} ${session.chosen[session.place]}` : null;
  if (key === drawnStep) return;
  drawnStep = key;
  if (!isTour) return;
  const {steps, place} = session;
  const step = steps[place];
  fill(byId("narration"),
    html("small", {}, step.part),
    html("h2", {}, step.title),
    html("p", {}, prose(step.text)),
    step.watch && html("p", {id: "watch"}, html("b", {}, "Watch: "), prose(step.watch)),
    step.answers && predictionOf(step, session.chosen[place], view),
    place === 0 && html("p", {class: "nothing"}, "Go on with Next, or with the arrow keys."),
    place === 1 && html("p", {class: "nothing"}, "If you were still reading, Replay shows the step again."),
    place === steps.length - 1 && waysOn(view));
  byId("place").textContent = `Step ${place + 1} of ${steps.length}`;
  Object.assign(byId("way"), {max: steps.length, value: place + 1});
  byId("tour").scrollTop = 0;
  byId("why")?.scrollIntoView({block: "nearest"});
}

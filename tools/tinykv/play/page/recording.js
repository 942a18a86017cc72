// A recording is a core that replays the run of a task. Each of its `lines` is one step. The reader
// can move through the steps, but cannot change them.
"use strict";

class Recording {
  // Returns the class that reads this text, or null if the text is no recording.
  static kindOf(text) {
    return text.startsWith("<!doctype html>") ? TraceRecording
        : text.startsWith('{"recording"') ? StepRecording : null;
  }

  scripted = 0;  // So many steps from the beginning can be written as a script.
}

// StepRecording replays what tools/tinykv/play/steps.py has recorded.
class StepRecording extends Recording {
  constructor(text) {
    super();
    this.run = JSON.parse(text);
    this.lines = this.run.steps.map((step) => step.text);
    this.scripted = [...this.run.steps, {}].findIndex((step) => !step.script);
    this.title = `${this.run.recording}, seed ${this.run.seed}`;
  }

  async frame({length}) {
    const {steps, verdict: name, sentence, stack} = this.run;
    // A step that has crashed has no picture.
    const shown = steps.slice(0, length).findLast((step) => step.frame);
    const note = shown === steps[length - 1] ? "" : " (The page shows the state before this step.)";
    return {members: [], flight: [], cuts: [], ...shown?.frame, lines: length,
            printed: steps[length - 1].printed,
            violation: length === steps.length && {name, sentence: sentence + note, stack}};
  }

  // Returns the lines of a script with the first `count` steps.
  scriptOf(count) {
    const {steps, verdict, sentence} = this.run;
    const ending = `# Here the task says "${verdict}": ${sentence.replace(/\s+/g, " ")}`;
    return [`# ${this.title}`, ...steps.slice(0, count).flatMap((step) => step.script),
            ...count === steps.length ? [ending.slice(0, 1000)] : []];
  }
}

// TraceRecording replays a trace of ./tinykv grade --trace (graders/sim/trace_page.html).
class TraceRecording extends Recording {
  static LINES_MAX = 2000;

  constructor(page) {
    super();
    const found = page.match(/<script[^>]*>\s*(\{"task":"2a-[^]*?)<\/script>/);
    if (!found) throw new Error("This page is no trace of part 2a.");
    this.trace = JSON.parse(found[1]);
    const end = this.trace.steps.findIndex((step) => step.kind === "violation");
    this.steps = this.trace.steps.slice(0, end < 0 ? undefined : end + 2);
    this.skipped = Math.max(0, this.steps.length - TraceRecording.LINES_MAX);
    this.lines = this.steps.slice(this.skipped).map(TraceRecording.lineOf);
    this.title = `${this.trace.task}, seed ${this.trace.seed}`;
  }

  static lineOf({t, kind, node, peer, text}) {
    const verb = {send: `sends to ${peer}: `, receive: `gets from ${peer}: `,
                  drop: `loses to ${peer}: `}[kind] ?? "";
    return `${(t / 1e6).toFixed(1)} ms: ${node ? `${node} ` : ""}${verb}${text}`;
  }

  async frame(lines) {
    const views = {};
    const flight = new Map();
    for (const step of this.steps.slice(0, this.skipped + lines.length)) {
      Object.assign(views, step.views);
      if (step.kind !== "send") flight.delete(step.message);
      else flight.set(step.message, {number: step.message, from: step.node, to: step.peer, text: step.text});
    }
    const {verdict: name, sentence, nodes} = this.trace;
    const hasFailed = lines.length === this.lines.length && name !== "passed";
    return {lines: lines.length, cuts: [], flight: [...flight.values()].slice(-500),
            members: nodes.slice(0, 9).map((id) => TraceRecording.memberOf(id, views[id])),
            violation: hasFailed && {name, sentence}};
  }

  // Reads what ViewOf() of graders/raft/script_group.cc writes.
  static memberOf(id, view) {
    if (!view?.up) return {id, role: "down", compacted: 0, log: [], progress: []};
    const details = view.details.join("\n");
    const numbers = (pattern) => [...details.matchAll(pattern)].map((m) => m.slice(1).map(Number));
    const bars = Object.fromEntries(view.bars);
    const log = numbers(/(\d+)@(\d+)/g).map(([index, term]) => ({index, term, data: ""}));
    return {id, role: view.role, term: view.term, commit: bars.commit, log,
            vote: numbers(/voted for (\d+)/g)[0]?.[0] ?? 0,
            compacted: log.length ? log[0].index - 1 : bars.last,
            progress: numbers(/(?:member|peer) (\d+): match (\d+), next (\d+)/g)
                .map(([peer, match, next]) => ({peer, match, next}))};
  }
}

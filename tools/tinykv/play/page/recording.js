// Recording is a core that replays a trace of ./tinykv grade --trace (graders/sim/trace_page.html).
// Each line is one event. The reader can move through the events, but cannot change them.
"use strict";

class Recording {
  static LINES_MAX = 2000;

  static isOne(text) { return text.startsWith("<!doctype html>"); }

  constructor(page) {
    const found = page.match(/<script[^>]*>\s*(\{"task":"2a-[^]*?)<\/script>/);
    if (!found) throw new Error("This page is no trace of part 2a.");
    this.trace = JSON.parse(found[1]);
    const end = this.trace.steps.findIndex((step) => step.kind === "violation");
    this.steps = this.trace.steps.slice(0, end < 0 ? undefined : end + 2);
    this.skipped = Math.max(0, this.steps.length - Recording.LINES_MAX);
    this.lines = this.steps.slice(this.skipped).map(Recording.lineOf);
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
            members: nodes.slice(0, 9).map((id) => Recording.memberOf(id, views[id])),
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
            progress: numbers(/peer (\d+): match (\d+), next (\d+)/g)
                .map(([peer, match, next]) => ({peer, match, next}))};
  }
}

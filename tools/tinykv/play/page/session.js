// Session is a script and a position in it. The lines after the position are there for Redo.
"use strict";

const linesOf = (text) => text.replace(/\r/g, "").replace(/\n+$/, "").split("\n");
const isCommand = (line) => /^\s*[^#\s]/.test(line);

// Returns what Session.keep() has stored. The tab's own copy comes first, and the browser's outlasts the tab.
function keptMoves(key) {
  try {
    return JSON.parse(sessionStorage.getItem(`moves ${key}`) ?? localStorage.getItem(`moves ${key}`));
  } catch {
    return null;
  }
}

class Session {
  constructor(name, core, lines, puzzle = null) {
    Object.assign(this, {name, core, lines, puzzle, origin: textOf(lines)});
    this.isRecording = core instanceof Recording;
    // Undo does not remove the lines before `first`, which set the scene.
    const mark = lines.findIndex((line) => line.startsWith("# puzzle:"));
    const setup = lines.findLastIndex((line) => /^\s*(group|member|peer|spare)\s/.test(line));
    this.first = this.isRecording ? 1 : (mark < 0 ? setup : mark) + 1;
    this.done = 0;        // the number of lines that have run
    this.frame = null;    // the state after them; null if the group cannot even start
    this.failure = null;  // why the next line cannot run
    this.printed = "";
    this.key = null;       // its entry of the menu
    this.solution = null;  // the lines of the solution, if the reader has asked for it
    this.aside = null;     // the moves that the solution has replaced
  }

  get moves() { return {lines: this.lines, count: this.failure?.line ?? this.done}; }
  get showsSolution() { return this.lines === this.solution; }

  // Stores the reader's moves, unless the browser refuses.
  keep() {
    if (!this.key || this.isRecording || this.showsSolution) return;
    const text = JSON.stringify({name: this.name, origin: this.origin, aside: this.aside, ...this.moves});
    try {
      for (const storage of [sessionStorage, localStorage]) storage.setItem(`moves ${this.key}`, text);
    } catch {}
  }

  // Goes on with the moves that were kept for an entry of the menu, if they began with the same script.
  async resume(key) {
    const kept = keptMoves(key);
    if (kept?.origin === this.origin && !this.isRecording) {
      await this.goTo(kept.count, kept.lines);
      this.aside = kept.aside;
    }
    this.key = key;
  }

  showSolution() {
    if (!this.showsSolution && this.lines.length > this.first) this.aside = this.moves;
    return this.goTo(0, this.solution = linesOf(this.puzzle.solution));
  }

  // The group has reached a violation or the goal of the puzzle.
  get isOver() {
    return Boolean(this.frame?.puzzle ? this.frame.puzzle.damage : this.frame?.violation);
  }
  get canAct() { return Boolean(this.frame) && !this.isOver && !this.isRecording; }
  get canSteer() { return this.isRecording && this.done <= this.core.scripted; }
  get canUndo() { return this.done > this.first || Boolean(this.aside || this.failure && this.frame); }
  get canRedo() { return !this.isOver && !this.failure && this.nextLine() >= 0; }

  nextLine() { return this.lines.findIndex((line, i) => i >= this.done && isCommand(line)); }

  // Runs the first `count` lines. If one fails, shows the state before it.
  async goTo(count, lines = this.lines) {
    let frame = await this.core.frame(lines.slice(0, Math.max(count, this.first)));
    const printed = frame.printed ?? "";
    const failure = frame.failure && {...frame.failure, line: frame.lines};
    if (failure) frame = await this.core.frame(lines.slice(0, Math.max(failure.line - 1, 0)));
    Object.assign(this, {lines, failure, printed, frame: frame.failure ? null : frame});
    this.done = frame.failure ? 0 : frame.lines;
  }

  // Replaces the lines after the position.
  act(...added) {
    const lines = [...this.lines.slice(0, this.done), ...added];
    return this.goTo(lines.length, lines);
  }

  // Applies a command such as "drop first" to one message.
  actOn(message, command) {
    const delays = Array(message.delays).fill(`delay first ${message.pattern}`);
    return this.act(...delays, `${command} ${message.pattern}`);
  }

  undo() {
    if (this.failure) return this.goTo(this.done);
    if (this.aside && this.done <= this.first) {
      const {count, lines} = this.aside;
      this.aside = null;
      return this.goTo(count, lines);
    }
    const commands = this.lines.slice(0, this.done).flatMap((line, i) => isCommand(line) ? [i] : []);
    return this.goTo((commands.at(-2) ?? 0) + 1);
  }

  redo() { return this.goTo(this.nextLine() + 1); }

  get canStep() {
    if (this.canRedo) return true;
    return this.canAct && !this.failure && (!this.frame.puzzle || this.frame.flight.length > 0);
  }

  // Runs the next line. Without one, delivers the oldest message, or else lets time pass.
  step() {
    if (this.canRedo) return this.redo();
    if (this.frame.flight.length > 0) return this.actOn(this.frame.flight[0], "deliver first");
    const ticks = this.lines[this.done - 1].match(/^tick all (\d+)$/);
    if (!ticks) return this.act("tick all 1");
    return this.goTo(this.done, [...this.lines.slice(0, this.done - 1), `tick all ${+ticks[1] + 1}`]);
  }

  // Returns the script up to the position, with the line that has failed.
  text() { return textOf(this.lines.slice(0, this.failure?.line ?? this.done)); }
}

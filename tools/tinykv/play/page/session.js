// Session is a script and a position in it. The lines after the position are there for Redo.
"use strict";

const linesOf = (text) => text.replace(/\r/g, "").replace(/\n+$/, "").split("\n");
const isCommand = (line) => /^\s*[^#\s]/.test(line);

class Session {
  constructor(name, core, lines, puzzle = null) {
    Object.assign(this, {name, core, lines, puzzle});
    this.isRecording = core instanceof Recording;
    // Undo does not remove the lines before `first`, which set the scene.
    const mark = lines.findIndex((line) => line.startsWith("# puzzle:"));
    const setup = lines.findLastIndex((line) => /^\s*(group|member|peer|spare)\s/.test(line));
    this.first = this.isRecording ? 1 : (mark < 0 ? setup : mark) + 1;
    this.done = 0;        // the number of lines that have run
    this.frame = null;    // the state after them; null if the group cannot even start
    this.failure = null;  // why the next line cannot run
    this.printed = "";
  }

  // The group has reached a violation or the goal of the puzzle.
  get isOver() {
    return Boolean(this.frame?.puzzle ? this.frame.puzzle.damage : this.frame?.violation);
  }
  get canAct() { return Boolean(this.frame) && !this.isOver && !this.isRecording; }
  get canSteer() { return this.isRecording && this.done <= this.core.scripted; }
  get canUndo() { return this.done > this.first || Boolean(this.failure && this.frame); }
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

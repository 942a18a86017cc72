// A core runs a script in C++. Its method frame(lines) returns the state at the end of the script,
// which graders/raft/play/frame.h describes. The page itself knows no rule of Raft.
"use strict";

const textOf = (lines) => lines.map((line) => `${line}\n`).join("");

// ServedCore is the student's native code behind ./tinykv play.
class ServedCore {
  frame(lines) { return this.post("frame", textOf(lines)); }
  rebuild() { return this.post("rebuild", ""); }
  runTaskAgain() { return this.post("again", ""); }

  async post(action, body) {
    const answer = await fetch(action, {method: "POST", body}).catch(() => {
      throw new Error("./tinykv play does not answer. Start it again; this script is kept.");
    });
    if (!answer.ok) throw new Error(`./tinykv play refuses the script: ${answer.statusText}`);
    return answer.json();
  }
}

// Each file cores/NAME.js of the book adds a function that creates a WebAssembly instance.
const coreMakers = {};

// BrowserCore is the reference, with or without a planted bug.
class BrowserCore {
  constructor(name) { this.name = name; }

  async frame(lines) {
    // A script element can load a file from a folder, which fetch() cannot.
    if (!coreMakers[this.name]) {
      await new Promise((onload, reject) => {
        const onerror = () => reject(new Error(`cores/${this.name}.js cannot be loaded.`));
        document.head.append(html("script", {src: `cores/${this.name}.js`, onload, onerror}));
      });
    }
    this.instance ??= await coreMakers[this.name]();
    try {
      return JSON.parse(this.instance.ccall("Frame", "string", ["string"], [textOf(lines)]));
    } catch (error) {
      this.instance = null;  // Its memory may be damaged.
      throw error;
    }
  }
}

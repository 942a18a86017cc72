// This program lets a WebAssembly core search for the shortest solution of its puzzle:
//
//   node prove.js CORE PUZZLE RESULT
//
// It plays the solution as the page would, and writes {solution, fewest} to RESULT.
"use strict";

const fs = require("fs");
const path = require("path");

async function prove(coreFile, puzzleFile, resultFile) {
  const core = await require(path.resolve(coreFile))();
  const call = (name, text) => core.ccall(name, "string", ["string"], [text]);
  const solution = call("Solve", fs.readFileSync(puzzleFile, "utf8"));
  if (solution.startsWith("error: ")) throw new Error(solution);
  const {puzzle} = JSON.parse(call("Frame", solution));
  if (!puzzle?.damage) throw new Error(`this solution does no damage:\n${solution}`);
  fs.writeFileSync(resultFile, JSON.stringify({solution, fewest: puzzle.moves}));
}

prove(...process.argv.slice(2)).catch((error) => {
  console.error(`${process.argv[3]}: ${error.message ?? error}`);
  process.exit(1);
});

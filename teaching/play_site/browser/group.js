// This file runs the group on the front page of the book. It plays the clock, the network and a
// client, and now and then crashes the leader. The reference core does everything else.
"use strict";

const TICK_MS = 220;
const LOOK_MS = 450;
const ENTRIES_SHOWN = 4;
const LINES_MAX = 500;  // Each frame runs the whole script, so a new group begins after so many.

const core = new BrowserCore("reference");
let lines = [];
let frame = null;
let age = 0;  // the number of actions since the last election
let isRunning = mayMove();
let wake = () => {};

const memberThatIs = (role) => frame.members.find((one) => one.role === role);

function nextLine() {
  if (frame.flight.length > 0) return "deliver";
  const [leader, down] = [memberThatIs("leader"), memberThatIs("down")];
  age = leader ? age + 1 : 0;
  if (age === 2 || age === 9) return `propose ${leader.id} ${age === 2 ? "x" : "y"}=${leader.term % 10}`;
  if (age === 4 && down) return `start ${down.id}`;
  return age === 13 ? `crash ${leader.id}` : "tick all 1";
}

function captionOf() {
  const [leader, candidate, down] = ["leader", "candidate", "down"].map(memberThatIs);
  if (leader) {
    return [`Server ${leader.id} is the leader. `,
            down ? "Two of the three servers are enough to go on." : "It copies each write to the logs of the others."];
  }
  if (candidate) return ["An election. ", `The timer of server ${candidate.id} has run out, so it asks for votes.`];
  return [down ? "The leader has crashed. " : "There is no leader yet. ", "The timers around the servers run down."];
}

function draw() {
  const [title, sentence] = captionOf();
  const hidden = Math.max(0, ...frame.members.map(({log}) => log.length - ENTRIES_SHOWN));
  drawRing(frame);
  fill(byId("caption"), html("b", {}, title), sentence);
  fill(byId("members"), frame.members.map((member) =>
    html("div", {class: `member ${member.role}`}, html("span", {class: "badge"}, member.id),
         logOf({log: member.log.slice(hidden), commit: member.commit, compacted: 0}, hidden))));
}

async function nextFrame() {
  if (lines.length === 0 || lines.length >= LINES_MAX) lines = ["group 3 seed=1 heartbeat-ticks=5"];
  else lines.push(nextLine());
  return core.frame(lines);
}

async function run() {
  // The page opens in the middle of the story, so that a paused group shows something, too.
  do frame = await nextFrame(); while (!frame.flight.some(({text}) => /^Append .* entry 2 /.test(text)));
  draw();
  document.body.setAttribute("aria-busy", "false");
  for (;;) {
    await rest(frame.flight.length > 0 ? LOOK_MS : TICK_MS);
    while (!isRunning) await new Promise((resolve) => { wake = resolve; });
    await new Promise(requestAnimationFrame);  // This waits while the page is not visible.
    frame = await nextFrame();
    if (mayMove()) await land(frame);
    draw();
  }
}

function setRunning(runs) {
  isRunning = runs;
  byId("run").textContent = runs ? "Pause" : "Run";
  wake();
}

byId("run").addEventListener("click", () => setRunning(!isRunning));
setRunning(isRunning);
run().catch((error) => fill(byId("caption"), `This browser cannot run the group: ${error.message}`));

// This file draws the members in a ring, with their timers, their links and the messages in flight.
"use strict";

const TOKENS_PER_LINK = 6;
const MOVE_MS = 350;

const mayMove = () => !matchMedia("(prefers-reduced-motion)").matches;

// Returns the classes that give a message its look.
function lookOf({text}) {
  const kind = /^\w*Vote/.test(text) ? "vote" : /^Heartbeat/.test(text) ? "beat" : "append";
  return `${kind}${/^\w+Response/.test(text) ? " answer" : ""}${/refuse/.test(text) ? " no" : ""}`;
}

// Returns the type of a message in short, such as "vote?" or "append ✓".
function labelOf({text}) {
  const [, type, isAnswer] = text.match(/^(\w*?)(Response)?(?: |$)/) ?? [0, "message"];
  const name = {RequestVote: "vote", PreVote: "pre-vote"}[type] ?? type.toLowerCase();
  // The answer to a heartbeat neither accepts nor refuses.
  if (isAnswer) return type === "Heartbeat" ? name : `${name} ${/refuse/.test(text) ? "✗" : "✓"}`;
  return /vote/.test(name) ? `${name}?` : name;
}

const isCut = (frame, from, to) => frame.cuts.some(([a, b]) => a === from && b === to);
const cannotArrive = (frame, {from, to}) =>
  isCut(frame, from, to) || frame.members[to - 1]?.role === "down";

function pairsOf(members) {
  return members.flatMap((a) => members.filter((b) => a.id < b.id).map((b) => [a.id, b.id]));
}

// A flat ring of three members leaves room for the narration of the tour on a phone.
const isFlat = () => document.body.matches(".tour") && innerWidth <= 600;

function placesOf(members) {
  const count = members.length;
  const [width, height, middle] = isFlat() ? [160, 82, 120]
      : count === 3 ? [160, 156, 196] : [146, 120, count % 2 ? 162 : 155];
  return new Map(members.map(({id}, i) => {
    const angle = 2 * Math.PI * (i / count - (count % 2 ? 0 : 0.5 / count));
    const stretch = count === 4 ? 1.2 : count === 2 ? 0.9 : 1;
    return [id, {x: 180 + stretch * width * Math.sin(angle),
                 y: middle - stretch * height * Math.cos(angle)}];
  }));
}

const movedTo = ({x, y}) => `translate(${x}px, ${y}px)`;
const widthOf = (message) => 6.2 * labelOf(message).length + 12;

// Returns the distances of a link's messages from their sender. The oldest is nearest to the
// receiver. They overlap if the link is too short for them.
function distancesOf(messages, length) {
  const widths = messages.map((message) => widthOf(message) + 6);
  const total = widths.reduce((sum, width) => sum + width, 0);
  const span = Math.min(total, length - 80);
  const ends = (widths[0] + widths.at(-1)) / 2;
  const squeeze = total > span && widths.length > 1 ? Math.max(span - ends, 8) / (total - ends) : 1;
  let distance = (length + span - Math.min(widths[0], span)) / 2;
  return widths.map((width, i) => distance -= i && squeeze * (widths[i - 1] + width) / 2);
}

function tokenOf(message, from, to, distance, view) {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy) || 1;
  const x = from.x + (dx * distance - dy * 12) / length;
  const y = from.y + (dy * distance + dx * 12) / length;
  const angle = Math.atan2(dy, dx) * 180 / Math.PI;
  const half = widthOf(message) / 2;
  const isSelected = message.number === view.message;
  const token = svg("g", {class: `token ${lookOf(message)}${isSelected ? " selected" : ""}`,
                          "data-number": message.number, transform: `translate(${x} ${y})`,
                          onclick: () => view.onMessage?.(message, "deliver")},
    svg("title", {}, message.text),
    svg("path", {d: `M${-half}-9H${half - 4}L${half + 4} 0L${half - 4} 9H${-half}Z`,
                 transform: `rotate(${angle})`}),
    svg("text", {transform: `rotate(${dx < 0 ? angle + 180 : angle})`}, labelOf(message)));
  if (!drawn.flight.some((one) => one.number === message.number) && mayMove()) {
    token.animate({transform: [movedTo(from), movedTo({x, y})]}, {duration: MOVE_MS, easing: "ease-out"});
  }
  return token;
}

function tokensOf(frame, places, view) {
  const links = new Map();
  for (const message of frame.flight.filter(({from, to}) => places.has(from) && places.has(to))) {
    const link = `${message.from}->${message.to}`;
    links.set(link, [...links.get(link) ?? [], message].slice(0, TOKENS_PER_LINK));
  }
  return [...links.values()].flatMap((messages) => {
    const [from, to] = [places.get(messages[0].from), places.get(messages[0].to)];
    const distances = distancesOf(messages, Math.hypot(to.x - from.x, to.y - from.y));
    return messages.map((message, i) => tokenOf(message, from, to, distances[i], view)).reverse();
  });
}

// Returns the arc of a member's election timer. At a timeout, the arc first runs down to nothing.
function timerOf({id, role, term, timer}) {
  const dashes = ({left, limit}) => `${left / limit} 1`;
  const arc = svg("circle", {class: "timer", r: 35, pathLength: 1, transform: "rotate(-90)",
                             "stroke-dasharray": dashes(timer)});
  const before = drawn.members.find((one) => one.id === id);
  if (before?.timer && mayMove()) {
    const timeout = role === "candidate" && term > before.term ? ["0 1"] : [];
    arc.animate({strokeDasharray: [dashes(before.timer), ...timeout, dashes(timer)]},
                timeout.length ? 2 * MOVE_MS : MOVE_MS / 2);
  }
  return [svg("circle", {class: "track", r: 35}), arc];
}

let drawn = {members: [], flight: []};  // the frame that the ring shows

// `view` may have the selected `message`, and the listeners `onMessage` and `onSelect`.
function drawRing(frame, view = {}) {
  const places = placesOf(frame.members);
  const links = pairsOf(frame.members).map(([a, b]) => {
    const ends = {x1: places.get(a).x, y1: places.get(a).y, x2: places.get(b).x, y2: places.get(b).y};
    const isBroken = isCut(frame, a, b) || isCut(frame, b, a);
    return svg("line", {...ends, class: isBroken ? "link cut" : "link"});
  });
  const members = frame.members.map((member) => {
    const {id, role, term, timer} = member;
    return svg("g", {class: `node ${role}`, onclick: () => view.onSelect?.(id),
                     transform: `translate(${places.get(id).x} ${places.get(id).y})`},
      timer && timerOf(member),
      svg("circle", {r: 30}),
      svg("text", {class: "id", y: -7}, id),
      svg("text", {y: 13}, role === "down" ? "down" : `term ${term}`));
  });
  byId("ring").setAttribute("viewBox", `0 0 360 ${isFlat() ? 200 : 314}`);
  fill(byId("ring"), links, tokensOf(frame, places, view), members);
  drawn = frame;
}

// Moves the drawn messages that `next` lacks to their receivers, or lets them fade if they are lost.
function land(next) {
  const places = placesOf(drawn.members);
  const gone = drawn.flight.filter(({number}) => !next.flight.some((one) => one.number === number));
  const moves = gone.map((message) => byId("ring").querySelector(`[data-number="${message.number}"]`)?.animate(
    cannotArrive(drawn, message) ? {opacity: 0} : {transform: movedTo(places.get(message.to))},
    {duration: MOVE_MS, easing: "ease-in", fill: "forwards"}));
  return rest(moves.length ? MOVE_MS : 0);
}

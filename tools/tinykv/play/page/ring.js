// This file draws the members in a ring, with their links and the messages in flight.
"use strict";

// Returns the classes that give a message its look.
function lookOf({text}) {
  const kind = /^\w*Vote/.test(text) ? "vote" : /^Heartbeat/.test(text) ? "beat" : "append";
  return `${kind}${/^\w+Response/.test(text) ? " answer" : ""}${/refuse/.test(text) ? " no" : ""}`;
}

const isCut = (frame, from, to) => frame.cuts.some(([a, b]) => a === from && b === to);

function pairsOf(members) {
  return members.flatMap((a) => members.filter((b) => a.id < b.id).map((b) => [a.id, b.id]));
}

function placesOf(members) {
  const count = members.length;
  const [width, height, middle] = count === 3 ? [160, 156, 196] : [146, 120, count % 2 ? 162 : 155];
  return new Map(members.map(({id}, i) => {
    const angle = 2 * Math.PI * (i / count - (count % 2 ? 0 : 0.5 / count));
    const stretch = count === 4 ? 1.2 : count === 2 ? 0.9 : 1;
    return [id, {x: 180 + stretch * width * Math.sin(angle),
                 y: middle - stretch * height * Math.cos(angle)}];
  }));
}

// `place` counts the older messages on the same link. The oldest is nearest to its receiver.
// Returns null if the link has no more space.
function tokenOf(message, from, to, place, view) {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy) || 1;
  const along = Math.min(length * 0.68, length - 46) - place * 29;
  if (along < 38) return null;
  const x = from.x + (dx * along - dy * 13) / length;
  const y = from.y + (dy * along + dx * 13) / length;
  const isSelected = message.number === view.message;
  const token = svg("g", {class: `token ${lookOf(message)}${isSelected ? " selected" : ""}`,
                          transform: `translate(${x} ${y})`,
                          onclick: () => view.onMessage(message, "deliver")},
    svg("title", {}, message.text),
    svg("path", {d: "M-12-10H6L17 0L6 10H-12Z",
                 transform: `rotate(${Math.atan2(dy, dx) * 180 / Math.PI})`}),
    svg("text", {}, message.number % 1000));
  if (!view.known.has(message.number) && !matchMedia("(prefers-reduced-motion)").matches) {
    token.animate({transform: [`translate(${from.x}px, ${from.y}px)`, `translate(${x}px, ${y}px)`]},
                  {duration: 220, easing: "ease-out"});
  }
  return token;
}

function drawRing(frame, view) {
  const places = placesOf(frame.members);
  const links = pairsOf(frame.members).map(([a, b]) => {
    const ends = {x1: places.get(a).x, y1: places.get(a).y, x2: places.get(b).x, y2: places.get(b).y};
    const isBroken = isCut(frame, a, b) || isCut(frame, b, a);
    return svg("line", {...ends, class: isBroken ? "link cut" : "link"});
  });
  const counts = new Map();
  const tokens = frame.flight.map((message) => {
    const [from, to] = [places.get(message.from), places.get(message.to)];
    const link = `${message.from}->${message.to}`;
    const place = counts.get(link) ?? 0;
    counts.set(link, place + 1);
    return from && to && tokenOf(message, from, to, place, view);
  });
  const members = frame.members.map(({id, role, term}) =>
    svg("g", {class: `node ${role}`, onclick: () => view.onSelect(id),
              transform: `translate(${places.get(id).x} ${places.get(id).y})`},
      svg("circle", {r: 30}),
      svg("text", {class: "id", y: -7}, id),
      svg("text", {y: 13}, role === "down" ? "down" : `term ${term}`)));
  fill(byId("ring"), links, tokens, members);
}

// This module shows a small window with details next to the pointer.
import {element} from "./text.js";

const ROWS_MAX = 14;
const DISTANCE = 14; // between the pointer and the window

const tip = document.getElementById("tip");

function hide() {
  tip.hidden = true;
}

// Shows a title and rows until the pointer leaves `place`. A row has a text and perhaps a colour.
export function showTip(event, place, title, rows) {
  place.addEventListener("pointerleave", hide, {once: true});
  const lines = rows.slice(0, ROWS_MAX).map(({colour, text}) =>
      element("div", "", colour ? element("i", `dot ${colour}`) : "", text));
  const more = rows.length - lines.length;
  if (more > 0) lines.push(element("div", "dim", `and ${more} more`));
  tip.replaceChildren(element("b", "", title), ...lines);
  tip.hidden = false;
  const {width, height} = tip.getBoundingClientRect();
  const isRight = event.clientX + DISTANCE + width > innerWidth;
  const left = isRight ? event.clientX - DISTANCE - width : event.clientX + DISTANCE;
  tip.style.left = `${Math.max(4, left)}px`;
  tip.style.top = `${Math.max(4, Math.min(event.clientY + DISTANCE, innerHeight - height - 4))}px`;
}

addEventListener("scroll", hide, {passive: true});

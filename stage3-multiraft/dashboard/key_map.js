// This module draws where the regions are. It has a column for each range of keys, and a row for
// each store.
import {answers} from "./findings.js";
import {bytes, count, counted, keyRange, keyText} from "./text.js";
import {showTip} from "./tip.js";

const LEFT = 74; // for the names of the stores
const SIZES = 26; // the height of the bars that show the size of the regions
const AXIS = 22; // for the keys
const ROWS_HEIGHT = 300; // Many stores share this height.
const ROW_MIN = 3;
const ROW_MAX = 24;
const ROW_NAMED = 12; // A lower row has no name.
const KEY_WIDTH = 150;
const FOLLOWER_WEIGHT = 0.3; // The legend in dashboard.css has this number, too.
const PAINTS = ["track", "dim", "faint", "bad", "down", "lagging", "accent"]; // in dashboard.css

// KeyMap draws on a canvas, because there are up to 20,000 cells.
export class KeyMap {
  constructor(place) {
    this.place = place;
    this.canvas = document.createElement("canvas");
    this.canvas.setAttribute("role", "img");
    place.append(this.canvas);
    place.addEventListener("pointermove", (event) => this.tell(event));
    place.addEventListener("pointerdown", (event) => this.tell(event));
    new ResizeObserver(() => this.draw()).observe(place);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.draw());
  }

  // `colours` maps the ids of stores to classes.
  show(cluster, colours) {
    Object.assign(this, {cluster, colours});
    this.draw();
  }

  draw() {
    const width = this.place.clientWidth;
    if (!this.cluster || width === 0) return;
    const {ranges, stores, regions} = this.cluster;
    const row = Math.floor(ROWS_HEIGHT / Math.max(1, stores.length));
    this.row = Math.max(ROW_MIN, Math.min(ROW_MAX, row));
    this.column = (width - LEFT) / Math.max(1, ranges.length);
    this.rows = new Map(stores.map(({id}, index) => [id, SIZES + index * this.row]));
    const height = SIZES + stores.length * this.row + AXIS;
    this.startDrawing(width, height);
    const summary = `${counted(regions, "region")} on ${counted(stores.length, "store")}`;
    this.canvas.setAttribute("aria-label", summary);
    this.drawNames(width);
    this.drawSizes();
    this.drawRanges();
    this.drawKeys(width, height);
  }

  startDrawing(width, height) {
    const scale = devicePixelRatio;
    Object.assign(this.canvas, {width: width * scale, height: height * scale});
    this.canvas.style.height = `${height}px`;
    this.brush = this.canvas.getContext("2d");
    this.brush.scale(scale, scale);
    this.brush.font = "12px system-ui, sans-serif";
    this.brush.textBaseline = "middle";
    const style = getComputedStyle(this.place);
    this.paints = new Map(PAINTS.map((name) => [name, style.getPropertyValue(`--${name}`)]));
  }

  fill(colour, x, y, width, height, alpha = 1) {
    this.brush.globalAlpha = alpha;
    this.brush.fillStyle = this.paints.get(colour);
    this.brush.fillRect(x, y, width, height);
    this.brush.globalAlpha = 1;
  }

  write(colour, text, x, y) {
    this.brush.fillStyle = this.paints.get(colour);
    this.brush.fillText(text, x, y);
  }

  // Returns the left edge and the width of a column. Wide columns have a gap between them.
  columnAt(index) {
    const gap = this.column > 6 ? 2 : this.column > 3 ? 1 : 0;
    return [LEFT + index * this.column, this.column - gap];
  }

  drawNames(width) {
    for (const [id, top] of this.rows) {
      this.fill("track", LEFT, top, width - LEFT, this.row - 1);
      if (this.row >= ROW_NAMED) this.write("dim", `Store ${id}`, 0, top + this.row / 2);
    }
    this.write("faint", "Size", 0, SIZES / 2 + 2);
  }

  drawSizes() {
    const sizes = this.cluster.ranges.map((range) => range.bytes / range.regions);
    const max = Math.max(1, ...sizes);
    sizes.forEach((size, index) => {
      const [x, width] = this.columnAt(index);
      const height = Math.max(1, (size / max) * (SIZES - 6));
      this.fill("faint", x, SIZES - 3 - height, width, height, 0.55);
    });
  }

  // A store's cell is the stronger, the more regions of the column it leads. Followers count less.
  drawRanges() {
    const {ranges, stores} = this.cluster;
    const answering = new Set(stores.filter(answers).map(({id}) => id));
    const weights = ranges.flatMap((range) => range.stores.map((cell) => weightOf(cell, range)));
    const weightMax = weights.reduce((a, b) => Math.max(a, b), 0);
    const height = this.row - 1;
    ranges.forEach((range, index) => {
      const [x, width] = this.columnAt(index);
      if (range.unavailable > 0) this.fill("bad", x, SIZES - 3, width, 3);
      for (const cell of range.stores) {
        const [id, peers, , lagging] = cell;
        const top = this.rows.get(id);
        if (top === undefined) continue; // The store was removed.
        if (!answering.has(id)) {
          this.fill("down", x, top, width, height, peers / range.regions);
          continue;
        }
        this.fill("accent", x, top, width, height, weightOf(cell, range) / weightMax);
        const part = Math.ceil((lagging / range.regions) * height);
        this.fill("lagging", x, top + height - part, width, part);
      }
    });
  }

  // Writes the first keys of some columns, as many as there is space for.
  drawKeys(width, height) {
    const {ranges} = this.cluster;
    const y = height - AXIS / 2 + 2;
    const labels = Math.min(ranges.length, Math.max(1, Math.floor((width - LEFT) / KEY_WIDTH)));
    const places = Array.from({length: labels}, (_, i) => Math.floor((i * ranges.length) / labels));
    places.forEach((index, i) => {
      const [x] = this.columnAt(index);
      const [next] = i + 1 < labels ? this.columnAt(places[i + 1]) : [width - 30];
      const key = keyText(ranges[index].start) || "start";
      this.write("faint", this.elide(key, next - x - 14), x, y);
    });
    if (labels > 0) this.write("faint", "end", width - this.brush.measureText("end").width, y);
  }

  // Returns the end of a text that is too wide, because long keys often differ only there.
  elide(text, width) {
    let shown = text;
    for (let cut = 1; this.brush.measureText(shown).width > width && cut < text.length; ++cut) {
      shown = `…${text.slice(cut)}`;
    }
    return shown;
  }

  // Describes the regions under the pointer.
  tell(event) {
    const x = event.clientX - this.canvas.getBoundingClientRect().left - LEFT;
    const range = this.cluster?.ranges[Math.floor(x / this.column)];
    if (!range) return;
    const {regions, unavailable} = range;
    const title = regions === 1 ? `Region ${range.first_region}` : counted(regions, "region");
    const rows = [{text: keyRange(range)}, {text: bytes(range.bytes)}];
    rows.push({text: `${count(range.requests_per_second)} accesses/s`});
    if (unavailable > 0) rows.push({colour: "bad", text: `${count(unavailable)} unavailable`});
    for (const [id, ...roles] of range.stores) {
      const isDown = this.cluster.stores.some((store) => store.id === id && !answers(store));
      const text = `Store ${id} ${isDown ? "does not answer" : rolesOf(regions, ...roles)}`;
      rows.push({colour: this.colours.get(id), text});
    }
    showTip(event, this.place, title, rows);
  }
}

function weightOf([, peers, leaders], {regions}) {
  return (leaders + FOLLOWER_WEIGHT * (peers - leaders)) / regions;
}

function rolesOf(regions, peers, leaders, lagging) {
  if (regions === 1) return lagging ? "lags" : leaders ? "leads" : "follows";
  const text = `leads ${leaders}, follows ${peers - leaders}`;
  return lagging ? `${text}, ${lagging} of them lagging` : text;
}

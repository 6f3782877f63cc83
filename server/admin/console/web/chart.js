// Line charts of up to an hour, and bars. Both are SVG.
import { el, fill, replace } from "./dom.js";

const MINUTE_MS = 60_000;
const WINDOWS_MS = [2, 4, 10, 20, 40, 60].map((minutes) => minutes * MINUTE_MS);
const GAP_MS = 30_000;

const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

// Returns a round number that is at least `value`. `base` is 1000, or 1024 for bytes.
function roundUp(value, base) {
  if (!(value > 0)) return 0;
  const unit = base ** Math.floor(Math.log(value) / Math.log(base));
  return unit * ([1, 2, 4, 6, 10, 20, 40, 60, 100, 200, 400, 600].find((step) => step * unit >= value) ?? base);
}

// A null value leaves a gap, and so does a pause. A single value between two gaps is a dot.
function outline(points, index, now, windowMs, top) {
  return points.map(({ time, values }, at) => {
    if (values[index] === null) return "";
    const place = `${(100 - (100 * (now - time)) / windowMs).toFixed(2)} ${(100 - (100 * values[index]) / (top || 1)).toFixed(2)}`;
    return at > 0 && points[at - 1].values[index] !== null && time - points[at - 1].time < GAP_MS ? `L${place}` : `M${place}h0`;
  }).join("");
}

// Returns a card with one line for each of `names`. Its method `add` takes the current value of each line, and
// `extend` a list of {time, values}. The axis grows with the points. The legend has the values under the pointer.
export function lineChart(title, names, format, base = 1000) {
  const legends = names.map((name, index) => el("span", { class: `legend series-${index}` }, name));
  const plot = svg("svg", { class: "chart", role: "img", "aria-label": title, onpointermove, onpointerleave: () => describe(points.at(-1)) });
  const moment = el("span", { class: "moment" });
  let [points, now, windowMs] = [[], 0, WINDOWS_MS[0]];

  function describe(point) {
    if (!point) return;
    moment.textContent = point.time === now ? "" : `${new Date(point.time).toISOString().slice(11, 19)} UTC`;
    legends.forEach((legend, index) => { legend.textContent = `${names[index]} ${format(point.values[index])}`; });
  }

  function onpointermove(event) {
    const { right, width } = plot.getBoundingClientRect();
    describe(points.find(({ time }) => time >= now - (windowMs * (right - event.clientX)) / width));
  }

  function draw() {
    const minutes = windowMs / MINUTE_MS;
    const top = roundUp(Math.max(0, ...points.flatMap((point) => point.values)), base);
    const levels = [0, 50, 100].map((y) => [
      svg("line", { x1: 0, x2: "100%", y1: `${y}%`, y2: `${y}%` }),
      (top > 0 || y === 100) && svg("text", { x: -8, y: `${y}%`, dy: 4, "text-anchor": "end" }, format(top * (1 - y / 100))),
    ]);
    const times = [[`${minutes} min ago`, "0%", "start"], [`${minutes / 2} min ago`, "50%", "middle"], ["now", "100%", "end"]].map(
      ([label, x, anchor]) => svg("text", { x, y: "100%", dy: 17, "text-anchor": anchor }, label));
    const lines = names.map((_, index) => svg("path", { class: `series-${index}`, d: outline(points, index, now, windowMs, top) }));
    replace(plot, levels, times, svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none" }, lines));
  }

  function extend(added) {
    if (added.length === 0) return;
    now = added.at(-1).time;
    points = [...points, ...added].filter((point) => now - point.time <= WINDOWS_MS.at(-1));
    windowMs = WINDOWS_MS.find((length) => now - points[0].time <= length);
    describe(points.at(-1));
    draw();
  }

  draw();
  const add = (values) => extend([{ time: Date.now(), values }]);
  const header = el("header", {}, el("h2", {}, title), moment, legends);
  return Object.assign(el("section", { class: "card stack" }, header, el("div", { class: "plot" }, plot)), { add, extend });
}

// Returns a bar that is filled to `value` of `whole`.
export function bar(value, whole, label, tone = "good") {
  const percent = Number(whole) > 0 ? Math.min(100, Math.max(0, (100 * Number(value)) / Number(whole))) : 0;
  return svg("svg", { class: `bar ${tone}`, role: "img", "aria-label": label },
    svg("rect", { width: "100%", height: "100%", rx: 3 }), svg("rect", { width: `${percent.toFixed(1)}%`, height: "100%", rx: 3 }));
}

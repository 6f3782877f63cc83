// Line charts of the last minutes, and bars. Both are SVG.
import { el, fill, replace } from "./dom.js";

const WINDOW_MS = 120_000;

const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

// Returns a round number that is at least `value`. `base` is 1000, or 1024 for bytes.
function roundUp(value, base) {
  if (!(value > 0)) return 0;
  const unit = base ** Math.floor(Math.log(value) / Math.log(base));
  return unit * ([1, 2, 4, 6, 10, 20, 40, 60, 100, 200, 400, 600].find((step) => step * unit >= value) ?? base);
}

// A null value leaves a gap. A single value between two gaps is a dot.
function outline(points, index, now, top) {
  return points.map(({ time, values }, at) => {
    if (values[index] === null) return "";
    const place = `${(100 - (100 * (now - time)) / WINDOW_MS).toFixed(2)} ${(100 - (100 * values[index]) / (top || 1)).toFixed(2)}`;
    return at > 0 && points[at - 1].values[index] !== null ? `L${place}` : `M${place}h0`;
  }).join("");
}

// Returns a card with one line for each of `names`. Its method `add` takes the current value of each line.
export function lineChart(title, names, format, base = 1000) {
  const legends = names.map((name, index) => el("span", { class: `legend series-${index}` }, name));
  const plot = svg("svg", { class: "chart", role: "img", "aria-label": title });
  let points = [];

  function draw(now) {
    const top = roundUp(Math.max(0, ...points.flatMap((point) => point.values)), base);
    const levels = [0, 50, 100].map((y) => [
      svg("line", { x1: 0, x2: "100%", y1: `${y}%`, y2: `${y}%` }),
      (top > 0 || y === 100) && svg("text", { x: -8, y: `${y}%`, dy: 4, "text-anchor": "end" }, format(top * (1 - y / 100))),
    ]);
    const times = [["2 min ago", "0%", "start"], ["1 min ago", "50%", "middle"], ["now", "100%", "end"]].map(
      ([label, x, anchor]) => svg("text", { x, y: "100%", dy: 17, "text-anchor": anchor }, label));
    const lines = names.map((_, index) => svg("path", { class: `series-${index}`, d: outline(points, index, now, top) }));
    replace(plot, levels, times, svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none" }, lines));
  }

  function add(values) {
    const now = performance.now();
    points = [...points.filter((point) => now - point.time <= WINDOW_MS), { time: now, values }];
    legends.forEach((legend, index) => { legend.textContent = `${names[index]} ${format(values[index])}`; });
    draw(now);
  }

  draw(0);
  const header = el("header", {}, el("h2", {}, title), legends);
  return Object.assign(el("section", { class: "card stack" }, header, el("div", { class: "plot" }, plot)), { add });
}

// Returns a bar that is filled to `value` of `whole`.
export function bar(value, whole, label, tone = "good") {
  const percent = Number(whole) > 0 ? Math.min(100, Math.max(0, (100 * Number(value)) / Number(whole))) : 0;
  return svg("svg", { class: `bar ${tone}`, role: "img", "aria-label": label },
    svg("rect", { width: "100%", height: "100%", rx: 3 }), svg("rect", { width: `${percent.toFixed(1)}%`, height: "100%", rx: 3 }));
}

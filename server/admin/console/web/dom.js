// The parts that all screens are made of. Strings become text nodes: no code of the console parses markup.
import { inPlainWords } from "./api.js";
import { figure, integer } from "./format.js";

const ROWS_PER_PAGE = 200;
const NOTICE_MS = 6000;
const TONES = { error: "bad", warning: "warning", unknown: "muted", info: "muted", ok: "good" };

// The texts of the tables' filters by their labels. They last until another screen opens.
const filters = new Map();
addEventListener("hashchange", () => filters.clear());

const present = (children) => children.flat(Infinity).filter((child) => child || child === 0);

// Sets attributes and listeners (onclick and so on), and appends children. Skips null, undefined and false.
export function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) node.addEventListener(name.slice(2), value);
    else if (value !== null && value !== undefined && value !== false) node.setAttribute(name, value);
  }
  node.append(...present(children));
  return node;
}

export const el = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);
export const replace = (node, ...children) => node.replaceChildren(...present(children));
export const stack = (...children) => el("div", { class: "stack" }, children);
// Lets a long name wrap after its separators. Only text without any, such as a certificate, may wrap anywhere.
export const wrappable = (text) => (String(text).length > 20 ? String(text).split(/(?<=[.,/_])/).map((part) => [part, el("wbr")]) : text);
export const code = (text) => el("code", { class: /[^\s.,]{40}/.test(text) && "long" }, wrappable(text));
export const muted = (text) => el("span", { class: "muted" }, text);
export const badge = (text, tone = "muted") => el("span", { class: `badge ${tone}` }, text);
export const errorBox = (message) => el("p", { class: "error", role: "alert" }, message);
export const heading = (title, ...actions) => el("header", {}, el("h1", {}, title), actions);
export const route = (...segments) => `#/${segments.map(encodeURIComponent).join("/")}`;
export const link = (text, ...segments) => el("a", { href: route(...segments) }, wrappable(String(text) || "(empty)"));

// The server decides every state. A `status` has it as {state, level, reason}.
export const toneOf = (status) => TONES[status.level];
export const statusBadge = (status) => fill(badge(status.state, toneOf(status)), { title: status.reason || null }, []);
export const statusNote = ({ level, reason }) => reason && el("p", { class: level === "error" ? "note bad" : "note" }, reason);
export const byUrgency = (a, b) => Object.keys(TONES).indexOf(a.status.level) - Object.keys(TONES).indexOf(b.status.level);
export const statusColumn = (title = "State") => ({ title, value: (row) => row.status.state, format: (_, row) => statusBadge(row.status) });
export const reasonColumn = { title: "Reason", value: (row) => row.status.reason };

// Returns the number `row[key]`, marked if the server says that it is not exact.
export function figureOf(row, key, format = integer) {
  const doubt = row.inexact?.[key];
  return doubt ? el("span", { title: doubt.reason }, figure(format(row[key], row), doubt.state)) : format(row[key], row);
}

export function card(title, ...children) {
  return el("section", { class: "card stack" }, title && el("header", {}, el("h2", {}, title)), children);
}

// `entries` has a label, a value and optionally a tone for each tile.
export function tiles(entries) {
  return el("dl", { class: "tiles" }, entries.map(([label, value, tone]) =>
    el("div", { class: "tile" }, el("dt", {}, label), el("dd", { class: tone }, value))));
}

// `entries` has a label and the segments of a route for each tab.
export function tabs(current, entries) {
  return el("nav", { class: "tabs", "aria-label": "Sections" }, entries.map(([label, ...segments]) =>
    el("a", { href: route(...segments), "aria-current": label === current && "page" }, label)));
}

let noticeTimer;
export function notify(message) {
  const notice = document.getElementById("notice");
  notice.textContent = message;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => notice.replaceChildren(), NOTICE_MS);
}

// A column has a `title` and a function `value` of a row, by which it is sorted and filtered. `format` turns the value
// and the row into the content of the cell. `class` is the class of its cells.
export function tableRow(columns, row) {
  return el("tr", {}, columns.map((column) => {
    const value = column.value?.(row);
    return el("td", { class: column.class, "data-label": column.title }, column.format ? column.format(value, row) : value);
  }));
}

export const numberColumn = (title, key, format = integer) =>
  ({ title, value: (row) => row[key], format: (_, row) => figureOf(row, key, format), class: "number" });
export const topicColumn = { title: "Topic", value: (row) => row.topic, format: (name) => link(name, "topics", name) };

const collator = new Intl.Collator("en", { numeric: true });
function compare(a, b) {
  if (typeof a === "number" && typeof b === "number") return a - b;
  return collator.compare(String(a ?? ""), String(b ?? ""));
}

// Replaces the children that differ, so that a refresh keeps the focus and a selection.
export function replaceIfChanged(node, ...children) {
  const wanted = present(children);
  const controls = () => [...node.querySelectorAll("a, button")];
  const focused = controls().indexOf(document.activeElement);
  const old = [...node.children];
  wanted.forEach((child, index) => {
    if (index >= old.length) node.append(child);
    else if (!old[index].isEqualNode(child)) old[index].replaceWith(child);
  });
  for (const child of old.slice(wanted.length)) child.remove();
  if (focused >= 0 && !node.contains(document.activeElement)) controls()[focused]?.focus({ preventScroll: true });
}

// Returns a frame for a table. If the table is wider than that, it shows each row as a list of labels and values.
export function fitted(grid) {
  const frame = el("div", { class: "scroll" }, grid);
  function fit() {
    frame.classList.remove("stacked");
    frame.classList.toggle("stacked", frame.scrollWidth > frame.clientWidth);
  }
  new ResizeObserver(() => requestAnimationFrame(fit)).observe(grid);
  return frame;
}

// Returns a table that sorts by any column, numbers at first with the largest on top. `filter` is the label of a search
// field for the columns without numbers, and `empty` the text for no rows.
// The method `update` of the result replaces the rows, and keeps the order and the filter.
export function table(columns, rows, { empty = "None.", filter } = {}) {
  let [order, shownMax] = [null, ROWS_PER_PAGE];
  const search = filter && el("input", { type: "search", placeholder: filter, "aria-label": filter, value: filters.get(filter), oninput: draw });
  const headers = columns.map((column, index) => el("th", { class: column.class, scope: "col" },
    column.value ? el("button", { type: "button", onclick: () => sortBy(index) }, column.title) : column.title));
  const body = el("tbody");
  const none = el("p", { class: "empty" });
  const more = el("button", { type: "button", onclick: () => { shownMax += ROWS_PER_PAGE; draw(); } });

  function sortBy(index) {
    order = { index, sign: order?.index === index ? -order.sign : columns[index].class === "number" ? -1 : 1 };
    for (const header of headers) header.removeAttribute("aria-sort");
    headers[index].setAttribute("aria-sort", order.sign > 0 ? "ascending" : "descending");
    draw();
  }

  function draw() {
    if (search) filters.set(filter, search.value);
    const wanted = search ? search.value.toLowerCase() : "";
    const searched = columns.filter((column) => column.class !== "number");
    const found = rows.filter((row) => !wanted || searched.some(({ value }) => String(value?.(row) ?? "").toLowerCase().includes(wanted)));
    if (order) found.sort((a, b) => order.sign * compare(columns[order.index].value(a), columns[order.index].value(b)));
    replaceIfChanged(body, found.slice(0, shownMax).map((row) => tableRow(columns, row)));
    none.hidden = found.length > 0;
    none.textContent = rows.length > 0 ? "No row matches the filter." : empty;
    more.hidden = found.length <= shownMax;
    more.textContent = `Show more (${integer(shownMax)} of ${integer(found.length)})`;
  }

  draw();
  const update = (newRows) => {
    rows = newRows;
    draw();
  };
  return Object.assign(stack(search, fitted(el("table", {}, el("thead", {}, el("tr", {}, headers)), body)), none, more), { update });
}

// Returns the "warnings" of a response, which say what it lacks.
export function warnings(response) {
  const [first, ...others] = (response.warnings ?? []).map((text) => text.replace(/^([A-Z_]+): (.*)$/s, (_, code, reason) => inPlainWords(code, reason)));
  return stack(first && el("div", { class: "note" }, el("p", { class: "warning" }, first), others.length > 0 &&
    el("details", {}, el("summary", {}, "More warnings"), others.map((text) => el("p", { class: "warning" }, text)))));
}

// Returns a card with the table `list`, which appears with the first response of a repeated request.
export function loadingCard(view, intervalMs, segments, query, list, rowsOf) {
  const result = card(null, el("p", { class: "empty loading" }, "Loading…"));
  view.follow(intervalMs, segments, query, (response) => {
    list.update(rowsOf(response));
    if (!result.contains(list)) replace(result, list);
  });
  return result;
}

// Shows indented JSON in colours, with a control that folds each object and array.
import { JSON_TOKEN } from "./api.js";
import { el } from "./dom.js";

const COLOURED_LINES_MAX = 10000;  // More elements than for these make the page slow.

function coloured(line) {
  return line.match(JSON_TOKEN).map((token, index, tokens) => {
    if (token === ":") return ": ";
    if ("{}[],".includes(token)) return token;
    const kind = tokens[index + 1] === ":" ? "name" : token.startsWith('"') ? "string" : "literal";
    return el("span", { class: `json-${kind}` }, token);
  });
}

function toggleFold({ target }) {
  if (target.matches(".fold")) target.ariaExpanded = String(target.ariaExpanded === "false");
}

// Takes the result of indentedJson(). The text of the element is the same, so that a selection can be copied.
export function jsonView(indented) {
  const lines = indented.split("\n");
  if (lines.length > COLOURED_LINES_MAX || /^ {80}/m.test(indented)) return el("pre", {}, indented);
  const open = [el("pre", { onclick: toggleFold })];
  for (const [index, line] of lines.entries()) {
    if (index > 0) open.at(-1).append(`\n${line.match(/^ */)[0]}`);
    if (/^ *[}\]]/.test(line)) open.pop();
    open.at(-1).append(...coloured(line));
    if (!/[{[]$/.test(line)) continue;
    const members = el("span");
    open.at(-1).append(el("button", { type: "button", class: "fold", "aria-label": "Members", "aria-expanded": "true" }), members);
    open.push(members);
  }
  return open[0];
}

// The messages of a topic: from an offset or a time, page by page, or as a live tail.
import { get, send } from "./api.js";
import { card, code, el, errorBox, muted, replace, stack, tableRow } from "./dom.js";
import * as format from "./format.js";
import { action, input, optionalNumber, pairsOf, select, textArea, valuesOf } from "./forms.js";

const TAIL_INTERVAL_MS = 1000;
const ROWS_MAX = 1000;
const PREVIEW_LENGTH = 200;

function preview(data) {
  if (data === null) return muted("null");
  if (data.size === 0) return muted("empty");
  return data.text === undefined ? muted(`binary, ${format.bytes(data.size)}`) : code(data.text.slice(0, PREVIEW_LENGTH));
}

function fullText(label, data) {
  if (data === null) return muted(`${label}: null`);
  const json = data.text === undefined ? null : format.indentedJson(data.text);
  const kind = json ? "JSON" : data.text === undefined ? "binary" : "text";
  return [
    muted(`${label}: ${kind}, ${format.bytes(data.size)}${data.truncated ? ", only the beginning is shown" : ""}`),
    data.size > 0 && el("pre", {}, json ?? data.text ?? format.hexDump(data.base64)),
  ];
}

// The content is built when it is opened, because a value can be large.
function expandable(message) {
  const omitted = message.header_count - message.headers.length;
  const details = el("details", {}, el("summary", {}, preview(message.value)));
  details.addEventListener("toggle", () => details.append(stack(
    fullText("Value", message.value),
    fullText("Key", message.key),
    message.headers.map((header) => fullText(`Header ${header.key}`, header.value)),
    omitted > 0 && muted(`${omitted} more headers are not shown.`),
  )), { once: true });
  return details;
}

const COLUMNS = [
  { title: "Time (UTC)", value: (message) => message.timestamp, format: format.time, class: "narrow" },
  { title: "Partition", value: (message) => message.partition, class: "number narrow" },
  { title: "Offset", value: (message) => message.offset, format: format.integer, class: "number narrow" },
  { title: "Key", value: (message) => message.key, format: preview, class: "key" },
  { title: "Headers", value: (message) => message.header_count, class: "number narrow" },
  { title: "Value", value: (message) => message, format: expandable, class: "wide" },
];

function queryOf({ partition, from, offset, time, limit }) {
  const start = from === "offset" ? offset : from === "time" ? `s@${Date.parse(`${time}Z`)}` : from;
  return { partition: optionalNumber(partition), offset: start, limit };
}

// Shows the messages that its form selects. The newest messages and the tail have the newest row at the top.
class MessageList {
  #rows = el("tbody");
  #problem = stack();
  #status = el("p", { class: "muted" });
  #more = el("button", { type: "button", hidden: true, onclick: () => this.#readMore() }, "Read more");
  #tail = el("button", { type: "button", "aria-pressed": "false", onclick: () => this.#toggleTail() }, "Live tail");
  #reading = null;  // The current query and its cursor. Responses for an earlier one are dropped.
  #view;
  #path;
  #form;

  constructor(view, topic, partitions) {
    this.#view = view;
    this.#path = ["topics", topic, "messages"];
    this.#form = el("form", { class: "toolbar", onchange: () => this.#showFields(), onsubmit: (event) => {
      event.preventDefault();
      this.read();
    } },
    select("Partition", "partition", [["", "All"], ...partitions]),
    select("From", "from", [["newest", "Newest"], ["beginning", "Beginning"], ["offset", "Offset"], ["time", "Time"]]),
    input("Offset", "offset", { required: true, pattern: "[0-9]+", inputmode: "numeric" }),
    input("Time (UTC)", "time", { required: true, type: "datetime-local", step: 1 }),
    select("Messages", "limit", [50, 200, 500]),
    el("button", {}, "Read"), this.#tail);
    this.#showFields();
    view.repeat(TAIL_INTERVAL_MS, () => this.#reading?.isTail && this.#fetch());
  }

  get element() {
    const head = el("thead", {}, el("tr", {}, COLUMNS.map((column) => el("th", { class: column.class, scope: "col" }, column.title))));
    return card(null, this.#form, this.#problem, this.#status, el("div", { class: "scroll" }, el("table", {}, head, this.#rows)), this.#more);
  }

  // Starts again with the values of the form.
  async read(isTail = false) {
    const values = valuesOf(this.#form);
    this.#reading = { query: queryOf(isTail ? { ...values, from: "newest" } : values), isTail, skipped: 0n };
    this.#tail.ariaPressed = String(isTail);
    this.#status.textContent = "Reading…";
    this.#more.hidden = true;
    replace(this.#rows);
    await this.#readMore();
  }

  showNewMessage() {
    if (!this.#reading.isTail) this.read();
  }

  #showFields() {
    for (const name of ["offset", "time"]) {
      const field = this.#form.elements[name];
      field.disabled = field.parentElement.hidden = this.#form.elements.from.value !== name;
    }
  }

  #toggleTail() {
    if (!this.#reading.isTail) return this.read(true);
    this.#reading.isTail = false;
    this.#tail.ariaPressed = "false";
    this.#describe();
  }

  async #readMore() {
    const reading = this.#reading;
    replace(this.#problem);
    await this.#fetch().catch((error) => {
      if (reading !== this.#reading) return;
      this.#status.textContent = "";
      replace(this.#problem, errorBox(error.message));
    });
  }

  async #fetch() {
    const reading = this.#reading;
    if (reading.isBusy) return;
    reading.isBusy = true;
    const page = await get(this.#view, this.#path, { ...reading.query, cursor: reading.cursor })
      .finally(() => { reading.isBusy = false; });
    if (reading !== this.#reading) return;
    reading.cursor = page.cursor;
    reading.skipped += BigInt(page.skipped);
    const isNewestFirst = reading.query.offset === "newest";
    const added = page.messages.map((message) => tableRow(COLUMNS, message));
    if (isNewestFirst) this.#rows.prepend(...added.reverse());
    else this.#rows.append(...added);
    while (this.#rows.childElementCount > ROWS_MAX) (isNewestFirst ? this.#rows.lastChild : this.#rows.firstChild).remove();
    this.#more.hidden = reading.isTail || !page.has_more;
    replace(this.#problem);
    this.#describe();
  }

  #describe() {
    const { isTail, skipped } = this.#reading;
    const count = this.#rows.childElementCount;
    this.#status.textContent = [
      count === 0 ? "No messages." : count === 1 ? "1 message." : `${count} messages.`,
      isTail && "New messages appear at the top.",
      skipped > 0 && `${format.integer(skipped)} offsets were skipped to keep up with the topic.`,
    ].filter(Boolean).join(" ");
  }
}

function produceAction(topic, partitions, onWritten) {
  return action("Produce", {
    title: `Produce to ${topic}`,
    isPrimary: true,
    fields: () => [
      input("Key (empty: null)", "key"),
      textArea("Value", "value", { rows: 5 }),
      textArea("Headers, one NAME=VALUE on each line", "headers", { rows: 2 }),
      select("Partition", "partition", [["", "Chosen by the key"], ...partitions]),
    ],
    submit: async ({ key, value, headers, partition }) => {
      const written = await send("POST", ["topics", topic, "messages"], {
        key: key || null,
        value,
        headers: pairsOf(headers).map(([name, text]) => ({ key: name, value: text })),
        partition: optionalNumber(partition),
      });
      onWritten();
      return `Wrote offset ${written.offset} of partition ${written.partition}.`;
    },
  });
}

// Returns the content of the tab, and its action for the heading.
export function messagesTab(view, topic, partitions) {
  const list = new MessageList(view, topic, partitions);
  list.read();
  return { content: list.element, actions: produceAction(topic, partitions, () => list.showNewMessage()) };
}

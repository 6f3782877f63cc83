// One message: its row in the list, and its whole content.
import { get } from "./api.js";
import { code, el, link, muted, notify, replace, route, tableRow } from "./dom.js";
import * as format from "./format.js";
import { jsonView } from "./json-view.js";
import { download, isTruncated } from "./message-export.js";

const PREVIEW_LENGTH = 200;
const WHOLE_BYTES = 16 << 20;
const DUMPED_BASE64_LENGTH = 4 << 18;
const FORMATS = { avro: "Avro", protobuf: "Protobuf", "json-schema": "JSON Schema", internal: "internal record",
  integer: "integer", float: "float", uuid: "UUID" };

const readable = (data) => data.decoded?.text ?? data.text;
const segmentsOf = (topic, { partition, offset }) => ["topics", topic, "messages", partition, offset];

// Returns a button that reports the failure of `act` in a notice.
export function button(label, act) {
  return el("button", { type: "button", onclick: () => Promise.resolve().then(act).catch((error) => notify(error.message)) }, label);
}

export async function readWhole(view, topic, { partition, offset }) {
  if (!/^\d+$/.test(offset)) throw new Error("The address has no valid offset.");
  const query = { partition, offset, until: BigInt(offset) + 1n, limit: 1, bytes: WHOLE_BYTES };
  const { messages, warnings } = await get(view, ["topics", topic, "messages"], query);
  if (messages.length > 0) return messages[0];
  throw new Error(warnings[0] ?? `Partition ${partition} has no committed message at offset ${offset}. It may have been deleted.`);
}

async function copy(text) {
  if (!navigator.clipboard) throw new Error("The browser allows copying only with HTTPS or on localhost.");
  await navigator.clipboard.writeText(text);
  notify("Copied.");
}

function preview(data, nullText) {
  if (data === null) return muted(nullText);
  // The type and the version of an internal record would fill the cell.
  const text = data.decoded?.format === "internal" ? data.decoded.text.replace(/^.*?"data":|}$/g, "") : readable(data);
  if (text === "") return muted("empty");
  if (text === undefined) return muted(`binary, ${format.bytes(data.size)}`);
  const beginning = text.slice(0, PREVIEW_LENGTH);
  return code(/^\s*[{["]/.test(beginning) ? format.unescaped(beginning) : beginning);
}

// `whole` returns the same data without truncation.
function section(label, data, fileName, whole) {
  if (data === null) return muted(`${label}: null`);
  const text = readable(data);
  const json = text === undefined ? null : format.indentedJson(text);
  const facts = [
    FORMATS[data.decoded?.format] ?? (json ? "JSON" : text === undefined ? "binary" : "text"),
    data.decoded?.schema_id && `schema ${data.decoded.schema_id}`,
    format.bytes(data.size),
    ((data.decoded ?? data).truncated || (!text && data.base64?.length > DUMPED_BASE64_LENGTH)) && "only the beginning is shown",
  ];
  const save = ({ text: stored, base64 }) => download(fileName, [stored ?? Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))]);
  return [
    el("header", {}, muted(`${label}: ${facts.filter(Boolean).join(", ")}`),
      button("Copy", () => whole().then((all) => copy(readable(all) ?? all.base64))), button("Save", () => whole().then(save))),
    data.decoding_error && el("p", { class: "warning" }, `Not decoded: ${data.decoding_error}`),
    text !== "" && (json ? jsonView(json) : el("pre", {}, text ?? format.hexDump(data.base64.slice(0, DUMPED_BASE64_LENGTH)))),
  ];
}

export function messageContent(view, topic, message, isWhole = !isTruncated(message)) {
  const whole = async () => (isWhole ? message : readWhole(view, topic, message));
  const part = (label, name, pick) => section(label, pick(message), `${topic}-${message.partition}-${message.offset}.${name}`, async () => {
    const data = pick(await whole());
    if (data.truncated) throw new Error(`The console reads at most ${format.bytes(WHOLE_BYTES)}. Use muir consume for this message.`);
    return data;
  });
  const omitted = message.header_count - message.headers.length;
  const content = el("div", { class: "stack message" },
    el("div", { class: "toolbar" },
      !isWhole && button("Show the whole message", async () => content.replaceWith(messageContent(view, topic, await whole(), true))),
      button("Copy link", () => copy(location.origin + location.pathname + route(...segmentsOf(topic, message))))),
    part("Value", "value", (one) => one.value),
    part("Key", "key", (one) => one.key),
    message.headers.map((header, index) => part(`Header ${header.key}`, "header", (one) => one.headers[index].value)),
    omitted > 0 && muted(`${omitted} more headers are not shown.`),
  );
  return content;
}

// The content has a row of its own, so that it gets the whole width. It is built when it is opened.
function expandable(view, topic, message) {
  const cell = el("td", { colspan: COLUMNS.length });
  const opened = el("tr", { class: "opened" }, cell);
  const ontoggle = ({ target }) => {
    if (!target.open) return opened.remove();
    replace(cell, messageContent(view, topic, message));
    target.closest("tr").after(opened);
  };
  return el("details", { ontoggle }, el("summary", {}, preview(message.value, "null (tombstone)")));
}

export const COLUMNS = [
  { title: "Time (UTC)", value: ({ message }) => format.time(message.timestamp), class: "narrow" },
  { title: "Partition", value: ({ message }) => message.partition, class: "number narrow" },
  { title: "Offset", value: ({ topic, message }) => link(format.integer(message.offset), ...segmentsOf(topic, message)), class: "number narrow" },
  { title: "Key", value: ({ message }) => el("div", {}, preview(message.key, "null")), class: "key" },
  { title: "Headers", value: ({ message }) => message.header_count, class: "number narrow optional" },
  { title: "Value", value: ({ view, topic, message }) => expandable(view, topic, message) },
];

// A click anywhere in the row opens the message, unless it follows a link or selects text.
function toggleMessage({ target, currentTarget }) {
  if (!target.closest("a, summary") && getSelection().isCollapsed) currentTarget.querySelector("details").toggleAttribute("open");
}

export const messageRow = (view, topic, message) =>
  Object.assign(tableRow(COLUMNS, { view, topic, message }), { message, onclick: toggleMessage });

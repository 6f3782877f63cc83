// Writes messages as JSON Lines, which `muir produce` reads, or as CSV for spreadsheets.
import { el } from "./dom.js";
import * as format from "./format.js";

const DOWNLOAD_MS = 60000;

const isCut = (data) => Boolean(data?.truncated || data?.decoded?.truncated);

export function isTruncated({ key, value, headers, header_count }) {
  return headers.length < header_count || [key, value, ...headers.map((header) => header.value)].some(isCut);
}

export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  el("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
}

function stored(name, data) {
  return data?.base64 === undefined ? { [name]: data?.text ?? null } : { [name]: data.base64, [`${name}_encoding`]: "base64" };
}

const storedHeaders = (message) => message.headers.map(({ key, value }) => ({ key, ...stored("value", value) }));

// Decoded JSON is inserted as text, because parsing it would round large numbers.
export function jsonLines(topic, messages) {
  return messages.map((message) => {
    const { partition, offset, timestamp } = message;
    const line = JSON.stringify({
      topic, partition, offset, timestamp, ...stored("key", message.key), ...stored("value", message.value),
      headers: storedHeaders(message), truncated: isTruncated(message) || undefined,
    });
    const decoded = ["key", "value"].filter((name) => message[name]?.decoded?.truncated === false)
      .map((name) => `,"${name}_decoded":${message[name].decoded.text}`);
    return `${line.slice(0, -1)}${decoded.join("")}}\n`;
  });
}

// The apostrophe keeps a spreadsheet from running a text as a formula. Null is an empty cell without quotes.
function cell(text) {
  if (text === null) return "";
  return `"${/^(\s*[=+\-@＝＋－＠]|[\t\r\n])/.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

// Excel needs the byte-order mark to read UTF-8.
export const CSV_HEAD = "\ufefftopic,partition,offset,time,key,value,headers\r\n";

export function csvLines(topic, messages) {
  const readable = (data) => data && (data.decoded?.text ?? data.text ?? `base64:${data.base64}`);
  const rows = messages.map((message) => [
    cell(topic), message.partition, message.offset, cell(format.time(message.timestamp)),
    cell(readable(message.key)), cell(readable(message.value)), cell(JSON.stringify(storedHeaders(message))),
  ].join(","));
  return rows.map((row) => `${row}\r\n`);
}

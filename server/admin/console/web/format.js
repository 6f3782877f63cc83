// Turns values into text. An unknown value is shown as a dash.
import { JSON_TOKEN } from "./api.js";

const UNKNOWN = "–";
const JSON_DEPTH_MAX = 40;

const rounded = (value) => String(Number(value.toPrecision(value >= 1000 ? 4 : 3)));

function scaled(value, base, units) {
  if (value === null || value === undefined) return UNKNOWN;
  let rest = Number(value);
  let unit = 0;
  for (; rest >= base && unit + 1 < units.length; unit++) rest /= base;
  return rounded(rest) + units[unit];
}

// Takes a Number, a BigInt or a string of digits, and keeps every digit.
export const integer = (value) => (value === null || value === undefined ? UNKNOWN : BigInt(value).toLocaleString("en-US"));
// Marks the text of a number with the state that the server has given it.
export const figure = (number, state) => ({ at_least: `≥ ${number}`, old: `${number} (outdated)` })[state] ?? "unknown";
export const bytes = (value) => scaled(value, 1024, [" B", " KiB", " MiB", " GiB", " TiB", " PiB"]);
export const count = (value) => scaled(value, 1000, ["", " k", " M", " G", " T"]);
export const duration = (seconds) => scaled(seconds === null ? null : seconds * 1e6, 1000, [" µs", " ms", " s"]);
const perSecond = (format) => (value) => (value === null || value === undefined ? UNKNOWN : `${format(value)}/s`);
export const byteRate = perSecond(bytes);
export const countRate = perSecond(count);
export const plural = (number, noun) => `${integer(number)} ${noun}${Number(number) === 1 ? "" : "s"}`;
export const list = (values) => (values?.length > 0 ? values.join(", ") : UNKNOWN);
export const text = (value) => (value === null || value === undefined || value === "" ? UNKNOWN : String(value));
export const difference = (a, b) => (a === null || b === null ? null : BigInt(a) - BigInt(b));
export const sum = (values) => values.reduce((total, value) => total + BigInt(value ?? 0), 0n);

// Formats milliseconds in the largest unit that fits.
export function period(milliseconds) {
  if (milliseconds === null || milliseconds < 0) return UNKNOWN;
  const units = [[86_400_000, "day"], [3_600_000, "hour"], [60_000, "minute"], [1000, "second"]];
  const [size, unit] = units.find(([each]) => milliseconds >= each) ?? [];
  if (!unit) return `${milliseconds} ms`;
  const amount = rounded(milliseconds / size);
  return `${amount} ${unit}${amount === "1" ? "" : "s"}`;
}

// Formats a list of {topic, partitions} like "orders 0-3, 7; payments 1".
export function partitions(topics) {
  return topics.map(({ topic, partitions: indexes }) => {
    const ranges = [];
    for (const index of indexes.toSorted((a, b) => a - b)) {
      if (ranges.at(-1)?.at(-1) === index - 1) ranges.at(-1)[1] = index;
      else ranges.push([index]);
    }
    return `${topic} ${ranges.map((range) => range.join("-")).join(", ")}`;
  }).join("; ");
}

// Formats milliseconds since 1970 in UTC.
export function time(milliseconds) {
  if (milliseconds < 0) return UNKNOWN;
  const date = new Date(Number(milliseconds));
  return Number.isNaN(date.getTime()) ? String(milliseconds) : date.toISOString().replace("T", " ").replace("Z", "");
}

// Replaces the escapes of letters, digits and symbols outside of ASCII in a JSON text by the characters. Invisible ones,
// and those that change the direction of text, keep their escapes.
export function unescaped(json) {
  return json.replace(/\\u(d[89ab][\da-f]{2})\\u(d[c-f][\da-f]{2})|\\u([\da-f]{4})|\\./gi, (escape, ...units) => {
    const character = String.fromCharCode(...units.slice(0, 3).filter(Boolean).map((unit) => parseInt(unit, 16)));
    return /^(?![\0-\x7f]|\p{Default_Ignorable_Code_Point})[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(character) ? character : escape;
  });
}

// Returns a JSON object or array with indentation, or null for any other text. It copies the tokens, because parsing
// and printing would round large numbers and drop duplicate keys.
export function indentedJson(source) {
  try {
    if (typeof JSON.parse(source) !== "object") return null;
  } catch {
    return null;
  }
  const opens = (token) => token === "{" || token === "[";
  const closes = (token) => token === "}" || token === "]";
  let depth = 0;
  const newline = () => "\n" + "  ".repeat(Math.min(depth, JSON_DEPTH_MAX));
  return unescaped(source).match(JSON_TOKEN).map((token, index, tokens) => {
    depth += opens(token) - closes(token);
    if (opens(token)) return closes(tokens[index + 1]) ? token : token + newline();
    if (closes(token)) return opens(tokens[index - 1]) ? token : newline() + token;
    return token === "," ? token + newline() : token === ":" ? ": " : token;
  }).join("");
}

// Returns lines of 16 bytes: their position, the bytes in hexadecimal, and the printable ones as text.
export function hexDump(base64) {
  const data = atob(base64);
  const lines = [];
  for (let at = 0; at < data.length; at += 16) {
    const part = data.slice(at, at + 16);
    const digits = [...part].map((byte) => byte.charCodeAt(0).toString(16).padStart(2, "0")).join(" ");
    lines.push(`${at.toString(16).padStart(4, "0")}  ${digits.padEnd(47)}  ${part.replace(/[^ -~]/g, ".")}`);
  }
  return lines.join("\n");
}

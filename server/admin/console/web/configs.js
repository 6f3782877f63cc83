// The configuration of a topic or a broker.
import { get, send } from "./api.js";
import { badge, card, code, el, muted, replace, table, wrappable } from "./dom.js";
import * as format from "./format.js";
import { action, input, select } from "./forms.js";

const SOURCES = new Map([
  ["DYNAMIC_TOPIC_CONFIG", "topic"], ["DYNAMIC_BROKER_CONFIG", "broker"], ["DYNAMIC_DEFAULT_BROKER_CONFIG", "cluster"],
  ["STATIC_BROKER_CONFIG", "file"], ["DEFAULT_CONFIG", "default"],
]);

const isDefault = (config) => config.source === "DEFAULT_CONFIG";

const TIME_UNITS = new Map([["ms", 1], ["millis", 1], ["seconds", 1000], ["minutes", 60_000], ["hours", 3_600_000]]);
const LONG_MAX = "9223372036854775807";

// Returns a number in a readable unit, or an empty text. Kafka has the unit in the name of the key.
function inUnits(name, value) {
  if (!/^-?\d+$/.test(value ?? "")) return "";
  if (value === LONG_MAX || (value === "-1" && /^(log\.)?(local\.)?retention\./.test(name))) return "no limit";
  if (value === "-2" && name.includes("local.retention.")) return "same as the retention";
  if (value <= 0) return "";
  const unit = TIME_UNITS.get(name.split(".").at(-1));
  if (unit) return format.period(value * unit);
  if (/\.bytes\.per\.second$|\.throttled\.rate$/.test(name)) return format.byteRate(value);
  return /\.bytes\b|\.buffer\.size$/.test(name) ? format.bytes(value) : "";
}

function valueOf(config, value) {
  if (value === null || value === "") return muted(config.is_sensitive ? "hidden" : value === "" ? "empty" : "none");
  const readable = inUnits(config.name, value);
  return readable ? [readable, el("small", {}, value)] : code(value);
}

// A description has names in backquotes.
const descriptionOf = (config) => el("small", {}, (config.description ?? "").split("`").map((part, index) => (index % 2 ? code(part) : wrappable(part))));

function valueField(config) {
  const readable = muted(inUnits(config.name, config.value));
  const oninput = (event) => replace(readable, inUnits(config.name, event.target.value));
  const field = input("Value", "value", { value: config.value, type: config.is_sensitive ? "password" : "text", oninput });
  field.append(readable);
  return field;
}

function sourceOf(config) {
  const words = SOURCES.get(config.source) ?? "unknown";
  return isDefault(config) ? muted(words) : badge(words, config.source.startsWith("DYNAMIC") ? "good" : "muted");
}

function editAction(view, path, config) {
  const patch = ({ value, change }, is_dry_run) => send("PATCH", path, { configs: { [config.name]: change === "set" ? value : null }, is_dry_run });
  return action("Edit", {
    title: config.name,
    verb: "Save",
    fields: () => [
      descriptionOf(config),
      valueField(config),
      select("Change", "change", [["set", "Set this value"], ["delete", "Return to the inherited value"]]),
    ],
    preview: async (values) => {
      const { removal } = await patch(values, true);
      return removal && el("strong", {}, removal.text);
    },
    submit: async (values) => {
      await patch(values, false);
      view.open();
      return `Changed ${config.name}.`;
    },
  });
}

// `kind` is "topics" or "brokers". The keys that do not have their default come first.
export async function configsCard(view, kind, name) {
  const path = [kind, name, "configs"];
  const { configs } = await get(view, path);
  return card(null, table([
    { title: "Key", value: (config) => config.name, format: (key, config) => [el("strong", {}, wrappable(key)), descriptionOf(config)], class: "setting" },
    { title: "Value", value: (config) => config.value, format: (value, config) => valueOf(config, value), class: "amount" },
    { title: "Default", format: (_, config) => (config.description ? valueOf(config, config.default) : format.text(null)), class: "amount muted" },
    { title: "Source", value: (config) => config.source, format: (_, config) => sourceOf(config), class: "narrow" },
    { title: "Actions", format: (_, config) => !config.is_read_only && editAction(view, path, config), class: "narrow" },
  ], configs.sort((a, b) => isDefault(a) - isDefault(b)), { filter: "Filter keys" }));
}

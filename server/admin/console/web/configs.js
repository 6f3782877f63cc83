// The configuration of a topic or a broker.
import { get, send } from "./api.js";
import { badge, card, code, muted, table } from "./dom.js";
import { action, input, select } from "./forms.js";

const isDefault = (config) => config.source === "DEFAULT_CONFIG";

function sourceOf(config) {
  const words = config.source.replace(/_CONFIG$/, "").replaceAll("_", " ").toLowerCase();
  return isDefault(config) ? muted(words) : badge(words, config.source.startsWith("DYNAMIC") ? "good" : "muted");
}

function editAction(view, path, config) {
  return action("Edit", {
    title: config.name,
    verb: "Save",
    fields: () => [
      input("Value", "value", { value: config.value, type: config.is_sensitive ? "password" : "text" }),
      select("Change", "change", [["set", "Set this value"], ["delete", "Return to the inherited value"]]),
    ],
    submit: async ({ value, change }) => {
      await send("PATCH", path, { configs: { [config.name]: change === "set" ? value : null } });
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
    { title: "Key", value: (config) => config.name, class: "third" },
    { title: "Value", value: (config) => config.value,
      format: (value, config) => (value === null ? muted(config.is_sensitive ? "hidden" : "null") : code(value)) },
    { title: "Source", value: (config) => config.source, format: (_, config) => sourceOf(config), class: "narrow" },
    { title: "Actions", format: (_, config) => !config.is_read_only && editAction(view, path, config), class: "narrow" },
  ], configs.sort((a, b) => isDefault(a) - isDefault(b)), { filter: "Filter keys" }));
}

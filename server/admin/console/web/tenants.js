// The list of tenants, and the usage, the users and the settings of one tenant.
import { createUserAction, userTable } from "./access.js";
import { send } from "./api.js";
import { byUrgency, card, code, el, errorBox, heading, link, statusColumn, table } from "./dom.js";
import * as format from "./format.js";
import { action, checkbox, input, pairsOf, select, textArea } from "./forms.js";
import { LIMITS, USAGE_INTERVAL_MS, accountCards, useOf } from "./usage.js";

const LIST_INTERVAL_MS = 10_000;
const DAY_MS = 86_400_000;
const BYTE_UNITS = { "": 1, b: 1, kb: 1e3, mb: 1e6, gb: 1e9, tb: 1e12, kib: 2 ** 10, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40 };
const RATES = new Map([
  ["max.connections", "Connections on each broker"],
  ["max.produce.bytes.per.second", "Produced bytes a second on each broker"],
  ["max.fetch.bytes.per.second", "Fetched bytes a second on each broker"],
]);

// Returns the digits of a limit such as "10 GiB", or null for none.
function limitIn(key, text) {
  if (text.trim() === "") return null;
  const [, number, unit] = text.trim().toLowerCase().match(/^(\d+(?:\.\d+)?)\s*([a-z]*)$/) ?? [];
  if (unit === "" && !number.includes(".")) return number;
  if (!key.includes(".bytes") || !unit || !Object.hasOwn(BYTE_UNITS, unit)) {
    throw new Error(`Write ${key} as a whole number${key.includes(".bytes") ? ", or like 10 GB or 1.5 GiB" : ""}, not ${text}`);
  }
  return BigInt(Math.round(number * BYTE_UNITS[unit])).toString();
}

const settingsIn = (text) => Object.fromEntries(pairsOf(text).map(([key, value]) => [key, value.trim() || null]));

function createAction(view) {
  return action("Create tenant", {
    isPrimary: true,
    fields: () => {
      const recommended = checkbox("Add the recommended rules and limits", "recommended");
      recommended.control.checked = true;
      return [
        input("Name", "name", { required: true, placeholder: "acme" }),
        input("Its administrator, whom you then create as a user", "administrator", { value: "admin" }),
        textArea("How its clients reach it, and other settings: one KEY=VALUE on each line", "settings",
          { placeholder: "server.names=acme.example.com\nadvertised.host={node}-acme.example.com" }),
        recommended,
      ];
    },
    submit: async ({ name, administrator, settings, recommended }) => {
      const superUsers = administrator.trim() && { "super.users": `User:${administrator.trim()}` };
      await send("POST", ["tenants"], { name, settings: { ...superUsers, ...settingsIn(settings) }, recommended: Boolean(recommended) });
      view.open("tenants", name);
      return `Created the tenant ${name}.`;
    },
  });
}

function changeAction(view, name, label, options, bodyOf) {
  return action(label, {
    ...options,
    submit: async (values) => {
      const { settings: { warning } = {} } = await send("PATCH", ["tenants", name], bodyOf(values));
      view.open();
      return `Changed the tenant ${name}. ${warning ?? ""}`;
    },
  });
}

// `tenant` returns the latest description. Only the limits that the user has edited are sent.
function limitsAction(view, tenant) {
  let before;
  function fields() {
    before = tenant().settings;
    const used = new Map(tenant().limits.map((row) => [row.key, [`${LIMITS.get(row.key)}: now `, useOf(row)]]));
    return [...used, ...RATES].map(([key, label]) =>
      input(label, key, { value: before[key], placeholder: key.includes(".bytes") ? "Not set; for example 10 GiB" : "Not set" }));
  }
  return changeAction(view, tenant().name, "Set limits", { fields }, (values) => {
    const changed = Object.entries(values).filter(([key, text]) => text !== (before[key] ?? ""));
    if (changed.length === 0) throw new Error("No limit has changed.");
    return { settings: Object.fromEntries(changed.map(([key, text]) => [key, limitIn(key, text)])) };
  });
}

function settingsAction(view, name) {
  const fields = () => textArea("One KEY=VALUE on each line. An empty value removes a key.", "settings", { required: true });
  return changeAction(view, name, "Change settings", { fields }, ({ settings }) => ({ settings: settingsIn(settings) }));
}

function stateAction(view, { name, state, delete_at_ms: deletion }) {
  const suspends = state === "active";
  const resumption = `${deletion ? `This cancels the deletion at ${format.time(deletion).slice(0, 16)} UTC. ` : ""}The brokers will serve ${name} again.`;
  return changeAction(view, name, suspends ? "Suspend" : "Resume", {
    isDangerous: suspends,
    fields: () => el("p", {}, suspends ? `The brokers will reject the clients of ${name}, and keep its data.` : resumption),
  }, () => ({ state: suspends ? "suspended" : "active" }));
}

function deleteAction(view, tenant) {
  const { name } = tenant();
  const amount = ({ usage }) => `${format.plural(usage.topics ?? 0, "topic")} with ${format.bytes(usage["stored.bytes"])}`;
  return action("Delete tenant", {
    isDangerous: true,
    fields: () => [
      el("strong", {}, `This deletes ${amount(tenant())}, and all groups and users. After the period of grace it cannot be undone.`),
      select("Period of grace, in which it is suspended and Resume saves it", "days", [[7, "7 days"], [30, "30 days"], [1, "1 day"], [0, "None: delete it now"]]),
      input("Type the name of the tenant", "typed", { required: true }),
    ],
    submit: async ({ days, typed }) => {
      if (typed !== name) throw new Error(`The name of the tenant is ${name}.`);
      await send("DELETE", ["tenants", name], { grace_ms: days * DAY_MS || undefined });
      view.open("tenants", ...(days > 0 ? [name] : []));
      return days > 0 ? `Suspended ${name}. It will be deleted in ${format.plural(days, "day")}.` : `The deletion of ${name} has begun.`;
    },
  });
}

async function tenantList(view) {
  const limitColumn = (key) => {
    const rowOf = (tenant) => tenant.limits?.find((row) => row.key === key);
    const content = (_, tenant) => (rowOf(tenant) ? useOf(rowOf(tenant)) : format.text(null));
    return { title: LIMITS.get(key), value: (tenant) => rowOf(tenant)?.used, format: content, class: "number" };
  };
  const totalColumn = (title, key, formatted) => ({ title, value: (tenant) => tenant.usage?.[key], format: formatted, class: "number" });
  const list = table([
    { title: "Tenant", value: (tenant) => tenant.name, format: (name) => link(name, "tenants", name) },
    statusColumn(),
    ...["max.stored.bytes", "max.topics", "max.partitions"].map(limitColumn),
    totalColumn("Connections", "connections", format.integer),
    totalColumn("Produced", "produced.bytes", format.bytes),
    totalColumn("Fetched", "fetched.bytes", format.bytes),
  ], [], { filter: "Filter tenants", empty: "The cluster has no tenants." });
  try {
    await view.load(LIST_INTERVAL_MS, ["tenants"], {}, ({ tenants }) => list.update(tenants.sort((a, b) => !a.usage - !b.usage || byUrgency(a, b))));
  } catch (error) {
    if (error.code !== "UNSUPPORTED_VERSION") throw error;
    return [heading("Tenants"), card(null, el("p", { class: "empty" }, `There are no tenants to show: ${error.reason}.`))];
  }
  return [heading("Tenants", createAction(view)), card(null, list)];
}

export async function tenantsScreen(view, name) {
  if (name === undefined) return tenantList(view);
  const account = accountCards();
  const settings = table([{ title: "Key", value: ([key]) => key }, { title: "Value", value: ([, value]) => value, format: code }], []);
  let latest;
  await view.load(USAGE_INTERVAL_MS, ["tenants", name], {}, (tenant) => {
    if (latest && (tenant.state !== latest.state || tenant.delete_at_ms !== latest.delete_at_ms)) view.open();
    latest = tenant;
    account.update(tenant);
    settings.update(Object.entries(tenant.settings).filter(([key]) => key !== "delete.at.ms"));
  });
  if (latest.state === "deleted") return [heading(name), account, card("Settings", settings)];
  const users = card("Users", await userTable(view, ["tenants", name, "users"]).catch((error) => errorBox(error.message)));
  users.firstChild.append(createUserAction(view, ["tenants", name, "users"]));
  const settingsCard = card("Settings", settings);
  settingsCard.firstChild.append(settingsAction(view, name));
  const actions = [limitsAction(view, () => latest), stateAction(view, latest), deleteAction(view, () => latest)];
  return [heading(name, actions), account, users, settingsCard];
}

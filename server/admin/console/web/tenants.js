// The list of tenants, and the settings and the usage of one tenant.
import { get, send } from "./api.js";
import { badge, card, code, el, heading, link, table, tiles } from "./dom.js";
import * as format from "./format.js";
import { action } from "./forms.js";

const USAGE = [
  ["Topics", "topics", format.integer],
  ["Partitions", "partitions", format.integer],
  ["Connections", "connections", format.integer],
  ["Stored", "stored.bytes", format.bytes],
  ["Produced", "produced.bytes", format.bytes],
  ["Fetched", "fetched.bytes", format.bytes],
];

const toneOf = (state) => (state === "active" ? "good" : "warning");

function stateAction(view, { name, state }) {
  const suspends = state === "active";
  return action(suspends ? "Suspend" : "Resume", {
    isDangerous: suspends,
    fields: () => el("p", {}, suspends ? `The brokers will refuse the clients of ${name}, and keep its data.` : `The brokers will serve ${name} again.`),
    submit: async () => {
      await send("PATCH", ["tenants", name], { state: suspends ? "suspended" : "active" });
      view.open();
      return `${suspends ? "Suspended" : "Resumed"} the tenant ${name}.`;
    },
  });
}

async function tenantList(view) {
  let tenants;
  try {
    ({ tenants } = await get(view, ["tenants"]));
  } catch (error) {
    if (error.code !== "UNSUPPORTED_VERSION") throw error;
    return [heading("Tenants"), card(null, el("p", { class: "empty" }, `There are no tenants to show: ${error.reason}.`))];
  }
  return [heading("Tenants"), card(null, table([
    { title: "Tenant", value: (tenant) => tenant.name, format: (name) => link(name, "tenants", name) },
    { title: "State", value: (tenant) => tenant.state, format: (state) => badge(state, toneOf(state)) },
    ...USAGE.map(([title, key, formatted]) => ({ title, value: (tenant) => tenant.usage?.[key], format: formatted, class: "number" })),
  ], tenants, { filter: "Filter tenants", empty: "The cluster has no tenants. The command muir tenant create adds one." }))];
}

export async function tenantsScreen(view, name) {
  if (name === undefined) return tenantList(view);
  const tenant = await get(view, ["tenants", name]);
  return [
    heading(name, tenant.state !== "deleted" && stateAction(view, tenant)),
    tiles([["State", tenant.state, toneOf(tenant.state)], ...USAGE.map(([label, key, formatted]) => [label, formatted(tenant.usage[key])])]),
    card("Settings", table([
      { title: "Key", value: ([key]) => key },
      { title: "Value", value: ([, value]) => value, format: code },
    ], Object.entries(tenant.settings))),
  ];
}

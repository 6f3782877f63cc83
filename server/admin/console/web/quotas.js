// The quotas of users, client ids and addresses, one row for each value.
import { get, send } from "./api.js";
import { card, heading, muted, table } from "./dom.js";
import * as format from "./format.js";
import { action, input, select } from "./forms.js";

const ENTITY_TYPES = new Map([["user", "User"], ["client-id", "Client id"], ["ip", "IP address"]]);
const FORMATS = new Map([
  ["producer_byte_rate", (value) => `${format.bytes(value)}/s`],
  ["consumer_byte_rate", (value) => `${format.bytes(value)}/s`],
  ["request_percentage", (value) => `${value}%`],
  ["controller_mutation_rate", (value) => `${value}/s`],
  ["connection_creation_rate", (value) => `${value}/s`],
]);
const DEFAULT = "<default>";  // As Kafka's tools print it.

function setAction(view) {
  return action("Set quota", {
    isPrimary: true,
    fields: () => [
      muted(`Give a user, a client id, both, or an address. ${DEFAULT} stands for each name without a quota of its own.`),
      [...ENTITY_TYPES].map(([type, label]) => input(label, type)),
      select("Quota", "key", [...FORMATS.keys()]),
      input("Value", "value", { type: "number", required: true, min: 0, step: "any" }),
    ],
    submit: async ({ key, value, ...names }) => {
      const parts = Object.entries(names).filter(([, name]) => name !== "").map(([type, name]) => [type, name === DEFAULT ? null : name]);
      await send("PATCH", ["quotas"], { entity: Object.fromEntries(parts), values: { [key]: Number(value) } });
      view.open();
      return `Set ${key}.`;
    },
  });
}

function deleteAction(view, { entity, key }) {
  return action("Delete", {
    title: `Delete ${key} of ${Object.entries(entity).map(([type, name]) => `${type} ${name ?? DEFAULT}`).join(" and ")}?`,
    isDangerous: true,
    submit: async () => {
      await send("PATCH", ["quotas"], { entity, values: { [key]: null } });
      view.open();
      return `Deleted ${key}.`;
    },
  });
}

export async function quotasScreen(view) {
  const { quotas } = await get(view, ["quotas"]);
  const rows = quotas.flatMap((quota) => {
    const entity = Object.fromEntries(quota.entity.map(({ type, name }) => [type, name]));
    return Object.entries(quota.values).map(([key, value]) => ({ entity, key, value }));
  });
  return [heading("Quotas", setAction(view)), card(null, table([
    ...[...ENTITY_TYPES].map(([type, title]) =>
      ({ title, value: (row) => row.entity[type], format: (name) => (name === null ? muted(DEFAULT) : format.text(name)) })),
    { title: "Quota", value: (row) => row.key },
    { title: "Value", value: (row) => row.value, format: (value, row) => (FORMATS.get(row.key) ?? String)(value), class: "number" },
    { title: "Actions", format: (_, row) => deleteAction(view, row), class: "narrow" },
  ], rows, { filter: "Filter quotas", empty: "The cluster has no quotas." }))];
}

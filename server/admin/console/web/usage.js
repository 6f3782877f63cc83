// The limits of a tenant beside its usage, and the usage of a month for the bill.
import { get, session } from "./api.js";
import { bar } from "./chart.js";
import {
  card, el, errorBox, figureOf, heading, link, muted, replace, replaceIfChanged, stack, statusColumn, statusNote, table, tiles, toneOf, warnings,
} from "./dom.js";
import * as format from "./format.js";
import { input } from "./forms.js";

export const USAGE_INTERVAL_MS = 5000;

// The label of each limit on the sums of all brokers.
export const LIMITS = new Map([["max.stored.bytes", "Stored"], ["max.remote.bytes", "Tiered"], ["max.topics", "Topics"], ["max.partitions", "Partitions"]]);
const TOTALS = [["Connections", "connections", format.integer], ["Produced", "produced.bytes", format.bytes], ["Fetched", "fetched.bytes", format.bytes]];
const byteHours = (value) => `${format.bytes(value)} hours`;
const BILLED = [["Written", "written.bytes", format.bytes], ["Read", "read.bytes", format.bytes], ["Stored", "stored.byte.hours", byteHours],
  ["Tiered", "remote.byte.hours", byteHours], ["Requests", "requests", format.integer]];

const formatOf = ({ key }) => (key.endsWith(".bytes") ? format.bytes : format.integer);
export const useOf = (row) => [figureOf(row, "used", formatOf(row)), row.limit !== null && muted(` of ${formatOf(row)(row.limit)}`)];

// Returns the state, the limits and the totals of a tenant. Its method `update` takes the tenant's description.
export function accountCards() {
  const summary = stack();
  const limits = table([
    { title: "Limit", value: (row) => LIMITS.get(row.key) },
    { title: "Used", format: (_, row) => useOf(row), class: "number" },
    statusColumn(),
    { title: "Share", format: (_, row) => row.limit !== null && bar(row.used, row.limit, `${LIMITS.get(row.key)}: ${row.status.state}`, toneOf(row.status)) },
  ], []);
  function update(tenant) {
    const totals = TOTALS.map(([label, key, formatted]) => [label, formatted(tenant.usage[key])]);
    replaceIfChanged(summary, statusNote(tenant.status), tiles([["State", tenant.status.state, toneOf(tenant.status)], ...totals]));
    limits.update(tenant.limits);
  }
  return Object.assign(stack(summary, card("Limits", limits)), { update });
}

function periodTable(period) {
  const name = (tenant, row) => (session.tenant || row.is_deleted ? `${tenant}${row.is_deleted ? " (deleted)" : ""}` : link(tenant, "tenants", tenant));
  const covered = period.from === null ? "" : `From ${format.time(period.from).slice(0, 16)} to ${format.time(period.to).slice(0, 16)} UTC. `;
  return [
    warnings(period),
    el("p", {}, covered, period.is_final ? "These figures are final." : "These figures are not final."),
    table([
      { title: "Tenant", value: (row) => row.name, format: name },
      ...BILLED.map(([title, key, formatted]) =>
        ({ title, value: (row) => row.usage[key], format: (value) => el("span", { title: format.integer(value) }, formatted(value)), class: "number" })),
    ], period.tenants, { empty: "The history has no usage in this month." }),
  ];
}

function monthCard(view, path) {
  const result = stack();
  const field = input("Month (UTC), such as 2027-01", "month", { type: "month", value: new Date().toISOString().slice(0, 7), onchange: load });
  async function load() {
    const chosen = field.control.value;
    const [year, month] = chosen.split("-").map(Number);
    const period = { from: Date.UTC(year, month - 1), to: Date.UTC(year, month) };
    const shown = /^\d{4}-\d\d$/.test(chosen) && await get(view, path, period).then(periodTable, (error) => errorBox(error.message));
    if (chosen === field.control.value && !view.signal.aborted) replace(result, shown);
  }
  load();
  return card("Usage for the bill", el("div", { class: "toolbar" }, field), result);
}

export async function usageScreen(view) {
  if (!session.tenant) return [heading("Usage of tenants"), monthCard(view, ["usage"])];
  const account = accountCards();
  await view.load(USAGE_INTERVAL_MS, ["account"], {}, account.update);
  return [heading("Usage"), account, monthCard(view, ["account", "usage"])];
}

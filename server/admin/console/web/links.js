// The links that copy other clusters into this one, and the progress or the report of one link.
import { get, send } from "./api.js";
import {
  badge, card, code, el, figureOf, heading, link, loadingCard, numberColumn, replace, stack, statusColumn, table, tiles, toneOf, topicColumn,
} from "./dom.js";
import * as format from "./format.js";
import { action } from "./forms.js";

const REFRESH_MS = 2000;

const isPromoted = ({ phase, is_drill }) => !is_drill && ["promoted", "reversed", "retired"].includes(phase);
const phaseOf = (status) => (status.is_drill ? "drill" : status.phase);
const known = (number) => (number < 0 ? null : number);
const { period } = format;
const pauseOf = ({ pause_ms: ms, proxies }) => (ms < 0 ? ms : Math.max(ms, ...proxies.filter((one) => one.is_current).map((one) => one.held_ms)));
const textColumn = (title, key) => ({ title, value: (row) => row[key], format: format.text });

const LAGS = [["Lag", "bytes", format.bytes], ["Records behind", "records", format.integer], ["Time behind", "ms", period]];
const LAG_COLUMNS = LAGS.map(([title, key, formatted]) => ({
  title, value: (row) => row.lag[key], format: (_, row) => (isPromoted(row) ? format.text(null) : figureOf(row.lag, key, formatted)), class: "number",
}));
const PARTITION_COLUMNS = [topicColumn, numberColumn("Partition", "partition")];

function linkList(view) {
  const list = table([
    { title: "Link", value: (status) => status.name, format: (name) => link(name, "links", name) },
    { title: "Phase", value: phaseOf },
    statusColumn(),
    { title: "Source", value: (status) => status.settings["source.bootstrap.servers"], format: format.text },
    ...LAG_COLUMNS,
    { title: "Problems", value: (status) => status.problems.length, class: "number" },
  ], [], { filter: "Filter links", empty: "The cluster has no links. The command muir link create adds one." });
  return [heading("Links"), loadingCard(view, REFRESH_MS, ["links"], {}, list, (response) => response.links)];
}

function pauseAction(view, { name, phase }) {
  const pauses = phase === "copying";
  return (pauses || phase === "paused") && action(pauses ? "Pause" : "Resume", {
    fields: () => el("p", {}, pauses ? `The brokers will stop copying for ${name}, and its lag will grow.` : `The brokers will copy for ${name} again.`),
    submit: async () => {
      await send("POST", ["links", name, pauses ? "pause" : "resume"]);
      view.open();
      return `${pauses ? "Paused" : "Resumed"} the link ${name}.`;
    },
  });
}

function summaryOf(status) {
  const figures = isPromoted(status) ? [
    ["Pause of writes", period(pauseOf(status))],
    ["Late records at the source", format.integer(status.late_records), status.late_records > 0 && "warning"],
  ] : [
    ...LAGS.map(([label, key, formatted]) => [label, figureOf(status.lag, key, formatted)]),
    ["Rate", format.byteRate(status.bytes_per_second)],
    ["Remaining", figureOf(status, "remaining_ms", period)],
    ["Groups", format.integer(status.groups)],
    ["Transactional ids", format.integer(status.transactions)],
  ];
  const notes = [...new Set([status.status.reason, ...status.problems]), status.cancellation && `The last switch was cancelled: ${status.cancellation}`].filter(Boolean);
  return [
    notes.length > 0 && el("div", { class: "note" }, notes.map((text) => el("p", { class: "warning" }, text))),
    tiles([["State", status.status.state, toneOf(status.status)], ["Phase", [phaseOf(status), status.step && `: ${status.step}`]],
      ["Driver", status.driver < 0 ? "None" : `Broker ${status.driver}`], ...figures]),
  ];
}

function reportCards(report) {
  return [
    report.may_lack_state && el("p", { class: "note warning" }, "The link had not finished its first pass. Topics, groups and transactions may be missing."),
    report.is_failover && el("p", { class: "note" }, `ACLs, quotas and tenants were last copied at ${
      report.access_copied_at_ms >= 0 ? format.time(report.access_copied_at_ms) : "an unknown time"}. Repeat here what the source has revoked since.`),
    ...(report.warnings ?? []).map((warning) => el("p", { class: "note warning" }, warning)),
    report.restrictions?.length > 0 && card("Restrictions of the hour before the failover", table([
      textColumn("Change", "change"),
      { title: "Command that lifts it", value: (row) => row.command },
      { title: "Run it as", value: (row) => (row.tenant ? `an administrator of ${row.tenant}` : "the operator") },
    ], report.restrictions)),
    card(`Last offsets at the ${report.is_failover ? "failover" : "switch"}`, table([
      ...PARTITION_COLUMNS, numberColumn("End of the copy", "begin"),
      numberColumn("Last known end of the source", "end", (end) => format.integer(known(end))),
    ], report.ends, { filter: "Filter topics" })),
    card("Cut offsets of groups", table([
      textColumn("Group", "group"), ...PARTITION_COLUMNS, numberColumn("Committed", "end"), numberColumn("Continues at", "begin"),
    ], report.cut_offsets.map(({ group, range }) => ({ group, ...range })))),
    card("Ended transactions", table([
      textColumn("Transactional id", "transactional_id"), textColumn("Producer", "producer_id"),
      { title: "Outcome", value: (row) => (row.is_committed ? "committed" : "aborted") + (row.may_be_partial ? ", may be partial" : "") },
      { title: "Partitions", value: (row) => format.list(row.partitions.map((one) => `${one.topic}-${one.partition} from ${one.begin}`)) },
    ], report.transactions)),
  ];
}

export async function linksScreen(view, name) {
  if (name === undefined) return linkList(view);
  const first = await get(view, ["links", name]);
  const report = first.phase === "promoted" && await get(view, ["links", name, "report"]);
  const summary = stack(summaryOf(first));
  const topics = table([topicColumn, numberColumn("Partitions", "partitions"), ...LAG_COLUMNS, textColumn("Problem", "problem")],
    first.topics, { filter: "Filter topics" });
  const proxies = table([
    textColumn("Proxy", "id"),
    { title: "State", value: (proxy) => proxy.is_current, format: (is) => (is ? badge("current", "good") : badge("behind", "warning")) },
    numberColumn("Silent for", "silent_ms", period), numberColumn("Last hold", "held_ms", period), textColumn("Problem", "problem"),
  ], first.proxies, { empty: "No proxy has registered for this link." });
  view.follow(REFRESH_MS, ["links", name], {}, (status) => {
    if (status.phase !== first.phase) view.open();
    replace(summary, summaryOf(status));
    topics.update(status.topics);
    proxies.update(status.proxies);
  });
  return [
    heading(name, pauseAction(view, first)), summary, !isPromoted(first) && card("Topics", topics), report && reportCards(report),
    card("Proxies", proxies),
    card("Settings", table([textColumn("Key", 0), { ...textColumn("Value", 1), format: code }], Object.entries(first.settings))),
  ];
}

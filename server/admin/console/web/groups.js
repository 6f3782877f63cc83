// The list of groups, and one group with its lag and its members.
import { get, send } from "./api.js";
import { bar, lineChart } from "./chart.js";
import {
  byUrgency, card, code, el, figureOf, heading, link, loadingCard, muted, numberColumn, replaceIfChanged, stack, statusColumn, statusNote, table,
  tiles, toneOf, topicColumn,
} from "./dom.js";
import * as format from "./format.js";
import { action } from "./forms.js";
import { resetAction } from "./offsets.js";

const INTERVAL_MS = 2000;
const LIST_INTERVAL_MS = 10_000;
const LISTED_TOPICS_MAX = 2;

const age = (seconds) => (seconds === 0 ? "< 15 seconds" : format.period(seconds && seconds * 1000));
const ageColumn = numberColumn("Oldest unread", "lag_seconds", (seconds, row) => (row.lag === 0 ? format.text(null) : age(seconds)));

const hasFault = ({ status }) => toneOf(status) === "bad" || toneOf(status) === "warning";

function topicLinks(names) {
  const links = names.slice(0, LISTED_TOPICS_MAX).map((name, index) => [index > 0 && ", ", link(name, "topics", name)]);
  return [links, names.length > LISTED_TOPICS_MAX && muted(` and ${names.length - LISTED_TOPICS_MAX} more`)];
}

// Returns the groups of one topic, or all. Those with a fault are first, and then the largest lags.
export function groupsCard(view, topic) {
  const list = table([
    { title: "Group", value: (group) => group.group_id, format: (id) => link(id, "groups", id) },
    { title: "Type", value: (group) => group.type, class: "narrow" },
    { title: "State", value: (group) => group.state, format: format.text },
    statusColumn("Progress"),
    topic === undefined && { title: "Topics", value: (group) => group.topics, format: topicLinks },
    numberColumn("Members", "member_count"),
    ageColumn,
    numberColumn(topic === undefined ? "Lag" : "Lag in this topic", "lag"),
  ].filter(Boolean), [], { filter: "Filter groups", empty: topic === undefined ? "No group was found." : "No group of this topic was found." });
  return loadingCard(view, LIST_INTERVAL_MS, ["group-lags"], { topic }, list, ({ groups }) =>
    groups.sort((a, b) => (hasFault(a) || hasFault(b) ? byUrgency(a, b) : 0) || (b.lag ?? -1) - (a.lag ?? -1)));
}

function deleteAction(view, id) {
  return action("Delete group", {
    isDangerous: true,
    fields: () => el("p", {}, `This removes the group ${id} and its offsets.`),
    submit: async () => {
      await send("DELETE", ["groups", id]);
      view.open("groups");
      return `Deleted the group ${id}.`;
    },
  });
}

function offsetRows(group) {
  const clients = new Map(group.members.map((member) => [member.member_id, member.client_id]));
  const lagMax = group.offsets.reduce((max, row) => Math.max(max, Number(row.lag)), 0);
  return group.offsets.map((row) => ({ ...row, lagMax, clients: row.member_ids.map((id) => clients.get(id)) }));
}

const OFFSET_COLUMNS = [
  topicColumn,
  numberColumn("Partition", "partition"),
  { title: "Client", value: (row) => format.list(row.clients) },
  numberColumn("Offset", "offset"),
  numberColumn("End offset", "end_offset"),
  numberColumn("Lag", "lag"),
  ageColumn,
  statusColumn("Progress"),
  { title: "Relative lag", format: (_, row) => bar(row.lag, row.lagMax, `Lag ${format.integer(row.lag)}`, "warning") },
];

const MEMBER_COLUMNS = [
  { title: "Client", value: (member) => member.client_id, format: format.text },
  { title: "Host", value: (member) => member.host },
  { title: "Member id", value: (member) => member.member_id, format: code },
  { title: "Instance id", value: (member) => member.instance_id, format: format.text },
  { title: "Assignment", value: (member) => format.partitions(member.assignment), format: format.text },
];

export async function groupsScreen(view, id) {
  if (id === undefined) return [heading("Groups"), groupsCard(view)];
  const summary = stack();
  const chart = lineChart("Lag", ["total"], format.count);
  const offsets = table(OFFSET_COLUMNS, [], { empty: "No offset was found." });
  const members = table(MEMBER_COLUMNS, [], { empty: "The group has no members." });

  const group = await view.load(INTERVAL_MS, ["groups", id], {}, (shown) => {
    replaceIfChanged(summary, tiles([
      ["Progress", shown.status.state, toneOf(shown.status)], ["State", shown.state], ["Type", shown.type],
      ["Assignor", format.text(shown.assignor)], ["Coordinator", `Broker ${shown.coordinator_id}`], ["Members", shown.members.length],
      ["Lag", figureOf(shown, "lag")], ["Oldest unread", ageColumn.format(null, shown)],
    ]), statusNote(shown.status));
    chart.add([shown.is_partial ? null : Number(shown.lag)]);
    offsets.update(offsetRows(shown));
    members.update(shown.members);
  });
  return [heading(id, resetAction(group), deleteAction(view, id)), summary, chart, card("Members", members), card("Partitions", offsets)];
}

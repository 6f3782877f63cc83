// The list of groups, and one group with its lag and its members.
import { get, send } from "./api.js";
import { bar, lineChart } from "./chart.js";
import { badge, card, code, el, heading, link, loadingCard, muted, numberColumn, replace, stack, sumColumn, table, tiles, topicColumn } from "./dom.js";
import * as format from "./format.js";
import { action } from "./forms.js";
import { resetAction } from "./offsets.js";

const INTERVAL_MS = 2000;
const LIST_INTERVAL_MS = 10_000;
const LISTED_TOPICS_MAX = 2;

const toneOf = (state) => ({ Stable: "good", Empty: "muted", Dead: "muted" })[state] ?? "warning";

function topicLinks(names) {
  const links = names.slice(0, LISTED_TOPICS_MAX).map((name, index) => [index > 0 && ", ", link(name, "topics", name)]);
  return [links, names.length > LISTED_TOPICS_MAX && muted(` and ${names.length - LISTED_TOPICS_MAX} more`)];
}

// Returns the groups of one topic, or all. The largest lag is first.
export function groupsCard(view, topic) {
  const list = table([
    { title: "Group", value: (group) => group.group_id, format: (id) => link(id, "groups", id) },
    { title: "Type", value: (group) => group.type, class: "narrow" },
    { title: "State", value: (group) => group.state, format: (state) => badge(format.text(state), toneOf(state)) },
    topic === undefined && { title: "Topics", value: (group) => group.topics, format: topicLinks },
    numberColumn("Members", "member_count"),
    sumColumn(topic === undefined ? "Lag" : "Lag in this topic", "lag"),
  ].filter(Boolean), [], { filter: "Filter groups", empty: topic === undefined ? "The cluster has no groups." : "No group reads this topic." });
  return loadingCard(view, LIST_INTERVAL_MS, ["group-lags"], { topic }, list, ({ groups }) => groups.sort((a, b) => (b.lag ?? -1) - (a.lag ?? -1)));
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
  const offsets = table(OFFSET_COLUMNS, [], { empty: "The group has no offsets." });
  const members = table(MEMBER_COLUMNS, [], { empty: "The group has no members." });

  async function refresh() {
    const group = await get(view, ["groups", id]);
    view.warn("group", group);
    replace(summary, tiles([
      ["State", group.state, toneOf(group.state)], ["Type", group.type], ["Assignor", format.text(group.assignor)],
      ["Coordinator", `Broker ${group.coordinator_id}`], ["Members", group.members.length],
      ["Lag", (group.is_partial && group.lag !== null ? "≥ " : "") + format.integer(group.lag)],
    ]));
    chart.add([group.lag === null ? null : Math.max(0, Number(group.lag))]);
    offsets.update(offsetRows(group));
    members.update(group.members);
    return group;
  }

  const group = await refresh();
  view.repeat(INTERVAL_MS, refresh);
  return [heading(id, resetAction(group), deleteAction(view, id)), summary, chart, card("Members", members), card("Partitions", offsets)];
}

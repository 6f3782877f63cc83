// The list of groups, and one group with its lag and its members.
import { get, send } from "./api.js";
import { bar, lineChart } from "./chart.js";
import { badge, card, code, el, heading, link, numberColumn, replace, stack, table, tiles, topicColumn, warnings } from "./dom.js";
import * as format from "./format.js";
import { action, input, select } from "./forms.js";

const INTERVAL_MS = 2000;
const LISTED_LAGS_MAX = 50;  // The list needs one request for the lag of each group.

const toneOf = (state) => ({ Stable: "good", Empty: "muted", Dead: "muted" })[state] ?? "warning";

async function addLags(view, groups, list) {
  for (const group of groups.slice(0, LISTED_LAGS_MAX)) {
    const described = await get(view, ["groups", group.group_id]).catch(() => null);
    if (view.signal.aborted) return;
    Object.assign(group, { lag: described?.lag, member_count: described?.members.length });
  }
  list.update(groups);
}

async function groupList(view) {
  const response = await get(view, ["groups"]);
  const list = table([
    { title: "Group", value: (group) => group.group_id, format: (id) => link(id, "groups", id) },
    { title: "Type", value: (group) => group.type },
    { title: "State", value: (group) => group.state, format: (state) => badge(format.text(state), toneOf(state)) },
    numberColumn("Coordinator", "coordinator_id"),
    numberColumn("Members", "member_count"),
    numberColumn("Lag", "lag"),
  ], response.groups, { filter: "Filter groups", empty: "The cluster has no groups." });
  addLags(view, response.groups, list);
  return [heading("Groups"), warnings(response), card(null, list)];
}

function resetAction(group) {
  const topics = [...new Set(group.offsets.map((row) => row.topic))];
  return action("Reset offsets", {
    isDangerous: true,
    fields: () => [
      el("p", {}, "The group must have no members."),
      select("Topic", "topic", [["", "All topics of the group"], ...topics]),
      select("To", "to", [["earliest", "The earliest offset"], ["latest", "The latest offset"], ["time", "A time"]]),
      input("Time (UTC), if that is chosen", "time", { type: "datetime-local", step: 1 }),
    ],
    submit: async ({ topic, to, time }) => {
      if (to === "time" && !time) throw new Error("Enter the time.");
      const value = to === "time" ? Date.parse(`${time}Z`) : undefined;
      const { offsets } = await send("POST", ["groups", group.group_id, "offsets"], { topic: topic || undefined, to, value });
      return `Reset the offsets of ${offsets.length} partitions.`;
    },
  });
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
  { title: "Assignment", value: (member) => member.assignment.map(({ topic, partitions }) => `${topic} ${partitions.join(", ")}`).join("; "), format: format.text },
];

export async function groupsScreen(view, id) {
  if (id === undefined) return groupList(view);
  const summary = stack();
  const chart = lineChart("Lag", ["total"], format.count);
  const offsets = table(OFFSET_COLUMNS, [], { empty: "The group has no offsets." });
  const members = table(MEMBER_COLUMNS, [], { empty: "The group has no members." });

  async function refresh() {
    const group = await get(view, ["groups", id]);
    replace(summary, warnings(group), tiles([
      ["State", group.state, toneOf(group.state)], ["Type", group.type], ["Assignor", format.text(group.assignor)],
      ["Members", group.members.length], ["Lag", format.integer(group.lag)],
    ]));
    chart.add([group.lag === null ? null : Math.max(0, Number(group.lag))]);
    offsets.update(offsetRows(group));
    members.update(group.members);
    return group;
  }

  const group = await refresh();
  view.repeat(INTERVAL_MS, refresh);
  return [heading(id, resetAction(group), deleteAction(view, id)), summary, chart, card("Partitions", offsets), card("Members", members)];
}

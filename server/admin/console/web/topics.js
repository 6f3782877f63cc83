// The list of topics, and the tabs of one topic.
import { get, send } from "./api.js";
import { configsCard } from "./configs.js";
import { badge, card, el, heading, link, numberColumn, table, tabs, tiles, warnings } from "./dom.js";
import * as format from "./format.js";
import { action, input, optionalNumber, pairsOf, textArea } from "./forms.js";
import { messagesTab } from "./messages.js";
import { trafficCharts } from "./traffic.js";

const TONES = { offline: "bad", "under-replicated": "warning", "in sync": "good" };
const stateOf = (isOffline, isUnderReplicated) => (isOffline ? "offline" : isUnderReplicated ? "under-replicated" : "in sync");
const stateBadge = (state) => badge(state, TONES[state]);

function createAction(view) {
  return action("Create topic", {
    isPrimary: true,
    fields: () => [
      input("Name", "name", { required: true }),
      input("Partitions", "partitions", { type: "number", min: 1, placeholder: "The cluster's default" }),
      input("Replication factor", "replicas", { type: "number", min: 1, placeholder: "The cluster's default" }),
      textArea("Configuration, one KEY=VALUE on each line", "configs", { placeholder: "retention.ms=86400000" }),
    ],
    submit: async ({ name, partitions, replicas, configs }) => {
      await send("POST", ["topics"], {
        name,
        partition_count: optionalNumber(partitions),
        replication_factor: optionalNumber(replicas),
        configs: Object.fromEntries(pairsOf(configs)),
      });
      view.open("topics", name);
      return `Created the topic ${name}.`;
    },
  });
}

function growAction(view, topic) {
  return action("Add partitions", {
    fields: () => [
      el("p", {}, "Keys are then assigned to other partitions than before. Partitions cannot be removed."),
      input("Partitions in total", "count", { type: "number", required: true, min: topic.partitions.length + 1 }),
    ],
    submit: async ({ count }) => {
      await send("POST", ["topics", topic.name, "partitions"], { partition_count: Number(count) });
      view.open();
      return `The topic ${topic.name} has ${count} partitions.`;
    },
  });
}

function deleteAction(view, name) {
  return action("Delete topic", {
    isDangerous: true,
    fields: () => [el("p", {}, `This removes ${name} and all its messages.`), input("Type the name of the topic", "typed", { required: true })],
    submit: async ({ typed }) => {
      if (typed !== name) throw new Error(`The name of the topic is ${name}.`);
      await send("DELETE", ["topics", name]);
      view.open("topics");
      return `Deleted the topic ${name}.`;
    },
  });
}

async function topicList(view) {
  const { topics } = await get(view, ["topics"]);
  return [heading("Topics", createAction(view)), card(null, table([
    { title: "Topic", value: (topic) => topic.name,
      format: (name, topic) => [link(name, "topics", name), " ", topic.is_internal && badge("internal")] },
    numberColumn("Partitions", "partition_count"),
    numberColumn("Replication factor", "replication_factor"),
    { title: "State", value: (topic) => stateOf(topic.offline_count > 0, topic.under_replicated_count > 0), format: stateBadge, class: "number" },
  ], topics.sort((a, b) => a.is_internal - b.is_internal), { filter: "Filter topics", empty: "The cluster has no topics." }))];
}

function partitionsTab(view, topic) {
  const content = [
    tiles([
      ["Partitions", format.integer(topic.partitions.length)],
      ["Replication factor", format.integer(topic.replication_factor)],
      ["Offsets in the log", format.integer(format.sum(topic.partitions.map((row) => format.difference(row.end_offset, row.start_offset))))],
      ["Size", format.bytes(topic.size_bytes)],
    ]),
    card(null, table([
      { title: "Partition", value: (row) => row.partition },
      { title: "Leader", value: (row) => row.leader, format: format.text },
      { title: "Replicas", value: (row) => format.list(row.replicas) },
      { title: "In sync", value: (row) => format.list(row.isr) },
      { title: "State", value: (row) => stateOf(row.leader === null, row.isr.length < row.replicas.length), format: stateBadge },
      numberColumn("Start offset", "start_offset"),
      numberColumn("End offset", "end_offset"),
      numberColumn("Size", "size_bytes", format.bytes),
    ], topic.partitions)),
  ];
  return { content, actions: [growAction(view, topic), deleteAction(view, topic.name)] };
}

const TABS = [
  { id: "partitions", label: "Partitions", open: partitionsTab },
  { id: "messages", label: "Messages", open: (view, topic) => messagesTab(view, topic.name, topic.partitions.map((row) => row.partition)) },
  { id: "configs", label: "Configuration", open: async (view, topic) => ({ content: await configsCard(view, "topics", topic.name) }) },
  { id: "traffic", label: "Traffic on this node", open: (view, topic) => ({ content: trafficCharts(view, topic.name) }) },
];

export async function topicsScreen(view, name, tabId) {
  if (name === undefined) return topicList(view);
  const topic = await get(view, ["topics", name]);
  const tab = TABS.find(({ id }) => id === tabId) ?? TABS[0];
  const { content, actions } = await tab.open(view, topic);
  return [heading(name, actions), tabs(tab.label, TABS.map(({ id, label }) => [label, "topics", name, id])), warnings(topic), content];
}

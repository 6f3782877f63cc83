// The list of topics, and the tabs of one topic.
import { get, send } from "./api.js";
import { configsCard } from "./configs.js";
import { badge, card, el, heading, link, muted, numberColumn, replace, stack, sumColumn, table, tabs, tiles } from "./dom.js";
import * as format from "./format.js";
import { action, input, optionalNumber, pairsOf, textArea } from "./forms.js";
import { groupsCard } from "./groups.js";
import { messagesTab } from "./messages.js";
import { deleteRecordsAction } from "./offsets.js";
import { TRAFFIC_INTERVAL_MS, topicCharts } from "./traffic.js";

const RATES_INTERVAL_MS = 10_000;
const DETAILS_INTERVAL_MS = 60_000;
const TONES = { offline: "bad", "under-replicated": "warning", "in sync": "good" };
const stateOf = (isOffline, isUnderReplicated) => (isOffline ? "offline" : isUnderReplicated ? "under-replicated" : "in sync");
// Kafka's protocol knows the registry's topic as an ordinary one.
const isInternal = (topic) => topic.is_internal || /^(_schemas$|__muir_|__remote_log_metadata$)/.test(topic.name);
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

function nameCell(name, topic) {
  const state = stateOf(topic.offline_count > 0, topic.under_replicated_count > 0);
  const count = topic.offline_count || topic.under_replicated_count;
  return [link(name, "topics", name), " ", isInternal(topic) && badge("internal"), " ", count > 0 && badge(`${count} ${state}`, TONES[state])];
}

// Sizes, rates and groups need all brokers. They are added when they arrive, so that a broker that hangs delays only them.
function followDetails(view, topics, list) {
  function add(rows, missing) {
    const byName = new Map(rows.map((row) => [row.name, row]));
    list.update(topics.map((topic) => Object.assign(topic, byName.get(topic.name) ?? missing)));
  }

  view.follow(DETAILS_INTERVAL_MS, ["topic-sizes"], {}, (sizes) => add(sizes.topics, { size_bytes: null }));
  view.follow(RATES_INTERVAL_MS, ["topic-rates"], {}, (rates) => add(rates.topics, { bytes_in: null, bytes_out: null }));
  view.follow(DETAILS_INTERVAL_MS, ["group-lags"], {}, ({ groups }) => {
    const readers = Map.groupBy(groups.flatMap((group) => group.topics), (name) => name);
    add([...readers].map(([name, all]) => ({ name, group_count: all.length })), { group_count: 0 });
  });
}

async function topicList(view) {
  const { topics } = await get(view, ["topics"]);
  const rankOf = (topic) => (topic.offline_count > 0 ? 0 : topic.under_replicated_count > 0 ? 1 : 2);
  const rate = (value) => (value ? format.byteRate(value) : muted(format.byteRate(value)));
  topics.sort((a, b) => rankOf(a) - rankOf(b) || isInternal(a) - isInternal(b));
  const list = table([
    { title: "Topic", value: (topic) => topic.name, format: nameCell },
    numberColumn("Partitions", "partition_count"),
    numberColumn("Replicas", "replication_factor"),
    sumColumn("Size", "size_bytes", format.bytes),
    numberColumn("In", "bytes_in", rate),
    numberColumn("Out", "bytes_out", rate),
    numberColumn("Groups", "group_count", (count, topic) => (count ? link(count, "topics", topic.name, "groups") : muted(format.integer(count)))),
  ], topics, { filter: "Filter topics", empty: "The cluster has no topics." });
  followDetails(view, topics, list);
  return [heading("Topics", muted(format.plural(topics.length, "topic")), createAction(view), link("Deletions", "deletions")), card(null, list)];
}

function topicTiles(view, topic) {
  const total = (values, formatted) =>
    (values.every((value) => value === null) ? formatted(null) : (values.includes(null) ? "≥ " : "") + formatted(format.sum(values)));
  const tilesWith = (rates) => tiles([
    ["Partitions", format.integer(topic.partitions.length)],
    ["Replicas", format.integer(topic.replication_factor)],
    ["Offsets", total(topic.partitions.map((row) => format.difference(row.end_offset, row.start_offset)), format.integer)],
    ["Size", total(topic.partitions.map((row) => row.size_bytes), format.bytes)],
    ["In", format.byteRate(rates?.bytes_in)],
    ["Out", format.byteRate(rates?.bytes_out)],
  ]);
  const result = stack(tilesWith());
  view.follow(TRAFFIC_INTERVAL_MS, ["topic-rates"], { topic: topic.name }, ({ topics }) => replace(result, tilesWith(topics[0])));
  return result;
}

function tieredCard(tiered) {
  return card("Tiered storage", tiles([
    ["On local disks", format.bytes(tiered.local_bytes)],
    ["In the remote store", format.bytes(tiered.remote_bytes)],
    ["Waiting for upload", format.bytes(tiered.upload_lag_bytes)],
    ["Segments waiting", format.integer(tiered.upload_lag_segments)],
  ]));
}

function partitionsTab(view, topic) {
  const content = [
    topicTiles(view, topic),
    topic.tiered && tieredCard(topic.tiered),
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
  return { content, actions: [growAction(view, topic), deleteRecordsAction(view, topic.name), deleteAction(view, topic.name)] };
}

const TABS = [
  { id: "partitions", label: "Partitions", open: partitionsTab },
  { id: "messages", label: "Messages", open: (view, topic) => messagesTab(view, topic.name, topic.partitions.map((row) => row.partition)) },
  { id: "groups", label: "Groups", open: (view, topic) => ({ content: groupsCard(view, topic.name) }) },
  { id: "configs", label: "Configuration", open: async (view, topic) => ({ content: await configsCard(view, "topics", topic.name) }) },
  { id: "traffic", label: "Traffic", open: (view, topic) => ({ content: topicCharts(view, topic.name) }) },
];

export async function topicsScreen(view, name, tabId) {
  if (name === undefined) return topicList(view);
  const topic = await get(view, ["topics", name]);
  view.warn("topic", topic);
  const tab = TABS.find(({ id }) => id === tabId) ?? TABS[0];
  const { content, actions } = await tab.open(view, topic);
  return [heading(name, actions), tabs(tab.label, TABS.map(({ id, label }) => [label, "topics", name, id])), content];
}

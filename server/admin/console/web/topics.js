// The list of topics, and the tabs of one topic.
import { get, send } from "./api.js";
import { configsCard } from "./configs.js";
import {
  badge, byUrgency, card, el, figureOf, heading, link, muted, numberColumn, replaceIfChanged, stack, statusBadge, statusColumn, statusNote,
  table, tabs, tiles,
} from "./dom.js";
import * as format from "./format.js";
import { action, input, optionalNumber, pairsOf, textArea } from "./forms.js";
import { groupsCard } from "./groups.js";
import { messagesTab } from "./messages.js";
import { deleteRecordsAction } from "./offsets.js";
import { TRAFFIC_INTERVAL_MS, topicCharts } from "./traffic.js";

const RATES_INTERVAL_MS = 10_000;
const DETAILS_INTERVAL_MS = 60_000;
const PARTITIONS_INTERVAL_MS = 5000;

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
    introduction: async () => el("strong", {}, (await send("DELETE", ["topics", name], { is_dry_run: true })).removal.text),
    fields: () => input("Type the name of the topic", "typed", { required: true }),
    submit: async ({ typed }) => {
      if (typed !== name) throw new Error(`The name of the topic is ${name}.`);
      await send("DELETE", ["topics", name]);
      view.open("topics");
      return `Deleted the topic ${name}.`;
    },
  });
}

function nameCell(name, topic) {
  return [link(name, "topics", name), " ", (topic.is_internal || topic.is_system) && badge("internal"), " ",
    topic.status.level !== "ok" && statusBadge(topic.status)];
}

async function topicList(view) {
  const rate = (value) => (value ? format.byteRate(value) : muted(format.byteRate(value)));
  const list = table([
    { title: "Topic", value: (topic) => topic.name, format: nameCell },
    numberColumn("Partitions", "partition_count"),
    numberColumn("Replicas", "replication_factor"),
    numberColumn("Size", "size_bytes", format.bytes),
    numberColumn("In", "bytes_in", rate),
    numberColumn("Out", "bytes_out", rate),
    numberColumn("Groups", "group_count", (count, topic) => (count ? link(count, "topics", topic.name, "groups") : muted(format.integer(count)))),
  ], [], { filter: "Filter topics", empty: "No topic was found." });
  const total = muted("");
  let [topics, sizes, rates, readers] = [[], new Map(), new Map(), null];
  const byName = (rows) => new Map(rows.map((row) => [row.name, row]));
  const drawAfter = (take) => (response) => {
    take(response);
    list.update(topics.map((topic) =>
      ({ ...topic, ...sizes.get(topic.name), ...rates.get(topic.name), group_count: readers && (readers.get(topic.name)?.length ?? 0) })));
  };
  await view.load(RATES_INTERVAL_MS, ["topics"], {}, drawAfter((response) => {
    topics = response.topics.sort((a, b) => byUrgency(a, b) || a.is_system - b.is_system);
    total.textContent = format.plural(topics.length, "topic");
  }));
  // Sizes, rates and groups are added when they arrive.
  view.follow(DETAILS_INTERVAL_MS, ["topic-sizes"], {}, drawAfter((response) => { sizes = byName(response.topics); }));
  view.follow(RATES_INTERVAL_MS, ["topic-rates"], {}, drawAfter((response) => { rates = byName(response.topics); }));
  view.follow(DETAILS_INTERVAL_MS, ["group-lags"], {}, drawAfter(({ groups }) => {
    readers = Map.groupBy(groups.flatMap((group) => group.topics), (name) => name);
  }));
  return [heading("Topics", total, createAction(view)), card(null, list)];
}

function topicTiles(topic, rates) {
  return tiles([
    ["Partitions", format.integer(topic.partitions.length)],
    ["Replicas", format.integer(topic.replication_factor)],
    ["Offsets", figureOf(topic, "offset_count")],
    ["Size", figureOf(topic, "size_bytes", format.bytes)],
    ["In", format.byteRate(rates?.bytes_in)],
    ["Out", format.byteRate(rates?.bytes_out)],
  ]);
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
  const summary = stack();
  const list = table([
    { title: "Partition", value: (row) => row.partition },
    { title: "Leader", value: (row) => row.leader, format: format.text },
    { title: "Replicas", value: (row) => format.list(row.replicas) },
    { title: "In sync", value: (row) => format.list(row.isr) },
    statusColumn(),
    numberColumn("Start offset", "start_offset"),
    numberColumn("End offset", "end_offset"),
    numberColumn("Size", "size_bytes", format.bytes),
  ], []);
  let [shown, rates] = [topic, null];
  function draw() {
    replaceIfChanged(summary, statusNote(shown.status), topicTiles(shown, rates), shown.tiered && tieredCard(shown.tiered));
    list.update(shown.partitions);
  }
  draw();
  // The sizes of a tiered topic are expensive to read.
  view.repeat(topic.tiered ? DETAILS_INTERVAL_MS : PARTITIONS_INTERVAL_MS, async () => {
    shown = await get(view, ["topics", topic.name]);
    view.warn("topic", shown);
    draw();
  }, Date.now());
  view.follow(TRAFFIC_INTERVAL_MS, ["topic-rates"], { topic: topic.name }, ({ topics }) => {
    [rates] = topics;
    draw();
  });
  const content = [summary, card(null, list)];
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

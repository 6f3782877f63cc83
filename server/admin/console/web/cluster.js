// The screens of the cluster as a whole: overview, brokers and log directories.
import { get, session } from "./api.js";
import { bar } from "./chart.js";
import { configsCard } from "./configs.js";
import {
  badge, card, code, figureOf, heading, link, muted, numberColumn, reasonColumn, replaceIfChanged, stack, statusColumn, statusNote, table, tiles,
  toneOf, topicColumn,
} from "./dom.js";
import * as format from "./format.js";
import { clusterCharts } from "./traffic.js";

const INTERVAL_MS = 5000;
const SIZES_INTERVAL_MS = 15_000;

const nodes = (ids) => `${ids.length > 1 ? "Nodes" : "Node"} ${format.list(ids)}`;
const usedShare = (dir) => 1 - dir.usable_bytes / dir.total_bytes;

function healthTiles(health) {
  const count = (label, key, tone) => [label, figureOf(health, key), health[key] > 0 && tone];
  return tiles([
    ["Cluster", health.status.state.replace(/^./, (first) => first.toUpperCase()), toneOf(health.status)],
    count("Brokers", "broker_count"),
    health.missing_brokers.length > 0 && ["Missing brokers", nodes(health.missing_brokers), "bad"],
    health.has_active_controller === false && ["Active controller", "none", "bad"],
    health.missing_controllers.length > 0 && ["Missing controllers", nodes(health.missing_controllers), "warning"],
    count("Topics", "topic_count"),
    count("Partitions", "partition_count"),
    count("Offline", "offline_count", "bad"),
    count("Below minimum", "below_minimum_count", "bad"),
    count("Under-replicated", "under_replicated_count", "warning"),
    health.moving_count > 0 && count("Moving", "moving_count"),
  ].filter(Boolean));
}

// Returns a card that is hidden while it has no rows.
function optionalCard(title, columns) {
  const list = table(columns, []);
  const result = Object.assign(card(title, list), { hidden: true });
  result.update = (rows) => {
    list.update(rows);
    result.hidden = rows.length === 0;
  };
  return result;
}

export async function overviewScreen(view) {
  const summary = stack();
  const partitions = optionalCard("Partitions that are not in sync", [
    statusColumn(),
    topicColumn,
    numberColumn("Partition", "partition"),
    numberColumn("Leader", "leader"),
    { title: "Replicas", value: (row) => format.list(row.replicas) },
    { title: "In sync", value: (row) => format.list(row.isr) },
    reasonColumn,
  ]);
  const troubles = optionalCard("Troubles", [
    { title: "Trouble", value: (row) => row.kind },
    numberColumn("Broker", "broker_id"),
    { title: "Subject", value: (row) => row.subject },
    numberColumn("Seconds", "seconds"),
    { title: "Message", value: (row) => row.message },
    { title: "Remedy", value: (row) => row.remedy },
  ]);
  const tenants = optionalCard("Tenants with problems", [
    { title: "Tenant", value: (row) => row.tenant, format: (name) => link(name, "tenants", name) },
    { title: "Problem", value: (row) => row.problem },
  ]);
  view.follow(INTERVAL_MS, ["cluster", "health"], {}, (health) => {
    view.warn("cluster,health", { warnings: health.warnings.filter((text) => text !== health.status.reason) });
    replaceIfChanged(summary, healthTiles(health), statusNote(health.status));
    partitions.update(health.partitions);
    troubles.update(health.troubles);
    tenants.update(health.tenant_problems);
  });
  const scope = !session.tenant && muted("Traffic of all brokers, and latency of the slowest");
  return [heading("Overview", scope), summary, partitions, troubles, tenants, clusterCharts(view)];
}

// The card stays hidden if there are none, or if the user may not list them.
function oldClientsCard(view) {
  const oldClients = optionalCard("Clients that Kafka 4 would reject", [
    { title: "Client id", value: (row) => row.client_id, format: format.text },
    { title: "Tenant", value: (row) => row.tenant, format: format.text },
    { title: "User", value: (row) => row.user, format: format.text },
    { title: "Host", value: (row) => row.host },
    { title: "API", value: (row) => row.api },
    numberColumn("Version", "version"),
    numberColumn("Idle seconds", "idle_seconds"),
  ]);
  get(view, ["old-clients"]).then((response) => oldClients.update(response.clients), () => {});
  return oldClients;
}

// Returns the figures of a broker's disks. They are unknown if one of them has failed.
function diskUse(dirs) {
  if (!dirs || dirs.some((dir) => dir.inexact)) return { replica_count: null, size_bytes: null };
  return {
    replica_count: dirs.flatMap((dir) => dir.replicas).filter((replica) => !replica.is_future).length,
    size_bytes: Number(format.sum(dirs.map((dir) => dir.size_bytes))),
    fullest: dirs.filter((dir) => dir.total_bytes).sort((a, b) => usedShare(b) - usedShare(a))[0],
  };
}

export async function brokersScreen(view, id) {
  if (id !== undefined) return [heading(`Broker ${id}`), await configsCard(view, "brokers", id)];
  const list = table([
    { title: "Broker", value: (broker) => broker.id, format: (number) => link(`Broker ${number}`, "brokers", number) },
    { title: "Address", value: (broker) => `${broker.host}:${broker.port}`, format: code },
    { title: "Rack", value: (broker) => broker.rack, format: format.text },
    statusColumn(),
    ...(session.tenant ? [] : [
      numberColumn("Partitions", "replica_count"),
      numberColumn("Logs", "size_bytes", format.bytes),
      { title: "Fullest disk", format: (_, broker) => broker.fullest && usageBar(broker.fullest) },
    ]),
    reasonColumn,
  ], []);
  let [brokers, dirs] = [[], []];
  function draw() {
    const dirsOf = Map.groupBy(dirs, (dir) => dir.broker_id);
    list.update(brokers.map((broker) => ({ ...broker, ...diskUse(dirsOf.get(broker.id)) })));
  }
  const cluster = await view.load(INTERVAL_MS, ["cluster"], {}, (response) => {
    brokers = response.brokers;
    draw();
  });
  // Sizes need all brokers. They are added when they arrive, and stay unknown if the user may not see them.
  if (!session.tenant) {
    view.repeat(SIZES_INTERVAL_MS, async () => {
      dirs = await get(view, ["log-dirs"]).then((response) => response.log_dirs, () => []);
      draw();
    });
  }
  return [
    heading("Brokers", muted("Cluster id"), code(format.text(cluster.cluster_id))),
    card(null, list),
    card("Features", table([
      { title: "Feature", value: (feature) => feature.name },
      numberColumn("Level", "level"),
      { title: "Supported", value: (feature) => `${format.text(feature.supported_min)} to ${format.text(feature.supported_max)}`, class: "number" },
    ], cluster.features)),
    oldClientsCard(view),
  ];
}

function usageBar(dir) {
  if (!dir.total_bytes) return null;
  const used = usedShare(dir);
  return bar(used, 1, `${Math.round(100 * used)}% of the space is used`, toneOf(dir.status));
}

export async function logDirsScreen(view) {
  const dirs = table([
    { title: "Broker", value: (dir) => dir.broker_id, class: "narrow" },
    { title: "Path", value: (dir) => dir.path, format: (path) => code(format.text(path)) },
    statusColumn(),
    numberColumn("Replicas", "replica_count"),
    numberColumn("Logs", "size_bytes", format.bytes),
    numberColumn("Free", "usable_bytes", format.bytes),
    numberColumn("Total", "total_bytes", format.bytes),
    { title: "Used", format: (_, dir) => usageBar(dir) },
  ], []);
  const replicas = table([
    topicColumn,
    numberColumn("Partition", "partition"),
    { title: "Broker", value: (row) => row.dir.broker_id, class: "number" },
    { title: "Directory", value: (row) => row.dir.path, format: (path, row) => [code(path), " ", row.is_future && badge("moving here")] },
    numberColumn("Size", "size_bytes", format.bytes),
    numberColumn("Offset lag", "offset_lag"),
  ], [], { filter: "Filter replicas" });
  await view.load(SIZES_INTERVAL_MS, ["log-dirs"], {}, ({ log_dirs, unknown_brokers }) => {
    dirs.update([...unknown_brokers, ...log_dirs]);
    replicas.update(log_dirs.flatMap((dir) => dir.replicas.map((replica) => ({ ...replica, dir }))).sort((a, b) => b.size_bytes - a.size_bytes));
  });
  return [heading("Log directories"), card(null, dirs), card("Replicas by size", replicas)];
}

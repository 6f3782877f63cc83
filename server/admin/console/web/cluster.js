// The screens of the cluster as a whole: overview, brokers and log directories.
import { get, session } from "./api.js";
import { bar } from "./chart.js";
import { configsCard } from "./configs.js";
import { badge, card, code, heading, link, muted, numberColumn, replace, stack, table, tiles, topicColumn, warnings } from "./dom.js";
import * as format from "./format.js";
import { clusterCharts } from "./traffic.js";

const HEALTH_INTERVAL_MS = 5000;
const NEARLY_FULL = 0.85;

const nodes = (ids) => `${ids.length > 1 ? "Nodes" : "Node"} ${format.list(ids)}`;
const usedShare = (dir) => 1 - dir.usable_bytes / dir.total_bytes;

function healthTiles(health) {
  const [offline, underReplicated] = [health.offline_partitions.length, health.under_replicated_partitions.length];
  const lacksController = health.has_active_controller === false;
  const tone = { healthy: "good", unknown: "muted" }[health.state] ?? (offline > 0 || lacksController ? "bad" : "warning");
  const count = (number) => (health.is_partial ? "≥ " : "") + format.integer(number);
  return tiles([
    ["Cluster", { healthy: "Healthy", degraded: "Degraded", unknown: "Unknown" }[health.state], tone],
    ["Brokers", health.broker_count],
    health.missing_brokers.length > 0 && ["Missing brokers", nodes(health.missing_brokers), "bad"],
    lacksController && ["Active controller", "none", "bad"],
    health.missing_controllers.length > 0 && ["Missing controllers", nodes(health.missing_controllers), "warning"],
    health.tenant_problems.length > 0 && ["Tenants with problems", format.list(health.tenant_problems.map((one) => one.tenant)), "bad"],
    ["Topics", count(health.topic_count)],
    ["Partitions", count(health.partition_count)],
    ["Under-replicated", count(underReplicated), underReplicated > 0 && "warning"],
    ["Offline", count(offline), offline > 0 && "bad"],
  ].filter(Boolean));
}

export async function overviewScreen(view) {
  const summary = stack();
  const partitions = table([
    topicColumn,
    numberColumn("Partition", "partition"),
    numberColumn("Leader", "leader"),
    { title: "Replicas", value: (row) => format.list(row.replicas) },
    { title: "In sync", value: (row) => format.list(row.isr) },
  ], []);
  const problems = Object.assign(card("Offline and under-replicated partitions", partitions), { hidden: true });
  const troubleRows = table([
    { title: "Trouble", value: (row) => row.kind },
    numberColumn("Broker", "broker_id"),
    { title: "Subject", value: (row) => row.subject },
    numberColumn("Seconds", "seconds"),
    { title: "Message", value: (row) => row.message },
    { title: "Remedy", value: (row) => row.remedy },
  ], []);
  const troubles = Object.assign(card("Troubles", troubleRows), { hidden: true });
  view.repeat(HEALTH_INTERVAL_MS, async () => {
    const health = await get(view, ["cluster", "health"]).catch((error) => {
      replace(summary);  // An old "Healthy" would mislead.
      throw error;
    });
    const rows = [...health.offline_partitions, ...health.under_replicated_partitions];
    replace(summary, healthTiles(health));
    view.warn("health", health);
    partitions.update([...new Map(rows.map((row) => [`${row.topic} ${row.partition}`, row])).values()]);
    troubleRows.update(health.troubles);
    troubles.hidden = health.troubles.length === 0;
    problems.hidden = rows.length === 0;
  });
  return [heading("Overview", !session.tenant && muted("Traffic of all brokers, and latency of the slowest")), summary, troubles, clusterCharts(view), problems];
}

// The card stays hidden if there are none, or if the user may not list them.
function oldClientsCard(view) {
  const rows = table([
    { title: "Client id", value: (row) => row.client_id, format: format.text },
    { title: "Tenant", value: (row) => row.tenant, format: format.text },
    { title: "User", value: (row) => row.user, format: format.text },
    { title: "Host", value: (row) => row.host },
    { title: "API", value: (row) => row.api },
    numberColumn("Version", "version"),
    numberColumn("Idle seconds", "idle_seconds"),
  ], []);
  const oldClients = Object.assign(card("Clients that Kafka 4 would reject", rows), { hidden: true });
  get(view, ["old-clients"]).then((response) => {
    rows.update(response.clients);
    oldClients.hidden = response.clients.length === 0;
  }, () => {});
  return oldClients;
}

// Sizes need all brokers. They are added when they arrive, and stay unknown if the user may not see them.
function addDiskUse(view, brokers, list) {
  get(view, ["log-dirs"]).then((response) => {
    const dirsOf = Map.groupBy(response.log_dirs, (dir) => dir.broker_id);
    list.update(brokers.map((broker) => {
      const dirs = dirsOf.get(broker.id);
      return !dirs ? broker : {
        ...broker,
        replica_count: dirs.flatMap((dir) => dir.replicas).filter((replica) => !replica.is_future).length,
        size_bytes: Number(format.sum(dirs.map((dir) => dir.size_bytes))),
        fullest: dirs.filter((dir) => dir.total_bytes).sort((a, b) => usedShare(b) - usedShare(a))[0],
      };
    }));
  }, () => {});
}

function brokerTable(view, brokers) {
  const list = table([
    { title: "Broker", value: (broker) => broker.id, format: (number) => link(`Broker ${number}`, "brokers", number) },
    { title: "Address", value: (broker) => `${broker.host}:${broker.port}`, format: code },
    { title: "Rack", value: (broker) => broker.rack, format: format.text },
    { title: "State", value: (broker) => (broker.is_fenced ? "fenced" : "running"),
      format: (state, broker) => badge(state, broker.is_fenced ? "bad" : "good") },
    numberColumn("Partitions", "replica_count"),
    numberColumn("Logs", "size_bytes", format.bytes),
    { title: "Fullest disk", format: (_, broker) => broker.fullest && usageBar(broker.fullest) },
  ], brokers);
  if (!session.tenant) addDiskUse(view, brokers, list);
  return list;
}

export async function brokersScreen(view, id) {
  if (id !== undefined) return [heading(`Broker ${id}`), await configsCard(view, "brokers", id)];
  const cluster = await get(view, ["cluster"]);
  return [
    heading("Brokers", muted("Cluster id"), code(format.text(cluster.cluster_id))),
    warnings(cluster),
    card(null, brokerTable(view, cluster.brokers)),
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
  return bar(used, 1, `${Math.round(100 * used)}% of the file system is used`, used > NEARLY_FULL ? "bad" : "good");
}

export async function logDirsScreen(view) {
  const response = await get(view, ["log-dirs"]);
  const replicas = response.log_dirs.flatMap((dir) => dir.replicas.map((replica) => ({ ...replica, dir })));
  return [
    heading("Log directories"),
    warnings(response),
    card(null, table([
      { title: "Broker", value: (dir) => dir.broker_id, class: "narrow" },
      { title: "Path", value: (dir) => dir.path, format: code },
      { title: "State", value: (dir) => dir.error ?? (dir.is_cordoned ? "cordoned" : "online"),
        format: (state, dir) => badge(state, dir.error ? "bad" : dir.is_cordoned ? "warning" : "good") },
      { title: "Replicas", value: (dir) => dir.replicas.length, class: "number" },
      numberColumn("Logs", "size_bytes", format.bytes),
      numberColumn("Free", "usable_bytes", format.bytes),
      numberColumn("Total", "total_bytes", format.bytes),
      { title: "Used", format: (_, dir) => usageBar(dir) },
    ], response.log_dirs)),
    card("Replicas by size", table([
      topicColumn,
      numberColumn("Partition", "partition"),
      { title: "Broker", value: (row) => row.dir.broker_id, class: "number" },
      { title: "Directory", value: (row) => row.dir.path, format: (path, row) => [code(path), " ", row.is_future && badge("moving here", "warning")] },
      numberColumn("Size", "size_bytes", format.bytes),
      numberColumn("Offset lag", "offset_lag"),
    ], replicas.sort((a, b) => b.size_bytes - a.size_bytes), { filter: "Filter replicas" })),
  ];
}

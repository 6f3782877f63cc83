// The screens of what the cluster is doing now: transactions, reassignments and the metadata quorum.
import { bar } from "./chart.js";
import { badge, code, heading, loadingCard, muted, numberColumn, replace, stack, statusColumn, table, tiles, topicColumn } from "./dom.js";
import * as format from "./format.js";

const INTERVAL_MS = 5000;

export function transactionsScreen(view) {
  const list = table([
    { title: "Transactional id", value: (row) => row.transactional_id },
    { title: "State", value: (row) => row.state },
    statusColumn("Progress"),
    { title: "Partitions", value: (row) => format.partitions(row.topics), format: format.text },
    numberColumn("Open for", "open_ms", format.period),
    numberColumn("Timeout", "timeout_ms", format.period),
    numberColumn("Producer", "producer_id", String),
    numberColumn("Epoch", "producer_epoch"),
  ], [], { filter: "Filter transactions", empty: "No producer has a transactional id." });
  const total = muted("");
  return [heading("Transactions", total), loadingCard(view, INTERVAL_MS, ["transactions"], {}, list, ({ transactions, count }) => {
    replace(total, count > transactions.length && `${format.integer(transactions.length)} of `, format.plural(count, "transactional id"));
    return transactions.sort((a, b) => (b.open_ms ?? -1) - (a.open_ms ?? -1));
  })];
}

export function reassignmentsScreen(view) {
  const without = (row, key) => format.list(row.replicas.filter((id) => !row[key].includes(id)));
  const list = table([
    topicColumn,
    numberColumn("Partition", "partition"),
    { title: "From brokers", value: (row) => without(row, "adding") },
    { title: "To brokers", value: (row) => without(row, "removing") },
    numberColumn("Copied", "copied_bytes", format.bytes),
    numberColumn("Size", "size_bytes", format.bytes),
    { title: "Progress", format: (_, row) => bar(row.copied_bytes, row.size_bytes, `${format.bytes(row.copied_bytes)} copied`) },
  ], [], { filter: "Filter reassignments", empty: "No partition is being moved." });
  return [heading("Reassignments"), loadingCard(view, INTERVAL_MS, ["reassignments"], {}, list, (response) => response.reassignments)];
}

export function quorumScreen(view) {
  const summary = stack();
  const list = table([
    { title: "Node", value: (row) => row.id },
    { title: "Role", value: (row) => row.role, format: (role) => badge(role) },
    statusColumn(),
    { title: "Directory id", value: (row) => row.directory_id, format: code },
    numberColumn("Log end offset", "log_end_offset"),
    numberColumn("Lag", "lag"),
  ], [], { empty: "No active controller has described the quorum." });
  return [heading("Metadata quorum"), summary, loadingCard(view, INTERVAL_MS, ["cluster"], {}, list, ({ quorum }) => {
    replace(summary, quorum && tiles([
      ["Active controller", `Node ${format.text(quorum.leader_id)}`], ["Leader epoch", format.integer(quorum.leader_epoch)],
      ["High watermark", format.integer(quorum.high_watermark)], ["Voters", quorum.voters.length], ["Observers", quorum.observers.length],
    ]));
    if (!quorum) return [];
    const voters = quorum.voters.map((voter) => ({ ...voter, role: voter.id === quorum.leader_id ? "leader" : "voter" }));
    return [...voters, ...quorum.observers.map((observer) => ({ ...observer, role: "observer" }))];
  })];
}

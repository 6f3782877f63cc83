"""Runs muir.compat.TransactionalLoad on a cluster, and judges its history."""

import collections
import os
import pathlib
import subprocess

from harness.cluster.cluster import Cluster
from harness.cluster.cluster_load import JAVA_SIZING, SESSION, Progress, die_with_parent
from harness.cluster.kafka_tools import JAVA
from harness.cluster.replicas import differences
from harness.history.check_transactions import complaints, report
from harness.history.history import FINAL_UNCOMMITTED, History, read_events
from harness.kafka_messages import create_topic
from harness.polling import eventually, last_result
from harness.raw_connection import RawConnection

INPUT, OUTPUT, TABLE = "input", "output", "table"
PARTITIONS = {INPUT: 3, OUTPUT: 3, TABLE: 2}  # As in TransactionalLoad.java.
TRANSACTIONS, OFFSETS = "__transaction_state", "__consumer_offsets"
TOPICS = {**PARTITIONS, TRANSACTIONS: 2, OFFSETS: 1}
# By the version of transactions.  Version 1 has no protection against a request that arrives after its sender has
# repeated it (KIP-890), so its clients wait longer than any silence lasts.
REQUEST_TIMEOUT_MS = {1: 15000, 2: 3000}
PROGRESS_SECONDS_MAX = 120
FINISH_SECONDS_MAX = 900
COMMITS_PER_SECOND_MIN = 1  # A twentieth of the rate without faults.


def cluster_settings(nodes: int) -> dict[str, str]:
    """Short intervals, and small segments so that the logs of the coordinators are compacted.  Three shards, so
    that coordinators and partitions are on different threads also on a small machine."""
    replicas, in_sync, small_segment = str(nodes), str(min(nodes, 2)), str(1 << 20)
    return {**SESSION, "muir.shards": "3", "min.insync.replicas": in_sync, "default.replication.factor": replicas,
            "offsets.topic.replication.factor": replicas, "offsets.topic.num.partitions": str(TOPICS[OFFSETS]),
            "offsets.topic.segment.bytes": small_segment, "transaction.state.log.segment.bytes": small_segment,
            "transaction.state.log.replication.factor": replicas, "transaction.state.log.min.isr": in_sync,
            "transaction.state.log.num.partitions": str(TOPICS[TRANSACTIONS]),
            "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500",
            "group.initial.rebalance.delay.ms": "0", "group.min.session.timeout.ms": "1000",
            "log.cleaner.backoff.ms": "1000", "log.cleaner.dedupe.buffer.size": str(8 << 20)}


def table_settings(nodes: int) -> dict[str, str]:
    """Tombstones and markers must outlast the absence of a replica, with Apache Kafka too."""
    return {"cleanup.policy": "compact", "segment.ms": "3000", "min.cleanable.dirty.ratio": "0.01",
            "delete.retention.ms": "10000" if nodes == 1 else "120000"}


class TransactionalLoad:
    def __init__(self, folder: pathlib.Path, cluster: Cluster, seed: int, version: int) -> None:
        self.cluster, self.path = cluster, folder / "history.jsonl"
        self.writes = Progress(self.path, b'"op":"committed","txn":"writer')
        self.copies = Progress(self.path, b'"op":"committed","txn":"copier')
        for topic in PARTITIONS:
            self._create(topic)
        self.process = subprocess.Popen(
            [JAVA, "muir.compat.TransactionalLoad", str(self.path), str(seed), str(REQUEST_TIMEOUT_MS[version]), str(version)],
            stdin=subprocess.PIPE, preexec_fn=die_with_parent,
            env={**os.environ, "MUIR_BOOTSTRAP": cluster.bootstrap, "MUIR_JAVA_SIZING": JAVA_SIZING})

    def _create(self, topic: str) -> None:
        nodes = len(self.cluster.nodes)
        settings = table_settings(nodes) if topic == TABLE else {"segment.ms": "20000"}
        with RawConnection(self.cluster.nodes[0].address, timeout=60) as connection:
            eventually(f"{topic} is created", lambda: create_topic(connection, topic, PARTITIONS[topic], settings, nodes) == 0)

    def kill(self) -> None:
        with self.process:
            self.process.kill()

    def wait_for_commits(self, writes: int = 10, copies: int = 2) -> None:
        """Blocks until the writers and the copiers have committed that many more transactions."""
        for who, progress, goal in (("writers", self.writes, self.writes.update() + writes),
                                    ("copiers", self.copies, self.copies.update() + copies)):
            eventually(f"the {who} commit", lambda progress=progress, goal=goal: progress.update() >= goal, PROGRESS_SECONDS_MAX)

    def finish(self, seconds: float) -> bool:
        """Ends a load that has run for `seconds`, and kills the nodes.  Prints the judgement, and returns whether all is well."""
        self.process.communicate(timeout=FINISH_SECONDS_MAX)
        assert self.process.returncode == 0, f"the load ended with {self.process.returncode}"
        different = self._differences_of_replicas()
        for node in self.cluster.nodes:
            node.kill()
        history = History(read_events(self.path))
        found = complaints(history)
        shortfalls = count_work(history, seconds)
        print(*shortfalls, *(f"replicas differ: {text}" for text in different), report(found), sep="\n", flush=True)
        return not (found or shortfalls or different)

    def _differences_of_replicas(self) -> list[str]:
        """A follower that is not in sync may need a moment.  Each replica compacts at its own time."""
        directories = [node.data for node in self.cluster.nodes]
        return last_result(lambda: [text for topic in (INPUT, OUTPUT) for text in differences(directories, topic, PARTITIONS[topic])],
                           lambda found: not found, PROGRESS_SECONDS_MAX, pause=1)


def count_work(history: History, seconds: float) -> list[str]:
    """Prints what the load has done.  Returns what is too little for the checks to mean anything."""
    transactions = history.transactions.values()
    remaining = {event["value"] for event in history.polls_of(FINAL_UNCOMMITTED)}
    records = [record for record in history.records.values() if record.is_committed]
    counts = {  # With the least that is enough.
        "transactions committed": (len(history.by_op["committed"]), max(COMMITS_PER_SECOND_MIN * seconds, 50)),
        "aborted": (len(history.by_op["aborted"]), 3),
        "fenced": (len(history.by_op["fenced"]), 0),
        "without an end": (sum(one.commit_at == float("inf") and not one.is_refused for one in transactions), 0),
        "commits without a response": (sum(one.may_commit and one.committed_at == float("inf") for one in transactions), 0),
        "records copied": (sum(record.copies is not None for record in records), 50),
        "removed by compaction": (sum(record.partition in history.compacted and record.value not in remaining for record in records), 1)}
    errors = collections.Counter(event["error"] for event in history.by_op["error"])
    print(f"{len(history.events)} events: " + ", ".join(f"{count} {what}" for what, (count, _) in counts.items()))
    print("errors of clients: " + (", ".join(f"{count} {error}" for error, count in errors.most_common()) or "none"))
    return [f"too little work: {count} {what}, at least {least:.0f}" for what, (count, least) in counts.items() if count < least]

#!/usr/bin/env python3
"""Each kind of damage to each kind of file of one replica loses no committed record, and delivers no aborted one."""

import contextlib
import itertools
import os
import pathlib
import shutil
import time
import unittest

from faults.cluster.replica_steps import THREE_BROKERS, ClusterTest, append, consume, crash, create, muir, wait_for_line
from harness.cluster.cluster import Node, start_all
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client

SETTINGS = {"log.initial.task.delay.ms": "0", "log.flush.offset.checkpoint.interval.ms": "200", "muir.shards": "2",
            "replica.high.watermark.checkpoint.interval.ms": "200", "transaction.state.log.num.partitions": "1",
            "log.retention.check.interval.ms": "500", "replica.fetch.backoff.ms": "200"}
TOPIC = {"min.insync.replicas": "2", "flush.messages": "1", "segment.ms": "1000000", "index.interval.bytes": "100",
         "message.timestamp.after.max.ms": "100000000"}
SEGMENTS = 3
END = SEGMENTS * 6
TRANSACTIONAL = 0x10
COMMITTED = [f"{kind}-{segment}" for segment in range(SEGMENTS) for kind in ("first", "committed", "last")]


def flip(file: pathlib.Path) -> None:
    content = bytearray(file.read_bytes())
    content[len(content) // 2] ^= 1
    file.write_bytes(content)


DAMAGES = {"lost": lambda file: file.unlink(), "empty": lambda file: os.truncate(file, 0), "flipped": flip,
           "halved": lambda file: os.truncate(file, file.stat().st_size // 2),
           "zeroed": lambda file: file.write_bytes(bytes(file.stat().st_size))}
FILES = [("log", 0), ("log", 1), ("log", -1), ("index", 1), ("timeindex", 1), ("txnindex", 1), ("txnindex", -1), ("snapshot", -1),
         ("leader-epoch-checkpoint", 0), ("muir-abort-checksums", 0), ("metadata", 0)]
CASES = {f"{kind}{place}-{damage}": (kind, place, damage) for (kind, place), damage in itertools.product(FILES, DAMAGES)}
TOPICS = [*CASES, "directory-lost"]


def files_of(node: Node, topic: str, kind: str) -> list[pathlib.Path]:
    return sorted(file for file in (node.data / f"{topic}-0").iterdir() if file.name.split(".")[-1] == kind and file.stat().st_size)


def records_of(node: Node, topic: str) -> bytes:
    return b"".join(file.read_bytes() for file in files_of(node, topic, "log"))


class DamagedFiles(ClusterTest):
    def fill(self, topics: list[str]) -> None:
        """Broker 1 leads.  Each segment has plain records around a committed and an aborted transaction."""
        nodes = self.cluster.nodes
        for topic in topics:
            create(nodes[0], topic, [1, 2, 3], TOPIC)
        leader = self.enterContext(contextlib.closing(Client(nodes[0].address)))
        found = leader.must("FindCoordinator", 2, key="writer", key_type=1)
        coordinator = self.enterContext(contextlib.closing(Client(self.cluster.node(found.node_id).address)))
        producer = coordinator.must("InitProducerId", 1, transactional_id="writer", transaction_timeout_ms=600000)
        ids = {"transactional_id": "writer", "producer_id": producer.producer_id, "producer_epoch": producer.producer_epoch}
        sequences = itertools.count()

        def send(batch: bytes, transactional_id: str | None = None) -> None:
            leader.must("Produce", 9, transactional_id=transactional_id, acks=-1, timeout_ms=30000,
                        topic_data=[{"name": topic, "partition_data": [{"index": 0, "records": batch}]} for topic in topics])

        for segment in range(SEGMENTS):
            time_ms = int(time.time() * 1000) + segment * 2_000_000
            send(record_batch([b"first-%d" % segment], time_ms))
            for kind in (b"aborted", b"committed"):
                coordinator.must("AddPartitionsToTxn", 3, **{f"v3_and_below_{key}": value for key, value in ids.items()},
                                 v3_and_below_topics=[{"name": topic, "partitions": [0]} for topic in topics])
                send(record_batch([b"%s-%d" % (kind, segment)], time_ms, (producer.producer_id, producer.producer_epoch, next(sequences)),
                                  TRANSACTIONAL), "writer")
                coordinator.must("EndTxn", 3, **ids, committed=kind == b"committed")
                coordinator.until(lambda one: one.transaction_states[0].transaction_state.startswith("Complete"),
                                  "DescribeTransactions", transactional_ids=["writer"])
            send(record_batch([b"last-%d" % segment], time_ms))
        checkpoints = [node.data / f"{name}-offset-checkpoint" for node in nodes for name in ("recovery-point", "replication")]
        eventually("the checkpoints have all records", lambda: all(
            file.exists() and f"\n{topic} 0 {END}\n" in file.read_text() for file in checkpoints for topic in topics))

    def assert_whole(self, topics: list[str], stored: dict[str, bytes]) -> None:
        nodes = self.cluster.nodes
        for topic in topics:
            eventually(f"{topic} is in sync", lambda topic=topic: self.cluster.is_whole(topic, 1))
        eventually(lambda: muir("cluster", "verify", "-b", nodes[0].address).stdout,
                   lambda: muir("cluster", "verify", "-b", nodes[0].address).returncode == 0)
        for topic in topics:
            self.assertEqual(consume(nodes[0], topic), COMMITTED, topic)
            self.assertEqual([records_of(node, topic) for node in nodes], [stored[topic]] * 3, topic)

    def check_all_damage(self, is_killed: bool, ends_all: bool) -> None:
        nodes = self.start(SETTINGS, THREE_BROKERS).nodes
        self.fill(TOPICS)
        stored = {topic: records_of(nodes[0], topic) for topic in TOPICS}
        for damaged in nodes[0], nodes[2]:  # The leader, and then a follower.
            ended = [node for node in nodes if ends_all and node is not damaged] + [damaged]
            for node in ended:
                crash([node]) if is_killed else node.stop()
            for topic, (kind, place, damage) in CASES.items():
                files = files_of(damaged, topic, kind)
                DAMAGES[damage](files[min(place, len(files) - 1)])
            shutil.rmtree(damaged.data / "directory-lost-0")
            start_all(ended)
            self.assert_whole(TOPICS, stored)

    def test_after_a_stop_of_one(self) -> None:
        self.check_all_damage(is_killed=False, ends_all=False)

    def test_after_a_kill_of_one(self) -> None:
        self.check_all_damage(is_killed=True, ends_all=False)

    def test_after_a_stop_of_all(self) -> None:
        self.check_all_damage(is_killed=False, ends_all=True)

    def test_after_a_kill_of_all(self) -> None:
        self.check_all_damage(is_killed=True, ends_all=True)

    def test_replicas_that_lack_different_segments_complete_each_other(self) -> None:
        nodes = self.start(SETTINGS, THREE_BROKERS).nodes
        self.fill(["orders"])
        stored = {"orders": records_of(nodes[0], "orders")}
        for node, lost in zip(nodes, (slice(1, 2), slice(0, 1), slice(0, 2)), strict=True):
            node.stop()
            for file in files_of(node, "orders", "log")[lost]:
                file.unlink()
        start_all(nodes[1:])
        wait_for_line(nodes[2], "waiting for the brokers [1]")
        nodes[0].start()
        self.assert_whole(["orders"], stored)

    def test_readers_skip_what_all_replicas_have_lost(self) -> None:
        nodes = self.start(SETTINGS, THREE_BROKERS).nodes
        self.fill(["start", "middle"])
        for node in nodes:
            node.stop()
            files_of(node, "start", "log")[0].unlink()
            files_of(node, "middle", "log")[1].unlink()
        start_all(nodes)
        for topic in "start", "middle":
            self.cluster.wait_until_whole(topic, 1)
        eventually("the replicas agree", lambda: muir("cluster", "verify", "-b", nodes[0].address).returncode == 0)
        self.assertEqual(consume(nodes[0], "start"), COMMITTED[3:])
        self.assertEqual(consume(nodes[0], "middle"), COMMITTED[:3] + COMMITTED[6:])

    def test_scrubbing_repairs_a_follower_that_no_client_reads(self) -> None:
        leader, follower, _ = self.start({**SETTINGS, "muir.log.scrub.interval.ms": "200"}, THREE_BROKERS).nodes
        self.fill(["orders"])
        follower.stop()
        flip(files_of(follower, "orders", "log")[0])
        follower.start()
        eventually("it is repaired", lambda: records_of(follower, "orders") == records_of(leader, "orders"))

    def test_verify_names_the_replica_with_other_records(self) -> None:
        leader, follower, _ = self.start(SETTINGS, THREE_BROKERS).nodes
        for topic in "first", "other":
            create(leader, topic, [1, 2, 3], {"retention.ms": "-1"})
            append(leader, topic, record_batch([topic.encode()], 1))
        follower.stop()
        self.assertIn("Not compared: broker 2", muir("cluster", "verify", "-b", leader.address).stdout)
        files_of(follower, "first", "log")[0].write_bytes(records_of(follower, "other"))
        follower.start()
        self.cluster.wait_until_whole("first", 1)
        result = muir("cluster", "verify", "first", "-b", leader.address)
        self.assertEqual(result.returncode, 4)
        self.assertIn("1 records on the brokers [2]", result.stdout)


if __name__ == "__main__":
    unittest.main()

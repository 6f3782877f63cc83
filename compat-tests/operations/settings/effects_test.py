#!/usr/bin/env python3
# test compat/settings/effects tier=deep seconds=400
"""Dynamic settings of brokers have their effect, on topics and groups that exist already."""

import contextlib
import pathlib
import tempfile
import time
import unittest

from harness import share_member
from harness.broker_process import Broker
from harness.cluster.cluster import Cluster, kill_all, start_all
from harness.free_ports import free_ports
from harness.kafka_messages import EARLIEST, LATEST, Produced, create_topic, fetch, offset_at, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import NO_PRODUCER, record_batch
from harness.schema_client import Client
from harness.security.sasl_broker import PLAIN_MODULE
from operations.settings.changes import change
from operations.upgrade.upgrade_case import is_served

TOPIC = "orders"
MESSAGE_TOO_LARGE, INVALID_TIMESTAMP, INVALID_RECORD = 10, 32, 87
HOUR_MS, MEBIBYTE = 3_600_000, 1 << 20
SETTINGS = {"muir.shards": "2", "log.initial.task.delay.ms": "0", "log.retention.check.interval.ms": "20",
            "producer.id.expiration.check.interval.ms": "20", "log.flush.offset.checkpoint.interval.ms": "20",
            "log.flush.scheduler.interval.ms": "20", "log.flush.interval.ms": str(HOUR_MS), "offsets.topic.num.partitions": "1",
            "share.coordinator.state.topic.num.partitions": "1", "share.coordinator.state.topic.replication.factor": "1",
            "share.coordinator.state.topic.min.isr": "1", "group.streams.initial.rebalance.delay.ms": "0"}


class OneBroker(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = self.enterContext(Broker(self.enterContext(tempfile.TemporaryDirectory(prefix="effects-")), "muir", dict(SETTINGS)))
        self.client = self.enterContext(contextlib.closing(Client(self.broker.address)))
        self.assertEqual(create_topic(self.client.connection, TOPIC), 0)
        eventually("the topic has a leader", lambda: self.write().error == 0)

    def set(self, **values: int | str) -> None:
        change(self.broker, {key.replace("_", "."): str(value) for key, value in values.items()}, for_all=True)

    def write(self, value: bytes = b"x", age_ms: int = 0, producer: tuple[int, int, int] = NO_PRODUCER) -> Produced:
        return produce(self.client.connection, TOPIC, 0, record_batch([value], int(time.time() * 1000) - age_ms, producer))

    def files(self, pattern: str) -> list[pathlib.Path]:
        return sorted((self.broker.data / f"{TOPIC}-0").glob(pattern))

    def offset(self, which: int) -> int:
        return int(offset_at(self.client.connection, TOPIC, 0, which)[1])

    def producers(self) -> int:
        response = self.client.must("DescribeProducers", topics=[{"name": TOPIC, "partition_indexes": [0]}])
        return len(response.topics[0].partitions[0].active_producers)

    def test_rules_for_records(self) -> None:
        self.set(message_max_bytes=200, log_message_timestamp_before_max_ms=HOUR_MS, log_message_timestamp_after_max_ms=3 * HOUR_MS)
        self.assertEqual(self.write(b"x" * 200).error, MESSAGE_TOO_LARGE)
        self.assertEqual(self.write(age_ms=2 * HOUR_MS).error, INVALID_TIMESTAMP)
        self.assertEqual(self.write(age_ms=-2 * HOUR_MS).error, 0)
        self.set(log_message_timestamp_type="LogAppendTime")
        self.assertGreater(self.write().log_append_time, 0)
        self.set(log_cleanup_policy="compact")
        self.assertEqual(self.write().error, INVALID_RECORD)  # It has no key.

    def test_compression(self) -> None:
        value = " ".join(str(number * number % 977) for number in range(5000)).encode()
        for codec, number in (("gzip", 1), ("lz4", 3), ("zstd", 4)):
            sizes = set()
            for level in (1, 8):
                self.set(**{"compression_type": codec, f"compression_{codec}_level": level})
                before = self.files("*.log")[0].stat().st_size
                self.assertEqual(self.write(value).error, 0)
                batch = self.files("*.log")[0].read_bytes()[before:]
                self.assertEqual(batch[22] & 7, number)
                sizes.add(len(batch))
            self.assertEqual(len(sizes), 2, codec)
        batch = bytes(8) + batch[8:]  # A producer sends the base offset 0.
        self.set(max_decompressed_message_bytes=1000)
        self.assertNotEqual(produce(self.client.connection, TOPIC, 0, batch).error, 0)
        self.set(max_decompressed_message_bytes=MEBIBYTE)
        self.assertEqual(produce(self.client.connection, TOPIC, 0, batch).error, 0)

    def test_preallocation(self) -> None:
        self.set(log_roll_ms=HOUR_MS // 4, log_segment_bytes=MEBIBYTE, log_preallocate="true")
        self.write(age_ms=-HOUR_MS // 2)
        status = self.files("*.log")[-1].stat()
        self.assertGreaterEqual(max(status.st_size, status.st_blocks * 512), MEBIBYTE)

    def test_segments_and_retention(self) -> None:
        self.set(log_roll_ms=HOUR_MS // 4)
        self.write(age_ms=-HOUR_MS // 2)
        self.assertEqual(len(self.files("*.log")), 2)
        self.set(log_retention_ms=1, log_segment_delete_delay_ms=0)
        eventually("the old segment is deleted", lambda: len(self.files("*.log*")) == 1)
        self.set(log_retention_ms=-1, log_segment_bytes=MEBIBYTE)
        for _ in range(2):
            self.write(bytes(MEBIBYTE // 2))
        self.assertEqual(len(self.files("*.log")), 2)
        self.set(log_retention_bytes=1)
        eventually("only the last segment is left", lambda: self.offset(EARLIEST) == 3)

    def test_indexes(self) -> None:
        self.set(log_roll_ms=HOUR_MS // 4, log_index_interval_bytes=1, log_index_size_max_bytes=48)
        for _ in range(12):
            self.write(age_ms=-HOUR_MS // 2)
        self.assertGreater(len(self.files("*.log")), 2)

    def test_flushes(self) -> None:
        checkpoint = self.broker.data / "recovery-point-offset-checkpoint"
        for messages, ms in ((1, HOUR_MS), (1000, 1)):
            self.set(log_flush_interval_messages=messages, log_flush_interval_ms=ms)
            self.write()
            eventually("the log is flushed", lambda: checkpoint.exists() and f"{TOPIC} 0 {self.offset(LATEST)}" in checkpoint.read_text())

    def test_producers_expire(self) -> None:
        self.write(producer=(7, 0, 0))
        self.assertEqual(self.producers(), 1)
        self.set(producer_id_expiration_ms=1)
        eventually("the producer has expired", lambda: self.producers() == 0)

    def test_a_start_keeps_what_only_the_file_would_expire(self) -> None:
        self.write(producer=(7, 0, 0))
        self.set(producer_id_expiration_ms=HOUR_MS, log_retention_ms=HOUR_MS)
        self.broker.stop()
        self.client.close()
        self.broker.settings |= {"producer.id.expiration.ms": "1", "log.retention.ms": "1"}
        self.broker.start()
        self.assertEqual(self.producers(), 1)
        self.assertEqual(fetch(self.client.connection, TOPIC, 0, 0)[0], 0)

    def test_connections_of_an_address(self) -> None:
        def is_admitted() -> bool:
            with RawConnection(self.broker.address, 60) as connection:
                return is_served(connection)
        for key, value, is_done in (("max.connections.per.ip", "1", lambda: not is_admitted()),
                                    ("max.connections.per.ip.overrides", "127.0.0.1:100", is_admitted)):
            resource = {"resource_type": 4, "resource_name": "", "configs": [{"name": key, "value": value}]}
            self.client.must("IncrementalAlterConfigs", resources=[resource])
            eventually(f"{key} holds", is_done)

    def test_assignment_intervals(self) -> None:
        self.client.must("FindCoordinator", coordinator_keys=["any"])
        self.set(group_consumer_assignment_interval_ms=0, group_share_assignment_interval_ms=0, group_streams_assignment_interval_ms=0)
        joins: dict[str, dict[str, object]] = {
            "ConsumerGroupHeartbeat": {"subscribed_topic_names": [TOPIC], "rebalance_timeout_ms": 60000, "topic_partitions": []},
            "ShareGroupHeartbeat": {"subscribed_topic_names": [TOPIC]},
            "StreamsGroupHeartbeat": {"topology": {"subtopologies": [{"subtopology_id": "0", "source_topics": [TOPIC]}]}, "process_id": "p",
                                      "rebalance_timeout_ms": 60000, "active_tasks": [], "standby_tasks": [], "warmup_tasks": []}}
        for api, join in joins.items():
            epochs = {self.client.must(api, group_id=api, member_id=f"member-{i}", **join).member_epoch for i in range(5)}
            self.assertEqual(len(epochs), 5, api)  # By default, members that join within a second wait for one assignment.

    def test_dead_letter_topics(self) -> None:
        self.set(errors_deadletterqueue_auto_create_topics_enable="true", errors_deadletterqueue_topic_name_prefix="failed.")
        address = self.broker.address
        share_member.configure_group([address], "workers", {"share.auto.offset.reset": "earliest",
                                                            "errors.deadletterqueue.topic.name": "failed.orders"})
        member = share_member.Member(address, "workers", share_member.join(address, "workers", TOPIC), "worker")
        self.addCleanup(member.client.close)
        self.assertEqual(member.acknowledge(member.fetch()[0].first_offset, [share_member.REJECT]), "NONE")
        eventually("the record is in the new topic", lambda: offset_at(self.client.connection, "failed.orders", 0, LATEST) == (0, 1))


class SeveralBrokers(unittest.TestCase):
    def test_brokers_log_in_with_their_dynamic_password_after_a_restart(self) -> None:
        def login(password: str) -> dict[str, str]:
            return {"listener.name.inner.plain.sasl.jaas.config":
                    f'{PLAIN_MODULE} required username="broker" password="{password}" user_broker="{password}";'}
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="effects-")))
        nodes = Cluster(folder, kinds=["muir"] * 2, roles=["broker,controller", "broker"]).nodes
        self.addCleanup(kill_all, nodes)
        for node, port in zip(nodes, free_ports(2), strict=True):
            node.settings = {"listeners": f"{node.listeners},INNER://127.0.0.1:{port}", "inter.broker.listener.name": "INNER",
                             "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INNER:SASL_PLAINTEXT",
                             "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN", **login("old")}
        start_all(nodes)
        for node in nodes:
            change(node, login("new"))
        nodes[1].stop()
        nodes[1].start()
        leader = self.enterContext(contextlib.closing(Client(nodes[0].address)))
        leader.must("CreateTopics", topics=[{"name": TOPIC, "num_partitions": -1, "replication_factor": -1,
                                             "assignments": [{"partition_index": 0, "broker_ids": [1, 2]}]}])

        def error() -> int:
            return int(produce(leader.connection, TOPIC, 0, record_batch([b"x"], 1)).error)
        eventually("both brokers have the record", lambda: error() == 0)
        nodes[1].stop()
        self.assertNotEqual(error(), 0)
        change(nodes[0], {"min.insync.replicas": "1"}, for_all=True)
        eventually("one broker is enough", lambda: error() == 0)

    def test_an_unclean_leader_is_elected(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="effects-")))
        cluster = Cluster(folder, {"min.insync.replicas": "1", "unclean.leader.election.interval.ms": "50"}, ["muir"] * 3,
                          roles=["broker,controller", "broker", "broker"])
        first, behind, leader = cluster.nodes
        self.addCleanup(kill_all, cluster.nodes)
        start_all(cluster.nodes)
        client = self.enterContext(contextlib.closing(Client(first.address)))
        client.must("CreateTopics", topics=[{"name": TOPIC, "num_partitions": -1, "replication_factor": -1,
                                             "assignments": [{"partition_index": 0, "broker_ids": [3, 2]}]}])

        def wait_for_leader(node_id: int) -> None:
            client.until(lambda response: [one.leader_id for one in response.topics[0].partitions] == [node_id], "Metadata", 9,
                         topics=[{"name": TOPIC}])
        behind.stop()
        leader.stop()
        behind.start()
        wait_for_leader(-1)
        change(first, {"unclean.leader.election.enable": "true"}, for_all=True)
        wait_for_leader(behind.node_id)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/cluster/followers tier=first seconds=600
"""Replicas that have lost records, and followers on a network that is slow or loses connections."""

import contextlib
import os
import pathlib
import shutil
import signal
import tempfile
import unittest
from collections.abc import Iterator

from faults.cluster.long_form import long_form
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import PartitionState, partitions_of
from harness.cluster.replicas import log_of
from harness.cluster.unsteady_link import Link, unsteady_link
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.kafka_messages import fetch, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import read_partition
from harness.schema_client import Client, one_batch
from harness.schema_messages import APIS, Codec

OFFSET_OUT_OF_RANGE, CORRUPT_MESSAGE, UNCLEAN_ELECTION = 1, 2, 1
VALUES = [b"%03d" % number * 30 for number in range(40)]
# No time-out may do the work.
SETTINGS = {"replica.lag.time.max.ms": "600000", "replica.socket.timeout.ms": "600000", "log.retention.ms": "-1",
            "broker.session.timeout.ms": "600000", "broker.heartbeat.interval.ms": "200", "muir.shards": "2"}
SMALL_SEGMENTS = {"log.roll.ms": "9"}  # Ten batches each, by their timestamps.


def segments_of(node: Node, topic: str) -> list[pathlib.Path]:
    return sorted((node.data / f"{topic}-0").glob("*.log"))


def tear(segment: pathlib.Path) -> None:
    os.truncate(segment, segment.stat().st_size // 2 + 7)


@contextlib.contextmanager
def frozen_process(node: Node) -> Iterator[None]:
    freeze(node.process.pid)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


class ClusterTest(unittest.TestCase):
    def prepare(self, brokers: int, settings: dict[str, str]) -> list[Node]:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="followers-")))
        self.cluster = Cluster(folder, SETTINGS | settings, [None] * (brokers + 1),
                               roles=["broker"] * brokers + ["controller"])
        return self.cluster.nodes

    def start(self, brokers: int, settings: dict[str, str]) -> list[Node]:
        nodes = self.prepare(brokers, settings)
        self.enterContext(self.cluster)
        return nodes

    def client(self, node: Node) -> Client:
        client = Client(node.address)
        self.addCleanup(client.close)
        return client

    def create(self, topic: str, replicas: list[Node], min_in_sync: int = 2) -> None:
        self.client(replicas[0]).must("CreateTopics", timeout_ms=30000, topics=[{
            "name": topic, "num_partitions": -1, "replication_factor": -1,
            "assignments": [{"partition_index": 0, "broker_ids": [node.node_id for node in replicas]}],
            "configs": [{"name": "min.insync.replicas", "value": str(min_in_sync)}]}])
        self.cluster.wait_until_whole(topic, 1, len(replicas))

    def write(self, leader: Node, topic: str, values: list[bytes]) -> None:
        with RawConnection(leader.address, 60) as connection:
            for number, value in enumerate(values):
                self.assertEqual(produce(connection, topic, 0, record_batch([value], number)).error, 0)

    def state(self, node: Node, topic: str) -> PartitionState:
        return partitions_of(node.address, topic)[0]

    def wait_until_readable(self, topic: str) -> None:
        def has_all() -> bool:
            leader = self.state(self.cluster.nodes[0], topic).leader
            if leader < 0:
                return False
            with RawConnection(self.cluster.node(leader).address, 60) as connection:
                return bool(read_partition(connection, topic, 0) == (list(enumerate(VALUES)), 0))
        eventually(f"the leader of {topic} has all records", has_all)


class LostRecords(ClusterTest):
    def test_a_replica_fetches_what_it_lost_after_a_clean_stop(self) -> None:
        victim, *others = nodes = self.start(3, SMALL_SEGMENTS)
        topics = ["torn", "zeros", "no-segment", "no-folder"]
        for number, topic in enumerate(topics):
            replicas = nodes if number % 2 else [*others, victim]
            self.create(topic, replicas)
            self.write(replicas[0], topic, VALUES)
        victim.stop()
        tear(segments_of(victim, "torn")[-1])
        last = segments_of(victim, "zeros")[-1]
        last.write_bytes(last.read_bytes()[:-300] + bytes(300))
        segments_of(victim, "no-segment")[-1].unlink()
        shutil.rmtree(victim.data / "no-folder-0")
        victim.start()
        for topic in topics:
            self.cluster.wait_until_whole(topic, 1)
            self.assertEqual(log_of(victim.data / f"{topic}-0"), log_of(others[0].data / f"{topic}-0"), topic)
        self.assertEqual(victim.log.read_text().count("Log has lost records"), len(topics))

    def test_the_last_leader_does_not_lead_without_its_records(self) -> None:
        victim, intact = nodes = self.start(2, {})
        for topic, min_in_sync in ("eligible", 2), ("not-eligible", 1):
            self.create(topic, nodes, min_in_sync)
            self.write(victim, topic, VALUES)
        self.create("alone", [victim], 1)
        self.write(victim, "alone", VALUES)
        intact.stop()
        victim.stop()
        for topic in "eligible", "not-eligible", "alone":
            tear(segments_of(victim, topic)[-1])
        victim.start()
        with RawConnection(victim.address, 60) as connection:
            eventually("the only replica leads", lambda: fetch(connection, "alone", 0, 0)[:2] == (0, len(VALUES)))
        self.assertEqual([self.state(victim, topic).leader for topic in ("eligible", "not-eligible")], [-1, -1])

        intact.start()
        for topic in "eligible", "not-eligible":
            self.cluster.wait_until_whole(topic, 1, 2)
            self.wait_until_readable(topic)
            self.assertEqual(log_of(victim.data / f"{topic}-0"), log_of(intact.data / f"{topic}-0"), topic)

    def test_a_leader_fetches_again_what_cannot_be_repaired_in_place(self) -> None:
        victim, intact, _ = nodes = self.start(3, SMALL_SEGMENTS)
        self.create("t", nodes)
        self.write(victim, "t", VALUES)
        tear(segments_of(victim, "t")[1])
        self.wait_until_readable("t")
        eventually("the gap is filled", lambda: "Restored missing records" in victim.log.read_text())
        eventually("the replica is back", lambda: len(self.state(victim, "t").in_sync) == 3)
        self.assertEqual(log_of(victim.data / "t-0"), log_of(intact.data / "t-0"))

    def test_damage_in_deleted_records_that_have_returned_stops_no_reader(self) -> None:
        victim, other = nodes = self.start(2, {})
        self.create("t", nodes, 1)
        self.write(victim, "t", VALUES * 2)
        self.client(victim).must("DeleteRecords", timeout_ms=30000, topics=[{"name": "t", "partitions": [{"offset": 20}]}])
        other.stop()
        victim.stop()
        (victim.data / "log-start-offset-checkpoint").unlink()
        with segments_of(victim, "t")[0].open("r+b") as segment:
            segment.seek(len(record_batch(VALUES[:1], 0)) * 11 - 10)
            segment.write(b"damage")
        victim.start()
        other.start()
        self.cluster.wait_until_whole("t", 1, 2)
        with RawConnection(victim.address, 60) as connection:
            eventually("the damaged record is deleted again", lambda: fetch(connection, "t", 0, 10)[0] == OFFSET_OUT_OF_RANGE)
            self.assertEqual(fetch(connection, "t", 0, 20)[:2], (0, 2 * len(VALUES)))

    def test_a_follower_gets_in_sync_although_no_replica_has_the_last_records(self) -> None:
        leader, follower = nodes = self.start(2, SMALL_SEGMENTS)
        self.create("t", nodes)
        self.write(leader, "t", VALUES)
        follower.stop()
        leader.stop()
        for node in nodes:
            segments_of(node, "t")[-1].unlink()
        (leader.data / "t-0" / f"{len(VALUES):020}.log").touch()  # It had begun the next segment.
        leader.start()
        follower.start()
        self.cluster.wait_until_whole("t", 1, 2)
        self.write(leader, "t", [b"next"])
        with RawConnection(leader.address, 60) as connection:
            self.assertEqual(read_partition(connection, "t", 0), ([*enumerate(VALUES[:30]), (40, b"next")], 0))
        self.assertEqual(log_of(follower.data / "t-0"), log_of(leader.data / "t-0"))


class Responses(ClusterTest):
    def test_requests_that_have_waited_name_the_new_leader(self) -> None:
        old, new, frozen = nodes = self.start(3, {})
        self.create("t", nodes)
        admin, consumer, producer = self.client(new), self.client(old), self.client(old)
        topic_id = admin.must("Metadata", topics=[{"name": "t"}]).topics[0].topic_id
        with frozen_process(frozen):
            producer.connection.send(producer.frame("Produce", 12, **one_batch("t", record_batch([b"x"], 0))))
            consumer.connection.send(consumer.frame("Fetch", 16, max_wait_ms=60000, min_bytes=1, topics=[
                {"topic_id": topic_id, "partitions": [
                    {"partition": 0, "current_leader_epoch": 0, "partition_max_bytes": 1000}]}]))
            eventually("the record is appended", lambda: bool(log_of(new.data / "t-0")))
            admin.must("AlterPartitionReassignments", timeout_ms=30000, topics=[
                {"name": "t", "partitions": [{"partition_index": 0, "replicas": [new.node_id, frozen.node_id]}]}])
            produced = Codec(APIS["Produce"].response, 12).decode(producer.connection.receive()[5:])
            fetched = Codec(APIS["Fetch"].response, 16).decode(consumer.connection.receive()[5:])
        for response, partition in ((produced, produced.responses[0].partition_responses[0]),
                                    (fetched, fetched.responses[0].partitions[0])):
            self.assertEqual((partition.current_leader.leader_id, partition.current_leader.leader_epoch),
                             (new.node_id, 1), response)
            self.assertEqual([node.port for node in response.node_endpoints], [new.port])

    def test_a_consumer_at_a_follower_gets_a_record_before_the_next_one_is_written(self) -> None:
        leader, follower, _ = nodes = self.start(3, {"replica.fetch.wait.max.ms": "500000"})
        self.create("t", nodes)
        consumer = self.client(follower)

        def high_watermark(offset: int, wait_ms: int) -> int:
            return consumer.must("Fetch", 12, max_wait_ms=wait_ms, min_bytes=1, topics=[{"topic": "t", "partitions": [
                {"partition": 0, "fetch_offset": offset, "partition_max_bytes": 1000}]}]).responses[0].partitions[0].high_watermark

        self.assertEqual(high_watermark(0, 0), 0)
        for offset, value in enumerate(VALUES):
            self.write(leader, "t", [value])
            self.assertEqual(high_watermark(offset, 60000), offset + 1)

    def test_an_empty_topic_name_and_a_segment_that_was_just_damaged(self) -> None:
        node, = self.start(1, SMALL_SEGMENTS)
        response = self.client(node).call("Fetch", 12, topics=[{"topic": "", "partitions": [{"partition": 0}]}])
        assert response is not None
        self.assertEqual(response.responses[0].partitions[0].error_code, "UNKNOWN_TOPIC_OR_PARTITION")

        self.create("t", [node], 1)
        self.write(node, "t", VALUES)
        segment = segments_of(node, "t")[0]
        segment.write_bytes(bytes(12) + segment.read_bytes())
        with RawConnection(node.address, 60) as connection:
            self.assertEqual(fetch(connection, "t", 0, 0)[0], CORRUPT_MESSAGE)
            self.assertEqual(fetch(connection, "t", 0, 10)[0], 0)


class Network(ClusterTest):
    def start_with_link(self, settings: dict[str, str]) -> tuple[Node, Link]:
        """Returns the leader of the topic `t`, and the link by which its follower reaches it."""
        leader, follower = nodes = self.prepare(2, settings)
        leader_port, follower_port, link_port = free_ports(3)
        for node, port, advertised in (leader, leader_port, link_port), (follower, follower_port, follower_port):
            node.settings = node.settings | {
                "inter.broker.listener.name": "INNER", "listeners": f"{node.listeners},INNER://127.0.0.1:{port}",
                "advertised.listeners": f"{node.listeners},INNER://127.0.0.1:{advertised}", "muir.shards": "1",
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INNER:PLAINTEXT"}
        link = self.enterContext(unsteady_link(link_port, leader_port))
        self.enterContext(self.cluster)
        self.create("t", nodes)
        self.write(leader, "t", VALUES[:1])
        return leader, link

    def test_replication_survives_refused_and_lost_connections(self) -> None:
        leader, link = self.start_with_link({})
        link.admits = False
        for number in range(3):
            self.create(f"new-{number}", self.cluster.nodes)
            self.write(leader, f"new-{number}", VALUES[:1])
        link.admits = True
        link.forget_connections()
        self.write(leader, "t", VALUES[:1])

    @long_form
    def test_a_response_may_take_longer_than_the_time_out_on_a_slow_link(self) -> None:
        leader, link = self.start_with_link({"replica.socket.timeout.ms": "3000"})
        connections = link.connections
        link.bytes_per_second = 100_000
        self.write(leader, "t", [bytes(600_000)])
        self.assertEqual(link.connections, connections)

    @long_form
    def test_a_response_may_have_more_than_128_mib(self) -> None:
        large = str(200 << 20)
        leader, follower = nodes = self.start(2, dict.fromkeys(
            ["fetch.max.bytes", "replica.fetch.max.bytes", "replica.fetch.response.max.bytes"], large))
        self.create("t", nodes, 1)
        follower.stop()
        batch = record_batch([bytes(1_000_000)], 0)
        with RawConnection(leader.address, 60) as connection:
            for _ in range(140):
                self.assertEqual(produce(connection, "t", 0, batch).error, 0)
        follower.start()
        self.cluster.wait_until_whole("t", 1, 2)


if __name__ == "__main__":
    unittest.main()

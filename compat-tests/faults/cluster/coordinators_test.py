#!/usr/bin/env python3
# test compat/cluster/coordinators tier=deep seconds=600
"""Coordinators while a replica hangs, their leader epoch changes, or their broker crashes."""

import concurrent.futures
import os
import pathlib
import signal
import tempfile
import time
import unittest
from typing import Any

from harness.broker_process import Broker
from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.cluster.cluster_state import partitions_of
from harness.freezing import freeze
from harness.kafka_messages import produce
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client
from harness.share_member import Delivery, Member, join

OFFSETS, SHARE_STATE, TRANSACTIONS = "__consumer_offsets", "__share_group_state", "__transaction_state"
LAST_COMMIT_WITH_NAMES, LAST_COMMIT_WITH_RETENTION, LAST_FETCH_WITH_NAMES = 9, 4, 9
LONGER_THAN_THE_TEST_MS = "600000"
SETTINGS = {
    "muir.shards": "2",
    "auto.create.topics.enable": "false",
    "broker.heartbeat.interval.ms": "300",
    "broker.session.timeout.ms": "3000",
    "group.initial.rebalance.delay.ms": "0",
    "group.share.assignment.interval.ms": "0",
    "offsets.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
}
# With these, whatever waits for the hanging broker misses the deadline of a test.
ENDLESS_WRITES = {"offsets.commit.timeout.ms": LONGER_THAN_THE_TEST_MS,
                  "share.coordinator.write.timeout.ms": LONGER_THAN_THE_TEST_MS}
JOIN = {"group_id": "classic", "session_timeout_ms": 600000, "rebalance_timeout_ms": 600000, "protocol_type": "test",
        "protocols": [{"name": "any", "metadata": b""}]}


class CoordinatorCase(unittest.TestCase):
    client: Client

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="coordinators-")))

    def connect(self, address: str) -> None:
        self.client = Client(address)
        self.addCleanup(self.client.close)

    def once(self, api: str, version: int | None = None, **request: Any) -> Any:
        """Sends a request, and does not repeat it after an error."""
        return self.client.until(lambda _: True, api, version, **request)

    def create(self, topic: str, replicas: list[int]) -> None:
        wanted = {"name": topic, "num_partitions": -1, "replication_factor": -1, "assignments": [{"broker_ids": replicas}]}
        self.client.until(lambda response: response.topics[0].error_code == "NONE", "CreateTopics", timeout_ms=30000,
                          topics=[wanted])
        eventually(f"{topic} exists", lambda: bool(partitions_of(self.client.address, topic)))


class TwoBrokers(CoordinatorCase):
    """Node 1 is the controller and the coordinator.  Its internal topics need the replica on node 2."""

    def setUp(self) -> None:
        super().setUp()
        cluster = self.enterContext(Cluster(self.folder, SETTINGS | ENDLESS_WRITES, [None] * 2, roles=[BOTH_ROLES, "broker"]))
        assert cluster.node(2).process
        self.follower_pid = cluster.node(2).process.pid
        self.connect(cluster.node(1).address)
        self.client.until(lambda response: len(response.brokers) == 2, "Metadata", topics=[])
        self.create(OFFSETS, [1, 2])
        self.create("orders", [2, 1])

    def wait_for_replicas(self, count: int) -> None:
        eventually(f"{count} replicas are in sync",
                   lambda: len(partitions_of(self.client.address, OFFSETS)[0].in_sync) == count)

    @staticmethod
    def commit_of(group: str, topic: str, offset: int) -> dict[str, Any]:
        return {"group_id": group, "topics": [{"name": topic, "partitions": [{"committed_offset": offset}]}]}

    def offsets_of(self, group: str, stable: bool = False) -> dict[str, int]:
        response = self.client.must("OffsetFetch", LAST_FETCH_WITH_NAMES, require_stable=stable,
                                    groups=[{"group_id": group, "topics": None}])
        return {topic.name: topic.partitions[0].committed_offset for topic in response.groups[0].topics}

    def once_the_follower_fetches(self, api: str, **request: Any) -> Any:
        """Sends a request, and checks that it has no response while the follower hangs."""
        freeze(self.follower_pid)
        time.sleep(0.1)  # Its last fetch arrives.
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            response = thread.submit(self.once, api, **request)
            has_responded = bool(concurrent.futures.wait([response], timeout=0.7).done)
            os.kill(self.follower_pid, signal.SIGCONT)
            self.assertFalse(has_responded)
            return response.result()

    def test_a_topic_is_deleted_and_created_again_while_a_replica_hangs(self) -> None:
        self.create(SHARE_STATE, [1, 2])
        self.create("scratch", [1])
        join(self.client.address, "queue", "scratch")
        self.client.must("OffsetCommit", LAST_COMMIT_WITH_NAMES, **self.commit_of("new", "orders", 7))
        self.client.must("OffsetCommit", LAST_COMMIT_WITH_NAMES, **self.commit_of("new", "scratch", 5))
        self.client.must("OffsetCommit", LAST_COMMIT_WITH_RETENTION, retention_time_ms=86_400_000,
                         **self.commit_of("old", "scratch", 5))

        freeze(self.follower_pid)
        self.client.must("DeleteTopics", topics=[{"name": "scratch"}], timeout_ms=30000)
        eventually("node 1 leads the other topic", lambda: partitions_of(self.client.address, "orders")[0].leader == 1)
        self.wait_for_replicas(1)
        self.create("scratch", [1])
        self.assertEqual(self.offsets_of("new"), {"orders": 7})
        self.assertEqual(self.offsets_of("old"), {})
        self.assertEqual(self.once("DescribeGroups", groups=["new"]).groups[0].error_code, "NONE")
        self.assertEqual(self.once("ShareGroupDescribe", group_ids=["queue"]).groups[0].error_code, "NONE")

        os.kill(self.follower_pid, signal.SIGCONT)
        self.wait_for_replicas(2)
        self.client.must("OffsetCommit", LAST_COMMIT_WITH_NAMES, **self.commit_of("new", "scratch", 1))
        self.assertEqual(self.offsets_of("new", stable=True), {"orders": 7, "scratch": 1})
        self.assertEqual(self.offsets_of("old", stable=True), {})

    def test_a_producer_is_fenced_only_after_the_followers_have_confirmed_the_coordinator(self) -> None:
        self.create(TRANSACTIONS, [1, 2])
        init = {"transactional_id": "app", "transaction_timeout_ms": 60000, "producer_id": -1, "producer_epoch": -1}
        former, _ = (self.client.must("InitProducerId", **init) for _ in range(2))
        commit = {"transactional_id": "app", "producer_id": former.producer_id, "committed": True,
                  "producer_epoch": former.producer_epoch}
        self.assertEqual(self.once("EndTxn", **commit).error_code, "PRODUCER_FENCED")
        self.assertEqual(self.once_the_follower_fetches("EndTxn", **commit).error_code, "PRODUCER_FENCED")

    def test_a_share_partition_has_no_state_only_after_the_followers_have_confirmed_the_coordinator(self) -> None:
        self.create(SHARE_STATE, [1, 2])
        topic_id = self.once("Metadata", topics=[{"name": "orders"}]).topics[0].topic_id
        key = {"group_id": "queue", "topics": [{"topic_id": topic_id, "partitions": [{}]}]}
        for api, error in (("ReadShareGroupState", "INVALID_REQUEST"), ("DeleteShareGroupState", "NONE")):
            self.client.must("DeleteShareGroupState", **key)
            self.assertEqual(self.once_the_follower_fetches(api, **key).results[0].partitions[0].error_code, error)

    def test_a_rebalance_outlasts_too_few_replicas_and_a_new_leader_epoch(self) -> None:
        self.client.must("OffsetCommit", LAST_COMMIT_WITH_NAMES, **self.commit_of("other", "orders", 7))
        member_id = self.client.until(lambda response: response.member_id, "JoinGroup", **JOIN).member_id
        generation = self.client.must("JoinGroup", member_id=member_id, **JOIN).generation_id
        member = {"group_id": "classic", "member_id": member_id, "generation_id": generation}

        freeze(self.follower_pid)
        self.wait_for_replicas(1)
        self.assertEqual(self.once("Heartbeat", **member).error_code, "NONE")
        refused = self.once("OffsetCommit", LAST_COMMIT_WITH_NAMES, **self.commit_of("other", "orders", 8))
        self.assertEqual(refused.topics[0].partitions[0].error_code, "COORDINATOR_NOT_AVAILABLE")
        self.assertEqual(self.offsets_of("other", stable=True), {"orders": 7})

        # The removal of a replica begins a leader epoch.  No record has the member yet.
        def leader_epoch() -> int:
            return int(self.once("Metadata", topics=[{"name": OFFSETS}]).topics[0].partitions[0].leader_epoch)

        before = leader_epoch()
        self.client.must("AlterPartitionReassignments", topics=[{"name": OFFSETS, "partitions": [{"replicas": [1]}]}])
        eventually("the leader has a new epoch", lambda: leader_epoch() > before)
        self.assertEqual(self.once("SyncGroup", protocol_type="test", protocol_name="any", **member).error_code, "NONE")


class OneBroker(CoordinatorCase):
    def write(self, count: int) -> None:
        batch = record_batch([b"job"] * count, int(time.time() * 1000))
        eventually("the records are written", lambda: produce(self.client.connection, "jobs", 0, batch).error == 0)

    def test_a_share_group_that_begins_at_the_end_delivers_again_after_a_crash(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", settings=SETTINGS))
        self.connect(broker.address)
        self.create("jobs", [1])
        self.write(2)
        topic_id = join(broker.address, "queue", "jobs")
        first = Member(broker.address, "queue", topic_id, "first")
        self.addCleanup(first.client.close)
        first.client.must("ShareFetch", group_id="queue", member_id="starter", min_bytes=1, max_records=1, batch_size=1,
                          topics=[{"topic_id": topic_id, "partitions": [{}]}])
        self.client.until(lambda response: response.groups[0].topics[0].partitions[0].start_offset == 2,
                          "DescribeShareGroupOffsets", groups=[{"group_id": "queue", "topics": None}])
        self.write(3)
        self.assertEqual(first.fetch(), [Delivery(2, 4, 1)])

        broker.kill()
        broker.start()

        second = Member(broker.address, "queue", topic_id, "second")
        self.addCleanup(second.client.close)
        self.assertEqual(second.fetch(), [Delivery(2, 4, 1)])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/shards/crossings tier=deep seconds=300: {} {build}/count_locks
"""crossings_test.py LIBRARY: the messages between 64 shards, and the locks that they take, for each kind of request."""

import itertools
import os
import pathlib
import struct
import sys
import tempfile
import time
import unittest
from collections.abc import Callable

from harness.broker_process import Broker
from harness.free_ports import free_ports
from harness.kafka_messages import LATEST, create_topic, fetch, init_producer_id, offset_at, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection, api_versions_request
from harness.schema_client import Client
from protocol.shards.sharded import SECONDS_MAX, TOPIC, batch_of, create_filled, messages

COUNT_LOCKS = sys.argv[1]
SHARDS = 64
REQUESTS = 2 * SHARDS
# The broker also sends messages by its timers.  They only add to a count, so one round within the limit is enough.
ROUNDS_MAX = 20
BACKGROUND_PER_REQUEST = 0.25
# In this interval the shard of the listeners asks each other one whether it responds.
STALL_CHECK_SECONDS = 0.5


class Crossings(unittest.TestCase):
    port: int
    locks_file: pathlib.Path
    broker: Broker
    scrape_messages: dict[str, int]

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="crossings-")))
        cls.port = free_ports(1)[0]
        cls.locks_file = folder / "locks"
        cls.locks_file.write_bytes(bytes(8))
        cls.broker = Broker(folder, "muir", {
            "muir.shards": SHARDS, "muir.admin.listener": cls.port, "offsets.topic.num.partitions": 1,
            "group.initial.rebalance.delay.ms": 0, "metadata.max.idle.interval.ms": 0})
        cls.broker.environment = {**os.environ, "LD_PRELOAD": COUNT_LOCKS, "LOCK_COUNT_FILE": str(cls.locks_file)}
        cls.enterClassContext(cls.broker)
        with RawConnection(cls.broker.address, SECONDS_MAX) as connection:
            create_filled(connection, SHARDS)
        scrapes = [cls.sent_during(lambda: None) for _ in range(5)]
        cls.scrape_messages = {shard: min(one[shard] for one in scrapes) for shard in scrapes[0]}

    @classmethod
    def sent_during(cls, work: Callable[[], object]) -> dict[str, int]:
        before = messages(cls.port)
        work()
        return {shard: count - before[shard] for shard, count in messages(cls.port).items()}

    def setUp(self) -> None:
        self.client = Client(self.broker.address)
        self.addCleanup(self.client.close)
        self.connection = self.client.connection

    def locks(self) -> int:
        return int(struct.unpack("=Q", self.locks_file.read_bytes())[0])

    def sent_for(self, work: Callable[[], object]) -> dict[str, int]:
        return {shard: count - self.scrape_messages[shard] for shard, count in self.sent_during(work).items()}

    def expect(self, request: Callable[[int], object], messages_max: int, locks_max: int = 0) -> None:
        """Checks the cost of one request.  `request` gets a partition, and each shard has one."""
        locks: list[float] = []
        sent: list[float] = []

        def run() -> None:
            before = self.locks()
            for number in range(REQUESTS):
                request(number % SHARDS)
            locks.append((self.locks() - before) / REQUESTS)

        for _ in range(ROUNDS_MAX):
            began = time.monotonic()
            by_shard = self.sent_for(run)
            # On a busy machine no round fits between two checks.
            stall_checks = min(int((time.monotonic() - began) / STALL_CHECK_SECONDS), max(by_shard["listeners"], 0) // SHARDS)
            sent.append((sum(by_shard.values()) - 2 * SHARDS * stall_checks) / REQUESTS)
            if min(sent) < messages_max + BACKGROUND_PER_REQUEST and min(locks) < locks_max + BACKGROUND_PER_REQUEST:
                print(f"{self.id()}: {min(sent):.2f} messages, {min(locks):.2f} locks")
                return
        self.fail(f"a request takes {min(sent):.2f} messages and {min(locks):.2f} locks")

    def test_the_counters_count(self) -> None:
        before = self.locks()
        self.assertEqual(create_topic(self.connection, "counted"), 0)
        self.assertGreater(self.locks(), before)
        sent = self.sent_for(lambda: [offset_at(self.connection, TOPIC, one, LATEST) for one in range(SHARDS)])
        self.assertGreaterEqual(sum(sent.values()), SHARDS)

    def test_produce_with_acks_all(self) -> None:
        self.expect(lambda one: self.assertEqual(produce(self.connection, TOPIC, one, batch_of(), -1).error, 0), 2)

    def test_produce_with_acks_1(self) -> None:
        self.expect(lambda one: self.assertEqual(produce(self.connection, TOPIC, one, batch_of(), 1).error, 0), 2)

    def test_produce_to_three_shards(self) -> None:
        def to_three(first: int) -> None:
            partitions = [{"index": (first + i) % SHARDS, "records": batch_of()} for i in range(3)]
            self.client.must("Produce", 9, acks=-1, timeout_ms=30000, topic_data=[{"name": TOPIC, "partition_data": partitions}])
        self.expect(to_three, 3 * 2)

    def test_produce_to_one_partition(self) -> None:
        self.expect(lambda _: self.assertEqual(produce(self.connection, TOPIC, 5, batch_of()).error, 0), 0)

    def test_fetch(self) -> None:
        self.expect(lambda one: self.assertEqual(fetch(self.connection, TOPIC, one, 0, 100)[0], 0), 2)

    def test_fetch_that_waits(self) -> None:
        ends = [offset_at(self.connection, TOPIC, one, LATEST)[1] for one in range(SHARDS)]

        def wait_in_vain(one: int) -> None:
            partitions = [{"partition": one, "fetch_offset": ends[one], "partition_max_bytes": 100}]
            self.client.must("Fetch", 11, max_wait_ms=1, min_bytes=1, max_bytes=100, session_epoch=-1,
                             topics=[{"topic": TOPIC, "partitions": partitions}])
        self.expect(wait_in_vain, 2, locks_max=3)

    def test_fetch_in_a_session_of_idle_partitions_on_all_shards(self) -> None:
        partitions = [{"partition": one, "fetch_offset": offset_at(self.connection, TOPIC, one, LATEST)[1], "partition_max_bytes": 100}
                      for one in range(SHARDS)]
        limits = {"max_wait_ms": 1, "min_bytes": 1, "max_bytes": 100}
        session = self.client.must("Fetch", 11, **limits, session_epoch=0, topics=[{"topic": TOPIC, "partitions": partitions}]).session_id
        epochs = itertools.count(1)
        self.expect(lambda _: self.client.must("Fetch", 11, **limits, session_id=session, session_epoch=next(epochs)), 0, locks_max=4)

    def test_list_offsets(self) -> None:
        self.expect(lambda one: self.assertEqual(offset_at(self.connection, TOPIC, one, LATEST)[0], 0), 2)

    def test_metadata(self) -> None:
        self.expect(lambda _: self.client.must("Metadata", 1, topics=[]), 0)

    def test_init_producer_id(self) -> None:
        given: list[tuple[int, int, int]] = []
        self.expect(lambda _: given.append(init_producer_id(self.connection)), 0)
        with RawConnection(self.broker.address, SECONDS_MAX) as of_another_shard:  # Together they need a second block.
            given += [init_producer_id(one) for _ in range(500) for one in (self.connection, of_another_shard)]
        self.assertEqual(given, [(0, given[0][1] + number, 0) for number in range(len(given))])

    def test_heartbeat(self) -> None:
        self.client.must("FindCoordinator", 0, key="classic")
        joined = self.client.must("JoinGroup", 1, group_id="classic", session_timeout_ms=600000, rebalance_timeout_ms=60000,
                                  protocol_type="other", protocols=[{"name": "p"}])
        member = {"group_id": "classic", "generation_id": joined.generation_id, "member_id": joined.member_id}
        self.client.must("SyncGroup", 0, **member)
        self.expect(lambda _: self.client.must("Heartbeat", 0, **member), 2)

    def test_consumer_group_heartbeat(self) -> None:
        self.client.must("FindCoordinator", 0, key="new")
        member = {"group_id": "new", "member_id": "m"}
        joined = self.client.must("ConsumerGroupHeartbeat", 1, **member, member_epoch=0, rebalance_timeout_ms=60000,
                                  subscribed_topic_names=["absent"], topic_partitions=[])
        self.expect(lambda _: self.client.must("ConsumerGroupHeartbeat", 1, **member, member_epoch=joined.member_epoch), 2)

    def test_offset_commit_and_offset_fetch(self) -> None:
        self.client.must("FindCoordinator", 0, key="offsets")
        self.expect(lambda one: self.client.must("OffsetCommit", 7, group_id="offsets", topics=[
            {"name": TOPIC, "partitions": [{"partition_index": one, "committed_offset": 1}]}]), 2)
        self.expect(lambda one: self.client.must("OffsetFetch", 5, group_id="offsets", topics=[
            {"name": TOPIC, "partition_indexes": [one]}]), 2)

    def test_a_new_connection(self) -> None:
        def connect(_: int) -> None:
            with RawConnection(self.broker.address, SECONDS_MAX) as connection:
                self.assertIsNotNone(connection.call(api_versions_request()))
        self.expect(connect, 4, locks_max=2)

    def test_no_shard_works_for_the_clients_of_the_others(self) -> None:
        connections = [self.enterContext(RawConnection(self.broker.address, SECONDS_MAX)) for _ in range(SHARDS)]

        def load() -> None:
            for partition, connection in enumerate(connections):
                for _ in range(4):
                    self.assertEqual(produce(connection, TOPIC, partition, batch_of()).error, 0)

        def is_local() -> bool:
            sent = self.sent_for(load)
            del sent["listeners"]  # It asks each shard twice a second whether it responds.
            return max(sent.values()) < 4
        eventually("no shard sends a message for each request", is_local)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

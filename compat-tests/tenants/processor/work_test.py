#!/usr/bin/env python3
# test compat/tenant-work tier=deep seconds=300
"""The work that a tenant causes is scheduled, limited and billed for that tenant.

The tests compare the order of responses and CPU times, so a slow machine does not fail them.
"""

import contextlib
import gzip
import os
import pathlib
import random
import select
import struct
import tempfile
import time
import unittest
from collections.abc import Iterator
from typing import Any

from harness import kafka_messages as kafka
from harness import share_member
from harness.crc32c import crc32c
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record, record_batch
from harness.schema_client import call_once, request_frame
from harness.tenants.capacity_broker import CapacityBroker

PATIENCE_SECONDS = 60.0
TOPIC = "orders"
TOPIC_RESOURCE = 2
NOW_MS = int(time.time() * 1000)
WITH_ACLS = {"super.users": "User:ANONYMOUS"}
TENANTS: dict[str, dict[str, Any]] = {
    "archive": {}, "neighbour": {}, "searching": {}, "compacted": {}, "looping": WITH_ACLS, "changing": WITH_ACLS,
    "matching": {}, "computing": {"max.cpu.percent": 1},
    "automatic": {"max.topic.mutations.per.second": 1},
    "growing": {"max.produce.bytes.per.second": 10_000},
    "spread": {"max.cluster.produce.bytes.per.second": 1000},
    "sharing": {"max.cluster.fetch.bytes.per.second": 1000}}
SETTINGS = {"muir.shards": 2, "muir.tenants.usage.interval.ms": 100, "log.cleaner.backoff.ms": 100,
            "offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1,
            "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1}
BEST_ZSTD = {"compression.type": "zstd", "compression.zstd.level": "22"}


def gzip_batch(values: list[bytes], timestamp_ms: int = NOW_MS) -> bytes:
    """All records have the same key."""
    records = gzip.compress(b"".join(record(delta, value, b"key") for delta, value in enumerate(values)), 1)
    checked = struct.pack(">hiqqqhii", 1, len(values) - 1, timestamp_ms, timestamp_ms, -1, -1, -1, len(values)) + records
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


def lines(count: int) -> list[bytes]:
    """Returns values of 1 kB that are slow to compress well."""
    choices = random.Random(1).choices
    return [" ".join(choices(["0", "1", "0.0", "null"], k=400)).encode()[:1000] for _ in range(count)]


def acls(count: int) -> list[dict[str, Any]]:
    return [{"resource_type": TOPIC_RESOURCE, "resource_name": f"topic-{i}", "principal": "User:shop", "host": "*",
             "operation": 3, "permission_type": 3} for i in range(count)]


def resources(count: int, value: str = "1") -> list[dict[str, Any]]:
    return [{"resource_type": TOPIC_RESOURCE, "resource_name": f"topic-{i}", "configs": [{"name": "retention.ms", "value": value}]}
            for i in range(count)]


def produce_throttle_ms(connection: RawConnection, batch: bytes) -> int:
    response = connection.call(kafka.produce_request(TOPIC, 0, batch))
    assert kafka.produced(response).error == 0
    return int(struct.unpack(">i", response[-4:])[0])


class Work(unittest.TestCase):
    broker: CapacityBroker

    @classmethod
    def setUpClass(cls) -> None:
        os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:2])  # The pool for batches then has one thread.
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tenant-work-")))
        cls.broker = cls.enterClassContext(CapacityBroker(directory, TENANTS, SETTINGS))

    def connect(self, tenant: str) -> RawConnection:
        return self.enterContext(self.broker.connect(tenant))

    def prepare(self, tenant: str, configs: dict[str, str] | None = None, partitions: int = 1, batch: bytes = b"") -> RawConnection:
        """Creates the tenant's topic with one batch in each partition, at the operator's expense.  Returns that connection."""
        operator = self.enterContext(RawConnection(self.broker.address, PATIENCE_SECONDS))
        topic, first = f"{tenant}__{TOPIC}", batch or gzip_batch([b"first"])
        self.assertEqual(kafka.create_topic(operator, topic, partitions, configs), 0)

        def fill(partition: int) -> None:
            eventually("a batch is accepted", lambda: kafka.produce(operator, topic, partition, first).error == 0, PATIENCE_SECONDS)
        for partition in range(partitions):
            fill(partition)
        return operator

    def await_usage(self, tenant: str, figure: str, least: float) -> int:
        eventually(lambda: f"{figure} reaches {least}: {self.broker.usage(tenant)}",
                   lambda: self.broker.usage(tenant)[figure] >= least, PATIENCE_SECONDS)
        return self.broker.usage(tenant)[figure]

    def pool_microseconds(self) -> int:
        total = 0
        for task in pathlib.Path(f"/proc/{self.broker.process.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if (task / "comm").read_text().startswith("pool-"):
                    total += int((task / "schedstat").read_text().split()[0])
        return total // 1000

    @contextlib.contextmanager
    def billed_on_pools(self, tenant: str) -> Iterator[None]:
        """Checks that the work is done on thread pools, and that the tenant pays for it once."""
        before = self.pool_microseconds()
        yield
        used = self.pool_microseconds() - before
        self.assertLess(self.await_usage(tenant, "cpu.microseconds", used / 2), used * 1.8)

    def test_a_neighbour_overtakes_the_long_jobs_of_many_connections(self) -> None:
        connections = [self.connect("archive") for _ in range(12)]  # More than a pool can have threads.
        self.prepare("archive", BEST_ZSTD, len(connections))
        self.prepare("neighbour")
        neighbour, long, short = self.connect("neighbour"), gzip_batch(lines(900)), gzip_batch(lines(100))
        with self.billed_on_pools("archive"):
            before = self.pool_microseconds()
            connections[0].send(kafka.produce_request(TOPIC, 0, long))
            eventually("the long job runs", lambda: self.pool_microseconds() > before + 20_000, PATIENCE_SECONDS)
            for partition, connection in enumerate(connections[1:], 1):
                connection.send(kafka.produce_request(TOPIC, partition, short))
            self.assertEqual(kafka.produce(neighbour, TOPIC, 0, short).error, 0)
            self.assertEqual(select.select([one.socket for one in connections], [], [], 0)[0], [])
            self.assertEqual({kafka.produced(one.receive()).error for one in connections}, {0})

    def test_a_job_is_taken_from_the_cpu_limit(self) -> None:
        self.prepare("computing", BEST_ZSTD)
        connection, batch = self.connect("computing"), record_batch(lines(10), NOW_MS)
        before, began = self.pool_microseconds(), time.monotonic()
        self.assertEqual(kafka.produce(connection, TOPIC, 0, batch).error, 0)
        used = self.pool_microseconds() - before
        self.assertGreater(used, 1000, "a small batch is also compressed on a pool at this level")
        connection.call(request_frame("Metadata", 3, topics=[]))
        self.assertGreater(time.monotonic() - began + 0.1, used / 2 * 100 / 1e6)

    def test_a_search_by_time_decompresses_on_a_pool(self) -> None:
        self.prepare("searching", batch=gzip_batch([bytes(500_000)] * 40))
        connection = self.connect("searching")
        with self.billed_on_pools("searching"):
            for _ in range(3):
                self.assertEqual(kafka.offset_at(connection, TOPIC, 0, NOW_MS), (0, 0))

    def test_a_pattern_is_compiled_on_a_pool_or_rejected(self) -> None:
        self.prepare("matching")
        connection = self.connect("matching")

        def join(pattern: str) -> Any:
            call_once(connection, "FindCoordinator", 0, key="readers")
            return call_once(connection, "ConsumerGroupHeartbeat", 1, group_id="readers", member_id="one", rebalance_timeout_ms=1000,
                             subscribed_topic_regex=pattern, topic_partitions=[])
        eventually("the topic is assigned", lambda: (got := join("ord.*").assignment) and got.topic_partitions, PATIENCE_SECONDS, 0.2)
        with self.billed_on_pools("matching"):
            self.assertEqual(join("a?" * 8000).error_code, "NONE")
        rejected = join("a{0,999}b{0,999}" * 2000)
        self.assertEqual(rejected.error_code, "INVALID_REGULAR_EXPRESSION")
        self.assertIn("too many repetitions", rejected.error_message)

    def test_compaction_is_billed(self) -> None:
        operator = self.prepare("compacted", {"cleanup.policy": "compact", "segment.ms": "1000"},
                                batch=gzip_batch([bytes(500_000)] * 80, NOW_MS - 60_000))
        before = self.await_usage("compacted", "cpu.microseconds", 1)
        self.assertEqual(kafka.produce(operator, f"compacted__{TOPIC}", 0, gzip_batch([b"rolls"])).error, 0)
        self.await_usage("compacted", "cpu.microseconds", before + 5000)

    def test_every_kind_of_change_is_throttled_and_counted(self) -> None:
        count = 500
        requests: list[tuple[str, int, dict[str, Any]]] = [
            ("CreateAcls", 1, {"creations": acls(count)}),
            ("DeleteAcls", 3, {"filters": [{"resource_type_filter": 3, "operation": 1, "permission_type": 1}] * count}),
            ("AlterConfigs", 0, {"resources": resources(count)}),
            ("IncrementalAlterConfigs", 1, {"resources": resources(count)}),
            ("AlterClientQuotas", 0, {"entries": [{"entity": [{"entity_type": "user", "entity_name": f"u{i}"}]} for i in range(count)]}),
            ("AlterUserScramCredentials", 0, {"deletions": [{"name": "old", "mechanism": 1}],
                                              "upsertions": [{"name": f"u{i}", "mechanism": 1} for i in range(1, count)]})]
        for rate, (name, version, request) in enumerate(requests, 1):
            with self.subTest(name):
                self.broker.tenant("alter", "changing", {"max.changes.per.second": rate})  # A new limit cancels the debt.
                self.assertGreater(call_once(self.connect("changing"), name, version, **request).throttle_time_ms, 0)
        self.assertEqual(self.await_usage("changing", "mutations", count * len(requests)), count * len(requests))

    def test_the_default_allows_many_changes_but_not_a_loop_of_large_ones(self) -> None:
        connection = self.connect("looping")
        self.assertEqual(call_once(connection, "CreateAcls", 1, creations=acls(2000)).throttle_time_ms, 0)
        large = resources(20, "1" * 30_000)
        eventually("the loop is throttled", lambda: call_once(connection, "AlterConfigs", 0, resources=large).throttle_time_ms > 0,
                   PATIENCE_SECONDS)
        self.assertEqual(call_once(self.connect("looping"), "Metadata", 3, topics=[]).throttle_time_ms, 0)

    def test_automatic_topics_keep_to_the_limit_and_are_created_later(self) -> None:
        connection, began = self.connect("automatic"), time.monotonic()

        def has_more_than_the_burst() -> bool:
            topics = call_once(connection, "Metadata", 4, topics=[{"name": f"t{i}"} for i in range(100)]).topics
            created = sum(topic.error_code != "UNKNOWN_TOPIC_OR_PARTITION" for topic in topics)
            self.assertLessEqual(created, 11 + time.monotonic() - began)
            return created > 11
        eventually("further topics are created", has_more_than_the_burst, PATIENCE_SECONDS)
        self.await_usage("automatic", "mutations", 12)

    def test_a_batch_that_grows_is_limited_and_billed_as_stored(self) -> None:
        self.prepare("growing", {"compression.type": "uncompressed"})
        self.assertGreater(produce_throttle_ms(self.connect("growing"), gzip_batch([bytes(500_000)])), 5000)
        self.await_usage("growing", "written.bytes", 500_000)

    def test_a_cluster_rate_applies_without_a_limit_for_the_broker(self) -> None:
        self.prepare("spread")
        self.assertGreater(produce_throttle_ms(self.connect("spread"), record_batch([bytes(50_000)], NOW_MS)), 0)

    def test_share_fetch_counts_as_fetching(self) -> None:
        self.prepare("sharing", batch=record_batch([bytes(50_000)], NOW_MS))
        address = self.broker.addresses["sharing"]
        share_member.configure_group([address], "workers", {"share.auto.offset.reset": "earliest"})
        member = share_member.Member(address, "workers", share_member.join(address, "workers", TOPIC), "joiner")
        self.addCleanup(member.client.close)
        member.fetch()
        self.assertGreater(member.last_response.throttle_time_ms, 5000)
        self.await_usage("sharing", "fetched.bytes", 50_000)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/tenants/tiering/limits tier=deep seconds=400
"""The usage, limits and fair shares of tenants in the tiered store."""

import concurrent.futures
import contextlib
import pathlib
import tempfile
import threading
import time
import unittest
from typing import Any

from harness.broker_process import Broker
from harness.live_files import file_sizes
from harness.object_stores import S3Mock
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import errors_in, one_batch
from harness.tenants.hosting import Host
from harness.tiering import (EARLIEST_LOCAL, LATEST, LATEST_TIERED, METADATA_TOPIC, SEGMENT_BYTES, SEGMENT_RECORDS, SMALL_SEGMENTS, Topic,
                             quick_settings)

TIERED = {"remote.storage.enable": "true", "local.retention.bytes": "1"}


class RemoteLimits(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tiered-tenants-")))
        self.store = self.enterContext(S3Mock())
        broker = Broker(folder, "muir", quick_settings() | self.store.settings() | {
            "remote.log.reader.threads": "2", "remote.log.manager.copier.thread.pool.size": "2", "remote.fetch.max.wait.ms": "30000",
            "rsm.config.fetch.chunk.cache.prefetch.max.size": "0"})
        broker.format()
        self.host = Host(broker)
        self.enterContext(broker)
        self.host.create("acme", "listeners=ONE")
        self.host.create("zenith", "listeners=TWO")

    def topic(self, listener: str | None, name: str = "orders") -> Topic:
        address = self.host.addresses[listener] if listener else self.host.broker.address
        return self.enterContext(contextlib.closing(Topic(address, name)))

    def try_create(self, topic: Topic, partitions: int = 1) -> set[str]:
        configs = [{"name": key, "value": value} for key, value in TIERED.items()]
        wanted = {"name": topic.name, "num_partitions": partitions, "replication_factor": 1, "configs": configs}
        return set(errors_in(topic.admin.call("CreateTopics", topics=[wanted], timeout_ms=60000)))

    def create(self, tenant: str, partitions: int = 1) -> Topic:
        """The tenant creates a tiered topic, and the operator gives it small segments."""
        topic = self.topic("ONE" if tenant == "acme" else "TWO")
        self.assertEqual(self.try_create(topic, partitions), set())
        topic.offset(LATEST)
        self.topic(None, f"{tenant}__orders").configure(SMALL_SEGMENTS)
        return topic

    def limit(self, setting: str) -> None:
        self.host.tenant("alter", "acme", "--set", setting)

    def wait_for_remote_segments(self, count: int) -> None:
        eventually(lambda: f"{count} segments count: {self.host.describe('acme')}",
                   lambda: int(self.host.describe("acme")["usage.remote.bytes"]) == count * SEGMENT_BYTES, pause=0.1)

    def produce_errors(self, topic: Topic) -> set[str]:
        return set(errors_in(topic.call(1, "Produce", 9, **one_batch(topic.name, record_batch([b"x"], int(time.time() * 1000)), 1))))

    def segments_of_acme(self) -> int:
        return sum(key.startswith("acme__") and key.endswith(".rsm-manifest") for key in self.store.objects.copy())

    def test_remote_bytes_are_counted_limited_and_deleted(self) -> None:
        orders, other = self.create("acme", 2), self.create("zenith")
        orders.verify(0, orders.fill_store(13))
        other_end = other.fill_store(2)
        self.wait_for_remote_segments(12)
        eventually("the disk is free", lambda: int(self.host.describe("acme")["usage.stored.bytes"]) < 5 * SEGMENT_BYTES, pause=0.1)
        for key, segments, errors in (("max.stored.bytes", 12, {"POLICY_VIOLATION"}), ("max.remote.bytes", 13, set[str]()),
                                      ("max.remote.bytes", 10, {"POLICY_VIOLATION"})):
            self.limit(f"{key}={segments * SEGMENT_BYTES}")
            self.assertEqual(self.produce_errors(orders), errors, key)
        orders.delete_records(3 * SEGMENT_RECORDS)
        self.wait_for_remote_segments(9)
        eventually("there is room again", lambda: not self.produce_errors(orders))

        self.assertEqual([one.name for one in orders.admin.must("Metadata", topics=None).topics], ["orders"])
        request = self.topic("ONE", METADATA_TOPIC).fetch_request({0: 0})
        self.assertEqual(errors_in(orders.admin.call("Fetch", 12, **request)), {"UNKNOWN_TOPIC_OR_PARTITION"})
        self.limit("topic.fixed.remote.storage.enable=false")
        self.assertEqual(self.try_create(self.topic("ONE", "more")), {"POLICY_VIOLATION"})

        self.host.tenant("delete", "acme", "--yes")
        eventually("its objects are deleted", lambda: not any(key.startswith("acme") for key in self.store.objects.copy()))
        other.verify(0, other_end)

    def test_small_segments_wait_for_the_rate_and_for_memory(self) -> None:
        self.limit("max.small.uploads.per.hour=3")
        orders, other, metadata = self.create("acme"), self.create("zenith"), self.topic(None, METADATA_TOPIC)
        end = orders.fill(8)
        self.wait_for_remote_segments(3)
        other.fill_store(5)
        self.assertEqual(sum(metadata.offset(LATEST, partition) for partition in range(3)), 2 * (3 + 4))

        large = self.topic(None, "acme__large").create({"segment.bytes": str(9 << 20)})
        batch = record_batch([bytes(300_000)], int(time.time() * 1000))
        for _ in range(33):
            large.produce(batch)
        large.wait_for(LATEST_TIERED, 0)

        self.limit(f"max.state.bytes={2 * 3 * 256}")
        self.limit("max.small.uploads.per.hour=1000")
        other.fill_store(2)
        self.assertEqual(self.segments_of_acme(), 4)
        self.limit("max.state.bytes=1000000")
        orders.wait_for(LATEST_TIERED, end - SEGMENT_RECORDS - 1)
        orders.verify(0, end)

    def test_segments_that_wait_for_the_store_count_as_remote(self) -> None:
        self.limit("max.small.uploads.per.hour=14")
        self.limit(f"max.stored.bytes={30 * SEGMENT_BYTES}")
        orders = self.create("acme")
        self.store.failing = {"PUT", "POST"}
        end = orders.fill(13)
        self.wait_for_remote_segments(12)
        waiting = sum(file_sizes(self.host.broker.data, "acme__*/*.log"))
        self.assertEqual(waiting, 13 * SEGMENT_BYTES)
        self.assertLess(int(self.host.describe("acme")["usage.stored.bytes"]), 3 * SEGMENT_BYTES)
        self.store.failing = set()
        orders.wait_for(LATEST_TIERED, end - SEGMENT_RECORDS - 1)  # Failed uploads have not used up the limit.
        self.wait_for_remote_segments(12)

    def test_retention_makes_room_while_a_deletion_hangs(self) -> None:
        orders = self.create("acme")
        orders.fill_store(7)
        has_begun, is_over = threading.Event(), threading.Event()

        def hold_deletions(request: Any) -> None:
            if request.method in ("DELETE", "POST"):
                has_begun.set()
                is_over.wait()
        self.store.intercept = hold_deletions
        self.addCleanup(is_over.set)
        orders.configure({"retention.bytes": str(6 * SEGMENT_BYTES)})
        self.assertTrue(has_begun.wait(60))
        orders.configure({"retention.bytes": str(3 * SEGMENT_BYTES)})
        self.wait_for_remote_segments(2)

    def delay_acme(self) -> threading.Event:
        """Returns an event that ends the delay.  Until then, acme needs a minute for 80 segments."""
        is_over = threading.Event()

        def delay(request: Any) -> None:
            if request.key.startswith("acme__"):
                is_over.wait(0.5)
        self.store.intercept = delay
        self.addCleanup(is_over.set)
        return is_over

    def test_a_neighbour_overtakes_the_uploads_and_reads_of_a_busy_tenant(self) -> None:
        count = 80
        busy, quiet = self.create("acme", count), self.create("zenith")
        is_over = self.delay_acme()
        batch = record_batch([bytes(SEGMENT_BYTES)], int(time.time() * 1000))
        for partition in [*range(count)] * 2:
            busy.produce(batch, partition)
        eventually("the uploads have begun", self.segments_of_acme)
        end = quiet.fill_store(2)
        self.assertLess(self.segments_of_acme(), count // 2)
        is_over.set()
        for partition in range(count):
            busy.wait_for(EARLIEST_LOCAL, 1, partition)

        is_over, served = self.delay_acme(), set[int]()

        def read_in_a_loop(reader: Topic, partition: int) -> None:
            while not is_over.wait(0.01):
                if reader.fetch(0, partition).records:
                    served.add(partition)

        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            readers = pool.map(read_in_a_loop, [self.topic("ONE") for _ in range(count)], range(count))
            try:
                eventually("the reads have begun", lambda: served)
                quiet.verify(0, end)
                self.assertLess(len(served), count // 2)
            finally:
                is_over.set()
            list(readers)


if __name__ == "__main__":
    unittest.main()

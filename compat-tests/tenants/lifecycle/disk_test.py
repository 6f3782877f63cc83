#!/usr/bin/env python3
# test compat/tenants/disk tier=deep seconds=400
"""What the logs of a tenant make a broker hold is counted and limited: files, stored bytes and producers."""

import gzip
import struct
import time
import unittest
from typing import Any

from harness.crc32c import crc32c
from harness.live_files import file_sizes
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, one_batch
from harness.tenants.belongings import LONG_MS, NOW_MS, produce, topic
from harness.tenants.with_broker import WithBroker

NO_REPORTS = {"muir.tenants.usage.interval.ms": "3600000"}
BLOCK_BYTES = 4096
IDLE_SECONDS = 5  # A producer that has written within this time is never removed.
LARGE = record_batch([bytes(200_000)], NOW_MS)


def append(client: Client, batch: bytes, partition: int = 0, timeout_ms: int = 60_000) -> Any:
    return client.call("Produce", 12, **one_batch("orders", batch, partition, timeout_ms=timeout_ms)).responses[0].partition_responses[0]


def gzipped(value: bytes) -> bytes:
    plain = record_batch([value], NOW_MS, attributes=1)
    checked = plain[21:61] + gzip.compress(plain[61:])
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


class Logs(WithBroker):
    def tenant_with_topic(self, limit: str, **configs: str) -> Client:
        self.host.create("acme", "listeners=ONE", limit)
        client = self.client("ONE")
        client.must("CreateTopics", topics=[topic("orders", **configs)])
        return client

    def usage(self, figure: str) -> int:
        return int(self.host.describe("acme")[f"usage.{figure}"])

    def bytes_in_blocks(self) -> int:
        return sum(-(-size // BLOCK_BYTES) * BLOCK_BYTES for size in file_sizes(self.host.broker.data, "acme__*/*"))

    def restart_with_reports(self) -> None:
        self.host.broker.stop()
        self.host.broker.settings["muir.tenants.usage.interval.ms"] = "100"
        self.host.broker.start()

    def test_tiny_segments_reach_the_limit_without_a_report(self) -> None:
        self.start(**NO_REPORTS)
        client = self.tenant_with_topic("max.stored.bytes=200000", segment_ms="1")
        errors = [append(client, record_batch([b"click"], NOW_MS + 10 * step)).error_code for step in range(60)]
        self.assertEqual((errors[10], errors[-1]), ("NONE", "POLICY_VIOLATION"))
        self.assertLess(self.bytes_in_blocks(), 400_000)
        self.restart_with_reports()
        eventually("the usage is that of the files",
                   lambda: 0 <= self.bytes_in_blocks() - self.usage("stored.bytes") <= 5 * BLOCK_BYTES)

    def test_a_batch_counts_as_it_is_stored(self) -> None:
        self.start(**NO_REPORTS)
        client = self.tenant_with_topic("max.stored.bytes=150000", compression_type="uncompressed")
        batch = gzipped(bytes(100_000))
        self.assertEqual([append(client, batch).error_code for _ in range(3)], ["NONE", "NONE", "POLICY_VIOLATION"])
        self.restart_with_reports()
        self.assertEqual(self.usage("written.bytes"), 2 * len(record_batch([bytes(100_000)], NOW_MS)))
        self.assertLess(self.usage("produced.bytes"), 10_000)

    def test_deleted_files_do_not_wait_for_their_delay(self) -> None:
        data = self.start(**{"log.segment.delete.delay.ms": "3600000", "log.retention.check.interval.ms": "100",
                             "log.initial.task.delay.ms": "0"}).broker.data
        client = self.tenant_with_topic("max.stored.bytes=1000000", retention_ms="1")
        self.assertEqual(append(client, record_batch([b"expired"], NOW_MS)).error_code, "NONE")
        eventually("the segment is removed", lambda: not list(data.glob(f"acme__*/{0:020}.*")))
        client.must("DeleteTopics", 5, topic_names=["orders"])
        eventually("the partition is removed", lambda: not list(data.glob("acme__*")))

    def delete_records(self, client: Client, offset: int, partition: int = 0) -> None:
        client.must("DeleteRecords", topics=[{"name": "orders", "partitions": [{"partition_index": partition, "offset": offset}]}],
                    timeout_ms=60_000)

    def test_records_beyond_retention_do_not_count_and_leave_the_disk(self) -> None:
        self.start()
        client = self.tenant_with_topic(f"max.stored.bytes={20 * len(LARGE)}", retention_bytes=str(17 * len(LARGE)))
        for count in range(1, 41):
            self.assertEqual(append(client, LARGE).error_code, "NONE")
            if count > 17:
                eventually("the batch is measured", lambda count=count: self.usage("written.bytes") == count * len(LARGE))
                self.assertLess(self.usage("stored.bytes"), 19 * len(LARGE))
        eventually("old segments are removed", lambda: self.bytes_in_blocks() < 36 * len(LARGE))

    def test_deleted_records_make_room_and_a_loop_cannot_fill_the_disk(self) -> None:
        self.start()
        limit, partitions = 2 * len(LARGE) - 1, 4
        self.host.create("acme", "listeners=ONE", f"max.stored.bytes={limit}")
        client = self.client("ONE")
        client.must("CreateTopics", topics=[topic("orders", partitions)])
        # The last record of each partition keeps its segment on the disk.
        kept = record_batch([b"kept"], NOW_MS)

        def append_when_there_is_room(batch: bytes, partition: int) -> None:
            eventually("there is room", lambda: append(client, batch, partition).error_code == "NONE")

        for partition in range(partitions - 1):
            append_when_there_is_room(LARGE, partition)
            append_when_there_is_room(kept, partition)
            self.delete_records(client, 1, partition)
        append_when_there_is_room(LARGE, partitions - 1)
        eventually("the surplus counts", lambda: self.usage("stored.bytes") >= limit)
        self.assertIn("Delete records", append(client, kept).error_message)
        self.assertLess(self.bytes_in_blocks(), 2 * limit + len(LARGE))
        for partition in range(partitions - 1):
            self.delete_records(client, -1, partition)
        append_when_there_is_room(kept, 0)
        eventually("segments are removed", lambda: self.bytes_in_blocks() < 3.5 * len(LARGE))

    def test_idle_producers_make_room_for_new_ones(self) -> None:
        self.start()
        client = self.tenant_with_topic("max.state.bytes=10240")
        client.must("FindCoordinator", 3, key="open", key_type=1)
        granted = client.must("InitProducerId", 4, transactional_id="open", transaction_timeout_ms=LONG_MS)
        in_transaction = produce("orders", producer=(granted.producer_id, granted.producer_epoch, 0), transactional_id="open")
        client.must("Produce", 12, **in_transaction)

        def write(number: int, sequence: int = 0, timeout_ms: int = 60_000) -> Any:
            return append(client, record_batch([b"job"], NOW_MS, (1000 + number, 0, sequence)), timeout_ms=timeout_ms)

        def known() -> set[int]:
            described = client.must("DescribeProducers", topics=[{"name": "orders", "partition_indexes": [0]}])
            return {one.producer_id for one in described.topics[0].partitions[0].active_producers}

        rejected = next(one for number in range(1000) if (one := write(number, timeout_ms=0)).error_code == "POLICY_VIOLATION")
        self.assertIn("max.state.bytes", rejected.error_message)
        self.assertEqual(append(client, record_batch([b"not idempotent"], NOW_MS)).error_code, "NONE")
        began = {}
        for number in range(1000, 1008):
            began[1000 + number] = time.monotonic()
            self.assertEqual(write(number).error_code, "NONE")
        kept = known()
        self.assertNotIn(1000, kept)
        # A new producer may itself become idle while the next one waits for room.
        recent = {producer for producer, at in began.items() if time.monotonic() - at < IDLE_SECONDS}
        self.assertLessEqual({granted.producer_id, *recent}, kept)
        self.assertEqual(write(0, sequence=1).error_code, "NONE", "a removed producer continues")
        self.assertEqual(client.must("Produce", 12, **in_transaction).responses[0].partition_responses[0].base_offset, 0)

        self.host.broker.kill()
        self.host.broker.start()
        client = self.client("ONE")
        eventually("the producers that the recovery has found are removed again", lambda: 0 < self.usage("state.bytes") < 9300)
        self.assertEqual(write(1, sequence=1).error_code, "NONE")
        self.assertIn(granted.producer_id, known())
        client.must("DeleteTopics", 5, topic_names=["orders"])
        eventually("only the transaction counts", lambda: self.usage("state.bytes") < 1500)


if __name__ == "__main__":
    unittest.main()

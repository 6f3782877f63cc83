#!/usr/bin/env python3
"""What the logs of a tenant make a broker hold is counted and limited: files, stored bytes and producers."""

import gzip
import struct
import unittest
from typing import Any

from harness.crc32c import crc32c
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client
from harness.tenants.belongings import NOW_MS, topic
from harness.tenants.with_broker import WithBroker

NO_REPORTS = {"muir.tenants.usage.interval.ms": "3600000"}
BLOCK_BYTES = 4096


def append(client: Client, batch: bytes) -> Any:
    data = [{"name": "orders", "partition_data": [{"records": batch}]}]
    return client.call("Produce", 12, acks=-1, timeout_ms=60_000, topic_data=data).responses[0].partition_responses[0]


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
        sizes = (file.stat().st_size for file in self.host.broker.data.glob("acme__*/*"))
        return sum(-(-size // BLOCK_BYTES) * BLOCK_BYTES for size in sizes)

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

    def test_only_new_producers_are_rejected_at_the_limit_of_state(self) -> None:
        self.start(**NO_REPORTS)
        client = self.tenant_with_topic("max.state.bytes=5120")
        results = [append(client, record_batch([b"first"], NOW_MS, (number, 0, 0))) for number in range(25)]
        self.assertEqual([one.error_code for one in results], ["NONE"] * 20 + ["POLICY_VIOLATION"] * 5)
        self.assertIn("max.state.bytes", results[-1].error_message)
        self.assertEqual(append(client, record_batch([b"second"], NOW_MS, (0, 0, 1))).error_code, "NONE")
        self.assertEqual(append(client, record_batch([b"not idempotent"], NOW_MS)).error_code, "NONE")
        self.restart_with_reports()
        self.assertEqual(self.usage("state.bytes"), 5120)
        self.client("ONE").must("DeleteTopics", 5, topic_names=["orders"])
        eventually("the producers no longer count", lambda: self.usage("state.bytes") == 0)


if __name__ == "__main__":
    unittest.main()

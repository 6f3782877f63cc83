#!/usr/bin/env python3
# test compat/slow-creation tier=deep seconds=300
"""A client can use a new partition at once, also if the disk is slow.  A disk that hangs does not stop the response."""

import pathlib
import shutil
import sys
import tempfile
import unittest

from harness.broker_process import Broker
from harness.injection import Injection
from harness.kafka_messages import create_topic, produce
from harness.private_machine import SKIPPED
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import call_once

TOPIC = "orders"
TOPICS = [{"name": TOPIC, "num_partitions": 1, "replication_factor": 1}]


class SlowCreation(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="slow-creation-")))
        self.broker = self.enterContext(Broker(self.folder, "muir", {"muir.shards": 2}))
        self.connection = self.enterContext(RawConnection(self.broker.address, timeout=60))

    def slow_creation(self, partition: int, delay: str) -> Injection:
        return Injection(self.broker.process.pid, [f"/^mkdir:delay_enter={delay}:when=1"],
                         [self.broker.data / f"{TOPIC}-{partition}"], self.folder / "strace.txt")

    def error_of_produce(self, partition: int) -> int:
        return produce(self.connection, TOPIC, partition, record_batch([b"record"], 0)).error

    def test_a_new_topic_accepts_records(self) -> None:
        with self.slow_creation(0, "700ms") as injection:
            self.assertEqual((create_topic(self.connection, TOPIC), self.error_of_produce(0)), (0, 0))
        self.assertIn("DELAYED", injection.report.read_text())

    def test_a_topic_that_another_client_creates_accepts_records(self) -> None:
        other = self.enterContext(RawConnection(self.broker.address, timeout=60))
        with self.slow_creation(0, "1500ms"):
            call_once(other, "CreateTopics", 7, topics=TOPICS, timeout_ms=0)
            response = call_once(self.connection, "CreateTopics", 7, topics=TOPICS, timeout_ms=30_000)
            self.assertEqual((response.topics[0].error_code, self.error_of_produce(0)), ("TOPIC_ALREADY_EXISTS", 0))

    def test_a_new_partition_accepts_records(self) -> None:
        self.assertEqual(create_topic(self.connection, TOPIC), 0)
        with self.slow_creation(1, "700ms") as injection:
            call_once(self.connection, "CreatePartitions", 3, topics=[{"name": TOPIC, "count": 2, "assignments": None}], timeout_ms=30_000)
            self.assertEqual(self.error_of_produce(1), 0)
        self.assertIn("DELAYED", injection.report.read_text())

    def test_the_wait_ends_whatever_the_time_out(self) -> None:
        with self.slow_creation(0, "600s"):
            response = call_once(self.connection, "CreateTopics", 7, topics=TOPICS, timeout_ms=2**31 - 1)
            self.assertEqual(response.topics[0].error_code, "NONE")
            self.assertFalse((self.broker.data / f"{TOPIC}-0").exists())


if __name__ == "__main__":
    if shutil.which("strace") is None:
        print("skipped: no strace")
        sys.exit(SKIPPED)
    unittest.main()

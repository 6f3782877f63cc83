#!/usr/bin/env python3
# test compat/pipelined-appends tier=deep seconds=120
"""Produce requests that arrive together: one write serves them, their order stays, and a full disk fails exactly those
whose records are missing."""

import collections
import pathlib
import shutil
import struct
import sys
import tempfile
import time
import unittest

from harness.broker_process import Broker
from harness.injection import Injection
from harness.kafka_messages import PRODUCE_VERSION, create_topic, produce, produce_request, produced
from harness.loaded_broker import NOT_READY
from harness.polling import last_result
from harness.private_machine import SKIPPED
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import read_partition
from harness.schema_client import request_frame

KAFKA_STORAGE_ERROR = 56
TOPIC, PARTITIONS = "pipelined", 2


def batch_of(value: int) -> bytes:
    return record_batch([b"%d" % value], int(time.time() * 1000))


class PipelinedAppends(unittest.TestCase):

    def start(self, shards: int) -> None:
        """Starts a broker whose partitions each have the record 0."""
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pipelined-")))
        self.broker = self.enterContext(Broker(self.folder, "muir", {"muir.shards": shards}))
        self.connection = self.enterContext(RawConnection(self.broker.address, timeout=60))
        self.create(TOPIC, PARTITIONS)

    def create(self, topic: str, partitions: int) -> None:
        self.assertEqual(create_topic(self.connection, topic, partitions), 0)
        for partition in range(partitions):
            error = last_result(lambda one=partition: produce(self.connection, topic, one, batch_of(0)).error,
                                lambda code: code not in NOT_READY)
            self.assertEqual(error, 0)

    def send_together(self, requests: list[bytes]) -> None:
        self.connection.send_raw(b"".join(struct.pack(">i", len(request)) + request for request in requests))

    def values(self, partition: int) -> list[int]:
        records, error = read_partition(self.connection, TOPIC, partition)
        self.assertEqual(error, 0)
        return [int(value) for _, value in records]

    def produce_six(self, writes: str) -> tuple[list[tuple[int, int]], int]:
        """Returns the error and offset of each request, and the number of writes.  `writes`: those that fail."""
        files = sorted(self.broker.data.glob(f"{TOPIC}-0/*.log"))
        calls = [f"pwritev:error=ENOSPC:when={writes}"]
        with Injection(self.broker.process.pid, calls, files, self.folder / "strace.txt") as injection:
            self.send_together([produce_request(TOPIC, 0, batch_of(value)) for value in range(1, 7)])
            responses = [produced(self.connection.receive()) for _ in range(6)]
        return [(one.error, one.base_offset) for one in responses], injection.report.read_text().count("pwritev(")

    def test_one_write_serves_all(self) -> None:
        self.start(shards=1)
        self.assertEqual(self.produce_six("1000"), ([(0, offset) for offset in range(1, 7)], 1))

    def test_a_full_disk_fails_the_requests_whose_records_are_missing(self) -> None:
        self.start(shards=1)
        results, _ = self.produce_six("1..4+3")  # The common write, and that of the third request alone.
        self.assertEqual(results, [(0, 1), (0, 2)] + [(KAFKA_STORAGE_ERROR, -1)] * 4)
        self.assertEqual(produce(self.connection, TOPIC, 0, batch_of(3)).base_offset, 3)
        self.assertEqual(self.values(0), [0, 1, 2, 3])

    def test_the_order_stays_with_any_acks_on_any_shard(self) -> None:
        self.start(shards=2)
        acks = {value: (-1, -1, 1, 1, 0)[value % 5] for value in range(1, 201)}
        self.send_together([produce_request(TOPIC, partition, batch_of(value), acks[value])
                            for value in acks for partition in range(PARTITIONS)])
        expected = [value for value in acks for _ in range(PARTITIONS) if acks[value] != 0]
        self.assertEqual([produced(self.connection.receive()).base_offset for _ in expected], expected)
        for partition in range(PARTITIONS):
            self.assertEqual(self.values(partition), [0, *acks])

    def test_a_request_with_many_partitions_is_written_in_several_turns(self) -> None:
        self.start(shards=1)
        count = 64
        self.create("wide", count)
        batch = batch_of(1)
        topics = [{"name": "wide", "partition_data": [{"index": index, "records": batch} for index in range(count)]}]
        request = request_frame("Produce", PRODUCE_VERSION, acks=1, timeout_ms=30000, topic_data=topics)
        calls = ["pwritev:error=ENOSPC:when=1000", "epoll_wait,epoll_pwait:delay_enter=1"]
        with Injection(self.broker.process.pid, calls, [], self.folder / "strace.txt") as injection:
            self.assertIsNotNone(self.connection.call(request))
        lines = [line.split(maxsplit=1) for line in injection.report.read_text().splitlines()]
        shard = collections.Counter(thread for thread, call in lines if call.startswith("pwritev(")).most_common(1)[0][0]
        turns = "".join(call for thread, call in lines if thread == shard).split("epoll_")
        writes = [turn.count("pwritev(") for turn in turns]
        self.assertGreaterEqual(sum(writes), count)
        self.assertLessEqual(max(writes), 32)  # One piece before the turn's hooks, and one after them.


if __name__ == "__main__":
    if shutil.which("strace") is None:
        print("skipped: no strace")
        sys.exit(SKIPPED)
    unittest.main()

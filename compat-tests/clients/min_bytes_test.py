#!/usr/bin/env python3
# test compat/min-bytes tier=deep seconds=180: {broker} run --set group.initial.rebalance.delay.ms=0 -- {}
"""How long a Fetch waits for fetch.min.bytes: not at all where Apache Kafka finds enough bytes, in the response or not."""

import os
import time
import typing
import unittest
import uuid

from harness import kafka_messages as kafka
from harness.polling import last_result
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import batches_of
from harness.schema_client import call_once

BOOTSTRAP = os.environ["MUIR_BOOTSTRAP"]
FETCH_VERSION = 11
SEGMENT_BYTES = 1 << 20
VALUE_BYTES = 100_000
BATCH_BYTES = len(record_batch([bytes(VALUE_BYTES)], 0))
BATCHES = 25  # Ten a segment: the newest one has five.
LONG_WAIT_S = 3600  # Beyond the time-out of the connection, so a fetch that waits fails the test.
SHORT_WAIT_S = 1


class Wanted(typing.NamedTuple):
    partition: int
    offset: int
    bytes_max: int


def fetch(connection: RawConnection, topic: str, wanted: list[Wanted], bytes_min: int, bytes_max: int,
          wait_s: float) -> tuple[dict[int, list[int]], float]:
    """The offsets of the whole batches by partition, and how many seconds the response took."""
    partitions = [{"partition": each.partition, "fetch_offset": each.offset, "partition_max_bytes": each.bytes_max} for each in wanted]
    begin = time.monotonic()
    response = call_once(connection, "Fetch", FETCH_VERSION, max_wait_ms=int(wait_s * 1000), min_bytes=bytes_min, max_bytes=bytes_max,
                         topics=[{"topic": topic, "partitions": partitions}])
    took_s = time.monotonic() - begin
    found = {}
    for one in response.responses[0].partitions:
        assert one.error_code == "NONE", one.error_code
        assert not one.aborted_transactions
        found[one.partition_index] = [base for base, _, _ in batches_of(one.records or b"")]
    return found, took_s


class MinBytes(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        """Partition 0 has batches of one size in three segments, partition 1 one batch, partition 2 nothing."""
        cls.topic = f"backlog-{uuid.uuid4().hex[:8]}"
        with RawConnection(BOOTSTRAP, timeout=60) as connection:
            assert kafka.create_topic(connection, cls.topic, 3, {"segment.bytes": str(SEGMENT_BYTES)}) == 0
            for partition, count in ((0, BATCHES), (1, 1)):
                for offset in range(count):
                    cls.append(connection, partition, offset)

    @classmethod
    def append(cls, connection: RawConnection, partition: int, offset: int) -> None:
        batch = record_batch([bytes(VALUE_BYTES)], int(time.time() * 1000))
        # The broker may not lead the new partition yet.
        produced = last_result(lambda: kafka.produce(connection, cls.topic, partition, batch), lambda one: one.error != 6)
        assert (produced.error, produced.base_offset) == (0, offset), produced

    def fetch(self, wanted: list[Wanted], bytes_min: int, bytes_max: int, wait_s: float) -> tuple[dict[int, list[int]], float]:
        with RawConnection(BOOTSTRAP, timeout=60) as connection:
            return fetch(connection, self.topic, wanted, bytes_min, bytes_max, wait_s)

    def test_responds_at_once_where_enough_bytes_are_there(self) -> None:
        part, whole = 3 * BATCH_BYTES + 7, 50 << 20
        cases = {
            "a batch that does not fit": ([Wanted(0, 20, part)], part, whole),
            "one that does not fit into the whole response": ([Wanted(0, 20, whole)], part, part),
            "a limit below one batch": ([Wanted(0, 20, 10)], 10, whole),
            "less than one batch left in a segment that is not the newest": ([Wanted(0, 9, whole)], whole, whole),
            "a segment that is not the newest, and a limit": ([Wanted(0, 3, part)], whole, whole),
            "an older segment in the last of three partitions": (
                [Wanted(2, 0, part), Wanted(1, 1, part), Wanted(0, 0, part)], whole, whole),
            "two partitions that have enough together": ([Wanted(1, 0, part), Wanted(0, 20, part)], BATCH_BYTES + part, whole),
            "a second partition that is left out": ([Wanted(1, 0, part), Wanted(0, 20, part)], BATCH_BYTES + 9, BATCH_BYTES + 9),
            "more wanted than the response may have": ([Wanted(0, 20, whole)], whole, part),
        }
        for what, (wanted, bytes_min, bytes_max) in cases.items():
            with self.subTest(what):
                found, _ = self.fetch(wanted, bytes_min, bytes_max, LONG_WAIT_S)
                self.assertTrue(any(found.values()), found)

    def test_waits_where_bytes_are_missing(self) -> None:
        whole = 50 << 20
        cases = {
            "the end of the log": ([Wanted(0, BATCHES, whole)], 1, whole),
            "a newest segment with too few": ([Wanted(0, 20, whole)], 5 * BATCH_BYTES + 1, whole),
            "a limit of the partition below them": ([Wanted(0, 20, 3 * BATCH_BYTES)], 4 * BATCH_BYTES, whole),
            "two partitions that have too few together": ([Wanted(1, 0, whole), Wanted(0, 24, whole)], 2 * BATCH_BYTES + 1, whole),
        }
        for what, (wanted, bytes_min, bytes_max) in cases.items():
            with self.subTest(what):
                _, took_s = self.fetch(wanted, bytes_min, bytes_max, SHORT_WAIT_S)
                self.assertGreaterEqual(took_s, SHORT_WAIT_S * 0.95)

    def test_a_consumer_reads_a_backlog_without_a_pause(self) -> None:
        offset = 0
        while offset < 20:  # What lies before the newest segment.
            found, _ = self.fetch([Wanted(0, offset, 5 * BATCH_BYTES - 1)], 5 * BATCH_BYTES - 1, 50 << 20, LONG_WAIT_S)
            self.assertEqual(found[0][0], offset)
            offset = found[0][-1] + 1


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/timestamps tier=deep seconds=180: {broker} run --set group.initial.rebalance.delay.ms=0 -- {}
"""ListOffsets by time where records have none, one before 1970, or the time of their append; as Apache Kafka does it."""

import gzip
import os
import struct
import time
import typing
import unittest
import uuid

from harness import kafka_messages as kafka
from harness.crc32c import crc32c
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import varint
from harness.schema_client import call_once, try_call

BOOTSTRAP = os.environ["MUIR_BOOTSTRAP"]
LATEST, EARLIEST, GREATEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING = -1, -2, -3, -4, -5, -6
FIRST_VERSION = {LATEST: 1, EARLIEST: 1, GREATEST: 7, EARLIEST_LOCAL: 8, LATEST_TIERED: 9, EARLIEST_PENDING: 11}
VERSIONS = range(1, 12)
UNSUPPORTED_VERSION = 35
GZIP = 1
APPEND_TIME = {"message.timestamp.type": "LogAppendTime"}
BASE = int(time.time() * 1000) - 1_000_000


class Found(typing.NamedTuple):
    error: int
    timestamp: int
    offset: int


NONE = Found(0, -1, -1)


def batch(times: typing.Sequence[int], codec: int = 0, value: bytes = b"v") -> bytes:
    """Records of these times; the header says the greatest."""
    records = b""
    for delta, moment in enumerate(times):
        body = b"\x00" + varint(moment - times[0]) + varint(delta) + varint(-1) + varint(len(value)) + value + varint(0)
        records += varint(len(body)) + body
    records = gzip.compress(records) if codec == GZIP else records
    rest = struct.pack(">hiqqqhii", codec, len(times) - 1, times[0], max(times), -1, -1, -1, len(times)) + records
    body = struct.pack(">ibI", -1, 2, crc32c(rest)) + rest
    return struct.pack(">qi", 0, len(body)) + body


class Timestamps(unittest.TestCase):
    def setUp(self) -> None:
        self.connection = RawConnection(BOOTSTRAP, timeout=60)
        self.addCleanup(self.connection.socket.close)

    def topic(self, batches: typing.Sequence[bytes], configs: dict[str, str] | None = None) -> str:
        name = f"times-{uuid.uuid4().hex[:8]}"
        self.assertEqual(kafka.create_topic(self.connection, name, 1, configs), 0)
        eventually("the partition has a leader", lambda: not self.find(name, LATEST).error)
        for each in batches:
            self.assertEqual(kafka.produce(self.connection, name, 0, each).error, 0)
        return name

    def find(self, topic: str, timestamp: int, version: int = 11) -> Found:
        topics = [{"name": topic, "partitions": [{"partition_index": 0, "timestamp": timestamp}]}]
        found = call_once(self.connection, "ListOffsets", version, replica_id=-1, topics=topics, timeout_ms=30000).topics[0].partitions[0]
        return Found(found.error_number, found.timestamp, found.offset)

    def test_the_greatest_time_where_records_have_none(self) -> None:
        cases: dict[str, tuple[list[list[int]], Found]] = {
            "an empty topic": ([], NONE),
            "no time": ([[-1]], Found(0, -1, 0)),
            "no time, twice": ([[-1], [-1, -1]], Found(0, -1, 0)),
            "before 1970": ([[-5, -5]], NONE),
            "before 1970, then none": ([[-5], [-1]], NONE),
            "none, then before 1970": ([[-1], [-5]], Found(0, -1, 0)),
            "both in one batch": ([[-5, -1]], Found(0, -1, 1)),
            "before 1970, then after": ([[-5], [3]], Found(0, 3, 1)),
            "1970": ([[0]], Found(0, 0, 0)),
            "the greatest twice": ([[BASE, BASE + 5, BASE + 5, BASE + 1], [BASE + 5]], Found(0, BASE + 5, 1)),
            "the greatest first": ([[BASE + 9], [BASE + 5, BASE + 7], [BASE]], Found(0, BASE + 9, 0)),
        }
        for what, (batches, found) in cases.items():
            for codec in (0, GZIP):
                with self.subTest(what, codec=codec):
                    topic = self.topic([batch(times, codec) for times in batches])
                    self.assertEqual(self.find(topic, GREATEST), found)

    def test_the_first_record_from_a_time_on(self) -> None:
        for codec in (0, GZIP):
            with self.subTest(codec=codec):
                topic = self.topic([batch(times, codec) for times in ([-5, -1], [-1, BASE], [BASE + 4, BASE + 2], [BASE + 3])])
                for timestamp, offset in ((0, 3), (BASE, 3), (BASE + 1, 4), (BASE + 3, 4), (BASE + 4, 4), (BASE + 5, -1), (2**63 - 1, -1)):
                    self.assertEqual(self.find(topic, timestamp).offset, offset, timestamp - BASE)
                self.assertEqual(self.find(self.topic([batch([-5, -1], codec)]), 0), NONE)

    def test_the_time_of_the_append(self) -> None:
        for codec in (0, GZIP):
            with self.subTest(codec=codec):
                topic = self.topic([batch([-1, -5], codec)], APPEND_TIME)
                time.sleep(0.01)
                self.assertEqual(kafka.produce(self.connection, topic, 0, batch([BASE, BASE + 5], codec)).base_offset, 2)
                first, second = self.find(topic, 0), self.find(topic, GREATEST)
                self.assertEqual((first.offset, second.offset), (0, 2))
                self.assertLess(first.timestamp, second.timestamp)
                self.assertEqual(self.find(topic, first.timestamp + 1), second)
                self.assertEqual(self.find(topic, second.timestamp + 1), NONE)

    def test_each_special_time_has_its_first_version(self) -> None:
        topic = self.topic([batch([BASE, BASE + 5]), batch([BASE + 1])])
        found = {LATEST: Found(0, -1, 3), EARLIEST: Found(0, -1, 0), GREATEST: Found(0, BASE + 5, 1), EARLIEST_LOCAL: Found(0, -1, 0),
                 LATEST_TIERED: NONE, EARLIEST_PENDING: NONE}
        refused = Found(UNSUPPORTED_VERSION, -1, -1)
        for version in VERSIONS:
            for timestamp in (*found, -7, -(2**63)):
                with self.subTest(version=version, timestamp=timestamp):
                    is_known = version >= FIRST_VERSION.get(timestamp, 1 << 15)
                    self.assertEqual(self.find(topic, timestamp, version), found[timestamp] if is_known else refused)

    def test_deleted_records_hide_the_next_segment_while_theirs_is_there(self) -> None:
        half = os.urandom(400_000)
        topic = self.topic([batch([BASE + at], value=half) for at in (0, 10, 20, 30, 40)], {"segment.bytes": str(1 << 20)})
        for start, offsets in ((0, (0, 1, 2, 4)), (1, (1, 1, 2, 4)), (2, (-1, -1, 2, 4)), (3, (-1, -1, 3, 4))):
            with self.subTest(start):
                topics = [{"name": topic, "partitions": [{"partition_index": 0, "offset": start}]}]
                self.assertIsNotNone(try_call(self.connection, "DeleteRecords", 1, topics=topics, timeout_ms=30000))
                self.assertEqual(self.find(topic, EARLIEST).offset, start)
                self.assertEqual(tuple(self.find(topic, BASE + at).offset for at in (0, 10, 11, 31)), offsets)


if __name__ == "__main__":
    unittest.main()

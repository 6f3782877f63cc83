#!/usr/bin/env python3
# test compat/invalid-text tier=deep seconds=180: {broker} run --set group.initial.rebalance.delay.ms=0 -- {}
"""Strings of requests that are not UTF-8: everywhere the client is told, and its names are found under, what Java makes of them."""

import os
import struct
import typing
import unittest
import uuid

from harness import kafka_messages as kafka
from harness.cursor import Cursor
from harness.polling import last_result
from harness.raw_connection import RawConnection
from harness.request_fields import NO_ID, NO_TAGS, array, ask, compact_array, compact_text, text

BOOTSTRAP = os.environ["MUIR_BOOTSTRAP"]
OFFSET_COMMIT, OFFSET_FETCH, FIND_COORDINATOR, JOIN_GROUP, DESCRIBE_GROUPS, LIST_GROUPS, DELETE_GROUPS = 8, 9, 10, 11, 15, 16, 42
DESCRIBE_QUOTAS, ALTER_QUOTAS = 48, 49
INVALID_TOPIC, MEMBER_ID_REQUIRED = 17, 79
PRODUCER_RATE = "producer_byte_rate"

# By `new String(bytes, UTF_8)` of Java 17; \ufffd is the replacement character.
TEXTS = {
    b"B\xfcro": "B\ufffdro",
    b"caf\xc3": "caf\ufffd",
    b"\x80\x80": "\ufffd\ufffd",
    b"\xc0\xaf": "\ufffd\ufffd",
    b"\xe2\x82A": "\ufffdA",
    b"\xed\xa0\x80x": "\ufffdx",
    b"\xed\xa0": "\ufffd",
    b"\xf0\x9f\x98": "\ufffd",
    b"\xf4\x90\x80\x80": "\ufffd\ufffd\ufffd\ufffd",
    b"\xf0\x80\x80A": "\ufffd\ufffd\ufffdA",
    b"a\0b": "a\0b",
    b" a  ": " a  ",
    "\ufeffé\U0001f600".encode(): "\ufeffé\U0001f600",
}

Result = typing.TypeVar("Result")


def partitions(*fields: bytes) -> bytes:
    return array([struct.pack(">i", 0) + b"".join(fields)])


class InvalidText(unittest.TestCase):
    def setUp(self) -> None:
        self.connection = RawConnection(BOOTSTRAP, timeout=60)
        self.addCleanup(self.connection.socket.close)
        self.tag = uuid.uuid4().hex[:8]
        kafka.create_topic(self.connection, "orders")
        self.until(lambda: self.commit(f"ready-{self.tag}".encode(), b""), 0)

    def until(self, call: typing.Callable[[], Result], wanted: Result) -> None:
        """The topics of the coordinator are new, or its broker is."""
        self.assertEqual(last_result(call, lambda result: result == wanted), wanted)

    def ask(self, api_key: int, version: int, body: bytes, flexible: bool = False) -> Cursor:
        return Cursor(ask(self.connection, api_key, version, body, flexible))

    def commit(self, group: bytes, note: bytes) -> int:
        """The error."""
        self.ask(FIND_COORDINATOR, 1, text(group) + b"\x00")
        commit = partitions(struct.pack(">qi", 3, -1), text(note))
        cursor = self.ask(OFFSET_COMMIT, 6, text(group) + struct.pack(">i", -1) + text("") + array([text("orders") + commit]))
        cursor.take("ii"), cursor.string(), cursor.take("ii")
        return cursor.take("h")

    def committed(self, group: str) -> tuple[int, str]:
        """(offset, metadata)"""
        cursor = self.ask(OFFSET_FETCH, 5, text(group) + array([text("orders") + partitions()]))
        cursor.take("ii"), cursor.string(), cursor.take("ii")
        offset, _ = cursor.take("qi")
        return offset, cursor.string()

    def groups(self) -> set[str]:
        cursor = self.ask(LIST_GROUPS, 1, b"")
        cursor.take("ih")
        return {(cursor.string(), cursor.string())[0] for _ in range(cursor.take("i"))}

    def test_the_name_of_a_topic_comes_back_as_java_reads_it(self) -> None:
        for sent, read in TEXTS.items():
            with self.subTest(sent):
                cursor = self.ask(kafka.METADATA, 4, array([text(sent)]) + b"\x00")
                cursor.take("i")
                for _ in range(cursor.take("i")):
                    cursor.take("i"), cursor.string(), cursor.take("i"), cursor.string()
                cursor.string(), cursor.take("ii")
                self.assertEqual((cursor.take("h"), cursor.string()), (INVALID_TOPIC, read))

                cursor = self.ask(kafka.METADATA, 12, compact_array([NO_ID + compact_text(sent) + NO_TAGS]) + b"\x00\x00" + NO_TAGS, True)
                cursor.take("i")
                for _ in range(cursor.uvarint() - 1):
                    cursor.take("i"), cursor.compact_string(), cursor.take("i"), cursor.compact_string(), cursor.tags()
                cursor.compact_string(), cursor.take("i"), cursor.uvarint()
                self.assertEqual((cursor.take("h"), cursor.compact_string()), (INVALID_TOPIC, read))

    def test_a_group_keeps_its_offsets_under_the_name_that_java_reads(self) -> None:
        for sent, read in TEXTS.items():
            with self.subTest(sent):
                group = f"{self.tag}-{read}"
                self.assertEqual(self.commit(self.tag.encode() + b"-" + sent, sent), 0)
                self.assertEqual(self.committed(group), (3, read))
                self.assertIn(group, self.groups())
                cursor = self.ask(DELETE_GROUPS, 1, array([text(group)]))
                cursor.take("ii")
                self.assertEqual((cursor.string(), cursor.take("h")), (group, 0))

    def test_a_member_is_named_after_its_client(self) -> None:
        for sent, read in TEXTS.items():
            with self.subTest(sent):
                group = f"{self.tag}-of-{read}"
                body = text(group) + struct.pack(">ii", 6000, 6000) + text("") + text("consumer") + array([text(sent) + array([])])
                header = struct.pack(">hhi", JOIN_GROUP, 4, 7) + text(sent)
                cursor = Cursor(self.connection.call(header + body))
                cursor.take("ii")
                self.assertEqual(cursor.take("h"), MEMBER_ID_REQUIRED)
                cursor.take("i"), cursor.string(), cursor.string()
                self.assertEqual(cursor.string()[:-37], read)

                header = struct.pack(">hhi", JOIN_GROUP, 3, 8) + text(sent)
                self.assertIsNotNone(self.connection.call(header + body))
                cursor = self.ask(DESCRIBE_GROUPS, 2, array([text(group)]))
                cursor.take("iih"), cursor.string(), cursor.string(), cursor.string()
                self.assertEqual(cursor.string(), "")  # No protocol before the leader has assigned.
                self.assertEqual(cursor.take("i"), 1)
                self.assertEqual((cursor.string()[:-37], cursor.string()), (read, read))

    def test_a_quota_belongs_to_the_client_that_java_reads(self) -> None:
        for sent, read in TEXTS.items():
            with self.subTest(sent):
                entity = array([text("client-id") + text(self.tag.encode() + sent)])
                change = array([text(PRODUCER_RATE) + struct.pack(">d?", 1e9, False)])
                self.assertEqual(self.ask(ALTER_QUOTAS, 0, array([entity + change]) + b"\x00").take("iih")[2], 0)
                wanted = array([text("client-id") + b"\x00" + text(self.tag + read)])

                def quotas(wanted: bytes = wanted) -> tuple[int, str]:
                    cursor = self.ask(DESCRIBE_QUOTAS, 0, wanted + b"\x00")
                    cursor.take("ih"), cursor.string()
                    if cursor.take("i") != 1:
                        return 0, ""
                    return cursor.take("i"), (cursor.string(), cursor.string())[1]

                self.until(quotas, (1, self.tag + read))


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Requests and fetch sessions that name a topic by the id that it had before it was deleted and created again."""

import os
import struct
import threading
import time
import typing
import unittest
import uuid

from harness import kafka_messages as kafka
from harness.polling import eventually, last_result
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import batches_of
from harness.request_fields import NO_ID, NO_TAGS, ask, compact_array, compact_text, uvarint

BOOTSTRAP = os.environ["MUIR_BOOTSTRAP"]
OFFSET_COMMIT, OFFSET_FETCH, DELETE_TOPICS = 8, 9, 20
UNKNOWN_TOPIC, UNKNOWN_TOPIC_ID, INCONSISTENT_TOPIC_ID = 3, 100, 103
WAIT_S = 20
ENDLESS_WAIT_S = 3600  # Beyond the time-out of the connection.
FIRST_BY_ID = 13


class Wanted(typing.NamedTuple):
    topic: bytes | str  # The id, or the name before version 13.
    partition: int
    offset: int


class Fetched(typing.NamedTuple):
    error: int
    batches: int


class Session:
    """A fetch session of one version."""

    def __init__(self, version: int) -> None:
        self.connection = RawConnection(BOOTSTRAP, timeout=60)
        self.version, self.id, self.epoch = version, 0, 0

    def close(self) -> None:
        self.connection.socket.close()

    def topic(self, topic: bytes | str) -> bytes:
        return topic if isinstance(topic, bytes) else compact_text(topic)

    def fetch(self, wanted: typing.Sequence[Wanted] = (), forgotten: typing.Sequence[Wanted] = (),
              wait_s: int = WAIT_S) -> dict[tuple[bytes | str, int], Fetched]:
        """What the response has, by topic and partition."""
        topics = compact_array(
            self.topic(each.topic) + compact_array(
                [struct.pack(">iiqiqi", each.partition, -1, each.offset, -1, -1, 1 << 20) + NO_TAGS]) + NO_TAGS
            for each in wanted)
        gone = compact_array(self.topic(each.topic) + compact_array([struct.pack(">i", each.partition)]) + NO_TAGS for each in forgotten)
        replica = b"" if self.version >= 15 else struct.pack(">i", -1)
        head = replica + struct.pack(">iiibii", wait_s * 1000, 1, 1 << 20, 0, self.id, self.epoch)
        cursor = kafka.Cursor(ask(self.connection, kafka.FETCH, self.version, head + topics + gone + compact_text("") + NO_TAGS, True))
        error, self.id = cursor.take("ihi")[1:]
        assert error == 0, error
        self.epoch += 1
        found = {}
        for _ in range(cursor.uvarint() - 1):
            topic = cursor.take("16s") if self.version >= FIRST_BY_ID else cursor.compact_string()
            for _ in range(cursor.uvarint() - 1):
                partition, error, *_ = cursor.take("ihqqq")
                assert cursor.uvarint() <= 1  # Aborted transactions.
                cursor.take("i")
                size = cursor.uvarint() - 1
                found[topic, partition] = Fetched(error, len(list(batches_of(cursor.data[cursor.at:cursor.at + size]))))
                cursor.at += size
                cursor.tags()
            cursor.tags()
        return found


class TopicIds(unittest.TestCase):
    def setUp(self) -> None:
        self.connection = RawConnection(BOOTSTRAP, timeout=60)
        self.addCleanup(self.connection.socket.close)
        self.name, self.other = f"again-{uuid.uuid4().hex[:8]}", f"stays-{uuid.uuid4().hex[:8]}"
        self.old, self.stays = self.create(self.name, 2), self.create(self.other)

    def ask(self, api_key: int, version: int, body: bytes) -> kafka.Cursor:
        return kafka.Cursor(ask(self.connection, api_key, version, body, True))

    def create(self, topic: str, partitions: int = 1) -> bytes:
        """The id of the topic, which has one record in its partition 0."""
        self.assertEqual(kafka.create_topic(self.connection, topic, partitions), 0)
        self.append(topic)
        return self.metadata(NO_ID, topic)[1]

    def append(self, topic: str) -> None:
        batch = record_batch([b"x"], int(time.time() * 1000))
        error = last_result(lambda: kafka.produce(self.connection, topic, 0, batch).error, lambda code: code not in (UNKNOWN_TOPIC, 6))
        self.assertEqual(error, 0)

    def delete(self, topic_id: bytes) -> int:
        body = compact_array([compact_text(None) + topic_id + NO_TAGS]) + struct.pack(">i", 30000) + NO_TAGS
        cursor = self.ask(DELETE_TOPICS, 6, body)
        cursor.take("i"), cursor.uvarint(), cursor.compact_string(), cursor.take("16s")
        return cursor.take("h")

    def delete_and_forget(self) -> None:
        """Ends when the broker does not know the topic any more."""
        self.assertEqual(self.delete(self.old), 0)
        eventually("the topic id is unknown", lambda: self.metadata(self.old, None)[0] == UNKNOWN_TOPIC_ID)

    def metadata(self, topic_id: bytes, topic: str | None) -> tuple[int, bytes]:
        """(error, id)"""
        cursor = self.ask(kafka.METADATA, 12, compact_array([topic_id + compact_text(topic) + NO_TAGS]) + b"\x00\x00" + NO_TAGS)
        cursor.take("i")
        for _ in range(cursor.uvarint() - 1):
            cursor.take("i"), cursor.compact_string(), cursor.take("i"), cursor.compact_string(), cursor.tags()
        cursor.compact_string(), cursor.take("i"), cursor.uvarint()
        error, _ = cursor.take("h"), cursor.compact_string()
        return error, cursor.take("16s")

    def session(self, version: int, wanted: list[Wanted]) -> Session:
        session = Session(version)
        self.addCleanup(session.close)
        session.fetch(wanted, wait_s=0)
        return session

    def test_a_session_does_not_go_on_with_the_new_topic(self) -> None:
        for version in (13, 16, 18):
            with self.subTest(version):
                session = self.session(version, [Wanted(self.old, 0, 0), Wanted(self.old, 1, 0), Wanted(self.stays, 0, 0)])
                late = self.session(version, [Wanted(self.old, 0, 0)])
                self.delete_and_forget()
                found = session.fetch()
                self.assertEqual({found[self.old, 0], found[self.old, 1]}, {Fetched(UNKNOWN_TOPIC, 0)})

                new = self.create(self.name)
                found = session.fetch()
                self.assertEqual((found[self.old, 0], found[self.old, 1]), (Fetched(INCONSISTENT_TOPIC_ID, 0), Fetched(UNKNOWN_TOPIC, 0)))
                self.assertEqual(late.fetch([Wanted(self.old, 0, 0)]), {(self.old, 0): Fetched(INCONSISTENT_TOPIC_ID, 0)})
                found = session.fetch([Wanted(new, 0, 0), Wanted(self.stays, 0, 1)])
                self.assertEqual((found[self.old, 0], found[new, 0]), (Fetched(INCONSISTENT_TOPIC_ID, 0), Fetched(0, 1)))
                forgotten = [Wanted(self.old, 0, 0), Wanted(self.old, 1, 0)]
                self.assertEqual(session.fetch(forgotten=forgotten), {(new, 0): Fetched(0, 1)})
                self.old = new
                self.delete_and_forget()
                self.old = self.create(self.name, 2)

    def test_a_session_by_names_goes_on_with_the_new_topic(self) -> None:
        session = self.session(12, [Wanted(self.name, 0, 0)])
        self.delete_and_forget()
        self.assertEqual(session.fetch(), {(self.name, 0): Fetched(UNKNOWN_TOPIC, 0)})
        self.create(self.name)
        self.assertEqual(session.fetch(), {(self.name, 0): Fetched(0, 1)})

    def test_a_new_session_does_not_know_the_old_id(self) -> None:
        self.delete_and_forget()
        new = self.create(self.name)
        session = Session(13)
        self.addCleanup(session.close)
        found = session.fetch([Wanted(self.old, 0, 0), Wanted(new, 0, 0)])
        self.assertEqual(found, {(self.old, 0): Fetched(UNKNOWN_TOPIC_ID, 0), (new, 0): Fetched(0, 1)})

    def test_a_fetch_that_waits_ends_with_its_topic(self) -> None:
        for version in (12, 13):
            with self.subTest(version):
                topic = self.name if version < FIRST_BY_ID else self.old
                session = self.session(version, [Wanted(topic, 0, 1)])
                deletion = threading.Timer(0.5, self.delete, [self.old])
                deletion.start()
                self.assertEqual(session.fetch(wait_s=ENDLESS_WAIT_S), {(topic, 0): Fetched(UNKNOWN_TOPIC, 0)})
                deletion.join()
                self.old = self.create(self.name)

    def test_no_request_reaches_the_new_topic_by_the_old_id(self) -> None:
        self.delete_and_forget()
        new = self.create(self.name)
        self.until_coordinated(new, 0)
        for topic_id, error in ((self.old, UNKNOWN_TOPIC_ID), (uuid.uuid4().bytes, UNKNOWN_TOPIC_ID), (new, 0)):
            with self.subTest(topic_id):
                self.assertEqual(self.metadata(topic_id, None)[0], error)
                batch = record_batch([b"x"], int(time.time() * 1000))
                data = compact_array([struct.pack(">i", 0) + uvarint(len(batch) + 1) + batch + NO_TAGS])
                body = compact_text(None) + struct.pack(">hi", -1, 10000) + compact_array([topic_id + data + NO_TAGS]) + NO_TAGS
                cursor = self.ask(kafka.PRODUCE, 13, body)
                cursor.uvarint(), cursor.take("16s"), cursor.uvarint()
                self.assertEqual(cursor.take("ih"), (0, error))
                self.until_coordinated(topic_id, error)
                cursor = self.ask(OFFSET_FETCH, 10, compact_array([
                    compact_text(self.name) + compact_text(None) + struct.pack(">i", -1)
                    + compact_array([topic_id + compact_array([struct.pack(">i", 0)]) + NO_TAGS]) + NO_TAGS]) + b"\x00" + NO_TAGS)
                cursor.take("i"), cursor.uvarint(), cursor.compact_string(), cursor.uvarint(), cursor.take("16s"), cursor.uvarint()
                _, offset, _ = cursor.take("iqi")
                self.assertEqual((offset, cursor.compact_string(), cursor.take("h")), (-1 if error else 7, "", error))
        self.assertEqual(self.delete(self.old), UNKNOWN_TOPIC_ID)
        self.assertEqual(self.delete(new), 0)

    def until_coordinated(self, topic_id: bytes, error: int) -> None:
        """Commits offset 7 of partition 0, as soon as there is a coordinator."""
        commit = compact_array([struct.pack(">iqi", 0, 7, -1) + compact_text("") + NO_TAGS])
        body = (compact_text(self.name) + struct.pack(">i", -1) + compact_text("") + compact_text(None)
                + compact_array([topic_id + commit + NO_TAGS]) + NO_TAGS)
        for _ in range(300):
            self.ask(10, 4, b"\x00" + compact_array([compact_text(self.name)]) + NO_TAGS)
            cursor = self.ask(OFFSET_COMMIT, 10, body)
            cursor.take("i"), cursor.uvarint(), cursor.take("16s"), cursor.uvarint()
            if (answer := cursor.take("ih")) == (0, error):
                return
            time.sleep(0.1)
        self.fail(f"still {answer}")


if __name__ == "__main__":
    unittest.main()

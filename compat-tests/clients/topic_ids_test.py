#!/usr/bin/env python3
# test compat/topic-ids tier=deep seconds=180: {broker} run --set group.initial.rebalance.delay.ms=0 -- {}
"""Requests and fetch sessions that name a topic by the id that it had before it was deleted and created again."""

import os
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
from harness.request_fields import NO_ID
from harness.schema_client import call_once

BOOTSTRAP = os.environ["MUIR_BOOTSTRAP"]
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

    def fetch(self, wanted: typing.Sequence[Wanted] = (), forgotten: typing.Sequence[Wanted] = (),
              wait_s: int = WAIT_S) -> dict[tuple[bytes | str, int], Fetched]:
        """What the response has, by topic and partition."""
        key = "topic_id" if self.version >= FIRST_BY_ID else "topic"
        topics = [{key: one.topic, "partitions": [{"partition": one.partition, "fetch_offset": one.offset, "partition_max_bytes": 1 << 20}]}
                  for one in wanted]
        response = call_once(self.connection, "Fetch", self.version, max_wait_ms=wait_s * 1000, min_bytes=1, max_bytes=1 << 20,
                             session_id=self.id, session_epoch=self.epoch, topics=topics,
                             forgotten_topics_data=[{key: one.topic, "partitions": [one.partition]} for one in forgotten])
        assert response.error_code == "NONE", response
        self.id, self.epoch = response.session_id, self.epoch + 1
        found = {}
        for topic in response.responses:
            for one in topic.partitions:
                assert not one.aborted_transactions
                found[topic[key], one.partition_index] = Fetched(one.error_number, len(list(batches_of(one.records or b""))))
        return found


class TopicIds(unittest.TestCase):
    def setUp(self) -> None:
        self.connection = RawConnection(BOOTSTRAP, timeout=60)
        self.addCleanup(self.connection.socket.close)
        self.name, self.other = f"again-{uuid.uuid4().hex[:8]}", f"stays-{uuid.uuid4().hex[:8]}"
        self.old, self.stays = self.create(self.name, 2), self.create(self.other)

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
        return call_once(self.connection, "DeleteTopics", 6, topics=[{"topic_id": topic_id}], timeout_ms=30000).responses[0].error_number

    def delete_and_forget(self) -> None:
        """Ends when the broker does not know the topic any more."""
        self.assertEqual(self.delete(self.old), 0)
        eventually("the topic id is unknown", lambda: self.metadata(self.old, None)[0] == UNKNOWN_TOPIC_ID)

    def metadata(self, topic_id: bytes, topic: str | None) -> tuple[int, bytes]:
        """(error, id)"""
        topics = [{"topic_id": topic_id, "name": topic}]
        found = call_once(self.connection, "Metadata", 12, topics=topics, allow_auto_topic_creation=False).topics[0]
        return found.error_number, found.topic_id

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
                data = [{"topic_id": topic_id, "partition_data": [{"index": 0, "records": batch}]}]
                response = call_once(self.connection, "Produce", 13, acks=-1, timeout_ms=10000, topic_data=data)
                produced = response.responses[0].partition_responses[0]
                self.assertEqual((produced.index, produced.error_number), (0, error))
                self.until_coordinated(topic_id, error)
                groups = [{"group_id": self.name, "topics": [{"topic_id": topic_id, "partition_indexes": [0]}]}]
                found = call_once(self.connection, "OffsetFetch", 10, groups=groups).groups[0].topics[0].partitions[0]
                self.assertEqual((found.committed_offset, found.metadata, found.error_number), (-1 if error else 7, "", error))
        self.assertEqual(self.delete(self.old), UNKNOWN_TOPIC_ID)
        self.assertEqual(self.delete(new), 0)

    def until_coordinated(self, topic_id: bytes, error: int) -> None:
        """Commits offset 7 of partition 0, as soon as there is a coordinator."""
        def commit() -> tuple[int, int]:
            call_once(self.connection, "FindCoordinator", 4, coordinator_keys=[self.name])
            topics = [{"topic_id": topic_id, "partitions": [{"partition_index": 0, "committed_offset": 7}]}]
            result = call_once(self.connection, "OffsetCommit", 10, group_id=self.name, topics=topics).topics[0].partitions[0]
            return result.partition_index, result.error_number
        self.assertEqual(last_result(commit, lambda result: result == (0, error)), (0, error))


if __name__ == "__main__":
    unittest.main()

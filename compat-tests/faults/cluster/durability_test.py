#!/usr/bin/env python3
# test compat/cluster/durability tier=deep seconds=600
"""What one node keeps after a crash or without descriptors, as docs/operate/durability.md says."""

import os
import pathlib
import resource
import tempfile
import time
import unittest

from faults.cluster.long_form import long_form
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import delete_topic
from harness.kafka_messages import EARLIEST, LATEST, create_topic, fetch, offset_at, produce, produce_request, produced
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import batches_of
from harness.schema_client import call_once, request_frame

TOPIC = "orders"
MIB = 1 << 20
LARGE_BYTES = 400_000  # Two of them fill a segment.
SMALL_SEGMENTS = {"segment.bytes": str(MIB)}
ONE_NODE = {"default.replication.factor": "1", "log.retention.ms": "-1"}
OFTEN = {"log.initial.task.delay.ms": "0", "log.flush.start.offset.checkpoint.interval.ms": "1",
         "replica.high.watermark.checkpoint.interval.ms": "1"}
RARELY = {"log.initial.task.delay.ms": "600000", "replica.high.watermark.checkpoint.interval.ms": "600000"}
CHECKPOINTS = ("log-start-offset-checkpoint", "recovery-point-offset-checkpoint", "replication-offset-checkpoint")
SMALL, LARGE = record_batch([b"small"], 0), record_batch([bytes(LARGE_BYTES)], 0)


def delete_records(connection: RawConnection, partition: int, offset: int) -> int:
    topics = [{"name": TOPIC, "partitions": [{"partition_index": partition, "offset": offset}]}]
    return call_once(connection, "DeleteRecords", 0, topics=topics, timeout_ms=30000).topics[0].partitions[0].error_number


class Durability(unittest.TestCase):
    def start(self, settings: dict[str, str]) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="durability-")))
        self.node = self.enterContext(Cluster(folder, {**ONE_NODE, **settings}, [None])).nodes[0]
        self.connect()

    def connect(self) -> None:
        self.connection = self.enterContext(RawConnection(self.node.address, 60))

    def restart(self) -> None:
        self.node.start()
        self.connect()

    def create(self, partitions: int = 1, settings: dict[str, str] | None = None, topic: str = TOPIC) -> None:
        self.assertEqual(create_topic(self.connection, topic, partitions, settings), 0)
        eventually("the topic has a leader", lambda: offset_at(self.connection, topic, partitions - 1, LATEST)[0] == 0)

    def append(self, count: int, batch: bytes = SMALL, partition: int = 0) -> None:
        for _ in range(count):
            self.assertEqual(produce(self.connection, TOPIC, partition, batch).error, 0)

    def offsets(self) -> list[int]:
        found: list[int] = []
        offset, end = offset_at(self.connection, TOPIC, 0, EARLIEST)[1], offset_at(self.connection, TOPIC, 0, LATEST)[1]
        while offset < end:
            error, _, data = fetch(self.connection, TOPIC, 0, offset)
            self.assertTrue(error == 0 and data)
            found += [base for base, _, _ in batches_of(data)]
            offset = found[-1] + 1
        return found

    def test_min_insync_replicas_counts_only_up_to_the_number_of_replicas(self) -> None:
        self.start({})
        self.create(settings={"min.insync.replicas": "2"})
        self.assertEqual(produce(self.connection, TOPIC, 0, SMALL, acks=-1).error, 0)

    def offsets_after_second_segment_is_cut_to(self, size: int) -> list[int]:
        self.start(RARELY)
        self.create(settings=SMALL_SEGMENTS)
        self.append(6, LARGE)
        self.node.kill()
        os.truncate(self.node.data / f"{TOPIC}-0" / f"{2:020}.log", size)
        self.restart()
        return self.offsets()

    def test_a_torn_batch_ends_the_log(self) -> None:
        self.assertEqual(self.offsets_after_second_segment_is_cut_to(len(LARGE) + 100), [0, 1, 2])

    def test_a_closed_segment_that_ends_early_between_two_batches_leaves_a_gap(self) -> None:
        self.assertEqual(self.offsets_after_second_segment_is_cut_to(len(LARGE)), [0, 1, 2, 4, 5])

    @long_form
    def test_every_checkpoint_during_the_start_has_all_partitions(self) -> None:
        partitions = 3000  # So many take longer to host than the first checkpoint waits.
        self.start({**RARELY, "muir.shards": "1"})
        self.create(partitions)
        for partition in range(0, partitions, 100):
            self.append(2, partition=partition)
            self.assertEqual(delete_records(self.connection, partition, 1), 0)
        self.node.stop()
        files = [self.node.data / name for name in CHECKPOINTS]
        complete = [file.read_text() for file in files]
        self.assertEqual([text.count(TOPIC) for text in complete], [partitions // 100, partitions, partitions])
        stopped_at = [file.stat().st_mtime_ns for file in files]

        self.node.settings.update(OFTEN)
        self.node.launch()
        deadline = time.monotonic() + 60
        while [file.stat().st_mtime_ns for file in files] == stopped_at:
            self.assertLess(time.monotonic(), deadline, "no checkpoint was written")
        self.node.kill()

        for file, text in zip(files, complete, strict=True):
            self.assertEqual(set(text.splitlines()) - set(file.read_text().splitlines()), set(), file.name)

    def test_a_topic_that_is_created_again_keeps_its_records_in_a_crash(self) -> None:
        self.start(RARELY)
        self.create()
        self.append(10)
        self.assertEqual(delete_records(self.connection, 0, 8), 0)
        self.node.stop()
        self.restart()
        self.assertEqual(delete_topic(self.node.address, TOPIC), 0)
        self.create()
        self.append(3)
        self.node.kill()
        self.restart()
        self.assertEqual(self.offsets(), [0, 1, 2])

    def test_a_checkpoint_that_cannot_be_written_fails_its_directory(self) -> None:
        self.start(OFTEN)  # No checkpoint is written before there is a partition.
        (self.node.data / "replication-offset-checkpoint.tmp").mkdir()
        self.connection.send(request_frame("Metadata", 1, topics=[{"name": TOPIC}]))  # Creates it.
        self.assertEqual(self.node.process.wait(timeout=60), 1)
        self.assertIn("Took log directory offline", self.node.log.read_text())

    def limit_descriptors(self, count: int) -> None:
        pid = self.node.process.pid
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (count, resource.prlimit(pid, resource.RLIMIT_NOFILE)[1]))

    def test_files_come_before_connections(self) -> None:
        self.start({**OFTEN, "log.segment.delete.delay.ms": "0", "log.retention.check.interval.ms": "50",
                    "metadata.log.max.record.bytes.between.snapshots": "1000"})
        self.limit_descriptors(len(os.listdir(f"/proc/{self.node.process.pid}/fd")) + 5)
        for _ in range(20):
            self.enterContext(RawConnection(self.node.address, 60))
        eventually("connections are refused", lambda: "Too many open files" in self.node.log.read_text())

        self.create(50, {**SMALL_SEGMENTS, "flush.messages": "1"})
        for partition in range(50):
            self.append(1, partition=partition)
        self.append(6, LARGE)
        self.assertEqual(delete_records(self.connection, 0, 5), 0)
        eventually("a segment is deleted", lambda: not (self.node.data / f"{TOPIC}-0" / f"{0:020}.log").exists())
        eventually("a snapshot is written", lambda: len(list(self.node.metadata.glob("*/*[1-9]*-*.checkpoint"))) > 0)

        self.assertEqual(self.offsets(), [5, 6])
        self.node.stop()
        self.assertNotIn("ERROR", self.node.log.read_text())

    def test_a_roll_waits_while_there_is_no_descriptor_at_all(self) -> None:
        self.start(OFTEN)
        self.create(settings={**SMALL_SEGMENTS, "flush.messages": "1"})
        self.append(2, LARGE)
        self.limit_descriptors(0)
        self.connection.send(produce_request(TOPIC, 0, LARGE))
        time.sleep(0.5)
        self.assertFalse((self.node.data / f"{TOPIC}-0" / f"{2:020}.log").exists())
        self.limit_descriptors(1000)
        self.assertEqual(produced(self.connection.receive()).error, 0)
        self.node.stop()
        self.assertNotIn("ERROR", self.node.log.read_text())


if __name__ == "__main__":
    unittest.main()

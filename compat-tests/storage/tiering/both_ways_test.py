#!/usr/bin/env python3
# test compat/tiering/both-ways tier=deep seconds=600 cpus=1: {} CompressedAndEncrypted.test_mixed_cluster
"""Muir and Apache Kafka 4.3 with Aiven's plug-in share a store and its metadata.  Each class has one format of the objects."""

import json
import time
import unittest
from collections.abc import Sequence

from harness import tiering
from harness.broker_process import Broker
from harness.polling import eventually
from harness.tiering import EARLIEST, EARLIEST_LOCAL, LATEST, METADATA_TOPIC, Topic, Transaction, objects_in, value_at
from storage.tiering import metadata_records
from harness.tiered_case import TieredCase

KAFKA = "kafka-4.3"


class Plain(TieredCase):
    is_compressed = is_encrypted = False

    def start(self, *kinds: str) -> Sequence[Broker]:
        self.committed: dict[int, bytes] = {}
        self.offsets_by_time: dict[int, int] = {}
        self.producers: set[int] = set()
        settings = {"rsm.config.compression.enabled": str(self.is_compressed).lower(), "rsm.config.key.prefix": "cluster/",
                    "broker.session.timeout.ms": "60000", "remote.fetch.max.wait.ms": "30000",
                    "muir.tiered.orphan.delay.ms": "1000", **tiering.aiven_class_path()}
        if self.is_encrypted:
            settings |= tiering.encryption(self.folder)
        if self.is_compressed:
            settings["rsm.config.custom.metadata.fields.include"] = "REMOTE_SIZE,OBJECT_PREFIX,OBJECT_KEY"
        return self.start_cluster(settings, kinds, ["--release-version", "4.3"])

    def write(self, topic: Topic) -> None:
        """Appends an aborted transaction that spans segments, and other records.  The leader uploads them."""
        start = topic.offset(LATEST)
        aborted = Transaction(topic, f"aborted-{start}").send()
        topic.fill(1.5)
        marker = aborted.send().end(False)
        time.sleep(0.002)
        self.offsets_by_time[int(time.time() * 1000)] = marker + 1
        end = topic.fill_store(2)
        self.committed |= {offset: value_at(offset) for offset in range(start, end) if offset not in (marker, *aborted.offsets)}
        self.producers.add(aborted.producer_id)

    def check(self, topic: Topic) -> None:
        """The leader serves from the store what any leader has written."""
        topic.wait_for(EARLIEST_LOCAL, max(self.offsets_by_time.values()) + 1)
        self.assertEqual(topic.offset(EARLIEST), 0)
        self.assertEqual(topic.read(is_committed=True), self.committed)
        self.assertEqual({timestamp: topic.offset(timestamp) for timestamp in self.offsets_by_time}, self.offsets_by_time)
        self.assertEqual(topic.producers(), self.producers)

    def check_objects(self, topic: Topic) -> None:
        self.assertEqual({one.broker for one in metadata_records.segments_of(topic)}, {1, 2})
        objects = objects_in(self.root, topic.name)
        manifests = [json.loads(path.read_bytes()) for path in objects if path.suffix == ".rsm-manifest"]
        self.assertEqual({(one["compression"], "encryption" in one) for one in manifests}, {(self.is_compressed, self.is_encrypted)})
        self.assertEqual({b"." * 400 in path.read_bytes() for path in objects if path.suffix == ".log"},
                         {not self.is_compressed and not self.is_encrypted})

    def test_mixed_cluster(self) -> None:
        """Each move makes a new replica, which builds its state from the objects of the other side."""
        self.start("muir", KAFKA)
        topic = self.topic().create(replicas=[[2]])
        for replicas in [1], [2], [1, 2], [2, 1]:
            self.write(topic)
            topic.reassign(replicas)
            if replicas == [2]:  # Apache Kafka deletes the producer snapshot that it has just downloaded, also one of its own.
                self.producers.clear()
            self.check(topic)
        self.check_objects(topic)
        middle = sorted(self.offsets_by_time.values())[2]
        topic.delete_records(middle)
        eventually("Apache Kafka deletes the objects of both", lambda: self.uploaded(topic)[0] > middle - 25)
        topic.reassign([1, 2])
        self.assertEqual(topic.offset(EARLIEST), middle)
        topic.delete()
        self.wait_for_no_objects(topic)

    def test_roll_over_and_back(self) -> None:
        nodes = self.start(KAFKA, KAFKA)
        topic = self.topic().create(replicas=[[1, 2]])
        self.write(topic)
        for kind in "muir", KAFKA:
            for node, other in nodes[::-1], nodes:
                node.stop()
                node.kind = kind
                node.start()
                replicas = [node.node_id, other.node_id]
                for partition in range(metadata_records.PARTITIONS):
                    self.topic(METADATA_TOPIC).reassign(replicas, partition)
                topic.reassign(replicas)
                self.check(topic)
                self.write(topic)
            if kind == "muir":  # Apache Kafka then starts with a trimmed topic.
                metadata = self.topic(METADATA_TOPIC)
                [partition] = metadata_records.used_partitions(metadata)
                metadata.wait_for(EARLIEST, metadata_records.outgrow(metadata, partition, 2000) - 1000, partition)
        self.check(topic)
        self.check_objects(topic)
        topic.delete()
        self.wait_for_no_objects(topic)


class Compressed(Plain):
    is_compressed = True


class Encrypted(Plain):
    is_encrypted = True


class CompressedAndEncrypted(Plain):
    is_compressed = is_encrypted = True


if __name__ == "__main__":
    unittest.main()

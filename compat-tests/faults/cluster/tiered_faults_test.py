#!/usr/bin/env python3
"""tiered_faults_test.py LOAD [SECONDS]: the schedule of faults_test.py, with tiered storage and a local retention of two seconds.

A further client reads from the store all the time, and during each fault a tiered topic is deleted.  In the end each
replica serves its whole log, and no object is left after the deletion of the topic.  All findings are reported then.
The variables of faults_test.py apply.  AVAILABILITY=0 does not judge pauses, for a machine that has other work.
"""

import collections
import contextlib
import hashlib
import os
import pathlib
import random
import sys
import threading
import time
import traceback
from collections.abc import Iterator

from faults.cluster import schedule, topic_deletion
from faults.cluster.availability import Harm, Probes, clock_time
from faults.cluster.silent_faults import SceneWithNames
from harness import tiering
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_load import PARTITIONS, TOPIC
from harness.history import check_history
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import Broken, batches_of
from harness.schema_client import call_once
from harness.tiering import EARLIEST_LOCAL, LATEST, LATEST_TIERED, Topic, headers_of, objects_in

RECORDS_PER_SECOND = 100
SETTINGS = {"muir.shards": "2", "muir.tiered.orphan.delay.ms": "5000", "remote.log.manager.task.interval.ms": "300",
            "log.retention.check.interval.ms": "500", "log.initial.task.delay.ms": "500",
            f"{tiering.METADATA_TOPIC_KEYS}num.partitions": "3"}
LOAD_TOPIC = tiering.TIERED_TOPIC | {"local.retention.bytes": "-2", "local.retention.ms": "2000", "internal.segment.bytes": "20000"}
SHOWN_MAX = 10  # For each kind of finding.


class StoreReader(threading.Thread):
    """Fetches from random offsets below the leader's local log."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(daemon=True)
        self.cluster, self.stopping = cluster, threading.Event()
        self.records: set[tuple[int, int, str]] = set()
        self.complaints: list[str] = []

    def run(self) -> None:
        while not self.stopping.wait(0.05):
            node, partition = random.choice(self.cluster.nodes), random.randrange(PARTITIONS)
            try:
                with contextlib.suppress(OSError), RawConnection(node.address, 2) as connection:
                    self.read(connection, partition)
            except Exception as error:
                self.complaints.append(f"remote read: {clock_time(time.time())} node {node.node_id}, partition {partition}: {error!r}")

    def read(self, connection: RawConnection, partition: int) -> None:
        topics = [{"name": TOPIC, "partitions": [{"partition_index": partition, "timestamp": EARLIEST_LOCAL}]}]
        local_start = call_once(connection, "ListOffsets", 8, replica_id=-1, topics=topics).topics[0].partitions[0].offset
        if local_start <= 0:
            return
        offset = random.choice((random.randrange(local_start), local_start - 1))
        request = Topic("", TOPIC).fetch_request({partition: offset}, partition_max_bytes=1000)
        found = call_once(connection, "Fetch", 10, **request).responses[0].partitions[0]  # Only leaders serve this version.
        records = {(partition, at, value.decode()) for *_, batch in batches_of(found.records or b"") for at, value in batch}
        if found.error_code not in {"NONE", "KAFKA_STORAGE_ERROR", *tiering.RETRIABLE} or found.log_start_offset > 0:
            raise Broken(f"{found.error_code} at offset {offset}, with the log start {found.log_start_offset}")
        if records and all(at != offset for _, at, _ in records):
            raise Broken(f"the response lacks offset {offset}")
        self.records |= records


def digest_of(topic: Topic, partition: int) -> str:
    """Reads the whole partition.  The result does not depend on where responses end."""
    digest, offset, end = hashlib.sha256(), 0, topic.offset(LATEST, partition)
    while offset < end:
        records = topic.fetch_records(offset, partition).records  # A segment always fits into the response.
        digest.update(records)
        offset = list(headers_of(records))[-1].last_offset + 1
    return digest.hexdigest()


class TieredSchedule(schedule.Schedule):
    def __init__(self, folder: pathlib.Path, stack: contextlib.ExitStack, seed: int) -> None:
        self.root = folder / "store"
        self.scene = schedule.make_scene(folder, stack, seed, SETTINGS | tiering.file_store(self.root), RECORDS_PER_SECOND, LOAD_TOPIC)
        self.cluster = self.scene.cluster
        self.reader = StoreReader(self.cluster)
        self.findings: list[str] = []
        self.deleted_topics = 0

    @contextlib.contextmanager
    def part(self, title: str) -> Iterator[None]:
        """A failure ends the block and is noted."""
        try:
            yield
        except Exception as failure:
            traceback.print_exc()
            self.findings.append(f"{title}: {clock_time(time.time())} {failure!r}")

    def suffer_one(self, scene: SceneWithNames, fault: schedule.Fault) -> Harm:
        self.deleted_topics += 1
        name, began = f"tiered-{self.deleted_topics}", time.time()
        with self.part("a new topic"), contextlib.closing(Topic(self.cluster.bootstrap, name)) as topic:
            topic.create(replicas=[scene.chance.sample([node.node_id for node in self.cluster.nodes], 3)])
            batch = record_batch([bytes(tiering.SEGMENT_BYTES)], int(began * 1000))
            for count in range(6):  # The last segments may be on their way when the fault begins.
                topic.produce(batch)
                if count == 2:
                    topic.wait_for(LATEST_TIERED, 0)
        with self.part(fault.__name__), topic_deletion.deleting(self.cluster, scene.chance.uniform(0, 1), name):
            return schedule.suffer_one(scene, fault)
        for node in self.cluster.all_nodes:
            if node.process is None or node.process.poll() is not None:
                node.launch()
        scene.wait_until_whole()
        return Harm(fault.__name__, began, time.time(), frozenset(scene.harmed), True)

    def check_history(self) -> None:
        self.scene.load.stop_clients()
        history = self.scene.load.events()
        polled = {(event["partition"], event["offset"], event["value"]) for event in history if event["op"] == "poll"}
        self.findings += check_history.complaints(history)
        self.findings += [f"only in the store: {record}" for record in self.reader.records - polled]
        print(f"{len(self.reader.records)} different records were read from the store during the faults", flush=True)
        assert self.reader.records, "no record was read from the store"

    def compare_replicas(self, topic: Topic, partition: int) -> None:
        end, digests, replicas = topic.offset(LATEST, partition), set(), topic.state(partition).replica_nodes
        for first in range(len(replicas)):
            topic.reassign(replicas[first:] + replicas[:first], partition)
            digests.add(digest_of(topic, partition))
        topic.wait_for(EARLIEST_LOCAL, end, partition)
        assert digests == {digest_of(topic, partition)}, f"the replicas and the store differ in partition {partition}"
        print(f"partition {partition}: all {end} records are in the store, and equal those of each replica", flush=True)

    def delete(self, topic: Topic) -> None:
        before = len(objects_in(self.root))
        topic.delete()
        eventually(lambda: f"no object is left: {objects_in(self.root)[:SHOWN_MAX]}", lambda: not objects_in(self.root), 180, 0.5)
        print(f"{before} objects before the last of {self.deleted_topics + 1} deletions, and none after it", flush=True)

    def run(self, seconds: float) -> list[str]:
        self.reader.start()
        with self.part("the schedule"):
            probes = Probes(self.cluster)
            harms = schedule.suffer(self.scene, probes, seconds, self.suffer_one)
            complaints = schedule.availability_complaints(self.cluster, probes, harms)
            self.findings += [f"availability: {one}" for one in complaints if os.environ.get("AVAILABILITY") != "0"]
        self.reader.stopping.set()
        self.reader.join()
        with self.part("the history"):
            self.check_history()
        topic = Topic(self.cluster.bootstrap, TOPIC)
        for partition in range(PARTITIONS):
            with self.part("the replicas"):
                self.compare_replicas(topic, partition)
        with self.part("the deletion"):
            self.delete(topic)
        with self.part("the shutdown"):
            self.scene.load.stop_nodes()
        by_kind = collections.defaultdict(list)
        for finding in self.findings + self.reader.complaints:
            by_kind[finding.split(":")[0]].append(finding)
        return ["\n  ".join([f"{len(found)} times {kind}", *found[:SHOWN_MAX]]) for kind, found in by_kind.items()]


if __name__ == "__main__":
    sys.exit(schedule.main(TieredSchedule))

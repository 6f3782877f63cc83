"""Writes numbers to a topic in the background, and reads the records of a topic with their keys and headers."""

import itertools
import random
import threading
import time
import typing
from collections.abc import Iterator

from clients.groups.group_history import NONE, History
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import partitions_of
from harness.cursor import Cursor
from harness.kafka_messages import fetch, produce
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import HEADER

BATCH_RECORDS = 4
BATCH_INTERVAL_SECONDS = 0.04
SECONDS_MAX = 10.0


class Record(typing.NamedTuple):
    key: bytes | None
    value: bytes | None
    headers: dict[str, bytes | None]


def leaders_of(cluster: Cluster, topic: str) -> list[str]:
    """Returns the address of each partition's leader.  Raises OSError if one has none."""
    asked = random.choice([node for node in cluster.nodes if node.process])
    partitions = partitions_of(asked.address, topic)
    if not partitions or any(one.leader < 0 for one in partitions):
        raise OSError(f"a partition of {topic} has no leader")
    return [cluster.node(one.leader).address for one in partitions]


class NumberWriter(threading.Thread):
    """Sends each number once, and adds those that the broker confirms to the history."""

    def __init__(self, cluster: Cluster, topic: str, history: History) -> None:
        super().__init__(daemon=True)
        self.cluster, self.topic, self.history = cluster, topic, history
        self.numbers = itertools.count()
        self.stopping = threading.Event()

    def run(self) -> None:
        while not self.stopping.is_set():
            try:
                for partition, leader in enumerate(leaders_of(self.cluster, self.topic)):
                    if self.stopping.wait(BATCH_INTERVAL_SECONDS):
                        return
                    self.write(partition, leader)
            except OSError:  # A node is down.
                self.stopping.wait(BATCH_INTERVAL_SECONDS)

    def write(self, partition: int, leader: str) -> None:
        values = list(itertools.islice(self.numbers, BATCH_RECORDS))
        batch = record_batch([str(value).encode() for value in values], int(time.time() * 1000))
        with RawConnection(leader, SECONDS_MAX) as connection:
            result = produce(connection, self.topic, partition, batch)
        if result and result.error == 0:
            for offset, value in enumerate(values, result.base_offset):
                self.history.write("produced", NONE, NONE, partition, offset, value)

    def stop(self) -> None:
        self.stopping.set()
        self.join()


def read_record(cursor: Cursor) -> Record:
    def varint() -> int:
        value = cursor.uvarint()
        return (value >> 1) ^ -(value & 1)

    def part() -> bytes | None:
        return None if (size := varint()) < 0 else cursor.take(f"{size}s")
    varint(), cursor.take("b"), varint(), varint()  # Size, attributes, timestamp, offset.
    return Record(part(), part(), {(part() or b"").decode(): part() for _ in range(varint())})


def read_partition(connection: RawConnection, topic: str, partition: int) -> Iterator[Record]:
    offset = 0
    while True:
        error, high_watermark, data = fetch(connection, topic, partition, offset)
        if error != 0:
            raise OSError(f"failed to fetch {topic}-{partition}: error code {error}")
        if offset >= high_watermark:
            return
        at = 0
        while at + HEADER.size <= len(data):
            base, length, _, _, _, attributes, delta, *_, count = HEADER.unpack_from(data, at)
            if at + 12 + length > len(data):
                break
            assert attributes & 7 == 0, f"a batch of {topic} is compressed"
            cursor = Cursor(data[at + HEADER.size:at + 12 + length])
            yield from (read_record(cursor) for _ in range(count))
            at, offset = at + 12 + length, base + delta + 1


def read_topic(cluster: Cluster, topic: str) -> list[Record]:
    """Returns one partition after the other.  Raises OSError."""
    records: list[Record] = []
    for partition, leader in enumerate(leaders_of(cluster, topic)):
        with RawConnection(leader, SECONDS_MAX) as connection:
            records += read_partition(connection, topic, partition)
    return records

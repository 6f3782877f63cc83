"""What the tests of shards share: the counters of a broker, and small requests."""

import time

from harness.exposition import Metrics, get
from harness.kafka_messages import create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch

SECONDS_MAX = 60
TOPIC = "orders"


def by_shard(admin_port: int, name: str) -> dict[str, int]:
    status, text = get(f"http://127.0.0.1:{admin_port}/metrics?prefix={name}")
    assert status == 200, text
    return {one.labels["shard"]: int(one.value) for one in Metrics(text).samples}


def messages(admin_port: int) -> dict[str, int]:
    return by_shard(admin_port, "muir_shard_messages_total")


def moves(admin_port: int) -> int:
    return sum(by_shard(admin_port, "muir_shard_connection_moves_total").values())


def batch_of(value: int = 0) -> bytes:
    return bytes(record_batch([b"%d" % value], int(time.time() * 1000)))


def create_filled(connection: RawConnection, partitions: int) -> None:
    """Creates TOPIC with the record 0 in each partition."""
    assert create_topic(connection, TOPIC, partitions) == 0
    for partition in range(partitions):
        def is_written(one: int = partition) -> bool:
            return bool(produce(connection, TOPIC, one, batch_of()).error == 0)
        eventually("the partition has a leader", is_written)

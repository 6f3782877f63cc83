"""The requests with which these tests place partitions and look at a cluster."""

import struct
from collections.abc import Sequence

from harness.cursor import Cursor
from harness.kafka_messages import CREATE_TOPICS, METADATA
from harness.raw_connection import RawConnection
from harness.request_fields import NO_TAGS, array, ask, compact_array, compact_text, text

ALTER_PARTITION_REASSIGNMENTS = 45
TIMEOUT_S = 60

Placement = Sequence[Sequence[int]]  # The replicas of each partition, with the preferred leader first.


def int32(value: int) -> bytes:
    return struct.pack(">i", value)


def create_placed_topic(address: str, topic: str, placement: Placement) -> None:
    assignments = array(int32(index) + array(map(int32, replicas)) for index, replicas in enumerate(placement))
    body = array([text(topic) + struct.pack(">ih", -1, -1) + assignments + array([])]) + int32(TIMEOUT_S * 1000) + b"\0"
    with RawConnection(address, TIMEOUT_S) as connection:
        cursor = Cursor(ask(connection, CREATE_TOPICS, 2, body))
    cursor.take("ii"), cursor.string()
    error = cursor.take("h")
    assert error == 0, f"failed to create {topic}: error {error}, {cursor.string()}"


def reassign(address: str, topic: str, placement: Placement) -> bool:
    """Starts to move the partitions.  Returns whether the controller has accepted that for all of them."""
    partitions = compact_array(int32(index) + compact_array(map(int32, replicas)) + NO_TAGS
                               for index, replicas in enumerate(placement))
    body = int32(TIMEOUT_S * 1000) + compact_array([compact_text(topic) + partitions + NO_TAGS]) + NO_TAGS
    with RawConnection(address, TIMEOUT_S) as connection:
        cursor = Cursor(ask(connection, ALTER_PARTITION_REASSIGNMENTS, 0, body, flexible=True))
    if cursor.take("ih")[1] != 0:
        return False
    cursor.compact_string(), cursor.uvarint(), cursor.compact_string()
    errors = []
    for _ in range(cursor.uvarint() - 1):
        errors.append(cursor.take("ih")[1])
        cursor.compact_string(), cursor.tags()
    return not any(errors)


def read_metadata(address: str) -> tuple[dict[int, str], list[str]]:
    """Returns the address of each broker by its id, and the names of all topics."""
    with RawConnection(address, TIMEOUT_S) as connection:
        cursor = Cursor(ask(connection, METADATA, 0, array([])))
    brokers, topics = {}, []
    for _ in range(cursor.take("i")):
        node_id, host, port = cursor.take("i"), cursor.string(), cursor.take("i")
        brokers[node_id] = f"{host}:{port}"
    for _ in range(cursor.take("i")):
        cursor.take("h")
        topics.append(cursor.string())
        for _ in range(cursor.take("i")):
            cursor.take("hii")
            cursor.take(f"{cursor.take('i')}i"), cursor.take(f"{cursor.take('i')}i")
    return brokers, topics


def brokers_of(address: str) -> dict[int, str]:
    """Returns no brokers if the connection fails or is closed."""
    try:
        return read_metadata(address)[0]
    except OSError:
        return {}

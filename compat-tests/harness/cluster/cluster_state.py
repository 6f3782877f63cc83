"""What a node says of its cluster."""

import struct
import typing

from harness.kafka_messages import METADATA, Cursor, string
from harness.raw_connection import RawConnection, request_header

DELETE_TOPICS, ELECT_LEADERS, DESCRIBE_QUORUM = 20, 43, 55
SECONDS_MAX = 5.0


class PartitionState(typing.NamedTuple):
    leader: int
    in_sync: list[int]


def numbers(cursor: Cursor) -> list[int]:
    return [cursor.take("i") for _ in range(cursor.take("i"))]


def partitions_of(address: str, topic: str) -> list[PartitionState]:
    """Returns the partitions in their order.  Empty if there is no such topic."""
    with RawConnection(address, SECONDS_MAX) as connection:
        response = connection.call(request_header(METADATA, 1, 1) + struct.pack(">i", 1) + string(topic))
    if response is None:
        return []
    cursor = Cursor(response)
    cursor.take("i")
    for _ in range(cursor.take("i")):
        cursor.take("i"), cursor.string(), cursor.take("i"), cursor.string()
    cursor.take("ii")
    cursor.take("h"), cursor.string(), cursor.take("b")
    found = {}
    for _ in range(cursor.take("i")):
        _, partition, leader = cursor.take("hii")
        numbers(cursor)
        found[partition] = PartitionState(leader, numbers(cursor))
    return [found[partition] for partition in sorted(found)]


def active_controller(address: str) -> int:
    """Returns -1 if the node knows none."""
    topic = b"\x13__cluster_metadata" + b"\x02" + struct.pack(">i", 0) + b"\0" + b"\0"
    with RawConnection(address, SECONDS_MAX) as connection:
        response = connection.call(request_header(DESCRIBE_QUORUM, 0, 1) + b"\0" + b"\x02" + topic + b"\0")
    if response is None:
        return -1
    cursor = Cursor(response)
    cursor.take("i"), cursor.tags()
    if cursor.take("h") != 0 or cursor.uvarint() != 2:
        return -1
    cursor.compact_string(), cursor.uvarint()
    _, error, leader = cursor.take("ihi")
    return leader if error == 0 else -1


def elect_preferred_leaders(address: str) -> None:
    with RawConnection(address, SECONDS_MAX) as connection:
        connection.call(request_header(ELECT_LEADERS, 0, 1) + struct.pack(">ii", -1, 4000))


def delete_topic(address: str, topic: str) -> int:
    """Returns the error code."""
    with RawConnection(address, SECONDS_MAX) as connection:
        response = connection.call(
            request_header(DELETE_TOPICS, 1, 1) + struct.pack(">i", 1) + string(topic) + struct.pack(">i", 4000))
    if response is None:
        raise ConnectionError(f"{address} closed the connection")
    cursor = Cursor(response)
    cursor.take("iii"), cursor.string()
    return cursor.take("h")

"""Requests that the tests of the proxy share."""

import struct
import typing

from harness.cursor import Cursor
from harness.kafka_messages import METADATA
from harness.raw_connection import RawConnection, request_header


class Metadata(typing.NamedTuple):
    brokers: dict[int, str]  # The address by node id.
    cluster_id: str
    topics: list[str]


def metadata(connection: RawConnection) -> Metadata:
    """Describes the cluster with all its topics."""
    cursor = Cursor(connection.call(request_header(METADATA, 2, 3) + struct.pack(">i", -1)))
    brokers = {}
    for _ in range(cursor.take("ii")[1]):
        node_id, host, port, _rack = cursor.take("i"), cursor.string(), cursor.take("i"), cursor.string()
        brokers[node_id] = f"{host}:{port}"
    cluster_id, topics = cursor.string(), []
    for _ in range(cursor.take("ii")[1]):
        cursor.take("h")
        topics.append(cursor.string())
        for _ in range(cursor.take("?i")[1]):
            cursor.take("hii")
            for _nodes in ("replicas", "isr"):
                count = cursor.take("i")
                cursor.at += 4 * count
    return Metadata(brokers, cluster_id, topics)


def compact(text: str) -> bytes:
    """A short string of a flexible version."""
    return bytes([len(text) + 1]) + text.encode()


def is_closed(connection: RawConnection, request: bytes) -> bool:
    """Returns whether the connection ends instead of a response to `request`."""
    try:
        return connection.call(request) is None
    except ConnectionError:
        return True

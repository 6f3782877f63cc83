"""Requests that the tests of the proxy share."""

import typing

from harness.raw_connection import RawConnection
from harness.schema_client import call_once


class Metadata(typing.NamedTuple):
    brokers: dict[int, str]  # The address by node id.
    cluster_id: str
    topics: list[str]


def metadata(connection: RawConnection) -> Metadata:
    """Describes the cluster with all its topics."""
    response = call_once(connection, "Metadata", 2, topics=None)
    brokers = {one.node_id: f"{one.host}:{one.port}" for one in response.brokers}
    return Metadata(brokers, response.cluster_id, [one.name for one in response.topics])


def compact(text: str) -> bytes:
    """A short string of a flexible version."""
    return bytes([len(text) + 1]) + text.encode()


def is_closed(connection: RawConnection, request: bytes) -> bool:
    """Returns whether the connection ends instead of a response to `request`."""
    try:
        return connection.call(request) is None
    except ConnectionError:
        return True

"""The requests of share groups and their coordinator (KIP-932), for one topic at a time."""

import struct
import typing

from harness.kafka_messages import Cursor
from harness.raw_connection import RawConnection, request_header

DELETE_GROUPS, SHARE_GROUP_HEARTBEAT, READ_STATE, WRITE_STATE, DESCRIBE_OFFSETS, ALTER_OFFSETS = 42, 76, 84, 85, 90, 91
SECONDS_MAX = 60
NO_TAGS = b"\0"

Batch = tuple[int, int, int, int]  # First offset, last offset, delivery state, delivery count.


class Heartbeat(typing.NamedTuple):
    epoch: int
    topic_id: bytes
    partitions: list[int]


class State(typing.NamedTuple):
    epoch: int
    start_offset: int
    batches: list[Batch]


def text(value: str) -> bytes:
    return bytes([len(value) + 1]) + value.encode()


def structs(*items: bytes) -> bytes:
    return bytes([len(items) + 1]) + b"".join(item + NO_TAGS for item in items)


def call(address: str, api: int, version: int, body: bytes) -> Cursor:
    with RawConnection(address, SECONDS_MAX) as connection:
        cursor = Cursor(connection.call(request_header(api, version, 1) + NO_TAGS + body + NO_TAGS))
    cursor.take("i"), cursor.tags()
    return cursor


def error_of(cursor: Cursor) -> int:
    """Reads an error code and its message."""
    error = int(cursor.take("h"))
    cursor.compact_string()
    return error


def heartbeat(address: str, group: str, epoch: int, topic: str) -> tuple[int, Heartbeat]:
    cursor = call(address, SHARE_GROUP_HEARTBEAT, 1, text(group) + text("m") + struct.pack(">i", epoch) + b"\0\x02" + text(topic))
    cursor.take("i")
    error = error_of(cursor)
    cursor.compact_string()
    epoch, _, has_assignment = cursor.take("iib")
    if has_assignment < 0 or cursor.uvarint() == 1:
        return error, Heartbeat(epoch, b"", [])
    topic_id = cursor.take("16s")
    return error, Heartbeat(epoch, topic_id, sorted(cursor.take("i") for _ in range(cursor.uvarint() - 1)))


def alter_offsets(address: str, group: str, topic: str, offsets: dict[int, int]) -> tuple[int, list[int]]:
    """Returns the errors of the request and of the partitions."""
    partitions = structs(*(struct.pack(">iq", *pair) for pair in offsets.items()))
    cursor = call(address, ALTER_OFFSETS, 0, text(group) + structs(text(topic) + partitions))
    cursor.take("i")
    if error := error_of(cursor):
        return error, []
    cursor.uvarint(), cursor.compact_string(), cursor.take("16s")
    return 0, [(cursor.take("i"), error_of(cursor), cursor.tags())[1] for _ in range(cursor.uvarint() - 1)]


def describe_offsets(address: str, group: str, topic: str, count: int) -> dict[int, tuple[int, int]]:
    """Returns the start offset and the lag of the first `count` partitions."""
    indexes = bytes([count + 1]) + struct.pack(f">{count}i", *range(count))
    cursor = call(address, DESCRIBE_OFFSETS, 1, structs(text(group) + structs(text(topic) + indexes)))
    cursor.take("i"), cursor.uvarint(), cursor.compact_string()
    found = {}
    if cursor.uvarint() > 1:
        cursor.compact_string(), cursor.take("16s")
        for _ in range(cursor.uvarint() - 1):
            index, start_offset, _, lag = cursor.take("iqiq")
            error_of(cursor), cursor.tags()
            found[index] = (start_offset, lag)
    return found


def delete_group(address: str, group: str) -> tuple[int, None]:
    cursor = call(address, DELETE_GROUPS, 2, b"\x02" + text(group))
    cursor.take("i"), cursor.uvarint(), cursor.compact_string()
    return cursor.take("h"), None


def call_state(address: str, api: int, version: int, group: str, topic_id: bytes, partition: bytes) -> tuple[int, Cursor]:
    cursor = call(address, api, version, text(group) + structs(topic_id + structs(partition)))
    cursor.uvarint(), cursor.take("16s"), cursor.uvarint(), cursor.take("i")
    return error_of(cursor), cursor


def read_state(address: str, group: str, topic_id: bytes, partition: int) -> tuple[int, State]:
    error, cursor = call_state(address, READ_STATE, 0, group, topic_id, struct.pack(">ii", partition, 0))
    epoch, start_offset = cursor.take("iq")
    return error, State(epoch, start_offset, [(cursor.take("qqbh"), cursor.tags())[0] for _ in range(cursor.uvarint() - 1)])


def write_state(address: str, group: str, topic_id: bytes, partition: int, state: State) -> tuple[int, None]:
    """Counts every record of the batches as finished."""
    finished = sum(last - first + 1 for first, last, _, _ in state.batches)
    fields = struct.pack(">iiiqi", partition, state.epoch, 0, state.start_offset, finished)
    batches = structs(*(struct.pack(">qqbh", *batch) for batch in state.batches))
    return call_state(address, WRITE_STATE, 1, group, topic_id, fields + batches)[0], None

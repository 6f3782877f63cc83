"""Requests about groups, written and read by hand.  Each function uses a new connection, and raises OSError if it fails."""

import struct
import typing
from collections.abc import Callable

from harness.kafka_messages import INCREMENTAL_ALTER_CONFIGS, Cursor, string
from harness.raw_connection import RawConnection, request_header

OFFSET_FETCH, FIND_COORDINATOR, DESCRIBE_GROUPS = 9, 10, 15
CONSUMER_GROUP_DESCRIBE, SHARE_GROUP_DESCRIBE, DESCRIBE_SHARE_GROUP_OFFSETS = 69, 77, 90
GROUP_RESOURCE = 32
GROUP_ID_NOT_FOUND = 69
SECONDS_MAX = 10.0

T = typing.TypeVar("T")


class Description(typing.NamedTuple):
    """A group as its coordinator describes it.  `members` has the client id and the partitions of each."""

    type: str
    state: str
    members: list[tuple[str, set[int]]]


class Refused(OSError):
    """The response has an error code."""


def expect_no_error(api: str, error: int) -> None:
    if error != 0:
        raise Refused(error, f"error code of {api}")


def call(address: str, key: int, version: int, body: bytes) -> Cursor:
    """Returns the response after its correlation id."""
    with RawConnection(address, SECONDS_MAX) as connection:
        response = connection.call(request_header(key, version, 1) + body)
    if response is None:
        raise ConnectionError(f"{address} closed the connection")
    return Cursor(response[4:])


def call_flexible(address: str, key: int, version: int, body: bytes) -> Cursor:
    """Adds the tagged fields of header and body.  Returns the response after its throttle time."""
    cursor = call(address, key, version, b"\0" + body + b"\0")
    cursor.tags(), cursor.take("i")
    return cursor


def compact(text: str) -> bytes:
    assert len(text) < 127
    return bytes([len(text) + 1]) + text.encode()


def array(cursor: Cursor, read: Callable[[], T]) -> list[T]:
    return [read() for _ in range(cursor.uvarint() - 1)]


def structs(cursor: Cursor, read: Callable[[], T]) -> list[T]:
    """Reads a compact array whose elements end with tagged fields."""
    return array(cursor, lambda: (read(), cursor.tags())[0])


def sized(cursor: Cursor) -> bytes:
    size = max(cursor.take("i"), 0)
    return cursor.take(f"{size}s")


def coordinator_of(address: str, group: str) -> str:
    cursor = call(address, FIND_COORDINATOR, 0, string(group))
    expect_no_error("FindCoordinator", cursor.take("hi")[0])
    return f"{cursor.string()}:{cursor.take('i')}"


def configure_group(address: str, group: str, values: dict[str, str]) -> None:
    settings = b"".join(string(key) + b"\0" + string(value) for key, value in values.items())
    body = struct.pack(">ib", 1, GROUP_RESOURCE) + string(group) + struct.pack(">i", len(values)) + settings + b"\0"
    expect_no_error("IncrementalAlterConfigs", call(address, INCREMENTAL_ALTER_CONFIGS, 0, body).take("iih")[2])


def describe_classic_group(coordinator: str, group: str) -> Description:
    """The members must have subscribed to one topic."""
    cursor = call(coordinator, DESCRIBE_GROUPS, 0, struct.pack(">i", 1) + string(group))
    expect_no_error("DescribeGroups", cursor.take("ih")[1])
    _, state, _, _ = (cursor.string() for _ in range(4))
    members = []
    for _ in range(cursor.take("i")):
        _, client_id, _, _ = cursor.string(), cursor.string(), cursor.string(), sized(cursor)
        assignment, partitions = Cursor(sized(cursor)), set()
        if assignment.data and assignment.take("hi")[1] > 0:
            assignment.string()
            partitions = {assignment.take("i") for _ in range(assignment.take("i"))}
        members.append((client_id, partitions))
    return Description("classic", state, members)


def read_assignment(cursor: Cursor) -> set[int]:
    topics = structs(cursor, lambda: (cursor.take("16s"), cursor.compact_string(), array(cursor, lambda: cursor.take("i"))))
    cursor.tags()
    return {partition for _, _, partitions in topics for partition in partitions}


def describe_new_group(coordinator: str, group: str, group_type: str) -> Description:
    """Describes a group of the type `consumer` or `share`, whose responses differ in a few fields of a member."""
    is_consumer = group_type == "consumer"
    key, version = (CONSUMER_GROUP_DESCRIBE, 0) if is_consumer else (SHARE_GROUP_DESCRIBE, 1)
    cursor = call_flexible(coordinator, key, version, b"\2" + compact(group) + b"\0")
    cursor.uvarint()
    expect_no_error(f"the description of a {group_type} group", cursor.take("h"))
    _, _, state, _, _ = *(cursor.compact_string() for _ in range(3)), cursor.take("ii"), cursor.compact_string()

    def read_member() -> tuple[str, set[int]]:
        for _ in range(3 if is_consumer else 2):  # Member id, instance id, rack.
            cursor.compact_string()
        _, client_id, _ = cursor.take("i"), cursor.compact_string(), cursor.compact_string()
        array(cursor, cursor.compact_string)
        if not is_consumer:
            return client_id, read_assignment(cursor)
        _, current, _ = cursor.compact_string(), read_assignment(cursor), read_assignment(cursor)
        return client_id, current
    return Description(group_type, state, structs(cursor, read_member))


def describe_consumers(coordinator: str, group: str) -> Description:
    """Describes a consumer group or a classic one."""
    try:
        return describe_new_group(coordinator, group, "consumer")
    except Refused as refused:
        if refused.errno != GROUP_ID_NOT_FOUND:
            raise
    return describe_classic_group(coordinator, group)


def one_topic(topic: str, partitions: int) -> bytes:
    assert partitions < 127
    return b"\2" + compact(topic) + bytes([partitions + 1]) + struct.pack(f">{partitions}i", *range(partitions)) + b"\0"


def committed_offsets(coordinator: str, group: str, topic: str, partitions: int) -> dict[int, int]:
    """Requests stable offsets, as a consumer does."""
    cursor = call_flexible(coordinator, OFFSET_FETCH, 7, compact(group) + one_topic(topic, partitions) + b"\1")
    topics = structs(cursor, lambda: (cursor.compact_string(), structs(
        cursor, lambda: (*cursor.take("iqi"), cursor.compact_string(), cursor.take("h")))))
    expect_no_error("OffsetFetch", cursor.take("h"))
    return {partition: offset for _, rows in topics for partition, offset, _, _, error in rows if error == 0}


def share_offsets(coordinator: str, group: str, topic: str, partitions: int) -> dict[int, tuple[int, int]]:
    """Returns the start offset and the lag of each partition that has no error."""
    body = b"\2" + compact(group) + one_topic(topic, partitions) + b"\0"
    cursor = call_flexible(coordinator, DESCRIBE_SHARE_GROUP_OFFSETS, 1, body)
    cursor.uvarint(), cursor.compact_string()
    topics = structs(cursor, lambda: (cursor.compact_string(), cursor.take("16s"), structs(
        cursor, lambda: (*cursor.take("iqiqh"), cursor.compact_string()))))
    expect_no_error("DescribeShareGroupOffsets", cursor.take("h"))
    return {partition: (start, lag) for _, _, rows in topics for partition, start, _, lag, error, _ in rows if error == 0}

"""The requests of share groups and their coordinator (KIP-932), for one topic at a time."""

import typing

from harness.raw_connection import RawConnection
from harness.schema_client import call_once
from harness.schema_messages import Fields

SECONDS_MAX = 60
BATCH_FIELDS = ("first_offset", "last_offset", "delivery_state", "delivery_count")

Batch = tuple[int, int, int, int]  # First offset, last offset, delivery state, delivery count.


class Heartbeat(typing.NamedTuple):
    epoch: int
    topic_id: bytes
    partitions: list[int]


class State(typing.NamedTuple):
    epoch: int
    start_offset: int
    batches: list[Batch]


def call(address: str, name: str, version: int, /, **request: typing.Any) -> Fields:
    with RawConnection(address, SECONDS_MAX) as connection:
        return call_once(connection, name, version, **request)


def heartbeat(address: str, group: str, epoch: int, topic: str) -> tuple[int, Heartbeat]:
    response = call(address, "ShareGroupHeartbeat", 1, group_id=group, member_id="m", member_epoch=epoch, subscribed_topic_names=[topic])
    if not response.assignment or not response.assignment.topic_partitions:
        return response.error_number, Heartbeat(response.member_epoch, b"", [])
    assigned = response.assignment.topic_partitions[0]
    return response.error_number, Heartbeat(response.member_epoch, assigned.topic_id, sorted(assigned.partitions))


def alter_offsets(address: str, group: str, topic: str, offsets: dict[int, int]) -> tuple[int, list[int]]:
    """Returns the errors of the request and of the partitions."""
    partitions = [{"partition_index": index, "start_offset": offset} for index, offset in offsets.items()]
    response = call(address, "AlterShareGroupOffsets", 0, group_id=group, topics=[{"topic_name": topic, "partitions": partitions}])
    return response.error_number, [] if response.error_number else [one.error_number for one in response.responses[0].partitions]


def describe_offsets(address: str, group: str, topic: str, count: int) -> dict[int, tuple[int, int]]:
    """Returns the start offset and the lag of the first `count` partitions."""
    groups = [{"group_id": group, "topics": [{"topic_name": topic, "partitions": range(count)}]}]
    topics = call(address, "DescribeShareGroupOffsets", 1, groups=groups).groups[0].topics
    return {row.partition_index: (row.start_offset, row.lag) for one in topics for row in one.partitions}


def delete_group(address: str, group: str) -> tuple[int, None]:
    return call(address, "DeleteGroups", 2, groups_names=[group]).results[0].error_number, None


def call_state(address: str, name: str, version: int, group: str, topic_id: bytes, **fields: typing.Any) -> Fields:
    """Returns the result for the one partition."""
    return call(address, name, version, group_id=group, topics=[{"topic_id": topic_id, "partitions": [fields]}]).results[0].partitions[0]


def read_state(address: str, group: str, topic_id: bytes, partition: int) -> tuple[int, State]:
    found = call_state(address, "ReadShareGroupState", 0, group, topic_id, partition=partition)
    batches = [(one.first_offset, one.last_offset, one.delivery_state, one.delivery_count) for one in found.state_batches]
    return found.error_number, State(found.state_epoch, found.start_offset, batches)


def write_state(address: str, group: str, topic_id: bytes, partition: int, state: State) -> tuple[int, None]:
    """Counts every record of the batches as finished."""
    finished = sum(last - first + 1 for first, last, _, _ in state.batches)
    batches = [dict(zip(BATCH_FIELDS, batch, strict=True)) for batch in state.batches]
    return call_state(address, "WriteShareGroupState", 1, group, topic_id, partition=partition, state_epoch=state.epoch,
                      start_offset=state.start_offset, delivery_complete_count=finished, state_batches=batches).error_number, None

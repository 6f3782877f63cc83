"""Requests about groups.  Each function uses a new connection, and raises OSError if it fails."""

import typing

from harness.cursor import Cursor
from harness.kafka_messages import alter_config
from harness.raw_connection import RawConnection
from harness.schema_client import call_once
from harness.schema_messages import Fields

GROUP_RESOURCE = 32
GROUP_ID_NOT_FOUND = 69
SECONDS_MAX = 10.0


class Description(typing.NamedTuple):
    """A group as its coordinator describes it.  `members` has the client id and the partitions of each."""

    type: str
    state: str
    members: list[tuple[str, set[int]]]


class Refused(OSError):
    """The response has an error code."""


def expect_no_error(api: str, result: Fields) -> Fields:
    """Returns `result`, which is a response or a part of one."""
    if result.error_code != "NONE":
        raise Refused(result.error_number, f"{result.error_code} from {api}")
    return result


def call(address: str, name: str, version: int, /, **request: typing.Any) -> Fields:
    with RawConnection(address, SECONDS_MAX) as connection:
        return call_once(connection, name, version, **request)


def coordinator_of(address: str, group: str) -> str:
    found = expect_no_error("FindCoordinator", call(address, "FindCoordinator", 0, key=group))
    return f"{found.host}:{found.port}"


def configure_group(address: str, group: str, values: dict[str, str]) -> None:
    with RawConnection(address, SECONDS_MAX) as connection:
        expect_no_error("IncrementalAlterConfigs", alter_config(connection, GROUP_RESOURCE, group, values))


def describe_classic_group(coordinator: str, group: str) -> Description:
    """The members must have subscribed to one topic."""
    found = expect_no_error("DescribeGroups", call(coordinator, "DescribeGroups", 0, groups=[group]).groups[0])
    members = []
    for member in found.members:
        # Only its start is read: the client wrote it, and may have added or left out fields at the end.
        assignment, partitions = Cursor(member.member_assignment), set()
        if assignment.data and assignment.take("hi")[1] > 0:
            assignment.string()
            partitions = {assignment.take("i") for _ in range(assignment.take("i"))}
        members.append((member.client_id, partitions))
    return Description("classic", found.group_state, members)


def describe_new_group(coordinator: str, group: str, group_type: str) -> Description:
    """Describes a group of the type `consumer` or `share`."""
    api, version = ("ConsumerGroupDescribe", 0) if group_type == "consumer" else ("ShareGroupDescribe", 1)
    found = expect_no_error(api, call(coordinator, api, version, group_ids=[group]).groups[0])
    return Description(group_type, found.group_state, [
        (member.client_id, {partition for topic in member.assignment.topic_partitions for partition in topic.partitions})
        for member in found.members])


def describe_consumers(coordinator: str, group: str) -> Description:
    """Describes a consumer group or a classic one."""
    try:
        return describe_new_group(coordinator, group, "consumer")
    except Refused as refused:
        if refused.errno != GROUP_ID_NOT_FOUND:
            raise
    return describe_classic_group(coordinator, group)


def committed_offsets(coordinator: str, group: str, topic: str, partitions: int) -> dict[int, int]:
    """Requests stable offsets, as a consumer does."""
    topics = [{"name": topic, "partition_indexes": range(partitions)}]
    found = expect_no_error("OffsetFetch", call(coordinator, "OffsetFetch", 7, group_id=group, topics=topics, require_stable=True))
    return {row.partition_index: row.committed_offset for one in found.topics for row in one.partitions if row.error_code == "NONE"}


def share_offsets(coordinator: str, group: str, topic: str, partitions: int) -> dict[int, tuple[int, int]]:
    """Returns the start offset and the lag of each partition that has no error."""
    groups = [{"group_id": group, "topics": [{"topic_name": topic, "partitions": range(partitions)}]}]
    found = expect_no_error("DescribeShareGroupOffsets", call(coordinator, "DescribeShareGroupOffsets", 1, groups=groups).groups[0])
    return {row.partition_index: (row.start_offset, row.lag) for one in found.topics for row in one.partitions if row.error_code == "NONE"}

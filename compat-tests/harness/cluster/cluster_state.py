"""What a node says of its cluster."""

import typing

from harness.raw_connection import RawConnection
from harness.schema_client import call_once, errors_in, try_call

SECONDS_MAX = 5.0


class PartitionState(typing.NamedTuple):
    leader: int
    in_sync: list[int]


def partitions_of(address: str, topic: str) -> list[PartitionState]:
    """Returns the partitions in their order.  Empty if there is no such topic."""
    with RawConnection(address, SECONDS_MAX) as connection:
        response = try_call(connection, "Metadata", 1, topics=[{"name": topic}])
    if response is None:
        return []
    partitions = sorted(response.topics[0].partitions, key=lambda one: one.partition_index)
    return [PartitionState(one.leader_id, one.isr_nodes) for one in partitions]


def active_controller(address: str) -> int:
    """Returns -1 if the node knows none."""
    topics = [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]
    with RawConnection(address, SECONDS_MAX) as connection:
        response = try_call(connection, "DescribeQuorum", 0, topics=topics)
    if response is None or errors_in(response) or len(response.topics) != 1:
        return -1
    return response.topics[0].partitions[0].leader_id


def elect_preferred_leaders(address: str) -> None:
    with RawConnection(address, SECONDS_MAX) as connection:
        try_call(connection, "ElectLeaders", 0, topic_partitions=None, timeout_ms=4000)


def delete_topic(address: str, topic: str) -> int:
    """Returns the error code."""
    with RawConnection(address, SECONDS_MAX) as connection:
        return call_once(connection, "DeleteTopics", 1, topic_names=[topic], timeout_ms=4000).responses[0].error_number

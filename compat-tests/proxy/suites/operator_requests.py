"""The requests with which these tests place partitions and look at a cluster."""

from collections.abc import Sequence

from harness.raw_connection import RawConnection
from harness.schema_client import call_once, errors_in

TIMEOUT_S = 60

Placement = Sequence[Sequence[int]]  # The replicas of each partition, with the preferred leader first.


def create_placed_topic(address: str, topic: str, placement: Placement) -> None:
    assignments = [{"partition_index": index, "broker_ids": replicas} for index, replicas in enumerate(placement)]
    topics = [{"name": topic, "num_partitions": -1, "replication_factor": -1, "assignments": assignments}]
    with RawConnection(address, TIMEOUT_S) as connection:
        result = call_once(connection, "CreateTopics", 2, topics=topics, timeout_ms=TIMEOUT_S * 1000).topics[0]
    assert result.error_code == "NONE", f"failed to create {topic}: {result.error_code}, {result.error_message}"


def reassign(address: str, topic: str, placement: Placement) -> bool:
    """Starts to move the partitions.  Returns whether the controller has accepted that for all of them."""
    partitions = [{"partition_index": index, "replicas": replicas} for index, replicas in enumerate(placement)]
    with RawConnection(address, TIMEOUT_S) as connection:
        return not errors_in(call_once(connection, "AlterPartitionReassignments", 0, timeout_ms=TIMEOUT_S * 1000,
                                       topics=[{"name": topic, "partitions": partitions}]))


def read_metadata(address: str) -> tuple[dict[int, str], list[str]]:
    """Returns the address of each broker by its id, and the names of all topics."""
    with RawConnection(address, TIMEOUT_S) as connection:
        response = call_once(connection, "Metadata", 0, topics=[])
    return {one.node_id: f"{one.host}:{one.port}" for one in response.brokers}, [one.name for one in response.topics]


def brokers_of(address: str) -> dict[int, str]:
    """Returns no brokers if the connection fails or is closed."""
    try:
        return read_metadata(address)[0]
    except OSError:
        return {}

"""Deletes a topic while a fault lasts.  Groups have offsets in it, so that every coordinator has to write."""

import concurrent.futures
import contextlib
import time
from collections.abc import Callable, Iterator

from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import partitions_of
from harness.group_messages import call, committed_offsets, coordinator_of, expect_no_error
from harness.kafka_messages import create_topic
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.schema_client import call_once

TOPIC, GROUPS = "deleted-during-a-fault", [f"group-{number}" for number in range(6)]
TOPIC_ALREADY_EXISTS = 36
SECONDS_MAX = 90


def keep_trying(what: str, is_so: Callable[[], bool]) -> None:
    def attempt() -> bool:
        try:
            return is_so()
        except OSError:
            return False
    eventually(what, attempt, SECONDS_MAX)


def commit_offset(address: str, group: str) -> bool:
    topics = [{"name": TOPIC, "partitions": [{"partition_index": 0, "committed_offset": 1}]}]
    response = call(coordinator_of(address, group), "OffsetCommit", 2, group_id=group, topics=topics)
    expect_no_error("OffsetCommit", response.topics[0].partitions[0])
    return True


def create_with_offsets(cluster: Cluster) -> None:
    address = cluster.nodes[0].address

    def is_created() -> bool:
        with RawConnection(address, 30) as connection:
            return create_topic(connection, TOPIC, replicas=3) in (0, TOPIC_ALREADY_EXISTS)

    keep_trying("the topic is created", is_created)
    cluster.wait_until_whole(TOPIC, 1)
    for group in GROUPS:
        keep_trying(f"{group} has an offset", lambda group=group: commit_offset(address, group))


def delete_after(cluster: Cluster, seconds: float, topic_id: bytes) -> None:
    """A broker that was cut off forwards its request late.  By name, that would delete the topic of the next fault."""
    def is_deleted_by(address: str) -> bool:
        with contextlib.suppress(OSError), RawConnection(address, 5) as connection:
            response = call_once(connection, "DeleteTopics", 6, topics=[{"name": None, "topic_id": topic_id}], timeout_ms=4000)
            return response.responses[0].error_code in ("NONE", "UNKNOWN_TOPIC_ID")
        return False

    time.sleep(seconds)
    with concurrent.futures.ThreadPoolExecutor() as threads:  # One of the brokers may hang.
        keep_trying("the topic is deleted", lambda: any(threads.map(is_deleted_by, [node.address for node in cluster.nodes])))


def check_nothing_is_left(cluster: Cluster) -> None:
    keep_trying("no broker knows the deleted topic",
                lambda: not any(partitions_of(node.address, TOPIC) for node in cluster.nodes))

    def has_no_offset(group: str) -> bool:
        """Apache Kafka keeps the offsets if the group had no loaded coordinator at the moment of the deletion."""
        coordinator = coordinator_of(cluster.nodes[0].address, group)
        is_kafka = any(node.address == coordinator and node.kind != "muir" for node in cluster.nodes)
        return is_kafka or committed_offsets(coordinator, group, TOPIC, 1) == {0: -1}

    for group in GROUPS:
        keep_trying(f"{group} has no offset in the deleted topic", lambda group=group: has_no_offset(group))


@contextlib.contextmanager
def deleting(cluster: Cluster, after_seconds: float, topic: str = TOPIC) -> Iterator[None]:
    """Deletes a topic, by default that of create_with_offsets(), in the background, and waits for that at the end."""
    address = cluster.nodes[0].address
    keep_trying("the topic is known", lambda: bool(partitions_of(address, topic)))
    (described,) = call(address, "Metadata", 12, topics=[{"name": topic}], allow_auto_topic_creation=False).topics
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        deleted = thread.submit(delete_after, cluster, after_seconds, expect_no_error("Metadata", described).topic_id)
        yield
        deleted.result()

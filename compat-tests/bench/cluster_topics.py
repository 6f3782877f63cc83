"""Creates the topics of a cluster, and waits for a state of all their partitions, also if these are very many."""

import struct
import time
from collections.abc import Callable, Iterator, Sequence

from harness import many_partitions as many
from harness.cluster.cluster import Node
from harness.cursor import Cursor
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import call_once, errors_in, request_frame
from subjects import BenchFailed

REPLICAS = 3
PARTITIONS_A_TOPIC = 100
CREATED_AT_ONCE = 10  # Topics in one request.
DESCRIBED_AT_ONCE = 100
PATIENCE_SECONDS = 300.0
POLL_SECONDS = 0.02
METADATA_VERSION = 4  # The first that does not have to create a missing topic.

Topics = Sequence[tuple[str, int]]  # Names, and numbers of partitions.
Condition = Callable[[int, Sequence[int]], bool]  # Judges a partition by its leader and its ISR.


def is_in_sync(leader: int, isr: Sequence[int]) -> bool:
    return leader >= 0 and len(isr) == REPLICAS


def has_leader(leader: int, _: Sequence[int]) -> bool:
    return leader >= 0


def idle_topics(partitions: int) -> list[tuple[str, int]]:
    return many.topics_of(partitions, PARTITIONS_A_TOPIC)


def connect(node: Node) -> RawConnection:
    return RawConnection(node.address, PATIENCE_SECONDS)


def wait_for_brokers(nodes: Sequence[Node]) -> None:
    """A node responds before the others have registered, and a topic with three replicas would then be rejected."""
    for node in nodes:
        with connect(node) as connection:
            eventually("all brokers have registered",
                       lambda: len(call_once(connection, "Metadata", METADATA_VERSION, topics=[]).brokers) == len(nodes), PATIENCE_SECONDS)


def create(node: Node, topics: Topics) -> None:
    with connect(node) as connection:
        for group in many.in_groups(topics, CREATED_AT_ONCE):
            if rejected := many.create(connection, group, REPLICAS):
                raise BenchFailed(f"failed to create topics, with these error codes: {rejected}")


def create_placed(node: Node, name: str, replicas: Sequence[Sequence[int]], settings: dict[str, str]) -> None:
    """Creates a topic with a partition for each list of node ids."""
    topic = {"name": name, "num_partitions": -1, "replication_factor": -1,
             "assignments": [{"partition_index": index, "broker_ids": list(ids)} for index, ids in enumerate(replicas)],
             "configs": [{"name": key, "value": value} for key, value in settings.items()]}
    with connect(node) as connection:
        response = call_once(connection, "CreateTopics", 2, topics=[topic], timeout_ms=many.TIMEOUT_MS)
    if errors_in(response):
        raise BenchFailed(f"failed to create a topic: {response.topics[0]}")


def count_partitions(response: bytes, condition: Condition) -> Iterator[tuple[str, int]]:
    """Yields each topic of a Metadata response, and how many of its partitions meet the condition.

    The codec of the harness would take seconds for 100,000 partitions.
    """
    cursor = Cursor(response)
    for _ in range(cursor.take("iii")[2]):
        cursor.take("i"), cursor.string(), cursor.take("i"), cursor.string()
    cursor.string()
    for _ in range(cursor.take("ii")[1]):
        _, name, (_, partitions) = cursor.take("h"), cursor.string(), cursor.take("?i")
        count, at = 0, cursor.at
        for _ in range(partitions):
            leader, replicas = struct.unpack_from(">6xii", response, at)
            at += 14 + 4 * replicas
            in_sync, = struct.unpack_from(">i", response, at)
            count += condition(leader, struct.unpack_from(f">{in_sync}i", response, at + 4))
            at += 4 + 4 * in_sync
        cursor.at = at
        yield name, count


def failing(nodes: Sequence[Node], topics: Topics, condition: Condition) -> tuple[Topics, float]:
    """Returns the topics in which some node sees a partition that fails the condition, and when the last response came."""
    requests = [request_frame("Metadata", METADATA_VERSION, topics=[{"name": name} for name, _ in group], allow_auto_topic_creation=False)
                for group in many.in_groups(topics, DESCRIBED_AT_ONCE)]
    responses = []
    for node in nodes:
        if node.process.poll() is not None:
            raise BenchFailed(f"node {node.node_id} ended with status {node.process.returncode}\n{node.log_tail()}")
        try:
            with connect(node) as connection:
                responses.append([connection.call(request) for request in requests])
        except ConnectionError:  # The node is starting.
            return topics, time.monotonic()
    received = time.monotonic()
    good = [{topic for response in of_node if response for topic in count_partitions(response, condition)} for of_node in responses]
    return [topic for topic in topics if not all(topic in of_node for of_node in good)], received


def unserved(nodes: Sequence[Node], topics: Topics) -> Topics:
    """Returns the topics with a partition for which no node responds to ListOffsets without an error."""
    served = set()
    for node in nodes:
        with connect(node) as connection:
            for group in many.in_groups(topics, DESCRIBED_AT_ONCE):
                served.update(partition for partition, (error, _) in many.ends(connection, group).items() if error == 0)
    return [(name, count) for name, count in topics if not all((name, index) in served for index in range(count))]


def time_of_last(what: str, topics: Topics, look: Callable[[Topics], tuple[Topics, float]]) -> float:
    """Blocks until `look` has accepted each topic, and returns the time of that look.

    Looking at all topics in a loop would slow the nodes down.  So it polls the first and the last of those that are left,
    and looks at all of them only when these two are accepted.
    """
    left, when = topics, 0.0

    def is_done() -> bool:
        nonlocal left, when
        if len(left) <= 2 or not look([left[0], left[-1]])[0]:
            left, when = look(left)
        return not left

    eventually(lambda: f"{what} in {len(left)} topics, such as {left[0][0]}", is_done, PATIENCE_SECONDS, POLL_SECONDS)
    return when


def wait_for(nodes: Sequence[Node], topics: Topics, condition: Condition = is_in_sync) -> float:
    """Blocks until every node sees the condition in every partition, and the leaders serve them.  Returns when that was.

    If the leaders already serve all partitions, the time to find that out does not count.
    """
    when = time_of_last(condition.__name__, topics, lambda some: failing(nodes, some, condition))
    if left := unserved(nodes, topics):
        when = time_of_last("the leaders respond", left, lambda some: (unserved(nodes, some), time.monotonic()))
    return when


def replicate_to(nodes: Sequence[Node], topic: tuple[str, int]) -> None:
    """Writes a record to each partition with acks=all.  Afterwards the followers have their logs and fetch."""
    batch = record_batch([b"first"], int(time.time() * 1000))
    left = {(topic[0], index) for index in range(topic[1])}

    def is_written() -> bool:
        for node in nodes:
            with connect(node) as connection:
                left.intersection_update(many.produce(connection, [topic], lambda *_: batch))
        return not left

    eventually(f"all partitions of {topic[0]} acknowledge", is_written, PATIENCE_SECONDS, POLL_SECONDS)


def add_topics(nodes: Sequence[Node], topics: Topics) -> float:
    """Creates the topics, and returns the seconds until all are served and the last one is replicated."""
    began = time.monotonic()
    create(nodes[0], topics)
    served = wait_for(nodes, topics)
    checked = time.monotonic()
    replicate_to(nodes, topics[-1])
    return served - began + time.monotonic() - checked

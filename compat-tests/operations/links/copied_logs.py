"""Writes the logs of a stopped source by hand, and looks into copies."""

import contextlib
import pathlib
import struct
import time
import zlib
from collections.abc import Iterator, Mapping, Sequence

from harness.cluster.cluster import Node
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.cluster.replicas import log_of
from harness.links import Linked
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import call_once, one_batch
from harness.schema_messages import Fields

# The cleaner leaves such a topic alone, so the test decides which records it has.
COMPACTED = {"cleanup.policy": "compact", "min.compaction.lag.ms": "3600000"}
BEGAN_MS = int(time.time() * 1000)


def batch_at(offset: int, values: Sequence[bytes] = (b"a", b"b"), timestamp_ms: int = BEGAN_MS) -> bytes:
    """Returns a batch as the first leader has stored it."""
    batch = bytes(record_batch(values, timestamp_ms))
    return struct.pack(">q", offset) + batch[8:12] + bytes(4) + batch[16:]


def old_message_at(offset: int, magic: int) -> bytes:
    body = bytes([magic, 0]) + struct.pack(">q", BEGAN_MS) * magic + struct.pack(">ii", -1, 3) + b"old"
    return struct.pack(">qiI", offset, len(body) + 4, zlib.crc32(body)) + body


@contextlib.contextmanager
def stopped(node: Node) -> Iterator[Node]:
    """The partitions of a single node have a new leader epoch afterwards, as after an unclean election."""
    node.stop()
    yield node
    node.start()


def folder_of(node: Node, topic: str) -> pathlib.Path:
    return node.data / f"{topic}-0"


def replace_log(node: Node, topic: str, segments: Mapping[int, Sequence[bytes]]) -> None:
    """`segments` has the batches by the base offset of their segment."""
    (node.data / "recovery-point-offset-checkpoint").unlink(missing_ok=True)
    for file in folder_of(node, topic).iterdir():
        if file.name != "partition.metadata":
            file.unlink()
    for base_offset, batches in segments.items():
        (folder_of(node, topic) / f"{base_offset:020}.log").write_bytes(b"".join(batches))


def wait_for_same_files(linked: Linked, topic: str) -> None:
    """Blocks until each running replica of partition 0 has the bytes of the source."""
    original = log_of(folder_of(linked.source.leader(topic), topic))

    def are_equal() -> bool:
        with contextlib.suppress(FileNotFoundError):
            return all(log_of(folder_of(node, topic)) == original for node in linked.destination.nodes if node.process)
        return False

    eventually(lambda: f"the replicas of {topic} equal the source\n{linked.status()}", are_equal, SECONDS_MAX)


def wait_for_problem(linked: Linked, topic: str, text: str) -> None:
    linked.wait_for_status(lambda status: any(one["topic"].endswith(topic) and text in one["problem"] for one in status["topics"]),
                           f"{topic} has the problem `{text}`")


def leader_epoch(side: Side, topic: str) -> int:
    side.end(topic)
    return int(side.metadata([topic]).topics[0].partitions[0].leader_epoch)


def epoch_end(side: Side, topic: str, epoch: int) -> tuple[int, int]:
    topics = [{"topic": topic, "partitions": [{"partition": 0, "leader_epoch": epoch}]}]
    found = side.call_leader(topic, 0, "OffsetForLeaderEpoch", 3, replica_id=-1, topics=topics).topics[0].partitions[0]
    return found.leader_epoch, found.end_offset


def ask_leader(side: Side, topic: str, name: str, version: int, /, **request: object) -> Fields:
    """Sends a request once, and accepts errors."""
    with contextlib.closing(side.client(side.leader(topic).node_id)) as client:
        return call_once(client.connection, name, version, **request)


def try_produce(side: Side, topic: str, batch: bytes) -> Fields:
    response = ask_leader(side, topic, "Produce", 9, **one_batch(topic, batch))
    result: Fields = response.responses[0].partition_responses[0]
    return result


def delete_records(side: Side, topic: str, offset: int) -> str:
    topics = [{"name": topic, "partitions": [{"partition_index": 0, "offset": offset}]}]
    return str(ask_leader(side, topic, "DeleteRecords", 1, topics=topics, timeout_ms=60_000).topics[0].partitions[0].error_code)

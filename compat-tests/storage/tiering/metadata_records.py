"""Reads and writes the records of __remote_log_metadata, without the product's codec."""

import contextlib
import dataclasses
import struct
import time

from harness.cursor import Cursor
from harness.request_fields import NO_TAGS, compact_array, compact_text
from harness.record_batch import record_batch
from harness.tiering import EARLIEST, LATEST, METADATA_TOPIC, Topic

COPY_STARTED, COPY_FINISHED, DELETE_STARTED, DELETE_FINISHED = range(4)
PARTITIONS = 3  # As in quick_settings().
SEGMENT, UPDATE = b"\1\0\0", b"\1\1\0"
NULL = b"\0"


@dataclasses.dataclass
class Segment:
    start: int
    last: int
    broker: int
    epochs: list[int]
    state: int = COPY_STARTED


def values_in(metadata: Topic, partition: int) -> list[bytes]:
    """Begins again if the partition is trimmed meanwhile."""
    while True:
        start = metadata.offset(EARLIEST, partition)
        try:
            return list(metadata.read(start, partition).values())
        except AssertionError:
            if metadata.offset(EARLIEST, partition) == start:
                raise


def segments_of(topic: Topic, state: int | None = COPY_FINISHED) -> list[Segment]:
    """Returns the topic's segments that are in this state now, or all of them."""
    with contextlib.closing(Topic(",".join(topic.addresses), METADATA_TOPIC)) as metadata:
        values = [value for partition in range(PARTITIONS) for value in values_in(metadata, partition)]
    segments: dict[bytes, Segment] = {}
    for cursor in map(Cursor, values):
        kind, _, (topic_id, _, segment_id) = cursor.take("3s"), cursor.compact_string(), cursor.take("16six16sx")
        if topic_id != topic.topic_id:
            continue
        if kind == SEGMENT:
            start, last, broker = cursor.take("qqi16x")
            segments.setdefault(segment_id, Segment(start, last, broker, [cursor.take("i9x") for _ in range(cursor.uvarint() - 1)]))
        elif segment_id in segments:  # Its first record may be trimmed.
            segments[segment_id].state = max(segments[segment_id].state, cursor.data[-2])
    return [one for one in segments.values() if state in (None, one.state)]


def finished_upload(topic: Topic, offset: int, timestamp_ms: int) -> tuple[bytes, bytes]:
    """Returns the two values that describe a segment of partition 0 with one offset, in leader epoch 0."""
    segment_id = compact_text(topic.name) + struct.pack(">16sixqqx", topic.topic_id, 0, offset + 1, offset + 1)
    started = (struct.pack(">qqiqq", offset, offset, 1, timestamp_ms, timestamp_ms) + compact_array([struct.pack(">iqx", 0, offset)])
               + struct.pack(">i", 1 << 30) + NULL + bytes([COPY_STARTED]))
    finished = struct.pack(">iq", 1, timestamp_ms) + NULL + bytes([COPY_FINISHED])
    return SEGMENT + segment_id + started + NO_TAGS, UPDATE + segment_id + finished + NO_TAGS


def outgrow(metadata: Topic, partition: int, count: int = 10_000) -> int:
    """Repeats the first update in a partition of the metadata topic, which changes nothing.  Returns the new end."""
    values = values_in(metadata, partition)
    batch = record_batch([next(value for value in values if value.startswith(UPDATE))] * 1000, int(time.time() * 1000))
    for _ in range(count // 1000):
        metadata.produce(batch, partition)
    return metadata.offset(LATEST, partition)


def used_partitions(metadata: Topic) -> list[int]:
    return [partition for partition in range(PARTITIONS) if metadata.offset(LATEST, partition) > 0]

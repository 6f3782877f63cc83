"""Reads Cruise Control's topic with kcat."""

import collections
import struct
import subprocess
import typing

from harness.cursor import Cursor

TOPIC = "__CruiseControlMetrics"


class Metric(typing.NamedTuple):
    type: int
    time: int
    broker: int
    topic: str | None
    partition: int | None
    value: float
    stored_in: int  # The partition of the record.
    encoded: bytes


def take_bytes(cursor: Cursor) -> bytes:
    return bytes(cursor.take(f"{cursor.take('i')}s"))


def decode(stored_in: int, timestamp: int, key: str, encoded: bytes) -> Metric:
    cursor = Cursor(encoded)
    scope, version, kind, time, broker = cursor.take("bbbqi")
    topic = take_bytes(cursor).decode() if scope > 0 else None
    partition = cursor.take("i") if scope == 2 else None
    value, = struct.unpack(">d", encoded[cursor.at:])
    metric = Metric(kind, time, broker, topic, partition, value, stored_in, encoded)
    assert (version, timestamp, key) == (0, time, topic if scope == 1 else str(broker)), (key, metric)
    return metric


def read_reports(address: str, broker: int = 1, topic: str = TOPIC, offset: str = "beginning") -> list[list[Metric]]:
    """Returns the reports of a broker that are complete, oldest first.  Returns none if the topic does not exist."""
    command = ["kcat", "-C", "-b", address, "-t", topic, "-o", offset, "-e", "-q", "-X", "fetch.wait.max.ms=10", "-f", "%p %T %k\n%R%s"]
    output = subprocess.run(command, capture_output=True, timeout=300, check=False).stdout
    cursor = Cursor(output)
    by_time = collections.defaultdict(list)
    while cursor.at < len(output):
        stored_in, timestamp, key = cursor.take(f"{output.index(10, cursor.at) + 1 - cursor.at}s").decode().split()
        metric = decode(int(stored_in), int(timestamp), key, take_bytes(cursor))
        if metric.broker == broker:
            by_time[metric.time].append(metric)
    return [by_time[time] for time in sorted(by_time)[:-1]]


def value_of(report: list[Metric], kind: int, topic: str | None = None, partition: int | None = None) -> float:
    """Returns 0 for a metric that is missing."""
    return max((one.value for one in report if (one.type, one.topic, one.partition) == (kind, topic, partition)), default=0)

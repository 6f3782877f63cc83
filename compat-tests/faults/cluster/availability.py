"""Judges whether a cluster under faults stayed available.

No healthy broker is fenced, and a partition with enough healthy replicas acknowledges again within the session time-out
and GRACE_SECONDS.  All times are those of the wall clock, like the timestamps of the metadata log.
"""

import contextlib
import itertools
import pathlib
import threading
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from harness.cluster.cluster import Cluster
from harness.cursor import Cursor
from harness.kafka_messages import create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import HEADER, values_of

TOPIC, PARTITIONS = "probed", 3
GRACE_SECONDS = 3
PROBE_INTERVAL_SECONDS, PROBE_SECONDS_MAX = 0.1, 2
CONTROL_BATCH = 0x20
FENCE_BROKER_RECORD, BROKER_REGISTRATION_CHANGE_RECORD = 7, 17
FENCED_TAG = 0


class Harm(NamedTuple):
    """One fault of the schedule."""

    name: str
    began: float
    healed: float
    nodes: frozenset[int]
    has_too_few_replicas: bool


class Fencing(NamedTuple):
    at: float
    broker: int


class Pause(NamedTuple):
    """A time in which a partition had enough healthy replicas and acknowledged nothing."""

    seconds: float
    partition: int
    fault: str
    began: float


class Probes:
    """Sends records with acks=all to every partition on every broker, so that no client's time-out counts as a pause."""

    def __init__(self, cluster: Cluster) -> None:
        with RawConnection(cluster.nodes[0].address, timeout=30) as connection:
            error = create_topic(connection, TOPIC, PARTITIONS, replicas=3)
            assert error == 0, f"CreateTopics: error {error}"
        cluster.wait_until_whole(TOPIC, PARTITIONS)
        self.acknowledged: list[list[float]] = [[time.time()] for _ in range(PARTITIONS)]
        self.stopping = threading.Event()
        for node, partition in itertools.product(cluster.nodes, range(PARTITIONS)):
            threading.Thread(target=self.probe, args=(node.address, partition), daemon=True).start()

    def probe(self, address: str, partition: int) -> None:
        batch = record_batch([b"probe"], int(time.time() * 1000))
        while not self.stopping.wait(PROBE_INTERVAL_SECONDS):
            with contextlib.suppress(OSError), RawConnection(address, PROBE_SECONDS_MAX) as connection:
                while response := produce(connection, TOPIC, partition, batch):
                    if response.error == 0:
                        self.acknowledged[partition].append(time.time())
                    if self.stopping.wait(PROBE_INTERVAL_SECONDS):
                        return

    def wait_for_progress(self, since: float) -> None:
        """Without this wait, the pauses of two faults could count as one."""
        eventually("each partition acknowledges again", lambda: all(times[-1] > since for times in self.acknowledged), 90)

    def stop(self) -> list[list[float]]:
        """Returns for each partition the times of its acknowledgements, and then the present time."""
        self.stopping.set()
        return [[*sorted(times), time.time()] for times in self.acknowledged]


def fault_at(harms: Sequence[Harm], at: float) -> str:
    return next((harm.name for harm in reversed(harms) if harm.began <= at), "no fault")


def pauses(acknowledged: Sequence[Sequence[float]], harms: Sequence[Harm]) -> Iterator[Pause]:
    outages = [harm for harm in harms if harm.has_too_few_replicas]
    for partition, times in enumerate(acknowledged):
        for before, after in itertools.pairwise(times):
            began = max([before, *(harm.healed for harm in outages if harm.began < after)])
            yield Pause(after - began, partition, fault_at(harms, min(after, began + 1)), began)


def fenced_broker(record: bytes) -> int | None:
    cursor = Cursor(record)
    _, record_type, _ = cursor.uvarint(), cursor.uvarint(), cursor.uvarint()
    if record_type not in (FENCE_BROKER_RECORD, BROKER_REGISTRATION_CHANGE_RECORD):
        return None
    broker, _ = cursor.take("iq")
    change = cursor.tags().get(FENCED_TAG)
    return broker if record_type == FENCE_BROKER_RECORD or (change and change.take("b") == 1) else None


def fencings(metadata_dir: pathlib.Path) -> Iterator[Fencing]:
    """Reads them from a whole metadata log, so that none is missed however short it was."""
    segments = sorted(metadata_dir.glob("__cluster_metadata-0/*.log"))
    assert int(segments[0].stem) == 0, f"the metadata log begins with {segments[0]}"
    data, at = b"".join(segment.read_bytes() for segment in segments), 0
    while len(data) - at >= HEADER.size:
        base, length, _, _, _, attributes, _, _, timestamp_ms, *_, count = HEADER.unpack_from(data, at)
        batch, at = data[at:at + 12 + length], at + 12 + length
        if attributes & CONTROL_BATCH or at > len(data):
            continue
        brokers = (fenced_broker(record) for _, record in values_of(batch, base, count))
        yield from (Fencing(timestamp_ms / 1000, broker) for broker in brokers if broker is not None)


def complaints(all_pauses: Sequence[Pause], all_fencings: Sequence[Fencing], harms: Sequence[Harm],
               session_seconds: float) -> Iterator[str]:
    for pause in all_pauses:
        if pause.seconds > session_seconds + GRACE_SECONDS:
            yield (f"{clock_time(pause.began)}, {pause.fault}: partition {pause.partition} acknowledged nothing for "
                   f"{pause.seconds:.1f} s")
    for at, broker in all_fencings:
        # The session of a broker can expire just after its fault has ended.
        if not any(broker in harm.nodes and harm.began - 0.001 <= at <= harm.healed + session_seconds for harm in harms):
            yield f"{clock_time(at)}, {fault_at(harms, at)}: the healthy broker {broker} was fenced"


def clock_time(at: float) -> str:
    """Formats a time as the logs of the nodes do."""
    return time.strftime("%H:%M:%S", time.gmtime(at)) + f".{int(at % 1 * 1000):03}"

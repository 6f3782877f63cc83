"""Compares the report of a failover with the logs of both clusters and with the history of the clients."""

import struct
import typing
from collections.abc import Iterable, Iterator
from typing import Any

from harness.cluster.link_side import Side, offsets_of
from harness.history.history import FINAL, History
from harness.record_reader import HEADER, values_of

TRANSACTIONAL, CONTROL = 0x10, 0x20
MARKER_TYPE_AT = HEADER.size + 7  # After the record's length, attributes, two deltas, key length and key version.


class Batch(typing.NamedTuple):
    offsets: range
    producer_id: int
    is_transactional: bool
    commits: bool | None  # None unless it is a marker.
    values: dict[int, str]  # By offset.
    data: bytes

    @staticmethod
    def parse(data: bytes) -> "Batch":
        base, _, _, _, _, attributes, _, _, _, producer_id, _, _, count = HEADER.unpack_from(data)
        if attributes & CONTROL:
            return Batch(offsets_of(data), producer_id, True, struct.unpack_from(">h", data, MARKER_TYPE_AT)[0] == 1, {}, data)
        values = {offset: value.decode() for offset, value in values_of(data, base, count)}
        return Batch(offsets_of(data), producer_id, bool(attributes & TRANSACTIONAL), None, values, data)


Logs = dict[str, list[Batch]]  # By partition, as in a history.


def read_logs(side: Side, partitions: Iterable[tuple[str, int]]) -> Logs:
    return {f"{topic}-{partition}": [Batch.parse(data) for data in side.batches(topic, partition)] for topic, partition in partitions}


def place(reported: Any) -> str:
    return f"{reported['topic']}-{reported['partition']}"


class Failover:
    """`old` and `new` are the logs of the source and of the destination.  The report may have further partitions."""

    def __init__(self, report: Any, old: Logs, new: Logs) -> None:
        self.report, self.old, self.new = report, old, new
        self.cuts = {place(end): end["begin"] for end in report["ends"]}

    def copied(self, partition: str) -> list[Batch]:
        return [batch for batch in self.old[partition] if batch.offsets.start < self.cuts[partition]]

    def after_cut(self, logs: Logs, partition: str) -> list[Batch]:
        return [batch for batch in logs[partition] if batch.offsets.start >= self.cuts[partition]]

    def check_ends(self) -> None:
        """The logs are equal up to the reported end of each copy, and no further."""
        known_ends = {place(end): end["end"] for end in self.report["ends"]}
        for partition, batches in self.old.items():
            common = 0
            for original, copy in zip(batches, self.new[partition], strict=False):
                if original.data != copy.data:
                    break
                common = original.offsets.stop
            assert common == self.cuts[partition], f"{partition} is equal up to {common}, the report says {self.cuts[partition]}"
            assert known_ends[partition] <= batches[-1].offsets.stop, f"the source never had {partition}@{known_ends[partition]}"

    def ended_transactions(self) -> Iterator[tuple[int, bool | None, str, int, int]]:
        """Yields what was open at the end of each copy, with the outcome that the producer's next batch gives it."""
        for partition in self.old:
            open_from: dict[int, int] = {}
            for batch in self.copied(partition):
                if batch.commits is not None:
                    open_from.pop(batch.producer_id, None)
                elif batch.is_transactional:
                    open_from.setdefault(batch.producer_id, batch.offsets.start)
            for producer_id, begin in open_from.items():
                commits = next((one.commits for one in self.after_cut(self.new, partition) if one.producer_id == producer_id), None)
                yield producer_id, commits, partition, begin, self.cuts[partition]

    def reported_transactions(self) -> set[tuple[int, bool, str, int, int]]:
        return {(one["producer_id"], one["is_committed"], place(part), part["begin"], part["end"])
                for one in self.report["transactions"] for part in one["partitions"] if place(part) in self.old}

    def check_transactions(self) -> None:
        found, reported = set(self.ended_transactions()), self.reported_transactions()
        assert found == reported, f"only in the logs: {found - reported}; only in the report: {reported - found}"

    def reported_losses(self) -> set[str]:
        """Returns the values after the cuts and in aborted ranges, without those that a producer has sent again."""
        batches = [batch for partition in self.old for batch in self.after_cut(self.old, partition)]
        for producer_id, is_committed, partition, begin, _ in self.reported_transactions():
            if not is_committed:
                batches += [one for one in self.copied(partition) if one.producer_id == producer_id and one.offsets.start >= begin]
        again = {value for partition in self.new for batch in self.after_cut(self.new, partition) for value in batch.values.values()}
        return {value for batch in batches for value in batch.values.values()} - again

    def check_losses(self, history: History) -> int:
        """Returns the number of records that clients knew as committed, and that consumers do not get any more."""
        committed = {record.value for record in history.records.values() if record.is_committed}
        lost = committed - {event["value"] for event in history.polls_of(FINAL)}
        reported = committed & self.reported_losses()
        assert lost == reported, f"lost, but not reported: {sorted(lost - reported)}; reported, but not lost: {sorted(reported - lost)}"
        return len(lost)

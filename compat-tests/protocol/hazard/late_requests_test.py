#!/usr/bin/env python3
# test compat/late-requests tier=deep seconds=180: {broker} run --set offsets.topic.num.partitions=2 --set
#   transaction.state.log.num.partitions=2 -- {}
"""The network delays a request of one transaction until the next transaction of the same producer has begun.

With transaction version 2 (KIP-890) each transaction has its own epoch, and the late request changes nothing.  With version 1
it can: version-1-outcomes.txt has what Apache Kafka does.  WRITE_OUTCOMES=1 with BROKER_KIND=kafka writes that file anew.
"""

import contextlib
import dataclasses
import enum
import os
import pathlib
import typing
import unittest
from collections.abc import Callable, Iterator

from harness.kafka_messages import LATEST, create_topic, offset_at
from harness.raw_connection import RawConnection
from protocol.hazard.holding_relay import HoldingRelay, holding_relay
from protocol.hazard.scripted_producer import (GROUP_KEY, TRANSACTION_KEY, WAIT_S, Api, Error, ScriptedProducer, committed_offset,
                                               find_coordinator, read_committed)

HERE = pathlib.Path(__file__).resolve().parent
BOOTSTRAP = os.environ["MUIR_BOOTSTRAP"]
OUTCOMES = HERE / "version-1-outcomes.txt"
# In Muir a late copy of a stored batch does not block the next batch: docs/reference/deviations.md#transactions.
DEVIATIONS = ["Produce.retries.added                 intended late=NONE changed=no errors=- "
              "records=first-0,first-1,next-0,next-1 offsets=2,-1"]
RESPONSE_HEADER_BYTES = 5
# Partitions: where the first transaction begins, where its late request goes, and one that it does not use.
START, SAME, OTHER = 0, 1, 2
# Groups whose names differ by one in the last letter are in different partitions of __consumer_offsets.
GROUPS = {SAME: "late-a", OTHER: "late-b"}
FIRST_OFFSET, NEXT_OFFSET = 1, 2


class Reaction(enum.Enum):
    """What the producer does when its request gets no response."""
    RETRIES = "retries"
    ABORTS = "aborts"


class Progress(enum.Enum):
    """What the next transaction has done when the late request arrives."""
    ADDED = "added"          # It has added the partition and the group of the first one.
    WRITTEN = "written"      # It has written a record and an offset to them.
    ELSEWHERE = "elsewhere"  # It has written to another partition and another group.


@dataclasses.dataclass(frozen=True)
class Case:
    late: Api
    commit: bool  # Whether the first transaction commits.  The next does the opposite of a late EndTxn, else it commits.
    reaction: Reaction
    progress: Progress

    def __str__(self) -> str:
        request = self.late.name + (("-commit" if self.commit else "-abort") if self.late == Api.EndTxn else "")
        return f"{request}.{self.reaction.value}.{self.progress.value}"

    @property
    def first_commits(self) -> bool:
        return self.commit and self.reaction == Reaction.RETRIES

    @property
    def next_commits(self) -> bool:
        return not (self.late == Api.EndTxn and self.commit)

    @property
    def next_partition(self) -> int:
        return OTHER if self.progress == Progress.ELSEWHERE else SAME


def all_cases() -> Iterator[Case]:
    for progress in Progress:
        yield Case(Api.EndTxn, False, Reaction.RETRIES, progress)
        for reaction in Reaction:
            yield from (Case(api, True, reaction, progress) for api in Api)


class Visible(typing.NamedTuple):
    """What a read_committed consumer sees in the end."""
    records: list[str]
    offsets: list[int]  # The committed offset of each group.


@dataclasses.dataclass
class Outcome:
    late_error: Error
    has_changed: bool  # Whether the late request changed the transaction's state, a partition or an offset.
    errors: list[Error]  # The errors that the next transaction gets after the late request.
    visible: Visible

    def __str__(self) -> str:
        return (f"late={self.late_error.name} changed={'yes' if self.has_changed else 'no'} "
                f"errors={','.join(error.name for error in self.errors) or '-'} "
                f"records={','.join(self.visible.records) or '-'} offsets={','.join(map(str, self.visible.offsets))}")


def intended(case: Case) -> Visible:
    """Returns what the producer means to be visible."""
    records, offsets = [], dict.fromkeys(GROUPS, -1)
    if case.first_commits:
        records += ["first-0", "first-1"]
        offsets[SAME] = FIRST_OFFSET
    if case.next_commits:
        records += ["next-0", "next-1"]
        offsets[case.next_partition] = NEXT_OFFSET
    return Visible(records, list(offsets.values()))


def succeed(error: Error) -> None:
    if error != Error.NONE:
        raise AssertionError(f"a request before the late one failed with {error.name}")


class Script:
    """Plays one case, with a topic and a transactional id of its own."""

    def __init__(self, case: Case, relay: HoldingRelay, producer: ScriptedProducer, reader: RawConnection) -> None:
        self.case, self.relay, self.producer, self.reader = case, relay, producer, reader
        # A version 2 producer adds nothing explicitly, unless the case is about that.
        self.adds = (producer.transaction_version == 1 or case.progress == Progress.ADDED
                     or case.late in (Api.AddPartitionsToTxn, Api.AddOffsetsToTxn))

    def play(self) -> Outcome:
        self.first_transaction()
        self.begin_next_transaction()
        before = self.snapshot()
        late_error = self.producer.error_in(self.case.late, self.relay.release()[RESPONSE_HEADER_BYTES:])
        has_changed = self.snapshot() != before
        errors = [error for error in self.finish_next_transaction() if error != Error.NONE]
        return Outcome(late_error, has_changed, errors, self.visible())

    def first_transaction(self) -> None:
        producer = self.producer
        if self.adds:
            succeed(producer.add_partition(START))
        succeed(producer.produce(START, "first-0"))
        requests: list[Callable[[], Error]] = [
            lambda: producer.add_partition(SAME) if self.adds else Error.NONE,
            lambda: producer.produce(SAME, "first-1"),
            lambda: producer.add_group(GROUPS[SAME]) if self.adds else Error.NONE,
            lambda: producer.commit_offset(GROUPS[SAME], FIRST_OFFSET),
            lambda: producer.end(self.case.commit)]
        self.relay.hold_next(self.case.late)
        for request in requests:
            try:
                succeed(request())
            except ConnectionError:
                if self.case.reaction == Reaction.ABORTS:
                    return succeed(producer.end(False))
                succeed(request())

    def begin_next_transaction(self) -> None:
        partition = self.case.next_partition
        if self.adds:
            succeed(self.producer.add_partition(partition))
            succeed(self.producer.add_group(GROUPS[partition]))
        if self.case.progress != Progress.ADDED:
            for error in self.write_next():
                succeed(error)

    def write_next(self) -> list[Error]:
        partition = self.case.next_partition
        return [self.producer.produce(partition, "next-0"), self.producer.commit_offset(GROUPS[partition], NEXT_OFFSET)]

    def finish_next_transaction(self) -> list[Error]:
        """Goes on after an error, so that the outcome has all of them."""
        errors = self.write_next() if self.case.progress == Progress.ADDED else []
        return [*errors, self.producer.produce(self.case.next_partition, "next-1"), self.producer.end(self.case.next_commits)]

    def offsets(self) -> list[int]:
        return [committed_offset(self.reader, group, self.producer.name) for group in GROUPS.values()]

    def snapshot(self) -> object:
        transaction = self.producer.settled()
        partitions = [read_committed(self.reader, self.producer.name, index) for index in (START, SAME, OTHER)]
        # Pending offsets show only in the length of the log.
        groups = [offset_at(self.reader, "__consumer_offsets", index, LATEST) for index in range(len(GROUPS))]
        return transaction, partitions, groups, self.offsets()

    def visible(self) -> Visible:
        records = []
        for index in (START, SAME, OTHER):
            partition = read_committed(self.reader, self.producer.name, index)
            if partition.last_stable_offset != partition.high_watermark:
                raise AssertionError(f"a transaction hangs in partition {index}: {partition}")
            records += partition.committed
        return Visible(records, self.offsets())


def play(case: Case, transaction_version: int, relay: HoldingRelay) -> Outcome:
    name = f"v{transaction_version}.{case}"
    with RawConnection(BOOTSTRAP, WAIT_S) as reader:
        succeed(Error(create_topic(reader, name, partitions=3)))
        for index in (START, SAME, OTHER):
            read_committed(reader, name, index)
        with contextlib.closing(ScriptedProducer(relay.address, name, transaction_version)) as producer:
            return Script(case, relay, producer, reader).play()


class LateRequest(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.relay = self.enterContext(holding_relay(BOOTSTRAP))
        with RawConnection(BOOTSTRAP, WAIT_S) as connection:
            find_coordinator(connection, "late", TRANSACTION_KEY)
            for group in GROUPS.values():
                find_coordinator(connection, group, GROUP_KEY)
                committed_offset(connection, group, "late")

    def test_changes_nothing_with_version_2(self) -> None:
        for case in all_cases():
            with self.subTest(str(case)):
                fenced = Error.INVALID_PRODUCER_EPOCH if case.late in (Api.Produce, Api.TxnOffsetCommit) else Error.PRODUCER_FENCED
                self.assertEqual(str(play(case, 2, self.relay)), str(Outcome(fenced, False, [], intended(case))))

    def test_does_what_it_does_in_kafka_with_version_1(self) -> None:
        lines = []
        for case in sorted(all_cases(), key=str):
            outcome = play(case, 1, self.relay)
            lines.append(f"{case!s:37} {'intended' if outcome.visible == intended(case) else 'WRONG':8} {outcome}")
        recorded = OUTCOMES.read_text(encoding="utf-8").splitlines()
        comments = [line for line in recorded if line.startswith("#")]
        if os.environ.get("WRITE_OUTCOMES") and os.environ["BROKER_KIND"] == "kafka":
            OUTCOMES.write_text("\n".join([*comments, *lines, ""]), encoding="utf-8")
        else:
            deviations = {} if os.environ["BROKER_KIND"] == "kafka" else {line.split()[0]: line for line in DEVIATIONS}
            self.assertEqual("\n".join(lines), "\n".join(deviations.get(line.split()[0], line) for line in recorded[len(comments):]))


if __name__ == "__main__":
    unittest.main()

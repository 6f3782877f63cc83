#!/usr/bin/env python3
"""check_transactions.py HISTORY: prints what is wrong with what transactional clients did and saw.

history.py describes the format, and docs/internals/testing.md the checks.
"""

import bisect
import collections
import itertools
import math
import pathlib
import sys
import typing
from collections.abc import Callable, Iterator

from harness.history.dependency_cycles import dependency_cycles
from harness.history.history import FINAL, FINAL_UNCOMMITTED, Event, History, Record, read_events

SHOWN_MAX = 5  # The report shows this many complaints of each check.


class Complaint(typing.NamedTuple):
    check: str
    text: str


def place(event: Event) -> str:
    return f"{event['partition']}@{event['offset']}"


def read_by(event: Event) -> str:
    if event["op"] == "fetched":
        return f"group {event['group']} has the offset {place(event)}"
    return f"{event['reader']} polled {event['value']} at {place(event)}"


def broken_clients(history: History) -> Iterator[str]:
    for event in history.by_op["broken"]:
        yield f"{event['who']} at {event['at'] / 1e9:.1f} s: {event['why']}"


def aborted_reads(history: History) -> Iterator[str]:
    for event in history.committed_polls + history.by_op["fetched"]:
        if (writer := history.writer_of(event)) and not writer.may_commit:
            yield f"{read_by(event)} of {writer.name}, which did not commit"
    for event in history.by_op["poll"]:
        record = history.records.get(event["value"])
        if record is None or record.partition != event["partition"]:
            yield f"{read_by(event)}, which was never sent there"
        elif record.has_failed:
            yield f"{read_by(event)}, which was refused"
    for transaction in history.transactions.values():
        if transaction.is_refused and transaction.committed_at < math.inf:
            yield f"the commit of {transaction.name} was acknowledged, although it was fenced or aborted"


def inconsistent_offsets(history: History) -> Iterator[str]:
    acknowledged = [{**event, "partition": history.records[event["value"]].partition} for event in history.by_op["ok"]]
    values: dict[tuple[str, int], str] = {}
    for event in acknowledged + history.by_op["poll"]:
        first = values.setdefault((event["partition"], event["offset"]), event["value"])
        if event["offset"] >= 0 and first != event["value"]:
            yield f"{place(event)} is {first} and {event['value']}"


def duplicates(history: History) -> Iterator[str]:
    for event in history.by_op["poll"]:
        if (record := history.records.get(event["value"])) and record.offset != event["offset"]:
            yield f"{record} is also at {place(event)}"


def missing_records(history: History) -> Iterator[tuple[str, Record, bool]]:
    """Yields a final reader, a record that it had to read and did not, and whether a reader got as far as that record."""
    uncommitted_polls = [event for event in history.by_op["poll"] if event["reader"] in history.uncommitted_readers]
    for reader, polls in (FINAL, history.committed_polls), (FINAL_UNCOMMITTED, uncommitted_polls):
        highest: dict[str, int] = collections.defaultdict(lambda: -1)
        for event in polls:
            highest[event["partition"]] = max(highest[event["partition"]], event["offset"])
        found = {event["value"] for event in history.polls_of(reader)}
        for record in history.records.values():
            is_due = record.is_committed if reader == FINAL else record.is_stored
            if is_due and record.value not in found and record.partition not in history.compacted:
                yield reader, record, record.offset is not None and record.offset <= highest[record.partition]


def lost_writes(history: History) -> Iterator[str]:
    for reader, record, is_passed in missing_records(history):
        if is_passed:
            yield f"{reader} did not get {record}"


def unseen_writes(history: History) -> Iterator[str]:
    for reader, record, is_passed in missing_records(history):
        if not is_passed:
            yield f"{reader} did not reach {record}"
    for event in history.by_op["end"]:
        if event["reader"] == FINAL and event["stable"] < event["high"]:
            yield f"a transaction stays open at {event['partition']}@{event['stable']}"


class DueOffsets:
    """The offsets of the records that a reader must not skip."""

    def __init__(self, history: History) -> None:
        self.uncommitted_readers = history.uncommitted_readers
        self.offsets: dict[tuple[bool, str], list[int]] = collections.defaultdict(list)
        kept = {record for record in history.last_of_each_key().values() if not record.is_tombstone}
        for record in history.records.values():
            if record.offset is not None and (record.partition not in history.compacted or record in kept):
                self.offsets[True, record.partition].append(record.offset)
                if record.is_committed:
                    self.offsets[False, record.partition].append(record.offset)
        for offsets in self.offsets.values():
            offsets.sort()

    def first_skipped(self, event: Event, position: int) -> int | None:
        """Returns the first such offset from `position` on, if it lies before that of the event."""
        offsets = self.offsets[event["reader"] in self.uncommitted_readers, event["partition"]]
        index = bisect.bisect_left(offsets, position)
        return offsets[index] if index < len(offsets) and offsets[index] < event["offset"] else None


def with_positions(history: History, op: str) -> Iterator[tuple[Event, int]]:
    """Yields the events of one kind, each with the position of its reader after the seeks and polls before it."""
    positions: dict[tuple[str, str], int] = collections.defaultdict(int)
    for event in history.events:
        if event["op"] == op:
            yield event, positions[event["reader"], event["partition"]]
        if event["op"] in ("seek", "poll"):
            positions[event["reader"], event["partition"]] = event["offset"] + (event["op"] == "poll")


def poll_order(history: History) -> Iterator[str]:
    due = DueOffsets(history)
    for event, position in with_positions(history, "poll"):
        if event["offset"] < position:
            yield f"{read_by(event)}, before its position {position}"
        elif event["reader"] not in (FINAL, FINAL_UNCOMMITTED) and (skipped := due.first_skipped(event, position)) is not None:
            yield f"{read_by(event)} and skipped offset {skipped}"


def send_order(history: History) -> Iterator[str]:
    last: dict[tuple[str, str], tuple[int, Record]] = {}
    for record in history.records.values():
        if record.offset is not None:
            offset, earlier = last.get((record.client, record.partition), (-1, record))
            if record.offset < offset:
                yield f"{record} was sent after {earlier}"
            last[record.client, record.partition] = record.offset, record


def precommitted_reads(history: History) -> Iterator[str]:
    for event in history.committed_polls + history.by_op["fetched"]:
        writer = history.writer_of(event)
        if writer and (event.get("txn") == writer.name or event["at"] < writer.commit_at < math.inf):
            yield f"{read_by(event)} before {writer.name} began to commit"


def torn_transactions(history: History) -> Iterator[str]:
    visible = {event["value"] for event in history.polls_of(FINAL)}
    with_visible_offsets = {event.get("writer") for event in history.by_op["fetched"]}
    for transaction in history.transactions.values():
        shown = [str(record) for record in transaction.records if record.value in visible]
        shown += ["an offset"] * (transaction.name in with_visible_offsets)
        hidden = [record for record in transaction.records if record.value not in visible and record.partition not in history.compacted]
        if shown and hidden:
            yield f"{transaction.name} shows {shown[0]}, but not {hidden[0]}"


def acknowledged_offsets(history: History) -> Iterator[str]:
    for event in history.by_op["ok"]:
        record = history.records[event["value"]]
        if event["offset"] >= 0 and event["offset"] != record.offset:
            yield f"{record} was acknowledged at offset {event['offset']}"


def ends_of_each_reader(history: History) -> Iterator[str]:
    """Readers are not compared with each other: one of them may still ask a former leader."""
    floors: dict[tuple[str, str, str], int] = collections.defaultdict(int)
    for event in history.events:
        if event["op"] == "poll":
            for end in ("high",) if event["reader"] in history.uncommitted_readers else ("high", "stable"):
                key = event["reader"], event["partition"], end
                floors[key] = max(floors[key], event["offset"] + 1)
        elif event["op"] == "end":
            for end in event.keys() & {"high", "stable"}:
                key = event["reader"], event["partition"], end
                if event[end] < floors[key]:
                    yield f"for {event['reader']} the {end} end of {event['partition']} went from {floors[key]} to {event[end]}"
                floors[key] = max(floors[key], event[end])


def order_of_ends(history: History) -> Iterator[str]:
    """The last stable offset is at most the high watermark, and that is at most the end that the log has at last."""
    log_ends = {event["partition"]: event["high"] for event in history.by_op["end"] if event["reader"] == FINAL}
    for event in history.by_op["end"]:
        ends = [end for end in (event.get("stable"), event.get("high"), log_ends.get(event["partition"])) if end is not None]
        if ends != sorted(ends):
            yield f"for {event['reader']} the ends of {event['partition']} are out of order: {ends}"


def stable_ends(history: History) -> Iterator[str]:
    """The last stable offset does not pass a record of a transaction that commits later."""
    first_open: dict[str, float] = collections.defaultdict(lambda: math.inf)
    for event in reversed(history.events):
        if event["op"] == "commit" and (transaction := history.transactions[event["txn"]]).is_committed:
            for record in transaction.records:
                if record.offset is not None:
                    first_open[record.partition] = min(first_open[record.partition], record.offset)
        elif event["op"] == "end" and event.get("stable", -1) > first_open[event["partition"]]:
            yield f"{event['partition']} was stable up to {event['stable']} while offset {first_open[event['partition']]} was open"


def offset_sanity(history: History) -> Iterator[str]:
    for check in acknowledged_offsets, ends_of_each_reader, order_of_ends, stable_ends:
        yield from check(history)


def group_offsets(history: History) -> Iterator[str]:
    """A group has no offset below one that was known to be committed before the request.  Workloads never commit an older one."""
    sent = {(event["txn"], event["group"], event["partition"], event["offset"]) for event in history.by_op["offsets"]}
    known_at = {name: transaction.committed_at for name, transaction in history.transactions.items()}
    for event in history.committed_polls + history.by_op["fetched"]:
        if writer := history.writer_of(event):
            known_at[writer.name] = min(known_at[writer.name], event["at"])
    commits = [(known_at[event["txn"]], event) for event in history.committed_offsets()]
    fetches = [(event["asked"], event) for event in history.by_op["fetched"]]
    floors: dict[tuple[str, str], int] = collections.defaultdict(lambda: -1)
    for _, event in sorted(fetches + commits, key=lambda pair: pair[0]):
        key = event["group"], event["partition"]
        if event["op"] == "offsets":
            floors[key] = max(floors[key], event["offset"])
        elif event["offset"] >= 0 and (event.get("writer"), *key, event["offset"]) not in sent:
            yield f"{read_by(event)}, which was never sent"
        elif event["offset"] < floors[key] and not event.get("may_be_stale"):
            yield f"{read_by(event)} after {floors[key]} was committed"


def copies(history: History) -> Iterator[str]:
    """The copies of a partition go to one partition, so its order is also that of each key."""
    copied = {event["partition"] for event in history.by_op["copied"]}
    final = [history.records[event["value"]] for event in history.polls_of(FINAL) if event["value"] in history.records]
    sources = {record.value: (index, record) for index, record in enumerate(final) if record.partition in copied}
    counts = collections.Counter(record.copies for record in final if record.copies)
    for _, source in sources.values():
        if counts[source.value] != 1:
            yield f"{source} has {counts[source.value]} copies"
    last: dict[str, int] = {}
    for record in final:
        if record.copies in sources:
            index, source = sources[record.copies]
            if index < last.get(source.partition, -1):
                yield f"{record}, the copy of {source}, follows the copy of a later record"
            last[source.partition] = index
        elif record.copies:
            yield f"{record} is a copy of {record.copies}, which is not in the input"


def positions_after_aborts(history: History) -> Iterator[str]:
    """With Kafka a consumer keeps its position."""
    due = DueOffsets(history)
    for event, position in with_positions(history, "position"):
        if event["offset"] < position:
            yield f"{event['reader']} was rewound from {position} to {place(event)}"
        elif due.first_skipped(event, position) is not None:
            yield f"{event['reader']} jumped from {position} to {place(event)}"


def compaction(history: History) -> Iterator[str]:
    """A table that is built from the final polls has the last committed value of each key."""
    polled = (history.records.get(event["value"]) for event in history.polls_of(FINAL))
    table = {(record.partition, record.key): record for record in polled if record and record.partition in history.compacted}
    expected = history.last_of_each_key()
    for key in expected | table:
        found, last = table.get(key), expected.get(key)
        if found is not last and not (found is None and last and last.is_tombstone):
            yield f"{key[1]} is {found or 'missing'}, but its last committed record is {last or 'none'}"


CHECKS: dict[str, tuple[str, Callable[[History], Iterator[str]]]] = {
    "C0": ("broken client", broken_clients),
    "C1": ("aborted read", aborted_reads),
    "C2": ("inconsistent offsets", inconsistent_offsets),
    "C3": ("duplicate", duplicates),
    "C4": ("lost write", lost_writes),
    "C5": ("unseen", unseen_writes),
    "C6": ("poll order", poll_order),
    "C7": ("send order", send_order),
    "C8": ("precommitted read", precommitted_reads),
    "C9": ("torn transaction", torn_transactions),
    "C10": ("dependency cycle", dependency_cycles),
    "C11": ("offset sanity", offset_sanity),
    "C12": ("group offset", group_offsets),
    "C13": ("exactly-once copy", copies),
    "C14": ("position after abort", positions_after_aborts),
    "C16": ("compaction", compaction),
}


def complaints(history: History) -> list[Complaint]:
    return [Complaint(name, text) for name, (_, check) in CHECKS.items() for text in dict.fromkeys(check(history))]


def report(found: list[Complaint]) -> str:
    lines = []
    for check, group in itertools.groupby(found, key=lambda complaint: complaint.check):
        texts = [complaint.text for complaint in group]
        lines += [f"{check} {CHECKS[check][0]}: {text}" for text in texts[:SHOWN_MAX]]
        if len(texts) > SHOWN_MAX:
            lines.append(f"{check}: and {len(texts) - SHOWN_MAX} more")
    return "\n".join(lines) or "no complaints"


def main() -> int:
    found = complaints(History(read_events(pathlib.Path(sys.argv[1]))))
    print(report(found))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())

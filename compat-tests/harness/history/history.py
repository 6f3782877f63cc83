"""What transactional clients did and saw, arranged for the checks.

A history has one line of JSON for each event.  Each has `op`, and `at`, a time in nanoseconds of one clock.  Fields in
brackets may be missing.  A partition is written as "topic-0".  Values are unique, also those that stand for tombstones.

  compacted  partition                      its topic is compacted
  copied     partition                      each of its records is to be copied exactly once
  reader     reader isolation               read_committed if a reader has no such event
  begin      client txn
  send       client partition value [txn key tombstone copies]       `copies` is the value of the source record
  ok         value offset                   acknowledged; the offset is negative if the client does not know it
  fail       value                          certainly not written; without `ok` and `fail` the result is unknown
  offsets    txn group partition from offset      the transaction has processed the offsets [from, offset)
  commit     txn                            the client is about to commit; without this event it never commits
  committed  txn                            the commit is acknowledged
  aborted    txn                            the abort is acknowledged
  fenced     txn                            a successor has the transactional id, and the client has not tried to commit
  seek       reader partition offset        a reader starts at offset 0 without it
  poll       reader partition offset value [txn]
  position   reader partition offset        the position of a consumer after an abort
  end        reader partition [stable high]       the last stable offset and the high watermark
  fetched    group partition offset asked [writer may_be_stale]      a stable offset of a group, -1 for none; `writer` is
                                            the transaction that its metadata names; `asked` is the time of the request
  error      error                          an error that a fault explains
  broken     who why                        what must not happen to a client

The readers "final" and "final-uncommitted" read everything after the last transaction has ended.
"""

import collections
import dataclasses
import json
import math
import pathlib
import sys
from collections.abc import Iterable
from typing import Any

Event = dict[str, Any]
FINAL, FINAL_UNCOMMITTED = "final", "final-uncommitted"


def read_events(path: pathlib.Path) -> list[Event]:
    def shared(pairs: list[tuple[str, Any]]) -> Event:  # Half an hour has more than a million events.
        return {sys.intern(name): sys.intern(value) if isinstance(value, str) else value for name, value in pairs}

    decoder = json.JSONDecoder(object_pairs_hook=shared)
    with open(path, encoding="utf-8") as file:
        return [decoder.decode(line) for line in file if line.endswith("}\n")]


@dataclasses.dataclass(slots=True, eq=False)
class Transaction:
    name: str
    client: str
    began_at: float
    commit_at: float = math.inf
    committed_at: float = math.inf
    is_refused: bool = False  # Aborted or fenced.
    is_seen: bool = False     # One of its records or offsets was read at read_committed.
    records: list["Record"] = dataclasses.field(default_factory=list)

    @property
    def may_commit(self) -> bool:
        return self.commit_at < math.inf and not self.is_refused

    @property
    def is_committed(self) -> bool:
        """A commit without a response counts as soon as any of its effects is seen."""
        return self.may_commit and (self.committed_at < math.inf or self.is_seen)


@dataclasses.dataclass(slots=True, eq=False)
class Record:
    value: str
    client: str
    partition: str
    transaction: Transaction | None
    key: str | None
    is_tombstone: bool
    copies: str | None
    has_failed: bool = False
    is_stored: bool = False    # Acknowledged, or read at any isolation level.
    offset: int | None = None  # Where it was first read, or else acknowledged.

    @property
    def is_committed(self) -> bool:
        return self.transaction.is_committed if self.transaction else self.is_stored and not self.has_failed

    def __str__(self) -> str:
        return f"{self.value} at {self.partition}@{'?' if self.offset is None else self.offset}"


class History:
    def __init__(self, events: Iterable[Event]) -> None:
        self.events = sorted(events, key=lambda event: event["at"])
        self.by_op: dict[str, list[Event]] = collections.defaultdict(list)
        for event in self.events:
            self.by_op[event["op"]].append(event)
        self.compacted = {event["partition"] for event in self.by_op["compacted"]}
        self.uncommitted_readers = {FINAL_UNCOMMITTED} | {
            event["reader"] for event in self.by_op["reader"] if event["isolation"] == "read_uncommitted"}
        self.committed_polls = [event for event in self.by_op["poll"] if event["reader"] not in self.uncommitted_readers]
        self.transactions = {event["txn"]: Transaction(event["txn"], event["client"], event["at"]) for event in self.by_op["begin"]}
        self.records: dict[str, Record] = {}  # By value, in the order of sending.
        self._add_records()
        self._add_outcomes()

    def _add_records(self) -> None:
        for event in self.by_op["send"]:
            transaction = self.transactions[event["txn"]] if "txn" in event else None
            record = Record(event["value"], event["client"], event["partition"], transaction, event.get("key"),
                            event.get("tombstone", False), event.get("copies"))
            self.records[record.value] = record
            if transaction:
                transaction.records.append(record)
        for event in self.by_op["fail"]:
            self.records[event["value"]].has_failed = True
        for event in self.by_op["poll"] + self.by_op["ok"]:
            if stored := self.records.get(event["value"]):
                stored.is_stored = True
                if stored.offset is None and event["offset"] >= 0:
                    stored.offset = event["offset"]

    def _add_outcomes(self) -> None:
        for event in self.by_op["commit"]:
            self.transactions[event["txn"]].commit_at = event["at"]
        for event in self.by_op["committed"]:
            self.transactions[event["txn"]].committed_at = event["at"]
        for event in self.by_op["aborted"] + self.by_op["fenced"]:
            self.transactions[event["txn"]].is_refused = True
        for event in self.committed_polls + self.by_op["fetched"]:
            if writer := self.writer_of(event):
                writer.is_seen = True

    def writer_of(self, read: Event) -> Transaction | None:
        """Returns the transaction that wrote what a `poll` or `fetched` event has read."""
        if read["op"] == "fetched":
            return self.transactions.get(read.get("writer", ""))
        record = self.records.get(read["value"])
        return record.transaction if record else None

    def polls_of(self, reader: str) -> list[Event]:
        return [event for event in self.by_op["poll"] if event["reader"] == reader]

    def committed_offsets(self) -> list[Event]:
        """Returns the `offsets` events of committed transactions."""
        return [event for event in self.by_op["offsets"] if self.transactions[event["txn"]].is_committed]

    def last_of_each_key(self) -> dict[tuple[str, str | None], Record]:
        """Returns the last committed record of each key of each compacted partition."""
        stored = [(record.offset, record) for record in self.records.values()
                  if record.partition in self.compacted and record.is_committed and record.offset is not None]
        return {(record.partition, record.key): record for _, record in sorted(stored, key=lambda pair: pair[0])}

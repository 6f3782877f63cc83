#!/usr/bin/env python3
# test compat/exactly-once/checker tier=deep seconds=60
"""The checker itself: right histories pass, and each wrong one is flagged by exactly the checks that it breaks."""

import unittest
from typing import Any

from harness.history.check_transactions import CHECKS, complaints
from harness.history.history import FINAL, FINAL_UNCOMMITTED, Event, History

Events = list[Event]
A, B, TABLE = "a-0", "b-0", "table-0"


def event(op: str, **fields: Any) -> Events:
    return [{"op": op, **fields}]


def begin(txn: str, client: str = "") -> Events:
    return event("begin", txn=txn, client=client or txn)


def send(txn: str | None, value: str, partition: str = A, **fields: Any) -> Events:
    return event("send", client=txn or "plain", partition=partition, value=value, **({"txn": txn} if txn else {}), **fields)


def write(txn: str | None, value: str, offset: int, partition: str = A, **fields: Any) -> Events:
    return send(txn, value, partition, **fields) + event("ok", value=value, offset=offset)


def commit(txn: str) -> Events:
    return event("commit", txn=txn) + event("committed", txn=txn)


def abort(txn: str) -> Events:
    return event("aborted", txn=txn)


def poll(value: str, offset: int, partition: str = A, reader: str = "r", **fields: Any) -> Events:
    return event("poll", reader=reader, partition=partition, value=value, offset=offset, **fields)


def final(partition: str = A, hidden: str = "", **offsets: int) -> Events:
    """The final polls of a partition.  The values among `hidden` are polled only at read_uncommitted."""
    return [one for value, offset in offsets.items() for reader in (FINAL, FINAL_UNCOMMITTED)
            if reader == FINAL_UNCOMMITTED or value not in hidden for one in poll(value, offset, partition, reader)]


def end(reader: str = "r", **ends: int) -> Events:
    return event("end", reader=reader, partition=A, **ends)


def offsets(txn: str, start: int, offset: int) -> Events:
    return event("offsets", txn=txn, group="g", partition=A, offset=offset, **{"from": start})


def fetched(offset: int, writer: str | None = None, **fields: Any) -> Events:
    return event("fetched", group="g", partition=A, offset=offset, **({"writer": writer} if writer else {}), **fields)


def copy(*sources: str) -> Events:
    """Copies into B, with the values p, q and r."""
    values = dict(zip("pqr", sources, strict=False))
    writes = [one for offset, value in enumerate(values) for one in write("c", value, offset, B, copies=values[value])]
    return event("copied", partition=A) + begin("c") + writes + commit("c") + final(B, **{value: i for i, value in enumerate(values)})


XY = begin("t") + write("t", "x", 0) + write("t", "y", 1)
COMMITTED = XY + commit("t")
READ = final(x=0, y=1)
OFFSET_5 = begin("t") + offsets("t", 0, 5)
OFFSET_9 = OFFSET_5 + commit("t") + begin("u") + offsets("u", 5, 9)
OLD_VALUE = event("compacted", partition=TABLE) + write(None, "old", 0, TABLE, key="k") + begin("t")
NEW_VALUE = OLD_VALUE + write("t", "new", 1, TABLE, key="k")
TOMBSTONE = OLD_VALUE + write("t", "none", 1, TABLE, key="k", tombstone=True) + commit("t")
UNCOMMITTED_READER = event("reader", reader="r", isolation="read_uncommitted")

RIGHT = {
    "a commit": COMMITTED + poll("x", 0) + poll("y", 1) + end(stable=3, high=3) + READ + end(FINAL, stable=3, high=3),
    "an abort": XY + abort("t") + final(x=0, y=1, hidden="xy"),
    "a commit without a response that happened": XY + event("commit", txn="t") + READ,
    "a commit without a response that did not happen": XY + event("commit", txn="t") + final(x=0, y=1, hidden="xy"),
    "a read before the response to the commit": XY + event("commit", txn="t") + poll("x", 0) + event("committed", txn="t") + READ,
    "a send without a response": send(None, "x") + send(None, "y") + final(y=0),
    "an acknowledgement without an offset": write(None, "x", -1) + write(None, "y", -1) + READ,
    "aborted records at read_uncommitted": UNCOMMITTED_READER + XY + poll("x", 0) + abort("t") + final(x=0, y=1, hidden="xy"),
    "a poll that skips aborted records": XY + abort("t") + write(None, "z", 3) + poll("z", 3) + final(x=0, y=1, z=3, hidden="xy"),
    "a seek back": COMMITTED + poll("x", 0) + event("seek", reader="r", partition=A, offset=0) + poll("x", 0) + READ,
    "a cycle of writes": begin("t") + begin("u") + write("t", "x", 0) + write("u", "y", 1) + write("u", "p", 0, B)
        + write("t", "q", 1, B) + commit("t") + commit("u") + READ + final(B, p=0, q=1),
    "a reader that asks a former leader": end(high=5) + end("other", high=3),
    "offsets that grow": fetched(-1) + OFFSET_9 + commit("u") + fetched(9, "u"),
    "an offset that was asked for before the commit": OFFSET_9 + commit("u") + fetched(5, "t", asked=4.5),
    "an offset from a former coordinator": OFFSET_9 + commit("u") + fetched(5, "t", may_be_stale=True),
    "a copy": COMMITTED + READ + copy("x", "y"),
    "a position that is kept": COMMITTED + poll("x", 0) + event("position", reader="r", partition=A, offset=1) + READ,
    "a compacted key": NEW_VALUE + commit("t") + poll("new", 1, TABLE) + final(TABLE, new=1),
    "a key that is not compacted yet": NEW_VALUE + commit("t") + final(TABLE, old=0, new=1),
    "a tombstone": TOMBSTONE + final(TABLE, old=0, none=1),
    "a tombstone that has expired": TOMBSTONE,
}

WRONG = {
    "a client that stops": ("C0", event("broken", who="t", why="an unknown server error")),
    "an aborted record is read": ("C1", XY + abort("t") + READ),
    "a transaction without an end is read": ("C1", XY + READ),
    "a fenced client commits": ("C1", begin("t") + event("fenced", txn="t") + commit("t")),
    "a refused record is read": ("C1", send(None, "x") + event("fail", value="x") + final(x=0)),
    "a record that was never sent is read": ("C1", final(x=0)),
    "an aborted offset is fetched": ("C1", OFFSET_5 + abort("t") + fetched(5, "t")),
    "two records at one offset": ("C2 C4", write(None, "x", 0) + write(None, "y", 0) + final(y=0)),
    "one record at two offsets": ("C3", write(None, "x", 0) + final(x=0) + final(x=1)),
    "an acknowledged record is lost": ("C4", write(None, "x", 0) + write(None, "y", 1) + final(y=1)),
    "a record without a response is read and then lost": ("C4", send(None, "x") + poll("x", 0) + write(None, "y", 1) + final(y=1)),
    "a committed transaction is aborted": ("C4", COMMITTED + write(None, "z", 3) + final(x=0, y=1, z=3, hidden="xy")),
    "read_uncommitted hides aborted records": ("C4", XY + abort("t") + write(None, "z", 3) + final(z=3)),
    "the end of a partition cannot be read": ("C5", write(None, "x", 0) + write(None, "y", 1) + final(x=0)),
    "a transaction hangs": ("C5", XY + abort("t") + final(x=0, y=1, hidden="xy") + end(FINAL, stable=0, high=2)),
    "a poll skips a record": ("C6", COMMITTED + poll("y", 1) + READ),
    "a poll goes back": ("C6", COMMITTED + poll("x", 0) + poll("y", 1) + poll("x", 0) + READ),
    "a poll at read_uncommitted skips an aborted record":
        ("C6", UNCOMMITTED_READER + XY + poll("y", 1) + abort("t") + final(x=0, y=1, hidden="xy")),
    "two sends change places": ("C7", begin("t") + write("t", "x", 1) + write("t", "y", 0) + commit("t") + final(y=0, x=1)),
    "a transaction polls its own record": ("C8", XY + poll("x", 0, txn="t") + commit("t") + READ),
    "an open transaction is read": ("C8", XY + poll("x", 0) + commit("t") + READ),
    "a pending offset is fetched": ("C8", OFFSET_5 + fetched(5, "t") + commit("t")),
    "one partition commits and one aborts":
        ("C5 C9", XY + write("t", "p", 0, B) + event("commit", txn="t") + READ + final(B, p=0, hidden="p")),
    "offsets commit and records abort":
        ("C5 C9", XY + offsets("t", 0, 5) + event("commit", txn="t") + fetched(5, "t") + final(x=0, y=1, hidden="xy")),
    "two transactions read each other": ("C8 C10", XY + begin("u") + write("u", "p", 0, B) + poll("x", 0, txn="u")
                                         + poll("p", 0, B, txn="t") + commit("t") + commit("u") + READ + final(B, p=0)),
    "two transactions start from one offset": ("C10", OFFSET_5 + commit("t") + begin("u") + offsets("u", 0, 7) + commit("u")),
    "a transaction reads one that began after its commit":
        ("C10", begin("u") + commit("u") + COMMITTED + poll("x", 0, txn="u") + READ),
    "a transaction reads the next one of its client":
        ("C10", begin("u", client="t") + offsets("u", 0, 5) + event("commit", txn="u") + fetched(5, "u") + COMMITTED
         + poll("x", 0, txn="u") + READ),
    "a wrong offset is acknowledged": ("C11", write(None, "x", 0) + event("ok", value="x", offset=7) + final(x=0)),
    "the high watermark goes back": ("C11", end(high=5) + end(high=0)),
    "the last stable offset is below a polled record": ("C11", COMMITTED + poll("x", 0) + end(stable=0) + READ),
    "the last stable offset passes the high watermark": ("C11", end(stable=5, high=4)),
    "the high watermark passes the end of the log": ("C11", end(high=5) + end(FINAL, stable=4, high=4)),
    "the last stable offset passes an open transaction": ("C11", XY + end(stable=2) + commit("t") + READ),
    "a group offset goes back": ("C12", OFFSET_9 + commit("u") + fetched(5, "t")),
    "a group offset is lost": ("C12", OFFSET_5 + commit("t") + fetched(-1)),
    "records commit and offsets do not": ("C12", XY + offsets("t", 0, 5) + event("commit", txn="t") + READ + fetched(-1)),
    "a group offset that was never sent": ("C12", OFFSET_5 + commit("t") + fetched(6, "t")),
    "a record is copied twice": ("C13", COMMITTED + READ + copy("x", "y", "y")),
    "a record is not copied": ("C13", COMMITTED + READ + copy("y")),
    "copies change places": ("C13", COMMITTED + READ + copy("y", "x")),
    "a copy without a source": ("C13", COMMITTED + READ + copy("x", "y", "z")),
    "an abort rewinds": ("C14", COMMITTED + poll("x", 0) + event("position", reader="r", partition=A, offset=0) + READ),
    "an abort jumps ahead": ("C14", COMMITTED + poll("x", 0) + event("position", reader="r", partition=A, offset=2) + READ),
    "compaction keeps the older value": ("C16", NEW_VALUE + commit("t") + final(TABLE, old=0)),
    "compaction removes a key": ("C16", NEW_VALUE + commit("t")),
    "a deleted key comes back": ("C16", TOMBSTONE + final(TABLE, old=0)),
    "an aborted value replaces a committed one": ("C16", NEW_VALUE + abort("t") + final(TABLE, new=1, hidden="new")),
}


def failed_checks(events: Events) -> set[str]:
    return {complaint.check for complaint in complaints(History({"at": at, "asked": at, **one} for at, one in enumerate(events)))}


class CheckTransactions(unittest.TestCase):
    def test_passes_right_histories(self) -> None:
        for name, events in RIGHT.items():
            with self.subTest(name):
                self.assertEqual(failed_checks(events), set())

    def test_flags_wrong_histories(self) -> None:
        for name, (checks, events) in WRONG.items():
            with self.subTest(name):
                self.assertEqual(failed_checks(events), set(checks.split()))

    def test_each_check_has_a_wrong_history(self) -> None:
        self.assertEqual({check for checks, _ in WRONG.values() for check in checks.split()}, set(CHECKS))


if __name__ == "__main__":
    print(f"{len(RIGHT)} right histories, {len(WRONG)} wrong ones", flush=True)
    unittest.main()

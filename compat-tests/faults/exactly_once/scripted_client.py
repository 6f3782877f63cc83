"""Clients that send single requests in an order that a script decides, and write the history of history.py.

They speak version 1 of transactions, in which consecutive transactions share an epoch.
"""

import contextlib
import itertools
import struct
import time
from collections.abc import Callable
from typing import Any

from harness.history.history import FINAL, FINAL_UNCOMMITTED, Event
from harness.kafka_messages import FETCH, INIT_PRODUCER_ID, PRODUCE, PRODUCE_VERSION, Cursor, produced
from harness.polling import last_result
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import HEADER, values_of
from harness.request_fields import NO_TAGS, array, ask, compact_array, compact_text, text

OFFSET_FETCH, FIND_COORDINATOR, ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN = 9, 10, 24, 25
END_TXN, WRITE_TXN_MARKERS, TXN_OFFSET_COMMIT = 26, 27, 28
TOPIC, PARTITION, GROUP = "scripted", "scripted-0", "scripted"
TRANSACTIONAL, CONTROL = 0x10, 0x20  # Attributes of a batch.
# The partition or the coordinator is not ready, the former transaction is not complete, or an offset is pending.
RETRIABLE = {3, 5, 6, 7, 14, 15, 16, 19, 51, 88}
SECONDS_MAX = 60.0
TRANSACTION_TIMEOUT_MS = 600_000


def of_the_partition(*fields: bytes) -> bytes:
    return array([text(TOPIC) + array([struct.pack(">i", 0) + b"".join(fields)])])


def last_error(response: bytes) -> int:
    return int(struct.unpack(">h", response[-2:])[0])


def result_of(produce_response: bytes) -> Any:
    return produced(bytes(4) + produce_response)


class Session:
    """The history of one script.  `addresses` are the nodes that its requests try in turn."""

    def __init__(self, addresses: list[str]) -> None:
        self.addresses = addresses
        self.events: list[Event] = []

    def note(self, op: str, **fields: Any) -> None:
        self.events.append({"at": time.monotonic_ns(), "op": op, **fields})

    def call(self, api_key: int, version: int, body: bytes, error_of: Callable[[bytes], int] = last_error,
             flexible: bool = False) -> bytes:
        """Returns the first response that has no retriable error.  It must have none at all."""
        addresses = itertools.cycle(self.addresses)

        def attempt() -> bytes:
            with RawConnection(next(addresses), SECONDS_MAX) as connection:
                return ask(connection, api_key, version, body, flexible)
        response = last_result(attempt, lambda one: error_of(one) not in RETRIABLE, SECONDS_MAX)
        assert error_of(response) == 0, f"API {api_key} fails with error {error_of(response)}"
        return response

    def find_coordinator(self, key: str, is_transactional: bool) -> int:
        """Returns the id of the node.  The first request makes the cluster create the coordinator's topic."""
        cursor = Cursor(self.call(FIND_COORDINATOR, 1, text(key) + bytes([is_transactional]), lambda data: last_error(data[:6])))
        cursor.take("ih"), cursor.string()
        return int(cursor.take("i"))

    def fetch_offset(self) -> None:
        def parse(response: bytes) -> tuple[int, int, str]:
            if error := last_error(response[:-1]):
                return error, -1, ""
            cursor = Cursor(response)
            cursor.take("i"), cursor.uvarint(), cursor.compact_string(), cursor.uvarint()
            offset, writer = cursor.take("iqi")[1], cursor.compact_string()
            return cursor.take("h"), offset, writer

        asked = time.monotonic_ns()
        topics = compact_array([compact_text(TOPIC) + compact_array([struct.pack(">i", 0)]) + NO_TAGS])
        require_stable = b"\x01"
        _, offset, writer = parse(self.call(OFFSET_FETCH, 7, compact_text(GROUP) + topics + require_stable + NO_TAGS,
                                            lambda response: parse(response)[0], flexible=True))
        self.note("fetched", group=GROUP, partition=PARTITION, offset=offset, writer=writer, asked=asked)

    def _fetch(self, offset: int, is_committed: bool) -> Cursor:
        """Returns a cursor at the high watermark of the response."""
        def partition_of(response: bytes) -> Cursor:
            cursor = Cursor(response)
            cursor.take("ii"), cursor.string(), cursor.take("ii")
            return cursor

        body = struct.pack(">iiiib", -1, 0, 0, 1 << 20, is_committed) + of_the_partition(struct.pack(">qi", offset, 1 << 20))
        cursor = partition_of(self.call(FETCH, 4, body, lambda response: partition_of(response).take("h")))
        cursor.take("h")
        return cursor

    def read(self, reader: str) -> None:
        """Reads the partition from its start, and drops aborted records as a consumer does.  The log is one small segment."""
        cursor = self._fetch(0, reader != FINAL_UNCOMMITTED)
        high, stable = cursor.take("qq")
        aborted = {cursor.take("qq") for _ in range(cursor.take("i"))}  # Producer id and first offset.
        size = max(cursor.take("i"), 0)
        data = cursor.data[cursor.at:cursor.at + size]
        while data:
            base, length, _, _, _, attributes, _, _, _, producer_id, _, _, count = HEADER.unpack_from(data)
            begun = {(one, first) for one, first in aborted if one == producer_id and first <= base}
            if attributes & CONTROL:
                aborted -= begun
            elif not (begun and attributes & TRANSACTIONAL):
                for offset, value in values_of(data, base, count):
                    self.note("poll", reader=reader, partition=PARTITION, offset=offset, value=value.decode())
            data = data[12 + length:]
        self.note("end", reader=reader, partition=PARTITION, stable=stable, high=high)

    def wait_until_stable(self) -> None:
        """Markers follow the response to EndTxn.  If one never comes, the checker reports it."""
        last_result(lambda: self._fetch(0, True).take("qq"), lambda ends: ends[0] == ends[1], SECONDS_MAX)

    def read_finally(self) -> None:
        self.wait_until_stable()
        self.read(FINAL)
        self.read(FINAL_UNCOMMITTED)


class Producer:
    """A transactional producer.  A new one with the same `transactional_id` fences it."""

    def __init__(self, session: Session, transactional_id: str) -> None:
        self.session, self.transactional_id = session, transactional_id
        session.find_coordinator(transactional_id, is_transactional=True)
        response = session.call(INIT_PRODUCER_ID, 1, text(transactional_id) + struct.pack(">i", TRANSACTION_TIMEOUT_MS),
                                lambda data: last_error(data[:6]))
        self.producer_id, self.epoch = struct.unpack(">qh", response[6:])
        self.identity = text(transactional_id) + response[6:]
        self.client = f"{transactional_id}#{self.epoch}"
        self.sequence, self.transactions, self.txn = 0, 0, ""

    def begin(self) -> None:
        """Returns when the former transaction of this producer is complete."""
        self.transactions += 1
        self.txn = f"{self.client}/{self.transactions}"
        self.session.note("begin", client=self.client, txn=self.txn)
        self.session.call(ADD_PARTITIONS_TO_TXN, 1, self.identity + of_the_partition())

    def _next_record(self) -> tuple[str, bytes]:
        """Returns a new value, and the body of a Produce request with it."""
        value = f"{self.client}:{self.sequence}"
        batch = record_batch([value.encode()], time.time_ns() // 10**6, (self.producer_id, self.epoch, self.sequence), TRANSACTIONAL)
        self.sequence += 1
        self.session.note("send", client=self.client, txn=self.txn, partition=PARTITION, value=value)
        return value, text(self.transactional_id) + struct.pack(">hi", -1, 30000) + of_the_partition(struct.pack(">i", len(batch)), batch)

    def send(self) -> Callable[[], None]:
        """Sends one record.  Returns a function that sends the same batch again, as after a lost response."""
        def attempt() -> None:
            response = self.session.call(PRODUCE, PRODUCE_VERSION, body, lambda data: result_of(data).error)
            self.session.note("ok", value=value, offset=result_of(response).base_offset)

        value, body = self._next_record()
        attempt()
        return attempt

    def send_for_error(self, address: str) -> int:
        """Sends one record that the broker has to refuse, and returns the error."""
        with RawConnection(address, SECONDS_MAX) as connection:
            return int(result_of(ask(connection, PRODUCE, PRODUCE_VERSION, self._next_record()[1])).error)

    def send_offset(self, start: int, offset: int) -> None:
        self.session.find_coordinator(GROUP, is_transactional=False)
        self.session.note("offsets", txn=self.txn, group=GROUP, partition=PARTITION, offset=offset, **{"from": start})
        self.session.call(ADD_OFFSETS_TO_TXN, 1, self.identity + text(GROUP))
        self.session.call(TXN_OFFSET_COMMIT, 1, text(self.transactional_id) + text(GROUP) + struct.pack(">qh", self.producer_id, self.epoch)
                          + of_the_partition(struct.pack(">q", offset), text(self.txn)))

    def commit(self) -> None:
        self.session.note("commit", txn=self.txn)
        self.session.call(END_TXN, 1, self.identity + b"\x01")
        self.session.note("committed", txn=self.txn)

    def try_to_commit(self, address: str, seconds: float) -> None:
        """Sends EndTxn once.  The result is unknown unless a response without an error comes in time."""
        self.session.note("commit", txn=self.txn)
        with contextlib.suppress(TimeoutError), RawConnection(address, seconds) as connection:
            if last_error(ask(connection, END_TXN, 1, self.identity + b"\x01")) == 0:
                self.session.note("committed", txn=self.txn)

    def abort(self) -> None:
        self.session.call(END_TXN, 1, self.identity + b"\x00")
        self.session.note("aborted", txn=self.txn)

    def deliver_abort_marker(self, coordinator_epoch: int) -> None:
        """Sends the partition an abort marker with this producer's epoch, as a coordinator does.  It may be refused."""
        topics = compact_array([compact_text(TOPIC) + compact_array([struct.pack(">i", 0)]) + NO_TAGS])
        marker = struct.pack(">qh?", self.producer_id, self.epoch, False) + topics + struct.pack(">i", coordinator_epoch) + NO_TAGS
        self.session.call(WRITE_TXN_MARKERS, 1, compact_array([marker]) + NO_TAGS, lambda _: 0, flexible=True)

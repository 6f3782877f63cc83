"""A transactional producer that sends one request for each call, and what a reader sees of its transactions."""

import enum
import struct
import time
import typing
from collections.abc import Callable

from harness.kafka_messages import FETCH, INIT_PRODUCER_ID, Cursor
from harness.polling import last_result
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import HEADER, values_of
from harness.request_fields import NO_TAGS, array, ask, compact_array, compact_text, text

OFFSET_FETCH, FIND_COORDINATOR, DESCRIBE_TRANSACTIONS = 9, 10, 65
GROUP_KEY, TRANSACTION_KEY = 0, 1
TRANSACTIONAL, CONTROL = 0x10, 0x20
READ_COMMITTED = 1
TRANSACTION_TIMEOUT_MS = 600_000
WAIT_S = 30

T = typing.TypeVar("T")


class Api(enum.IntEnum):
    Produce = 0
    AddPartitionsToTxn = 24
    AddOffsetsToTxn = 25
    EndTxn = 26
    TxnOffsetCommit = 28


class Error(enum.IntEnum):
    NONE = 0
    OUT_OF_ORDER_SEQUENCE_NUMBER = 45
    INVALID_PRODUCER_EPOCH = 47
    INVALID_TXN_STATE = 48
    PRODUCER_FENCED = 90
    TRANSACTION_ABORTABLE = 120


# By transaction version.  The versions of one API have the same request, but mean something else (KIP-890).
VERSIONS = {
    1: {Api.Produce: 11, Api.AddPartitionsToTxn: 3, Api.AddOffsetsToTxn: 4, Api.TxnOffsetCommit: 4, Api.EndTxn: 4},
    2: {Api.Produce: 12, Api.AddPartitionsToTxn: 3, Api.AddOffsetsToTxn: 4, Api.TxnOffsetCommit: 5, Api.EndTxn: 5},
}


class Transaction(typing.NamedTuple):
    state: str
    epoch: int
    partitions: list[tuple[str, int]]


class Partition(typing.NamedTuple):
    high_watermark: int
    last_stable_offset: int
    committed: list[str]


def poll(attempt: Callable[[], T], is_done: Callable[[T], bool]) -> T:
    result = last_result(attempt, is_done, WAIT_S, pause=0.005)
    if not is_done(result):
        raise TimeoutError(f"still {result} after {WAIT_S} s")
    return result


def error_of(api: Api, body: bytes) -> Error:
    """Returns the error of a response that has at most one partition."""
    cursor = Cursor(body)
    if api != Api.Produce:
        cursor.take("i")  # The throttle time.
    if api not in (Api.AddOffsetsToTxn, Api.EndTxn):
        cursor.uvarint(), cursor.compact_string(), cursor.uvarint(), cursor.take("i")
    return Error(cursor.take("h"))


def find_coordinator(connection: RawConnection, key: str, key_type: int) -> None:
    """Returns when the internal topic exists."""
    body = text(key) + struct.pack(">b", key_type)
    poll(lambda: Cursor(ask(connection, FIND_COORDINATOR, 1, body)).take("ih")[1], lambda error: error == 0)


def describe_transaction(connection: RawConnection, transactional_id: str) -> Transaction:
    cursor = Cursor(ask(connection, DESCRIBE_TRANSACTIONS, 0, compact_array([compact_text(transactional_id)]) + NO_TAGS, True))
    cursor.take("i"), cursor.uvarint(), cursor.take("h"), cursor.compact_string()
    state, epoch = cursor.compact_string(), cursor.take("iqqh")[3]
    partitions = []
    for _ in range(cursor.uvarint() - 1):
        topic = cursor.compact_string()
        partitions += [(topic, cursor.take("i")) for _ in range(cursor.uvarint() - 1)]
        cursor.tags()
    return Transaction(state, epoch, sorted(partitions))


def committed_offset(connection: RawConnection, group: str, topic: str) -> int:
    """Returns the group's offset of partition 0, or -1.  Waits until the coordinator has loaded the group."""
    def fetch() -> tuple[int, int]:
        cursor = Cursor(ask(connection, OFFSET_FETCH, 1, text(group) + array([text(topic) + array([struct.pack(">i", 0)])])))
        cursor.take("i"), cursor.string()
        offset, _ = cursor.take("iiq")[2], cursor.string()
        return offset, cursor.take("h")

    return poll(fetch, lambda fetched: fetched[1] == 0)[0]


def committed_values(batches: bytes, aborted: set[tuple[int, int]]) -> list[str]:
    """Filters a whole log as a read_committed consumer does.  `aborted` has (producer id, first offset)."""
    values: list[str] = []
    aborting = set()
    while batches:
        offset, length, _, _, _, attributes, _, _, _, producer_id, _, _, count = HEADER.unpack_from(batches)
        if (producer_id, offset) in aborted:
            aborting.add(producer_id)
        if attributes & CONTROL:
            aborting.discard(producer_id)
        elif producer_id not in aborting:
            values += [value.decode() for _, value in values_of(batches, offset, count)]
        batches = batches[12 + length:]
    return values


def read_committed(connection: RawConnection, topic: str, partition: int) -> Partition:
    """Waits until the partition has a leader."""
    wanted = array([text(topic) + array([struct.pack(">iqi", partition, 0, 1 << 20)])])

    def fetch() -> tuple[int, Cursor]:
        cursor = Cursor(ask(connection, FETCH, 4, struct.pack(">iiiib", -1, 0, 0, 1 << 20, READ_COMMITTED) + wanted))
        cursor.take("ii"), cursor.string(), cursor.take("ii")
        return cursor.take("h"), cursor

    _, cursor = poll(fetch, lambda fetched: fetched[0] == 0)
    high_watermark, last_stable_offset = cursor.take("qq")
    aborted = {cursor.take("qq") for _ in range(cursor.take("i"))}
    size = cursor.take("i")
    return Partition(high_watermark, last_stable_offset, committed_values(cursor.data[cursor.at:cursor.at + size], aborted))


class ScriptedProducer:
    """Writes to the topic that has the name of its transactional id.

    If the connection is lost, a call opens a new one and raises ConnectionError.
    """

    def __init__(self, address: str, name: str, transaction_version: int) -> None:
        self.address, self.name, self.transaction_version = address, name, transaction_version
        self.connection = RawConnection(address, WAIT_S)
        self.sequences: dict[int, int] = {}
        body = text(name) + struct.pack(">i", TRANSACTION_TIMEOUT_MS)
        _, _, self.producer_id, self.epoch = poll(lambda: Cursor(ask(self.connection, INIT_PRODUCER_ID, 1, body)).take("ihqh"),
                                                  lambda response: response[1] == 0)

    def close(self) -> None:
        self.connection.socket.close()

    def add_partition(self, partition: int) -> Error:
        return self._call(Api.AddPartitionsToTxn, compact_text(self.name) + self._producer() + self._topics(struct.pack(">i", partition)))

    def produce(self, partition: int, value: str) -> Error:
        sequence = self.sequences.get(partition, 0)
        batch = record_batch([value.encode()], int(time.time() * 1000), (self.producer_id, self.epoch, sequence), TRANSACTIONAL)
        topics = self._topics(struct.pack(">i", partition) + compact_text(batch) + NO_TAGS)
        error = self._call(Api.Produce, compact_text(self.name) + struct.pack(">hi", -1, WAIT_S * 1000) + topics)
        if error == Error.NONE:
            self.sequences[partition] = sequence + 1
        return error

    def add_group(self, group: str) -> Error:
        return self._call(Api.AddOffsetsToTxn, compact_text(self.name) + self._producer() + compact_text(group))

    def commit_offset(self, group: str, offset: int) -> Error:
        no_member = struct.pack(">i", -1) + compact_text("") + compact_text(None)
        topics = self._topics(struct.pack(">iqi", 0, offset, -1) + compact_text("") + NO_TAGS)
        return self._call(Api.TxnOffsetCommit, compact_text(self.name) + compact_text(group) + self._producer() + no_member + topics)

    def end(self, commit: bool) -> Error:
        """Returns when the markers are written."""
        error = self._call(Api.EndTxn, compact_text(self.name) + self._producer() + struct.pack(">?", commit))
        epoch = self.settled().epoch
        if error == Error.NONE and self.transaction_version == 2:
            self.epoch, self.sequences = epoch, {}
        return error

    def settled(self) -> Transaction:
        """Returns the transaction as soon as it has no markers to write."""
        return poll(lambda: describe_transaction(self.connection, self.name), lambda found: not found.state.startswith("Prepare"))

    def _producer(self) -> bytes:
        return struct.pack(">qh", self.producer_id, self.epoch)

    def _topics(self, partition: bytes) -> bytes:
        return compact_array([compact_text(self.name) + compact_array([partition]) + NO_TAGS])

    def _call(self, api: Api, body: bytes) -> Error:
        try:
            return error_of(api, ask(self.connection, api, VERSIONS[self.transaction_version][api], body + NO_TAGS, True))
        except ConnectionError:
            self.close()
            self.connection = RawConnection(self.address, WAIT_S)
            raise

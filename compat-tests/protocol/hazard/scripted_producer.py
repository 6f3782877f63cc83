"""A transactional producer that sends one request for each call, and what a reader sees of its transactions."""

import enum
import time
import typing
from collections.abc import Callable

from harness.polling import last_result
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import HEADER, values_of
from harness.schema_client import call_once, errors_in, one_batch
from harness.schema_messages import APIS, Codec, Fields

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


def has_no_error(response: Fields) -> bool:
    return not errors_in(response)


def error_of(response: Fields) -> Error:
    """Returns the error of a response that has at most one partition."""
    name, = errors_in(response) or {"NONE"}
    return Error[name]


def find_coordinator(connection: RawConnection, key: str, key_type: int) -> None:
    """Returns when the internal topic exists."""
    poll(lambda: call_once(connection, "FindCoordinator", 1, key=key, key_type=key_type), has_no_error)


def describe_transaction(connection: RawConnection, transactional_id: str) -> Transaction:
    found = call_once(connection, "DescribeTransactions", 0, transactional_ids=[transactional_id]).transaction_states[0]
    partitions = [(one.topic, partition) for one in found.topics for partition in one.partitions]
    return Transaction(found.transaction_state, found.producer_epoch, sorted(partitions))


def committed_offset(connection: RawConnection, group: str, topic: str) -> int:
    """Returns the group's offset of partition 0, or -1.  Waits until the coordinator has loaded the group."""
    topics = [{"name": topic, "partition_indexes": [0]}]
    response = poll(lambda: call_once(connection, "OffsetFetch", 1, group_id=group, topics=topics), has_no_error)
    return int(response.topics[0].partitions[0].committed_offset)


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
    topics = [{"topic": topic, "partitions": [{"partition": partition, "fetch_offset": 0, "partition_max_bytes": 1 << 20}]}]
    response = poll(lambda: call_once(connection, "Fetch", 4, max_bytes=1 << 20, isolation_level=READ_COMMITTED, topics=topics),
                    has_no_error)
    found = response.responses[0].partitions[0]
    aborted = {(one.producer_id, one.first_offset) for one in found.aborted_transactions or ()}
    return Partition(found.high_watermark, found.last_stable_offset, committed_values(found.records, aborted))


class ScriptedProducer:
    """Writes to the topic that has the name of its transactional id.

    If the connection is lost, a call opens a new one and raises ConnectionError.
    """

    def __init__(self, address: str, name: str, transaction_version: int) -> None:
        self.address, self.name, self.transaction_version = address, name, transaction_version
        self.connection = RawConnection(address, WAIT_S)
        self.sequences: dict[int, int] = {}
        response = poll(lambda: call_once(self.connection, "InitProducerId", 1, transactional_id=name,
                                          transaction_timeout_ms=TRANSACTION_TIMEOUT_MS), has_no_error)
        self.producer_id, self.epoch = response.producer_id, response.producer_epoch

    def close(self) -> None:
        self.connection.socket.close()

    def add_partition(self, partition: int) -> Error:
        return self._call(Api.AddPartitionsToTxn, v3_and_below_topics=[{"name": self.name, "partitions": [partition]}],
                          **{f"v3_and_below_{name}": value for name, value in self._identity().items()})

    def produce(self, partition: int, value: str) -> Error:
        sequence = self.sequences.get(partition, 0)
        batch = record_batch([value.encode()], int(time.time() * 1000), (self.producer_id, self.epoch, sequence), TRANSACTIONAL)
        error = self._call(Api.Produce, **one_batch(self.name, batch, partition, timeout_ms=WAIT_S * 1000, transactional_id=self.name))
        if error == Error.NONE:
            self.sequences[partition] = sequence + 1
        return error

    def add_group(self, group: str) -> Error:
        return self._call(Api.AddOffsetsToTxn, **self._identity(), group_id=group)

    def commit_offset(self, group: str, offset: int) -> Error:
        topics = [{"name": self.name, "partitions": [{"partition_index": 0, "committed_offset": offset}]}]
        return self._call(Api.TxnOffsetCommit, **self._identity(), group_id=group, topics=topics)

    def end(self, commit: bool) -> Error:
        """Returns when the markers are written."""
        error = self._call(Api.EndTxn, **self._identity(), committed=commit)
        epoch = self.settled().epoch
        if error == Error.NONE and self.transaction_version == 2:
            self.epoch, self.sequences = epoch, {}
        return error

    def settled(self) -> Transaction:
        """Returns the transaction as soon as it has no markers to write."""
        return poll(lambda: describe_transaction(self.connection, self.name), lambda found: not found.state.startswith("Prepare"))

    def error_in(self, api: Api, body: bytes) -> Error:
        """Returns the error of a response to this producer that was received elsewhere."""
        return error_of(Codec(APIS[api.name].response, VERSIONS[self.transaction_version][api]).decode(body))

    def _identity(self) -> dict[str, typing.Any]:
        return {"transactional_id": self.name, "producer_id": self.producer_id, "producer_epoch": self.epoch}

    def _call(self, api: Api, **request: typing.Any) -> Error:
        try:
            return error_of(call_once(self.connection, api.name, VERSIONS[self.transaction_version][api], **request))
        except ConnectionError:
            self.close()
            self.connection = RawConnection(self.address, WAIT_S)
            raise

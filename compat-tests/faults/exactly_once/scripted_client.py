"""Clients that send single requests in an order that a script decides, and write the history of history.py.

They speak version 1 of transactions, in which consecutive transactions share an epoch.
"""

import contextlib
import itertools
import time
from collections.abc import Callable
from typing import Any

from harness.history.history import FINAL, FINAL_UNCOMMITTED, Event
from harness.kafka_messages import PRODUCE_VERSION
from harness.polling import last_result
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import HEADER, values_of
from harness.schema_client import TRANSIENT_ERRORS, call_once, errors_in
from harness.schema_messages import Fields

TOPIC, PARTITION, GROUP = "scripted", "scripted-0", "scripted"
TRANSACTIONAL, CONTROL = 0x10, 0x20  # Attributes of a batch.
# The partition or the coordinator is not ready, the former transaction is not complete, or an offset is pending.
RETRIABLE = TRANSIENT_ERRORS | {"UNKNOWN_TOPIC_OR_PARTITION", "LEADER_NOT_AVAILABLE", "REQUEST_TIMED_OUT", "NOT_ENOUGH_REPLICAS",
                                "UNSTABLE_OFFSET_COMMIT"}
SECONDS_MAX = 60.0
TRANSACTION_TIMEOUT_MS = 600_000


def result_of(produce_response: Fields) -> Fields:
    return produce_response.responses[0].partition_responses[0]


class Session:
    """The history of one script.  `addresses` are the nodes that its requests try in turn."""

    def __init__(self, addresses: list[str]) -> None:
        self.addresses = addresses
        self.events: list[Event] = []

    def note(self, op: str, **fields: Any) -> None:
        self.events.append({"at": time.monotonic_ns(), "op": op, **fields})

    def call(self, name: str, version: int, /, **request: Any) -> Fields:
        """Returns the first response that has no retriable error.  It must have none at all."""
        addresses = itertools.cycle(self.addresses)

        def attempt() -> Fields:
            with RawConnection(next(addresses), SECONDS_MAX) as connection:
                return call_once(connection, name, version, **request)
        response = last_result(attempt, lambda one: not errors_in(one) & RETRIABLE, SECONDS_MAX)
        assert not errors_in(response), f"{name} fails with {errors_in(response)}"
        return response

    def find_coordinator(self, key: str, is_transactional: bool) -> int:
        """Returns the id of the node.  The first request makes the cluster create the coordinator's topic."""
        return int(self.call("FindCoordinator", 1, key=key, key_type=int(is_transactional)).node_id)

    def fetch_offset(self) -> None:
        asked = time.monotonic_ns()
        response = self.call("OffsetFetch", 7, group_id=GROUP, topics=[{"name": TOPIC, "partition_indexes": [0]}], require_stable=True)
        found = response.topics[0].partitions[0]
        self.note("fetched", group=GROUP, partition=PARTITION, offset=found.committed_offset, writer=found.metadata, asked=asked)

    def _fetch(self, is_committed: bool) -> Fields:
        """Returns the partition's part of the response."""
        topics = [{"topic": TOPIC, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1 << 20}]}]
        return self.call("Fetch", 4, max_bytes=1 << 20, isolation_level=int(is_committed), topics=topics).responses[0].partitions[0]

    def read(self, reader: str) -> None:
        """Reads the partition from its start, and drops aborted records as a consumer does.  The log is one small segment."""
        fetched = self._fetch(reader != FINAL_UNCOMMITTED)
        aborted = {(one.producer_id, one.first_offset) for one in fetched.aborted_transactions or ()}
        data = fetched.records
        while data:
            base, length, _, _, _, attributes, _, _, _, producer_id, _, _, count = HEADER.unpack_from(data)
            begun = {(one, first) for one, first in aborted if one == producer_id and first <= base}
            if attributes & CONTROL:
                aborted -= begun
            elif not (begun and attributes & TRANSACTIONAL):
                for offset, value in values_of(data, base, count):
                    self.note("poll", reader=reader, partition=PARTITION, offset=offset, value=value.decode())
            data = data[12 + length:]
        self.note("end", reader=reader, partition=PARTITION, stable=fetched.last_stable_offset, high=fetched.high_watermark)

    def wait_until_stable(self) -> None:
        """Markers follow the response to EndTxn.  If one never comes, the checker reports it."""
        last_result(lambda: self._fetch(True), lambda fetched: fetched.last_stable_offset == fetched.high_watermark, SECONDS_MAX)

    def read_finally(self) -> None:
        self.wait_until_stable()
        self.read(FINAL)
        self.read(FINAL_UNCOMMITTED)


class Producer:
    """A transactional producer.  A new one with the same `transactional_id` fences it."""

    def __init__(self, session: Session, transactional_id: str) -> None:
        self.session, self.transactional_id = session, transactional_id
        session.find_coordinator(transactional_id, is_transactional=True)
        response = session.call("InitProducerId", 1, transactional_id=transactional_id, transaction_timeout_ms=TRANSACTION_TIMEOUT_MS)
        self.producer_id, self.epoch = response.producer_id, response.producer_epoch
        self.identity = {"transactional_id": transactional_id, "producer_id": self.producer_id, "producer_epoch": self.epoch}
        self.client = f"{transactional_id}#{self.epoch}"
        self.sequence, self.transactions, self.txn = 0, 0, ""

    def begin(self) -> None:
        """Returns when the former transaction of this producer is complete."""
        self.transactions += 1
        self.txn = f"{self.client}/{self.transactions}"
        self.session.note("begin", client=self.client, txn=self.txn)
        self.session.call("AddPartitionsToTxn", 1, v3_and_below_topics=[{"name": TOPIC, "partitions": [0]}],
                          **{f"v3_and_below_{name}": value for name, value in self.identity.items()})

    def _next_record(self) -> tuple[str, dict[str, Any]]:
        """Returns a new value, and the body of a Produce request with it."""
        value = f"{self.client}:{self.sequence}"
        batch = record_batch([value.encode()], time.time_ns() // 10**6, (self.producer_id, self.epoch, self.sequence), TRANSACTIONAL)
        self.sequence += 1
        self.session.note("send", client=self.client, txn=self.txn, partition=PARTITION, value=value)
        return value, {"transactional_id": self.transactional_id, "acks": -1, "timeout_ms": 30000,
                       "topic_data": [{"name": TOPIC, "partition_data": [{"index": 0, "records": batch}]}]}

    def send(self) -> Callable[[], None]:
        """Sends one record.  Returns a function that sends the same batch again, as after a lost response."""
        def attempt() -> None:
            response = self.session.call("Produce", PRODUCE_VERSION, **body)
            self.session.note("ok", value=value, offset=result_of(response).base_offset)

        value, body = self._next_record()
        attempt()
        return attempt

    def send_for_error(self, address: str) -> int:
        """Sends one record that the broker has to refuse, and returns the error."""
        with RawConnection(address, SECONDS_MAX) as connection:
            return result_of(call_once(connection, "Produce", PRODUCE_VERSION, **self._next_record()[1])).error_number

    def send_offset(self, start: int, offset: int) -> None:
        self.session.find_coordinator(GROUP, is_transactional=False)
        self.session.note("offsets", txn=self.txn, group=GROUP, partition=PARTITION, offset=offset, **{"from": start})
        self.session.call("AddOffsetsToTxn", 1, **self.identity, group_id=GROUP)
        partitions = [{"partition_index": 0, "committed_offset": offset, "committed_metadata": self.txn}]
        self.session.call("TxnOffsetCommit", 1, **self.identity, group_id=GROUP, topics=[{"name": TOPIC, "partitions": partitions}])

    def commit(self) -> None:
        self.session.note("commit", txn=self.txn)
        self.session.call("EndTxn", 1, **self.identity, committed=True)
        self.session.note("committed", txn=self.txn)

    def try_to_commit(self, address: str, seconds: float) -> None:
        """Sends EndTxn once.  The result is unknown unless a response without an error comes in time."""
        self.session.note("commit", txn=self.txn)
        with contextlib.suppress(TimeoutError), RawConnection(address, seconds) as connection:
            if not errors_in(call_once(connection, "EndTxn", 1, **self.identity, committed=True)):
                self.session.note("committed", txn=self.txn)

    def abort(self) -> None:
        self.session.call("EndTxn", 1, **self.identity, committed=False)
        self.session.note("aborted", txn=self.txn)

    def deliver_abort_marker(self, coordinator_epoch: int) -> None:
        """Sends the partition an abort marker with this producer's epoch, as a coordinator does.  It may be refused."""
        marker = {"producer_id": self.producer_id, "producer_epoch": self.epoch, "transaction_result": False,
                  "topics": [{"name": TOPIC, "partition_indexes": [0]}], "coordinator_epoch": coordinator_epoch}
        with RawConnection(self.session.addresses[0], SECONDS_MAX) as connection:
            call_once(connection, "WriteTxnMarkers", 1, markers=[marker])

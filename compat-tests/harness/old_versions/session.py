"""A client of any version, which keeps a transcript of what the broker has responded."""

import time
import zlib
from collections.abc import Callable, Sequence
from typing import Any

from harness.polling import SECONDS_MAX, eventually, last_result
from harness.raw_connection import RawConnection
from harness.schema_client import errors_in
from harness.schema_messages import Fields
from harness.security.raw_login import log_in
from harness.security.sasl_broker import PASSWORD
from harness.old_versions.messages import exchange
from harness.old_versions.records import STARTED_MS, TIME, Record, records_in

CLOSED = "closed"
PASSWORDS = {"alice": PASSWORD, "bob": "builder"}
PRODUCE, FETCH = 8, 11  # Versions that Kafka 3.9 and Kafka 4 both have.
LARGE = 1 << 20
LATEST, EARLIEST = -1, -2
TOPIC = 2  # The type of resource.


def shown_time(timestamp: int | None) -> str:
    if timestamp is not None and STARTED_MS <= timestamp <= time.time() * 1000 + 1:
        return "now"
    return f"T{timestamp - TIME:+}" if timestamp is not None and abs(timestamp - TIME) < 10**10 else str(timestamp)


def shown_record(record: Record, base_offset: int = 0) -> str:
    key, value = (f"{len(part)} bytes, CRC {zlib.crc32(part):x}" if part and len(part) > 20 else part for part in record[-2:])
    kind = "append" if record.is_append_time else "create"
    return f"@{record.offset - base_offset} format {record.magic} {kind}={shown_time(record.timestamp)} {key!r}: {value!r}"


def produce_request(topic: str, records: bytes, partition: int = 0, acks: int = 1) -> dict[str, Any]:
    topics = [{"name": topic, "partition_data": [{"index": partition, "records": records}]}]
    return {"acks": acks, "timeout_ms": 30_000, "topic_data": topics}


def wanted(topic: str, offset: int = 0, limit: int = LARGE, partitions: Sequence[int] = (0,)) -> dict[str, Any]:
    """One topic of a Fetch."""
    return {"topic": topic, "partitions": [{"partition": one, "fetch_offset": offset, "partition_max_bytes": limit} for one in partitions]}


def new_topic(name: str, configs: dict[str, Any] | None = None, partitions: int = 1, replicas: int = 1) -> dict[str, Any]:
    return {"name": name, "num_partitions": partitions, "replication_factor": replicas,
            "configs": [{"name": key, "value": None if value is None else str(value)} for key, value in (configs or {}).items()]}


class Session:
    """One connection, which is opened again after the broker has closed it.  The addresses are those of a SaslBroker."""

    def __init__(self, address: str, sasl_address: str = "", user: str = "") -> None:
        self.address, self.sasl_address, self.user = address, sasl_address, user
        self.transcript: dict[str, Any] = {}
        self.drops_repeats = False  # After a marker or an empty batch, Kafka 3.9 sends the next batch twice.
        self._connection: RawConnection | None = None

    def __enter__(self) -> "Session":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def connection(self) -> RawConnection:
        if self._connection is None:
            self._connection = RawConnection(self.sasl_address if self.user else self.address, SECONDS_MAX)
            if self.user and log_in(self._connection, "PLAIN", self.user, PASSWORDS[self.user])[0]:
                raise AssertionError(f"failed to authenticate as {self.user}")
        return self._connection

    def of_user(self, user: str) -> "Session":
        """Returns another connection, which adds to the same transcript."""
        other = Session(self.address, self.sasl_address, user)
        other.transcript = self.transcript
        return other

    def close(self) -> None:
        if self._connection is not None:
            self._connection.socket.close()
        self._connection = None

    def note(self, label: str, outcome: Any) -> None:
        if label in self.transcript:
            raise KeyError(f"two steps have the label {label}")
        self.transcript[label] = CLOSED if outcome is None else outcome

    def call(self, api: str, version: int, /, **request: Any) -> Fields | None:
        """Returns None if the broker closes the connection."""
        response = None
        try:
            response = exchange(self.connection, api, version, **request)
        finally:
            if response is None:
                self.close()
        return response

    def step(self, label: str, api: str, version: int, /, **request: Any) -> Fields | None:
        """Sends a request and notes its response."""
        response = self.call(api, version, **request)
        self.note(f"{api} v{version}: {label}", response)
        return response

    def must(self, api: str, version: int, /, **request: Any) -> Fields:
        response = self.call(api, version, **request)
        if response is None or errors_in(response):
            raise AssertionError(f"{api} v{version} failed: {response or CLOSED}")
        return response

    def until(self, is_done: Callable[[Fields], object], api: str, version: int, /, **request: Any) -> Fields:
        response = last_result(lambda: self.call(api, version, **request), lambda one: one is None or is_done(one))
        if response is None or not is_done(response):
            raise AssertionError(f"failed to wait for {api} v{version}: {response or CLOSED}")
        return response

    def until_ok(self, api: str, version: int, /, **request: Any) -> Fields:
        return self.until(lambda response: not errors_in(response), api, version, **request)

    def create(self, *topics: dict[str, Any]) -> None:
        self.must("CreateTopics", 4, topics=list(topics))
        for topic in topics:
            self.await_topic(topic["name"], topic["num_partitions"])

    def await_topic(self, name: str, partitions: int = 1) -> None:
        self.until_ok("Fetch", FETCH, topics=[wanted(name, limit=1, partitions=range(partitions))])

    def await_no_topic(self, name: str) -> None:
        self.until(lambda response: errors_in(response) == {"UNKNOWN_TOPIC_OR_PARTITION"}, "Metadata", 4, topics=[{"name": name}],
                   allow_auto_topic_creation=False)

    def offset(self, topic: str, timestamp: int = LATEST, partition: int = 0) -> int:
        topics = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}]
        return int(self.must("ListOffsets", 5, replica_id=-1, topics=topics).topics[0].partitions[0].offset)

    def append(self, topic: str, *batches: bytes, partition: int = 0, version: int = PRODUCE, **more: Any) -> None:
        """Returns when consumers can read the batches."""
        for one in batches:
            self.must("Produce", version, **produce_request(topic, one, partition, acks=-1), **more)

    def await_end(self, topic: str, offset: int) -> None:
        eventually(f"{topic} reaches the offset {offset}", lambda: self.offset(topic) >= offset)

    def records(self, data: bytes | None) -> list[Record]:
        records = records_in(data or b"")
        return list(dict.fromkeys(records)) if self.drops_repeats else records

    def consume(self, version: int, topic: str, offset: int = 0, limit: int = LARGE, partition: int = 0) -> tuple[list[Record], str]:
        """Fetches as an old consumer does.  Returns the records from `offset` on, and the reason why there are no more."""
        records: list[Record] = []
        while response := self.call("Fetch", version, topics=[wanted(topic, offset, limit, [partition])]):
            data = response.responses[0].partitions[0]
            new = [record for record in self.records(data.records) if record.offset >= offset]
            if data.error_code != "NONE" or not new:
                return records, data.error_code
            records += new
            offset = new[-1].offset + 1
        return records, CLOSED

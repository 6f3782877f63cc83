"""Settings for brokers with tiered storage, and a client of one tiered topic."""

import contextlib
import os
import pathlib
import re
import time
import typing
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from harness.paths import HARNESS
from harness.polling import SECONDS_MAX, eventually, last_result
from harness.record_batch import record_batch
from harness.record_reader import HEADER, batches_of
from harness.schema_client import TRANSIENT_ERRORS, Client, errors_in, one_batch, shortened, try_call
from harness.schema_messages import Fields
from harness.test_cache import kafka_jars, step

LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD = range(-1, -7, -1)
TOPIC_RESOURCE, BROKER_RESOURCE = 2, 4
TRANSACTIONAL, CONTROL = 0x10, 0x20
METADATA_TOPIC = "__remote_log_metadata"
METADATA_TOPIC_KEYS = "rlmm.config.remote.log.metadata.topic."
INTERVAL_MS = 100
PAUSE_SECONDS = 0.05
AIVEN = "io.aiven.kafka.tieredstorage."

# With SMALL_SEGMENTS, Topic.fill() puts SEGMENT_RECORDS records into each segment, in four batches.
VALUE_BYTES, BATCH_RECORDS, SEGMENT_RECORDS = 500, 5, 20
SEGMENT_BYTES = 4 * len(record_batch([bytes(VALUE_BYTES)] * BATCH_RECORDS, 0))
SMALL_SEGMENTS = {"internal.segment.bytes": str(SEGMENT_BYTES + 1000)}
# Only the active segment stays on the disk.
TIERED_TOPIC = {"remote.storage.enable": "true", "retention.ms": "-1", "local.retention.bytes": "1", "file.delete.delay.ms": "0"}
RETRIABLE = TRANSIENT_ERRORS | {"REPLICA_NOT_AVAILABLE", "LEADER_NOT_AVAILABLE", "OFFSET_NOT_AVAILABLE", "UNKNOWN_TOPIC_OR_PARTITION"}


def quick_settings(replicas: int = 1, interval_ms: int = INTERVAL_MS) -> dict[str, str]:
    """Returns short intervals and small internal topics.  The caller adds a store."""
    intervals = ["remote.log.manager.task.interval.ms", "remote.log.manager.task.retry.backoff.ms",
                 "log.retention.check.interval.ms", "log.initial.task.delay.ms"]
    settings = {"muir.shards": "3", "offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": str(replicas),
                "min.insync.replicas": "1", **dict.fromkeys(intervals, str(interval_ms))}
    for prefix in (METADATA_TOPIC_KEYS, "transaction.state.log.", "share.coordinator.state.topic."):
        settings |= {f"{prefix}num.partitions": "1", f"{prefix}replication.factor": str(replicas), f"{prefix}min.isr": "1"}
    return settings | {f"{METADATA_TOPIC_KEYS}num.partitions": "3"}


def plugin(class_name: str, options: dict[str, str]) -> dict[str, str]:
    return {"remote.log.storage.system.enable": "true", "remote.log.storage.manager.class.name": class_name,
            "remote.log.metadata.manager.listener.name": "PLAINTEXT", **{f"rsm.config.{key}": value for key, value in options.items()}}


def file_store(root: pathlib.Path, chunk_bytes: int = 4096) -> dict[str, str]:
    """Creates `root`, and returns the keys of Aiven's plug-in for it.  Apache Kafka 4.3 also needs aiven_class_path()."""
    root.mkdir(parents=True, exist_ok=True)
    return plugin(f"{AIVEN}RemoteStorageManager", {"storage.backend.class": f"{AIVEN}storage.filesystem.FileSystemStorage",
                                                   "storage.root": str(root), "chunk.size": str(chunk_bytes)})


def aiven_class_path() -> dict[str, str]:
    return {"remote.log.storage.manager.class.path": f"{kafka_jars(HARNESS / 'tiered_jars' / 'aiven')}/*"}


def kafka_test_store(root: pathlib.Path) -> dict[str, str]:
    """Returns the keys of LocalTieredStorage, which only Apache Kafka 4.4 loads."""
    return {**plugin("org.apache.kafka.server.log.remote.storage.LocalTieredStorage", {"dir": str(root)}),
            "remote.log.storage.manager.class.path": f"{kafka_jars(HARNESS / 'tiered_jars' / 'local')}/*"}


def encryption(folder: pathlib.Path) -> dict[str, str]:
    """Creates a key pair in `folder`, and returns the plug-in's keys that encrypt with it."""
    private, public = folder / "private.pem", folder / "public.pem"
    step("openssl", "genpkey", "-algorithm", "RSA", "-out", private)
    step("openssl", "pkey", "-in", private, "-pubout", "-out", public)
    options = {"enabled": "true", "key.pair.id": "first", "key.pairs": "first", "key.pairs.first.public.key.file": str(public),
               "key.pairs.first.private.key.file": str(private)}
    return {f"rsm.config.encryption.{key}": value for key, value in options.items()}


def objects_in(root: pathlib.Path, topic: str = "") -> list[pathlib.Path]:
    """Returns the objects of a file store without the state of clusters, or those of one topic.  Brokers may delete folders meanwhile."""
    paths = (pathlib.Path(folder, name) for folder, _, names in os.walk(root) for name in names)
    paths = (path for path in paths if "muir-clusters" not in path.parts)
    return sorted(path for path in paths if not topic or re.fullmatch(re.escape(topic) + r"-[\w-]{22}", path.parent.parent.name))


def value_at(offset: int, mark: str = "") -> bytes:
    return f"{mark}{offset}".encode().ljust(VALUE_BYTES, b".")


class Batch(typing.NamedTuple):
    base_offset: int
    last_offset: int
    leader_epoch: int
    attributes: int
    producer_id: int


def headers_of(records: bytes) -> Iterator[Batch]:
    """Yields the whole batches, without the cost of checking them."""
    at = 0
    while len(records) - at >= HEADER.size:
        base, length, epoch, _, _, attributes, delta, _, _, producer_id, *_ = HEADER.unpack_from(records, at)
        at += length + 12
        if at <= len(records):
            yield Batch(base, base + delta, epoch, attributes, producer_id)


def alter_configs(client: Client, resource_type: int, name: str, configs: dict[str, str]) -> None:
    """Returns when the client's broker reports the new values."""
    resource = {"resource_type": resource_type, "resource_name": name}
    changes = [{"name": key, "value": value} for key, value in configs.items()]
    client.must("IncrementalAlterConfigs", resources=[{**resource, "configs": changes}])
    client.until(lambda response: configs.items() <= {one.name: one.value for one in response.results[0].configs}.items(),
                 "DescribeConfigs", resources=[{**resource, "configuration_keys": list(configs)}])


class Topic:
    """Sends each request to the partition's leader, and repeats it during elections.  Some of `bootstrap` may be down."""

    def __init__(self, bootstrap: str, name: str) -> None:
        self.addresses, self.name = bootstrap.split(","), name
        self.clients: dict[str, Client] = {}
        self.leaders: dict[int, str] = {}
        self.topic_id = b""

    def close(self) -> None:
        for client in self.clients.values():
            client.close()

    def client_of(self, address: str) -> Client:
        return self.clients.setdefault(address, Client(address))

    @property
    def admin(self) -> Client:
        """A client of the first broker that runs."""
        for address in self.addresses * 2:  # The first attempt may find a connection to an earlier process.
            with contextlib.suppress(OSError):
                if self.client_of(address).call("Metadata", 1, topics=[]):
                    return self.client_of(address)
        raise ConnectionError(f"none of {self.addresses} responds")

    def create(self, configs: dict[str, str] | None = None, replicas: Sequence[Sequence[int]] = ((1,),)) -> "Topic":
        """Creates a tiered topic with small segments.  `replicas` has the brokers of each partition."""
        configs = configs or {}
        configs = TIERED_TOPIC | ({} if "segment.bytes" in configs else SMALL_SEGMENTS) | configs
        topic = {"name": self.name, "num_partitions": -1, "replication_factor": -1,
                 "assignments": [{"partition_index": index, "broker_ids": list(ids)} for index, ids in enumerate(replicas)],
                 "configs": [{"name": key, "value": value} for key, value in configs.items()]}
        self.topic_id = self.admin.must("CreateTopics", topics=[topic]).topics[0].topic_id
        for partition in range(len(replicas)):
            self.offset(LATEST, partition)
        return self

    def delete(self) -> None:
        self.admin.must("DeleteTopics", 5, topic_names=[self.name], timeout_ms=60000)

    def configure(self, configs: dict[str, str]) -> None:
        alter_configs(self.admin, TOPIC_RESOURCE, self.name, configs)

    def state(self, partition: int = 0) -> Fields:
        """Returns the partition's part of a Metadata response, and remembers its leader."""
        response = self.admin.until(lambda one: len(one.topics[0].partitions) > partition, "Metadata", 9,
                                    topics=[{"name": self.name}], allow_auto_topic_creation=False)
        state: Fields = next(one for one in response.topics[0].partitions if one.partition_index == partition)
        if leader := next((one for one in response.brokers if one.node_id == state.leader_id), None):
            self.leaders[partition] = f"{leader.host}:{leader.port}"
        return state

    def call(self, partition: int, api: str, version: int, /, **request: Any) -> Fields:
        """Returns the first response of the leader that has no retriable error."""
        def is_final(response: Fields | None) -> bool:
            # A leader sends this error for a transaction whose coordinator it does not know yet.
            unverified = {"NOT_ENOUGH_REPLICAS"} if request.get("transactional_id") else set()
            return response is not None and not errors_in(response) & (RETRIABLE | unverified)

        def attempt() -> Fields | None:
            if partition not in self.leaders:
                self.state(partition)
            if partition not in self.leaders:
                return None
            client, response = self.client_of(self.leaders[partition]), None
            with contextlib.suppress(OSError):
                response = try_call(client.connection, api, version, **request)
            if not is_final(response):
                client.close()
                del self.leaders[partition]
            return response

        response = last_result(attempt, is_final, 120, PAUSE_SECONDS)
        assert response is not None and is_final(response), f"{api} of {self.name}-{partition}: {shortened(response)}"
        return response

    def produce(self, batch: bytes, partition: int = 0, transactional_id: str | None = None) -> int:
        """Returns the base offset."""
        response = self.call(partition, "Produce", 9, **one_batch(self.name, batch, partition, transactional_id=transactional_id))
        assert not errors_in(response), response
        return int(response.responses[0].partition_responses[0].base_offset)

    def fill(self, segments: float, partition: int = 0, mark: str = "", time_at: Callable[[int], int] | None = None) -> int:
        """Appends records whose values are value_at() their offsets.  Returns the end of the log."""
        start = self.offset(LATEST, partition)
        end = start + round(segments * SEGMENT_RECORDS)
        for base in range(start, end, BATCH_RECORDS):
            values = [value_at(offset, mark) for offset in range(base, base + BATCH_RECORDS)]
            stored_at = self.produce(record_batch(values, time_at(base) if time_at else int(time.time() * 1000)), partition)
            assert stored_at == base, f"the batch for offset {base} is at {stored_at}"
        return end

    def list_offset(self, timestamp: int, partition: int = 0, version: int = 11, **request: int) -> Fields:
        topics = [{"name": self.name, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}]
        response = self.call(partition, "ListOffsets", version, topics=topics, **{"replica_id": -1, "timeout_ms": 60000, **request})
        return typing.cast(Fields, response.topics[0].partitions[0])

    def offset(self, timestamp: int, partition: int = 0) -> int:
        found = self.list_offset(timestamp, partition)
        assert found.error_code == "NONE", found
        return int(found.offset)

    def wait_for(self, timestamp: int, offset: int, partition: int = 0) -> None:
        """Blocks until ListOffsets returns at least `offset`."""
        eventually(lambda: f"ListOffsets {timestamp} of {self.name}-{partition} is {offset}, not {self.offset(timestamp, partition)}",
                   lambda: self.offset(timestamp, partition) >= offset, 90, PAUSE_SECONDS)

    def fill_store(self, segments: int, partition: int = 0, mark: str = "") -> int:
        """Like fill(), and then waits until the leader has only the last segment on its disk."""
        end = self.fill(segments, partition, mark)
        self.wait_for(EARLIEST_LOCAL, end - SEGMENT_RECORDS, partition)
        return end

    def fetch_request(self, offsets: dict[int, int], partition_max_bytes: int = 1 << 20, **request: int) -> dict[str, Any]:
        """Returns the fields of a Fetch request up to version 12.  `offsets` has the offset for each partition."""
        partitions = [{"partition": index, "fetch_offset": offset, "partition_max_bytes": partition_max_bytes}
                      for index, offset in offsets.items()]
        return {"max_wait_ms": 100, "min_bytes": 1, "topics": [{"topic": self.name, "partitions": partitions}], **request}

    def fetch_all(self, offsets: dict[int, int], version: int = 12, **request: int) -> list[Fields]:
        """Sends one request for partitions that have the same leader.  Returns the results in the order of the partitions."""
        response = self.call(next(iter(offsets)), "Fetch", version, **self.fetch_request(offsets, **request))
        return sorted((one for topic in response.responses for one in topic.partitions), key=lambda one: one.partition_index)

    def fetch(self, offset: int, partition: int = 0, **request: int) -> Fields:
        return self.fetch_all({partition: offset}, **request)[0]

    def fetch_records(self, offset: int, partition: int = 0, **request: int) -> Fields:
        """Repeats the request while the store is slow or fails."""
        found = last_result(lambda: self.fetch(offset, partition, **request),
                            lambda one: one.records or one.error_code not in ("NONE", "KAFKA_STORAGE_ERROR"), pause=PAUSE_SECONDS)
        assert found.records, f"no records at offset {offset} of {self.name}-{partition}: {found}"
        return found

    def read(self, start: int = 0, partition: int = 0, is_committed: bool = False) -> dict[int, bytes]:
        """Returns the values by offset, as a consumer delivers them.  Checks every CRC."""
        values: dict[int, bytes] = {}
        end = self.list_offset(LATEST, partition, isolation_level=is_committed).offset
        while start < end:
            found = self.fetch_records(start, partition, isolation_level=is_committed)
            aborted = {(one.producer_id, one.first_offset) for one in found.aborted_transactions or []}
            for batch, (_, _, records) in zip(headers_of(found.records), batches_of(found.records), strict=True):
                assert batch.last_offset >= start, f"asked for offset {start}, and got {batch}"
                begun = {(producer, first) for producer, first in aborted if producer == batch.producer_id and first <= batch.last_offset}
                if batch.attributes & CONTROL:
                    aborted -= begun
                elif not begun:
                    values |= {offset: value for offset, value in records if offset >= start}
                start = batch.last_offset + 1
        return values

    def verify(self, start: int, end: int, partition: int = 0, seconds: float = SECONDS_MAX) -> None:
        """Fails unless the log has exactly these offsets, with the values of fill().  Waits so long for its end."""
        assert (first := self.offset(EARLIEST, partition)) == start, f"{self.name}-{partition} starts at {first}, not {start}"
        eventually(f"the log ends at {end}", lambda: self.offset(LATEST, partition) == end, seconds)
        values = self.read(start, partition)
        wrong = [offset for offset in range(start, end) if values.get(offset) != value_at(offset)]
        assert not wrong, f"wrong or missing records in {self.name}-{partition}: {shortened(wrong)}"

    def producers(self, partition: int = 0) -> set[int]:
        """Returns the ids of the producers that the leader knows."""
        self.offset(LATEST, partition)  # Followers respond to DescribeProducers too.
        response = self.call(partition, "DescribeProducers", 0, topics=[{"name": self.name, "partition_indexes": [partition]}])
        return {one.producer_id for one in response.topics[0].partitions[0].active_producers}

    def delete_records(self, offset: int, partition: int = 0) -> Fields:
        topics = [{"name": self.name, "partitions": [{"partition_index": partition, "offset": offset}]}]
        return typing.cast(Fields, self.call(partition, "DeleteRecords", 2, topics=topics, timeout_ms=60000).topics[0].partitions[0])

    def reassign(self, replicas: Sequence[int], partition: int = 0) -> None:
        """Returns when exactly these replicas are in sync, and the first one leads."""
        def is_done() -> bool:
            state = self.state(partition)
            if state.replica_nodes != list(replicas) or set(state.isr_nodes) != set(replicas):
                return False
            if state.leader_id != replicas[0]:
                self.admin.call("ElectLeaders", topic_partitions=[{"topic": self.name, "partitions": [partition]}])
            return bool(state.leader_id == replicas[0])

        self.admin.must("AlterPartitionReassignments",
                        topics=[{"name": self.name, "partitions": [{"partition_index": partition, "replicas": list(replicas)}]}])
        eventually(lambda: f"{self.name} is on {replicas}: {self.state(partition)}", is_done, 120, PAUSE_SECONDS)
        self.offset(LATEST, partition)  # The new leader may learn of its election after other brokers.


class Transaction:
    """One open transaction on partition 0."""

    def __init__(self, topic: Topic, name: str) -> None:
        self.topic, self.name, self.offsets = topic, name, list[int]()
        found = topic.admin.until(lambda one: not errors_in(one), "FindCoordinator", 3, key=name, key_type=1)
        self.coordinator = topic.client_of(f"{found.host}:{found.port}")
        self.coordinator.close()  # The broker may have restarted.
        producer = self.coordinator.must("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=900000)
        self.producer_id, self.epoch = producer.producer_id, producer.producer_epoch
        self.identity = {"transactional_id": name, "producer_id": self.producer_id, "producer_epoch": self.epoch}
        request = {**self.identity, "topics": [{"name": topic.name, "partitions": [0]}]}
        self.coordinator.until(lambda one: not errors_in(one), "AddPartitionsToTxn", 3,
                               **{f"v3_and_below_{key}": value for key, value in request.items()})

    def send(self) -> "Transaction":
        """Appends one batch like those of Topic.fill()."""
        base = self.topic.offset(LATEST)
        offsets = range(base, base + BATCH_RECORDS)
        producer = (self.producer_id, self.epoch, len(self.offsets))
        self.topic.produce(record_batch([*map(value_at, offsets)], int(time.time() * 1000), producer, TRANSACTIONAL), 0, self.name)
        self.offsets += offsets
        return self

    def end(self, is_committed: bool) -> int:
        """Waits for the marker, and returns its offset."""
        marker = self.topic.offset(LATEST)
        self.coordinator.must("EndTxn", 3, committed=is_committed, **self.identity)
        self.topic.wait_for(LATEST, marker + 1)
        return marker

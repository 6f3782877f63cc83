"""One of the two clusters of a link, and the requests that tests of links send to it."""

import contextlib
import json
import pathlib
import struct
import subprocess
import time
from collections.abc import Mapping, Sequence
from typing import Any

from harness.cluster.cluster import Cluster, Node
from harness.cluster.machines import Machine
from harness.cluster.zookeeper import RELEASES, ZooKeeperCluster
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.kafka_messages import EARLIEST, LATEST
from harness.polling import eventually, last_result
from harness.record_batch import NO_PRODUCER, record_batch
from harness.schema_client import TRANSIENT_ERRORS, Client, errors_in, one_batch, shortened, try_call
from harness.schema_messages import Fields

SECONDS_MAX = 180
POLL_SECONDS = 0.1
TENANT_LISTENER = "TENANT"
LEADER_ERRORS = TRANSIENT_ERRORS | {"UNKNOWN_TOPIC_OR_PARTITION", "LEADER_NOT_AVAILABLE", "OFFSET_NOT_AVAILABLE"}


def default_settings(size: int, is_muir: bool) -> dict[str, str]:
    replicas, in_sync = min(size, 3), 2 if size > 2 else 1
    settings = {"default.replication.factor": replicas, "min.insync.replicas": in_sync, "auto.create.topics.enable": "false",
                "group.initial.rebalance.delay.ms": 0, "transaction.state.log.min.isr": in_sync,
                "share.coordinator.state.topic.min.isr": in_sync}
    for topic in "offsets.topic", "transaction.state.log", "share.coordinator.state.topic":
        settings |= {f"{topic}.replication.factor": replicas, f"{topic}.num.partitions": 3}
    settings |= {"muir.shards": 2} if is_muir else {"log.cleaner.dedupe.buffer.size": 4 << 20}
    return {key: str(value) for key, value in settings.items()}


def whole_batches(data: bytes) -> list[bytes]:
    batches, at = [], 0
    while at + 12 <= len(data) and (end := at + 12 + struct.unpack_from(">i", data, at + 8)[0]) <= len(data):
        batches.append(bytes(data[at:end]))
        at = end
    return batches


def offsets_of(batch: bytes) -> range:
    base = struct.unpack_from(">q", batch)[0]
    return range(base, base + 1 + (struct.unpack_from(">i", batch, 23)[0] if batch[16] >= 2 else 0))


class Side:
    """A formatted cluster of `size` brokers.  `kind` is `muir`, `kafka`, or `kafka-` and a release such as 2.1, 2.8 or 3.9.

    With `has_tenants`, each broker has a second listener.  The requests below use it, and so the names of its tenant.
    `controllers` is the number of separate controllers.  Without them each broker is one.
    """

    def __init__(self, folder: pathlib.Path, kind: str, size: int, settings: Mapping[str, str], has_tenants: bool = False,
                 controllers: int = 0, first_id: int = 1, machines: Sequence[Machine] = ()) -> None:
        self.kind = kind
        keys = default_settings(size, kind == "muir") | dict(settings)
        release = kind.removeprefix("kafka-")
        if (RELEASES / release).is_dir():
            self.cluster: Cluster = ZooKeeperCluster(folder, release, size, keys)
        else:
            roles = ["broker"] * size + ["controller"] * controllers if controllers else []
            self.cluster = Cluster(folder, keys, [kind] * (size + controllers), machines, roles, first_id=first_id)
        self.nodes = self.cluster.nodes
        for node in self.cluster.all_nodes:
            node.settings = dict(keys)
        self.addresses = {node.node_id: node.address for node in self.nodes}  # For applications.
        if has_tenants:
            self.addresses = self.add_listener(TENANT_LISTENER, "PLAINTEXT")
            for node in self.nodes:
                node.settings["muir.tenants.listeners"] = TENANT_LISTENER

    def add_listener(self, name: str, protocol: str, host: str = "127.0.0.1") -> dict[int, str]:
        """Adds a listener for the next start, and returns its address on each broker."""
        addresses = {node.node_id: f"{host}:{port}" for node, port in zip(self.nodes, free_ports(len(self.nodes)), strict=True)}
        for node in self.nodes:
            listener = f"{name}://{addresses[node.node_id]}"
            for key, first, more in (("listeners", node.listeners, listener),
                                     ("advertised.listeners", f"PLAINTEXT://{node.address}", listener),
                                     ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", f"{name}:{protocol}")):
                node.settings[key] = f"{node.settings.get(key, first)},{more}"
        return addresses

    @property
    def bootstrap(self) -> str:
        """The listeners of the operator."""
        return self.cluster.bootstrap

    @property
    def client_bootstrap(self) -> str:
        return ",".join(self.addresses.values())

    def try_muir(self, *arguments: str, given: str = "") -> "subprocess.CompletedProcess[str]":
        return try_muir(*arguments, "-b", self.bootstrap, given=given)

    def muir(self, *arguments: str, given: str = "") -> str:
        """Runs a command as the operator, and returns its output.  It has to succeed."""
        done = self.try_muir(*arguments, given=given)
        assert done.returncode == 0, f"muir {' '.join(arguments)}: status {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def link(self, *arguments: str) -> Any:
        """Runs `muir link ... --json`, and returns the parsed output."""
        return json.loads(self.muir("link", *arguments, "--json").strip() or "null")

    def client(self, node_id: int | None = None) -> Client:
        """Returns a client of a broker, by default of the first that runs."""
        return Client(self.addresses[next(node.node_id for node in self.nodes if node.process) if node_id is None else node_id])

    def metadata(self, topics: Sequence[str] | None = None) -> Fields:
        named = None if topics is None else [{"name": topic} for topic in topics]
        with contextlib.closing(self.client()) as client:
            return client.until(bool, "Metadata", 7, topics=named, allow_auto_topic_creation=False)

    def topics(self) -> dict[str, int]:
        """Returns the number of partitions of each topic that is not internal."""
        return {one.name: len(one.partitions) for one in self.metadata().topics if not one.name.startswith("__")}

    def wait_for_brokers(self) -> None:
        eventually("all brokers are registered", lambda: len(self.metadata([]).brokers) == len(self.nodes), SECONDS_MAX, POLL_SECONDS)

    def _node_in(self, metadata: Fields, node_id: int) -> Node | None:
        """Finds a broker by its port, because a tenant sees other node ids."""
        port = next((one.port for one in metadata.brokers if one.node_id == node_id), None)
        return next((node for node in self.nodes if node.process and self.addresses[node.node_id].endswith(f":{port}")), None)

    def leader(self, topic: str, partition: int = 0) -> Node:
        """Blocks until a running broker leads the partition."""
        def find() -> Node | None:
            metadata = self.metadata([topic])
            leaders = {one.partition_index: one.leader_id for one in metadata.topics[0].partitions}
            return self._node_in(metadata, leaders.get(partition, -1))

        node = last_result(find, seconds=SECONDS_MAX, pause=POLL_SECONDS)
        assert node, f"{topic}-{partition} has no leader in {self.cluster.folder.name}"
        return node

    def call_leader(self, topic: str, partition: int, name: str, version: int, /, **request: Any) -> Fields:
        """Sends a request to the leader of a partition.  It has to succeed."""
        def attempt() -> Fields | None:
            with contextlib.closing(self.client(self.leader(topic, partition).node_id)) as client:
                return try_call(client.connection, name, version, **request)

        response = last_result(attempt, lambda one: one and not errors_in(one) & LEADER_ERRORS, SECONDS_MAX, POLL_SECONDS)
        assert response and not errors_in(response), f"{name} of {topic}-{partition} failed: {shortened(response)}"
        return response

    def create_topic(self, topic: str, partitions: int = 1, configs: Mapping[str, str] | None = None) -> None:
        metadata = self.metadata([])
        controller = self._node_in(metadata, metadata.controller_id)
        with contextlib.closing(self.client(controller.node_id if controller else None)) as client:
            client.must("CreateTopics", 2, timeout_ms=60_000, topics=[{
                "name": topic, "num_partitions": partitions, "replication_factor": min(len(self.nodes), 3),
                "configs": [{"name": key, "value": value} for key, value in (configs or {}).items()]}])
        for partition in range(partitions):
            self.end(topic, partition)

    def produce(self, topic: str, values: Sequence[bytes], partition: int = 0, producer: tuple[int, int, int] = NO_PRODUCER) -> int:
        """Writes one batch, and returns its offset.  `producer` is the id, the epoch and the first sequence number."""
        batch = record_batch(values, int(time.time() * 1000), producer)
        response = self.call_leader(topic, partition, "Produce", 7, **one_batch(topic, batch, partition))
        return int(response.responses[0].partition_responses[0].base_offset)

    def end(self, topic: str, partition: int = 0, timestamp: int = LATEST, isolation_level: int = 0) -> int:
        """Returns the high watermark, or with EARLIEST the log start offset."""
        topics = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}]
        response = self.call_leader(topic, partition, "ListOffsets", 2, replica_id=-1, isolation_level=isolation_level, topics=topics)
        return int(response.topics[0].partitions[0].offset)

    def stable_end(self, topic: str, partition: int = 0) -> int:
        return self.end(topic, partition, isolation_level=1)

    def batches(self, topic: str, partition: int = 0) -> list[bytes]:
        """Returns all batches below the high watermark, with markers and aborted ones."""
        offset, end = self.end(topic, partition, EARLIEST), self.end(topic, partition)
        found: list[bytes] = []
        while offset < end:
            topics = [{"topic": topic, "partitions": [{"partition": partition, "fetch_offset": offset, "partition_max_bytes": 8 << 20}]}]
            response = self.call_leader(topic, partition, "Fetch", 10, replica_id=-1, max_wait_ms=2000, min_bytes=1, topics=topics)
            if not (more := whole_batches(response.responses[0].partitions[0].records or b"")):
                break  # Compaction has removed the rest.
            found += more
            offset = offsets_of(more[-1]).stop
        return found

"""Steps on topics of one partition, for the tests of replaced, stale and damaged replicas."""

import contextlib
import pathlib
import subprocess
import tempfile
import time
import unittest
from collections.abc import Sequence
from typing import Any

from harness.broker_process import muir_program
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import partitions_of
from harness.freezing import freeze
from harness.kafka_messages import LATEST, offset_at, produce
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client

THREE_BROKERS = ["broker", "broker", "broker", "controller"]


class ClusterTest(unittest.TestCase):
    def start(self, settings: dict[str, str], roles: list[str], kind: type[Cluster] = Cluster) -> Cluster:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="replicas-")))
        self.cluster = self.enterContext(kind(self.folder, settings, [None] * len(roles), roles=roles))
        return self.cluster


def must(node: Node, api: str, **request: Any) -> Any:
    with contextlib.closing(Client(node.address)) as client:
        return client.must(api, **request)


def leader_of(node: Node, topic: str) -> int | None:
    return next((one.leader for one in partitions_of(node.address, topic)), None)


def in_sync(node: Node, topic: str) -> set[int]:
    return {broker for one in partitions_of(node.address, topic) for broker in one.in_sync}


def create(node: Node, topic: str, replicas: list[int], configs: dict[str, str] | None = None) -> None:
    values = {"min.insync.replicas": "1", **(configs or {})}
    must(node, "CreateTopics", timeout_ms=30000, topics=[{
        "name": topic, "num_partitions": -1, "replication_factor": -1, "assignments": [{"broker_ids": replicas}],
        "configs": [{"name": name, "value": value} for name, value in values.items()]}])
    eventually("the topic has a leader", lambda: leader_of(node, topic) == replicas[0])


def append(node: Node, topic: str, batch: bytes = b"", acks: int = -1) -> None:
    with contextlib.closing(Client(node.address)) as client:
        batch = batch or record_batch([b"acknowledged"], int(time.time() * 1000))
        eventually("the record is acknowledged", lambda: produce(client.connection, topic, 0, batch, acks).error == 0)


def wait_for_end_offset(node: Node, topic: str, end: int) -> None:
    with contextlib.closing(Client(node.address)) as client:
        eventually(f"{topic} ends at {end}", lambda: offset_at(client.connection, topic, 0, LATEST) == (0, end))


def wait_for_line(node: Node, text: str) -> None:
    eventually(f"node {node.node_id} logs {text!r}", lambda: text in node.log.read_text())


def elect_unclean(node: Node, topic: str) -> None:
    must(node, "ElectLeaders", election_type=1, topic_partitions=[{"topic": topic, "partitions": [0]}])


def crash(nodes: Sequence[Node]) -> None:
    """Kills the nodes at one moment."""
    for node in nodes:
        freeze(node.process.pid)
    for node in nodes:
        node.kill()


def muir(*arguments: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([muir_program(), *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, timeout=300)


def consume(node: Node, topic: str, form: str = "%s") -> list[str]:
    """Returns what librdkafka reads with read_committed."""
    return subprocess.check_output(["kcat", "-C", "-q", "-e", "-b", node.address, "-t", topic, "-f", form + "\n",
                                    "-X", "fetch.wait.max.ms=1", "-X", "check.crcs=true"], text=True, timeout=90).splitlines()

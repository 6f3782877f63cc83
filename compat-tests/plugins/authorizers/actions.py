"""Small requests that each need one permission, and what the tests of both authorizers share."""

import pathlib
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from typing import Any

from harness.broker_process import Broker
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in

WITH_KAFKA = "--with-kafka" in sys.argv
KINDS = ("kafka", "muir") if WITH_KAFKA else ("muir",)
SMALL_CLUSTER = {
    "auto.create.topics.enable": "false", "muir.shards": "3", "min.insync.replicas": "1", "offsets.topic.num.partitions": "1",
    "offsets.topic.replication.factor": "1", "transaction.state.log.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1", "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1"}

# The API, its version, and the fields for a resource name.
ACTIONS: dict[str, tuple[str, int, Callable[[str], dict[str, Any]]]] = {
    "describe": ("Metadata", 12, lambda name: {"topics": [{"name": name}]}),
    "write": ("Produce", 9, lambda name: {"acks": 1, "timeout_ms": 30000, "topic_data": [
        {"name": name, "partition_data": [{"records": record_batch([b"v"], int(time.time() * 1000))}]}]}),
    "read": ("Fetch", 12, lambda name: {"topics": [{"topic": name, "partitions": [{"partition_max_bytes": 1000}]}]}),
    "create": ("CreateTopics", 4, lambda name: {"topics": [{"name": name, "num_partitions": 1, "replication_factor": 1}]}),
    "delete": ("DeleteRecords", 2, lambda name: {"topics": [{"name": name, "partitions": [{"offset": 0}]}]}),
    "alter": ("CreatePartitions", 3, lambda name: {"topics": [{"name": name, "count": 2, "assignments": None}], "timeout_ms": 30000}),
    "describe-configs": ("DescribeConfigs", 4, lambda name: {"resources": [{"resource_type": 2, "resource_name": name}]}),
    "alter-configs": ("IncrementalAlterConfigs", 1, lambda name: {"resources": [{"resource_type": 2, "resource_name": name}]}),
    "read-group": ("Heartbeat", 4, lambda name: {"group_id": name}),
    "describe-group": ("DescribeGroups", 5, lambda name: {"groups": [name]}),
    "write-transaction": ("EndTxn", 3, lambda name: {"transactional_id": name}),
    "describe-transaction": ("DescribeTransactions", 0, lambda name: {"transactional_ids": [name]}),
    "describe-cluster": ("ListPartitionReassignments", 0, lambda _: {}),
    "idempotence": ("InitProducerId", 4, lambda _: {"transactional_id": None}),
    "describe-acls": ("DescribeAcls", 3, lambda _: {
        "resource_type_filter": 1, "pattern_type_filter": 1, "operation": 1, "permission_type": 1}),
    "create-acl": ("CreateAcls", 3, lambda name: {"creations": [{
        "resource_type": 2, "resource_name": name, "resource_pattern_type": 3, "principal": "User:*", "host": "*",
        "operation": 3, "permission_type": 3}]}),  # Everybody may read the topic.
}


def send(client: Client, action: str, name: str = "", **more: Any) -> Any:
    """Sends the request once."""
    api, version, fields = ACTIONS[action]
    return client.until(lambda _: True, api, version, **fields(name), **more)


def is_denied(response: Any) -> bool:
    return any(error.endswith("AUTHORIZATION_FAILED") for error in errors_in(response))


def may(client: Client, action: str, name: str = "") -> bool:
    response = send(client, action, name)
    assert "UNKNOWN_SERVER_ERROR" not in errors_in(response), response
    return not is_denied(response)


def create_topic(client: Client, name: str) -> bytes:
    """Returns its id when it can be read."""
    created = client.must("CreateTopics", 7, **ACTIONS["create"][2](name))
    client.until(lambda response: not errors_in(response), "Fetch", 12, **ACTIONS["read"][2](name))
    return bytes(created.topics[0].topic_id)


class FetchSession:
    """Only its first request names the topic."""

    def __init__(self, client: Client, topic: str) -> None:
        self.client, self.epoch = client, 0
        self.id = send(client, "read", topic, session_epoch=0).session_id

    def next(self, max_wait_ms: int = 0) -> Any:
        self.epoch += 1
        response = self.client.call("Fetch", 12, session_id=self.id, session_epoch=self.epoch, min_bytes=1, max_wait_ms=max_wait_ms)
        assert response and response.error_code == "NONE", response
        return response


class AuthorizerTest(unittest.TestCase):
    def new_folder(self) -> pathlib.Path:
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="authorizer-")))

    def connect(self, address: str) -> Client:
        client = Client(address)
        self.addCleanup(client.close)
        return client

    def expect_no_start(self, settings: dict[str, str], message: str) -> None:
        broker = Broker(self.new_folder(), "muir", settings)
        self.addCleanup(broker.kill)
        with self.assertRaisesRegex(RuntimeError, message):
            broker.start()


def run_tests() -> None:
    unittest.main(argv=[word for word in sys.argv if word != "--with-kafka"])

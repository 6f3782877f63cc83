"""One broker for the tests of a class, and requests about topics and settings."""

import pathlib
import tempfile
import unittest
from typing import Any

from harness.broker_process import Broker
from harness.schema_client import Client, errors_in
from harness.tenants.belongings import TOPIC
from harness.tenants.hosting import Host

SET, DELETE, APPEND, SUBTRACT = range(4)


def resource(name: str, settings: dict[str, Any], operation: int | None = SET, kind: int = TOPIC) -> dict[str, Any]:
    """Returns an element of IncrementalAlterConfigs, or of AlterConfigs if there is no operation."""
    more = {} if operation is None else {"config_operation": operation}
    return {"resource_type": kind, "resource_name": name,
            "configs": [{"name": key, "value": value, **more} for key, value in settings.items()]}


class RulesCase(unittest.TestCase):
    folder: pathlib.Path
    host: Host
    operator: Client
    client: Client

    @classmethod
    def start_broker(cls, settings: dict[str, str]) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        broker = Broker(cls.folder / "broker", "muir")
        broker.format()
        cls.host = Host(broker, **settings)
        cls.enterClassContext(broker)
        cls.operator = cls.connect(broker.address)

    @classmethod
    def connect(cls, address: str) -> Client:
        client = Client(address)
        cls.addClassCleanup(client.close)
        client.until(bool, "ApiVersions", 0)
        return client

    def create(self, name: str, settings: dict[str, str] | None = None, validate_only: bool = False, **layout: Any) -> Any:
        configs = resource(name, settings or {}, None)["configs"]
        wanted = {"name": name, "num_partitions": -1, "replication_factor": -1, "configs": configs, **layout}
        return self.client.until(bool, "CreateTopics", topics=[wanted], validate_only=validate_only).topics[0]

    def grow(self, name: str, count: int, assignments: Any = None) -> Any:
        wanted = {"name": name, "count": count, "assignments": assignments}
        return self.client.until(bool, "CreatePartitions", topics=[wanted], timeout_ms=60_000).results[0]

    def alter(self, name: str, settings: dict[str, Any], operation: int | None = SET, kind: int = TOPIC, **more: Any) -> Any:
        api = "AlterConfigs" if operation is None else "IncrementalAlterConfigs"
        return self.client.until(bool, api, resources=[resource(name, settings, operation, kind)], **more).responses[0]

    def settings_of(self, name: str) -> dict[str, str]:
        """Waits until the topic exists."""
        wanted = {"resource_type": TOPIC, "resource_name": name, "configuration_keys": None}
        described = self.client.until(lambda response: not errors_in(response), "DescribeConfigs", resources=[wanted])
        return {one.name: one.value for one in described.results[0].configs}

    def assert_done(self, result: Any) -> None:
        self.assertEqual(result.error_code, "NONE", result)

    def assert_violates(self, rule: str, result: Any) -> None:
        self.assertEqual(result.error_code, "POLICY_VIOLATION", result)
        self.assertIn(rule, result.error_message)

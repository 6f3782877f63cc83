"""The base of tests that each start their own broker with listeners for tenants."""

import pathlib
import tempfile
import unittest
from typing import Any

from harness.broker_process import Broker
from harness.schema_client import Client
from harness.tenants.belongings import produce
from harness.tenants.hosting import Host


class WithBroker(unittest.TestCase):
    def start(self, **settings: str) -> Host:
        broker = Broker(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tenants-"))), kind="muir")
        broker.format()
        self.host = Host(broker, **settings)
        self.addCleanup(broker.kill)
        broker.start()
        return self.host

    def client(self, listener: str | None = None) -> Client:
        client = self.host.client(listener)
        self.addCleanup(client.close)
        return client

    def assert_refused(self, text: str, *arguments: str) -> None:
        done = self.host.try_tenant(*arguments)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(text, done.stderr)

    def created(self, client: Client, *topics: dict[str, Any]) -> dict[str, str]:
        return {one.name: one.error_code for one in client.call("CreateTopics", topics=list(topics)).topics}

    def produced(self, client: Client, name: str, value: bytes = b"value") -> Any:
        return client.call("Produce", 12, **produce(name, value=value)).responses[0].partition_responses[0]

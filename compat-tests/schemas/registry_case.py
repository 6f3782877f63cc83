"""A cluster with the schema registry."""

import contextlib
import pathlib
import tempfile
import time
import unittest
from typing import Any

from harness.cluster.link_side import Side
from harness.commands import try_muir
from harness.paths import COMPAT
from harness.record_batch import record_batch
from harness.registry import ENABLED, Registry
from harness.schema_client import one_batch
from harness.test_cache import python_environment

HERE = pathlib.Path(__file__).resolve().parent
IDS, PAYLOADS = {"confluent.value.schema.validation": "true"}, {"muir.value.schema.payload.validation": "true"}


def python_with_serializers() -> pathlib.Path:
    return pathlib.Path(python_environment("console-serializers", COMPAT / "operations/console/serializers/requirements.txt"), "bin/python")


class RegistryCase(unittest.TestCase):
    def prepare(self, size: int = 1, settings: dict[str, str] | None = None, has_tenants: bool = False) -> Side:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="schemas-")))
        self.side = Side(self.folder / "nodes", "muir", size, ENABLED | (settings or {}), has_tenants)
        return self.side

    def launch(self, *tenant_settings: str) -> Registry:
        """With tenants, the requests and commands of this class are those of the tenant acme."""
        self.enterContext(self.side.cluster)
        if self.side.client_bootstrap != self.side.bootstrap:
            self.side.muir("tenant", "create", "acme", *(f"--set={one}" for one in ("listeners=TENANT", *tenant_settings)))
        self.side.wait_for_brokers()
        self.registry = self.connect(self.side.addresses[1])
        self.client = self.enterContext(contextlib.closing(self.side.client()))
        return self.registry

    def start(self, size: int = 1, settings: dict[str, str] | None = None, has_tenants: bool = False) -> Registry:
        self.prepare(size, settings, has_tenants)
        return self.launch()

    def connect(self, address: str, *more: Any) -> Registry:
        return self.enterContext(contextlib.closing(Registry(address, *more)))

    def restart(self) -> None:
        self.side.nodes[0].stop()
        self.side.nodes[0].start()
        self.registry.close()
        self.client.close()
        self.side.end("_schemas")

    def muir(self, *arguments: object, given: str = "", status: int = 0) -> str:
        """Returns the output, and after a failure the errors too."""
        done = try_muir(*arguments, "-b", self.side.client_bootstrap, given=given)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + (done.stderr if status else "")

    def produce(self, topic: str, values: list[bytes], **batch: Any) -> Any:
        """Returns the response for the partition."""
        response = self.client.call("Produce", 12, **one_batch(topic, record_batch(values, int(time.time() * 1000), **batch)))
        assert response
        return response.responses[0].partition_responses[0]

    def rejected(self, topic: str, values: list[bytes], **batch: Any) -> dict[int, str]:
        """Returns the reasons by the indexes of the records."""
        result = self.produce(topic, values, **batch)
        self.assertEqual(result.error_code, "INVALID_RECORD" if result.record_errors else "NONE", result)
        return {one.batch_index: one.batch_index_error_message for one in result.record_errors}

    def fails(self, result: tuple[int, Any], code: int, words: str = "") -> None:
        self.assertEqual(result[0], code, result[1])
        self.assertIn(words, result[1])

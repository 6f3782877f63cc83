#!/usr/bin/env python3
# test compat/tenants/tiering/keys tier=deep seconds=600
"""Every broker can read the encrypted segments that any broker has uploaded, until the key is destroyed."""

import contextlib
import pathlib
import secrets
import tempfile
import unittest

from harness.cluster.cluster import Cluster
from harness.commands import try_muir
from harness.disk.marked_records import TENANT, TOPIC, create_tenant, create_topic_on, key_settings, new_key, tenant_listener
from harness.polling import eventually
from harness.s3_mock import METHODS, S3Mock, failure
from harness.security.transit_server import TransitServer
from harness.tiering import EARLIEST_LOCAL, SEGMENT_RECORDS, Topic, quick_settings, value_at

PREFIX = "cluster/"
KEYS = f"{PREFIX}muir-keys/"
SETTINGS = quick_settings() | {"muir.shards": "2", "broker.heartbeat.interval.ms": "200", "muir.tenants.usage.interval.ms": "200",
                               "replica.fetch.backoff.ms": "100", "muir.encryption.key.refresh.ms": "300"}


class SharedKeys(unittest.TestCase):
    """Broker 1 is the controller, and has the internal topics."""

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="shared-keys-")))
        self.store = self.enterContext(S3Mock())

    def start(self, sources: list[dict[str, str]]) -> None:
        self.cluster = Cluster(self.folder, None, ["muir"] * 3, roles=["broker,controller", "broker", "broker"])
        self.addCleanup(self.cluster.__exit__, None)
        for node, source in zip(self.cluster.nodes, sources, strict=True):
            controller = f",CONTROLLER://{node.controller}" if node.node_id == 1 else ""
            node.settings = SETTINGS | self.store.settings(PREFIX) | source | tenant_listener(node.address, controller)[1]
        self.address = self.cluster.node(1).start()
        self.plain = self.topic("plain").create()
        self.plain.fill_store(2)
        self.assertEqual(create_tenant(self.address, TENANT, "encryption=true").stderr, "")
        for node in self.cluster.nodes[1:]:
            node.start()
        eventually("all brokers are unfenced", lambda: create_topic_on(self.address, "everywhere", [1, 2, 3]) == 0)

    def topic(self, name: str) -> Topic:
        return self.enterContext(contextlib.closing(Topic(self.address, name)))

    def wait_for(self, *texts: str) -> None:
        def described() -> str:
            return try_muir("tenant", "describe", TENANT, "-b", self.address).stdout
        eventually(lambda: f"{texts} are in {described()}", lambda: all(map(described().__contains__, texts)), pause=0.1)

    def objects(self, prefix: str) -> list[str]:
        return [name for name in self.store.objects.copy() if name.startswith(prefix)]

    def assert_unreadable(self, topic: Topic) -> None:
        def fails() -> bool:
            found = topic.fetch(0)
            self.assertFalse(found.records)
            return bool(found.error_code == "KAFKA_STORAGE_ERROR")
        eventually("the fetch fails", fails)

    def shred(self, node_id: int) -> None:
        node = self.cluster.node(node_id)
        overrides = [word for key, value in node.settings.items() for word in ("--override", f"{key}={value}")]
        done = try_muir("tenant", "shred", TENANT, "--yes", "--config", str(node.file), *overrides)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_keys_of_files(self) -> None:
        files = [new_key(self.folder / f"keys-{node_id}") for node_id in (1, 2, 3)]
        self.start([key_settings(file.parent) for file in files])
        orders = self.topic(TOPIC).create(replicas=[[2, 3]])
        self.wait_for("the brokers have different encryption keys")
        orders.fill(3)
        self.plain.fill_store(2)
        self.assertEqual(self.objects(PREFIX + TENANT), [])

        # A segment must not arrive before its key.
        self.store.intercept = lambda request: failure(403, "AccessDenied") if request.key.startswith(KEYS) else None
        joined = "".join(file.read_text() for file in reversed(files))
        for node_id, file in enumerate(files[1:], 2):
            file.with_name("new").write_text(joined)
            file.with_name("new").replace(file)
            self.wait_for(f"key.rotation.{node_id}=unfinished")
        self.plain.fill_store(2)
        self.assertEqual(self.objects(PREFIX + TENANT), [])
        self.store.intercept = lambda _: None
        self.wait_for("key.rotation.2=line 3", "key.rotation.3=line 3")
        end = orders.fill_store(2)
        for name in self.objects(PREFIX + TENANT):
            self.assertNotIn(value_at(0)[-20:], self.store.objects[name])

        # Broker 1 has never had an earlier key, and at first cannot get it.
        self.store.intercept = lambda request: failure(403, "AccessDenied") if request.key.startswith(KEYS) else None
        orders.reassign([1])
        self.assert_unreadable(orders)
        self.store.intercept = lambda _: None
        orders.verify(0, end)

        for name in self.objects(KEYS):
            del self.store.objects[name]
        eventually("lost keys are written again", lambda: self.objects(KEYS))

        self.store.hanging = set(METHODS)
        with files[0].open("a") as lines:
            lines.write(secrets.token_hex(32) + "\n")
        self.wait_for("key.rotation.1=un")
        orders.fill(1)
        self.assertEqual(orders.read(end), {offset: value_at(offset) for offset in range(end, end + SEGMENT_RECORDS)})
        self.store.recover()
        self.wait_for("key.rotation.1=line 2")

        self.shred(1)
        self.assert_unreadable(orders)
        self.assertEqual(try_muir("tenant", "delete", TENANT, "--yes", "-b", self.address).returncode, 0)
        eventually(lambda: f"nothing is left of the tenant: {self.store.keys()}", lambda: TENANT not in "".join(self.store.keys()))

    def test_keys_of_a_transit_engine(self) -> None:
        (self.folder / "transit").mkdir()
        engine, key = self.enterContext(TransitServer(self.folder / "transit")), f"transit/keys/muir-{TENANT}"
        engine.start()
        engine.call(key)
        self.start([engine.settings] * 3)

        # Each of the two brokers writes with a key of its own before it learns of the other.
        self.store.hanging = set(METHODS)
        orders = self.topic(TOPIC).create(replicas=[[2, 3], [3, 2]])
        eventually("the keys are loaded", lambda: all("Loaded encryption key" in node.log.read_text() for node in self.cluster.nodes[1:]))
        for partition in (0, 1):
            orders.fill(3, partition)
        self.store.recover()
        for partition in (0, 1):
            orders.wait_for(EARLIEST_LOCAL, 2 * SEGMENT_RECORDS, partition)

        self.cluster.node(3).stop()
        engine.call(f"{key}/rotate")
        self.wait_for("key.rotation.2=version 2")
        engine.call(f"{key}/config", min_decryption_version=2, deletion_allowed=True)
        for partition in (0, 1):
            end = orders.fill_store(2, partition)
            orders.reassign([1], partition)
            orders.verify(0, end, partition)

        self.cluster.node(2).stop()
        first = self.cluster.node(1)
        first.stop()
        for file in first.data.glob("muir-keys.*"):
            file.unlink()
        first.start()
        orders.verify(0, end)

        engine.call(key, "DELETE")
        self.shred(1)
        self.assert_unreadable(orders)


if __name__ == "__main__":
    unittest.main()

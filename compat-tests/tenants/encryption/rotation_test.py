#!/usr/bin/env python3
# test compat/encryption/rotation tier=deep seconds=400
"""Rotation of keys, the transit engine, and how the operator sees the state of a key."""

import base64
import concurrent.futures
import pathlib
import secrets
import subprocess
import threading
import time
import unittest

from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.commands import try_muir
from harness.disk.marked_records import (TENANT, TOPIC, create_tenant, create_topic_on, files_with_marks, key_settings, marked, new_key,
                                         read, tenant_listener, write)
from harness.free_ports import free_ports
from harness.kafka_messages import create_topic, fetch, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.security.certificates import Authority
from tenants.encryption.key_case import SETTINGS, KeyTest, TransitTest, admin_page


def append_key(file: pathlib.Path) -> None:
    with file.open("a") as lines:
        lines.write(secrets.token_hex(32) + "\n")


def keep_last_key(file: pathlib.Path) -> None:
    subprocess.run(["sed", "-i", "$!d", file], check=True, timeout=60)


def is_ready(broker: Broker) -> bool:
    try:
        return admin_page(broker, "/readyz") == "ok\n"
    except AssertionError:
        return False


class OnCluster(KeyTest):
    def rotate_under_load(self, key: pathlib.Path) -> None:
        """No request to broker 1 fails, although none is repeated."""
        topic, is_done = f"{TENANT}_aes_busy", threading.Event()
        self.assertEqual(create_topic_on(self.address, topic, [1, 2]), 0)
        self.write_and_read(topic)

        def use() -> None:
            with RawConnection(self.address, 60) as connection:
                while not is_done.wait(0.01):
                    self.assertEqual(produce(connection, topic, 0, record_batch([b"x"], int(time.time() * 1000))).error, 0)
                    self.assertEqual(fetch(connection, topic, 0, 0)[0], 0)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            load = pool.submit(use)
            try:
                append_key(key)
                self.wait_for("key.rotation.1=line 2")
                keep_last_key(key)
                self.wait_for("key.rotation.1=line 1")
            finally:
                is_done.set()
            load.result()

    def test_each_broker_reports_its_rotation_and_its_problem(self) -> None:
        cluster = Cluster(self.folder, SETTINGS, ["muir"] * 3, roles=["broker,controller", "broker", "broker"])
        keys = [new_key(self.folder / f"keys-{node.node_id}") for node in cluster.nodes]
        for node, key in zip(cluster.nodes, keys, strict=True):
            controller = f",CONTROLLER://{node.controller}" if node.node_id == 1 else ""
            node.settings = {**SETTINGS, **key_settings(key.parent), **tenant_listener(node.address, controller)[1],
                             "min.insync.replicas": "1", "muir.admin.listener": str(free_ports(1)[0])}
        self.enterContext(cluster)
        self.address, third, idle = cluster.node(1).address, cluster.node(3), f"{TENANT}_aes_idle"
        eventually("all brokers are unfenced", lambda: create_topic_on(self.address, "plain", [1, 2, 3]) == 0)
        self.assertEqual(create_tenant(self.address, TENANT, "encryption=true").stderr, "")
        for topic in (TOPIC, idle):
            self.assertEqual(create_topic_on(self.address, topic, [3]), 0)
            self.write_and_read(topic)
        self.wait_for("key.rotation.3=line 1")
        self.assertEqual(list(self.folder.glob("*/data/muir-keys*")), [])
        self.rotate_under_load(keys[0])

        third.stop()
        append_key(keys[2])
        self.wait_for("key.rotation.3=line 1")
        obstacle = third.data / f"muir-keys.{TENANT}.tmp"
        obstacle.mkdir()
        third.start()
        self.wait_for("key.rotation.3=unfinished")
        self.wait_for_metric(third, "rotation_unfinished")
        self.write_and_read(TOPIC)
        obstacle.rmdir()
        self.wait_for("key.rotation.3=line 2")

        third.kill()
        old, new = keys[2].read_text().split()
        keys[2].write_text(old)
        stored = third.data / f"muir-keys.{TENANT}"
        intact = stored.read_text()
        stored.write_text(intact.swapcase())
        third.start()
        eventually("the replicas without encryption have caught up", lambda: is_ready(third))
        self.wait_for("the encryption key is not the one")
        self.wait_for_metric(third, "unavailable")
        for command in (("cluster", "health"), ("doctor",)):
            self.assertIn("the encryption key is not the one", try_muir(*command, "-b", self.address).stdout)
        keys[2].unlink()
        self.wait_for("the encryption key is missing")
        for probe in ("/healthz", "/readyz"):
            admin_page(third, probe)

        keys[2].write_text(new)
        eventually("the problem has ended", lambda: "encryption key" not in self.described(), pause=0.2)
        for topic in (TOPIC, idle):
            self.write_and_read(topic)
        self.assertEqual(stored.read_text(), intact)
        self.assertEqual(files_with_marks(self.folder), [])


class WithTransit(TransitTest):
    def setUp(self) -> None:
        super().setUp()
        self.tenant = f"t{secrets.token_hex(4)}"
        self.topic, self.key = f"{self.tenant}_aes_orders", f"transit/keys/muir-{self.tenant}"
        settings = {**SETTINGS, **self.server.settings, "muir.encryption.key.refresh.ms": "300", "muir.tenants.listeners": "TENANT",
                    "muir.admin.listener": str(free_ports(1)[0]), "muir.encryption.transit.timeout.ms": "2000"}
        self.broker = Broker(self.folder / "broker", "muir", settings, listeners={"TENANT": "PLAINTEXT"})
        self.addCleanup(self.broker.kill)

    def start(self) -> None:
        self.address = self.broker.start()
        self.assertEqual(create_tenant(self.address, self.tenant, "encryption=true").stderr, "")
        self.assertEqual(create_topic_on(self.address, self.topic, [1]), 0)

    def wait_for_log(self, text: str) -> None:
        eventually(lambda: f"{text} is in {self.broker.log_tail()}", lambda: text in self.broker.log.read_text())

    def shred(self) -> subprocess.CompletedProcess[str]:
        overrides = [word for key, value in self.broker.settings.items() for word in ("--override", f"{key}={value}")]
        return try_muir("tenant", "shred", self.tenant, "--yes", "--config", str(self.broker.file), *overrides)

    def assert_no_secret_on_disk(self, version: int) -> None:
        words = (self.broker.data / f"muir-keys.{self.tenant}").read_text().split()
        ciphertext = next(word for word in words if word.startswith(f"vault:v{version}:"))
        plaintext = self.server.call(f"transit/decrypt/muir-{self.tenant}", ciphertext=ciphertext)["data"]["plaintext"]
        key = base64.b64decode(plaintext)
        forms = (key, key.hex().encode(), plaintext.encode(), self.server.token_file.read_bytes().strip())
        for path in filter(pathlib.Path.is_file, self.folder.rglob("*")):
            content = path.read_bytes()
            self.assertFalse(any(form in content for form in forms), path)
        self.assertEqual(files_with_marks(self.folder), [])

    def test_a_key_is_created_rotated_and_shredded(self) -> None:
        self.start()
        self.wait_for("the encryption key is missing")
        self.server.call(self.key)
        self.wait_for("key.rotation.1=version 1")
        self.write_and_read(self.topic)
        obstacle = self.broker.data / f"muir-keys.{self.tenant}.tmp"
        obstacle.mkdir()
        self.server.call(f"{self.key}/rotate")
        self.wait_for("key.rotation.1=unfinished")
        self.write_and_read(self.topic)
        self.broker.kill()

        obstacle.rmdir()
        self.server.call(f"{self.key}/config", min_decryption_version=2)  # Too early, but it can be undone.
        self.broker.start()
        self.wait_for("the encryption key is not the one")
        self.server.call(f"{self.key}/config", min_decryption_version=1)
        self.wait_for("key.rotation.1=version 2")
        self.write_and_read(self.topic)
        self.server.call(f"{self.key}/rotate")
        self.server.call(f"{self.key}/config", min_decryption_version=3, deletion_allowed=True)
        self.wait_for("key.rotation.1=version 3")
        self.broker.kill()
        self.assert_no_secret_on_disk(3)
        self.broker.start()
        self.write_and_read(self.topic)

        self.assertIn("The transit engine still has the key", self.shred().stderr)
        self.server.call(self.key, "DELETE")
        with self.server.seal():
            self.assertIn("Cannot tell whether the key is deleted", self.shred().stderr)
        done = self.shred()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.wait_for_metric(self.broker, "unavailable")

    def test_a_tenant_moves_from_a_file_and_survives_failures_of_the_server(self) -> None:
        file = new_key(self.folder / "keys", self.tenant)
        new_key(file.parent, "other")
        self.broker.settings["muir.encryption.key.dir"] = str(file.parent)
        self.start()
        self.write_and_read(self.topic)
        compacted, records = f"{self.tenant}_aes_compacted", marked(range(6), keys=4)
        with RawConnection(self.address, 60) as connection:
            configs = {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"}
            self.assertEqual(create_topic(connection, compacted, configs=configs), 0)
        write(self.address, compacted, records[:5])
        self.server.call(self.key)
        self.wait_for("key.rotation.1=version 1")
        file.unlink()
        write(self.address, compacted, records[5:])
        eventually("the old segment is compacted", lambda: read(self.address, compacted) == records[1:], pause=0.2)

        for failure, reason in ((self.server.seal, "is sealed"), (self.server.revoke_token, "status 403"),
                                (self.server.pause, "no response in time")):
            with failure():
                self.wait_for_log(reason)
                self.wait_for_metric(self.broker, "source_failing")
                self.write_and_read(self.topic)
            self.wait_for_metric(self.broker, "source_failing", is_set=False)
        with self.server.pause():
            self.broker.stop()
            self.broker.start()
            self.assertEqual(create_topic_on(self.address, "other_aes_orders", [1]), 0)
            self.write_and_read("other_aes_orders")
            self.wait_for_log("Failed to get encryption key tenant=other")
            self.wait_for("the encryption key is missing")
        self.write_and_read(self.topic)

    def test_the_server_must_be_trusted_and_the_settings_valid(self) -> None:
        self.broker.settings["muir.encryption.transit.ca.file"] = str(Authority(self.folder / "other").certificate)
        self.broker.settings["muir.encryption.transit.timeout.ms"] = "3600000"
        self.start()
        self.wait_for_log("is not trusted")
        valid = self.broker.settings | self.server.settings
        self.broker.stop()
        self.broker.settings = valid
        with self.server.pause():  # A request that hangs delays neither the start nor the stop.
            self.broker.start()
            self.broker.stop()
        for key, value, error in (("url", f"https://127.0.0.1:{self.server.port}", "must name the engine"),
                                  ("url", f"http://[::ffff:127.0.0.1]:{self.server.port}/v1/transit", "must use https"),
                                  ("token.file", "", "needs muir.encryption.transit.token.file"), ("key.prefix", "a/", "may have letters")):
            self.broker.settings = valid | {f"muir.encryption.transit.{key}": value}
            self.assertIn(error, self.shred().stderr)
        self.broker.settings = valid | {"muir.encryption.transit.token.file": str(self.broker.file)}
        self.assertIn("is not a token", self.shred().stderr)


if __name__ == "__main__":
    unittest.main()

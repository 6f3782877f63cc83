#!/usr/bin/env python3
"""Makes background jobs fail and hang, and sees their troubles appear and go: docs/operate/troubles.md."""

import contextlib
import json
import re
import subprocess
import unittest
import urllib.request
from collections.abc import Callable
from typing import Any

from harness import tiering
from harness.broker_process import Broker, muir_program
from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.exposition import scrape
from harness.links import Linked
from harness.paths import ROOT
from harness.polling import eventually
from harness.s3_mock import METHODS, S3Mock
from harness.tenants.hosting import Host
from harness.tiered_case import KEEPS_LOCAL, TieredCase

LOCAL = KEEPS_LOCAL | {"remote.storage.enable": "false"}


def muir(*arguments: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([muir_program(), *map(str, arguments)], capture_output=True, text=True, check=False, timeout=120)


def result_of(broker: Broker, *command: str) -> Any:
    return json.loads(muir(*command, "-b", broker.address, "-o", "json").stdout)


def wait_for_troubles(broker: Broker, kinds: set[str], provoke: Callable[[], object] = lambda: None) -> dict[str, Any]:
    """Returns one trouble of each kind."""
    found: dict[str, Any] = {}

    def are_listed() -> bool:
        provoke()
        found.clear()
        found.update({one["kind"]: one for one in result_of(broker, "cluster", "health")["troubles"]})
        return set(found) == kinds

    eventually(lambda: f"the troubles are {kinds}, not {found}", are_listed, 100, 0.5)
    return found


class Troubles(TieredCase):
    def check_the_store(self, fault: str, message: str) -> None:
        s3 = self.enterContext(S3Mock())
        broker = self.start_broker({"rsm.config.storage.s3.api.call.timeout": "600000"}, s3.settings())
        topic = self.topic().create()
        topic.fill_store(4)
        setattr(s3, fault, set(METHODS))
        topic.fill(1)
        topic.configure({"retention.bytes": str(4 * tiering.SEGMENT_BYTES)})
        found = wait_for_troubles(broker, {"tiered-upload", "tiered-read", "tiered-deletion"}, lambda: topic.fetch(40))
        self.assertEqual(found["tiered-upload"]["subject"], "events-0")
        self.assertRegex(found["tiered-upload"]["message"], message)
        s3.recover()
        wait_for_troubles(broker, set(), lambda: topic.fetch(40))

    def test_a_store_that_fails(self) -> None:
        self.check_the_store("failing", r"\b5\d\d\b")

    def test_a_store_that_hangs(self) -> None:
        self.check_the_store("hanging", "no progress|[Tt]ime")

    def test_a_failing_key_source_gives_three_different_answers(self) -> None:
        key = self.folder / "acme.key"
        key.write_text("5a" * 32)
        self.new_broker({"muir.encryption.key.dir": str(self.folder), "muir.encryption.key.refresh.ms": "200"}).format()
        host = Host(self.brokers[0])
        broker, port = host.broker, int(host.broker.settings["muir.admin.listener"])
        broker.start()
        host.create("zenith", "listeners=ONE")
        self.topic("acme_aes_orders").create(LOCAL).fill(1)
        key.write_text("not a key")
        remedy = wait_for_troubles(broker, {"key-source"})["key-source"]["remedy"]
        for command in ("cluster", "health"), ("doctor",):
            done = muir(*command, "-b", broker.address)
            self.assertEqual((done.returncode, remedy in done.stdout), (4, True))
        self.assertEqual(scrape(port).value("muir_troubles", kind="key-source"), 1)
        urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz").close()
        self.assertIn("key-source", result_of(broker, "cluster", "wait", "--max-seconds", "1")["obstacle"])
        self.assertTrue(result_of(broker, "cluster", "wait", "--ignore", "key-source")["is_healthy"])
        with contextlib.closing(host.client("ONE")) as tenant:
            resource = {"resource_type": tiering.BROKER_RESOURCE, "resource_name": "1", "configuration_keys": ["@troubles"]}
            self.assertEqual(tenant.must("DescribeConfigs", resources=[resource]).results[0].configs, [])
        key.unlink()
        wait_for_troubles(broker, {"encryption-key"})
        self.assertTrue(result_of(broker, "cluster", "wait")["is_healthy"])
        key.write_text("5a" * 32)
        wait_for_troubles(broker, set())

    def test_system_topics_and_a_transaction_without_a_leader(self) -> None:
        cluster = Cluster(self.folder, tiering.quick_settings() | tiering.file_store(self.root), ["muir"] * 2, roles=[BOTH_ROLES, "broker"])
        first, second = self.brokers = [Host(node, **{"transaction.state.log.num.partitions": "1"}).broker for node in cluster.nodes]
        self.enterContext(cluster)
        self.topic().create().fill_store(2)
        transaction = tiering.Transaction(self.topic("far").create(LOCAL, [[2]]), "writer").send()
        self.topic("__transaction_state").reassign([1])
        self.topic("__muir_tenants").reassign([2])
        for partition in range(3):
            self.topic(tiering.METADATA_TOPIC).reassign([2], partition)
        second.stop()
        self.topic().admin.must("EndTxn", 3, committed=True, **transaction.identity)
        wait_for_troubles(first, {"tenants", "tiered-metadata", "transaction-markers"})
        second.start()
        wait_for_troubles(first, set())

    def test_damage_whose_other_replica_is_stopped(self) -> None:
        first, second, third = self.start_cluster()
        lost, damaged = (self.topic(name).create(LOCAL, [[2, 3]]) for name in ("lost", "damaged"))
        lost.fill(4)
        damaged.fill(4)
        third.stop()
        second.stop()
        (second.data / f"lost-0/{20:020}.log").unlink()
        with (second.data / f"damaged-0/{20:020}.log").open("r+b") as file:
            file.seek(200)
            file.write(b"damage")
        second.start()
        self.assertIn("[3]", wait_for_troubles(first, {"log-gap", "damaged-records"}, lambda: damaged.fetch(20))["log-gap"]["message"])
        third.start()
        wait_for_troubles(first, set(), lambda: damaged.fetch(20))

    def test_a_link_whose_source_has_stopped(self) -> None:
        linked = self.enterContext(Linked())
        linked.create()
        driver, source = linked.driver(), linked.source.nodes[0]
        source.stop()
        wait_for_troubles(driver, {"link"})
        source.start()
        wait_for_troubles(driver, set())

    def test_the_bundle_has_no_secret_and_replaces_no_file(self) -> None:
        broker = self.start_broker({"ssl.key.password": "s3cr3t", "custom.password": "s3cr3t",
                                    "sasl.oauthbearer.token.endpoint.url": "https://user:s3cr3t@localhost/token"})
        file = self.folder / "bundle.json"
        muir("doctor", "-b", broker.address, "--bundle", file)
        self.assertEqual(json.loads(file.read_text())["settings"]["1"]["log.dirs"], str(broker.data))
        self.assertNotIn("s3cr3t", file.read_text())
        self.assertIn("File exists", muir("doctor", "-b", broker.address, "--bundle", file).stderr)

    def test_the_manual_has_every_kind(self) -> None:
        samples = scrape(int(self.start_broker().settings["muir.admin.listener"])).samples
        page = (ROOT / "docs/operate/troubles.md").read_text()
        kinds = [one.labels["kind"] for one in samples if one.name == "muir_troubles"]
        self.assertEqual(re.findall(r"(?m)^\| `([a-z-]+)` \|", page), kinds)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/tenants/topic_defaults tier=deep seconds=400
"""The defaults of a host give way to the settings of a topic, and a description is valid for a new topic."""

import pathlib
import tempfile
import unittest

from harness import tiering
from harness.polling import eventually
from harness.proxy_process import Proxy, Settings
from harness.schema_client import errors_in
from harness.tenants.belongings import produce
from tenants.rules.rules_case import SET, RulesCase, resource

HOUR, DAY = "3600000", "86400000"
CLUSTER = {"num.partitions": "50", "min.insync.replicas": "2", "log.cleaner.min.compaction.lag.ms": HOUR,
           "log.local.retention.bytes": "9000000"}
DEFAULTS = {"topic.remote.storage.enable": "true", "topic.local.retention.ms": DAY, "topic.remote.copy.lag.ms": HOUR,
            "topic.max.compaction.lag.ms": DAY, "topic.file.delete.delay.ms": "5000", "num.partitions": "1"}
RULES = {"topic.fixed.remote.storage.enable": "true", "topic.max.local.retention.ms": "2592000000", "max.partitions": "40"}
TOPICS: dict[str, dict[str, str]] = {
    "plain": {},
    "repartition": {"cleanup.policy": "delete", "retention.ms": "-1", "segment.bytes": "52428800", "message.timestamp.type": "CreateTime"},
    "changelog": {"cleanup.policy": "compact"},
    "window-changelog": {"cleanup.policy": "compact,delete", "retention.ms": "86460000"},
    "versioned-changelog": {"cleanup.policy": "compact", "min.compaction.lag.ms": "172800000"},
    "erasure": {"cleanup.policy": "compact", "max.compaction.lag.ms": "600000"},
    "short": {"retention.ms": "60000"},
    "small": {"retention.bytes": "1000"},
}


class Cases(RulesCase):
    @classmethod
    def start_host(cls) -> None:
        cls.start_broker({**tiering.file_store(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))), **CLUSTER})

    def serve(self, name: str, settings: dict[str, str]) -> None:
        """Sets `client`."""
        raise NotImplementedError

    def check_topics(self) -> None:
        for name, own in TOPICS.items():
            with self.subTest(name):
                self.assert_done(self.create(name, own, num_partitions=1, replication_factor=1))
                described = self.settings_of(name)
                self.assertLessEqual(own.items(), described.items())
                self.assert_done(self.create(f"{name}-copy", described, num_partitions=1))
                self.assertEqual(self.settings_of(f"{name}-copy"), described)
                for operation in (SET, None):
                    self.assert_done(self.alter(name, described, operation, validate_only=True))
        self.client.until(lambda response: not errors_in(response), "Produce", 12, **produce("plain"))

    def check_changes(self) -> None:
        for name, operation in (("incremental", SET), ("whole", None)):
            self.assert_done(self.create(name, num_partitions=1))
            for retention in (HOUR, "2000", "1000"):
                self.assert_done(self.alter(name, {"retention.ms": retention}, operation))
                eventually("it is altered", lambda name=name, retention=retention: self.settings_of(name)["retention.ms"] == retention)
            self.assertEqual(self.settings_of(name)["remote.storage.enable"], "true")

    def test_defaults_give_way(self) -> None:
        self.serve("defaults", DEFAULTS)
        self.check_topics()
        self.check_changes()
        self.assertLessEqual({"local.retention.ms": DAY, "remote.storage.enable": "true"}.items(), self.settings_of("plain").items())
        self.assertEqual(self.create("own", {"retention.ms": HOUR, "local.retention.ms": DAY}).error_code, "INVALID_CONFIG")
        self.assert_violates("Only the operator", self.create("own", {"file.delete.delay.ms": "5001"}))

    def test_replaced_defaults_give_way(self) -> None:
        self.serve("rules", RULES)
        self.assertEqual(self.create("large", validate_only=True).num_partitions, 40)
        self.check_topics()
        self.check_changes()
        self.assert_violates("topic.fixed.remote.storage.enable", self.create("local", {"remote.storage.enable": "false"}))

    def test_a_copied_description_keeps_the_throttle_of_the_operator(self) -> None:
        key = "leader.replication.throttled.replicas"
        self.serve("moved", {})
        self.assert_done(self.create("orders", num_partitions=1))
        self.operator.must("IncrementalAlterConfigs", resources=[resource("moved__orders", {key: "*", "segment.ms": HOUR})])
        eventually("the operator has altered it", lambda: self.settings_of("orders")["segment.ms"] == HOUR)
        self.assert_done(self.alter("orders", {**self.settings_of("orders"), "segment.ms": DAY}))
        eventually("the tenant has altered it", lambda: self.settings_of("orders")["segment.ms"] == DAY)
        self.client = self.operator
        self.assertEqual(self.settings_of("moved__orders")[key], "*")


class OfBroker(Cases):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_host()

    def serve(self, name: str, settings: dict[str, str]) -> None:
        self.host.create(name, "listeners=ONE", *(f"{key}={value}" for key, value in settings.items()))
        self.addCleanup(self.host.tenant, "alter", name, "--unset", "listeners")
        self.host.tenant("alter", name, "--recommended", "--set", "max.topic.mutations.per.second=1000")
        self.client = self.connect(self.host.addresses["ONE"])


class OfProxy(Cases):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_host()

    def serve(self, name: str, settings: dict[str, str]) -> None:
        own = {**settings, "listeners": "PLAINTEXT", "secret": "the secret of this tenant"}
        keys: Settings = {"muir.tenants.listeners": "PLAINTEXT", "muir.proxy.node.ids": 1, "muir.shards": 2,
                          **{f"muir.tenant.{name}.{key}": value for key, value in own.items()}}
        self.client = self.connect(self.enterContext(Proxy(self.folder / name, self.host.broker.address, keys)).address)

    def test_a_topic_has_no_more_in_sync_replicas_than_replicas(self) -> None:
        self.serve("single", {})
        self.assert_done(self.create("orders", num_partitions=1, replication_factor=1))
        self.assertEqual(self.settings_of("orders")["min.insync.replicas"], "1")


if __name__ == "__main__":
    unittest.main(defaultTest=["OfBroker", "OfProxy"])

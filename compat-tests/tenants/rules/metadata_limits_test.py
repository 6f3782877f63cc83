# test compat/tenant-metadata tier=deep seconds=600
"""The limits on what a tenant puts into the cluster's metadata: docs/features/topic-rules.md."""

import concurrent.futures
import pathlib
import tempfile
import unittest

from harness.cluster.cluster import Cluster
from harness.polling import eventually
from harness.tenants.belongings import GROUP, TOPIC, topic
from harness.tenants.hosting import Host
from tenants.rules.rules_case import APPEND, DELETE, SET, SUBTRACT, RulesCase, resource

LIMIT = 50_000
TIMEOUT, TAGS = "consumer.session.timeout.ms", "streams.rack.aware.assignment.tags"


class MetadataLimits(RulesCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_broker({})
        cls.host.create("acme", "listeners=ONE", f"max.state.bytes={LIMIT}")
        cls.host.create("zenith", "listeners=TWO", "max.stored.bytes=1", "max.changes.per.second=1000000")
        cls.client = cls.connect(cls.host.addresses["ONE"])

    def listed(self, kind: int) -> list[str]:
        return [one.resource_name for one in self.client.must("ListConfigResources", resource_types=[kind]).config_resources]

    def tearDown(self) -> None:
        self.client.must("AlterConfigs", resources=[resource(name, {}, None, GROUP) for name in self.listed(GROUP)])
        self.client.must("DeleteTopics", 5, topic_names=self.listed(TOPIC), timeout_ms=60_000)

    def test_concurrent_settings_of_groups_stay_within_the_limit(self) -> None:
        def configure(sender: int) -> None:
            groups = [resource(f"{sender}-{n}".ljust(1000, "x"), {TIMEOUT: "50000"}, SET, GROUP) for n in range(40)]
            self.connect(self.client.address).call("IncrementalAlterConfigs", resources=groups)

        with concurrent.futures.ThreadPoolExecutor(6) as threads:
            list(threads.map(configure, range(6)))
        configure(6)  # Concurrent requests can count each other twice, and leave room.
        each = 256 + len("acme__") + 1000 + len(TIMEOUT) + len("50000")
        self.assertEqual(len(self.listed(GROUP)), LIMIT // each)
        eventually("the usage shows them", lambda: self.host.describe("acme")["usage.metadata.bytes"] == str(LIMIT // each * each))

    def test_every_way_to_grow_counts(self) -> None:
        padded = {"retention.ms": "1".rjust(30_000)}
        self.assert_done(self.create("first", padded))
        self.assert_violates("max.state.bytes", self.create("second", padded))
        self.assert_done(self.create("second"))
        for operation in (SET, None):
            self.assert_violates("max.state.bytes", self.alter("second", padded, operation))
        self.assert_done(self.alter("group", {TAGS: "a" * 12_000}, APPEND, GROUP))
        self.assert_violates("max.state.bytes", self.alter("group", {TAGS: "b" * 12_000}, APPEND, GROUP))
        self.assert_violates("max.state.bytes", self.alter("g" * 12_000, {TAGS: "a"}, SUBTRACT, GROUP))

    def test_above_the_limit_settings_can_be_changed_and_removed(self) -> None:
        settings = {TAGS: "a," + "b" * 30_000, TIMEOUT: "50000"}
        self.operator.must("IncrementalAlterConfigs", resources=[resource(f"acme__{n}", settings, SET, GROUP) for n in range(3)])
        self.assert_violates("max.state.bytes", self.alter("new", {TIMEOUT: "50000"}, SET, GROUP))
        self.assert_done(self.alter("0", {TIMEOUT: "55000"}, SET, GROUP))
        self.assert_done(self.alter("0", {TAGS: "a"}, SUBTRACT, GROUP))
        self.assert_done(self.alter("0", {TAGS: None}, DELETE, GROUP))
        self.assert_done(self.alter("1", {}, None, GROUP))
        self.assert_done(self.alter("new", {TIMEOUT: "50000"}, SET, GROUP))

    def test_long_lists_do_not_reach_the_controller(self) -> None:
        names = [f"n{n}" for n in range(201)]
        self.assertIn("200 settings", self.create("orders", dict.fromkeys(names, "")).error_message)
        self.assertIn("200 elements", self.alter("group", {TAGS: ",".join(names)}, SET, GROUP).error_message)
        self.assert_done(self.alter("group", {TAGS: ",".join(names[1:])}, SET, GROUP))

    def test_defaults_follow_the_other_limits(self) -> None:
        self.client = self.connect(self.host.addresses["TWO"])
        self.assert_done(self.create("orders", validate_only=True, num_partitions=1024))
        self.assert_violates("max.partitions", self.create("orders", num_partitions=1025))
        self.assert_done(self.create("orders"))
        self.assert_violates("max.partitions", self.grow("orders", 1025))
        groups = [resource(str(n).ljust(30_000, "x"), {TIMEOUT: "50000"}, SET, GROUP) for n in range(280)]
        results = self.client.until(bool, "IncrementalAlterConfigs", resources=groups, validate_only=True).responses
        self.assert_violates(f"may have {8 << 20} bytes", results[-1])

    def test_lists_have_exactly_the_topics_of_the_tenant(self) -> None:
        self.operator.must("CreateTopics", topics=[topic(name, 3) for name in ("acme_", "acme__own", "acme_z")])
        self.assertEqual(self.listed(TOPIC), ["own"])
        self.assertEqual([one.name for one in self.client.must("DescribeTopicPartitions").topics], ["own"])
        self.client.until(lambda response: [(one.name, len(one.partitions)) for one in response.results[0].topics] == [("own", 3)],
                          "DescribeLogDirs", topics=None)
        self.assertEqual(self.client.must("ListPartitionReassignments").topics, [])


class SeparateController(RulesCase):
    def test_limits_and_rules_hold_before_the_broker_has_the_metadata(self) -> None:
        settings = {"offsets.topic.replication.factor": "1", "min.insync.replicas": "1", "muir.topic.max.partitions": "2"}
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster = Cluster(folder, settings, ("muir", "muir"), roles=("controller", "broker"))
        host = Host(cluster.nodes[0], **{"muir.tenant.acme.listeners": "ONE", "muir.tenant.acme.max.state.bytes": str(LIMIT)})
        self.enterContext(cluster)
        self.client = self.connect(host.addresses["ONE"])
        errors = [self.alter(str(n) * 10_000, {TIMEOUT: "50000"}, SET, GROUP).error_code for n in range(5)]
        self.assertEqual(errors, ["NONE"] * 4 + ["POLICY_VIOLATION"])
        self.assert_violates("muir.topic.max.partitions", self.create("orders", num_partitions=3, replication_factor=1))
        self.assertIn("Only a controller applies them: muir.topic.max.partitions", host.broker.log.read_text())


if __name__ == "__main__":
    unittest.main()

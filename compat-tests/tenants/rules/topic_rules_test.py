# test compat/topic-rules tier=deep seconds=600
"""The same rules for a tenant of a broker, a tenant of a proxy, and a whole cluster: docs/features/topic-rules.md."""

import subprocess
import unittest
from typing import Any

from harness.broker_process import START_SECONDS_MAX, Broker
from harness.proxy_process import Proxy, ProxyRefusal, Settings
from harness.share_member import REJECT, Member, configure_group, join
from harness.tenants.belongings import ANY_ACL, BROKER, GROUP, acl, first_heartbeat, produce, topic
from tenants.rules.rules_case import APPEND, DELETE, SET, SUBTRACT, RulesCase, resource

DAY = "86400000"
RULES = {
    "topic.max.retention.ms": DAY, "topic.max.retention.bytes": "9007199254740992", "topic.min.segment.ms": "600000",
    "topic.max.max.message.bytes": "2000000", "topic.min.min.cleanable.dirty.ratio": "0.1",
    "topic.max.compression.gzip.level": "5", "topic.max.compression.zstd.level": "2",
    "topic.fixed.cleanup.policy": "delete", "topic.fixed.unclean.leader.election.enable": "false",
    "topic.min.partitions": "2", "topic.max.partitions": "4", "topic.max.replication.factor": "1",
    "topic.manual.assignment.enable": "false",
}
VIOLATIONS = (
    ("max", "retention.ms", "86400001"), ("max", "retention.ms", " -1"), ("max", "retention.bytes", "-7"),
    ("max", "retention.bytes", "9007199254740993"), ("min", "segment.ms", "+1"), ("max", "max.message.bytes", "2000001"),
    ("min", "min.cleanable.dirty.ratio", "1e-2"), ("min", "min.cleanable.dirty.ratio", "NaN"),
    ("max", "compression.gzip.level", "-1"), ("max", "compression.zstd.level", "0"), ("fixed", "cleanup.policy", ""),
    ("fixed", "cleanup.policy", "compact,delete"), ("fixed", "unclean.leader.election.enable", "TRUE"),
)
# The defaults of the cluster violate the rules for replicas, partitions and retention.
CLUSTER = {"default.replication.factor": "3", "errors.deadletterqueue.auto.create.topics.enable": "true",
           **{f"share.coordinator.state.topic.{key}": "1" for key in ("num.partitions", "replication.factor", "min.isr")},
           "group.share.assignment.interval.ms": "0"}


class EveryPath(RulesCase):
    def assert_has_replaced_defaults(self, name: str) -> None:
        self.assertEqual(self.settings_of(name)["retention.ms"], DAY)
        partitions = self.client.must("Metadata", topics=[{"name": name}]).topics[0].partitions
        self.assertEqual([len(one.replica_nodes) for one in partitions], [1, 1])

    def test_a_violation_names_its_rule_and_changes_nothing(self) -> None:
        self.assert_done(self.create("kept"))
        before = self.settings_of("kept")
        for kind, key, value in VIOLATIONS:
            rule = f"topic.{kind}.{key}={RULES[f'topic.{kind}.{key}']}"
            for validate_only in (False, True):
                with self.subTest(key=key, value=value, validate_only=validate_only):
                    self.assert_violates(rule, self.create("refused", {key: value}, validate_only))
                    for operation in (SET, None):
                        self.assert_violates(rule, self.alter("kept", {key: value}, operation, validate_only=validate_only))
        self.assert_violates("topic.fixed.cleanup.policy", self.alter("kept", {"cleanup.policy": "compact"}, APPEND))
        self.assert_violates("topic.fixed.cleanup.policy", self.alter("kept", {"cleanup.policy": "delete"}, SUBTRACT))
        self.assert_violates("topic.max.retention.ms", self.alter("kept", {"retention.ms": "1"}, DELETE))
        for value in ("soon", "\u0661"):  # Java reads the digits of other scripts.
            self.assertEqual(self.alter("kept", {"segment.ms": value}).error_code, "INVALID_CONFIG")
        self.assertEqual(self.create("kept", {"segment.ms": "1"}).error_code, "TOPIC_ALREADY_EXISTS")
        self.assertEqual(self.settings_of("kept"), before)
        self.assertNotIn("refused", [one.name for one in self.client.must("Metadata", topics=None).topics])

    def test_bounds_are_inclusive_and_other_keys_are_free(self) -> None:
        settings = {"retention.ms": DAY, "segment.ms": "600000", "unclean.leader.election.enable": " False", "flush.ms": "1"}
        self.assert_done(self.create("bounds", settings, num_partitions=4))
        self.assert_done(self.alter("bounds", {"segment.ms": None}, DELETE))

    def test_partitions_and_assignments(self) -> None:
        self.assert_violates("topic.min.partitions=2", self.create("wide", num_partitions=1))
        self.assert_violates("topic.max.partitions=4", self.create("wide", num_partitions=5))
        by_hand = [{"partition_index": index, "broker_ids": [1]} for index in range(2)]
        self.assert_violates("topic.manual.assignment.enable", self.create("wide", assignments=by_hand))
        self.assert_done(self.create("wide"))
        self.assert_violates("topic.max.partitions=4", self.grow("wide", 5))
        self.assert_violates("topic.manual.assignment.enable", self.grow("wide", 3, [{"broker_ids": [1]}]))
        self.assert_done(self.grow("wide", 4))

    def test_inherited_values_obey_the_rules(self) -> None:
        self.assert_done(self.create("plain"))
        self.assert_has_replaced_defaults("plain")
        self.assert_done(self.alter("plain", {}, None))
        self.assert_has_replaced_defaults("plain")
        self.client.call("Metadata", topics=[{"name": "automatic"}], allow_auto_topic_creation=True)
        self.assert_has_replaced_defaults("automatic")

    def test_dynamic_defaults_obey_the_rules(self) -> None:
        self.operator.must("IncrementalAlterConfigs", resources=[resource("", {"message.max.bytes": "3000000"}, SET, BROKER)])
        self.assert_done(self.create("dynamic"))
        self.assertEqual(self.settings_of("dynamic")["max.message.bytes"], "2000000")

    def test_internal_topics_of_a_streams_group(self) -> None:
        def heartbeat(group: str, *configs: dict[str, str]) -> dict[str, Any]:
            request = first_heartbeat("StreamsGroup", group, "source")
            request["topology"]["subtopologies"][0]["state_changelog_topics"] = [{"name": group, "topic_configs": list(configs)}]
            return request

        self.assert_done(self.create("source"))
        self.client.must("FindCoordinator", coordinator_keys=["changelog"])
        self.client.must("StreamsGroupHeartbeat", **heartbeat("changelog"))
        self.assert_has_replaced_defaults("changelog")
        self.client.until(lambda response: "topic.min.segment.ms=600000" in repr(response), "StreamsGroupHeartbeat",
                          **heartbeat("refused", {"key": "segment.ms", "value": "1"}))


class WithDeadLetters(EveryPath):
    def test_dead_letter_topics(self) -> None:
        address = self.client.address
        self.assert_done(self.create("jobs"))
        self.client.must("Produce", 12, **produce("jobs"))
        configure_group([address], "workers", {"share.auto.offset.reset": "earliest", "errors.deadletterqueue.topic.name": "dlq.jobs"})
        member = Member(address, "workers", join(address, "workers", "jobs"), "worker")
        self.addCleanup(member.client.close)
        member.fetch()
        self.assertEqual(member.acknowledge(0, [REJECT]), "NONE")
        self.assert_has_replaced_defaults("dlq.jobs")


class OfTenant(EveryPath):
    def test_replicas(self) -> None:
        self.assert_violates("topic.max.replication.factor=1", self.create("copies", replication_factor=2))

    def test_a_group_has_a_limited_number_of_settings(self) -> None:
        result = self.alter("group", {f"key{number}": "1" for number in range(201)}, SET, GROUP)
        self.assertEqual((result.error_code, "200 settings" in result.error_message), ("INVALID_CONFIG", True), result)

    def test_a_topology_cannot_set_a_key_of_the_operator(self) -> None:
        self.assert_done(self.create("input"))
        self.client.must("FindCoordinator", coordinator_keys=["large"])
        request = first_heartbeat("StreamsGroup", "large", "input")
        changelog = {"name": "large", "topic_configs": [{"key": "preallocate", "value": "true"}]}
        request["topology"]["subtopologies"][0]["state_changelog_topics"] = [changelog]
        self.client.until(lambda response: "can set preallocate" in repr(response), "StreamsGroupHeartbeat", **request)

    def test_an_exception_of_the_operator_stays(self) -> None:
        self.operator.must("CreateTopics", topics=[topic("acme__old", retention_ms="-1")])
        self.assert_done(self.alter("old", {"flush.ms": "5"}))
        self.assertEqual(self.settings_of("old")["retention.ms"], "-1")

    def test_a_collision_does_not_name_a_topic_of_the_operator(self) -> None:
        self.operator.must("CreateTopics", topics=[topic("acme..pay.roll")])
        self.assertEqual(self.create("pay_roll").error_message, "Topic 'pay_roll' collides with a reserved name")
        self.assert_done(self.create("own.name"))
        self.assertEqual(self.create("own_name").error_message, "Topic 'own_name' collides with existing topic: own.name")


class TenantOfBroker(OfTenant, WithDeadLetters):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_broker(CLUSTER)
        cls.host.create("acme", "listeners=ONE", *(f"{key}={value}" for key, value in RULES.items()))
        cls.client = cls.connect(cls.host.addresses["ONE"])

    def test_bad_rules_name_their_cause(self) -> None:
        for setting, text in (("topic.min.segmnt.ms=1", "did you mean topic.min.segment.ms"),
                              ("topic.min.segment.ms=soon", "topic.min.segment.ms: Not a number"),
                              ("topic.max.cleanup.policy=delete", "use topic.fixed.cleanup.policy"),
                              ("topic.min.retention.ms=-1", "No value satisfies"),
                              ("topic.fixed.partitions=5", "No value satisfies"),
                              ("topic.manual.assignment=false", "topic.manual.assignment.enable"),
                              ("topic.retention.ms=-1", "topic.max.retention.ms"),
                              ("num.partitions=9", "topic.max.partitions")):
            self.assertIn(text, self.host.try_tenant("alter", "acme", "--set", setting).stderr)

    def test_settings_that_begin_like_rules_are_defaults(self) -> None:
        self.host.create("zenith", "listeners=TWO", "topic.max.message.bytes=1000", "topic.min.insync.replicas=2",
                         "topic.fixed.cleanup.policy=delete,compact", "topic.fixed.replication.factor=1")
        self.client = self.connect(self.host.addresses["TWO"])
        self.assert_done(self.create("orders", {"max.message.bytes": "5000", "cleanup.policy": "compact, delete"}))
        self.assertEqual(self.settings_of("orders")["min.insync.replicas"], "2")
        self.assert_violates("topic.fixed.replication.factor", self.create("other", assignments=[{"broker_ids": [1, 2]}]))


class TenantOfProxy(OfTenant):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_broker({**CLUSTER, "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                          "allow.everyone.if.no.acl.found": "true"})
        own = {**RULES, "listeners": "PLAINTEXT", "secret": "the secret of this tenant"}
        settings: Settings = {"muir.tenants.listeners": "PLAINTEXT", "muir.proxy.node.ids": 1, "muir.shards": 2,
                              **{f"muir.tenant.acme.{key}": value for key, value in own.items()}}
        cls.client = cls.connect(cls.enterClassContext(Proxy(cls.folder / "proxy", cls.host.broker.address, settings)).address)

    def test_nothing_is_created_without_the_defaults_of_the_cluster(self) -> None:
        describe_configs, cluster, deny = 10, 4, 2
        allowed = {**acl("kafka-cluster", "User:ANONYMOUS"), "resource_type": cluster}
        self.operator.must("CreateAcls", creations=[allowed, {**allowed, "operation": describe_configs, "permission_type": deny}])
        self.addCleanup(self.operator.must, "DeleteAcls", filters=[ANY_ACL])
        self.assertEqual(self.create("unchecked").error_code, "REQUEST_TIMED_OUT")

    def test_rules_of_a_cluster_are_rejected(self) -> None:
        proxy = Proxy(self.folder / "other", self.host.broker.address, {"muir.topic.max.partitions": 1})
        self.addCleanup(proxy.kill)
        self.assertRaisesRegex(ProxyRefusal, "muir.topic.max.partitions is a rule of controllers", proxy.start)


class WholeCluster(WithDeadLetters):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_broker({**CLUSTER, "default.replication.factor": "1", **{f"muir.{key}": value for key, value in RULES.items()}})
        cls.client = cls.operator

    def test_tenants_are_bound_too(self) -> None:
        self.host.create("acme", "listeners=ONE")
        self.assertEqual(self.settings_of("__muir_tenants")["cleanup.policy"], "compact")
        self.client = self.connect(self.host.addresses["ONE"])
        self.assert_violates("muir.topic.min.segment.ms", self.create("orders", {"segment.ms": "1"}))

    def test_a_bad_file_names_the_right_keys(self) -> None:
        broker = Broker(self.folder / "other", "muir")
        broker.format()
        for key, text in (("muir.topic.min.insync.replicas", "did you mean muir.topic.min.min.insync.replicas"),
                          ("create.topic.policy.class.name", "muir.topic.max.KEY")):
            broker.settings = {key: "2"}
            done = subprocess.run(broker.command(), capture_output=True, text=True, timeout=START_SECONDS_MAX, check=False)
            self.assertIn(text, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main(defaultTest=["TenantOfBroker", "TenantOfProxy", "WholeCluster"])

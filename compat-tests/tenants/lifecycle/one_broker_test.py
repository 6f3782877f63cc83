#!/usr/bin/env python3
# test compat/tenants/one_broker tier=first seconds=400
"""Tenants of one broker are created, limited, suspended and deleted, by `muir tenant` and by the broker's file."""

import stat
import unittest

from harness.polling import eventually
from harness.schema_client import errors_in
from harness.tenants import belongings
from harness.tenants.belongings import ANY_ACL, acl, produce, scram_user, topic
from harness.tenants.hosting import stored_names
from harness.tenants.with_broker import WithBroker

AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"


class Commands(WithBroker):
    def test_bad_input_names_its_cause_and_changes_nothing(self) -> None:
        host = self.start()
        host.create("acme", "listeners=one", "server.names=acme.example.com", "advertised.host=acme-{node}.example.com")
        self.client().must("CreateTopics", topics=[topic("taken__orders")])
        before = host.describe("acme")
        for text, *arguments in (
                ("exists already", "create", "acme"),
                ("Invalid tenant name", "create", "Acme_1"),
                ("does not exist", "alter", "nobody", "--set", "max.topics=1"),
                ("does not exist", "describe", "nobody"),
                ("did you mean max.topics", "alter", "acme", "--set", "max.topic=1"),
                ("whole number", "alter", "acme", "--set", "max.topics=ten", "--set", "weight=2"),
                ("retention.ms", "alter", "acme", "--set", "topic.retention.ms=soon"),
                ("did you mean max.topics", "alter", "acme", "--unset", "max.topic"),
                ("KEY=VALUE", "alter", "acme", "--set", "max.topics"),
                ("generated", "alter", "acme", "--set", "secret=0123456789abcdef"),
                ("cannot change", "alter", "acme", "--set", "encryption=true"),
                ("Use suspend", "alter", "acme", "--set", "state=deleted"),
                ("belongs to the tenant acme", "create", "other", "--set", "listeners=ONE"),
                ("belongs to the tenant acme", "create", "other", "--set", "server.names=acme-7.example.com"),
                ("not in muir.tenants.listeners", "create", "other", "--set", "listeners=PLAINTEXT"),
                ("taken__orders exists already", "create", "taken"),
                ("--yes", "delete", "acme")):
            with self.subTest(arguments):
                self.assert_refused(text, *arguments)
        self.assertEqual(host.describe("acme"), before)
        self.assertNotIn("secret", before)
        self.assertEqual(host.tenant("list"), "acme\tactive\n")

    def test_only_an_administrator_reaches_the_tenants_and_their_topic(self) -> None:
        host = self.start(**{"authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS"})
        host.create("acme", "listeners=ONE")
        self.client().must("CreateAcls", creations=[acl("*", "User:ANONYMOUS")])
        host.broker.stop()
        host.broker.settings["super.users"] = "User:nobody"
        host.broker.start()
        self.assert_refused("ALTER permission", "create", "other")
        self.assert_refused("DESCRIBE_CONFIGS permission", "describe", "acme")
        denied, client = {"TOPIC_AUTHORIZATION_FAILED"}, self.client()
        self.assertEqual(errors_in(client.call("Fetch", 12, **belongings.fetch("__muir_tenants"))), denied)
        self.assertEqual(errors_in(client.call("Produce", 12, **produce("__muir_tenants"))), denied)
        self.assertEqual(errors_in(client.call("DeleteTopics", 5, topic_names=["__muir_tenants"])), denied)
        self.assertEqual(self.created(self.client("ONE"), topic("orders")), {"orders": "NONE"})
        segment = host.broker.data / "__muir_tenants-0" / f"{0:020}.log"
        self.assertEqual(stat.S_IMODE(segment.stat().st_mode), 0o600)

    def test_the_file_creates_and_changes_tenants(self) -> None:
        host = self.start(**{"muir.tenant.acme.listeners": "ONE", "muir.tenant.acme.max.topics": "1"})
        cluster_id = self.client("ONE").must("Metadata", topics=[]).cluster_id
        self.assertIsNone(self.client("TWO").call("Metadata", 12, topics=[]), "a listener without a tenant")
        self.assertEqual(host.try_tenant("alter", "acme", "--set", "weight=3").stderr, "")
        host.broker.stop()
        host.broker.settings["muir.tenant.acme.max.topics"] = "2"
        host.broker.start()
        described = host.describe("acme")
        self.assertEqual([described[key] for key in ("cluster.id", "max.topics", "weight")], [cluster_id, "2", "3"])
        host.broker.stop()
        for key, value, text in (("muir.tenant.acme.max.topics", "many", "muir.tenant.acme.*: Invalid value many"),
                                 ("muir.tenant.acme.principals", "User:a,User:b", "semicolons"),
                                 ("muir.tenants.listeners", "ONE,PLAINTEXT", "inter-broker listener cannot have")):
            good, host.broker.settings[key] = host.broker.settings.get(key, ""), value
            with self.assertRaises(RuntimeError) as failure:
                host.broker.start()
            self.assertIn(text, str(failure.exception))
            host.broker.settings[key] = good

    def test_a_restart_brings_back_nothing_that_was_removed(self) -> None:
        host = self.start(**{"muir.tenant.acme.listeners": "ONE", "muir.tenant.acme.principals": "User:gone",
                             "muir.tenant.acme.max.topics": "1", "muir.tenant.zenith.listeners": "TWO"})

        def restart(changes: dict[str, str]) -> None:
            host.broker.stop()
            host.broker.settings |= changes
            host.broker.start()

        host.tenant("alter", "acme", "--unset", "principals", "--set", "max.topics=9")
        host.tenant("delete", "zenith", "--yes")
        whole = host.broker.settings
        host.broker.settings = {key: value for key, value in whole.items() if not key.startswith("muir.tenant.")}
        restart({})
        for changes, topics in (whole, "9"), ({"muir.tenant.acme.max.topics": "2", "muir.tenant.zenith.weight": "2"}, "2"):
            restart(changes)
            self.assertEqual([host.describe("acme").get(key) for key in ("principals", "max.topics")], [None, topics])
            self.assertEqual(host.tenant("list"), "acme\tactive\n")
        restart({"muir.tenant.acme.max.topics": "1", "muir.tenant.zenith.state": "active"})
        self.assertEqual((host.describe("acme")["max.topics"], host.describe("zenith")["listeners"]), ("1", "TWO"))


class Limits(WithBroker):
    def test_defaults_and_limits_of_topics(self) -> None:
        host = self.start()
        host.create("acme", "listeners=ONE", "max.topics=3", "max.partitions=6", "num.partitions=2",
                    "topic.retention.ms=5000000")
        client = self.client("ONE")
        self.assertEqual(self.created(client, topic("a", -1), topic("large", 5), topic("b", 1, retention_ms="7000000"),
                                      topic("c", 1, preallocate="true")),
                         {"a": "NONE", "large": "POLICY_VIOLATION", "b": "NONE", "c": "POLICY_VIOLATION"})
        described = client.must("DescribeConfigs", resources=[
            {"resource_type": 2, "resource_name": name, "configuration_keys": ["retention.ms"]} for name in "ab"])
        self.assertEqual([one.configs[0].value for one in described.results], ["5000000", "7000000"])

        def on_demand(name: str) -> str:
            return str(client.call("Metadata", topics=[{"name": name}]).topics[0].error_code)

        def grown(count: int) -> set[str]:
            return errors_in(client.call("CreatePartitions", topics=[{"name": "b", "count": count, "assignments": None}]))

        self.assertEqual([on_demand("c"), on_demand("c"), on_demand("d")],
                         ["UNKNOWN_TOPIC_OR_PARTITION", "NONE", "POLICY_VIOLATION"])
        self.assertEqual(self.created(client, topic("a")), {"a": "TOPIC_ALREADY_EXISTS"})
        self.assertEqual([grown(3), grown(2)], [{"POLICY_VIOLATION"}, set()])
        self.assertEqual([host.describe("acme")[f"usage.{key}"] for key in ("topics", "partitions")], ["3", "6"])
        host.tenant("alter", "acme", "--unset", "max.topics", "--unset", "max.partitions")
        self.assertEqual(self.created(client, topic("large", 5)), {"large": "NONE"})

    def test_stored_bytes_and_connections(self) -> None:
        host = self.start()
        host.create("acme", "listeners=ONE", "max.stored.bytes=10000", "max.connections=1")
        host.create("zenith", "listeners=TWO")
        client, neighbour = self.client("ONE"), self.client("TWO")
        for one in (client, neighbour):
            self.created(one, topic("orders"))
            self.assertEqual(self.produced(one, "orders", bytes(20_000)).error_code, "NONE")
        eventually("the limit applies", lambda: self.produced(client, "orders").error_code == "POLICY_VIOLATION")
        self.assertIn("limit of stored bytes", self.produced(client, "orders").error_message)
        self.assertEqual(self.produced(neighbour, "orders").error_code, "NONE")
        client.must("DeleteTopics", 5, topic_names=["orders"])
        self.created(client, topic("orders"))
        eventually("there is room again", lambda: self.produced(client, "orders").error_code == "NONE")
        second = self.client("ONE")
        self.assertIsNone(second.call("Metadata", 12, topics=[]))
        client.close()
        eventually("the connection is free", lambda: second.call("Metadata", 12, topics=[]) is not None)

    def test_credentials_that_grow_count_against_the_limit(self) -> None:
        self.start().create("acme", "listeners=ONE")
        client, user = self.client("ONE"), scram_user("", "secret")

        def store(salt: bytes) -> list[set[str]]:
            changes = ([{**user, "name": f"user-{number}", "salt": salt}] for number in range(11))
            return [errors_in(client.call("AlterUserScramCredentials", upsertions=one)) for one in changes]

        self.assertEqual(store(b"salt"), [set()] * 11)
        self.assertEqual(store(bytes(400_000)), [set()] * 10 + [{"POLICY_VIOLATION"}])
        self.assertGreater(int(self.host.describe("acme")["usage.access.bytes"]), 4_000_000)
        self.assertEqual(store(b"salt"), [set()] * 11)

    def test_usage_lasts_through_a_restart(self) -> None:
        host = self.start(**{"muir.tenants.usage.interval.ms": "3600000"})
        host.create("acme", "listeners=ONE")
        self.created(self.client("ONE"), topic("orders"))
        for restarts in (1, 2):
            self.produced(self.client("ONE"), "orders", bytes(100_000))
            host.broker.stop()
            host.broker.start()
            self.assertAlmostEqual(int(host.describe("acme")["usage.produced.bytes"]), 100_000 * restarts, delta=1000)


class Users(WithBroker):
    def test_own_users_and_acls_last_and_do_not_exist_for_the_operator(self) -> None:
        host = self.start()
        host.tenant("create", "acme", "--set", "listeners=ONE,LOGIN", "--set", "super.users=User:admin;User:ANONYMOUS",
                    "--user", "admin", given="first\n")
        client = self.client("ONE")
        client.must("AlterUserScramCredentials", upsertions=[scram_user("alice", "second")])
        self.assertEqual(host.produce_as("admin", "first"), "")
        self.assertIn("invalid credentials", host.produce_as("admin", "second"))
        self.assertIn("AUTHORIZATION", host.produce_as("alice", "second"))
        client.must("CreateAcls", creations=[acl("ord", "User:alice", pattern_type=4)])
        host.broker.kill()
        host.broker.start()
        self.assertEqual(host.produce_as("alice", "second"), "")
        self.assertEqual(self.client().must("DescribeUserScramCredentials", users=None).results, [])
        client = self.client("ONE")
        self.assertEqual(len(client.must("DeleteAcls", filters=[ANY_ACL]).filter_results[0].matching_acls), 1)
        self.assertIn("AUTHORIZATION", host.produce_as("alice", "second"))
        many = [acl(f"topic-{i}", "User:alice") for i in range(9_999)]
        self.assertEqual(errors_in(client.call("CreateAcls", creations=many)), {"POLICY_VIOLATION"})
        self.assertEqual(client.must("DescribeAcls", **ANY_ACL).resources, [])

    def test_a_suspended_tenant_is_told_so_and_keeps_its_data(self) -> None:
        host = self.start()
        host.tenant("create", "acme", "--set", "listeners=ONE,LOGIN", "--user", "admin:first")
        self.assertEqual(host.produce_as("admin", "first"), "")
        client = self.client("ONE")
        client.must("Fetch", 12, **belongings.fetch("orders"))
        host.tenant("suspend", "acme")
        self.assertIn("This cluster is suspended", host.produce_as("admin", "first"))
        self.assertNotIn("suspended", host.produce_as("admin", "wrong"))
        self.assertIsNone(client.call("Metadata", 12, topics=None))
        self.assertIn("This cluster is suspended", self.produced(client, "orders").error_message)
        self.assertEqual(errors_in(client.call("Fetch", 12, **belongings.fetch("orders"))), {"TOPIC_AUTHORIZATION_FAILED"})
        self.assertEqual(errors_in(client.call("DeleteTopics", 5, topic_names=["orders"])), {"TOPIC_AUTHORIZATION_FAILED"})
        self.assertEqual([one.name for one in client.must("Metadata", topics=None).topics], ["orders"])
        host.tenant("resume", "acme")
        self.assertEqual(self.produced(client, "orders").base_offset, 1)

    def test_deleting_removes_everything_of_one_tenant_only(self) -> None:
        host = self.start()
        host.tenant("create", "acme", "--set", "listeners=ONE,LOGIN", "--user", "admin:first")
        host.create("zenith", "listeners=TWO")
        client, neighbour, operator = self.client("ONE"), self.client("TWO"), self.client()
        cluster_id = client.must("Metadata", topics=[]).cluster_id
        for key_type in (0, 1):
            client.must("FindCoordinator", 3, key="orders", key_type=key_type)  # Creates the coordinator's topic.
        for one in (client, neighbour):
            made = belongings.create_objects(one, "orders", "mark")  # With an open transaction.
            one.must("IncrementalAlterConfigs", resources=[{"resource_type": 32, "resource_name": "orders", "configs": [
                {"name": "share.auto.offset.reset", "value": "earliest"}]}])
            one.must("LeaveGroup", group_id="orders", members=[{"member_id": made.member_id}])
        kinds = ("topics", "groups", "transactions", "configs")
        self.assertEqual(stored_names(operator, "acme"), {kind: ["acme__orders"] for kind in kinds})
        self.assertIn("usage.produced.bytes=", host.tenant("delete", "acme", "--yes"))
        self.assertEqual(stored_names(operator, "acme"), {})
        self.assertEqual(stored_names(operator, "zenith"), {kind: ["zenith__orders"] for kind in kinds})
        self.assertIsNone(client.call("Metadata", 12, topics=[]))
        eventually("its files are removed", lambda: not list(host.broker.data.glob("acme*")))
        host.create("acme", "listeners=ONE,LOGIN")
        metadata = client.must("Metadata", topics=None)
        self.assertEqual(metadata.topics, [])
        self.assertNotEqual(metadata.cluster_id, cluster_id)
        self.assertIn("invalid credentials", host.produce_as("admin", "first"))
        self.assertEqual(host.describe("acme")["usage.produced.bytes"], "0")


if __name__ == "__main__":
    unittest.main()

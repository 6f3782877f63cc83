#!/usr/bin/env python3
# test compat/tenants/exposure tier=deep seconds=400
"""A missing setting, a pattern or a mistyped name opens nothing."""

import contextlib
import json
import subprocess
import unittest
from typing import Any

from harness.commands import SECONDS_MAX, kcat, must_muir, try_muir
from harness.polling import eventually
from harness.schema_client import errors_in
from harness.tenants import belongings
from harness.tenants.belongings import acl, topic
from harness.tenants.hosting import Host
from harness.tenants.with_broker import WithBroker

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
LISTENERS_KEY = "muir.tenants.listeners"
IN_SECONDS = "1790000000"


def restart(host: Host, changes: dict[str, str | None]) -> None:
    host.broker.stop()
    host.broker.settings = {key: value for key, value in (host.broker.settings | changes).items() if value is not None}
    host.broker.start()


class Exposure(WithBroker):
    def topics_at(self, listener: str) -> set[str] | None:
        """Returns None if the broker does not serve the listener."""
        with contextlib.suppress(OSError):
            response = self.client(listener).call("Metadata", 12, topics=None)
            return response and {one.name for one in response.topics}
        return None

    def test_a_listener_of_tenants_is_not_served_without_its_setting(self) -> None:
        host = self.start()
        host.create("acme", "listeners=ONE")
        host.create("zenith", "listeners=TWO")
        self.client("ONE").must("CreateTopics", topics=[topic("orders")])
        good = host.broker.settings[LISTENERS_KEY]
        for value in None, None, "ONE,LOGIN":
            restart(host, {LISTENERS_KEY: value})
            self.assertIsNone(self.topics_at("TWO"))
            self.assertIn(LISTENERS_KEY, try_muir("cluster", "health", "-b", host.broker.address).stdout)
        restart(host, {LISTENERS_KEY: good})
        self.assertEqual((self.topics_at("ONE"), self.topics_at("TWO")), ({"orders"}, set()))
        self.assertNotIn(LISTENERS_KEY, try_muir("cluster", "health", "-b", host.broker.address).stdout)
        restart(host, {LISTENERS_KEY: ""})
        self.assertIn("acme__orders", self.topics_at("TWO") or ())

    def test_a_broker_without_an_authorizer_does_not_start_on_acls(self) -> None:
        host = self.start(**AUTHORIZER)
        self.client().must("CreateAcls", creations=[acl("orders", "User:alice")])
        with self.assertRaisesRegex(RuntimeError, "The cluster has ACLs, but this broker has no authorizer.class.name"):
            restart(host, {"authorizer.class.name": None})
        host.broker.settings["authorizer.class.name"] = ""
        host.broker.start()

    def test_no_pattern_matches_the_own_topics_and_no_consumer_reads_secrets(self) -> None:
        for settings in {}, AUTHORIZER:
            host = self.start(**settings)
            address = host.broker.address
            host.create("acme", "listeners=ONE")
            must_muir("produce", "-b", address, "-t", "orders", given="an order\n")
            flags = {one.name: one.is_internal for one in self.client().must("Metadata", topics=None).topics}
            self.assertEqual((flags["__muir_tenants"], flags["orders"]), (True, False))
            self.assertEqual(must_muir("consume", "^.*", "-e", "-b", address), "an order\n")
            self.assertNotIn("__muir_", kcat(address, "-L"))
            self.assertEqual(errors_in(self.client().call("Fetch", 12, **belongings.fetch("__muir_tenants"))),
                             {"TOPIC_AUTHORIZATION_FAILED"})
            named = subprocess.run(["kcat", "-b", address, "-C", "-t", "__muir_tenants", "-e"], capture_output=True, timeout=SECONDS_MAX,
                                   check=False)
            self.assertEqual(named.stdout, b"")
            must_muir("cluster", "verify", "-b", address)

            def assigned(client: Any = None) -> Any:
                response = (client or self.client()).call("ConsumerGroupHeartbeat", 1, group_id="lake", member_id="member", member_epoch=0,
                                                          rebalance_timeout_ms=60_000, subscribed_topic_regex=".*", topic_partitions=[])
                return response.assignment and {one.topic_id for one in response.assignment.topic_partitions}

            self.client().until(lambda response: not errors_in(response), "FindCoordinator", 3, key="lake")
            eventually("the pattern is resolved", assigned)
            ids = {one.name: one.topic_id for one in self.client().must("Metadata", topics=None).topics}
            self.assertEqual({ids["orders"], ids["__muir_tenants"]} & assigned(), {ids["orders"]})
            host.broker.stop()

    def test_a_description_hides_the_arguments_of_the_key_command(self) -> None:
        host = self.start(**{"muir.encryption.key.command": "/bin/true --token a-secret"})
        resource = {"resource_type": 4, "resource_name": "1", "configuration_keys": ["muir.encryption.key.command"]}
        described = self.client().must("DescribeConfigs", resources=[resource], include_synonyms=True).results[0].configs[0]
        self.assertEqual({described.value, *(one.value for one in described.synonyms)}, {"/bin/true [hidden]"})
        self.assertNotIn("a-secret", host.broker.log.read_text())

    def test_input_that_cannot_mean_what_it_says_is_rejected(self) -> None:
        host = self.start(**AUTHORIZER)
        host.create("acme", "listeners=ONE")
        cluster = ["-b", host.broker.address]
        must_muir("topic", "create", "orders", *cluster)
        add = ["acl", "add", "--operation", "Read", "--principal"]
        for cause, *words in (
                ("no wildcard", *add, "User:a", "--resource", "topic:pii.*"),
                ("no wildcard", *add, "User:a", "--resource", "group:app*", "--pattern-type", "prefixed"),
                ("no wildcard", *add, "User:app-*", "--resource", "topic:orders"),
                ("space", *add, "User:a ", "--resource", "topic:orders"),
                ("space", *add, "User:a", "--resource", "group: app"),
                ("begins with User:", *add, "Group:a", "--resource", "topic:orders"),
                ("IP address", *add, "User:a", "--resource", "topic:orders", "--host", "10.0.1.*"),
                ("one name", *add, "User:a,b", "--resource", "topic:orders"),
                ("without User:", "tenant", "alter", "acme", "--user", "User:carl"),
                ("space", "user", "set", "alice "),
                ("space", "quota", "set", "--user", " alice", "producer_byte_rate=1"),
                ("space", "tenant", "alter", "acme", "--user", "alice :secret"),
                ("semicolons", "tenant", "alter", "acme", "--set", "super.users=User:a,User:b"),
                ("semicolons", "tenant", "alter", "acme", "--set", "principals=User:a\nUser:b"),
                ("1970", "group", "reset-offsets", "billing", "--topic", "orders", "--to-time", IN_SECONDS),
                ("1970", "consume", "-t", "orders", "-e", "-o", f"s@{IN_SECONDS}")):
            with self.subTest(words):
                done = try_muir(*words, *cluster, given="secret\n")
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(cause, done.stderr)
        self.assertEqual(json.loads(must_muir("acl", "list", "--output", "json", *cluster))["acls"], [])
        self.client().must("CreateAcls", creations=[acl("pii.*", "Group:a ")])
        must_muir("acl", "remove", "--principal", "Group:a ", "--yes", *cluster)
        (file := host.broker.directory / "alice.password").write_text("secret \t\r\n")
        host.tenant("alter", "acme", "--set", "listeners=LOGIN", "--user", "alice", "--password-file", str(file))
        self.assertEqual(host.produce_as("alice", "secret"), "")


if __name__ == "__main__":
    unittest.main()

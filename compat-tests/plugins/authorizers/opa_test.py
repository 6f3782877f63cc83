#!/usr/bin/env python3
# test compat/opa tier=deep seconds=300
"""OPA's authorizer with a mock server: queries, the cache, errors, sessions and limits.

--with-kafka also checks the expectations about queries and responses on Apache Kafka, and the manual's policy on OPA.
"""

import concurrent.futures
import re
import ssl
import subprocess
import threading
import unittest
from typing import Any

from harness import share_member
from harness.broker_process import Broker, muir_program
from harness.cluster.cluster import Cluster
from harness.commands import must_muir
from harness.paths import ROOT
from harness.polling import eventually
from harness.raw_connection import accepts_connections
from harness.schema_client import Client, errors_in
from harness.security.certificates import PASSWORD, Authority
from harness.security.raw_login import log_in
from plugins.authorizers.actions import (ACTIONS, KINDS, SMALL_CLUSTER, WITH_KAFKA, AuthorizerTest, FetchSession, create_topic, is_denied,
                                         may, run_tests, send)
from plugins.authorizers.opa_servers import NOT_LOADED, Input, Outcome, mock_opa, opa_settings, real_opa
from plugins.authorizers.plugin_jars import OPA_JARS, with_plugin

LOGINS = {"sasl.enabled.mechanisms": "PLAIN", "super.users": "User:ANONYMOUS", "delegation.token.secret.key": "key",
          "listener.name.users.plain.sasl.jaas.config":
          'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret" user_bob="secret";'}

# Each behaviour of the server with its verdict.  None: allow.on.error decides.
RESPONSES: list[tuple[Outcome, bool | None]] = [
    (True, True), (False, False), ((200, b"{}"), False), ((200, b""), False), ((200, b"true"), False),
    ((200, b'{"result": {"allow": true}}'), False), ((200, b'{"result": null}'), False), ((200, b'{"result": "true"}'), True),
    ((200, b'{"result": "yes"}'), False), ((200, b'{"result": 1}'), True), ((200, b'{"result": 0}'), False),
    ((500, b'{"code": "internal_error"}'), False), ((502, b"<html>"), None), ((200, b'{"result": tr'), None), (None, None)]


class OpaTest(AuthorizerTest):
    def setUp(self) -> None:
        self.outcomes: dict[str, Outcome] = {}  # By resource name.  Everything else is allowed.
        self.queries: list[Input] = []
        self.released = threading.Event()  # Queries about names that begin with "slow" wait for it; with "busy", briefly.
        self.url = self.enterContext(mock_opa(self.decide))
        self.addCleanup(self.released.set)

    def decide(self, query: Input) -> Outcome:
        self.queries.append(query)
        name = query["action"]["resourcePattern"]["name"]
        if name.startswith("slow"):
            self.released.wait()
        if name.startswith("busy"):
            self.released.wait(0.5)
            return False
        return self.outcomes.get(name, True)

    def count(self, prefix: str) -> int:
        return sum(query["action"]["resourcePattern"]["name"].startswith(prefix) for query in self.queries)

    def start(self, kind: str = "muir", more: dict[str, str] | None = None, **options: object) -> Client:
        """Returns a connection of alice."""
        settings = {**SMALL_CLUSTER, **LOGINS, **opa_settings(self.url, **options), **(more or {})}
        broker = self.broker = with_plugin(Broker(self.new_folder(), kind, settings, listeners={"USERS": "SASL_PLAINTEXT"}), OPA_JARS)
        self.addCleanup(lambda: self.assertNotIn(NOT_LOADED, broker.log.read_text()))
        self.addCleanup(broker.kill)
        self.admin = self.connect(broker.start())
        eventually("the listener is open", lambda: accepts_connections(self.broker.addresses["USERS"]))
        return self.user("alice")

    def user(self, name: str) -> Client:
        client = self.connect(self.broker.addresses["USERS"])
        self.assertEqual(log_in(client.connection, "PLAIN", name, "secret")[0], 0)
        return client

    def begin(self, client: Client, action: str, name: str, **changes: Any) -> Client:
        """Does not wait for the response."""
        api, version, fields = ACTIONS[action]
        client.connection.send(client.frame(api, version, **(fields(name) | changes)))
        return client

    def check_query(self, alice: Client) -> None:
        name = 'a"\\\n\u00e4'
        self.assertTrue(may(alice, "read-group", name))
        query = self.queries[-1]
        self.assertIsInstance(query["requestContext"].pop("connectionId"), str)
        self.assertEqual(query, {
            "action": {"operation": "READ", "resourceReferenceCount": 1, "logIfAllowed": True, "logIfDenied": True,
                       "resourcePattern": {"resourceType": "GROUP", "name": name, "patternType": "LITERAL", "unknown": False}},
            "requestContext": {
                "clientAddress": "/127.0.0.1", "listenerName": "USERS", "securityProtocol": "SASL_PLAINTEXT",
                "principal": {"principalType": "User", "name": "alice"},
                "clientInformation": {"softwareName": "unknown", "softwareVersion": "unknown"},
                "header": {"headerVersion": 2,
                           "name": {"clientId": "client", "correlationId": 1, "requestApiKey": 12, "requestApiVersion": 4}}}})

    def test_queries_and_verdicts_are_those_of_the_plugin(self) -> None:
        for kind, on_error in ((kind, on_error) for kind in KINDS for on_error in (False, True)):
            alice = self.start(kind, allow_on_error=on_error, metrics_enabled="true")
            self.check_query(alice)
            for number, (outcome, verdict) in enumerate(RESPONSES):
                self.outcomes[f"t{number}"] = outcome
                self.assertEqual(may(alice, "describe", f"t{number}"), on_error if verdict is None else verdict, (kind, outcome))
                self.assertTrue(may(self.admin, "describe", f"t{number}"))
            for action in ("describe-acls", "create-acl"):
                self.assertEqual(errors_in(send(alice, action, "t")), {"UNKNOWN_SERVER_ERROR"}, kind)
            self.broker.kill()

    def test_verdicts_are_cached_for_each_user_and_errors_are_not(self) -> None:
        alice = self.start(cache_maximum_size=20)
        self.outcomes = {"denied": False, "failed": None, "broken": (500, b"{}")}
        for client in (alice, self.user("alice"), self.user("alice"), self.user("bob")):
            self.assertEqual([may(client, "write", name) for name in ("allowed", *self.outcomes)], [True, False, False, False])
        self.assertEqual([self.count(name) for name in ("allowed", *self.outcomes)], [2, 2, 4, 4])
        self.user("bob").call("Metadata", 12, topics=[{"name": f"new-{number}"} for number in range(100)])
        self.assertTrue(may(alice, "write", "allowed") and may(self.user("bob"), "describe", "new-0"))
        self.assertEqual([self.count("allowed"), self.count("new-0")], [2, 2])
        for rule in ("AuthorizationServer", "NoVerdictFromAuthorizationServer"):
            self.expect_in_log(f"based on rule {rule}")

    def test_an_undefined_rule_denies_only_briefly(self) -> None:
        alice = self.start()
        self.outcomes = {"missing": (200, b"{}"), "empty": (200, b""), "denied": False}
        self.assertEqual([may(alice, "describe", name) for name in [*self.outcomes] * 20], [False] * 60)
        self.assertLess(self.count("missing"), 10)
        self.outcomes = {}
        eventually("the policy is back", lambda: may(alice, "describe", "missing") and may(alice, "describe", "empty"), pause=0.5)
        self.assertFalse(may(alice, "describe", "denied"))

    def expect_in_log(self, text: str) -> None:
        eventually(f"the log has {text}", lambda: text in self.broker.log.read_text())

    def test_an_idle_fetch_session_wakes_up_also_on_another_connection(self) -> None:
        alice = self.start()
        create_topic(self.admin, "orders")
        session = FetchSession(alice, "orders")
        for session.client in (alice, alice, *[self.user("alice")] * 2):
            self.assertEqual(session.next().responses, [])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(session.next, 60000)
            send(self.user("bob"), "write", "orders")
            self.assertTrue(waiting.result().responses[0].partitions[0].records)
        self.outcomes["orders"] = False
        session.client = self.user("bob")
        self.assertTrue(is_denied(session.next()))

    def test_sessions_lose_a_permission_when_it_expires(self) -> None:
        alice = self.start(cache_expire_after_seconds=1)
        create_topic(self.admin, "orders")
        topics = [{"topic_id": share_member.join(self.broker.address, "g", "orders"), "partitions": [{}]}]
        sharer, epochs = self.user("alice"), iter(range(1 << 20))

        def share_fetch(**fields: Any) -> Any:
            return sharer.until(bool, "ShareFetch", 1, group_id="g", member_id="m", share_session_epoch=next(epochs), max_records=1,
                                batch_size=1, **fields)

        session = FetchSession(alice, "orders")
        self.assertFalse(is_denied([share_fetch(topics=topics), share_fetch(), session.next()]) or not may(alice, "write", "other"))
        self.outcomes = {"orders": False, "other": False}
        eventually("all are denied", lambda: is_denied(session.next()) and is_denied(share_fetch()) and not may(alice, "write", "other"))

    def test_a_pattern_matches_only_allowed_topics(self) -> None:
        alice = self.start(cache_maximum_size=0, more={"group.consumer.assignment.interval.ms": "0"})
        self.outcomes["t-hidden"] = False
        visible, _ = (create_topic(self.admin, name) for name in ("t-visible", "t-hidden"))
        alice.must("FindCoordinator", 3, key="g")
        joined = alice.until(lambda response: response.assignment and response.assignment.topic_partitions, "ConsumerGroupHeartbeat", 1,
                             group_id="g", member_id="m", rebalance_timeout_ms=60000, subscribed_topic_regex="t-.*", topic_partitions=[])
        self.assertEqual([topic.topic_id for topic in joined.assignment.topic_partitions], [visible])

    def test_delegation_tokens(self) -> None:
        alice, bob = self.start(cache_maximum_size=0), self.user("bob")
        for_carol = {"owner_principal_type": "User", "owner_principal_name": "carol"}
        token = alice.must("CreateDelegationToken", 3, **for_carol)
        bob.until(lambda response: response.tokens, "DescribeDelegationToken", 3, owners=None)
        self.outcomes = {"User:carol": False, token.token_id: False}
        self.assertEqual(bob.must("DescribeDelegationToken", 3, owners=None).tokens, [])
        self.assertTrue(is_denied(alice.call("CreateDelegationToken", 3, **for_carol)))

    def test_a_slow_verdict_delays_no_other_client_and_each_record_is_written_once(self) -> None:
        alice, bob = self.start(allow_on_error="true"), self.user("bob")
        create_topic(self.admin, "slow")
        clients = [self.user("alice") for _ in range(24)]
        self.begin(alice, "write", "slow", acks=0).close()
        for client in clients:
            self.begin(client, "write", "slow")
        eventually("all threads for alice wait", lambda: self.count("slow") >= 8)
        self.assertTrue(may(bob, "describe", "other") and may(self.admin, "describe", "other"))
        self.assertEqual(self.count("slow"), 8)
        self.released.set()
        self.assertTrue(all(client.connection.receive() for client in clients))
        eventually("25 records", lambda: send(self.admin, "read", "slow").responses[0].partitions[0].high_watermark == 25)

    def test_a_hanging_server_counts_as_an_error(self) -> None:
        strict, lenient = self.start(), self.start(allow_on_error="true")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertEqual(list(pool.map(lambda client: may(client, "describe", "slow"), (strict, lenient))), [False, True])
        self.expect_in_log("no response in time")

    def test_a_flood_of_calls_closes_connections_and_allows_nothing(self) -> None:
        self.start(allow_on_error="true")
        clients = [self.user("alice") for _ in range(160)]
        for number, client in enumerate(clients):
            self.begin(client, "describe", f"busy-{number}")
        responses = [client.connection.receive() for client in clients]
        self.assertIn(None, responses)
        self.assertEqual(len(responses) - responses.count(None), self.count("busy"))

    @unittest.skipUnless(WITH_KAFKA, "takes a minute")
    def test_the_calls_of_one_request_have_a_time_limit(self) -> None:
        alice = self.start(allow_on_error="true")
        self.assertIsNone(alice.call("Metadata", 12, topics=[{"name": f"busy-{number}"} for number in range(1000)]))
        self.expect_in_log("take too long")

    def test_a_stop_closes_waiting_connections_and_allows_nothing(self) -> None:
        alice = self.start(allow_on_error="true")
        create_topic(self.admin, "slow")
        waiting = [self.begin(alice, "write", "slow"), self.begin(self.user("bob"), "create", "slow-new")]
        eventually("both wait", lambda: self.count("slow") == 2)
        self.admin.close()
        self.broker.stop()
        self.assertEqual([client.connection.receive() for client in waiting], [None, None])
        self.broker.start()
        self.assertEqual(errors_in(send(self.admin, "describe", "slow-new")), {"UNKNOWN_TOPIC_OR_PARTITION"})
        eventually("no record", lambda: send(self.admin, "read", "slow").responses[0].partitions[0].high_watermark == 0)

    def test_a_separate_controller_asks_about_nodes_and_forwarded_requests(self) -> None:
        self.outcomes["secret"] = False

        def decide(query: Input) -> Outcome:
            action = query["action"]
            return (action["operation"], action["resourcePattern"]["resourceType"]) != ("CREATE", "CLUSTER") and self.decide(query)

        settings = {**SMALL_CLUSTER, **opa_settings(self.enterContext(mock_opa(decide)))}
        with Cluster(self.new_folder(), settings, ["muir"] * 2, roles=["controller", "broker"]) as cluster:
            client, direct = self.connect(cluster.nodes[0].address), self.connect(cluster.controllers[0])
            create_topic(client, "orders")
            self.assertFalse(may(client, "create", "secret"))
            direct.must("DescribeCluster", 1, endpoint_type=2)
            direct.must("IncrementalAlterConfigs", 1, resources=[{"resource_type": 8, "resource_name": "1"}])
            self.assertNotIn(NOT_LOADED, "".join(node.log.read_text() for node in cluster.all_nodes))

    def test_opa_decides_about_operators_but_not_inside_tenants(self) -> None:
        settings = {**SMALL_CLUSTER, **opa_settings(self.url), "muir.tenants.listeners": "ACME"}
        with Broker(self.new_folder(), "muir", settings, listeners={"ACME": "PLAINTEXT"}) as broker:
            must_muir("tenant", "create", "acme", "-b", broker.address, "--set", "listeners=ACME")
            create_topic(self.connect(broker.addresses["ACME"]), "orders")
            self.assertEqual({query["requestContext"]["listenerName"] for query in self.queries}, {"PLAINTEXT"})
        self.assertNotIn(NOT_LOADED, broker.log.read_text())

    def test_https_needs_a_trusted_certificate(self) -> None:
        authority = Authority(self.new_folder())
        identity, tls = authority.server("opa"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(identity.certificate, identity.key)
        self.url = self.enterContext(mock_opa(self.decide, tls))
        self.assertTrue(may(self.start(truststore_path=authority.trust_store("PKCS12"), truststore_password=PASSWORD), "describe", "t"))
        self.assertFalse(may(self.start(), "describe", "t"))

    def test_wrong_settings_stop_the_start(self) -> None:
        for key, value in (("url", ""), ("url", "127.0.0.1/v1"), ("allow.on.error", "yes"), ("cache.maximum.size", "-1"),
                           ("truststore.path", str(self.new_folder() / "none")), ("keystore.path", "a")):
            self.expect_no_start({**opa_settings(self.url), f"opa.authorizer.{key}": value}, f"opa.authorizer.{key} (must|cannot|is not)")
        self.expect_no_start({**opa_settings(self.url), "super.users": "User:a; User:b"}, "remove the spaces")

    def test_a_proxy_does_not_start(self) -> None:
        self.start()
        file = self.new_folder() / "proxy.properties"
        settings = {**opa_settings(self.url), "listeners": "PLAINTEXT://127.0.0.1:0",
                    "muir.proxy.upstream.bootstrap.servers": self.broker.address}
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        done = subprocess.run([muir_program(), "proxy", file], capture_output=True, text=True, timeout=60, check=False)
        self.assertIn("A proxy cannot ask OPA", done.stdout + done.stderr)

    @unittest.skipUnless(WITH_KAFKA, "needs the real server")
    def test_the_policy_of_the_manual(self) -> None:
        policy = self.new_folder() / "kafka.rego"
        policy.write_text(re.findall(r"```rego\n(.*?)```", (ROOT / "docs" / "secure" / "authorizers.md").read_text(), re.DOTALL)[0])
        self.url = self.enterContext(real_opa(policy))
        alice = self.start()
        for action in ("create", "write", "read", "read-group", "write-transaction"):
            self.assertEqual([may(alice, action, name) for name in ("alice.orders", "bob.orders")], [True, False])
        self.assertEqual([may(alice, "idempotence"), may(alice, "describe-cluster")], [True, False])


if __name__ == "__main__":
    run_tests()

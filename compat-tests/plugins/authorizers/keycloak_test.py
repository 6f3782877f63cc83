#!/usr/bin/env python3
# test compat/keycloak tier=deep seconds=300
"""Strimzi's Keycloak authorizer with a mock server.  --with-kafka also runs the tables on Apache Kafka with the plug-in,
and forwards requests between Java and Muir nodes."""

import json
import threading
from typing import Any

from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.raw_connection import accepts_connections
from harness.schema_client import Client, errors_in, request_frame
from harness.schema_messages import APIS, Codec
from harness.security.issuer import Issuer
from harness.security.raw_login import authenticate, handshake, log_in
from plugins.authorizers.actions import (ACTIONS, KINDS, SMALL_CLUSTER, WITH_KAFKA, AuthorizerTest, FetchSession, create_topic, is_denied,
                                         may, run_tests, send)
from harness.security.authorization_server import AuthorizationServer, Request, Response
from plugins.authorizers.keycloak_messages import FORM, NOT_GRANTED, TOKEN_IS_REJECTED, grants
from plugins.authorizers.plugin_jars import KEYCLOAK_JARS, with_plugin

PREFIX = "strimzi.authorization."

# Keycloak's response for one user, and its requests.  + is allowed, - is denied, and ? is allowed only by the ACL, which lets
# everybody read the topic `public`.
TABLE: list[tuple[Response, str]] = [
    (grants("Topic:a=Write"), "+write:a -write:ab -write:A -read:a -describe:a -read-group:a ?read:public ?describe:public -write:public"),
    (grants("Topic:a*=Read Describe"), "+read:a +read:ab +describe:ab -read:b -write:a -delete:a -describe-configs:a"),
    (grants("Topic:*"), "+create:c +write:c +delete:c +alter:c +alter-configs:c -describe-cluster: -read-group:c"),
    (grants("Topic:d=Create", "Topic:d=Alter"), "+create:d +alter:d -create:e -alter:e -alter-configs:d"),
    (grants("TOPIC:a=describeconfigs ALTER_CONFIGS Fly"), "+describe-configs:a +alter-configs:a -read:a"),
    (grants("Topic:a=Read All alter-configs"), "+read:a -write:a -alter-configs:a"),
    (grants("Topic:a*b"), "-read:axb -read:a"),
    (grants("Group:g*=Read", "Group:h=Describe"), "+read-group:g1 -describe-group:g1 +describe-group:h -read-group:h -read:g1"),
    (grants("TransactionalId:x=Write"), "+write-transaction:x -write-transaction:y -describe-transaction:x"),
    (grants("Cluster:*=Describe IdempotentWrite Create"), "+describe-cluster: +idempotence: +create:f -write:f"),
    (grants("Cluster:prod=Describe"), "-describe-cluster:"),
    (grants("kafka-cluster:prod,Topic:a", "Topic:b,kafka-cluster:pr*", "kafka-cluster:dev,Topic:c", "kafka-cluster:*"),
     "+read:a +read:b -read:c ?read:public"),
    (grants("Topic:a,", "Topic:b:"), "+read:a +read:b"),
    (grants("Topic:a", "Default Resource", "Topic:b"), "+read:a -read:b -read:public"),
    (grants("kafka-cluster:prod, Topic:a"), "-read:a -read:public"),
    (grants("Topic:a,Group:a"), "-read:a -read-group:a"),
    (grants("Group:a:b"), "-read-group:a:b"),
    (grants("Topic:a=", "Topic:b=Fly", "Topic:*"), "-read:a -read:b +read:c"),
    (grants(), "-read:a ?read:public"),
    (NOT_GRANTED, "-read:a ?read:public"),
    ((401, {}), "-read:a ?read:public"),
    (TOKEN_IS_REJECTED, "-read:a ?read:public"),
    ((200, [{"scopes": ["Read"]}]), "-read:a -read:public"),
]


class KeycloakTest(AuthorizerTest):
    def setUp(self) -> None:
        self.server = AuthorizationServer(self.new_folder())
        self.server.routes["/grants"] = self.respond
        self.users: dict[str, str] = {}  # By token.
        self.responses: dict[str, Response] = {}  # By user.  The call for any other user hangs.
        self.calls: list[str] = []
        self.ended = threading.Event()
        self.addCleanup(self.server.close)
        self.addCleanup(self.ended.set)

    def respond(self, request: Request) -> Response:
        user = self.users[request.authorization.removeprefix("Bearer ")]
        self.calls.append(user)
        if user not in self.responses:
            self.ended.wait()
        return self.responses[user] if request.form == FORM else (400, {})

    def settings(self, **options: object) -> dict[str, str]:
        listener = "listener.name.users."
        return {
            **SMALL_CLUSTER, "super.users": "User:ANONYMOUS;User:root",
            "authorizer.class.name": "io.strimzi.kafka.oauth.server.authorizer.KeycloakAuthorizer",
            "principal.builder.class": "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder",
            "oauth.client.id": FORM["audience"], "oauth.token.endpoint.uri": f"{self.server.url}/overridden",
            f"{PREFIX}token.endpoint.uri": f"{self.server.url}/grants", f"{PREFIX}kafka.cluster.name": "prod",
            f"{listener}sasl.enabled.mechanisms": "OAUTHBEARER,PLAIN",
            f"{listener}plain.sasl.jaas.config": 'org.apache.kafka.common.security.plain.PlainLoginModule required user_u2="secret";',
            f"{listener}oauthbearer.sasl.server.callback.handler.class":
                "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler",
            f"{listener}oauthbearer.sasl.jaas.config":
                'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="unused" '
                f'oauth.jwks.endpoint.uri="{self.server.url}/jwks" oauth.valid.issuer.uri="{Issuer.URL}";',
            **{PREFIX + name.replace("_", "."): str(value) for name, value in options.items()}}

    def start(self, kind: str = "muir", **options: object) -> None:
        self.broker = Broker(self.new_folder(), kind, self.settings(**options), listeners={"USERS": "SASL_PLAINTEXT"})
        with_plugin(self.broker, KEYCLOAK_JARS)
        self.addCleanup(self.broker.kill)
        self.admin = self.connect(self.broker.start())
        self.address = self.broker.addresses["USERS"]
        eventually("the listener is open", lambda: accepts_connections(self.broker.addresses["USERS"]))

    def user(self, name: str, response: Response | None = None) -> Client:
        if response:
            self.responses[name] = response
        token = self.server.jwt(sub=name)
        self.users[token] = name
        client = self.connect(self.address)
        handshake(client.connection, "OAUTHBEARER")
        error, _, challenge, _ = authenticate(client.connection, f"n,,\x01auth=Bearer {token}\x01\x01".encode())
        self.assertEqual((error, challenge), (0, b""))
        return client

    def check_table(self, kind: str, delegates: bool) -> None:
        self.start(kind, delegate_to_kafka_acl=delegates)
        self.assertEqual(errors_in(send(self.admin, "create-acl", "public")), set() if delegates else {"UNKNOWN_SERVER_ERROR"})
        without_token = self.connect(self.address)  # It has the name of the user with all topics.
        log_in(without_token.connection, "PLAIN", "u2", "secret")
        eventually("the ACL applies", lambda: may(without_token, "read", "public") == delegates)
        rows = [(self.user(f"u{number}", response), requests) for number, (response, requests) in enumerate(TABLE)]
        rows += [(without_token, "-read:a ?read:public"), (self.user("root"), "+read:a +create:r"),
                 (self.user("u2"), "-idempotence:" if delegates else "+idempotence:")]
        checks = [(number, client, word) for number, (client, requests) in enumerate(rows) for word in requests.split()]
        wrong = [(number, word) for number, client, word in checks
                 if may(client, *word[1:].split(":", 1)) != {"+": True, "-": False, "?": delegates}[word[0]]]
        print(f"{kind}, delegation {delegates}: {len(checks) - len(wrong)} of {len(checks)} verdicts as expected")
        self.assertEqual(wrong, [])
        if not delegates:
            error = "UNKNOWN_SERVER_ERROR" if kind == "kafka" else "CLUSTER_AUTHORIZATION_FAILED"
            self.assertEqual(errors_in(send(rows[0][0], "idempotence")), {error})
        self.broker.kill()

    def test_the_verdicts_are_those_of_the_plugin(self) -> None:
        for kind in KINDS:
            for delegates in (False, True):
                with self.subTest(kind=kind, delegates=delegates):
                    self.check_table(kind, delegates)
        self.assertFalse(any(token in self.broker.log.read_text() for token in self.users))

    def test_the_token_reaches_a_separate_controller(self) -> None:
        for kinds in [("muir", "muir"), *[("kafka", "muir"), ("muir", "kafka")] * WITH_KAFKA]:
            cluster = Cluster(self.new_folder(), self.settings(), kinds, roles=["controller", "broker"])
            self.address, broker = f"127.0.0.1:{free_ports(1)[0]}", cluster.nodes[0]
            broker.settings = {**broker.settings, "listeners": f"{broker.listeners},USERS://{self.address}",
                               "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT"}
            for node in cluster.all_nodes:
                with_plugin(node, KEYCLOAK_JARS)
            with self.subTest(kinds), cluster:
                eventually("the listener is open", lambda: accepts_connections(self.address))
                alice = self.user("alice", grants("Topic:a*"))
                create_topic(alice, "a1")
                self.assertFalse(may(alice, "create", "b1"))
                if kinds[0] == "muir":
                    self.check_envelopes(self.connect(cluster.controllers[0]))

    def check_envelopes(self, controller: Client) -> None:
        def forward(token: bytes) -> Any:
            principal = b"\0\0\x05User\x06alice\0\x01\xbf\x04" + bytes([len(token)]) + token  # With the tagged field 575.
            return controller.call("Envelope", 0, request_principal=principal, client_host_address=bytes([127, 0, 0, 1]),
                                   request_data=request_frame("CreateTopics", 4, **ACTIONS["create"][2]("a2")))

        self.assertEqual(forward(b"{}").error_code, "PRINCIPAL_DESERIALIZATION_FAILURE")
        expired = forward(b'{"t": "token", "e": 1}')
        self.assertTrue(is_denied(Codec(APIS["CreateTopics"].response, 4).decode(expired.response_data[4:])))

    def test_grants_are_refreshed_and_outlast_a_failure(self) -> None:
        self.start(grants_refresh_period_seconds=1)
        create_topic(self.admin, "a")
        changed, rejected, failing = (self.user(name, grants("Topic:a")) for name in ("changed", "rejected", "failing"))
        session = FetchSession(changed, "a")
        self.assertTrue(not is_denied(session.next()) and may(rejected, "read", "a") and may(failing, "read", "a"))
        self.responses = {"changed": NOT_GRANTED, "rejected": TOKEN_IS_REJECTED, "failing": (500, {})}
        self.calls.clear()
        eventually("both are denied", lambda: is_denied(session.next()) and not may(rejected, "read", "a"))
        eventually("a refresh has failed", lambda: self.calls.count("failing") >= 2)
        self.assertTrue(may(failing, "read", "a"))

    def troubles(self) -> str:
        found = json.loads(try_muir("cluster", "health", "-b", self.broker.address, "-o", "json").stdout)["troubles"]
        return ", ".join(f"{one['kind']}: {one['message']}" for one in found)

    def test_a_failing_server_is_a_trouble_and_a_rejected_token_is_none(self) -> None:
        self.start(grants_refresh_period_seconds=1)
        alice, rejected = self.user("alice", grants("Topic:a")), self.user("rejected", TOKEN_IS_REJECTED)
        self.assertTrue(may(alice, "describe", "a"))
        self.responses["alice"] = (503, {})
        eventually("the trouble", lambda: self.troubles(), pause=0.2)
        self.assertFalse(may(rejected, "describe", "a"))
        self.assertEqual(self.troubles(), "authorizer: the response has status 503")
        self.responses["alice"] = NOT_GRANTED
        eventually("no trouble", lambda: not self.troubles(), pause=0.2)

    def test_the_number_of_calls(self) -> None:
        for reuses in (True, False):
            self.start(reuse_grants=reuses, http_retries=2, grants_refresh_period_seconds=0)
            self.calls.clear()
            self.assertTrue(all(may(client, "read", "a") for client in [self.user("alice", grants("Topic:a")), self.user("alice")] * 3))
            self.assertIsNone(self.user("failing", (500, {})).call("Metadata", 12))
            self.assertFalse(may(self.user("rejected", TOKEN_IS_REJECTED), "read", "a"))
            self.assertEqual(self.calls, ["alice"] * (1 if reuses else 2) + ["failing"] * 3 + ["rejected"])

    def test_a_hanging_server_delays_neither_other_users_nor_the_stop(self) -> None:
        self.start(read_timeout_seconds=3600)
        waiting = [self.user("slow") for _ in range(20)]
        for client in waiting:
            client.connection.send(client.frame("Metadata", 12))
        eventually("all threads for this user wait", lambda: len(self.calls) == 8)
        self.assertTrue(may(self.user("alice", grants("Topic:a")), "read", "a"))
        self.broker.stop()
        self.assertEqual({client.connection.receive() for client in waiting}, {None})

    def test_a_failing_server_closes_the_connection_and_allows_nothing(self) -> None:
        self.start(connect_timeout_seconds=1, read_timeout_seconds=1)
        for name, response in (("hanging", None), ("down", (503, {})), ("busy", (429, {})), ("page", (200, b"<html>"))):
            self.assertIsNone(self.user(name, response).call("CreateTopics", 4, **ACTIONS["create"][2]("a")), name)
        create_topic(self.user("down", grants("Topic:a")), "a")

    def test_wrong_settings_stop_the_start(self) -> None:
        for key, value in (("token.endpoint.uri", "keycloak"), ("client.id", ""), ("reuse.grants", "maybe"), ("http.retries", "-1"),
                           ("grants.refresh.pool.size", "0"), ("ssl.secure.random.implementation", "DRBG"), ("unknown", "a")):
            self.expect_no_start({**self.settings(), PREFIX + key: value}, f"{PREFIX}{key} (must|is not)")
        self.expect_no_start({key: value for key, value in self.settings().items() if key != "principal.builder.class"},
                             "needs principal.builder.class")


if __name__ == "__main__":
    run_tests()

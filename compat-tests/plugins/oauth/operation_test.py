#!/usr/bin/env python3
# test compat/plugins/oauth-operation tier=deep seconds=300
"""Strimzi's OAuth handlers in Muir: wrong options, new keys, servers that fail, limits, tenants and the proxy."""

import os
import pathlib
import select
import socket
import tempfile
import unittest
from typing import Any

from harness.commands import must_muir
from harness.polling import eventually, last_result
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.schema_client import Client, call_once, request_frame
from harness.security.authorization_server import AuthorizationServer
from harness.security.logins import OAUTH_MODULE
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, plain
from plugins.oauth.handler_broker import (BEARER_HANDLER, PLAIN_HANDLER, REJECTED, SECONDS_MAX, UNAVAILABLE, HandlerBroker, Options, bearer,
                                          by_introspection, by_keys, choose_mechanism, handler_settings, log_in)

THREADS, LOGINS_PER_HOST_MAX = 16, 256
PATIENT: Options = {"read.timeout.seconds": "3600"}


class Handlers(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server = AuthorizationServer(self.folder)
        self.addCleanup(self.server.close)
        self.keys, self.opaque = by_keys(self.server.url), by_introspection(self.server.url)
        self.hanging = f"{self.server.url}/hang"
        self.alice = bearer(self.server.jwt())

    def broker(self, listeners: dict[str, Options], **more: Any) -> HandlerBroker:
        broker = HandlerBroker(pathlib.Path(tempfile.mkdtemp(dir=self.folder)), listeners, **more)
        self.addCleanup(broker.kill)
        return broker

    def start(self, listeners: dict[str, Options], **more: Any) -> HandlerBroker:
        broker = self.broker(listeners, **more)
        broker.start()
        return broker

    def connect(self, address: str, source: str | None = None) -> RawConnection:
        connection: RawConnection = self.enterContext(RawConnection(address, SECONDS_MAX))
        if source:
            with connection.socket as first:
                connection.socket = socket.create_connection(first.getpeername(), SECONDS_MAX, (source, 0))
        return connection

    def error_of(self, address: str, message: bytes) -> int:
        with RawConnection(address, SECONDS_MAX) as connection:
            return log_in(connection, message)[0]

    def begin_login(self, connection: RawConnection, message: bytes) -> RawConnection:
        choose_mechanism(connection, message)
        connection.send(request_frame("SaslAuthenticate", 1, auth_bytes=message))
        return connection

    def assert_stops_start(self, text: str, options: Options, **more: Any) -> None:
        with self.subTest(text), self.assertRaisesRegex(RuntimeError, text):
            self.start({"A": self.keys | options}, **more)

    def test_wrong_options_stop_the_start(self) -> None:
        self.server.routes |= {"/moved": lambda _: (302, {}), "/large": lambda _: (200, b" " * (2 << 20))}
        secure = self.server.url.replace("http", "https")
        cases: dict[str, Options] = {
            "oauth.check.audiance is not supported": {"check.audiance": "true"},
            "oauth.enable.metrics is not supported": {"enable.metrics": "true"},
            "implementation is not supported": {"ssl.secure.random.implementation": "DRBG"},
            "check cannot be read at character 3": {"custom.claim.check": "@..a"},
            "must be set, but not both": {"introspection.endpoint.uri": self.hanging},
            "oauth.jwks.endpoint.uri or": {"jwks.endpoint.uri": None},
            "must be an http: or https: URL": {"jwks.endpoint.uri": "keys.json"},
            "oauth.valid.issuer.uri must be set": {"valid.issuer.uri": None},
            "needs oauth.client.id": {"check.audience": "true"},
            "needs oauth.username.claim": {"fallback.username.claim": "a"},
            "needs oauth.access.token.is.jwt": {"tokens.not.jwt": "true"},
            "at least 60 more": {"jwks.refresh.seconds": "301"},
            "must be an integer": {"http.retries": "1x"},
            "must be an https: URL": {"ssl.truststore.location": "store"},
            "oauth.ssl.truststore: .*no-store": {"ssl.truststore.location": "no-store", "jwks.endpoint.uri": secure},
            "token.location: .*no-file": {"server.bearer.token.location": "no-file"},
            "redirects are not followed.*oauth.fail.fast=false": {"jwks.endpoint.uri": f"{self.server.url}/moved"},
            "/large: .*1048576": {"jwks.endpoint.uri": f"{self.server.url}/large"}}
        for text, options in cases.items():
            self.assert_stops_start(text, options)
        self.assert_stops_start("variable OAUTH_CHECK_ISSUER. must be true or false", {}, variables={"OAUTH_CHECK_ISSUER": "on"})
        self.assert_stops_start("jvm-store", {}, variables={"KAFKA_OPTS": "-Djavax.net.ssl.trustStore=jvm-store"})
        self.assert_stops_start("must be set as", {}, keys={"listener.name.a.plain.sasl.server.callback.handler.class": BEARER_HANDLER})
        verifier = {"muir.sasl.plain.verifier": "sasldb", "muir.sasl.plain.verifier.path": str(self.folder / "users")}
        self.assert_stops_start("cannot have both", {}, keys=verifier)

    def test_options_come_from_a_jaas_file_and_variables(self) -> None:
        file = self.folder / "jaas.conf"
        file.write_text(f'KafkaServer {{ {OAUTH_MODULE} required oauth.jwks.endpoint.uri="{self.server.url}/jwks"; }};')
        broker = self.broker({"A": self.keys}, variables={
            "KAFKA_OPTS": f"-Djava.security.auth.login.config={file}", "oauth.check.issuer": "false",
            "OAUTH_CUSTOM_CLAIM_CHECK": "@.sub == 'alice'"})
        del broker.keys["listener.name.a.oauthbearer.sasl.jaas.config"]
        broker.start()
        self.assertEqual(broker.verdict("A", self.alice), "alice")
        self.assertEqual(broker.verdict("A", bearer(self.server.jwt(sub="bob"))), REJECTED)

    def test_keys_follow_the_issuer(self) -> None:
        broker = self.start({"TIMED": self.keys | {"jwks.refresh.seconds": "1"}, "ASKED": self.keys, "PAUSED": self.keys | {
            "jwks.endpoint.uri": f"{self.server.url}/jwks?paused", "jwks.refresh.min.pause.seconds": "3600"}})
        self.server.issuer.add_key("key-2")
        self.server.published = ["key-2"]
        new = bearer(self.server.issuer.token("key-2", self.server.claims()))
        for _ in range(50):
            self.assertEqual(broker.verdict("PAUSED", new), UNAVAILABLE)
        eventually("the removed key is rejected", lambda: broker.verdict("TIMED", self.alice) == REJECTED)
        self.assertEqual(last_result(lambda: broker.verdict("ASKED", new), lambda verdict: verdict != UNAVAILABLE), "alice")
        self.assertEqual(self.server.count("/jwks?paused"), 2)  # One for each mechanism.

    def test_keys_outlast_an_outage_and_dynamic_settings(self) -> None:
        broker = self.start({"A": self.keys | {"jwks.refresh.seconds": "1"}})
        del self.server.routes["/jwks"]
        client = Client(broker.address)
        self.addCleanup(client.close)

        def alter(name: str, value: str) -> str:
            resource = {"resource_type": 4, "resource_name": "1", "configs": [{"name": name, "config_operation": 0, "value": value}]}
            return call_once(client.connection, "IncrementalAlterConfigs", 1, resources=[resource]).responses[0].error_message or ""

        self.assertEqual(alter("max.connections", "1000"), "")
        self.assertIn("only in the node's file", alter("listener.name.a.oauthbearer.sasl.jaas.config", f"{OAUTH_MODULE} required;"))
        self.assertIn("only in the node's file", alter("listener.name.b.plain.sasl.server.callback.handler.class", PLAIN_HANDLER))
        eventually("a fetch fails", lambda: "cannot be fetched" in broker.log.read_text())
        self.assertEqual(broker.verdict("A", self.alice), "alice")
        self.assertEqual(broker.verdict("A", bearer(self.server.issuer.token("new", signed_by="key-1"))), UNAVAILABLE)

    def test_a_wrong_secret_of_the_broker_is_not_the_fault_of_a_client(self) -> None:
        broker = self.start({"A": self.opaque | {"client.secret": "old", "http.retries": "3"}})
        self.assertEqual(broker.verdict("A", bearer(self.server.opaque())), UNAVAILABLE)
        self.assertEqual(self.server.count("/introspect"), 1)

    @unittest.skipUnless(os.environ.get("MUIR_WAIT_FOR_EXPIRY"), "keys last at least 61 s")
    def test_keys_expire(self) -> None:
        broker = self.start({"A": self.keys | {"jwks.refresh.seconds": "1", "jwks.expiry.seconds": "61"}})
        del self.server.routes["/jwks"]
        eventually("the keys expire", lambda: broker.verdict("A", self.alice) == UNAVAILABLE, seconds=180, pause=1)

    def test_an_upgrade_needs_no_issuer_and_closes_sessions(self) -> None:
        broker = self.start({"A": self.keys})
        connection = self.connect(broker.addresses["A"])
        self.assertEqual(log_in(connection, self.alice)[0], 0)
        keys = self.server.routes.pop("/jwks")
        must_muir("upgrade", "--pid", broker.pid_file.read_text())
        self.assertIsNone(connection.receive())
        self.assertEqual(broker.verdict("A", self.alice), UNAVAILABLE)
        self.server.routes["/jwks"] = keys
        eventually("the keys arrive", lambda: broker.verdict("A", self.alice) == "alice")

    def test_a_hanging_server_delays_only_its_own_logins(self) -> None:
        broker = self.start({"A": self.opaque | PATIENT | {"token.endpoint.uri": self.hanging}, "B": self.opaque,
                             "C": self.keys | PATIENT | {"jwks.endpoint.uri": f"{self.hanging}?keys", "fail.fast": "false"}})
        self.begin_login(self.connect(broker.addresses["C"]), self.alice)
        # Each of the first two addresses exceeds its limit by one.  Together they fill the queue.
        for source, count in ("127.0.0.2", LOGINS_PER_HOST_MAX + 1), ("127.0.0.3", LOGINS_PER_HOST_MAX + 1), ("127.0.0.4", 1):
            sockets = [self.begin_login(self.connect(broker.addresses["A"], source), plain("app", "s")).socket for _ in range(count)]
            (refused,) = select.select(sockets, [], [], SECONDS_MAX)[0]
            self.assertIn(b"try again later", refused.recv(1000))
        token = self.server.opaque()
        self.server.add_client("app", "s", token)
        self.assertEqual(broker.verdict("A", bearer(token)), "alice")
        self.assertEqual(broker.verdict("B", plain("app", "s")), "alice")
        self.assertLessEqual(self.server.count("/hang"), THREADS)
        broker.stop()

    def test_a_stop_ends_the_wait_for_the_first_keys(self) -> None:
        broker = self.broker({"A": self.keys | PATIENT | {"jwks.endpoint.uri": self.hanging}})
        broker.format()
        broker.launch()
        eventually("the broker asks for keys", lambda: self.server.count("/hang"))
        broker.stop()

    def test_reauthentication_checks_the_new_token(self) -> None:
        broker = self.start({"A": self.opaque | PATIENT})
        same, other, waiting = (self.connect(broker.addresses["A"]) for _ in range(3))
        for connection in (same, other, waiting):
            self.assertEqual(log_in(connection, bearer(self.server.opaque()))[0], 0)
        self.assertGreater(log_in(same, bearer(self.server.opaque(exp=4_000_000_000)))[1], 3_600_000)
        self.assertEqual(log_in(other, bearer(self.server.opaque(sub="bob")))[0], SASL_AUTHENTICATION_FAILED)
        self.server.routes["/introspect"] = self.server.routes["/hang"]
        self.begin_login(waiting, bearer("last"))
        eventually("the broker asks", lambda: self.server.requests[-1].form["token"] == "last")
        broker.stop()
        self.assertIn(b"try again later", waiting.receive())

    def test_bad_credentials_cost_at_most_one_request(self) -> None:
        broker = self.start({"A": self.opaque | {"http.retries": "5"}})
        self.assertEqual(broker.verdict("A", plain("app", "wrong")), REJECTED)
        self.assertEqual(broker.verdict("A", plain("app", "$accessToken:a\r\nHeader: b")), REJECTED)
        self.assertEqual([request.path for request in self.server.requests], ["/token"])
        self.server.close()
        self.assertEqual(broker.verdict("A", plain("app", "wrong")), UNAVAILABLE)

    def test_the_principal_chooses_a_tenant(self) -> None:
        broker = self.start({"A": self.keys}, keys={"muir.tenants.listeners": "A"})
        must_muir("tenant", "create", "acme", "--set", "principals=User:alice", "-b", broker.address)
        self.server.add_client("app", "s", self.server.jwt())
        eventually("alice is admitted", lambda: self.error_of(broker.addresses["A"], self.alice) == 0)
        eventually("her client is admitted", lambda: self.error_of(broker.addresses["A"], plain("app", "s")) == 0)
        self.assertEqual(broker.verdict("A", bearer(self.server.jwt(sub="bob"))), REJECTED)

    def test_a_proxy_has_the_handlers_and_reloads_their_options(self) -> None:
        broker = self.start({})
        with Proxy(self.folder / "proxy", broker.address, dict(handler_settings({"A": self.keys})), {"A": "SASL_PLAINTEXT"}) as proxy:
            self.assertEqual(self.error_of(proxy.address, self.alice), 0)
            proxy.reload(dict(handler_settings({"A": self.opaque})))
            eventually("the options apply", lambda: self.error_of(proxy.address, self.alice) == SASL_AUTHENTICATION_FAILED)
            self.assertEqual(self.error_of(proxy.address, plain("alice", f"$accessToken:{self.server.opaque()}")), 0)


if __name__ == "__main__":
    unittest.main()

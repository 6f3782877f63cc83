#!/usr/bin/env python3
# test compat/tenant-issuers tier=deep seconds=300
"""Issuers with a private CA or without an audience, and temporary failures, which must not look like wrong credentials."""

import concurrent.futures
import contextlib
import functools
import pathlib
import ssl
import tempfile
import time
import unittest
from typing import Any

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.console_node import ConsoleNode
from harness.polling import last_result
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.security.authorization_server import ABSENT, AuthorizationServer, Request, Response
from harness.security.issuer import Issuer
from harness.security.raw_login import NETWORK_EXCEPTION, SASL_AUTHENTICATION_FAILED, handshake, log_in, token_error
from harness.security.sasl_broker import PLAIN_MODULE
from harness.tenants.described_client import DescribedClient
from tenants.security.secured_servers import SHARING, Keys, KeyServer, Party, Peer, SecuredBroker, SecuredProxy, tls_of

PREFIX = "sasl.oauthbearer."


def peer_of(server: Any, tenant: str) -> Peer:
    return Peer(server.address("LOGIN"), "127.0.0.1", tls_of(), f"{tenant}.test", None)


class InProxy(unittest.TestCase):
    SERVER: Any = SecuredProxy
    server: Any
    operator: Party
    issuer: AuthorizationServer

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        keys = cls.enterClassContext(KeyServer(folder))
        cls.addClassCleanup(keys.shutdown)
        cls.operator = Party(keys, "operator")
        cls.issuer = cls.enterClassContext(contextlib.closing(AuthorizationServer(folder)))
        cls.issuer.issuer.add_key("key-2")
        cls.server = cls.SERVER(folder, cls.operator)
        cls.enterClassContext(cls.server.running())

    def setUp(self) -> None:
        self.issuer.published = ["key-1"]
        self.old, self.new = (self.issuer.issuer.token(key) for key in ("key-1", "key-2"))

    def oauth(self, url: str, **more: str) -> Keys:
        keys = {"jwks.endpoint.url": url, "expected.issuer": Issuer.URL, "expected.audience": Issuer.AUDIENCE}
        return {PREFIX + key.replace("_", "."): value for key, value in (keys | more).items()} | SHARING

    def error(self, tenant: str, token: str) -> int:
        with peer_of(self.server, tenant) as peer:
            return token_error(peer, token)

    def test_clients_with_a_new_key_wait_for_one_fetch(self) -> None:
        def slowly(request: Request) -> Response:
            time.sleep(0.5)
            return self.issuer.routes["/jwks"](request)

        self.issuer.routes["/slow"] = slowly
        self.server.create("slow", self.oauth(f"{self.issuer.url}/slow"))
        with concurrent.futures.ThreadPoolExecutor(10) as threads:
            for token in (self.old, self.new):
                self.assertEqual(set(threads.map(self.error, ["slow"] * 10, [token] * 10)), {0})
                self.issuer.published = ["key-2"]
        self.assertEqual(self.issuer.count("/slow"), 2)

    def test_a_private_authority_counts_only_for_its_tenant(self) -> None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.operator.server.certificate, self.operator.server.key)
        url, pem = f"{self.issuer.listen(context)}/jwks", self.operator.authority.pem()
        self.server.create("trusting", self.oauth(url, ssl_truststore_certificates=pem))
        self.server.create("public", self.oauth(url))
        self.assertEqual([self.error(name, self.old) for name in ("trusting", "public")], [0, NETWORK_EXCEPTION])
        for keys, cause in ((self.oauth(url, ssl_truststore_certificates="ca.pem"), "must be certificates as PEM"),
                            (self.oauth(self.issuer.url, ssl_truststore_certificates=pem), "begins with https://"),
                            (self.oauth(url, audience_claim_name="iss"), "differs between the clients")):
            with self.subTest(cause), self.assertRaisesRegex(ValueError, cause):
                self.server.alter("public", keys)

    def test_another_claim_replaces_the_audience(self) -> None:
        for name, clients in (("one", "app-1,job-1"), ("two", "app-2")):
            self.server.create(name, self.oauth(f"{self.issuer.url}/jwks", audience_claim_name="client_id", expected_audience=clients))
        for claims, accepting in (({"client_id": "app-1"}, ["one"]), ({"client_id": "job-1", "aud": "app-2"}, ["one"]),
                                  ({"client_id": "app-2"}, ["two"]), ({"aud": "app-1"}, []), ({}, [])):
            token = self.issuer.jwt(**{"aud": ABSENT, **claims})
            self.assertEqual([name for name in ("one", "two") if self.error(name, token) == 0], accepting, claims)

    def test_a_connection_too_many_is_retriable(self) -> None:
        self.server.create("small", {"max.connections": "1"})
        errors = [log_in(self.enterContext(peer_of(self.server, "small")), "PLAIN", "alice", password)[0]
                  for password in ("small-secret", "small-secret", "wrong")]
        self.assertEqual(errors, [0, NETWORK_EXCEPTION, SASL_AUTHENTICATION_FAILED])


class InBroker(InProxy):
    SERVER = SecuredBroker

    def test_only_a_fetch_shows_that_a_key_is_wrong(self) -> None:
        self.issuer.routes["/flaky"] = self.issuer.routes["/jwks"]
        for name in ("known", "asked", "cold"):
            self.server.create(name, self.oauth(f"{self.issuer.url}/flaky"))
        self.assertEqual([self.error(name, self.old) for name in ("known", "asked")], [0, 0])
        self.assertEqual(self.error("asked", self.new), SASL_AUTHENTICATION_FAILED)
        self.issuer.routes["/flaky"] = lambda _: (503, {})
        for name, token, error in (("cold", self.old, NETWORK_EXCEPTION), ("known", self.new, NETWORK_EXCEPTION), ("known", self.old, 0),
                                   ("known", self.issuer.jwt(aud="other"), SASL_AUTHENTICATION_FAILED)):
            self.assertEqual(self.error(name, token), error, name)
        self.issuer.routes["/flaky"] = self.issuer.routes["/jwks"]
        self.issuer.published.append("key-2")
        fetches = self.issuer.count("/flaky")
        for name in ("asked", "cold", "known"):  # Each has to wait for its next fetch.
            attempt = functools.partial(self.error, name, self.new)
            self.assertEqual(last_result(attempt, lambda error: error != NETWORK_EXCEPTION, pause=0.5), 0)
        self.assertEqual(self.issuer.count("/flaky"), fetches + 3)


class ThroughAnotherProcess(unittest.TestCase):
    def test_the_console_asks_for_no_other_password_at_a_limit(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        settings = {"muir.tenants.listeners": "USERS", "sasl.enabled.mechanisms": "PLAIN"}
        broker = self.enterContext(Broker(folder / "broker", "muir", settings, listeners={"USERS": "SASL_PLAINTEXT"}))
        try_muir("tenant", "create", "small", "--user", "a:small-secret", "--set=listeners=USERS", "--set=max.connections=1",
             "-b", broker.address).check_returncode()
        self.assertEqual(log_in(self.enterContext(RawConnection(broker.addresses["USERS"], 60)), "PLAIN", "a", "small-secret")[0], 0)
        (folder / "login").write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                                      f"bootstrap.servers={broker.addresses['USERS']}\n")
        with contextlib.closing(ConsoleNode({"muir.admin.console.login.config": str(folder / "login")})) as node:
            node.start()
            statuses = [DescribedClient(node.address, "a", password).status() for password in ("small-secret", "wrong")]
        self.assertEqual(statuses, [503, 401])

    def test_a_proxy_that_passes_credentials_reports_no_wrong_password(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        users = {"sasl.enabled.mechanisms": "PLAIN", "listener.name.users.plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_a="1";'}
        upstream = Broker(folder / "upstream", "muir", users, listeners={"USERS": "SASL_PLAINTEXT"})
        self.addCleanup(upstream.kill)
        upstream.start()
        settings = {"muir.proxy.credentials": "passthrough", "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT",
                    "muir.proxy.node.ids": "1", "muir.tenants.listeners": "PASS", "muir.tenant.small.listeners": "PASS",
                    "muir.tenant.small.secret": "small" * 8, "muir.tenant.small.max.connections": "1"}
        proxy = self.enterContext(Proxy(folder / "proxy", upstream.addresses["USERS"], settings, {"PASS": "SASL_PLAINTEXT"}))
        first, second, third, fourth = (self.enterContext(RawConnection(proxy.address_of("PASS"), 60)) for _ in range(4))
        errors = [log_in(connection, "PLAIN", "a", password)[0] for connection, password in ((first, "1"), (second, "1"), (third, "2"))]
        self.assertEqual(errors, [0, NETWORK_EXCEPTION, SASL_AUTHENTICATION_FAILED])
        upstream.stop()
        self.assertIsNone(handshake(fourth, "PLAIN"))


if __name__ == "__main__":
    unittest.main()

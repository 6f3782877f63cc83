#!/usr/bin/env python3
# test compat/plugins/oauth-client tier=deep seconds=400
"""OAUTHBEARER as a client: in commands, between nodes, and from a proxy.

With --with-kafka, Kafka's own tool gets the same client files, and one node of the cluster is Apache Kafka.
"""

import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest

from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.cluster.kept_records import KeptRecords
from harness.commands import must_muir, try_muir
from harness.java_jars import jars, java
from harness.paths import COMPAT, HARNESS
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.security.authorization_server import AuthorizationServer, Request, Response
from harness.security.certificates import Authority
from harness.security.issuer import Issuer
from plugins.oauth_client.client_files import (PACKAGE, URL, Case, Keys, kafka_cases, kafka_login, module, strimzi_cases, strimzi_login,
                                               with_credentials)

WITH_KAFKA = "--with-kafka" in sys.argv
BY_TOKEN = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER"}
ALLOWED_URLS = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="
QUICK_RETRY = {"sasl.login.retry.backoff.max.ms": "300"}


def prefixed(prefix: str, keys: Keys) -> Keys:
    return {prefix + key: value for key, value in keys.items()}


def list_topics(address: str, *options: str, variables: Keys | None = None) -> subprocess.CompletedProcess[str]:
    return try_muir("topic", "list", "-b", address, *options, env=os.environ | (variables or {}))


def serves(proxy: Proxy) -> bool:
    return list_topics(proxy.address, "--timeout-ms", "1000").returncode == 0


class Tokens(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server = AuthorizationServer(self.folder)
        self.addCleanup(self.server.close)
        self.server.routes["/token"] = self.grant
        self.url = f"{self.server.url}/token"
        self.lifetime, self.audience = 3600, Issuer.AUDIENCE
        (self.folder / "token").write_text(self.server.jwt())
        (self.folder / "foreign").write_text(self.server.jwt(aud="other"))
        (self.folder / "assertion").write_text("a.b.c")

    def grant(self, request: Request) -> Response:
        if request.basic()[1] == "wrong-secret":
            return 401, {"error": "invalid_client", "error_description": "wrong-secret is wrong"}
        return 200, {"access_token": self.server.jwt(exp=int(time.time()) + self.lifetime, aud=self.audience), "expires_in": self.lifetime}

    def hang(self) -> threading.Event:
        """Lets the next requests for tokens hang.  The first one sets the event."""
        began = threading.Event()
        self.server.routes["/token"] = lambda request: began.set() or self.server.routes["/hang"](request)
        return began

    def accepting(self, listener: str, login: Keys) -> Keys:
        validator = {"sasl.server.callback.handler.class": f"{PACKAGE}.OAuthBearerValidatorCallbackHandler"}
        return prefixed(f"listener.name.{listener}.oauthbearer.", login | validator) | {
            "sasl.enabled.mechanisms": "OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url": f"{self.server.url}/jwks",
            "sasl.oauthbearer.expected.issuer": Issuer.URL, "sasl.oauthbearer.expected.audience": Issuer.AUDIENCE, "muir.shards": "3"}

    def broker(self) -> str:
        broker = Broker(self.folder / "broker", "muir", self.accepting("tokens", module({})), listeners={"TOKENS": "SASL_PLAINTEXT"})
        return self.enterContext(broker).addresses["TOKENS"]

    def proxy(self, login: Keys) -> Proxy:
        settings = prefixed("muir.proxy.upstream.", BY_TOKEN | login) | {"muir.shards": "3"}
        return self.enterContext(Proxy(self.folder / "proxy", self.broker(), settings))

    def client_options(self, login: Keys) -> list[str]:
        file = self.folder / "client.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in (BY_TOKEN | login).items()))
        return ["--command-config", str(file)]

    def check_outcome(self, case: Case, done: subprocess.CompletedProcess[str]) -> None:
        requests = [(one.basic(), one.form) for one in self.server.requests if one.path == "/token"]
        self.server.requests.clear()
        self.assertEqual(done.returncode == 0, not case.error, done.stdout + done.stderr)
        if case.request:
            self.assertEqual(requests[-1:], [case.request])

    def test_commands_read_the_files_of_java_clients(self) -> None:
        authority = Authority(self.folder)
        authority.issue("issuer", "/CN=issuer", extensions=["subjectAltName=IP:127.0.0.1"])
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.folder / "issuer.crt", self.folder / "issuer.key")
        given = (self.folder, self.url, f"{self.server.listen(tls)}/token", authority)
        address, cases = self.broker(), kafka_cases(*given) + strimzi_cases(*given)
        for case in cases:
            options = self.client_options(case.keys)
            with self.subTest(case.name):
                done = list_topics(address, *options, variables=case.variables)
                self.check_outcome(case, done)
                self.assertIn(case.error, done.stderr)
                self.assertNotRegex(done.stdout + done.stderr, "-secret|eyJ")
            if WITH_KAFKA and case.is_like_java:
                command = java(COMPAT / "plugins" / "oauth", ALLOWED_URLS + case.keys.get(URL, ""), "org.apache.kafka.tools.TopicCommand",
                               "--list", "--bootstrap-server", address, *options, path=(jars(HARNESS / "java") / "*",))
                with self.subTest(case.name, client="Java"):
                    self.check_outcome(case, subprocess.run(command, capture_output=True, text=True, timeout=120,
                                                            env=os.environ | case.variables, check=False))
        print(f"{len(cases)} client files, {sum(WITH_KAFKA and case.is_like_java for case in cases)} also with Java")

    def test_a_command_names_an_issuer_that_hangs(self) -> None:
        self.hang()
        login = with_credentials(self.url) | {"sasl.login.connect.timeout.ms": "100", "sasl.login.read.timeout.ms": "100"}
        done = list_topics(self.broker(), *self.client_options(login))
        self.assertRegex(done.stderr, "failed to get an OAuth token: .*no response in time")

    def test_nodes_form_a_cluster_when_the_issuer_is_back_and_outlive_their_tokens(self) -> None:
        self.lifetime = 20 if WITH_KAFKA else 5
        login = with_credentials(self.url) | QUICK_RETRY
        settings = self.accepting("plaintext", login) | self.accepting("controller", login) | {
            "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "inter.broker.listener.name": "PLAINTEXT",
            "sasl.mechanism.inter.broker.protocol": "OAUTHBEARER", "sasl.mechanism.controller.protocol": "OAUTHBEARER",
            "sasl.oauthbearer.clock.skew.seconds": "0", "connections.max.reauth.ms": "600000", "min.insync.replicas": "3"}
        cluster = Cluster(self.folder, settings, kinds=["muir", "muir", "kafka" if WITH_KAFKA else "muir"])
        cluster.nodes[2].environment = os.environ | {"JAVA_TOOL_OPTIONS": f"{ALLOWED_URLS}{self.url},{self.server.url}/jwks"}
        self.server.routes["/token"] = lambda request: (503, {}) if self.server.count("/token") <= 6 else self.grant(request)
        with cluster:
            options = self.client_options(kafka_login(f"file:{self.folder}/token"))
            eventually("three brokers", lambda: all(str(node.port) in must_muir("cluster", "describe", "-b", cluster.bootstrap, *options)
                                                    for node in cluster.nodes))
            must_muir("topic", "create", "orders", "--partitions", "6", "-b", cluster.bootstrap, *options)
            records = KeptRecords(cluster, "orders", options)
            records.write()
            expiry = time.time() + self.lifetime + 1
            eventually("the first tokens have expired", lambda: time.time() > expiry)
            records.write()

    def test_all_clients_of_a_proxy_share_one_token_also_after_a_reload(self) -> None:
        proxy = self.proxy(with_credentials(self.url))
        eventually("the proxy serves", lambda: serves(proxy))
        self.hang()
        proxy.reload(proxy.settings | {"muir.proxy.upstream.response.timeout.ms": 60000})
        for _ in range(30):
            must_muir("topic", "list", "-b", proxy.address)
        self.assertEqual(self.server.count("/token"), 1)

    def test_a_proxy_serves_and_stops_while_a_renewal_hangs(self) -> None:
        proxy = self.proxy(strimzi_login({"token.endpoint.uri": self.url, "client.id": "a", "client.secret": "b",
                                          "max.token.expiry.seconds": "1", "read.timeout.seconds": "900"}))
        eventually("the proxy serves", lambda: serves(proxy))
        self.server.routes["/token"] = lambda _: (500, {})
        proxy.wait_for_line(0, "Failed to renew the OAuth token")
        eventually("a renewal hangs", self.hang().is_set)
        must_muir("topic", "list", "-b", proxy.address)

    def test_a_rejected_token_is_replaced(self) -> None:
        self.audience = "other"
        proxy = self.proxy(with_credentials(self.url) | QUICK_RETRY)
        eventually("a token is rejected", lambda: not serves(proxy) and "invalid_token" in proxy.log_tail())
        self.audience = Issuer.AUDIENCE
        eventually("the proxy serves", lambda: serves(proxy))

    def test_clients_in_a_loop_cause_no_requests_to_the_issuer(self) -> None:
        self.audience = "other"
        proxy = self.proxy(with_credentials(self.url) | {"sasl.login.retry.backoff.max.ms": "900000"})
        eventually("a token is rejected", lambda: not serves(proxy) and "invalid_token" in proxy.log_tail())
        self.assertFalse(any(serves(proxy) for _ in range(3)))
        self.assertEqual(self.server.count("/token"), 1)

    def test_a_file_is_read_again(self) -> None:
        proxy = self.proxy(kafka_login(f"file:{self.folder}/foreign"))
        eventually("a token is rejected", lambda: not serves(proxy) and "invalid_token" in proxy.log_tail())
        (self.folder / "token").replace(self.folder / "foreign")
        eventually("the proxy serves", lambda: serves(proxy))


if __name__ == "__main__":
    unittest.main(argv=[word for word in sys.argv if word != "--with-kafka"])

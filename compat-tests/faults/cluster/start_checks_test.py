#!/usr/bin/env python3
# test compat/cluster/start_checks tier=deep seconds=600
"""What a node needs for logins depends on its cluster: plug-ins of Cyrus SASL, and rules for OAuth tokens.

Also the responses of a controller's listener that depend on the level of the cluster.
"""

import pathlib
import tempfile
import unittest
from collections.abc import Sequence

from faults.cluster.node_logins import PLAIN, sasl_settings
from harness.cluster.cluster import Cluster, Node
from harness.commands import must_muir, try_muir
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.proxy_process import Proxy, ProxyRefusal
from harness.raw_connection import RawConnection
from harness.schema_client import Client
from harness.security.issuer import Issuer
from harness.security.logins import OAUTH_MODULE, OAUTH_VALIDATOR, keytab_login
from harness.security.raw_login import authenticate, handshake

BOTH = "broker,controller"
PLAIN_LOGIN = f'{PLAIN} username="node" password="secret" user_node="secret";'
NEEDS_RULE = "needs a rule that says which tokens are for this cluster"


class StartCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="start-checks-")))

    def formatted(self, roles: Sequence[str], settings: dict[str, str] | None = None, options: Sequence[str] = ()) -> Cluster:
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        cluster = Cluster(folder, settings, ["muir"] * len(roles), roles=roles, format_options=options)
        for node in cluster.all_nodes:
            self.addCleanup(node.kill)
        return cluster

    def refusal(self, node: Node) -> str:
        """Returns the last line of a start that has to fail."""
        node.launch()
        self.assertEqual(node.process.wait(90), 1, node.log_tail())
        node.kill()
        return str(node.log_tail(1))

    def start(self, node: Node) -> None:
        before = node.log.read_text().count("Kafka Server started") if node.log.exists() else 0
        node.start()
        eventually("the node has started", lambda: node.log.read_text().count("Kafka Server started") > before)

    def upgrade_refusal(self, node: Node) -> str:
        done = try_muir("upgrade", "--pid", node.process.pid)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertTrue(node.answers())
        return done.stderr


class MissingPlugIn(StartCase):
    def hide_plug_ins(self, process: Node | Proxy) -> None:
        (self.folder / "no-plug-ins").mkdir(exist_ok=True)
        process.runner = ["env", f"SASL_PATH={self.folder / 'no-plug-ins'}"]

    def with_logins(self, roles: Sequence[str], listener: str, mechanism: str = "PLAIN", login: str = PLAIN_LOGIN) -> Cluster:
        protocols = {"PLAINTEXT": "PLAINTEXT", "CONTROLLER": "PLAINTEXT", listener: "SASL_PLAINTEXT"}
        return self.formatted(roles, {**sasl_settings(mechanism, login),
                                      "listener.security.protocol.map": ",".join(map(":".join, protocols.items()))})

    def test_a_member_of_a_cluster_stops_and_names_the_package(self) -> None:
        kerberos = keytab_login(self.folder / "node.keytab", "node/127.0.0.1@MUIR.TEST")
        for roles, listener, mechanism, login, package in (
                ([BOTH] * 2, "PLAINTEXT", "PLAIN", PLAIN_LOGIN, "libsasl2-modules"),
                (["broker", "controller"], "PLAINTEXT", "PLAIN", PLAIN_LOGIN, "libsasl2-modules"),
                (["broker", "controller"], "CONTROLLER", "PLAIN", PLAIN_LOGIN, "libsasl2-modules"),
                (["controller"] * 2, "CONTROLLER", "GSSAPI", kerberos, "libsasl2-modules-gssapi-mit")):
            with self.subTest(roles=roles, listener=listener, mechanism=mechanism):
                node = self.with_logins(roles, listener, mechanism, login).node(1)
                self.hide_plug_ins(node)
                self.assertRegex(self.refusal(node), f"listener {listener}: {mechanism}: .* package {package}$")

    def test_the_only_controller_warns_while_it_is_alone_and_stops_afterwards(self) -> None:
        first, second = self.with_logins([BOTH, "broker"], "PLAINTEXT").nodes
        self.hide_plug_ins(first)
        self.start(first)
        self.assertRegex(first.log.read_text(), "WARN .*only as long as it is alone.*libsasl2-modules")
        self.start(second)
        self.assertIn("libsasl2-modules", self.upgrade_refusal(first))
        second.kill()
        first.kill()
        self.assertIn("libsasl2-modules", self.refusal(first))

    def test_a_proxy_stops(self) -> None:
        proxy = Proxy(self.folder, f"127.0.0.1:{free_ports(1)[0]}", {
            "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT", "muir.proxy.upstream.sasl.mechanism": "PLAIN",
            "muir.proxy.upstream.sasl.jaas.config": PLAIN_LOGIN})
        self.addCleanup(proxy.kill)
        self.hide_plug_ins(proxy)
        self.assertRaisesRegex(ProxyRefusal, "package libsasl2-modules", proxy.start)


class TokensWithoutRules(StartCase):
    """The first release started such a listener.  Its clusters have at most the metadata level of 4.3."""

    def setUp(self) -> None:
        super().setUp()
        self.issuer = Issuer(self.folder)
        self.issuer.publish("key-1")
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        prefix = "listener.name.tokens.oauthbearer.sasl"
        self.settings = {"sasl.enabled.mechanisms": "OAUTHBEARER", f"{prefix}.jaas.config": f"{OAUTH_MODULE} required;",
                         f"{prefix}.server.callback.handler.class": OAUTH_VALIDATOR,
                         f"{prefix}.oauthbearer.jwks.endpoint.url": self.issuer.file.as_uri()}

    def add_listener(self, node: Node, more: dict[str, str] | None = None) -> Node:
        node.settings = {**self.settings, **(more or {}), "listeners": f"{node.listeners},TOKENS://{self.address}",
                         "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TOKENS:SASL_PLAINTEXT"}
        return node

    def accepts(self, **changed: str | None) -> bool:
        claims = {name: value for name, value in self.issuer.claims(**changed).items() if value is not None}
        with RawConnection(self.address, 60) as connection:
            self.assertEqual(handshake(connection, "OAUTHBEARER")[0], 0)
            error, _, challenge, _ = authenticate(connection, f"n,,\x01auth=Bearer {self.issuer.token(claims=claims)}\x01\x01".encode())
        return not error and not challenge

    def test_an_older_cluster_starts_verifies_as_then_and_warns_until_its_level_is_raised(self) -> None:
        node = self.add_listener(self.formatted([BOTH], options=["--release-version", "4.3"]).node(1))
        self.start(node)
        self.assertRegex(node.log.read_text(), "WARN .*does not start with metadata.version 4.4-IV0.*expected.audience.*expected.issuer")
        self.assertTrue(self.accepts(aud=None, iss="https://other.example"))
        self.assertFalse(self.accepts(aud="kafka"))
        node.stop()
        self.start(self.add_listener(node, {"sasl.oauthbearer.expected.audience": "kafka"}))
        self.assertTrue(self.accepts(iss="https://other.example"))
        self.assertFalse(self.accepts(aud="other") or self.accepts(aud=None))

        client = Client(node.address)
        self.addCleanup(client.close)
        client.must("UpdateFeatures", timeout_ms=60_000,
                    feature_updates=[{"feature": "metadata.version", "max_version_level": 31, "upgrade_type": 1}])
        self.assertTrue(self.accepts())
        self.assertIn(NEEDS_RULE, self.upgrade_refusal(node))
        node.stop()
        self.assertRegex(self.refusal(node), f"{NEEDS_RULE}.*expected.issuer")

    def test_a_new_broker_goes_by_the_level_of_the_cluster_and_not_by_that_of_its_format(self) -> None:
        for level, starts in (("4.3", True), ("4.4", False)):
            with self.subTest(level):
                cluster = self.formatted(["controller"], options=["--release-version", level])
                broker = Node(cluster.folder, cluster.node(1).machine, 2, "muir", None, free_ports(2), "broker")
                self.addCleanup(broker.kill)
                cluster.prepare(broker, ["--release-version", "4.4" if starts else "4.3"])
                cluster.start()
                if starts:
                    self.start(self.add_listener(broker))
                    self.assertTrue(self.accepts(aud=None))
                    broker.kill()
                else:
                    self.assertIn(NEEDS_RULE, self.refusal(self.add_listener(broker)))

    def test_a_proxy_always_needs_the_rules(self) -> None:
        proxy = Proxy(self.folder, self.address, dict(self.settings), {"TOKENS": "SASL_PLAINTEXT"})
        self.addCleanup(proxy.kill)
        self.assertRaisesRegex(ProxyRefusal, NEEDS_RULE, proxy.start)


class DescribeClusterOnAController(StartCase):
    def errors(self, node: Node) -> list[str]:
        client = Client(node.controller)
        self.addCleanup(client.close)
        return [client.call("DescribeCluster", version, endpoint_type=kind).error_code for version, kind in ((0, 1), (1, 1), (2, 2))]

    def test_it_needs_the_level_at_which_controllers_register(self) -> None:
        node = self.formatted([BOTH]).node(1)
        self.start(node)
        self.assertEqual(self.errors(node), ["INVALID_REQUEST", "MISMATCHED_ENDPOINT_TYPE", "NONE"])
        node.kill()
        static_quorum = node.file.read_text().replace("bootstrap.servers=", "voters=1@")  # Older levels have no other.
        node.file.write_text(static_quorum.replace(str(node.directory), f"{node.directory}/old"))
        must_muir("format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", str(node.file), "--release-version", "3.6")
        self.start(node)
        self.assertEqual(self.errors(node), ["UNSUPPORTED_VERSION"] * 3)

    def test_every_version_says_that_the_permission_is_missing(self) -> None:
        node = self.formatted(["controller"], {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}).node(1)
        self.start(node)
        self.assertEqual(self.errors(node), ["CLUSTER_AUTHORIZATION_FAILED"] * 3)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/console-roles tier=deep seconds=600
"""The roles of the admin listener, its file of users, and logins of Kafka users."""

import pathlib
import unittest

from harness.console_node import AUTHORIZER, WRITABLE, Console, ConsoleNode
from harness.muir_version import muir_version
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.registry import ENABLED
from harness.security.certificates import Authority
from harness.tenants.described_client import OPERATIONS, DescribedClient, rule
from operations.console.routes import CHANGES, ROUTES

USERS = "old=secret\rroot:admin=secret\r\n# Support\rvera : Viewer = secret\nprometheus:metrics=secret\rquoted=\"hunter2\""
USERS += "\nbill:billing=secret"
SCRAM = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
USERS_KEY, LOGIN_KEY = "muir.admin.users.file", "muir.admin.console.login.config"


def file_with(path: pathlib.Path, text: str) -> str:
    path.write_bytes(text.encode())
    return str(path)


class Roles(unittest.TestCase):
    node: ConsoleNode
    admin: DescribedClient

    @classmethod
    def setUpClass(cls) -> None:
        settings = {**WRITABLE, **AUTHORIZER, **ENABLED, "muir.tenants.listeners": "ONE,TWO", "muir.admin.tenants.enable": "true"}
        node = cls.node = ConsoleNode(settings, has_tenants=True)
        cls.addClassCleanup(node.close)
        assert node.host
        node.broker.settings[USERS_KEY] = file_with(node.directory / "users", USERS)
        node.broker.settings[LOGIN_KEY] = file_with(node.directory / "login", f"{SCRAM}bootstrap.servers={node.host.addresses['LOGIN']}\n")
        node.start()
        cls.admin = DescribedClient(node.address, "root", "secret")
        for name in ("open", "closed"):
            node.create_topic(name)
            node.produce(name, 0, [name.encode()])
        node.commit("closed", "closed", [0])

    def login(self, user: str, password: str = "secret") -> DescribedClient:
        return DescribedClient(self.node.address, user, password)

    def add_kafka_user(self, name: str) -> DescribedClient:
        self.admin.must("PUT", f"users/{name}", {"password": "kafka-password"})
        user = self.login(name, "kafka-password")
        eventually("the user can log in", lambda: user.status() == 200, pause=0.2)
        return user

    def test_each_role_against_each_route(self) -> None:
        self.assertEqual(OPERATIONS.keys() - ROUTES, {("GET", "console"), ("GET", "openapi.json")})
        everything = {*ROUTES, *OPERATIONS}
        for user, forbidden in (("old", set()), ("root", set()), ("vera", set(CHANGES)), ("prometheus", everything)):
            client = self.login(user)
            self.assertEqual((client.status("/metrics"), client.status("/")), (200, 403 if user == "prometheus" else 200))
            for method, path in sorted(everything):
                target = "/api/v1/" + path.replace("brokers/*", "brokers/1").replace("*", "absent")
                response, body = client.exchange(method, target, None if method == "GET" else b"{}")
                if (method, path) in forbidden:
                    self.assertEqual((response.status, b"The role" in body), (403, True), (user, method, path, body))
                else:
                    self.assertIn(response.status, (200, 400, 404, 409), (user, method, path, body))

    def test_the_role_billing_reads_only_usage(self) -> None:
        self.admin.must("PUT", "tenants/billed", {"settings": {"max.topics": 3}})
        client, allowed = self.login("bill"), {("GET", "usage"), ("GET", "tenants/*/usage")}
        for method, path in sorted({*ROUTES, *OPERATIONS, ("POST", "usage"), ("GET", "topics/usage"), ("GET", "tenants/usage")}):
            response, body = client.exchange(method, "/api/v1/" + path.replace("*", "billed"), None if method == "GET" else b"{}")
            self.assertEqual(response.status, 200 if (method, path) in allowed else 403, (method, path, body))
            self.assertNotIn(b"max.topics", body)
        self.assertEqual((client.status("/metrics"), client.status("/"), client.status("/metrics/v1/usage")), (403, 403, 403))
        self.assertIn("billed", [one["name"] for one in client.get("usage")["tenants"]])
        self.assertEqual(client.call("GET", "tenants/-/usage", name="@problems")[0], 404)

    def test_a_viewer_reads_records_but_not_the_credentials_of_tenants(self) -> None:
        viewer = self.login("vera")
        self.assertEqual(viewer.get("console"), {"node_id": 1, "writable": False, "role": "viewer", "user": "vera", **muir_version()})
        self.assertEqual(len(viewer.get("topics/closed/messages")["messages"]), 1)
        for method, path in ROUTES:
            if path.startswith("topics/*/") and path != "topics/*/configs":
                self.assertEqual(viewer.call(method, path.replace("*", "__muir_tenants"))[0], 403, path)
                self.assertEqual(viewer.call(method, path.replace("*", "-"), name="__muir_tenants")[0], 403, path)

    def test_a_kafka_user_without_acls_learns_nothing_from_any_route(self) -> None:
        user = self.add_kafka_user("nobody")
        self.assertEqual((user.status("/"), user.status("/metrics")), (200, 403))
        for method, path in ROUTES:
            status, result = user.call(method, path.replace("brokers/*", "brokers/1").replace("*", "closed"))
            if "*" in path or (method, path) in CHANGES:
                self.assertIn(status, (400, 403), (method, path, result))
            else:
                self.assertNotIn("closed", str(result), path)
        self.assertEqual(user.get("cluster/traffic")["broker_count"], 0)

    def test_a_kafka_user_acts_under_its_own_acls(self) -> None:
        self.admin.must("POST", "acls", rule("open", "al@example.com", "ALL"))
        self.admin.must("POST", "acls", rule("closed", "al@example.com", "DESCRIBE"))
        user = self.add_kafka_user("al@example.com")
        self.assertEqual(user.get("console")["role"], "kafka")
        self.assertEqual([topic["name"] for topic in user.get("topic-rates")["topics"]], ["open"])
        user.must("DELETE", "topics/open/records", {"before": "end"})
        self.assertEqual(user.call("DELETE", "topics/closed/records", {"before": "end"})[1]["code"], "TOPIC_AUTHORIZATION_FAILED")
        lines = ("User:al@example.com is Denied operation = DELETE", "user=al@example.com method=DELETE route=topics/*/records name=open")
        eventually("both are logged", lambda: all(line in self.node.broker.log.read_text() for line in lines))
        self.assertEqual([self.login("al@example.com", wrong).status("/") for wrong in ("secret", "", "a\0b")], [401] * 3)
        self.admin.must("DELETE", "users/al@example.com")
        eventually("the user is rejected", lambda: user.status() == 401)
        self.assertNotIn("kafka-password", self.node.broker.log.read_text())

    def test_a_proxy_admits_its_users_by_plain_over_tls(self) -> None:
        folder, console = self.node.directory, Console()
        proxy = Proxy(folder / "proxy", self.node.broker.address, listeners={"SASL_SSL": "SASL_SSL"})
        authority = Authority(folder / "certificates")
        client = {"bootstrap.servers": proxy.address, "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
                  **authority.trust_settings("PEM")}
        jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_pia="secret";'
        settings = {"muir.admin.listener": console.address, **authority.server("proxy").key_settings("PEM"),
                    LOGIN_KEY: file_with(folder / "plain", "".join(f"{key}={value}\n" for key, value in client.items())),
                    "sasl.enabled.mechanisms": "PLAIN", "listener.name.sasl_ssl.plain.sasl.jaas.config": jaas}
        proxy.settings.update(settings)
        with proxy:
            eventually("the proxy is ready", console.is_ready)
            self.assertEqual(DescribedClient(console.address, "pia", "secret").get("cluster/traffic")["broker_count"], 1)
            self.assertEqual(DescribedClient(console.address, "pia", "wrong").status(), 401)
            self.assertEqual(console.exchange("GET", "/metrics")[0].status, 401)

    def test_quotes_stay_in_a_password_with_a_warning(self) -> None:
        self.assertEqual(self.login("quoted", '"hunter2"').status(), 200)
        eventually("the line is named", lambda: "line 6 has quotes" in self.node.broker.log.read_text())
        self.assertNotIn("hunter2", self.node.broker.log.read_text())

    def test_an_invalid_line_does_not_keep_a_removed_user(self) -> None:
        file = self.node.directory / "changing"
        node = ConsoleNode({USERS_KEY: file_with(file, "root=secret\nada=secret\nbob=secret\ncat=secret\n")})
        self.addCleanup(node.close)
        node.start()

        def status(user: str, password: str = "secret") -> int:
            return int(DescribedClient(node.address, user, password).status("/metrics"))

        file_with(file.with_suffix(".new"), "root=secret\nbob:wrong=secret\ncat=changed\nnew=secret\n")
        file.with_suffix(".new").replace(file)
        eventually("the new password applies", lambda: status("cat", "changed") == 200, pause=1)
        self.assertEqual([status(user) for user in ("root", "bob", "ada", "new")], [200, 200, 401, 401])

    def test_a_wrong_file_stops_the_start(self) -> None:
        servers = f"bootstrap.servers={self.node.broker.address}\n"
        for key, text, cause in (
                (USERS_KEY, "", "has no users"), (USERS_KEY, "\ufeff# ada=hunter2\r\n", "has no users"),
                (USERS_KEY, "a=b\r\nada:hunter2=\r\n", "line 2 is not"), (USERS_KEY, "a=b\rada:hunter2=x", "line 2 must have the role"),
                (USERS_KEY, "a=b\na:viewer=c", "line 2 repeats"), (LOGIN_KEY, SCRAM, "does not set bootstrap.servers"),
                (LOGIN_KEY, servers, "must be SASL_SSL"), (LOGIN_KEY, servers + SCRAM + "sasl.mechanism=GSSAPI", "must be PLAIN"),
                (LOGIN_KEY, servers + SCRAM + "sasl.jaas.config=hunter2", "remove sasl.jaas.config")):
            node = ConsoleNode({key: file_with(self.node.directory / "wrong", text)})
            self.addCleanup(node.close)
            with self.assertRaisesRegex(RuntimeError, cause) as refusal:
                node.start()
            self.assertNotIn("hunter2", str(refusal.exception))


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/tenants/api-self_service tier=deep seconds=400
"""The users of a tenant log in to the admin listener, and get their virtual cluster only."""

import concurrent.futures
import json
import pathlib
import re
import socket
import tempfile
import unittest
from typing import Any

from harness.cluster.cluster import Cluster
from harness.commands import must_muir
from harness.console_node import AUTHORIZER, SECONDS_MAX, WRITABLE, Console, ConsoleNode
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.schema_client import errors_in
from harness.security.certificate_maker import CertificateMaker
from harness.tenants.described_client import OPERATIONS, OPERATOR, DescribedClient, rule
from harness.tenants.hosting import Host

SELF_SERVICE = {**WRITABLE, "muir.schema.registry.enable": "true", "muir.admin.tenants.enable": "true"}
OTHER_ADDRESS = "127.0.0.2"


def add_tenant(operator: DescribedClient, name: str, settings: dict[str, Any] | None = None) -> DescribedClient:
    operator.must("PUT", f"tenants/{name}", {"settings": {"super.users": "User:admin", "server.names": f"{name}.test", **(settings or {})}})
    operator.must("PUT", f"tenants/{name}/users/admin", {"password": name})
    return DescribedClient(operator.address, f"admin@{name}", name)


def changes(name: str) -> dict[tuple[str, str], Any]:
    """Returns a valid body for each change of the objects with this name, in an order in which they succeed."""
    return {("POST", "topics"): {"name": name}, ("POST", "topics/*/messages"): {"value": name},
            ("POST", "topics/*/partitions"): {"partition_count": 2}, ("PATCH", "topics/*/configs"): {"configs": {"retention.ms": "-1"}},
            ("POST", "groups/*/offsets"): {"to": "earliest", "topic": name}, ("PUT", "users/*"): {"password": "p"},
            ("POST", "schemas/*"): {"schema": json.dumps({"type": "int", "about": name})},
            ("POST", "acls"): rule(name, name), ("PATCH", "quotas"): {"entity": {"user": name}, "values": {"producer_byte_rate": 1e6}}}


def call_every_route(client: DescribedClient, name: str) -> dict[tuple[str, str], tuple[int, Any]]:
    bodies = {**changes(name), ("DELETE", "acls"): {"resource_name": name}, ("PATCH", "tenants/*"): {"state": "suspended"},
              ("PATCH", "brokers/*/configs"): {"configs": {"log.retention.ms": "777777777"}},
              ("DELETE", "connections"): {"user": name}, ("DELETE", "topics/*/records"): {"before": "end"}}
    results = {}
    for method, path in sorted({**bodies, **OPERATIONS}, key=lambda route: (route[0] == "DELETE", route[1] != "protections/*")):
        query = {"principal": "User:a", "operation": "Read", "resource": f"topic:{name}"} if path == "acls/explain" else {}
        target = path.replace("brokers/*", "brokers/1").replace("tenants/*", "tenants/zenith").replace("*", name)
        results[method, path] = client.call(method, target, bodies.get((method, path)), **query)
    return results


def belongings(client: DescribedClient, name: str) -> list[Any]:
    return [client.get(path) for path in (f"topics/{name}", f"topics/{name}/messages", f"groups/{name}", "users", "acls", "quotas",
                                          "brokers/1/configs", f"schemas/{name}")]


class OneBroker(unittest.TestCase):
    node: ConsoleNode
    operator: DescribedClient
    acme: DescribedClient
    zenith: DescribedClient

    @classmethod
    def setUpClass(cls) -> None:
        # A delegated connection that was not released would soon reach the limit for its address.
        cls.node = ConsoleNode({**SELF_SERVICE, **AUTHORIZER, "max.connections.per.ip": "50", "broker.rack": "private"}, has_tenants=True)
        cls.addClassCleanup(cls.node.close)
        cls.node.broker.settings["muir.tenants.audit.dir"] = str(cls.node.directory / "audit")
        assert cls.node.host
        cls.node.host.add_listener_for_names()
        cls.node.require_login()
        cls.node.start()
        cls.operator = DescribedClient(cls.node.address, *OPERATOR)
        cls.acme = add_tenant(cls.operator, "acme", {"advertised.host": "acme-{node}.test"})
        cls.zenith = add_tenant(cls.operator, "zenith", {"listeners": "ONE"})

    def login(self, user: str, password: str, source: str = "127.0.0.1") -> DescribedClient:
        return DescribedClient(self.node.address, user, password, source)

    def test_no_route_shows_or_changes_anything_foreign(self) -> None:
        assert self.node.host
        for other in (self.operator, self.zenith):
            for (method, path), body in changes("private").items():
                other.must(method, path.replace("*", "private"), body)
        before = [belongings(other, "private") for other in (self.operator, self.zenith)]
        secrets = ["private", "zenith", "acme__", "__muir_tenants", "__consumer_offsets", "ANONYMOUS", str(self.node.directory),
                   self.node.broker.address, *(other.get("cluster")["cluster_id"] for other in (self.operator, self.zenith))]
        results = call_every_route(self.acme, "own")
        self.assertEqual({route for route, (status, _) in results.items() if status != 200},
                         {route for route in OPERATIONS if route[1].startswith(("tenants", "links", "usage"))}
                         | {("PATCH", "brokers/*/configs"), ("GET", "cluster/traffic")}
                         | {("POST", "undelete"), ("DELETE", "deletions/*")})  # Nothing is kept.
        self.acme.must("POST", "topics", {"name": "measured"})
        self.acme.must("POST", "topics/measured/messages", {"value": "v"})
        shown = json.dumps(list(results.values())) + self.acme.exchange("GET", "/metrics")[1].decode()
        self.assertIn('topic="measured"', shown)
        self.assertEqual([secret for secret in secrets if secret in shown], [])
        broker, = self.acme.get("cluster")["brokers"]
        self.assertEqual(broker["host"], "acme-1.test")
        self.assertEqual(f"127.0.0.1:{broker['port']}", self.node.host.addresses["NAMED"])
        for name in ("private", "zenith__private", "__muir_tenants"):
            for path in ("topics/*", "topics/*/messages", "topics/*/configs", "groups/*"):
                self.assertEqual(self.acme.call("GET", path.replace("*", name))[0], 404, (name, path))
            shown = json.dumps(list(call_every_route(self.acme, name).values())).replace(name, "")
            self.assertEqual([secret for secret in secrets if secret in shown], [], name)
            self.acme.must("PATCH", "quotas", {"entity": {"user": name}, "values": {"producer_byte_rate": None}})
        self.assertEqual([belongings(other, "private") for other in (self.operator, self.zenith)], before)

    def test_a_tenant_gets_its_own_usage_and_not_that_of_an_earlier_one_of_its_name(self) -> None:
        for count in 5, 1:
            tenant = add_tenant(self.operator, "reused", {"max.topics": 7})
            tenant.must("POST", "topics", {"name": "orders"})
            for _ in range(count):
                tenant.must("POST", "topics/orders/messages", {"value": "v" * 1000})
            eventually("it is counted", lambda own=tenant, count=count: own.get("account")["usage"]["written.bytes"] > 1000 * count)
            if count == 5:
                self.operator.call("DELETE", "tenants/reused")
                eventually("it is deleted", lambda: self.operator.call("GET", "tenants/reused")[0] == 404)
        self.assertEqual(len(self.operator.get("usage", tenant="reused")["tenants"]), 2)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            periods = list(pool.map(lambda _: tenant.call("GET", "account/usage"), range(4)))
        self.assertLessEqual({status for status, _ in periods}, {200, 429})
        self.assertEqual({tuple(one["usage"]["written.bytes"] // 1000 for one in period["tenants"])
                          for status, period in periods if status == 200}, {(1,)})
        account = tenant.get("account")
        self.assertEqual(account["settings"], {"max.topics": "7"})
        self.assertIn(("max.topics", 1, 7), [(one["key"], one["used"], one["limit"]) for one in account["limits"]])
        self.operator.must("PUT", "tenants/reused/users/clerk", {"password": "p"})
        self.assertEqual([self.login("clerk@reused", "p").call("GET", path)[0] for path in ("account", "account/usage")], [403, 403])

    def test_a_tenant_gets_the_traffic_of_its_topics_and_not_of_brokers(self) -> None:
        assert self.node.host
        self.zenith.must("POST", "topics", {"name": "rated"})
        self.assertEqual([one["name"] for one in self.zenith.get("topic-rates", topic="rated")["topics"]], ["rated"])
        self.zenith.must("POST", "acls", {**rule("kafka-cluster", "ANONYMOUS", "DESCRIBE_CONFIGS"), "resource_type": "CLUSTER"})
        client = self.node.host.client("ONE")
        self.addCleanup(client.close)
        response = client.until(lambda one: one.results[0].error_code == "NONE", "DescribeConfigs",
                                resources=[{"resource_type": 4, "resource_name": "1", "configuration_keys": ["@traffic"]}])
        self.assertEqual(response.results[0].configs, [])

    def test_a_change_of_one_mechanism_ends_the_old_password(self) -> None:
        assert self.node.host
        self.zenith.must("POST", "acls", {**rule("kafka-cluster", "ANONYMOUS", "ALTER"), "resource_type": "CLUSTER"})
        client = self.node.host.client("ONE")
        self.addCleanup(client.close)
        for number, mechanism in enumerate(("SCRAM-SHA-256", "SCRAM-SHA-512"), 1):
            self.zenith.must("PUT", "users/changed", {"password": "old"})
            self.assertEqual(self.login("changed@zenith", "old").status(), 200)
            must_muir("user", "set", "changed", "--mechanism", mechanism, "--keep-other", "-b", self.node.host.addresses["ONE"],
                      given="new\n")
            self.assertEqual([self.login("changed@zenith", password).status() for password in ("old", "new")], [401, 200])
            client.must("AlterUserScramCredentials", deletions=[{"name": "changed", "mechanism": number}])
            self.assertEqual([self.login("changed@zenith", password).status() for password in ("old", "new")], [401, 401])

    def test_only_a_current_password_of_the_tenant_logs_in(self) -> None:
        admin = add_tenant(self.operator, "brief")
        self.assertEqual(admin.get("console"), {"node_id": 1, "writable": True, "role": "kafka", "user": "admin@brief", "tenant": "brief"})
        self.assertEqual((admin.status("/"), admin.status("/console/main.js")), (200, 200))
        refusals = [self.login(user, password).exchange("GET", "/metrics") for user, password in (
            ("admin@brief", "acme"), ("admin@acme", "brief"), ("admin", "brief"), ("admin@absent", "brief"), ("absent@brief", "brief"),
            ("admin@brief", ""), ("@", "x"), ("ada@brief", OPERATOR[1]), ("ada", "brief"))]
        self.assertEqual({(response.status, body) for response, body in refusals}, {(401, refusals[0][1])})
        eventually("the logins are audited", lambda: {"Allowed", "Denied"} <= {
            word for file in self.node.directory.glob("audit/brief.*") for word in re.findall(r"(\w+) login.*HTTP", file.read_text())})
        admin.must("PUT", "users/a@b.test", {"password": "p:q", "mechanism": "SCRAM-SHA-512"})
        user = self.login("a@b.test@brief", "p:q")
        self.assertEqual(user.status(), 200)
        admin.must("PUT", "users/a@b.test", {"password": "new"})
        self.assertEqual(user.status(), 401)
        admin.headers["Origin"] = "https://other.test"
        self.assertEqual(admin.exchange("POST", "/api/v1/topics", b'{"name": "forged"}')[0].status, 403)
        self.operator.must("PATCH", "tenants/brief", {"state": "suspended"})
        self.assertEqual((admin.status(), admin.status("/metrics")), (403, 403))
        self.operator.call("DELETE", "tenants/brief")
        self.assertEqual(admin.status(), 401)
        del admin.headers["Authorization"]
        self.assertEqual(admin.status(), 401)

    def test_acls_limits_and_networks_apply_to_the_http_client(self) -> None:
        admin = add_tenant(self.operator, "strict", {"max.topics": 2})
        for name in ("open", "withheld"):
            admin.must("POST", "topics", {"name": name})
        self.assertEqual(admin.call("POST", "topics", {"name": "third"})[1]["code"], "POLICY_VIOLATION")
        admin.must("POST", "topics/open/messages", {"value": "x" * 900_000})
        eventually("it is billed", lambda: self.operator.get("tenants/strict/usage")["usage"]["produced.bytes"] > 900_000)
        admin.must("PUT", "users/guest", {"password": "p"})
        admin.must("POST", "acls", rule("open", "guest", host=OTHER_ADDRESS))
        self.assertEqual(self.login("guest@strict", "p").get("topics")["topics"], [])
        self.operator.must("PATCH", "tenants/strict", {"settings": {"networks": f"{OTHER_ADDRESS}/32"}})
        self.assertEqual((admin.status(), admin.status("/metrics")), (401, 401))
        guest = self.login("guest@strict", "p", OTHER_ADDRESS)
        results = call_every_route(guest, "open")
        self.assertEqual([route for route, (status, _) in results.items() if status == 200 and route[0] != "GET"],
                         [("POST", "topics/*/search")])
        self.assertEqual(len(results["GET", "topics/*/messages"][1]["messages"]), 1)
        self.assertNotIn("withheld", json.dumps(list(results.values())))
        self.operator.must("PATCH", "tenants/strict", {"settings": {"max.connections": 0}})
        self.assertIn("limit of connections", guest.call("GET", "topics")[1]["error"])

    def test_a_password_does_not_replace_a_required_certificate(self) -> None:
        maker = CertificateMaker(self.node.directory)
        maker.make("authority", "/CN=authority")
        admin = add_tenant(self.operator, "bank", {"ssl.truststore.certificates": maker.path("authority").read_text()})
        self.assertEqual(admin.status(), 200)
        self.operator.must("PATCH", "tenants/bank", {"settings": {"ssl.client.auth": "required"}})
        self.assertEqual(admin.status(), 401)

    def test_a_tenant_that_hangs_or_loops_blocks_only_itself(self) -> None:
        slow = add_tenant(self.operator, "slow", {"max.produce.bytes.per.second": 1000})
        slow.must("POST", "topics", {"name": "t"})
        body = json.dumps({"value": "x" * 20_000}).encode()
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            calls = [pool.submit(slow.exchange, "POST", "/api/v1/topics/t/messages", body) for _ in range(40)]
            eventually("most are rejected", lambda: sum(one.done() and one.result()[0].status == 429 for one in calls) >= 25)
            host, port = self.node.address.split(":")
            for _ in range(200):
                self.enterContext(socket.create_connection((host, int(port)), SECONDS_MAX, (OTHER_ADDRESS, 0)))
            for name in ("ada", "admin@zenith"):
                self.assertEqual(self.zenith.status(), 200)
                guesses = [self.login(name, "wrong", "127.0.0.3")] * 40
                eventually("guesses are limited", lambda guesses=guesses: 429 in set(pool.map(DescribedClient.status, guesses)))
            self.assertEqual({self.operator.status(), self.zenith.status(), self.zenith.status("/metrics"), slow.status("/readyz")}, {200})
            self.operator.must("PATCH", "tenants/slow", {"settings": {"max.produce.bytes.per.second": None}})
        self.assertEqual(slow.status(), 200)

    def test_a_proxy_serves_only_the_metrics(self) -> None:
        user = DescribedClient(Console().address, "admin@far", "p")
        settings = {**SELF_SERVICE, "muir.admin.listener": user.address, "muir.tenants.listeners": "PLAINTEXT",
                    "muir.admin.users.file": self.node.broker.settings["muir.admin.users.file"], "muir.tenant.far.secret": "s" * 16,
                    "muir.tenant.far.listeners": "PLAINTEXT", "muir.tenant.far.scram.admin": "SCRAM-SHA-512=[name=admin,password=p]"}
        with Proxy(self.node.directory / "proxy", self.node.broker.address, settings):
            self.assertEqual((user.status("/metrics"), user.status()), (200, 503))


class ThreeBrokers(unittest.TestCase):
    def test_brokers_delegate_to_each_other(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="self-service-")))
        (folder / "users").write_text("=".join(OPERATOR))
        cluster, operator = Cluster(folder, kinds=("muir",) * 3), DescribedClient(Console().address, *OPERATOR)
        hosts = [Host(node, **AUTHORIZER | {
            "muir.tenants.listeners": "ONE,TWO", "inter.broker.listener.name": "LOGIN", "sasl.enabled.mechanisms": "PLAIN",
            "super.users": "User:ANONYMOUS;User:broker", "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.login.plain.sasl.jaas.config": "org.apache.kafka.common.security.plain.PlainLoginModule required "
                                                          'username="broker" password="p" user_broker="p" user_app="p";',
        }) for node in cluster.nodes]
        cluster.nodes[0].settings |= {**SELF_SERVICE, "muir.admin.listener": operator.address,
                                      "muir.admin.users.file": str(folder / "users")}
        self.enterContext(cluster)
        eventually("the tenants are loaded", lambda: operator.is_ready() and operator.status("/api/v1/tenants") == 200)
        acme = add_tenant(operator, "acme", {"listeners": "ONE"})
        eventually("all brokers serve", lambda: len(acme.call("GET", "log-dirs")[1].get("log_dirs", [])) == 3)
        acme.must("POST", "topics", {"name": "t", "partition_count": 3, "replication_factor": 1})
        for partition in range(3):
            acme.must("POST", "topics/t/messages", {"value": "v", "partition": partition})
        self.assertEqual(len(acme.get("topics/t/messages")["messages"]), 3)
        self.check_others_cannot_delegate(hosts[0], acme.get("cluster")["cluster_id"])

        cluster.nodes[2].kill()
        self.assertNotIn(hosts[2].addresses["LOGIN"], json.dumps([acme.call("GET", path) for path in ("log-dirs", "cluster/health")]))
        eventually("the broker is fenced", lambda: operator.get("cluster/health")["broker_count"] == 2)
        self.assertRegex(hosts[0].tenant("delete", "acme", "--yes"), r"NOT complete.*: 3\.")
        self.assertEqual(operator.get("tenants/acme")["stopped_brokers"], [3])
        self.assertEqual(operator.call("PUT", "tenants/acme", {"settings": {}})[0], 409)

    def check_others_cannot_delegate(self, host: Host, cluster_id: str) -> None:
        keys = {"@user": "admin", "@host": "127.0.0.1", "@listener": "ONE", "@cluster.id": cluster_id}
        resource = {"resource_type": 84, "resource_name": "acme", "configs": [{"name": key, "value": keys[key]} for key in keys]}
        for listener in (None, "ONE", "LOGIN"):
            self.addCleanup((client := host.client(listener)).close)
            if listener == "LOGIN":
                client.must("SaslHandshake", 1, mechanism="PLAIN")
                client.must("SaslAuthenticate", 1, auth_bytes=b"\0app\0p")
            errors = errors_in(client.call("IncrementalAlterConfigs", 1, resources=[resource]))
            self.assertTrue(errors if listener == "ONE" else errors == {"CLUSTER_AUTHORIZATION_FAILED"}, (listener, errors))


if __name__ == "__main__":
    unittest.main()

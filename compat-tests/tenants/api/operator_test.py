#!/usr/bin/env python3
# test compat/tenants/api-operator tier=deep seconds=400
"""The operator manages tenants by HTTP and by `muir tenant`."""

import concurrent.futures
import json
import os
import re
import unittest
from typing import Any

from harness.commands import try_muir
from harness.console_node import WRITABLE, ConsoleNode
from harness.paths import ROOT
from harness.polling import eventually
from harness.security.certificate_maker import CertificateMaker
from harness.tenants.belongings import produce, topic
from harness.tenants.described_client import CONSOLE, DOCUMENT, OPERATIONS, OPERATOR, DescribedClient, rule
from harness.tenants.hosting import Host


class Operator(unittest.TestCase):
    node: ConsoleNode
    host: Host
    api: DescribedClient

    @classmethod
    def setUpClass(cls) -> None:
        cls.node = ConsoleNode({**WRITABLE, "muir.encryption.key.refresh.ms": "200"}, has_tenants=True)
        cls.addClassCleanup(cls.node.close)
        (cls.node.directory / "keys").mkdir()
        cls.node.broker.settings["muir.encryption.key.dir"] = str(cls.node.directory / "keys")
        cls.node.require_login()
        cls.node.start()
        assert cls.node.host
        cls.host, cls.api = cls.node.host, DescribedClient(cls.node.address, *OPERATOR)

    def put(self, name: str, settings: dict[str, Any], **others: Any) -> Any:
        return self.api.must("PUT", f"tenants/{name}", {"settings": settings, **others})

    def file(self, name: str, content: bytes) -> str:
        (self.node.directory / name).write_bytes(content)
        return str(self.node.directory / name)

    def command(self, *arguments: str, given: str = "") -> tuple[int, Any]:
        done = try_muir(*arguments, "-b", self.node.broker.address, "--output", "json", given=given)
        return done.returncode, json.loads(done.stdout)

    def test_the_document_has_exactly_the_routes(self) -> None:
        self.assertEqual(self.api.get("openapi.json"), DOCUMENT)
        routes = {route for file in CONSOLE.glob("*_routes.cc") for route in re.findall(r'\{"([A-Z]+)", "([^"]+)"', file.read_text())}
        self.assertEqual(OPERATIONS.keys(), routes | {("GET", "console"), ("GET", "openapi.json")})
        for _, path in OPERATIONS:
            allowed = self.api.exchange("OPTIONS", "/api/v1/" + path.replace("*", "x"))[0].headers["Allow"]
            self.assertEqual(set(allowed.split(", ")), {method for method, other in OPERATIONS if other == path}, path)

    def test_the_life_of_a_tenant(self) -> None:
        api, host = self.api, self.host
        api.must("POST", "tenants", {"name": "acme", "settings": {"listeners": "LOGIN", "super.users": "User:admin"}})
        for _ in range(2):
            api.must("PUT", "tenants/acme/users/shop", {"password": "secret"})
            api.must("POST", "tenants/acme/acls", rule("other", "shop"))
        self.assertEqual([(user["name"], len(user["credentials"])) for user in api.get("tenants/acme/users")["users"]], [("shop", 2)])
        self.assertEqual((api.get("tenants/acme/acls")["acls"], api.get("users")["users"]), ([rule("other", "shop")], []))
        self.assertIn("AUTHORIZATION_FAILED", host.produce_as("shop", "secret"))
        wanted = {"acls": [rule("orders", "shop", "ALL"), rule("orders", "viewer")]}
        for _ in range(2):
            self.assertEqual(api.must("PUT", "tenants/acme/acls", wanted), wanted)
        self.assertEqual(host.produce_as("shop", "secret"), "")
        eventually("the usage is reported", lambda: api.get("tenants/acme/usage")["usage"]["produced.bytes"])
        for target in ("/", "/metrics", "/api/v1/topics"):  # Self-service is off by default.
            self.assertEqual(DescribedClient(api.address, "shop@acme", "secret").status(target), 401)

        api.must("PATCH", "tenants/acme", {"state": "suspended"})
        self.assertIn("suspended", host.produce_as("shop", "secret"))
        self.assertEqual(api.must("DELETE", "tenants/acme/acls", {"principal": "User:viewer"})["acls"], [rule("orders", "viewer")])
        api.must("DELETE", "tenants/acme/users/shop")
        api.must("PATCH", "tenants/acme", {"state": "active"})
        self.assertIn("invalid credentials", host.produce_as("shop", "secret"))
        status, deletion = api.call("DELETE", "tenants/acme")
        self.assertEqual((status, deletion["is_complete"], deletion["usage"]["topics"]), (202, False, 1))
        eventually("the deletion is complete", lambda: api.call("GET", "tenants/acme")[0] == 404)

    def test_put_is_idempotent_and_replaces(self) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first, *others = pool.map(lambda _: self.put("same", {"max.topics": 5, "show.racks": True}, state="suspended"), range(4))
        self.assertEqual([*others, self.api.must("PUT", "tenants/same", first)], [first] * 4)
        replaced = self.put("same", {"weight": "2"})
        self.assertEqual(replaced["settings"], {"weight": "2", "prefix": "same__", "cluster.id": first["settings"]["cluster.id"],
                                                "broker.1.host": "127.0.0.1", "broker.all.hosts": "127.0.0.1"})
        self.assertEqual(replaced["state"], "suspended")
        changed = self.api.must("PATCH", "tenants/same", {"settings": {"weight": None, "max.topics": 1}})
        self.assertEqual(changed["settings"].keys(), {"max.topics", "prefix", "cluster.id", "broker.1.host", "broker.all.hosts"})

    def test_lists_have_pages(self) -> None:
        for name in ("zz-a", "zz-b", "zz-c"):
            self.put(name, {})
        pages = [self.api.get("tenants", after=after, limit=2) for after in ("zz", "zz-b")]
        self.assertEqual([([one["name"] for one in page["tenants"]], page["has_more"]) for page in pages],
                         [(["zz-a", "zz-b"], True), (["zz-c"], False)])

    def test_wrong_requests_change_nothing(self) -> None:
        before = self.put("kept", {"max.topics": 5})
        self.put("full", {"super.users": "User:a"})
        self.api.must("PUT", "tenants/full/users/a", {"password": "p"})
        for status, text, method, path, body in (
                (400, "settings must be an object", "PUT", "/kept", {}), (400, "Invalid tenant name", "PUT", "/A_b", {"settings": {}}),
                (400, "did you mean max.topics", "PUT", "/kept", {"settings": {"max.topic": 1}}),
                (400, "must be a string", "PATCH", "/kept", {"settings": {"listeners": ["ONE"]}}),
                (400, "32767", "PATCH", "/kept", {"settings": {"principals": "x" * 40_000}}),
                (400, "not a key", "PATCH", "/kept", {"settings": {"state": "deleted"}}),
                (400, "not a key", "PATCH", "/kept", {"settings": {"@replace": ""}}), (400, "is required", "PATCH", "/kept", {}),
                (409, "exists already", "POST", "", {"name": "kept"}), (404, "does not exist", "PATCH", "/absent", {"state": "active"}),
                (404, "does not exist", "DELETE", "/absent", None), (404, "does not exist", "GET", "/@problems", None),
                (404, "does not exist", "PUT", "/absent/users/u", {"password": "p"}), (404, "does not exist", "GET", "/-/acls?name=", None),
                (404, "no such credential", "DELETE", "/kept/users/u", None), (409, "super.users", "POST", "/kept/acls", rule("a", "b")),
                (400, "acls must be a list", "PUT", "/full/acls", {}), (400, "not an argument", "PUT", "/full/acls", {"acls": [{"x": ""}]}),
                (400, "may have 10000", "PUT", "/full/acls", {"acls": [rule(str(number), "b") for number in range(10_000)]})):
            found, result = self.api.call(method, "tenants" + path, body)
            self.assertEqual(found, status, (path, result))
            self.assertRegex(result["error"], text)
        self.assertEqual(self.api.get("tenants/kept"), before)

    def test_recommended_settings_yield_to_given_ones(self) -> None:
        def unlimited() -> list[str]:
            return [name for one in self.command("doctor")[1]["findings"] if one["rule"] == "unlimited-tenant" for name in one["subjects"]]

        before = self.put("bare", {"topic.min.insync.replicas": 1})["settings"]
        self.assertIn("bare", unlimited())
        after = self.command("tenant", "alter", "bare", "--recommended")[1]["settings"]
        manual = (ROOT / "docs/reference/command-line.md").read_text().split("### Recommended")[1].split("```")[1]
        self.assertEqual({f"{key}={after[key]}" for key in after.keys() - before.keys()}, set(manual.split()))
        self.assertNotIn("bare", unlimited())
        given = {"max.topics": "7", "topic.segment.ms": "1000", "max.cluster.fetch.bytes.per.second": "900000000", "listeners": "TWO"}
        settings = self.put("given", given, recommended=True)["settings"]
        self.assertEqual(after.keys() - before.keys() - settings.keys(), {"topic.min.segment.ms", "max.fetch.bytes.per.second"})
        self.assertLessEqual(given.items(), self.command("tenant", "alter", "given", "--recommended")[1]["settings"].items())
        self.addCleanup((client := self.host.client("TWO")).close)
        client.must("CreateTopics", topics=[topic("orders")])

    def test_the_command_reads_passwords_and_prints_json(self) -> None:
        created = self.command("tenant", "create", "cli", "--set", "listeners=LOGIN", "--user", "a:one", "--user", "b", "--user", "c",
                               given="two\r\nthree\n")[1]
        self.assertEqual((created["usage"]["users"], self.command("tenant", "describe", "cli")), (3, (0, created)))
        self.host.tenant("alter", "cli", "--user", "d", "--password-file", self.file("password", b"\xef\xbb\xbffour\r\n"))
        for user, password in zip("abcd", ("one", "two", "three", "four"), strict=True):
            self.assertEqual(self.host.produce_as(user, password), "")
        self.assertIn({"name": "cli", "state": "active"}, self.command("tenant", "list")[1]["tenants"])
        for text, *options in (("for each --user", "--user", "a:b", "--password-file", "x"), ("KEY=PATH", "--set-file", "x"),
                               ("absent", "--set-file", "weight=absent"), ("UTF-8", "--set-file", "weight=" + self.file("der", b"0\x82"))):
            code, result = self.command("tenant", "alter", "cli", *options)
            self.assertEqual((code, text in result["error"]["message"]), (1, True), result)
        self.assertTrue(self.command("tenant", "delete", "cli", "--yes")[1]["is_complete"])
        self.assertEqual(self.command("tenant", "describe", "cli")[1]["error"]["name"], "RESOURCE_NOT_FOUND")

    def test_a_private_key_comes_from_a_file_and_stays_hidden(self) -> None:
        maker = CertificateMaker(self.node.directory)
        maker.make("own", "/CN=own.test")
        self.host.tenant("create", "own", "--set", "server.names=own.test", "--set", "advertised.host=own.test",
                         "--set-file", f"ssl.keystore.key={maker.path('own', 'key')}",
                         "--set-file", f"ssl.keystore.certificate.chain={maker.path('own')}")
        self.assertEqual(self.host.describe("own")["ssl.keystore.certificate.chain"].split(), maker.path("own").read_text().split())
        tenant = self.api.get("tenants/own")
        self.assertEqual(tenant["settings"]["ssl.keystore.key"], "[hidden]")
        self.assertEqual(self.api.must("PUT", "tenants/own", tenant), tenant)

    def test_health_checks_name_a_tenant_without_its_key(self) -> None:
        key = os.urandom(32).hex().encode()
        file = self.file("keys/locked.key", key)
        self.put("locked", {"encryption": True})
        self.assertEqual(self.put("locked", {"listeners": "ONE"})["settings"]["encryption"], "true")
        self.addCleanup((client := self.host.client("ONE")).close)
        client.must("CreateTopics", topics=[topic("orders")])
        client.must("Produce", 12, **produce("orders"))
        os.remove(file)
        eventually("the problem is reported", lambda: self.api.get("tenants/locked")["problem"])
        code, health = self.command("cluster", "health")
        self.assertEqual((code, [one["tenant"] for one in health["tenant_problems"]]), (4, ["locked"]))
        self.assertIn(("tenant-problem", ["locked"]), [(one["rule"], one["subjects"]) for one in self.command("doctor")[1]["findings"]])
        self.file("keys/locked.key", key)
        eventually("the cluster is healthy", lambda: self.api.get("cluster/health")["is_healthy"])


if __name__ == "__main__":
    unittest.main()

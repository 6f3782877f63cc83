#!/usr/bin/env python3
# test compat/tenants/protections tier=deep seconds=400
"""A change that leaves out a setting removes no protection of a broker's tenant, and changes can be repeated."""

import json
import unittest
from typing import Any

from harness.commands import try_muir
from harness.console_node import WRITABLE, ConsoleNode
from harness.polling import eventually
from harness.schema_client import Client, errors_in
from harness.security.certificate_maker import AUTHORITY, CertificateMaker
from harness.tenants.belongings import acl, topic
from harness.tenants.hosting import Host

TENANT_RESOURCE, DELETE = 84, 1


class Protections(unittest.TestCase):
    node: ConsoleNode
    host: Host

    @classmethod
    def setUpClass(cls) -> None:
        cls.node = ConsoleNode(WRITABLE, has_tenants=True)
        cls.addClassCleanup(cls.node.close)
        cls.node.require_login()
        cls.node.start()
        assert cls.node.host
        cls.host = cls.node.host

    def change(self, method: str, name: str, settings: dict[str, Any]) -> dict[str, str]:
        return dict(self.node.must(method, f"tenants/{name}", {"settings": settings})["settings"])

    def assert_refused(self, text: str, method: str, name: str, settings: dict[str, Any]) -> None:
        status, result = self.node.call(method, f"tenants/{name}", {"settings": settings})
        self.assertEqual(status, 400, result)
        self.assertIn(text, result["error"])

    def client(self, listener: str | None) -> Client:
        client = self.host.client(listener)
        self.addCleanup(client.close)
        return client

    def doctors_rules(self, name: str) -> set[str]:
        done = try_muir("doctor", "-b", self.node.broker.address, "-o", "json")
        return {one["rule"] for one in json.loads(done.stdout)["findings"] if name in one["subjects"]} - {"unlimited-tenant"}

    def test_only_an_explicit_setting_ends_the_acls(self) -> None:
        def may_create() -> bool:
            return not errors_in(self.client("ONE").call("CreateTopics", topics=[topic("orders")], validate_only=True))

        self.change("PUT", "acme", {"listeners": "ONE", "super.users": "User:admin"})
        for method, settings in (("PUT", {"listeners": "ONE"}), ("PUT", {"listeners": "ONE", "super.users": None}),
                                 ("PATCH", {"super.users": None}), ("PATCH", {"super.users": ""}), ("PATCH", {"super.users": " ; "})):
            self.assert_refused("acls.enable", method, "acme", settings)
        self.assertIn("acls.enable", self.host.try_tenant("alter", "acme", "--unset", "super.users").stderr)
        removal = {"resource_type": TENANT_RESOURCE, "resource_name": "acme",
                   "configs": [{"name": "super.users", "config_operation": DELETE, "value": None}]}
        self.assertEqual(errors_in(self.client(None).call("IncrementalAlterConfigs", resources=[removal])), {"INVALID_CONFIG"})
        self.assertTrue(errors_in(self.client(None).call("AlterConfigs", resources=[{**removal, "configs": []}])))

        self.node.broker.stop()
        self.node.broker.settings["muir.tenant.acme.super.users"] = ""
        self.node.start()
        eventually("the broker rejects the key of its file", lambda: "acls.enable" in self.node.broker.log_tail(200))
        self.assertFalse(may_create())

        self.change("PATCH", "acme", {"super.users": None, "acls.enable": True})
        self.assertFalse(may_create())
        self.assert_refused("acls.enable", "PUT", "acme", {"listeners": "ONE"})
        self.assertEqual(self.doctors_rules("acme"), set())
        self.node.must("POST", "tenants/acme/acls", {"resource_type": "topic", "resource_name": "*", "principal": "User:*",
                                                      "operation": "all", "permission": "deny"})
        self.change("PATCH", "acme", {"acls.enable": False})
        self.assertTrue(may_create())
        self.assertEqual(self.doctors_rules("acme"), set())
        self.change("PATCH", "acme", {"acls.enable": None})
        self.assertEqual(self.doctors_rules("acme"), {"unenforced-acls"})

    def test_a_tenant_without_acls_works_and_is_named(self) -> None:
        self.change("PUT", "open", {"listeners": "TWO"})
        self.change("PUT", "open", {"listeners": "TWO", "max.topics": 5})
        self.client("TWO").must("CreateTopics", topics=[topic("orders")])
        self.assertEqual(errors_in(self.client("TWO").call("CreateAcls", creations=[acl("orders", "User:a")])), {"SECURITY_DISABLED"})
        self.assertEqual(self.doctors_rules("open"), {"open-tenant"})

    def test_put_must_name_each_security_setting(self) -> None:
        maker = CertificateMaker(self.node.directory)
        maker.make("ca", "/CN=ca", extensions=[AUTHORITY])
        issuer = {"jwks.endpoint.url": "http://127.0.0.1:1/", "expected.issuer": "a", "expected.audience": "b", "expected.claim": "c=d"}
        security = {"networks": "127.0.0.0/8", "ssl.truststore.certificates": maker.path("ca").read_text(), "ssl.client.auth": "required",
                    **{f"sasl.oauthbearer.{key}": value for key, value in issuer.items()}}
        before = self.change("PUT", "strict", security)
        for key in security:
            self.assert_refused(f"leave out {key}.", "PUT", "strict", {name: value for name, value in security.items() if name != key})
        self.assertEqual(self.change("PUT", "strict", security), before)
        for _ in range(2):
            self.assertFalse(self.change("PUT", "strict", dict.fromkeys(security)).keys() & security.keys())

    def test_mistakes_in_security_settings_are_named(self) -> None:
        def errors_of(*arguments: str) -> str:
            return self.host.try_tenant("alter", "hurried", *arguments).stderr

        maker = CertificateMaker(self.node.directory / "hurried")
        maker.make("ca", "/CN=ca", extensions=[AUTHORITY])
        self.host.create("hurried")
        self.assertIn("CAs have no effect", errors_of("--set-file", f"ssl.truststore.certificates={maker.path('ca')}"))
        self.assertNotIn("CAs have no effect", errors_of("--set", "ssl.client.auth=required"))
        self.assertIn("networks is given twice", errors_of("--set", "networks=192.0.2.0/24", "--set", "networks=127.0.0.0/8"))
        self.assertEqual(errors_of("--set-file", f"super.users={maker.path('ca', 'key')}"),
                         "muir tenant: Invalid value for super.users: it contains a private key\n")

    def test_a_change_can_be_repeated(self) -> None:
        settings = {"max.topics": "5", "topic.retention.ms": "1000", "topic.max.segment.ms": "5", "networks": "127.0.0.0/8"}
        self.change("PUT", "again", settings)
        first, second = (self.change("PATCH", "again", {**dict.fromkeys(settings), "weight": 2}) for _ in range(2))
        self.assertEqual((first, first.keys() & settings.keys()), (second, set()))
        for arguments in 2 * [("alter", "--unset", "weight"), ("suspend",), ("suspend",), ("resume",), ("alter", "--recommended")]:
            self.host.tenant(arguments[0], "again", *arguments[1:])
        for misspelled in ("max.topic", "topic.retention", "topic.max.segment", "ssl.keystore"):
            self.assert_refused("Unknown", "PATCH", "again", {misspelled: None})

    def test_a_default_cannot_have_more_replicas_than_brokers(self) -> None:
        self.assert_refused("1 brokers", "PUT", "replicas", {"default.replication.factor": 2})


if __name__ == "__main__":
    unittest.main()

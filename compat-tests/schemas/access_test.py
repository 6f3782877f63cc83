#!/usr/bin/env python3
# test compat/schemas/access tier=deep seconds=900
"""Logins, ACLs, and the registries of tenants."""

import contextlib
import itertools
import json
import re
import secrets
import ssl
import unittest

from harness.commands import try_muir
from harness.console_node import AUTHORIZER, Console
from harness.fake_registry import FakeRegistry, framed
from harness.meter import resident_mib
from harness.polling import eventually
from harness.registry import Registry, avro_record, basic, request_for
from harness.security.certificates import Authority
from harness.security.issuer import Issuer
from schemas.registry_case import IDS, RegistryCase

SCRAM = {"sasl.enabled.mechanisms": "SCRAM-SHA-512", "connection.failed.authentication.delay.ms": "0"}


def code_of(registry: Registry, path: str = "/subjects") -> int:
    with contextlib.suppress(ConnectionError):  # The broker closes a connection whose access has ended.
        return registry.call("GET", path)[0]
    return 0


class Access(RegistryCase):
    def allow(self, user: str, operation: str, topic: str) -> None:
        self.muir("acl", "add", "--principal", f"User:{user}", "--operation", operation, "--resource", f"topic:{topic}")

    def test_the_acls_of_topics_decide(self) -> None:
        address = self.prepare(1, SCRAM | AUTHORIZER).add_listener("LOGIN", "SASL_PLAINTEXT")[1]
        admin = self.launch()
        admin.add("private-value", avro_record("Private"))
        for user, operation in ("reader", "Read"), ("writer", "Write"):
            self.allow(user, operation, "orders")
            self.muir("user", "set", user, "--mechanism", "SCRAM-SHA-512", given=f"{user}:pw")
        reader, writer = (self.connect(address, basic(f"{user}:{user}:pw")) for user in ("reader", "writer"))
        eventually("the login", lambda: code_of(writer) == 200)
        for header in "", basic("reader:wrong"), basic("reader:"), basic("nobody:x"), basic("reader"), "Bearer x", "Basic !":
            self.assertEqual(code_of(self.connect(address, header)), 401, header)
        self.assertEqual([one.add("orders-value", '"int"') for one in (writer, reader)], [2, 2])
        self.assertEqual((reader.get("/subjects"), len(reader.get("/schemas")), reader.get("/schemas/ids/2/schema")),
                         (["orders-value"], 1, "int"))
        self.fails(reader.try_add("orders-key", '"int"'), 40301, "Write")
        reference = {"name": "Private", "subject": "private-value", "version": 1}
        for method, path, body in (
                *(("GET", path, None) for path in ("/schemas/ids/1", "/schemas/ids/1/subjects", "/subjects/private-value/versions/1",
                                                   "/subjects/absent/versions", f"/schemas/guids/{admin.get('/schemas/ids/1')['guid']}")),
                ("POST", "/compatibility/subjects/private-value/versions", request_for('"int"')),
            ("DELETE", "/subjects/orders-value", None),
                ("POST", "/subjects/orders-key/versions", request_for('"Private"', references=[reference])),
                ("POST", "/subjects/:.c:orders-key/versions", request_for('"int"')), ("PUT", "/mode", {"mode": "READONLY"}),
                ("PUT", "/config/orders-value", {"compatibility": "NONE"}), ("PUT", "/config/:.__GLOBAL:", {"compatibility": "NONE"})):
            self.fails(writer.call(method, path, body), 40301)
        self.assertRegex(self.side.nodes[0].log.read_text(), r"(?=.*User:writer).*SchemaRegistry.*/subjects/orders-value/versions")
        admin.add("public", '["Private"]', references=[reference])
        self.allow("writer", "All", "public")
        eventually("the permission", lambda: code_of(writer, "/subjects/public/versions/1") == 200)
        self.fails(writer.call("GET", "/subjects/public/versions/1?format=resolved"), 40301, "private-value")
        guess = {"schema": admin.get("/subjects/public/versions/1?format=resolved")["schema"]}
        self.assertEqual(admin.must("POST", "/subjects/public", guess)["version"], 1)
        self.fails(writer.call("POST", "/subjects/public", guess), 40403)
        self.assertEqual(writer.must("POST", "/compatibility/subjects/public/versions/1?verbose=true", {"schema": '"int"'})["messages"],
                         ["version 1 is not compatible; the reasons need the permission to read private-value"])
        self.fails(writer.call("PUT", "/config/public-key", {"alias": "private-value"}), 40301, "private-value")
        admin.must("PUT", "/config/public-key", {"alias": "private-value"})
        self.fails(writer.call("GET", "/subjects/public-key/versions/1"), 40301, "private-value")
        admin.must("DELETE", "/subjects/public")
        # A reverse proxy uses one connection for several users.
        for header, code in (basic("reader:reader:pw"), 40301), ("", 401), (basic("writer:writer:pw"), 200), (basic("writer:x"), 401):
            writer.headers["Authorization"] = header
            self.assertEqual(writer.try_add("orders-key", '"int"')[0], code)

    def test_tokens_and_certificates(self) -> None:
        side = self.prepare(1, AUTHORIZER)
        issuer, authority = Issuer(self.folder), Authority(self.folder / "ca")
        issuer.add_key("key-1")
        issuer.publish("key-1")
        tokens, certificates = (side.add_listener(name, name, "localhost")[1] for name in ("SASL_SSL", "SSL"))
        side.nodes[0].settings |= authority.server("broker").key_settings("PEM") | authority.trust_settings("PEM") | {
            "ssl.client.auth": "required", "sasl.enabled.mechanisms": "OAUTHBEARER",
            "sasl.oauthbearer.jwks.endpoint.url": issuer.file.as_uri(),
            "sasl.oauthbearer.expected.issuer": Issuer.URL, "sasl.oauthbearer.expected.audience": Issuer.AUDIENCE}
        self.launch()
        for user in "alice", "CN=bob":
            self.allow(user, "Write", "orders")
        context = ssl.create_default_context(cafile=authority.certificate)
        self.assertRaises(OSError, self.connect(certificates, "", context).get, "/subjects")
        self.assertEqual(code_of(self.connect(tokens, f"Bearer {issuer.token(claims=issuer.claims(exp=1))}", context)), 401)
        identity = authority.issue("bob", "/CN=bob")
        context.load_cert_chain(identity.certificate, identity.key)
        for client in self.connect(tokens, f"Bearer {issuer.token()}", context), self.connect(certificates, "", context):
            self.assertEqual([client.try_add(subject, '"int"')[0] for subject in ("orders-value", "other-value")], [200, 40301])

    def test_a_password_for_both_mechanisms_works_on_a_listener_with_one(self) -> None:
        side = self.prepare(1, SCRAM | {"sasl.enabled.mechanisms": "SCRAM-SHA-256"}, has_tenants=True)
        address = side.add_listener("OWN", "SASL_PLAINTEXT", "localhost")[1]
        side.nodes[0].settings["muir.tenants.listeners"] = "TENANT,OWN"
        self.launch()
        side.muir("tenant", "create", "zenith", "--set=listeners=OWN", "--user", "admin", given="pw")
        self.assertEqual([code_of(self.connect(address, basic(login))) for login in ("admin:pw", "admin:no")], [200, 401])

    def test_nothing_leaks_between_tenants(self) -> None:
        side = self.prepare(1, SCRAM, has_tenants=True)
        authority, address = Authority(self.folder / "ca"), side.add_listener("NAMED", "SASL_SSL", "localhost")[1]
        side.nodes[0].settings |= authority.server("broker").key_settings("PEM") | {"muir.tenants.listeners": "TENANT,NAMED"}
        acme, operator = self.launch(), self.connect(side.bootstrap)
        side.muir("tenant", "create", "zenith", "--set=server.names=localhost", "--user", "admin", given="pw")
        zenith = self.connect(address, basic("admin:pw"), ssl.create_default_context(cafile=authority.certificate))
        for other in zenith, operator:
            self.assertEqual([other.add(subject, avro_record(subject[-5:], private="int"))
                              for subject in ("private", "t-value", ":.private:other")],
                             [1, 2, 1])
            other.must("PUT", "/mode", {"mode": "READONLY"})
        self.assertEqual(acme.add("t-value", '"int"'), 1)
        shown = json.dumps([acme.call("GET", path) for path in (
            "/subjects?deleted=true", "/schemas?subjectPrefix=:*:", "/contexts", "/mode", "/v1/metadata/id",
            "/schemas/ids/2?subject=t-value",
            "/schemas/ids/1/versions", f"/schemas/guids/{zenith.get('/schemas/ids/1')['guid']}")])
        side.create_topic("t", configs=IDS)
        shown += self.rejected("t", [framed(2, b"\0")])[0] + self.muir("schema", "list") + self.muir("topic", "protected")
        self.assertEqual([word for word in ("private", "acme_", "zenith", "READONLY", side.cluster.cluster_id) if word in shown], [])
        side.muir("tenant", "suspend", "zenith")
        eventually("the suspension", lambda: code_of(zenith) == 401)

    def test_the_operator_reads_and_writes_the_records_of_a_tenant_by_its_schemas(self) -> None:
        side = self.prepare(has_tenants=True)
        acme, operator = self.launch(), self.connect(side.bootstrap)
        self.assertEqual([acme.add("t-value", avro_record(amount="long")), operator.add("other__t-value", avro_record(degrees="long")),
                          operator.add("more", avro_record(secret="long"))], [1, 1, 2])
        for name in "t", "other__t":  # The tenant's own names may look like stored ones.
            side.create_topic(name)
            self.assertEqual(self.rejected(name, [framed(1, b"\2"), framed(2, b"\2")]), {})
        side.muir("topic", "create", "other__t")
        for name, schema, record in (("acme__t", "latest", '{"amount":2}'), ("acme__t", "1", '{"amount":3}'),
                                     ("other__t", "latest", '{"degrees":4}')):
            side.muir("produce", "-t", name, "--value-schema", schema, given=record)
        shown = side.try_muir("consume", "-t", "acme__t", "-t", "other__t", "-e", "--decode").stdout
        self.assertCountEqual(re.findall(r"{.*}", shown), ['{"amount":1}', '{"amount":2}', '{"amount":3}', '{"degrees":4}'])
        self.assertIn('{"amount":1}', try_muir("consume", "-t", "other__t", "-e", "--decode", "-b", side.client_bootstrap).stdout)

    def test_a_console_uses_another_registry_only_for_the_topics_of_the_operator(self) -> None:
        side, console, other = self.prepare(has_tenants=True), Console(), self.enterContext(FakeRegistry())
        side.nodes[0].settings |= {"muir.admin.listener": console.address, "muir.admin.console.schema.registry.url": other.url}
        self.assertEqual([self.launch().add("t-value", avro_record(amount="long")), other.add(avro_record(degrees="long"))], [1, 1])
        side.create_topic("t")
        side.muir("topic", "create", "other__t")
        for name, field in ("acme__t", "amount"), ("other__t", "degrees"):
            side.muir("produce", "-t", name, given=framed(1, b"\2").decode())
            self.assertIn(field, json.dumps(console.get(f"topics/{name}/messages")["messages"]))

    def test_the_schemas_of_a_tenant_are_encrypted_and_deleted_with_it(self) -> None:
        side = self.prepare(has_tenants=True)
        (self.folder / "acme.key").touch(0o600)
        (self.folder / "acme.key").write_text(secrets.token_hex(32))
        side.nodes[0].settings["muir.encryption.key.dir"] = str(self.folder)
        registry = self.launch("encryption=true", "topic.cleanup.policy=delete", "topic.confluent.value.schema.validation=true")
        registry.add("t-value", avro_record("Confidential"))
        self.restart()
        side.create_topic("t")
        self.assertEqual(list(self.rejected("t", [framed(1, b""), b"x"])), [1])
        segment, = side.nodes[0].data.glob("*_schemas-0/*.log")
        self.assertNotIn(b"Confidential", segment.read_bytes())
        self.assertIn("unprotect", self.muir("topic", "delete", "_schemas", "--yes", status=1))
        side.muir("tenant", "delete", "acme", "--yes")
        eventually("the name is free", lambda: side.try_muir("tenant", "create", "acme", "--set=listeners=TENANT").returncode == 0,
                   pause=0.2)
        eventually("the registry is empty", lambda: code_of(registry, "/schemas/ids/1") == 40403)
        self.assertNotIn("_schemas", side.muir("topic", "list") + side.muir("topic", "protected"))

    def test_a_greedy_tenant_levels_off(self) -> None:
        self.prepare(has_tenants=True)
        greedy, neighbour = self.launch("max.state.bytes=2097152", "max.changes.per.second=1000000"), self.connect(self.side.bootstrap)
        numbers, pid = itertools.count(), self.side.nodes[0].process.pid

        def attempt() -> list[int]:
            name = f"n{next(numbers)}"
            return [greedy.try_add(f":.{name}:s", {"pattern": name, "title": "x" * 5000}, "JSON")[0],
                    greedy.call("PUT", f"/config/{name}", {"compatibilityGroup": "x" * 5000})[0]]

        self.assertEqual(attempt(), [200, 200])
        eventually("the limit", lambda: attempt() == [42209, 42209], pause=0)
        self.assertLess(next(numbers), 60)
        before = resident_mib(pid), self.side.end("_schemas")
        for _ in range(2000):
            self.assertEqual(attempt(), [42209, 42209])
        self.assertEqual((resident_mib(pid) < before[0] + 8, self.side.end("_schemas")), (True, before[1]))
        greedy.must("DELETE", "/config/n0")
        self.muir("produce", "-J", "-t", "_schemas", "-z", "zstd", given="\n".join(json.dumps(
            {"key": {"keytype": "CONFIG", "subject": str(number)}, "value": {"x": "x" * 100_000}}) for number in range(1000)))
        self.fails(greedy.try_add("s", '"int"'), 50001, "max.state.bytes")
        self.assertLess(resident_mib(pid), before[0] + 50)
        self.assertEqual(neighbour.add("s", '"int"'), 1)


if __name__ == "__main__":
    unittest.main()

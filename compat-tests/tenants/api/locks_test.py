#!/usr/bin/env python3
# test compat/tenants/api-locks tier=deep seconds=400
"""The console, the API and the metrics demand of a tenant's user what the tenant's Kafka listener demands."""

import base64
import contextlib
import functools
import http.client
import pathlib
import socket
import ssl
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

from harness.broker_process import Broker
from harness.console_node import WRITABLE, Console
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import Proxy
from harness.record_batch import record_batch
from harness.schema_client import Client, one_batch
from harness.security.certificates import Authority
from harness.security.raw_login import handshake, log_in
from harness.tenants.belongings import NOW_MS, topic
from harness.tenants.described_client import OPERATOR, DescribedClient, rule

DOORS = ("/", "/api/v1/topics", "/metrics")
OPEN, SHUT = [200] * len(DOORS), [401] * len(DOORS)
PASSWORD, SHA_256, SHA_512 = "secret", "SCRAM-SHA-256", "SCRAM-SHA-512"
REVERSE_PROXY, BALANCER, INSIDE, OUTSIDE = "127.0.0.2", "127.0.0.3", "192.0.2.7", "198.51.100.7"
RECORD_BYTES = 15 << 20  # More than the buffers of a socket hold.
LISTENERS = {"SHARED": "SASL_SSL", "STRONG": "SASL_PLAINTEXT", "TOKENS": "SASL_PLAINTEXT", "MUTUAL": "SSL",
             "BOTH": "SASL_SSL", "TLS": "SSL"}


def request_of(user: str, password: str, target: str) -> bytes:
    return f"GET {target} HTTP/1.0\r\nAuthorization: Basic {base64.b64encode(f'{user}:{password}'.encode()).decode()}\r\n\r\n".encode()


class Locks(unittest.TestCase):
    folder: pathlib.Path
    authority: Authority
    broker: Broker
    operator: DescribedClient

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="locks-")))
        cls.authority, cls.operator = Authority(cls.folder / "certificates"), DescribedClient(Console().address, *OPERATOR)
        cls.set_staff()
        (cls.folder / "keys.json").write_text('{"keys": []}')
        cls.broker = cls.enterClassContext(Broker(cls.folder / "broker", "muir", listeners=LISTENERS, settings={
            **cls.authority.server("broker").key_settings("PEM"), **cls.authority.trust_settings("PEM"), **WRITABLE,
            **cls.admin_settings(cls.operator.address), "muir.shards": "2", "muir.tenants.listeners": ",".join(LISTENERS),
            "muir.tenants.audit.dir": cls.folder / "audit", "connection.failed.authentication.delay.ms": 0,
            "muir.admin.reverse.proxies": REVERSE_PROXY, "muir.admin.load.balancers": BALANCER,
            "sasl.enabled.mechanisms": SHA_256, "listener.name.strong.sasl.enabled.mechanisms": SHA_512,
            "listener.name.tokens.sasl.enabled.mechanisms": "OAUTHBEARER",
            "listener.name.mutual.ssl.client.auth": "required", "listener.name.both.ssl.client.auth": "required"}))
        eventually("the tenants are loaded", lambda: cls.operator.is_ready() and cls.operator.status("/api/v1/tenants") == 200)

    @classmethod
    def admin_settings(cls, address: str) -> dict[str, str]:
        return {"muir.admin.listener": address, "muir.admin.users.file": str(cls.folder / "users"), "muir.admin.tenants.enable": "true"}

    @classmethod
    def set_staff(cls, *lines: str) -> None:
        (cls.folder / "users.new").write_text("\n".join(("=".join(OPERATOR), *lines)))
        (cls.folder / "users.new").replace(cls.folder / "users")

    def add_tenant(self, name: str, settings: dict[str, Any] | None = None) -> DescribedClient:
        named = {"server.names": f"{name}.test", "super.users": "User:al"}
        self.operator.must("PUT", f"tenants/{name}", {"settings": named | (settings or {})})
        self.operator.must("PUT", f"tenants/{name}/users/al", {"password": PASSWORD})
        return DescribedClient(self.operator.address, f"al@{name}", PASSWORD)

    def change(self, name: str, settings: dict[str, Any]) -> None:
        self.operator.must("PATCH", f"tenants/{name}", {"settings": settings})

    def doors(self, user: DescribedClient) -> list[int]:
        return [user.status(door) for door in DOORS]

    def kafka_admits(self, tenant: str, listener: str, password: str = PASSWORD) -> bool:
        """Tries each mechanism for passwords, without a client certificate."""
        context = ssl.create_default_context(cafile=self.authority.certificate)
        context.check_hostname = False

        def connect() -> Client:
            tls = context if LISTENERS[listener].endswith("SSL") else None
            return self.enterContext(contextlib.closing(Client(self.broker.addresses[listener], tls=tls, server_name=f"{tenant}.test")))

        for mechanism in ("PLAIN", SHA_256, SHA_512):
            with contextlib.suppress(OSError):
                is_offered = (handshake(connect().connection, mechanism) or (1,))[0] == 0
                if is_offered and log_in(connect().connection, mechanism, "al", password)[0] == 0:
                    return True
        return False

    def connect(self, source: str, sent: bytes) -> socket.socket:
        host, port = self.operator.address.split(":")
        connection = self.enterContext(socket.socket())
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        connection.settimeout(SECONDS_MAX)
        connection.bind((source, 0))
        connection.connect((host, int(port)))
        connection.sendall(sent)
        return connection

    def test_a_password_opens_the_doors_only_if_it_opens_the_kafka_listener(self) -> None:
        user, own = self.add_tenant("acme"), {"ssl.truststore.certificates": self.authority.pem()}
        named = {"server.names": "acme.test"}
        base = {"super.users": "User:al", **dict.fromkeys(("networks", "ssl.client.auth", *own))}
        for listener, settings, reason in (
                ("SHARED", named, ""),
                ("SHARED", {"principals": "User:al"}, "exist at no address"),
                ("SHARED", named | {"networks": INSIDE}, "not in the networks"),
                ("SHARED", named | own, ""),
                ("SHARED", named | own | {"ssl.client.auth": "required"}, "requires a client certificate"),
                ("STRONG", {"listeners": "STRONG"}, ""),
                ("TOKENS", {"listeners": "TOKENS"}, "does not accept its passwords"),
                ("MUTUAL", {"listeners": "MUTUAL"}, "requires a client certificate"),
                ("TLS", {"listeners": "TLS"} | own, "requires a client certificate"),
                ("TLS", {"listeners": "TLS"} | own | {"ssl.client.auth": "requested"}, "does not accept its passwords"),
                ("BOTH", {"listeners": "BOTH"}, "requires a client certificate"),
                ("BOTH", {"listeners": "BOTH"} | own, "requires a client certificate"),
                ("BOTH", {"listeners": "BOTH"} | own | {"ssl.client.auth": "requested"}, "")):
            with self.subTest(listener=listener, keys=list(settings)):
                self.operator.must("PUT", "tenants/acme", {"settings": base | settings})
                self.assertEqual((self.kafka_admits("acme", listener), self.doors(user)), (False, SHUT) if reason else (True, OPEN))
                if reason:
                    eventually(f"the audit log says: {reason}", functools.partial(self.is_last_reason, "acme", reason))
        self.assertIn("Rejected a tenant's user on the admin listener tenant=acme", self.broker.log.read_text())
        self.operator.must("PUT", "tenants/acme", {"settings": base | {"listeners": "STRONG"}})
        self.operator.must("DELETE", "tenants/acme/users/al")
        for mechanism, is_offered in ((SHA_256, False), (SHA_512, True)):
            self.operator.must("PUT", "tenants/acme/users/al", {"password": mechanism, "mechanism": mechanism})
            found = self.kafka_admits("acme", "STRONG", mechanism), self.doors(DescribedClient(user.address, "al@acme", mechanism))
            self.assertEqual(found, (True, OPEN) if is_offered else (False, SHUT))
        changed = self.operator.must("PUT", "tenants/acme/users/al", {"password": "new", "mechanism": SHA_256})
        self.assertEqual((changed["mechanisms"], self.kafka_admits("acme", "STRONG", SHA_512)), ([SHA_256, SHA_512], False))

    def is_last_reason(self, tenant: str, reason: str) -> bool:
        lines = [line for file in self.folder.glob(f"audit/{tenant}.*") for line in file.read_text().splitlines() if "= HTTP" in line]
        return bool(lines) and reason in lines[-1]

    def test_networks_and_hosts_of_acls_apply_to_the_client_behind_a_proxy(self) -> None:
        def doors(source: str, headers: dict[str, str], user: str = "al") -> list[int]:
            client = DescribedClient(self.operator.address, f"{user}@far", PASSWORD, source)
            client.headers |= headers
            return self.doors(client)

        admin = self.add_tenant("far")
        self.assertEqual(doors("127.0.0.1", {"X-Forwarded-For": OUTSIDE}), OPEN)
        self.change("far", {"networks": f"{INSIDE},2001:db8::/32,127.0.0.0/8"})
        for named in (INSIDE, f"{INSIDE}:5000", "[2001:db8::7]:5000", f"{OUTSIDE}, {INSIDE}", f"{INSIDE}, {REVERSE_PROXY}"):
            self.assertEqual(doors(REVERSE_PROXY, {"X-Forwarded-For": named}), OPEN, named)
        for named in (OUTSIDE, f"{INSIDE}, {OUTSIDE}", f"{INSIDE}, unknown", ""):
            self.assertEqual(doors(REVERSE_PROXY, {"X-Forwarded-For": named} if named else {}), SHUT, named)
        for header in ("X-Forwarded-For", "X-Real-IP", "Forwarded"):
            self.assertEqual(doors("127.0.0.1", {header: INSIDE}), SHUT, header)
        eventually("the audit log has the remedy", lambda: self.is_last_reason("far", "muir.admin.reverse.proxies"))
        for header, status in ((f"PROXY TCP4 {INSIDE} 127.0.0.1 5000 80\r\n", b"200"),
                               (f"PROXY TCP4 {OUTSIDE} 127.0.0.1 5000 80\r\n", b"401"), ("PROXY UNKNOWN\r\n", b"401")):
            self.assertIn(status, self.connect(BALANCER, header.encode() + request_of("al@far", PASSWORD, "/metrics")).recv(12), header)
        self.assertRaises(ConnectionError, doors, BALANCER, {})

        self.change("far", {"networks": None})
        admin.must("POST", "topics", {"name": "t"})
        admin.must("PUT", "users/guest", {"password": PASSWORD})
        admin.must("POST", "acls", rule("t", "guest", host=INSIDE))
        self.assertEqual(doors("127.0.0.1", {"X-Forwarded-For": INSIDE}, "guest"), SHUT)
        guest = DescribedClient(admin.address, "guest@far", PASSWORD, REVERSE_PROXY)
        for named, is_shown in ((OUTSIDE, False), (INSIDE, True)):
            guest.headers["X-Forwarded-For"] = named
            self.assertEqual([b'"t"' in guest.exchange("GET", door)[1] for door in DOORS[1:]], [is_shown] * 2, named)
        eventually("the sizes are shown", lambda: b"kafka_log_log_size{" in admin.exchange("GET", "/metrics")[1], pause=0.2)
        self.assertEqual([name in guest.exchange("GET", "/metrics")[1] for name in (b"logendoffset{", b"log_size")], [True, False])

    def test_the_limits_of_logins_and_connections_apply(self) -> None:
        user = self.add_tenant("small", {"max.connections": 0, "max.logins.per.second": 1})
        for door in DOORS[1:]:
            self.assertIn(b"limit of connections", user.exchange("GET", door)[1])
        sources = (f"127.0.{1 + number // 250}.{1 + number % 250}" for number in range(1000))
        self.assertIn(429, (DescribedClient(user.address, "al@small", PASSWORD, source).status("/") for source in sources))
        self.assertEqual(user.status("/"), 200)

    def test_a_response_in_progress_ends_with_its_login(self) -> None:
        kafka = self.enterContext(contextlib.closing(Client(self.broker.address)))
        self.set_staff("left:viewer=p", "lowered=p", "stays:viewer=p")
        removals: dict[str, Callable[[], object]] = {
            "deleted": lambda: self.operator.must("DELETE", "tenants/deleted/users/al"),
            "changed": lambda: self.operator.must("PUT", "tenants/changed/users/al", {"password": "new"}),
            "suspended": lambda: self.operator.must("PATCH", "tenants/suspended", {"state": "suspended"}),
            "outside": lambda: self.change("outside", {"networks": INSIDE}),
            "nameless": lambda: self.change("nameless", {"server.names": None}),
            "kept": lambda: self.change("kept", {"max.topics": 5})}
        records = record_batch([b"x" * RECORD_BYTES], NOW_MS, is_gzipped=True)
        for name in removals:
            self.add_tenant(name)
            kafka.must("CreateTopics", topics=[topic(f"{name}__t")])
            kafka.must("Produce", 12, **one_batch(f"{name}__t", records))
        eventually("the staff is known", lambda: DescribedClient(self.operator.address, "stays", "p").status("/") == 200)
        readers = {name: (f"al@{name}", PASSWORD, "t") for name in removals}
        readers |= {name: (name, "p", "kept__t") for name in ("left", "lowered", "stays")}
        responses = {}
        for name, (user, password, read) in readers.items():
            target = f"/api/v1/topics/{read}/messages?limit=1&bytes={RECORD_BYTES}"
            connection = self.connect("127.0.0.1", request_of(user, password, target))
            responses[name] = connection, self.enterContext(http.client.HTTPResponse(connection))
            responses[name][1].begin()
            self.assertEqual(responses[name][1].status, 200, name)
        for remove in removals.values():
            remove()
        self.set_staff("lowered:metrics=p", "stays:viewer=p")
        for name in readers.keys() - {"kept", "stays"}:
            is_reset = functools.partial(responses[name][0].getsockopt, socket.SOL_SOCKET, socket.SO_ERROR)
            eventually(f"the response of {name} ends", is_reset, seconds=30)  # The time limit of a response is 60 s.
        for name in ("kept", "stays"):
            self.assertGreater(len(responses[name][1].read()), RECORD_BYTES)
        self.assertEqual([DescribedClient(self.operator.address, name, "p").status() for name in ("left", "lowered")], [401, 403])

    def test_a_proxy_follows_its_listeners_and_its_file(self) -> None:
        user = DescribedClient(Console().address, "al@near", PASSWORD)
        settings: dict[str, str | int] = {
            **self.admin_settings(user.address), **self.authority.server("proxy").key_settings("PEM"), "muir.tenants.listeners": "IN",
            "sasl.enabled.mechanisms": SHA_512, "muir.tenant.near.secret": "s" * 16, "muir.tenant.near.listeners": "IN",
            "muir.tenant.near.scram.al": f"{SHA_512}=[name=al,password={PASSWORD}]"}
        with Proxy(self.folder / "proxy", self.broker.address, settings, {"IN": "SASL_SSL"}) as proxy:
            changes: list[dict[str, str | int]] = [
                {"sasl.enabled.mechanisms": SHA_256}, {"muir.tenant.near.networks": INSIDE},
                {"muir.tenant.near.ssl.truststore.certificates": self.authority.pem(), "muir.tenant.near.ssl.client.auth": "required"}]
            for change in changes:
                for added, status in (({}, 200), (change, 401)):
                    proxy.reload(settings | added)
                    self.assertEqual(user.status("/metrics"), status, list(change))


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/tenant-audit tier=deep seconds=240
"""The audit files of tenants, whose clients come by SNI, by their principal, and with a certificate."""

import pathlib
import ssl
import tempfile
import unittest

from harness.broker_process import Broker
from harness.commands import must_muir
from harness.kafka_messages import create_topic
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.security.certificates import Authority
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, log_in
from harness.security.sasl_broker import PLAIN_MODULE

SCRAM = "SCRAM-SHA-256"
TOPIC_AUTHORIZATION_FAILED = 29


class TenantAudit(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tenant-audit-")))
        cls.directory = folder / "audit"
        cls.authority = Authority(folder / "certificates")
        cls.broker = cls.enterClassContext(Broker(folder / "broker", "muir", listeners={"LOGIN": "SASL_SSL", "MUTUAL": "SSL"}, settings={
            **cls.authority.server("broker").key_settings("PEM"), **cls.authority.trust_settings("PEM"),
            "listener.name.mutual.ssl.client.auth": "required", "sasl.enabled.mechanisms": f"PLAIN,{SCRAM}",
            "listener.name.login.plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_pat="pass" user_nonmember="pass";',
            "muir.tenants.listeners": "LOGIN,MUTUAL", "muir.tenants.audit.dir": cls.directory,
            "muir.tenants.audit.allowed": "true", "connection.failed.authentication.delay.ms": 0}))

    def tenant(self, *arguments: str) -> str:
        return must_muir("tenant", *arguments, "-b", self.broker.address)

    def create(self, name: str, *options: str) -> pathlib.Path:
        """Returns the audit file of a new tenant with the users admin and guest."""
        self.tenant("create", name, "--set", f"server.names={name}.example", "--set", "super.users=User:admin",
                    "--user", f"admin:{name}", "--user", f"guest:{name}", *options)
        described = dict(line.split("=", 1) for line in self.tenant("describe", name).splitlines())
        return self.directory / f"{name}.{described['cluster.id']}.log"

    def context(self) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.authority.certificate)
        context.check_hostname = False
        return context

    def connect(self, server_name: str | None, listener: str = "LOGIN", context: ssl.SSLContext | None = None,
                session: ssl.SSLSession | None = None) -> RawConnection:
        connection = self.enterContext(RawConnection(self.broker.addresses[listener], SECONDS_MAX))
        connection.socket = (context or self.context()).wrap_socket(connection.socket, server_hostname=server_name, session=session)
        return connection

    def logged_in(self, tenant: str, user: str) -> RawConnection:
        connection = self.connect(f"{tenant}.example".upper())
        self.assertEqual(log_in(connection, SCRAM, user, tenant)[0], 0)
        return connection

    def lines_until(self, file: pathlib.Path, text: str) -> list[str]:
        """Waits for a line with this text.  Returns all lines without their time."""
        eventually(f"{file.name} has {text!r}", lambda: file.exists() and text in file.read_text())
        return [line.split("] ", 1)[1] for line in file.read_text().splitlines()]

    def test_each_tenant_reads_its_own_events_with_its_own_names(self) -> None:
        files = {name: self.create(name) for name in ("acme", "zenith")}
        self.assertEqual(create_topic(self.logged_in("zenith", "guest"), "plans"), TOPIC_AUTHORIZATION_FAILED)
        self.assertEqual(log_in(self.connect("acme.example"), SCRAM, "guest", "zenith")[0], SASL_AUTHENTICATION_FAILED)
        self.assertEqual(create_topic(self.logged_in("acme", "admin"), "orders"), 0)
        self.assertEqual(create_topic(self.logged_in("acme", "guest"), "refused"), TOPIC_AUTHORIZATION_FAILED)
        lines = self.lines_until(files["acme"], "refused")
        self.assertRegex(lines[0], f"^INFO Principal = User:guest is Denied login from host = 127.0.0.1 with mechanism = {SCRAM} for ")
        self.assertEqual(lines[1], f"INFO Principal = User:admin is Allowed login from host = 127.0.0.1 with mechanism = {SCRAM}")
        self.assertRegex("\n".join(lines), "DEBUG Principal = User:admin is Allowed operation = .* for request = CREATE_TOPICS")
        denial = ("INFO Principal = User:guest is Denied operation = CREATE from host = 127.0.0.1 on resource = "
                  "Topic:LITERAL:refused for request = CREATE_TOPICS based on rule DefaultDeny")
        self.assertIn(denial, lines)
        self.assertNotRegex("\n".join(lines), "plans|zenith|acme")
        self.assertNotRegex("\n".join(self.lines_until(files["zenith"], "plans")), "refused|orders|admin|Denied login|acme|zenith")
        self.assertIn(f"{denial} tenant=acme\n", self.broker.log.read_text())
        self.assertRegex(self.broker.log.read_text(), r"Failed authentication .* tenant=acme user=\w+ ")

    def test_the_right_password_of_a_user_outside_the_tenant_looks_like_a_wrong_one(self) -> None:
        file = self.create("curious")
        for password in ("pass", "wrong"):
            self.assertEqual(log_in(self.connect("curious.example"), "PLAIN", "nonmember", password)[0], SASL_AUTHENTICATION_FAILED)
        self.logged_in("curious", "admin")
        right, wrong, _ = self.lines_until(file, "User:admin")
        self.assertEqual(right, wrong)

    def test_a_tenant_gets_the_logins_of_its_principals(self) -> None:
        file = self.create("listed", "--set", "principals=User:pat;User:CN=carl")
        self.assertEqual(log_in(self.connect(None), "PLAIN", "pat", "wrong")[0], SASL_AUTHENTICATION_FAILED)
        self.assertEqual(log_in(self.connect(None), "PLAIN", "pat", "pass")[0], 0)
        carl, context = self.authority.issue("carl", "/CN=carl"), self.context()
        context.load_cert_chain(carl.certificate, carl.key)
        self.connect(None, "MUTUAL", context)
        self.assertEqual([line.split(" from ")[0] for line in self.lines_until(file, "mechanism = SSL")], [
            "INFO Principal = User:pat is Denied login", "INFO Principal = User:pat is Allowed login",
            "INFO Principal = User:CN=carl is Allowed login"])

    def test_a_certificate_that_no_tenant_admits_may_not_begin_a_large_request(self) -> None:
        nobody, context = self.authority.issue("nobody", "/CN=nobody"), self.context()
        context.load_cert_chain(nobody.certificate, nobody.key)
        connection = self.connect(None, "MUTUAL", context)
        connection.send_raw((1 << 20).to_bytes(4, "big"))
        eventually("the size is logged", lambda: f"above the limit size={1 << 20} " in self.broker.log.read_text())

    def test_a_tls_session_does_not_carry_its_tenant_to_another_name(self) -> None:
        for name in ("first", "second"):
            self.create(name)
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            context = self.context()
            context.maximum_version = version
            for name in ("first", "second"):
                earlier = self.connect("first.example", context=context)
                self.assertEqual(log_in(earlier, SCRAM, "admin", "first")[0], 0)
                connection = self.connect(f"{name}.example", context=context, session=earlier.socket.session)
                self.assertEqual(connection.socket.session_reused, name == "first")
                self.assertEqual(log_in(connection, SCRAM, "admin", name)[0], 0)

    def test_a_proxy_writes_the_same_files_with_the_address_of_a_proxy_header(self) -> None:
        folder = self.directory.parent / "proxy"
        settings = {"muir.tenants.listeners": "PLAINTEXT", "muir.tenants.audit.dir": str(folder / "audit"),
                    "muir.proxy.protocol.listeners": "PLAINTEXT", "muir.tenant.far.listeners": "PLAINTEXT",
                    "muir.tenant.far.secret": "at least sixteen bytes", "muir.tenant.far.super.users": "User:admin"}
        with Proxy(folder, self.broker.address, settings) as proxy, RawConnection(proxy.address, SECONDS_MAX) as connection:
            connection.send_raw(b"PROXY TCP4 192.0.2.7 127.0.0.1 5000 9092\r\n")
            self.assertEqual(create_topic(connection, "refused"), TOPIC_AUTHORIZATION_FAILED)
        (file,) = (folder / "audit").glob("far.*.log")
        self.assertIn("Denied operation = CREATE from host = 192.0.2.7 on resource = Topic:LITERAL:refused ", file.read_text())

    def test_a_directory_that_was_moved_away_is_created_again(self) -> None:
        file = self.create("moved")
        file.parent.rename(file.parent.with_name("moved-audit"))
        self.logged_in("moved", "admin")
        self.lines_until(file, "User:admin")

    def test_deletion_removes_the_file_and_a_successor_begins_a_new_one(self) -> None:
        file, neighbour = self.create("brief"), self.create("brief-2")
        for name, path in (("brief", file), ("brief-2", neighbour)):
            self.logged_in(name, "guest").socket.close()
            self.lines_until(path, "User:guest")
        self.tenant("delete", "brief", "--yes")
        successor = self.create("brief")
        self.logged_in("brief", "admin")
        eventually("the audit log is deleted", lambda: not file.exists())
        self.assertEqual(len(self.lines_until(successor, "User:admin")), 1)
        self.assertTrue(neighbour.exists())


if __name__ == "__main__":
    unittest.main()

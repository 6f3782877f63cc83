#!/usr/bin/env python3
# test compat/temporary-login-failures tier=deep seconds=200
"""A temporary failure of authentication closes the connection of librdkafka.  Other clients get NETWORK_EXCEPTION."""

import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.broker_process import Broker, die_with_parent
from harness.commands import kcat, must_muir
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.schema_client import try_call
from harness.security.logins import PLAIN_MODULE
from harness.security.raw_login import NETWORK_EXCEPTION, SASL_AUTHENTICATION_FAILED, log_in
from security.directory import add_to_sasldb

USER, PASSWORD = "carol", "secret"
LIBRDKAFKA = [("librdkafka", "2.0.2"), ("confluent-kafka-go", "2.3.0"), ("waterdrop", "v2.7.0-rdkafka-ruby-v0.15.1")]
OTHERS = [("apache-kafka-java", "3.9.0"), ("muir", "1"), ("sarama", "1.43")]
CLOSED = None


class LoginCase(unittest.TestCase):
    def connect(self, address: str, software: tuple[str, str]) -> RawConnection:
        connection = self.enterContext(RawConnection(address, SECONDS_MAX))
        response = try_call(connection, "ApiVersions", 3, client_software_name=software[0], client_software_version=software[1])
        self.assertEqual(response.error_number, 0)
        return connection

    def error_of(self, connection: RawConnection, password: str = PASSWORD) -> int | None:
        response = log_in(connection, "PLAIN", USER, password)
        return response[0] if response else CLOSED


class MissingPasswordFile(LoginCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="temporary-failures-")))
        self.users = folder / "sasldb"
        add_to_sasldb(self.users, USER, PASSWORD)
        settings = {"sasl.enabled.mechanisms": "PLAIN", "muir.sasl.plain.verifier": "sasldb", "muir.sasl.plain.verifier.path": self.users,
                    "connection.failed.authentication.delay.ms": 0, "connections.max.reauth.ms": 3_600_000, "muir.shards": 2}
        listeners = {"LOGIN": "SASL_PLAINTEXT"}
        self.broker = self.enterContext(Broker(folder / "broker", "muir", settings, listeners=listeners))
        login = self.broker.addresses["LOGIN"]
        passthrough = {"muir.proxy.credentials": "passthrough", "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT"}
        proxies = [Proxy(folder / "checks", self.broker.address, settings, listeners),
                   Proxy(folder / "passes", login, passthrough, listeners)]
        self.addresses = [login, *(self.enterContext(proxy).address for proxy in proxies)]

    def test_only_librdkafka_gets_no_response(self) -> None:
        clients = [(address, software) for address in self.addresses for software in LIBRDKAFKA + OTHERS]
        renewing = {client: self.connect(*client) for client in clients}
        for client in clients:
            self.assertEqual(self.error_of(renewing[client]), 0, client)
            self.assertEqual(self.error_of(self.connect(*client), "wrong"), SASL_AUTHENTICATION_FAILED, client)
        self.users.unlink()
        for client in clients:
            expected = CLOSED if client[1] in LIBRDKAFKA else NETWORK_EXCEPTION
            self.assertEqual([self.error_of(self.connect(*client)), self.error_of(renewing[client])], [expected] * 2, client)

    def test_librdkafka_sees_a_lost_connection_and_writes_its_record_later(self) -> None:
        login = ["-Xsecurity.protocol=SASL_PLAINTEXT", "-Xsasl.mechanism=PLAIN", f"-Xsasl.username={USER}", f"-Xsasl.password={PASSWORD}"]
        for number, address in enumerate(self.addresses):
            moved, log = self.users.rename(self.users.with_name("moved")), self.users.with_name(f"kcat-{number}.log")
            writer = self.enterContext(subprocess.Popen(
                ["kcat", "-P", "-E", "-b", address, "-t", "orders", *login], stdin=subprocess.PIPE, text=True,
                stderr=self.enterContext(log.open("w")), preexec_fn=die_with_parent))
            self.addCleanup(writer.kill)
            eventually(log.read_text, lambda log=log: "Disconnected" in log.read_text())
            moved.rename(self.users)
            writer.communicate(address, SECONDS_MAX)
            self.assertNotIn("unavailable", log.read_text())
        self.assertEqual(kcat(self.broker.address, "-C", "-e", "-t", "orders").split(), self.addresses)


class TenantAtItsLimit(LoginCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="temporary-failures-")))
        users = f'{PLAIN_MODULE} required user_{USER}="{PASSWORD}";'
        settings = {"sasl.enabled.mechanisms": "PLAIN", "muir.tenants.listeners": "SMALL", "muir.shards": 2,
                    **{f"listener.name.{name}.plain.sasl.jaas.config": users for name in ("small", "login")}}
        listeners = {"SMALL": "SASL_PLAINTEXT", "LOGIN": "SASL_PLAINTEXT"}
        broker = self.enterContext(Broker(folder / "broker", "muir", settings, listeners=listeners))
        must_muir("tenant", "create", "small", "--set=listeners=SMALL", "--set=max.connections=1", "-b", broker.address)
        settings |= {"muir.tenant.small.listeners": "SMALL", "muir.tenant.small.secret": "s" * 32, "muir.tenant.small.max.connections": 1}
        passthrough = {"muir.proxy.credentials": "passthrough", "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT"}
        self.checking = self.enterContext(Proxy(folder / "checks", broker.address, settings, listeners | {"LOGIN": "PLAINTEXT"}))
        passing = self.enterContext(Proxy(folder / "passes", broker.addresses["LOGIN"], settings | passthrough, listeners))
        self.logs = {broker.addresses["SMALL"]: broker.log, self.checking.address: self.checking.log, passing.address: passing.log}

    def test_librdkafka_gets_no_response_and_the_log_has_the_cause(self) -> None:
        for address, log in self.logs.items():
            self.assertEqual(self.error_of(self.connect(address, LIBRDKAFKA[0])), 0, address)
            self.assertEqual(self.error_of(self.connect(address, LIBRDKAFKA[0])), CLOSED, address)
            eventually(log.read_text, lambda log=log: re.search("Failed authentication.*max.connections", log.read_text()))
            self.assertEqual(self.error_of(self.connect(address, OTHERS[0])), NETWORK_EXCEPTION, address)

    def test_a_proxy_lists_the_software_of_a_client(self) -> None:
        self.assertEqual(self.error_of(self.connect(self.checking.address, LIBRDKAFKA[0])), 0)
        listed = must_muir("connection", "list", "--tenant", "small", "--output", "json", "-b", self.checking.address_of("LOGIN"))
        self.assertEqual([one["software"] for one in json.loads(listed)["connections"]], ["librdkafka 2.0.2"])


if __name__ == "__main__":
    unittest.main()

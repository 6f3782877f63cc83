#!/usr/bin/env python3
# test compat/proxy-protocol tier=deep seconds=240
"""Listeners that require a header of the PROXY protocol.  Apache Kafka has none."""

import pathlib
import select
import socket
import ssl
import struct
import tempfile
import time
import unittest

from harness.broker_process import Broker
from harness.polling import SECONDS_MAX, eventually
from harness.raw_connection import RawConnection, api_versions_request
from harness.schema_client import call_once
from harness.security.certificates import Authority

DESCRIBE_CONFIGS = 32
TOPIC, LITERAL, ALL, ALLOW = 2, 3, 2, 3
UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED = 3, 29
BEFORE_HEADER_MAX = 256
SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"
ALLOWED, ALLOWED_IPV6, LIMITED = "192.0.2.7", "2001:db8:0:0:0:0:0:7", "192.0.2.9"


def version_1(host: str) -> bytes:
    return (f"PROXY TCP6 {host} ::1 5000 9092\r\n" if ":" in host else f"PROXY TCP4 {host} 127.0.0.1 5000 9092\r\n").encode()


def version_2(host: str) -> bytes:
    family, protocol = (socket.AF_INET6, 0x21) if ":" in host else (socket.AF_INET, 0x11)
    rest = socket.inet_pton(family, host) * 2 + struct.pack(">HH", 5000, 9092) + b"\x04\x00\x01x"
    return SIGNATURE + struct.pack(">BBH", 0x21, protocol, len(rest)) + rest


def is_served(connection: RawConnection) -> bool:
    try:
        return connection.call(api_versions_request()) is not None
    except ConnectionError:
        return False


def topic_error(connection: RawConnection) -> int:
    """Returns the error of DescribeConfigs for a topic that does not exist, and that only some hosts may describe."""
    resources = [{"resource_type": TOPIC, "resource_name": "guarded", "configuration_keys": None}]
    return call_once(connection, "DescribeConfigs", 1, resources=resources).results[0].error_number


class ProxyProtocol(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proxy-protocol-")))
        cls.authority = Authority(cls.folder / "certificates")
        cls.broker = cls.enterClassContext(cls.new_broker("shared", {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found": "true", "max.connections.per.ip.overrides": f"{LIMITED}:1"}))
        acls = [{"resource_type": TOPIC, "resource_name": "guarded", "resource_pattern_type": LITERAL, "principal": "User:ANONYMOUS",
                 "host": host, "operation": ALL, "permission_type": ALLOW} for host in (ALLOWED, ALLOWED_IPV6)]
        with RawConnection(cls.broker.address, SECONDS_MAX) as operator:
            call_once(operator, "CreateAcls", 1, creations=acls)
            eventually("the ACLs apply", lambda: topic_error(operator) == TOPIC_AUTHORIZATION_FAILED)

    @classmethod
    def new_broker(cls, name: str, settings: dict[str, str]) -> Broker:
        return Broker(cls.folder / name, listeners={"OPEN": "PLAINTEXT", "TLS": "SSL"}, kind="muir", settings={
            **cls.authority.server(name).key_settings("PEM"), "muir.proxy.protocol.listeners": "OPEN,tls",
            "muir.proxy.protocol.trusted.networks": "127.0.0.1/32", "muir.proxy.protocol.timeout.ms": "600000", **settings})

    def connect(self, header: bytes, listener: str = "OPEN", broker: Broker | None = None) -> RawConnection:
        address = (broker or self.broker).addresses[listener].replace("localhost", "127.0.0.1")
        connection = self.enterContext(RawConnection(address, SECONDS_MAX))
        connection.send_raw(header)
        return connection

    def assert_logged(self, text: str) -> None:
        eventually(f"the log has {text!r}", lambda: text in self.broker.log.read_text())

    def test_acls_and_the_log_use_the_address_in_the_header(self) -> None:
        for header in (version_1, version_2):
            for host in (ALLOWED, ALLOWED_IPV6):
                self.assertEqual(topic_error(self.connect(header(host))), UNKNOWN_TOPIC_OR_PARTITION)
            self.assertEqual(topic_error(self.connect(header("192.0.2.8"))), TOPIC_AUTHORIZATION_FAILED)
        self.assert_logged("is Denied operation = DESCRIBE_CONFIGS from host = 192.0.2.8 ")

    def test_the_header_comes_before_tls(self) -> None:
        connection = self.connect(version_2(ALLOWED), "TLS")
        context = ssl.create_default_context(cafile=self.authority.certificate)
        connection.socket = context.wrap_socket(connection.socket, server_hostname="localhost")
        self.assertEqual(topic_error(connection), UNKNOWN_TOPIC_OR_PARTITION)

    def test_a_header_may_arrive_in_pieces_and_with_the_first_request(self) -> None:
        request = api_versions_request()
        for header in (version_1(ALLOWED), version_2(ALLOWED)):
            connection = self.connect(b"")
            connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for byte in header[:-1]:
                connection.send_raw(bytes([byte]))
                time.sleep(0.002)
            connection.send_raw(header[-1:] + struct.pack(">i", len(request)) + request)
            self.assertIsNotNone(connection.receive())
            self.assertEqual(topic_error(connection), UNKNOWN_TOPIC_OR_PARTITION)

    def test_a_health_check_has_the_address_of_its_socket(self) -> None:
        for header in (b"PROXY UNKNOWN\r\n", SIGNATURE + b"\x20\0\0\0"):
            self.assertEqual(topic_error(self.connect(header)), TOPIC_AUTHORIZATION_FAILED)

    def test_the_limit_of_an_address_counts_the_client(self) -> None:
        first = self.connect(version_1(LIMITED))
        self.assertTrue(is_served(first))
        self.assertFalse(is_served(self.connect(version_2(LIMITED))))
        self.assertTrue(is_served(self.connect(version_2(ALLOWED))))
        first.socket.close()
        eventually("the address is below its limit", lambda: is_served(self.connect(version_2(LIMITED))))

    def test_the_header_is_required(self) -> None:
        self.assertFalse(is_served(self.connect(b"")))
        self.assert_logged("does not begin with a header of the PROXY protocol")
        self.assertIsNone(self.connect(SIGNATURE + b"\x21\x11\xff\xff").receive())
        self.assert_logged("the header is larger than 4096 bytes")
        unfinished = self.connect(b"PROXY TCP4")
        unfinished.socket.shutdown(socket.SHUT_WR)
        self.assertIsNone(unfinished.receive())
        self.assert_logged("the connection ended within the header")

    def test_only_trusted_networks_may_send_one(self) -> None:
        connection = self.connect(b"")
        address = connection.socket.getpeername()
        connection.socket.close()
        connection.socket = socket.create_connection(address, SECONDS_MAX, source_address=("127.0.0.2", 0))
        connection.send_raw(version_1(ALLOWED))
        self.assertFalse(is_served(connection))
        self.assert_logged('not in muir.proxy.protocol.trusted.networks" peer=127.0.0.2')

    def test_other_listeners_take_it_for_a_malformed_request(self) -> None:
        for header in (version_1, version_2):
            with RawConnection(self.broker.address, SECONDS_MAX) as connection:
                connection.send_raw(header(ALLOWED))
                self.assertIsNone(connection.receive())

    def test_a_silent_peer_delays_neither_clients_nor_the_shutdown(self) -> None:
        with self.new_broker("silent", {}) as broker:
            silent = self.connect(b"PROXY ", broker=broker)
            self.assertTrue(is_served(self.connect(version_1(ALLOWED), broker=broker)))
            self.assertEqual(select.select([silent.socket], [], [], 0)[0], [])
        self.assertIsNone(silent.receive())

    def test_silent_peers_beyond_the_limit_wait_until_the_first_time_out(self) -> None:
        with self.new_broker("limit", {"muir.proxy.protocol.timeout.ms": "1500"}) as broker:
            silent = [self.connect(b"", broker=broker) for _ in range(BEFORE_HEADER_MAX)]
            self.assertTrue(is_served(self.connect(version_1(ALLOWED), broker=broker)))
            self.assertEqual(select.select([silent[0].socket], [], [], 0)[0], [silent[0].socket])
            self.assertEqual({connection.receive() for connection in silent}, {None})
        self.assertIn("no header within muir.proxy.protocol.timeout.ms", broker.log.read_text())

    def test_wrong_settings_stop_the_start(self) -> None:
        for key, value, error in (("listeners", "OPNE", "names OPNE, which is not in listeners"),
                                  ("trusted.networks", "10.0.0.0/33", "'10.0.0.0/33', which is neither"),
                                  ("trusted.networks", "", "is empty")):
            with self.assertRaisesRegex(RuntimeError, error):
                self.new_broker("wrong", {f"muir.proxy.protocol.{key}": value}).start()


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/tenant-connections tier=deep seconds=600
"""Clients that vanish without closing their connections use up neither their tenant's max.connections nor all descriptors."""

import ctypes
import fcntl
import pathlib
import re
import resource
import socket
import struct
import subprocess
import tempfile
import termios
import unittest

from harness.broker_process import Broker
from harness.commands import must_muir
from harness.kafka_messages import FETCH_VERSION, create_topic, fetch
from harness.polling import SECONDS_MAX, eventually
from harness.raw_connection import RawConnection, api_versions_request
from harness.schema_client import request_frame
from harness.security.raw_login import log_in

SCRAM = "SCRAM-SHA-256"
SO_ATTACH_FILTER = 26
BPF_RETURN_CONSTANT = 6
UNREAD_RESPONSES = 3000  # More than the receive buffer of a client holds.
FETCH_WAIT_MS = 5000
NEXT_PROBE_IN_10_TO_20_SECONDS = re.compile(r"keepalive,(1\d|20)sec")
WAIT_SECONDS_MAX = 100  # Far below connections.max.idle.ms.


def waiting_fetch_request(topic: str) -> bytes:
    topics = [{"topic": topic, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1000}]}]
    return request_frame("Fetch", FETCH_VERSION, max_wait_ms=FETCH_WAIT_MS, min_bytes=1, max_bytes=1000, topics=topics)


def vanish(connection: RawConnection) -> None:
    """Makes the kernel drop all packets that the client receives.  Its end of the connection then sends nothing more."""
    connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
    eventually("all sent bytes are acknowledged", lambda: not any(fcntl.ioctl(connection.socket, termios.TIOCOUTQ, bytes(4))))
    program = ctypes.create_string_buffer(struct.pack("HBBI", BPF_RETURN_CONSTANT, 0, 0, 0))
    connection.socket.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(program)))


def end_at_broker(connection: RawConnection) -> str:
    """Returns the kernel's description of the broker's socket with its timer.  It is empty if the socket is closed."""
    ends = f"( sport = :{connection.socket.getpeername()[1]} and dport = :{connection.socket.getsockname()[1]} )"
    return subprocess.check_output(["ss", "-Htno", "state", "established", ends], text=True, timeout=SECONDS_MAX)


class TenantConnections(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tenant-connections-")))
        self.broker = self.enterContext(Broker(folder, "muir", listeners={"LOGIN": "SASL_PLAINTEXT"}, settings={
            "sasl.enabled.mechanisms": SCRAM, "muir.tenants.listeners": "LOGIN", "muir.request.progress.timeout.ms": 0}))
        must_muir("tenant", "create", "acme", "-b", self.broker.address, "--user", "admin:secret", "--set", "listeners=LOGIN", "--set",
                  "super.users=User:admin", "--set", "max.connections=4")

    def try_to_connect(self) -> RawConnection | None:
        connection = self.enterContext(RawConnection(self.broker.addresses["LOGIN"], SECONDS_MAX))
        return connection if log_in(connection, SCRAM, "admin", "secret")[0] == 0 else None

    def test_closes_the_connections_of_vanished_clients_and_no_others(self) -> None:
        idle, not_reading, vanished_idle, vanished_fetching = (self.try_to_connect() for _ in range(4))
        self.assertEqual(create_topic(idle, "empty"), 0)
        eventually("the topic has a leader", lambda: fetch(idle, "empty", 0, 0)[0] == 0)
        for _ in range(UNREAD_RESPONSES):
            not_reading.send(api_versions_request())
        vanished_fetching.send(waiting_fetch_request("empty"))
        vanish(vanished_fetching)
        vanish(vanished_idle)
        self.assertIsNone(self.try_to_connect())
        eventually("the rejection is logged", lambda: "during=authentication" in self.broker.log.read_text())

        for _ in range(2):
            eventually("the tenant admits another client", self.try_to_connect, WAIT_SECONDS_MAX, pause=1)

        self.assertIsNone(self.try_to_connect())
        for _ in range(UNREAD_RESPONSES):
            self.assertIsNotNone(not_reading.receive())
        for connection in (idle, not_reading):
            self.assertIsNotNone(connection.call(api_versions_request()))

    def test_closes_those_of_any_vanished_client_if_no_descriptor_is_left(self) -> None:
        def connect() -> RawConnection:
            return self.enterContext(RawConnection(self.broker.address, WAIT_SECONDS_MAX))

        idle, not_reading, *vanished = (connect() for _ in range(12))
        self.assertEqual(create_topic(idle, "empty"), 0)
        eventually("the topic has a leader", lambda: fetch(idle, "empty", 0, 0)[0] == 0)
        for connection in (not_reading, *vanished):
            self.assertIsNotNone(connection.call(api_versions_request()))
        for _ in range(UNREAD_RESPONSES):
            not_reading.send(api_versions_request())
        vanished[0].send(waiting_fetch_request("empty"))
        for connection in vanished:
            vanish(connection)
        pid = self.broker.process.pid
        limit = 1 + max(int(path.name) for path in pathlib.Path(f"/proc/{pid}/fd").iterdir())
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))
        while "Too many open files" not in self.broker.log.read_text():
            self.assertIsNotNone(connect().call(api_versions_request()))

        for connection in vanished:
            eventually("the broker closes its end", lambda one=connection: not end_at_broker(one), WAIT_SECONDS_MAX, pause=1)
        eventually("the urgent probes end", lambda: NEXT_PROBE_IN_10_TO_20_SECONDS.search(end_at_broker(idle)), WAIT_SECONDS_MAX, pause=1)

        self.assertIsNotNone(connect().call(api_versions_request()))
        for _ in range(UNREAD_RESPONSES):
            self.assertIsNotNone(not_reading.receive())
        for connection in (idle, not_reading):
            self.assertIsNotNone(connection.call(api_versions_request()))

    def test_closes_those_of_vanished_clients_that_fill_max_connections(self) -> None:
        self.broker.stop()
        self.broker.settings["listener.name.login.max.connections"] = "2"
        self.broker.settings["muir.authentication.timeout.ms"] = "0"
        self.broker.start()
        idle, vanished = (self.enterContext(RawConnection(self.broker.addresses["LOGIN"], WAIT_SECONDS_MAX)) for _ in range(2))
        self.assertIsNotNone(vanished.call(api_versions_request()))
        vanish(vanished)

        for connection in (self.enterContext(RawConnection(self.broker.addresses["LOGIN"], WAIT_SECONDS_MAX)), idle):
            self.assertIsNotNone(connection.call(api_versions_request()))


if __name__ == "__main__":
    unittest.main()

"""A broker that a test of the proxy plays itself."""

import socket
import struct
import unittest

from harness.kafka_messages import string
from harness.polling import SECONDS_MAX
from harness.proxy_process import Settings
from harness.raw_connection import RawConnection

TENANT: Settings = {"muir.tenants.listeners": "PLAINTEXT", "muir.tenant.acme.listeners": "PLAINTEXT",
                    "muir.tenant.acme.secret": "0123456789abcdef", "muir.proxy.tenants.topic": ""}


class Accepted(RawConnection):  # type: ignore[misc]
    """The broker's side of a connection."""

    def __init__(self, accepted: socket.socket) -> None:
        self.socket = accepted
        self.socket.settimeout(SECONDS_MAX)

    def respond(self, body: bytes) -> bytes:
        """Responds to the next request, and returns it."""
        request: bytes = self.receive()
        self.send(request[4:8] + body)
        return request


class FakeBroker:
    def __init__(self, test: unittest.TestCase) -> None:
        self.test = test
        self.listener = test.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.listener.settimeout(SECONDS_MAX)
        self.port: int = self.listener.getsockname()[1]

    def accept(self) -> Accepted:
        accepted: Accepted = self.test.enterContext(Accepted(self.listener.accept()[0]))
        return accepted


def metadata_body(ports: dict[int, int], host: str = "127.0.0.1") -> bytes:
    brokers = b"".join(struct.pack(">i", node) + string(host) + struct.pack(">ih", port, -1) for node, port in ports.items())
    return struct.pack(">ii", 0, len(ports)) + brokers + struct.pack(">hii", -1, -1, 0)


def versions_body(error: int, versions: dict[int, tuple[int, int]]) -> bytes:
    return struct.pack(">hi", error, len(versions)) + b"".join(struct.pack(">hhh", key, *span) for key, span in versions.items())

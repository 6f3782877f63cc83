"""A broker that a test of the proxy plays itself."""

import select
import socket
import struct
import unittest

from harness.kafka_messages import METADATA, string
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

    def accept_raw(self) -> Accepted:
        accepted: Accepted = self.test.enterContext(Accepted(self.listener.accept()[0]))
        return accepted

    def accept(self, ports: dict[int, int] | None = None, cluster_id: str | None = None) -> Accepted:
        """Returns the next connection for a client, after it has told the proxy its cluster.  Closes those of health checks."""
        while True:
            accepted = self.accept_raw()
            request = accepted.receive()
            if request and request.startswith(struct.pack(">h", METADATA)):
                accepted.send(request[4:8] + metadata_body(ports or {}, cluster_id=cluster_id))
                return accepted
            accepted.socket.close()

    def has_caller(self) -> bool:
        return bool(select.select([self.listener], [], [], 0)[0])


def metadata_body(ports: dict[int, int], host: str = "127.0.0.1", cluster_id: str | None = None) -> bytes:
    brokers = b"".join(struct.pack(">i", node) + string(host) + struct.pack(">ih", port, -1) for node, port in ports.items())
    identity: bytes = struct.pack(">h", -1) if cluster_id is None else string(cluster_id)
    return struct.pack(">ii", 0, len(ports)) + brokers + identity + struct.pack(">ii", -1, 0)


def versions_body(error: int, versions: dict[int, tuple[int, int]]) -> bytes:
    return struct.pack(">hi", error, len(versions)) + b"".join(struct.pack(">hhh", key, *span) for key, span in versions.items())

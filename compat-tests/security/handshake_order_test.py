#!/usr/bin/env python3
# test compat/handshake-order tier=deep seconds=300
"""The broker serves the TLS handshakes of a crowd from both ends of their queue."""

import contextlib
import os
import pathlib
import select
import signal
import socket
import ssl
import tempfile
import unittest

from harness.broker_process import Broker
from harness.freezing import freeze
from harness.polling import SECONDS_MAX
from harness.schema_client import Client
from harness.security.certificates import Authority

CLIENTS = 200


def client_hello(context: ssl.SSLContext) -> bytes:
    sent = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), sent).do_handshake()
    return sent.read()


class HandshakeOrder(unittest.TestCase):
    def test_the_oldest_and_the_newest_come_before_the_middle(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="handshake-order-")))
        authority = Authority(folder / "certificates")
        settings = {**authority.server("broker").key_settings("PEM"), "muir.shards": 1, "muir.authentication.timeout.ms": 600_000}
        broker = self.enterContext(Broker(folder / "broker", "muir", settings, listeners={"TLS": "SSL"}))
        context = ssl.create_default_context(cafile=authority.certificate)
        context.check_hostname = False
        host, port = broker.addresses["TLS"].rsplit(":", 1)
        crowd = [self.enterContext(socket.create_connection((host, int(port)), SECONDS_MAX)) for _ in range(CLIENTS)]
        with contextlib.closing(Client(broker.addresses["TLS"], tls=context)) as last:
            last.must("ApiVersions", 0)  # So the broker has accepted all earlier connections.

        responses = self.enterContext(select.epoll())  # It lists sockets in the order in which they became readable.
        freeze(broker.process.pid)
        try:
            for client in crowd:
                responses.register(client, select.EPOLLIN | select.EPOLLONESHOT)
                client.sendall(client_hello(context))
        finally:
            os.kill(broker.process.pid, signal.SIGCONT)
        order: list[int] = []
        while len(order) < CLIENTS:
            readable = responses.poll(SECONDS_MAX)
            self.assertTrue(readable, f"only {len(order)} clients got a response")
            order += [descriptor for descriptor, _ in readable]
        oldest, middle, newest = (order.index(crowd[index].fileno()) for index in (0, CLIENTS // 2, -1))
        self.assertLess(max(oldest, newest), middle)


if __name__ == "__main__":
    unittest.main()

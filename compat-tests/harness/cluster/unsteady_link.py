"""A piece of network in front of a listener that can be slow, lose its connections, and refuse new ones."""

import contextlib
import select
import socket
import socketserver
import threading
import time
from collections.abc import Iterator

from harness.cluster.relay import Server

PIECE_BYTES = 8192


class Link:
    def __init__(self) -> None:
        self.admits = True
        self.bytes_per_second: float | None = None
        self.connections = 0
        self.era = 0

    def forget_connections(self) -> None:
        """The open connections stay open and carry nothing.  New ones work."""
        self.era += 1

    def carry(self, near: socket.socket, far: socket.socket) -> None:
        self.connections += 1
        era = self.era
        for end in near, far:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while True:
            source = select.select([near, far], [], [])[0][0]
            data = source.recv(PIECE_BYTES)
            if not data:
                return
            if rate := self.bytes_per_second:
                time.sleep(len(data) / rate)
            if era == self.era:
                (far if source is near else near).sendall(data)


@contextlib.contextmanager
def unsteady_link(port: int, to_port: int) -> Iterator[Link]:
    """Passes bytes between `port` and `to_port` on loopback."""
    link = Link()

    class Connection(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            if link.admits:
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", to_port)) as far:
                    link.carry(self.request, far)

    with Server(("127.0.0.1", port), Connection) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield link
        finally:
            server.shutdown()

"""A relay in front of a listener that limits the rate of its responses."""

import contextlib
import socket
import socketserver
import threading
import time

from harness.cluster.relay import Server

PART_BYTES = 4096


class SlowLink:
    """Passes bytes from `port` to `to_port` on loopback.  Each connection gets `bytes_per_second` back, if that is set."""

    def __init__(self, port: int, to_port: int) -> None:
        self.bytes_per_second: int | None = None
        self.to_port = to_port
        serve = self.serve

        class Connection(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                serve(self.request)

        self.server = Server(("127.0.0.1", port), Connection)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()

    def serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.to_port)) as listener:
            threading.Thread(target=self.copy, args=(client, listener, False), daemon=True).start()
            self.copy(listener, client, True)

    def copy(self, source: socket.socket, target: socket.socket, is_limited: bool) -> None:
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while part := source.recv(PART_BYTES):
                target.sendall(part)
                if is_limited and (rate := self.bytes_per_second):
                    time.sleep(len(part) / rate)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

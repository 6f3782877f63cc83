"""A relay in front of a listener that can change responses."""

import contextlib
import socket
import socketserver
import struct
import threading
from collections.abc import Callable, Iterator


def read_frame(connection: socket.socket) -> bytes:
    """Returns a frame without its size."""
    size = connection.recv(4, socket.MSG_WAITALL)
    if len(size) < 4:
        raise ConnectionResetError
    return connection.recv(int.from_bytes(size), socket.MSG_WAITALL)


def write_frame(connection: socket.socket, frame: bytes) -> None:
    connection.sendall(struct.pack(">i", len(frame)) + frame)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


@contextlib.contextmanager
def relay(port: int, to_port: int, change: Callable[[int, bytes], bytes]) -> Iterator[None]:
    """Passes requests from `port` to `to_port` on loopback.  Clients get `change(API key, response)`."""
    class Connection(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", to_port)) as listener:
                while request := read_frame(self.request):
                    write_frame(listener, request)
                    write_frame(self.request, change(int.from_bytes(request[:2]), read_frame(listener)))

    with Server(("127.0.0.1", port), Connection) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield
        finally:
            server.shutdown()

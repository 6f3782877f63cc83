"""A relay in front of a broker that can delay one request."""

import contextlib
import queue
import socket
import socketserver
import threading
from collections.abc import Iterator

from harness.cluster.relay import Server, read_frame, write_frame


class HoldingRelay:
    """Passes frames between clients and the broker, on one connection to the broker for each of a client."""

    def __init__(self, broker: str) -> None:
        host, port = broker.rsplit(":", 1)
        self.broker = (host, int(port))
        self.address = ""
        self._key_to_hold: int | None = None
        self._held: queue.Queue[tuple[socket.socket, bytes]] = queue.Queue()

    def hold_next(self, api_key: int) -> None:
        """Keeps the next request of this API, and disconnects its client.  The broker's side stays open."""
        self._key_to_hold = api_key

    def release(self) -> bytes:
        """Delivers the held request on its original connection.  Returns the response, which no client sees."""
        upstream, request = self._held.get_nowait()
        with upstream:
            write_frame(upstream, request)
            return read_frame(upstream)

    def serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), socket.create_connection(self.broker) as upstream:
            while request := read_frame(client):
                if int.from_bytes(request[:2]) == self._key_to_hold:
                    self._key_to_hold = None
                    self._held.put((upstream.dup(), request))
                    return
                write_frame(upstream, request)
                write_frame(client, read_frame(upstream))


@contextlib.contextmanager
def holding_relay(broker: str) -> Iterator[HoldingRelay]:
    """Runs a relay on a free port of the loopback."""
    relay = HoldingRelay(broker)

    class Connection(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            relay.serve(self.request)

    with Server(("127.0.0.1", 0), Connection) as server:
        relay.address = f"127.0.0.1:{server.server_address[1]}"
        threading.Thread(target=server.serve_forever).start()
        try:
            yield relay
        finally:
            server.shutdown()

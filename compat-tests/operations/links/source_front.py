"""A server in front of a source with one broker.  It can change responses, and demand a token as Amazon MSK does."""

import contextlib
import socketserver
import struct
import threading
from collections.abc import Callable
from typing import Any

from harness.cluster.link_side import SECONDS_MAX, Side
from harness.raw_connection import RawConnection
from harness.schema_messages import APIS, Codec, Fields, is_flexible

APIS_BY_KEY = {api.key: api for api in APIS.values()}


class FrontHandler(socketserver.StreamRequestHandler):
    server: "SourceFront"
    disable_nagle_algorithm = True
    has_token = False

    def handle(self) -> None:
        with contextlib.suppress(OSError), RawConnection(self.server.broker, SECONDS_MAX) as broker:
            while (size := self.rfile.read(4)) and (response := self.respond(broker, self.rfile.read(int.from_bytes(size)))):
                self.wfile.write(len(response).to_bytes(4) + response)

    def respond(self, broker: RawConnection, frame: bytes) -> bytes | None:
        key, version, _, id_size = struct.unpack_from(">hhih", frame)
        api, accepts = APIS_BY_KEY[key], self.server.accepts
        tags = is_flexible(api.request, version)
        request = Codec(api.request, version).decode(frame[10 + max(id_size, 0) + tags:])
        header, codec = frame[4:8] + b"\0" * tags, Codec(api.response, version)
        if api.name == "SaslHandshake" and request.mechanism == "OAUTHBEARER":
            return header + codec.encode({"mechanisms": ["OAUTHBEARER"]})
        if accepts and api.name == "SaslAuthenticate":
            self.has_token = accepts(bytes(request.auth_bytes).decode().removeprefix("n,,\1auth=Bearer ").removesuffix("\1\1"))
            denial = {"error_code": "SASL_AUTHENTICATION_FAILED", "error_message": "Access denied"}
            return header + codec.encode({} if self.has_token else denial)
        if accepts and not self.has_token and api.name != "ApiVersions":
            return None
        received: bytes | None = broker.call(frame)
        if received is None or not (edit := self.server.edits.get(api.name)):
            return received
        edit(request, response := codec.decode(received[len(header):]))
        return header + codec.encode(response)


class SourceFront(socketserver.ThreadingTCPServer):
    """Create it before the source starts.  `edits` has functions of a request and its response, by the name of the API."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, source: Side, accepts: Callable[[str], bool] | None = None) -> None:
        super().__init__(("127.0.0.1", 0), FrontHandler)
        self.accepts, self.address = accepts, f"127.0.0.1:{self.server_address[1]}"
        self.edits: dict[str, Callable[[Fields, Fields], object]] = {}
        self.broker, = source.add_listener("FRONT", "PLAINTEXT").values()
        settings = source.nodes[0].settings
        settings["advertised.listeners"] = settings["advertised.listeners"].replace(self.broker, self.address)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: Any) -> None:
        self.shutdown()
        self.server_close()

"""The broker that a proxy polls, with phases that the test sets."""

import contextlib
import json
import socket
import struct
import threading
from typing import Any

from harness.fake_broker import Accepted, metadata_body
from harness.polling import eventually
from harness.schema_messages import APIS, Codec, uvarint

METADATA, API_VERSIONS, LINK_CALL = 3, 18, 44
LINK_RESOURCE, BODY_TAG, INVALID_CONFIG = 76, 7676, 40


class FakeLink:
    """Also serves as a cluster with `brokers`, for the proxy's test of its destination."""

    def __init__(self) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        self.brokers = {1: self.port}
        self.changed = threading.Condition()
        self.order: dict[str, Any] = {"phase": "copying", "version": 1, "phase_version": 1}
        self.error = ""  # A final error for each poll.
        self.error_code = INVALID_CONFIG
        self.polls: list[Any] = []
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def set(self, phase: str) -> None:
        with self.changed:
            version = self.order["version"] + 1
            self.order = {"phase": phase, "version": version, "phase_version": version}
            self.changed.notify_all()

    def is_applied(self) -> bool:
        return bool(self.polls) and self.polls[-1]["applied"] == self.order["version"]

    def confirmation(self) -> Any:
        eventually(lambda: f"the proxy applies {self.order}: {self.polls[-1:]}", self.is_applied)
        return self.polls[-1]

    def enter(self, phase: str) -> Any:
        self.set(phase)
        return self.confirmation()

    def wait_for_polls(self, count: int = 3) -> None:
        wanted = len(self.polls) + count
        eventually("the proxy polls", lambda: len(self.polls) >= wanted)

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(Accepted(self.listener.accept()[0]),), daemon=True).start()

    def _serve(self, connection: Accepted) -> None:
        with connection, contextlib.suppress(OSError):
            while request := connection.receive():
                connection.send(request[4:8] + self._respond(request))

    def _respond(self, request: bytes) -> bytes:
        key, version, _, id_size = struct.unpack_from(">hhih", request)
        if key == API_VERSIONS:
            apis = [{"api_key": api, "min_version": one, "max_version": one} for api, one in ((METADATA, 4), (LINK_CALL, 1))]
            return Codec(APIS["ApiVersions"].response, version).encode({"api_keys": apis})
        if key == METADATA:
            return metadata_body(self.brokers)
        poll = json.loads(Codec(APIS["IncrementalAlterConfigs"].request, 1).decode(request[11 + id_size:]).resources[0].unknown_tags[0])
        with self.changed:
            self.polls.append(poll)
            self.changed.wait_for(lambda: self.error or self.order["version"] > poll["version"], poll["wait_ms"] / 1000)
            body, error = json.dumps(self.order).encode(), self.error.encode()
        result = struct.pack(">h", self.error_code if error else 0) + uvarint(len(error) + 1) + error + bytes([LINK_RESOURCE, 1])
        return bytes(5) + b"\x02" + result + b"\x01" + uvarint(BODY_TAG) + uvarint(len(body)) + body + b"\0"

"""A schema registry that serves what a test puts into it, and can hang."""

import http.server
import json
import pathlib
import ssl
import threading
from typing import Any


def framed(schema_id: int, payload: bytes) -> bytes:
    """Returns a key or value as Confluent's serializers write it."""
    return b"\0" + schema_id.to_bytes(4, "big") + payload


class RegistryHandler(http.server.BaseHTTPRequestHandler):
    server: "FakeRegistry"

    def do_GET(self) -> None:
        path = self.path.partition("?")[0]
        self.server.requests.append(path)
        self.server.responds.wait()
        is_allowed = self.headers["Authorization"] == self.server.authorization
        document = self.server.documents.get(path) if is_allowed else None
        body = json.dumps(document).encode()
        try:
            self.send_response(200 if document else 404 if is_allowed else 401)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        except OSError:
            pass  # The client has reached one of its limits.

    def log_message(self, *_: Any) -> None:
        pass


class FakeRegistry(http.server.ThreadingHTTPServer):
    def __init__(self, authorization: str | None = None, certificate_and_key: tuple[pathlib.Path, pathlib.Path] | None = None) -> None:
        super().__init__(("127.0.0.1", 0), RegistryHandler)
        if certificate_and_key:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate_and_key)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if certificate_and_key else 'http'}://127.0.0.1:{self.server_port}"
        self.authorization = authorization
        self.documents: dict[str, Any] = {}  # By path.
        self.requests: list[str] = []
        self.responds = threading.Event()
        self.responds.set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.responds.set()
        self.shutdown()
        self.server_close()

    def add(self, schema: object, kind: str = "AVRO", **more: object) -> int:
        """Returns the id.  A schema that is not text is stored as JSON."""
        number = len(self.documents) + 1
        text = schema if isinstance(schema, str) else json.dumps(schema)
        self.documents[f"/schemas/ids/{number}"] = {"schema": text, "schemaType": kind, **more}
        return number

"""A mock of an OAuth authorization server on the loopback address."""

import base64
import dataclasses
import http.server
import json
import pathlib
import ssl
import threading
import time
import urllib.parse
from collections.abc import Callable
from typing import Any

from harness.security.issuer import Issuer

Claims = dict[str, Any]
Response = tuple[int, Any]  # The status, and JSON or bytes.

ABSENT = object()  # As the value of a claim: leaves it out.
BROKER_ID, BROKER_SECRET, BROKER_TOKEN = "kafka", "broker-secret", "broker-bearer-token"


@dataclasses.dataclass
class Request:
    path: str
    authorization: str
    accept: str
    form: dict[str, str]

    def basic(self) -> list[str]:
        """Returns the id and the secret of basic authentication."""
        scheme, _, text = self.authorization.partition(" ")
        return base64.urlsafe_b64decode(text).decode().split(":", 1) if scheme == "Basic" else ["", ""]

    def is_from_broker(self) -> bool:
        return self.basic() == [BROKER_ID, BROKER_SECRET] or self.authorization == f"Bearer {BROKER_TOKEN}"


class Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, *_: Any) -> None:
        """Brokers close connections after a time-out, and when they do not trust the certificate."""


class AuthorizationServer:
    """Serves `routes`, to which a test may add.  A request for /hang gets no response before close()."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.issuer = Issuer(folder)
        self.published = ["key-1"]
        self.clients: dict[tuple[str, str], Response] = {}  # The responses of /token, by id and secret.
        self.introspected: dict[str, Response] = {}  # By token.
        self.user_info: dict[str, Response] = {}
        self.requests: list[Request] = []
        self.routes: dict[str, Callable[[Request], Response]] = {
            "/jwks": lambda _: (200, {"keys": [self.issuer.keys[name] for name in self.published]}),
            "/userinfo": lambda request: self.user_info.get(request.authorization.removeprefix("Bearer "), (401, {})),
            "/token": self._grant, "/introspect": self._introspect, "/hang": self._hang}
        self._closed = threading.Event()
        self._listeners: list[Listener] = []
        self.url = self.listen()

    def listen(self, tls: ssl.SSLContext | None = None) -> str:
        """Opens another port, and returns its URL."""
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def serve(self) -> None:
                form = urllib.parse.parse_qsl(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
                accept = ",".join(self.headers.get_all("Accept", []))
                request = Request(self.path, self.headers.get("Authorization", ""), accept, dict(form))
                owner.requests.append(request)
                status, content = owner.routes.get(self.path.partition("?")[0], lambda _: (404, {}))(request)
                body = content if isinstance(content, bytes) else json.dumps(content).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_POST = serve

            def log_message(self, *_: Any) -> None:
                pass

        listener = Listener(("127.0.0.1", 0), Handler)
        if tls:
            listener.socket = tls.wrap_socket(listener.socket, server_side=True, do_handshake_on_connect=False)
        self._listeners.append(listener)
        threading.Thread(target=listener.serve_forever, args=(0.05,), daemon=True).start()
        return f"{'https' if tls else 'http'}://127.0.0.1:{listener.server_port}"

    def close(self) -> None:
        self._closed.set()
        for listener in self._listeners:
            listener.shutdown()
            listener.server_close()

    def count(self, path: str) -> int:
        return sum(request.path == path for request in self.requests)

    def claims(self, **changes: Any) -> Claims:
        """Returns valid claims for alice, with changes."""
        claims = self.issuer.claims(typ="Bearer", exp=int(time.time()) + 3600) | changes
        return {name: value for name, value in claims.items() if value is not ABSENT}

    def jwt(self, **changes: Any) -> str:
        return str(self.issuer.token(claims=self.claims(**changes)))

    def opaque(self, response: Response | None = None, user_info: Claims | None = None, **changes: Any) -> str:
        """Returns a new token that /introspect knows."""
        token = f"opaque+token/{len(self.introspected)}="
        self.introspected[token] = response or (200, self.claims(**{"active": True, **changes}))
        if user_info is not None:
            self.user_info[token] = (200, user_info)
        return token

    def add_client(self, client_id: str, secret: str, token: str) -> None:
        self.clients[client_id, secret] = (200, {"access_token": token, "expires_in": 3600})

    def _grant(self, request: Request) -> Response:
        client_id, secret = map(urllib.parse.unquote_plus, request.basic())
        if request.form.get("grant_type") != "client_credentials":
            return 400, {"error": "unsupported_grant_type"}
        return self.clients.get((client_id, secret), (401, {"error": "invalid_client"}))

    def _introspect(self, request: Request) -> Response:
        if not request.is_from_broker():
            return 401, {"error": "invalid_client"}
        return self.introspected.get(request.form.get("token", ""), (200, {"active": False}))

    def _hang(self, _: Request) -> Response:
        self._closed.wait()
        return 503, {}

"""Open Policy Agent on the loopback address: a mock, and the real server."""

import contextlib
import http.server
import json
import pathlib
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

from harness.broker_process import die_with_parent
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.raw_connection import accepts_connections
from harness.security.authorization_server import Listener
from harness.test_cache import install_from_conda_forge, made_once

OPA_VERSION = "1.17.0"
RULE = "/v1/data/kafka/allow"
NOT_LOADED = "whose verdict was not loaded"  # Muir logs this if a handler checks something without loading it.

Input = dict[str, Any]
Outcome = bool | tuple[int, bytes] | None  # A verdict, or a status and a body.  None closes the connection.


def opa_settings(url: str, **options: object) -> dict[str, str]:
    return {"authorizer.class.name": "org.openpolicyagent.kafka.OpaAuthorizer", "opa.authorizer.url": url,
            **{"opa.authorizer." + name.replace("_", "."): str(value) for name, value in options.items()}}


@contextlib.contextmanager
def mock_opa(decide: Callable[[Input], Outcome], tls: ssl.SSLContext | None = None) -> Iterator[str]:
    """Yields the URL of the rule."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            outcome = decide(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["input"])
            if outcome is not None:
                status, body = outcome if isinstance(outcome, tuple) else (200, json.dumps({"result": outcome}).encode())
                self.wfile.write(b"HTTP/1.1 %d -\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    with Listener(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}{RULE}"
        finally:
            server.shutdown()


@contextlib.contextmanager
def real_opa(*files: pathlib.Path) -> Iterator[str]:
    """Serves policies and data, and yields the URL of the rule."""
    home = made_once(f"opa-{OPA_VERSION}", [], lambda folder: install_from_conda_forge(folder / "env", f"opa={OPA_VERSION}"))
    address = f"127.0.0.1:{free_ports(1)[0]}"
    command = [home / "env" / "bin" / "opa", "run", "--server", "--skip-version-check", "--log-level", "error", "--addr", address, *files]
    with subprocess.Popen(command, preexec_fn=die_with_parent) as process:
        try:
            eventually("OPA listens", lambda: accepts_connections(address), process=process)
            yield f"http://{address}{RULE}"
        finally:
            process.kill()

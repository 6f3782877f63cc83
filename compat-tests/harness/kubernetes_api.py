"""A mock of the Kubernetes API server on loopback, with TLS and a token.  It serves Secrets, ConfigMaps and TokenReviews."""

import base64
import contextlib
import http.server
import json
import pathlib
import ssl
import threading
import uuid
from typing import Any

from harness.security.certificates import Authority
from harness.security.issuer import base64url

NAMESPACE = "kafka"  # The namespace of the pod.
ACCOUNT, ACCOUNT_UID = f"system:serviceaccount:{NAMESPACE}:muir", str(uuid.UUID(int=1))
HANG = (0, b"")


class Handler(http.server.BaseHTTPRequestHandler):
    server: "KubernetesApi"

    def do_GET(self) -> None:
        self.send(*self.server.respond(self.path, self.headers.get("Authorization", "")))

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send(*self.server.review(self.path, self.headers.get("Authorization", ""), review))

    def send(self, status: int, body: bytes) -> None:
        if (status, body) == HANG:
            self.rfile.read()
            return
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # The client has given up.
            super().handle()

    def log_message(self, *_: object) -> None:
        pass


class KubernetesApi(http.server.ThreadingHTTPServer):
    """Serves inside `with`.  A process with the variables `environment` uses it, whether it is Muir or has Strimzi's jar."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.secrets: dict[str, dict[str, str]] = {}  # By NAMESPACE/NAME; the values are not encoded.
        self.config_maps: dict[str, dict[str, str]] = {}
        self.next_responses: list[tuple[int, bytes]] = []  # Each replaces one response: status and body, or HANG.
        self.requests: list[str] = []
        self.token = uuid.uuid4().hex
        self.account_tokens: set[str] = set()  # A TokenReview accepts these tokens.
        authority = self.authority = Authority(folder / "kubernetes-api")
        identity = authority.server("server")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(identity.certificate, identity.key)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        (authority.folder / "token").write_text(self.token)
        self.environment = {
            "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.server_port), "KUBERNETES_NAMESPACE": NAMESPACE,
            "KUBERNETES_CERTS_CA_FILE": str(authority.certificate), "KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN": str(authority.folder / "token"),
            "KUBERNETES_AUTH_TRYKUBECONFIG": "false", "KUBERNETES_REQUEST_TIMEOUT": "60000"}

    def __enter__(self) -> "KubernetesApi":
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def new_account_token(self) -> str:
        """Returns a token of the service account `muir`.  Only a TokenReview can verify it."""
        account = {"namespace": NAMESPACE, "serviceaccount": {"name": "muir", "uid": ACCOUNT_UID}}
        parts = ({"alg": "RS256"}, {"sub": ACCOUNT, "aud": ["vault"], "kubernetes.io": account}, uuid.uuid4().hex)
        token = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        self.account_tokens.add(token)
        return token

    def review(self, path: str, authorization: str, review: dict[str, Any]) -> tuple[int, bytes]:
        if (path, authorization) != ("/apis/authentication.k8s.io/v1/tokenreviews", f"Bearer {self.token}"):
            return 401, b"{}"
        confirmed = {"authenticated": True, "user": {"username": ACCOUNT, "uid": ACCOUNT_UID}, "audiences": ["vault"]}
        status = confirmed if review["spec"]["token"] in self.account_tokens else {"error": "invalid bearer token"}
        return 201, json.dumps(review | {"status": status}).encode()

    def respond(self, path: str, authorization: str) -> tuple[int, bytes]:
        self.requests.append(path)
        if self.next_responses:
            return self.next_responses.pop(0)
        if authorization != f"Bearer {self.token}":
            return 401, b"{}"
        match path.removeprefix("/api/v1/namespaces/").split("/"):
            case [space, "secrets", name] if (plain := self.secrets.get(f"{space}/{name}")) is not None:
                kind, data = "Secret", {key: base64.b64encode(value.encode()).decode() for key, value in plain.items()}
            case [space, "configmaps", name] if (plain := self.config_maps.get(f"{space}/{name}")) is not None:
                kind, data = "ConfigMap", plain
            case _:
                return 404, b"{}"
        resource = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": space}}
        return 200, json.dumps({**resource, "data": data} if data else resource).encode()

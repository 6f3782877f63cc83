"""A transit engine on loopback, with TLS.

It is Vault or OpenBao if TRANSIT_SERVER names the program, or if `vault` or `bao` is on PATH.  Otherwise, and with
TRANSIT_SERVER=mock, it is a mock of the same HTTP API.  The tests control both only by that API and by pause().
TRANSIT_SERVER=conda-forge fetches a pinned Vault.
"""

import base64
import contextlib
import dataclasses
import http.client
import http.server
import json
import os
import pathlib
import secrets
import shutil
import signal
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

from harness.broker_process import die_with_parent
from harness.free_ports import free_ports
from harness.kubernetes_api import KubernetesApi
from harness.polling import eventually
from harness.raw_connection import accepts_connections
from harness.security.certificates import Authority, Identity
from harness.security.vault_program import vault_program

Json = dict[str, Any]
POLICY = "".join(f'path "transit/{operation}/muir-*" {{ capabilities = ["update"] }}\n'
                 for operation in ("datakey/wrapped", "decrypt", "rewrap"))
DEFAULT_LEASE = 768 * 3600
INVALID_TOKEN = "2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n"
# Libraries in the real server would otherwise look for a cloud's metadata service and for a desktop session.
ISOLATION = {"SNOWFLAKE_DISABLE_PLATFORM_DETECTION": "true", "AWS_EC2_METADATA_DISABLED": "true",
             "DBUS_SESSION_BUS_ADDRESS": "disabled:"}


def replace_text(file: pathlib.Path, text: str) -> None:
    file.with_name("new").write_text(text)
    file.with_name("new").replace(file)


@dataclasses.dataclass
class MockKey:
    version: int = 1
    min_decryption_version: int = 1
    plaintexts: dict[str, str] = dataclasses.field(default_factory=dict)  # By ciphertext.

    def wrap(self, plaintext: str) -> tuple[int, Json]:
        ciphertext = f"vault:v{self.version}:{base64.b64encode(secrets.token_bytes(60)).decode()}"
        self.plaintexts[ciphertext] = plaintext
        return 200, {"data": {"ciphertext": ciphertext, "key_version": self.version}}

    def use(self, operation: str, body: Json) -> tuple[int, Json]:
        if operation == "datakey":
            return self.wrap(base64.b64encode(secrets.token_bytes(body["bits"] // 8)).decode())
        if (plaintext := self.plaintexts.get(body["ciphertext"])) is None:
            return 400, {"errors": ["cipher: message authentication failed"]}
        if int(body["ciphertext"].split(":")[1][1:]) < self.min_decryption_version:
            return 400, {"errors": ["ciphertext or signature version is disallowed by policy (too old)"]}
        return self.wrap(plaintext) if operation == "rewrap" else (200, {"data": {"plaintext": plaintext}})


@dataclasses.dataclass
class MockToken:
    """Has the fields of the role or the request that has created it.  Times are in seconds."""

    role: Json
    created_at: float = dataclasses.field(default_factory=time.time)
    ends_at: float = float("inf")

    def has_policy(self, name: str) -> bool:
        return name in self.role.get("token_policies", self.role.get("policies", []))

    def extend(self, text: str) -> tuple[int, Json]:
        lease = self.role.get("token_ttl") or self.role.get("period") or DEFAULT_LEASE
        lease = min(lease, round(self.created_at + self.role.get("token_max_ttl", DEFAULT_LEASE) - time.time()))
        if lease <= 0:
            return 500, {"errors": ["past the max TTL, cannot renew"]}
        self.ends_at = time.time() + lease
        return 200, {"auth": {"client_token": text, "lease_duration": lease}}


class MockHandler(http.server.BaseHTTPRequestHandler):
    server: "MockServer"

    def respond(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.is_running.wait()
        status, response = self.server.serve(self.command, self.path.split("/")[2:], self.headers["X-Vault-Token"], body)
        text = json.dumps(response).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def handle(self) -> None:
        with contextlib.suppress(OSError, ValueError):  # The client has timed out, or does not trust the certificate.
            super().handle()

    do_POST = do_DELETE = respond  # noqa: N815


class MockServer(http.server.ThreadingHTTPServer):
    def __init__(self, port: int, identity: Identity) -> None:
        super().__init__(("127.0.0.1", port), MockHandler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(identity.certificate, identity.key)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.keys: dict[str, MockKey] = {}
        self.tokens = {"root": MockToken({"token_policies": ["root"]})}
        self.roles: dict[str, Json] = {}  # By name, which is also the role id.
        self.secret_ids: set[tuple[str, str]] = set()
        self.kubernetes: KubernetesApi | None = None
        self.is_sealed = True
        self.is_running = threading.Event()
        self.is_running.set()

    def serve(self, method: str, path: list[str], token: str, body: Json) -> tuple[int, Json]:
        match path:
            case ["sys", "init"]:
                return 200, {"keys": ["share"], "root_token": "root"}
            case ["sys", "seal" | "unseal" as action]:
                self.is_sealed = action == "seal"
            case _ if self.is_sealed:
                return 503, {"errors": ["Vault is sealed"]}
            case ["auth", _, "login"]:
                return self.log_in(body)
            case _ if token not in self.tokens or self.tokens[token].ends_at <= time.time():
                return 403, {"errors": [INVALID_TOKEN]}
            case ["auth", *_] | ["sys", "leases", *_]:
                return self.serve_auth(path[1:], token, body)
            case ["transit", _, *_, name] if token != "root" and not (name.startswith("muir-") and self.tokens[token].has_policy("muir")):
                return 403, {"errors": ["1 error occurred:\n\t* permission denied\n\n"]}
            case ["transit", "keys", name] if method == "DELETE":
                del self.keys[name]
            case ["transit", "keys", name]:
                self.keys[name] = MockKey()
            case ["transit", "keys", name, "rotate"]:
                self.keys[name].version += 1
            case ["transit", "keys", name, "config"]:
                self.keys[name].min_decryption_version = body.get("min_decryption_version", self.keys[name].min_decryption_version)
            case ["transit", "datakey", "wrapped", name] | ["transit", "decrypt" | "rewrap", name]:
                key = self.keys.get(name)
                return key.use(path[1], body) if key else (400, {"errors": ["encryption key not found"]})
        return 200, {}

    def serve_auth(self, path: list[str], token: str, body: Json) -> tuple[int, Json]:
        match path:
            case ["token", "create"]:
                return self.issue(body)
            case ["token", "revoke"]:
                del self.tokens[body["token"]]
            case ["token", "renew-self"] if self.tokens[token].role.get("token_type") == "batch":
                return 400, {"errors": ["batch tokens cannot be renewed"]}
            case ["token", "renew-self"]:
                return self.tokens[token].extend(token)
            case ["leases", "revoke-prefix", *prefix]:
                self.tokens = {text: one for text, one in self.tokens.items() if one.role.get("mount") != prefix[1]}
            case [mount, "role", name]:
                self.roles[name] = body | {"mount": mount}
            case [_, "role", name, "secret-id"]:
                self.secret_ids.add((name, secret_id := secrets.token_hex()))
                return 200, {"data": {"secret_id": secret_id}}
        return 200, {}

    def issue(self, role: Json) -> tuple[int, Json]:
        text = f"hvs.{secrets.token_hex()}"
        return self.tokens.setdefault(text, MockToken(role)).extend(text)

    def log_in(self, body: Json) -> tuple[int, Json]:
        if "role_id" in body:
            is_right = (body["role_id"], body["secret_id"]) in self.secret_ids
            return self.issue(self.roles[body["role_id"]]) if is_right else (400, {"errors": ["invalid role or secret ID"]})
        if body["role"] not in self.roles:
            return 400, {"errors": [f'invalid role name "{body["role"]}"']}
        is_right = self.kubernetes is not None and body["jwt"] in self.kubernetes.account_tokens
        return self.issue(self.roles[body["role"]]) if is_right else (403, {"errors": ["permission denied"]})


class TransitServer(contextlib.ExitStack):
    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__()
        self.folder, self.port = folder, free_ports(1)[0]
        self.authority = Authority(folder)
        self.program = os.environ.get("TRANSIT_SERVER") or shutil.which("vault") or shutil.which("bao") or "mock"
        if self.program == "conda-forge":
            self.program = str(vault_program())
        self.mock: MockServer | None = None
        self.token_file = folder / "token"
        self.root_token = self.unseal_key = ""
        self.settings = {"muir.encryption.transit.url": f"https://127.0.0.1:{self.port}/v1/transit",
                         "muir.encryption.transit.token.file": str(self.token_file),
                         "muir.encryption.transit.ca.file": str(self.authority.certificate)}

    def start(self) -> None:
        print(f"transit server: {self.program}", flush=True)
        (self.start_mock if self.program == "mock" else self.start_program)(self.authority.server("transit"))
        created = self.call("sys/init", secret_shares=1, secret_threshold=1)
        self.root_token, self.unseal_key = created["root_token"], created["keys"][0]
        self.call("sys/unseal", key=self.unseal_key)
        self.call("sys/mounts/transit", type="transit")
        self.call("sys/policies/acl/muir", policy=POLICY)
        self.write_new_token()

    def start_mock(self, identity: Identity) -> None:
        mock = self.mock = self.enter_context(MockServer(self.port, identity))
        threading.Thread(target=mock.serve_forever, daemon=True).start()
        self.callback(mock.shutdown)
        self.set_paused = lambda is_paused: mock.is_running.clear() if is_paused else mock.is_running.set()

    def start_program(self, identity: Identity) -> None:
        address, config = f"127.0.0.1:{self.port}", self.folder / "server.hcl"
        config.write_text(f'storage "inmem" {{}}\ndisable_mlock = true\ndisable_clustering = true\napi_addr = "https://{address}"\n'
                          f'listener "tcp" {{\naddress = "{address}"\ntls_cert_file = "{identity.certificate}"\n'
                          f'tls_key_file = "{identity.key}"\n}}\n')
        log = self.folder / "server.log"
        with log.open("wb") as output:
            process = self.enter_context(subprocess.Popen([self.program, "server", f"-config={config}"], stdout=output, stderr=output,
                                                          env={**ISOLATION, "HOME": str(self.folder)}, preexec_fn=die_with_parent))
        self.callback(process.kill)
        self.set_paused = lambda is_paused: process.send_signal(signal.SIGSTOP if is_paused else signal.SIGCONT)
        eventually(log.read_text, lambda: accepts_connections(address), process=process)

    def request(self, path: str, token: str, body: Json, method: str = "POST") -> tuple[int, Json]:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.authority.certificate)
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=context)) as connection:
            connection.request(method, f"/v1/{path}", json.dumps(body), {"X-Vault-Token": token})
            response = connection.getresponse()
            return response.status, dict(json.loads(response.read() or "{}"))

    def call(self, path: str, method: str = "POST", **body: object) -> Json:
        status, response = self.request(path, self.root_token, body, method)
        assert status in (200, 204), (path, status, response)
        return response

    def write_new_token(self, **fields: object) -> None:
        created = self.call("auth/token/create", "POST", policies=["muir"], **fields)
        replace_text(self.token_file, created["auth"]["client_token"] + "\n")

    def add_approle(self, mount: str, role: str, **fields: object) -> str:
        """Enables the method at `mount`, and returns a secret id.  The role id is `role`."""
        self.call(f"sys/auth/{mount}", type="approle")
        self.call(f"auth/{mount}/role/{role}", "POST", role_id=role, token_policies=["muir"], **fields)
        return str(self.call(f"auth/{mount}/role/{role}/secret-id")["data"]["secret_id"])

    def add_kubernetes(self, api: KubernetesApi, mount: str, role: str, **fields: object) -> None:
        """The role admits every service account that `api` confirms."""
        if self.mock:
            self.mock.kubernetes = api
        self.call(f"sys/auth/{mount}", type="kubernetes")
        self.call(f"auth/{mount}/config", kubernetes_host=f"https://127.0.0.1:{api.server_port}", token_reviewer_jwt=api.token,
                  kubernetes_ca_cert=api.authority.pem(), disable_local_ca_jwt=True)
        self.call(f"auth/{mount}/role/{role}", "POST", bound_service_account_names=["*"], bound_service_account_namespaces=["*"],
                  token_policies=["muir"], **fields)

    @contextlib.contextmanager
    def pause(self) -> Iterator[None]:
        self.set_paused(True)
        try:
            yield
        finally:
            self.set_paused(False)

    @contextlib.contextmanager
    def seal(self) -> Iterator[None]:
        self.call("sys/seal")
        try:
            yield
        finally:
            self.call("sys/unseal", key=self.unseal_key)

    @contextlib.contextmanager
    def revoke_token(self) -> Iterator[None]:
        self.call("auth/token/revoke", token=self.token_file.read_text().strip())
        try:
            yield
        finally:
            self.write_new_token()

"""A broker or a proxy whose tenants have their own security, and the servers of their issuers.  All are on loopback."""

import contextlib
import http.server
import pathlib
import socket
import ssl
import threading
from collections.abc import Iterator
from typing import Any

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.proxy_process import Proxy, ProxyRefusal
from harness.raw_connection import RawConnection
from harness.schema_client import try_call
from harness.security.certificates import Authority, Identity
from harness.security.issuer import Issuer
from harness.security.raw_login import authenticate, handshake
from harness.security.sasl_broker import PLAIN_MODULE

SECONDS_MAX = 60
FEW_CONNECTIONS = 20

# Only LOGIN has PLAIN users and an issuer of the operator.  CLEAR and OWN belong to the tenant that lists them.
TENANT_LISTENERS = {"MUTUAL": "SSL", "LOGIN": "SASL_SSL", "CLEAR": "SASL_PLAINTEXT", "OWN": "SSL", "FEW": "SSL"}
LISTENERS = {**TENANT_LISTENERS, "STAFF": "SSL", "STAFFLOGIN": "SASL_SSL"}

Keys = dict[str, str]

SHARING = {"principals": "Tenant:*"}  # The tenant may have the issuer or the CA of another one.


class KeyServer(http.server.ThreadingHTTPServer):
    """Serves the files of a folder.  Below /hang/ it responds after `release` is set, and below /moved/ it redirects."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), KeyRequest)
        self.folder = folder
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.paths: list[str] = []
        self.release = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()


class KeyRequest(http.server.BaseHTTPRequestHandler):
    server: KeyServer

    def do_GET(self) -> None:
        self.server.paths.append(self.path)
        _, kind, name = self.path.split("/")
        if kind == "hang":
            self.server.release.wait(SECONDS_MAX)
        body = (self.server.folder / name / "keys.json").read_bytes() + b" " * (200_000 if kind == "large" else 0)
        with contextlib.suppress(ConnectionError):
            self.send_response(302 if kind == "moved" else 200)
            self.send_header("Location", f"/target/{name}")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


class Party:
    """The CA, the certificates and the issuer of one company.  Each company has a user `alice`."""

    def __init__(self, keys: KeyServer, name: str) -> None:
        self.name, self.url = name, keys.url
        self.authority = Authority(keys.folder / name, name)
        self.server = self.authority.server("server")
        self.alice = self.authority.issue("alice", "/CN=alice")
        self.issuer = Issuer(keys.folder / name)
        self.issuer.publish("key-1")

    def certificate(self) -> Keys:
        return {"ssl.keystore.key": self.server.key.read_text(),
                "ssl.keystore.certificate.chain": self.server.certificate.read_text()}

    def trust(self) -> Keys:
        return {"ssl.truststore.certificates": self.authority.pem()}

    def oauth(self, kind: str = "keys") -> Keys:
        return {"sasl.oauthbearer.jwks.endpoint.url": f"{self.url}/{kind}/{self.name}",
                "sasl.oauthbearer.expected.issuer": Issuer.URL, "sasl.oauthbearer.expected.audience": Issuer.AUDIENCE}

    def bearer(self, **claims: Any) -> bytes:
        return f"n,,\x01auth=Bearer {self.issuer.token(claims=self.issuer.claims(**claims))}\x01\x01".encode()


def tls_of(identity: Identity | None = None, version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> ssl.SSLContext:
    """The tests compare the server's certificate themselves."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode, context.maximum_version = False, ssl.CERT_NONE, version
    if identity:
        context.load_cert_chain(identity.certificate, identity.key)
    return context


class Peer(RawConnection):
    """A connection from a chosen loopback address.  After a failed handshake it behaves as a closed one."""

    def __init__(self, address: str, source: str, tls: ssl.SSLContext | None, name: str | None,
                 session: ssl.SSLSession | None) -> None:
        host, port = address.rsplit(":", 1)
        self.socket: Any = socket.create_connection((host, int(port)), SECONDS_MAX, (source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.is_rejected = False
        try:
            if tls:
                self.socket = tls.wrap_socket(self.socket, server_hostname=name, session=session)
        except (ssl.SSLError, ConnectionError):
            self.is_rejected = True

    def cluster_id(self) -> str | None:
        """Returns None if the server does not serve this connection."""
        with contextlib.suppress(ssl.SSLError, ConnectionError):
            response = None if self.is_rejected else try_call(self, "Metadata", 4, topics=[])
            return response.cluster_id if response else None
        return None

    def show_token(self, message: bytes) -> "Peer":
        assert handshake(self, "OAUTHBEARER")[0] == 0
        authenticate(self, message)
        return self


def server_settings(operator: Party) -> Keys:
    return {
        "muir.tenants.listeners": ",".join(TENANT_LISTENERS), "muir.shards": "2",
        **operator.server.key_settings("PEM"),
        **{f"listener.name.{name}.{key}": value for name in ("mutual", "staff")
           for key, value in {**operator.authority.trust_settings("PEM"), "ssl.client.auth": "required"}.items()},
        **{f"listener.name.{name}.{key}": value for name in ("login", "stafflogin") for key, value in {
            **operator.oauth(), "plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_staff="staff-secret";'}.items()},
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
        "connection.failed.authentication.delay.ms": "0", "muir.authentication.timeout.ms": "0",
        "listener.name.few.max.connections": str(FEW_CONNECTIONS)}


class SecuredBroker:
    """A tenant NAME has the host name NAME.test, and the SCRAM user `alice` with the password NAME-secret."""

    def __init__(self, folder: pathlib.Path, operator: Party) -> None:
        settings = {**server_settings(operator), "muir.tenants.usage.interval.ms": "100"}
        self.broker = Broker(folder / "broker", "muir", settings, listeners=LISTENERS)
        self.broker.LISTENER_HOST = "127.0.0.1"
        self.log = self.broker.log

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with self.broker:
            yield

    def address(self, listener: str) -> str:
        return str(self.broker.addresses[listener])

    def tenant(self, *arguments: str) -> str:
        done = try_muir("tenant", *arguments, "-b", self.broker.address)
        if done.returncode != 0:
            raise ValueError(done.stderr)
        return done.stdout

    def create(self, name: str, keys: Keys) -> None:
        settings = (f"--set={key}={value}" for key, value in {"server.names": f"{name}.test", **keys}.items())
        self.tenant("create", name, "--user", f"alice:{name}-secret", *settings)

    def alter(self, name: str, keys: Keys) -> None:
        self.tenant("alter", name, *(f"--set={key}={value}" for key, value in keys.items()))

    def delete(self, name: str) -> None:
        self.tenant("delete", name, "--yes")

    def usage(self, name: str, figure: str) -> int:
        return int(self.tenant("describe", name).split(f"usage.{figure}=")[1].split()[0])


class SecuredProxy:
    """Has the same tenants as a SecuredBroker."""

    def __init__(self, folder: pathlib.Path, operator: Party) -> None:
        self.upstream = Broker(folder / "upstream", "muir")
        self.proxy = Proxy(folder / "proxy", None, {**server_settings(operator), "muir.proxy.node.ids": "1"}, LISTENERS)
        self.log = self.proxy.log
        self.created = 0

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with self.upstream:
            self.proxy.upstream = self.upstream.address
            with self.proxy:
                yield

    def address(self, listener: str) -> str:
        return self.proxy.address_of(listener)

    def create(self, name: str, keys: Keys) -> None:
        self.created += 1
        self.alter(name, {"server.names": f"{name}.test", "secret": f"the secret number {self.created}",
                          "scram.alice": f"SCRAM-SHA-512=[name=alice,password={name}-secret]", **keys})

    def alter(self, name: str, keys: Keys) -> None:
        try:
            self.proxy.reload({**self.proxy.settings, **{f"muir.tenant.{name}.{key}": value for key, value in keys.items()}})
        except ProxyRefusal as refusal:
            raise ValueError(str(refusal)) from None

    def delete(self, name: str) -> None:
        self.alter(name, {"state": "deleted"})
        self.proxy.reload({key: value for key, value in self.proxy.settings.items() if f".tenant.{name}." not in key})

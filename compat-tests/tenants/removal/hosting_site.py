"""Two brokers and a proxy in front of them, with tenants and admin listeners.  All are on loopback."""

import contextlib
import json
import pathlib
import ssl
import threading
from collections.abc import Mapping, Sequence
from typing import Any

from harness.cluster.cluster import Cluster, Node
from harness.commands import must_muir
from harness.console_node import WRITABLE, Console
from harness.free_ports import free_ports
from harness.polling import SECONDS_MAX, eventually, last_result
from harness.proxy_process import Proxy
from harness.schema_client import call_once, errors_in, request_frame
from harness.security.raw_login import log_in
from harness.security.sasl_broker import PLAIN_MODULE
from harness.tenants.belongings import LONG_MS, topic
from harness.tenants.described_client import OPERATOR, DescribedClient
from tenants.security.secured_servers import KeyServer, Party, Peer, tls_of

SHA_256, SHA_512 = "SCRAM-SHA-256", "SCRAM-SHA-512"
PASSWORD = "first-secret"
TENANT_LISTENERS = {"MUTUAL": "SSL", "LOGIN": "SASL_SSL"}
LISTENERS = {"PLAINTEXT": "PLAINTEXT", **TENANT_LISTENERS, "STAFF": "SSL", "STAFFLOGIN": "SASL_PLAINTEXT"}
BOOTSTRAP = " bootstrap"  # After the name of a proxy, it stands for the bootstrap ports instead of those of node 2.
USERS = ("alice", "bob")
ANONYMOUS_TLS = tls_of()

Changes = Mapping[str, str | None]


def muir_json(*arguments: str) -> Any:
    return json.loads(must_muir(*arguments, "--output", "json"))


def replace_file(file: pathlib.Path, text: str) -> None:
    file.with_suffix(".new").write_text(text)
    file.with_suffix(".new").replace(file)


def has_ended(peer: Peer) -> bool:
    """Returns whether the server has closed the connection.  It sends nothing, and discards responses."""
    peer.socket.setblocking(False)
    try:
        while peer.socket.recv(4096):
            pass
    except (ssl.SSLWantReadError, BlockingIOError):
        return False
    except OSError:
        pass
    finally:
        peer.socket.settimeout(SECONDS_MAX)
    return True


def park_in_fetch(peer: Peer) -> Peer:
    """Leaves a Fetch waiting for records of a new topic, of which each broker leads a partition."""
    def request(partition: int, wait_ms: int) -> dict[str, Any]:
        return {"max_wait_ms": wait_ms, "min_bytes": 1,
                "topics": [{"topic": "empty", "partitions": [{"partition": partition, "partition_max_bytes": 1000}]}]}

    assert errors_in(call_once(peer, "CreateTopics", 5, topics=[topic("empty", 2)], timeout_ms=LONG_MS)) <= {"TOPIC_ALREADY_EXISTS"}
    led_here = last_result(lambda: [one for one in (0, 1) if not errors_in(call_once(peer, "Fetch", 11, **request(one, 0)))])
    peer.send(request_frame("Fetch", 11, **request(led_here[0], LONG_MS)))
    return peer


class Site(contextlib.ExitStack):
    """A tenant NAME has the host name NAME.localhost, and USERS.  Node 2 closes connections on removal; node 1 does not."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__()
        self.folder, self.lock = folder, threading.Lock()
        self.keys = self.enter_context(KeyServer(folder))
        self.callback(self.keys.shutdown)
        self.host, self.customer = Party(self.keys, "host"), Party(self.keys, "customer")
        self.trust_file, self.revoked_file = folder / "trusted.pem", folder / "revoked.pem"
        self.trust_file.write_text(self.host.authority.pem())
        (folder / "users").write_text("=".join(OPERATOR))
        self.apis = {name: DescribedClient(Console().address, *OPERATOR) for name in ("first", "second", "proxy")}
        self.api = self.apis["first"]
        self.addresses: dict[str, dict[str, str]] = {}
        self.cluster = Cluster(folder, kinds=("muir",) * 2, roles=("broker,controller", "broker"))
        for name, node in zip(("first", "second"), self.cluster.nodes, strict=True):
            self.configure(name, node)
        self.proxy = Proxy(folder / "proxy", self.cluster.nodes[0].address, {**self.settings("proxy"), "muir.proxy.node.ids": "1-2"},
                           LISTENERS)
        (folder / "console.properties").write_text(f"bootstrap.servers={self.proxy.address}")
        self.proxy.settings["muir.admin.console.client.config"] = str(folder / "console.properties")
        self.add_proxy("proxy", self.proxy)

    def add_proxy(self, name: str, proxy: Proxy) -> None:
        self.addresses[name] = {listener: proxy.broker_address(2, listener) for listener in proxy.listeners}
        self.addresses[name + BOOTSTRAP] = {listener: proxy.address_of(listener) for listener in proxy.listeners}

    def settings(self, name: str) -> dict[str, Any]:
        return {"muir.shards": "2", "muir.tenants.listeners": ",".join(TENANT_LISTENERS), **self.host.server.key_settings("PEM"),
                "ssl.truststore.type": "PEM", "ssl.truststore.location": str(self.trust_file), "ssl.client.auth": "required",
                "muir.ssl.files.check.interval.ms": "200", "muir.authentication.timeout.ms": "0",
                "sasl.enabled.mechanisms": f"PLAIN,{SHA_256},{SHA_512},OAUTHBEARER", "connection.failed.authentication.delay.ms": "0",
                "listener.name.stafflogin.sasl.enabled.mechanisms": f"PLAIN,{SHA_512}", "connections.max.reauth.ms": str(LONG_MS),
                **{f"listener.name.{listener}.plain.sasl.jaas.config":
                   f'{PLAIN_MODULE} required user_staff="{PASSWORD}" user_other="{PASSWORD}";'
                   for listener in ("login", "stafflogin")},
                "muir.admin.listener": self.apis[name].address, "muir.admin.users.file": str(self.folder / "users"),
                "muir.admin.tenants.enable": "true", **WRITABLE, "muir.connections.close.on.removal": str(name != "first").lower()}

    def configure(self, name: str, node: Node) -> None:
        addresses = {listener: f"127.0.0.1:{port}" for listener, port in zip(LISTENERS, free_ports(len(LISTENERS)), strict=True)}
        self.addresses[name] = addresses = addresses | {"PLAINTEXT": node.address}
        added = "".join(f",{listener}://{address}" for listener, address in addresses.items() if listener != "PLAINTEXT")
        node.settings = {**self.settings(name), "listeners": node.listeners + added,
                         "advertised.listeners": f"PLAINTEXT://{node.address}{added}",
                         "listener.security.protocol.map": ",".join(f"{key}:{value}" for key,
                                                                    value in {**LISTENERS, "CONTROLLER": "PLAINTEXT"}.items()),
                         "offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "2", "min.insync.replicas": "1",
                         "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
                         "delegation.token.secret.key": "a key for the tokens"}

    def start(self) -> None:
        self.enter_context(self.cluster)
        self.enter_context(self.proxy)
        for name in ("first", "second"):
            api = self.apis[name]
            eventually("the tenants are loaded", lambda api=api: api.is_ready() and api.status("/api/v1/tenants") == 200)

    def operator(self, node: str) -> list[str]:
        return ["-b", self.addresses[node]["PLAINTEXT"]]

    def create(self, name: str, settings: Changes | None = None, node: str = "second", users: Sequence[str] = USERS) -> None:
        """Returns when `node` has the tenant.  A proxy's tenants are not those of the brokers."""
        keys = {"server.names": f"{name}.localhost", "advertised.host": f"{{node}}-{name}.localhost", **(settings or {})}
        if node == "proxy":
            passwords = {key: value for user in users for key, value in self.in_file(user, PASSWORD).items()}
            self.edit_file(name, {**keys, "secret": f"the long secret of {name}", **passwords})
            return
        self.api.must("PUT", f"tenants/{name}", {"settings": keys})
        for user in users:
            self.api.must("PUT", f"tenants/{name}/users/{user}", {"password": PASSWORD})
        self.apis[node].get(f"tenants/{name}/users")

    @staticmethod
    def in_file(user: str, password: str | None) -> Changes:
        return {f"scram.{user}{one[-3:]}": password and f"{one}=[name={user},password={password}]" for one in (SHA_256, SHA_512)}

    def edit_file(self, name: str, changes: Changes) -> None:
        """Changes keys of a tenant of the proxy.  Without changes, it removes all."""
        prefix = f"muir.tenant.{name}."
        with self.lock:
            kept = {key: value for key, value in self.proxy.settings.items() if changes or not key.startswith(prefix)}
            merged = kept | {prefix + key: value for key, value in changes.items()}
            self.proxy.reload({key: value for key, value in merged.items() if value is not None})

    def change(self, name: str, changes: Changes, node: str = "second") -> None:
        if node == "proxy":
            self.edit_file(name, changes)
        else:
            self.api.must("PATCH", f"tenants/{name}", {"settings": changes})

    def connect(self, node: str, listener: str, tenant: str | None = None, tls: ssl.SSLContext = ANONYMOUS_TLS,
                source: str = "127.0.0.1", session: ssl.SSLSession | None = None) -> Peer:
        peer = Peer(self.addresses[node][listener], source, tls if LISTENERS[listener].endswith("SSL") else None,
                    tenant and f"{tenant}.localhost", session)
        self.push(peer)
        return peer

    def by_password(self, node: str, tenant: str | None, user: str = "alice", mechanism: str = SHA_512, password: str = PASSWORD,
                    source: str = "127.0.0.1", **details: str) -> Peer:
        """After a failed login, the connection is closed."""
        peer = self.connect(node, "LOGIN" if tenant else "STAFFLOGIN", tenant, source=source)
        with contextlib.suppress(TypeError, OSError):  # The server has closed it before the last step.
            if not peer.is_rejected:
                log_in(peer, mechanism, user, password, **details)
        return peer

    def as_user(self, tenant: str, user: str, mechanism: str = SHA_512, password: str = PASSWORD, node: str = "first") -> list[str]:
        """Returns the options with which a command acts as this user."""
        file = self.folder / f"{tenant}-{user}-{mechanism}.properties"
        module = PLAIN_MODULE if mechanism == "PLAIN" else "org.apache.kafka.common.security.scram.ScramLoginModule"
        file.write_text(f'security.protocol=SASL_SSL\nsasl.mechanism={mechanism}\nssl.endpoint.identification.algorithm=\n'
                        f'sasl.jaas.config={module} required username="{user}" password="{password}";\n'
                        f"ssl.truststore.type=PEM\nssl.truststore.location={self.host.authority.certificate}\n")
        return ["-b", self.addresses[node]["LOGIN"].replace("127.0.0.1", f"{tenant}.localhost"), "--command-config", str(file)]

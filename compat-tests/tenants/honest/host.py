"""A hosting cluster with one encrypted and tiered tenant, the services that it needs, and what its host does to them."""

import contextlib
import pathlib
import shutil
import time
from collections.abc import Callable, Iterator

from harness import private_machine
from harness.cluster.cluster import Cluster, Node, kill_all
from harness.cluster.machines import LOOPBACK
from harness.commands import must_muir
from harness.exposition import Metrics, scrape
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.s3_mock import METHODS, S3Mock
from harness.security.authorization_server import AuthorizationServer, Response
from harness.security.certificates import Authority
from harness.security.issuer import Issuer
from harness.security.transit_server import TransitServer
from harness.tiering import METADATA_TOPIC_KEYS

TENANT, PASSWORD = "acme", "acme-secret"
DOMAIN = "kafka.example"
NODES_MAX = 20
OUTAGE_SECONDS = 45
TOKEN_SECONDS = 120
SETTINGS = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CUSTOMERS:SASL_SSL",
            "sasl.enabled.mechanisms": "SCRAM-SHA-512,OAUTHBEARER", "muir.tenants.listeners": "CUSTOMERS", "muir.shards": "2",
            "offsets.topic.num.partitions": "12", "transaction.state.log.num.partitions": "3", f"{METADATA_TOPIC_KEYS}num.partitions": "3",
            # The records of this test are kept for a minute or two, and these periods are shorter by a similar factor.
            "log.retention.check.interval.ms": "2000", "log.initial.task.delay.ms": "2000", "remote.log.manager.task.interval.ms": "2000",
            "muir.encryption.key.refresh.ms": "5000", "muir.tenants.usage.resolution.ms": "10000"}

Outage = Callable[[], contextlib.AbstractContextManager[None]]


class Host(contextlib.ExitStack):
    """Needs a private machine, for the host names of the tenant."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__()
        self.folder = folder
        self.authority = Authority(folder / "certificates")
        self.admin_ports: dict[int, int] = {}
        self.tenant_ports: dict[int, int] = {}
        self.is_issuer_down = False
        self.key_version = 1

    def start(self) -> None:
        names = [f"{TENANT}.{DOMAIN}", *(f"{number}-{TENANT}.{DOMAIN}" for number in range(1, NODES_MAX + 1))]
        private_machine.be("host", [f"127.0.0.1 {name}" for name in ("localhost", "host", *names)])
        self.store = self.enter_context(S3Mock())
        self.transit = self.enter_context(TransitServer(self.folder / "transit"))
        self.transit.start()
        self.transit.call(f"transit/keys/muir-{TENANT}")
        self.start_issuer()
        self.listener_identity = self.authority.server("listener")
        self.cluster = Cluster(self.folder, None, ["muir"] * 3)
        for node in self.cluster.nodes:
            self.configure(node)
        self.callback(lambda: kill_all(self.cluster.nodes))
        self.cluster.start()
        self.wait_until_in_sync()
        oauth = {"jwks.endpoint.url": f"{self.issuer.url}/jwks", "expected.issuer": Issuer.URL, "expected.audience": Issuer.AUDIENCE}
        settings = {"server.names": names[0], "advertised.host": f"{{node}}-{names[0]}", "super.users": "User:admin", "encryption": "true",
                    **{f"sasl.oauthbearer.{key}": value for key, value in oauth.items()}}
        self.muir("tenant", "create", TENANT, "--user", "admin", *(f"--set={key}={value}" for key, value in settings.items()),
                  given=PASSWORD)
        self.replace_certificate()

    def start_issuer(self) -> None:
        def grant(_: object) -> Response:
            claims = self.issuer.claims(sub="admin", exp=int(time.time()) + TOKEN_SECONDS)
            return 200, {"access_token": self.issuer.issuer.token(self.signing_key, claims), "expires_in": TOKEN_SECONDS}

        self.issuer = self.enter_context(contextlib.closing(AuthorizationServer(self.folder)))
        self.signing_key = self.issuer.published[0]
        keys = self.issuer.routes["/jwks"]
        self.issuer.routes |= {"/token": grant, "/jwks": lambda request: (503, {}) if self.is_issuer_down else keys(request)}
        self.token_url = f"{self.issuer.url}/token"

    def configure(self, node: Node) -> None:
        self.admin_ports[node.node_id], self.tenant_ports[node.node_id] = free_ports(2)
        node.settings = SETTINGS | self.store.settings() | self.transit.settings | self.listener_identity.key_settings("PKCS12") | {
            "listeners": f"{node.listeners},CUSTOMERS://127.0.0.1:{self.tenant_ports[node.node_id]}",
            "muir.admin.listener": f"127.0.0.1:{self.admin_ports[node.node_id]}"}

    def tenant_bootstrap(self) -> str:
        return ",".join(f"{TENANT}.{DOMAIN}:{self.tenant_ports[node_id]}" for node_id in (1, 2, 3))

    def muir(self, *arguments: str, given: str = "") -> str:
        return must_muir(*arguments, "-b", self.cluster.bootstrap, given=given)

    def describe(self) -> dict[str, str]:
        return dict(line.split("=", 1) for line in self.muir("tenant", "describe", TENANT).splitlines() if "=" in line)

    def metrics(self) -> list[Metrics]:
        return [scrape(self.admin_ports[node.node_id]) for node in self.cluster.nodes]

    def wait_until_in_sync(self) -> None:
        self.muir("cluster", "wait", "--max-seconds", "180")

    def restart(self, node: Node) -> None:
        node.stop()
        time.sleep(5)
        node.start()

    def roll(self) -> None:
        for node in self.cluster.nodes:
            self.restart(node)
            self.wait_until_in_sync()

    def balance(self) -> None:
        self.muir("cluster", "balance", "--throttle", "2000000", "--tolerance-bytes", "1000000")

    def add_broker(self) -> None:
        node = Node(self.folder, LOOPBACK, max(self.admin_ports) + 1, "muir", None, free_ports(2), "broker")
        self.cluster.prepare(node, [])
        self.configure(node)
        self.cluster.nodes.append(node)
        node.start()
        eventually("the broker has registered", lambda: str(node.port) in self.muir("cluster", "nodes"), pause=0.5)

    def replace_disk(self) -> None:
        node = self.cluster.nodes[-1]
        node.kill()
        for folder in node.data, node.metadata:
            shutil.rmtree(folder)
        time.sleep(10)
        node.format_for(self.cluster.cluster_id, [])
        node.start()
        self.wait_until_in_sync()

    def unregister(self, node: Node) -> None:
        """The command asks to be repeated if the tenant has created a topic on the broker meanwhile."""
        def is_removed() -> bool:
            try:
                self.muir("cluster", "remove-broker", str(node.node_id))
            except AssertionError as failure:
                if "Run the command again" not in str(failure):
                    raise
                return False
            return True
        eventually(f"broker {node.node_id} is removed", is_removed, 120)

    def replace_broker(self) -> None:
        """The last broker fails for ever, and a new one gets its replicas."""
        failed = self.cluster.nodes.pop()
        failed.kill()
        self.add_broker()
        self.unregister(failed)
        self.wait_until_in_sync()

    def remove_broker(self) -> None:
        self.unregister(self.cluster.nodes[-1])
        self.cluster.nodes.pop().kill()

    def replace_certificate(self) -> None:
        identity = self.authority.issue(TENANT, f"/CN={TENANT}", extensions=[f"subjectAltName=DNS:*.{DOMAIN}"])
        self.muir("tenant", "alter", TENANT, f"--set-file=ssl.keystore.key={identity.key}",
                  f"--set-file=ssl.keystore.certificate.chain={identity.certificate}")

    def rotate_keys(self) -> None:
        """Rotates the key of the issuer, and that of encryption."""
        name = f"key-{len(self.issuer.published) + 1}"
        self.issuer.issuer.add_key(name)
        self.issuer.published.append(name)
        self.signing_key = name
        self.transit.call(f"transit/keys/muir-{TENANT}/rotate")
        self.key_version += 1
        eventually(lambda: f"all brokers have the new key: {self.describe()}", lambda: {f"version {self.key_version}"} == {
            value for key, value in self.describe().items() if key.startswith("key.rotation.")}, pause=1)
        self.transit.call(f"transit/keys/muir-{TENANT}/config", min_decryption_version=self.key_version)

    def fail_for_a_while(self, outage: Outage, node_id: int) -> None:
        """A broker restarts during the outage, and so has nothing in memory."""
        with outage():
            ends = time.monotonic() + OUTAGE_SECONDS
            self.restart(self.cluster.node(node_id))
            time.sleep(max(0, ends - time.monotonic()))
        self.wait_until_in_sync()

    @contextlib.contextmanager
    def issuer_outage(self) -> Iterator[None]:
        self.is_issuer_down = True
        yield
        self.is_issuer_down = False

    @contextlib.contextmanager
    def store_outage(self) -> Iterator[None]:
        self.store.failing = set(METHODS)
        yield
        self.store.recover()

"""One broker, with or without a proxy, that has two tenants.  Everything listens on loopback addresses."""

import pathlib
import ssl

from harness.broker_process import Broker, new_cluster_id
from harness.free_ports import free_ports
from harness.proxy_process import Proxy
from harness.security.certificates import Authority
from harness.security.sasl_broker import PLAIN_MODULE, SCRAM_MODULE

# A target is the kind of the broker, and whether the tenants are those of a proxy.
TARGETS = {"broker": ("muir", False), "proxy": ("muir", True), "proxy-kafka": ("kafka", True)}

# All of these are canaries.
ATTACKER, NEIGHBOUR, OPERATOR = "attackerwithitsownprefix", "neighbourwhoownsthething", "operatorofthewholesystem"
HOST, RACK, NODE_ID = "127.77.0.9", "rackthattenantscannotsee", 1_234_567_891
FENCED_NODE_ID = NODE_ID + 1

# The first two listeners belong to one tenant each.  On the others, the SNI name or the principal chooses the tenant.
TENANT_LISTENERS = {"FIRST": "PLAINTEXT", "SECOND": "PLAINTEXT", "PASSWORDS": "SASL_SSL", "CERTIFICATES": "SSL"}
OPERATOR_LISTENERS = {"CONTROLLER": "PLAINTEXT", "LOGIN": "SASL_PLAINTEXT", "PLAINTEXT": "PLAINTEXT"}
SERVER_NAMES = {ATTACKER: "first.kafka.test", NEIGHBOUR: "second.kafka.test"}
USERS = {ATTACKER: "mallory", NEIGHBOUR: "bob"}  # Each tenant's user name in PLAIN and in its certificate.
NEIGHBOURS_BYTES_PER_SECOND = 50_000

BROKER_SETTINGS = {
    "process.roles": "broker,controller", "node.id": NODE_ID, "broker.rack": RACK,
    "controller.listener.names": "CONTROLLER", "inter.broker.listener.name": "PLAINTEXT",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS", "delegation.token.secret.key": OPERATOR,
    "listener.name.login.sasl.enabled.mechanisms": "PLAIN",
    "listener.name.login.plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_{USERS[NEIGHBOUR]}="operator";',
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "log.preallocate": "true", "log.segment.bytes": 1 << 20,
    # The groups and transactions of all tenants share one partition.
    **{f"{topic}.{key}": 1 for topic in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
       for key in ("num.partitions", "replication.factor")},
    "transaction.state.log.min.isr": 1, "share.coordinator.state.topic.min.isr": 1,
    # Groups change at once and only by requests, so that two runs are equal.
    "group.initial.rebalance.delay.ms": 0, "group.streams.initial.rebalance.delay.ms": 0,
    **{f"group.{protocol}.{key}": value for protocol in ("consumer", "share", "streams") for key, value in {
        "assignment.interval.ms": 0, "assignor.offload.enable": "false", "session.timeout.ms": 1_800_000,
        "max.session.timeout.ms": 1_800_000}.items()},
}


def password_of(tenant: str, user: str) -> str:
    return f"password-of-{user}-at-{SERVER_NAMES[tenant]}"


def scram_key(tenant: str, user: str) -> str:
    return f"SCRAM-SHA-256=[name={user},password={password_of(tenant, user)}]"


class Deployment:
    """Can be started several times.  Each start has empty disks, and the same ports and ids."""

    def __init__(self, folder: pathlib.Path, target: str) -> None:
        self.folder = folder
        self.kind, self.has_proxy = TARGETS[target]
        self.cluster_id = new_cluster_id()
        ports = iter(free_ports(len(OPERATOR_LISTENERS) + 2 * len(TENANT_LISTENERS) + 1))
        self.operator_ports = {name: next(ports) for name in [*OPERATOR_LISTENERS, "FENCED"]}
        self.tenant_ports = {name: next(ports) for name in TENANT_LISTENERS}
        self.broker_ports = {name: next(ports) for name in TENANT_LISTENERS} if self.has_proxy else self.tenant_ports
        self.authority = Authority(folder / "certificates")
        self.server = self.authority.server("server")
        self.identities = {tenant: self.authority.issue(user, f"/CN={user}") for tenant, user in USERS.items()}
        self.broker: Broker | None = None
        self.proxy: Proxy | None = None
        self._starts = 0

    @property
    def audit_folder(self) -> pathlib.Path:
        return self.folder / f"audit-{self._starts}"

    def address(self, listener: str) -> str:
        if listener in self.operator_ports:
            return f"{HOST}:{self.operator_ports[listener]}"
        return f"127.0.0.1:{self.tenant_ports[listener]}"

    def tls(self, certificate_of: str | None = None) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.authority.certificate)
        context.check_hostname = False  # The tests ask for names that no certificate has.
        if certificate_of:
            context.load_cert_chain(self.identities[certificate_of].certificate, self.identities[certificate_of].key)
        return context

    def start(self, has_others: bool) -> None:
        self._starts += 1
        broker = Broker(self.folder / f"broker-{self._starts}", self.kind)
        settings = {**BROKER_SETTINGS, "log.dirs": broker.data,
                    "controller.quorum.bootstrap.servers": self.address("CONTROLLER")}
        if self.has_proxy:
            settings |= self._listeners(OPERATOR_LISTENERS)
        else:
            settings |= self._listeners(TENANT_LISTENERS | OPERATOR_LISTENERS) | self._tenants()
        broker.directory.mkdir()
        broker.file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        broker.format_for(self.cluster_id, ["--standalone"])
        broker.start()
        self.broker = broker
        if self.has_proxy:
            self._start_proxy(has_others)

    def stop(self) -> None:
        """Fails if a server has ended, or does not shut down cleanly."""
        servers, self.proxy, self.broker = (self.proxy, self.broker), None, None
        for server in filter(None, servers):
            if server.process is None or server.process.poll() is not None:
                raise RuntimeError(f"a server has ended during the test\n{server.log_tail()}")
            server.stop()

    def _start_proxy(self, has_others: bool) -> None:
        settings = {**self._listeners(TENANT_LISTENERS), **self._tenants(), "muir.proxy.node.ids": NODE_ID}
        for tenant in (ATTACKER, NEIGHBOUR):
            settings[f"muir.tenant.{tenant}.secret"] = f"the secret of {tenant}"
        settings[f"muir.tenant.{ATTACKER}.scram.alice"] = scram_key(ATTACKER, "alice")
        if has_others:  # A broker gets the neighbour's access rules by requests.
            rules = {"scram.alice": scram_key(NEIGHBOUR, "alice"), "scram.only": scram_key(NEIGHBOUR, NEIGHBOUR),
                     "acl.only": f"allow User:{NEIGHBOUR} to all on topic:*",
                     "quota.only": f"user={NEIGHBOUR} producer_byte_rate=1000000000"}
            settings |= {f"muir.tenant.{NEIGHBOUR}.{key}": value for key, value in rules.items()}
        for name, port in self.broker_ports.items():
            settings[f"muir.proxy.listener.{name.lower()}.broker.first.port"] = port
        proxy = Proxy(self.folder / f"proxy-{self._starts}", self.address("PLAINTEXT"), settings)
        proxy.start()
        self.proxy = proxy

    def _listeners(self, protocols: dict[str, str]) -> dict[str, object]:
        endpoints = ",".join(f"{name}://{self.address(name)}" for name in protocols)
        return {"listeners": endpoints, "advertised.listeners": endpoints,
                "listener.security.protocol.map": ",".join(f"{name}:{protocol}" for name,
                                                           protocol in protocols.items())}

    def _tenants(self) -> dict[str, object]:
        passwords = " ".join(f'user_{user}="{password_of(tenant, user)}"' for tenant, user in USERS.items())
        settings: dict[str, object] = {
            "muir.tenants.listeners": ",".join(TENANT_LISTENERS), "muir.tenants.audit.dir": self.audit_folder,
            **self.server.key_settings("PEM"), **self.authority.trust_settings("PEM"),
            "listener.name.passwords.plain.connections.max.reauth.ms": 900_000,
            "listener.name.certificates.ssl.client.auth": "required",
            "listener.name.passwords.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
            "listener.name.passwords.plain.sasl.jaas.config": f"{PLAIN_MODULE} required {passwords};",
            "listener.name.passwords.scram-sha-256.sasl.jaas.config": f"{SCRAM_MODULE} required;",
            f"muir.tenant.{NEIGHBOUR}.max.produce.bytes.per.second": NEIGHBOURS_BYTES_PER_SECOND,
        }
        for tenant, listener in ((ATTACKER, "FIRST"), (NEIGHBOUR, "SECOND")):
            own = {"listeners": listener, "server.names": SERVER_NAMES[tenant],
                   "principals": f"User:{USERS[tenant]};User:CN={USERS[tenant]}",
                   "super.users": f"User:ANONYMOUS;User:alice;User:{USERS[tenant]}"}
            settings |= {f"muir.tenant.{tenant}.{key}": value for key, value in own.items()}
        return settings

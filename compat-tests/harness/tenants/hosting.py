"""The operator's side of brokers with tenants, for tests."""

import subprocess
from typing import Any

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.schema_client import Client
from harness.security.certificates import Authority

SECONDS_MAX = 180

# Each of the first two belongs to one tenant in the tests.  On the last one, clients log in by SCRAM.
TENANT_LISTENERS = {"ONE": "PLAINTEXT", "TWO": "PLAINTEXT", "LOGIN": "SASL_PLAINTEXT"}

SETTINGS = {
    "muir.tenants.listeners": ",".join(TENANT_LISTENERS),
    "muir.tenants.usage.interval.ms": "100",
    "listener.security.protocol.map": ",".join(f"{name}:{protocol}" for name, protocol in {
        **TENANT_LISTENERS, "PLAINTEXT": "PLAINTEXT", "CONTROLLER": "PLAINTEXT"}.items()),
    "sasl.enabled.mechanisms": "SCRAM-SHA-256",
    "connection.failed.authentication.delay.ms": "0",
    "group.initial.rebalance.delay.ms": "0",
    "group.min.session.timeout.ms": "100",
    "offsets.topic.num.partitions": "3",
    "transaction.state.log.num.partitions": "3",
    "log.segment.delete.delay.ms": "0",
    "muir.shards": "2",
}


class Host:
    """A formatted broker, with the listeners for tenants added to its settings."""

    def __init__(self, broker: Broker, **settings: str) -> None:
        self.broker = broker
        ports = free_ports(len(TENANT_LISTENERS))
        self.addresses = {name: f"127.0.0.1:{port}" for name, port in zip(TENANT_LISTENERS, ports, strict=True)}
        added = "".join(f",{name}://{address}" for name, address in self.addresses.items())
        own = next(line for line in broker.file.read_text().splitlines() if line.startswith("listeners="))
        broker.settings = {**(broker.settings or {}), **SETTINGS, "listeners": own.removeprefix("listeners=") + added,
                           "advertised.listeners": f"PLAINTEXT://{broker.address}{added}", **settings}

    def add_listener_for_names(self) -> None:
        """Adds the listener NAMED, at which the users of a tenant with server.names log in."""
        self.addresses["NAMED"] = address = f"127.0.0.1:{free_ports(1)[0]}"
        settings = self.broker.settings
        for key, entry in (("listeners", f"NAMED://{address}"), ("advertised.listeners", f"NAMED://{address}"),
                           ("listener.security.protocol.map", "NAMED:SASL_SSL"), ("muir.tenants.listeners", "NAMED")):
            settings[key] += f",{entry}"
        keys = {**Authority(self.broker.directory / "named").server("broker").key_settings("PEM"), "sasl.enabled.mechanisms": "PLAIN"}
        settings |= {f"listener.name.named.{key}": value for key, value in keys.items()}

    def client(self, listener: str | None = None) -> Client:
        """Returns a client of a listener for tenants, or else one of the operator."""
        return Client(self.addresses[listener] if listener else self.broker.address)

    def try_tenant(self, *arguments: str, given: str = "") -> "subprocess.CompletedProcess[str]":
        return try_muir("tenant", *arguments, "-b", self.broker.address, given=given)

    def tenant(self, *arguments: str, given: str = "") -> str:
        """Runs `muir tenant`, which has to succeed, and returns its output."""
        done = self.try_tenant(*arguments, given=given)
        assert done.returncode == 0, f"muir tenant {' '.join(arguments)}: {done.stderr}"
        return done.stdout

    def create(self, name: str, *settings: str) -> None:
        self.tenant("create", name, *(part for setting in settings for part in ("--set", setting)))

    def describe(self, name: str) -> dict[str, str]:
        return dict(line.split("=", 1) for line in self.tenant("describe", name).splitlines())

    def produce_as(self, user: str, password: str, listener: str | None = "LOGIN") -> str:
        """Logs in, writes a record to `orders`, and returns the error, or an empty text."""
        file = self.broker.directory / "client.properties"
        file.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config="
                        "org.apache.kafka.common.security.scram.ScramLoginModule required "
                        f'username="{user}" password="{password}";\n')
        address = self.addresses[listener] if listener else self.broker.address
        return try_muir("produce", "-q", "-b", address, "-t", "orders", "--command-config", file, given="record\n").stderr


def stored_names(client: Client, prefix: str) -> dict[str, list[str]]:
    """Returns the names with this prefix that an operator's client finds on its broker."""
    found: dict[str, list[Any]] = {
        "topics": [one.name for one in client.must("Metadata", topics=None).topics],
        "groups": [one.group_id for one in client.must("ListGroups").groups],
        "transactions": [one.transactional_id for one in client.must("ListTransactions").transaction_states],
        "configs": [one.resource_name for one in client.must("ListConfigResources", resource_types=[32]).config_resources],
    }
    own = {kind: sorted(name for name in names if name.startswith(prefix)) for kind, names in found.items()}
    return {kind: names for kind, names in own.items() if names}

"""A cluster of three nodes with tenants, a tiered store and two disks each, and the users who look at it."""

import contextlib
import dataclasses
import json
import pathlib
import tempfile
import time
from collections.abc import Sequence
from typing import Any

from harness import tiering
from harness.cluster.cluster import Cluster, Node
from harness.commands import must_muir, try_muir
from harness.console_node import AUTHORIZER, GROUPS, WRITABLE, Console
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.s3_mock import S3Mock
from harness.tenants.described_client import OPERATOR, DescribedClient, rule
from harness.tenants.hosting import Host

SCRAM = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256"}
SETTINGS = {
    **tiering.quick_settings(replicas=3, interval_ms=1000), **AUTHORIZER, **GROUPS, **WRITABLE, "muir.shards": "2",
    "auto.leader.rebalance.enable": "false", "muir.admin.tenants.enable": "true", "muir.tenants.usage.interval.ms": "500",
    "transaction.partition.verification.enable": "false", "transaction.max.timeout.ms": "1000",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500", "group.max.session.timeout.ms": "3600000",
    **{f"group.{kind}.{bound}session.timeout.ms": "3600000" for kind in ("share", "streams") for bound in ("", "max.")}}
HOUR_MS = 3_600_000


@dataclasses.dataclass
class Observer:
    """A user, with the options of its commands and its login at the console."""

    name: str
    options: list[str]
    api: DescribedClient
    login: str


class TwoDisks(Cluster):
    def prepare(self, node: Node, format_options: Sequence[str]) -> None:
        node.write_settings(self.controllers)
        with node.file.open("a") as file:
            file.write(f"log.dirs={node.data},{node.data}-2\n")
        node.format_for(self.cluster_id, format_options)


class Site:
    """Node 1 always runs.  The user ops may describe the groups and the topics whose names begin with open."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="all-clears-")))
        self.store = stack.enter_context(S3Mock())
        self.cluster = TwoDisks(self.folder)
        self.nodes = self.cluster.nodes
        self.hosts = [Host(node, **SETTINGS, **self.store.settings()) for node in self.nodes]
        for_users = [self.add_listeners(node) for node in self.nodes][0]
        stack.enter_context(self.cluster)
        self.admin = self.observer("admin", *OPERATOR, ["-b", self.nodes[0].address])
        self.api = self.admin.api
        self.wait_until_healthy()
        self.api.must("PUT", "users/ops", {"password": "secret"})
        self.api.must("POST", "acls", {**rule("open", "ops", "DESCRIBE"), "pattern_type": "PREFIXED"})
        self.api.must("POST", "acls", {**rule("*", "ops", "DESCRIBE"), "resource_type": "GROUP"})
        login = {**SCRAM, "sasl.username": "ops", "sasl.password": "secret"}
        self.ops = self.observer("ops", "ops", "secret", ["-b", for_users, *(f"-X{key}={value}" for key, value in login.items())])
        eventually("ops can log in", lambda: self.ops.api.status() == 200, pause=0.5)
        self.observers = [self.admin, self.ops]

    def add_listeners(self, node: Node) -> str:
        """Returns the address for the operator's SCRAM users."""
        address = f"127.0.0.1:{free_ports(1)[0]}"
        for key, entry in (("listeners", f"USERS://{address}"), ("advertised.listeners", f"USERS://{address}"),
                           ("listener.security.protocol.map", "USERS:SASL_PLAINTEXT")):
            node.settings[key] += f",{entry}"
        users, login = node.directory / "users", node.directory / "login"
        users.write_text("=".join(OPERATOR))
        users.chmod(0o600)
        login.write_text("".join(f"{key}={value}\n" for key, value in {**SCRAM, "bootstrap.servers": address}.items()))
        node.settings |= {"muir.admin.listener": Console().address, "muir.admin.users.file": str(users),
                          "muir.admin.console.login.config": str(login)}
        return address

    def observer(self, name: str, user: str, password: str, options: list[str]) -> Observer:
        api = DescribedClient(self.nodes[0].settings["muir.admin.listener"], user, password)
        return Observer(name, options, api, f"{user.replace('@', '%40')}:{password}")

    def muir(self, *words: str) -> str:
        return must_muir(*words, *self.admin.options)

    def doctor(self) -> Any:
        return json.loads(try_muir("doctor", "-o", "json", *self.admin.options).stdout)

    def wait_for_link(self, name: str) -> None:
        eventually("the link copies", lambda: self.api.call("GET", f"links/{name}")[1].get("status", {}).get("level") == "ok", pause=0.5)

    def wait_until_healthy(self) -> None:
        def is_healthy() -> bool:
            health = self.api.call("GET", "cluster/health")[1] if self.api.is_ready() else {}
            return bool(health.get("is_healthy") and health["broker_count"] == len(self.nodes))

        eventually("the cluster is healthy", is_healthy, pause=0.5)

    def topic(self, name: str, replicas: Sequence[int], configs: dict[str, str] | None = None) -> tiering.Topic:
        topic = self.stack.enter_context(contextlib.closing(tiering.Topic(self.nodes[0].address, name)))
        return topic.create({"remote.storage.enable": "false", "local.retention.ms": "-2", "local.retention.bytes": "-2",
                             "segment.bytes": str(1 << 30), **(configs or {})}, [replicas])


def batch(count: int, age_ms: int = 0) -> bytes:
    return record_batch([b"x" * 100] * count, int(time.time() * 1000) - age_ms)

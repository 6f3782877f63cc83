"""Clusters that have all features on, and the operator and the tenants that use them."""

import contextlib
import functools
import json
import pathlib
from typing import Any

from harness import polling, tiering
from harness.cluster.cluster import cut_power
from harness.cluster.link_side import Side
from harness.cluster.machines import LocalMachine
from harness.commands import must_muir
from harness.disk.loop_disk import LoopDisk
from harness.disk.marked_records import key_settings, new_key
from harness.registry import ENABLED

TENANT, NEIGHBOUR = "acme", "bolt"  # Only the first is encrypted.
OPERATOR = ""
PASSWORD = "a-password"

eventually = functools.partial(polling.eventually, pause=0.2)  # Most attempts start a process.


class Site:
    """One node, which is formatted and not started.  Sites with the same `root` have the same keys."""

    def __init__(self, root: pathlib.Path, name: str, store: pathlib.Path | None = None, disk: LoopDisk | None = None) -> None:
        self.root, self.store, self.disk = root, store or root / f"{name}-store", disk
        if not (root / "keys").exists():
            new_key(root / "keys", TENANT)
            new_key(root / "secrets", "store")
        settings = {**tiering.quick_settings(), **tiering.file_store(self.store), **key_settings(root / "keys"), **ENABLED,
                    "muir.tiered.secrets.key.file": str(root / "secrets" / "store.key"), "muir.undelete.retention.ms": "3600000",
                    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users": "User:ANONYMOUS;User:admin", "delegation.token.secret.key": name,
                    "sasl.enabled.mechanisms": "SCRAM-SHA-256", "listener.name.login.sasl.enabled.mechanisms": "PLAIN",
                    "listener.name.login.plain.sasl.jaas.config":
                        f'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="{PASSWORD}";',
                    "muir.tenants.listeners": "ACME,ACMELOGIN,BOLT,BOLTLOGIN",
                    "muir.tenants.usage.interval.ms": "200", "muir.tenants.usage.resolution.ms": "1000"}
        self.side = Side(root / name, "muir", 1, settings, machines=[LocalMachine(disk)] if disk else ())
        self.node = self.side.nodes[0]
        self.addresses = {one: self.side.add_listener(one.upper(), "PLAINTEXT")[1] for one in (TENANT, NEIGHBOUR)}
        self.addresses[OPERATOR] = self.node.address
        self.logins = {one: self.side.add_listener(f"{one.upper()}LOGIN", "SASL_PLAINTEXT")[1] for one in self.addresses}

    def start(self, stack: contextlib.ExitStack) -> "Site":
        stack.enter_context(self.side.cluster)
        return self

    def sync_disk(self) -> None:
        """Afterwards a power cut loses only later changes."""
        if self.disk:
            self.disk.sync()

    def cut_power(self) -> None:
        """Returns when the node serves the tenants again."""
        assert self.disk
        cut_power([self.node], [self.disk])
        self.node.start()
        eventually("the tenants are loaded", lambda: self.side.try_muir("tenant", "list").returncode == 0)

    def muir(self, *words: object, given: str = "") -> str:
        return must_muir(*words, "-b", self.node.address, given=given)

    def json(self, *words: object) -> Any:
        """Also for a command that ends with a finding."""
        return json.loads(self.side.try_muir(*map(str, words), "--output", "json").stdout)

    def store_words(self) -> list[str]:
        return [str(self.node.file), *(f"--override={key}={value}" for key, value in self.node.settings.items())]

    def add_tenant(self, name: str = TENANT) -> None:
        self.muir("tenant", "create", name, "--set", f"listeners={name.upper()},{name.upper()}LOGIN",
                  "--set", f"encryption={str(name == TENANT).lower()}", "--set", "super.users=User:ANONYMOUS")

    def has_tenant(self, name: str) -> bool:
        return self.side.try_muir("tenant", "describe", name).returncode == 0

    def follow(self, primary: "Site", link: str = "standby") -> None:
        self.link = link
        self.muir("link", "create", link, "--source", primary.node.address, "--all-tenants",
                  "--set", "refresh.interval.ms=200", "--set", "topics.delete.enable=false")
        self.muir("link", "status", link, "--wait")

    def await_tenant(self) -> None:
        eventually("the tenant is loaded", lambda: self.has_tenant(TENANT))

    def await_uploads(self, count: int) -> None:
        """Blocks until the state of the cluster was uploaded so often."""
        def times() -> set[int]:
            return {path.stat().st_mtime_ns for path in self.store.glob("muir-clusters/*/cluster")}

        for _ in range(count):
            seen = times()
            eventually("the state is uploaded", lambda seen=seen: times() - seen)


class Owner:
    """The operator or a tenant.  It remembers what it has done, and follows the cluster from site to site."""

    def __init__(self, site: Site, name: str) -> None:
        self.site, self.name, self.is_tenant = site, name, name != OPERATOR
        self.prefix = {OPERATOR: "", TENANT: f"{TENANT}_aes_", NEIGHBOUR: f"{NEIGHBOUR}__"}[name]
        self.names = {name: name for name in ("plain", "tiered", "compacted", "configured")}  # An undelete changes them.
        self.schema_ids: list[int] = []
        self.skips_ids = False
        self.source = ""  # The address of an empty cluster, to which the operator has a link.
        self.step = 0  # The last one that has given access.
        self.orders: list[dict[str, object]] = []  # What its stock clients have written.

    @property
    def address(self) -> str:
        return self.site.addresses[self.name]

    def muir(self, *words: object, given: str = "") -> str:
        return must_muir(*words, "-b", self.address, given=given)

    def topic(self, name: str) -> "contextlib.closing[tiering.Topic]":
        return contextlib.closing(tiering.Topic(self.address, self.names.get(name, name)))

"""Clusters that have all features on, and the operator and the encrypted tenant that use them."""

import contextlib
import json
import pathlib
from typing import Any

from harness import tiering
from harness.cluster.link_side import TENANT_LISTENER, Side
from harness.commands import must_muir
from harness.disk.marked_records import key_settings, new_key
from harness.polling import eventually
from harness.registry import ENABLED

TENANT = "acme"


class Site:
    """One node, which is formatted and not started.  Sites with the same `root` have the same keys."""

    def __init__(self, root: pathlib.Path, name: str, store: pathlib.Path | None = None) -> None:
        self.root, self.store = root, store or root / f"{name}-store"
        if not (root / "keys").exists():
            new_key(root / "keys", TENANT)
            new_key(root / "secrets", "store")
        settings = {**tiering.quick_settings(), **tiering.file_store(self.store), **key_settings(root / "keys"), **ENABLED,
                    "muir.tiered.secrets.key.file": str(root / "secrets" / "store.key"), "muir.undelete.retention.ms": "3600000",
                    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
                    "muir.tenants.usage.interval.ms": "200", "muir.tenants.usage.resolution.ms": "1000"}
        self.side = Side(root / name, "muir", 1, settings, has_tenants=True)
        self.node = self.side.nodes[0]

    def start(self, stack: contextlib.ExitStack) -> "Site":
        stack.enter_context(self.side.cluster)
        return self

    def muir(self, *words: object, given: str = "") -> str:
        return must_muir(*words, "-b", self.node.address, given=given)

    def json(self, *words: object) -> Any:
        """Also for a command that ends with a finding."""
        return json.loads(self.side.try_muir(*map(str, words), "--output", "json").stdout)

    def store_words(self) -> list[str]:
        return [str(self.node.file), *(f"--override={key}={value}" for key, value in self.node.settings.items())]

    def add_tenant(self) -> None:
        self.muir("tenant", "create", TENANT, "--set", f"listeners={TENANT_LISTENER}", "--set", "encryption=true",
                  "--set", "super.users=User:ANONYMOUS")

    def follow(self, primary: "Site") -> None:
        self.muir("link", "create", "standby", "--source", primary.node.address, "--all-tenants",
                  "--set", "refresh.interval.ms=200", "--set", "topics.delete.enable=false")
        self.muir("link", "status", "standby", "--wait")

    def await_tenant(self) -> None:
        eventually("the tenant is loaded", lambda: self.side.try_muir("tenant", "describe", TENANT).returncode == 0)

    def await_uploads(self, count: int) -> None:
        """Blocks until the state of the cluster was uploaded so often."""
        def times() -> set[int]:
            return {path.stat().st_mtime_ns for path in self.store.glob("muir-clusters/*/cluster")}

        for _ in range(count):
            seen = times()
            eventually("the state is uploaded", lambda seen=seen: times() - seen)


class Owner:
    """The operator or the tenant.  It remembers what it has done, and follows the cluster from site to site."""

    def __init__(self, site: Site, is_tenant: bool) -> None:
        self.site, self.is_tenant = site, is_tenant
        self.prefix = f"{TENANT}_aes_" * is_tenant
        self.names = {name: name for name in ("plain", "tiered", "compacted", "configured")}  # An undelete changes them.
        self.schema_ids: list[int] = []
        self.skips_ids = False

    @property
    def address(self) -> str:
        return self.site.side.client_bootstrap if self.is_tenant else self.site.node.address

    def muir(self, *words: object, given: str = "") -> str:
        return must_muir(*words, "-b", self.address, given=given)

    def topic(self, name: str) -> "contextlib.closing[tiering.Topic]":
        return contextlib.closing(tiering.Topic(self.address, self.names.get(name, name)))

"""A source, a destination and proxies, for tests of links.

    with Linked(proxies=1) as linked:
        linked.source.create_topic("orders", 3)
        linked.source.produce("orders", [b"one"])
        linked.create()
        linked.wait_until_copied()
        linked.assert_same_batches()
        linked.switch()
"""

import contextlib
import json
import pathlib
import subprocess
import tempfile
from collections.abc import Callable, Mapping
from typing import Any

from harness.cluster.cluster import Node
from harness.cluster.evidence import keep_evidence
from harness.cluster.link_side import POLL_SECONDS, SECONDS_MAX, TENANT_LISTENER, Side, offsets_of
from harness.polling import eventually, last_result
from harness.proxy_process import Proxy, Settings

LINK_SETTINGS = {"refresh.interval.ms": "500"}
# Other counts than the source has, so that groups and transactional ids change their partitions.
DESTINATION_SETTINGS = {"offsets.topic.num.partitions": "4", "transaction.state.log.num.partitions": "2"}


class Linked:
    """Formats both clusters.  `with` starts them and the proxies, and at its end kills them and removes their files.

    `source` is a kind of Side.  With `tenant` the link copies into that tenant, which `with` creates.  With `moves_tenant`
    it is created at the source instead.  `controllers` is the number of separate controllers of the destination.
    """

    def __init__(self, source: str = "muir", source_nodes: int = 1, destination_nodes: int = 1, proxies: int = 0,
                 tenant: str = "", moves_tenant: bool = False, controllers: int = 0,
                 source_settings: Mapping[str, str] | None = None, destination_settings: Mapping[str, str] | None = None,
                 proxy_settings: Settings | None = None, name: str = "move", first_destination_id: int = 1) -> None:
        self.name, self.tenant, self.moves_tenant = name, tenant, moves_tenant
        self.cleanup = contextlib.ExitStack()
        self.folder = pathlib.Path(self.cleanup.enter_context(tempfile.TemporaryDirectory(prefix="links-")))
        self.source = Side(self.folder / "source", source, source_nodes, source_settings or {}, moves_tenant)
        self.destination = Side(self.folder / "destination", "muir", destination_nodes,
                                {**DESTINATION_SETTINGS, **(destination_settings or {})}, bool(tenant), controllers, first_destination_id)
        self.proxies: list[Proxy] = []
        self._first_proxies = [proxy_settings] * proxies

    def __enter__(self) -> "Linked":
        try:
            self.cleanup.push(lambda failure, *_: keep_evidence(self.folder) if failure else None)
            for side in self.source, self.destination:
                self.cleanup.enter_context(side.cluster)
            if self.tenant:
                host = self.source if self.moves_tenant else self.destination
                host.muir("tenant", "create", self.tenant, "--set", f"listeners={TENANT_LISTENER}")
            for side in (self.source,) if self.moves_tenant else (self.source, self.destination):
                side.wait_for_brokers()
            for settings in self._first_proxies:
                self.add_proxy(settings)
        except BaseException as failure:
            self.__exit__(type(failure), failure, None)
            raise
        return self

    def __exit__(self, *failure: Any) -> None:
        """Fails if a process has ended that the test has not stopped."""
        servers: list[Node | Proxy] = [*self.source.cluster.all_nodes, *self.destination.cluster.all_nodes, *self.proxies]
        crashes = [f"{one.directory} ended with status {one.process.returncode}\n{one.log_tail()}"
                   for one in servers if one.process and one.process.poll() is not None]
        self.cleanup.__exit__(*failure)
        assert not crashes, "\n".join(crashes)

    def proxy_keys(self, proxy_id: str) -> Settings:
        keys: Settings = {"muir.proxy.id": proxy_id, "muir.proxy.link.name": self.name,
                          "muir.proxy.destination.bootstrap.servers": self.destination.client_bootstrap}
        if self.tenant:
            keys["muir.proxy.link.destination.bootstrap.servers"] = self.destination.bootstrap
        if self.moves_tenant:
            keys["muir.proxy.link.upstream.bootstrap.servers"] = self.source.bootstrap
        return keys

    def add_proxy(self, settings: Settings | None = None) -> Proxy:
        """Starts a proxy in front of the source.  The ids are proxy-1, proxy-2 and so on."""
        proxy_id = f"proxy-{len(self.proxies) + 1}"
        proxy = Proxy(self.folder / proxy_id, self.source.client_bootstrap, self.proxy_keys(proxy_id) | (settings or {}))
        self.cleanup.callback(proxy.kill)
        proxy.start()
        self.proxies.append(proxy)
        return proxy

    def link(self, verb: str, *arguments: str) -> Any:
        """Runs `muir link VERB NAME ... --json` at the destination, and returns the parsed output.  It has to succeed."""
        return self.destination.link(verb, self.name, *arguments)

    def try_link(self, verb: str, *arguments: str) -> "subprocess.CompletedProcess[str]":
        return self.destination.try_muir("link", verb, self.name, *arguments)

    def definition(self, settings: Mapping[str, str] | None = None, source: str = "") -> list[str]:
        """Returns the arguments of `create` and `check`.  `source` replaces the address of the source."""
        scope = ["--move-tenant" if self.moves_tenant else "--tenant", self.tenant] if self.tenant else []
        keys = [word for key, value in {**LINK_SETTINGS, **(settings or {})}.items() for word in ("--set", f"{key}={value}")]
        return ["--source", source or self.source.bootstrap, *scope, *keys]

    def create(self, settings: Mapping[str, str] | None = None, source: str = "") -> Any:
        """Creates the link, and returns the findings."""
        return self.link("create", *self.definition(settings, source))

    def status(self) -> Any:
        return self.link("status")

    def wait_for_status(self, is_done: Callable[[Any], object], what: str = "the expected status") -> Any:
        """Returns the first status that `is_done` accepts.  Failures of the command are retried."""
        def is_accepted(done: "subprocess.CompletedProcess[str]") -> object:
            return done.returncode == 0 and is_done(json.loads(done.stdout))

        done = last_result(lambda: self.try_link("status", "--json"), is_accepted, SECONDS_MAX, 2 * POLL_SECONDS)
        assert is_accepted(done), f"not within {SECONDS_MAX} s: {what}\n{done.stdout}{done.stderr}"
        return json.loads(done.stdout)

    def driver(self) -> Node:
        return self.destination.cluster.node(self.wait_for_status(lambda status: status["driver"] >= 0)["driver"])

    def partitions(self, *topics: str) -> list[tuple[str, int]]:
        """Returns the partitions that the source has of these topics, or of all."""
        counts = self.source.topics()
        return [(topic, partition) for topic in topics or sorted(counts) for partition in range(counts[topic])]

    def wait_until_copied(self, *topics: str) -> None:
        """Blocks until consumers at the destination can read all that the source has now."""
        missing = {partition: self.source.end(*partition) for partition in self.partitions(*topics)}

        def is_copied() -> bool:
            counts = self.destination.topics()
            for (topic, partition), end in list(missing.items()):
                if partition < counts.get(topic, 0) and self.destination.end(topic, partition) >= end:
                    del missing[topic, partition]
            return not missing

        eventually(lambda: f"the copies reach {missing}\n{self.try_link('status', '--json')}", is_copied, SECONDS_MAX, POLL_SECONDS)

    def assert_same_batches(self, *topics: str, may_have_more: bool = False) -> int:
        """Compares both sides byte for byte, and returns the number of batches.  After a switch the destination may have more."""
        count = 0
        for topic, partition in self.partitions(*topics):
            originals, copies = self.source.batches(topic, partition), self.destination.batches(topic, partition)
            for original, copy in zip(originals, copies, strict=False):
                assert original == copy, (f"{topic}-{partition}: the source has {offsets_of(original)} {original[:61].hex()}, "
                                          f"the destination {offsets_of(copy)} {copy[:61].hex()}")
            assert len(copies) == len(originals) or (may_have_more and len(copies) > len(originals)), (
                f"{topic}-{partition}: the source has {len(originals)} batches, the destination {len(copies)}")
            count += len(originals)
        return count

    def wait_until_switchable(self) -> Any:
        """Blocks until the lag is measured, no problem is left, and each proxy has applied the phase."""
        def is_switchable(status: Any) -> bool:
            ready = sum(one["is_current"] and not one["problem"] for one in status["proxies"])
            return status["phase"] == "copying" and status["is_measured"] and not status["problems"] and ready >= len(self.proxies)

        return self.wait_for_status(is_switchable, "the link can be switched")

    def switch(self, *arguments: str, watch_ms: int = 500, hold_ms_max: int = 30_000) -> Any:
        """Returns the last status of a switch, which has to succeed.  The long hold is for machines under load."""
        self.wait_until_switchable()
        return self.link("switch", "--yes", "--watch", str(watch_ms), "--max-hold", str(hold_ms_max),
                         *([] if self.proxies else ["--no-proxy"]), *arguments)

    def reverse(self) -> Any:
        """Reverses a promoted link, and returns the plan.  `source` and `destination` change places."""
        plan = self.source.link("reverse", self.name, "--source", self.destination.bootstrap, "--yes")
        self.source, self.destination = self.destination, self.source
        return plan

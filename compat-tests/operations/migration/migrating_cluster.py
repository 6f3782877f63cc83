"""A cluster on three machines whose nodes change their program, and keep their server.properties and directories."""

import dataclasses
import json
import pathlib
import subprocess
from collections.abc import Sequence
from typing import Any

from harness.broker_process import muir_program
from harness.cluster.cluster import BOTH_ROLES, Cluster, Node
from harness.cluster.machines import Machine
from harness.commands import must_muir
from harness.polling import eventually

SETTLE_SECONDS_MAX = 180
# All timeouts are Kafka's defaults.  The logs of the coordinators are small, so that both programs compact them.
SETTINGS = {"offsets.topic.num.partitions": "6", "transaction.state.log.num.partitions": "6",
            "share.coordinator.state.topic.num.partitions": "6", "auto.create.topics.enable": "false",
            "offsets.topic.segment.bytes": str(1 << 20), "transaction.state.log.segment.bytes": str(1 << 20),
            "metadata.log.max.snapshot.interval.ms": "20000", "log.cleaner.backoff.ms": "1000",
            "log.cleaner.dedupe.buffer.size": str(8 << 20), "group.initial.rebalance.delay.ms": "0",
            "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500", "group.min.session.timeout.ms": "1000"}


@dataclasses.dataclass(frozen=True)
class Layout:
    kafka: str = "kafka"                    # The kind of broker_process.py.
    has_separate_controllers: bool = False  # Each machine runs a broker and a controller as two processes.
    has_static_quorum: bool = False
    log_dirs: int = 1
    format_options: tuple[str, ...] = ()


class MigratingCluster(Cluster):
    """`settings` go into each node's file.  `client_options` let `muir` log in as an operator."""

    def __init__(self, folder: pathlib.Path, machines: Sequence[Machine], layout: Layout, settings: dict[str, str],
                 client_options: Sequence[str] = ()) -> None:
        self.layout, self.file_settings, self.client_options = layout, {**SETTINGS, **settings}, client_options
        roles = [role for role in (("broker", "controller") if layout.has_separate_controllers else (BOTH_ROLES,))
                 for _ in machines]
        super().__init__(folder, None, [layout.kafka] * len(roles), [*machines, *machines], roles, layout.format_options)

    def prepare(self, node: Node, format_options: Sequence[str]) -> None:
        node.write_settings(self.controllers)
        settings = dict(line.split("=", 1) for line in node.file.read_text().splitlines()) | self.file_settings
        settings["log.dirs"] = ",".join(map(str, self.log_dirs_of(node)))
        if self.layout.has_static_quorum:
            del settings["controller.quorum.bootstrap.servers"]
            voters = [one for one in self.all_nodes if "controller" in one.roles]
            settings["controller.quorum.voters"] = ",".join(f"{one.node_id}@{one.controller}" for one in voters)
            format_options = self.layout.format_options
        node.file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        node.has_tls_in_file = "SSL" in settings.get("listener.security.protocol.map", "")
        node.format_for(self.cluster_id, format_options)

    def log_dirs_of(self, node: Node) -> list[pathlib.Path]:
        return [node.data / str(number) for number in range(self.layout.log_dirs if "broker" in node.roles else 1)]

    def admin(self, *arguments: str, given: str = "") -> Any:
        """Returns the result of a command such as `muir topic list`."""
        return json.loads(must_muir(*arguments, "-b", self.bootstrap, *self.client_options, "-o", "json", given=given))

    def settle(self) -> None:
        """Blocks until every replica and controller is in sync, and every broker leads its partitions."""
        command = [muir_program(), "cluster", "wait", "--elect-leaders", "--max-seconds", str(SETTLE_SECONDS_MAX),
                   "-b", self.bootstrap, *self.client_options]
        done = subprocess.run(command, capture_output=True, text=True, timeout=2 * SETTLE_SECONDS_MAX, check=False)
        assert done.returncode == 0, f"muir cluster wait: {done.stdout}{done.stderr}"

    def check(self, node: Node) -> None:
        """`muir migrate check` has to approve of the running node."""
        command = [*node.runner, muir_program(), "migrate", "check", str(node.file), "-b", self.bootstrap, *self.client_options, "--json"]

        def is_approved() -> bool:
            done = subprocess.run(command, capture_output=True, text=True, timeout=SETTLE_SECONDS_MAX, check=False)
            assert done.returncode == 0, f"muir migrate check: {done.stdout}{done.stderr}"
            return bool(json.loads(done.stdout)["is_safe_to_stop"])
        eventually(f"node {node.node_id} is safe to stop", is_approved)

    def next_of(self, remaining: Sequence[Node]) -> Node:
        """Brokers come first, then controllers, and the active controller last."""
        active = self.admin("cluster", "describe")["quorum"]["leader_id"]
        return min(remaining, key=lambda node: ("controller" in node.roles, node.node_id == active, node.node_id))

    def replica_folders(self) -> set[pathlib.Path]:
        return {folder for node in self.nodes for folder in node.data.glob("*/*") if folder.is_dir()}

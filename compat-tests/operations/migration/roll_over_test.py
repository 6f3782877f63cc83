#!/usr/bin/env python3
# test compat/migration/roll-over tier=rare seconds=1200 cpus=all: {} secure --seed 1
"""A cluster of Apache Kafka under load becomes Muir node by node, and goes back.  Then the checkers look at the histories.

Each of three machines has a network namespace.  A step is that of docs/start/migration.md: check the node, stop it, start the
other program with the same server.properties on the same directories, and wait until it is in sync and leads.
"""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import random
import signal
import sys
import tempfile
import time

from harness.cluster.cluster import Node
from harness.cluster.evidence import keep_evidence
from harness.cluster.machines import NetworkedMachine, make_bridge
from harness.private_machine import enter
from operations.migration.check_applications import longest_pauses
from operations.migration.migrating_cluster import Layout, MigratingCluster
from operations.migration.migration_load import MigrationLoad, classes
from operations.migration.secured import Security

RESTART, TO_MUIR, BACK = "restart of Kafka", "Kafka to Muir", "Muir to Kafka"
ROWS = {  # A cluster of 4.1 has share groups only if the operator has asked for them.
    "4.4": Layout(has_separate_controllers=True),
    "4.4-combined": Layout(),
    "4.3": Layout("kafka-4.3"),
    "4.1": Layout("kafka-4.1", has_separate_controllers=True, has_static_quorum=True, format_options=("--feature", "share.version=1")),
    "secure": Layout(log_dirs=2, format_options=Security.format_options),
}
# The longest time before a kill -9: after SIGTERM, and after the beginning of a start.  Each is about what the work takes.
STOP_SECONDS, START_SECONDS = {"muir": 0.05, "kafka": 0.5}, {"muir": 0.3, "kafka": 5}
UNLOADING_NS = 10**9  # How long after an election Apache Kafka may still act as the coordinator.


@dataclasses.dataclass
class RollOver:
    cluster: MigratingCluster
    load: MigrationLoad
    security: Security | None
    killer: random.Random | None  # Chooses the moments of kill -9, if there is to be any.

    def replace_all(self, kind: str) -> None:
        remaining = self.cluster.all_nodes
        folders = self.cluster.replica_folders()
        while remaining:
            node = self.cluster.next_of(remaining)
            remaining.remove(node)
            self.replace(node, kind)
        changed = folders ^ self.cluster.replica_folders()
        if self.killer:  # After a crash a replica keeps a copy of the records that it gives up.
            changed = {folder for folder in changed if not (folder / "muir-remains").exists()}
        assert not changed, f"replicas have left their folders: {sorted(changed)}"

    def replace(self, node: Node, kind: str) -> None:
        if kind == "muir":
            self.cluster.check(node)
        print(f"{time.monotonic():.1f} s: node {node.node_id} ({node.roles}), {node.kind} to {kind}:", end="", flush=True)
        others = [one for one in self.cluster.nodes if one is not node]
        for name, action, former_leaders in (("stop", lambda: self.stop(node), [node]), ("start", lambda: self.start(node, kind), []),
                                             ("in sync and leading", self.cluster.settle, others)):
            began_ns = time.monotonic_ns()
            action()
            if any(one.kind != "muir" for one in former_leaders):
                self.load.handovers.append(range(began_ns, time.monotonic_ns() + UNLOADING_NS))
            print(f" {name} {(time.monotonic_ns() - began_ns) / 1e9:.1f} s;", end="", flush=True)
        began, slowest = time.monotonic(), self.load.wait_for_progress()
        print(f" progress of all clients {time.monotonic() - began:.1f} s, mostly for {slowest}", flush=True)
        if self.security:
            self.security.check(self.cluster, node)

    def stop(self, node: Node) -> None:
        if self.killer:
            os.kill(node.process.pid, signal.SIGTERM)
            self.kill_within(node, STOP_SECONDS)
        else:
            node.stop()

    def start(self, node: Node, kind: str) -> None:
        node.kind = kind
        if self.killer:  # Once while it opens its directories, and once while it catches up.
            node.launch()
            self.kill_within(node, START_SECONDS)
            node.start()
            self.kill_within(node, STOP_SECONDS)
        node.start()

    def kill_within(self, node: Node, seconds: dict[str, float]) -> None:
        assert self.killer
        time.sleep(self.killer.uniform(0, seconds[node.kind.partition("-")[0]]))
        node.kill()


def print_pauses(pauses: dict[str, dict[int, float]]) -> None:
    print("longest pause in seconds between two acknowledgements, for each partition:")
    for phase, of_partitions in pauses.items():
        longest = max(of_partitions.values())
        ratio = f", {longest / max(pauses[RESTART].values()):.2f} of the restart's" if RESTART in pauses and phase != RESTART else ""
        print(f"  {phase:<17}", *(f"{seconds:5.2f}" for seconds in of_partitions.values()), f"  longest {longest:.2f}{ratio}", flush=True)


def run(folder: pathlib.Path, options: argparse.Namespace, stack: contextlib.ExitStack) -> bool:
    machines = [stack.enter_context(contextlib.closing(NetworkedMachine(number))) for number in (1, 2, 3)]
    layout = ROWS[options.row]
    security = Security(folder, machines) if options.row == "secure" else None
    access = (security.node_settings, ("--command-config", str(security.operator))) if security else ({}, ())
    cluster = stack.enter_context(MigratingCluster(folder, machines, layout, *access))
    cluster.settle()
    if security:
        security.set_up(cluster)
    load = MigrationLoad(cluster, options.seed, security.application if security else None)
    stack.callback(load.kill)
    load.wait_for_progress()
    cluster.settle()
    roll_over = RollOver(cluster, load, security, random.Random(options.seed) if options.kill else None)
    kinds = {RESTART: layout.kafka} if options.compare else {}
    periods, began = {}, time.monotonic()
    for phase, kind in (kinds | {TO_MUIR: options.other, BACK: layout.kafka}).items():
        print(f"-- {phase}", flush=True)
        began_ns = time.monotonic_ns()
        roll_over.replace_all(kind)
        periods[phase] = began_ns, time.monotonic_ns()
    is_clean = load.finish(time.monotonic() - began)
    print_pauses({phase: longest_pauses(load.events, *period) for phase, period in periods.items()})
    return is_clean


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("row", choices=ROWS, help="the release and the layout; `secure` has SASL_SSL, ACLs, quotas and two log directories")
    parser.add_argument("--compare", action="store_true", help="begin with a rolling restart of Apache Kafka, for its pauses")
    parser.add_argument("--kill", action="store_true", help="kill the old program while it stops, and the new one while it starts")
    parser.add_argument("--other", default="muir", help="the kind of broker in the place of Muir; with `kafka`, the checkers are tested")
    parser.add_argument("--seed", type=int, default=time.time_ns() % 10**6)
    options = parser.parse_args()
    classes()  # It fetches jars, and the private machine has no network.
    enter()
    print(f"== {' '.join(sys.argv[1:])}, seed {options.seed}", flush=True)
    make_bridge()
    in_memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix="roll-over-", dir=in_memory) as name:
        is_clean = False
        try:
            with contextlib.ExitStack() as stack:
                is_clean = run(pathlib.Path(name), options, stack)
        finally:
            if not is_clean or os.environ.get("KEEP"):
                keep_evidence(pathlib.Path(name))
    return 0 if is_clean else 1


if __name__ == "__main__":
    sys.exit(main())

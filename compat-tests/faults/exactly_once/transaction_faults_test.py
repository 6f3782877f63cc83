#!/usr/bin/env python3
# test compat/exactly-once/one-node tier=rare seconds=600 cpus=all: {} --nodes 1 --rounds 3 --seed 1
# test compat/exactly-once/three-nodes tier=deep seconds=600 cpus=2: {} --nodes 3 --rounds 2 --seed 2
# test compat/exactly-once/version-1 tier=rare seconds=600 cpus=all: {} --nodes 3 --rounds 1 --seed 3 --transaction-version 1
"""Transactional clients on a cluster that suffers one fault after the other.  Then the checker looks at their history.

Each node has a network interface of its own.  BROKER_KIND names the kind of all nodes, or KINDS that of each, as in
"kafka kafka muir".  FAULTS chooses among the faults.
"""

import argparse
import contextlib
import os
import pathlib
import random
import sys
import tempfile
import time
from collections.abc import Callable

from faults.cluster import node_faults as faults
from faults.cluster.scene import Scene, machine_of
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.cluster.evidence import keep_evidence
from harness.cluster.machines import CLIENTS, SeparateMachine, make_bridge
from harness.disk.loop_disk import is_possible
from harness.history.transactional_load import INPUT, OFFSETS, TOPICS, TRANSACTIONS, TransactionalLoad, cluster_settings
from harness.polling import eventually
from harness.private_machine import SKIPPED, enter

# The topic whose leader is hit.  None stands for the active controller.
TARGETS = {"transaction coordinator": TRANSACTIONS, "group coordinator": OFFSETS, "leader": INPUT, "controller": None}
TARGET_WEIGHTS = (3, 3, 1, 1)
PAUSE_SECONDS_MAX = 2


class AimedScene(Scene):
    """A scene in which a fault that hits one node hits the target."""

    load: TransactionalLoad
    target: Node

    def aim(self, topic: str | None) -> None:
        def is_found() -> bool:
            address = self.chance.choice(self.cluster.nodes).address
            leaders = [one.leader for one in partitions_of(address, topic)] if topic else [active_controller(address)]
            if min(leaders, default=-1) < 0:
                return False
            self.target = self.cluster.node(self.chance.choice(leaders))
            return True
        eventually("the target is known", is_found)

    def any_node(self) -> Node:
        return self.target

    def wait_until_whole(self) -> None:
        for topic, partitions in TOPICS.items():
            self.cluster.wait_until_whole(topic, partitions, len(self.cluster.nodes))


def kill(scene: AimedScene) -> None:
    """The other nodes, if there are any, have to commit without the target."""
    scene.target.kill()
    if len(scene.cluster.nodes) > 1:
        scene.load.wait_for_commits()
    scene.target.start()


def kill_twice(scene: AimedScene) -> None:
    """The second kill comes while coordinators load and finish their transactions."""
    for _ in range(2):
        scene.target.kill()
        scene.target.start()
        time.sleep(scene.chance.uniform(0, 0.5))


def restart(scene: AimedScene) -> None:
    scene.target.stop()
    scene.target.start()


def cut_from_clients(scene: AimedScene) -> None:
    """Requests still arrive, and their responses are lost."""
    machine_of(scene.target).stop_sending_to(CLIENTS)
    scene.silence()
    machine_of(scene.target).heal()


Fault = Callable[[AimedScene], None]
OF_ONE_NODE: list[Fault] = [kill, kill_twice, restart, faults.freeze, cut_from_clients]
OF_SEVERAL_NODES: list[Fault] = [*OF_ONE_NODE, faults.kill_all, faults.isolate, faults.cut_one_way, faults.cut_pair]


def suffer(scene: AimedScene, rounds: int) -> None:
    """Goes through all faults `rounds` times, in another order each time."""
    possible = OF_ONE_NODE if len(scene.cluster.nodes) == 1 else OF_SEVERAL_NODES
    chosen = [fault for fault in possible if fault.__name__ in os.environ.get("FAULTS", fault.__name__).split()]
    schedule = random.Random(scene.chance.random())  # Aiming draws as many numbers as it needs attempts.
    for _ in range(rounds):
        for fault in schedule.sample(chosen, len(chosen)):
            began, target = time.monotonic(), schedule.choices(list(TARGETS), TARGET_WEIGHTS)[0]
            scene.aim(TARGETS[target])
            print(f"{began:.1f} s: {fault.__name__}, {target} is node {scene.target.node_id} ...", end="", flush=True)
            fault(scene)
            scene.load.wait_for_commits()
            scene.wait_until_whole()
            print(f" over after {time.monotonic() - began:.1f} s", flush=True)
            time.sleep(schedule.uniform(0, PAUSE_SECONDS_MAX))


def run(folder: pathlib.Path, options: argparse.Namespace, stack: contextlib.ExitStack) -> bool:
    kinds = os.environ.get("KINDS", "").split()[:options.nodes] or [None] * options.nodes
    machines = [SeparateMachine(i + 1, folder) for i in range(len(kinds))]
    for machine in machines:
        stack.callback(machine.close)
    features = ["--feature", f"transaction.version={options.transaction_version}"]
    cluster = Cluster(folder, cluster_settings(len(kinds)), kinds, machines, format_options=features)
    is_clean = False
    try:
        stack.enter_context(cluster)
        load = TransactionalLoad(folder, cluster, options.seed, options.transaction_version)
        stack.callback(load.kill)
        load.wait_for_commits()
        scene = AimedScene(cluster, load, random.Random(options.seed))
        scene.wait_until_whole()
        began = time.monotonic()
        suffer(scene, options.rounds)
        is_clean = load.finish(time.monotonic() - began)
    finally:
        if not is_clean:
            for node in cluster.nodes:
                node.kill()
            keep_evidence(folder)
    return is_clean


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=3)
    parser.add_argument("--rounds", type=int, default=1, help="how often each fault occurs")
    parser.add_argument("--seed", type=int, default=time.time_ns() % 10**6)
    parser.add_argument("--transaction-version", type=int, choices=(1, 2), default=2)
    options = parser.parse_args()
    if not is_possible():
        print("skipped: needs root, loop devices and mkfs.ext4")
        return SKIPPED
    enter()
    print(f"seed {options.seed}", flush=True)
    make_bridge()
    in_memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix="faults-", dir=in_memory) as name, contextlib.ExitStack() as stack:
        return 0 if run(pathlib.Path(name), options, stack) else 1


if __name__ == "__main__":
    sys.exit(main())

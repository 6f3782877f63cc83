"""Applies one fault after the other to a cluster under load.  faults_test.py describes the arguments and the variables."""

import contextlib
import os
import pathlib
import random
import sys
import tempfile
import time
from collections.abc import Callable

from faults.cluster import availability, node_faults, silent_faults, topic_deletion
from faults.cluster.availability import Harm, Probes, clock_time
from faults.cluster.name_server import NameServer
from faults.cluster.scene import RECORDS
from faults.cluster.silent_faults import SceneWithNames
from harness.cluster.cluster import BOTH_ROLES, Cluster, kill_all
from harness.cluster.cluster_load import Load
from harness.cluster.cluster_state import elect_preferred_leaders
from harness.cluster.evidence import keep_evidence
from harness.cluster.machines import SeparateMachine, make_bridge
from harness.disk.loop_disk import is_possible
from harness.private_machine import SKIPPED, enter

RECORDS_PER_SECOND = 200  # For each producer.  The checker reads the history of an hour into memory.
SESSION_SECONDS = 3
# A follower that only its leader cannot hear leaves the ISR after replica.lag.time.max.ms, so that equals the session.
SETTINGS = {"broker.session.timeout.ms": str(SESSION_SECONDS * 1000), "broker.heartbeat.interval.ms": "500",
            "replica.lag.time.max.ms": str(SESSION_SECONDS * 1000), "offsets.topic.num.partitions": "6",
            "auto.create.topics.enable": "false"}

Fault = Callable[[SceneWithNames], None]
FAULTS: list[Fault] = [
    node_faults.kill_leader, node_faults.kill_controller, node_faults.kill_all, node_faults.restart_in_turn, node_faults.freeze,
    node_faults.cut_one_way, node_faults.cut_pair, node_faults.isolate, node_faults.wipe, node_faults.cut_power,
    node_faults.recreate_topic, silent_faults.drop_all_packets, silent_faults.drop_some_packets, silent_faults.forget_connections,
    silent_faults.lose_name, silent_faults.hang_lookups, silent_faults.hang_disk, silent_faults.replace_hung_broker]


def chosen_faults(cluster: Cluster) -> list[Fault]:
    by_name = {fault.__name__: fault for fault in FAULTS}
    if not silent_faults.replaceable_brokers(cluster):
        del by_name["replace_hung_broker"]
    return [by_name[name] for name in os.environ.get("FAULTS", " ".join(by_name)).split()]


def suffer_one(scene: SceneWithNames, fault: Fault) -> Harm:
    """During every second fault, a topic is deleted."""
    cluster, deletes_topic, delay = scene.cluster, scene.chance.random() < 0.5, scene.chance.uniform(0, 1)
    scene.harmed, scene.has_too_few_replicas = set(), False
    if deletes_topic:
        topic_deletion.create_with_offsets(cluster)
    began = time.time()
    print(f"{clock_time(began)}: {fault.__name__}{' and a deletion' if deletes_topic else ''} ...", end="", flush=True)
    with topic_deletion.deleting(cluster, delay) if deletes_topic else contextlib.nullcontext():
        fault(scene)
        harm = Harm(fault.__name__, began, time.time(), frozenset(scene.harmed), scene.has_too_few_replicas)
    print(f" nodes {sorted(harm.nodes)} healed after {harm.healed - began:.1f} s,", end="", flush=True)
    scene.load.wait_for_records(RECORDS)
    scene.wait_until_whole()
    cluster.wait_until_whole(availability.TOPIC, availability.PARTITIONS)
    if deletes_topic:
        topic_deletion.check_nothing_is_left(cluster)
    print(f" whole after {time.time() - began:.1f} s", flush=True)
    with contextlib.suppress(OSError):
        elect_preferred_leaders(cluster.nodes[0].address)  # So that the next fault hits a leader.
    return harm


def suffer(scene: SceneWithNames, probes: Probes, seconds: float,
           apply: Callable[[SceneWithNames, Fault], Harm] = suffer_one) -> list[Harm]:
    """Goes through all faults at least once, in another order each time."""
    chosen, harms = chosen_faults(scene.cluster), []
    end = time.monotonic() + seconds
    while True:
        for fault in scene.chance.sample(chosen, len(chosen)):
            harms.append(apply(scene, fault))
            probes.wait_for_progress(harms[-1].healed)
            time.sleep(float(os.environ.get("PAUSE", "0")))
            if len(harms) >= len(chosen) and time.monotonic() > end:
                return harms


def availability_complaints(cluster: Cluster, probes: Probes, harms: list[Harm]) -> list[str]:
    pauses = sorted(availability.pauses(probes.stop(), harms))
    longest = {pause.fault: pause.seconds for pause in pauses}
    print("longest pauses:", ", ".join(f"{fault} {seconds:.1f} s" for fault, seconds in sorted(longest.items())))
    if os.environ.get("JUDGES_TIME") == "no" or any(node.kind != "muir" for node in cluster.all_nodes):
        return []
    fencings = list(availability.fencings(cluster.all_nodes[0].metadata))
    print(f"{len(harms)} faults, {len(fencings)} times a broker was fenced")
    return list(availability.complaints(pauses, fencings, harms, SESSION_SECONDS))


def make_scene(folder: pathlib.Path, stack: contextlib.ExitStack, seed: int, more_settings: dict[str, str] | None = None,
               records_per_second: int = RECORDS_PER_SECOND, topic_configs: dict[str, str] | None = None) -> SceneWithNames:
    """The metadata log of a broker with an even id is not on the disk of its records."""
    brokers, controllers = os.environ.get("KINDS", "muir muir muir").split(), os.environ.get("CONTROLLERS", "").split()
    roles = ["broker" if controllers else BOTH_ROLES] * len(brokers) + ["controller"] * len(controllers)
    names = NameServer()
    *machines, spare = (stack.enter_context(contextlib.closing(SeparateMachine(i + 1, folder))) for i in range(len(roles) + 1))
    for machine in machines:
        names.give_name(machine, f"node-{machine.number}.test")
        machine.has_metadata_on_disk = machine.number % 2 == 1 or machine.number > len(brokers)
    settings = {**SETTINGS, **(more_settings or {}), **({"muir.shards": os.environ["SHARDS"]} if "SHARDS" in os.environ else {})}
    cluster = stack.enter_context(Cluster(folder, settings, brokers + controllers, machines, roles))
    load = Load(sys.argv[1], folder, cluster, records_per_second, topic_configs)
    load.wait_for_records(RECORDS)
    return SceneWithNames(cluster, load, random.Random(seed), names, spare)


class Schedule:
    def __init__(self, folder: pathlib.Path, stack: contextlib.ExitStack, seed: int) -> None:
        self.scene = make_scene(folder, stack, seed)

    def run(self, seconds: float) -> list[str]:
        """Returns the complaints."""
        probes = Probes(self.scene.cluster)
        harms = suffer(self.scene, probes, seconds)
        return availability_complaints(self.scene.cluster, probes, harms) + self.scene.load.finish()


def main(kind: type[Schedule] = Schedule) -> int:
    if not is_possible():
        print("skipped: needs root, loop devices and mkfs.ext4")
        return SKIPPED
    enter()
    seconds = float(sys.argv[2]) if len(sys.argv) > 2 else 60
    seed = int(os.environ.get("SEED", time.time_ns() % 10**6))
    print(f"seed {seed}", flush=True)
    make_bridge()
    in_memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix="faults-", dir=in_memory) as name, contextlib.ExitStack() as stack:
        folder = pathlib.Path(name)
        schedule = kind(folder, stack, seed)
        complaints = ["the schedule did not end"]
        try:
            complaints = schedule.run(seconds)
        finally:
            if complaints:
                kill_all(schedule.scene.cluster.all_nodes)
                keep_evidence(folder)
    print("\n".join(complaints[:20]) if complaints else "no complaints", flush=True)
    return 1 if complaints else 0

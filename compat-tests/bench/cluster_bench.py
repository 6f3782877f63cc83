#!/usr/bin/env python3
"""./dev bench cluster [--pairs N] [--only cpu|pauses]: three nodes of Muir beside three of Apache Kafka, all on this machine.

Processor time for records with three replicas and acks=all, in interleaved pairs.  Then how long clients wait when a
leader is killed or stopped, and when the active controller is killed, with the time-outs that each has by default.
"""

import argparse
import contextlib
import itertools
import json
import pathlib
import subprocess
import sys
import time

import ratios
import steady_machine
from harness.broker_process import muir_program
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_load import PARTITIONS, TOPIC, Load
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.kafka_messages import create_topic
from harness.paths import ROOT
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.meter import cpu_seconds, pids_of
from subjects import TUNED, fetch_kafka, kafka_sizing, wait_until_deleted

KINDS = ("muir", "kafka")
CLUSTERS = {"muir": ("muir", {}), "kafka": ("kafka", {}), "kafka-tuned": ("kafka", TUNED)}  # Their kind and settings.
BACKED_BYTES = 10 << 30  # Six heaps, and three copies of the records.
RECORD_BYTES, RECORDS = 1000, 500_000
CPU_RATIO_MAX, CHANGES_PAUSE_MAX = 0.4, 2.0
PAUSE_MAX = {"kill": 1.5, "stop": 0.3}
WARM_UP_RUNS = {"muir": 1, "kafka": 4}  # So that a JIT has seen the load.
QUICK_DELETION = {"log.segment.delete.delay.ms": "100", "log.initial.task.delay.ms": "100"}


def produce(cluster: Cluster, topic: str) -> float:
    """Returns the processor time of all nodes for a GB."""
    before = sum(map(cpu_seconds, pids_of(cluster)))
    subprocess.run([muir_program(), "bench", "--json", "-b", cluster.bootstrap, "-t", topic, "--create-topic", "12",
                    "--replication-factor", "3",
                    "--mode", "produce", "-a", "all", "-c", "12", "--in-flight", "4", "-s", str(RECORD_BYTES),
                    "--records-per-request", "64", "-n", str(RECORDS), "-d", "120", "-w", "0", "--delete-topic"],
                   check=True, stdout=subprocess.DEVNULL)
    seconds = sum(map(cpu_seconds, pids_of(cluster))) - before
    wait_until_deleted([node.data for node in cluster.nodes], topic)
    return seconds / (RECORDS * RECORD_BYTES / 1e9)


def longest_gap(load: Load, since_ns: int) -> float:
    """Returns the longest time in which a partition acknowledged nothing, up to now."""
    now = time.monotonic_ns()
    lines = load.history.read_text(encoding="utf-8").splitlines()[:-1]  # The last one may be incomplete.
    acknowledged = [event for event in map(json.loads, lines) if event["op"] == "ok" and event["at"] >= since_ns]
    longest = 0
    for partition in range(PARTITIONS):
        times = sorted([since_ns, now, *(event["at"] for event in acknowledged if event["partition"] == partition)])
        longest = max(longest, *(later - earlier for earlier, later in itertools.pairwise(times)))
    return longest / 1e9


def pause_of(cluster: Cluster, load: Load, lose: str, is_controller: bool) -> float:
    """Returns how long producers wait when a node that leads partitions is killed or stopped."""
    cluster.wait_until_whole(TOPIC, PARTITIONS)
    active = active_controller(cluster.nodes[0].address)
    leader = next(node for node in cluster.nodes if (node.node_id == active) == is_controller)
    other = next(node for node in cluster.nodes if node is not leader)
    cluster.lead_by_preference(TOPIC, leader)
    time.sleep(2)  # The clients find the leaders.
    since = time.monotonic_ns()
    getattr(leader, lose)()
    eventually("others lead", lambda: all(leader.node_id not in one.in_sync for one in partitions_of(other.address, TOPIC)))
    time.sleep(3)
    gap = longest_gap(load, since)
    leader.start()
    return gap


def pause_of_changes(cluster: Cluster) -> float:
    """Returns how long it takes until a topic can be created after the active controller was killed."""
    cluster.wait_until_whole(TOPIC, PARTITIONS)
    controller = cluster.node(active_controller(cluster.nodes[0].address))
    other = next(node for node in cluster.nodes if node is not controller)
    controller.kill()
    began = time.monotonic()
    with RawConnection(other.address, timeout=60) as connection:
        for number in range(10_000):
            if create_topic(connection, f"after-{number}", replicas=2) == 0:
                break
    return time.monotonic() - began


def measure_processor_time(pairs: int, folder: pathlib.Path) -> dict[str, list[float]]:
    with contextlib.ExitStack() as stack:
        clusters = {name: stack.enter_context(Cluster(folder / name, QUICK_DELETION | settings, kinds=[kind] * 3))
                    for name, (kind, settings) in CLUSTERS.items()}
        for name, (kind, _) in CLUSTERS.items():
            for run in range(WARM_UP_RUNS[kind]):
                produce(clusters[name], f"warm-{run}")
        figures: dict[str, list[float]] = {name: [] for name in CLUSTERS}
        for pair, turn in enumerate(ratios.order(CLUSTERS, pairs)):
            for name in turn:
                figures[name].append(produce(clusters[name], f"pair-{pair}"))
    return figures


def measure_pauses(kind: str, program: pathlib.Path, folder: pathlib.Path) -> dict[tuple[str, float], float]:
    """Returns seconds, by what happened and its limit."""
    with Cluster(folder, kinds=[kind] * 3) as cluster:
        load = Load(str(program), folder, cluster, 200)
        load.wait_for_records(300)
        pauses = {(f"{lose} a leader{' that is the active controller' * is_controller}", limit):
                  pause_of(cluster, load, lose, is_controller)
                  for lose, limit in PAUSE_MAX.items() for is_controller in (False, True)}
        pauses["kill the active controller, then create a topic", CHANGES_PAUSE_MAX] = pause_of_changes(cluster)
        load.kill()
    return pauses


def print_processor_time(pairs: int, folder: pathlib.Path) -> None:
    figures = measure_processor_time(pairs, folder)
    for name, seconds in figures.items():
        print(f"{name}: {', '.join(f'{one:.2f}' for one in seconds)} s of processor time for a GB", flush=True)
    for name in ("kafka", "kafka-tuned"):
        median, low, high = ratios.median_interval(ratios.pairwise(figures["muir"], figures[name]))
        print(f"{'met   ' if high <= CPU_RATIO_MAX else 'MISSED'} processor time for a GB, muir/{name}: {median:.2f} "
              f"[{low:.2f}, {high:.2f}], limit {CPU_RATIO_MAX}", flush=True)


def print_pauses(folder: pathlib.Path) -> None:
    pauses = {kind: measure_pauses(kind, ROOT / "build" / "compat_load", folder / f"pauses-{kind}") for kind in KINDS}
    for (what, limit), seconds in pauses["muir"].items():
        print(f"{'met   ' if seconds <= limit else 'MISSED'} {what}: {seconds:.2f} s, limit {limit}; "
              f"kafka {pauses['kafka'][what, limit]:.2f} s", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--pairs", type=int, default=8)
    parser.add_argument("--only", choices=("cpu", "pauses"))
    options = parser.parse_args()
    fetch_kafka()
    with steady_machine.prepared(BACKED_BYTES) as name, kafka_sizing():
        if options.only != "pauses":
            print_processor_time(options.pairs, pathlib.Path(name))
        if options.only != "cpu":
            print_pauses(pathlib.Path(name))
    return 0


if __name__ == "__main__":
    sys.exit(main())

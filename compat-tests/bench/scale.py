#!/usr/bin/env python3
"""./dev bench scale: what idle partitions cost three nodes with three replicas (docs/internals/benchmarks.md).

A small, a medium and a large cluster run at once and take turns.  The CPU time is counted for each cluster.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Sequence

import cluster_topics
import ratios
from findings import Figure, Findings, Slices, benchmark, column, kernel_share, number, parser_for, ratio_of, tell
from harness.cluster.cluster import Cluster, Node, kill_all
from harness.cluster.cluster_state import active_controller
from harness.meter import metered, pids_of, resident_mib
from steady_machine import write_back
from subjects import MUIR, BenchFailed

PRODUCE_RATIO_MAX, TOPIC_RATIO_MAX, IDLE_PERCENT_MAX = 1.5, 2, 3
NEW_LEADERS_SECONDS_MAX, STOP_SECONDS_MAX = 2, 15
GROWTH_MAX = 1.2  # Ten times the partitions may cost twelve times as much.
BUSY_TOPIC = ("busy", 1)
IDLE_WINDOWS = 15
TOPICS_A_SLICE = 10
# Leaders that move back in the middle of a measurement would count for it.
SETTINGS = {"auto.leader.rebalance.enable": "false"}


class SizedCluster:
    """Three nodes with so many idle partitions.  `once` has the figures that are measured only once."""

    def __init__(self, partitions: int, folder: pathlib.Path, settings: dict[str, str]) -> None:
        self.partitions, self.name = partitions, f"{partitions:,}"
        self.topics = cluster_topics.idle_topics(partitions)
        self.cluster = Cluster(folder / str(partitions), SETTINGS | settings, kinds=["muir"] * 3)
        self.nodes = self.cluster.nodes
        self.once: dict[str, float] = {}
        self.added_topics = 0

    def create(self) -> None:
        self.cluster.start()
        cluster_topics.wait_for_brokers(self.nodes)
        cluster_topics.add_topics(self.nodes, [BUSY_TOPIC])
        with metered(pids_of(self.cluster)) as usage:
            seconds = cluster_topics.add_topics(self.nodes, self.topics)
        self.once |= {"creation": seconds, "creation_cpu": usage.cpu, "creation_kernel": usage.kernel}
        tell(f"  {number(seconds)} s; {number(usage.cpu)} s of CPU time, {number(usage.kernel)} s in the kernel")

    def produce(self, seconds: float) -> dict[str, float]:
        """One slice of one connection that sends one small record after another."""
        command = [MUIR, "bench", "--json", "-b", self.cluster.bootstrap, "-t", BUSY_TOPIC[0], "--mode", "produce", "-a", "all",
                   "-c", "1", "--in-flight", "1", "-s", "100", "--records-per-request", "1", "-w", "0", "-d", str(seconds)]
        with metered(pids_of(self.cluster)) as usage:
            done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=cluster_topics.PATIENCE_SECONDS)
        if done.returncode != 0:
            raise BenchFailed(f"{' '.join(command)}\n{done.stderr}")
        produced = json.loads(done.stdout)["produce"]
        return {**dataclasses.asdict(usage), "requests": produced["requests"], "cpu_us": usage.cpu * 1e6 / produced["requests"],
                "p50_us": produced["latency"]["p50_us"]}

    def add_topics(self, seconds: float) -> dict[str, float]:
        """One slice with new topics of one partition.  The pauses keep them apart, and let the followers begin to fetch."""
        topics = [(f"more-{self.added_topics + index}", 1) for index in range(TOPICS_A_SLICE)]
        self.added_topics += TOPICS_A_SLICE
        with metered(pids_of(self.cluster)) as usage:
            for topic in topics:
                cluster_topics.create(self.nodes[0], [topic])
                time.sleep(seconds / TOPICS_A_SLICE)
            time.sleep(1.5 * seconds)
        cluster_topics.wait_for(self.nodes, topics)
        idle = self.once["idle_median"] * usage.elapsed
        return {**dataclasses.asdict(usage), "cpu_ms": (usage.cpu - idle) * 1e3 / TOPICS_A_SLICE}

    def choose_node(self, is_controller: bool, last: bool) -> tuple[Node, list[Node]]:
        """Returns a node to end, and the others."""
        active = active_controller(self.nodes[0].address)
        chosen = [node for node in self.nodes if (node.node_id == active) == is_controller][-1 if last else 0]
        return chosen, [node for node in self.nodes if node is not chosen]

    def wait_for_replacement(self, lost: Node, others: Sequence[Node]) -> float:
        def is_replaced(leader: int, isr: Sequence[int]) -> bool:
            return leader >= 0 and leader != lost.node_id and lost.node_id not in isr

        return cluster_topics.wait_for(others, self.topics, is_replaced)

    def restart(self, node: Node) -> float:
        began = time.monotonic()
        node.launch()
        return cluster_topics.wait_for(self.nodes, self.topics) - began

    def note(self, key: str, seconds: float) -> None:
        self.once[key] = seconds
        tell(f"  {key}: {number(seconds)} s")

    def kill_and_restart(self, is_controller: bool) -> None:
        node, others = self.choose_node(is_controller, last=True)
        began = time.monotonic()
        node.kill()
        self.note("new_leaders", self.wait_for_replacement(node, others) - began)
        self.note("restart_after_kill", self.restart(node))

    def stop_and_restart(self, is_controller: bool) -> None:
        node, others = self.choose_node(is_controller, last=False)
        began = time.monotonic()
        node.stop()
        self.note("stop", time.monotonic() - began)
        self.wait_for_replacement(node, others)
        self.note("restart_after_stop", self.restart(node))


def take_turns(clusters: Sequence[SizedCluster], rounds: int, one_slice: Callable[[SizedCluster], dict[str, float]]) -> dict[str, Slices]:
    slices: dict[str, list[dict[str, float]]] = {one.name: [] for one in clusters}
    for turn in ratios.order(clusters, rounds):
        for one in turn:
            slices[one.name].append(one_slice(one))
    return dict(slices)


class Scale:
    """The parts of the benchmark.  `running` has the clusters that could be created, in the order of their sizes."""

    def __init__(self, findings: Findings, options: argparse.Namespace, clusters: Sequence[SizedCluster]) -> None:
        self.findings, self.options = findings, options
        self.small, self.medium, self.large = clusters
        self.running: list[SizedCluster] = []
        findings.raw["once"] = {one.name: one.once for one in clusters}

    def run(self) -> None:
        for one in self.small, self.medium, self.large:
            with self.findings.part(f"creating {one.name} partitions"):
                one.create()
                self.running.append(one)
            if one not in self.running:
                kill_all(one.nodes, shows_logs=True)
        write_back(self.small.cluster.folder)
        for title, part in ("idle clusters", self.idle), ("Produce", self.produce), ("one more topic", self.one_more_topic):
            with self.findings.part(title):
                part()
        kill_all(self.small.nodes)
        for one in (one for one in self.running if one is not self.small):
            with self.findings.part(f"kill -9 and a clean stop with {one.name} partitions"):
                one.kill_and_restart(self.options.controller)
                one.stop_and_restart(self.options.controller)
            kill_all(one.nodes, shows_logs="restart_after_stop" not in one.once)
        with self.findings.part("comparing the two larger clusters"):
            self.compare_once()

    def idle(self) -> None:
        """All clusters are measured at the same time.  The mean includes periodic work, and the median does not."""
        time.sleep(self.options.idle_seconds / 3)
        windows: dict[str, list[dict[str, float]]] = {one.name: [] for one in self.running}
        self.findings.raw["idle"] = windows
        for _ in range(IDLE_WINDOWS):
            with contextlib.ExitStack() as stack:
                usages = {one.name: stack.enter_context(metered(pids_of(one.cluster))) for one in self.running}
                time.sleep(self.options.idle_seconds / IDLE_WINDOWS)
            for name, usage in usages.items():
                windows[name].append(dataclasses.asdict(usage))
        for one in self.running:
            cpu, elapsed = column(windows[one.name], "cpu"), column(windows[one.name], "elapsed")
            one.once["idle_median"] = statistics.median(ratios.pairwise(cpu, elapsed))
            one.once["memory"] = statistics.mean(map(resident_mib, pids_of(one.cluster)))
            self.findings.add(Figure(f"idle cluster with {one.name} partitions", 100 * sum(cpu) / sum(elapsed), "% of a CPU",
                                     IDLE_PERCENT_MAX if one is self.medium else None, detail=kernel_share(windows[one.name])))

    def produce(self) -> None:
        take_turns(self.running, 1, lambda one: one.produce(self.options.seconds))
        slices = self.findings.raw["produce"] = take_turns(self.running, self.options.pairs, lambda one: one.produce(self.options.seconds))
        few = slices[self.small.name]
        for one in self.running[1:]:
            many, beside = slices[one.name], f"beside {one.name} partitions, against {self.small.name}"
            self.findings.add(ratio_of(f"CPU time of a Produce {beside}", column(many, "cpu_us"), column(few, "cpu_us"), "µs",
                                       PRODUCE_RATIO_MAX, kernel_share(many)))
            self.findings.add(ratio_of(f"p50 of a Produce {beside}", column(many, "p50_us"), column(few, "p50_us"), "µs",
                                       PRODUCE_RATIO_MAX))
            if many[0]["instructions"]:
                counts = [ratios.pairwise(column(each, "instructions"), column(each, "requests")) for each in (many, few)]
                self.findings.add(ratio_of(f"instructions of a Produce {beside}", *counts, "instructions"))

    def one_more_topic(self) -> None:
        rounds = max(self.options.pairs // 2, 1)
        slices = self.findings.raw["topic"] = take_turns(self.running, rounds, lambda one: one.add_topics(self.options.seconds))
        for one in self.running[1:]:
            self.findings.add(ratio_of(f"CPU time of one more topic beside {one.name} partitions, against {self.small.name}",
                                       column(slices[one.name], "cpu_ms"), column(slices[self.small.name], "cpu_ms"), "ms",
                                       TOPIC_RATIO_MAX if one is self.medium else None, kernel_share(slices[one.name])))

    def compare_once(self) -> None:
        node = "the active controller" if self.options.controller else "a node"
        for key, what, limit in (("new_leaders", f"new leaders after kill -9 of {node}", NEW_LEADERS_SECONDS_MAX),
                                 ("stop", f"clean stop of {node}", STOP_SECONDS_MAX)):
            for one in (one for one in (self.medium, self.large) if key in one.once):
                self.findings.add(Figure(f"{what} with {one.name} partitions", one.once[key], "s", limit if one is self.large else None))
        for key, what, unit in (("creation", "creating", "s"), ("restart_after_kill", "restart after kill -9 with", "s"),
                                ("restart_after_stop", "restart after a clean stop with", "s"), ("memory", "memory of a node with", "MiB")):
            if key in self.large.once and key in self.medium.once:
                self.findings.add(ratio_of(f"{what} {self.large.name} partitions, against {self.medium.name}", [self.large.once[key]],
                                           [self.medium.once[key]], unit, GROWTH_MAX * self.large.partitions / self.medium.partitions))


def arguments() -> argparse.Namespace:
    parser = parser_for(__doc__, touched_gib=8)
    parser.add_argument("--partitions", type=int, nargs=3, default=[100, 10_000, 100_000], metavar=("SMALL", "MEDIUM", "LARGE"))
    parser.add_argument("--pairs", type=int, default=12, help="turns of each cluster with Produce; half as many with new topics")
    parser.add_argument("--seconds", type=float, default=0.4, help="of one turn")
    parser.add_argument("--idle-seconds", type=float, default=15)
    parser.add_argument("--controller", action="store_true", help="kill and stop the active controller instead of another node")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of all nodes")
    options = parser.parse_args()
    sizes = options.partitions
    if not 0 < sizes[0] < sizes[1] < sizes[2] or any(size % cluster_topics.PARTITIONS_A_TOPIC for size in sizes):
        parser.error(f"--partitions needs three growing multiples of {cluster_topics.PARTITIONS_A_TOPIC}")
    return options


def main() -> int:
    options = arguments()
    with benchmark("scale", options) as (findings, folder):
        settings = dict(setting.split("=", 1) for setting in options.set)
        clusters = [SizedCluster(partitions, folder, settings) for partitions in options.partitions]
        try:
            Scale(findings, options, clusters).run()
        finally:
            kill_all([node for one in clusters for node in one.nodes])
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())

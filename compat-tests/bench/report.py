#!/usr/bin/env python3
"""./dev bench report: three nodes of Muir beside three of Apache Kafka, under the load of stock clients.

Rewrites the table and the chart of docs/reference/performance.md, and the figures of the README.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import signal
import statistics
import sys
import time
from collections.abc import Callable, Iterator, Sequence

import cluster_topics
import ratios
import real_load
import report_page
import stock_clients
from findings import Findings, benchmark, number, parser_for, tell
from harness.cluster.cluster import Cluster
from harness.paths import ROOT
from harness.meter import Usage, metered, pids_of
from report_page import (HIGHEST_POINT, IDLE_RATE, KAFKA, MAIN_RATE, MUIR, P99_MS_MAX, PARTITIONS, REAL_POINT, REAL_RATE, idle_point,
                         rate_point, read_point)
from steady_machine import write_back
from stock_clients import RECORD_BYTES, StockClient
from subjects import BUILD, BenchFailed, fetch_kafka, kafka_sizing

STEADY, HOT = ("steady", PARTITIONS), ("hot", 4)
KAFKA_HEAP = "2g"  # For 10,000 partitions.
FILLING_RATE = 50_000
LEAD_IN = 0.2  # The share of a slice that is sent before it, and whose latencies do not count.
AFTER_PAUSE_SECONDS = 0.1  # For the timers that have expired in the pause.
FETCH_WAIT_SECONDS = 0.55  # The last fetch of a read waits for more records, and would delay the next read.
CACHED_TAIL_BYTES = 1 << 20
RATE_STEP = 2 ** 0.5
FIRST_RATE, SLICES_OF_A_RATE = 250, 3
# For both brokers.  A cluster is paused during the slices of the other, and its nodes must not miss each other afterwards.
SETTINGS = {"broker.session.timeout.ms": "3600000", "replica.lag.time.max.ms": "600000", "controller.quorum.fetch.timeout.ms": "120000",
            "controller.quorum.request.timeout.ms": "30000", "offsets.topic.num.partitions": "1"}

Slice = Callable[[Cluster], dict[str, float]]


def signal_all(cluster: Cluster, number_of_signal: int) -> None:
    for pid in pids_of(cluster):
        os.kill(pid, number_of_signal)


def release_page_cache(cluster: Cluster) -> None:
    """Removes the steady load's old records from memory, so that later writes get pages that were touched before."""
    write_back(cluster.folder)
    for node in cluster.nodes:
        for path in node.data.glob(f"{STEADY[0]}-*/*.log"):
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, max(path.stat().st_size - CACHED_TAIL_BYTES, 1), os.POSIX_FADV_DONTNEED)


def percentiles_ms(name: str, microseconds: Sequence[int]) -> dict[str, float]:
    ordered = sorted(microseconds)
    return {f"{name}_p{percent}": ordered[len(ordered) * percent // 100] / 1e3 for percent in (50, 99)}


def cost(usage: Usage, units: float) -> dict[str, float]:
    """Returns the usage, and its CPU seconds and instructions for one unit."""
    return {**dataclasses.asdict(usage), "unit_cpu": usage.cpu / units, "unit_instructions": (usage.instructions or 0) / units}


def write(client: StockClient, cluster: Cluster, rate: int, seconds: float) -> dict[str, float]:
    """One slice of the steady load.  Its unit is a million records, so `unit_cpu` is in microseconds for each."""
    skipped = int(rate * seconds * LEAD_IN)
    records = skipped + max(int(rate * seconds), 1)
    is_real = isinstance(cluster, real_load.SecureCluster)
    load = ("real", cluster.client_file, *cluster.topic) if is_real else ("write", cluster.bootstrap, *STEADY)
    with metered(pids_of(cluster)) as usage:
        latencies = client.call(*load, records, rate)
    return {**cost(usage, records / 1e6), **percentiles_ms("acknowledged", latencies["acknowledged"][skipped:]),
            **percentiles_ms("received", latencies["received"][skipped:])}


def read(client: StockClient, cluster: Cluster, records: int) -> dict[str, float]:
    """One slice of reads from the page cache.  Its unit is a GB, and only the first node has the topic."""
    with metered(pids_of(cluster)[:1]) as usage:
        size = client.call("read", cluster.bootstrap, *HOT, records)["bytes"]
    if size != records * RECORD_BYTES:
        raise BenchFailed(f"{client.name} read {size} bytes instead of {records * RECORD_BYTES}")
    return cost(usage, size / 1e9)


class Report:
    """Measures the points of the table and the charts.  `points` has the slices of each point, by broker."""

    def __init__(self, findings: Findings, clusters: dict[str, Cluster], clients: Sequence[StockClient]) -> None:
        self.findings, self.options, self.clusters, self.clients = findings, findings.options, clusters, clients
        self.java = clients[0]
        self.points = findings.raw["points"]
        self.idle_topics: list[tuple[str, int]] = []

    def run(self) -> None:
        """The points with targets come late, when Kafka's JVMs are warmest."""
        for name in KAFKA, MUIR:
            tell(f"creating and filling the topics of {name}")
            self.prepare(self.clusters[name])
        with self.findings.part("warming up"):
            self.warm_up(MUIR, 0)
            self.warm_up(KAFKA, self.options.warm_up)
        for rate in sorted(set(self.options.rates) - {MAIN_RATE}, reverse=True):
            self.measure_writes(rate_point(self.java.name, rate), self.java, rate)
        for client in self.clients:
            self.measure(read_point(client.name), client, lambda cluster, one=client: read(one, cluster, self.options.hot_records),
                         FETCH_WAIT_SECONDS)
        for client in self.clients:
            self.measure_writes(rate_point(client.name, MAIN_RATE), client, MAIN_RATE)
        for partitions in sorted(self.options.partitions):
            with self.findings.part(f"growing to {partitions:,} idle partitions"):
                self.grow(partitions)
            if len(self.idle_topics) * cluster_topics.PARTITIONS_A_TOPIC < partitions:
                break
            self.measure_writes(idle_point(partitions), self.java, IDLE_RATE)

    def warm_up_real(self) -> None:
        for name, seconds in (MUIR, self.options.warm_up / 10), (KAFKA, self.options.warm_up):
            cluster = self.clusters[name]
            cluster.create_topic_and_acls()
            with self.findings.part(f"warming up {name}"), self.java.session():
                end = time.monotonic() + seconds
                while time.monotonic() < end:
                    write(self.java, cluster, REAL_RATE, 2)
                    time.sleep(1)  # For the compilers.

    def run_real(self) -> None:
        self.warm_up_real()
        self.measure_writes(REAL_POINT, self.java, REAL_RATE)
        with self.findings.part(HIGHEST_POINT), self.java.session(), self.taking_turns() as run_only:
            self.points[HIGHEST_POINT] = {name: [{"rate": rate}] for name, rate in self.highest_rates(run_only).items()}

    def highest_rates(self, run_only: Callable[[str], Cluster]) -> dict[str, int]:
        """A broker sustains a rate if most of its slices have a low p99.  Its search ends after two rates that it does not."""
        highest, misses, rate = dict.fromkeys(self.clusters, 0), dict.fromkeys(self.clusters, 0), float(FIRST_RATE)
        while (left := [name for name in self.clusters if misses[name] < 2]) and rate <= self.options.rate_max:
            for name in left:
                cluster = run_only(name)
                time.sleep(AFTER_PAUSE_SECONDS)
                slices = [write(self.java, cluster, round(rate), self.options.seconds) for _ in range(SLICES_OF_A_RATE)]
                p99 = statistics.median(one["received_p99"] for one in slices)
                tell(f"  {name}: p99 {number(p99)} ms at {rate:,.0f} records a second")
                highest[name], misses[name] = (round(rate), 0) if p99 < P99_MS_MAX else (highest[name], misses[name] + 1)
            rate *= RATE_STEP
        return highest

    def prepare(self, cluster: Cluster) -> None:
        cluster_topics.wait_for_brokers(cluster.nodes)
        cluster_topics.add_topics(cluster.nodes, [STEADY])
        first = cluster.nodes[0]
        cluster_topics.create_placed(first, HOT[0], [[first.node_id]] * HOT[1], {"min.insync.replicas": "1"})
        cluster_topics.wait_for(cluster.nodes, [HOT], cluster_topics.has_leader)
        with self.java.session():
            self.java.call("write", cluster.bootstrap, *HOT, self.options.hot_records, FILLING_RATE)

    def warm_up(self, name: str, seconds: float) -> None:
        """Repeats all loads, at least once.  They leave CPU time for the compilers."""
        cluster, end = self.clusters[name], time.monotonic() + seconds
        history = self.findings.raw.setdefault("warm_up", {}).setdefault(name, [])
        length = self.options.seconds * (6 if seconds else 1)
        while not history or time.monotonic() < end:
            for client in self.clients:
                with client.session():
                    read(client, cluster, self.options.hot_records)
                with client.session():
                    write(client, cluster, max(self.options.rates), length / 6)
                    history.append(write(client, cluster, MAIN_RATE, length if client is self.java else length / 3))
            last = history[-len(self.clients)]
            tell(f"  {name}: {number(last['unit_cpu'])} µs a record; the JIT takes {last['compiler'] / last['elapsed']:.0%} of a CPU")

    def grow(self, partitions: int) -> None:
        topics = cluster_topics.idle_topics(partitions)
        for name, cluster in self.clusters.items():
            tell(f"  {name}: {number(cluster_topics.add_topics(cluster.nodes, topics[len(self.idle_topics):]))} s")
        self.idle_topics = topics

    @contextlib.contextmanager
    def taking_turns(self) -> Iterator[Callable[[str], Cluster]]:
        """Yields a function that lets one cluster run, and pauses the other."""
        def run_only(name: str) -> Cluster:
            for other, cluster in self.clusters.items():
                signal_all(cluster, signal.SIGCONT if other == name else signal.SIGSTOP)
            return self.clusters[name]

        try:
            yield run_only
        finally:
            for cluster in self.clusters.values():
                signal_all(cluster, signal.SIGCONT)

    def measure_writes(self, point: str, client: StockClient, rate: int) -> None:
        self.measure(point, client, lambda cluster: write(client, cluster, rate, self.options.seconds), AFTER_PAUSE_SECONDS)

    def measure(self, point: str, client: StockClient, one_slice: Slice, rest_seconds: float) -> None:
        """The first pair does not count: its clients are new."""
        with self.findings.part(point):
            for cluster in self.clusters.values():
                release_page_cache(cluster)
            slices: dict[str, list[dict[str, float]]] = {name: [] for name in self.clusters}
            with client.session(), self.taking_turns() as run_only:
                for turn in ratios.order(self.clusters, self.options.pairs + 1):
                    for name in turn:
                        cluster = run_only(name)
                        time.sleep(rest_seconds)
                        slices[name].append(one_slice(cluster))
            self.points[point] = {name: of_broker[1:] for name, of_broker in slices.items()}
            tell(f"  {report_page.summary(self.points[point])}")


def measure(findings: Findings, folder: pathlib.Path, cluster_type: type[Cluster], run: Callable[[Report], None]) -> None:
    options = findings.options
    with contextlib.ExitStack() as stack:
        clients = [stock_clients.java_client(), stock_clients.librdkafka(options.librdkafka)]
        for client in clients:
            stack.callback(client.kill)
        clusters = {}
        for name, kind in (MUIR, "muir"), (KAFKA, "muir" if options.without_kafka else "kafka"):
            tell(f"starting three nodes of {name}")
            cluster = cluster_type(folder / name.split()[-1], SETTINGS, kinds=[kind] * 3)
            with kafka_sizing(KAFKA_HEAP):
                clusters[name] = stack.enter_context(cluster)
        run(Report(findings, clusters, clients))


def arguments() -> argparse.Namespace:
    parser = parser_for(__doc__, touched_gib=9, may_publish=False)
    parser.add_argument("--pairs", type=int, default=8, help="of slices, for each point")
    parser.add_argument("--seconds", type=float, default=0.8, help="of one slice")
    parser.add_argument("--warm-up", type=float, default=110, help="seconds of load for Apache Kafka before the first point")
    parser.add_argument("--rates", type=int, nargs="+", default=[1000, MAIN_RATE, 10_000, 20_000], help="records a second")
    parser.add_argument("--rate-max", type=int, default=1_000_000, help="ends the search for the highest rate of the real load")
    parser.add_argument("--partitions", type=int, nargs="+", default=[1000, 3000, 10_000], help="numbers of idle partitions")
    parser.add_argument("--hot-records", type=int, default=300_000, help="the records of one read")
    parser.add_argument("--librdkafka", type=pathlib.Path, default=BUILD / "librdkafka_load", metavar="PROGRAM")
    parser.add_argument("--tree", type=pathlib.Path, default=ROOT, help="a folder with copies of the two pages, to write there instead")
    parser.add_argument("--from", type=pathlib.Path, dest="stored", metavar="FILE", help="measure nothing, and use this raw data")
    parser.add_argument("--without-kafka", action="store_true", help="tests this script: Muir also stands in for Apache Kafka")
    options = parser.parse_args()
    sizes = options.partitions
    if any(size <= 0 or size % cluster_topics.PARTITIONS_A_TOPIC for size in sizes) or len(set(sizes)) < len(sizes):
        parser.error(f"--partitions needs different multiples of {cluster_topics.PARTITIONS_A_TOPIC}")
    if options.without_kafka and options.tree.resolve() == ROOT:
        parser.error("--without-kafka needs --tree, because its figures do not belong in the manual")
    for program in ["gnuplot"] if options.stored else ["gnuplot", options.librdkafka]:
        if not shutil.which(program):
            parser.error(f"{program} is missing; `./dev bench report` installs or builds it")
    return options


def main() -> int:
    options = arguments()
    if options.stored:
        stored = json.loads(options.stored.read_text(encoding="utf-8"))
        print(*report_page.figures(stored), sep="\n")
        print("rewritten:", *report_page.write(stored, options.tree))
        return 0
    fetch_kafka()
    with benchmark("report", options) as (findings, folder):
        findings.raw["points"] = {}
        with findings.part("running the clusters of the real load"):
            measure(findings, folder / "real", real_load.SecureCluster, Report.run_real)
        with findings.part("running the plain clusters"):
            measure(findings, folder, Cluster, Report.run)
        with findings.part("writing the pages"):
            findings.figures += report_page.figures(findings.stored())
            print("rewritten:", *report_page.write(findings.stored(), options.tree))
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())

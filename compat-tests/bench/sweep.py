#!/usr/bin/env python3
"""./dev bench sweep [WORD ...]: changes one thing at a time in the real load, and compares CPU time and memory with Apache Kafka."""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import signal
import statistics
import sys
import time

import cluster_topics
import ratios
import real_load
from findings import Findings, Slices, benchmark, column, kernel_share, number, parser_for, ratio_of, tell
from harness.record_batch import record_batch
from harness.schema_client import Client
from harness.meter import pids_of, resident_mib
from report_rules import percentile
from steady_machine import write_back
from stock_clients import StockClient
from subjects import fetch_kafka, kafka_sizing

RATIO_MAX = 0.6
SEGMENT_MS = 8 * 86_400_000
MUIR, KAFKA = "Muir", "Apache Kafka"
LABELS = {"unit_cpu": "CPU", "received_p50": "p50", "received_p99": "p99"}  # Of the line of progress.
LEAD_IN = 0.2  # The share of a slice that is sent before it, and whose latencies do not count.
AFTER_PAUSE_SECONDS = 0.1  # For the timers that have expired in the pause.
# For both brokers.  A cluster is paused during the slices of the other, and its nodes must not miss each other afterwards.
# The files of a deleted topic must not be removed during a later point.
SETTINGS = {"broker.session.timeout.ms": "3600000", "replica.lag.time.max.ms": "600000", "controller.quorum.fetch.timeout.ms": "120000",
            "controller.quorum.request.timeout.ms": "30000", "offsets.topic.num.partitions": "1",
            "transaction.state.log.num.partitions": "1", "log.segment.delete.delay.ms": "86400000"}

Clusters = dict[str, real_load.SecureCluster]  # By broker.


@dataclasses.dataclass
class Point:
    """`clients` and `topic` are settings.  Each partition gets one batch from each old producer first, `old_step_ms` apart."""

    clients: str = ""
    topic: str = ""
    title: str = ""
    partitions: int = real_load.TOPIC[1]
    old_producers: int = 0
    old_step_ms: int = 0

    def __str__(self) -> str:
        return self.title or (f"topic: `{self.topic}`" if self.topic else f"`{self.clients}`")


TRANSACTIONS = "isolation.level=read_committed load.transaction.records=400"
POINTS = [
    *map(Point, ["acks=1", "acks=0", "enable.idempotence=false", "linger.ms=0", "linger.ms=100", "batch.size=1024", "batch.size=262144",
                 "max.in.flight.requests.per.connection=1", *(f"compression.type={one}" for one in ("none", "snappy", "zstd", "gzip")),
                 "partitioner.ignore.keys=true", "fetch.min.bytes=100000", "fetch.max.wait.ms=10", "fetch.max.bytes=4096",
                 "max.partition.fetch.bytes=1024", "max.partition.fetch.bytes=10485760", "max.poll.records=1", "receive.buffer.bytes=-1",
                 "isolation.level=read_committed", "auto.commit.interval.ms=100", "group.protocol=consumer"]),
    *(Point(topic=one) for one in ["min.insync.replicas=3", "cleanup.policy=compact", "compression.type=zstd",
                                   "compression.type=uncompressed", "message.timestamp.type=LogAppendTime", "index.interval.bytes=256",
                                   "flush.ms=1000", "flush.messages=1"]),
    Point("load.record.bytes=10240", title="records of 10 KiB"),
    Point("load.producers=30", title="30 producers"),
    Point("load.groups=20", title="20 groups"),
    Point(title="300 idle producers in each partition", old_producers=300),
    Point(topic="retention.ms=-1", title="10 segments in each partition", old_producers=9, old_step_ms=SEGMENT_MS),
    Point(f"{TRANSACTIONS} load.aborts=1", title="transactions, one abort for 400 records"),
    Point(f"{TRANSACTIONS} load.aborts=10", title="transactions, ten aborts for 400 records"),
    Point(title="the real load"),
    Point(title="960 partitions", partitions=960),
]


def settings_in(words: str) -> dict[str, str]:
    return dict(word.split("=") for word in words.split())


def prepare(cluster: real_load.SecureCluster, point: Point) -> None:
    """A point gets its own topic if it would leave traces in the common one."""
    is_common = not point.topic and not point.old_producers and point.partitions == real_load.TOPIC[1]
    name = real_load.TOPIC[0] + ("" if is_common else f"-{POINTS.index(point)}")
    cluster.use((name, point.partitions), settings_in(point.clients))
    if is_common:
        return
    ids = [node.node_id for node in cluster.nodes] * 2
    placed = [ids[index % 3:][:3] for index in range(point.partitions)]
    cluster_topics.create_placed(cluster.nodes[0], name, placed, settings_in(point.topic))
    cluster_topics.wait_for(cluster.nodes, [cluster.topic])
    for first, node in enumerate(cluster.nodes):
        with contextlib.closing(Client(node.address)) as client:
            for age in range(point.old_producers, 0, -1):
                batch = record_batch([b"old"], round(time.time() * 1000) - age * point.old_step_ms, (10**6 + age, 0, 0))
                client.must("Produce", 9, acks=-1, timeout_ms=60000, topic_data=[
                    {"name": name, "partition_data": [{"index": index, "records": batch} for index in range(first, point.partitions, 3)]}])


def run_slice(java: StockClient, cluster: real_load.SecureCluster, rate: int, seconds: float) -> dict[str, float]:
    """Returns the usage, the CPU time of a record in microseconds, and percentiles of the latencies in milliseconds."""
    skipped = int(rate * seconds * LEAD_IN)
    records = skipped + max(int(rate * seconds), 1)
    usage, latencies = cluster.run_load(java, records, rate)
    return {**dataclasses.asdict(usage), "unit_cpu": usage.cpu / records * 1e6,
            **{f"{name}_p{percent}": percentile(sorted(values[skipped:]), percent * 10) / 1e3
               for name, values in latencies.items() for percent in (50, 99)}}


def warm_up(java: StockClient, cluster: real_load.SecureCluster, seconds: float) -> None:
    with java.session():
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            run_slice(java, cluster, real_load.RATE, 2)
            time.sleep(1)  # For the compilers.


def run_only(clusters: Clusters, *names: str) -> None:
    """Pauses the other clusters."""
    for name, cluster in clusters.items():
        for pid in pids_of(cluster):
            os.kill(pid, signal.SIGCONT if name in names else signal.SIGSTOP)


def take_turns(java: StockClient, clusters: Clusters, options: argparse.Namespace) -> dict[str, Slices]:
    """The first pair does not count: its clients are new."""
    slices: dict[str, list[dict[str, float]]] = {name: [] for name in clusters}
    with java.session(), contextlib.ExitStack() as stack:
        stack.callback(run_only, clusters, *clusters)
        for turn in ratios.order(clusters, options.pairs + 1):
            for name in turn:
                run_only(clusters, name)
                time.sleep(AFTER_PAUSE_SECONDS)
                slices[name].append(run_slice(java, clusters[name], options.rate, options.seconds))
    return {name: of_broker[1:] for name, of_broker in slices.items()}


def measure(findings: Findings, java: StockClient, clusters: Clusters, point: Point) -> None:
    for cluster in clusters.values():
        prepare(cluster, point)
    write_back(clusters[MUIR].folder)
    slices = findings.raw["points"][str(point)] = take_turns(java, clusters, findings.options)
    tell("  " + "; ".join(f"{name}: " + ", ".join(f"{label} {number(statistics.median(column(of_broker, key)))}"
                                                  for key, label in LABELS.items()) for name, of_broker in slices.items()))
    ours, theirs = slices.values()
    memory = " against ".join(f"{max(map(resident_mib, pids_of(cluster))):,.0f}" for cluster in clusters.values()) + " MiB"
    findings.add(ratio_of(str(point), column(ours, "unit_cpu"), column(theirs, "unit_cpu"), "µs a record",
                          None if findings.options.against else RATIO_MAX, ", ".join(filter(None, (memory, kernel_share(ours))))))
    for cluster in clusters.values():
        if cluster.topic != real_load.TOPIC:
            with contextlib.closing(Client(cluster.nodes[0].address)) as client:
                client.must("DeleteTopics", 5, topic_names=[cluster.topic[0]], timeout_ms=60000)


def main() -> int:
    parser = parser_for(__doc__, touched_gib=6)
    parser.add_argument("words", nargs="*", help="measure only the points whose title has one of these")
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.6, help="of one slice")
    parser.add_argument("--rate", type=int, default=real_load.RATE, help="records a second")
    parser.add_argument("--warm-up", type=float, default=150, help="seconds of load for Apache Kafka before the first point")
    parser.add_argument("--against", type=pathlib.Path, metavar="PROGRAM", help="a build of Muir in place of Apache Kafka")
    parser.add_argument("--set", default="", metavar="KEY=VALUE", help="a setting of the measured nodes, such as muir.shards=15")
    options = parser.parse_args()
    points = [point for point in POINTS if not options.words or any(word in str(point) for word in options.words)]
    if not points:
        parser.error("no point has such a title: " + ", ".join(map(str, POINTS)))
    fetch_kafka()
    with benchmark("sweep", options) as (findings, folder), contextlib.ExitStack() as stack, kafka_sizing(real_load.KAFKA_HEAP):
        findings.raw["points"] = {}
        ours = real_load.SecureCluster(folder / "ours", SETTINGS | settings_in(options.set), ["muir"] * 3)
        theirs = real_load.SecureCluster(folder / "theirs", SETTINGS, ["muir" if options.against else "kafka"] * 3)
        for node in theirs.nodes:
            node.program = options.against and options.against.resolve()
        java = StockClient()
        stack.callback(java.kill)
        clusters = {MUIR: ours, KAFKA: theirs}
        for cluster in clusters.values():
            stack.enter_context(cluster)
        for name, seconds in (MUIR, options.warm_up / 10), (KAFKA, options.warm_up):
            clusters[name].create_topic_and_acls()
            with findings.part(f"warming up {name}"):
                warm_up(java, clusters[name], seconds)
        for point in points:
            with findings.part(str(point)):
                measure(findings, java, clusters, point)
        return findings.finish(as_range=True)


if __name__ == "__main__":
    sys.exit(main())

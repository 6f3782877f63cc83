#!/usr/bin/env python3
"""./dev bench sweep [WORD ...]: changes one thing at a time in the real load, and compares CPU time and memory with Apache Kafka."""

import contextlib
import dataclasses
import pathlib
import sys
import time

import cluster_topics
import real_load
import report
import stock_clients
from findings import benchmark, column, kernel_share, parser_for, ratio_of
from harness.record_batch import record_batch
from harness.schema_client import Client
from harness.meter import pids_of, resident_mib
from report_page import KAFKA, MUIR, REAL_RATE
from subjects import fetch_kafka, kafka_sizing

RATIO_MAX = 0.6
SEGMENT_MS = 8 * 86_400_000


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


def measure(turns: report.Report, clusters: list[real_load.SecureCluster], point: Point) -> None:
    for cluster in clusters:
        prepare(cluster, point)
    turns.measure_writes(str(point), turns.java, turns.options.rate)
    ours, theirs = turns.points[str(point)].values()
    memory = " against ".join(f"{max(map(resident_mib, pids_of(cluster))):,.0f}" for cluster in clusters) + " MiB"
    turns.findings.add(ratio_of(str(point), column(ours, "unit_cpu"), column(theirs, "unit_cpu"), "µs a record",
                                None if turns.options.against else RATIO_MAX, ", ".join(filter(None, (memory, kernel_share(ours))))))
    for cluster in clusters:
        if cluster.topic != real_load.TOPIC:
            with contextlib.closing(Client(cluster.nodes[0].address)) as client:
                client.must("DeleteTopics", 5, topic_names=[cluster.topic[0]], timeout_ms=60000)


def main() -> int:
    parser = parser_for(__doc__, touched_gib=6)
    parser.add_argument("words", nargs="*", help="measure only the points whose title has one of these")
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.6, help="of one slice")
    parser.add_argument("--rate", type=int, default=REAL_RATE, help="records a second")
    parser.add_argument("--warm-up", type=float, default=150, help="seconds of load for Apache Kafka before the first point")
    parser.add_argument("--against", type=pathlib.Path, metavar="PROGRAM", help="a build of Muir in place of Apache Kafka")
    parser.add_argument("--set", default="", metavar="KEY=VALUE", help="a setting of the measured nodes, such as muir.shards=15")
    options = parser.parse_args()
    points = [point for point in POINTS if not options.words or any(word in str(point) for word in options.words)]
    if not points:
        parser.error("no point has such a title: " + ", ".join(map(str, POINTS)))
    fetch_kafka()
    # The files of a deleted topic must not be removed during a later point.
    settings = report.SETTINGS | {"transaction.state.log.num.partitions": "1", "log.segment.delete.delay.ms": "86400000"}
    with benchmark("sweep", options) as (findings, folder), contextlib.ExitStack() as stack, kafka_sizing(report.KAFKA_HEAP):
        findings.raw["points"] = {}
        ours = real_load.SecureCluster(folder / "ours", settings | settings_in(options.set), ["muir"] * 3)
        theirs = real_load.SecureCluster(folder / "theirs", settings, ["muir" if options.against else "kafka"] * 3)
        for node in theirs.nodes:
            node.program = options.against and options.against.resolve()
        java = stock_clients.java_client()
        stack.callback(java.kill)
        turns = report.Report(findings, {MUIR: stack.enter_context(ours), KAFKA: stack.enter_context(theirs)}, [java])
        turns.warm_up_real()
        for point in points:
            with findings.part(f"preparing {point}"):
                measure(turns, [ours, theirs], point)
        return findings.finish(as_range=True)


if __name__ == "__main__":
    sys.exit(main())

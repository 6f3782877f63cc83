#!/usr/bin/env python3
"""./dev bench tiered [ROW ...]: the cost of tiered storage (docs/internals/benchmarks.md).

  cpu       CPU time for each GB that is uploaded and read, beside Apache Kafka 4.3 with Aiven's plug-in on the file store
  delay     a consumer of history and a producer, with S3 behind a delay
  replica   how long a new replica of a large partition takes to be in sync
"""

import argparse
import concurrent.futures
import contextlib
import pathlib
import sys
import time
from collections.abc import Iterator

import ratios
import steady_machine
from findings import Findings, benchmark, column, median_of, parser_for, ratio_of
from harness import tiering
from harness.broker_process import Broker
from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.paths import HARNESS
from harness.polling import eventually
from harness.s3_mock import S3Mock
from harness.test_cache import kafka_jars, step
from harness.tiering import EARLIEST_LOCAL, Topic, objects_in
from harness.meter import metered
from subjects import MUIR, BrokerSubject, kafka_sizing

CPU_RATIO_MAX, READ_TIME_RATIO_MAX, P99_RATIO_MAX, IN_SYNC_SECONDS_MAX = 0.4, 2, 1.3, 5
DELAY_SECONDS = 0.05
MIB = 1 << 20
RECORD_BYTES, BATCH_RECORDS = 1024, 64
SETTINGS = {key: value for key, value in tiering.quick_settings(interval_ms=500).items() if key != "muir.shards"}


class History:
    """A partition with closed segments of about `mib` in all, which are uploaded on request."""

    def __init__(self, broker: Broker, name: str, mib: int, options: argparse.Namespace) -> None:
        self.topic = Topic(broker.address, name).create(
            {"segment.bytes": str(options.segment_mib * MIB), "remote.log.copy.disable": "true", "local.retention.bytes": "-2"})
        step(MUIR, "bench", "-b", broker.address, "--topic", name, "--connections", 1, "--record-size", RECORD_BYTES, "--duration", 600,
             "--records-per-request", BATCH_RECORDS, "--records", mib * MIB // RECORD_BYTES)
        *closed, active = sorted((broker.data / f"{name}-0").glob("*.log"))
        self.segments, self.gigabytes, self.records = len(closed), sum(path.stat().st_size for path in closed) / 1e9, int(active.stem)

    def move_to_store(self) -> None:
        self.topic.configure({"remote.log.copy.disable": "false", "local.retention.bytes": "1"})
        eventually("the segments are only in the store", lambda: self.topic.offset(EARLIEST_LOCAL) == self.records, 600, 0.2)

    def read(self, broker: BrokerSubject, seconds: float | None = None) -> dict[str, float]:
        """Reads the remote records once, or all records in a loop for `seconds`."""
        limit = ("--duration", seconds) if seconds else ("--duration", 600, "--records", self.records)
        return dict(broker.drive("--mode", "fetch", "--topic", self.topic.name, "--connections", 1, "--fetch-max-bytes", MIB,
                                 *limit)["fetch"])


@contextlib.contextmanager
def running(kind: str, folder: pathlib.Path, settings: dict[str, str]) -> Iterator[BrokerSubject]:
    broker = BrokerSubject(kind, folder, settings=SETTINGS | settings)
    with kafka_sizing():
        broker.start()
    try:
        yield broker
    finally:
        broker.stop()


def cpu_slice(broker: BrokerSubject, root: pathlib.Path, options: argparse.Namespace) -> dict[str, float]:
    """Returns CPU-seconds for each GB.  Writing and deleting the local segments does not count."""
    broker.resume()
    history = History(broker.broker, broker.new_topic(), options.mib, options)
    steady_machine.write_back(root)
    with metered([broker.pid]) as upload:
        history.topic.configure({"remote.log.copy.disable": "false"})
        eventually("the upload", lambda: sum(path.suffix == ".rsm-manifest" for path in objects_in(root)) == history.segments, 600)
    history.move_to_store()
    eventually("the local files are deleted", lambda: not any(broker.broker.data.glob("*/*.deleted")))
    with metered([broker.pid]) as reading:
        fetched = history.read(broker)
    history.topic.delete()
    eventually("the objects are deleted", lambda: not objects_in(root))
    broker.pause()
    return {"uploaded": upload.cpu / history.gigabytes, "read from the store": reading.cpu * 1e9 / fetched["bytes"]}


def cpu(findings: Findings, folder: pathlib.Path) -> None:
    root, options = folder / "store", findings.options
    store = tiering.file_store(root, 4 * MIB)
    with running("muir", folder, store) as muir, running("kafka-4.3", folder, store | tiering.aiven_class_path()) as kafka:
        slices = findings.raw["cpu"] = {muir.name: [], kafka.name: []}
        for broker in kafka, kafka, muir:  # The JIT compiler needs two turns.
            cpu_slice(broker, root, options)
        for turn in ratios.order([muir, kafka], options.pairs):
            for broker in turn:
                slices[broker.name].append(cpu_slice(broker, root, options))
    for what in "uploaded", "read from the store":
        findings.add(ratio_of(f"CPU time for each GB {what}, against Apache Kafka", *(column(one, what) for one in slices.values()), "s",
                              CPU_RATIO_MAX))


def producer_p99_us(broker: BrokerSubject, seconds: float) -> float:
    measured = broker.drive("--topic", "recent", "--connections", 1, "--rate", 1000, "--record-size", 100, "--records-per-request", 1,
                            "--warmup", seconds / 4, "--duration", seconds)
    return float(measured["produce"]["latency"]["p99_us"])


def delay(findings: Findings, folder: pathlib.Path) -> None:
    options = findings.options
    raw = findings.raw["delay"] = {"direct": [], "delayed": [], "quiet": [], "busy": [], "read meanwhile": []}
    with S3Mock() as s3, running("muir", folder, s3.settings()) as broker, concurrent.futures.ThreadPoolExecutor(1) as thread:
        Topic(broker.address, "recent").create({"segment.bytes": str(1024 * MIB)})
        history = History(broker.broker, "history", 2 * options.mib, options)
        history.move_to_store()
        steady_machine.write_back(folder)
        for turn in ratios.order(["direct", "delayed"], options.pairs):
            for name in turn:
                s3.delay_seconds = 0
                broker.stop()  # Empties the caches.
                broker.start()
                history.topic.wait_for(tiering.LATEST_TIERED, 0)
                s3.delay_seconds = DELAY_SECONDS if name == "delayed" else 0
                raw[name].append(1e9 / history.read(broker)["bytes_per_second"])
        findings.add(ratio_of("time for one consumer to read history, with a delay of 50 ms against none", raw["delayed"], raw["direct"],
                              "s for each GB", READ_TIME_RATIO_MAX))
        s3.delay_seconds = DELAY_SECONDS
        for turn in ratios.order(["quiet", "busy"], options.pairs):
            for name in turn:
                reader = thread.submit(history.read, broker, 1.4 * options.seconds) if name == "busy" else None
                raw[name].append(producer_p99_us(broker, options.seconds))
                if reader:
                    raw["read meanwhile"].append(reader.result()["bytes_per_second"] / 1e6)
    findings.add(ratio_of("p99 of a producer meanwhile, against a quiet broker", raw["busy"], raw["quiet"], "µs", P99_RATIO_MAX,
                          f"beside at least {min(raw['read meanwhile']):,.0f} MB/s of history"))


def replica(findings: Findings, folder: pathlib.Path) -> None:
    """The new replica's broker has the default intervals."""
    options, store = findings.options, tiering.file_store(folder / "store", 4 * MIB)
    cluster = Cluster(folder, SETTINGS | store, ["muir"] * 2, roles=[BOTH_ROLES, "broker"])
    leader, follower = cluster.nodes
    follower.settings = {key: value for key, value in follower.settings.items() if not key.endswith(".ms")}
    seconds = findings.raw["replica"] = []
    with cluster:
        history = History(leader, "large", options.replica_mib, options)
        history.move_to_store()
        for _ in range(options.pairs):
            began = time.monotonic()
            history.topic.reassign([1, 2])
            seconds.append(time.monotonic() - began)
            history.topic.reassign([1])
            eventually("the replica is removed", lambda: not (follower.data / "large-0").exists())
            follower.stop()  # It has to read the metadata again.
            follower.start()
    findings.add(median_of(f"a new replica is in sync, with {history.gigabytes:.1f} GB in the store", seconds, "s", IN_SYNC_SECONDS_MAX))


ROWS = {row.__name__: row for row in (cpu, delay, replica)}


def main() -> int:
    parser = parser_for(__doc__, touched_gib=4)
    parser.add_argument("rows", nargs="*", metavar="ROW", default=list(ROWS))
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--mib", type=int, default=512, help="the data of one slice; twice as much for `delay`")
    parser.add_argument("--segment-mib", type=int, default=128)
    parser.add_argument("--replica-mib", type=int, default=4864)
    parser.add_argument("--seconds", type=float, default=3, help="how long the producer runs in one slice")
    options = parser.parse_args()
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"there is no row {', '.join(sorted(unknown))}")
    if "cpu" in options.rows:  # The benchmark has no network.
        kafka_jars(HARNESS / "releases" / "4.3")
        tiering.aiven_class_path()
    with benchmark("tiered", options) as (findings, folder):
        for name in options.rows:
            with findings.part(name):
                ROWS[name](findings, folder / name)
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Burrow reads __consumer_offsets and the ends of the logs, and reports the lag of a group.

BURROW names the program of a release that supports Apache Kafka 4: it must report the right lag for each partition.
Without it this takes Debian's Burrow 1.2, which sends ListOffsets v0 and cannot decode today's offset records.  Muir
serves that version, and must cause only the errors of decoding that Apache Kafka causes.
"""

import contextlib
import json
import os
import pathlib
import socket
from collections.abc import Iterator

from clients.ecosystem.scenarios import scenario
from clients.ecosystem.scenarios.scenario import Program, http
from harness.cluster.cluster import Cluster
from harness.free_ports import free_ports
from harness.test_cache import step

TOPIC, GROUP = "orders", "billing"
NO_OFFSETS, UNDECODED = "failed to fetch offsets from broker", "failed to decode"
LOG_FIELDS = ("msg", "message_type", "group", "topic", "partition", "reason", "version")

SETTINGS = """\
[general]
pidfile = "burrow-{port}.pid"
[zookeeper]
servers = ["127.0.0.1:{zookeeper_port}"]
root-path = "/"
[client-profile.default]
kafka-version = "2.1.0"
[cluster.local]
class-name = "kafka"
client-profile = "default"
servers = {servers}
topic-refresh = 1
offset-refresh = 1
[consumer.local]
class-name = "kafka"
client-profile = "default"
cluster = "local"
servers = {servers}
[evaluator.default]
class-name = "caching"
expire-cache = 1
[httpserver.default]
address = "127.0.0.1:{port}"
"""


def write(cluster: Cluster, count: int) -> None:
    scenario.write(cluster, TOPIC, [(f"key-{number}", str(number)) for number in range(count)])


@contextlib.contextmanager
def burrow(program: str, folder: pathlib.Path, cluster: Cluster) -> Iterator[tuple[Program, str]]:
    """Yields the process and the URL of the cluster, on which the group has read all of the topic."""
    scenario.create_topic(cluster, TOPIC)
    write(cluster, 300)
    scenario.consume(cluster, GROUP, TOPIC, 300)
    port = free_ports(1)[0]
    # Burrow 1.2 requires the address of a ZooKeeper, which only its notifiers use.
    with socket.create_server(("127.0.0.1", 0)) as zookeeper:
        (cluster.folder / "burrow.toml").write_text(SETTINGS.format(
            port=port, zookeeper_port=zookeeper.getsockname()[1], servers=json.dumps([node.address for node in cluster.nodes])))
        with Program(folder, f"burrow-{cluster.folder.name}", [program, "--config-dir", cluster.folder]) as process:
            yield process, f"http://127.0.0.1:{port}/v3/kafka/local"


def expect_lag(process: Program, url: str, cluster: Cluster, total: int) -> None:
    ends, committed = scenario.next_offsets(scenario.read(cluster, TOPIC)), scenario.group_offsets(cluster, GROUP, TOPIC)
    wanted = {partition: (committed[partition], end - committed[partition]) for partition, end in ends.items()}
    assert sum(lag for _, lag in wanted.values()) == total, f"the group has the offsets and lags {wanted}"

    def reported() -> dict[int, tuple[int, int]]:
        body = http("GET", f"{url}/consumer/{GROUP}/lag")[1]
        rows = body["status"]["partitions"] if body else []
        return {row["partition"]: (row["end"]["offset"], row["current_lag"]) for row in rows if row["end"]}
    process.wait_for(f"it reports the offsets and lags {wanted}", lambda: reported() == wanted)


def check_lag(folder: pathlib.Path) -> str:
    with scenario.three_nodes(folder) as cluster, burrow(os.path.abspath(os.environ["BURROW"]), folder, cluster) as (process, url):
        # Burrow drops a commit for a partition whose end it does not know yet.
        process.wait_for("it knows the topic", lambda: sum((http("GET", f"{url}/topic/{TOPIC}")[1] or {}).get("offsets", [])) == 300)
        write(cluster, 300)
        scenario.consume(cluster, GROUP, TOPIC, 300)
        expect_lag(process, url, cluster, 0)
        write(cluster, 500)
        expect_lag(process, url, cluster, 500)
        scenario.consume(cluster, GROUP, TOPIC, 380)
        expect_lag(process, url, cluster, 120)
    return "the program in BURROW reports the offset and lag of each partition, at total lags of 0, 500 and 120"


def errors_with(folder: pathlib.Path, cluster: Cluster, has_offsets: bool) -> set[tuple[object, ...]]:
    with cluster, burrow("/usr/bin/Burrow", folder, cluster) as (process, _):
        def errors() -> set[tuple[object, ...]]:
            lines = process.log.read_text(errors="replace").splitlines()
            entries = [json.loads(line) for line in lines if line.startswith("{") and line.endswith("}")]
            return {tuple(map(entry.get, LOG_FIELDS)) for entry in entries if entry["msg"] in (NO_OFFSETS, UNDECODED)}
        wanted = {(UNDECODED, "metadata", GROUP, None, None),
                  *((UNDECODED, "offset", GROUP, TOPIC, partition) for partition in range(scenario.PARTITIONS)),
                  *([] if has_offsets else [(NO_OFFSETS, None, None, None, None)])}
        process.wait_for("it logs the known errors", lambda: {error[:5] for error in errors()} >= wanted)
        return errors()


def compare_errors(folder: pathlib.Path) -> str:
    scenario.install_packages("burrow")
    ours = errors_with(folder, scenario.three_nodes(folder), has_offsets=True)
    theirs = {error for error in errors_with(folder, scenario.one_kafka_node(folder), has_offsets=False) if error[0] != NO_OFFSETS}
    assert ours == theirs, f"only with Muir: {ours - theirs}; only with Apache Kafka: {theirs - ours}"
    version = step("dpkg-query", "--show", "--showformat=${source:Upstream-Version}", "burrow")
    return f"Debian's Burrow {version} reports no lag, and cannot decode offset records, as with Apache Kafka"


if __name__ == "__main__":
    if "BURROW" in os.environ:
        scenario.run(check_lag)
    else:
        scenario.run(compare_errors, verdict="unsupported")

#!/usr/bin/env python3
"""Records the names, types and labels that Apache Kafka exports.

  record_kafka.py node [FILE]       writes kafka-metrics.tsv, from one node after workload.py
  record_kafka.py cluster [FILE]    writes kafka-cluster-metrics.tsv, from three nodes after cluster_workload.py

Kafka runs with Prometheus's JMX exporter.  Its rules give the lower-case names that Strimzi's dashboards ask for.
The whole scrape is also written to FILE.
"""

import json
import os
import pathlib
import sys
import tempfile

from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.exposition import Metrics, scrape
from harness.free_ports import free_ports
from harness.test_cache import made_once, step
from operations.monitoring import cluster_workload, workload

HERE = pathlib.Path(__file__).resolve().parent
EXPORTER = "io.prometheus.jmx:jmx_prometheus_javaagent:1.0.1"
PER_LISTENER = "kafka.server<type=socket-server-metrics, {}listener=(.+), networkProcessor=(.+)><>{}"


def rule(pattern: str, name: str, kind: str, labels: dict[str, str] | None = None) -> dict[str, object]:
    return {"pattern": pattern, "name": name, "type": kind, "labels": labels or {}}


def yammer_rules(suffix: str, attribute: str, ending: str, kind: str) -> list[dict[str, object]]:
    """One rule each for beans with three, two, one and no tags."""
    rules = []
    for count in (3, 2, 1, 0):
        labels = {f"${4 + 2 * i}": f"${5 + 2 * i}" for i in range(count)}
        if "Percentile" in attribute:
            labels["quantile"] = f"0.${4 + 2 * count}"
        pattern = rf"kafka.(\w+)<type=(.+), name=(.+){suffix}{', (.+)=(.+)' * count}><>{attribute}"
        rules.append(rule(pattern, f"kafka_$1_$2_$3{ending}", kind, labels))
    return rules


def exporter_rules() -> list[dict[str, object]]:
    prefix, labels = "kafka_server_socket_server_metrics_", {"listener": "$1", "networkProcessor": "$2"}
    rules = [
        rule(PER_LISTENER.format("clientSoftwareName=(.+), clientSoftwareVersion=(.+), ", "connections"),
             prefix + "connections_software", "GAUGE",
             {"clientSoftwareName": "$1", "clientSoftwareVersion": "$2", "listener": "$3", "networkProcessor": "$4"}),
        rule(PER_LISTENER.format("", "(.+-total):"), prefix + "$3", "COUNTER", labels),
        rule(PER_LISTENER.format("", "(.+):"), prefix + "$3", "GAUGE", labels),
        rule(r"kafka.(\w+)<type=(.+), name=(.+)Percent\w*><>MeanRate", "kafka_$1_$2_$3_percent", "GAUGE"),
        *yammer_rules(r"Percent\w*", "Value", "_percent", "GAUGE"),
        *yammer_rules(r"PerSec\w*", "Count", "_total", "COUNTER"),
        *yammer_rules("", "Value", "", "GAUGE"),
        *yammer_rules("", "Count", "_count", "COUNTER"),
        *yammer_rules("", r"(\d+)thPercentile", "", "GAUGE"),
        {**rule("kafka.server<type=raft-metrics><>current-state: (.+)", "kafka_server_raftmetrics_current_state", "UNTYPED",
                {"current_state": "$1"}), "value": 1},
    ]
    for group in ("raft-metrics", "raft-channel-metrics", "broker-metadata-metrics"):
        name = f"kafka_server_{group.replace('-', '')}_$1"
        rules.append(rule(f"kafka.server<type={group}><>(.+-total|.+-max):", name, "COUNTER"))
        rules.append(rule(f"kafka.server<type={group}><>(.+):", name, "GAUGE"))
    return rules


def further_rules() -> list[dict[str, object]]:
    """Covers what Strimzi's rules leave out.  Beans without a `name`, such as quotas, get the exporter's default names."""
    unnamed = r"kafka[\w.]+<(?![^>]* name=)[^>]*><>"
    return [rule(r"kafka.(\w+)\.(\w+)<type=(.+), name=(.+)><>Value", "kafka_$1_$2_$3_$4", "GAUGE"),
            {"pattern": unnamed + r"[\w-]+-total:", "type": "COUNTER"}, {"pattern": unnamed, "type": "GAUGE"}]


def fetch_exporter(folder: pathlib.Path) -> None:
    step("mvn", "-q", "dependency:copy", f"-Dartifact={EXPORTER}", f"-DoutputDirectory={folder}", cwd=folder)


def exporter_environment(folder: pathlib.Path, port: int, rules: list[dict[str, object]]) -> dict[str, str]:
    """Returns the environment of a node whose exporter listens at `port`."""
    agent, file = next(made_once("jmx-exporter", [], fetch_exporter).glob("*.jar")), folder / "rules.yaml"
    file.write_text(json.dumps({"lowercaseOutputName": True, "rules": rules}))
    return {**os.environ, "MUIR_JAVA_SIZING": f"-Xmx512m -XX:TieredStopAtLevel=1 -javaagent:{agent}=127.0.0.1:{port}:{file}"}


def scrape_node(folder: pathlib.Path) -> Metrics:
    (port,) = free_ports(1)
    broker = Broker(folder / "kafka", "kafka", {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1"})
    broker.environment = exporter_environment(folder, port, exporter_rules())
    with broker:
        workload.run(broker.address)
        return scrape(port)


def scrape_cluster(folder: pathlib.Path) -> Metrics:
    cluster, ports = Cluster(folder, cluster_workload.SETTINGS, kinds=("kafka",) * 3), free_ports(3)
    for node, port in zip(cluster.nodes, ports, strict=True):
        node.environment = exporter_environment(folder, port, exporter_rules() + further_rules())
    with cluster:
        cluster_workload.run(cluster)
        return Metrics("".join(scrape(port).text for port in ports))


def main() -> None:
    record, file = {"node": (scrape_node, "kafka-metrics.tsv"), "cluster": (scrape_cluster, "kafka-cluster-metrics.tsv")}[sys.argv[1]]
    with tempfile.TemporaryDirectory() as folder:
        metrics = record(pathlib.Path(folder))
    lines = ["# Written by record_kafka.py: name, type, and the label names of its series (- for none)."]
    lines += [f"{name}\t{kind}\t{' '.join(sorted(labels))}" for name, (kind, labels) in sorted(metrics.shapes().items())
              if name.startswith(("kafka_", "process_"))]
    (HERE / file).write_text("\n".join(lines) + "\n")
    for copy in sys.argv[2:]:
        pathlib.Path(copy).write_text(metrics.text)


if __name__ == "__main__":
    main()

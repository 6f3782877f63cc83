#!/usr/bin/env python3
"""MirrorMaker 2 copies in both directions between one node of Apache Kafka and three of Muir.

Each copy must have the partitions, keys, values, headers, timestamps and configuration of its source.  A group that has read
the source must continue on the copy where it stopped, although the markers of transactions make the offsets differ.
"""

import pathlib

from clients.ecosystem.scenarios import scenario
from clients.ecosystem.scenarios.scenario import Program
from harness.cluster.cluster import Cluster
from harness.group_messages import call, expect_no_error
from harness.java_jars import java
from harness.test_cache import kafka_jars

JARS = scenario.HERE / "mirror_maker"
TOPIC, GROUP = "orders", "billing"
RETENTION_MS = "86400001"
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
RECORDS_PER_CODEC = 200
TOPIC_RESOURCE = 2


def retention_of(cluster: Cluster, topic: str) -> str | None:
    resources = [{"resource_type": TOPIC_RESOURCE, "resource_name": topic, "configuration_keys": ["retention.ms"]}]
    response = call(cluster.nodes[0].address, "DescribeConfigs", 1, resources=resources)
    return expect_no_error("DescribeConfigs", response.results[0]).configs[0].value


class Flow:
    """One direction.  `name` is the alias of the source."""

    def __init__(self, name: str, source: Cluster, target: Cluster) -> None:
        self.name, self.source, self.target = name, source, target
        self.copy = f"{name}.{TOPIC}"

    def write(self, label: str) -> list[str]:
        """Writes one transaction with each codec, and returns the values."""
        values = []
        for codec in CODECS:
            records = [(f"key-{number % 20}", f"{self.name} {label} {codec} {number}") for number in range(RECORDS_PER_CODEC)]
            scenario.write(self.source, TOPIC, records, "-z", codec, "-H", f"codec={codec}", "-X", "transactional.id=writer")
            values += [value for _, value in records]
        return values

    def expect_copy(self, mirror: Program, count: int) -> None:
        mirror.wait_for(f"{self.copy} exists", lambda: self.target.is_whole(self.copy, scenario.PARTITIONS, len(self.target.nodes)))
        mirror.wait_for(f"{self.copy} has {count} records", lambda: len(scenario.read(self.target, self.copy)) >= count)
        copied, original = ([record._replace(offset=0) for record in scenario.read(cluster, topic)]
                            for cluster, topic in ((self.target, self.copy), (self.source, TOPIC)))
        scenario.expect_same(self.copy, copied, original)
        mirror.wait_for(f"{self.copy} has the retention of its source", lambda: retention_of(self.target, self.copy) == RETENTION_MS)

    def check(self, mirror: Program, first: list[str]) -> int:
        """Returns the number of records that were copied."""
        self.expect_copy(mirror, len(first))
        ends = scenario.next_offsets(scenario.read(self.target, self.copy))
        assert ends != scenario.next_offsets(scenario.read(self.source, TOPIC)), "the offsets need no translation"
        mirror.wait_for(f"the group has its offsets in {self.copy}", lambda: scenario.group_offsets(self.target, GROUP, self.copy) == ends)
        later = self.write("later")
        self.expect_copy(mirror, len(first) + len(later))
        resumed = scenario.consume(self.target, GROUP, self.copy, len(later))
        scenario.expect_same(f"what the group reads from {self.copy}", sorted(resumed), sorted(later))
        return len(first) + len(later)


def command(folder: pathlib.Path, kafka: Cluster, muir: Cluster) -> list[str]:
    settings = {
        "clusters": "kafka, muir", "kafka.bootstrap.servers": kafka.bootstrap, "muir.bootstrap.servers": muir.bootstrap,
        "kafka->muir.enabled": "true", "muir->kafka.enabled": "true", "topics": TOPIC, "groups": GROUP,
        "sync.group.offsets.enabled": "true", "offset.lag.max": 0, "offset.flush.interval.ms": 1000, "offset.storage.partitions": 3,
        "plugin.discovery": "service_load",
        # Each cluster's default.replication.factor applies.
        **{f"{topic}replication.factor": -1 for topic in ("", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.",
                                                         "config.storage.", "offset.storage.", "status.storage.")},
        **{f"{task}.interval.seconds": 2 for task in ("sync.group.offsets", "emit.checkpoints", "sync.topic.configs", "refresh.groups")},
    }
    return java(JARS, f"-Djava.io.tmpdir={folder}", "org.apache.kafka.connect.mirror.MirrorMaker",
                scenario.properties(folder / "mm2.properties", settings))


def check(folder: pathlib.Path) -> str:
    version = scenario.version_of(kafka_jars(JARS), "connect-mirror")
    with scenario.one_kafka_node(folder) as kafka, scenario.three_nodes(folder) as muir:
        written = {}
        for flow in (Flow("kafka", kafka, muir), Flow("muir", muir, kafka)):
            scenario.create_topic(flow.source, TOPIC, {"retention.ms": RETENTION_MS})
            written[flow] = flow.write("first")
            scenario.consume(flow.source, GROUP, TOPIC, len(written[flow]))
        with Program(folder, "mirror-maker", command(folder, kafka, muir)) as mirror:
            there, back = (flow.check(mirror, first) for flow, first in written.items())
    return f"MirrorMaker {version}, {there} records from Apache Kafka and {back} to it, topic configurations copied, a group moved each way"


if __name__ == "__main__":
    scenario.run(check)

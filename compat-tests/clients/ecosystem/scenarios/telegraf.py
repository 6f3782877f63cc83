#!/usr/bin/env python3
"""One telegraf writes metrics with the output `kafka`, another reads them with the input `kafka_consumer`.

The reader is restarted between two sets of metrics.  Its file must have every metric once.
"""

import json
import os
import pathlib

from clients.ecosystem.scenarios import scenario
from clients.ecosystem.scenarios.scenario import Program
from harness import toolchains
from harness.cluster.cluster import Cluster
from harness.test_cache import CannotPrepare, made_once, step

VERSION = "1.37.2"
MODULE_SUM = "h1:mYr0I/suEw9+UM4KrCFuYuzJuq/e99cINniIwqO6ykw="  # The module's go.sum pins its dependencies.
PLUGINS = "inputs.file,inputs.kafka_consumer,outputs.file,outputs.kafka,parsers.influx,serializers.influx"
TOPIC, GROUP = "metrics", "telegraf"
METRICS_PER_CODEC = 500
CODECS = {"gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}

AGENT = """\
[agent]
omit_hostname = true
flush_interval = "200ms"
skip_processors_after_aggregators = true
"""
WRITER = """\
[[inputs.file]]
files = ["written.txt"]
data_format = "influx"
[[outputs.kafka]]
brokers = {brokers}
topic = "{topic}"
routing_tag = "sensor"
compression_codec = {codec}
"""
READER = """\
[[inputs.kafka_consumer]]
brokers = {brokers}
topics = ["{topic}"]
consumer_group = "{group}"
kafka_version = "4.0.0"  # The default sends Fetch v3, which cannot read zstd.
data_format = "influx"
[[outputs.file]]
files = ["read.txt"]
"""


def build(folder: pathlib.Path) -> None:
    environment = {**os.environ, "GOFLAGS": "-mod=readonly -buildvcs=false", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
    printed = step(toolchains.go(), "mod", "download", "-json", f"github.com/influxdata/telegraf@v{VERSION}", cwd=folder, env=environment)
    module = json.loads(printed[printed.index("{"):])
    if module["Sum"] != MODULE_SUM:
        raise CannotPrepare(f"the module of telegraf has the sum {module['Sum']}, not {MODULE_SUM}")
    step(toolchains.go(), "build", "-trimpath", "-tags", f"custom,{PLUGINS}", "-o", folder / "telegraf", "./cmd/telegraf",
         cwd=module["Dir"], env=environment, seconds=3600)


def command(program: pathlib.Path, file: pathlib.Path, cluster: Cluster, plugins: str, codec: int = 0) -> list[str | pathlib.Path]:
    brokers = json.dumps([node.address for node in cluster.nodes])
    file.write_text(AGENT + plugins.format(brokers=brokers, topic=TOPIC, group=GROUP, codec=codec), encoding="utf-8")
    return [program, "--config", file]


def write_metrics(program: pathlib.Path, folder: pathlib.Path, cluster: Cluster, label: str) -> list[str]:
    """Returns the metrics as telegraf prints them."""
    written = []
    for name, codec in CODECS.items():
        lines = [f"{label},codec={name},sensor=s{number % 20} value={number}i {1_700_000_000 + number}000000000"
                 for number in range(METRICS_PER_CODEC)]
        (folder / "written.txt").write_text("\n".join(lines), encoding="ascii")
        step(*command(program, folder / "writer.conf", cluster, WRITER, codec), "--once", cwd=folder, seconds=scenario.WAIT_SECONDS_MAX)
        written += lines
    return written


def check(folder: pathlib.Path) -> str:
    program = made_once(f"ecosystem-telegraf-{VERSION}", [__file__], build) / "telegraf"
    written: list[str] = []
    with scenario.three_nodes(folder) as cluster:
        scenario.create_topic(cluster, TOPIC)
        for label in ("before", "after"):
            written += write_metrics(program, folder, cluster, label)
            records = scenario.read(cluster, TOPIC)
            scenario.expect_same("the topic", sorted(str(record.value).strip() for record in records), sorted(written))
            ends = scenario.next_offsets(records)
            with Program(folder, "reader", command(program, folder / "reader.conf", cluster, READER)) as reader:
                reader.wait_for("it has committed every metric", lambda ends=ends: scenario.group_offsets(cluster, GROUP, TOPIC) == ends)
                reader.stop()
    scenario.expect_same("the file", sorted((folder / "read.txt").read_text(encoding="ascii").splitlines()), sorted(written))
    return f"telegraf {VERSION}, {len(written)} metrics written ({' '.join(CODECS)}) and read once, the reader restarted"


if __name__ == "__main__":
    scenario.run(check)

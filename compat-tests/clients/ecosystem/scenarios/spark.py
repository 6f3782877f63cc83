#!/usr/bin/env python3
"""Spark Structured Streaming copies a topic and sums it by key, and is killed and recovers from its checkpoints.

Spark's Kafka sink is at-least-once, so the copy may have duplicates.  The sums are exact only if every record counts once.
"""

import contextlib
import pathlib

from clients.ecosystem.scenarios import scenario
from clients.ecosystem.scenarios.scenario import Program
from clients.transactions.numbered_records import Input
from harness.cluster.cluster import Cluster
from harness.java_jars import java
from harness.test_cache import kafka_jars

JARS = scenario.HERE / "spark"
OPENED_PACKAGES = ("java.lang", "java.lang.invoke", "java.io", "java.net", "java.nio", "java.util", "java.util.concurrent", "sun.nio.ch")
BATCHES_PER_START = 2


def totals(cluster: Cluster) -> dict[str | None, int]:
    return {record.key: int(str(record.value)) for record in scenario.read(cluster, "totals")}


def wait_for_batches(spark: Program) -> None:
    def finished() -> int:
        return max((int(file.name) for file in spark.folder.glob("checkpoints/totals/commits/*") if file.name.isdigit()), default=-1)
    wanted = finished() + BATCHES_PER_START
    spark.wait_for(f"it finishes {BATCHES_PER_START} batches", lambda: finished() >= wanted)


def check(folder: pathlib.Path) -> str:
    classes = scenario.compiled("spark")
    options = [f"-Djava.io.tmpdir={folder}", *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in OPENED_PACKAGES)]
    with scenario.three_nodes(folder) as cluster:
        for topic in ("numbers", "copies", "totals"):
            scenario.create_topic(cluster, topic)
        with Program(folder, "spark", java(JARS, *options, "Totals", cluster.bootstrap, memory="640m", path=(classes,))) as spark:
            with contextlib.closing(Input(cluster.bootstrap, "numbers", folder / "input.txt", seed=1)) as source:
                wait_for_batches(spark)
                spark.kill()
                spark.start()
                wait_for_batches(spark)
            sums = {key: count * (count + 1) // 2 for key, count in source.counts.items()}
            spark.wait_for("each key has its sum", lambda: totals(cluster) == sums)
            records = {(key, str(value)) for key, count in source.counts.items() for value in range(1, count + 1)}
            spark.wait_for("the copy has the records of the input", lambda: records == {
                (record.key, record.value) for record in scenario.read(cluster, "copies")})
    return f"Spark {scenario.version_of(kafka_jars(JARS), 'spark-sql_2.13')}, {len(records)} records copied and summed exactly, 1 kill"


if __name__ == "__main__":
    scenario.run(check)

#!/usr/bin/env python3
# test compat/streams-groups tier=first seconds=400 cpus=1: {} "^streams: (a standby|kafka-streams-groups)"
"""streams_test.py [PATTERN]: Kafka Streams with both group protocols, and kafka-streams-groups, against a new broker.

PATTERN selects checks of StreamsGroups.java by their names.  With BROKER_KIND=kafka they run against Apache Kafka.
Without a pattern, or with ^turn, Apache Kafka then continues a group on the same directory, and hands it back.
"""

import os
import pathlib
import subprocess
import sys
import tempfile

from harness.broker_process import Broker, default_kind, die_with_parent
from harness.java_jars import SMOKE, jars, java
from harness.paths import HARNESS
from harness.test_cache import made_once, step

HERE = pathlib.Path(__file__).resolve().parent
SECONDS_MAX = 900
TURN = "^turn"
SETTINGS = {
    "offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
    "group.initial.rebalance.delay.ms": "0", "group.streams.initial.rebalance.delay.ms": "200",
    "group.streams.min.heartbeat.interval.ms": "200", "group.streams.heartbeat.interval.ms": "200",
    "group.streams.assignment.interval.ms": "200",
    "group.streams.topology.description.plugin.class": "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin",
}


def classes() -> pathlib.Path:
    shared = HARNESS / "java/src/muir/compat"
    sources = [*sorted(HERE.glob("*.java")), *(shared / f"{name}.java" for name in ("Checks", "Target", "Tool"))]

    def compile_into(folder: pathlib.Path) -> None:
        step("javac", "-Xlint:all,-processing,-path", "-Werror", "-d", folder, "-cp", f"{jars(SMOKE)}/*", *sources)
    compiled: pathlib.Path = made_once("streams-groups-classes", [SMOKE / "pom.xml", *sources], compile_into)
    return compiled


def run_checks(folder: str, kind: str, pattern: str) -> bool:
    command = java(SMOKE, "muir.compat.StreamsGroups", pattern, path=(classes(),))
    print(f"-- {kind}", flush=True)
    with Broker(folder, kind, SETTINGS) as broker:
        environment = {**os.environ, "MUIR_BOOTSTRAP": broker.address, "MUIR_DATA": str(broker.data)}
        done = subprocess.run(command, env=environment, timeout=SECONDS_MAX, preexec_fn=die_with_parent, check=False)
        if done.returncode != 0:
            print(f"-- the end of the broker's log\n{broker.log_tail()}")
    return done.returncode == 0


def main() -> int:
    pattern = sys.argv[1] if len(sys.argv) > 1 else ""
    with tempfile.TemporaryDirectory(prefix="streams-groups-") as folder:
        has_passed = run_checks(folder, default_kind(), pattern)
        if has_passed and pattern in ("", TURN):
            has_passed = all(run_checks(folder, kind, TURN) for kind in ("kafka", default_kind()))
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# test compat/ecosystem/spring tier=rare seconds=900 cpus=1
"""A Spring Boot application creates its topics and handles orders in transactions, with retries and a dead letter topic."""

import pathlib

from clients.ecosystem.scenarios import scenario
from clients.ecosystem.scenarios.scenario import Program
from harness.cluster.cluster import Cluster
from harness.java_jars import java
from harness.test_cache import kafka_jars

JARS = scenario.HERE / "spring"
KINDS = ["good"] * 18 + ["flaky", "poison"]
ORDERS = [(f"key-{number % 7}", f"{KINDS[number % len(KINDS)]} {number}") for number in range(100)]


def command(folder: pathlib.Path, cluster: Cluster) -> list[str]:
    settings = {"bootstrap-servers": cluster.bootstrap, "producer.transaction-id-prefix": "shipping-", "admin.fail-fast": "true",
                "consumer.auto-offset-reset": "earliest", "consumer.isolation-level": "read_committed", "consumer.fetch-max-wait": "20ms",
                "consumer.properties.group.protocol": "consumer"}
    return java(JARS, f"-Djava.io.tmpdir={folder}", "Shipping", "--logging.level.root=warn",
                *(f"--spring.kafka.{key}={value}" for key, value in settings.items()), memory="128m", path=(scenario.compiled("spring"),))


def by_key(records: list[tuple[str | None, str | None]]) -> list[tuple[str | None, str | None]]:
    """Keeps the order within each key."""
    return sorted(records, key=lambda record: str(record[0]))


def check_outputs(cluster: Cluster) -> str:
    shipments, dead_letters = scenario.read(cluster, "shipments"), scenario.read(cluster, "orders-dlt")
    scenario.expect_same("shipments", by_key([(record.key, record.value) for record in shipments]),
                         by_key([(key, f"shipped {order}") for key, order in ORDERS if not order.startswith("poison")]))
    scenario.expect_same("dead letters", by_key([(record.key, record.value) for record in dead_letters]),
                         by_key([(key, order) for key, order in ORDERS if order.startswith("poison")]))
    for record in dead_letters:
        assert any(f"refused {record.value}" in header for header in record.headers), f"no header has the exception: {record}"
    aborted = len(scenario.read(cluster, "shipments", "read_uncommitted")) - len(shipments)
    failures = sum({"good": 0, "flaky": 1, "poison": 2}[order.split()[0]] for _, order in ORDERS)
    assert aborted >= failures, f"{aborted} records were aborted after {failures} failures"
    return f"{len(shipments)} records once and in order, {aborted} rolled back, {len(dead_letters)} in the dead letter topic"


def check(folder: pathlib.Path) -> str:
    version = scenario.version_of(kafka_jars(JARS), "spring-kafka")
    with scenario.three_nodes(folder) as cluster:
        scenario.create_topic(cluster, "orders")
        scenario.write(cluster, "orders", ORDERS)
        ends = scenario.next_offsets(scenario.read(cluster, "orders"))
        with Program(folder, "spring", command(folder, cluster)) as spring:
            spring.wait_for("it has committed every order", lambda: scenario.group_offsets(cluster, "shipping", "orders") == ends)
            # The markers of the last transaction may reach the output topics later than the group's coordinator.
            spring.wait_for("its last transaction is visible", lambda: len(ORDERS) <= sum(
                len(scenario.read(cluster, topic)) for topic in ("shipments", "orders-dlt")))
            return f"Spring Kafka {version}, {check_outputs(cluster)}"


if __name__ == "__main__":
    scenario.run(check)

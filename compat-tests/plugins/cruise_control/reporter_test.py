# test compat/plugins/cruise-control tier=deep seconds=400
"""Cruise Control's metrics reporter: its topic and its records.  Also the warning for other reporters.

The real reporter is not on Maven Central.  With --with-kafka and its --class-path, Apache Kafka has to meet the same
expectations, and the real deserializer reads Muir's records.
"""

import argparse
import contextlib
import itertools
import math
import os
import pathlib
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable

from harness import kafka_messages, many_partitions, private_machine
from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.java_jars import jars
from harness.paths import HARNESS
from harness.plugin_settings import add_settings, silent_server, wait_for_log
from harness.polling import eventually, last_result
from harness.raw_connection import RawConnection, api_versions_request
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in
from harness.security.certificates import Authority
from plugins.cruise_control.reports import TOPIC, Metric, read_reports, value_of

PACKAGE = "com.linkedin.kafka.cruisecontrol.metricsreporter"
REPORTER = f"{PACKAGE}.CruiseControlMetricsReporter"
PREFIX = "cruise.control.metrics."
INTERVAL = "reporter.metrics.reporting.interval.ms"
CREATION = {"topic.auto.create": "true", "topic.num.partitions": 4, "topic.replication.factor": 1, "topic.auto.create.retries": 1000}
FAILED = "Failed to report metrics to Cruise Control"

# The types that the real reporter writes.  Kafka does not count replication by topic, which would be the types 11 and 12.
BROKER_TYPES = {0, 1, *range(5, 11), *range(16, 63)}
TOPIC_TYPES = {2, 3, 13, 14, 15}
SIZE = 4
PARTITION_OF_KEY = {"1": 3, "my_orders": 1}  # The topic has four partitions.

BATCH = record_batch([bytes(1000)] * 10, int(time.time() * 1000))


def add_reporter(broker: Broker, settings: dict[str, object]) -> Broker:
    if not broker.file.exists():
        broker.format()
    add_settings(broker, {"metric.reporters": REPORTER, "muir.shards": 3})
    add_settings(broker, {INTERVAL: 300 if broker.kind == "muir" else 2000, **settings}, PREFIX)
    return broker


def create(client: Client, name: str, replicas: list[int], configs: dict[str, str], partitions: int = 1) -> None:
    """`client` is connected to the first of the replicas."""
    client.until(lambda response: len(response.brokers) >= len(replicas), "Metadata", topics=[])
    client.must("CreateTopics", timeout_ms=60000, topics=[{
        "name": name, "num_partitions": -1, "replication_factor": -1, "configs": [{"name": key, "value": configs[key]} for key in configs],
        "assignments": [{"partition_index": index, "broker_ids": replicas} for index in range(partitions)]}])
    many_partitions.wait_until_open(client.connection, [(name, partitions)], 60)


def expect_topic(client: Client, name: str, partitions: int, replicas: int, configs: dict[str, str]) -> None:
    def own_configs() -> dict[str, str]:
        described = client.until(lambda response: not errors_in(response), "DescribeConfigs",
                                 resources=[{"resource_type": 2, "resource_name": name, "configuration_keys": None}])
        return {one.name: one.value for one in described.results[0].configs if one.config_source == 1}

    client.until(lambda response: [len(one.replica_nodes) for one in response.topics[0].partitions] == [replicas] * partitions,
                 "Metadata", topics=[{"name": name}], allow_auto_topic_creation=False)
    eventually(lambda: f"{own_configs()} are {configs}", lambda: own_configs() == configs)


def reports_until_now(broker: Broker, topic: str = TOPIC) -> list[list[Metric]]:
    """Waits for a report that is made after this call."""
    now_ms = time.time() * 1000

    def is_recent(reports: list[list[Metric]]) -> bool:
        return bool(reports) and reports[-1][0].time > now_ms

    reports = last_result(lambda: read_reports(broker.address, broker.node_id, topic), is_recent, 120, 0.3)
    assert is_recent(reports), broker.log_tail()
    # kcat may have reached the end of one partition long before that of another.
    return [one for one in read_reports(broker.address, broker.node_id, topic) if one[0].time <= reports[-1][0].time]


def total_of(reports: list[list[Metric]], kind: int, topic: str | None = None) -> float:
    """Returns what the rates add up to."""
    return sum(value_of(later, kind, topic) * (later[0].time - earlier[0].time) / 1000 for earlier, later in itertools.pairwise(reports))


def check_values(leader: list[list[Metric]], follower: list[list[Metric]]) -> None:
    for kind, amount in {2: 20 * len(BATCH), 3: 40 * len(BATCH), 13: 20, 15: 200}.items():
        assert math.isclose(total := total_of(leader, kind, "my_orders"), amount, rel_tol=0.25), (kind, total, amount)
    assert min(total_of(leader, 0), total_of(leader, 1), total_of(leader, 7), total_of(follower, 6)) > 15 * len(BATCH)
    for kind in BROKER_TYPES - {6, 21}:  # The leader copies nothing, and its responses need not wait.
        assert any(value_of(report, kind) > 0 for report in leader), kind
    assert all(0 <= value_of(report, kind) <= 1 for report in leader for kind in (5, 19))


def decode_with_real_class(report: list[Metric]) -> None:
    command = [str(HARNESS / "run-java"), str(pathlib.Path(__file__).with_name("Decode.java")), f"{PACKAGE}.metric.MetricSerde"]
    decoded = subprocess.check_output(command, input="\n".join(one.encoded.hex() for one in report), text=True, timeout=300)
    assert len(decoded.splitlines()) == len(report) and f"brokerId=1,partition=my_orders-1,value={20 * len(BATCH)}.000" in decoded, decoded
    print(f"MetricSerde has decoded {len(report)} records")


def reports_the_load(folder: pathlib.Path, kind: str) -> None:
    cluster = Cluster(folder, kinds=[kind] * 2, roles=["broker,controller", "broker"])
    leader, follower = cluster.nodes
    for node in cluster.nodes:
        add_reporter(node, {**CREATION, "topic.replication.factor": 2, "topic.min.insync.replicas": 1})
    add_settings(follower, {"muir.admin.listener": f"http://127.0.0.1:{free_ports(1)[0]}"})
    with cluster:
        client = Client(leader.address)
        expect_topic(client, TOPIC, 4, 2, {"cleanup.policy": "delete", "retention.ms": "18000000", "min.insync.replicas": "1"})
        create(client, "my.orders", [1, 2], {"flush.messages": "1"}, partitions=2)
        create(client, "idle", [1], {})
        for node in cluster.nodes:
            reports_until_now(node)
        for _ in range(20):
            assert kafka_messages.produce(client.connection, "my.orders", 1, BATCH).error == 0
        for _ in range(2):
            assert len(kafka_messages.fetch(client.connection, "my.orders", 1, 0)[2]) == 20 * len(BATCH)
        of_leader, of_follower = reports_until_now(leader), reports_until_now(follower)
    last = of_leader[-1]
    seen = {(one.type, one.topic, one.partition) for one in last if not str(one.topic).startswith("__")}
    expected = {*((one, None, None) for one in BROKER_TYPES), *((one, "my_orders", None) for one in TOPIC_TYPES),
                (SIZE, "my_orders", 0), (SIZE, "my_orders", 1), (SIZE, "idle", 0)}
    assert seen == expected, (seen - expected, expected - seen)
    places = {("1" if one.type not in TOPIC_TYPES else one.topic, one.stored_in) for one in last if one.topic in (None, "my_orders")}
    assert places == set(PARTITION_OF_KEY.items()), places
    for report in (last, of_follower[-1]):
        assert [value_of(report, SIZE, "my_orders", index) for index in (0, 1)] == [0, 20 * len(BATCH)]
    if kind == "muir":
        check_values(of_leader, of_follower)
        if "MUIR_JAVA_PLUGINS" in os.environ:
            decode_with_real_class(last)


def updates_its_topic_over_tls(folder: pathlib.Path, kind: str) -> None:
    authority = Authority(folder / "keys")
    stores = {**authority.server("broker").key_settings("PEM"), **authority.trust_settings("PEM")}
    broker = Broker(folder, kind, listeners={"REPLICATION": "SSL"})
    broker.format()
    add_settings(broker, {**stores, "ssl.client.auth": "required"})
    with broker:
        create(Client(broker.address), "cc.metrics", [1], {"cleanup.policy": "compact", "segment.ms": "900000"})
    add_settings(broker, {**stores, "security.protocol": "SSL", "ssl.endpoint.identification.algorithm": "HTTPS", "linger.ms": 5,
                          "bootstrap.servers": broker.addresses["REPLICATION"], "compression.type": "lz4"}, f"{PREFIX}reporter.")
    with add_reporter(broker, {**CREATION, "topic": "cc.metrics", "topic.retention.ms": 7200000, "topic.min.insync.replicas": 1}):
        expect_topic(Client(broker.address), "cc.metrics", 4, 1,
                     {"cleanup.policy": "delete", "retention.ms": "7200000", "segment.ms": "900000"})
        reports_until_now(broker, "cc.metrics")
    warnings = {line.partition("without effect. ")[2] for line in broker.log.read_text().splitlines() if "without effect" in line}
    assert warnings == ({f"Not used by this version: {PREFIX}reporter.linger.ms."} if kind == "muir" else set()), warnings


def leaves_creation_to_the_broker(folder: pathlib.Path, kind: str) -> None:
    with add_reporter(Broker(folder, kind), {"topic.auto.create": "true", "reporter.kubernetes.mode": "true"}) as broker:
        expect_topic(Client(broker.address), TOPIC, 1, 1, {})
        if kind == "muir":
            wait_for_log(broker, "auto.create has no effect")
            assert {one.type for one in reports_until_now(broker)[0] if one.topic is None} == BROKER_TYPES


def continues_after_failures(folder: pathlib.Path, kind: str) -> None:
    cluster = Cluster(folder, {"min.insync.replicas": "1", "auto.create.topics.enable": "false"}, [kind] * 3,
                      roles=["broker", "broker", "controller"])
    for node in cluster.all_nodes:
        add_reporter(node, {})
    first, second = cluster.nodes
    with cluster:
        client = Client(first.address)
        create(client, "orders", [1, 2], {})
        create(Client(second.address), TOPIC, [2], {"max.message.bytes": "100"})
        wait_for_log(first, "MESSAGE_TOO_LARGE")
        kafka_messages.alter_config(client.connection, 2, TOPIC, {"max.message.bytes": None})
        reports_until_now(first)
        create(client, "local", [1], {})
        freeze(int(second.pid_file.read_text()))
        for _ in range(10):  # For several intervals.
            assert kafka_messages.produce(client.connection, "local", 0, BATCH).error == 0
            time.sleep(0.1)
        first.stop()
    assert "Cruise Control" not in cluster.pure_controllers[0].log.read_text()


def silent_servers_delay_nothing(folder: pathlib.Path, kind: str) -> None:
    with silent_server() as (server, servers), contextlib.ExitStack() as held, \
            add_reporter(Broker(folder / "silent", kind), {**CREATION, "reporter.bootstrap.servers": servers}) as broker:
        assert b"CruiseControlMetricsReporter" in held.enter_context(server.accept()[0]).recv(1000)
        create(Client(broker.address), "orders", [1], {})
    with add_reporter(Broker(folder / "dead", kind), {"reporter.bootstrap.servers": servers.split(",")[0]}) as broker:
        wait_for_log(broker, FAILED)
    with socket.socket(type=socket.SOCK_DGRAM) as name_server:
        name_server.bind(("127.0.0.1", 53))
        name_server.settimeout(120)
        private_machine.replace_file("/etc/resolv.conf", ["nameserver 127.0.0.1", "options timeout:30 attempts:5"])
        with add_reporter(Broker(folder / "unnamed", kind), {"reporter.bootstrap.servers": "brokers.test:9092"}):
            eventually("the name is looked up", lambda: b"brokers" in name_server.recv(512))


def bad_settings_disable_it(folder: pathlib.Path, kind: str) -> None:
    for key, value in {INTERVAL: 0, "topic": "", "topic.num.partitions": "many", "reporter.compression.type": "zip",
                       "reporter.bootstrap.servers": "", "reporter.interceptor.classes": "secret",
                       "reporter.ssl.keystore.pasword": "secret", "reporter.ssl.truststore.location": "missing.jks"}.items():
        with add_reporter(Broker(folder / key, kind), {key: value, "reporter.security.protocol": "SSL"}) as broker:
            pass
        log = broker.log.read_text()
        reason = log.split("WARN Disabled the reporter for Cruise Control: ")[1].splitlines()[0]
        assert (PREFIX + key in reason or "missing.jks" in reason) and "secret" not in log and "Started to report" not in log, log


def warns_of_other_reporters(folder: pathlib.Path, kind: str) -> None:
    settings = {"metric.reporters": f"org.apache.kafka.common.metrics.JmxReporter, com.example.Statsd,{REPORTER}",
                "kafka.metrics.reporters": "io.strimzi.kafka.metrics.prometheus.ServerYammerMetricsReporter,com.example.Csv"}
    with Broker(folder, kind, settings) as broker:
        wait_for_log(broker, "Started to report metrics to Cruise Control")
    ignored = [line.split("WARN Ignored ")[1].split(":")[0] for line in broker.log.read_text().splitlines() if "WARN Ignored " in line]
    assert ignored == ["com.example.Csv in kafka.metrics.reporters", "com.example.Statsd in metric.reporters"], ignored


def measure_idle_partitions(folder: pathlib.Path, count: int) -> None:
    """Prints how long a client of the only shard waits while that is sampled, and checks that no partition is missing."""
    with add_reporter(Broker(folder, "muir", {"muir.shards": 1}), {INTERVAL: 3000}) as broker, \
            RawConnection(broker.address, 600) as connection:
        topics = many_partitions.topics_of(count, 10)
        for group in many_partitions.in_groups(topics, 500):
            assert not many_partitions.create(connection, group)
        many_partitions.wait_until_open(connection, topics)
        waits, end = [], time.monotonic() + 20
        while (began := time.monotonic()) < end:
            connection.call(api_versions_request())
            waits.append((time.monotonic() - began) * 1000)
            time.sleep(0.001)
        report = read_reports(broker.address, offset=str(-3 * count))[-1]
        assert sum(one.type == SIZE and one.topic != TOPIC for one in report) == count
        waits.sort()
        print(f"{count} sizes in a report; waits: median {waits[len(waits) // 2]:.2f} ms, longest {waits[-1]:.1f} ms")


Case = Callable[[pathlib.Path, str], None]
ON_BOTH: list[Case] = [reports_the_load, updates_its_topic_over_tls, leaves_creation_to_the_broker]
ON_MUIR: list[Case] = [continues_after_failures, bad_settings_disable_it, warns_of_other_reporters, silent_servers_delay_nothing]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--with-kafka", action="store_true")
    parser.add_argument("--class-path", help="of the real reporter, absolute")
    parser.add_argument("--only", default="", help="a part of KIND/CASE")
    parser.add_argument("--idle-partitions", type=int, metavar="COUNT", help="only measure a broker with so many")
    options = parser.parse_args()
    runs = [("muir", case) for case in ON_BOTH + ON_MUIR]
    if options.with_kafka and options.class_path:
        jars(HARNESS / "java")
        os.environ["MUIR_JAVA_PLUGINS"] = options.class_path
        runs += [("kafka", case) for case in ON_BOTH]
    private_machine.enter()
    if options.with_kafka and not options.class_path:
        print("Not compared with Apache Kafka: that needs --class-path")
    with tempfile.TemporaryDirectory(prefix="cruise-control-") as folder:
        if options.idle_partitions:
            measure_idle_partitions(pathlib.Path(folder), options.idle_partitions)
            return
        for kind, case in runs:
            if options.only in (name := f"{kind}/{case.__name__}"):
                case(pathlib.Path(folder, name), kind)
                print(f"ok {name}", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# test compat/monitoring/metrics tier=deep seconds=600
"""The metrics of one node: Kafka's names, types and labels, their values after known traffic, and docs/reference/metrics.md.

With MUIR_WRITE_DOCS=1 it writes that page.
"""

import itertools
import os
import re
import tempfile
import textwrap
import unittest
from typing import NamedTuple

from harness.broker_process import Broker
from harness.exposition import Metrics, get, scrape
from harness.free_ports import free_ports
from harness.kafka_messages import create_topic, produce
from harness.paths import ROOT
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.schema_client import Client, call_once
from harness.tenants import belongings
from harness.tenants.hosting import Host
from operations.monitoring import workload
from operations.monitoring.recording import kafkas_shapes
from operations.monitoring.workload import CONSUMED, GROUP, RECORDS, TOPIC

PAGE = ROOT / "docs" / "reference" / "metrics.md"
TOPICS = "kafka_server_brokertopicmetrics_"
REQUESTS = "kafka_network_requestmetrics_"
# The sizes of a registry in the JVM.
LEFT_OUT = {"kafka_server_kafkaserver_yammer_metrics_count", "kafka_server_controllerserver_yammer_metrics_count"}
SECTION = (r"kafka_server_(socket_server|[a-z]+_coordinator|node)_metrics_|kafka_coordinator_[a-z]+_[a-z]+_|kafka_(topic|consumergroup)_"
           r"|kafka_[a-z]+_[a-z]+_|muir_(tenant|proxy_link|proxy_upstream|transaction_coordinator)_|[a-z]+_")
# A single node without TLS has no series of these.  cluster_test.py and connections_test.py check their labels.
UNSEEN_LABELS = {"muir_tenant_certificate_": {"tenant", "use"},
                 "kafka_server_fetcherlagmetrics_": {"clientId", "topic", "partition"}, "muir_encryption_": {"tenant"},
                 "muir_consumergroup_": {"consumergroup", "topic"},
                 "kafka_server_fetcherstats_": {"clientId", "brokerHost", "brokerPort"},
                 "muir_certificate_": {"listener", "use", "subject"}}
# A metric with Kafka's name keeps its text if that matches: it is constant, is about shards in place of threads, or counts less.
DIFFERS = r"^Always 0|\bshard|is not read|are left out"

INTRODUCTION = """\
# Metrics

All that `/metrics` of a node with both roles exports. [Monitoring](../operate/monitoring.md) says how to read them. The test
`compat/monitoring/metrics` writes this page from the program's own descriptions if `MUIR_WRITE_DOCS=1` is set.

Metrics that are as in Apache Kafka or kafka_exporter are only named, after their type and their labels. The lines `# HELP`
of `/metrics` describe each one, as in `curl 'http://HOST:PORT/metrics?prefix=kafka_log_'` on the admin listener.

A name is that of its section, followed by its entry. A *summary* has recent quantiles under its name, and the number
of all values as `NAME_count_total`. The names that begin with `muir_tenant_` need `muir.tenants.listeners`. Only a proxy has
those that begin with `muir_proxy_`.
"""


def section_of(name: str) -> str:
    found = re.match(SECTION, name)
    assert found
    return found[0]


class Entry(NamedTuple):
    name: str
    kind: str
    labels: list[str]
    meaning: str

    def is_as_in_kafka(self) -> bool:
        return self.name.startswith("kafka_") and not re.search(DIFFERS, self.meaning)


def entries_of(metrics: Metrics) -> list[Entry]:
    helps = dict(line.split(" ", 3)[2:] for line in metrics.text.split("\n") if line.startswith("# HELP "))
    shapes, entries = metrics.shapes(), []
    for name in sorted(helps, key=lambda one: (section_of(one), one)):
        if name.removesuffix("_count_total") in helps.keys() - {name}:
            continue
        series = shapes.get(name) or shapes.get(f"{name}_count") or ("", set())
        labels = {label for names in series[1] for label in names.split(",")} - {"-", "quantile"}
        if name.startswith(TOPICS) and re.search("total.*requests|failed", name):
            labels.add("topic")  # Such a series appears with the first event of its topic.
        labels.update(*(more for prefix, more in UNSEEN_LABELS.items() if name.startswith(prefix)))
        if re.match("kafka_server_(produce|fetch|request|controllermutation)_", name):
            labels |= {"user", "client_id"}  # Only clients with a quota have series.
        kind = "summary" if f"{name}_count_total" in helps else metrics.types[name]
        entries.append(Entry(name, kind, sorted(labels), helps[name]))
    return entries


def text_of_section(prefix: str, entries: list[Entry]) -> str:
    lists: dict[str, list[str]] = {}
    rows = ""
    for one in entries:
        name, labels = f"`{one.name.removeprefix(prefix)}`", ", ".join(one.labels)
        if one.is_as_in_kafka():
            lists.setdefault(f"{one.kind} ({labels})" if labels else one.kind, []).append(name)
        else:
            rows += f"| {name} | {one.kind} | {labels} | {one.meaning} |\n"
    items = "".join(textwrap.fill(f"- {shape}: {', '.join(names)}", 120, subsequent_indent="  ") + "\n" for shape, names in lists.items())
    table = rows and f"| name | type | labels | meaning |\n|--|--|--|--|\n{rows}"
    return "".join(f"\n{part}" for part in (f"## `{prefix}`\n", items, table) if part)


def page_of(metrics: Metrics) -> str:
    sections = itertools.groupby(entries_of(metrics), lambda one: section_of(one.name))
    return INTRODUCTION + "".join(text_of_section(prefix, list(entries)) for prefix, entries in sections)


def metrics_of_a_tenant() -> str:
    (port,) = free_ports(1)
    with tempfile.TemporaryDirectory() as folder:
        broker = Broker(folder, "muir", {"muir.admin.listener": str(port)})
        broker.format()
        host = Host(broker)
        with broker:
            host.create("acme")
            return get(f"http://127.0.0.1:{port}/metrics?prefix=muir_tenant_")[1]


def metrics_of_a_proxy(upstream: str) -> str:
    (port,) = free_ports(1)
    with tempfile.TemporaryDirectory() as folder, Proxy(folder, upstream, {"muir.admin.listener": port}) as proxy:
        workload.kcat(proxy.address, "-L")
        unused = f"127.0.0.1:{free_ports(1)[0]}"
        proxy.reload(proxy.settings | {"muir.proxy.link.name": "move", "muir.proxy.destination.bootstrap.servers": unused,
                                       "muir.proxy.link.upstream.bootstrap.servers": unused})
        return get(f"http://127.0.0.1:{port}/metrics?prefix=muir_proxy_")[1]


class MetricsTest(unittest.TestCase):
    port: int
    broker: Broker
    metrics: Metrics

    @classmethod
    def setUpClass(cls) -> None:
        (cls.port,) = free_ports(1)
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        settings = {"muir.admin.listener": str(cls.port), "muir.shards": "2", "muir.client.telemetry.enable": "true",
                    "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1"}
        cls.broker = cls.enterClassContext(Broker(folder, "muir", settings))
        workload.run(cls.broker.address)
        cls.enterClassContext(RawConnection(cls.broker.address))
        eventually("the open connection is seen", lambda: scrape(cls.port).total(
            "kafka_server_socket_server_metrics_connections_software", listener="PLAINTEXT") == 1)
        cls.metrics = scrape(cls.port)

    def test_has_kafkas_names_types_and_labels(self) -> None:
        ours, kafkas = self.metrics.shapes(), kafkas_shapes("kafka-metrics.tsv")
        self.assertGreater(len(kafkas), 270)
        self.assertEqual(kafkas.keys() - ours.keys(), LEFT_OUT)
        for name in kafkas.keys() - LEFT_OUT:
            self.assertEqual(ours[name], kafkas[name], name)

    def test_has_each_series_once(self) -> None:
        series = [(one.name, tuple(sorted(one.labels.items()))) for one in self.metrics.samples]
        self.assertEqual(len(series), len(set(series)))

    def test_counts_the_traffic_of_a_topic(self) -> None:
        batch_bytes = len(workload.batch(*[b"x"] * RECORDS))
        value = self.metrics.value
        self.assertEqual(value(TOPICS + "messagesin_total", topic=TOPIC), RECORDS)
        self.assertEqual(value(TOPICS + "bytesin_total", topic=TOPIC), batch_bytes)
        self.assertEqual(value(TOPICS + "bytesout_total", topic=TOPIC), batch_bytes)
        self.assertEqual(value(TOPICS + "bytesrejected_total", topic=TOPIC), len(workload.batch(b"x" * 2000)))
        self.assertEqual(value(TOPICS + "invalidmessagecrcrecords_total"), 1)
        self.assertEqual(value(TOPICS + "nokeycompactedtopicrecords_total"), 1)
        self.assertEqual(value(TOPICS + "failedproducerequests_total"), 1)
        self.assertEqual(value("kafka_log_log_size", topic=TOPIC, partition="0"), batch_bytes)
        self.assertEqual(value("kafka_log_log_logendoffset", topic=TOPIC, partition="0"), RECORDS)

    def test_counts_requests_and_their_errors(self) -> None:
        value = self.metrics.value
        for error in ("MESSAGE_TOO_LARGE", "CORRUPT_MESSAGE", "INVALID_RECORD"):
            self.assertEqual(value(REQUESTS + "errors_total", request="Produce", error=error), 1)
        produces = self.metrics.total(REQUESTS + "requests_total", request="Produce")
        self.assertEqual(self.metrics.total(REQUESTS + "errors_total", request="Produce"), produces)
        self.assertEqual(value(REQUESTS + "totaltimems_count_total", request="Produce"), produces)
        self.assertEqual(value("muir_request_duration_seconds_bucket", request="Produce", le="+Inf"), produces)
        self.assertGreater(self.metrics.total("muir_request_duration_seconds_sum", request="Produce"), 0)
        self.assertGreater(self.metrics.total("kafka_server_delayedfetchmetrics_expires_total", fetcherType="consumer"), 0)

    def test_counts_an_error_for_each_partition_of_each_topic(self) -> None:
        (port,) = free_ports(1)
        broker = self.enterContext(Broker(self.enterContext(tempfile.TemporaryDirectory()), "muir", {"muir.admin.listener": str(port)}))
        client = Client(broker.address)
        self.addCleanup(client.close)
        client.must("CreateTopics", topics=[belongings.topic(TOPIC, 2)])
        client.must("ListOffsets", 4, replica_id=-1, topics=[{"name": TOPIC, "partitions": [{"partition_index": one} for one in (0, 1)]}])
        partitions = [{"partition": index, "fetch_offset": offset} for index, offset in enumerate((0, 5, 0))]
        with RawConnection(broker.address) as connection:
            call_once(connection, "Fetch", 12, topics=[{"topic": name, "partitions": partitions} for name in (TOPIC, "missing")])
        metrics = scrape(port)
        for error, count in {"OFFSET_OUT_OF_RANGE": 1, "UNKNOWN_TOPIC_OR_PARTITION": 4}.items():
            self.assertEqual(metrics.value(REQUESTS + "errors_total", request="Fetch", error=error), count)

    def test_measures_the_wait_of_requests_for_their_shard(self) -> None:
        queue, total = (self.metrics.total(REQUESTS + name, request="Produce", quantile="0.99")
                        for name in ("requestqueuetimems", "totaltimems"))
        self.assertTrue(0 < queue <= total, (queue, total))
        self.assertTrue(0 < self.metrics.total("kafka_network_requestchannel_requestqueuesize") < 10)

    def test_keeps_the_sums_without_series_for_each_partition(self) -> None:
        (port,) = free_ports(1)
        broker = self.enterContext(Broker(self.enterContext(tempfile.TemporaryDirectory()), "muir", {
            "muir.admin.listener": str(port), "muir.shards": "2", "muir.admin.metrics.partitions.enable": "FALSE",
            "offsets.topic.num.partitions": "1"}))
        client, batch = Client(broker.address), workload.batch(*[b"x"] * RECORDS)
        self.addCleanup(client.close)
        client.must("CreateTopics", topics=[belongings.topic(TOPIC, 2)])
        for index in range(2):
            client.must("Produce", 9, acks=1, topic_data=[{"name": TOPIC, "partition_data": [{"index": index, "records": batch}]}])
        client.must("FindCoordinator", 3, key=GROUP)
        client.must("OffsetCommit", 9, group_id=GROUP, topics=belongings.offsets(TOPIC))
        metrics = scrape(port)
        self.assertEqual([one for one in metrics.samples if "partition" in one.labels], [])
        self.assertEqual(metrics.value("kafka_consumergroup_lag_sum", consumergroup=GROUP, topic=TOPIC), 2 * RECORDS - 1)
        self.assertEqual(metrics.value("muir_topic_size_bytes", topic=TOPIC), 2 * len(batch))
        self.assertEqual(metrics.value("kafka_topic_partitions", topic=TOPIC), 2)

    def test_has_the_lag_of_a_group(self) -> None:
        labels = {"consumergroup": GROUP, "topic": TOPIC}
        self.assertEqual(self.metrics.value("kafka_consumergroup_current_offset", partition="0", **labels), CONSUMED)
        self.assertEqual(self.metrics.value("kafka_consumergroup_lag", partition="0", **labels), RECORDS - CONSUMED)
        self.assertEqual(self.metrics.value("kafka_consumergroup_lag_sum", **labels), RECORDS - CONSUMED)
        self.assertEqual(self.metrics.value("kafka_topic_partition_current_offset", topic=TOPIC, partition="0"), RECORDS)

    def test_describes_the_cluster(self) -> None:
        for name, wanted in {"kafka_server_kafkaserver_brokerstate": 3, "kafka_brokers": 1,
                             "kafka_controller_kafkacontroller_activecontrollercount": 1,
                             "kafka_controller_kafkacontroller_globalpartitioncount": 4,
                             "kafka_server_replicamanager_leadercount": 4,
                             "kafka_server_raftmetrics_current_vote": 1}.items():
            self.assertEqual(self.metrics.value(name), wanted, name)
        self.assertEqual(self.metrics.value("kafka_server_raftmetrics_current_state", current_state="leader"), 1)

    def test_keeps_the_name_of_a_group_as_text(self) -> None:
        group, client = 'a"} 1\nkafka_brokers 9\\', Client(self.broker.address)
        self.addCleanup(client.close)
        client.must("OffsetCommit", 8, group_id=group, generation_id_or_member_epoch=-1,
                    topics=[{"name": TOPIC, "partitions": [{"partition_index": 0, "committed_offset": 1}]}])
        metrics = scrape(self.port)
        self.assertEqual(metrics.value("kafka_consumergroup_lag_sum", consumergroup=group, topic=TOPIC), RECORDS - 1)
        self.assertEqual(metrics.total("kafka_brokers"), 1)

    def test_forgets_a_deleted_topic_and_keeps_the_total(self) -> None:
        client = Client(self.broker.address)
        self.addCleanup(client.close)
        self.assertEqual(create_topic(client.connection, "short-lived"), 0)
        eventually("a record is written", lambda: produce(client.connection, "short-lived", 0, workload.batch(b"x")).error == 0)
        before = scrape(self.port)
        self.assertEqual(before.value(TOPICS + "messagesin_total", topic="short-lived"), 1)
        client.must("DeleteTopics", 5, topic_names=["short-lived"], timeout_ms=30000)
        eventually("the topic has no series", lambda: "short-lived" not in scrape(self.port).text)
        self.assertGreaterEqual(scrape(self.port).value(TOPICS + "messagesin_total") or 0, before.value(TOPICS + "messagesin_total") or 1)

    def test_selects_names_by_prefix(self) -> None:
        _, text = get(f"http://127.0.0.1:{self.port}/metrics?prefix=kafka_consumergroup_lag_sum&prefix=kafka_brokers")
        self.assertEqual({one.name for one in Metrics(text).samples}, {"kafka_consumergroup_lag_sum", "kafka_brokers"})

    def test_the_reference_is_current(self) -> None:
        page = page_of(Metrics(self.metrics.text + metrics_of_a_tenant() + metrics_of_a_proxy(self.broker.address)))
        if os.environ.get("MUIR_WRITE_DOCS"):
            PAGE.write_text(page)
        self.assertEqual(PAGE.read_text(), page, "run this test with MUIR_WRITE_DOCS=1")


if __name__ == "__main__":
    unittest.main()

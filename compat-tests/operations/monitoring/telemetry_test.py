#!/usr/bin/env python3
# test compat/monitoring/telemetry tier=deep seconds=600
"""Metrics that clients push (KIP-714).  With BROKER_KIND=kafka the checks of the protocol run against Apache Kafka."""

import gzip
import subprocess
import tempfile
import unittest
import uuid
from typing import Any

from harness.broker_process import Broker, default_kind
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.paths import HARNESS
from harness.polling import eventually
from harness.pushed_metrics import metrics_data
from harness.schema_client import Client
from operations.monitoring import workload

CLIENT_METRICS, GZIP, BYTES_MAX, HOUR_MS = 16, 1, 200_000, 3_600_000
ONLY_MUIR = unittest.skipUnless(default_kind() == "muir", "Kafka leaves the export to a plug-in")


class TelemetryTest(unittest.TestCase):
    port: int
    broker: Broker

    @classmethod
    def setUpClass(cls) -> None:
        (cls.port,) = free_ports(1)
        settings = {"muir.admin.listener": str(cls.port), "muir.client.telemetry.enable": "true"}
        if default_kind() != "muir":
            settings = {"metric.reporters": "muir.compat.TelemetryReceiver"}
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.broker = cls.enterClassContext(Broker(folder, None, {**settings, "telemetry.max.bytes": str(BYTES_MAX)}))

    def connect(self, client_id: str, **subscription: str) -> Client:
        """Subscribes to the metrics of this client id."""
        client = Client(self.broker.address, client_id)
        self.addCleanup(client.close)
        if subscription:
            self.subscribe(client, client_id, subscription)
        return client

    def subscribe(self, client: Client, name: str, subscription: dict[str, str]) -> None:
        configs = {"match": f"client_id={client.client_id}", "metrics": subscription["metrics"],
                   "interval.ms": subscription.get("interval_ms", str(HOUR_MS))}
        client.must("IncrementalAlterConfigs", resources=[{"resource_type": CLIENT_METRICS, "resource_name": name,
                    "configs": [{"name": key, "config_operation": 0, "value": value} for key, value in configs.items()]}])
        client.until(lambda one: set(configs["metrics"].split(",")) <= set(one.requested_metrics), "GetTelemetrySubscriptions")

    def push(self, client: Client, granted: Any, **request: Any) -> str:
        request = {"client_instance_id": granted.client_instance_id, "subscription_id": granted.subscription_id, **request}
        response = client.call("PushTelemetry", **request)
        assert response is not None
        return str(response.error_code)

    def ask_again(self, client: Client, granted: Any) -> Any:
        return client.call("GetTelemetrySubscriptions", client_instance_id=granted.client_instance_id)

    def test_a_client_without_subscription_gets_an_id_and_the_defaults(self) -> None:
        client = self.connect("nobody")
        granted = client.must("GetTelemetrySubscriptions")
        self.assertTrue(any(bytes(granted.client_instance_id)))
        self.assertEqual((granted.requested_metrics, granted.push_interval_ms, granted.telemetry_max_bytes,
                          granted.accepted_compression_types, granted.delta_temporality), ([], 300_000, BYTES_MAX, [4, 3, 1, 2], True))
        self.assertEqual(self.ask_again(client, granted).error_code, "THROTTLING_QUOTA_EXCEEDED")

    def test_subscriptions_are_united_and_a_change_needs_a_new_id(self) -> None:
        client = self.connect("united", metrics="a,b", interval_ms="200000")
        granted = client.must("GetTelemetrySubscriptions")
        self.subscribe(client, "second", {"metrics": "b,c", "interval_ms": "100000"})
        self.assertEqual(self.push(client, granted), "UNKNOWN_SUBSCRIPTION_ID")
        renewed = self.ask_again(client, granted)
        self.assertEqual((renewed.client_instance_id, sorted(renewed.requested_metrics), renewed.push_interval_ms),
                         (granted.client_instance_id, ["a", "b", "c"], 100_000))
        self.subscribe(client, "third", {"metrics": "*"})
        self.assertEqual(client.must("GetTelemetrySubscriptions").requested_metrics, ["*"])

    def test_pushes_are_limited_and_end_with_a_terminating_one(self) -> None:
        client = self.connect("eager", metrics="*")
        granted = client.must("GetTelemetrySubscriptions")
        self.assertEqual([self.push(client, granted), self.push(client, granted), self.push(client, granted, terminating=True),
                          self.push(client, granted)], ["NONE", "THROTTLING_QUOTA_EXCEEDED", "NONE", "INVALID_REQUEST"])

    def test_bad_pushes_are_refused(self) -> None:
        client = self.connect("bad", metrics="*")
        for request, error in [({"client_instance_id": uuid.UUID(int=0).bytes}, "INVALID_REQUEST"),
                               ({"compression_type": 9}, "UNSUPPORTED_COMPRESSION_TYPE"),
                               ({"metrics": bytes(BYTES_MAX + 1)}, "TELEMETRY_TOO_LARGE"),
                               ({"metrics": gzip.compress(bytes(BYTES_MAX + 1)), "compression_type": GZIP}, "INVALID_RECORD"),
                               ({"metrics": b"no gzip", "compression_type": GZIP}, "INVALID_RECORD")]:
            with self.subTest(error=error, fields=list(request)):
                self.assertEqual(self.push(client, client.must("GetTelemetrySubscriptions"), **request), error)

    @ONLY_MUIR
    def test_values_are_exported_and_cannot_pose_as_others(self) -> None:
        client = self.connect("exported", metrics="org.apache.kafka.,kafka_")
        granted = client.must("GetTelemetrySubscriptions")
        data = (metrics_data("org.apache.kafka.producer.sent.total", 3, is_delta=True) + metrics_data("unwanted", 1) +
                metrics_data("kafka_brokers", 9, {"client.id": b"other", "__name__": b"up", "to\npic": b'\xff"\n'}))
        self.assertEqual(self.push(client, granted, metrics=gzip.compress(data), compression_type=GZIP), "NONE")
        self.assertEqual(self.push(client, granted, metrics=data, terminating=True), "NONE")
        metrics = scrape(self.port)
        pushed = {one.name: one for one in metrics.samples if one.labels.get("client_id") == "exported"}
        self.assertEqual({name: one.value for name, one in pushed.items()},
                         {"kafka_client_producer_sent_total": 6, "kafka_client_kafka_brokers": 9})
        labels = pushed["kafka_client_kafka_brokers"].labels
        self.assertEqual((labels.keys(), labels["to_pic"]), ({"client_instance_id", "principal", "client_id", "to_pic"}, '\ufffd"\n'))
        self.assertEqual(self.push(client, client.must("GetTelemetrySubscriptions"), metrics=b"\x0a\xff"), "INVALID_RECORD")

    @ONLY_MUIR
    def test_the_java_producer_pushes_its_metrics(self) -> None:
        self.connect("java", metrics="org.apache.kafka.producer.", interval_ms="200")
        workload.kcat(self.broker.address, "-P", "-t", "measured", text="a\n")
        # The tool's requests time out after 1.5 s by default, and it pushes nothing for minutes after a time-out.
        with subprocess.Popen([HARNESS / "run-java", "org.apache.kafka.tools.ConsoleProducer", "--bootstrap-server",
                               self.broker.address, "--topic", "measured", "--command-property", "client.id=java",
                               "--command-property", "request.timeout.ms=60000"],
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as producer:
            assert producer.stdin
            producer.stdin.write(b"a\nb\nc\n")
            producer.stdin.flush()
            eventually("the producer reports its records", lambda: scrape(self.port).total(
                "kafka_client_producer_topic_record_send_total", client_id="java", topic="measured") == 3, 240)


if __name__ == "__main__":
    unittest.main()

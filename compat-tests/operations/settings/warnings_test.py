#!/usr/bin/env python3
# test compat/settings/warnings tier=deep seconds=400
"""A setting that is accepted has its effect, or a warning says that it has none."""

import contextlib
import tempfile
import unittest

from harness.broker_process import Broker
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.kafka_messages import alter_broker_config
from harness.polling import eventually
from harness.schema_client import Client
from operations.settings.changes import change

ALLOW_LIST = "prometheus.metrics.reporter.allowlist"
OF_FILE, DYNAMIC = "Configuration keys without effect. ", "Dynamic settings without effect. "
INVALID_REQUEST = 42


class Warnings(unittest.TestCase):
    def start(self, settings: dict[str, str]) -> Broker:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="warnings-"))
        self.broker: Broker = self.enterContext(Broker(folder, "muir", {"muir.shards": "1", **settings}))
        return self.broker

    def warnings(self, beginning: str) -> list[str]:
        return [line.partition(beginning)[2] for line in self.broker.log.read_text().splitlines() if beginning in line]

    def test_keys_of_the_file_that_nothing_reads_are_named(self) -> None:
        ignored = {"listener.name.plaintext.ssl.keystore.location": "/x", "listener.name.plaintext.plain.sasl.jaas.config": "x",
                   "listener.name.plaintext.plain.max.connections": "5", "listener.name.PLAINTEXT.max.connections": "5",
                   "muir.admin.console.writable": "true", "muir.balancer.batch.size": "5"}
        self.start(ignored | {"listener.name.plaintext.max.connection.creation.rate": "500"})
        (warning,) = self.warnings(OF_FILE)
        self.assertEqual([key for key in ignored if key not in warning], [])
        self.assertNotIn("creation.rate", warning)

    def test_dynamic_settings_without_effect_are_named_with_the_reason(self) -> None:
        broker = self.start({})
        change(broker, {"log.retention.ms": "3600000", "leader.replication.throttled.rate": "5000"})
        for key, value, reason in [
                ("num.io.threads", "9", "Not used by this version"), ("log.retension.ms", "5", "Unknown"),
                ("listener.name.missing.max.connections", "5", "For a listener that does not exist"),
                ("super.users", "User:secret-name", "Read only from the file"),
                ("muir.topic.partitions.max", "5", "Read only from the file"),
                ("sasl.login.refresh.buffer.seconds", "5", "Read only from the file"),
                ("num.recovery.threads.per.data.dir", "3", "Read at the next start")]:
            change(broker, {key: value})
            expected = f"{reason}: {key}"
            eventually(expected, lambda: any(line.startswith(expected) for line in self.warnings(DYNAMIC)))  # noqa: B023
            change(broker, {key: None})
        self.assertNotRegex("".join(self.warnings(DYNAMIC)), r"log\.retention\.ms[.,]|throttled|secret-name")

    def test_a_key_of_the_start_is_named_until_the_restart(self) -> None:
        broker = self.start({})
        change(broker, {"num.recovery.threads.per.data.dir": "3"}, for_all=True)
        eventually("the key is named", lambda: self.warnings(DYNAMIC))
        broker.stop()
        broker.log.write_text("")
        broker.start()
        change(broker, {"num.io.threads": "9"})
        eventually("the other key is named", lambda: self.warnings(DYNAMIC))
        self.assertEqual(set(self.warnings(DYNAMIC)), {"Not used by this version: num.io.threads."})

    def test_the_allow_list_of_strimzis_reporter_changes_at_once(self) -> None:
        (port,) = free_ports(1)
        broker = self.start({"metric.reporters": "io.strimzi.kafka.metrics.prometheus.ServerKafkaMetricsReporter",
                             "prometheus.metrics.reporter.listener": f"http://127.0.0.1:{port}", ALLOW_LIST: "muir_build.*"})

        def expect(name: str) -> None:
            eventually(f"only {name} is exported", lambda: {name} == {
                sample.name for sample in scrape(port).samples if not sample.name.startswith("process_")})

        expect("muir_build_info")
        change(broker, {ALLOW_LIST: "kafka_server_replicamanager_leadercount"}, for_all=True)
        expect("kafka_server_replicamanager_leadercount")
        change(broker, {ALLOW_LIST: "muir_troubles"})
        expect("muir_troubles")
        with contextlib.closing(Client(broker.address)) as client:
            error, message = alter_broker_config(client.connection, {ALLOW_LIST: "kafka_("}, "")
        self.assertEqual(error, INVALID_REQUEST, message)
        broker.stop()
        broker.start()
        expect("muir_troubles")
        change(broker, {ALLOW_LIST: None})
        change(broker, {ALLOW_LIST: None}, for_all=True)
        expect("muir_build_info")
        self.assertEqual(self.warnings(DYNAMIC), [])


if __name__ == "__main__":
    unittest.main()

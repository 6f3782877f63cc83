#!/usr/bin/env python3
# test compat/old-versions/operator tier=deep seconds=300
"""What an operator sees of old clients, and what an old deployment's settings and variables do."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest
import urllib.request
from typing import Any

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.links import Linked
from harness.old_versions.records import message
from harness.old_versions.session import TOPIC, Session, new_topic, produce_request
from harness.polling import eventually
from harness.schema_client import errors_in
from harness.security.raw_login import Scram, authenticate, handshake
from harness.tenants.hosting import Host

STRICT = {"muir.old.clients.enable": "false"}
MECHANISM = "SCRAM-SHA-256"


def muir_json(*arguments: object) -> Any:
    return json.loads(try_muir(*arguments, "--output", "json").stdout)


def logs_in_with_repeated_nonce(address: str) -> bool:
    with Session(address) as session:
        handshake(session.connection, MECHANISM)
        scram = Scram(MECHANISM, "ann", "secret", nonce="own")
        error, _, challenge = authenticate(session.connection, scram.first())[:3]
        return not error and not authenticate(session.connection, scram.final(challenge, repeats="own"))[0]


class OperatorCase(unittest.TestCase):
    def broker(self, settings: dict[str, str] | None = None, listeners: dict[str, str] | None = None) -> Broker:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="old-operator-")))
        return Broker(folder, "muir", {"muir.shards": "2"} | (settings or {}), listeners=listeners)


class Clients(OperatorCase):
    def test_the_operator_sees_all_old_clients_and_a_tenant_its_own(self) -> None:
        broker, (port,) = self.broker(), free_ports(1)
        broker.format()
        host = Host(broker, **{"muir.admin.listener": str(port)})
        self.enterContext(broker)
        host.create("acme", "listeners=ONE")
        host.create("other", "listeners=TWO")
        self.assertEqual(muir_json("connection", "old", "-b", broker.address)["clients"], [])
        for listener, version in (("ONE", 0), ("TWO", 2)):
            with Session(host.addresses[listener]) as session:
                session.until_ok("CreateTopics", 2, topics=[new_topic("orders")], timeout_ms=30_000)
                session.await_topic("orders")
                session.must("Produce", version, **produce_request("orders", message(0, b"a")))

        listed = muir_json("connection", "old", "-b", broker.address)["clients"]
        self.assertEqual([(one["tenant"], one["user"], one["host"], one["api"], one["version"]) for one in listed],
                         [("acme", "ANONYMOUS", "127.0.0.1", "PRODUCE", 0), ("other", "ANONYMOUS", "127.0.0.1", "PRODUCE", 2)])
        (own,) = muir_json("connection", "old", "-b", host.addresses["TWO"])["clients"]
        self.assertEqual((own["tenant"], own["version"]), (None, 2))
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/v1/old-clients?tenant=acme") as response:
            self.assertEqual([one["client_id"] for one in json.load(response)["clients"]], [listed[0]["client_id"]])
        metrics = scrape(port)
        self.assertEqual(metrics.value("muir_old_client_requests_total", api="PRODUCE", version="2", tenant="other"), 1)
        self.assertEqual(metrics.value("kafka_server_brokertopicmetrics_producemessageconversions_total"), 2)
        (finding,) = (one for one in muir_json("doctor", "-b", broker.address)["findings"] if one["rule"] == "old-clients")
        self.assertIn(listed[0]["client_id"], finding["evidence"])

    def test_the_repeated_nonce_is_listed_or_rejected(self) -> None:
        for settings in ({}, STRICT):
            broker = self.broker({"sasl.enabled.mechanisms": MECHANISM} | settings, {"LOGIN": "SASL_PLAINTEXT"})
            broker.format_options = ["--add-scram", f"{MECHANISM}=[name=ann,password=secret]"]
            with broker:
                self.assertEqual(logs_in_with_repeated_nonce(broker.addresses["LOGIN"]), not settings)
                listed = muir_json("connection", "old", "-b", broker.address)["clients"]
                self.assertEqual([(one["user"], one["api"]) for one in listed], [] if settings else [("ann", "SCRAM_REPEATED_NONCE")])

    def test_the_log_names_the_client_of_a_rejected_version(self) -> None:
        with self.broker(STRICT) as broker, Session(broker.address) as session:
            self.assertIsNone(session.call("DeleteTopics", 0))
        self.assertRegex(broker.log.read_text(), r"API version is not supported.* api_key=20 api_version=0 .* client_id=\S+ principal=")

    def test_a_switch_to_strict_brokers_has_to_be_accepted(self) -> None:
        with Linked(proxies=1, destination_settings=STRICT) as linked:
            linked.source.create_topic("orders", 1)
            linked.create()
            with Session(linked.proxies[0].address) as session:
                session.must("DescribeConfigs", 0, resources=[{"resource_type": TOPIC, "resource_name": "orders"}])
            eventually("the check names the client", lambda: "old-client" in linked.try_link("check").stdout)
            linked.wait_until_switchable()
            refused = linked.try_link("switch", "--yes", "--watch", "0")
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn("api=DESCRIBE_CONFIGS version=0", refused.stdout + refused.stderr)
            linked.switch("--accept", "old-client")


class Deployments(OperatorCase):
    def test_old_topic_settings_are_adapted_in_each_request_unless_muir_is_strict(self) -> None:
        configs = [{"name": "segment.bytes", "value": "1000"}, {"name": "message.format.version", "value": "2.8"}]
        resources = [{"resource_type": TOPIC, "resource_name": "orders", "configs": configs}]
        for settings in ({}, STRICT):
            with self.broker(settings) as broker, Session(broker.address) as session:
                session.create(new_topic("orders"))
                responses = [session.call("CreateTopics", 5, topics=[new_topic("small", {one["name"]: one["value"] for one in configs})]),
                             session.call("AlterConfigs", 2, resources=resources),
                             session.call("IncrementalAlterConfigs", 1, resources=resources)]
                self.assertEqual(list(map(errors_in, responses)), [{"INVALID_CONFIG"} if settings else set()] * 3)
                if not settings:
                    stored = {one.name: one.value for one in responses[0].topics[0].configs if one.config_source == 1}
                    self.assertEqual(stored, {"segment.bytes": "1048576"})
                    self.assertIn("key=message.format.version read_as=dropped", broker.log.read_text())

    def test_the_old_limit_on_timestamps_sets_the_two_present_ones(self) -> None:
        configs = {"message.timestamp.difference.max.ms": "7200000", "message.timestamp.before.max.ms": "5"}
        with self.broker() as broker, Session(broker.address) as session:
            (topic,) = session.until_ok("CreateTopics", 5, topics=[new_topic("orders", configs)], timeout_ms=30_000).topics
        self.assertEqual({one.name: one.value for one in topic.configs if one.config_source == 1},
                         {"message.timestamp.after.max.ms": "7200000", "message.timestamp.before.max.ms": "5"})

    def test_records_without_a_timestamp_are_deleted_by_time_only_before_an_old_record(self) -> None:
        with self.broker() as broker, Session(broker.address) as session:
            def delete_old() -> "subprocess.CompletedProcess[str]":
                return try_muir("topic", "delete-records", "orders", "--before-time", "7d", "--yes", "-b", broker.address,
                                "--output", "json")

            session.create(new_topic("orders", {"retention.ms": -1}))
            for magic in 0, 1, 0:
                session.must("Produce", 2, **produce_request("orders", message(magic, b"a", timestamp=1000)))
                done = delete_old()
                if magic == 0:
                    self.assertIn("records without a timestamp", done.stdout + done.stderr)
                else:
                    self.assertEqual([(one["old_offset"], one["new_offset"]) for one in json.loads(done.stdout)["offsets"]], [(0, 2)])

    def test_the_variables_of_kafka_set_the_file_and_the_levels_of_the_log(self) -> None:
        broker = self.broker()
        file = broker.directory / "logs" / "server.log"
        broker.environment = {**os.environ, "LOG_DIR": str(file.parent), "KAFKA_LOG4J_ROOT_LOGLEVEL": "warn",
                              "KAFKA_LOG4J_LOGGERS": "state.change.logger=INFO, kafka.log=INFO,kafka.network=LOUD"}
        with broker, Session(broker.address) as session:
            session.create(new_topic("orders"))
        text = file.read_text()
        self.assertEqual(text, broker.log.read_text())
        self.assertIn("name=orders outcome=SUCCESS", text)
        self.assertIn("Loading logs", text)
        self.assertIn("Ignored an unknown log level variable=KAFKA_LOG4J_LOGGERS level=LOUD", text)
        self.assertNotIn("Kafka Server started", text)

    def test_the_check_of_a_node_of_kafka_3_names_what_changes(self) -> None:
        broker = self.broker()
        broker.format_options = ["--release-version", "3.9"]
        with broker, Session(broker.address) as session:
            session.create(new_topic("orders"))
        key = "log.message.timestamp.after.max.ms"

        def findings(*arguments: str) -> dict[str, str]:
            return {one["subject"]: one["level"] for one in muir_json("migrate", "check", broker.file, *arguments)["findings"]}

        self.assertLessEqual({key: "needs_change", "old clients": "works"}.items(), findings().items())
        changed = findings("--override", f"{key}=3600000", "--override", "muir.old.clients.enable=false")
        self.assertEqual((changed.get(key), changed["muir.old.clients.enable"]), (None, "needs_change"))

    def test_formatting_needs_no_users(self) -> None:
        broker = self.broker(listeners={"LOGIN": "SASL_PLAINTEXT"})
        broker.format()
        with broker.file.open("a") as file:
            file.write(f"sasl.enabled.mechanisms=PLAIN\nlog.dirs={broker.directory}/other\n")
        done = try_muir("format", "--standalone", "-t", "A" * 21 + "g", "-c", broker.file)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("The node would not start in this environment", done.stderr)
        self.assertTrue((broker.directory / "other" / "meta.properties").exists())


if __name__ == "__main__":
    unittest.main()

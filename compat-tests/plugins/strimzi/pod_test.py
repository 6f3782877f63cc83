#!/usr/bin/env python3
# test compat/strimzi/pod tier=deep seconds=300
"""The scripts of docker/strimzi with the operator's files, without Kubernetes: probes, the agent and the metrics.

Strimzi's ports are fixed, so the test has a network of its own.
"""

import fcntl
import json
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import unittest

from harness import private_machine
from harness.broker_process import die_with_parent, muir_program
from harness.exposition import get, scrape
from harness.kubernetes_api import NAMESPACE, KubernetesApi
from harness.paths import ROOT
from harness.polling import SECONDS_MAX, eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, one_batch
from harness.security.certificates import Authority
from harness.strimzi_cluster import COMBINED, CONTROLLER, ClusterModel

SCRIPTS = ROOT / "docker/strimzi"
KAFKA_PORTS, AGENT_PORTS = {9090, 9091, 9092, 9093}, {8080, 8443}
RUNNING = (200, '{"brokerState":3}')
LISTENER, ALLOW_LIST = "prometheus.metrics.reporter.listener", "prometheus.metrics.reporter.allowlist"
REPORTER = {"metric.reporters": "io.strimzi.kafka.metrics.prometheus.ServerKafkaMetricsReporter",
            "kafka.metrics.reporters": "io.strimzi.kafka.metrics.prometheus.ServerYammerMetricsReporter",
            f"{LISTENER}.enable": "true", LISTENER: "http://:9404"}
# Entries of an allow list, and the names under which Strimzi's dashboards for its reporter query them.
REPORTED = {name: name + suffix for name, suffix in (
    ("kafka_controller_controllerstats_uncleanleaderelectionspersec", "_total"), ("kafka_server_replicamanager_leadercount", ""),
    ("kafka_network_socketserver_networkprocessoravgidlepercent", ""), ("kafka_server_brokertopicmetrics_bytesinpersec", "_total"),
    ("kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent", "_total"), ("kafka_server_raft_metrics_current_state", "_info"),
    ("kafka_server_raft_channel_metrics_incoming_byte", ""), ("kafka_server_raft_metrics_high_watermark", ""),
    ("kafka_server_socket_server_metrics_connection_count", ""))}


class PodTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.api = self.enterContext(KubernetesApi(self.folder))
        self.model = ClusterModel(self.folder, NAMESPACE, "my", [COMBINED], lambda _: "localhost")
        self.model.volumes = str(self.folder)
        self.model.config = {"muir.shards": "3"}
        self.api.secrets = {f"{NAMESPACE}/{name}": data for name, data in self.model.secrets.items()}
        self.mounted, self.log = self.folder / "custom-config", self.folder / "log"
        self.mounted.mkdir()
        (self.folder / "muir").symlink_to(pathlib.Path(muir_program()).resolve())
        self.variables = {**self.api.environment, "PATH": f"{self.folder}:{os.environ['PATH']}", "KAFKA_HOME": str(self.folder),
                          "TMPDIR": str(self.folder), "HOSTNAME": self.model.pods[0], "KAFKA_CLUSTER_NAME": self.model.name,
                          "KAFKA_JMX_EXPORTER_ENABLED": "false", "KAFKA_HEAP_OPTS": "-Xms128M"}

    def launch(self) -> None:
        for name, text in self.model.files(0).items():
            (self.mounted / name).write_text(text)
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([SCRIPTS / "kafka_run.sh"], env=self.variables, stdout=log, stderr=log,
                                            preexec_fn=die_with_parent)
        self.addCleanup(self.process.wait)
        self.addCleanup(self.process.kill)

    def passes(self, probe: str) -> bool:
        return subprocess.run([SCRIPTS / f"kafka_{probe}.sh"], env=self.variables, capture_output=True, check=False).returncode == 0

    def wait_until_ready(self) -> None:
        eventually(self.log.read_text, lambda: self.passes("readiness"), pause=0.05, process=self.process)

    def start(self) -> None:
        self.launch()
        self.wait_until_ready()

    def stop(self) -> None:
        self.process.terminate()
        self.assertEqual(self.process.wait(SECONDS_MAX), 0, self.log.read_text())

    def expect_refusal(self, text: str) -> None:
        self.launch()
        self.assertEqual(self.process.wait(SECONDS_MAX), 1)
        self.assertIn(text, self.log.read_text())

    def client(self) -> Client:
        client = Client("localhost:9091", tls=self.model.tls_as(self.model.operator), server_name="localhost")
        self.addCleanup(client.close)
        return client

    def create_topic(self) -> None:
        configs = [{"name": "segment.ms", "value": "1"}, {"name": "retention.ms", "value": "-1"}]
        self.client().must("CreateTopics", topics=[{"name": "orders", "num_partitions": 1, "replication_factor": 1,
                                                    "configs": configs}], timeout_ms=60_000)

    def produce(self, timestamp: int) -> int:
        response = self.client().until(lambda response: response.responses[0].partition_responses[0].base_offset >= 0, "Produce", 9,
                                       **one_batch("orders", record_batch([b"value"], timestamp)))
        return int(response.responses[0].partition_responses[0].base_offset)

    def test_the_agent_admits_only_certificates_of_the_cluster(self) -> None:
        earlier = Authority(self.folder, "earlier")
        self.model.secrets["my-cluster-ca-cert"]["ca-2025.crt"] = earlier.pem().strip()
        self.assertFalse(self.passes("readiness"))
        self.start()
        self.assertEqual(private_machine.listening_ports(), {*KAFKA_PORTS, *AGENT_PORTS, self.api.server_port})
        for _ in range(100):
            self.enterContext(socket.create_connection(("127.0.0.1", 8443)))
        for identity in self.model.operator, earlier.issue("old", "/CN=cluster-operator"):
            self.assertEqual(self.model.ask_agent(0, identity), RUNNING)
        for identity in None, self.model.user:
            self.assertEqual(self.model.ask_agent(0, identity)[0], 0)
        for path, status in {"/v1/ready": 204, "/v1/ready/": 204, "/v1/ready/x": 404, "/": 404, "/metrics": 404,
                             "/api/v1/topics": 404}.items():
            self.assertEqual(self.model.ask_agent(0, self.model.operator, path)[0], status, path)
            self.assertEqual(get(f"http://127.0.0.1:8080{path}")[0], status, path)
        self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.2", 8080))
        self.stop()
        self.assertNotRegex(self.log.read_text(), f"PRIVATE KEY|{self.api.token}")

    def test_the_agent_reports_a_recovery(self) -> None:
        self.start()
        self.create_topic()
        for timestamp in 1000, 2000, 3000:
            self.produce(timestamp)
        self.stop()
        partition = next(self.folder.glob("data-*/*/orders-0"))
        (partition.parent / ".kafka_cleanshutdown").unlink()
        (partition.parent / "recovery-point-offset-checkpoint").write_text("0\n1\norders 0 1\n")
        # While this process has a lease on a file, the broker cannot open it.
        signal.signal(signal.SIGIO, signal.SIG_IGN)
        with open(partition / f"{1:020}.snapshot", "rb") as leased:
            fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            self.launch()
            eventually(self.log.read_text, lambda: fcntl.fcntl(leased, fcntl.F_GETLEASE) != fcntl.F_WRLCK, process=self.process)
            self.assertEqual(json.loads(self.model.ask_agent(0, self.model.operator)[1]),
                             {"brokerState": 2, "recoveryState": {"remainingLogsToRecover": 1, "remainingSegmentsToRecover": 2}})
            self.assertEqual((self.passes("liveness"), self.passes("readiness")), (True, False))
        self.wait_until_ready()
        self.assertEqual(self.model.ask_agent(0, self.model.operator), RUNNING)

    def test_the_operator_may_configure_the_agent(self) -> None:
        file = self.mounted / "agent.config"
        file.write_text(f"namespace={NAMESPACE}\nsslKeyStoreSecretName=my-pool-0\n")
        self.start()
        self.assertEqual(self.model.ask_agent(0, None), RUNNING)
        self.stop()
        file.write_text("# No encryption inside the cluster.\n")
        self.start()
        self.assertEqual(get("http://127.0.0.1:8443/v1/broker-state/"), RUNNING)
        self.stop()
        for text, error in {"tokenIssuer=x": "tokenIssuer is not supported", "sslTrustStoreSecretName=a": "needs sslKeyStoreSecretName",
                            "sslKeyStoreSecretName=missing": "Secret missing from Kubernetes",
                            "sslKeyStoreSecretName=my-trustbundle": "no value for my-trustbundle.crt"}.items():
            file.write_text(text)
            self.expect_refusal(error)

    def test_the_port_of_the_jmx_exporter_serves_only_metrics(self) -> None:
        self.variables["KAFKA_JMX_EXPORTER_ENABLED"] = "true"
        self.model.config["muir.admin.listener"] = "9500"
        self.start()
        self.create_topic()
        self.produce(1000)
        self.assertEqual(scrape(9404).value("kafka_server_brokertopicmetrics_messagesin_total", topic="orders"), 1)
        self.assertEqual(get("http://127.0.0.2:9404/metrics", {"Host": "my-pool-0.kafka.svc"})[0], 200)
        for path in "/", "/api/v1/topics", "/healthz", "/v1/broker-state":
            self.assertEqual(get(f"http://127.0.0.1:9404{path}")[0], 404, path)
        self.assertEqual([get(f"http://127.0.0.1:9500{path}")[0] for path in ("/", "/v1/ready/")], [200, 204])

    def test_the_reporter_has_its_names_and_its_allow_list(self) -> None:
        self.model.config |= REPORTER | {ALLOW_LIST: ",".join([*REPORTED, "muir_build.*", "kafka_log"])}
        self.start()
        names = {sample.name for sample in scrape(9404).samples if not sample.name.startswith("process_")}
        self.assertEqual(names, {*REPORTED.values(), "muir_build_info"})
        self.assertNotIn(ALLOW_LIST, self.log.read_text())
        self.stop()
        del self.model.config[ALLOW_LIST]
        self.start()
        self.create_topic()
        metrics = scrape(9404)
        self.assertEqual(len(metrics.types), metrics.text.count("# TYPE "))
        eventually("a request is counted", lambda: scrape(9404).total("kafka_network_requestmetrics_totaltimems_count") > 0)
        self.stop()
        self.model.config["muir.admin.listener"] = "9404"
        self.start()
        self.assertIn(f"Failed to bind {LISTENER}", self.log.read_text())
        self.stop()
        self.model.config = REPORTER | {f"{LISTENER}.enable": "false"}
        self.start()
        self.assertNotIn(9404, private_machine.listening_ports())

    def test_wrong_settings_of_the_reporter_disable_it(self) -> None:
        for key, value in ((ALLOW_LIST, "kafka_("), (LISTENER, "https://:9404"), (LISTENER, "http://:70000"),
                           (f"{LISTENER}.enable", "yes"), (f"{LISTENER}.ssl.key", "x")):
            self.model.config = REPORTER | {key: value}
            self.start()
            self.assertRegex(self.log.read_text(), f"Disabled Strimzi's metrics reporter.*{key}")
            self.assertNotIn(9404, private_machine.listening_ports())
            self.stop()

    def test_wrong_settings_stop_the_start(self) -> None:
        self.model.config = {"muir.metrics.listener": "9404"}
        self.expect_refusal("Expected http://[HOST]:PORT")
        self.model.config = {"ssl.keystore.password": "${strimzienv:CERTS_STORE_PASSWORD}"}
        self.expect_refusal("Strimzi 1.0 or later")
        self.model.config = {}
        del self.model.secrets["my-clients-ca-cert"]["ca.crt"]
        self.expect_refusal("No key with a certificate matches")

    def test_the_metadata_log_moves_to_another_volume(self) -> None:
        self.start()
        self.create_topic()
        self.produce(1000)
        self.stop()
        self.model.metadata_volume = 1
        (self.folder / "data-1/kafka-log0.moving/interrupted").mkdir(parents=True)
        self.start()
        self.assertEqual(self.produce(1000), 1)
        self.assertEqual([path.parts[-3] for path in self.folder.glob("data-*/*/__cluster_metadata-0")], ["data-1"])
        self.assertNotIn("voters have changed", self.log.read_text())

    def test_a_controller_is_ready_without_a_quorum(self) -> None:
        self.model.roles = [CONTROLLER]
        self.start()
        self.stop()
        self.assertFalse(self.passes("readiness"))
        self.model.config["controller.quorum.voters"] = "0@localhost:9090,1@localhost:9190,2@localhost:9290"
        self.start()
        self.assertIn("voters have changed", self.log.read_text())
        self.stop()


if __name__ == "__main__":
    private_machine.enter()
    unittest.main()

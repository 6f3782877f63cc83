"""The image for Strimzi under a stand-in for the operator.  kubernetes_test.py runs these tests."""

import contextlib
from collections.abc import Iterator

from harness.exposition import Metrics, get
from harness.timed_step import timed
from install.kubernetes.cluster_case import ClusterCase
from install.kubernetes.downloads import KAFKA_STRIMZI_IMAGE, MUIR_STRIMZI_IMAGE
from install.kubernetes.kubernetes import kubectl
from install.kubernetes.strimzi_operator import Operator
from harness.strimzi_cluster import BROKER, COMBINED, CONTROLLER

TOPIC, LITERAL, ALL, ALLOW = 2, 3, 2, 3


class StrimziTest(ClusterCase):
    @contextlib.contextmanager
    def cluster_under_load(self, name: str, roles: list[str], image: str) -> Iterator[Operator]:
        operator = Operator(self.folder, name, roles, image)
        model = operator.model
        try:
            with timed(f"create {roles} with {image}"):
                operator.create()
            with operator.client(model.nodes_with(BROKER)[0]) as client:
                client.must("CreateAcls", creations=[{
                    "resource_type": TOPIC, "resource_name": "numbers", "resource_pattern_type": LITERAL, "principal": "User:CN=user",
                    "host": "*", "operation": ALL, "permission_type": ALLOW}])
                client.must("CreateTopics", topics=[{"name": "numbers", "num_partitions": 6, "replication_factor": 3}], timeout_ms=60_000)
            self.check(operator)
            with self.checked_load("-b", operator.bootstrap(9093), "-Xsecurity.protocol=SSL", f"-Xssl.key.location={model.user.key}",
                                   f"-Xssl.certificate.location={model.user.certificate}",
                                   f"-Xssl.ca.location={model.cluster_ca.certificate}"):
                yield operator
        except Exception:
            print(kubectl("get", "pods"), kubectl("logs", "--prefix", "--tail=40", "--ignore-errors", "-l", f"strimzi.io/cluster={name}"))
            raise

    def check(self, operator: Operator) -> None:
        """The pods run the wanted program, and the operator has nothing more to do."""
        model, is_muir = operator.model, operator.image == MUIR_STRIMZI_IMAGE
        for node, pod in enumerate(model.pods):
            self.assertEqual(operator.differences(node), [], pod)
            shown = kubectl("exec", pod, "--", "sh", "-c", "/opt/kafka/kafka_liveness.sh && cat /proc/1/comm && id -u && id -g")
            self.assertEqual(shown.split(), ["muir" if is_muir else "java", "1001", "0"])
            if is_muir:
                self.assertEqual(model.ask_agent(node, model.operator), (200, '{"brokerState":3}'))
                self.assertEqual(model.ask_agent(node, model.user)[0], 0)
                metrics = Metrics(get(f"http://{model.hosts[node]}:9404/metrics")[1])
                self.assertGreater(metrics.total("kafka_server_raftmetrics_high_watermark"), 0)
        self.assertEqual(operator.reconcile(), [])

    def roll(self, operator: Operator, why: str) -> None:
        with timed(f"roll: {why}"):
            self.assertCountEqual(operator.reconcile(), operator.nodes)
        self.check(operator)

    def roll_over_and_back(self, name: str, roles: list[str]) -> None:
        with self.cluster_under_load(name, roles, KAFKA_STRIMZI_IMAGE) as operator:
            for image in MUIR_STRIMZI_IMAGE, KAFKA_STRIMZI_IMAGE:
                operator.image = image
                self.roll(operator, image)

    def test_combined_nodes_roll_over_and_back(self) -> None:
        self.roll_over_and_back("combined", [COMBINED] * 3)

    def test_separate_roles_roll_over_and_back(self) -> None:
        self.roll_over_and_back("separate", [CONTROLLER] + [BROKER] * 3)

    def test_a_new_cluster_follows_changed_settings(self) -> None:
        with self.cluster_under_load("new", [CONTROLLER] * 3 + [BROKER] * 3, MUIR_STRIMZI_IMAGE) as operator:
            operator.model.config["log.retention.ms"] = "86400000"
            self.assertEqual(operator.reconcile(), [])
            self.check(operator)
            operator.model.metadata_volume = 1
            self.roll(operator, "another volume for the metadata")

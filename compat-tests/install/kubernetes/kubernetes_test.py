#!/usr/bin/env python3
"""Runs docker/kubernetes.yaml, and the commands of docs/start/migration.md for Kubernetes, on a real cluster.  Needs root.

It also runs the Helm chart and the image for Strimzi.  Arguments select tests: ChartTest, StrimziTest, or KubernetesTest.test_NAME.
"""

import os
import pathlib
import re
import subprocess
import sys
import unittest

from harness.paths import ROOT
from harness.polling import eventually
from harness.timed_step import timed
from install.kubernetes.chart_cases import ChartTest
from install.kubernetes.cluster_case import ClusterCase
from install.kubernetes.downloads import KAFKA_IMAGE, MUIR_IMAGE, USER_OF_IMAGES
from install.kubernetes.kubernetes import SECONDS_MAX, Cluster, apply, enter, kubectl
from install.kubernetes.strimzi_cases import StrimziTest

__all__ = ["ChartTest", "KubernetesTest", "StrimziTest"]

HERE = pathlib.Path(__file__).resolve().parent
KCAT_LOGIN = ["-Xsecurity.protocol=SASL_PLAINTEXT", "-Xsasl.mechanism=PLAIN", "-Xsasl.username=admin", "-Xsasl.password=secret"]
CLIENT_PROPERTIES = """\
security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret";
"""
GUIDE = (ROOT / "docs/start/migration.md").read_text(encoding="utf-8").partition("\n## Kubernetes\n")[2]
FUNCTIONS, THERE, BACK, BACK_EARLIER = re.findall(r"```sh\n(.*?)\n```", GUIDE, re.DOTALL)


class KubernetesTest(ClusterCase):
    def start(self, name: str, manifests: str) -> None:
        self.cluster.add_volumes(3, USER_OF_IMAGES)
        apply(manifests)
        kubectl("rollout", "status", f"statefulset/{name}")

    def shell(self, commands: str, functions: str = FUNCTIONS, **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs `commands` with the guide's functions.  The shell reads them from its input, where kubectl must leave them."""
        with timed(commands):
            return subprocess.run(["bash"], input=f"{functions}\n{commands}\nstatus=$?; echo finished; exit $status\n", cwd=self.folder,
                                  env={**os.environ, "MUIR_IMAGE": MUIR_IMAGE, "KAFKA_IMAGE": KAFKA_IMAGE, **variables}, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * SECONDS_MAX, check=False)

    def succeed(self, commands: str, **variables: str) -> None:
        done = self.shell(commands, **variables)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1:]), (0, ["finished"]), done.stdout)

    def test_the_guide_replaces_kafka_and_brings_it_back(self) -> None:
        self.start("kafka", (HERE / "kafka.yaml").read_text(encoding="ascii"))
        (self.folder / "client.properties").write_text(CLIENT_PROPERTIES)

        def expect(commands: str, programs: str) -> None:
            self.succeed(commands, BROKERS="kafka:9092", CLIENT_PROPERTIES="client.properties")
            self.assertEqual([kubectl("exec", f"kafka-{index}", "-c", "kafka", "--", "cat", "/proc/1/comm").strip() for index in range(3)],
                             programs.split())

        with self.checked_load("-b", "kafka:9092", *KCAT_LOGIN):
            expect("begin localhost/missing:test", "java java java")
            self.succeed("partition 2")
            eventually("a pod does not start", lambda: "localhost/missing:test" in kubectl("get", "pods", "-o", "json"), SECONDS_MAX)
            expect("undo 2", "java java java")
            expect('begin "$MUIR_IMAGE" && replace 2 && replace 1', "java muir muir")
            expect(BACK_EARLIER, "java java java")
            expect(THERE, "muir muir muir")
            expect(BACK, "java java java")

    def test_the_guide_stops_at_a_refused_setting(self) -> None:
        kubectl("run", "kafka", f"--image={KAFKA_IMAGE}", "--env=KAFKA_PROCESS_ROLES=broker,controller", "--env=KAFKA_NODE_ID=1",
                "--env=KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME=com.example.Policy", '--overrides={"spec":{"terminationGracePeriodSeconds":1}}',
                "--", "sleep", "infinity")
        kubectl("wait", "--for=condition=Ready", "pod/kafka", f"--timeout={SECONDS_MAX}s")
        check = "muir migrate check --env-config=auto"
        self.assertIn(check, FUNCTIONS)
        prints_before_kubectl_attaches = FUNCTIONS.replace(check, f"sh -c '{check}; sleep 5'")
        for functions in FUNCTIONS, prints_before_kubectl_attaches:
            done = self.shell("check kafka", functions)
            self.assertIn("Stops the start:  create.topic.policy.class.name", done.stdout)
            self.assertNotEqual(done.returncode, 0)

    def test_the_guide_stops_if_muir_cluster_wait_fails(self) -> None:
        (self.folder / "client.properties").write_text("security.protocol=UNKNOWN\n")
        done = self.shell('begin "$MUIR_IMAGE"', BROKERS="kafka:9092", CLIENT_PROPERTIES="client.properties")
        self.assertIn("security.protocol", done.stdout)
        self.assertEqual(done.returncode, 2, done.stdout)

    def test_the_manifests_keep_the_records_over_a_rolling_restart(self) -> None:
        self.addCleanup(kubectl, "delete", "--filename", ROOT / "docker/kubernetes.yaml")  # The chart's objects have the same names.
        manifests = (ROOT / "docker/kubernetes.yaml").read_text(encoding="ascii")
        self.start("muir", re.sub(r"image: \S+", f"image: {MUIR_IMAGE}", manifests).replace('cpu: "1"', "cpu: 100m"))
        with self.checked_load("-b", "muir:9092"), timed("a rolling restart"):
            kubectl("rollout", "restart", "statefulset/muir")
            kubectl("rollout", "status", "statefulset/muir")
            self.succeed("settle", BROKERS="muir:9092")
        self.assertEqual(kubectl("get", "pods", "-o", "jsonpath={..restartCount}"), "0 0 0")


if __name__ == "__main__":
    selected = {argument.partition(".")[0] for argument in sys.argv[1:] if not argument.startswith("-")}
    ClusterCase.cluster = Cluster(enter(with_kafka=selected != {"ChartTest"}))
    try:
        with timed("start Kubernetes"):
            ClusterCase.cluster.start()
        unittest.main(verbosity=2)
    finally:
        ClusterCase.cluster.stop()

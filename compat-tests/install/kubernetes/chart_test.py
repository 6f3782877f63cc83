#!/usr/bin/env python3
# test compat/helm-chart tier=deep seconds=300
"""What helm makes of docker/chart without a cluster.  chart_cases.py installs the chart."""

import pathlib
import re
import subprocess
import tempfile
import unittest
from typing import Any

import yaml

from harness.paths import ROOT
from install.kubernetes.chart import CHART, run_helm

SECURE = {"tls": {"secret": "tls"}, "users": {"secret": "users"}}


def container_of(stateful_set: Any) -> Any:
    return stateful_set["spec"]["template"]["spec"]["containers"][0]


def variables_of(stateful_set: Any) -> dict[str, str]:
    return {variable["name"]: variable.get("value") for variable in container_of(stateful_set)["env"]}


class RenderedChart(unittest.TestCase):
    def render(self, values: dict[str, Any] | None, *words: str) -> dict[str, Any]:
        done = run_helm("template", "muir", *words, values=values)
        self.assertEqual(done.returncode, 0, done.stderr)
        return {f"{one['kind']}/{one['metadata']['name']}": one for one in yaml.safe_load_all(done.stdout) if one}

    def test_passes_the_linter(self) -> None:
        done = run_helm("lint", "--strict", values={})
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_refuses_wrong_values_with_the_reason(self) -> None:
        cases: list[tuple[dict[str, Any], str]] = [
            ({"node": 3}, "'node' not allowed"), ({"tls": {"secretName": "tls"}}, "'secretName' not allowed"),
            ({"controllers": {"volume": {"class": "fast"}}}, "'class' not allowed"), ({"controllers": {"count": 2}}, "/controllers/count"),
            ({"settings": {"log": {"retention": 1}}}, "/settings/log"), ({"nodes": 2}, "nodes must be 1, or 3"),
            ({"external": {"type": "NodePort"}}, "needs tls.secret and users.secret"),
            (SECURE | {"external": {"type": "LoadBalancer", "host": "kafka.example.com"}}, "a name of its own"),
            ({"tls": {"secret": "tls"}, "console": {"enabled": True}}, "needs users.secret"),
            (SECURE | {"settings": {"super.users": "User:bob"}}, "in users.admins"), ({"users": {"admins": ["bob"]}}, "needs users.secret"),
            (SECURE | {"external": {"type": "NodePort", "firstNodePort": 32766}}, "is too high"),
            ({"settings": {"log.flush.interval.messages": 2**63 - 1}}, "Put it in quotes"),
            ({"settings": {"log.dirs": "/tmp"}}, "The chart sets log.dirs"),
            ({"env": [{"name": "KAFKA_NODE_ID", "value": "1"}]}, "The chart sets node.id")]
        for values, reason in cases:
            self.assertIn(reason, run_helm("template", "muir", values=values).stderr, values)

    def test_the_cluster_id_depends_only_on_the_names(self) -> None:
        def cluster_id(values: dict[str, Any], namespace: str) -> str:
            return variables_of(self.render(values, f"--namespace={namespace}")["StatefulSet/muir"])["CLUSTER_ID"]

        self.assertEqual(cluster_id({}, "shop"), cluster_id({"nodes": 5}, "shop"))
        self.assertNotEqual(cluster_id({}, "shop"), cluster_id({}, "test"))

    def test_settings_keep_their_text_and_replace_defaults(self) -> None:
        settings = {"log.retention.bytes": 50_000_000_000, "min.insync.replicas": 3, "ssl.principal.mapping.rules": "RULE:^(.*)\\.x$/$1/"}
        lines = variables_of(self.render({"settings": settings})["StatefulSet/muir"])["SETTINGS"].splitlines()
        self.assertLessEqual({"log.retention.bytes=50000000000", "min.insync.replicas=3", "default.replication.factor=3",
                              "ssl.principal.mapping.rules=RULE:^(.*)\\\\.x$$/$$1/"}, set(lines))
        self.assertNotIn("min.insync.replicas=2", lines)

    def test_each_broker_has_a_load_balancer_with_its_name(self) -> None:
        host = "kafka-{id}.example.com"
        objects = self.render(SECURE | {"external": {"type": "LoadBalancer", "host": host, "annotations": {"name": host}}})
        self.assertEqual([one["metadata"]["annotations"]["name"] for one in objects.values() if one.get("spec", {}).get("type")],
                         [host.format(id=node_id) for node_id in range(3)])

    def test_the_image_has_the_version_of_the_package(self) -> None:
        self.assertEqual(container_of(self.render({})["StatefulSet/muir"])["image"], "muir:latest")
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chart-")))
        run_helm("package", str(CHART), "--version=1.2.3", "--app-version=1.2.3", f"--destination={folder}")
        self.assertEqual(container_of(self.render(None, str(folder / "muir-1.2.3.tgz"))["StatefulSet/muir"])["image"], "muir:1.2.3")

    def test_a_pod_stops_without_waiting_only_if_its_service_does_not_exist(self) -> None:
        script = (CHART / "scripts/stop.sh").read_text().replace("/proc/1/fd/1", "&1")
        for known_names, waits in ("*", True), ("none", True), ("kubernetes.default.svc", False):
            commands = f"BOOTSTRAP_SERVER=muir.default.svc:9092; muir() {{ [[ $1 = health ]]; }}; getent() {{ [[ $2 = {known_names} ]]; }}"
            output = subprocess.check_output(["bash", "-c", f"{commands}\n{script}", "stop.sh", "2"], text=True)
            self.assertEqual("stopWaitSeconds has passed" in output, waits, known_names)

    def test_the_values_of_the_manual_are_accepted(self) -> None:
        (text,) = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/start/kubernetes.md").read_text(encoding="utf-8"), re.DOTALL)
        self.assertIn("StatefulSet/muir-controller", self.render(yaml.safe_load(text)))


if __name__ == "__main__":
    unittest.main()

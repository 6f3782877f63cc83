#!/usr/bin/env python3
# test compat/helm-chart tier=deep seconds=300
"""What helm makes of docker/chart without a cluster.  chart_cases.py installs the chart."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest
from typing import Any

import yaml

from harness.paths import ROOT
from install.kubernetes.chart import CHART, run_helm

SECURE = {"tls": {"secret": "tls"}, "users": {"secret": "users"}}


def pod_of(stateful_set: Any) -> Any:
    return stateful_set["spec"]["template"]["spec"]


def container_of(stateful_set: Any) -> Any:
    return pod_of(stateful_set)["containers"][0]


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
            ({"resources": {"requests": {"memory": "8Gi"}, "limits": {"memory": "4Gi"}}}, "8Gi of memory, which exceeds the limit of 4Gi"),
            ({"podLabels": {"app.kubernetes.io/name": "kafka"}}, "finds its pods by"), ({"serviceAccount": {"create": False}}, "existing"),
            ({"extraVolumeMounts": [{"name": "x", "mountPath": "/var/lib/kafka/data/logs"}]}, "would hide the records"),
            ({"extraVolumes": [{"name": "data"}]}, "own volume named data"), ({"networkPolicy": None}, "missing property 'networkPolicy'"),
            ({"pod": {"securityContext": {"enabled": False}}}, "no `enabled`"), ({"tls": None}, "missing property 'tls'"),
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

    def test_fields_of_the_pod_are_added_to_the_defaults(self) -> None:
        own = pod_of(self.render({"racks": {"nodeLabel": "zone"}})["StatefulSet/muir"])
        preferred = "preferredDuringSchedulingIgnoredDuringExecution"
        given = {"affinity": {"nodeAffinity": {"pool": 1}, "podAntiAffinity": {preferred: [{"weight": 1}]}},
                 "topologySpreadConstraints": [{"topologyKey": "row"}], "securityContext": {"runAsUser": 1001, "fsGroup": None}}
        pod = pod_of(self.render({"racks": {"nodeLabel": "zone"}, "pod": given})["StatefulSet/muir"])
        (apart,) = own["affinity"]["podAntiAffinity"][preferred]
        self.assertEqual(apart["podAffinityTerm"]["topologyKey"], "kubernetes.io/hostname")
        self.assertEqual(pod["affinity"], {"nodeAffinity": {"pool": 1}, "podAntiAffinity": {preferred: [{"weight": 1}, apart]}})
        self.assertEqual([one["topologyKey"] for one in pod["topologySpreadConstraints"]], ["row", "zone"])
        self.assertEqual(pod["securityContext"] | {"fsGroup": 1000}, own["securityContext"] | {"runAsUser": 1001})
        self.assertNotIn("fsGroup", pod["securityContext"])
        as_root = pod_of(self.render({"pod": {"securityContext": {"runAsUser": 0}}})["StatefulSet/muir"])
        self.assertFalse(as_root["securityContext"]["runAsNonRoot"])

    def test_a_default_resource_follows_the_one_that_is_set(self) -> None:
        cases = [({"requests": {"memory": "8Gi"}}, ("1", "8Gi"), (None, "8Gi")), ({"limits": {"memory": "8G"}}, ("1", "2Gi"), (None, "8G")),
                 ({"limits": {"memory": "512Mi", "cpu": "500m"}}, ("500m", "512Mi"), ("500m", "512Mi")),
                 ({"limits": {"cpu": 0.5, "memory": 4_000_000_000}}, (0.5, "2Gi"), (0.5, 4_000_000_000)),
                 ({"limits": None}, ("1", "2Gi"), (None, None))]
        for given, *expected in cases:
            resources = container_of(self.render({"resources": given})["StatefulSet/muir"])["resources"]
            self.assertEqual([tuple(map(resources.get(part, {}).get, ("cpu", "memory"))) for part in ("requests", "limits")], expected)

    def test_the_values_of_the_last_version_give_the_same_pods(self) -> None:
        new_keys = ["fullnameOverride", "podLabels", "podAnnotations", "commonLabels", "commonAnnotations", "serviceAccount",
                    "extraVolumes", "extraVolumeMounts"]
        self.assertEqual(self.render(dict.fromkeys(new_keys) | {"pod": {"securityContext": None}}), self.render({}))

    def test_an_empty_map_of_the_user_changes_nothing(self) -> None:
        for affinity in {"podAntiAffinity": None}, {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": None}}:
            self.assertEqual(self.render({"settings": None, "env": None, "pod": {"affinity": affinity}}), self.render({}))

    def test_objects_name_their_namespace(self) -> None:
        values = SECURE | {"racks": {"nodeLabel": "zone"}, "external": {"type": "NodePort"}}
        for name, one in self.render(values, "--namespace=shop").items():
            self.assertEqual(one["metadata"].get("namespace"), None if name.startswith("Cluster") else "shop", name)

    def test_the_usual_values_reach_their_objects(self) -> None:
        volume, mount = {"name": "keys", "secret": {"secretName": "keys"}}, {"name": "keys", "mountPath": "/etc/muir/keys"}
        values = {"commonLabels": {"team": "a"}, "commonAnnotations": {"note": "b: c"}, "podLabels": {"identity": "true"},
                  "podAnnotations": {"prometheus.io/scrape": "false"}, "serviceAccount": {"name": "own", "annotations": {"role": "r"}},
                  "extraVolumes": [volume], "extraVolumeMounts": [mount], "racks": {"nodeLabel": "zone"}}
        objects = self.render(values)
        for one in objects.values():
            self.assertEqual((one["metadata"]["labels"]["team"], one["metadata"]["annotations"]["note"]), ("a", "b: c"))
        self.assertEqual(objects["ServiceAccount/own"]["metadata"]["annotations"]["role"], "r")
        nodes, plain = objects["StatefulSet/muir"], self.render({})["StatefulSet/muir"]
        about_pod = nodes["spec"]["template"]["metadata"]
        self.assertEqual(about_pod["labels"], plain["spec"]["selector"]["matchLabels"] | {"team": "a", "identity": "true"})
        self.assertEqual(about_pod["annotations"]["prometheus.io/scrape"], "false")
        self.assertEqual((pod_of(nodes)["volumes"][-1], container_of(nodes)["volumeMounts"][-1]), (volume, mount))
        for fixed in "selector", "volumeClaimTemplates":
            self.assertEqual(nodes["spec"][fixed], plain["spec"][fixed])
        objects = self.render(values | {"serviceAccount": {"create": False, "name": "own"}})
        self.assertNotIn("ServiceAccount/own", objects)
        self.assertEqual(pod_of(objects["StatefulSet/muir"])["serviceAccountName"], "own")
        self.assertEqual(objects["ClusterRoleBinding/muir:default:muir"]["subjects"][0]["name"], "own")

    def test_another_chart_may_depend_on_it_twice(self) -> None:
        parent = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chart-")))
        shutil.copytree(CHART, parent / "charts/muir")
        dependencies = [{"name": "muir", "version": "0.0.0", "alias": name, "condition": f"{name}.enabled"} for name in ("one", "two")]
        (parent / "Chart.yaml").write_text(yaml.dump({"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": dependencies}))
        (parent / "values.yaml").write_text(yaml.dump({name: {"enabled": True, "fullnameOverride": name} for name in ("one", "two")}))
        objects = self.render(None, str(parent))
        self.assertEqual(len(objects), 2 * len(self.render({})))
        one, two = objects["StatefulSet/one"], objects["StatefulSet/two"]
        self.assertNotEqual(one["spec"]["selector"], two["spec"]["selector"])
        self.assertNotEqual(variables_of(one)["CLUSTER_ID"], variables_of(two)["CLUSTER_ID"])
        self.assertIn("0@two-0.two-nodes.default.svc:9093", variables_of(two)["SETTINGS"])
        self.assertNotIn("StatefulSet/two", self.render(None, str(parent), "--set=two.enabled=false"))

    def test_a_new_node_stops_beside_the_data_of_another(self) -> None:
        (check,) = re.findall(r"^fail\(\).*?^check_first_start\(\).*?^}", (CHART / "scripts/start.sh").read_text(), re.DOTALL | re.M)
        for folders, named in ([], None), (["logs", "data"], None), (["data"], "data"), (["."], "."), (["kafka-log0"], "kafka-log0"):
            volume = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chart-")))
            for folder in "lost+found", "config", *folders:
                (volume / folder).mkdir(exist_ok=True)
            for folder in folders:
                (volume / folder / "meta.properties").touch()
            script = check.replace("/var/lib/kafka/data", str(volume)) + "\ncheck_first_start"
            done = subprocess.run(["bash", "-euc", script], capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, done.stderr.partition(" has")[0]), (1, f"muir: {volume / named}") if named else (0, ""))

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

"""The Helm chart in the cluster.  kubernetes_test.py runs these tests."""

import base64
import json
import socket
import ssl
import subprocess
import urllib.request
from typing import Any

from harness.exposition import Metrics, get
from harness.polling import eventually
from harness.security.certificates import Authority, Identity
from harness.timed_step import timed
from install.kubernetes.chart import run_helm
from install.kubernetes.cluster_case import ClusterCase
from install.kubernetes.downloads import MUIR_IMAGE, USER_OF_IMAGES
from install.kubernetes.kubernetes import NODE_ADDRESS, SECONDS_MAX, apply, kubectl

SMALL = {"requests": {"cpu": "10m", "memory": "64Mi"}}
VALUES = {"image": MUIR_IMAGE, "resources": SMALL, "settings": {"num.partitions": 6, "offsets.topic.num.partitions": 3}}
PASSWORDS = {"admin": 'a "quoted" \\ pässword ${x} $(POD_NAME)', "shop.eu-1": "secret"}
ZONE = "topology.kubernetes.io/zone"


def muir(*words: str) -> str:
    return kubectl("exec", "muir-0", "--", "muir", *words, "--command-config", "/run/muir/client.properties")


def metadata(*kcat_options: str) -> Any:
    return json.loads(subprocess.check_output(["kcat", *kcat_options, "-L", "-J"], timeout=SECONDS_MAX))


def pod_ids() -> set[str]:
    return set(kubectl("get", "pods", "-o", "jsonpath={.items[*].metadata.uid}").split())


def set_secret(name: str, data: dict[str, str]) -> None:
    apply(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data}))


def issue_certificate(authority: Authority, name: str) -> Identity:
    names = f"subjectAltName=DNS:muir,DNS:muir.default.svc,DNS:*.muir-nodes.default.svc,IP:{NODE_ADDRESS}"
    identity: Identity = authority.issue(name, "/CN=muir", "rsa", [names])
    key = subprocess.check_output(["openssl", "pkey", "-traditional", "-in", identity.key], text=True)  # As cert-manager writes it.
    set_secret("tls", {"tls.key": key, "tls.crt": identity.certificate.read_text(), "ca.crt": authority.pem()})
    return identity


class ChartTest(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.uninstall)

    def uninstall(self) -> None:
        self.assertEqual(run_helm("uninstall", "muir", "--ignore-not-found").stderr, "")
        eventually("the pods have stopped", lambda: not pod_ids(), SECONDS_MAX)

    def deploy(self, values: dict[str, Any], waits: bool = True) -> None:
        """Installs or upgrades the release."""
        with timed(f"helm upgrade --install with {', '.join(values)}"):
            done = run_helm("upgrade", "--install", "muir", *(["--wait", f"--timeout={SECONDS_MAX}s"] if waits else []), values=values)
        if done.returncode != 0:
            self.fail(done.stderr + kubectl("get", "pods") + self.logs())

    def logs(self) -> str:
        return kubectl("logs", "--prefix", "--tail=-1", "--ignore-errors", "--selector=app.kubernetes.io/instance=muir")

    def expect_refusal(self, values: dict[str, Any], reason: str) -> None:
        done = run_helm("upgrade", "--install", "muir", values=values)
        self.assertNotEqual(done.returncode, 0, values)
        self.assertIn(reason, done.stderr)

    def expect_clean_pods(self, count: int) -> None:
        self.assertEqual(kubectl("get", "pods", "-o", "jsonpath={..restartCount}").split(), ["0"] * count)
        self.assertNotIn("without effect", self.logs())

    def test_three_nodes_keep_their_records_over_upgrades_and_a_new_installation(self) -> None:
        self.cluster.add_volumes(4, USER_OF_IMAGES)
        self.deploy(VALUES)
        changed = VALUES | {"settings": {"num.partitions": 6, "log.retention.ms": 1_209_600_000}}
        with self.checked_load("-b", "muir:9092"):
            eventually("the topic exists", lambda: "numbers" in muir("topic", "list"), SECONDS_MAX)
            self.upgrade_while_a_node_is_down(changed)
            three = pod_ids()
            self.deploy(changed | {"nodes": 4})
            self.assertLess(three, pod_ids())
        self.expect_clean_pods(4)
        self.assertIn("1209600000", muir("config", "describe", "--broker", "0", "--all"))
        topic = metadata("-b", "muir:9092", "-t", "numbers")["topics"][0]
        self.assertEqual({len(partition["replicas"]) for partition in topic["partitions"]}, {3})
        records = sorted(muir("consume", "-t", "numbers", "-e").split())

        four = changed | {"nodes": 4}
        self.expect_refusal(four | {"tls": {"secret": "tls"}}, "The nodes use PLAINTEXT")
        self.expect_refusal(four | {"volume": {"size": "30Gi"}}, "--cascade=orphan")
        rendered = run_helm("template", "muir", values=changed | {"nodes": 1}).stdout
        applied = subprocess.run(["kubectl", "apply", "--server-side", "--force-conflicts", "--dry-run=server", "--filename=-"],
                                 input=rendered, capture_output=True, text=True, check=False)
        self.assertIn("updates to statefulset spec", applied.stderr)
        self.expect_the_volumes_are_protected(four)
        self.uninstall()
        self.expect_the_volumes_are_protected(four)
        self.deploy(four)
        self.assertEqual(sorted(muir("consume", "-t", "numbers", "-e").split()), records)

        muir("cluster", "remove-broker", "3")
        kubectl("scale", "statefulset/muir", "--replicas=3")
        kubectl("delete", "persistentvolumeclaim", "data-muir-3")
        self.deploy(changed)
        self.assertEqual(len(metadata("-b", "muir:9092")["brokers"]), 3)

    def upgrade_while_a_node_is_down(self, values: dict[str, Any]) -> None:
        before = pod_ids()
        kubectl("cordon", "node")
        try:
            kubectl("delete", "pod", "muir-0")
            self.deploy(values, waits=False)
            eventually("the next pod waits", lambda: kubectl("logs", "muir-2").count("muir: Waiting") > 1, SECONDS_MAX)
            self.assertEqual({broker["id"] for broker in metadata("-b", "muir:9092")["brokers"]}, {1, 2})
        finally:
            kubectl("uncordon", "node")
        kubectl("rollout", "status", "statefulset/muir")
        self.assertEqual(before & pod_ids(), set())

    def expect_the_volumes_are_protected(self, values: dict[str, Any]) -> None:
        self.expect_refusal(values | {"nodes": 3}, "would remove broker 3")
        self.expect_refusal(values | {"nodes": 1}, "with 3 combined controllers")
        self.expect_refusal(values | {"controllers": {"count": 3}}, "these values make 3 separate")
        self.expect_refusal(values | {"clusterId": "A" * 22}, "whose id cannot change")

    def test_separate_controllers_with_tls_users_outside_access_and_racks(self) -> None:
        authority = Authority(self.folder)
        issue_certificate(authority, "first")
        set_secret("users", PASSWORDS)
        kubectl("label", "--overwrite", "node/node", f"{ZONE}=west")
        self.cluster.add_volumes(6, USER_OF_IMAGES)
        values = VALUES | {"controllers": {"count": 3, "resources": SMALL}, "tls": {"secret": "tls"}, "users": {"secret": "users"},
                           "external": {"type": "NodePort"}, "racks": {"nodeLabel": ZONE}}
        self.deploy(values)

        def login(user: str, password: str) -> list[str]:
            return ["-b", f"{NODE_ADDRESS}:30092", "-Xsecurity.protocol=SASL_SSL", f"-Xssl.ca.location={authority.certificate}",
                    "-Xsasl.mechanism=PLAIN", f"-Xsasl.username={user}", f"-Xsasl.password={password}"]

        admin, shop = (login(user, password) for user, password in PASSWORDS.items())
        self.assertEqual({broker["name"] for broker in metadata(*admin)["brokers"]}, {f"{NODE_ADDRESS}:{30092 + id}" for id in range(3)})
        refused = subprocess.run(["kcat", *login("admin", "wrong"), "-L"], capture_output=True, text=True, check=False)
        self.assertIn("Authentication failed", refused.stderr)
        muir("topic", "create", "numbers")
        self.assertEqual(metadata(*shop)["topics"], [])
        muir("acl", "add", "--principal", "User:shop.eu-1", "--operation", "All", "--resource", "topic:numbers")
        before = pod_ids()
        with self.checked_load(*shop):
            issue_certificate(authority, "second")
            self.deploy(values | {"console": {"enabled": True}, "stopWaitSeconds": 200})
        self.assertEqual(before & pod_ids(), set())
        self.expect_clean_pods(6)

        tls = ssl.create_default_context(cafile=authority.certificate)
        credentials = base64.b64encode(f"admin:{PASSWORDS['admin']}".encode()).decode()
        request = urllib.request.Request("https://muir:8080/api/v1/cluster", headers={"Authorization": f"Basic {credentials}"})
        with urllib.request.urlopen(request, context=tls, timeout=SECONDS_MAX) as response:
            self.assertEqual([broker["rack"] for broker in json.load(response)["brokers"]], ["west"] * 3)
        self.expect_a_new_certificate_without_a_restart(authority, tls)

    def expect_a_new_certificate_without_a_restart(self, authority: Authority, tls: ssl.SSLContext) -> None:
        def serves(name: str) -> bool:
            with socket.create_connection((NODE_ADDRESS, 30092), 60) as plain, tls.wrap_socket(plain, server_hostname=NODE_ADDRESS) as one:
                pem = ssl.DER_cert_to_PEM_cert(one.getpeercert(binary_form=True) or b"")
            return pem in (authority.folder / f"{name}.crt").read_text()

        self.assertTrue(serves("second"))
        issue_certificate(authority, "third")
        kubectl("annotate", "pod/muir-0", "renewed=true")  # The kubelet then reads the Secret at once.
        eventually("the broker has the new certificate", lambda: serves("third"), SECONDS_MAX)
        self.expect_clean_pods(6)

    def test_one_node_has_a_console_and_metrics(self) -> None:
        self.cluster.add_volumes(1, USER_OF_IMAGES)
        values = VALUES | {"nodes": 1, "console": {"enabled": True}}
        self.deploy(values)
        subprocess.run(["kcat", "-b", "muir:9092", "-P", "-t", "greetings"], input=b"hello\n", timeout=SECONDS_MAX, check=True)
        in_group = ["kcat", "-b", "muir:9092", "-G", "readers", "-o", "beginning", "-c", "1", "-q", "greetings"]
        self.assertEqual(subprocess.check_output(in_group, timeout=SECONDS_MAX), b"hello\n")
        self.assertIn("greetings", get("http://muir:8080/api/v1/topics", {"Host": "localhost:8080"})[1])
        self.assertEqual(get("http://muir:8080/api/v1/topics")[0], 403)
        metrics = Metrics(get("http://muir-0.muir-nodes:9404/metrics")[1])
        self.assertEqual(metrics.total("kafka_server_brokertopicmetrics_messagesin_total", topic="greetings"), 1)
        self.expect_clean_pods(1)
        self.expect_refusal(values | {"nodes": 3}, "with 1 combined controllers")
        self.expect_refusal(values | {"fullnameOverride": "other"}, "The cluster is named muir")

    def test_the_volume_of_bitnamis_chart_is_named_and_left_alone(self) -> None:
        (volume,) = self.cluster.add_volumes(1, USER_OF_IMAGES)
        (volume / "data").mkdir()
        (volume / "data/meta.properties").touch()
        apply(json.dumps({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                          "metadata": {"name": "data-muir-0", "labels": {"app.kubernetes.io/name": "kafka"}},
                          "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "8Gi"}}}}))
        self.expect_refusal(VALUES | {"nodes": 1}, "The claim data-muir-0 belongs to a chart of Kafka")
        kubectl("label", "persistentvolumeclaim/data-muir-0", "app.kubernetes.io/name-")  # `helm template` does not see the label.
        self.deploy(VALUES | {"nodes": 1}, waits=False)
        eventually("the pod has ended", lambda: kubectl("get", "pods", "-o", "jsonpath={..lastState.terminated.exitCode}"), SECONDS_MAX)
        eventually("it names the data", lambda: "/var/lib/kafka/data/data has the data of another node" in self.logs(), SECONDS_MAX)
        self.assertEqual([path.name for path in volume.iterdir()], ["data"])

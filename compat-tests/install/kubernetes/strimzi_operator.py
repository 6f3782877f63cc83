"""Stands in for Strimzi's cluster operator, which is in no package registry: it creates, reconfigures and restarts the pods."""

import contextlib
import json
import os
import pathlib
from typing import Any

from harness.broker_process import muir_program
from harness.polling import eventually
from harness.schema_client import Client
from harness.strimzi_settings import BROKER_RESOURCE, Difference, describe_node, differences
from harness.test_cache import step
from install.kubernetes.kubernetes import SECONDS_MAX, apply, kubectl
from harness.strimzi_cluster import BROKER, CONTROLLER, ClusterModel

Json = dict[str, Any]
RBAC = "rbac.authorization.k8s.io"
SET, DELETE = 0, 1


def resource(kind: str, name: str, /, version: str = "v1", **fields: object) -> Json:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def apply_all(*resources: Json) -> None:
    apply(json.dumps({"apiVersion": "v1", "kind": "List", "items": resources}))


class Operator:
    """A test changes `image` or `model`, as a user changes the resource Kafka, and then calls reconcile()."""

    def __init__(self, folder: pathlib.Path, name: str, roles: list[str], image: str) -> None:
        self.folder, self.image = folder, image
        self.service, self.account = f"{name}-kafka-brokers", f"{name}-kafka"
        self.labels = {"strimzi.io/cluster": name}
        self.model = ClusterModel(folder, "default", name, roles, lambda pod: f"{pod}.{self.service}.default.svc")
        self.model.config = {"default.replication.factor": "3", "min.insync.replicas": "2", "num.partitions": "6",
                             "log.cleaner.dedupe.buffer.size": "4194304"}
        self.nodes = range(len(roles))
        self.running_images: dict[int, str] = {}

    def create(self) -> None:
        role = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"], "resourceNames": list(self.model.secrets)}
        apply_all(*(resource("Secret", name, stringData=data) for name, data in self.model.secrets.items()),
                  resource("ServiceAccount", self.account), resource("Role", self.account, f"{RBAC}/v1", rules=[role]),
                  resource("RoleBinding", self.account, f"{RBAC}/v1", roleRef={"apiGroup": RBAC, "kind": "Role", "name": self.account},
                           subjects=[{"kind": "ServiceAccount", "name": self.account}]),
                  resource("Service", self.service, spec={"clusterIP": "None", "publishNotReadyAddresses": True,
                                                          "selector": self.labels, "ports": [{"port": 9091}]}))
        self.write_files()
        self.start(*self.nodes)

    def reconcile(self) -> list[int]:
        """Returns the nodes that it has restarted: the controllers first, of these the active one last."""
        self.write_files()
        active, restarted = self.active_controller(), []
        for node in sorted(self.nodes, key=lambda node: (CONTROLLER not in self.model.roles[node], node == active)):
            found = self.differences(node)
            if self.running_images[node] != self.image or any(one.scope == "read-only" for one in found):
                self.restart(node)
                restarted.append(node)
            elif found:
                self.alter(node, found)
        return restarted

    def write_files(self) -> None:
        apply_all(*(resource("ConfigMap", self.model.pods[node], data=self.model.files(node)) for node in self.nodes))

    def is_ready(self, node: int) -> bool:
        """Fails if the container has ever ended."""
        pod = self.model.pods[node]
        statuses = json.loads(kubectl("get", "pod", pod, "-o", "json"))["status"].get("containerStatuses", [])
        assert not any(status["restartCount"] for status in statuses), kubectl("logs", "--previous", "--tail=60", pod)
        return any(status["ready"] for status in statuses)

    def wait_until_ready(self, node: int) -> None:
        eventually(f"node {node} is ready", lambda: self.is_ready(node), SECONDS_MAX, pause=3)

    def restart(self, node: int) -> None:
        self.wait_until_ready(node)
        kubectl("delete", "pod", self.model.pods[node])
        self.start(node)

    def start(self, *nodes: int) -> None:
        """Returns when the pods are ready, and the next node may stop."""
        apply_all(*map(self.pod, nodes))
        for node in nodes:
            self.running_images[node] = self.image
            self.wait_until_ready(node)
        identity = self.model.operator
        (self.folder / "operator.pem").write_text(identity.key.read_text() + identity.certificate.read_text())
        (self.folder / "operator.properties").write_text(
            f"security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location={self.folder}/operator.pem\n"
            f"ssl.truststore.type=PEM\nssl.truststore.location={self.model.cluster_ca.certificate}\n")
        step(muir_program(), "cluster", "wait", "-b", self.bootstrap(9091), "--command-config", self.folder / "operator.properties")

    def bootstrap(self, port: int) -> str:
        return ",".join(f"{self.model.hosts[node]}:{port}" for node in self.model.nodes_with(BROKER))

    def volume(self, node: int, name: str) -> Json:
        """The kubelet applies fsGroup to real volumes, but not to a path of the host."""
        path = self.folder / f"{name}-{node}"
        path.mkdir(exist_ok=True)
        os.chmod(path, 0o2775)
        return {"name": name, "hostPath": {"path": str(path)}}

    def pod(self, node: int) -> Json:
        name = self.model.pods[node]
        variables = {"KAFKA_CLUSTER_NAME": self.model.name, "KAFKA_JMX_EXPORTER_ENABLED": "true", "KAFKA_HEAP_OPTS": "-Xms128M"}
        mounts = {"data-0": "/var/lib/kafka/data-0", "data-1": "/var/lib/kafka/data-1", "tmp": "/tmp", "config": "/opt/kafka/custom-config"}
        container = {"name": "kafka", "image": self.image, "args": ["/opt/kafka/kafka_run.sh"],
                     "env": [{"name": key, "value": value} for key, value in variables.items()],
                     "volumeMounts": [{"name": volume, "mountPath": path} for volume, path in mounts.items()],
                     "securityContext": {"runAsNonRoot": True, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}},
                     **{f"{probe}Probe": {"exec": {"command": [f"/opt/kafka/kafka_{probe}.sh"]}, "timeoutSeconds": 5, "periodSeconds": 5}
                        for probe in ("liveness", "readiness")}}
        volumes = [self.volume(node, "data-0"), self.volume(node, "data-1"), {"name": "config", "configMap": {"name": name}},
                   {"name": "tmp", "emptyDir": {"medium": "Memory", "sizeLimit": "5Mi"}}]
        return resource("Pod", name, metadata={"name": name, "labels": self.labels}, spec={
            "hostname": name, "subdomain": self.service, "serviceAccountName": self.account, "securityContext": {"fsGroup": 0},
            "terminationGracePeriodSeconds": 30, "containers": [container], "volumes": volumes})

    def client(self, node: int) -> contextlib.closing[Client]:
        host, port = self.model.hosts[node], 9091 if BROKER in self.model.roles[node] else 9090
        return contextlib.closing(Client(f"{host}:{port}", tls=self.model.tls_as(self.model.operator), server_name=host))

    def active_controller(self) -> int:
        with self.client(self.model.nodes_with(BROKER)[0]) as client:
            quorum = client.must("DescribeQuorum", topics=[{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}])
        return int(quorum.topics[0].partitions[0].leader_id)

    def differences(self, node: int) -> list[Difference]:
        with self.client(node) as client:
            return differences(self.model.settings(node), describe_node(client, node))

    def alter(self, node: int, found: list[Difference]) -> None:
        with self.client(node if BROKER in self.model.roles[node] else self.active_controller()) as client:
            for one in found:
                change = {"name": one.key, "value": one.desired, "config_operation": DELETE if one.desired is None else SET}
                name = "" if one.scope == "cluster-wide" else str(node)
                target = {"resource_type": BROKER_RESOURCE, "resource_name": name, "configs": [change]}
                client.must("IncrementalAlterConfigs", resources=[target])
        eventually(f"node {node} has applied {found}", lambda: not self.differences(node), pause=0.5)

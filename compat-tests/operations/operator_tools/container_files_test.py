#!/usr/bin/env python3
# test compat/tools/container-files tier=deep seconds=600
"""Runs the compose files and the Kubernetes manifests of docker/ without a container engine.

Each container is a process with the command and the variables of its file, in a network namespace of its own.  Its
volumes are folders of the test.  The test itself has a private network.
"""

import http.client
import json
import pathlib
import re
import subprocess
import tempfile
import typing
import unittest

import yaml
from harness.broker_process import Broker, command_of, die_with_parent, muir_program, new_cluster_id
from harness.cluster.machines import NetworkedMachine, make_bridge
from harness.commands import must_muir
from harness.container import Container
from harness.exposition import get
from harness.paths import ROOT
from harness.polling import eventually
from harness.private_machine import be, enter

DOCKER = ROOT / "docker"
VOLUME = "/var/lib/kafka/data"
IMAGE_COMMAND = json.loads(re.findall(r"^CMD (.*)", (DOCKER / "Dockerfile").read_text(), re.MULTILINE)[-1])


def services_of(file: str) -> dict[str, dict[str, typing.Any]]:
    return yaml.safe_load((DOCKER / file).read_text())["services"]


def variables_of_pod(container: dict[str, typing.Any], name: str, index: int) -> dict[str, str]:
    fields = {"metadata.name": name, "metadata.namespace": "shop", "metadata.labels['apps.kubernetes.io/pod-index']": str(index)}
    variables: dict[str, str] = {}
    for one in container["env"]:
        value = one["value"] if "value" in one else fields[one["valueFrom"]["fieldRef"]["fieldPath"]]
        variables[one["name"]] = re.sub(r"\$\((\w+)\)", lambda reference: variables[reference[1]], value)
    return variables


def status_of(host: str, port: int, path: str) -> int | None:
    connection = http.client.HTTPConnection(host, port, timeout=30)
    try:
        connection.request("GET", path)
        return connection.getresponse().status
    except OSError:
        return None
    finally:
        connection.close()


class ContainerFiles(unittest.TestCase):
    machine_count = 0

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="container-files-")))

    def machines(self, names: typing.Iterable[str]) -> dict[str, NetworkedMachine]:
        machines = {}
        for name in names:
            ContainerFiles.machine_count += 1
            machines[name] = NetworkedMachine(ContainerFiles.machine_count)
            self.addCleanup(machines[name].close)
        be("container", ["127.0.0.1 localhost", *(f"{machine.host} {name}" for name, machine in machines.items())])
        return machines

    def container(self, machine: NetworkedMachine, variables: dict[str, typing.Any]) -> Container:
        values = {"KAFKA_LOG_DIRS": VOLUME, **variables, "PATH": "/usr/bin:/bin"}
        values = {key: str(value).replace(VOLUME, str(self.folder / machine.host)) for key, value in values.items()}
        return Container([*machine.runner, muir_program()], values, self.folder / f"{machine.host}.log")

    def launch(self, container: Container, arguments: list[str]) -> None:
        with open(container.log, "ab") as log:
            container.process = subprocess.Popen([*container.program, *arguments], env=container.variables, stdout=log,
                                                 stderr=log, preexec_fn=die_with_parent)
        self.addCleanup(container.kill)

    def wait_until_healthy(self, containers: list[Container]) -> None:
        def are_healthy() -> bool:
            for one in containers:
                self.assertIsNone(one.process.poll(), one.log.read_text())
            return all(one.is_healthy() for one in containers)

        eventually("all containers are healthy", are_healthy, 120)

    def check_three_nodes(self, nodes: list[Container], addresses: list[str], arguments: list[str]) -> None:
        """A record survives the restart of a node, which then catches up."""
        def has_three_replicas() -> bool:
            topic = json.loads(must_muir("topic", "describe", "greetings", "-b", addresses[1], "-o", "json"))
            return len(topic["partitions"][0]["isr"]) == 3

        eventually("all brokers are known", lambda: all(
            json.loads(must_muir("cluster", "health", "-b", address, "-o", "json"))["broker_count"] == 3 for address in addresses))
        must_muir("produce", "-b", addresses[0], "-t", "greetings", given="hello\n")
        self.assertEqual(nodes[0].stop(), 0)
        must_muir("produce", "-b", addresses[1], "-t", "greetings", given="again\n")
        self.launch(nodes[0], arguments)
        self.wait_until_healthy(nodes)
        eventually("three replicas are in sync", has_three_replicas, 120)
        self.assertEqual(must_muir("consume", "-b", addresses[0], "-t", "greetings", "-e"), "hello\nagain\n")

    def test_the_compose_file_of_one_node_has_a_console(self) -> None:
        service = services_of("compose.yaml")["kafka"]
        self.assertEqual(service["ports"], ["127.0.0.1:9092:9092", "127.0.0.1:9404:9404"])
        node = self.container(self.machines(["kafka"])["kafka"], service["environment"])
        self.launch(node, IMAGE_COMMAND)
        self.wait_until_healthy([node])
        must_muir("produce", "-b", "kafka:19092", "-t", "greetings", given="hello\n")
        self.assertIn("greetings", get("http://kafka:9404/api/v1/topics", {"Host": "localhost:9404"})[1])
        self.assertEqual(status_of("kafka", 9404, "/api/v1/topics"), 403)  # Any site could have such a name.

    def test_the_compose_file_of_a_cluster(self) -> None:
        services = services_of("compose-cluster.yaml")
        machines = self.machines(services)
        nodes = [self.container(machines[name], service["environment"]) for name, service in services.items()]
        for node, service in zip(nodes, services.values(), strict=True):
            _, published, port = service["ports"][0].split(":")
            self.assertIn(f"HOST://:{port},", node.variables["KAFKA_LISTENERS"])
            self.assertIn(f"HOST://localhost:{published},", node.variables["KAFKA_ADVERTISED_LISTENERS"])
            self.launch(node, IMAGE_COMMAND)
        self.wait_until_healthy(nodes)
        self.check_three_nodes(nodes, [f"{name}:19092" for name in services], IMAGE_COMMAND)

    def test_the_kubernetes_manifests(self) -> None:
        objects = {(one["kind"], one["metadata"]["name"]): one["spec"]
                   for one in yaml.safe_load_all((DOCKER / "kubernetes.yaml").read_text())}
        stateful_set = objects["StatefulSet", "muir"]
        labels, (container,) = stateful_set["template"]["metadata"]["labels"], stateful_set["template"]["spec"]["containers"]
        headless = objects["Service", stateful_set["serviceName"]]
        self.assertTrue(headless["publishNotReadyAddresses"])
        for selector in (headless["selector"], objects["Service", "muir"]["selector"], stateful_set["selector"]["matchLabels"],
                         objects["PodDisruptionBudget", "muir"]["selector"]["matchLabels"]):
            self.assertEqual(selector, labels)
        machines = self.machines(f"muir-{index}.{stateful_set['serviceName']}.shop.svc" for index in range(stateful_set["replicas"]))
        pods = [self.container(machine, variables_of_pod(container, f"muir-{index}", index))
                for index, machine in enumerate(machines.values())]
        for pod in pods:
            self.launch(pod, container["args"])
        self.wait_until_healthy(pods)
        self.check_three_nodes(pods, [f"{name}:9092" for name in machines], container["args"])
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        probes = [container[name]["httpGet"] for name in ("startupProbe", "livenessProbe", "readinessProbe")]
        eventually("all probes succeed", lambda: all(
            status_of(host, ports[probe["port"]], probe["path"]) == 200 for host in machines for probe in probes))

    def start_apache_kafka(self, machine: NetworkedMachine, variables: dict[str, typing.Any]) -> None:
        """`muir config` makes the settings that the image apache/kafka makes; compat/container-settings compares them."""
        kafka = Broker(self.folder, kind="kafka")
        kafka.file.write_text(self.container(machine, variables).run("config", "--env-config=apache").stdout)
        subprocess.run([*command_of("kafka")[0], "-t", new_cluster_id(), "-c", kafka.file], check=True, stdout=subprocess.DEVNULL)
        kafka.runner = list(machine.runner)
        kafka.launch()
        self.addCleanup(kafka.kill)
        eventually("Apache Kafka serves", lambda: subprocess.run(
            [muir_program(), "topic", "list", "-b", "kafka:9092"], capture_output=True, check=False).returncode == 0, 180)

    def test_the_compose_file_of_a_proxy(self) -> None:
        services = services_of("compose-proxy.yaml")
        machines = self.machines(services)
        service = services["proxy"]
        source, target, _ = service["volumes"][0].split(":")
        proxy = Container([*machines["proxy"].runner, muir_program()],
                          {**dict.fromkeys(service["environment"], "secret"), "PATH": "/usr/bin:/bin"}, self.folder / "proxy.log")
        self.launch(proxy, [str(DOCKER / source) if word == target else word for word in service["command"]])
        self.start_apache_kafka(machines["kafka"], services["kafka"]["environment"])
        self.wait_until_healthy([proxy])

        def client(password: str, *arguments: str, text: str = "") -> subprocess.CompletedProcess[str]:
            file = self.folder / "alice.properties"
            file.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common."
                            f'security.plain.PlainLoginModule required username="alice" password="{password}";\n')
            return proxy.run(*arguments, "-b", "localhost:9092", "--command-config", str(file), text=text)

        self.assertEqual(client("secret", "produce", "-t", "greetings", text="hello\n").returncode, 0)
        self.assertEqual(client("secret", "consume", "-t", "greetings", "-e").stdout, "hello\n")
        self.assertNotEqual(client("wrong", "topic", "list").returncode, 0)
        (broker,) = json.loads(client("secret", "cluster", "describe", "-o", "json").stdout)["brokers"]
        self.assertIn(f"127.0.0.1:{broker['port']}:{broker['port']}", service["ports"])


if __name__ == "__main__":
    enter()
    make_bridge()
    unittest.main()

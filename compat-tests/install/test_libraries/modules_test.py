#!/usr/bin/env python3
# test compat/testcontainers tier=rare seconds=900 cpus=1
"""The published Kafka modules of Testcontainers, and the CI services of the manual, start the image on a fake engine.  Needs root.

  modules_test.py [TEST ...]          Java and Python, with the image's scripts on the programs of this machine
  modules_test.py --full [TEST ...]   also Go and Node, with the image that buildah builds around build/muir
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import yaml
from harness import private_machine
from harness.broker_process import die_with_parent
from harness.cluster.machines import make_bridge
from harness.commands import must_muir
from harness.disk.marked_records import kcat
from harness.paths import ROOT
from harness.polling import eventually
from install.container import image, mounted_secrets
from install.container.families import PASSWORD
from install.test_libraries import programs
from install.test_libraries.engine_container import SECONDS_MAX, EngineContainer
from install.test_libraries.fake_engine import FakeEngine
from install.test_libraries.local_image import LocalImage

IS_FULL = "--full" in sys.argv
PAGE = (ROOT / "docs/start/test-broker.md").read_text()
WITH_ZOOKEEPER = ["KAFKA_LISTENERS=PLAINTEXT://:9092", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1"]


def examples(language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", PAGE, re.DOTALL)


class EngineTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="test-libraries-")))
        used = image.Image() if IS_FULL else LocalImage()
        self.addCleanup(used.remove_containers)
        self.engine = self.enterContext(FakeEngine(used, self.folder))

    def logs(self) -> str:
        return "\n".join(f"{file.name}:\n{file.read_text()[-5000:]}" for file in self.folder.glob("*.log"))

    def wait_until_healthy(self, container: EngineContainer) -> None:
        eventually(self.logs, container.is_healthy, SECONDS_MAX, 0.1, container.process)

    def produce_and_consume(self, address: str) -> None:
        try:
            kcat(address, "-P", "-t", "greetings", text="hello\n")
            self.assertEqual(kcat(address, "-G", "readers", "-c1", "-Xauto.offset.reset=earliest", "greetings"), "hello\n")
        except AssertionError as failure:
            self.fail(f"{failure}\n{self.logs()}")


class Modules(EngineTest):
    def check(self, program: programs.Command, *names: str, waits: bool = True) -> None:
        variables = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "PASSWORD": PASSWORD,
                     "DOCKER_HOST": f"tcp://127.0.0.1:{self.engine.server_port}", "TESTCONTAINERS_HOST_OVERRIDE": "localhost",
                     "TESTCONTAINERS_CONNECTION_MODE": "docker_host", "TESTCONTAINERS_RYUK_DISABLED": "true"}
        with open(self.folder / "module.log", "w", encoding="utf-8") as log:
            module = self.enterContext(subprocess.Popen([*program, *names], env=variables, cwd=self.folder, stdin=subprocess.PIPE,
                                                        stdout=subprocess.PIPE, stderr=log, text=True, preexec_fn=die_with_parent))
        self.addCleanup(module.kill)
        for name in names:
            address = module.stdout.readline().strip()
            self.assertTrue(address, f"{name}\n{self.logs()}")
            *_, container = self.engine.containers.values()
            if not waits:
                self.wait_until_healthy(container)
            self.assertTrue(container.is_healthy(), f"{name}\n{self.logs()}")
            (self.use_scram if name.endswith("scram") else self.produce_and_consume)(address)
            self.assertNotRegex(container.log.read_text(), "ERROR|denied|not found|No such file", name)
            print(file=module.stdin, flush=True)
        self.assertEqual(module.wait(SECONDS_MAX), 0, self.logs())

    def use_scram(self, address: str) -> None:
        """Debian's kcat is too old for SCRAM as Kafka checks it."""
        file = self.folder / "scram.properties"
        file.write_text((self.folder / "client.properties").read_text() + "sasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=org.apache."
                        f'kafka.common.security.scram.ScramLoginModule required username="alice" password="{PASSWORD}";\n')
        options = ("-b", address, "--command-config", str(file), "-t", "greetings")
        must_muir("produce", *options, given="hello\n")
        self.assertEqual(must_muir("consume", *options, "-e"), "hello\n")

    def test_java(self) -> None:
        self.check(programs.java(), "apache", "apache-listener", "confluent", "deprecated-zookeeper", "deprecated-kraft")

    def test_python(self) -> None:
        self.check(programs.python(), "zookeeper", "kraft")

    @unittest.skipUnless(IS_FULL, "needs --full")
    def test_go(self) -> None:
        self.check(programs.go(), "default", "cluster-id")

    @unittest.skipUnless(IS_FULL, "needs --full")
    def test_node(self) -> None:
        mounted_secrets.fill(self.folder)
        names = ("kraft", "zookeeper", "formatting", "kraft-scram", "zookeeper-scram")
        self.check([*programs.node(), "kafka-module-11"], *names)
        # Version 12 waits for a broker only if it is given a strategy.  The core library 12.2.2 would ignore that too.
        self.check([*programs.node(), "@testcontainers/kafka"], *names, waits=False)
        self.check([*programs.node(), "@testcontainers/kafka"], "log")

    def test_the_manual_shows_lines_of_these_programs(self) -> None:
        files = {"java": "java/Modules.java", "go": "go/main.go", "python": "python/module.py", "js": "node/module.mjs"}
        for language, file in files.items():
            for line in examples(language)[0].splitlines():
                self.assertIn(line.strip(), (programs.HERE / file).read_text())


class Commands(EngineTest):
    def start(self, **request: Any) -> EngineContainer:
        container = self.engine.create(request)
        container.start()
        return container

    def test_the_service_of_github_actions(self) -> None:
        service = yaml.safe_load(examples("yaml")[0])["jobs"]["test"]["services"]["kafka"]
        outer, inner = service["ports"][0].split(":")
        self.wait_until_healthy(self.start(HostConfig={"PortBindings": {inner: [{"HostPort": outer}]}}))
        self.produce_and_consume("localhost:9092")

    def test_the_service_of_gitlab(self) -> None:
        job = yaml.safe_load(examples("yaml")[1])["test"]
        (service,) = job["services"]
        container = self.start(Cmd=service["command"], Env=[f"{name}={value}" for name, value in job["variables"].items()])
        private_machine.be("localhost", ["127.0.0.1 localhost", f"{container.machine.host} {service['alias']}"])
        eventually(self.logs, lambda: "Kafka Server started" in container.log.read_text(), process=container.process)
        self.produce_and_consume(job["variables"]["KAFKA_BOOTSTRAP_SERVERS"])

    def test_the_entry_point_runs_muir_or_a_command(self) -> None:
        container = self.engine.create({})
        for arguments, output in ((["--version"], "^muir "), (["muir", "--version"], "^muir "), (["random-uuid"], r"^\S{22}$"),
                                  (["kafka-storage", "random-uuid"], r"^\S{22}$"), (["bash", "-c", "id -u"], "^1000$")):
            self.assertRegex(container.run(*container.image.entry_point, *arguments).stdout, output)

    def test_other_uses_of_kafka_configs_are_rejected(self) -> None:
        done = self.engine.create({}).run("kafka-configs", "--describe")
        self.assertEqual(done.returncode, 1)
        self.assertIn("muir config", done.stdout)

    def test_only_a_start_script_replaces_zookeeper_and_only_an_embedded_one(self) -> None:
        for command, address in ((["/etc/confluent/docker/run"], "zookeeper:2181"), ([], "localhost:2181")):
            container = self.start(Cmd=command, Env=[*WITH_ZOOKEEPER, f"KAFKA_ZOOKEEPER_CONNECT={address}"])
            self.assertEqual(container.process.wait(SECONDS_MAX), 1)
            self.assertIn("settings of a broker with ZooKeeper", container.log.read_text())

    def test_the_start_scripts_name_a_bad_variable(self) -> None:
        for script in ("/etc/confluent/docker/run", "/etc/kafka/docker/run"):
            container = self.start(Cmd=[script], Env=["KAFKA_PROCESS_ROLES=broker", "KAFKA_NODE_ID=1",
                                                      "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER", "KAFKA_NUM_PARTITIONS=one"])
            self.assertEqual(container.process.wait(SECONDS_MAX), 1)
            self.assertIn("KAFKA_NUM_PARTITIONS", container.log.read_text())
            self.assertEqual((container.root / "etc/kafka/kafka.properties").stat().st_mode & 0o777, 0o600)


def prepare() -> None:
    """Does what needs a network."""
    programs.java()
    programs.python()
    if IS_FULL:
        programs.go()
        programs.node()
        image.make_base()
        image.build("given")


if __name__ == "__main__":
    if os.getuid() != 0:
        print("skipped: only root can run a container as another user")
        sys.exit(private_machine.SKIPPED)
    if not os.environ.get(private_machine.MARK):
        prepare()
    private_machine.enter()
    os.umask(0o022)
    # The libraries look for the socket of a real engine there if the fake one fails.
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
    private_machine.be("localhost", ["127.0.0.1 localhost"])
    make_bridge()
    unittest.main(argv=[word for word in sys.argv if word != "--full"])

#!/usr/bin/env python3
# test compat/container-variables tier=deep seconds=120
"""`muir broker --env-config=auto` with the variables of each image: start, produce, consume, stop, and start again."""

import os
import pathlib
import tempfile
import unittest

from harness.broker_process import muir_program
from harness.container import Container, keep_data_over_a_restart
from harness.free_ports import free_ports
from install.container import mounted_secrets
from install.container.families import CLUSTER_ID, FAMILIES, Place


class Variables(unittest.TestCase):
    secrets: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.secrets = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="secrets-")))
        mounted_secrets.fill(cls.secrets)

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="variables-")))

    def container(self, family: str, protocol: str = "PLAINTEXT") -> tuple[Container, Place]:
        port, controller_port = free_ports(2)
        place = Place(port, controller_port, str(self.folder / f"{family}-{protocol}"), self.secrets)
        container = Container([os.path.abspath(muir_program())], FAMILIES[family](place, protocol), self.folder / f"{family}.log")
        self.addCleanup(container.kill)
        return container, place

    def test_a_node_of_each_image_keeps_its_data(self) -> None:
        for family in FAMILIES:
            with self.subTest(family):
                container, place = self.container(family)
                keep_data_over_a_restart(self, container, container, ["-b", f"localhost:{place.port}"])
                log = container.log.read_text()
                self.assertIn(f"{family} because", log)
                warnings = " ".join(line for line in log.splitlines() if "WARN" in line)
                for variable in ("HEAP_OPTS", "LOG4J", "ALLOW_PLAINTEXT", "JVM"):
                    self.assertNotIn(variable, warnings)
                self.assertIn(f"cluster.id={CLUSTER_ID}", (pathlib.Path(place.data) / "meta.properties").read_text())

    def test_mounted_key_stores_and_users_secure_it(self) -> None:
        for family in FAMILIES:
            with self.subTest(family):
                container, place = self.container(family, "SASL_SSL")
                settings = str(self.secrets / "client.properties")
                keep_data_over_a_restart(self, container, container,
                                         ["-b", f"localhost:{place.port}", "--command-config", settings])

    def test_a_bad_value_names_its_variable(self) -> None:
        container, _ = self.container("apache")
        given = dict(container.variables)
        for variable, value in (("KAFKA_NUM_PARTITIONS", "-3"), ("KAFKA_LOG_SEGMENT_BYTES", "1G"),
                                ("KAFKA_SSL_KEYSTORE_CREDENTIALS", "missing")):
            with self.subTest(variable):
                container.variables = {**given, variable: value}
                refused = container.run("broker", "--env-config=auto")
                self.assertEqual(refused.returncode, 1)
                self.assertEqual(len(refused.stderr.splitlines()), 1, refused.stderr)
                self.assertIn(variable, refused.stderr)

    def test_an_unknown_variable_is_named(self) -> None:
        container, _ = self.container("apache")
        container.variables["KAFKA_NUM_PARTITION"] = "3"
        container.start()
        container.stop()
        self.assertIn("num.partition (KAFKA_NUM_PARTITION)", container.log.read_text())

    def test_settings_can_be_printed_and_used_as_a_file(self) -> None:
        container, place = self.container("bitnami", "SASL_SSL")
        printed = container.run("config", "--env-config=bitnami")
        self.assertEqual(printed.returncode, 0, printed.stderr)
        file = self.folder / "server.properties"
        file.write_text(printed.stdout)
        formatted = container.run("format", "-c", str(file), "-t", CLUSTER_ID)
        self.assertEqual(formatted.returncode, 0, formatted.stderr)
        self.assertTrue((pathlib.Path(place.data) / "meta.properties").exists())


if __name__ == "__main__":
    unittest.main()

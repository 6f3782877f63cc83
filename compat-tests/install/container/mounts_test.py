#!/usr/bin/env python3
# test compat/container-mounts tier=deep seconds=300
"""The image uses the data and the settings that are mounted for a replaced image, or stops and names them.  Needs root."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from harness.container import keep_data_over_a_restart
from install.container.families import CLUSTER_ID, Place, with_prefix
from install.container.image_container import DATA, ImageContainer
from install.test_libraries.local_image import LocalImage, enter_machine

BITNAMI_DATA = "/bitnami/kafka/data"
APACHE_FILE, BITNAMI_FILE = "/mnt/shared/config/server.properties", "/bitnami/kafka/config/server.properties"
STRAY = {"ALLOW_PLAINTEXT_LISTENER": "yes"}


def node(prefix: str = "KAFKA_", protocol: str = "PLAINTEXT") -> dict[str, str]:
    variables = Place(9092, 9093, DATA, pathlib.PurePath()).listeners(protocol)
    del variables["LOG_DIRS"]
    return with_prefix(prefix, variables)


class Mounts(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="mounts-")))
        self.image = LocalImage()

    def volume(self, *files: str, owner: int = 1000, mode: int = 0o755) -> pathlib.Path:
        volume = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        for name in files:
            (volume / name).parent.mkdir(parents=True, exist_ok=True)
            (volume / name).write_text(f"# {volume.name}\n")
        os.chown(volume, owner, 0)
        volume.chmod(mode)
        return volume

    def file_with_sasl(self, *more: str) -> pathlib.Path:
        file = self.volume() / "server.properties"
        file.write_text("\n".join([
            *(f"{name.lower().replace('_', '.')}={value}" for name, value in node("", "SASL_PLAINTEXT").items()),
            "sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN",
            ("listener.name.client.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
             'username="admin" password="secret" user_admin="secret";'), *more]))
        os.chown(file, 1000, 0)
        return file

    def container(self, volumes: dict[pathlib.Path, str], variables: dict[str, str]) -> ImageContainer:
        container = ImageContainer(self.image, volumes, variables, self.folder / "broker.log")
        self.addCleanup(container.kill)
        return container

    def settings(self, volumes: dict[pathlib.Path, str], variables: dict[str, str]) -> str:
        printed = self.container(volumes, variables).run("config", "--env-config=auto")
        self.assertEqual(printed.returncode, 0, printed.stderr)
        return printed.stdout

    def assert_stops(self, volumes: dict[pathlib.Path, str], variables: dict[str, str], *words: str) -> None:
        stopped = self.container(volumes, variables).run(*self.image.arguments)
        self.assertEqual(stopped.returncode, 1, stopped.stderr)
        for word in words:
            self.assertIn(word, stopped.stderr.splitlines()[-1])

    def test_a_stray_variable_changes_no_setting(self) -> None:
        expected = self.settings({}, node())
        for name in ("ALLOW_PLAINTEXT_LISTENER", "KAFKA_KRAFT_MODE", "BITNAMI_DEBUG", "KAFKA_CFG_NODE_ID"):
            self.assertEqual(self.settings({}, node() | {name: "2"}), expected, name)

    def test_data_is_found_at_the_place_of_any_image(self) -> None:
        for path, variables in ((DATA, node("KAFKA_CFG_")), (BITNAMI_DATA, node() | STRAY), ("/tmp/kafka-logs", node()),
                                ("/tmp/kraft-combined-logs", node())):
            with self.subTest(path):
                volumes = {self.volume(): one for one in {path, DATA, BITNAMI_DATA}}
                keep_data_over_a_restart(self, self.container(volumes, node() | {"KAFKA_LOG_DIRS": path}),
                                         self.container(volumes, variables), [])

    def test_a_new_node_formats_its_volume(self) -> None:
        volume = self.volume()
        container = self.container({volume: "/bitnami"}, node() | STRAY | {"CLUSTER_ID": CLUSTER_ID})
        container.start()
        container.stop()
        self.assertIn(CLUSTER_ID, (volume / "kafka/data/meta.properties").read_text())

    def test_a_new_node_prefers_a_volume_of_the_user_to_that_of_the_engine(self) -> None:
        for number, (engines, path, expected) in enumerate((
                ("a" * 64, "/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"), ("a" * 64 + "/_data", "/tmp", "/tmp/kafka-logs"),
                ("a" * 64 + "/_data", "/var/lib/kafka", "/var/lib/kafka/kafka-logs"))):
            anonymous, named = self.folder / str(number) / engines, self.folder / str(number) / "named/_data"
            for folder in anonymous, named / "data":
                folder.mkdir(parents=True)
            self.assertIn(f"log.dir={expected}\n", self.settings({named: path, anonymous: DATA}, node()))
            self.assertIn(f"log.dir={DATA}\n", self.settings({named: path, self.volume(): DATA}, node()))
        self.assertIn(f"log.dir={DATA}\n", self.settings({self.volume(): "/tmp", anonymous: DATA}, node()))

    def test_a_broken_link_to_settings_stops_the_start(self) -> None:
        for path, name, file in (("/mnt/shared/config", "server.properties", APACHE_FILE), ("/mnt/shared", "config", APACHE_FILE),
                                 ("/bitnami/kafka/config", "server.properties", BITNAMI_FILE)):
            volume = self.volume()
            (volume / name).symlink_to("/only/on/the/host")
            self.assert_stops({volume: path}, {}, file)

    def test_init_scripts_that_cannot_be_read_stop_the_start(self) -> None:
        container = self.container({self.volume("first.sh", owner=1001, mode=0o700): "/docker-entrypoint-initdb.d"}, node())
        with self.assertRaisesRegex(RuntimeError, "cannot read the init scripts"):
            container.start()

    def test_data_at_two_places_needs_a_choice(self) -> None:
        volumes = {self.volume("meta.properties"): path for path in (DATA, BITNAMI_DATA)}
        self.assert_stops(volumes, node(), DATA, BITNAMI_DATA, "KAFKA_LOG_DIRS")
        self.assertIn(f"log.dirs={BITNAMI_DATA}", self.settings(volumes, node() | {"KAFKA_LOG_DIRS": BITNAMI_DATA}))

    def test_one_volume_may_be_at_two_places(self) -> None:
        volume = self.volume("data/meta.properties")
        self.assertIn(f"log.dir={DATA}", self.settings({volume: "/bitnami/kafka", volume / "data": DATA}, node()))

    def test_only_a_variable_selects_a_new_directory_beside_data(self) -> None:
        volumes = {self.volume("meta.properties"): DATA, self.file_with_sasl("log.dirs=/tmp/new"): APACHE_FILE}
        self.assert_stops(volumes, {}, DATA, "/tmp/new")
        self.assertIn("log.dirs=/tmp/new", self.settings(volumes, {"KAFKA_LOG_DIRS": "/tmp/new"}))

    def test_a_file_is_read_at_the_place_of_any_image(self) -> None:
        for folder in ("/mnt/shared/config", "/etc/kafka/docker", "/opt/kafka/config", "/bitnami/kafka/config",
                       "/opt/bitnami/kafka/config", "/etc/kafka", "/etc/kafka/kraft"):
            for variables in ({}, STRAY, {"CONFLUENT_METRICS_ENABLE": "false"}):
                with self.subTest(folder, variables=variables):
                    self.assertIn("user_admin", self.settings({self.file_with_sasl(): f"{folder}/server.properties"}, variables))

    def test_each_start_command_requires_the_authentication_of_a_file(self) -> None:
        client = self.folder / "client.properties"
        client.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common."
                          'security.plain.PlainLoginModule required username="admin" password="secret";\n')
        for command, path in ((self.image.command, BITNAMI_FILE), (["/etc/kafka/docker/run"], "/etc/kafka/kafka.properties"),
                              (["/etc/confluent/docker/run"], APACHE_FILE)):
            with self.subTest(path):
                self.image.command = command
                container = self.container({self.file_with_sasl(): path, client: "/tmp/client"}, {})
                container.start()
                anonymous, admin = container.run("topic", "list"), container.run("topic", "list", "--command-config", "/tmp/client")
                container.stop()
                self.assertIn("closed the connection", anonymous.stderr)
                self.assertEqual(admin.returncode, 0, admin.stderr)

    def test_a_start_script_needs_no_settings(self) -> None:
        self.image.command = ["/etc/kafka/docker/run"]
        container = self.container({}, {})
        keep_data_over_a_restart(self, container, container, [])

    def test_settings_that_would_be_ignored_stop_the_start(self) -> None:
        self.assert_stops({self.file_with_sasl(): APACHE_FILE}, node("KAFKA_CFG_"), APACHE_FILE)
        self.assert_stops({self.file_with_sasl(): BITNAMI_FILE}, node(), BITNAMI_FILE)
        self.assert_stops({self.file_with_sasl(): path for path in (APACHE_FILE, BITNAMI_FILE)}, {}, APACHE_FILE, BITNAMI_FILE)
        self.assert_stops({}, node(protocol="SSL") | {"KAFKA_TLS_CLIENT_AUTH": "required"}, "KAFKA_TLS_CLIENT_AUTH")

    def test_client_certificates_that_a_stray_variable_required_are_not_lost(self) -> None:
        variables = node(protocol="SSL") | STRAY | {"KAFKA_SSL_KEYSTORE_LOCATION": "/etc/kafka/secrets/store.jks"}
        self.assert_stops({}, variables, "ssl.client.auth=required", "ALLOW_PLAINTEXT_LISTENER", "KAFKA_SSL_CLIENT_AUTH")
        self.assertIn("ssl.client.auth=none", self.settings({}, variables | {"KAFKA_SSL_CLIENT_AUTH": "none"}))

    def test_the_jaas_file_of_bitnami_is_not_ignored(self) -> None:
        volumes, variables = {self.volume("kafka_jaas.conf"): "/bitnami/kafka/config"}, node("KAFKA_CFG_", "SASL_PLAINTEXT")
        option = "-Djava.security.auth.login.config=/bitnami/kafka/config/kafka_jaas.conf"
        self.assert_stops(volumes, variables, option)
        self.assertNotIn("sasl.jaas.config", self.settings(volumes, variables | {"KAFKA_OPTS": option}))

    def test_a_directory_with_unrelated_files_is_formatted(self) -> None:
        container = self.container({self.volume("README", "config/notes.txt"): DATA}, node())
        keep_data_over_a_restart(self, container, container, [])

    def test_a_directory_with_files_of_a_node_is_not_formatted(self) -> None:
        for name in ("kafka/data/meta.properties", "orders-0/partition.metadata", "replication-offset-checkpoint"):
            self.assert_stops({self.volume(name): DATA}, node(), f"there is data in {DATA}")

    def test_a_folder_of_another_user_gets_the_remedy(self) -> None:
        for path, mode in ((DATA, 0o755), (DATA, 0o700), ("/bitnami", 0o755), ("/bitnami", 0o700), ("/mnt/shared/config", 0o700)):
            with self.subTest(path, mode=mode):
                self.assert_stops({self.volume(owner=1001, mode=mode): path}, node(), f"{path} belongs to user 1001", "chown -R 1000")

    def test_data_of_another_user_gets_a_remedy_that_works(self) -> None:
        volume = self.volume()
        container = self.container({volume: DATA}, node())
        keep_data_over_a_restart(self, container, container, [])
        for path in (volume / "greetings-0", volume):
            subprocess.run(["chown", "-R", "1001", path], check=True)
            self.assert_stops({volume: DATA}, node(), 'user: "1001"')
        self.image.user = "1001:0"
        container = self.container({volume: DATA}, node())
        container.start()
        self.assertEqual(container.run("consume", "-t", "greetings", "-e").stdout, "hello\n")
        container.stop()


if __name__ == "__main__":
    enter_machine()
    unittest.main()

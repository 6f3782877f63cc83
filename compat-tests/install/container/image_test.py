#!/usr/bin/env python3
"""The image of docker/Dockerfile, its command run as its user in its files: first start, restart, and the variables of
each image of Apache Kafka.  image.py builds it; both need root, and no container engine."""

import functools
import os
import pathlib
import shutil
import tempfile
import unittest

import yaml

from harness import private_machine
from harness.container import keep_data_over_a_restart
from harness.paths import ROOT
from install.container import command_cases, mounted_secrets
from install.container.families import FAMILIES, Place
from install.container.image import TOOLS_NAME, Image
from install.container.image_container import DATA, ImageContainer

SECRETS = "/etc/kafka/secrets"


def compose_variables() -> dict[str, str]:
    variables = yaml.safe_load((ROOT / "docker/compose.yaml").read_text())["services"]["kafka"]["environment"]
    return {name: str(value) for name, value in variables.items()}


class ImageTest(unittest.TestCase):
    image: Image

    @classmethod
    def setUpClass(cls) -> None:
        cls.image = Image()
        cls.addClassCleanup(cls.image.remove_containers)

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="image-")))

    def folder_of_user(self, name: str) -> pathlib.Path:
        folder = self.folder / name
        folder.mkdir()
        os.chown(folder, *map(int, self.image.user.split(":")))
        return folder

    def container(self, volumes: dict[pathlib.Path, str], variables: dict[str, str]) -> ImageContainer:
        container = ImageContainer(self.image, volumes, variables, self.folder / "broker.log")
        self.addCleanup(container.kill)
        return container

    def test_is_what_an_engine_expects(self) -> None:
        self.assertEqual(self.image.user, "1000:0")
        self.assertEqual(self.image.volumes, [DATA])
        self.assertEqual(self.image.health[:2], ["muir", "health"])

    def test_a_new_container_has_the_data_of_the_last(self) -> None:
        for name, variables in (("none", {}), ("compose", compose_variables())):
            with self.subTest(name):
                volumes = {self.folder_of_user(name): DATA}
                keep_data_over_a_restart(self, self.container(volumes, variables), self.container(volumes, variables), [])

    def test_variables_of_each_image_start_it(self) -> None:
        secrets = self.folder_of_user("secrets")
        mounted_secrets.fill(secrets)
        shutil.copy(secrets / "authority/authority.crt", secrets)
        settings = secrets / "client.properties"
        settings.write_text(settings.read_text().replace(str(secrets / "authority"), SECRETS))
        for path in secrets.rglob("*"):  # openssl leaves a key store to its owner, and that is not the user of the image.
            path.chmod(0o755 if path.is_dir() else 0o644)
        for family, variables_of in FAMILIES.items():
            for protocol in ("PLAINTEXT", "SASL_SSL"):
                with self.subTest(f"{family} {protocol}"):
                    volumes = {self.folder_of_user(f"{family}-{protocol}"): DATA, secrets: SECRETS}
                    variables = variables_of(Place(9092, 9093, DATA, pathlib.PurePath(SECRETS)), protocol)
                    client = [] if protocol == "PLAINTEXT" else ["--command-config", f"{SECRETS}/client.properties"]
                    container = self.container(volumes, variables)
                    keep_data_over_a_restart(self, container, container, client)


class KafkaScripts(command_cases.KafkaScripts):
    new_image = Image


class OtherCommands(command_cases.OtherCommands):
    new_image = Image


class StartCommands(command_cases.StartCommands):
    new_image = Image


class RealTools(command_cases.KafkaScripts):
    """Apache Kafka's own tools have the output and the exit codes that the translations are tested for."""

    new_image = functools.partial(Image, TOOLS_NAME)

    def test_has_what_the_translations_leave_out(self) -> None:
        self.prints(f"kafka-features.sh {command_cases.BROKER} describe", r"(?s).*metadata\.version.*")
        self.prints("kafka-run-class org.apache.kafka.tools.TopicCommand --version", r"\d+\.\d+\.\d+\n")
        self.prints("keytool -help", "")


if __name__ == "__main__":
    private_machine.enter()
    unittest.main()

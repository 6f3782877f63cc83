"""The old clients, each pinned to its release, and what each can do on Apache Kafka 3.9.

A driver is a small program around one client.  It reads BOOTSTRAP, SASL_MECHANISM (empty without SASL), SASL_USER and
SASL_PASSWORD from its environment, and takes one command:

    produce TOPIC CODEC     Writes each input line `PARTITION KEY VALUE KEY VALUE ...` as a batch, and prints `acknowledged`.
    consume TOPIC GROUP     Prints `record PARTITION OFFSET KEY VALUE` and commits, until SIGTERM.  Then it leaves the group.
    create-topic TOPIC      The topic has two partitions and retention.ms=3600000.
    list-topics TOPIC       Prints `topic NAME` for all topics.
    describe-config TOPIC   Prints `config KEY VALUE`, but not for keys that the client takes for defaults.
    create-acl TOPIC        Allows User:bob to read the topic.
    list-acls TOPIC         Prints `acl TOPIC PRINCIPAL`.
    delete-acl TOPIC        Prints the same for what it has deleted.
    delete-topic TOPIC
"""

import dataclasses
import functools
import os
import pathlib
from collections.abc import Callable

from harness import toolchains
from harness.test_cache import kafka_jars, made_once, step

HERE = pathlib.Path(__file__).resolve().parent
CODECS = ("none", "gzip", "snappy", "lz4")
MECHANISMS = ("PLAIN", "SCRAM-SHA-256")
TOPIC_COMMANDS = ("create-topic", "list-topics", "delete-topic")
ALL_COMMANDS = ("create-topic", "list-topics", "describe-config", "create-acl", "list-acls", "delete-acl", "delete-topic")

Command = list[str | pathlib.Path]


def kcat(*settings: str) -> Command:
    return [HERE / "kcat-driver", *settings]


def java(release: str, main_class: str) -> Command:
    project = HERE / "java" / release
    jars, sources = kafka_jars(project), sorted({HERE / "java" / f"{name}.java" for name in ("OldClient", main_class)})
    classes = made_once("old-java", [project / "pom.xml", *sources], lambda folder: step(
        "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-d", folder, "-cp", f"{jars}/*", *sources))
    return ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-cp", f"{classes}:{jars}/*", main_class]


def go(program: str, module_file: str = "go.mod") -> Command:
    def build(folder: pathlib.Path) -> None:
        environment = {**os.environ, "GOFLAGS": "-mod=readonly -buildvcs=false", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
        step(toolchains.go(), "build", "-trimpath", f"-modfile={module_file}", "-o", f"{folder}/", f"./{program}", cwd=HERE / "go",
             env=environment, seconds=1800)

    sources = [HERE / "go" / name for name in (module_file, f"{program}/main.go", "command/command.go")]
    return [made_once(f"old-{program}", sources, build) / program]


def python(script: str) -> Command:
    lists = [HERE / "python" / "requirements.txt", HERE / "python" / "pykafka.txt"]

    def install(folder: pathlib.Path) -> None:
        step("/usr/bin/python3", "-m", "venv", folder)
        for requirements in lists:
            step(folder / "bin" / "pip", "install", "--quiet", "--disable-pip-version-check", "--require-hashes", "--no-deps",
                 "--no-build-isolation", "-r", requirements)

    return [made_once("old-python", lists, install) / "bin" / "python", HERE / "python" / script]


def node() -> Command:
    """Leaves out the optional codec snappy, which would download a library from outside the registry."""
    files = [HERE / "node" / name for name in ("package.json", "package-lock.json", "driver.js")]

    def install(folder: pathlib.Path) -> None:
        step("cp", *files, folder)
        step("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", "--omit=optional", cwd=folder)

    return ["node", made_once("old-node", files, install) / "driver.js"]


@dataclasses.dataclass
class Driver:
    name: str
    prepare: Callable[[], Command]
    admin_commands: tuple[str, ...]
    mechanisms: tuple[str, ...] = MECHANISMS
    codecs: tuple[str, ...] = CODECS
    reads_transactions: bool = True

    @functools.cached_property
    def command(self) -> Command:
        """The first use fetches and builds the client."""
        return self.prepare()


DRIVERS = {driver.name: driver for driver in (
    Driver("kcat", kcat, ("list-topics",)),
    Driver("kcat-0.10", lambda: kcat("api.version.request=false"), ("list-topics",)),
    Driver("kcat-0.9", lambda: kcat("api.version.request=false", "broker.version.fallback=0.9.0"), ("list-topics",), mechanisms=()),
    Driver("java-0.10.2", lambda: java("0.10.2", "OldClient"), ()),
    Driver("java-0.11", lambda: java("0.11", "OldAdmin"), ALL_COMMANDS),
    Driver("java-1.1", lambda: java("1.1", "OldAdmin"), ALL_COMMANDS),
    Driver("sarama-1.26", lambda: go("sarama", "sarama-1.26.mod"), ALL_COMMANDS),
    Driver("sarama-1.38", lambda: go("sarama"), ALL_COMMANDS),
    Driver("kafka-go", lambda: go("kafka-go"), TOPIC_COMMANDS, reads_transactions=False),  # It takes markers for records.
    Driver("kafka-python", lambda: python("kafka_python_driver.py"), TOPIC_COMMANDS),
    Driver("pykafka", lambda: python("pykafka_driver.py"), TOPIC_COMMANDS, mechanisms=()),
    Driver("kafka-node", node, ("create-topic", "list-topics", "describe-config"), mechanisms=("PLAIN",), codecs=("none", "gzip")),
)}

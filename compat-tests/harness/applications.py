"""The applications that promise exactly-once.  Each turns the input of a key into the values 1, 2, 3 and so on."""

import json
import pathlib
import urllib.request

from harness.free_ports import free_ports
from harness.java_jars import SMOKE, jars, java
from harness.paths import COMPAT
from harness.test_cache import kafka_jars, made_once, step

SOURCES = COMPAT / "clients/transactions"
REST_SECONDS_MAX = 30


def java_command(folder: pathlib.Path, *arguments: str) -> list[str]:
    """Runs a class of applications/ or of Apache Kafka.  The temporary files that a kill leaves behind are in `folder`."""
    source = SOURCES / "applications"
    sources = sorted(source.glob("*.java"))

    def compile_into(classes: pathlib.Path) -> None:
        step("javac", "-Xlint:all,-processing,-path", "-Werror", "-d", classes, "-cp", f"{jars(SMOKE)}/*", *sources)
        step("cp", "-r", source / "META-INF", classes)
    classes = made_once("transactions-classes", [SMOKE / "pom.xml", *sources], compile_into)
    return java(SMOKE, f"-Djava.io.tmpdir={folder}", *arguments, path=(classes,))


class Application:
    """One process that reads the topic `source`, or the same lines in the file `lines`, and writes the topics `outputs`."""

    name = ""
    kills = 2

    def __init__(self, address: str, folder: pathlib.Path) -> None:
        self.address, self.folder = address, folder
        self.source = f"{folder.name}-input"
        self.lines = folder / "input.txt"
        self.outputs = [f"{folder.name}-output"]
        self.environment: dict[str, str] = {}

    def command(self) -> list[str]:
        """Fetches and compiles what the command needs.  Raises CannotPrepare."""
        raise NotImplementedError

    def configure(self) -> bool:
        """Called while the process runs for the first time, until it returns True."""
        return True


class Copier(Application):
    name = "copier"
    kills = 5

    def command(self) -> list[str]:
        return java_command(self.folder, "Copier", self.address, self.source, *self.outputs)


class Streams(Application):
    name = "streams"
    kills = 3

    def command(self) -> list[str]:
        return java_command(self.folder, "Counter", self.address, str(self.folder / "state"), self.source, *self.outputs)


class Connect(Application):
    """One distributed worker with an exactly-once source connector."""

    name = "connect"

    def command(self) -> list[str]:
        self.url = f"http://127.0.0.1:{free_ports(1)[0]}"
        settings = {
            "bootstrap.servers": self.address, "group.id": self.folder.name, "listeners": self.url,
            "exactly.once.source.support": "enabled", "plugin.discovery": "service_load",
            "key.converter": "org.apache.kafka.connect.storage.StringConverter",
            "value.converter": "org.apache.kafka.connect.storage.StringConverter",
            "offset.storage.partitions": 2, "status.storage.partitions": 1,
            # The successor of a killed worker gets its task soon.
            "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000, "scheduled.rebalance.max.delay.ms": 0,
        }
        for store in ("config", "offset", "status"):
            settings |= {f"{store}.storage.topic": f"{self.folder.name}-{store}", f"{store}.storage.replication.factor": 1}
        file = self.folder / "worker.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()), encoding="utf-8")
        return java_command(self.folder, "org.apache.kafka.connect.cli.ConnectDistributed", str(file))

    def configure(self) -> bool:
        connector = {"connector.class": "LineSource", "file": str(self.lines), "topic": self.outputs[0],
                     "exactly.once.support": "required", "transaction.boundary": "interval",
                     "transaction.boundary.interval.ms": "200"}
        request = urllib.request.Request(f"{self.url}/connectors/lines/config", json.dumps(connector).encode(),
                                         {"Content-Type": "application/json"}, method="PUT")
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=REST_SECONDS_MAX):
                return True
        except OSError:  # The worker is still starting.
            return False


class Flink(Application):
    name = "flink"

    def __init__(self, address: str, folder: pathlib.Path) -> None:
        super().__init__(address, folder)
        self.outputs = [f"{folder.name}-incrementing", f"{folder.name}-pooling"]
        self.environment = {"FLINK_LOG_DIR": str(folder), "TMPDIR": str(folder),
                            "_python_worker_execution_mode": "process",  # Starts no server for functions in Python.
                            "JAVA_TOOL_OPTIONS": f"-XX:TieredStopAtLevel=1 -Djava.io.tmpdir={folder}"}

    def command(self) -> list[str]:
        requirements = SOURCES / "flink" / "requirements.txt"

        def install(folder: pathlib.Path) -> None:
            step("/usr/bin/python3", "-m", "venv", folder)
            step(folder / "bin" / "pip", "install", "--quiet", "--disable-pip-version-check", "--require-hashes", "--no-deps",
                 "--only-binary", ":all:", "-r", requirements)
        python = made_once("transactions-flink", [requirements], install) / "bin" / "python"
        connector = next(kafka_jars(SOURCES / "flink").glob("*.jar"))
        return [str(python), str(SOURCES / "flink" / "copy_job.py"), self.address, str(self.folder), str(connector), self.source,
                *self.outputs]


APPLICATIONS = {application.name: application for application in (Copier, Streams, Connect, Flink)}

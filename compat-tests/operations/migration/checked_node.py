"""One node for the tests of `muir migrate check`: its settings, the check's result, and its real start."""

import json
import os
import pathlib
import socket
import ssl
import struct
import subprocess
from typing import Any

from harness.broker_process import NO_CLOUD, Broker, muir_program
from harness.paths import ROOT
from harness.polling import eventually

STORES = ROOT / "auth" / "tls" / "testdata"
SECRETS = ("store-secret", "key-secret", "login-secret")
SECONDS_MAX = 120
CLUSTER_ID = "q1Sh-9_ISia_zwGINzRvyQ"
FORMAT_KEYS = ("process.roles", "node.id", "broker.id", "log.dir", "log.dirs", "metadata.log.dir", "listeners", "advertised.listeners",
               "inter.broker.listener.name", "controller.listener.names", "controller.quorum.voters",
               "controller.quorum.bootstrap.servers")


def state_of(directory: pathlib.Path) -> dict[pathlib.Path, tuple[int, ...]]:
    """What any write, rename, chmod or chown in the tree would change."""
    statuses = {path: path.lstat() for path in [directory, *directory.rglob("*")]}
    return {path: (one.st_ino, one.st_mode, one.st_size, one.st_mtime_ns, one.st_ctime_ns) for path, one in statuses.items()}


def write_settings(file: pathlib.Path, settings: dict[str, str]) -> None:
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))


def run_muir(*arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
    return subprocess.run([muir_program(), *map(str, arguments)], capture_output=True, text=True, timeout=SECONDS_MAX, check=False,
                          **options)


class Prediction:
    """The result of one check.  Making it verifies the exit code, and that no secret is printed."""

    def __init__(self, *arguments: object, **options: Any) -> None:
        done = run_muir("migrate", "check", "--json", *arguments, **options)
        self.text = done.stdout + done.stderr
        assert not any(secret in self.text for secret in SECRETS), self.text
        assert done.returncode in (0, 1), self.text
        self.result = json.loads(done.stdout)
        self.would_start = self.result["would_start"]
        assert done.returncode == (0 if self.would_start else 1), self.text

    def findings(self, level: str) -> list[dict[str, Any]]:
        return [finding for finding in self.result["findings"] if finding["level"] == level]

    def subjects(self, level: str) -> set[str]:
        return {finding["subject"] for finding in self.findings(level)}

    def mentions(self, level: str, text: str) -> bool:
        return any(text in finding["subject"] or text in finding["found"] for finding in self.findings(level))

    def confirm_refusal(self, start: subprocess.CompletedProcess[str]) -> None:
        """The start must have failed with one of the predicted messages."""
        assert start.returncode == 1, start.stdout + start.stderr
        assert any(finding["found"] in start.stderr for finding in self.findings("stops_start")), start.stderr + self.text


class CheckedNode(Broker):
    """A Muir node with its files in `folder`.  Each call uses the current `settings` and `variables`."""

    def __init__(self, folder: pathlib.Path, settings: dict[str, str], variables: dict[str, str] | None = None) -> None:
        super().__init__(folder, "muir", settings)
        folder.mkdir(parents=True, exist_ok=True)
        self.variables = variables or {}

    def saved(self) -> dict[str, str]:
        """Writes the file, and returns the environment."""
        write_settings(self.file, self.settings)
        return {"PATH": os.environ["PATH"], **{name: value for name, value in os.environ.items() if "SAN_OPTIONS" in name},
                **NO_CLOUD, **self.variables}

    def protocols(self) -> dict[str, str]:
        named = self.settings.get("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT")
        return dict(entry.split(":") for entry in named.split(","))

    def format(self, *options: str) -> None:
        """Uses only the keys that name the node, because `muir format` refuses what the start refuses."""
        settings = {key: value for key, value in self.settings.items() if key in FORMAT_KEYS}
        settings["listener.security.protocol.map"] = ",".join(f"{name}:PLAINTEXT" for name in self.protocols())
        write_settings(self.file, settings)
        if "controller" in settings["process.roles"] and "controller.quorum.voters" not in settings:
            options += ("--standalone",)
        self.format_for(CLUSTER_ID, options)

    def check(self, *arguments: str, **options: Any) -> Prediction:
        return Prediction(self.file, *arguments, env=self.saved(), **options)

    def run_to_end(self, **options: Any) -> subprocess.CompletedProcess[str]:
        return run_muir("broker", self.file, env=self.saved(), **options)

    def command(self) -> list[str]:
        """Has no overrides, because the settings are in the file."""
        return [muir_program(), "broker", str(self.file)]

    def launch(self, outlives_us: bool = False) -> None:
        self.environment = self.saved()
        self.log.write_bytes(b"")
        super().launch(outlives_us)

    def has_started(self) -> bool:
        assert self.process and self.process.poll() is None, self.log.read_text()
        return "Kafka Server started" in self.log.read_text()

    def wait_until_it_responds(self) -> None:
        """Sends ApiVersions to every listener."""
        eventually(f"the start in {self.log}", self.has_started, SECONDS_MAX)
        for listener in self.settings["listeners"].split(","):
            connection = socket.create_connection(("127.0.0.1", int(listener.rsplit(":", 1)[1])), SECONDS_MAX)
            if self.protocols()[listener.split(":")[0]].endswith("SSL"):
                tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                tls.load_verify_locations(STORES / "ca.pem")
                tls.load_cert_chain(STORES / "chain.pem", STORES / "key.pem")
                connection = tls.wrap_socket(connection, server_hostname="localhost")
            with connection, connection.makefile("rb") as response:
                connection.sendall(struct.pack(">ihhih", 10, 18, 0, 7, -1))
                assert struct.unpack(">iih", response.read(10))[1:] == (7, 0), listener

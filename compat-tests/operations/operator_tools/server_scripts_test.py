#!/usr/bin/env python3
# test compat/tools/server-scripts tier=deep seconds=300
"""The installed scripts with Kafka's names format, start and stop brokers, as an Ansible role calls them.

The test runs in a PID namespace of its own, so that kafka-server-stop.sh sees no broker but those of the test.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from harness.broker_process import SETTINGS, Broker, muir_program
from harness.free_ports import free_ports
from harness.paths import ROOT
from harness.polling import eventually

SCRIPTS = ROOT / "cmake" / "package" / "kafka-scripts"
UNSHARE = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
START, STOP, STORAGE = "kafka-server-start.sh", "kafka-server-stop.sh", "kafka-storage.sh"
SKIPPED = 77


def enter_namespace() -> None:
    if os.getpid() == 1 and sys.argv[1:] == ["inside"]:
        return
    for command in (UNSHARE, [*UNSHARE, "--map-root-user"]):
        if subprocess.run([*command, "true"], capture_output=True, check=False).returncode == 0:
            os.execvp(command[0], [*command, sys.executable, __file__, "inside"])
    print("skipped: no PID namespace may be made here")
    sys.exit(SKIPPED)


class Installation:
    """The layout of the package below `folder`."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.scripts = shutil.copytree(SCRIPTS, folder / "usr/lib/muir/bin")
        (folder / "usr/bin").mkdir()
        (folder / "usr/bin/muir").symlink_to(pathlib.Path(muir_program()).resolve())
        self.environment = {"PATH": "/usr/bin:/bin", "LOG_DIR": str(folder / "the logs")}

    def run(self, script: str, *arguments: str, status: int = 0, **variables: str) -> str:
        done = subprocess.run([self.scripts / script, *arguments], cwd=self.folder, env=self.environment | variables,
                              capture_output=True, text=True, timeout=90, check=False)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def format(self, node_id: int) -> Broker:
        broker = Broker(self.folder / f"node {node_id}")
        broker.directory.mkdir()
        port, controller_port = free_ports(2)
        broker.file.write_text(SETTINGS.format(node_id=node_id, port=port, controller_port=controller_port, data=broker.data))
        self.run(STORAGE, "info", "-c", str(broker.file), status=1)
        command = ["format", "--standalone", "-t", self.run(STORAGE, "random-uuid").strip(), "-c", str(broker.file)]
        self.run(STORAGE, *command)
        assert "already formatted" in self.run(STORAGE, *command, status=1)
        self.run(STORAGE, *command, "--ignore-formatted")
        self.run(STORAGE, "info", "-c", str(broker.file))
        return broker


def check_refusals(installed: Installation) -> None:
    assert "USAGE" in installed.run(START, status=1)
    assert "-loggc" in installed.run(START, "-loggc", "server.properties", status=1)
    assert "--fast" in installed.run(START, "-daemon", "server.properties", "--fast", status=1)
    assert "missing.properties" in installed.run(START, "missing.properties", status=1)
    assert "LOG_DIR" in installed.run(START, "-daemon", "server.properties", status=1, LOG_DIR="/dev/null/logs")
    assert "--all" in installed.run(STOP, "--all", status=1)
    assert "--node-id=" in installed.run(STOP, "--node-id=", status=1)
    assert installed.run(STOP, status=1) == "No kafka server to stop\n"


def check_start_then_stop(installed: Installation) -> None:
    first, second = installed.format(1), installed.format(11)
    first.file.write_text(first.file.read_text() + "node.id = 11\n")
    installed.run(START, "-daemon", "node 1/server.properties", "--override", "node.id=1")
    command = [installed.scripts / START, second.file]
    foreground = subprocess.Popen(command, env=installed.environment, stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    eventually("both brokers respond", lambda: first.answers() and second.answers(), 90)
    assert (installed.folder / "the logs" / "kafkaServer.out").read_text()

    assert "no running broker" in installed.run(STOP, "--process-role=controller")
    assert "no running broker" in installed.run(STOP, "--node-id=2", "--process-role=broker,controller")
    installed.run(STOP, "--node-id=1")
    os.wait()  # The daemon is a child of this process, which is the first of its namespace.
    assert (first.data / ".kafka_cleanshutdown").exists() and second.answers()
    assert installed.run(STOP, "--process-role=broker,controller") == ""
    assert foreground.wait(timeout=90) == 0

    foreground = subprocess.Popen(command, env=installed.environment, stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    eventually("the broker responds", second.answers, 90)
    installed.run(STOP, SIGNAL="KILL")
    assert foreground.wait(timeout=90) == -9


def main() -> None:
    enter_namespace()
    with tempfile.TemporaryDirectory() as name:
        installed = Installation(pathlib.Path(name))
        check_refusals(installed)
        check_start_then_stop(installed)
    print("the scripts format, start and stop brokers")


if __name__ == "__main__":
    main()

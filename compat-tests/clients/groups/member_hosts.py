"""Processes that run members of groups with one client library, a thread each.

The arguments of a host are BOOTSTRAP HISTORY TOPIC SESSION_MS HEARTBEAT_MS STALL_MS.  It reads the commands
`join MEMBER GROUP PROTOCOL` and `leave MEMBER` from its input, and ends with it.  PROTOCOL is classic (with the range
assignor), cooperative, consumer or share.  The name of a member is its client id.

A consumer commits what it has processed.  A share consumer rejects the records whose offset ends in 9, releases those that
end in 3 on their first delivery, and accepts all others.
"""

import os
import pathlib
import signal
import subprocess
from collections.abc import Callable, Sequence

from harness import toolchains
from harness.broker_process import die_with_parent
from harness.paths import COMPAT, HARNESS
from harness.test_cache import kafka_jars, made_once, python_environment, step

HERE = pathlib.Path(__file__).resolve().parent


def java_command(main_class: str) -> list[str]:
    """Runs a class of java/, which may use those of compat-tests/harness/java."""
    shared = HARNESS / "java"
    jars, sources = kafka_jars(shared), sorted((HERE / "java").glob("*.java"))

    def build(folder: pathlib.Path) -> None:
        step("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-Xlint:all", "-Werror", "-d", folder, "-cp", f"{jars}/*",
             "-sourcepath", shared / "src", *sources)
    classes = made_once("groups-classes", [shared / "pom.xml", *sorted(shared.rglob("*.java")), *sources], build)
    return ["java", "-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Dlog.level={os.environ.get('LOG_LEVEL', 'off')}",
            f"-Dlog4j2.configurationFile={shared / 'log4j2.properties'}", "-cp", f"{classes}:{jars}/*", f"muir.compat.{main_class}"]


def librdkafka_command() -> list[str]:
    """Debian's librdkafka has neither KIP-848 nor share groups, so this is the one inside confluent-kafka."""
    environment = python_environment("ecosystem-python", COMPAT / "clients/ecosystem/python/requirements.txt")
    return [str(environment / "bin" / "python"), str(HERE / "librdkafka_members.py")]


def franz_go_command() -> list[str]:
    module = COMPAT / "clients" / "ecosystem" / "go"

    def build(folder: pathlib.Path) -> None:
        environment = {**os.environ, "GOFLAGS": "-mod=readonly", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
        step(toolchains.go(), "build", "-trimpath", "-o", f"{folder}/", "./members", cwd=module, env=environment)
    return [str(made_once("groups-go", [module / "go.sum", module / "members" / "main.go"], build) / "members")]


COMMANDS: dict[str, Callable[[], list[str]]] = {
    "java": lambda: java_command("Members"), "librdkafka": librdkafka_command, "franz-go": franz_go_command}


class Host:
    """One such process.  It starts with its first command, and again with the first one after kill()."""

    def __init__(self, client: str, arguments: Sequence[str], log: pathlib.Path) -> None:
        self.client, self.log = client, log
        self.command = [*COMMANDS[client](), *arguments]
        self.process: subprocess.Popen[bytes] | None = None
        self.is_paused = False

    def send(self, *words: str) -> None:
        if not self.process:
            with self.log.open("ab") as log:
                self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=log, stderr=log, bufsize=0,
                                                preexec_fn=die_with_parent)
        assert self.process.stdin
        self.process.stdin.write(" ".join(words).encode() + b"\n")

    def set_paused(self, is_paused: bool) -> None:
        assert self.process
        self.process.send_signal(signal.SIGSTOP if is_paused else signal.SIGCONT)
        self.is_paused = is_paused

    def expect_alive(self) -> None:
        assert not self.process or self.process.poll() is None, f"the process of {self.log.stem} has ended"

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.communicate()
        self.process, self.is_paused = None, False

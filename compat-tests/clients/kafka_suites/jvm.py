"""Compiles the Java harness, and runs it in a JVM with its own network and process namespaces."""

import dataclasses
import os
import pathlib
import subprocess
import tempfile
import zipfile
from collections.abc import Collection, Iterator, Sequence

from clients.kafka_suites.results import CRASH, Result, parse
from clients.suites.suite import lines_of
from harness.broker_process import default_kind, muir_program
from harness.paths import HARNESS
from harness.test_cache import kafka_jars, made_once, step

HERE = pathlib.Path(__file__).resolve().parent
SERVER_JARS = HERE / "server_jars"
CLIENT_JARS = HERE / "client_jars"
SECONDS_MAX = 3 * 3600
LOW_CPU_OPTIONS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")
# Tests use fixed ports and the names of other hosts, so they get only a loopback interface.  No process outlives this one.
IN_NAMESPACES = ("setpriv", "--pdeathsig", "KILL",
                 "unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child", *(["--map-root-user"] if os.geteuid() else []),
                 "sh", "-c", 'ip link set lo up && "$@"; exit', "sh")


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str
    artifacts: Sequence[str]
    kind: str  # See Discovery.java.
    runs_min: int  # Excluded and disabled tests do not count.
    only: Sequence[str] = ()


@dataclasses.dataclass(frozen=True)
class Jvm:
    """Suites that share one JVM, which runs `jobs` tests at a time."""

    name: str
    pom_folder: pathlib.Path
    jobs: int
    suites: Sequence[Suite]
    part: int = 0  # Several JVMs can divide the methods of the same suites among them.
    parts: int = 1

    def run(self, folder: pathlib.Path, selected: Collection[str], excluded: Collection[str], is_verbose: bool) -> Iterator[Result]:
        """Yields each result as its test ends.  All tests run if none is selected.  The logs go to `folder`."""
        folder.mkdir(parents=True)
        for file, names in (("selected.txt", selected), ("excluded.txt", excluded)):
            (folder / file).write_text("".join(f"{name}\n" for name in names), encoding="utf-8")
        has_ended = False
        with tempfile.TemporaryDirectory(prefix="kafka-suites-", ignore_cleanup_errors=True) as data:
            command = self._command(folder, pathlib.Path(data).resolve(), is_verbose)
            for line in lines_of(command, SECONDS_MAX, folder / "results.log", cwd=data):
                has_ended |= line == "END"
                if result := parse(line):
                    yield result
        if not has_ended:
            yield Result(CRASH, self.suites[0].name, f"the JVM {self.name}", f"ended early; see {folder / 'results.log'}")

    def _command(self, folder: pathlib.Path, data: pathlib.Path, is_verbose: bool) -> list[str]:
        jars, classes = kafka_jars(self.pom_folder), compiled_harness(self.pom_folder)
        properties = {
            "java.io.tmpdir": data,
            "jdk.attach.allowAttachSelf": True,
            "log4j2.configurationFile": HERE / "java" / "log4j2.properties",
            "suites.log": folder / "clients.log",
            "suites.level": "debug" if is_verbose else "error",
            "suites.part": self.part,
            "suites.parts": self.parts,
            "suites.keep": is_verbose,
            "suites.muir": pathlib.Path(muir_program()).resolve(),
            "suites.released.levels": self.pom_folder == SERVER_JARS,
            "suites.kafka.libs": kafka_jars(HARNESS / "java") if default_kind() == "kafka" else "",
            "suites.classes": classes,
        }
        command = [*IN_NAMESPACES, "java", "-Xms1g", "-Xmx2g", *LOW_CPU_OPTIONS, "-XX:ReservedCodeCacheSize=200m",
                   f"-javaagent:{classes}/agent.jar", "--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
                   *(f"-D{key}={value}" for key, value in properties.items()),
                   "-cp", f"{classes}:{jars}/*", "muir.suites.RunTests", str(folder), str(self.jobs)]
        for suite in self.suites:
            for artifact in suite.artifacts:
                [jar] = jars.glob(f"{artifact}-[0-9]*-test.jar")
                command += [suite.name, str(jar), suite.kind, ",".join(suite.only)]
        return command


def can_make_namespaces() -> bool:
    return subprocess.run(["env", *IN_NAMESPACES, "true"], check=False).returncode == 0


def compiled_harness(pom_folder: pathlib.Path) -> pathlib.Path:
    sources = sorted((HERE / "java").glob("*.java"))

    def compile_into(folder: pathlib.Path) -> None:
        step("javac", *(f"-J{option}" for option in LOW_CPU_OPTIONS), "-proc:none", "-Xlint:all,-path", "-Werror", "-d", folder,
             "-cp", f"{kafka_jars(pom_folder)}/*", *sources)
        with zipfile.ZipFile(folder / "agent.jar", "w") as jar:
            jar.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\nPremain-Class: muir.suites.Agent\nCan-Retransform-Classes: true\n")
            jar.writestr("META-INF/services/org.junit.jupiter.api.extension.Extension", "muir.suites.ClusterExtension\n")
    return made_once("kafka-suites-classes", [pom_folder / "pom.xml", *sources], compile_into)

"""The Java suites' class paths: Apache Kafka's jars with its tests, and the harness of java/src."""

import pathlib

from harness.paths import COMPAT, HARNESS
from harness.test_cache import kafka_jars, made_once, step

SMOKE = COMPAT / "clients" / "suites" / "smoke"  # Programs and tools of the release that Muir follows.
INTEGRATION = COMPAT / "clients" / "suites" / "java"  # The newest integration tests, which may be of an earlier release.
LOG_SETTINGS = HARNESS / "java" / "log4j2.properties"


def jars(folder: pathlib.Path) -> pathlib.Path:
    return kafka_jars(folder)


def harness() -> pathlib.Path:
    sources = sorted((INTEGRATION / "src").rglob("*.java"))
    services = INTEGRATION / "src" / "META-INF"

    def compile_into(folder: pathlib.Path) -> None:
        step("javac", "-Xlint:all,-processing,-path", "-Werror", "-d", folder, "-cp", f"{jars(INTEGRATION)}/*", *sources)
        step("cp", "-r", services, folder)
    return made_once("suites-classes", [INTEGRATION / "pom.xml", *sources], compile_into)


def java(folder: pathlib.Path, *arguments: str, memory: str = "512m", path: tuple[pathlib.Path, ...] = ()) -> list[str]:
    """The command that runs a class on the jars of `folder`, behind those of `path`."""
    classes = ":".join([*map(str, path), f"{jars(folder)}/*"])
    return ["java", f"-Xmx{memory}", "-XX:TieredStopAtLevel=1", "-XX:+EnableDynamicAgentLoading", "-Dlog.level=error",
            f"-Dlog4j2.configurationFile={LOG_SETTINGS}",
            f"-Dlog4j.configurationFile={LOG_SETTINGS}", "-cp", classes, *arguments]

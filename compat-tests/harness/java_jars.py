"""The class paths and commands of Java programs that use Apache Kafka's jars."""

import pathlib

from harness.paths import COMPAT, HARNESS
from harness.test_cache import kafka_jars

SMOKE = COMPAT / "clients" / "suites" / "smoke"  # Programs and tools of the release that Muir follows.
LOG_SETTINGS = HARNESS / "java" / "log4j2.properties"


def jars(folder: pathlib.Path) -> pathlib.Path:
    return kafka_jars(folder)


def java(folder: pathlib.Path, *arguments: str, memory: str = "512m", path: tuple[pathlib.Path, ...] = ()) -> list[str]:
    """The command that runs a class on the jars of `folder`, behind those of `path`."""
    classes = ":".join([*map(str, path), f"{jars(folder)}/*"])
    return ["java", f"-Xmx{memory}", "-XX:TieredStopAtLevel=1", "-XX:+EnableDynamicAgentLoading", "-Dlog.level=error",
            f"-Dlog4j2.configurationFile={LOG_SETTINGS}",
            f"-Dlog4j.configurationFile={LOG_SETTINGS}", "-cp", classes, *arguments]

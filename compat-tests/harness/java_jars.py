"""The Java suites' class paths: Apache Kafka's jars with its tests, and the harness of java/src."""

import pathlib

from test_cache import kafka_jars, made_once, step

HERE = pathlib.Path(__file__).resolve().parent
SMOKE = HERE / "smoke"  # Programs and tools of the release that Muir follows.
INTEGRATION = HERE / "java"  # The newest integration tests, which may be of an earlier release.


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
            f"-Dlog4j2.configurationFile={HERE.parent}/java/log4j2.properties",
            f"-Dlog4j.configurationFile={HERE.parent}/java/log4j2.properties", "-cp", classes, *arguments]

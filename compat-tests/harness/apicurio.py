"""Apicurio Registry, which also has the API of Confluent's schema registry."""

import pathlib

from harness import toolchains
from harness.free_ports import free_ports
from harness.paths import HARNESS
from harness.test_cache import unpacked_archive


def unpacked() -> pathlib.Path:
    return unpacked_archive("ecosystem-apicurio", HARNESS / "apicurio_archive")


def server(folder: pathlib.Path, storage: dict[str, str]) -> tuple[str, list[str]]:
    """Returns the URL of the API and the command that serves it.  Without `storage` settings the schemas are in memory."""
    port, management_port = free_ports(2)
    settings = {**storage, "quarkus.http.host": "127.0.0.1", "quarkus.http.port": port, "quarkus.management.host": "127.0.0.1",
                "quarkus.management.port": management_port, "quarkus.otel.sdk.disabled": "true", "java.io.tmpdir": folder}
    command = [str(toolchains.java_21()), "-Xmx384m", "-XX:TieredStopAtLevel=1", *(f"-D{key}={value}" for key, value in settings.items()),
               "-jar", str(unpacked() / "quarkus-run.jar")]
    return f"http://127.0.0.1:{port}/apis/ccompat/v7", command

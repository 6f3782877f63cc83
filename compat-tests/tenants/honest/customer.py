"""Runs the applications of the honest tenant, and counts what they report.

Each line of their output is `APPLICATION wrote|read BYTES NUMBER`, `APPLICATION error TEXT` or `APPLICATION stopped`.
"""

import collections
import json
import pathlib
import subprocess
import threading
import time
from typing import IO

from harness.broker_process import die_with_parent
from harness.java_jars import SMOKE, jars, java
from harness.paths import COMPAT
from harness.security.logins import OAUTH_LOGIN_HANDLER, OAUTH_MODULE
from harness.test_cache import made_once, python_environment, step
from tenants.honest.host import PASSWORD, Host

HERE = pathlib.Path(__file__).parent
WRITERS = {"java-producer", "rdkafka-producer", "rdkafka-jobs"}
# Each reader must get all records of this writer.
SOURCES = {"streams": "java-producer", "java-consumer": "java-producer", "rdkafka-consumer": "java-producer",
           "java-replay": "rdkafka-producer"}


def install_clients() -> tuple[pathlib.Path, pathlib.Path]:
    """Returns the Java classes, and a Python that has librdkafka."""
    source = HERE / "Applications.java"
    classes = made_once("honest-classes", [SMOKE / "pom.xml", source], lambda folder: step(
        "javac", "-proc:none", "-Xlint:all,-path", "-Werror", "-d", folder, "-cp", f"{jars(SMOKE)}/*", source))
    return classes, python_environment("ecosystem-python", COMPAT / "clients/ecosystem/python/requirements.txt") / "bin/python"


def java_settings(host: Host) -> list[str]:
    """Returns the settings for SCRAM and those for OAuth."""
    common = {"bootstrap.servers": host.tenant_bootstrap(), "security.protocol": "SASL_SSL", "ssl.truststore.type": "PEM",
              "ssl.truststore.location": host.authority.certificate}
    module = "org.apache.kafka.common.security.scram.ScramLoginModule"
    scram = {"sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": f'{module} required username="admin" password="{PASSWORD}";'}
    oauth = {"sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": f'{OAUTH_MODULE} required clientId="shop" clientSecret="{PASSWORD}";',
             "sasl.login.callback.handler.class": OAUTH_LOGIN_HANDLER, "sasl.oauthbearer.token.endpoint.url": host.token_url}
    return ["".join(f"{key}={value}\n" for key, value in (common | login).items()) for login in (scram, oauth)]


def librdkafka_settings(host: Host) -> list[str]:
    common = {"bootstrap.servers": host.tenant_bootstrap(), "security.protocol": "SASL_SSL",
              "ssl.ca.location": str(host.authority.certificate)}
    scram = {"sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "admin", "sasl.password": PASSWORD}
    oauth = {"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.client.id": "shop",
             "sasl.oauthbearer.client.secret": PASSWORD, "sasl.oauthbearer.token.endpoint.url": host.token_url}
    return [json.dumps(common | login) for login in (scram, oauth)]


class Customer:
    def __init__(self, host: Host) -> None:
        self.folder = host.folder
        self.bytes: collections.Counter[str] = collections.Counter()  # By "wrote" and "read".
        self.records: dict[tuple[str, str], set[str]] = collections.defaultdict(set)  # By application and event.
        self.errors: list[str] = []
        self.stopped: set[str] = set()
        self.lock = threading.Lock()
        classes, python = install_clients()
        allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={host.token_url}"
        self.processes = [
            self.start("java", java(SMOKE, allowed, "-XX:+UseSerialGC", "-Dlog.level=warn", "Applications", path=(classes,)),
                       java_settings(host), str(self.folder / "streams")),
            self.start("librdkafka", [str(python), str(HERE / "librdkafka_applications.py")], librdkafka_settings(host))]

    def start(self, name: str, command: list[str], settings: list[str], *more: str) -> "subprocess.Popen[str]":
        files = [self.folder / f"{name}-{number}.settings" for number in range(len(settings))]
        for file, text in zip(files, settings, strict=True):
            file.write_text(text)
        with (self.folder / f"{name}.log").open("w") as log:
            process = subprocess.Popen([*command, *files, *more], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
                                       preexec_fn=die_with_parent)
        threading.Thread(target=self.count, args=(name, process.stdout), daemon=True).start()
        return process

    def count(self, name: str, output: IO[str]) -> None:
        for line in output:
            with self.lock:
                match line.split():
                    case [application, "wrote" | "read" as event, size, number]:
                        self.bytes[event] += int(size)
                        self.records[application, event].add(number)
                    case [application, "stopped"]:
                        self.stopped.add(application)
                    case _:
                        self.errors.append(line.strip())
                        print(time.strftime("%T"), line.strip()[:400], flush=True)
        self.errors.append(f"the process of {name} has ended")

    def stop_writing(self) -> None:
        for process in self.processes:
            print(file=process.stdin, flush=True)

    def unread_records(self) -> dict[str, int]:
        with self.lock:
            return {reader: len(self.records[writer, "wrote"] - self.records[reader, "read"]) for reader, writer in SOURCES.items()}

    def progress(self) -> str:
        return f"unread records: {self.unread_records()}; jobs done: {len(self.records['rdkafka-jobs', 'wrote'])}"

    def has_finished(self) -> bool:
        return self.stopped == WRITERS and not any(self.unread_records().values())

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

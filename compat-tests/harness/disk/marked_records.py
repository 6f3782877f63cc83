"""Records that can be recognized in any file, written and read by kcat; and the keys of a tenant."""

import os
import pathlib
import secrets
import subprocess
from collections.abc import Sequence

from harness import commands
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.raw_connection import RawConnection
from harness.schema_client import call_once

TENANT = "acme"
TOPIC = f"{TENANT}_aes_orders"
MARK = "MARKED"  # Every key, value and header contains it.
SECONDS_MAX = 120
LARGE_RECORDS = ("-X", "message.max.bytes=8000000")


def marked(numbers: range, keys: int = 1_000_000) -> list[str]:
    """Returns records as lines KEY:VALUE."""
    return [f"{MARK}-key-{number % keys}:{MARK}-value-{number}" for number in numbers]


def kcat(address: str, *options: str, text: str = "") -> str:
    return commands.kcat(address, *LARGE_RECORDS, *options, text=text)


def write(address: str, topic: str, lines: Sequence[str], *options: str) -> None:
    kcat(address, "-P", "-t", topic, "-K:", "-H", f"{MARK}-name={MARK}-header", *options, text="\n".join(lines) + "\n")


def read(address: str, topic: str, *options: str) -> list[str]:
    """Returns all committed records.  The client checks their CRCs."""
    lines = kcat(address, "-C", "-e", "-t", topic, "-X", "check.crcs=true", "-X", "fetch.wait.max.ms=10",
                 "-f", "%h %k:%s\\n", *options).splitlines()
    header = f"{MARK}-name={MARK}-header "
    assert all(line.startswith(header) for line in lines)
    return [line.removeprefix(header) for line in lines]


def files_with_marks(folder: pathlib.Path) -> list[pathlib.Path]:
    found = []
    for directory, _, names in os.walk(folder):
        for path in (pathlib.Path(directory, name) for name in names):
            try:
                found += [path] if MARK.encode() in path.read_bytes() else []
            except FileNotFoundError:  # The broker has just removed it.
                pass
    return found


def new_key(folder: pathlib.Path, tenant: str = TENANT) -> pathlib.Path:
    folder.mkdir(exist_ok=True)
    (folder / "new").write_text(secrets.token_hex(32) + "\n")
    return (folder / "new").replace(folder / f"{tenant}.key")


def key_settings(folder: pathlib.Path) -> dict[str, str]:
    return {"muir.encryption.key.dir": str(folder), "muir.encryption.key.refresh.ms": "100"}


def tenant_listener(operator_address: str, others: str = "", protocol: str = "PLAINTEXT") -> tuple[str, dict[str, str]]:
    """Returns the address of a new listener TENANT, and the settings that add it.  `others` are not advertised."""
    address = f"127.0.0.1:{free_ports(1)[0]}"
    advertised = f"PLAINTEXT://{operator_address},TENANT://{address}"
    return address, {"listeners": advertised + others, "advertised.listeners": advertised, "muir.tenants.listeners": "TENANT",
                     "listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TENANT:{protocol}"}


def create_tenant(address: str, name: str, *settings: str) -> subprocess.CompletedProcess[str]:
    return try_muir("tenant", "create", name, "-b", address, *(word for setting in settings for word in ("--set", setting)))


def create_topic_on(address: str, topic: str, replicas: Sequence[int]) -> int:
    """Creates a topic with one partition on these brokers.  Returns the error code."""
    assignments = [{"partition_index": 0, "broker_ids": replicas}]
    topics = [{"name": topic, "num_partitions": -1, "replication_factor": -1, "assignments": assignments}]
    with RawConnection(address, SECONDS_MAX) as connection:
        return call_once(connection, "CreateTopics", 2, topics=topics, timeout_ms=30000).topics[0].error_number


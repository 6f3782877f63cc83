#!/usr/bin/env python3
"""Writes what compat-tests/storage/disk/released_test.py opens: a small data directory of every kind of state, made by the broker
that $MUIR names.

  MUIR=PROGRAM write_released.py NAME      writes NAME.tar.xz beside this file

Run it once for each released version whose files differ from those of the version before, with that version's program.
"""

import pathlib
import subprocess
import sys
import tarfile
import tempfile

from harness.disk.remote import JAVA, Remote
from harness.polling import eventually
from storage.disk.compression_types import CODECS
from storage.disk.released.released_directory import ALICE, OPEN_TOPIC, ReleasedDirectory

HERE = pathlib.Path(__file__).resolve().parent
KEEP = "retention.ms=-1"  # The records get older than any other limit.
COMPACTION_SECONDS_MAX = 60
ROLL_MS = 60_000


def tool(address: str, main_class: str, *arguments: str) -> None:
    subprocess.run([JAVA, "-J-Dlog.level=off", main_class, "--bootstrap-server", address, *arguments], check=True,
                   stdout=subprocess.DEVNULL, timeout=60)


def write_security(address: str) -> None:
    acls = "org.apache.kafka.tools.AclCommand"
    tool(address, acls, "--add", "--allow-principal", "User:alice", "--operation", "Read", "--topic", "codec-", "--resource-pattern-type",
         "prefixed")
    tool(address, acls, "--add", "--deny-principal", "User:*", "--deny-host", "192.0.2.7", "--operation", "All", "--cluster")
    tool(address, acls, "--add", "--allow-principal", "User:bob", "--operation", "Read", "--group", "readers")
    configs = "org.apache.kafka.tools.ConfigCommand"
    for credential in ("SCRAM-SHA-256=[iterations=8192,", "SCRAM-SHA-512=["):
        tool(address, configs, "--alter", "--entity-type", "users", "--entity-name", ALICE.name, "--add-config",
             f"{credential}password={ALICE.password}]")
    tool(address, configs, "--alter", "--entity-type", "users", "--entity-name", "bob", "--entity-type", "clients", "--entity-default",
         "--add-config", "producer_byte_rate=1048576,request_percentage=50")
    tool(address, configs, "--alter", "--entity-type", "ips", "--entity-name", "192.0.2.8", "--add-config", "connection_creation_rate=20")


def write_compacted(remote: Remote, directory: ReleasedDirectory, address: str) -> None:
    """Returns when the cleaner has been over the closed segments."""
    remote.ask("topic", address, "compacted", 1, "cleanup.policy=compact", f"segment.ms={ROLL_MS}",
               "min.cleanable.dirty.ratio=0.01", "delete.retention.ms=9000000000000")
    for seed in range(4):  # Each is so much younger than the one before that it begins a segment.
        remote.ask("record", address, directory.folder / "keyed", "compacted", 1, 60, seed, 12, (3 - seed) * 10 * ROLL_MS)
    checkpoints = [folder / "cleaner-offset-checkpoint" for folder in directory.log_dirs]
    eventually("the compacted topic is cleaned", lambda: any(path.exists() and "compacted 0" in path.read_text() for path in checkpoints),
               COMPACTION_SECONDS_MAX)


def write_state(remote: Remote, directory: ReleasedDirectory, address: str) -> None:
    for number, codec in enumerate(CODECS):
        remote.ask("topic", address, f"codec-{codec}", 2, KEEP)
        remote.ask("write", address, f"codec-{codec}", 2, 16, number, f"compression.type={codec}")
    remote.ask("topic", address, OPEN_TOPIC, 3, KEEP, "max.message.bytes=2000000")
    remote.ask("write", address, OPEN_TOPIC, 3, 12, 99)
    remote.ask("topic", address, "truncated", 1, KEEP)
    remote.ask("write", address, "truncated", 1, 20, 98)
    remote.ask("truncate", address, "truncated", 7)
    remote.ask("topic", address, "deleted", 1)
    remote.ask("delete", address, "deleted")
    remote.ask("commit", address, "readers", "codec-none", 2, 5)
    remote.ask("alter", address, "broker", "-", "log.cleaner.backoff.ms=2000")
    write_compacted(remote, directory, address)
    write_security(address)


def main(name: str) -> None:
    with tempfile.TemporaryDirectory(prefix="released-") as folder, Remote() as remote:
        directory = ReleasedDirectory(pathlib.Path(folder))
        directory.format()
        with directory.broker(**{"log.cleaner.backoff.ms": "200", "log.initial.task.delay.ms": "100"}) as broker:
            write_state(remote, directory, broker.address)
        # Read back after a restart, without a cleaner: this is what later versions are held to.
        with directory.broker(**{"log.cleaner.enable": "false"}) as broker:
            remote.ask("dump", broker.address, directory.served)
            remote.ask("security", broker.address, directory.security)
        with tarfile.open(HERE / f"{name}.tar.xz", "w:xz") as archive:
            for path in (*directory.log_dirs, directory.served, directory.security):
                archive.add(path, path.name)


if __name__ == "__main__":
    main(sys.argv[1])

"""A cluster that keeps what is deleted."""

import json
import pathlib
import secrets
import subprocess
import tempfile
import unittest
import unittest.mock
from typing import Any

from harness.cluster.link_side import Side
from harness.commands import try_muir
from harness.polling import eventually

KEEPING = {"muir.undelete.retention.ms": "86400000", "log.retention.check.interval.ms": "200", "log.initial.task.delay.ms": "0"}


class Keeping(unittest.TestCase):
    def start(self, size: int = 1, settings: dict[str, str] | None = None, tenant: tuple[str, ...] = (), is_tiered: bool = False,
              controllers: int = 0) -> Side:
        """With `tenant`, the commands and requests are those of the tenant acme, which has these settings."""
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="undelete-")))
        keys = KEEPING | (settings or {})
        if tenant:
            (self.folder / "keys").mkdir()
            (self.folder / "keys/acme.key").touch(0o600)
            (self.folder / "keys/acme.key").write_text(secrets.token_hex(32))
            keys["muir.encryption.key.dir"] = str(self.folder / "keys")
        if is_tiered:
            (self.folder / "store").mkdir()
            keys |= {"remote.log.storage.system.enable": "true", "muir.tiered.url": f"file://{self.folder}/store",
                     "remote.log.manager.task.interval.ms": "100"}
        self.side = Side(self.folder / "nodes", "muir", size, keys, bool(tenant), controllers)
        self.enterContext(self.side.cluster)
        if tenant:
            self.side.muir("tenant", "create", "acme", *(f"--set={one}" for one in ("listeners=TENANT", *tenant)))
        self.side.wait_for_brokers()
        return self.side

    def use_disk(self, free_mib: int) -> None:
        """Puts the nodes that start from now on onto a disk of 500 MiB.  Kept logs leave 50 MiB of it free if they can."""
        disk = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=500m", "none", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        subprocess.run(["fallocate", "-l", f"{500 - free_mib}M", f"{disk}/ballast"], check=True)
        self.enterContext(unittest.mock.patch("tempfile.tempdir", disk))

    def command(self, *arguments: str) -> "subprocess.CompletedProcess[str]":
        return try_muir(*arguments, "-b", self.side.client_bootstrap)

    def topic(self, *arguments: str) -> Any:
        done = self.command("topic", *arguments, "--output", "json")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def refused(self, words: str, *arguments: str) -> None:
        done = self.command(*arguments)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(words, done.stderr)

    def delete(self, name: str) -> None:
        self.topic("delete", name, "--yes")
        eventually("the topic is gone", lambda: name not in self.side.topics())

    def values(self, name: str) -> list[str]:
        return self.command("consume", "-t", name, "-e", "-X", "isolation.level=read_committed", "-f", r"%o=%s\n").stdout.split()

    def problems(self) -> dict[str, str]:
        return {one["name"]: one["problem"] for one in self.topic("deleted")["deletions"]}

    def kept(self, pattern: str = "*") -> list[pathlib.Path]:
        return [path for node in self.side.nodes for path in pathlib.Path(node.data).glob(f"{pattern}-stray")]

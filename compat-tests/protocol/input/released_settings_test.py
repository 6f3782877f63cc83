#!/usr/bin/env python3
# test compat/released-settings tier=deep seconds=120
"""Flags and configuration keys of released versions still work.

compat-tests/storage/disk/released holds each version's keys with a value.  A later broker starts with all of them, and knows them.
"""

import pathlib
import tempfile
import unittest

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.paths import COMPAT

RELEASED = COMPAT / "storage" / "disk" / "released"


def run(*arguments: str, folder: str, status: int = 0) -> str:
    done = try_muir(*arguments, cwd=folder)
    if done.returncode != status:
        raise AssertionError(f"muir {' '.join(arguments)} ended with {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


class Released(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="released-settings-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def test_keys_are_known_and_accepted(self) -> None:
        for released in sorted(RELEASED.glob("*.properties")):
            with self.subTest(released.name):
                broker = Broker(pathlib.Path(self.folder) / released.stem, "muir")
                broker.format()
                with broker.file.open("a") as settings:
                    settings.write(released.read_text())
                with broker:
                    unknown = [line for line in broker.log.read_text().splitlines() if "nknown" in line]
                self.assertEqual(unknown, [])

    def test_flags_of_format(self) -> None:
        broker = Broker(pathlib.Path(self.folder) / "format", "muir")
        broker.format()
        meta = dict(line.split("=", 1) for line in (broker.data / "meta.properties").read_text().splitlines() if "=" in line)
        cluster = ("-t", meta["cluster.id"])
        run("format", "--config", str(broker.file), "--cluster-id", cluster[1], "--standalone", "--ignore-formatted", folder=self.folder)
        more = (("-s", "-S", "SCRAM-SHA-256=[name=a,password=b]", "--add-scram", "SCRAM-SHA-512=[name=a,password=b]"),
                ("-s", "--release-version", "4.3", "--feature", "group.version=1"), ("-s", "-r", "4.3-IV0"), ("-N",))
        for number, flags in enumerate(more):
            with self.subTest(flags):
                file = pathlib.Path(self.folder) / f"{number}.properties"
                file.write_text(broker.file.read_text().replace(str(broker.data), str(broker.data) + str(number)))
                run("format", "-c", str(file), *cluster, *flags, folder=self.folder)

    def test_flags_of_the_other_commands(self) -> None:
        self.assertEqual(len(run("random-uuid", folder=self.folder).strip()), 22)
        self.assertIn("policy", run("config", "--protected", folder=self.folder))
        self.assertTrue(run("--version", folder=self.folder).startswith("muir "))
        broker = Broker(pathlib.Path(self.folder) / "commands", "muir", {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"})
        with broker:
            explain = ("acl", "explain", "--bootstrap-server", broker.address, "--principal", "User:a", "--operation", "Read",
                       "--resource", "topic:t")
            self.assertIn("DENIED", run(*explain, "--host", "127.0.0.1", "--config", str(broker.file), folder=self.folder, status=1))
            load = ("bench", "-b", broker.address, "-t", "load", "--create-topic", "1", "--delete-topic", "-d", "0.2", "--json")
            for mode in (("-m", "produce", "-z", "lz4", "-a", "all", "-s", "100", "--records-per-request", "2", "--idempotent"),
                         ("-m", "both", "-k", "3", "-c", "1", "--in-flight", "2", "-r", "50", "-w", "0.1", "--compressible", "0.1")):
                with self.subTest(mode):
                    self.assertIn("{", run(*load, *mode, folder=self.folder))


if __name__ == "__main__":
    unittest.main()

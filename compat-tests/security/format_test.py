#!/usr/bin/env python3
# test compat/format-command tier=deep seconds=180
"""`format`: options that contradict each other, initial SCRAM users, and who may read the files with credentials."""

import pathlib
import stat
import subprocess
import tempfile
import unittest

from harness.broker_process import START_SECONDS_MAX, Broker, command_of, default_kind, new_cluster_id
from harness.security.sasl_broker import SaslBroker

CONTROLLER = "127.0.0.1:9093:JEXY6aqzQY-32P5TStzaFg"
STANDALONE, JOIN, VOTERS = ["--standalone"], ["--no-initial-controllers"], ["--initial-controllers", f"1@{CONTROLLER}"]

DYNAMIC = """\
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:9093
"""
STATIC = DYNAMIC.replace("controller.quorum.bootstrap.servers=", "controller.quorum.voters=1@")


def scram(credential: str) -> list[str]:
    return [*STANDALONE, "--add-scram", f"SCRAM-SHA-256=[{credential}]"]


class Format(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="format-")))

    def format(self, settings: str, options: list[str]) -> subprocess.CompletedProcess[str]:
        """Formats a new directory; a refusal must leave none."""
        data = self.folder / "data"
        self.assertFalse(data.exists())
        file = self.folder / "server.properties"
        file.write_text(f"{settings}log.dirs={data}\n")
        command = [*command_of(default_kind())[0], "-t", new_cluster_id(), "-c", str(file), *options]
        done = subprocess.run(command, capture_output=True, text=True, timeout=START_SECONDS_MAX, check=False)
        self.assertEqual((data / "meta.properties").exists(), done.returncode == 0)
        if data.exists():
            data.rename(self.folder / f"data-{len(list(self.folder.iterdir()))}")
        return done

    def assert_refused(self, settings: str, options: list[str], *words: str) -> None:
        with self.subTest(options=options):
            done = self.format(settings, options)
            self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
            said = " ".join((done.stdout + done.stderr).split())  # Kafka's tool justifies its lines.
            for word in words:
                self.assertIn(word, said)

    def test_accepts_one_kind_of_quorum(self) -> None:
        for settings, options in ((DYNAMIC, STANDALONE), (DYNAMIC, JOIN), (DYNAMIC, VOTERS), (STATIC, []), (STATIC, JOIN)):
            with self.subTest(options=options):
                done = self.format(settings, options)
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_refuses_two_kinds_of_quorum(self) -> None:
        for settings in (DYNAMIC, STATIC):
            self.assert_refused(settings, STANDALONE + JOIN, "--standalone", "--no-initial-controllers", "not allowed")
            self.assert_refused(settings, JOIN + STANDALONE, "--standalone", "--no-initial-controllers", "not allowed")
            self.assert_refused(settings, STANDALONE + VOTERS, "--standalone", "--initial-controllers", "not allowed")
            self.assert_refused(settings, VOTERS + JOIN, "--initial-controllers", "--no-initial-controllers", "not allowed")
            self.assert_refused(settings, STANDALONE + JOIN + VOTERS, "not allowed")
        for options in (STANDALONE, VOTERS):
            self.assert_refused(STATIC, options, "You cannot specify controller.quorum.voters")
        self.assert_refused(DYNAMIC, [], "you must specify one of the following")

    def test_refuses_levels_that_contradict_each_other(self) -> None:
        self.assert_refused(DYNAMIC, [*STANDALONE, "--release-version", "4.3", "--feature", "metadata.version=30"],
                            "Use --release-version instead of --feature metadata.version=X")
        self.assert_refused(DYNAMIC, [*STANDALONE, "--feature", "kraft.version=0"], "Cannot set kraft.version to 0")
        self.assert_refused(STATIC, ["--feature", "kraft.version=1"], "Cannot set kraft.version to 1")
        self.assert_refused(DYNAMIC, [*scram("name=a,password=b"), "--release-version", "3.4"], "SCRAM is only supported")

    def test_refuses_empty_passwords(self) -> None:
        for credential in ("name=a,password=", 'name=a,password=""', "password=,name=a", "name=a,password=,iterations=8192",
                           "name=a,saltedpassword=,salt=AAAA"):
            self.assert_refused(DYNAMIC, scram(credential))
        for credential in ("name=a,password= ", "name=a,password=b=c", 'name=a,password="b"', "name=a,saltedpassword=AAAA,salt=AAAA"):
            with self.subTest(credential=credential):
                self.assertEqual(self.format(DYNAMIC, scram(credential)).returncode, 0)


@unittest.skipIf(default_kind() != "muir", "Apache Kafka leaves it to the umask")
class CredentialFiles(unittest.TestCase):
    """Files with SCRAM keys, tokens and passwords of settings are readable by their owner only."""

    def modes(self, broker: Broker) -> dict[str, int]:
        return {str(path.relative_to(broker.data)): stat.S_IMODE(path.stat().st_mode)
                for path in broker.data.rglob("*") if path.is_file()}

    def assert_restricted(self, broker: Broker) -> None:
        modes = self.modes(broker)
        secret = {name: mode for name, mode in modes.items()
                  if name == "bootstrap.checkpoint" or name.startswith("__cluster_metadata-0/")}
        self.assertIn("bootstrap.checkpoint", secret)
        self.assertIn("__cluster_metadata-0/00000000000000000000-0000000000.checkpoint", secret)
        self.assertEqual({name: oct(mode) for name, mode in secret.items() if mode != 0o600}, {})
        self.assertEqual(modes["meta.properties"], 0o644)

    def test_have_mode_0600(self) -> None:
        with tempfile.TemporaryDirectory(prefix="credential-files-") as folder:
            broker = SaslBroker(pathlib.Path(folder) / "broker")
            broker.format()
            self.assert_restricted(broker)
            with broker:
                self.assert_restricted(broker)
            self.assert_restricted(broker)

            # As Apache Kafka and earlier versions leave them.
            for path in broker.data.rglob("*"):
                path.chmod(0o755 if path.is_dir() else 0o644)
            with broker:
                self.assert_restricted(broker)


if __name__ == "__main__":
    unittest.main()

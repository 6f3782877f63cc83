"""The base of the tests that run `muir tiered` on lost and restored clusters."""

import shutil
import subprocess

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.tiered_case import TieredCase


def run_tiered(verb: str, node: Broker, *options: str) -> subprocess.CompletedProcess[str]:
    return try_muir("tiered", verb, str(node.file), *(f"--override={key}={value}" for key, value in node.settings.items()), *options)


class RestoreCase(TieredCase):
    def lose_all_nodes(self) -> None:
        while self.brokers:
            node = self.brokers.pop()
            node.kill()
            shutil.rmtree(node.directory)

    def replace_by_one_node(self, settings: dict[str, str] | None = None, store: dict[str, str] | None = None) -> Broker:
        self.lose_all_nodes()
        node = self.new_broker(settings, store)
        node.format()
        return node

    def restore(self, node: Broker, *options: str) -> str:
        done = run_tiered("restore", node, "--execute", *options)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def tiered(self, verb: str, node: Broker, *options: str, status: int = 0) -> str:
        """Runs a command for the node's running cluster."""
        done = run_tiered(verb, node, "-b", node.address, *options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def take_over(self, node: Broker) -> None:
        self.tiered("take-over", node, "--execute", "--force")

    def assert_rejected(self, node: Broker, reason: str, *options: str) -> None:
        done = run_tiered("restore", node, "--execute", *options)
        self.assertEqual(done.returncode, 1)
        self.assertIn(reason, done.stdout + done.stderr)

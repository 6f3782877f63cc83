#!/usr/bin/env python3
# test compat/state/three-nodes-without-power tier=deep seconds=600
"""What a cluster of three brokers has confirmed about tenants and schemas holds while it returns from a power cut."""

import contextlib
import pathlib
import sys
import tempfile
import time
import unittest

from harness.cluster.cluster import cut_power, start_all
from harness.cluster.link_side import Side
from harness.cluster.machines import LocalMachine
from harness.commands import try_muir
from harness.disk.loop_disk import LoopDisk, is_possible
from harness.polling import eventually
from harness.private_machine import SKIPPED
from harness.registry import ENABLED, Registry, avro_record

PASSWORD = "a-password"
DISK_MIB = 512
WATCHED_SECONDS = 8
SETTINGS = {**ENABLED, "muir.tenants.listeners": "TENANT", "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "replica.high.watermark.checkpoint.interval.ms": "3600000", "muir.election.replica.wait.ms": "1000"}


class ThreeNodes(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="power-cut-")))
        self.disks = [self.enterContext(LoopDisk(folder / f"disk-{number}", DISK_MIB)) for number in range(4)]
        self.side = Side(folder, "muir", 3, SETTINGS, controllers=1, machines=[LocalMachine(disk) for disk in self.disks])
        self.logins = self.side.add_listener("TENANT", "SASL_PLAINTEXT")
        self.nodes = [*self.side.nodes, *self.side.cluster.pure_controllers]
        self.enterContext(self.side.cluster)
        self.side.wait_for_brokers()

    def run_as(self, user: str, node_id: int, *words: str) -> bool:
        return try_muir(*words, "-b", self.logins[node_id], "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=SCRAM-SHA-256",
                        "-X", f"sasl.username={user}", "-X", f"sasl.password={PASSWORD}").returncode == 0

    def logs_in(self, user: str, node_id: int) -> bool:
        return self.run_as(user, node_id, "topic", "list", "--timeout-ms", "1000")

    def add_schema(self, name: str) -> int:
        with contextlib.closing(Registry(self.side.nodes[0].address)) as registry:
            return registry.add(f"{name}-value", avro_record(name, n="long"))

    def test_a_deleted_user_never_logs_in_and_no_schema_id_is_given_twice(self) -> None:
        self.side.muir("tenant", "create", "acme", "--set", "listeners=TENANT", "--set", "super.users=User:admin",
                       "--user", f"admin:{PASSWORD}", "--user", f"leaver:{PASSWORD}")
        ids = [self.add_schema("First")]
        for broker in self.side.nodes:  # A clean stop stores high watermarks, which are too low after the cut.
            broker.stop()
            broker.start()
            self.side.cluster.wait_until_whole("__muir_tenants", 1)
        self.side.cluster.wait_until_whole("_schemas", 1)
        eventually("the user logs in", lambda: all(self.logs_in("leaver", node_id) for node_id in self.logins))
        ids.append(self.add_schema("Second"))
        self.assertTrue(self.run_as("admin", 1, "user", "delete", "leaver"))
        cut_power(self.nodes, self.disks)

        # Each broker leads alone for a while, so its high watermark cannot move.
        self.nodes[-1].start()
        for broker in self.side.nodes:
            broker.start()
            end = time.monotonic() + WATCHED_SECONDS
            while time.monotonic() < end:
                self.assertFalse(self.logs_in("leaver", broker.node_id))
                time.sleep(0.1)
            broker.kill()
        start_all(self.side.nodes)
        eventually("the tenant is served", lambda: all(self.logs_in("admin", node_id) for node_id in self.logins))
        self.assertFalse(any(self.logs_in("leaver", node_id) for node_id in self.logins))
        self.side.cluster.wait_until_whole("_schemas", 1)
        eventually("the registry is loaded", lambda: try_muir("schema", "list", "-b", self.side.bootstrap).returncode == 0)
        self.assertEqual([self.add_schema(name) for name in ("Third", "Second")], [ids[1] + 1, ids[1]])


if __name__ == "__main__":
    if not is_possible():
        sys.exit(SKIPPED)
    unittest.main()

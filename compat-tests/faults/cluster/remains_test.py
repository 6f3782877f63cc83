#!/usr/bin/env python3
# test compat/cluster/remains tier=deep seconds=600
"""The remains of an unclean election stay encrypted, are removed with their tenant, and do not disturb Apache Kafka."""

import pathlib
import unittest
from collections.abc import Sequence

from faults.cluster.replica_steps import ClusterTest, create, elect_unclean, muir
from harness.cluster.cluster import Cluster, Node
from harness.disk.marked_records import (MARK, TENANT, TOPIC, create_tenant, files_with_marks, key_settings, marked, new_key, read,
                                         tenant_listener, write)
from harness.polling import eventually

ROLES = ["broker", "broker", "controller"]
SETTINGS = {"log.retention.check.interval.ms": "100", "log.initial.task.delay.ms": "0", "broker.heartbeat.interval.ms": "200",
            "replica.fetch.backoff.ms": "100", "offsets.topic.replication.factor": "2"}
COMMON, GIVEN_UP, LATER = marked(range(3)), marked(range(3, 6)), marked(range(6, 9))


class EncryptingCluster(Cluster):
    def prepare(self, node: Node, format_options: Sequence[str]) -> None:
        super().prepare(node, format_options)
        if node in self.nodes:
            node.settings = node.settings | key_settings(new_key(node.directory / "keys").parent) | tenant_listener(node.address)[1]


class Remains(ClusterTest):
    def leave_remains(self, *topics: str) -> list[pathlib.Path]:
        """Makes broker 1 give up records of each topic, and returns the directories that have them."""
        first, second = self.cluster.nodes
        for topic in topics:
            create(first, topic, [1, 2])
            write(first.address, topic, COMMON)
        second.stop()
        for topic in topics:
            write(first.address, topic, GIVEN_UP)
        first.stop()
        segment = f"{0:020}.log"
        tails = [(first.data / f"{topic}-0" / segment).read_bytes()[(second.data / f"{topic}-0" / segment).stat().st_size:]
                 for topic in topics]
        second.start()
        for topic in topics:
            elect_unclean(second, topic)
        first.start()
        for topic in topics:
            self.cluster.wait_until_whole(topic, 1, replicas=2)
        remains = [folder for topic in topics for folder in first.data.glob(f"{topic}-0.*-stray")]
        self.assertEqual([file.read_bytes() for folder in remains for file in folder.glob("*.log")], tails)
        return remains

    def test_those_of_an_encrypted_tenant_have_no_plain_text_and_are_removed_with_it(self) -> None:
        first, _ = self.start(SETTINGS, ROLES, EncryptingCluster).nodes
        self.assertEqual(create_tenant(first.address, TENANT, "encryption=true").stderr, "")
        encrypted, plain = self.leave_remains(TOPIC, "plain")
        self.assertEqual({file.parent.name for file in files_with_marks(self.folder)}, {"plain-0", plain.name})
        self.assertIn(MARK, muir("log", "remains", first.data, "--print", plain.name).stdout)
        self.assertNotIn(MARK, muir("log", "remains", first.data, "--print", encrypted.name).stdout)

        deleted = muir("tenant", "delete", TENANT, "--yes", "-b", first.address)
        self.assertEqual(deleted.returncode, 0, deleted.stdout)
        eventually("the remains of the tenant are removed", lambda: not encrypted.exists())
        self.assertTrue(plain.exists())

    def test_apache_kafka_starts_on_a_directory_with_remains(self) -> None:
        first, _ = self.start(SETTINGS, ROLES).nodes
        remains, = self.leave_remains("orders")
        expected = list(COMMON)
        for kind in "kafka", "muir":
            first.stop()
            first.kind = kind
            first.start()
            self.cluster.wait_until_whole("orders", 1, replicas=2)
            self.cluster.lead_by_preference("orders", first)
            write(first.address, "orders", LATER)
            expected += LATER
            self.assertEqual(read(first.address, "orders"), expected, kind)
        printed = muir("log", "remains", first.data, "--print", remains.name).stdout
        self.assertEqual([line.split()[-1] for line in printed.splitlines() if "payload" in line],
                         [record.split(":")[1] for record in GIVEN_UP])


if __name__ == "__main__":
    unittest.main()

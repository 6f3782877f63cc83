#!/usr/bin/env python3
# test compat/cluster/returning_nodes tier=deep seconds=600
"""A node that returns late, with an old disk or as a copy destroys nothing."""

import re
import shutil
import time
import unittest

from faults.cluster.replica_steps import THREE_BROKERS, ClusterTest, append, consume, crash, create, leader_of, muir, wait_for_line
from harness.cluster.cluster import BOTH_ROLES, Cluster, start_all
from harness.polling import eventually
from harness.record_batch import record_batch

FIRST_SEGMENT = f"{0:020}.log"
FAST_CLEANER = {"log.cleaner.backoff.ms": "50", "log.initial.task.delay.ms": "0"}
SHORT_SEGMENTS = {"segment.ms": "1", "min.cleanable.dirty.ratio": "0"}


def keyed(key: bytes, value: bytes | None) -> bytes:
    return record_batch([value], int(time.time() * 1000), key=key)


class ReturningNodes(ClusterTest):
    def leave_the_only_copy_on_a_stopped_broker(self, wait_ms: int, loses_checkpoints: bool = True) -> None:
        first, second, third = self.start({"muir.election.replica.wait.ms": str(wait_ms)}, THREE_BROKERS).nodes
        create(first, "orders", [1, 2, 3], {"min.insync.replicas": "2"})
        append(first, "orders")
        self.wait_for_checkpoints(1)
        third.stop()
        crash([first, second])
        for node in first, second:
            (node.data / "orders-0" / FIRST_SEGMENT).write_bytes(b"")
            if loses_checkpoints:
                (node.data / "replication-offset-checkpoint").unlink()
        start_all([first, second])

    def assert_the_record_returns(self) -> None:
        self.cluster.node(3).start()
        self.cluster.wait_until_whole("orders", 1)
        self.assertEqual(consume(self.cluster.node(1), "orders"), ["acknowledged"])

    def test_an_election_waits_for_a_stopped_replica(self) -> None:
        self.leave_the_only_copy_on_a_stopped_broker(600_000)
        self.assert_the_record_returns()
        self.assertNotIn("Objecting", self.cluster.node(3).log.read_text())

    def test_a_replica_that_has_missed_the_election_objects(self) -> None:
        self.leave_the_only_copy_on_a_stopped_broker(500)
        eventually("an empty log leads", lambda: leader_of(self.cluster.node(1), "orders") in (1, 2))
        self.assert_the_record_returns()

    def wait_for_checkpoints(self, end: int) -> None:
        files = [node.data / "replication-offset-checkpoint" for node in self.cluster.nodes]
        eventually("all know it as committed", lambda: all(one.exists() and f"orders 0 {end}\n" in one.read_text() for one in files))

    def test_a_restart_does_not_end_the_wait_for_committed_records(self) -> None:
        self.leave_the_only_copy_on_a_stopped_broker(0, loses_checkpoints=False)
        first, second, third = self.cluster.nodes
        for node in first, second:
            node.stop()
        self.wait_for_checkpoints(1)
        start_all([first, second])
        self.assert_the_record_returns()
        self.assertNotIn("Objecting", third.log.read_text())

    def test_unsynced_logs_with_different_damage_are_put_together_without_the_right_to_read(self) -> None:
        acls = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found": "true"}
        first, *_ = nodes = self.start(acls, THREE_BROKERS).nodes
        create(first, "orders", [1, 2, 3], {"min.insync.replicas": "2"})
        for _ in range(5):
            append(first, "orders")
        self.wait_for_checkpoints(5)
        denial = muir("acl", "add", "-b", first.address, "--principal", "User:other", "--operation", "Read", "--resource", "topic:orders")
        self.assertEqual(denial.returncode, 0, denial.stdout)
        crash(nodes)
        intact = (first.data / "orders-0" / FIRST_SEGMENT).read_bytes()
        for node in nodes:
            damaged = bytearray(intact)
            damaged[node.node_id * len(intact) // 5 - 2] ^= 1
            (node.data / "orders-0" / FIRST_SEGMENT).write_bytes(damaged)
        start_all(nodes)
        for node in nodes:
            wait_for_line(node, "Restored missing records")
            self.assertEqual(b"".join(one.read_bytes() for one in sorted(node.data.glob("orders-0/*.log"))), intact)

    def test_an_old_disk_brings_no_deleted_key_back(self) -> None:
        first, second, _ = self.start(FAST_CLEANER, THREE_BROKERS).nodes
        create(first, "users", [1, 2, 3], {"cleanup.policy": "compact", "delete.retention.ms": "0", **SHORT_SEGMENTS})
        append(first, "users", keyed(b"deleted", b"value"))
        backup = shutil.copytree(second.data / "users-0", self.folder / "backup")
        append(first, "users", keyed(b"deleted", None))

        def has_expired() -> bool:
            append(first, "users", keyed(b"other", b"filler"))
            return "deleted" not in consume(first, "users", "%k")

        eventually("the tombstone expires", has_expired)
        second.stop()
        shutil.rmtree(second.data / "users-0")
        backup.rename(second.data / "users-0")
        second.start()
        self.cluster.wait_until_whole("users", 1)
        self.assertEqual(muir("cluster", "verify", "-b", first.address).returncode, 0)

    def test_a_follower_does_not_compact_by_its_own_default(self) -> None:
        first, second, _ = self.start(FAST_CLEANER, THREE_BROKERS).nodes
        second.stop()
        second.settings = {**FAST_CLEANER, "log.cleanup.policy": "compact"}
        second.start()
        create(first, "orders", [1, 2, 3], SHORT_SEGMENTS)
        for age_ms in 30, 20, 10:  # A segment is closed by the timestamps of its records.
            append(first, "orders", record_batch([b"value"], int(time.time() * 1000) - age_ms, key=b"same"))
        wait_for_line(second, "Not compacting a log")
        self.assertNotIn("Cleaned log", second.log.read_text())

    def test_a_rehearsal_leaves_the_running_cluster_alone(self) -> None:
        first, *_ = originals = self.start({}, [BOTH_ROLES] * 3).nodes
        create(first, "orders", [1, 2, 3])
        append(first, "orders")
        crash(originals)
        rehearsal = Cluster(self.folder / "rehearsal", {"controller.quorum.auto.join.enable": "true"})
        self.addCleanup(rehearsal.__exit__, None)
        for original, copy in zip(originals, rehearsal.nodes, strict=True):
            for source, target in (original.data, copy.data), (original.metadata, copy.metadata):
                shutil.rmtree(target)
                shutil.copytree(source, target)
        self.cluster.start()
        self.cluster.wait_until_whole("orders", 1)
        log_sizes = [len(node.log.read_text()) for node in originals]

        chosen, *others = rehearsal.nodes
        chosen.launch()
        self.assertEqual(chosen.process.wait(60), 1)
        self.assertIn("This disk is a copy", chosen.log.read_text())
        for file in rehearsal.folder.rglob("meta.properties"):
            file.write_text(file.read_text().replace(self.cluster.cluster_id, rehearsal.cluster_id))
        self.assertEqual(muir("recover-quorum", chosen.file, "--execute").returncode, 0)
        chosen.start()
        for node in others:
            shutil.rmtree(node.metadata / "__cluster_metadata-0")
            node.start()
        rehearsal.wait_until_whole("orders", 1)
        append(rehearsal.node(leader_of(chosen, "orders")), "orders")

        self.assertEqual([len(consume(node, "orders")) for node in (first, chosen)], [1, 2])
        for node, size in zip(originals, log_sizes, strict=True):
            self.assertEqual(re.findall("ERROR.*|Registered a broker.*", node.log.read_text()[size:]), [])


if __name__ == "__main__":
    unittest.main()

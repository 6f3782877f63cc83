#!/usr/bin/env python3
# test compat/cluster/stale_replicas tier=deep seconds=600
"""A replica that is absent, behind, unreachable or wrongly configured costs neither records nor availability."""

import contextlib
import os
import shutil
import signal
import time
import unittest

from faults.cluster.replica_steps import (
    THREE_BROKERS,
    ClusterTest,
    append,
    consume,
    crash,
    create,
    elect_unclean,
    in_sync,
    leader_of,
    muir,
    must,
    wait_for_end_offset,
    wait_for_line,
)
from faults.cluster.static_cluster import StaticCluster
from harness.cluster.cluster import BOTH_ROLES, start_all
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.polling import eventually
from harness.record_batch import NO_PRODUCER, record_batch
from harness.schema_client import Client

SAFE = {"min.insync.replicas": "2"}
NO_CHECKPOINT = {"replica.high.watermark.checkpoint.interval.ms": "600000", "replica.fetch.wait.max.ms": "50"}


def batch(*values: bytes | None, key: bytes | None = None, producer: tuple[int, int, int] = NO_PRODUCER) -> bytes:
    return record_batch(values, int(time.time() * 1000), producer, key=key)


class StaleReplicas(ClusterTest):
    def diverge(self, uncommitted: bytes) -> None:
        """Broker 1 ends with a batch at offset 1 that no follower has, and broker 2 takes over."""
        first, *others = self.start(NO_CHECKPOINT, THREE_BROKERS).nodes
        create(first, "orders", [1, 2, 3], SAFE)
        append(first, "orders", batch(b"first"))
        for node in others:
            freeze(node.process.pid)
        time.sleep(1)  # Their last fetches end.
        append(first, "orders", uncommitted, acks=1)
        first.kill()
        for node in others:
            os.kill(node.process.pid, signal.SIGCONT)
        wait_for_end_offset(others[0], "orders", 1)

    def test_a_follower_learns_the_high_watermark_after_a_truncation(self) -> None:
        self.diverge(batch(b"uncommitted"))
        with contextlib.closing(Client(self.cluster.node(1).start())) as client:
            client.until(lambda one: one.responses[0].partitions[0].high_watermark == 1, "Fetch", 11,
                         topics=[{"topic": "orders", "partitions": [{"partition": 0, "partition_max_bytes": 1000}]}])

    def test_a_replica_that_ends_at_the_log_start_forgets_its_diverged_batch(self) -> None:
        retried = batch(b"retried", producer=(7, 0, 0))
        self.diverge(retried)
        first, second, _ = self.cluster.nodes
        append(second, "orders")
        must(second, "DeleteRecords", timeout_ms=30000, topics=[{"name": "orders", "partitions": [{"offset": 2}]}])
        first.start()
        self.cluster.lead_by_preference("orders", first)
        append(first, "orders", retried)
        self.assertEqual(consume(first, "orders"), ["retried"])

    def test_an_unclean_election_prefers_the_later_epoch_to_the_longer_log(self) -> None:
        self.diverge(batch(*[b"uncommitted"] * 9))
        first, second, third = self.cluster.nodes
        append(second, "orders", batch(b"second"))
        third.kill()
        eventually("broker 2 is alone", lambda: in_sync(second, "orders") == {2})
        second.kill()
        start_all([first, third])
        eventually("there is no leader", lambda: leader_of(first, "orders") == -1)
        elect_unclean(first, "orders")
        wait_for_end_offset(third, "orders", 2)
        self.assertEqual(consume(first, "orders"), ["first", "second"])

    def test_a_damaged_epoch_does_not_make_a_stale_log_the_best(self) -> None:
        stale, *others = self.start({"replica.high.watermark.checkpoint.interval.ms": "100"}, THREE_BROKERS).nodes
        epochs = {"possible": 1, "impossible": 8}
        for end, ended in (1, [stale]), (2, others):
            for topic in epochs:
                if end == 1:
                    create(stale, topic, [2, 3, 1], SAFE)
                append(others[0], topic)
            for node in ended:
                file = node.data / "replication-offset-checkpoint"
                eventually("it is stored", lambda file=file, end=end: file.exists() and file.read_text().count(f" 0 {end}\n") == 2)
            crash(ended)
        for topic, epoch in epochs.items():
            with (stale.data / f"{topic}-0" / f"{0:020}.log").open("r+b") as segment:
                segment.seek(15)
                segment.write(bytes([epoch]))
        stale.start()
        start_all(others)
        for topic in epochs:
            self.cluster.wait_until_whole(topic, 1)
            self.assertEqual(consume(stale, topic), ["acknowledged"] * 2)

    def test_a_replica_keeps_what_an_unclean_election_takes(self) -> None:
        first, second, third = self.start({"log.retention.check.interval.ms": "100"}, THREE_BROKERS).nodes
        topics = ["deleted", "expired", "removed"]
        for topic in topics:
            create(first, topic, [1, 2, 3])
            append(first, topic, batch(b"common"))
        second.stop()
        for topic in topics:
            append(first, topic, batch(b"given-up"))
        for node in third, first:
            node.stop()
        second.start()
        for topic in topics:
            elect_unclean(second, topic)
        third.settings = {"muir.log.remains.max.bytes": "0"}
        start_all([first, third])
        for topic in topics:
            self.cluster.wait_until_whole(topic, 1)
        wait_for_line(third, "muir.log.remains.max.bytes is reached")
        self.assertIn("No remains", muir("log", "remains", third.data).stdout)

        deleted, expired, removed = (line.split()[-1] for line in muir("log", "remains", first.data).stdout.splitlines()[1:])
        printed = muir("log", "remains", first.data, "--print", removed).stdout
        self.assertEqual([line.split()[-1] for line in printed.splitlines() if "payload" in line], ["given-up"])
        statuses = [muir("log", "remains", first.data, "--remove", name).returncode for name in (removed, removed, "removed-0")]
        self.assertEqual(statuses, [0, 1, 1])
        must(first, "DeleteTopics", timeout_ms=30000, topics=[{"name": "deleted"}])
        eventually("they go with their topic", lambda: not (first.data / deleted).exists())
        os.utime(first.data / expired / "muir-remains", (0, 0))
        eventually("they expire", lambda: not (first.data / expired).exists())

    def test_the_retention_of_a_follower_deletes_nothing_and_doctor_names_it(self) -> None:
        leader, follower, _ = self.start({}, THREE_BROKERS).nodes
        for topic, node in ("followed", leader), ("led", follower):
            create(node, topic, [node.node_id, 3 - node.node_id, 3])
            append(node, topic)
        follower.stop()
        follower.settings = {"log.retention.ms": "1", "log.retention.check.interval.ms": "50", "log.initial.task.delay.ms": "0"}
        follower.start()
        self.cluster.lead_by_preference("led", follower)
        eventually("retention has run", lambda: not (follower.data / "led-0" / f"{0:020}.log").exists())
        self.assertIn(b"acknowledged", (follower.data / "followed-0" / f"{0:020}.log").read_bytes())
        self.assertRegex(muir("doctor", "-b", leader.address).stdout, r"different-retention\nbroker: +2\nfound: +log.retention.ms=1,")

    def test_a_tombstone_stays_until_an_absent_replica_has_it(self) -> None:
        first, second, _ = self.start({"log.cleaner.backoff.ms": "50", "log.initial.task.delay.ms": "0"}, THREE_BROKERS).nodes
        create(first, "users", [1, 2, 3], {"cleanup.policy": "compact", "delete.retention.ms": "0", "segment.ms": "1",
                                           "min.cleanable.dirty.ratio": "0"})

        def table_after_a_write() -> list[str]:
            append(second, "users", batch(b"filler", key=b"other"))
            return consume(second, "users", "%k=%s")

        append(first, "users", batch(b"value", key=b"deleted"))
        first.stop()
        append(second, "users", batch(None, key=b"deleted"))
        for _ in range(3):
            append(second, "users", batch(b"old", key=b"other"))
            eventually("the log is cleaned", lambda: "other=old" not in table_after_a_write())
        self.assertIn("deleted=", table_after_a_write())
        first.start()
        eventually("the tombstone expires", lambda: "deleted=" not in table_after_a_write())
        self.assertEqual(muir("cluster", "verify", "-b", second.address).returncode, 0)

    def test_a_single_replica_commits_while_others_are_added(self) -> None:
        first, *others = self.start({}, THREE_BROKERS).nodes
        create(first, "logs", [1], SAFE)
        for node in others:
            node.stop()
        must(first, "AlterPartitionReassignments", topics=[{"name": "logs", "partitions": [{"replicas": [1, 2, 3]}]}])
        others[0].start()
        eventually("one has joined", lambda: in_sync(first, "logs") == {1, 2})
        others[0].stop()
        append(first, "logs")
        described = must(first, "DescribeTopicPartitions", topics=[{"name": "logs"}])
        self.assertEqual(described.topics[0].partitions[0].eligible_leader_replicas, [])

    def test_a_leader_that_no_follower_reaches_hands_over_unless_records_would_be_lost(self) -> None:
        first, second, _ = self.start({}, THREE_BROKERS).nodes
        first.stop()
        first.settings = {"advertised.listeners": f"PLAINTEXT://127.0.0.1:{free_ports(1)[0]}"}
        first.start()
        create(second, "orders", [1, 2, 3], SAFE)
        create(second, "logs", [1, 2, 3], SAFE)
        append(first, "logs", acks=1)
        eventually("broker 2 leads", lambda: leader_of(second, "orders") == 2, 120)
        append(second, "orders")
        self.assertIn("kept_for_their_records=1", first.log.read_text())
        self.assertEqual(leader_of(second, "logs"), 1)

    def test_an_empty_voter_does_not_elect_a_stale_one(self) -> None:
        stale, emptied, intact = self.start({}, [BOTH_ROLES] * 3, StaticCluster).nodes
        stale.stop()
        create(intact, "later", [3])
        append(intact, "later")
        crash([emptied, intact])
        for directory in emptied.data, emptied.metadata:
            shutil.rmtree(directory)
        emptied.format_for(self.cluster.cluster_id, [])
        for node in stale, emptied:
            node.launch()
        wait_for_line(emptied, "This controller has no metadata")
        intact.start()
        wait_for_end_offset(intact, "later", 1)

    def test_a_recovered_quorum_assigns_no_producer_id_again(self) -> None:
        (node,) = self.start({}, [BOTH_ROLES]).nodes
        node.stop()
        shutil.copytree(node.metadata, self.folder / "backup")
        ids = set()
        for _ in range(2):
            shutil.rmtree(node.metadata)
            shutil.copytree(self.folder / "backup", node.metadata)
            self.assertEqual(muir("recover-quorum", node.file, "--execute").returncode, 0)
            node.start()
            ids.add(must(node, "InitProducerId", transactional_id=None).producer_id)
            node.stop()
        self.assertEqual(len(ids - {0}), 2)

    def test_remove_broker_gives_up_no_replica(self) -> None:
        first, second, third = self.start({}, THREE_BROKERS).nodes
        for topic, replicas in {"single": [3], "pair": [3, 1]}.items():
            create(third, topic, replicas)
            append(third, topic)

        def remove(broker: int) -> str:
            return muir("cluster", "remove-broker", broker, "-b", first.address, "--max-disk-percent", 100).stdout

        third.stop()
        eventually("it has no leader", lambda: leader_of(first, "single") == -1)
        self.assertIn("single-0 has no leader", remove(3))
        third.start()
        self.cluster.wait_until_whole("pair", 1, 2)
        self.assertIn("Broker 3 is empty and unregistered", remove(3))
        self.assertEqual(third.process.wait(60), 1)
        self.assertIn("pair-0 would lose a replica", remove(2))
        self.assertIn("The cluster has no broker 3", remove(3))
        third.start()
        second.kill()
        eventually("broker 2 is fenced", lambda: in_sync(first, "pair") == {1})
        self.assertIn("Broker 2 is empty and unregistered", remove(2))
        self.assertEqual([consume(first, topic) for topic in ("single", "pair")], [["acknowledged"]] * 2)


if __name__ == "__main__":
    unittest.main()

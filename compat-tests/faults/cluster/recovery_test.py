#!/usr/bin/env python3
# test compat/cluster/recovery tier=deep seconds=600 cpus=1
"""What docs/operate/recovery.md tells operators to do after a loss works, and loses no record.

The commands are taken from the page.  A run of all tests fails if the page has a block that none of them has run.
"""

import json
import pathlib
import re
import shutil
import sys
import tempfile
import time
import unittest

from faults.cluster import recovery_page
from faults.cluster.long_form import long_form
from faults.cluster.static_cluster import StaticCluster, name_voters
from harness.cluster.cluster import Cluster, Node, start_all
from harness.cluster.cluster_load import SESSION
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.cluster.kafka_tools import KafkaTools
from harness.cluster.kept_records import KeptRecords
from harness.cluster.replicas import differences
from harness.commands import must_muir
from harness.kafka_messages import create_topic
from harness.live_files import file_contents
from harness.polling import eventually
from harness.raw_connection import RawConnection

TOPIC, PARTITIONS = "kept", 4
TOPIC_ALREADY_EXISTS = 36
DYNAMIC, DAMAGED, MOST_LOST = "In a dynamic quorum", "The metadata log is damaged", "Most controllers are lost"


def tearDownModule() -> None:
    runs_all_tests = len(sys.argv) == 1
    missing = sorted(set(recovery_page.RECIPES) - recovery_page.followed)
    assert not (runs_all_tests and missing), f"no test has run these blocks of docs/operate/recovery.md: {missing}"


def damage_metadata(node: Node, text: bytes) -> None:
    """Flips a bit in the first record that contains `text`, and checks that the node refuses to start."""
    path = next(node.metadata.glob("__cluster_metadata-0/*.log"))
    log = bytearray(path.read_bytes())
    log[log.index(text)] ^= 1
    path.write_bytes(log)
    try:
        node.start()
    except RuntimeError as refusal:
        assert f"the metadata log is damaged: {path.name} has no intact batch" in str(refusal), refusal
        assert path.read_bytes() == log
    else:
        raise AssertionError(f"node {node.node_id} has started with a damaged metadata log")


class RecoveryCase(unittest.TestCase):
    replicas = 3

    def make_cluster(self, folder: pathlib.Path) -> Cluster:
        return Cluster(folder, SESSION)

    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="recovery-")))
        self.cluster = self.enterContext(self.make_cluster(folder))
        self.tools = KafkaTools(self.cluster)
        self.follow = recovery_page.Operator(self.cluster).follow
        self.records = KeptRecords(self.cluster, TOPIC)
        self.create(TOPIC)
        self.records.write()

    def create(self, topic: str) -> None:
        """Repeats the request, because an election may be in progress."""
        with RawConnection(self.cluster.nodes[0].address, timeout=30) as connection:
            eventually(f"{topic} is created", lambda: create_topic(
                connection, topic, PARTITIONS, replicas=self.replicas) in (0, TOPIC_ALREADY_EXISTS))

    def wait_until_whole(self) -> None:
        self.cluster.wait_until_whole(TOPIC, PARTITIONS, self.replicas)

    def wipe(self, node: Node) -> None:
        shutil.rmtree(node.data)
        shutil.rmtree(node.metadata)

    def lose_all_but_the_first_node(self) -> tuple[Node, list[Node]]:
        left, *lost = self.cluster.nodes
        self.wait_until_whole()
        for node in self.cluster.nodes:
            node.kill()
        for node in lost:
            self.wipe(node)
        self.assertIn("Its controllers are 1, 2, 3", self.follow(MOST_LOST, 1, left))
        return left, lost

    def give_up_replicas(self, left: Node, lost: list[Node]) -> None:
        for node in lost:
            self.follow(MOST_LOST, 4, left, ID=node.node_id)
        self.follow(MOST_LOST, 5, left)


class Recovery(RecoveryCase):
    def test_a_node_without_its_disks(self) -> None:
        node, others = self.cluster.nodes[2], self.cluster.nodes[:2]
        node.kill()
        self.wipe(node)
        eventually("another controller leads", lambda: all(active_controller(one.address) in (1, 2) for one in others))
        voters = json.loads(self.follow(DYNAMIC, 1, node))["voters"]
        directory_id, = (voter["directory_id"] for voter in voters if voter["id"] == node.node_id)
        self.follow(DYNAMIC, 2, node, ID=node.node_id, DIRECTORY_ID=directory_id)
        self.follow(DYNAMIC, 3, node)
        self.assertEqual(self.tools.replicas_of_quorum()[node.node_id][1], "Follower")
        self.wait_until_whole()
        self.records.write()

    def test_a_node_without_its_partitions_and_one_with_damaged_metadata(self) -> None:
        node = self.cluster.nodes[0]
        node.kill()
        shutil.rmtree(node.data)
        self.follow("If the metadata log is left", 1, node)
        self.wait_until_whole()
        node = self.cluster.node(active_controller(node.address))
        node.kill()
        damage_metadata(node, TOPIC.encode())
        self.records.write()
        self.follow(DAMAGED, 1, node)
        self.wait_until_whole()
        self.records.write()

    def test_a_node_that_joins_by_itself(self) -> None:
        node = self.cluster.nodes[0]
        before = self.tools.replicas_of_quorum()[node.node_id][0]
        node.kill()
        self.wipe(node)
        node.settings = {**node.settings, "controller.quorum.auto.join.enable": "true"}
        node.format_for(self.cluster.cluster_id, ["--no-initial-controllers"])
        node.start()

        def is_voter() -> bool:
            directory_id, state = self.tools.replicas_of_quorum().get(node.node_id, ("", ""))
            return directory_id != before and state in ("Leader", "Follower")
        eventually("the controller has joined", is_voter)
        self.wait_until_whole()
        self.records.write()

    def test_a_node_with_an_old_disk(self) -> None:
        node = self.cluster.nodes[1]
        node.stop()
        for folder in node.data, node.metadata:
            shutil.copytree(folder, folder.with_suffix(".old"))
        node.start()
        self.records.write()
        self.wait_until_whole()
        node.kill()
        for folder in node.data, node.metadata:
            shutil.rmtree(folder)
            folder.with_suffix(".old").rename(folder)
        node.start()
        self.wait_until_whole()
        self.records.write()

    def test_a_node_copies_a_partition_that_was_removed(self) -> None:
        node = self.cluster.nodes[1]
        node.stop()
        shutil.rmtree(node.data / f"{TOPIC}-0")
        (node.data / ".kafka_cleanshutdown").unlink()
        node.start()
        self.wait_until_whole()
        self.assertEqual(differences([one.data for one in self.cluster.nodes], TOPIC, PARTITIONS), [])
        self.records.write()

    def test_a_node_that_waits_for_the_others(self) -> None:
        first, *others = self.cluster.nodes
        for node in self.cluster.nodes:
            node.stop()
        first.launch()
        time.sleep(12)
        for node in others:
            node.launch()
        for node in self.cluster.nodes:
            node.wait_until_ready()
        self.wait_until_whole()
        self.records.write()

    def test_most_controllers_are_lost(self) -> None:
        left, lost = self.lose_all_but_the_first_node()
        self.assertIn("is the only controller", self.follow(MOST_LOST, 3, left))
        self.give_up_replicas(left, lost)
        for node in lost:
            self.follow(DYNAMIC, 3, node)
        self.assertEqual(sorted(role for _, role in self.tools.replicas_of_quorum().values()),
                         ["Follower", "Follower", "Leader"])
        self.wait_until_whole()
        self.records.write()


class StaticQuorum(RecoveryCase):
    def make_cluster(self, folder: pathlib.Path) -> Cluster:
        return StaticCluster(folder, SESSION)

    def test_most_controllers_are_lost_and_then_the_one_that_was_left(self) -> None:
        left, lost = self.lose_all_but_the_first_node()
        name_voters(left, [left])
        self.follow(MOST_LOST, 3, left)
        self.give_up_replicas(left, lost)
        left.stop()
        name_voters(left, self.cluster.nodes)
        for node in lost:
            self.follow("Back to three controllers in a static quorum", 1, node, SOURCE_DIR=left.metadata)
        start_all(self.cluster.nodes)
        self.wait_until_whole()
        self.records.write()

        left.kill()
        self.wipe(left)
        self.records.write()
        self.follow("In a static quorum", 1, left)
        self.wait_until_whole()
        self.records.write()


class BrokerThatWasAhead(RecoveryCase):
    """The controller that is left has missed a topic, which is in a snapshot of the broker."""

    replicas = 1

    def make_cluster(self, folder: pathlib.Path) -> Cluster:
        settings = {**SESSION, "metadata.log.max.record.bytes.between.snapshots": "100"}
        return Cluster(folder, settings, [None] * 4, roles=["controller"] * 3 + ["broker"])

    def lose_most_controllers(self, stops_the_leader: bool) -> tuple[Node, Node]:
        """If the leader is the one that is left, the broker also has a later epoch."""
        broker = self.cluster.nodes[0]
        leader = active_controller(broker.address)
        left = next(node for node in self.cluster.pure_controllers if (node.node_id == leader) == stops_the_leader)
        left.stop()
        self.create("later")
        eventually("the broker has a snapshot with the topic",
                   lambda: any(b"later" in one for one in file_contents(broker.metadata, "*/*.checkpoint")))
        for node in self.cluster.all_nodes:
            node.kill()
        self.assertGreater(self.log_end(broker), self.log_end(left))
        return left, broker

    def log_end(self, node: Node) -> tuple[int, int]:
        offset, epoch = re.findall(r"ends at offset (\d+) in epoch (\d+)", self.follow(MOST_LOST, 1, node))[0]
        return int(epoch), int(offset)

    def test_its_log_takes_the_place_of_the_controllers(self) -> None:
        left, broker = self.lose_most_controllers(stops_the_leader=False)
        self.follow(MOST_LOST, 2, left, SOURCE_DIR=broker.metadata)
        self.follow(MOST_LOST, 3, left)
        broker.start()
        self.assertEqual(len(partitions_of(broker.address, "later")), PARTITIONS)
        self.records.write()

    def test_it_discards_its_log_otherwise(self) -> None:
        left, broker = self.lose_most_controllers(stops_the_leader=True)
        self.follow(MOST_LOST, 3, left)
        broker.start()
        self.assertIn("Discarding the metadata log", broker.log.read_text())
        self.assertNotIn("later", must_muir("topic", "list", "-b", broker.address))
        self.create("later")
        self.cluster.wait_until_whole("later", PARTITIONS, self.replicas)
        self.records.write()


@long_form
class BrokerThatWasAheadOfAStaticQuorum(BrokerThatWasAhead):
    def make_cluster(self, folder: pathlib.Path) -> Cluster:
        settings = {**SESSION, "metadata.log.max.record.bytes.between.snapshots": "100"}
        return StaticCluster(folder, settings, [None] * 4, roles=["controller"] * 3 + ["broker"])

    def lose_most_controllers(self, stops_the_leader: bool) -> tuple[Node, Node]:
        left, broker = super().lose_most_controllers(stops_the_leader)
        for node in left, broker:
            name_voters(node, [left])
        return left, broker


class OnlyNode(RecoveryCase):
    replicas = 1

    def make_cluster(self, folder: pathlib.Path) -> Cluster:
        return Cluster(folder, SESSION, [None])

    def test_damaged_metadata_is_given_up_on_request(self) -> None:
        node = self.cluster.nodes[0]
        self.create("later")
        node.stop()
        damage_metadata(node, b"later")
        self.follow(DAMAGED, 2, node)
        self.assertEqual(len(list(node.data.glob("later-*-stray"))), PARTITIONS)
        self.records.write()


class PartitionWithoutLeader(RecoveryCase):
    replicas = 2

    def make_cluster(self, folder: pathlib.Path) -> Cluster:
        return Cluster(folder, {**SESSION, "min.insync.replicas": "1"}, [None] * 3, roles=["controller", "broker", "broker"])

    def test_a_replica_that_was_not_in_sync_leads_on_request(self) -> None:
        behind, lost = self.cluster.nodes
        behind.stop()
        lost.kill()
        behind.start()
        eventually("the partition has no leader", lambda: partitions_of(behind.address, TOPIC)[0].leader == -1)
        self.follow("A partition has no leader", 1, behind, TOPIC=TOPIC, N=0)
        eventually("it has one", lambda: partitions_of(behind.address, TOPIC)[0].leader == behind.node_id)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""What docs/recovery.md tells operators to do after a loss works, and loses no record."""

import pathlib
import shutil
import sys
import tempfile
import time
import unittest

from cluster import Cluster, Node, wait_until
from cluster_load import SESSION
from kafka_tools import KafkaTools
from kept_records import KeptRecords, muir
from replicas import differences

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))

from kafka_messages import create_topic  # noqa: E402
from raw_connection import RawConnection  # noqa: E402

TOPIC, PARTITIONS = "kept", 4


class Recovery(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="recovery-")))
        self.cluster = self.enterContext(Cluster(folder, SESSION))
        self.tools = KafkaTools(self.cluster)
        self.records = KeptRecords(self.cluster, TOPIC)
        with RawConnection(self.cluster.nodes[0].address, timeout=30) as connection:
            self.assertEqual(create_topic(connection, TOPIC, PARTITIONS, replicas=3), 0)
        self.records.write()

    def wait_until_whole(self) -> None:
        self.cluster.wait_until_whole(TOPIC, PARTITIONS)

    def wipe(self, node: Node) -> None:
        shutil.rmtree(node.data)
        shutil.rmtree(node.metadata)

    def rejoin(self, node: Node) -> None:
        """A node with new disks comes back under its old id."""
        node.format_for(self.cluster.cluster_id, ["--no-initial-controllers"])
        node.start()
        self.tools.add_controller(node)

    def test_a_node_without_its_disks(self) -> None:
        node = self.cluster.nodes[2]
        directory_id = self.tools.replicas_of_quorum()[node.node_id][0]
        node.kill()
        self.wipe(node)
        self.tools.remove_controller(node.node_id, directory_id, [one for one in self.cluster.nodes if one is not node])
        self.rejoin(node)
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
        wait_until("the controller has joined", is_voter)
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
        left, *lost = self.cluster.nodes
        self.wait_until_whole()
        for node in self.cluster.nodes:
            node.kill()
        for node in lost:
            self.wipe(node)
        self.assertIn("Its controllers are 1, 2, 3", muir("recover-quorum", str(left.file)))
        self.assertIn("is the only controller", muir("recover-quorum", str(left.file), "--execute"))
        left.start()
        for node in lost:
            self.tools.run("ClusterTool", "unregister", "--bootstrap-server", left.address, "--id", str(node.node_id))
        self.tools.ask("LeaderElectionCommand", "--election-type", "unclean", "--all-topic-partitions")
        for node in lost:
            self.rejoin(node)
        self.wait_until_whole()
        self.records.write()


if __name__ == "__main__":
    unittest.main()

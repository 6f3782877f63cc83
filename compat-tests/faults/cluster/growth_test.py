#!/usr/bin/env python3
# test compat/cluster/growth tier=deep seconds=600 cpus=1
"""A single node becomes the first of three, and keeps its records and group offsets."""

import pathlib
import re
import tarfile
import tempfile
import unittest

from harness.cluster.cluster import Cluster
from harness.cluster.cluster_load import SESSION
from harness.cluster.kafka_tools import KafkaTools
from harness.commands import must_muir
from harness.disk.dumps import compare
from harness.disk.remote import Remote
from harness.kafka_messages import create_topic
from harness.paths import COMPAT
from harness.raw_connection import RawConnection

DISK_TESTS = COMPAT / "storage" / "disk"
SINGLE = {**SESSION, "offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "3",
          "default.replication.factor": "1", "min.insync.replicas": "1", "group.initial.rebalance.delay.ms": "0"}
VALUES = [str(i) for i in range(3000)]


class Growth(unittest.TestCase):
    def muir(self, *arguments: str, given: str = "") -> list[str]:
        return must_muir(*arguments, "-b", self.cluster.bootstrap, "-t", "kept", given=given).splitlines()

    def test_a_single_node_becomes_a_cluster(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="growth-")))
        self.cluster = self.enterContext(Cluster(folder, SINGLE, [None]))
        with RawConnection(self.cluster.bootstrap) as connection:
            self.assertEqual(create_topic(connection, "kept", partitions=4), 0)
        self.muir("produce", given="\n".join(VALUES[:2000]) + "\n")
        read = self.muir("consume", "--group", "readers", "-c", "1000")
        self.assertEqual(len(read), 1000)

        tools = KafkaTools(self.cluster)
        for _ in range(2):
            tools.add_controller(self.cluster.join())
        tools.reassign({"kept": 4, "__consumer_offsets": 3}, [1, 2, 3])
        self.cluster.nodes.pop(0).kill()

        self.muir("produce", given="\n".join(VALUES[2000:]) + "\n")
        self.assertEqual(sorted(self.muir("consume", "-e"), key=int), VALUES)
        rest = self.muir("consume", "--group", "readers", "-c", "2000")
        self.assertEqual(sorted(read + rest, key=int), VALUES)

    def test_a_directory_of_the_first_release_becomes_a_cluster(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="growth-")))
        with tarfile.open(DISK_TESTS / "released" / "c225ea9.tar.xz") as files:
            files.extractall(folder)
        unchanging = {**SINGLE, "log.cleaner.enable": "false", "offsets.retention.minutes": "2000000000", "authorizer.class.name": ""}
        cluster = Cluster(folder, unchanging, [None])
        cluster.cluster_id = re.findall(r"cluster\.id=(\S+)", (folder / "first" / "meta.properties").read_text())[0]
        cluster.nodes[0].settings = {**unchanging, "log.dirs": f"{folder / 'first'},{folder / 'second'}",
                                     "metadata.log.dir": str(folder / "first")}
        served = folder / "served.txt"
        topics = {name: int(count) for name, count in re.findall(r"(?m)^topic (\S+) \S+ partitions=(\d+)", served.read_text())}
        with cluster, Remote() as remote:
            tools = KafkaTools(cluster)
            for _ in range(2):
                tools.add_controller(cluster.join())
            tools.reassign({**topics, "__consumer_offsets": 3}, [1, 2, 3])
            cluster.nodes.pop(0).stop()
            remote.ask("dump", cluster.bootstrap, folder / "now.txt")
        compare(served, folder / "now.txt", "the two new nodes")


if __name__ == "__main__":
    unittest.main()

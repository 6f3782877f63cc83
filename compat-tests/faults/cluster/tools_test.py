#!/usr/bin/env python3
# test compat/cluster/tools tier=deep seconds=600 cpus=2: {} {build}/compat_load
"""tools_test.py LOAD: Apache Kafka's tools change a cluster of three nodes under load.

They add a fourth node, move everything to it from the first, and remove that.  LOAD is the load generator.
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from harness.cluster.cluster import Cluster
from harness.cluster.cluster_load import PARTITIONS, SESSION, TOPIC, Load
from harness.cluster.cluster_state import partitions_of
from harness.cluster.kafka_tools import JAVA, PACKAGE, KafkaTools
from harness.polling import eventually

ELR = "eligible.leader.replicas.version"


class Tools(unittest.TestCase):
    cluster: Cluster
    load: Load
    tools: KafkaTools

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tools-")))
        cls.cluster = cls.enterClassContext(Cluster(folder, SESSION))
        cls.load = Load(sys.argv[1], folder, cls.cluster, 100)
        cls.tools = KafkaTools(cls.cluster)

    def test_1_features(self) -> None:
        for verb, level in ("downgrade", 0), ("upgrade", 1):
            self.tools.ask("FeatureCommand", verb, "--feature", f"{ELR}={level}")
            self.assertRegex(self.tools.ask("FeatureCommand", "describe"), rf"{ELR}\s.*FinalizedVersionLevel: {level}")

    def test_2_configs(self) -> None:
        for key, value, *entity in (("retention.ms", "86400000", "--entity-type", "topics", "--entity-name", TOPIC),
                                    ("log.cleaner.threads", "2", "--entity-type", "brokers", "--entity-name", "2"),
                                    ("log.cleaner.threads", "2", "--entity-type", "brokers", "--entity-default")):
            self.tools.ask("ConfigCommand", *entity, "--alter", "--add-config", f"{key}={value}")
            self.assertIn(f"{key}={value}", self.tools.ask("ConfigCommand", *entity, "--describe"))
            self.tools.ask("ConfigCommand", *entity, "--alter", "--delete-config", key)

    def test_3_log_dirs(self) -> None:
        described = json.loads(self.tools.ask("LogDirsCommand", "--describe", "--topic-list", TOPIC).splitlines()[-1])
        self.assertEqual(len(described["brokers"]), 3)
        for broker in described["brokers"]:
            partitions = [one["partition"] for directory in broker["logDirs"] for one in directory["partitions"]]
            self.assertEqual(sorted(partitions), [f"{TOPIC}-{i}" for i in range(PARTITIONS)])

    def test_4_preferred_leaders(self) -> None:
        self.cluster.nodes[1].stop()
        self.cluster.nodes[1].start()
        eventually("all replicas are in sync",
                   lambda: all(len(one.in_sync) == 3 for one in partitions_of(self.cluster.nodes[0].address, TOPIC)))
        self.tools.ask("LeaderElectionCommand", "--election-type", "preferred", "--all-topic-partitions")
        described = self.tools.ask("TopicCommand", "--describe", "--topic", TOPIC)
        found = re.findall(r"Leader: (\d+)\s+Replicas: (\d+)", described)
        self.assertEqual(len(found), PARTITIONS, described)
        self.assertEqual([leader for leader, _ in found], [preferred for _, preferred in found])

    def test_5_replicas_are_equal(self) -> None:
        lines = []
        with subprocess.Popen([JAVA, f"{PACKAGE}.ReplicaVerificationTool", "--broker-list", self.cluster.bootstrap,
                               "--topics-include", TOPIC, "--report-interval-ms", "1000"],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as tool:
            for line in tool.stdout or ():
                lines.append(line)
                if "max lag is" in line:
                    break
            tool.kill()
        self.assertIn(f"among {PARTITIONS} partitions", lines[-1] if lines else "", "".join(lines))

    def test_6_one_node_replaces_another(self) -> None:
        added = self.cluster.join()
        first = self.cluster.nodes[0]
        self.tools.add_controller(added)
        self.tools.reassign({TOPIC: PARTITIONS}, [2, 3, added.node_id])
        directory_id = self.tools.replicas_of_quorum()[first.node_id][0]
        self.tools.remove_controller(first.node_id, directory_id, self.cluster.nodes[1:])
        first.stop()
        self.cluster.nodes.remove(first)
        self.tools.run("ClusterTool", "unregister", "--bootstrap-server", self.cluster.bootstrap, "--id", "1")
        self.tools.run("ClusterTool", "unregister-controller", "--bootstrap-server", self.cluster.bootstrap, "--id", "1")
        endpoints = self.tools.run("ClusterTool", "list-endpoints", "--bootstrap-controller", added.controller)
        self.assertEqual(sorted(re.findall(r"(?m)^(\d+)\s", endpoints)), ["2", "3", "4"])
        self.load.wait_for_records(300)
        self.assertEqual(self.load.finish(), [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

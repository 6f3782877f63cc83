#!/usr/bin/env python3
# test compat/monitoring/cluster tier=deep seconds=600
"""The metrics of three nodes: the names that three Kafka nodes have after the same work, and the values of replication."""

import contextlib
import fnmatch
import pathlib
import re
import tempfile
import unittest

from harness.cluster.cluster import Cluster
from harness.exposition import Metrics, scrape
from harness.free_ports import free_ports
from harness.kafka_messages import alter_config
from harness.paths import ROOT
from harness.polling import eventually
from harness.schema_client import Client
from harness.tenants.belongings import BROKER, produce
from operations.monitoring import cluster_workload
from operations.monitoring.recording import kafkas_shapes

GROUPS, LAG = "kafka_server_group_coordinator_metrics_", "kafka_server_fetcherlagmetrics_consumerlag"


def documented_gaps() -> list[str]:
    """Returns the patterns in the first column of the manual's table, whose second column has the reasons."""
    section = (ROOT / "docs" / "operate" / "monitoring.md").read_text().split("### Missing names")[1].split("\n#")[0]
    return [f"kafka_server_{name}" for cell in re.findall(r"(?m)^\| (`.*?) \| \w", section) for name in re.findall("`(.*?)`", cell)]


class ClusterMetrics(unittest.TestCase):
    cluster: Cluster
    ports: list[int]
    metrics: Metrics

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.cluster, cls.ports = Cluster(folder, kinds=("muir",) * 3), free_ports(3)
        for node, port in zip(cls.cluster.nodes, cls.ports, strict=True):
            node.settings = {**cluster_workload.SETTINGS, "muir.admin.listener": str(port), "muir.shards": "2",
                             "replica.fetch.max.bytes": "10000", "replication.quota.window.size.seconds": "600"}
        cls.enterClassContext(cls.cluster)
        cluster_workload.run(cls.cluster)
        cls.metrics = cls.scrape_all()

    @classmethod
    def scrape_all(cls) -> Metrics:
        return Metrics("".join(scrape(port).text for port in cls.ports))

    def test_has_kafkas_names_but_for_the_documented_ones(self) -> None:
        kafkas, gaps = kafkas_shapes("kafka-cluster-metrics.tsv"), documented_gaps()
        self.assertEqual([gap for gap in gaps if not fnmatch.filter(kafkas, gap)], [])
        self.assertEqual(kafkas.keys() - self.metrics.shapes().keys(), {name for gap in gaps for name in fnmatch.filter(kafkas, gap)})

    def test_has_kafkas_types_and_labels(self) -> None:
        ours, kafkas = self.metrics.shapes(), kafkas_shapes("kafka-cluster-metrics.tsv")
        for name in kafkas.keys() & ours.keys():
            if name.startswith("kafka_server_brokertopicmetrics_failed"):
                ours[name][1].discard("topic")  # A request that had to be repeated adds a series for its topic.
            with self.subTest(name):
                self.assertEqual(ours[name], kafkas[name])

    def test_one_node_counts_each_group_and_transaction(self) -> None:
        for protocol in ("classic", "consumer", "share"):
            self.assertEqual(self.metrics.total(GROUPS + "group_count", protocol=protocol), 1, protocol)
        self.assertEqual(self.metrics.total(GROUPS + "num_partitions", state="active"), 3)
        self.assertEqual(self.metrics.total("muir_transaction_coordinator_transactional_ids"), 3)
        self.assertGreaterEqual(self.metrics.total("kafka_server_share_coordinator_metrics_write_total"), 1)
        eventually("all are complete",
                   lambda: self.scrape_all().total("muir_transaction_coordinator_completed_total", result="commit") == 3)

    def test_a_throttled_follower_has_a_lag(self) -> None:
        leader, follower = (self.enterContext(contextlib.closing(Client(self.cluster.node(one).address))) for one in (1, 2))
        alter_config(follower.connection, BROKER, "2", {"follower.replication.throttled.rate": "1"})
        leader.must("CreateTopics", timeout_ms=60000, topics=[{
            "name": "slow", "num_partitions": -1, "replication_factor": -1, "assignments": [{"broker_ids": [1]}],
            "configs": [{"name": "follower.replication.throttled.replicas", "value": "*"}]}])
        self.cluster.wait_until_whole("slow", 1, replicas=1)
        for _ in range(10):
            leader.must("Produce", 9, **produce("slow", value=b"x" * 50_000))
        leader.must("AlterPartitionReassignments", topics=[{"name": "slow", "partitions": [{"replicas": [1, 2]}]}])
        eventually("one record is copied", lambda: scrape(self.ports[1]).total(LAG, topic="slow", partition="0") == 9)
        self.assertEqual(scrape(self.ports[1]).total("kafka_server_replicafetchermanager_maxlag"), 9)
        self.assertFalse([one for one in scrape(self.ports[0]).samples if one.name == LAG and one.labels["topic"] == "slow"])

        alter_config(follower.connection, BROKER, "2", {"follower.replication.throttled.rate": "1000000000"})
        eventually("it has caught up", lambda: scrape(self.ports[1]).total(LAG, topic="slow") == 0)
        metrics, port = scrape(self.ports[1]), str(self.cluster.node(1).port)
        self.assertTrue(500_000 < metrics.total("kafka_server_fetcherstats_bytes_total", brokerPort=port) < 600_000)
        self.assertGreaterEqual(metrics.total("kafka_server_fetcherstats_requests_total", brokerPort=port), 10)


if __name__ == "__main__":
    unittest.main()

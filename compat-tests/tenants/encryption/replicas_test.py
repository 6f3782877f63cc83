#!/usr/bin/env python3
# test compat/encryption/replicas tier=deep seconds=300: {} Muir
"""replicas_test.py Muir | Kafka: encrypted partitions in a cluster whose third broker cannot encrypt.

That broker is Muir without a key source, or Apache Kafka; then the controller is Apache Kafka too.
"""

import pathlib
import tempfile
import unittest

from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import partitions_of
from harness.cluster.kafka_tools import KafkaTools
from harness.disk.marked_records import (TENANT, TOPIC, create_tenant, create_topic_on, files_with_marks, key_settings, marked, new_key,
                                         read, tenant_listener, write)
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.schema_client import call_once, errors_in

SETTINGS = {"broker.heartbeat.interval.ms": "200", "replica.lag.time.max.ms": "2000", "min.insync.replicas": "1",
            "replica.fetch.backoff.ms": "100"}


class MixedCluster(unittest.TestCase):
    def start(self, third_kind: str, settings: dict[str, str] = SETTINGS) -> Cluster:
        """Brokers 1 and 2 have different keys for the tenant."""
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="encrypted-replicas-")))
        cluster = Cluster(self.folder, settings, ["muir", "muir", third_kind], roles=["broker", "broker", "broker,controller"])
        self.keys = [new_key(self.folder / f"keys-{i}") for i in (1, 2)]
        for node, key in zip(cluster.nodes, self.keys, strict=False):
            node.settings = {**settings, **key_settings(key.parent), **tenant_listener(node.address)[1]}
        return self.enterContext(cluster)

    def replicate(self, cluster: Cluster) -> list[str]:
        """Checks that an encrypted tenant is refused, and that only brokers with keys copy a topic of such a name."""
        first = cluster.node(1)
        eventually("all brokers are unfenced", lambda: create_topic_on(first.address, "plain", [1, 2, 3]) == 0)
        done = create_tenant(first.address, TENANT, "encryption=true")
        self.assertEqual(done.returncode, 1)
        self.assertIn("broker 3 is Apache Kafka, or Muir without a key source", done.stderr)

        self.assertEqual(create_topic_on(first.address, TOPIC, [1, 2, 3]), 0)
        records = marked(range(1000))
        write(first.address, TOPIC, records)
        eventually("brokers 1 and 2 are in sync", lambda: sorted(partitions_of(first.address, TOPIC)[0].in_sync) == [1, 2])
        self.assertEqual(read(first.address, TOPIC), records)
        self.assertEqual([path.stat().st_size for path in cluster.node(3).data.glob(f"{TOPIC}-0/*.log")], [0])
        self.assertRegex(first.log.read_text(), r"to a broker that cannot encrypt.*broker=3")
        self.assertEqual(files_with_marks(self.folder), [])
        return records


class Muir(MixedCluster):
    def check_unknown_epoch(self, leader: Node) -> None:
        """A follower that has restarted gets no records before its leader knows that it has a key source, and that is no error."""
        with RawConnection(leader.address) as connection:
            topic_id = call_once(connection, "Metadata", 12, topics=[{"name": TOPIC}]).topics[0].topic_id
            response = call_once(connection, "Fetch", 15, replica_state={"replica_id": 2, "replica_epoch": 1 << 40},
                                 topics=[{"topic_id": topic_id, "partitions": [{"partition_max_bytes": 1 << 20}]}])
        self.assertEqual(errors_in(response), {"NOT_LEADER_OR_FOLLOWER"})
        self.assertFalse(response.responses[0].partitions[0].records)

    def test_the_second_replica_takes_over_when_the_leader_loses_its_key(self) -> None:
        cluster = self.start("muir")
        records = self.replicate(cluster)
        self.check_unknown_epoch(cluster.node(1))
        saved = self.keys[0].replace(self.folder / "saved")
        eventually("the key is dropped", lambda: "Dropped encryption key" in cluster.node(1).log.read_text())
        write(cluster.node(1).address, TOPIC, marked(range(1000, 1100)))
        records += marked(range(1000, 1100))
        self.assertEqual(partitions_of(cluster.node(2).address, TOPIC)[0].leader, 2)
        self.assertEqual(read(cluster.node(2).address, TOPIC), records)

        saved.replace(self.keys[0])
        sizes = [lambda node=node: next(node.data.glob(f"{TOPIC}-0/*.log")).stat().st_size for node in cluster.nodes]
        eventually("broker 1 has caught up", lambda: sizes[0]() == sizes[1]())
        cluster.lead_by_preference(TOPIC, cluster.node(1))
        self.assertEqual(read(cluster.node(1).address, TOPIC), records)
        self.assertEqual(files_with_marks(self.folder), [])

    def test_producers_do_not_wait_for_a_follower_that_returns_without_its_key(self) -> None:
        cluster = self.start("muir", SETTINGS | {"replica.lag.time.max.ms": "3600000"})
        leader, follower = cluster.node(1), cluster.node(2)
        eventually("all brokers are unfenced", lambda: create_topic_on(leader.address, "plain", [1, 2, 3]) == 0)
        self.assertEqual(create_topic_on(leader.address, TOPIC, [1, 2]), 0)
        write(leader.address, TOPIC, marked(range(10)))
        follower.stop()
        write(leader.address, TOPIC, marked(range(10, 20)))
        self.keys[1].unlink()
        follower.start()
        eventually("the follower has fetched", lambda: "Encrypted partition is unavailable" in follower.log.read_text())
        write(leader.address, TOPIC, marked(range(20, 30)))
        self.assertEqual(read(leader.address, TOPIC), marked(range(30)))


class Kafka(MixedCluster):
    def test_a_java_broker_prevents_the_tenant_and_gets_no_copy(self) -> None:
        cluster = self.start("kafka")
        self.replicate(cluster)
        for node in (cluster.node(1), cluster.node(3)):
            features = KafkaTools(cluster).run("FeatureCommand", "--bootstrap-server", node.address, "describe")
            self.assertIn("metadata.version", features)
            self.assertNotIn("muir", features)


if __name__ == "__main__":
    unittest.main()

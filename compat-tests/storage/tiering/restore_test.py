#!/usr/bin/env python3
# test compat/tiering/restore tier=deep seconds=600: {} Clusters OneNode
"""`muir tiered restore` brings the topics of a lost cluster back from the store."""

import shutil
import time
import unittest

from harness import tiering
from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.commands import try_muir
from harness.disk.marked_records import TENANT, TOPIC, create_tenant, key_settings, new_key, tenant_listener
from harness.polling import eventually
from harness.s3_mock import S3Mock
from harness.tiered_case import KEEPS_LOCAL, UNCLEAN, let_tasks_run
from harness.tiering import EARLIEST_LOCAL, LATEST, LATEST_TIERED, Topic, Transaction, objects_in, value_at
from storage.tiering.restore_case import RestoreCase, run_tiered

QUICK = {"broker.heartbeat.interval.ms": "100", "replica.fetch.backoff.ms": "50"}


class Clusters(RestoreCase):
    def test_three_nodes_return_with_the_newest_history_and_take_new_records(self) -> None:
        stored = tiering.encryption(self.folder) | {"rsm.config.compression.enabled": "true", "rsm.config.key.prefix": "one/"}
        _, second, third = self.start_cluster(stored)
        events = self.topic().create(replicas=[[1, 2, 3], [2, 3, 1], [3, 1, 2]])
        earlier = int(time.time() * 1000) - 1000
        events.fill(2.5, time_at=lambda offset: earlier + offset)
        events.reassign([2, 3, 1])
        events.fill_store(3, 2)
        events.delete_records(25, 2)
        events.fill_store(2, 2)
        events.fill(2.5)
        events.wait_for(LATEST_TIERED, 79)
        batches = [events.fetch_records(offset, partition_max_bytes=1).records for offset in range(0, 80, 5)]
        forked = self.topic("forked").create(UNCLEAN, [[2, 3]])
        forked.fill(2.5)
        third.stop()
        forked.fill(4.5, mark="lost")
        forked.wait_for(LATEST_TIERED, 119)
        second.stop()
        third.start()
        forked.fill(2.5)
        forked.wait_for(LATEST_TIERED, 79)
        self.lose_all_nodes()

        cluster = Cluster(self.folder, QUICK | tiering.quick_settings(3) | tiering.file_store(self.root) | stored, ["muir"] * 3)
        self.assert_rejected(cluster.nodes[0], "name the brokers with --replicas")
        for node in cluster.nodes:
            self.adopt(node)
            self.restore(node, "--replicas", "2,1,3")
        cluster.start()
        old_id, events = events.topic_id, self.topic()
        self.topic("forked").verify(0, 80)
        self.assertEqual(events.admin.must("Metadata", topics=[{"name": "events"}]).topics[0].topic_id, old_id)
        self.assertEqual([events.fetch_records(offset, partition_max_bytes=1).records for offset in range(0, 80, 5)], batches)
        self.assertEqual(events.offset(earlier + 30), 30)
        self.take_over(cluster.nodes[0])
        events.configure(tiering.TIERED_TOPIC | tiering.SMALL_SEGMENTS)
        for partition, (start, end) in enumerate([(0, 80), (0, 0), (25, 80)]):
            events.verify(start, end, partition)
            events.fill_store(3, partition)
            events.reassign([3, 1, 2], partition)
            events.verify(start, end + 60, partition)
        self.topic("forked").delete()
        self.wait_for_no_objects(forked)

    def test_with_s3_a_separate_controller_and_an_empty_replica_that_starts_first(self) -> None:
        store = self.enterContext(S3Mock())
        self.start_broker(store=store.settings("one/"))
        self.topic().create().fill_store(3)
        self.lose_all_nodes()
        settings = QUICK | UNCLEAN | tiering.quick_settings(2) | store.settings("one/")
        cluster = Cluster(self.folder, settings, ["muir"] * 3, roles=["controller", "broker", "broker"])
        self.addCleanup(cluster.__exit__, None)
        self.assert_rejected(cluster.all_nodes[0], "not a broker", "--replicas", "1")
        for node in cluster.all_nodes[:2]:
            self.restore(node, "--replicas", "2,3")
        self.brokers += cluster.nodes
        for node in [*cluster.pure_controllers, *reversed(cluster.nodes)]:
            node.start()
        self.topic().reassign([3, 2])
        self.topic().verify(0, 40)


class OneNode(RestoreCase):
    def test_open_transactions_are_aborted_and_a_restored_node_can_be_lost_again(self) -> None:
        self.start_broker()
        topic = self.topic().create()
        Transaction(topic, "committed").send().end(True)
        Transaction(topic, "aborted").send().end(False)
        undecided = Transaction(topic, "undecided").send()
        topic.fill(1.5)
        undecided.end(True)
        topic.wait_for(LATEST_TIERED, 41)
        node = self.replace_by_one_node()
        self.assertIn("from offset 12 on. It is aborted.", self.restore(node))
        node.start()
        topic = self.topic()
        self.assertEqual(topic.offset(LATEST), 43)
        self.assertEqual(list(topic.read(is_committed=True)), [*range(5), *range(17, 42)])
        self.assertEqual(topic.read()[12], value_at(12))
        again = Transaction(topic, "undecided").send()
        self.assertGreater(again.producer_id, undecided.producer_id)
        again.end(True)
        self.take_over(node)
        topic.configure(tiering.SMALL_SEGMENTS)
        topic.fill(1)
        topic.wait_for(LATEST_TIERED, 63)
        node = self.replace_by_one_node()
        self.restore(node)
        node.start()
        self.assertEqual(list(self.topic().read(is_committed=True)), [*range(5), *range(17, 42), *range(43, 48), *range(49, 64)])

    def test_losses_need_consent_and_nothing_is_overwritten(self) -> None:
        node = self.start_broker()
        topic = self.topic().create()
        topic.fill(3, mark="older")
        topic.wait_for(EARLIEST_LOCAL, 40)
        self.assert_rejected(node, "Is the node running?")
        node.stop()
        self.assert_rejected(node, "already has data")
        self.replace_by_one_node().start()
        older = set(objects_in(self.root))
        self.topic().create().fill_store(6)
        self.topic("other").create().fill_store(2)
        node = self.replace_by_one_node({"log.retention.ms": "1"})
        shutil.rmtree(self.root / "muir-clusters")  # As an earlier release leaves the store.

        files = objects_in(node.directory)
        self.assertRegex(run_tiered("restore", node).stdout,
                         r"(?s)events +\S+ +0 +0 +100 +5 .*An older topic events.*Nothing was changed")
        self.assertEqual(objects_in(node.directory), files)
        self.assertRegex(run_tiered("restore", node, f"--topic={min(older).parent.parent.name[-22:]}").stdout,
                         r"events +\S+ +0 +0 +40 +2 ")
        self.assert_rejected(node, "no segment of the topic typo", "--topic", "typo")
        self.assert_rejected(node, "has no complete segment", "--override", "rsm.config.key.prefix=typo/")
        self.assert_rejected(node, "different node ids", "--replicas", "1,1")
        next(self.root.glob(f"events-*/0/{40:020}-*.log")).write_bytes(b"cut")
        self.assert_rejected(node, "events-0 lacks the offsets 40 to 59")
        objects = objects_in(self.root)
        self.restore(node, "--accept-loss", "--topic", "events")
        self.assert_rejected(node, "already has data", "--accept-loss")
        for _ in range(2):
            with node:
                self.take_over(node)
                self.topic().verify(60, 100)
                let_tasks_run()
                self.assertNotIn("other", try_muir("topic", "list", "-b", node.address).stdout)
        self.assertEqual(objects_in(self.root), objects)

    def test_an_encrypted_tenant_gets_its_topic_back(self) -> None:
        key = new_key(self.folder / "keys")
        keys = key_settings(self.folder / "keys") | {"muir.tenants.usage.interval.ms": "200"}
        node = self.replace_by_one_node(keys)
        node.settings |= self.listener_of_tenants(node)[1]
        node.start()
        self.assertEqual(create_tenant(node.address, TENANT, "encryption=true").stderr, "")
        topic = self.topic(TOPIC).create()
        topic.fill(1.75)
        undecided = Transaction(topic, "undecided").send().send()
        undecided.end(True)
        topic.wait_for(LATEST_TIERED, 39)
        rotated = new_key(self.folder / "rotated")
        with key.open("a") as lines:
            lines.write(rotated.read_text())
        eventually("the key is rotated", lambda: "=line 2" in try_muir("tenant", "describe", TENANT, "-b", node.address).stdout, pause=0.1)
        rotated.replace(key)

        node = self.replace_by_one_node(keys)
        address, listener = self.listener_of_tenants(node)
        node.settings |= listener
        self.restore(node)
        with node:
            self.assertIn("would belong to the tenant", create_tenant(node.address, TENANT, "encryption=true").stderr)
        node.settings["muir.tenants.adopting"] = TENANT
        node.start()
        self.assertEqual(create_tenant(node.address, TENANT, "encryption=true", "listeners=TENANT").stderr, "")
        eventually("the tenant is admitted", lambda: "orders" in try_muir("topic", "list", "-b", address).stdout)
        orders = Topic(address, "orders")
        self.addCleanup(orders.close)
        self.assertEqual(list(orders.read(is_committed=True)), [*range(35)])
        orders.fill(1)
        self.assertEqual(orders.read(is_committed=True), {offset: value_at(offset) for offset in [*range(35), *range(41, 61)]})
        self.assertIn('"remote_bytes":null', try_muir("topic", "describe", "orders", "-b", address, "-o", "json").stdout)

    def listener_of_tenants(self, node: Broker) -> tuple[str, dict[str, str]]:
        controller = node.file.read_text().split("CONTROLLER://")[1].split()[0].split(",")[0]
        return tenant_listener(node.address, f",CONTROLLER://{controller}")


class FromKafka(RestoreCase):
    def test_the_objects_of_aivens_plugin(self) -> None:
        stored = tiering.encryption(self.folder) | {"rsm.config.compression.enabled": "true"}
        kafka = self.new_broker(stored | tiering.aiven_class_path())
        kafka.kind = "kafka-4.3"
        kafka.start()
        self.topic().create(KEEPS_LOCAL).fill(4)
        self.topic().wait_for(LATEST_TIERED, 59)
        self.assertIn("segments 3, missing or damaged 0, orphaned objects 0",
                      run_tiered("check", kafka, "-b", kafka.address, "--read-records").stdout)
        self.assertIn(f'"remote_bytes":{3 * tiering.SEGMENT_BYTES},"upload_lag_bytes":{tiering.SEGMENT_BYTES}',
                      try_muir("topic", "describe", "events", "-b", kafka.address, "-o", "json").stdout)
        node = self.replace_by_one_node(stored)
        self.restore(node)
        node.start()
        self.topic().verify(0, 60)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""delivery_test.py: what the leader of a share partition does with connections, other brokers, tenants and quotas."""

import pathlib
import re
import tempfile
import unittest

from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import partitions_of
from harness.disk.marked_records import (TENANT, TOPIC, create_tenant, create_topic_on, files_with_marks, kcat, key_settings, marked,
                                         new_key, tenant_listener, write)
from harness.polling import eventually
from harness.schema_client import Client
from harness.share_member import ACCEPT, REJECT, RELEASE, Delivery, Member, configure_group, join

SETTINGS = {"share.coordinator.state.topic.num.partitions": "1", "offsets.topic.num.partitions": "1",
            "share.coordinator.state.topic.replication.factor": "1", "share.coordinator.state.topic.min.isr": "1",
            "errors.deadletterqueue.auto.create.topics.enable": "true", "auto.create.topics.enable": "false"}
GROUP_SETTINGS = {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": "2",
                  "errors.deadletterqueue.copy.record.enable": "true"}
TOPIC_KEY = "errors.deadletterqueue.topic.name"
REJECTED, EXCEEDED = "Offset rejected by client.", "Offset delivery count exceeded the threshold."


def letter(offset: int, count: int, why: str) -> str:
    headers = {"topic": "orders", "partition": 0, "offset": offset, "group": "g", "delivery.count": count, "message": why}
    record = marked(range(offset, offset + 1))[0]
    return ",".join(f"__dlq.errors.{name}={value}" for name, value in headers.items()) + " " + record


def letters_in(address: str, topic: str, count: int) -> list[str]:
    """Waits for so many dead letters, and returns all."""
    eventually(f"{topic} exists", lambda: any(one.leader >= 0 for one in partitions_of(address, topic)))
    options = ("-C", "-t", topic, "-X", "fetch.wait.max.ms=10", "-f", "%h %k:%s\\n")
    kcat(address, *options, "-c", str(count))
    return kcat(address, *options, "-e").splitlines()


class DeliveryCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="share-delivery-")))

    def member(self, address: str, group: str, topic_id: bytes, name: str) -> Member:
        member = Member(address, group, topic_id, name, client_id=name)
        self.addCleanup(member.client.close)
        return member


class ThreeNodes(DeliveryCase):
    def test_dead_letters_reach_another_broker_and_a_new_leader_continues(self) -> None:
        cluster = self.enterContext(Cluster(self.folder, {**SETTINGS, "share.coordinator.state.topic.replication.factor": "3"}))
        first, second = cluster.node(1).address, cluster.node(2).address
        eventually("all brokers are unfenced", lambda: create_topic_on(first, "orders", [1, 2, 3]) == 0)
        admin = Client(first)
        self.addCleanup(admin.close)
        admin.must("CreateTopics", timeout_ms=30000, topics=[{
            "name": "dlq.g", "num_partitions": -1, "replication_factor": -1,
            "assignments": [{"broker_ids": [3, 2, 1]}],
            "configs": [{"name": "errors.deadletterqueue.group.enable", "value": "true"}]}])
        configure_group([first, second], "g", {**GROUP_SETTINGS, TOPIC_KEY: "dlq.g"})
        write(first, "orders", marked(range(6)))
        topic_id = join(first, "g", "orders")

        one = self.member(first, "g", topic_id, "one")
        self.assertEqual(one.fetch(5), [Delivery(0, 4, 1)])
        self.assertEqual(one.acknowledge(0, [ACCEPT, REJECT, RELEASE, ACCEPT]), "NONE")
        self.assertEqual(one.fetch(1), [Delivery(2, 2, 2)])
        one.client.close()  # Releases 2 and 4.
        expected = [letter(1, 1, REJECTED), letter(2, 2, EXCEEDED)]
        self.assertEqual(letters_in(first, "dlq.g", 2), expected)
        admin.until(lambda response: response.groups[0].topics[0].partitions[0].lag == 2, "DescribeShareGroupOffsets",
                    groups=[{"group_id": "g", "topics": [{"topic_name": "orders", "partitions": [0]}]}])

        cluster.node(1).stop()
        other = self.member(second, "g", topic_id, "other")
        self.assertEqual(other.fetch(1), [Delivery(4, 4, 2)])
        self.assertEqual(other.acknowledge(4, [REJECT]), "NONE")
        self.assertEqual(letters_in(second, "dlq.g", 3), [*expected, letter(4, 2, REJECTED)])


class OneNode(DeliveryCase):
    def setUp(self) -> None:
        super().setUp()
        self.broker = Broker(self.folder / "broker", "muir", {**SETTINGS, **key_settings(new_key(self.folder / "keys").parent)})
        self.broker.format()
        self.address = self.broker.address
        controller = re.findall(r",CONTROLLER://.*", self.broker.file.read_text())[0]
        self.broker.settings |= tenant_listener(self.address, controller)[1]
        self.enterContext(self.broker)

    def consume(self, group: str, topic: str, dead_letter_topic: str) -> Member:
        self.assertEqual(create_topic_on(self.address, topic, [1]), 0)
        configure_group([self.address], group, {**GROUP_SETTINGS, TOPIC_KEY: dead_letter_topic})
        write(self.address, topic, marked(range(1000)), "-z", "zstd")
        return self.member(self.address, group, join(self.address, group, topic), "one")

    def test_an_encrypted_tenant_gets_its_own_topic_with_its_own_names(self) -> None:
        self.assertEqual(create_tenant(self.address, TENANT, "encryption=true").returncode, 0)
        prefix = TOPIC.removesuffix("orders")
        member = self.consume(prefix + "g", TOPIC, prefix + "dlq.g")
        self.assertEqual(member.fetch(2), [Delivery(0, 1, 1)])
        self.assertEqual(member.acknowledge(0, [ACCEPT, REJECT]), "NONE")
        self.assertEqual(letters_in(self.address, prefix + "dlq.g", 1), [letter(1, 1, REJECTED)])
        self.assertEqual(files_with_marks(self.folder), [])

        configure_group([self.address], prefix + "g", {TOPIC_KEY: "dlq.of-the-operator"})
        self.assertEqual(member.fetch(1), [Delivery(2, 2, 1)])
        self.assertEqual(member.acknowledge(2, [REJECT]), "NONE")
        eventually("the loss is logged", lambda: "does not belong to the tenant" in self.broker.log.read_text())
        self.assertEqual(partitions_of(self.address, "dlq.of-the-operator"), [])

    def test_a_throttled_member_gets_its_records(self) -> None:
        member = self.consume("g", "orders", "")
        member.client.must("AlterClientQuotas", entries=[{
            "entity": [{"entity_type": "client-id", "entity_name": "one"}],
            "ops": [{"key": "consumer_byte_rate", "value": 100}]}])
        for offset in range(1000):
            self.assertEqual(member.fetch(1), [Delivery(offset, offset, 1)])
            if member.last_response.throttle_time_ms > 0:
                return
        self.fail("the member was never throttled")


if __name__ == "__main__":
    unittest.main()

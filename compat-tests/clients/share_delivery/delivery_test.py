#!/usr/bin/env python3
# test compat/share-delivery tier=first seconds=400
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


class IdlePartitions(DeliveryCase):
    def test_a_session_reports_changed_acls_and_a_deleted_topic(self) -> None:
        settings = {**SETTINGS, "muir.shards": "2", "allow.everyone.if.no.acl.found": "true",
                    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
        broker = Broker(self.folder / "broker", "muir", settings)
        broker.format()
        self.enterContext(broker)
        admin = Client(broker.address)
        self.addCleanup(admin.close)
        admin.must("CreateTopics", timeout_ms=30000, topics=[{"name": "orders", "num_partitions": 3, "replication_factor": 1}])
        configure_group([broker.address], "g", GROUP_SETTINGS)
        member = self.member(broker.address, "g", join(broker.address, "g", "orders"), "one")

        def poll(added: int = 0) -> list[str]:
            """Returns the error of each partition in the response."""
            topics = [{"topic_id": member.topic_id, "partitions": [{"partition_index": i} for i in range(added)]}]
            response = member.client.until(lambda _: True, "ShareFetch", share_session_epoch=member.epoch, topics=topics,
                                           max_wait_ms=20, min_bytes=1, max_records=9, batch_size=9, **member.identity)
            member.epoch += 1
            return [one.error_code for topic in response.responses for one in topic.partitions]

        poll(added=3)
        write(broker.address, "orders", marked(range(1)))
        eventually("the record is delivered", lambda: poll() == ["NONE"])
        self.assertEqual(poll(), [])

        acl = {"resource_type": 2, "principal": "User:ANONYMOUS", "host": "*", "operation": 3, "permission_type": 2}
        admin.must("CreateAcls", creations=[{**acl, "resource_name": "orders", "resource_pattern_type": 3}])
        eventually("reading is denied", lambda: poll() == ["TOPIC_AUTHORIZATION_FAILED"] * 3)
        admin.must("DeleteAcls", filters=[{"resource_type_filter": 2, "resource_name_filter": "orders", "pattern_type_filter": 1,
                                           "principal_filter": None, "host_filter": None, "operation": 1, "permission_type": 1}])
        eventually("reading is allowed", lambda: poll() == ["NONE"] * 3)
        self.assertEqual(poll(), [])

        admin.must("DeleteTopics", timeout_ms=30000, topics=[{"name": "orders"}])
        eventually("the topic is unknown", lambda: poll() == ["UNKNOWN_TOPIC_OR_PARTITION"] * 3)


if __name__ == "__main__":
    unittest.main()

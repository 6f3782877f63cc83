#!/usr/bin/env python3
# test compat/links/guards tier=deep seconds=900
"""Shows that only a link changes its state and its copies, and which permissions its calls need."""

import contextlib
import unittest
from typing import Any

from harness.commands import try_muir
from harness.links import Linked
from harness.live_files import file_contents
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in

TOPIC, LINK, LOGGER = 2, 76, 8
OWN_TOPIC = "__muir_link.move"


def change(resource_type: int, name: str, key: str, value: str = "0") -> dict[str, Any]:
    return {"resource_type": resource_type, "resource_name": name, "configs": [{"name": key, "config_operation": 0, "value": value}]}


def error_of_verb(client: Client, verb: str, *others: dict[str, Any]) -> str:
    """A call that is admitted gets INVALID_CONFIG, because it has no body."""
    response = client.until(bool, "IncrementalAlterConfigs", 1, resources=[change(LINK, "move", verb), *others])
    return str(response.responses[0].error_code)


class Guards(unittest.TestCase):
    def start(self, **options: Any) -> tuple[Linked, Client]:
        linked = self.enterContext(Linked(**options))
        linked.source.create_topic("orders")
        linked.source.produce("orders", [b"one"])
        linked.create()
        linked.wait_until_copied()
        return linked, self.connect(linked.destination.client_bootstrap)

    def connect(self, address: str) -> Client:
        return self.enterContext(contextlib.closing(Client(address)))

    def refuses(self, client: Client, error: str, name: str, version: int, /, **request: Any) -> None:
        self.assertEqual(errors_in(client.call(name, version, **request)), {error}, (name, request))

    def assert_is_fixed(self, client: Client, topic: str) -> None:
        self.refuses(client, "POLICY_VIOLATION", "DeleteTopics", 5, topic_names=[topic])
        self.refuses(client, "POLICY_VIOLATION", "CreatePartitions", 3, topics=[{"name": topic, "count": 9, "assignments": None}])
        self.refuses(client, "POLICY_VIOLATION", "IncrementalAlterConfigs", 1, resources=[change(TOPIC, topic, "cleanup.policy", "delete")])

    def test_clients_change_neither_copies_nor_the_state(self) -> None:
        linked, client = self.start(controllers=1)
        controller = self.connect(linked.destination.cluster.pure_controllers[0].address)
        for topic in "orders", OWN_TOPIC:
            self.assert_is_fixed(client, topic)
            client.must("IncrementalAlterConfigs", 1, resources=[change(TOPIC, topic, "leader.replication.throttled.replicas", "*")])
        invalid, state = "INVALID_TOPIC_EXCEPTION", {"resource_type": TOPIC, "resource_name": "@link:move"}
        for node in client, controller:
            self.refuses(node, invalid, "DescribeConfigs", 4, resources=[state])
            self.refuses(node, invalid, "AlterConfigs", 2, resources=[state])
            self.refuses(node, invalid, "IncrementalAlterConfigs", 1, resources=[change(TOPIC, "@link:move", "phase", "promoted")])
        self.assertNotIn("@", str(client.must("ListConfigResources", 1)))
        self.assertEqual(error_of_verb(controller, "change", change(LOGGER, "2", "root", "INFO")), "UNSUPPORTED_VERSION")
        self.refuses(client, invalid, "CreateTopics", 5, topics=[{"name": "__muir_link.x", "num_partitions": 1, "replication_factor": 1}])
        data = [{"name": OWN_TOPIC, "partition_data": [{"index": 0, "records": record_batch([b"x"], 1)}]}]
        self.refuses(client, invalid, "Produce", 7, transactional_id=None, acks=1, topic_data=data)

        linked.link("pause")
        client.must("DeleteTopics", 5, topic_names=["orders"])
        linked.link("resume")
        linked.wait_until_copied()
        linked.switch()
        linked.assert_same_batches()
        client.must("DeleteTopics", 5, topic_names=["orders"])

    def test_each_verb_needs_its_permission(self) -> None:
        linked, client = self.start(destination_settings={
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true"})
        controller = self.connect(linked.destination.nodes[0].controller)
        add = ["acl", "add", "--principal", "User:ANONYMOUS", "--resource", "cluster", "--operation"]
        linked.destination.muir(*add, "All")
        for operation, calls in (("ClusterAction", [(client, "survey"), (client, "driver.poll"), (controller, "change")]),
                                 ("DescribeConfigs", [(client, "status"), (client, "list"), (client, "report")]),
                                 ("Alter", [(client, "create"), (client, "failover"), (client, "poll"), (client, "salt")])):
            self.assertEqual({error_of_verb(*call) for call in calls}, {"INVALID_CONFIG"})
            linked.destination.muir(*add, operation, "--permission", "deny")
            eventually(f"{operation} is needed",
                       lambda calls=calls: {error_of_verb(*call) for call in calls} == {"CLUSTER_AUTHORIZATION_FAILED"}, 120)
        self.refuses(client, "TOPIC_AUTHORIZATION_FAILED", "Fetch", 10, replica_id=-1,
                     topics=[{"topic": OWN_TOPIC, "partitions": [{"partition": 0}]}])
        self.assertIn("link=move command=create user=ANONYMOUS", linked.destination.nodes[0].log.read_text())

    def test_a_tenant_does_not_reach_its_link_and_outlives_it(self) -> None:
        linked, client = self.start(tenant="acme", controllers=1)
        self.assertEqual({error_of_verb(client, verb) for verb in ("status", "change")}, {"INVALID_REQUEST"})
        self.assert_is_fixed(client, "orders")
        self.assertIn("Delete the link first", linked.destination.try_muir("tenant", "delete", "acme", "--yes").stderr)

    def test_the_state_survives_a_snapshot_and_no_producer_id_is_reused(self) -> None:
        linked = self.enterContext(Linked(destination_settings={"metadata.log.max.record.bytes.between.snapshots": "1",
                                                                "delete.topic.enable": "false"}))
        node, client = linked.destination.nodes[0], self.connect(linked.destination.bootstrap)
        self.assertLess(client.must("InitProducerId", 1, transactional_id=None).producer_id, 1000)  # The broker now has a block.
        linked.source.create_topic("orders")
        linked.create()
        linked.wait_until_copied()
        self.assertGreater(client.must("InitProducerId", 1, transactional_id=None).producer_id, 1 << 32)
        eventually("a snapshot has it", lambda: any(b"@copy:" in one for one in file_contents(node.metadata, "*/*.checkpoint")), 120)
        node.stop()
        checked = try_muir("migrate", "check", node.file)
        self.assertIn("metadata.version", checked.stdout)
        self.assertNotIn("(topics)", checked.stdout)
        node.start()
        linked.source.produce("orders", [b"one"])
        linked.wait_until_copied()
        linked.link("delete", "--with-copies", "--yes")
        eventually("no topic is left", lambda: not {"orders", OWN_TOPIC} & {one.name for one in linked.destination.metadata().topics}, 120)


if __name__ == "__main__":
    unittest.main()

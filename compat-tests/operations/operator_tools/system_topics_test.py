#!/usr/bin/env python3
# test compat/tools/system-topics tier=deep seconds=400
"""No request destroys a topic with the state of the brokers: docs/reference/system-topics.md."""

import concurrent.futures
import contextlib
import functools
import unittest
from collections.abc import Iterator
from typing import Any

from harness import tiering
from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.commands import must_muir, try_muir
from harness.links import Linked
from harness.polling import eventually
from harness.schema_client import Client, errors_in
from harness.tenants.belongings import produce
from harness.tenants.hosting import Host
from harness.tiered_case import TieredCase

TENANTS = "__muir_tenants"
SET, DELETE, APPEND = 0, 1, 2
HARMFUL = {"cleanup.policy": "compact,delete", "remote.storage.enable": "true", "unclean.leader.election.enable": "true"}


def harmful_requests(name: str, topic_id: bytes, settings: dict[str, str]) -> Iterator[tuple[str, int, dict[str, Any]]]:
    yield "DeleteTopics", 5, {"topic_names": [name]}
    yield "DeleteTopics", 6, {"topics": [{"name": None, "topic_id": topic_id}]}
    yield "CreatePartitions", 3, {"topics": [{"name": name, "count": 99, "assignments": None}]}
    yield "DeleteRecords", 2, {"topics": [{"name": name, "partitions": [{"partition_index": 0, "offset": -1}]}]}
    resource = {"resource_type": tiering.TOPIC_RESOURCE, "resource_name": name}
    yield "AlterConfigs", 2, {"resources": [{**resource, "configs": []}]}
    changes = [(SET, key, value) for key, value in (HARMFUL | settings).items()]
    for operation, key, value in [*changes, (DELETE, "cleanup.policy", None), (APPEND, "cleanup.policy", "compact,delete")]:
        configs = [{"name": key, "value": value, "config_operation": operation}]
        yield "IncrementalAlterConfigs", 1, {"resources": [{**resource, "configs": configs}]}


class SystemTopics(TieredCase):
    def assert_guarded(self, address: str, name: str, settings: dict[str, str]) -> None:
        client = self.enterContext(contextlib.closing(Client(address)))
        found = client.until(lambda one: not errors_in(one), "Metadata", 12, topics=[{"name": name}], allow_auto_topic_creation=False)
        for api, version, request in harmful_requests(name, found.topics[0].topic_id, settings):
            with self.subTest(api=api, request=request):
                errors = errors_in(client.call(api, version, **request))
                self.assertIn(errors, [{"POLICY_VIOLATION"}, {"INVALID_PARTITIONS"}, {"INVALID_CONFIG"}])
        tiering.alter_configs(client, tiering.TOPIC_RESOURCE, name, {"segment.ms": "7200000"})

    def start_hosts(self) -> list[Host]:
        cluster = Cluster(self.folder, tiering.quick_settings() | tiering.file_store(self.root))
        hosts = [Host(node) for node in cluster.nodes]
        self.brokers += self.enterContext(cluster).nodes
        return hosts

    def test_the_tenants(self) -> None:
        self.new_broker().format()
        host = Host(self.brokers[0], **{"muir.tenants.usage.resolution.ms": "86400000"})
        host.broker.start()
        host.create("acme", "listeners=ONE")
        host.tenant("usage")  # It waits for the first round of readings, which appends notes.
        self.assert_guarded(host.broker.address, TENANTS, {"delete.retention.ms": "1", "max.message.bytes": "100"})
        self.assertEqual(errors_in(self.topic(TENANTS).admin.call("Produce", 12, **produce(TENANTS))), {"INVALID_TOPIC_EXCEPTION"})
        end = self.topic(TENANTS).offset(tiering.LATEST)
        for _ in range(10):
            self.assertIn("acme", host.tenant("list"))
        self.assertLessEqual(self.topic(TENANTS).offset(tiering.LATEST), end + 1, "only the first report of usage may follow")

    def test_the_remote_metadata_is_exempt_from_rules_and_guarded_while_a_topic_needs_it(self) -> None:
        broker = self.start_broker({"muir.topic.max.retention.ms": "2592000000"})
        topic = self.topic().create({"retention.ms": "3600000"})
        topic.fill_store(2)
        self.assert_guarded(broker.address, tiering.METADATA_TOPIC, {"retention.ms": "1", "retention.bytes": "1"})
        topic.delete()
        self.topic(tiering.METADATA_TOPIC).delete()

    def test_no_default_lets_a_stale_replica_of_the_remote_metadata_lead(self) -> None:
        settings = tiering.quick_settings() | tiering.file_store(self.root) | {"unclean.leader.election.enable": "true"}
        cluster = Cluster(self.folder, settings | {"min.insync.replicas": "1"}, roles=[BOTH_ROLES, "broker", "broker"])
        _, stale, last = self.brokers = self.enterContext(cluster).nodes
        self.topic().create().fill_store(1)
        metadata, ordinary = self.topic(tiering.METADATA_TOPIC), self.topic("ordinary").create(replicas=[[3, 2]])
        metadata.reassign([3, 2])
        stale.stop()
        last.stop()
        stale.start()
        eventually("the stale replica leads the other topic", lambda: ordinary.state().leader_id == 2, 90)
        self.assertEqual(metadata.state().leader_id, -1)

    def test_own_commands_change_the_topic_of_a_coordinator_only_if_that_is_accepted(self) -> None:
        broker = self.start_broker()
        tiering.Transaction(self.topic().create(), "writer")
        self.topic().admin.until(lambda one: not errors_in(one), "FindCoordinator", 2, key="readers")
        for name in "__consumer_offsets", "__transaction_state":
            for command in (("config", "set", "cleanup.policy=delete", f"--topic={name}"),
                            ("topic", "add-partitions", name, "--total=2"), ("topic", "delete", name, "--yes")):
                words = [*command, "-b", broker.address]
                self.assertIn("--accept coordinator-state", try_muir(*words).stderr)
                self.assertEqual(try_muir(*words, "--accept", "all").returncode, 2)
                must_muir(*words, "--accept", "coordinator-state")

    def test_the_topic_of_a_link(self) -> None:
        linked = self.enterContext(Linked())
        linked.create()
        self.assert_guarded(linked.driver().address, "__muir_link.move", {"max.message.bytes": "100"})

    def test_they_get_as_many_replicas_as_their_data(self) -> None:
        self.start_hosts()
        self.topic().create(replicas=[[1, 2, 3]])
        topics = [self.topic(TENANTS), self.topic(tiering.METADATA_TOPIC)]
        eventually("both have three replicas", lambda: all(len(one.state().isr_nodes) == 3 for one in topics), 120, 0.5)

    def test_only_one_of_several_brokers_creates_a_tenant(self) -> None:
        hosts = self.start_hosts()

        def create(number: int, host: Host) -> int:
            return host.try_tenant("create", f"shop{number}x").returncode

        with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
            for number in range(20):
                self.assertEqual(list(pool.map(functools.partial(create, number), hosts)).count(0), 1)


if __name__ == "__main__":
    unittest.main()

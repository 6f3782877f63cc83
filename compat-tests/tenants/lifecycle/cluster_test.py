#!/usr/bin/env python3
# test compat/tenants/cluster tier=deep seconds=400
"""Tenants on three brokers whose controller is another node: all brokers agree, also after the loss of one."""

import concurrent.futures
import pathlib
import tempfile
import threading
import time
import unittest
from typing import Any

from harness.cluster.cluster import Cluster
from harness.polling import eventually
from harness.schema_client import Client, errors_in
from harness.tenants.belongings import acl, offsets, produce, topic
from harness.tenants.hosting import Host, stored_names

NODES = {"kinds": ("muir",) * 4, "roles": ("controller", "broker", "broker", "broker")}
FROM_FILE = {"muir.tenant.acme.listeners": "ONE", "muir.tenant.acme.max.topics": "2"}


class ThreeBrokers(unittest.TestCase):
    def setUp(self) -> None:
        cluster = Cluster(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tenants-"))), **NODES)
        self.hosts = [Host(node, **FROM_FILE) for node in cluster.nodes]
        self.enterContext(cluster)

    def client(self, host: Host, listener: str | None = None) -> Client:
        """Returns when the broker serves the tenant of the listener."""
        client = host.client(listener)
        self.addCleanup(client.close)
        client.until(lambda response: len(response.brokers) > 1, "Metadata", 12, topics=[])
        return client

    def test_the_life_of_tenants(self) -> None:
        clients = [self.client(host, "ONE") for host in self.hosts]
        self.check_one_view(clients)
        self.check_own_acls_decide_about_topics()
        self.check_a_cluster_rate_follows_the_use()
        self.check_loss_of_the_leader()

    def check_one_view(self, clients: list[Client]) -> None:
        for client, name, error in zip(clients, "abc", (set(), set(), {"POLICY_VIOLATION"}), strict=True):
            client.until(lambda response, name=name: len(response.topics) == "abc".index(name), "Metadata", topics=None)
            created = client.call("CreateTopics", topics=[{**topic(name), "replication_factor": 3}])
            self.assertEqual(errors_in(created), error)

        def view(client: Client) -> Any:
            response = client.until(lambda one: len(one.brokers) == 3 and len(one.topics) >= 2, "Metadata", topics=None)
            return (response.cluster_id, sorted((one.node_id, one.port) for one in response.brokers),
                    [(one.name, one.topic_id) for one in response.topics])

        self.assertEqual([view(client) for client in clients], [view(clients[0])] * 3)
        self.assertEqual([number for number, _ in view(clients[0])[1]], [1, 2, 3], "the real ids are 2, 3 and 4")

    def check_own_acls_decide_about_topics(self) -> None:
        self.hosts[0].create("zenith", "listeners=TWO")
        client = self.client(self.hosts[1], "TWO")
        kept = client.must("CreateTopics", topics=[topic("kept"), topic("mine-1")]).topics
        self.hosts[2].tenant("alter", "zenith", "--set", "super.users=User:ANONYMOUS")
        client.until(lambda response: not errors_in(response), "CreateAcls",
                     creations=[acl("mine-", "User:ANONYMOUS", pattern_type=4)])
        self.hosts[1].tenant("alter", "zenith", "--set", "super.users=User:admin")
        setting = [{"name": "retention.ms", "value": "5000000"}]
        kept_id = next(one.topic_id for one in kept if one.name == "kept")
        for name, allowed in (("kept", False), ("mine-1", True)):
            resources = [{"resource_type": 2, "resource_name": name, "configs": setting}]
            for api, version, request in (
                    ("CreateTopics", 7, {"topics": [topic(name + "0")]}),
                    ("CreatePartitions", 3, {"topics": [{"name": name, "count": 2, "assignments": None}]}),
                    ("AlterConfigs", 2, {"resources": resources}),
                    ("IncrementalAlterConfigs", 1, {"resources": resources}),
                    ("DeleteTopics", 3, {"topic_names": [name]})):
                self.assertEqual(errors_in(client.call(api, version, **request)),
                                 set() if allowed else {"TOPIC_AUTHORIZATION_FAILED"}, f"{api} of {name}")
        by_id = client.call("DeleteTopics", 6, topics=[{"topic_id": kept_id}]).responses[0]
        self.assertEqual((by_id.error_code, by_id.name), ("TOPIC_AUTHORIZATION_FAILED", None))

    def check_a_cluster_rate_follows_the_use(self) -> None:
        def rates() -> list[int]:
            return [int(host.describe("zenith")["broker.produce.bytes.per.second"]) for host in self.hosts]

        self.hosts[0].tenant("alter", "zenith", "--set", "max.cluster.produce.bytes.per.second=30000")
        eventually("each broker may use all", lambda: rates() == [30_000] * 3)
        is_done = threading.Event()

        def keep_producing(busy: Client) -> int:
            count = 0
            while not is_done.is_set():
                busy.call("Produce", 12, **produce("unknown", value=bytes(1000)))
                count += 1
            return count

        def are_divided(idle: int, *busy: int) -> bool:
            return idle < 1000 and all(7000 < one < 16_000 for one in busy)

        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            counts = pool.map(keep_producing, [self.client(host, "TWO") for host in self.hosts[1:]])
            try:
                eventually(lambda: f"the busy brokers divide the rate: {rates()}", lambda: are_divided(*rates()), pause=0.3)
            finally:
                is_done.set()
            self.assertLess(1000 * sum(counts), 30_000 * (time.monotonic() - began + 2 * 3 + 3))
        eventually("each broker may use all again", lambda: rates() == [30_000] * 3, pause=0.3)

    def check_loss_of_the_leader(self) -> None:
        for host in self.hosts:
            client = self.client(host, "ONE")
            coordinator = client.until(lambda response: not errors_in(response), "FindCoordinator", 3, key="group")
            if host.addresses["ONE"].endswith(f":{coordinator.port}"):
                client.must("OffsetCommit", 9, group_id="group", topics=offsets("a"))
            metadata = client.must("Metadata", topics=[{"name": "a"}])
            port = next(one.port for one in metadata.brokers if one.node_id == metadata.topics[0].partitions[0].leader_id)
            if host.addresses["ONE"].endswith(f":{port}"):
                client.must("Produce", 12, **produce("a", value=bytes(50_000)))
        self.assertEqual(sum("groups" in stored_names(self.client(host), "acme") for host in self.hosts), 1)
        eventually("the replicas of all brokers count",
                   lambda: int(self.hosts[0].describe("acme")["usage.stored.bytes"]) >= 150_000)
        described = self.client(self.hosts[0]).must("Metadata", topics=[{"name": "__muir_tenants"}])
        leader = next(one for one in self.hosts if one.broker.node_id == described.topics[0].partitions[0].leader_id)
        others = [host for host in self.hosts if host is not leader]
        leader.broker.kill()
        eventually("the change is made", lambda: others[0].try_tenant("suspend", "zenith").returncode == 0)
        self.assertEqual(others[1].tenant("list"), "acme\tactive\nzenith\tsuspended\n")
        leader.broker.settings = {key: value for key, value in leader.broker.settings.items() if key not in FROM_FILE}
        eventually("the last report of the dead broker does not count",
                   lambda: int(others[0].describe("acme")["usage.stored.bytes"]) < 150_000)
        others[1].tenant("delete", "acme", "--yes")
        self.assertEqual(others[0].describe("acme")["stopped.brokers"], str(leader.broker.node_id))
        self.assertEqual([host for host in self.hosts if list(host.broker.data.glob("acme__*"))], [leader])
        leader.broker.start()
        eventually("it has the changes", lambda: leader.try_tenant("list").stdout == "zenith\tsuspended\n")
        for host in self.hosts:
            self.assertEqual(stored_names(self.client(host), "acme"), {})
            self.assertEqual(list(host.broker.data.glob("acme__*")), [])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/cluster/quorum tier=deep seconds=600
"""The metadata quorum checks changes of its voters, works over slow links, and replaces a leader whose disk hangs."""

import base64
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import signal
import tempfile
import unittest
from typing import Any

from faults.cluster.long_form import long_form
from faults.cluster.slow_link import SlowLink
from faults.cluster.static_cluster import StaticCluster
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import active_controller
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.injection import Injection
from harness.live_files import file_sizes
from harness.polling import eventually
from harness.schema_client import Client
from harness.schema_messages import Fields

ELECTIONS = {"controller.quorum.election.timeout.ms": "500", "controller.quorum.fetch.timeout.ms": "1000",
             "controller.quorum.request.timeout.ms": "1000"}
LARGE_BYTES = 400_000


def call(node: Node, api: str, /, **request: Any) -> Fields:
    """Sends the request once, whatever error its response has."""
    with contextlib.closing(Client(node.address)) as client:
        return client.until(lambda _: True, api, **request)


def voters_of(leader: Node) -> set[int]:
    described = call(leader, "DescribeQuorum", topics=[{"topic_name": "__cluster_metadata", "partitions": [{}]}])
    return {voter.replica_id for voter in described.topics[0].partitions[0].current_voters}


def key_of(node: Node) -> dict[str, Any]:
    directory_id = re.findall(r"directory\.id=(.*)", (node.metadata / "meta.properties").read_text())[0]
    return {"voter_id": node.node_id, "voter_directory_id": base64.urlsafe_b64decode(directory_id + "==")}


def stored_bytes(node: Node, pattern: str) -> int:
    return max(file_sizes(node.metadata, f"__cluster_metadata-0/{pattern}"), default=0)


class QuorumCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="quorum-")))

    def leader_of(self, nodes: list[Node]) -> Node:
        leaders: list[Node] = []

        def find() -> bool:
            leaders[:] = [node for node in nodes if active_controller(node.address) == node.node_id]
            return bool(leaders)
        eventually("a controller leads", find)
        return leaders[0]


class Voters(QuorumCase):
    def test_a_controller_is_added_only_at_an_address_that_responds(self) -> None:
        cluster = self.enterContext(Cluster(self.folder, ELECTIONS, [None]))
        leader, new = cluster.nodes[0], cluster.join()

        def add(port: int, name: str = "CONTROLLER") -> Fields:
            listeners = [{"name": name, "host": "127.0.0.1", "port": port}]
            return call(leader, "AddRaftVoter", cluster_id=cluster.cluster_id, timeout_ms=30_000, listeners=listeners,
                        **key_of(new))

        closed_port = free_ports(1)[0]
        refused = add(closed_port)
        self.assertEqual(refused.error_code, "REQUEST_TIMED_OUT")
        self.assertIn(f"127.0.0.1:{closed_port}", refused.error_message)
        self.assertEqual(add(new.controller_port, "OTHER").error_code, "INVALID_REQUEST")
        freeze(new.process.pid)
        self.assertEqual(add(new.controller_port).error_code, "REQUEST_TIMED_OUT")
        os.kill(new.process.pid, signal.SIGCONT)
        self.assertEqual(voters_of(leader), {1})

        eventually("it is added", lambda: add(new.controller_port).error_code in ("NONE", "DUPLICATE_VOTER"))
        self.assertEqual(voters_of(self.leader_of(cluster.nodes)), {1, 2})
        self.assertIn("The voters of the metadata quorum have changed voters=1,2", leader.log.read_text())

    def test_two_upgrades_at_once_write_the_voters_once(self) -> None:
        cluster = self.enterContext(StaticCluster(self.folder, ELECTIONS, [None], roles=["controller"]))
        leader = cluster.pure_controllers[0]
        clients = [self.enterContext(contextlib.closing(Client(leader.address))) for _ in range(2)]
        versions = [client.advertised["UpdateFeatures"][-1] for client in clients]
        upgrade = [{"feature": "kraft.version", "max_version_level": 1, "upgrade_type": 1}]
        freeze(leader.process.pid)
        for client, version in zip(clients, versions, strict=True):
            client.connection.send(client.frame("UpdateFeatures", version, feature_updates=upgrade))
        os.kill(leader.process.pid, signal.SIGCONT)
        for client in clients:
            error_code = client.connection.receive()[9:11]  # After the header and the throttle time.
            self.assertEqual(error_code, b"\0\0")
        self.assertEqual(leader.log.read_text().count("The voters of the metadata quorum have changed"), 1)


class Forwarding(QuorumCase):
    def test_a_request_is_sent_again_if_its_controller_resigns(self) -> None:
        cluster = self.enterContext(Cluster(self.folder, ELECTIONS, [None] * 4, roles=["controller"] * 3 + ["broker"]))
        leader = self.leader_of(cluster.pure_controllers)
        others = [node for node in cluster.pure_controllers if node is not leader]
        change = [{"resource_type": 4, "resource_name": "", "configs": [{"name": "log.retention.ms", "value": "1000"}]}]
        for node in others:
            freeze(node.process.pid)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            response = threads.submit(call, cluster.nodes[0], "IncrementalAlterConfigs", resources=change)
            eventually("the leader resigns", lambda: active_controller(leader.address) != leader.node_id)
            for node in others:
                os.kill(node.process.pid, signal.SIGCONT)
            self.assertEqual(response.result().responses[0].error_code, "NONE")


class SlowLinks(QuorumCase):
    """A voter of a static quorum needs four times its time-outs for what it lacks."""

    def catch_up(self, settings: dict[str, str], pattern: str) -> str:
        """Returns what the voter has logged."""
        cluster = StaticCluster(self.folder, None, [None] * 4, roles=["controller"] * 3 + ["broker"])
        links = []
        for node, hidden_port in zip(cluster.pure_controllers, free_ports(3), strict=True):
            node.settings = {**ELECTIONS, **settings, "listeners": f"CONTROLLER://127.0.0.1:{hidden_port}",
                             "advertised.listeners": f"CONTROLLER://{node.controller}"}
            links.append(self.enterContext(contextlib.closing(SlowLink(node.controller_port, hidden_port))))
        self.enterContext(cluster)
        leader = self.leader_of(cluster.pure_controllers)
        slow = next(node for node in cluster.pure_controllers if node is not leader)
        slow.stop()
        slow.log.unlink()
        shutil.rmtree(slow.metadata / "__cluster_metadata-0")

        value = ",".join(f"{partition}:4" for partition in range(10_000, 12_500))
        topics = [{"name": f"topic-{i}", "num_partitions": 1, "replication_factor": 1,
                   "configs": [{"name": "leader.replication.throttled.replicas", "value": value}]}
                  for i in range(LARGE_BYTES // len(value) + 1)]
        with contextlib.closing(Client(cluster.nodes[0].address)) as client:
            client.must("CreateTopics", topics=topics, timeout_ms=30_000)
        others = [node for node in cluster.pure_controllers if node is not slow]
        eventually("the others have it", lambda: all(stored_bytes(node, pattern) > LARGE_BYTES for node in others))
        for link in links:
            link.bytes_per_second = LARGE_BYTES // 4
        slow.launch()
        eventually("the voter has it", lambda: stored_bytes(slow, pattern) > LARGE_BYTES)
        return slow.log.read_text()

    def test_one_large_batch_arrives(self) -> None:
        self.catch_up({}, "*.log")

    def test_a_snapshot_arrives_although_the_leader_writes_newer_ones(self) -> None:
        log = self.catch_up({"metadata.log.max.snapshot.interval.ms": "500", "metadata.max.retention.bytes": "1",
                             "controller.quorum.fetch.snapshot.max.bytes": "20000"}, "*.checkpoint")
        self.assertIn("Fetched a snapshot of the metadata", log)

    @long_form
    def test_a_snapshot_in_one_part_arrives(self) -> None:
        log = self.catch_up({"metadata.log.max.snapshot.interval.ms": "500"}, "*.checkpoint")
        self.assertIn("Fetched a snapshot of the metadata", log)


class HangingDisk(QuorumCase):
    @unittest.skipUnless(os.getuid() == 0 and shutil.which("strace"), "needs root and strace")
    def test_the_others_elect_a_leader_and_log_it(self) -> None:
        cluster = self.enterContext(Cluster(self.folder, ELECTIONS, [None] * 3, roles=["controller"] * 3))
        first = self.leader_of(cluster.pure_controllers)
        others = [node for node in cluster.pure_controllers if node is not first]
        segments = list(first.metadata.glob("__cluster_metadata-0/*.log"))
        with Injection(first.process.pid, ["fdatasync:delay_enter=600s"], segments, self.folder / "strace"):
            second = self.leader_of(others)
        other = next(node for node in others if node is not second)
        eventually("the election is logged", lambda: "Won the election of the metadata quorum" in second.log.read_text())
        self.assertIn(f"Voted in an election of the metadata quorum candidate={second.node_id}", other.log.read_text())
        eventually("the former leader follows", lambda: f"has a leader leader={second.node_id}" in first.log.read_text())


if __name__ == "__main__":
    unittest.main()

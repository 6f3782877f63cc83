#!/usr/bin/env python3
"""Nodes of each of the last two releases in one cluster with nodes of this tree, and an upgrade in place from them.

`./dev suites released` runs it.  released_program.py says where the old program comes from.
"""

import itertools
import pathlib
import tempfile
import unittest

from harness.cluster.cluster import kill_all
from harness.cluster.cluster_state import active_controller, elect_preferred_leaders, partitions_of
from harness.freezing import freeze
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.released.cluster_contents import (PARTITIONS, check_contents, continue_work, create_topic, describe_contents,
                                               describe_transaction, produce, values_in, wait_until_in_sync, write_contents)
from harness.released.released_cluster import ReleasedCluster, ReleasedNode
from harness.released.routing_client import TRANSACTION
from harness.tenants.belongings import LONG_MS, quota
from operations.upgrade.installation import BUILT, SECONDS_MAX, try_upgrade
from harness.released.released_program import COMMITS, released_program
from operations.upgrade.upgrade_case import is_served

NEW = pathlib.Path(BUILT)


class FromRelease(unittest.TestCase):
    commit = COMMITS[0]

    def start(self, is_static: bool) -> None:
        """Starts three nodes of the release, and fills them."""
        self.old = released_program(self.commit)
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="from-release-")))
        self.cluster = self.enterContext(ReleasedCluster(folder, is_static=is_static))
        self.addCleanup(self.show_logs_after_a_failure)
        self.has_passed = False
        self.cluster.create(self.old)
        write_contents(self.cluster)
        self.contents = describe_contents(self.cluster)
        self.written: dict[tuple[str, int, int], bytes] = {}  # By topic, partition and offset.
        self.rounds = 0

    def show_logs_after_a_failure(self) -> None:
        for node in () if self.has_passed else self.cluster.nodes:
            print(f"-- the end of the log of node {node.node_id}\n{node.log_tail()}")

    def finish(self) -> None:
        continue_work(self.cluster)
        self.has_passed = True

    def work(self) -> None:
        """Creates a topic of which each node leads a partition, writes to it, and checks all that was ever written."""
        cluster, client = self.cluster, self.cluster.operator
        wait_until_in_sync(cluster)
        self.rounds += 1
        topic = f"round-{self.rounds}"
        create_topic(client, topic)
        eventually("each node leads a partition of the old topics and of the new", lambda: self.elect(topic) and self.elect("orders"))
        route = client.coordinator(topic, TRANSACTION)
        given = client.must(route, "InitProducerId", 5, transactional_id=topic, transaction_timeout_ms=LONG_MS)
        for partition in range(PARTITIONS):
            value = f"{topic}-{partition}".encode()
            offset = produce(client, topic, partition, [value], (given.producer_id, given.producer_epoch, 0), topic)
            self.written[topic, partition, offset] = value
        client.must(route, "EndTxn", 5, transactional_id=topic, producer_id=given.producer_id, producer_epoch=given.producer_epoch,
                    committed=True)
        self.assertEqual(describe_transaction(client, topic).transaction_state, "CompleteCommit")
        wait_until_in_sync(cluster)
        self.check()

    def check(self) -> None:
        check_contents(self.cluster, self.contents)
        for (topic, partition, offset), value in self.written.items():
            self.assertEqual(values_in(self.cluster.operator, topic, partition).get(offset), value)

    def elect(self, topic: str) -> bool:
        address = self.cluster.nodes[0].address
        elect_preferred_leaders(address)
        return [one.leader for one in partitions_of(address, topic)] == [1, 2, 3]

    def controller(self) -> ReleasedNode:
        client = self.cluster.operator
        wanted = [{"topic_name": "__cluster_metadata", "partitions": [{}]}]
        return self.cluster.nodes[client.must(client.any_node, "DescribeQuorum", 0, topics=wanted).topics[0].partitions[0].leader_id - 1]

    def make_controller(self, wanted: ReleasedNode) -> None:
        """The third node misses a record, so only `wanted` can win when the leader stops."""
        while (leader := self.controller()) is not wanted:
            third = next(node for node in self.cluster.nodes if node not in (leader, wanted))
            third.stop()
            self.cluster.operator.must(lambda leader=leader: leader.address, "AlterClientQuotas", 1, entries=[quota("user", "alice", 2e9)])
            self.cluster.operator.must(lambda leader=leader: leader.address, "AlterClientQuotas", 1, entries=[quota("user", "alice")])
            leader.stop()
            third.start()
            eventually("a controller is elected", lambda: active_controller(wanted.address) in (wanted.node_id, third.node_id))  # noqa: B023
            leader.start()
            wait_until_in_sync(self.cluster)

    def test_nodes_are_replaced_in_turn_under_controllers_of_both_versions(self) -> None:
        self.start(is_static=False)
        nodes = self.cluster.nodes
        for node in nodes:
            node.stop()
            self.check()
            node.install(NEW)
            node.start()
            wait_until_in_sync(self.cluster)
            for controller in dict.fromkeys((nodes[-1], node)):  # The last node is old until the last round.
                self.make_controller(controller)
                self.work()
        self.finish()

    def test_nodes_are_upgraded_and_downgraded_with_a_crash_of_all_at_each_step(self) -> None:
        self.start(is_static=False)
        nodes = self.cluster.nodes
        for program, node in itertools.product((NEW, self.old), nodes):
            node.stop()
            node.install(program)
            node.start()
            self.work()
            for one in nodes:
                freeze(one.process.pid)
            kill_all(nodes)
            self.cluster.start()
            self.work()
        self.finish()

    def test_nodes_are_upgraded_in_place_and_keep_their_connections(self) -> None:
        self.start(is_static=True)
        for node in self.cluster.nodes:
            running = pathlib.Path(f"/proc/{node.process.pid}/exe")
            with RawConnection(node.address, SECONDS_MAX) as operator, RawConnection(node.tenant_address, SECONDS_MAX) as tenant:
                self.assertTrue(is_served(operator) and is_served(tenant))
                node.install(NEW)
                self.assertFalse(running.samefile(node.program), "the old and the new program are the same file")
                done = try_upgrade(node.process.pid)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertTrue(running.samefile(node.program))
                self.assertTrue(is_served(operator), "the connection of the operator was closed")
                self.assertTrue(is_served(tenant), "the connection of the tenant was closed")
            self.work()
        self.finish()


class FromEarlierRelease(FromRelease):
    commit = COMMITS[1]


if __name__ == "__main__":
    unittest.main()

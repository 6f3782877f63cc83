#!/usr/bin/env python3
# test compat/cluster/replacement tier=deep seconds=600
"""A process that has lost its registration stops, and a replica on a new disk leads only if the operator says so."""

import concurrent.futures
import contextlib
import os
import shutil
import signal
import time
import unittest

from faults.cluster.replica_steps import (
    ClusterTest,
    append,
    create,
    elect_unclean,
    in_sync,
    leader_of,
    must,
    wait_for_end_offset,
    wait_for_line,
)
from harness.cluster.cluster import Node, start_all
from harness.cluster.cluster_state import active_controller
from harness.cluster.machines import LOOPBACK
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, call_once, errors_in

SHORT_SESSION = {"broker.session.timeout.ms": "2000", "broker.heartbeat.interval.ms": "200"}
AUTO_JOIN = {"controller.quorum.auto.join.enable": "true"}
LONG_SESSION = {"broker.session.timeout.ms": "60000", "broker.heartbeat.interval.ms": "100"}


class Replacement(ClusterTest):
    def twin_of(self, node: Node, settings: dict[str, str], roles: str = "broker") -> Node:
        """Returns a node with the same id, another address and an empty disk."""
        twin = Node(self.folder / "twin", LOOPBACK, node.node_id, None, settings, free_ports(2), roles)
        self.cluster.prepare(twin, ["--no-initial-controllers"] if "controller" in roles else [])
        self.addCleanup(twin.kill)
        return twin

    def assert_stops(self, node: Node, message: str) -> None:
        self.assertEqual(node.process.wait(90), 1, node.log_tail())
        self.assertIn(message, node.log.read_text())

    def test_a_replaced_broker_stops_when_it_wakes_up(self) -> None:
        cluster = self.start(SHORT_SESSION, ["broker", "broker", "controller"])
        (first, old), (controller,) = cluster.nodes, cluster.pure_controllers
        create(first, "orders", [1, 2])
        append(first, "orders")
        freeze(old.process.pid)
        wait_for_line(controller, 'reason="broker 2 has sent no heartbeat for 2000 ms"')
        new = self.twin_of(old, SHORT_SESSION)
        new.start()
        create(new, "later", [2])

        os.kill(old.process.pid, signal.SIGCONT)

        self.assert_stops(old, "no longer registered as broker 2")
        self.assertFalse((old.data / "later-0").exists(), "it has taken a role of its successor")
        eventually("the new broker is in sync", lambda: in_sync(first, "orders") == {1, 2})
        first.stop()
        wait_for_end_offset(new, "orders", 1)

    def test_a_broker_that_loses_its_registration_ends_waiting_writes(self) -> None:
        cluster = self.start(LONG_SESSION, ["broker", "broker", "controller"])
        (leader, follower), (controller,) = cluster.nodes, cluster.pure_controllers
        create(leader, "orders", [1, 2])
        append(leader, "orders")
        freeze(follower.process.pid)
        partition = {"index": 0, "records": record_batch([b"waiting"], int(time.time() * 1000))}
        with contextlib.closing(Client(leader.address)) as client, concurrent.futures.ThreadPoolExecutor() as threads:
            write = threads.submit(call_once, client.connection, "Produce", 9, acks=-1, timeout_ms=100_000,
                                   topic_data=[{"name": "orders", "partition_data": [partition]}])
            eventually("the leader has the record", lambda: b"waiting" in next(leader.data.glob("orders-0/*.log")).read_bytes())

            must(controller, "UnregisterBroker", broker_id=1)

            self.assertEqual(errors_in(write.result()), {"NOT_LEADER_OR_FOLLOWER"})
        self.assert_stops(leader, "no longer registered as broker 1")
        follower.kill()

    def test_a_second_process_is_told_that_the_id_is_taken(self) -> None:
        cluster = self.start(LONG_SESSION, ["broker", "controller"])
        (running,), (controller,) = cluster.nodes, cluster.pure_controllers
        twin, twin_of_controller = (self.twin_of(node, {"initial.broker.registration.timeout.ms": "300"})
                                    for node in (running, controller))

        twin.launch()
        twin_of_controller.launch()

        self.assert_stops(twin, "another process is registered with node.id=1")
        wait_for_line(controller, "Rejected the registration of a broker broker=1")
        wait_for_line(twin_of_controller, "has the node.id 2 of this node")
        create(running, "orders", [1])

    def test_unregistered_processes_stop(self) -> None:
        cluster = self.start(LONG_SESSION, ["broker", "controller", "controller", "controller"])
        (broker,) = cluster.nodes
        eventually("a controller is active", lambda: active_controller(broker.address) > 0)
        active = cluster.node(active_controller(broker.address))
        standby = next(node for node in cluster.pure_controllers if node is not active)
        wait_for_line(standby, "Kafka Server started")

        must(broker, "UnregisterController", controller_id=standby.node_id)
        self.assert_stops(standby, f"no longer registered as controller {standby.node_id}")
        must(cluster.node(active_controller(broker.address)), "UnregisterBroker", broker_id=1)
        self.assert_stops(broker, "no longer registered as broker 1")

    def test_a_controller_outlives_late_registrations(self) -> None:
        (controller,) = self.start(LONG_SESSION, ["broker", "controller"]).pure_controllers
        wait_for_line(controller, "Kafka Server started")
        listener = {"name": "CONTROLLER", "host": "127.0.0.1", "port": controller.controller_port}

        for sent in range(1, 5):
            must(controller, "ControllerRegistration", controller_id=controller.node_id, incarnation_id=b"f" * 16, listeners=[listener])
            eventually("it is registered", lambda sent=sent: controller.log.read_text().count("Registered this controller") == sent)

    def start_with_standby(self, roles: str) -> Node:
        cluster = self.start({}, ["broker", roles, roles, roles])
        eventually("a controller is active", lambda: active_controller(cluster.node(1).address) > 0)
        standby = cluster.node(3 if active_controller(cluster.node(1).address) == 2 else 2)
        wait_for_line(standby, "Kafka Server started")
        return standby

    def assert_keeps_its_id(self, roles: str, copies_disk: bool, message: str) -> None:
        running = self.start_with_standby(roles)
        twin = self.twin_of(running, {**AUTO_JOIN, "initial.broker.registration.timeout.ms": "5000"}, roles)
        if copies_disk:
            freeze(running.process.pid)
            shutil.rmtree(twin.metadata)
            shutil.copytree(running.metadata, twin.metadata)
            os.kill(running.process.pid, signal.SIGCONT)

        twin.launch()

        self.assert_stops(twin, message)
        if not copies_disk:
            wait_for_line(running, "Another process has registered with the node.id")
        self.assertIsNone(running.process.poll())
        self.assertNotIn("The voters of the metadata quorum have changed", running.log.read_text())

    def test_a_node_with_both_roles_keeps_its_id(self) -> None:
        self.assert_keeps_its_id("broker,controller", False, "another process is registered with node.id")

    def test_a_controller_keeps_its_id_against_an_empty_node(self) -> None:
        self.assert_keeps_its_id("controller", False, "no longer registered as controller")

    def test_a_controller_keeps_its_id_against_a_copy_of_its_disk(self) -> None:
        self.assert_keeps_its_id("controller", True, "This disk is a copy of the controller")

    def test_a_controller_keeps_its_id_when_all_nodes_stall(self) -> None:
        running = self.start_with_standby("controller")
        twin = self.twin_of(running, AUTO_JOIN, "controller")
        twin.launch()
        wait_for_line(twin, "Kafka Server started")
        stalled = sorted([*self.cluster.pure_controllers, twin], key=lambda node: node is not running)

        for node in stalled:
            freeze(node.process.pid)
        time.sleep(7)  # Longer than the dispute about an id.
        for node in stalled:  # The first one usually wins the election, and the twin cannot fetch from it.
            os.kill(node.process.pid, signal.SIGCONT)

        self.assert_stops(twin, "no longer registered as controller")
        self.assertIsNone(running.process.poll())
        self.assertNotIn("Removed the former disk", twin.log.read_text())

    def test_a_replaced_controller_stops_when_it_wakes_up(self) -> None:
        old = self.start_with_standby("controller")
        freeze(old.process.pid)
        new = self.twin_of(old, AUTO_JOIN, "controller")
        new.launch()
        wait_for_line(new, "Joined the quorum of controllers")

        os.kill(old.process.pid, signal.SIGCONT)

        self.assert_stops(old, "no longer registered as controller")
        self.assertIsNone(new.process.poll())

    def test_unclean_elections_prefer_the_longest_log_to_a_new_disk(self) -> None:
        cluster = self.start(LONG_SESSION, ["broker", "broker", "broker", "controller"])
        (emptied, short, long), (controller,) = cluster.nodes, cluster.pure_controllers
        topics = {"asked": [1, 2, 3], "hanging": [1, 2, 3], "by-setting": [1, 2, 3], "single": [1]}
        for topic, replicas in topics.items():
            create(emptied, topic, replicas)
        for node in short, long, emptied:
            for topic in topics:
                append(emptied, topic)
            node.stop()
        shutil.rmtree(emptied.data)
        emptied.format_for(cluster.cluster_id, ["--ignore-formatted"])
        start_all(cluster.nodes)

        for topic in topics:
            wait_for_line(controller, f"request an unclean election partition={topic}-0 broker=1")
            self.assertEqual(leader_of(emptied, topic), -1)

        elect_unclean(emptied, "asked")
        wait_for_end_offset(long, "asked", 2)
        self.assertIn("WARN Elected an unclean leader, which may lack committed records partition=asked-0 leader=3",
                      controller.log.read_text())
        elect_unclean(emptied, "single")
        wait_for_end_offset(emptied, "single", 0)

        freeze(short.process.pid)
        elect_unclean(emptied, "hanging")
        os.kill(short.process.pid, signal.SIGCONT)
        wait_for_end_offset(long, "hanging", 2)

        must(emptied, "IncrementalAlterConfigs", resources=[{
            "resource_type": 2, "resource_name": "by-setting",
            "configs": [{"name": "unclean.leader.election.enable", "value": "true"}]}])
        emptied.stop()  # A change of the brokers starts the election before its interval has passed.
        wait_for_end_offset(long, "by-setting", 2)


if __name__ == "__main__":
    unittest.main()

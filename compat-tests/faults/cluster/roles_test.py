#!/usr/bin/env python3
# test compat/cluster/roles tier=rare seconds=600 cpus=2: {} {build}/compat_load
"""roles_test.py LOAD: brokers and controllers in processes of their own and together, of Muir and of Apache Kafka."""

import collections
import pathlib
import socket
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable

from harness.broker_process import START_SECONDS_MAX
from harness.cluster.cluster import Cluster, Node, kill_all
from harness.cluster.cluster_load import PARTITIONS, TOPIC, Load
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.cluster.kafka_tools import KafkaTools
from harness.cluster.kept_records import KeptRecords
from harness.cluster.relay import relay
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.polling import eventually
from harness.raw_connection import accepts_connections

QUICK_STOPS = {"broker.heartbeat.interval.ms": "200", "broker.session.timeout.ms": "3000"}
NO_EXPIRY = {**QUICK_STOPS, "broker.session.timeout.ms": "600000", "replica.lag.time.max.ms": "600000"}
BROKER_REGISTRATION, BROKER_HEARTBEAT = 62, 63
REQUEST_TIMED_OUT = 7
ERROR_CODE_AT = 9  # In the responses of both APIs: after the header and the throttle time.
BROKER_EPOCH_AT, IS_FENCED_AT = 11, 12


def overwritten(response: bytes, position: int, value: bytes) -> bytes:
    return response[:position] + value + response[position + len(value):]


def is_replaced(controller: Node, asked: Node) -> bool:
    try:
        return active_controller(asked.address) not in (-1, controller.node_id)
    except TimeoutError:  # The request was forwarded to the controller that hangs.
        return False


def snapshots_of(node: Node) -> list[pathlib.Path]:
    return list(node.metadata.glob("__cluster_metadata-0/*.checkpoint"))


class Roles(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="roles-")))

    def move_leadership_back_and_forth(self, cluster: Cluster) -> None:
        """Under load.  In the end the history is right, and all replicas have the same bytes."""
        load = Load(sys.argv[1], self.folder, cluster, 200)
        self.addCleanup(load.kill)
        for node in cluster.nodes[:2]:
            load.wait_for_records(300)
            node.stop()
            load.wait_for_records(300)
            node.start()
            cluster.wait_until_whole(TOPIC, PARTITIONS)
            cluster.lead_by_preference(TOPIC, node)
        load.wait_for_records(300)
        self.assertEqual(load.finish(), [])

    def test_brokers_of_both_kinds_under_a_controller_of_kafka(self) -> None:
        self.move_leadership_back_and_forth(self.enterContext(Cluster(
            self.folder, QUICK_STOPS, ["kafka", "kafka", "muir", "muir"], roles=["controller"] + ["broker"] * 3)))

    def test_brokers_of_both_kinds_under_a_controller_of_muir(self) -> None:
        self.move_leadership_back_and_forth(self.enterContext(Cluster(
            self.folder, QUICK_STOPS, ["muir", "kafka", "muir", "muir"], roles=["controller"] + ["broker"] * 3)))

    def test_a_broker_writes_snapshots_and_starts_from_them(self) -> None:
        settings = {**QUICK_STOPS, "metadata.log.max.record.bytes.between.snapshots": "100"}
        cluster = self.enterContext(Cluster(self.folder, settings, [None] * 6, roles=["controller"] * 3 + ["broker"] * 3))
        records = KeptRecords(cluster, "kept")
        records.write()
        broker = cluster.nodes[0]
        before = len(snapshots_of(broker))
        eventually("the broker has written a snapshot", lambda: len(snapshots_of(broker)) > before)
        cluster.node(active_controller(broker.address)).kill()
        broker.stop()
        broker.start()
        cluster.wait_until_whole("kept", 1)
        records.write()

    def end_the_active_controller(self, hangs_first: bool) -> None:
        cluster = self.enterContext(Cluster(self.folder, {**NO_EXPIRY, "num.partitions": "3"}))
        records = KeptRecords(cluster, "kept")
        records.write()
        node = cluster.node(active_controller(cluster.nodes[0].address))
        cluster.nodes.remove(node)
        self.addCleanup(node.kill)
        if hangs_first:
            freeze(node.process.pid)
            eventually("another controller is active", lambda: is_replaced(node, cluster.nodes[0]))
            time.sleep(3)
            self.assertIn(node.node_id, partitions_of(cluster.nodes[0].address, "kept")[0].in_sync)
        node.kill()
        eventually("the broker is fenced",
                   lambda: all(node.node_id not in one.in_sync for one in partitions_of(cluster.nodes[0].address, "kept")))
        records.write()

    def test_a_broker_that_ends_with_the_active_controller_is_fenced_before_its_session_expires(self) -> None:
        self.end_the_active_controller(hangs_first=False)

    def test_a_broker_that_ends_long_after_its_controller_was_replaced_is_fenced_too(self) -> None:
        self.end_the_active_controller(hangs_first=True)

    def test_a_follower_does_not_wait_for_its_fetch_before_it_follows_a_new_partition(self) -> None:
        never = {key: "600000" for key in ("replica.fetch.wait.max.ms", "replica.fetch.backoff.ms",
                                           "replica.socket.timeout.ms", "replica.lag.time.max.ms")}
        cluster = self.enterContext(Cluster(self.folder, {**never, "num.partitions": "3"}))
        for topic in "first", "second", "third":
            KeptRecords(cluster, topic).write()

    def relayed_cluster(self, change: Callable[[int, bytes], bytes]) -> Cluster:
        """Returns a controller and a broker, not yet started.  The controller's responses pass through `change`."""
        cluster = Cluster(self.folder, QUICK_STOPS, [None] * 2, roles=["controller", "broker"])
        controller, _ = cluster.all_nodes
        hidden_port = free_ports(1)[0]
        controller.settings = {**QUICK_STOPS, "listeners": f"CONTROLLER://127.0.0.1:{hidden_port}",
                               "advertised.listeners": f"CONTROLLER://{controller.controller}"}
        self.enterContext(relay(controller.controller_port, hidden_port, change))
        return cluster

    def test_a_broker_starts_although_the_controller_times_out(self) -> None:
        timed_out: collections.Counter[int] = collections.Counter()

        def time_out(api: int, response: bytes) -> bytes:
            is_first_registration = api == BROKER_REGISTRATION and timed_out[api] == 0
            is_early_heartbeat = api == BROKER_HEARTBEAT and "Waiting for a controller" not in broker.log.read_text()
            if not is_first_registration and not is_early_heartbeat:
                return response
            timed_out[api] += 1
            return overwritten(response, ERROR_CODE_AT, REQUEST_TIMED_OUT.to_bytes(2))

        cluster = self.relayed_cluster(time_out)
        broker = cluster.nodes[0]
        with cluster:
            self.assertIn("Kafka Server started", broker.log.read_text())
        self.assertEqual(set(timed_out), {BROKER_REGISTRATION, BROKER_HEARTBEAT})

    def launch_without_a_quorum(self, kind: str) -> tuple[Cluster, Node]:
        """Returns a cluster of which only the returned node runs.  Its controller serves, and its broker cannot register."""
        cluster = Cluster(self.folder / kind, QUICK_STOPS, [kind, "muir", "muir"])
        self.addCleanup(kill_all, cluster.nodes)
        node = cluster.nodes[0]
        node.launch()
        eventually("the controller listens", lambda: accepts_connections(node.controller), START_SECONDS_MAX)
        return cluster, node

    def test_a_broker_refuses_connections_until_it_can_serve(self) -> None:
        for kind in "kafka", "muir":
            with self.subTest(kind):
                cluster, node = self.launch_without_a_quorum(kind)
                self.assertFalse(accepts_connections(node.address))
                cluster.nodes[1].start()
                node.wait_until_ready()
                kill_all(cluster.nodes)

    def test_a_broker_whose_port_is_taken_during_its_start_ends(self) -> None:
        cluster, node = self.launch_without_a_quorum("muir")
        with socket.create_server((node.machine.host, node.port)):
            for other in cluster.nodes[1:]:
                other.launch()
            self.assertEqual(node.process.wait(START_SECONDS_MAX), 1)
        self.assertIn(f"Cannot listen on PLAINTEXT://{node.address}: Address already in use", node.log.read_text())

    def stop_a_start_that_never_ends(self, changed_api: int, position: int, value: bytes) -> None:
        is_held = threading.Event()

        def hold(api: int, response: bytes) -> bytes:
            if api != changed_api or not is_restarting:
                return response
            is_held.set()
            return overwritten(response, position, value)

        is_restarting = False
        broker = self.enterContext(self.relayed_cluster(hold)).nodes[0]
        broker.stop()
        is_restarting = True
        broker.launch()
        self.assertTrue(is_held.wait(60))
        broker.stop()
        self.assertEqual(broker.log.read_text().count("Kafka Server started"), 1)

    def test_sigterm_stops_a_broker_that_waits_for_metadata(self) -> None:
        self.stop_a_start_that_never_ends(BROKER_REGISTRATION, BROKER_EPOCH_AT, (10**9).to_bytes(8))

    def test_sigterm_stops_a_broker_that_stays_fenced(self) -> None:
        self.stop_a_start_that_never_ends(BROKER_HEARTBEAT, IS_FENCED_AT, b"\1")

    def test_a_controller_reports_its_new_port(self) -> None:
        cluster = self.enterContext(Cluster(self.folder, QUICK_STOPS))
        node = cluster.nodes[0]
        node.stop()
        moved = f"127.0.0.1:{free_ports(1)[0]}"
        node.file.write_text(node.file.read_text().replace(node.controller, moved))
        node.start()
        eventually("the quorum knows the port",
                   lambda: moved in KafkaTools(cluster).ask("MetadataQuorumCommand", "describe", "--status"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

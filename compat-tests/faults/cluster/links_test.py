#!/usr/bin/env python3
# test compat/cluster/links tier=deep seconds=600
"""Connections between nodes that are forgotten or cannot be made, and controllers that are silent."""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from collections.abc import Iterator

from faults.cluster.long_form import long_form
from harness.broker_process import new_cluster_id
from harness.cluster.cluster import Cluster, Node, kill_all
from harness.cluster.cluster_state import PartitionState, active_controller, partitions_of
from harness.cluster.machines import LOOPBACK, Machine
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.kafka_messages import create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch

TOPIC, SESSION_SECONDS = "orders", 3
# The time-outs of requests are so long that a test fails if it depends on one of them.
SETTINGS = {"broker.session.timeout.ms": str(SESSION_SECONDS * 1000), "broker.heartbeat.interval.ms": "200",
            "controller.socket.timeout.ms": "600000", "replica.socket.timeout.ms": "600000",
            "controller.quorum.request.timeout.ms": "600000", "replica.lag.time.max.ms": "600000", "muir.shards": "2"}


class Firewall:
    """Passes connections from a port of its own to `target`.  A connection that it has forgotten stays open, and
    carries nothing."""

    def __init__(self, target: int) -> None:
        self.target = target
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.generation = 0
        self.sockets = [self.listener]
        threading.Thread(target=self.accept, daemon=True).start()

    def forget(self) -> None:
        self.generation += 1

    def reset(self) -> None:
        """Ends the open connections."""
        for one in self.sockets[1:]:
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.reset()
        self.listener.shutdown(socket.SHUT_RDWR)
        for one in self.sockets:
            one.close()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                self.connect(self.listener.accept()[0])

    def connect(self, near: socket.socket) -> None:
        try:
            far = socket.create_connection(("127.0.0.1", self.target))
        except OSError:
            near.close()
            return
        self.sockets += [near, far]
        for source, sink in (near, far), (far, near):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.pump, args=(source, sink, self.generation), daemon=True).start()

    def pump(self, source: socket.socket, sink: socket.socket, generation: int) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if generation == self.generation:
                    sink.sendall(data)
            if generation == self.generation:
                sink.shutdown(socket.SHUT_WR)


@contextlib.contextmanager
def frozen(node: Node) -> Iterator[None]:
    freeze(node.process.pid)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


def leaders_of(states: list[PartitionState]) -> list[int]:
    return [state.leader for state in states]


class Links(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="links-")))

    def new_cluster(self, controllers: int, brokers: int = 2) -> Cluster:
        roles = ["controller"] * controllers + ["broker"] * brokers
        return Cluster(self.folder, SETTINGS, [None] * len(roles), roles=roles)

    def firewall_before(self, port: int) -> Firewall:
        firewall = Firewall(port)
        self.addCleanup(firewall.close)
        return firewall

    def create(self, node: Node, topic: str) -> None:
        with RawConnection(node.address, 60) as connection:
            self.assertEqual(create_topic(connection, topic, partitions=2, replicas=2), 0)

    def start_with_topic(self, cluster: Cluster) -> list[int]:
        """Returns the leaders of the partitions.  Each broker leads one, and would lose it if it were fenced."""
        self.enterContext(cluster)
        self.create(cluster.nodes[0], TOPIC)
        cluster.wait_until_whole(TOPIC, 2, 2)
        leaders = leaders_of(partitions_of(cluster.nodes[0].address, TOPIC))
        self.assertCountEqual(leaders, [node.node_id for node in cluster.nodes])
        return leaders

    def check_writes(self, cluster: Cluster, leaders: list[int]) -> None:
        for partition, leader in enumerate(leaders):
            with RawConnection(cluster.node(leader).address, 60) as connection:
                self.assertEqual(produce(connection, TOPIC, partition, record_batch([b"x"], 0)).error, 0)

    def check_nobody_was_fenced(self, cluster: Cluster, leaders: list[int]) -> None:
        for node in cluster.nodes:
            topic = f"through-{node.node_id}-{time.monotonic_ns()}"
            self.create(node, topic)
            cluster.wait_until_whole(topic, 2, 2)  # So each broker has read all earlier changes.
            self.assertEqual(leaders_of(partitions_of(node.address, TOPIC)), leaders)
        self.check_writes(cluster, leaders)

    def hide_controller(self, cluster: Cluster) -> Firewall:
        controller, = cluster.pure_controllers
        firewall = self.firewall_before(controller.controller_port)
        address = f"127.0.0.1:{firewall.port}"
        controller.settings = {**SETTINGS, "advertised.listeners": f"CONTROLLER://{address}"}
        for node in cluster.nodes:
            node.settings = {**SETTINGS, "controller.quorum.bootstrap.servers": address}
        return firewall

    def test_a_firewall_forgets_every_connection(self) -> None:
        cluster = self.new_cluster(controllers=1)
        firewalls = [self.hide_controller(cluster)]
        for node in cluster.nodes:
            firewalls.append(self.firewall_before(node.port))
            node.settings["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{firewalls[-1].port}"
        leaders = self.start_with_topic(cluster)
        self.check_nobody_was_fenced(cluster, leaders)
        for firewall in firewalls:
            firewall.forget()
        session_end = time.monotonic() + SESSION_SECONDS + 1
        self.check_writes(cluster, leaders)
        time.sleep(max(0, session_end - time.monotonic()))
        self.check_nobody_was_fenced(cluster, leaders)

    def test_brokers_find_the_successor_of_a_silent_controller_that_is_their_only_bootstrap_server(self) -> None:
        cluster = self.new_cluster(controllers=3)
        leaders = self.start_with_topic(cluster)
        silent = cluster.node(active_controller(cluster.nodes[0].address))
        # One broker knows all controllers, the other only this one.
        narrow = cluster.nodes[1]
        narrow.stop()
        narrow.settings = {**SETTINGS, "controller.quorum.bootstrap.servers": silent.controller}
        narrow.start()
        cluster.wait_until_whole(TOPIC, 2, 2)
        cluster.lead_by_preference(TOPIC, narrow)
        others = [node for node in cluster.pure_controllers if node is not silent]
        with frozen(silent):
            eventually("there is a successor",
                       lambda: any(active_controller(node.address) == node.node_id for node in others))
            time.sleep(SESSION_SECONDS + 1)
            self.check_nobody_was_fenced(cluster, leaders)

    @long_form
    def test_a_broker_is_not_taken_for_dead_because_one_address_of_its_name_refuses(self) -> None:
        hosts = self.folder / "hosts"
        hosts.write_text("127.0.0.2 broker.test\n127.0.0.3 broker.test\n127.0.0.1 broker.test\n")
        runner = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts)]
        if os.geteuid() != 0 or subprocess.run([*runner, "true"], check=False).returncode != 0:
            self.skipTest("needs a mount namespace")
        cluster = self.new_cluster(controllers=1)
        firewall = self.hide_controller(cluster)
        for node in cluster.all_nodes:
            node.runner = runner
        for node, host in zip(cluster.nodes, ("127.0.0.2", "127.0.0.3"), strict=True):
            node.machine = Machine()
            node.machine.host = host
            node.settings["listeners"] = node.listeners
            node.settings["advertised.listeners"] = f"PLAINTEXT://broker.test:{node.port}"
        leaders = self.start_with_topic(cluster)
        firewall.reset()
        time.sleep(SESSION_SECONDS)
        self.check_nobody_was_fenced(cluster, leaders)

    def test_a_broker_that_cannot_join_ends_with_the_reason(self) -> None:
        cluster = self.enterContext(self.new_cluster(controllers=1, brokers=0))
        nobody = f"127.0.0.1:{free_ports(1)[0]}"
        login = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                 "sasl.mechanism.controller.protocol": "PLAIN",
                 "listener.name.controller.plain.sasl.jaas.config":
                     'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";'}
        cases: dict[str, tuple[str, dict[str, str]]] = {
            "INCONSISTENT_CLUSTER_ID": (new_cluster_id(), {}),
            f"{nobody}: Connection refused": (cluster.cluster_id, {"controller.quorum.bootstrap.servers": nobody}),
            "the mechanism PLAIN is not supported": (cluster.cluster_id, login)}
        nodes: dict[str, Node] = {}
        for node_id, (reason, (cluster_id, settings)) in enumerate(cases.items(), 2):
            node = nodes[reason] = Node(self.folder, LOOPBACK, node_id, None,
                                        {**settings, "initial.broker.registration.timeout.ms": "1"}, free_ports(2), "broker")
            node.write_settings(cluster.controllers)
            node.format_for(cluster_id, [])
            node.launch()
            self.addCleanup(kill_all, [node])
        for reason, node in nodes.items():
            with self.subTest(reason):
                self.assertNotEqual(node.process.wait(60), 0)
                lines = [line for line in node.log.read_text().splitlines() if reason in line]
                # Of hundreds of attempts.  A reason is logged again after another one, such as a time-out.
                self.assertIn(sum("WARN" in line for line in lines), range(1, 6), node.log_tail())
                self.assertTrue(any("Cannot register" in line for line in lines), node.log_tail())


if __name__ == "__main__":
    unittest.main()

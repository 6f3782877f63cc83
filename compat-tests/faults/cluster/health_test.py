#!/usr/bin/env python3
# test compat/cluster/health tier=first seconds=600
"""What an operator is told: by `muir cluster health`, `muir doctor`, the console, /readyz and the log."""

import http.client
import json
import pathlib
import tempfile
import time
import unittest
from typing import Any

from faults.cluster.long_form import long_form
from harness.broker_process import Broker
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.kafka_messages import alter_broker_config, create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch

UNHEALTHY = 4
THROTTLE = "follower.replication.throttled.rate"


def muir(node: Node, *words: str) -> tuple[int, Any]:
    done = try_muir(*words, "-b", node.address, "-o", "json")
    return done.returncode, json.loads(done.stdout) if done.stdout else {}


def rules_of_doctor(node: Node) -> set[str]:
    return {finding["rule"] for finding in muir(node, "doctor")[1]["findings"]}


def get(node: Node, path: str) -> tuple[int, str]:
    connection = http.client.HTTPConnection("127.0.0.1", int(node.settings["muir.admin.listener"]), timeout=60)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except OSError as failure:
        return 0, str(failure)
    finally:
        connection.close()


class Health(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, *roles: str) -> Cluster:
        cluster = Cluster(self.folder, kinds=[None] * len(roles), roles=roles)
        for node, port in zip(cluster.all_nodes, free_ports(len(roles)), strict=True):
            node.settings = {"muir.admin.listener": str(port), "min.insync.replicas": "1", "replica.fetch.max.bytes": "100000"}
        self.enterContext(cluster)
        eventually("all brokers run", lambda: muir(cluster.nodes[0], "cluster", "health")[1].get("broker_count") == len(cluster.nodes))
        return cluster

    @long_form
    def test_missing_controllers_are_reported_although_all_brokers_run(self) -> None:
        cluster = self.start("controller", "controller", "controller", "broker")
        (broker,) = cluster.nodes
        eventually("it is healthy", lambda: muir(broker, "cluster", "health")[0] == 0)
        first, second, _ = sorted(cluster.pure_controllers, key=lambda one: one.node_id == active_controller(broker.address))
        first.kill()
        eventually("one is missing", lambda: muir(broker, "cluster", "health")[1]["missing_controllers"] == [first.node_id])
        self.assertEqual(muir(broker, "cluster", "health")[0], UNHEALTHY)
        self.assertIn("missing-controller", rules_of_doctor(broker))
        second.kill()
        eventually("none is active", lambda: json.loads(get(broker, "/api/v1/cluster/health")[1])["has_active_controller"] is False)
        code, doctor = muir(broker, "doctor", "--timeout-ms", "4000")
        self.assertEqual(code, UNHEALTHY)
        self.assertIn("no-active-controller", [finding["rule"] for finding in doctor["findings"]])

    def test_a_broker_that_ends_with_the_quorum_is_missing(self) -> None:
        left, lost = self.start("broker", "broker,controller").nodes
        with RawConnection(left.address, 60) as connection:
            self.assertEqual(create_topic(connection, "orders", 2, replicas=2), 0)
        eventually("the topic is known", lambda: len(partitions_of(left.address, "orders")) == 2)
        lost.kill()
        code, health = muir(left, "cluster", "health", "--timeout-ms", "4000")
        self.assertEqual((code, health["has_active_controller"], health["missing_brokers"]), (UNHEALTHY, False, [lost.node_id]))
        self.assertEqual([one["leader"] for one in health["offline_partitions"]], [lost.node_id])

    def test_a_broker_is_ready_when_it_has_caught_up(self) -> None:
        cluster = self.start("broker,controller", "broker")
        leader, follower = cluster.nodes
        connection = self.enterContext(RawConnection(leader.address, 60))
        self.assertEqual(create_topic(connection, "orders", 1, {"follower.replication.throttled.replicas": "*"}, 2), 0)
        self.assertEqual(alter_broker_config(connection, {THROTTLE: "1000"})[0], 0)
        cluster.wait_until_whole("orders", 1, 2)
        follower.stop()
        records = record_batch([b"x" * 90_000], int(time.time() * 1000))
        for _ in range(20):
            eventually("a batch is stored", lambda: produce(connection, "orders", 0, records).error == 0)
        follower.start()
        eventually("it runs", lambda: get(follower, "/v1/ready")[0] == 204)
        self.assertEqual(get(follower, "/readyz"), (503, "replicas that have not caught up since the start: 1\n"))
        self.assertEqual([get(follower, "/livez")[0], get(follower, "/healthz")[0], get(leader, "/readyz")[0]], [200, 503, 200])
        self.assertEqual(alter_broker_config(connection, {THROTTLE: None})[0], 0)
        eventually("it is ready", lambda: get(follower, "/readyz")[0] == 200)
        self.assertIn(follower.node_id, partitions_of(follower.address, "orders")[0].in_sync)

    def test_a_min_isr_without_effect_gets_a_warning(self) -> None:
        broker = Broker(self.folder, "muir")
        self.addCleanup(broker.kill)
        for value, warnings in ("1", 0), ("2", 1):
            broker.settings = {"min.insync.replicas": value}
            broker.log.unlink(missing_ok=True)
            broker.start()
            eventually("it has started", lambda: "Kafka Server started" in broker.log.read_text())
            broker.stop()
            self.assertEqual(broker.log.read_text().count("Ignored min.insync.replicas"), warnings)
        self.assertIn("file=2 cluster=1", broker.log.read_text())


if __name__ == "__main__":
    unittest.main()

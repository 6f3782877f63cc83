#!/usr/bin/env python3
# test compat/schemas/faults tier=deep seconds=900
"""Registrations at three nodes under kills, pauses and cuts.  FAULTS=N sets their number."""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import random
import signal
import tempfile
import threading
import time
import unittest

from harness import private_machine
from harness.cluster.cluster import Cluster, Node
from harness.cluster.machines import NetworkedMachine, make_bridge
from harness.commands import must_muir
from harness.fake_registry import framed
from harness.freezing import freeze
from harness.polling import eventually
from harness.registry import ENABLED, Registry, avro_record

from schemas.registry_case import IDS, RegistryCase

PATIENT = {"broker.session.timeout.ms": "120000", "replica.lag.time.max.ms": "120000"}
QUICK = {"broker.session.timeout.ms": "2000", "broker.heartbeat.interval.ms": "200", "replica.lag.time.max.ms": "2000"}


def register(node: Node, stop: threading.Event, acknowledged: list[tuple[str, int, int, str]]) -> None:
    with contextlib.closing(Registry(node.address, timeout=3)) as registry:
        for number in itertools.takewhile(lambda _: not stop.wait(0.01), itertools.count()):
            with contextlib.suppress(OSError, http.client.HTTPException):
                mark = f"{node.node_id} {number}"
                code, result = registry.try_add(f"s{number % 50}", {**avro_record(), "doc": mark})
                assert code == 200 or str(code).startswith("50"), (code, result)
                if code == 200:
                    acknowledged.append((result["subject"], result["version"], result["id"], mark))


class Faults(RegistryCase):
    def test_no_id_has_two_schemas_and_none_is_lost(self) -> None:
        make_bridge()
        machines = [self.enterContext(contextlib.closing(NetworkedMachine(number))) for number in (1, 2, 3)]
        cluster = Cluster(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())), ENABLED | QUICK | {"muir.shards": "2"},
                          machines=machines)
        self.enterContext(cluster)
        seed, stop = int(os.environ.get("SEED", random.randrange(10**6))), threading.Event()
        print("seed", seed)
        chance = random.Random(seed)
        acknowledged: list[tuple[str, int, int, str]] = []

        def muir(*arguments: str) -> str:
            return must_muir(*arguments, "-b", cluster.bootstrap)

        def make_progress() -> None:
            goal = len(acknowledged) + 30
            eventually("more registrations", lambda: len(acknowledged) >= goal)

        with concurrent.futures.ThreadPoolExecutor(3) as pool, contextlib.ExitStack() as stack:
            stack.callback(stop.set)
            writers = [pool.submit(register, node, stop, acknowledged) for node in cluster.nodes]
            for fault in itertools.islice(itertools.cycle(("kill", "cut", "pause")), int(os.environ.get("FAULTS", 3))):
                make_progress()
                cluster.wait_until_whole("_schemas", 1)
                node = cluster.node(json.loads(muir("topic", "describe", "_schemas", "-o", "json"))["partitions"][0]["leader"])
                time.sleep(chance.random() / 10)
                machine = machines[node.node_id - 1]
                if fault == "cut":
                    for other in set(machines) - {machine}:
                        machine.stop_sending_to(other)
                    make_progress()
                    machine.heal()
                elif fault == "pause":
                    freeze(node.process.pid)
                    make_progress()
                    node.process.send_signal(signal.SIGCONT)
                else:
                    node.kill()
                    make_progress()
                    node.start()
            make_progress()
        for writer in writers:
            writer.result()
        cluster.wait_until_whole("_schemas", 1)
        written = list(map(json.loads, muir("consume", "-t", "_schemas", "-e").splitlines()))
        self.assertEqual([one["id"] for one in written], list(range(1, len(written) + 1)))
        for node in cluster.nodes:
            served = {(one["subject"], one["version"], one["id"], json.loads(one["schema"])["doc"])
                      for one in self.connect(node.address).get("/schemas")}
            self.assertEqual(set(acknowledged) - served, set())
        print(len(acknowledged), "registrations were acknowledged")

    def test_a_write_that_times_out_keeps_its_id(self) -> None:
        self.start(3, PATIENT).add("a", '"int"')
        leader = self.side.leader("_schemas")
        registry, follower = self.connect(leader.address), self.side.nodes[leader.node_id % 3]
        freeze(follower.process.pid)
        self.fails(registry.try_add("b", '"long"'), 50002)
        follower.process.send_signal(signal.SIGCONT)
        self.assertEqual([registry.add("c", '"float"'), registry.add("b", '"long"')], [3, 2])

    def test_without_the_leader_known_schemas_work_and_the_rest_can_be_retried(self) -> None:
        registry = self.start(3, PATIENT | {"min.insync.replicas": "1"})
        for name, replica, configs in ("_schemas", 3, {"cleanup.policy": "compact"}), ("t", 1, IDS):
            self.client.must("CreateTopics", topics=[{
                "name": name, "num_partitions": -1, "replication_factor": -1,
                "assignments": [{"partition_index": 0, "broker_ids": [replica]}],
                "configs": [{"name": key, "value": value} for key, value in configs.items()]}])
            self.side.end(name)
        registry.add("t-value", '"int"')
        registry.get("/subjects")
        freeze(self.side.nodes[2].process.pid)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            write = pool.submit(self.connect(self.side.addresses[1]).try_add, "t-value", '"long"')
            self.assertEqual((registry.get("/schemas/ids/1")["schema"], self.rejected("t", [framed(1, b"")])), ('"int"', {}))
            self.assertIn(registry.call("GET", "/subjects/absent/versions")[0], (50002, 50004))
            self.assertEqual(self.produce("t", [framed(2, b"")]).error_code, "NOT_ENOUGH_REPLICAS")
            self.fails(write.result(), 50003)
        self.side.nodes[2].kill()
        eventually("no leader", lambda: registry.call("GET", "/schemas/ids/2")[0] == 50004)
        self.assertEqual(registry.add("t-value", '"int"'), 1)
        self.side.nodes[2].start()
        eventually("a registration", lambda: registry.try_add("t-value", '"long"')[0] == 200)


if __name__ == "__main__":
    private_machine.enter()
    unittest.main()

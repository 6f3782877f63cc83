#!/usr/bin/env python3
# test compat/tenants/bills tier=deep seconds=400
"""The usage in a period stays right while tenants and brokers come and go: docs/features/tenant-usage.md.

With MUIR_EARLIER set to a program of the last release, the cluster begins with that and is upgraded.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import signal
import tempfile
import time
import unittest
from collections.abc import Callable
from typing import Any

from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import partitions_of
from harness.console_node import ConsoleNode
from harness.freezing import freeze
from harness.polling import eventually
from harness.schema_client import errors_in, try_call
from harness.tenants.belongings import fetch, produce, topic
from harness.tenants.described_client import OPERATOR, DescribedClient
from harness.tenants.hosting import Host
from harness.tiering import file_store, quick_settings

RESOLUTION_MS = 500
QUICK = {"muir.tenants.usage.resolution.ms": str(RESOLUTION_MS)}
HOUR_MS = 3_600_000
VALUE = b"x" * 200_000


def now_ms() -> int:
    return int(time.time() * 1000)


def usage(host: Host, *arguments: object) -> Any:
    """Returns an empty period while the history has no leader."""
    return {"tenants": [], "is_final": False} | json.loads(host.try_tenant("usage", *map(str, arguments), "-o", "json").stdout)


def final_usage(host: Host, begin: int, end: int) -> Any:
    eventually("the period is final", lambda: usage(host, "--from", begin, "--to", end)["is_final"], pause=0.3)
    return usage(host, "--from", begin, "--to", end)


def figures(period: Any, key: str) -> list[int]:
    return sorted(one["usage"][key] for one in period["tenants"] if one["name"] == "acme")


def await_figures(host: Host, key: str, wanted: list[int]) -> None:
    eventually(lambda: f"{key} is {wanted} in {usage(host)}", lambda: figures(usage(host), key) == wanted, pause=0.3)


def size_of(request: dict[str, Any]) -> int:
    return len(request["topic_data"][0]["partition_data"][0]["records"])


class OneBroker(unittest.TestCase):
    def setUp(self) -> None:
        store = file_store(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        self.node = ConsoleNode({**quick_settings(interval_ms=200), **store, **QUICK}, has_tenants=True)
        self.addCleanup(self.node.close)
        self.node.require_login()
        self.node.start()
        assert self.node.host
        self.host, self.api = self.node.host, DescribedClient(self.node.address, *OPERATOR)

    def use(self, count: int, **configs: str) -> int:
        """Creates acme, which writes batches and reads the first one.  Returns the size of a batch."""
        self.host.create("acme", "listeners=ONE")
        with contextlib.closing(self.host.client("ONE")) as client:
            client.must("CreateTopics", topics=[topic("orders", **configs)])
            client.must("Fetch", 12, **fetch("orders"))
            identity = client.must("InitProducerId", 4, transactional_id=None, producer_id=-1, producer_epoch=-1)
            for sequence in range(count):
                request = produce("orders", value=VALUE, producer=(identity.producer_id, 0, sequence))
                client.must("Produce", 9, **request)
                client.must("Produce", 9, **request)  # A retry.
                if sequence == 0:
                    client.must("Fetch", 12, **fetch("orders"))
        with contextlib.closing(self.host.client()) as staff:
            staff.must("Fetch", 12, **fetch("acme__orders"))
        return size_of(request)

    def test_the_bills_of_two_customers_with_one_name(self) -> None:
        host, began = self.host, now_ms() - RESOLUTION_MS
        size = self.use(12, remote_storage_enable="true", segment_bytes=str(1 << 20))
        await_figures(host, "written.bytes", [12 * size])
        self.assertEqual(self.api.get("tenants/acme/usage")["usage"]["read.bytes"], size)
        self.check_storage_while_suspended(size)
        middle = now_ms()
        first = final_usage(host, began, middle)
        host.broker.kill()
        host.broker.start()
        host.tenant("delete", "acme", "--yes")
        self.use(1)
        host.tenant("delete", "acme", "--yes")
        end = now_ms() + RESOLUTION_MS
        whole = final_usage(host, began, end)
        self.assertEqual((figures(whole, "written.bytes"), figures(whole, "read.bytes")), ([size, 12 * size], [size, size]))
        self.assertEqual([one["is_deleted"] for one in whole["tenants"]], [True, True])
        self.assertEqual(figures(final_usage(host, middle, end), "written.bytes"), [0, size])
        self.assertEqual(self.api.get("usage", **{"from": began, "to": middle, "tenant": "acme"}), first)
        self.assertEqual(self.api.get("usage", **{"from": end + RESOLUTION_MS})["tenants"], [])
        self.assertRegex(host.tenant("usage", "acme"), rf"(?m)^acme cluster.id=\S+ is_deleted=true .* written.bytes={size} ")
        self.check_arguments()

    def check_storage_while_suspended(self, size: int) -> None:
        eventually("two segments are uploaded", lambda: int(self.host.describe("acme")["usage.remote.bytes"]) == 10 * size, pause=0.3)
        self.host.tenant("suspend", "acme")
        begin = now_ms() + 3 * RESOLUTION_MS
        period, described = final_usage(self.host, begin, begin + 1000), self.host.describe("acme")
        for kind in ("stored", "remote"):
            wanted = int(described[f"usage.{kind}.bytes"]) * 1000 / HOUR_MS
            self.assertAlmostEqual(figures(period, f"{kind}.byte.hours")[0], wanted, delta=1)

    def check_arguments(self) -> None:
        for query, words in (({"from": "yesterday"}, "from must be"), ({"to": "1800000000"}, "to must be"),
                             ({"from": "2027-02-30"}, "from must"), ({"tenant": ""}, "tenant must"),
                             ({"from": "2027-02-01", "to": "2027-01-01"}, "later than")):
            status, result = self.api.call("GET", "usage", **query)
            self.assertEqual((status, words in result["error"]), (400, True), result)
        early = self.api.get("usage", **{"from": "2020-01-01", "to": "2020-02-01T00:00:00+01:00"})
        self.assertEqual((early["tenants"], "begins later" in early["warnings"][0]), ([], True))
        self.assertEqual(self.api.get("usage", **{"from": "2020-01-01", "to": "2020-02-01T00:00:00 01:00"}), early)  # An unescaped plus.
        self.assertEqual(self.api.get("usage", tenant="acmee")["warnings"], ["The history has no tenant of this name in the period."])
        with contextlib.closing(self.host.client()) as staff:
            self.assertEqual(errors_in(staff.call("Produce", 9, **produce("__muir_usage"))), {"INVALID_TOPIC_EXCEPTION"})
            self.assertEqual(errors_in(staff.call("DeleteTopics", 5, topic_names=["__muir_usage"])), {"POLICY_VIOLATION"})
            staff.must("IncrementalAlterConfigs", resources=[
                {"resource_type": 2, "resource_name": "__muir_usage", "configs": [{"name": "retention.ms", "value": "-1"}]}])


class ThreeBrokers(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bills-")))
        self.cluster = Cluster(folder, kinds=("muir",) * 4, roles=("controller", "broker", "broker", "broker"))
        settings = {"broker.session.timeout.ms": "3000", "broker.heartbeat.interval.ms": "500"}
        self.hosts = [Host(node, **settings) for node in self.cluster.nodes]
        for node in self.cluster.all_nodes:
            node.program = os.environ.get("MUIR_EARLIER")
        for node in self.cluster.nodes:
            node.settings |= {} if node.program else QUICK
        self.enterContext(self.cluster)
        self.written = 0

    def write(self) -> None:
        """Sends a batch to each running broker, until the leader has it."""
        request = produce("orders", value=VALUE)

        def is_accepted_by(host: Host) -> bool:
            with contextlib.suppress(OSError), contextlib.closing(host.client("ONE")) as client:
                response = try_call(client.connection, "Produce", 9, **request)
                return response is not None and not errors_in(response)
            return False

        eventually("a broker accepts the batch", lambda: any(is_accepted_by(host) for host in self.hosts if host.broker.process), pause=0.2)
        self.written += size_of(request)

    def restart(self, host: Host, stop: Callable[[Node], object]) -> None:
        node = self.cluster.node(host.broker.node_id)
        stop(node)
        self.write()
        node.program, node.settings = None, node.settings | QUICK
        node.start()
        for name in ("acme__orders", "__muir_tenants", "__muir_usage"):
            self.cluster.wait_until_whole(name, 1)

    def lose_disk(self, node: Node) -> None:
        await_figures(self.hosts[1], "written.bytes", [self.written])
        node.kill()
        for folder in (node.data, node.metadata):
            shutil.rmtree(folder)
        node.format_for(self.cluster.cluster_id, [])

    def change_leader_before_commit(self) -> None:
        """A batch that the client has to send again is not billed."""
        def assign(*hosts: Host) -> None:
            with contextlib.closing(hosts[0].client()) as staff:
                staff.must("AlterPartitionReassignments", 0, topics=[
                    {"name": "acme__orders", "partitions": [{"replicas": [host.broker.node_id for host in hosts]}]}])

        (state,) = partitions_of(self.hosts[0].broker.address, "acme__orders")
        successor, slow, leader = sorted(self.hosts, key=lambda host: host.broker.node_id == state.leader)
        request, log = produce("orders", value=VALUE), leader.broker.data / "acme__orders-0" / f"{0:020}.log"
        with concurrent.futures.ThreadPoolExecutor() as threads, contextlib.closing(leader.client("ONE")) as client:
            freeze(slow.broker.process.pid)
            response = threads.submit(try_call, client.connection, "Produce", 9, **request)
            eventually("the leader has appended it", lambda: log.stat().st_size > self.written, pause=0.01)
            assign(successor, slow)
            if not errors_in(response.result()):  # On a slow machine, the follower leaves the ISR first.
                self.written += size_of(request)
            os.kill(slow.broker.process.pid, signal.SIGCONT)
        assign(successor, slow, leader)
        self.cluster.wait_until_whole("acme__orders", 1)

    def stop_while_reading(self, host: Host) -> None:
        """What a broker serves while it hands over its partitions is billed."""
        read = int(self.hosts[0].describe("acme")["usage.read.bytes"])
        with concurrent.futures.ThreadPoolExecutor() as threads, contextlib.closing(host.client("ONE")) as client:
            size = len(client.must("Fetch", 12, **fetch("orders")).responses[0].partitions[0].records)
            read += size
            stopping = threads.submit(host.broker.stop)
            with contextlib.suppress(OSError):
                while response := try_call(client.connection, "Fetch", 12, **fetch("orders")):
                    read += sum(len(one.partitions[0].records) for one in response.responses)
            stopping.result()
        eventually(lambda: f"{read} bytes are read in {usage(self.hosts[0])}",
                   lambda: figures(usage(self.hosts[0]), "read.bytes") in ([read], [read + size]), pause=0.3)

    def delete_while_the_history_fails(self, host: Host) -> None:
        def need_replicas(count: int) -> None:
            with contextlib.closing(host.client()) as staff:
                staff.must("IncrementalAlterConfigs", resources=[
                    {"resource_type": 2, "resource_name": "__muir_usage",
                     "configs": [{"name": "min.insync.replicas", "value": str(count)}]}])

        need_replicas(3)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            deletion = threads.submit(host.tenant, "delete", "acme", "--yes")
            eventually("the deletion waits", lambda: host.describe("acme").get("waiting.for") == "its last usage to be stored", pause=0.3)
            need_replicas(2)
            deletion.result()

    def test_brokers_are_rolled_replaced_and_unregistered(self) -> None:
        first, second, third = self.hosts
        first.create("acme", "listeners=ONE")
        with contextlib.closing(first.client("ONE")) as client:
            client.until(lambda response: not errors_in(response), "CreateTopics", topics=[{**topic("orders"), "replication_factor": 3}])
        self.cluster.wait_until_whole("acme__orders", 1)
        first.broker.stop()
        first.broker.program, first.broker.settings = None, first.broker.settings | QUICK
        first.broker.start()
        await_figures(first, "written.bytes", [0])
        for host in (second, third):
            self.cluster.wait_until_whole("acme__orders", 1)
            self.write()
            self.restart(host, Node.stop)
        self.restart(first, self.lose_disk)
        self.change_leader_before_commit()
        self.stop_while_reading(third)
        with contextlib.closing(first.client()) as staff:
            staff.must("UnregisterBroker", broker_id=third.broker.node_id)
        self.write()
        await_figures(second, "written.bytes", [self.written])
        self.assertEqual(int(second.describe("acme")["usage.written.bytes"]), self.written)
        self.write()
        self.delete_while_the_history_fails(first)
        self.assertEqual(figures(final_usage(first, 0, now_ms() + RESOLUTION_MS), "written.bytes"), [self.written])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/monitoring/quotas tier=deep seconds=600
"""The metrics of client quotas, on a broker with several shards, on a proxy and on a separate controller."""

import math
import pathlib
import re
import tempfile
import unittest

from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.schema_client import Client
from harness.tenants.belongings import fetch, produce, topic
from operations.monitoring.cluster_workload import set_quotas

PRODUCE, FETCH, MUTATION = "kafka_server_produce_", "kafka_server_fetch_", "kafka_server_controllermutation_"
REQUEST_TIME, OMITTED = "kafka_server_request_request_time", "muir_quota_entities_omitted"
SHARDS, ENTITIES_MAX, WINDOW_SECONDS = 3, 1000, 600


class QuotaMetrics(unittest.TestCase):
    def setUp(self) -> None:
        (self.port,) = free_ports(1)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self) -> Client:
        self.broker = self.enterContext(Broker(self.folder, "muir", {
            "muir.admin.listener": str(self.port), "muir.shards": str(SHARDS), "quota.window.num": "2",
            "quota.window.size.seconds": str(WINDOW_SECONDS)}))
        client = self.connect("admin")
        client.must("CreateTopics", topics=[topic("orders")])
        client.must("Produce", 9, **produce("orders"))
        return client

    def connect(self, client_id: str) -> Client:
        client = Client(self.broker.address, client_id)
        self.addCleanup(client.close)
        return client

    def test_clients_far_below_their_quotas_have_rates_on_every_shard(self) -> None:
        client = self.start()
        set_quotas(client, {"user": None, "client-id": None}, producer_byte_rate=1e9, consumer_byte_rate=1e9, request_percentage=1e4)
        for client.client_id in [*"abcdefgh", 'a"} 1\n\\']:
            client.must("Produce", 9, **produce("orders", value=b"x" * 60_000))
            client.must("Fetch", 12, **fetch("orders"))
            metrics, labels = scrape(self.port), {"user": "ANONYMOUS", "client_id": client.client_id}
            self.assertTrue(50 < metrics.value(PRODUCE + "byte_rate", **labels) < 101)  # Over one window or up to two.
            self.assertGreater(metrics.value(FETCH + "byte_rate", **labels), 50)
            self.assertIsNotNone(metrics.value(REQUEST_TIME, **labels))
            self.assertTrue(math.isnan(metrics.value(PRODUCE + "throttle_time", **labels)))

    def test_the_throttle_time_is_that_of_the_response_and_survives_a_flood_of_ids(self) -> None:
        client = self.start()
        set_quotas(client, {"client-id": None}, producer_byte_rate=100)
        for client.client_id in [*map(str, range(ENTITIES_MAX + 20)), "x" * 513]:
            client.call("Produce", 9, **produce("missing"))
        throttle_ms = self.connect("greedy").must("Produce", 9, **produce("orders", value=b"x" * 60_000)).throttle_time_ms
        metrics = scrape(self.port)
        self.assertAlmostEqual(metrics.value(PRODUCE + "throttle_time", client_id="greedy"), throttle_ms)
        self.assertEqual(sum(one.name == PRODUCE + "byte_rate" for one in metrics.samples), ENTITIES_MAX)
        self.assertEqual(metrics.value(OMITTED), 22)

    def test_a_user_of_both_roles_has_one_series(self) -> None:
        client = self.start()
        set_quotas(client, {"user": None}, request_percentage=1e4)
        controller = Client(re.findall(r"CONTROLLER://([\d.:]+)", self.broker.file.read_text())[0])
        self.addCleanup(controller.close)
        for one in (client, controller):
            one.must("DescribeConfigs", resources=[])
        self.assertEqual([one.labels for one in scrape(self.port).samples if one.name == REQUEST_TIME], [{"user": "ANONYMOUS"}])

    def test_a_proxy_has_the_rates_of_its_own_quotas(self) -> None:
        (port,) = free_ports(1)
        proxy = self.enterContext(Proxy(self.folder / "proxy", self.start().address, {
            "muir.admin.listener": str(port), "muir.shards": "2", "muir.proxy.quota.shop": "client-id=shop producer_byte_rate=1000000"}))
        client = Client(proxy.address, "shop")
        self.addCleanup(client.close)
        eventually("it has a rate", lambda: client.call("Produce", 9, **produce("orders"))
                   and scrape(port).value(PRODUCE + "byte_rate", client_id="shop"))

    def test_a_separate_controller_has_the_tokens(self) -> None:
        cluster = Cluster(self.folder, kinds=("muir",) * 2, roles=("controller", "broker"))
        (controller,), (self.broker,) = cluster.pure_controllers, cluster.nodes
        controller.settings = {**controller.settings, "muir.admin.listener": str(self.port)}
        self.enterContext(cluster)
        client, numbers = self.connect("admin"), iter(range(1 << 20))
        set_quotas(client, {"user": "ANONYMOUS"}, controller_mutation_rate=0.001)
        eventually("it is throttled", lambda: client.call("CreateTopics", topics=[topic(f"t{next(numbers)}", 2)])
                   .topics[0].error_code == "THROTTLING_QUOTA_EXCEEDED")
        metrics = scrape(self.port)
        self.assertTrue(-2 < metrics.value(MUTATION + "tokens", user="ANONYMOUS") < -1)
        for name in ("mutation_rate", "throttle_time"):
            self.assertGreater(metrics.value(MUTATION + name, user="ANONYMOUS"), 0)


if __name__ == "__main__":
    unittest.main()

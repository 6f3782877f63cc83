#!/usr/bin/env python3
# test compat/tenants/tenant_metrics tier=deep seconds=400
"""The metrics of tenants on two brokers and a proxy: what the operator gets, what a tenant gets, and what clients push."""

import base64
import os
import pathlib
import signal
import tempfile
import unittest
from typing import Any

from harness.cluster.cluster import Cluster
from harness.commands import must_muir
from harness.exposition import Metrics, get
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.kafka_messages import alter_config
from harness.polling import eventually, last_result
from harness.proxy_process import Proxy
from harness.pushed_metrics import metrics_data
from harness.schema_client import Client
from harness.security.raw_login import log_in
from harness.tenants.belongings import CLIENT_METRICS, acl, fetch, offsets, produce, quota, topic
from harness.tenants.hosting import Host

PASSWORD, TOO_MANY_REQUESTS, GROUP_RESOURCE, CLUSTER, DESCRIBE = "secret", 429, 3, 4, 8
RECORDS = "kafka_server_brokertopicmetrics_messagesin_total"
STATE_BYTES = 400_000  # Of the tenant zenith.
SETTINGS = {"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "1", "min.insync.replicas": "1",
            "muir.client.telemetry.enable": "true"}


def request(port: int, user: str, prefix: str = "") -> tuple[int, str]:
    credentials = base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()
    return get(f"http://127.0.0.1:{port}/metrics" + (f"?prefix={prefix}" if prefix else ""),
               {"Authorization": f"Basic {credentials}"})


def scrape(port: int, user: str = "host", prefix: str = "") -> Metrics:
    status, text = last_result(lambda: request(port, user, prefix), lambda one: one[0] not in (TOO_MANY_REQUESTS, 503), pause=0.2)
    assert status == 200, (status, text)
    return Metrics(text)


def values_of(metrics: Metrics, label: str) -> set[str]:
    return {one.labels[label] for one in metrics.samples if label in one.labels}


def commit(client: Client, group: str, topics: list[dict[str, Any]]) -> None:
    client.until(lambda response: all(one.partitions[0].error_code == "NONE" for one in response.topics),
                 "OffsetCommit", 8, group_id=group, generation_id_or_member_epoch=-1, topics=topics)


class TenantMetrics(unittest.TestCase):
    folder: pathlib.Path
    hosts: list[Host]  # The first one coordinates all groups.
    ports: list[int]
    acme: Client
    zenith: Client
    operator: Client

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tenants-")))
        (cls.folder / "users").write_text(f"host={PASSWORD}\n")
        cluster, cls.ports = Cluster(cls.folder, kinds=("muir",) * 2, roles=("broker,controller", "broker")), free_ports(2)
        cls.hosts = [Host(node, **SETTINGS, **cls.admin_settings(port)) for node, port in zip(cluster.nodes, cls.ports, strict=True)]
        cls.hosts[0].add_listener_for_names()
        cls.enterClassContext(cluster)
        host = cls.hosts[0]
        host.create("acme", "listeners=ONE", "super.users=User:ANONYMOUS;User:admin", "max.topics=7")
        host.create("zenith", "listeners=TWO", f"max.state.bytes={STATE_BYTES}")
        for name in ("acme", "zenith"):
            host.tenant("alter", name, *(f"--user={user}:{PASSWORD}" for user in ("admin", "reader", "nobody")))
        cls.acme, cls.zenith, cls.operator = (cls.connect(host, listener) for listener in ("ONE", "TWO", None))
        cls.fill(None, "__consumer_offsets", 0)
        cls.fill("ONE", "orders", 3)
        cls.fill("ONE", "remote", 5, broker=1)
        commit(cls.acme, "billing", offsets("orders", "remote"))
        commit(cls.acme, "private", offsets("orders"))
        alter_config(cls.operator.connection, CLIENT_METRICS, "all", {"metrics": "*"})
        cls.operator.until(lambda response: response.requested_metrics, "GetTelemetrySubscriptions")

    @classmethod
    def admin_settings(cls, port: int) -> dict[str, str]:
        return {"muir.admin.listener": str(port), "muir.admin.users.file": str(cls.folder / "users"),
                "muir.admin.tenants.enable": "true"}

    @classmethod
    def connect(cls, host: Host, listener: str | None) -> Client:
        client = host.client(listener)
        cls.addClassCleanup(client.close)
        client.until(lambda response: len(response.brokers) == 2, "Metadata", 12, topics=[])
        return client

    @classmethod
    def fill(cls, listener: str | None, name: str, records: int, broker: int = 0) -> None:
        """Creates a topic on one broker."""
        client = cls.connect(cls.hosts[broker], listener)
        ids = [one.node_id for one in client.must("Metadata", topics=[]).brokers if client.address.endswith(f":{one.port}")]
        client.must("CreateTopics", topics=[{**topic(name, -1), "replication_factor": -1, "assignments": [{"broker_ids": ids}]}])
        for _ in range(records):
            client.until(lambda one: one.responses[0].partition_responses[0].error_code == "NONE", "Produce", 9, **produce(name))

    def test_the_operator_gets_the_usage_that_is_billed(self) -> None:
        self.acme.must("Fetch", 12, **fetch("orders"))

        def differences() -> list[str]:
            billed, nodes = self.hosts[0].describe("acme"), [scrape(port) for port in self.ports]
            found = {name.removesuffix("_total").replace("_", "."): sum(one.total(f"muir_tenant_{name}", tenant="acme") for one in nodes)
                     for name in ("requests_total", "produced_bytes_total", "fetched_bytes_total", "written_bytes_total",
                                  "read_bytes_total", "mutations_total", "connections", "state_bytes", "stored_bytes")}
            whole = [(key, one.total("muir_tenant_cluster_" + key.replace(".", "_"), tenant="acme"))
                     for one in nodes for key in ("stored.bytes", "topics", "partitions")]
            return [key for key, value in [*found.items(), *whole] if not 0 < value == int(billed[f"usage.{key}"])]

        self.assertEqual(last_result(differences, lambda keys: not keys, pause=0.2), [])

    def test_the_operator_gets_limits_and_states(self) -> None:
        self.hosts[0].create("idle")
        self.hosts[0].tenant("suspend", "idle")
        metrics = scrape(self.ports[0])
        self.assertEqual(metrics.value("muir_tenant_limit", tenant="acme", limit="max.topics"), 7)
        self.assertEqual(metrics.value("muir_tenant_state", tenant="idle", state="suspended"), 1)
        self.assertEqual(metrics.text.count('tenant="idle"'), 18)
        self.hosts[0].tenant("delete", "idle", "--yes")
        eventually("its series end", lambda: "idle" not in values_of(scrape(self.ports[0]), "tenant"))

    def test_a_tenant_gets_traffic_sizes_and_lag_under_its_own_names(self) -> None:
        first, second = (scrape(port, "admin@acme") for port in self.ports)
        self.assertEqual((first.value(RECORDS, topic="orders"), second.value(RECORDS, topic="remote")), (3, 5))
        self.assertGreater(first.total("kafka_log_log_size", topic="orders"), 0)
        self.assertEqual([first.value("kafka_consumergroup_lag_sum", consumergroup="billing", topic=name)
                          for name in ("orders", "remote")], [2, 4])
        self.assertEqual(first.value("muir_tenant_limit", limit="max.topics"), 7)

    def test_nothing_of_others_changes_or_shows_in_the_metrics_of_a_tenant(self) -> None:
        def without_own_usage(metrics: Metrics) -> list[str]:
            return [line.split()[0] if line.startswith("muir_tenant_") else line for line in metrics.text.splitlines()]

        before = scrape(self.ports[0], "admin@acme")
        for client, listener in ((self.zenith, "TWO"), (self.operator, None)):
            for name in ("orders", "canary", "acme-2__orders"):
                self.fill(listener, name, 1)
                commit(client, name.replace("orders", "billing"), offsets(name))
            self.push(client, client.must("GetTelemetrySubscriptions"), metrics_data("canary", 1))
        commit(self.operator, "canary", offsets("acme__orders"))
        commit(self.operator, "acme__billing", offsets("canary"))
        after, everything = scrape(self.ports[0], "admin@acme"), scrape(self.ports[0])
        self.assertEqual(without_own_usage(after), without_own_usage(before))
        self.assertEqual({label for one in after.samples for label in one.labels},
                         {"topic", "partition", "consumergroup", "limit", "state"})
        for canary in ("acme", "zenith", "canary", "__", str(self.folder), "PLAINTEXT", "process_", "partition_leader"):
            self.assertIn(canary, everything.text)
            self.assertNotIn(canary, after.text)

    def test_acls_decide_what_a_user_gets(self) -> None:
        self.acme.must("CreateAcls", creations=[
            acl("orders", "User:reader"), {**acl("billing", "User:reader"), "resource_type": GROUP_RESOURCE, "host": "127.0.0.1"},
            {**acl("remote", "User:reader"), "host": "192.0.2.1"}])
        metrics = scrape(self.ports[0], "reader@acme")
        self.assertEqual((values_of(metrics, "topic"), values_of(metrics, "consumergroup")), ({"orders"}, {"billing"}))
        self.assertNotIn("muir_tenant_", metrics.text)
        self.assertEqual([one.name for one in scrape(self.ports[0], "nobody@acme").samples], ["muir_groups_truncated"])

    def test_only_its_own_users_with_the_permission_get_the_client_quotas_of_a_tenant(self) -> None:
        host, name = self.hosts[0], "kafka_server_produce_byte_rate"
        host.create("metered", "principals=User:a b*", "server.names=metered.test", "super.users=User:admin;User:a b*")
        host.tenant("alter", "metered", *(f"--user={user}:{PASSWORD}" for user in ("admin", "reader")))
        must_muir("user", "set", "a b*", "-b", host.broker.address, given=f"{PASSWORD}\n")
        client = host.client("LOGIN")
        self.addCleanup(client.close)
        self.assertEqual(log_in(client.connection, "SCRAM-SHA-256", "a b*", PASSWORD)[0], 0)
        client.must("CreateAcls", creations=[{**acl("kafka-cluster", "User:reader"), "resource_type": CLUSTER, "operation": DESCRIBE}])
        client.must("AlterClientQuotas", entries=[quota("user", None)])
        eventually("it has a rate", lambda: client.call("Produce", 9, **produce("missing"))
                   and scrape(self.ports[0], "admin@metered").value(name, user="a%20b%2A"), pause=0.2)
        for user in ("reader@metered", "admin@acme", "host"):
            self.assertEqual(values_of(scrape(self.ports[0], user), "user"), set(), user)

    def test_a_tenant_in_a_loop_is_limited_and_charged(self) -> None:
        port = self.ports[0]
        self.hosts[0].tenant("create", "eager", "--set=server.names=eager.test", f"--user=admin:{PASSWORD}")
        self.hosts[0].tenant("create", "patient", "--set=server.names=patient.test", f"--user=admin:{PASSWORD}")
        eventually("it is limited", lambda: request(port, "admin@eager")[0] == TOO_MANY_REQUESTS, pause=0)
        self.assertEqual([request(port, user)[0] for user in ("admin@patient", "host")], [200, 200])
        self.assertGreater(scrape(port, "admin@eager").total("muir_tenant_cpu_seconds_total"), 0)

    def test_very_long_group_ids_do_not_make_a_scrape_large(self) -> None:
        groups = [str(number).ljust(32_000, "x") for number in range(45)]
        for group in groups:
            commit(self.acme, group, offsets("orders", "remote"))
        self.addCleanup(self.acme.must, "DeleteGroups", groups_names=groups)
        self.assertEqual(scrape(self.ports[0], "admin@acme", "muir_groups_").value("muir_groups_truncated"), 1)

    def test_with_a_hanging_leader_only_its_lag_is_missing(self) -> None:
        process = self.hosts[1].broker.process
        assert process
        freeze(process.pid)
        self.addCleanup(process.send_signal, signal.SIGCONT)
        os.waitpid(process.pid, os.WUNTRACED)
        lags = [one for one in scrape(self.ports[0], "admin@acme").samples if one.name == "kafka_consumergroup_lag"]
        self.assertEqual({one.labels["topic"] for one in lags}, {"orders"})

    def test_a_proxy_has_the_usage_of_its_tenants(self) -> None:
        (port,) = free_ports(1)
        own = {"listeners": "PLAINTEXT", "secret": "the secret of this tenant", "max.connections": "9",
               "scram.admin": f"SCRAM-SHA-256=[name=admin,password={PASSWORD}]"}
        proxy = self.enterContext(Proxy(self.folder / "proxy", self.operator.address, {
            **self.admin_settings(port), "muir.tenants.listeners": "PLAINTEXT", "muir.shards": "2",
            **{f"muir.tenant.shop.{key}": value for key, value in own.items()}}))
        client = Client(proxy.address)
        self.addCleanup(client.close)
        client.call("Produce", 9, **produce("missing"))
        eventually("it is counted", lambda: scrape(port).value("muir_tenant_produced_bytes_total", tenant="shop"))
        metrics = scrape(port, "admin@shop")
        self.assertEqual((metrics.value("muir_tenant_connections"), metrics.total("muir_tenant_limit")), (1, 9))
        self.assertEqual([name for name in metrics.types if not name.startswith("muir_tenant_") or "stored" in name], [])

    def push(self, client: Client, granted: Any, data: bytes, terminating: bool = False) -> None:
        client.must("PushTelemetry", client_instance_id=granted.client_instance_id, subscription_id=granted.subscription_id,
                    metrics=data, terminating=terminating)

    def test_an_instance_id_is_useless_to_another_tenant(self) -> None:
        granted = self.acme.must("GetTelemetrySubscriptions")
        self.zenith.must("GetTelemetrySubscriptions", client_instance_id=granted.client_instance_id)
        self.push(self.zenith, granted, metrics_data("same", 1, {"tenant": b"acme"}), terminating=True)
        self.push(self.operator, granted, metrics_data("same", 2), terminating=True)
        self.push(self.acme, granted, metrics_data("same", 3))
        pushed = [one for one in scrape(self.ports[0]).samples if one.name == "kafka_client_same"]
        self.assertEqual({one.labels.get("tenant"): one.value for one in pushed}, {"zenith": 1, None: 2, "acme": 3})

    def test_the_clients_of_a_tenant_evict_only_each_other(self) -> None:
        for client in (self.acme, self.zenith, self.operator):
            self.push(client, client.must("GetTelemetrySubscriptions"), metrics_data("early", 1))
        before = scrape(self.ports[0]).total("muir_tenant_state_bytes", tenant="zenith")
        data = b"".join(metrics_data(f"late.{number}", 1, {"text": b"x" * 200}) for number in range(10))
        for _ in range(150):
            self.push(self.zenith, self.zenith.must("GetTelemetrySubscriptions"), data)
        metrics = scrape(self.ports[0])
        self.assertEqual({one.labels.get("tenant") for one in metrics.samples if one.name == "kafka_client_early"}, {"acme", None})
        self.assertGreater(metrics.total("muir_telemetry_dropped_points_total"), 0)
        self.assertTrue(0 < metrics.total("muir_tenant_state_bytes", tenant="zenith") - before <= STATE_BYTES / 8)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/cluster/new_authority tier=deep seconds=600
"""The certificates between processes move to a new authority while they run, by files or by dynamic settings.

Afterwards the old authority is not trusted, so every new connection proves that its client has the new stores.
"""

import pathlib
import subprocess
import tempfile
import unittest
from collections.abc import Sequence

from faults.cluster.long_form import long_form
from harness.cluster.cluster import Cluster, Node
from harness.cluster.kept_records import KeptRecords
from harness.commands import must_muir, try_muir
from harness.console_node import ConsoleNode
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.security.certificate_maker import AUTHORITY, CertificateMaker

RELOADED = "Reloaded TLS certificates"
UPSTREAM_RELOADED = "Reloaded the TLS certificates of outgoing connections"
STEPS = (("truststore", "both"), ("keystore", "new"), ("truststore", "new"))
QUICK = {"muir.ssl.files.check.interval.ms": "50", "broker.heartbeat.interval.ms": "300", "replica.fetch.backoff.ms": "100",
         "num.partitions": "3"}


class NewAuthority(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="new-authority-")))
        maker = CertificateMaker(self.folder / "certificates")
        self.stores = {("truststore", name): maker.path(maker.make(name, f"/CN={name}", extensions=[AUTHORITY])) for name in ("old", "new")}
        self.stores["truststore", "both"] = maker.bundle("both", ["old", "new"])
        for name in ("old", "new"):
            self.stores["keystore", name] = maker.with_key(maker.make(f"of-{name}", "/CN=node", name, ["subjectAltName=IP:127.0.0.1"]))
        self.settings = {}
        for kind in ("keystore", "truststore"):
            self.replace_file(kind, "old")
            self.settings |= {f"ssl.{kind}.type": "PEM", f"ssl.{kind}.location": str(self.folder / kind)}

    def replace_file(self, kind: str, name: str) -> None:
        (self.folder / "next").write_bytes(self.stores[kind, name].read_bytes())
        (self.folder / "next").replace(self.folder / kind)

    def replace_files(self, logs: Sequence[tuple[pathlib.Path, str]]) -> None:
        """Goes through all steps.  After each, it waits until each log has its line once more."""
        for number, step in enumerate(STEPS, 1):
            self.replace_file(*step)
            for log, line in logs:
                eventually(f"{log} has {line}", lambda log=log, line=line, number=number: log.read_text().count(line) >= number)

    def start_cluster(self, roles: Sequence[str]) -> tuple[Cluster, KeptRecords]:
        """Clients use plaintext, and nodes use certificates on the listeners NODES and CONTROLLER."""
        cluster = Cluster(self.folder, kinds=["muir"] * len(roles), roles=roles)
        for node, port in zip(cluster.all_nodes, free_ports(len(roles)), strict=True):
            node.settings = {**self.settings, **QUICK, "ssl.client.auth": "required", "default.replication.factor": str(len(cluster.nodes)),
                             "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,NODES:SSL"}
            if node in cluster.nodes:
                node.settings |= {"listeners": f"{node.listeners},NODES://127.0.0.1:{port}", "inter.broker.listener.name": "NODES"}
        self.enterContext(cluster)
        self.addCleanup(self.show_errors, cluster)
        eventually("all brokers run", lambda: all("Kafka Server started" in node.log.read_text() for node in cluster.nodes))
        records = KeptRecords(cluster, "orders")
        records.write(30)
        return cluster, records

    def show_errors(self, cluster: Cluster) -> None:
        for node in cluster.all_nodes:
            print(*(f"node {node.node_id}: {line}" for line in node.log.read_text().splitlines() if "] ERROR" in line), sep="\n")

    def restart(self, nodes: Sequence[Node], cluster: Cluster, records: KeptRecords) -> None:
        for node in nodes:
            node.stop()
            node.start()
            cluster.wait_until_whole("orders", 3, len(cluster.nodes))
            cluster.lead_by_preference("orders", node if node in cluster.nodes else cluster.nodes[0])
            records.write(30)

    def alter(self, node: Node, listeners: Sequence[str], *stores: tuple[str, str]) -> "subprocess.CompletedProcess[str]":
        changes = [f"listener.name.{listener}.ssl.{kind}.location={self.stores[kind, name]}"
                   for listener in listeners for kind, name in stores]
        return try_muir("config", "set", "-b", node.address, "--broker", node.node_id, *changes)

    def alter_all(self, cluster: Cluster) -> None:
        for number, step in enumerate(STEPS, 1):
            for node in cluster.nodes:
                done = self.alter(node, ("nodes", "controller"), step)
                self.assertEqual(done.returncode, 0, done.stderr)
                eventually("the setting is applied", lambda node=node, number=number: node.log.read_text().count(RELOADED) >= number)

    def test_files_with_a_dedicated_controller(self) -> None:
        cluster, records = self.start_cluster(["controller", "broker", "broker"])
        self.replace_files([(node.log, RELOADED) for node in cluster.all_nodes])
        self.restart(cluster.all_nodes[:2], cluster, records)

    @long_form
    def test_files_with_three_dedicated_controllers(self) -> None:
        cluster, records = self.start_cluster(["controller"] * 3 + ["broker"] * 2)
        self.replace_files([(node.log, RELOADED) for node in cluster.all_nodes])
        self.restart(cluster.all_nodes, cluster, records)

    def test_dynamic_settings_also_apply_after_a_restart(self) -> None:
        """The files of the nodes still name the old authority."""
        cluster, records = self.start_cluster(["broker,controller"] * 3)
        for stores in ([("keystore", "new")], [("truststore", "new")], [("keystore", "new"), ("truststore", "both")]):
            with self.subTest(stores):
                done = self.alter(cluster.nodes[0], ["nodes"], *stores)
                self.assertEqual(done.returncode, 1)
                self.assertRegex(done.stderr, "On the listener NODES, .* cannot connect")
        self.alter_all(cluster)
        self.restart(cluster.nodes[:2], cluster, records)

    def test_the_proxy_and_the_console_follow_their_files(self) -> None:
        secure = f"127.0.0.1:{free_ports(1)[0]}"
        node = ConsoleNode({**self.settings, **QUICK, "ssl.client.auth": "required"})
        self.addCleanup(node.close)
        plain, controller = node.broker.address, node.broker.file.read_text().split("CONTROLLER://")[1].split()[0]
        advertised = f"PLAINTEXT://{plain},SSL://{secure}"
        node.broker.settings |= {"listeners": f"{advertised},CONTROLLER://{controller}", "advertised.listeners": advertised,
                                 "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL"}
        client = {**self.settings, "security.protocol": "SSL", "bootstrap.servers": secure}
        node.require_login()
        node.connect_with("".join(f"{key}={value}\n" for key, value in client.items()))
        node.start()
        node.create_topic("orders")
        upstream = {f"muir.proxy.upstream.{key}": value for key, value in client.items()}
        with Proxy(self.folder / "proxy", None, {**upstream, "muir.ssl.files.check.interval.ms": 50}) as proxy:
            must_muir("produce", "-b", proxy.address, "-t", "orders", given="before\n")
            self.assertEqual(node.get("topics/orders")["name"], "orders")
            self.replace_files([(node.broker.log, RELOADED), (proxy.log, UPSTREAM_RELOADED)])
            self.assertEqual(must_muir("consume", "-b", proxy.address, "-t", "orders", "-e"), "before\n")
            self.assertEqual(node.get("topics/orders")["name"], "orders")

            (self.folder / "keystore").write_text("half a file")
            eventually("the proxy reports the file", lambda: "outgoing connections was not replaced" in proxy.log.read_text())
            self.assertEqual(must_muir("consume", "-b", proxy.address, "-t", "orders", "-e"), "before\n")
            self.assertEqual(node.get("topics/orders")["name"], "orders")


if __name__ == "__main__":
    unittest.main()

"""The cluster of the real load: SASL over TLS for clients and between brokers, and ACLs.

Its plain listener only serves the benchmark's own requests.
"""

import pathlib

import cluster_topics
from harness.cluster.cluster import Cluster
from harness.free_ports import free_ports
from harness.meter import Usage, metered, pids_of
from harness.schema_client import Client
from harness.security.certificates import Authority
from stock_clients import StockClient

TOPIC = ("real", 96)
RATE = 1000
KAFKA_HEAP = "2g"
LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="{0}" password="{0}-secret"'
SECURITY = {
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL", "inter.broker.listener.name": "SECURE",
    "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "listener.name.secure.plain.sasl.jaas.config": LOGIN.format("node") + ' user_node="node-secret" user_shop="shop-secret";',
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:node;User:ANONYMOUS",
    "group.initial.rebalance.delay.ms": "0"}
TOPIC_TYPE, GROUP_TYPE, TRANSACTION_TYPE, PREFIXED, READ, WRITE, ALLOW = 2, 3, 5, 4, 3, 4, 3


class SecureCluster(Cluster):
    """`client_file` has the settings of a Java client."""

    def __init__(self, folder: pathlib.Path, settings: dict[str, str], kinds: list[str]) -> None:
        super().__init__(folder, settings, kinds)
        authority = Authority(folder / "certificates")
        trust = authority.trust_settings("PEM")
        keys = authority.server("node").key_settings("PKCS12")
        addresses = [f"127.0.0.1:{port}" for port in free_ports(len(self.nodes))]
        for node, address in zip(self.nodes, addresses, strict=True):
            node.settings = settings | SECURITY | trust | keys | {"listeners": f"{node.listeners},SECURE://{address}"}
        self.client = trust | {"bootstrap.servers": ",".join(addresses), "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
                               "sasl.jaas.config": LOGIN.format("shop") + ";", "compression.type": "lz4"}
        self.client_file = folder / "client.properties"
        self.use(TOPIC, {})

    def use(self, topic: tuple[str, int], client_settings: dict[str, str]) -> None:
        self.topic, client = topic, self.client | client_settings
        self.client_file.write_text("".join(f"{key}={value}\n" for key, value in client.items()), encoding="utf-8")

    def create_topic_and_acls(self) -> None:
        cluster_topics.wait_for_brokers(self.nodes)
        client = Client(self.nodes[0].address)
        client.must("CreateAcls", creations=[
            {"resource_type": kind, "resource_name": TOPIC[0], "resource_pattern_type": PREFIXED, "principal": "User:shop", "host": "*",
             "operation": operation, "permission_type": ALLOW}
            for kind, operation in ((TOPIC_TYPE, READ), (TOPIC_TYPE, WRITE), (GROUP_TYPE, READ), (TRANSACTION_TYPE, WRITE))])
        client.close()
        cluster_topics.add_topics(self.nodes, [TOPIC])

    def run_load(self, client: StockClient, records: int, rate: int) -> tuple[Usage, dict[str, list[int]]]:
        """Returns what all nodes have used, and the client's latencies."""
        with metered(pids_of(self)) as usage:
            latencies = client.call("real", self.client_file, *self.topic, records, rate, load_seconds=records / rate)
        return usage, latencies

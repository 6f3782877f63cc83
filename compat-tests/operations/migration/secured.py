"""TLS, logins, ACLs and a quota for a cluster, and the check that every broker enforces them."""

import pathlib
import ssl
import struct
import subprocess
import time
from collections.abc import Sequence
from typing import Any

from harness.cluster.cluster import Node
from harness.cluster.machines import Machine
from harness.kafka_messages import produce, produce_request, produced
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import call_once
from operations.migration.migrating_cluster import MigratingCluster

TOPIC_AUTHORIZATION_FAILED, SASL_AUTHENTICATION_FAILED = 29, 58
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
STORE_PASSWORD = "store-secret"
LIMITED = "limited"  # The name of a user with a small quota, and of the only topic that this user may write.
LIMITED_PARTITIONS = 3


def scram_login(user: str) -> str:
    return f'{SCRAM} username="{user}" password="{user}-secret";'


class Security:
    """Brokers, the operator and the applications log in by SCRAM; controllers and the limited user by PLAIN."""

    format_options = tuple(f"--add-scram=SCRAM-SHA-512=[name={user},password={user}-secret]" for user in ("node", "operator"))

    def __init__(self, folder: pathlib.Path, machines: Sequence[Machine]) -> None:
        self.keys, self.certificate = folder / "node.jks", folder / "node.crt"
        store = ["-keystore", str(self.keys), "-storetype", "JKS", "-storepass", STORE_PASSWORD, "-alias", "node"]
        names = ",".join(f"ip:{machine.host}" for machine in machines)
        for command in (["-genkeypair", "-keyalg", "EC", "-keypass", STORE_PASSWORD, "-dname", "CN=node", "-ext", f"san={names}"],
                        ["-exportcert", "-rfc", "-file", str(self.certificate)]):
            subprocess.run(["keytool", *command, *store], check=True, capture_output=True, timeout=120)
        self.trust = {"ssl.truststore.type": "PEM", "ssl.truststore.location": str(self.certificate)}
        self.operator, self.application = (self._write_client_settings(folder, user) for user in ("operator", "application"))
        self.rules: list[Any] = []

    def _write_client_settings(self, folder: pathlib.Path, user: str) -> pathlib.Path:
        settings = {**self.trust, "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
                    "sasl.jaas.config": scram_login(user)}
        path = folder / f"{user}.properties"
        path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return path

    @property
    def node_settings(self) -> dict[str, str]:
        users = f'{PLAIN} username="node" password="node-secret" user_node="node-secret" user_{LIMITED}="{LIMITED}-secret";'
        return {**self.trust, "ssl.keystore.location": str(self.keys), "ssl.keystore.password": STORE_PASSWORD,
                "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL", "inter.broker.listener.name": "PLAINTEXT",
                "sasl.enabled.mechanisms": "SCRAM-SHA-512,PLAIN", "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
                "sasl.mechanism.controller.protocol": "PLAIN", "listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
                "listener.name.plaintext.scram-sha-512.sasl.jaas.config": scram_login("node"),
                "listener.name.plaintext.plain.sasl.jaas.config": users, "listener.name.controller.plain.sasl.jaas.config": users,
                "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users": "User:node;User:operator"}

    def set_up(self, cluster: MigratingCluster) -> None:
        cluster.admin("user", "set", "application", given="application-secret\n")
        cluster.admin("topic", "create", LIMITED, "-p", str(LIMITED_PARTITIONS))
        for resource in "topic:*", "group:*", "transactional-id:*":
            cluster.admin("acl", "add", "--principal", "User:application", "--operation", "All", "--resource", resource)
        cluster.admin("acl", "add", "--principal", f"User:{LIMITED}", "--operation", "Write", "--resource", f"topic:{LIMITED}")
        cluster.admin("quota", "set", "--user", "application", "producer_byte_rate=10000000", "consumer_byte_rate=50000000")
        cluster.admin("quota", "set", "--user", LIMITED, "producer_byte_rate=10000")
        eventually("the last quota is known", lambda: LIMITED in str(cluster.admin("quota", "list")))
        self.rules = self._read_rules(cluster)

    @staticmethod
    def _read_rules(cluster: MigratingCluster) -> list[Any]:
        return [cluster.admin(noun, "list") for noun in ("user", "acl", "quota")]

    def check(self, cluster: MigratingCluster, node: Node) -> None:
        """The cluster is settled, so a broker leads one partition of the limited topic."""
        assert self._read_rules(cluster) == self.rules, "users, ACLs or quotas have changed"
        now_ms = time.time_ns() // 10**6
        if node not in cluster.nodes:
            return
        with RawConnection(node.address, 60) as connection:
            assert self._log_in(connection, "wrong") == SASL_AUTHENTICATION_FAILED
        with RawConnection(node.address, 60) as connection:
            assert self._log_in(connection, f"{LIMITED}-secret") == 0
            assert produce(connection, "events", 0, record_batch([b"forbidden"], now_ms)).error == TOPIC_AUTHORIZATION_FAILED
            partitions = cluster.admin("topic", "describe", LIMITED)["partitions"]
            led = next(one["partition"] for one in partitions if one["leader"] == node.node_id)
            response = connection.call(produce_request(LIMITED, led, record_batch([bytes(200_000)], now_ms)))
            assert produced(response).error == 0
            assert struct.unpack(">i", response[-4:])[0] > 0, f"node {node.node_id} does not throttle"

    def _log_in(self, connection: RawConnection, password: str) -> int:
        """Begins TLS, and returns the error code of the limited user's login."""
        context = ssl.create_default_context(cafile=self.certificate)
        connection.socket = context.wrap_socket(connection.socket, server_hostname=connection.socket.getpeername()[0])
        call_once(connection, "SaslHandshake", 1, mechanism="PLAIN")
        return call_once(connection, "SaslAuthenticate", 0, auth_bytes=f"\0{LIMITED}\0{password}".encode()).error_number

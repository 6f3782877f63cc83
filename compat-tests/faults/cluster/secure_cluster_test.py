#!/usr/bin/env python3
# test compat/cluster/security tier=deep seconds=300
"""Nodes that reach each other only by TLS, and log in by each mechanism, replicate and outlive a leader."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

from faults.cluster.node_logins import PLAIN, SCRAM, sasl_settings
from harness.cluster.cluster import Cluster
from harness.cluster.kept_records import KeptRecords
from harness.security.kdc import Kdc
from harness.security.logins import keytab_login


def make_certificate(folder: pathlib.Path) -> None:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=node",
                    "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", str(folder / "node.pem"),
                    "-out", str(folder / "node.crt")], check=True, capture_output=True)
    with open(folder / "node.pem", "ab") as key:
        key.write((folder / "node.crt").read_bytes())


class SecureCluster(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="secure-cluster-")))
        make_certificate(self.folder)

    def check(self, protocol: str, of_nodes: dict[str, str], of_client: dict[str, str], **layout: list[str]) -> None:
        stores = {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(self.folder / "node.pem"),
                  "ssl.truststore.type": "PEM", "ssl.truststore.location": str(self.folder / "node.crt")}
        settings = {**stores, **of_nodes, "listener.security.protocol.map": f"PLAINTEXT:{protocol},CONTROLLER:{protocol}",
                    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users": "User:node;User:CN=node;User:alice", "num.partitions": "3"}
        client = self.folder / "client.properties"
        client.write_text("".join(f"{key}={value}\n"
                                  for key, value in {**stores, **of_client, "security.protocol": protocol}.items()))
        with Cluster(self.folder, settings, **layout) as cluster:
            records = KeptRecords(cluster, "secrets", ["--command-config", str(client)])
            records.write()
            cluster.nodes[-1].kill()
            records.write()

    def test_certificates(self) -> None:
        self.check("SSL", {"ssl.client.auth": "required"}, {})

    def test_plain(self) -> None:
        users = f'{PLAIN} username="node" password="node-secret" user_node="node-secret" user_alice="alice-secret";'
        self.check("SASL_SSL", sasl_settings("PLAIN", users),
                   {"sasl.mechanism": "PLAIN", "sasl.jaas.config": f'{PLAIN} username="alice" password="alice-secret";'})

    def test_scram(self) -> None:
        """With one controller: the users are in the metadata log, which several can read only after an election."""
        login = f'{SCRAM} username="node" password="node-secret";'
        self.check("SASL_SSL", sasl_settings("SCRAM-SHA-512", login),
                   {"sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": login},
                   roles=["broker,controller", "broker", "broker"],
                   format_options=["--add-scram", "SCRAM-SHA-512=[name=node,password=node-secret]"])

    def test_kerberos(self) -> None:
        kdc = Kdc(self.folder / "kdc")
        login = keytab_login(kdc.keytab("node", "node/127.0.0.1"), f"node/127.0.0.1@{kdc.realm}")
        self.addCleanup(kdc.stop)
        kdc.start()
        self.enterContext(unittest.mock.patch.dict(os.environ, kdc.environment()))
        self.check("SASL_SSL", sasl_settings("GSSAPI", login), {"sasl.kerberos.service.name": "node", "sasl.jaas.config": login})


if __name__ == "__main__":
    sys.exit(unittest.main())

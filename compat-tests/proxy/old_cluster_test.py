#!/usr/bin/env python3
# test compat/proxy/old-cluster tier=deep seconds=300 cpus=1
"""The proxy between old clients and Apache Kafka 2.1.  The responses of that broker are the expected ones."""

import pathlib
import struct
import subprocess
import tempfile
import unittest

from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import Client, call_once, errors_in
from harness.schema_messages import APIS
from harness.security.raw_login import handshake, plain
from proxy import removed_requests as removed
from proxy.old_cluster import PARTITIONS, PLAIN, OldCluster, old_cluster

BETWEEN_BROKERS = range(4, 8)
TOPIC_AUTHORIZATION_FAILED, POLICY_VIOLATION, TRANSACTIONAL_ID_AUTHORIZATION_FAILED = 29, 44, 53
TRANSACTIONAL = 0x10


class OldClientsAndClusters(unittest.TestCase):
    cluster: OldCluster
    admin: Client
    unchecked: Proxy
    checked: Proxy

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        cls.cluster = cls.enterClassContext(old_cluster(folder))
        cls.admin = Client(cls.cluster.plain)
        cls.addClassCleanup(cls.admin.close)
        cls.admin.until(lambda response: not errors_in(response), "FindCoordinator", 0, key="any")
        cls.admin.must("OffsetFetch", 2, group_id="any", topics=None)
        cls.unchecked = cls.enterClassContext(Proxy(folder / "unchecked", cls.cluster.plain, {
            "muir.proxy.listener.passed.credentials": "passthrough",
            "muir.proxy.listener.passed.upstream.security.protocol": "SASL_PLAINTEXT",
            "muir.proxy.listener.passed.upstream.bootstrap.servers": cls.cluster.sasl}, {"OPEN": "PLAINTEXT", "PASSED": "SASL_PLAINTEXT"}))
        cls.checked = cls.enterClassContext(Proxy(folder / "checked", cls.cluster.sasl, {
            "muir.shards": 2, "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT", "muir.proxy.upstream.sasl.mechanism": "PLAIN",
            "muir.proxy.upstream.sasl.jaas.config": f'{PLAIN} username="proxy" password="secret";',
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "sasl.enabled.mechanisms": "PLAIN", "listener.name.login.plain.sasl.jaas.config": f'{PLAIN} user_alice="secret";',
            "muir.proxy.acl.all": "allow User:ANONYMOUS to all on cluster topic:open* group:*",
            "muir.proxy.acl.listed": "allow User:* to read on topic:listed",
            "muir.tenants.listeners": "ACME", "muir.tenant.acme.listeners": "ACME", "muir.tenant.acme.secret": "s" * 16,
            "muir.tenant.acme.max.topics": 100}, {"ACLS": "PLAINTEXT", "ACME": "PLAINTEXT", "LOGIN": "SASL_PLAINTEXT"}))

    def connect(self, address: str) -> RawConnection:
        return self.enterContext(RawConnection(address, SECONDS_MAX))

    def client(self, address: str) -> Client:
        client = Client(address)
        self.addCleanup(client.close)
        return client

    def as_alice(self, address: str) -> RawConnection:
        connection = self.connect(address)
        self.assertEqual(handshake(connection, "PLAIN", 0)[0], 0)
        self.assertEqual(connection.call(plain("alice", "secret")), b"")
        return connection

    def create(self, topic: str) -> None:
        self.admin.must("CreateTopics", 2, topics=[{"name": topic, "num_partitions": 1, "replication_factor": 1}], timeout_ms=30_000)

    def test_every_version_of_the_broker_is_advertised_and_tested(self) -> None:
        def versions(address: str) -> dict[int, range]:
            rows = call_once(self.connect(address), "ApiVersions", 0).api_keys
            return {row.api_key: range(row.min_version, row.max_version + 1) for row in rows if row.api_key not in BETWEEN_BROKERS}

        upstream = versions(self.cluster.plain)
        self.assertEqual(versions(self.unchecked.address_of("PASSED")), upstream)
        without_schema = {(name, one) for name, api in APIS.items() for one in upstream.get(api.key, ()) if one not in api.versions}
        tested = removed.of_applications("t", "g") + removed.of_administrators("t") + removed.of_operators("t")
        self.assertLessEqual(without_schema, {request[:2] for request in tested + removed.of_acls("t") + removed.of_tokens()})

    def test_removed_versions_get_the_responses_of_the_broker(self) -> None:
        def play(address: str, name: str, prefix: str = "") -> list[tuple[str, int, bytes]]:
            self.create(prefix + name)
            connection = self.connect(address)
            requests = removed.of_applications(name, name) + removed.of_administrators(name)
            requests += [] if prefix else removed.of_operators(name)
            return [(one.api, one.version, one.call(connection).replace(name.encode(), b"topic")) for one in requests]

        expected = play(self.cluster.plain, "open0")
        self.assertEqual([body.count(b"line") for api, _, body in expected if api == "Fetch"], [3] * 4)
        self.assertEqual(play(self.unchecked.address, "open1"), expected)
        self.assertEqual(play(self.checked.address, "open2"), expected)
        self.assertEqual(play(self.checked.address_of("ACME"), "open0", "acme__"), expected[:-2])
        stored = self.admin.must("OffsetFetch", 2, group_id="acme__open0", topics=None)
        self.assertEqual([one.name for one in stored.topics], ["acme__open0"])

    def test_removed_versions_are_denied_as_the_broker_denies_them(self) -> None:
        self.create("closed")
        direct = self.as_alice(self.cluster.sasl)
        proxied = [self.as_alice(address) for address in (self.checked.address_of("LOGIN"), self.unchecked.address_of("PASSED"))]
        for request in removed.of_applications("closed", "closed"):
            with self.subTest(request[:2]):
                self.assertEqual([request.call(connection) for connection in proxied], [request.call(direct)] * 2)
        for request in removed.of_administrators("closed"):
            self.assertRegex(request.call(proxied[0]), b"\0[\x1d\x1f]", request[:2])  # Denied on the topic or the cluster.

    def test_a_partly_denied_request_keeps_the_fields_of_each_topic(self) -> None:
        self.create("open-part")
        connection = self.connect(self.checked.address)
        connection.send(removed.produce(0, "open-part", removed.message_set(b"x"), acks=0).frame())
        self.assertEqual(removed.list_offsets({"closed": 1, "open-part": 2}).call(connection), removed.array(
            removed.partition_of("open-part", struct.pack(">hiqq", 0, 2, 1, 0)),
            removed.partition_of("closed", struct.pack(">hi", TOPIC_AUTHORIZATION_FAILED, 0))))

    def test_old_versions_of_produce_cannot_have_transactional_records(self) -> None:
        records = removed.message_set(b"x") + record_batch([b"y"], 0, (7, 0, 0), TRANSACTIONAL)
        self.assertEqual(removed.produce(0, "open", records).call(self.connect(self.checked.address)),
                         removed.array(removed.partition_of("open", struct.pack(">hq", TRANSACTIONAL_ID_AUTHORIZATION_FAILED, -1))))

    def test_acls_and_tokens_have_version_0(self) -> None:
        requests = removed.of_acls("listed") + removed.of_tokens()
        direct, unchecked, checked = map(self.connect, (self.cluster.plain, self.unchecked.address, self.checked.address))
        expected = [request.call(direct) for request in requests]
        self.assertEqual([request.call(unchecked) for request in requests], expected)
        created, described, deleted = (request.call(checked) for request in requests[:3])
        self.assertEqual(described[8:], expected[1][8:])  # After the error message, which is null or empty.
        self.assertEqual({created[:10], deleted[:10]}, {struct.pack(">iih", 0, 1, POLICY_VIOLATION)})

    def test_a_client_of_kafka_0_9_produces_and_consumes_as_a_tenant(self) -> None:
        def kcat(*arguments: str) -> str:
            old = ["-X", "api.version.request=false", "-X", "broker.version.fallback=0.9.0.1"]
            return subprocess.run(["kcat", "-b", self.checked.address_of("ACME"), "-q", *old, *arguments], input="hello\n",
                                  capture_output=True, text=True, timeout=SECONDS_MAX, check=True).stdout

        self.create("acme__lines")
        kcat("-P", "-t", "lines", "-z", "gzip")
        self.assertEqual(kcat("-G", "readers", "-X", "auto.offset.reset=earliest", "-e", "lines"), "hello\n")

    def test_a_tenant_with_limits_gets_automatic_topics_with_the_defaults_of_the_broker(self) -> None:
        client = self.client(self.checked.address_of("ACME"))
        for version in (0, 4):
            response = client.until(lambda one: not errors_in(one), "Metadata", version, topics=[{"name": f"automatic{version}"}],
                                    allow_auto_topic_creation=True)
            self.assertEqual(len(response.topics[0].partitions), PARTITIONS)

    def test_a_producer_id_that_the_proxy_has_not_seen_is_checked(self) -> None:
        self.create("acme__input")
        self.admin.must("FindCoordinator", 1, key="any", key_type=1)
        client = self.client(self.checked.address_of("ACME"))
        for owner, errors in (("acme__txn", set()), ("other", {"INVALID_PRODUCER_ID_MAPPING"})):
            producer = self.admin.must("InitProducerId", 0, transactional_id=owner, transaction_timeout_ms=60_000)
            response = client.call("TxnOffsetCommit", 0, transactional_id="txn", group_id="g", producer_id=producer.producer_id,
                                   producer_epoch=producer.producer_epoch,
                                   topics=[{"name": "input", "partitions": [{"partition_index": 0}]}])
            self.assertEqual(errors_in(response), errors)

    def test_the_log_names_each_old_client_once_and_has_a_rate_limit(self) -> None:
        with Proxy(self.unchecked.directory / "logging", self.cluster.plain) as proxy:
            connection, request = self.connect(proxy.address), removed.list_offsets({"any": 1})
            call_once(connection, "Metadata", 0)
            for name in ["busy"] * 20 + ["quiet"] + [f"many{number}" for number in range(200)]:
                request.call(connection, name)
            eventually("the second client is logged", lambda: "client_id=quiet" in proxy.log.read_text())
        lines = [line for line in proxy.log.read_text().splitlines() if "Kafka 4.0 has removed" in line]
        self.assertIn("api=LIST_OFFSETS version=0 client_id=busy client=127.0.0.1:", lines[0])
        self.assertIn("client_id=quiet", lines[1])
        self.assertLess(len(lines), 200)


if __name__ == "__main__":
    unittest.main()

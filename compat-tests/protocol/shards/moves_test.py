#!/usr/bin/env python3
# test compat/shards/moves tier=deep seconds=300
"""A connection moves to the shard of its partition, and keeps its order, its login, its quotas and its limits."""

import contextlib
import pathlib
import ssl
import struct
import tempfile
import threading
import unittest

from harness.broker_process import Broker
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.kafka_messages import produce, produce_request, produced
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_reader import read_partition
from harness.schema_client import Client, call_once, one_batch
from harness.security.certificates import Authority
from harness.security.raw_login import log_in
from harness.tenants.belongings import quota
from harness.tenants.hosting import Host
from protocol.shards.sharded import SECONDS_MAX, TOPIC, batch_of, create_filled, moves

SHARDS = 2
TOPIC_AUTHORIZATION_FAILED = 29
LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";'


class Moves(unittest.TestCase):
    def prepare(self, settings: dict[str, str] | None = None, listeners: dict[str, str] | None = None) -> None:
        self.port = free_ports(1)[0]
        self.broker = Broker(self.folder / "broker", "muir", listeners=listeners)
        self.broker.format()
        self.broker.settings = {"muir.shards": SHARDS, "muir.admin.listener": self.port, **(settings or {})}
        self.addCleanup(self.broker.kill)

    def start(self, settings: dict[str, str] | None = None, listeners: dict[str, str] | None = None) -> None:
        self.prepare(settings, listeners)
        self.broker.start()
        with RawConnection(self.broker.address, SECONDS_MAX) as connection:
            create_filled(connection, SHARDS)

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="moves-")))

    def connect(self, address: str | None = None) -> RawConnection:
        return self.enterContext(RawConnection(address or self.broker.address, SECONDS_MAX))

    def move(self, connection: RawConnection) -> None:
        """Writes to one partition after the other, in longer and longer runs, until the connection has moved."""
        before, runs = moves(self.port), iter(range(1_000_000))

        def has_moved() -> bool:
            run = next(runs)
            for _ in range(20 * (run + 1)):
                self.assertEqual(produce(connection, TOPIC, run % SHARDS, batch_of()).error, 0)
            return moves(self.port) > before
        eventually("the connection has moved", has_moved)

    def test_pipelined_records_keep_their_order(self) -> None:
        self.start()
        connection, written = self.connect(), [[0], [0]]

        def write_run(partition: int, count: int) -> None:
            values = range(len(written[partition]), len(written[partition]) + count)
            for value in values:
                connection.send(produce_request(TOPIC, partition, batch_of(value), -1 if value % 3 else 1))
                if value - values[0] >= 8:
                    self.assertEqual(produced(connection.receive())[:2], (0, value - 8))
            for value in values[-8:]:
                self.assertEqual(produced(connection.receive())[:2], (0, value))
            written[partition] += values

        def has_moved_often() -> bool:
            write_run(0, 200)
            write_run(1, 200)
            return moves(self.port) >= 2
        eventually("the connection has moved twice", has_moved_often)
        for partition in range(SHARDS):
            records, error = read_partition(connection, TOPIC, partition)
            self.assertEqual(([int(value) for _, value in records], error), (written[partition], 0))

    def test_a_client_cannot_move_in_a_loop(self) -> None:
        self.start()
        connection = self.connect()
        for run in range(20):
            for _ in range(40):
                self.assertEqual(produce(connection, TOPIC, run % SHARDS, batch_of()).error, 0)
        self.assertLessEqual(moves(self.port), 2 * 2)  # After 16 and after 32 requests, and back from a busy shard.

    def test_tls_and_the_principal_of_a_login_stay(self) -> None:
        authority = Authority(self.folder / "certificates")
        self.start({**authority.server("broker").key_settings("PEM"), "sasl.enabled.mechanisms": "PLAIN",
                    "listener.name.secure.plain.sasl.jaas.config": LOGIN, "super.users": "User:ANONYMOUS",
                    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}, {"SECURE": "SASL_SSL"})
        operator = Client(self.broker.address)
        self.addCleanup(operator.close)
        acl = {"resource_type": 2, "resource_name": TOPIC, "resource_pattern_type": 3, "principal": "User:alice", "host": "*",
               "operation": 2, "permission_type": 3}
        operator.must("CreateAcls", creations=[acl])
        connection = self.connect(self.broker.addresses["SECURE"].replace("localhost", "127.0.0.1"))
        context = ssl.create_default_context(cafile=authority.certificate)
        connection.socket = context.wrap_socket(connection.socket, server_hostname="localhost")
        self.assertEqual(log_in(connection, "PLAIN", "alice", "secret")[0], 0)
        eventually("the ACL applies", lambda: produce(connection, TOPIC, 0, batch_of()).error == 0)
        self.move(connection)
        self.move(connection)
        operator.must("CreateAcls", creations=[{**acl, "permission_type": 2}])
        eventually("alice is denied", lambda: produce(connection, TOPIC, 0, batch_of()).error == TOPIC_AUTHORIZATION_FAILED)

    def test_a_quota_still_applies(self) -> None:
        self.start()
        operator = Client(self.broker.address)
        self.addCleanup(operator.close)
        operator.must("AlterClientQuotas", entries=[quota("client-id", "raw")])
        connection = self.connect()
        self.move(connection)
        operator.must("AlterClientQuotas", entries=[quota("client-id", "raw", 1)])
        eventually("the client is throttled",
                   lambda: call_once(connection, "Produce", 9, **one_batch(TOPIC, batch_of(), acks=1)).throttle_time_ms > 0)

    def test_a_connection_keeps_its_tenant_and_is_counted_once(self) -> None:
        self.prepare()
        host = Host(self.broker)
        self.broker.start()
        host.create("acme", "listeners=ONE")
        connection = self.connect(host.addresses["ONE"])
        create_filled(connection, SHARDS)
        self.move(connection)
        self.move(connection)
        metrics = scrape(self.port)
        self.assertEqual(metrics.value("muir_tenant_connections", tenant="acme"), 1)
        counts = [one.value for one in metrics.samples
                  if one.name == "kafka_server_socket_server_metrics_connection_count" and one.labels["listener"] == "ONE"]
        self.assertEqual(sorted(counts), [0, 1])
        connection.socket.close()
        eventually("the tenant has no connection", lambda: scrape(self.port).value("muir_tenant_connections", tenant="acme") == 0)

    def test_an_idle_connection_is_closed(self) -> None:
        self.start({"connections.max.idle.ms": "3000"})
        connection = self.connect()
        self.move(connection)
        self.assertIsNone(connection.receive())

    def test_a_connection_follows_its_fetch_session(self) -> None:
        self.start()
        connection = self.connect()
        limits = {"max_wait_ms": 1, "min_bytes": 1, "max_bytes": 1 << 20}
        topics = [{"topic": TOPIC, "partitions": [{"partition": 0, "fetch_offset": 1, "partition_max_bytes": 1 << 20}]}]
        session = call_once(connection, "Fetch", 11, **limits, session_epoch=0, topics=topics).session_id
        others = [self.connect() for _ in range(SHARDS)]  # One of them is on another shard than the session.
        epochs = iter(range(1, 1_000_000))

        def has_moved() -> bool:
            for other in others * 20:
                response = call_once(other, "Fetch", 11, **limits, session_id=session, session_epoch=next(epochs))
                self.assertEqual(response.error_number, 0)
            return moves(self.port) > 0
        eventually("a connection has moved", has_moved)

    def test_the_broker_stops_cleanly_while_connections_move(self) -> None:
        self.start()
        requests = [produce_request(TOPIC, number // 20 % SHARDS, batch_of()) for number in range(40)]

        def reconnect_and_move() -> None:
            with contextlib.suppress(OSError, struct.error):
                while True:
                    with RawConnection(self.broker.address, SECONDS_MAX) as connection:
                        if not all(connection.call(request) for request in requests):
                            return
        clients = [threading.Thread(target=reconnect_and_move) for _ in range(4)]
        for client in clients:
            client.start()
        eventually("connections move", lambda: moves(self.port) >= 20)
        self.broker.stop()
        for client in clients:
            client.join()


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/connection-limits tier=deep seconds=300
"""How many connections there may be, how long they may idle, and how much memory their requests may take."""

import contextlib
import pathlib
import resource
import select
import signal
import socket
import struct
import tempfile
import threading
import time
import unittest

from harness import kafka_messages as kafka
from harness.broker_process import Broker, default_kind
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.raw_connection import RawConnection, api_versions_request
from harness.record_batch import record_batch

NOW = int(time.time() * 1000)
PATIENCE_SECONDS = 30.0
A_WHILE_SECONDS = 0.5  # How long nothing must happen.
REQUEST_BYTES_MAX = 1_100_000
TOPIC = "limits"
INVALID_REQUEST = 42


def is_served(connection):
    return connection.call(api_versions_request()) is not None


class ConnectionLimits(unittest.TestCase):
    def setUp(self):
        self.closing = contextlib.ExitStack()
        self.addCleanup(self.closing.close)

    def start(self, **settings):
        folder = self.closing.enter_context(tempfile.TemporaryDirectory(prefix="limits-"))
        settings = {key.replace("_", "."): value for key, value in settings.items()}
        self.broker = Broker(folder, settings=settings)
        self.closing.callback(self.broker.kill)
        self.address = self.broker.start()

    def start_with_listener(self, **settings: int) -> None:
        """With the listener CLIENTS, at self.clients, beside PLAINTEXT, which is the brokers' own."""
        folder = self.closing.enter_context(tempfile.TemporaryDirectory(prefix="limits-"))
        self.broker = Broker(folder, settings={key.replace("_", "."): value for key, value in settings.items()})
        self.closing.callback(self.broker.kill)
        self.broker.format()
        self.clients = f"127.0.0.1:{free_ports(1)[0]}"
        text = self.broker.file.read_text().replace("listeners=PLAINTEXT", f"listeners=CLIENTS://{self.clients},PLAINTEXT")
        self.broker.file.write_text(
            text + "listener.security.protocol.map=CLIENTS:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT\n")
        self.address = self.broker.start()

    def connect(self, timeout=PATIENCE_SECONDS, address=None):
        return self.closing.enter_context(RawConnection(address or self.address, timeout))

    def waits(self, address: str) -> RawConnection:
        """A connection that sends a request and is neither served nor closed."""
        late = self.connect(address=address)
        late.send(api_versions_request())
        self.assertEqual(select.select([late.socket], [], [], A_WHILE_SECONDS)[0], [], "served, or closed")
        return late

    def connect_when_there_is_room(self):
        """One that closed a moment ago may still be counted."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not is_served(connection := self.connect()):
            self.assertLess(time.monotonic(), deadline, "no connection is served")
        return connection

    def create_topic(self):
        with RawConnection(self.address, PATIENCE_SECONDS) as connection:
            self.assertEqual(kafka.create_topic(connection, TOPIC, partitions=4), 0)
            deadline = time.monotonic() + PATIENCE_SECONDS
            while kafka.produce(connection, TOPIC, 3, record_batch([b"first"], NOW)).error != 0:
                self.assertLess(time.monotonic(), deadline)

    def test_one_connection_too_many_waits_until_another_closes(self):
        self.start(max_connections=3)
        others = [self.connect() for _ in range(3)]
        self.assertTrue(all(is_served(connection) for connection in others))
        late = self.connect()
        late.send(api_versions_request())
        self.assertEqual(select.select([late.socket], [], [], A_WHILE_SECONDS)[0], [], "served, or closed")
        others[0].socket.close()
        self.assertIsNotNone(late.receive())
        self.assertTrue(is_served(others[1]))

    def test_one_connection_too_many_from_an_address_is_closed_at_once(self):
        self.start(max_connections_per_ip=2)
        others = [self.connect_when_there_is_room() for _ in range(2)]
        with RawConnection(self.address, PATIENCE_SECONDS) as late:
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                self.assertIsNone(late.call(api_versions_request()))
        self.assertTrue(all(is_served(connection) for connection in others))
        others[0].socket.close()
        self.connect_when_there_is_room()

    def test_an_address_may_have_a_limit_of_its_own(self):
        self.start(max_connections_per_ip=1, max_connections_per_ip_overrides="127.0.0.1:3")
        for _ in range(3):
            self.connect_when_there_is_room()
        late = self.connect()
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self.assertIsNone(late.call(api_versions_request()))

    def test_a_host_name_may_have_a_limit_of_its_own(self) -> None:
        self.start(max_connections_per_ip=1, max_connections_per_ip_overrides="localhost:3")
        for _ in range(3):
            self.connect_when_there_is_room()
        late = self.connect()
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self.assertIsNone(late.call(api_versions_request()))

    def test_connections_come_no_faster_than_they_may(self) -> None:
        self.start(max_connection_creation_rate=1)  # Over ten seconds, after a first burst of ten.
        for _ in range(10):
            self.assertTrue(is_served(self.connect()))
        began = time.monotonic()
        for _ in range(3):
            self.assertTrue(is_served(self.connect()))
        self.assertGreater(time.monotonic() - began, 1.0)

    def test_a_listener_has_limits_of_its_own(self) -> None:
        limits = {"listener.name.clients.max.connections": 2, "listener.name.clients.max.connection.creation.rate": 1}
        self.start_with_listener(**limits)
        others = [self.connect(address=self.clients) for _ in range(2)]
        self.assertTrue(all(is_served(connection) for connection in others))
        late = self.waits(self.clients)
        self.assertTrue(is_served(self.connect()), "the other listener has room")
        others[0].socket.close()
        self.assertIsNotNone(late.receive())
        late.socket.close()
        for _ in range(10):  # Some come after the first burst.
            with RawConnection(self.clients, PATIENCE_SECONDS) as connection:
                self.assertTrue(is_served(connection))
        began = time.monotonic()
        for _ in range(3):
            with RawConnection(self.clients, PATIENCE_SECONDS) as connection:
                self.assertTrue(is_served(connection))
        self.assertGreater(time.monotonic() - began, 1.0)

    def test_a_full_broker_takes_connections_of_other_brokers_and_closes_the_least_active_client(self) -> None:
        self.start_with_listener(max_connections=4)
        clients = [self.connect(address=self.clients) for _ in range(4)]
        for connection in clients:
            self.assertTrue(is_served(connection))
            time.sleep(0.05)  # Activity is known to the millisecond.
        late = self.waits(self.clients)
        self.assertTrue(is_served(clients[0]))
        time.sleep(0.05)
        self.assertTrue(is_served(self.connect()), "the listener of the brokers")
        self.assertIsNone(clients[1].receive(), "it was inactive for longest")
        if default_kind() == "muir":  # Each thread of Apache Kafka may close one.
            self.assertTrue(all(is_served(clients[i]) for i in (0, 2, 3)))
        self.assertEqual(select.select([late.socket], [], [], A_WHILE_SECONDS)[0], [], "there is no room for it yet")

    def test_limits_of_a_listener_change_while_the_broker_runs(self) -> None:
        self.start_with_listener()
        key, rate = "listener.name.clients.max.connections", "listener.name.clients.max.connection.creation.rate"
        admin = self.connect()
        for name in (key, rate):
            error, message = kafka.alter_broker_config(admin, {name: "0"}, "1")
            self.assertEqual(error, INVALID_REQUEST)
            self.assertIn(f"Invalid {name.removeprefix('listener.name.clients.')} 0", message)
        self.assertEqual(kafka.alter_broker_config(admin, {key: "2"})[0], 0)
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:  # Until the broker has heard of it.
            with contextlib.ExitStack() as trial:
                three = [trial.enter_context(RawConnection(self.clients, A_WHILE_SECONDS)) for _ in range(3)]
                with contextlib.suppress(TimeoutError):
                    self.assertTrue(all([is_served(connection) for connection in three]))
                    self.assertLess(time.monotonic(), deadline)
                    continue
                break
        others = [self.connect(address=self.clients) for _ in range(2)]
        self.assertTrue(all(is_served(connection) for connection in others))
        late = self.waits(self.clients)
        self.assertEqual(kafka.alter_broker_config(admin, {key: "3"})[0], 0)
        self.assertIsNotNone(late.receive())

    def test_fewer_connections_than_there_are_close_the_least_active(self) -> None:
        self.start_with_listener()
        admin = self.connect()
        clients = [self.connect(address=self.clients) for _ in range(6)]
        for connection in clients:
            self.assertTrue(is_served(connection))
            time.sleep(0.05)
        self.assertEqual(kafka.alter_broker_config(admin, {"max.connections": "4"})[0], 0)
        self.assertTrue(all(connection.receive() is None for connection in clients[:3]))
        if default_kind() == "muir":
            self.assertTrue(all(is_served(connection) for connection in clients[3:]))

    @unittest.skipUnless(default_kind() == "muir", "Apache Kafka has a backlog of 50")
    def test_many_clients_that_connect_at_once_need_not_try_again(self) -> None:
        self.start()
        host, port = self.address.rsplit(":", 1)
        freeze(self.broker.process.pid)  # As if it were busy.
        self.closing.callback(self.broker.process.send_signal, signal.SIGCONT)
        for _ in range(120):  # Old kernels allow 128.
            self.closing.enter_context(socket.create_connection((host, int(port)), timeout=A_WHILE_SECONDS))
        self.broker.process.send_signal(signal.SIGCONT)
        self.assertTrue(is_served(self.connect()))

    @unittest.skipUnless(default_kind() == "muir", "the words of the log are ours")
    def test_without_descriptors_the_log_says_so_once(self) -> None:
        self.start()
        pid, first = self.broker.process.pid, self.connect()
        used = len(list(pathlib.Path(f"/proc/{pid}/fd").iterdir()))
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (used + 10, used + 10))
        for _ in range(20):
            self.connect().send(api_versions_request())
        time.sleep(2 * A_WHILE_SECONDS)  # Several attempts.
        self.assertTrue(is_served(first))
        lines = [line for line in self.broker.log.read_text().splitlines() if "Accepting a connection failed" in line]
        self.assertEqual(len(lines), 1, lines)
        self.assertIn("Too many open files", lines[0])

    def test_an_idle_connection_is_closed_and_an_active_one_is_not(self):
        self.start(connections_max_idle_ms=1000)
        active = self.connect()
        opened = time.monotonic()
        idle = self.connect()
        self.assertTrue(is_served(idle))
        while not select.select([idle.socket], [], [], 0.1)[0]:
            self.assertTrue(is_served(active))
            self.assertLess(time.monotonic() - opened, PATIENCE_SECONDS, "it still idles")
        self.assertGreaterEqual(time.monotonic() - opened, 1.0)
        self.assertIsNone(idle.receive())
        self.assertTrue(is_served(active))

    def start_with_a_small_budget(self):
        self.start(socket_request_max_bytes=REQUEST_BYTES_MAX, queued_max_request_bytes=REQUEST_BYTES_MAX,
                   muir_shards=2)
        self.create_topic()

    def test_a_request_may_have_its_largest_size_and_not_a_byte_more(self):
        self.start(socket_request_max_bytes=REQUEST_BYTES_MAX)
        request = api_versions_request()  # Bytes behind a request are ignored.
        self.assertIsNotNone(self.connect().call(request + bytes(REQUEST_BYTES_MAX - len(request))))
        late = self.connect()
        late.send_raw(struct.pack(">i", REQUEST_BYTES_MAX + 1))
        self.assertIsNone(late.receive())

    def test_many_slow_and_large_requests_share_a_small_budget_and_all_succeed(self):
        self.start_with_a_small_budget()
        records = record_batch([bytes(1_000_000)], NOW)
        errors = []

        def produce_slowly(partition):
            with RawConnection(self.address, PATIENCE_SECONDS * 2) as connection:
                frame = kafka.produce_request(TOPIC, partition, records)
                frame = struct.pack(">i", len(frame)) + frame
                for at in range(0, len(frame), 50_000):
                    connection.send_raw(frame[at:at + 50_000])
                    time.sleep(0.002)  # Slower than it could be read, so that many are under way at once.
                answer = connection.receive()
                errors.append(answer and kafka.produced(answer).error)

        threads = [threading.Thread(target=produce_slowly, args=(number % 4,)) for number in range(20)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(errors, [0] * len(threads))
        ends = [kafka.offset_at(self.connect(), TOPIC, partition, kafka.LATEST)[1] for partition in range(4)]
        self.assertGreaterEqual(sum(ends), len(threads) + 1)

    def test_connections_that_wait_for_the_budget_do_not_hold_up_a_stop(self):
        self.start_with_a_small_budget()
        for _ in range(8):
            self.connect().send_raw(struct.pack(">i", 1_000_000) + bytes(10))
        self.assertEqual(select.select([self.connect().socket], [], [], A_WHILE_SECONDS)[0], [])
        self.broker.stop()  # Status 0, or this fails.


if __name__ == "__main__":
    unittest.main()

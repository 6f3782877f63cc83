#!/usr/bin/env python3
# test compat/proxy/switch tier=deep seconds=300
"""The proxy's side of a switch.  The test plays the source and the link, so it decides the order of all events."""

import contextlib
import itertools
import pathlib
import select
import struct
import tempfile
import unittest
import urllib.error
import urllib.request
from typing import Any

from harness.cluster.link_side import Side
from harness.fake_broker import TENANT, Accepted, FakeBroker, metadata_body, versions_body
from harness.free_ports import free_ports
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import Proxy, ProxyRefusal, Settings
from harness.raw_connection import API_VERSIONS, RawConnection, api_versions_request, request_header
from harness.record_batch import record_batch
from harness.schema_client import Client, call_once, errors_in, request_frame
from harness.schema_messages import APIS, Codec
from proxy.fake_link import FakeLink
from proxy.proxy_requests import metadata

HEARTBEAT = request_frame("Heartbeat", 0)
PARTITIONS = range(4)
CLUSTER_AUTHORIZATION_FAILED = 31


def produce(acks: int = 1, producer_id: int = -1, value: bytes = b"v", version: int = 7, **topic: Any) -> bytes:
    batch = record_batch([value], 1, (producer_id, -1, -1))
    data = [{"index": index, "records": batch} for index in PARTITIONS]
    return request_frame("Produce", version, acks=acks, timeout_ms=30_000, topic_data=[{**topic, "partition_data": data}])


class SwitchCase(unittest.TestCase):
    def setUp(self) -> None:
        self.source = FakeBroker(self)
        self.link = self.enterContext(contextlib.closing(FakeLink()))
        self.keys: Settings = {"muir.proxy.link.name": "move", "muir.proxy.destination.bootstrap.servers": self.link.address,
                               "muir.proxy.link.upstream.bootstrap.servers": f"127.0.0.1:{free_ports(1)[0]}"}

    def start(self, settings: Settings, listeners: dict[str, str] | None = None) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-"))
        self.proxy = Proxy(folder, f"127.0.0.1:{self.source.port}", {"muir.shards": 2, **settings}, listeners)
        self.proxy.start()
        self.addCleanup(lambda: self.proxy.process and self.proxy.stop())

    def connect(self, address: str = "") -> RawConnection:
        return self.enterContext(RawConnection(address or self.proxy.address, SECONDS_MAX))

    def pair(self) -> tuple[RawConnection, Accepted]:
        """Returns both ends of a new connection through the proxy."""
        client = self.connect()
        client.send(api_versions_request())
        broker = self.source.accept()
        broker.respond(versions_body(0, {}))
        self.assertTrue(client.receive())
        return client, broker

    def in_flight(self, request: bytes) -> tuple[RawConnection, Accepted]:
        client, broker = self.pair()
        client.send(request)
        self.assertEqual(broker.receive(), request)
        return client, broker

    def assert_passes(self, client: RawConnection, broker: Accepted, request: bytes, response: bytes = b"") -> None:
        client.send(request)
        self.assertEqual(broker.respond(response), request)
        self.assertTrue(client.receive())

    def assert_silent(self, *connections: RawConnection) -> None:
        self.assertEqual(select.select([self.source.listener, *(one.socket for one in connections)], [], [], 0.1)[0], [])

    def assert_unconfirmed(self) -> None:
        self.link.wait_for_polls()
        self.assertFalse(self.link.is_applied())


class Hold(SwitchCase):
    RESPONSE = HEARTBEAT[4:8] + b"response"

    def test_nothing_passes_before_the_first_poll_and_everything_after_it(self) -> None:
        self.link.error = "Not now."
        port = free_ports(1)[0]
        self.start(self.keys | {"muir.admin.listener": port})
        client = self.connect()
        client.send(produce())
        self.proxy.wait_for_line(0, "Not now.")
        self.assert_silent(client)
        for path in "readyz", "healthz":
            with self.assertRaises(urllib.error.HTTPError) as failure:
                urllib.request.urlopen(f"http://127.0.0.1:{port}/{path}")
            self.assertIn(b"until a link says", failure.exception.read())
        self.link.error = ""
        self.assertEqual(self.source.accept().respond(b""), produce())
        self.link.confirmation()
        self.link.error_code = CLUSTER_AUTHORIZATION_FAILED
        self.link.error = "The permission was revoked."
        self.link.set("copying")
        self.link.wait_for_polls()
        self.assert_passes(*self.pair(), produce())
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as page:
            self.assertIn(b'muir_proxy_link_holding{listener="PLAINTEXT",link="move"} 0', page.read())

    def test_a_broker_that_hangs_is_left_and_a_stop_unregisters(self) -> None:
        self.start(self.keys | {"muir.proxy.link.destination.bootstrap.servers": f"127.0.0.1:{FakeBroker(self).port},{self.link.address}"})
        self.link.enter("holding")
        self.connect().send(produce())
        self.proxy.stop()
        self.assertTrue(any(poll["is_leaving"] for poll in self.link.polls))

    def test_a_broker_with_stale_metadata_neither_hides_nor_ends_a_hold(self) -> None:
        stale = self.enterContext(contextlib.closing(FakeLink()))
        self.start(self.keys | {"muir.proxy.link.destination.bootstrap.servers": f"{stale.address},{self.link.address}"})
        client, broker = self.pair()
        self.link.enter("holding")
        client.send(produce())
        stale.wait_for_polls(1)
        self.link.wait_for_polls(1)
        self.assert_silent(broker)

    def test_each_listener_registers_unless_it_is_exempt(self) -> None:
        self.link.set("holding")
        self.start(self.keys | {"muir.proxy.id": "p", "muir.proxy.listener.a.link.name": ""}, dict.fromkeys("ABC", "PLAINTEXT"))
        eventually("two listeners poll", lambda: {poll["id"] for poll in self.link.polls} == {"p", f"p:{self.proxy.ports['C']}"})
        self.assert_passes(*self.pair(), produce())

    def test_writes_wait_and_a_cancellation_releases_them_in_order(self) -> None:
        self.start(self.keys)
        held = {request: self.pair() for request in (
            produce(), request_frame("OffsetCommit", 7), request_frame("ConsumerGroupHeartbeat", 1),
            request_frame("ShareFetch", 1, max_bytes=1000), request_frame("JoinGroup", 5),
            request_frame("Metadata", 4, topics=[{"name": "new"}]))}
        self.link.enter("holding")
        for request, (client, _) in held.items():
            client.send(request)
        producer, leader = held[produce()]
        producer.send(produce(value=b"second"))
        self.assert_passes(*self.pair(), HEARTBEAT)
        reading = request_frame("Metadata", 4, topics=[{"name": "new"}], allow_auto_topic_creation=False)
        self.assert_passes(*self.pair(), reading, metadata_body({}))
        with self.assertRaisesRegex(ProxyRefusal, "cannot change during a switch"):
            self.proxy.reload({"muir.shards": 2})
        self.proxy.reload()
        self.assert_silent(*itertools.chain(*held.values()))
        self.assertGreater(self.link.enter("copying")["held_ms"], 0)
        for request, (_, broker) in held.items():
            self.assertEqual(broker.receive(), request)
        self.assertEqual(leader.receive(), produce(value=b"second"))
        self.proxy.kill()

    def test_the_confirmation_waits_for_a_write_from_before_the_link(self) -> None:
        self.start({})
        self.assert_passes(*self.pair(), produce(producer_id=6))
        client, broker = self.in_flight(produce(producer_id=7))
        self.proxy.reload(self.proxy.settings | self.keys)
        self.assertEqual(self.link.enter("watching")["problem"], "")
        self.assert_passes(*self.pair(), produce(producer_id=8))
        self.link.set("holding")
        self.assert_unconfirmed()
        broker.send(self.RESPONSE)
        self.assertEqual(client.receive(), self.RESPONSE)
        report = self.link.confirmation()
        self.assertEqual((report["producer_ids"], report["addresses"]), ([7, 8], ["127.0.0.1"]))

    def test_the_confirmation_waits_for_acks_0_and_for_clients_that_have_left(self) -> None:
        self.start(self.keys)
        for acks, leaves in (0, False), (0, True), (1, True):
            self.link.enter("watching")
            client, broker = self.in_flight(produce(acks))
            if leaves:
                client.socket.close()
            self.link.set("holding")
            self.assert_unconfirmed()
            if acks:
                broker.send(self.RESPONSE)
            else:
                self.assertEqual(broker.respond(versions_body(0, {}))[:2], struct.pack(">h", API_VERSIONS))
            self.assertEqual(self.link.confirmation()["producer_ids"], [-1])
            if leaves:
                self.assertIsNone(broker.receive())

    def test_late_responses_reach_the_client_only_after_a_cancellation(self) -> None:
        self.start(self.keys)
        for outcome, expected in ("copying", self.RESPONSE), ("promoted", None):
            waiting = [self.in_flight(request) for request in (request_frame("Fetch", 4, max_bytes=1000), request_frame("JoinGroup", 4))]
            self.link.enter("holding")
            for _, broker in waiting:
                broker.send(self.RESPONSE)
            self.assert_silent(*(client for client, _ in waiting))
            self.link.enter(outcome)
            self.assertEqual([client.receive() for client, _ in waiting], [expected] * 2)

    def test_a_failover_withholds_acknowledgements_and_closes_all_connections(self) -> None:
        self.start(self.keys)
        idle, hanging, acknowledged = self.pair(), self.in_flight(produce()), self.in_flight(produce())
        self.link.enter("promoting")
        acknowledged[1].send(self.RESPONSE)
        new = self.connect()
        new.send(api_versions_request())
        self.assert_silent(new, acknowledged[0])
        self.link.enter("promoted")
        self.assertEqual([end.receive() for end in (*idle, *hanging, *acknowledged)], [None] * 6)
        self.assertTrue(new.receive())

    def test_clients_return_to_a_cluster_that_was_rebuilt_with_another_id(self) -> None:
        back = self.enterContext(contextlib.closing(FakeLink()))
        back.order |= {"phase": "promoted", "generation": 1}
        self.start(self.keys | {"muir.proxy.link.upstream.bootstrap.servers": back.address})
        self.connect().send(HEARTBEAT)
        self.assertEqual(self.source.accept({1: self.source.port}, "lost").receive(), HEARTBEAT)
        self.link.enter("promoted")
        self.link.set("reversed")
        back.confirmation()
        self.connect().send(HEARTBEAT)
        self.assertEqual(self.source.accept({1: self.source.port}, "rebuilt").receive(), HEARTBEAT)

    def test_problems_and_old_clients_are_reported(self) -> None:
        self.start(self.keys)
        self.assert_passes(*self.pair(), request_header(0, 2, 1, "old\x1b") + struct.pack(">hii", 1, 0, 0))
        for brokers, problem in ({77: self.link.port}, "Broker 77 .* muir.proxy.node.ids"), ({2: free_ports(1)[0]}, "cannot use a broker"):
            self.link.brokers = brokers
            self.assertRegex(self.link.enter("watching")["problem"], problem)
        report = self.link.enter("copying")
        self.assertEqual((report["problem"], report["old_clients"]), ("", ["client.id=old? host=127.0.0.1 api=PRODUCE version=2"]))

    def test_too_many_producers_are_a_problem(self) -> None:
        self.start(self.keys)
        self.link.enter("watching")
        batch = record_batch([b""], 1)
        data = b"".join(struct.pack(">ii43sq", 0, len(batch), batch, number) + batch[51:] for number in range(50_001))
        self.assert_passes(*self.pair(), request_header(0, 7, 1) + struct.pack(">hhiihi", -1, 1, 0, 1, 0, 50_001) + data)
        self.assertIn("More than 50000 producers", self.link.enter("holding")["problem"])

    def test_bad_keys_are_named(self) -> None:
        for key, value, message in (
                ("link.name", "a/b", "muir.proxy.link.name"), ("link.name", "", "no effect without"), ("id", "a b", "muir.proxy.id"),
                ("destination.bootstrap.servers", "", "muir.proxy.destination.bootstrap.servers must name"),
                ("destination.bootstrap.server", "a:1", "did you mean muir.proxy.destination.bootstrap.servers"),
                ("link.destination.security.protocol", "SASL_PLAINTEXT", "under muir.proxy.link.destination")):
            with self.assertRaisesRegex(ProxyRefusal, message):
                self.start(self.keys | {f"muir.proxy.{key}": value})


class Turn(SwitchCase):
    """The destination is a real cluster."""

    destination: Side

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        cls.destination = Side(folder, "muir", 2, {})
        cls.enterClassContext(cls.destination.cluster)
        cls.destination.wait_for_brokers()

    def setUp(self) -> None:
        super().setUp()
        self.keys |= {"muir.proxy.destination.bootstrap.servers": self.destination.bootstrap,
                      "muir.proxy.link.destination.bootstrap.servers": self.link.address}

    def create_topic(self, topic: str) -> Any:
        """Returns its id when all brokers know it."""
        self.destination.create_topic(topic, len(PARTITIONS))
        for node in self.destination.nodes:
            with contextlib.closing(self.destination.client(node.node_id)) as client:
                found = client.until(lambda one: not errors_in(one), "Metadata", 12, topics=[{"name": topic}])
        return found.topics[0].topic_id

    def relay_records(self, stored: str, **topic: Any) -> None:
        client, broker = self.pair()
        client.send(produce(0, name="earlier"))
        broker.receive()
        self.link.set("holding")
        broker.respond(versions_body(0, {}))
        self.link.confirmation()
        values = [b"value-%02d" % number for number in range(20)]
        for value in values[:10]:
            client.send(produce(0, value=value, **topic))
        self.link.enter("promoted")
        self.assertIsNone(client.receive())
        client.send(HEARTBEAT)
        for value in values[10:]:
            client.send(produce(0, value=value, **topic))
        client.socket.close()
        eventually("all records arrive", lambda: all(self.destination.end(stored, index) == len(values) for index in PARTITIONS))
        for index in PARTITIONS:
            self.assertEqual([batch[-9:-1] for batch in self.destination.batches(stored, index)], values)
        self.assertIsNone(broker.receive())

    def test_records_with_acks_0_reach_their_leaders(self) -> None:
        self.start(self.keys)
        self.relay_records("events", version=13, topic_id=self.create_topic("events"))

    def test_relayed_records_stay_in_their_tenant(self) -> None:
        self.create_topic("acme__events")
        self.start(self.keys | TENANT)
        self.relay_records("acme__events", name="events")

    def test_held_commits_and_creations_succeed(self) -> None:
        self.create_topic("orders")
        topics = [{"name": "orders", "partitions": [{"partition_index": 0, "committed_offset": 5}]}]
        for group, node in itertools.product("abc", self.destination.nodes):
            with contextlib.closing(self.destination.client(node.node_id)) as admin:
                if admin.must("FindCoordinator", 1, key=group).node_id == node.node_id:
                    admin.must("OffsetCommit", 7, group_id=group, topics=topics)
        self.start(self.keys)
        client, _ = self.pair()
        self.link.enter("holding")
        requests = [("OffsetCommit", request_frame("OffsetCommit", 4, group_id=group, topics=topics)) for group in "abc"]
        requests.append(("CreateTopics", request_frame("CreateTopics", 4, topics=[
            {"name": "held", "num_partitions": 1, "replication_factor": 1}])))
        client.send_raw(b"".join(struct.pack(">i", len(frame)) + frame for _, frame in requests))
        self.assert_silent(client)
        self.link.enter("promoted")
        for name, _ in requests:
            self.assertEqual(errors_in(Codec(APIS[name].response, 4).decode(client.receive()[4:])), set())
        self.assertIsNone(client.receive())

    def test_the_address_of_a_former_broker_leads_to_metadata(self) -> None:
        self.start(self.keys)
        self.assert_passes(*self.pair(), request_frame("Metadata", 4), metadata_body({9: self.source.port}))
        self.link.enter("promoted")
        client = self.connect(self.proxy.broker_address(9))
        versions = call_once(client, "ApiVersions", 5, client_software_name="raw", client_software_version="1", cluster_id="old", node_id=9)
        self.assertEqual(versions.error_code, "NONE")
        self.assertEqual(metadata(client).brokers, {node: self.proxy.broker_address(node) for node in (*self.destination.addresses, 9)})

    def test_a_reload_ends_the_link_only_on_the_side_in_use(self) -> None:
        self.start(self.keys)
        self.link.enter("promoted")
        client = self.enterContext(contextlib.closing(Client(self.proxy.address)))
        cluster_id = metadata(client.connection).cluster_id
        with self.assertRaisesRegex(ProxyRefusal, "without a switch"):
            self.proxy.reload({"muir.shards": 2})
        self.proxy.reload({"muir.shards": 2, "muir.proxy.upstream.bootstrap.servers": self.destination.bootstrap})
        self.assertEqual(metadata(client.connection).cluster_id, cluster_id)
        self.assertTrue(any(poll["is_leaving"] for poll in self.link.polls))


if __name__ == "__main__":
    unittest.main()

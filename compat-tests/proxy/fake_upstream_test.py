#!/usr/bin/env python3
# test compat/proxy/fake-upstream tier=deep seconds=300
"""The proxy in front of brokers that the test plays itself: it sees every byte, and can send wrong ones."""

import concurrent.futures
import socket
import struct
import tempfile
import unittest

from harness.cursor import Cursor
from harness.fake_broker import TENANT, FakeBroker, metadata_body, versions_body
from harness.kafka_messages import FETCH, METADATA, PRODUCE, produce_request, string
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import Proxy, Settings
from harness.raw_connection import API_VERSIONS, RawConnection, api_versions_request, request_header
from harness.schema_client import request_frame
from harness.security.raw_login import log_in
from proxy.proxy_requests import compact

FIND_COORDINATOR, HEARTBEAT, DESCRIBE_GROUPS, SASL_HANDSHAKE, SASL_AUTHENTICATE = 10, 12, 15, 17, 36
DELETE_TOPICS, TXN_OFFSET_COMMIT, VOTE, DESCRIBE_TRANSACTIONS, SHARE_FETCH = 20, 28, 52, 65, 78
COORDINATOR_NOT_AVAILABLE, UNSUPPORTED_VERSION, REBOOTSTRAP_REQUIRED = 15, 35, 129
HIGH_ID = 2**30 + 5
UNKNOWN_TAG = b"\x01\x63\x06secret"
PASSTHROUGH: Settings = {"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT", "muir.proxy.credentials": "passthrough",
                         "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT"}


def heartbeat(group: str = "g", tags: bytes = b"\0") -> bytes:
    header: bytes = request_header(HEARTBEAT, 4, 77)
    return header + tags + compact(group) + struct.pack(">i", 1) + compact("member") + b"\0" + tags


def metadata_request() -> bytes:
    request: bytes = request_header(METADATA, 4, 3) + struct.pack(">i?", 0, False)
    return request


def endpoints_tag(node: int, host: str, port: int) -> bytes:
    """The tagged fields of a response with one node endpoint (KIP-951)."""
    content = b"\x02" + struct.pack(">i", node) + compact(host) + struct.pack(">i", port) + b"\0\0"
    return b"\x01\x00" + bytes([len(content)]) + content


class FakeUpstream(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = FakeBroker(self)

    def start(self, settings: Settings | None = None) -> Proxy:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-"))
        self.proxy = self.enterContext(Proxy(folder, f"127.0.0.1:{self.broker.port}", {
            "muir.proxy.node.ids": f"1-2,{HIGH_ID}", **(settings or {})}))
        return self.proxy

    def connect(self, request: bytes, address: str | None = None) -> RawConnection:
        client = self.enterContext(RawConnection(address or self.proxy.address, SECONDS_MAX))
        client.send(request)
        return client

    def forward(self, request: bytes, body: bytes) -> tuple[bytes, bytes]:
        """Returns what the broker receives of `request`, and what the client receives of the response `body`."""
        client = self.connect(request)
        received = self.broker.accept().respond(body)
        return received, client.receive()[4:]

    def test_a_stop_waits_for_the_response_to_a_request_in_progress(self) -> None:
        proxy = self.start({"muir.shutdown.drain.timeout.ms": 600000})
        first, second = self.connect(heartbeat()), self.connect(heartbeat())
        upstreams = [self.broker.accept(), self.broker.accept()]
        requests = [one.receive() for one in upstreams]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            stopping = pool.submit(proxy.stop)
            eventually("the proxy stops", lambda: "Shutting down" in proxy.log_tail())
            for upstream, request in zip(upstreams, requests, strict=True):
                upstream.send(request[4:8] + bytes(8))
            self.assertEqual([one.receive()[4:] for one in (first, second)], [bytes(8)] * 2)
            stopping.result()
        proxy.start()

    def assert_only_renumbered(self, request: bytes, body: bytes) -> None:
        """The proxy gives an ApiVersions request the next of its own correlation ids."""
        self.assertEqual(self.forward(request, body), (request[:4] + struct.pack(">i", 2) + request[8:], body))

    def port_of(self, node: int) -> int:
        return int(self.proxy.broker_address(node).rsplit(":", 1)[1])

    def assert_logged(self, text: str) -> None:
        eventually(f"the log has {text!r}", lambda: text in self.proxy.log.read_text())

    def test_unknown_tagged_fields_pass_without_a_tenant(self) -> None:
        self.start()
        body = UNKNOWN_TAG + struct.pack(">ih", 0, 0) + UNKNOWN_TAG
        self.assertEqual(self.forward(heartbeat(tags=UNKNOWN_TAG), body), (heartbeat(tags=UNKNOWN_TAG), body))

    def test_unknown_tagged_fields_are_removed_for_a_tenant(self) -> None:
        self.start(TENANT)
        seen = self.forward(heartbeat(tags=UNKNOWN_TAG), UNKNOWN_TAG + struct.pack(">ih", 0, 0) + UNKNOWN_TAG)
        self.assertEqual(seen, (heartbeat("acme__g"), b"\0" + struct.pack(">ih", 0, 0) + b"\0"))

    def test_a_tenant_does_not_see_the_hosts_of_group_members(self) -> None:
        def description(group: str, host: str) -> bytes:
            texts = b"".join(string(text) for text in (group, "Stable", "connect", "default"))
            member = b"".join(string(text) for text in ("member", "client", host)) + bytes(8)
            return struct.pack(">ih", 1, 0) + texts + struct.pack(">i", 1) + member

        self.start(TENANT)
        request = request_header(DESCRIBE_GROUPS, 0, 1) + struct.pack(">i", 1) + string("g")
        self.assertEqual(self.forward(request, description("acme__g", "/10.1.2.3"))[1], description("g", "/0.0.0.0"))

    def test_new_leaders_have_the_address_of_the_proxy(self) -> None:
        self.start()
        produce = request_header(PRODUCE, 10, 1) + b"\0\0" + struct.pack(">hi", -1, 0) + b"\x01\0"
        fetch = request_header(FETCH, 16, 1) + b"\0" + struct.pack(">iiibii", 0, 0, 0, 0, 0, -1) + b"\x01\x01\x01\0"
        for request, fields in ((produce, b"\0\x01" + bytes(4)), (fetch, b"\0" + bytes(10) + b"\x01")):
            _, response = self.forward(request, fields + endpoints_tag(HIGH_ID, "inside.invalid", 9092))
            self.assertEqual(response, fields + endpoints_tag(HIGH_ID, "127.0.0.1", self.port_of(HIGH_ID)))

    def test_a_broker_that_is_not_listed_is_left_out(self) -> None:
        self.start()
        _, response = self.forward(metadata_request(), metadata_body({1: 9092, 7: 9092}, "inside.invalid"))
        self.assertEqual(response, metadata_body({1: self.port_of(1)}))
        self.assert_logged("add its id to muir.proxy.node.ids node=7")
        _, response = self.forward(request_header(FIND_COORDINATOR, 0, 1) + string("g"),
                                   struct.pack(">hi", 0, 7) + string("inside.invalid") + struct.pack(">i", 9092))
        self.assertEqual(response, struct.pack(">hihi", COORDINATOR_NOT_AVAILABLE, -1, 0, -1))

    def test_versions_are_those_that_both_sides_know(self) -> None:
        self.start()
        upstream = {PRODUCE: (0, 99), FETCH: (0, 11), HEARTBEAT: (50, 60), VOTE: (0, 2), SHARE_FETCH: (1, 1), 999: (0, 0)}
        _, response = self.forward(api_versions_request(), versions_body(0, upstream))
        self.assertEqual(response, versions_body(0, {
            PRODUCE: (0, 13), FETCH: (0, 11), SASL_HANDSHAKE: (0, 1), SASL_AUTHENTICATE: (0, 2), SHARE_FETCH: (1, 1)}))

    def test_an_unknown_version_is_never_forwarded(self) -> None:
        self.start()
        client = self.connect(api_versions_request(99))
        self.assertEqual(client.receive()[4:], versions_body(UNSUPPORTED_VERSION, {API_VERSIONS: (0, 5)}))
        self.assertIsNone(client.call(request_header(HEARTBEAT, 99, 1) + b"\0"))
        self.assertFalse(self.broker.has_caller())

    def test_an_older_broker_refuses_a_version_of_api_versions_itself(self) -> None:
        self.start()
        body = versions_body(UNSUPPORTED_VERSION, {API_VERSIONS: (0, 3)})
        self.assert_only_renumbered(api_versions_request(4), body)

    def test_the_expected_cluster_is_checked_by_the_broker_or_as_a_tenant_knows_it(self) -> None:
        request = request_header(API_VERSIONS, 5, 1) + b"\0" + compact("a") + compact("1") + compact("cluster")
        request += struct.pack(">ib", 1, 0)
        refusal = struct.pack(">hbib", REBOOTSTRAP_REQUIRED, 1, 0, 0)
        self.start()
        self.assert_only_renumbered(request, refusal)
        self.start(TENANT)
        self.assertEqual(self.connect(request).receive()[4:], refusal)

    def test_a_wrong_response_closes_the_client(self) -> None:
        self.start({"muir.proxy.upstream.response.max.bytes": 2000})
        for sent, reason in ((struct.pack(">i", 2001), "a response of 2001 bytes"),
                             (struct.pack(">i", -5), "a response of -5 bytes"),
                             (struct.pack(">ii", 4, 4), "has the correlation id 4"),
                             (struct.pack(">ih", 2, 0), "cannot read the response header"),
                             (struct.pack(">iii", 8, 3, 0), "MetadataResponse: ")):
            client = self.connect(metadata_request())
            upstream = self.broker.accept()
            upstream.receive()
            upstream.send_raw(sent)
            self.assertIsNone(client.receive())
            self.assertIsNone(upstream.receive())
            self.assert_logged(reason)

    def test_a_response_without_a_request_closes_the_client(self) -> None:
        self.start()
        client = self.connect(produce_request("t", 0, b"x", acks=0))
        self.broker.accept().respond(bytes(8))
        self.assertIsNone(client.receive())
        self.assert_logged("a response without a request")

    def test_a_broker_that_does_not_respond_is_disconnected(self) -> None:
        self.start({"muir.proxy.upstream.response.timeout.ms": 100})
        client = self.connect(heartbeat())
        self.broker.accept()
        self.assertIsNone(client.receive())
        self.assert_logged("did not respond in time")

    def test_the_last_response_arrives_before_the_broker_closes_the_client(self) -> None:
        self.start()
        client = self.connect(heartbeat())
        upstream = self.broker.accept()
        upstream.respond(bytes(4 << 20))
        upstream.socket.close()
        self.assertEqual(len(client.receive()), 4 + (4 << 20))
        self.assertIsNone(client.receive())

    def test_a_waiting_request_blocks_no_other_client_and_ends_with_its_own(self) -> None:
        self.start()
        client = self.connect(heartbeat())
        upstream = self.broker.accept()
        upstream.receive()
        self.assertEqual(self.forward(heartbeat(), bytes(8))[1], bytes(8))
        client.socket.close()
        self.assertIsNone(upstream.receive())

    def test_the_proxy_stops_while_requests_wait(self) -> None:
        proxy = self.start()
        clients = [self.connect(request) for request in (heartbeat(), produce_request("t", 0, b"x"), api_versions_request())]
        for upstream in [self.broker.accept() for _ in clients]:
            upstream.receive()
        proxy.stop()
        self.assertEqual([client.receive() for client in clients], [None] * 3)
        proxy.start()

    def test_produce_requests_overlap_and_keep_their_order(self) -> None:
        self.start()
        requests = [produce_request("t", 0, b"x", acks=0 if i % 3 == 0 else -1, correlation_id=i) for i in range(20)]
        client = self.connect(requests[0])
        client.send_raw(b"".join(struct.pack(">i", len(request)) + request for request in requests[1:]))
        upstream = self.broker.accept()
        self.assertEqual([upstream.receive() for _ in requests], requests)
        responses = [struct.pack(">iii", i, 0, 0) for i in range(20) if i % 3]
        for response in responses:
            upstream.send(response)
        self.assertEqual([client.receive() for _ in responses], responses)

    def test_a_client_cannot_send_faster_than_the_broker_reads(self) -> None:
        self.start()
        request = produce_request("t", 0, bytes(1 << 20), acks=0)
        client = self.connect(request)
        upstream = self.broker.accept()
        client.socket.settimeout(1)
        sent = 1
        with self.assertRaises(TimeoutError):
            while sent < 200:  # The buffers of four sockets take far less.
                client.send(request)
                sent += 1
        for _ in range(sent):
            self.assertEqual(len(upstream.receive()), len(request))

    def test_responses_that_exceed_the_memory_limit_together_all_arrive(self) -> None:
        self.start({"muir.proxy.queued.response.max.bytes": 1 << 20})
        response = struct.pack(">ii", 3 << 20, 77) + bytes((3 << 20) - 4)
        pairs = [(self.connect(heartbeat()), self.broker.accept()) for _ in range(3)]
        for _, upstream in pairs:
            upstream.receive()
        with concurrent.futures.ThreadPoolExecutor() as brokers:
            for _, upstream in pairs:
                brokers.submit(upstream.send_raw, response)
            self.assertEqual([len(client.receive()) for client, _ in pairs], [3 << 20] * 3)

    def test_a_fetch_requests_only_what_the_proxy_can_keep(self) -> None:
        self.start({"muir.held.response.max.bytes": 32 << 20, "muir.shards": 1})
        for name, version in ("Fetch", 4), ("Fetch", 14), ("Fetch", 15), ("ShareFetch", 1):
            for requested, forwarded in (50 << 20, 1 << 20), (1000, 1000):
                self.connect(request_frame(name, version, max_bytes=requested))
                self.assertEqual(self.broker.accept().receive(), request_frame(name, version, max_bytes=forwarded))

    def test_a_broker_is_looked_up_for_the_first_client_and_followed_when_it_moves(self) -> None:
        self.start()
        old, new = FakeBroker(self), FakeBroker(self)
        client = self.connect(heartbeat(), self.proxy.broker_address(HIGH_ID))
        self.broker.accept({HIGH_ID: old.port})
        old.accept().respond(bytes(8))
        self.assertIsNotNone(client.receive())
        self.forward(metadata_request(), metadata_body({HIGH_ID: new.port}))
        self.assertIsNone(client.call(heartbeat()))
        self.connect(heartbeat(), self.proxy.broker_address(HIGH_ID))
        self.assertEqual(new.accept().receive(), heartbeat())

    def test_an_unreachable_broker_is_looked_up_again(self) -> None:
        self.start()
        old, new = FakeBroker(self), FakeBroker(self)
        self.forward(metadata_request(), metadata_body({2: old.port}))
        old.listener.shutdown(socket.SHUT_RDWR)
        self.connect(heartbeat(), self.proxy.broker_address(2))
        self.broker.accept({2: new.port})
        self.assertEqual(new.accept().receive(), heartbeat())

    def test_a_retired_broker_is_not_tried_again(self) -> None:
        self.start()
        kept, retired = FakeBroker(self), FakeBroker(self)
        client = self.connect(metadata_request())
        upstream = self.broker.accept({1: kept.port, 2: retired.port})
        upstream.respond(metadata_body({1: kept.port}))
        client.receive()
        for broker in self.broker, kept:
            broker.listener.shutdown(socket.SHUT_RDWR)
        for address in self.proxy.address, self.proxy.broker_address(2):
            self.assertIsNone(self.connect(heartbeat(), address).receive())
        self.assertFalse(retired.has_caller())

    def test_another_cluster_gets_no_request_at_any_address(self) -> None:
        self.start()
        reused = FakeBroker(self)
        self.connect(heartbeat())
        self.broker.accept({1: reused.port}, "ours").receive()
        for cluster_id in "theirs", None:
            client = self.connect(heartbeat(), self.proxy.broker_address(1))
            self.assertIsNone(reused.accept({1: reused.port}, cluster_id).receive())
            if cluster_id:  # The proxy looks for a new address of the broker.
                self.assertIsNone(self.broker.accept({1: self.broker.port}, cluster_id).receive())
                reused.accept({}, cluster_id)
            else:
                for broker in self.broker, reused:
                    broker.listener.shutdown(socket.SHUT_RDWR)
            self.assertIsNone(client.receive())
        self.assert_logged("does not belong to the cluster ours")

    def test_new_bootstrap_servers_may_be_another_cluster(self) -> None:
        self.start()
        other = FakeBroker(self)
        for broker, cluster_id in (self.broker, "first"), (other, "second"):
            self.proxy.reload(self.proxy.settings | {"muir.proxy.upstream.bootstrap.servers": f"127.0.0.1:{broker.port}"})
            self.connect(heartbeat())
            self.assertEqual(broker.accept({1: broker.port}, cluster_id).receive(), heartbeat())

    def test_clients_with_their_own_login_may_be_other_tenants_but_reach_no_other_cluster(self) -> None:
        self.start(PASSTHROUGH)
        first = FakeBroker(self)
        for broker, ports, cluster_id, passes in ((self.broker, {1: first.port}, "acme", True), (first, {1: first.port}, "zenith", True),
                                                  (first, {2: first.port}, "theirs", False)):
            client = self.connect(request_frame("SaslAuthenticate", 0), self.proxy.broker_address(1) if broker is first else None)
            upstream = broker.accept_raw()
            upstream.respond(struct.pack(">hhi", 0, -1, 0))
            self.assertIsNotNone(client.receive())
            client.send(heartbeat())
            upstream.respond(metadata_body(ports, cluster_id=cluster_id))
            self.assertEqual(upstream.receive(), heartbeat() if passes else None)

    def test_a_client_has_no_upstream_connection_before_its_login(self) -> None:
        self.start({"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "SCRAM-SHA-256",
                    "muir.proxy.scram.shop": "SCRAM-SHA-256=[name=shop,password=right]", "connection.failed.authentication.delay.ms": 0})

        def told(client: RawConnection) -> bytes:
            response: bytes = client.receive()[4:]
            return response

        def versions(fetch: int) -> bytes:
            return versions_body(0, {FETCH: (0, fetch), SASL_HANDSHAKE: (0, 1), SASL_AUTHENTICATE: (0, 2)})

        first = self.connect(api_versions_request())
        self.broker.accept({1: self.broker.port}).respond(versions(11))
        self.assertEqual(told(first), versions(11))
        for address in self.proxy.address, self.proxy.broker_address(1), self.proxy.broker_address(2):
            client = self.connect(api_versions_request(), address)
            self.assertEqual(told(client), versions(11))
            self.assertNotEqual(log_in(client, "SCRAM-SHA-256", "shop", "wrong")[0], 0)
        client = self.connect(request_frame("ApiVersions", 0, 1, "the-shop"))
        self.assertEqual(told(client), versions(11))
        self.assertEqual(log_in(client, "SCRAM-SHA-256", "shop", "right")[0], 0)
        self.assertFalse(self.broker.has_caller())
        client.send(heartbeat())
        upgraded = self.broker.accept()
        self.assertIn(b"the-shop", upgraded.respond(versions(12)))
        self.assertEqual(upgraded.receive(), heartbeat())
        self.assertEqual(told(self.connect(api_versions_request())), versions(12))

    def test_a_lookup_at_another_broker_has_its_own_connection(self) -> None:
        self.start(TENANT)
        coordinator = FakeBroker(self)
        self.forward(metadata_request(), metadata_body({2: coordinator.port}))
        commit = request_header(TXN_OFFSET_COMMIT, 0, 1) + string("id") + string("g") + struct.pack(">qhi", 42, 0, 1)
        commit += string("t") + struct.pack(">iiqh", 1, 0, 5, -1)
        state = bytes(2) + compact("acme__id") + compact("Ongoing") + struct.pack(">iqqh", 0, 0, 42, 0) + b"\x01\0"
        for client_leaves in (True, False):
            client = self.connect(commit)
            upstream = self.broker.accept()
            upstream.respond(versions_body(0, {FIND_COORDINATOR: (0, 4)}))
            upstream.respond(struct.pack(">ihhi", 0, 0, -1, 2) + string("127.0.0.1") + struct.pack(">i", coordinator.port))
            lookup = coordinator.accept()
            lookup.respond(versions_body(0, {DESCRIBE_TRANSACTIONS: (0, 0)}))
            request = lookup.receive()
            self.assertEqual(Cursor(request).take("h"), DESCRIBE_TRANSACTIONS)
            if client_leaves:
                client.socket.close()
                self.assertIsNone(upstream.receive())
            else:
                lookup.send(request[4:8] + bytes(5) + b"\x02" + state + b"\0")
                self.assertEqual(Cursor(upstream.receive()).take("h"), TXN_OFFSET_COMMIT)
            self.assertIsNone(lookup.receive())

    def test_a_topic_id_is_looked_up_among_all_topics_before_kafka_3_1(self) -> None:
        self.start({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "muir.proxy.acl.x": "allow User:* to delete on topic:t"})
        topic_id = b"\7" * 16
        request = request_header(DELETE_TOPICS, 6, 1) + b"\0\2\0" + topic_id + bytes(6)
        self.connect(request)
        upstream = self.broker.accept()
        upstream.respond(versions_body(0, {METADATA: (0, 11)}))
        topic = bytes(2) + compact("t") + topic_id + b"\0\1" + bytes(5)
        lookup = upstream.respond(bytes(5) + b"\1\0" + bytes(4) + b"\2" + topic + bytes(5))
        self.assertEqual(Cursor(lookup).take("hh"), (METADATA, 10))
        self.assertEqual(upstream.receive(), request)

    def test_the_last_raw_token_of_kerberos_has_no_response(self) -> None:
        self.start(PASSTHROUGH)
        client = self.connect(request_frame("SaslHandshake", 0, mechanism="GSSAPI"))
        upstream = self.broker.accept_raw()
        self.assertEqual(Cursor(upstream.respond(bytes(6))).take("hh"), (SASL_HANDSHAKE, 1))
        client.receive()
        for token, challenge in ((b"ticket", b"proof"), (b"", b"layers"), (b"choice", b"")):
            client.send(token)
            request = upstream.respond(struct.pack(">hhi", 0, -1, len(challenge)) + challenge)
            self.assertTrue(request.endswith(struct.pack(">i", len(token)) + token))
            if challenge:
                self.assertEqual(client.receive(), challenge)
        client.send(heartbeat())
        upstream.respond(metadata_body({}))
        upstream.respond(bytes(8))
        self.assertEqual(client.receive()[4:], bytes(8))

    def test_the_next_bootstrap_server_is_tried(self) -> None:
        down = FakeBroker(self)
        down.listener.shutdown(socket.SHUT_RDWR)
        self.start({"muir.proxy.upstream.bootstrap.servers": f"127.0.0.1:{down.port},127.0.0.1:{self.broker.port}"})
        self.assertEqual(self.forward(heartbeat(), bytes(8))[1], bytes(8))

    def test_the_address_in_a_proxy_header_is_passed_on(self) -> None:
        self.start({"muir.proxy.upstream.proxy.protocol": "true", "muir.proxy.protocol.listeners": "PLAINTEXT",
                    "muir.proxy.protocol.trusted.networks": "127.0.0.1/32"})
        client = self.enterContext(RawConnection(self.proxy.address, SECONDS_MAX))
        client.send_raw(b"PROXY TCP4 192.0.2.7 127.0.0.1 5000 9092\r\n")
        client.send(heartbeat())
        upstream = self.broker.accept_raw()
        header = upstream.socket.recv(28, socket.MSG_WAITALL)
        self.assertEqual((header[:12], header[16:20], header[24:26]),
                         (b"\r\n\r\n\0\r\nQUIT\n", socket.inet_aton("192.0.2.7"), struct.pack(">H", 5000)))
        upstream.respond(metadata_body({}))
        self.assertEqual(upstream.receive(), heartbeat())


if __name__ == "__main__":
    unittest.main()

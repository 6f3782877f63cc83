#!/usr/bin/env python3
# test compat/upgrade/connections tier=deep seconds=300
"""What becomes of each kind of connection in an upgrade in place, and of requests in progress at a stop."""

import base64
import os
import pathlib
import select
import signal
import socket
import ssl
import subprocess
import time
import unittest
from unittest import mock

from harness.cursor import Cursor
from harness.kafka_messages import create_topic, produce, produce_request, produced
from harness.polling import eventually
from harness.raw_connection import RawConnection, api_versions_request
from harness.record_batch import record_batch
from harness.schema_client import call_once, request_frame
from harness.security import raw_tokens
from harness.security.certificates import Authority
from harness.security.raw_login import authenticate, handshake, log_in, plain
from operations.upgrade.installation import BUILT, SECONDS_MAX
from operations.upgrade.upgrade_case import UpgradeCase, fetch_request, framed, is_served

UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR, UNKNOWN_MEMBER_ID, TOPIC_AUTHORIZATION_FAILED = 3, 16, 25, 29
TOPIC, LITERAL, ALL, ALLOW = 2, 3, 2, 3
HOUR_MS = 3_600_000
ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "true"}


def plain_users(listener: str, *users: str) -> dict[str, str]:
    options = " ".join(f'user_{user}="{user}-secret"' for user in users)
    return {f"listener.name.{listener.lower()}.plain.sasl.jaas.config":
            f"org.apache.kafka.common.security.plain.PlainLoginModule required {options};",
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256"}


def topic_error(connection: RawConnection, topic: str = "guarded") -> int:
    resources = [{"resource_type": TOPIC, "resource_name": topic, "configuration_keys": None}]
    return call_once(connection, "DescribeConfigs", 1, resources=resources).results[0].error_number


def begin(connection: RawConnection, data: bytes) -> None:
    """Returns when the first request of `data` is in progress: the broker begins it as it sends the response before."""
    connection.send_raw(framed(api_versions_request()) + data)
    assert connection.receive() is not None


class Requests(UpgradeCase):
    def begin_waiting_requests(self, after_fetch: bytes = b"") -> tuple[RawConnection, RawConnection]:
        self.start(settings={"group.initial.rebalance.delay.ms": str(HOUR_MS)})
        fetcher, joiner = self.connect(), self.connect()
        self.assertEqual(create_topic(fetcher, "empty"), 0)

        def is_loaded() -> bool:
            call_once(joiner, "FindCoordinator", 0, key="g")
            return call_once(joiner, "Heartbeat", 0, group_id="g", generation_id=1, member_id="m").error_number == UNKNOWN_MEMBER_ID
        eventually("the coordinator is loaded", is_loaded)
        eventually("the topic has a leader", lambda: self.fetch_error(fetcher.call(fetch_request("empty", 0, 20))) == 0)
        begin(fetcher, framed(fetch_request("empty", HOUR_MS, 20)) + after_fetch)
        begin(joiner, framed(request_frame("JoinGroup", 1, 21, group_id="g", session_timeout_ms=60000, rebalance_timeout_ms=HOUR_MS,
                                           protocol_type="other", protocols=[{"name": "p"}])))
        return fetcher, joiner

    def fetch_error(self, response: bytes) -> int:
        cursor = Cursor(response)
        self.assertEqual((cursor.take("iii"), cursor.string()), ((20, 0, 1), "empty"))
        return int(cursor.take("iih")[2])

    def expect_responses(self, fetcher: RawConnection, joiner: RawConnection) -> None:
        self.assertEqual(self.fetch_error(fetcher.receive()), 0)
        self.assertEqual(Cursor(joiner.receive()).take("ih"), (21, NOT_COORDINATOR))

    def test_a_stop_responds_to_requests_in_progress(self) -> None:
        fetcher, joiner = self.begin_waiting_requests()
        self.broker.stop()
        self.expect_responses(fetcher, joiner)
        self.assertEqual((fetcher.receive(), joiner.receive()), (None, None))

    def test_an_upgrade_responds_to_them_and_passes_unread_bytes(self) -> None:
        fetcher, joiner = self.begin_waiting_requests(framed(api_versions_request(correlation_id=30)))
        writer = self.connect()
        self.assertEqual(create_topic(writer, "written"), 0)
        eventually("the topic has a leader", lambda: produce(writer, "written", 0, record_batch([b"first"], 0)).error == 0)
        large = framed(produce_request("written", 0, record_batch([b"x" * 200_000], 0)))
        begin(writer, large[:150_000])
        self.assertEqual(self.upgrade().closed, 0)
        self.expect_responses(fetcher, joiner)
        self.assertEqual(Cursor(fetcher.receive()).take("i"), 30)
        self.upgrade()
        writer.send_raw(large[150_000:])
        self.assertEqual(produced(writer.receive())[:2], (0, 1))
        self.assertTrue(is_served(fetcher) and is_served(joiner))

    def test_a_client_that_does_not_read_is_closed_after_the_timeout(self) -> None:
        self.start(settings={"muir.shutdown.drain.timeout.ms": "200", "socket.send.buffer.bytes": "8192"})
        idle, stalled = self.served(), self.connect()
        self.assertEqual(create_topic(idle, "large"), 0)
        batch = record_batch([b"x" * 500_000], 0)
        for _ in range(16):
            eventually("the batch is written", lambda: produce(idle, "large", 0, batch).error == 0)
        stalled.send(fetch_request("large", 0, 1))
        select.select([stalled.socket], [], [], SECONDS_MAX)
        self.assertEqual(self.upgrade().closed, 1)
        self.assertIsNone(stalled.receive())
        self.assertTrue(is_served(idle))


class Logins(UpgradeCase):
    def logged_in(self, user: str, listener: str = "SASL", mechanism: str = "PLAIN") -> RawConnection:
        connection = self.connect(listener)
        self.assertEqual(log_in(connection, mechanism, user, f"{user}-secret")[0], 0)
        return connection

    def allow_only(self, principal: str, host: str) -> None:
        operator = self.connect()
        acl = {"resource_type": TOPIC, "resource_name": "guarded", "resource_pattern_type": LITERAL, "principal": principal, "host": host,
               "operation": ALL, "permission_type": ALLOW}
        call_once(operator, "CreateAcls", 1, creations=[acl])
        eventually("the ACL applies", lambda: topic_error(operator) == TOPIC_AUTHORIZATION_FAILED)

    def test_each_connection_keeps_its_principal_or_has_none(self) -> None:
        self.start({"SASL": "SASL_PLAINTEXT"}, {**plain_users("SASL", "alice", "bob"), **ACLS,
                                                "connections.max.reauth.ms": str(HOUR_MS)})
        self.allow_only("User:alice", "*")
        alice, bob = self.logged_in("alice"), self.logged_in("bob")
        unknown, late, silent = (self.connect("SASL") for _ in range(3))
        for connection in (unknown, late):
            connection.call(api_versions_request())
        self.assertEqual(handshake(silent, "PLAIN")[0], 0)
        self.assertEqual(self.upgrade().closed, 1)
        self.assertIsNone(silent.receive())
        self.assertFalse(is_served(unknown))
        self.assertEqual(log_in(late, "PLAIN", "alice", "alice-secret")[0], 0)
        self.assertEqual([topic_error(one) for one in (alice, late, bob)],
                         [UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED])
        self.assertEqual(log_in(alice, "PLAIN", "alice", "alice-secret")[0], 0)
        self.assertIn("Cannot change principals", log_in(bob, "PLAIN", "alice", "alice-secret")[1])

    def test_a_login_in_progress_is_completed_or_closed(self) -> None:
        self.start({"SASL": "SASL_PLAINTEXT"}, plain_users("SASL", "alice"))
        alice, fetcher = self.connect("SASL"), self.connect()
        self.assertEqual(create_topic(fetcher, "empty"), 0)
        self.assertEqual(handshake(alice, "PLAIN")[0], 0)
        begin(fetcher, framed(fetch_request("empty", HOUR_MS, 1)))
        self.broker.process.send_signal(signal.SIGUSR2)
        fetcher.receive()
        outcome = authenticate(alice, plain("alice", "alice-secret"))
        print("a login during the drain was", "completed" if outcome else "closed")
        self.assertEqual(is_served(alice), outcome is not None)
        eventually("the upgrade is logged", lambda: "Upgraded in place" in self.broker.log.read_text())

    def test_a_session_expires_at_its_time_and_a_token_stays_a_token(self) -> None:
        self.start({"SASL": "SASL_PLAINTEXT", "SHORT": "SASL_PLAINTEXT"}, {
            **plain_users("SASL", "alice"), **plain_users("SHORT", "alice"), "delegation.token.secret.key": "key",
            "listener.name.short.plain.connections.max.reauth.ms": "1000"})
        alice = self.logged_in("alice")
        by_token = self.by_token(alice)
        short = self.logged_in("alice", "SHORT")
        expired_at = time.monotonic() + 1
        self.assertEqual(self.upgrade().closed, 0)
        time.sleep(max(0, expired_at - time.monotonic()))
        self.assertFalse(is_served(short))
        self.assertEqual(raw_tokens.create(alice).error, 0)
        self.assertEqual(raw_tokens.create(by_token).error, raw_tokens.REQUEST_NOT_ALLOWED)

    def by_token(self, owner: RawConnection) -> RawConnection:
        token = raw_tokens.create(owner)
        password, connections = base64.b64encode(token.hmac).decode(), []

        def logs_in() -> bool:
            connections.append(self.connect("SASL"))
            return bool(log_in(connections[-1], "SCRAM-SHA-256", token.id, password, extensions=",tokenauth=true")[0] == 0)
        eventually("the token is known", logs_in)
        return connections[-1]

    def test_changed_settings_close_the_connections_of_their_listener(self) -> None:
        self.start({"SASL": "SASL_PLAINTEXT", "OPEN": "PLAINTEXT", "SHARED": "PLAINTEXT", "OLD": "PLAINTEXT"},
                   plain_users("SASL", "alice", "bob"))
        kept = self.served()
        closed = [self.logged_in("bob"), self.served("OPEN"), self.served("SHARED"), self.served("OLD")]
        self.configure({**plain_users("SASL", "alice"), **plain_users("OPEN", "alice"), "muir.tenants.listeners": "SHARED",
                        **{key: self.setting(key).replace("OLD:", "NEW:").replace("OPEN:PLAIN", "OPEN:SASL_PLAIN")
                           for key in ("listeners", "advertised.listeners", "listener.security.protocol.map")}})
        self.assertEqual(self.upgrade().closed, len(closed))
        self.assertEqual([connection.receive() for connection in closed], [None] * len(closed))
        self.assertTrue(is_served(kept) and is_served(self.logged_in("alice", "OPEN")) and is_served(self.connect("OLD")))

    def tenant(self, *arguments: str) -> None:
        subprocess.run([BUILT, "tenant", *arguments, "-b", self.broker.address], check=True, capture_output=True,
                       timeout=SECONDS_MAX)

    def create_tenant(self, name: str) -> RawConnection:
        self.tenant("create", name, "--user", "app:app-secret", "--set", f"listeners={name.upper()}")
        eventually("the user can log in", lambda: log_in(self.connect(name.upper()), "SCRAM-SHA-256", "app", "app-secret")[0] == 0)
        return self.logged_in("app", name.upper(), "SCRAM-SHA-256")

    def test_a_connection_stays_in_its_tenant_or_is_closed(self) -> None:
        names = ("kept", "suspended", "deleted", "again")
        self.start({"OPEN": "PLAINTEXT", **{name.upper(): "SASL_PLAINTEXT" for name in names}}, {
            "muir.tenants.listeners": ",".join(["open", *names]), "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "muir.tenants.usage.interval.ms": "100", "log.segment.delete.delay.ms": "0"})
        kept, *others = [self.create_tenant(name) for name in names]
        self.tenant("create", "open", "--set", "listeners=OPEN")
        eventually("the tenant is served", lambda: is_served(self.connect("OPEN")))
        anonymous = self.served("OPEN")
        self.assertEqual([create_topic(kept, "own"), create_topic(anonymous, "own"), create_topic(self.connect(), "other")], [0] * 3)
        self.tenant("suspend", "suspended")
        for name in ("deleted", "again"):
            self.tenant("delete", name, "--yes")
        new = self.create_tenant("again")
        self.upgrade()
        for connection in (kept, anonymous):
            self.assertEqual([topic_error(connection, topic) for topic in ("own", "other")], [0, UNKNOWN_TOPIC_OR_PARTITION])
        self.assertEqual([is_served(connection) for connection in (*others, new)], [False, False, False, True])

    def test_the_address_of_the_proxy_protocol_stays_and_counts_in_the_limits(self) -> None:
        self.start({"PROXIED": "PLAINTEXT"}, {**ACLS, "muir.proxy.protocol.listeners": "PROXIED",
                                              "max.connections.per.ip.overrides": "192.0.2.7:2,192.0.2.8:2"})
        self.allow_only("User:ANONYMOUS", "192.0.2.7")

        def claiming(host: str) -> RawConnection:
            connection = self.connect("PROXIED")
            connection.send_raw(f"PROXY TCP4 {host} 127.0.0.1 5000 9092\r\n".encode())
            return connection
        allowed, denied = [claiming("192.0.2.7") for _ in range(2)], [claiming("192.0.2.8") for _ in range(2)]
        self.assertTrue(all(map(is_served, allowed + denied)))
        self.configure({"max.connections.per.ip.overrides": "192.0.2.7:2,192.0.2.8:1"})
        self.upgrade()
        self.assertEqual([topic_error(connection) for connection in allowed], [UNKNOWN_TOPIC_OR_PARTITION] * 2)
        self.assertEqual([topic_error(connection) for connection in denied if is_served(connection)], [TOPIC_AUTHORIZATION_FAILED])
        self.assertFalse(is_served(claiming("192.0.2.7")))
        allowed[0].socket.close()
        eventually("the address may connect again", lambda: is_served(claiming("192.0.2.7")))


class Sockets(UpgradeCase):
    def descriptors(self) -> dict[str, str]:
        """Returns the sockets and the files in memory of the broker, by number."""
        found = {}
        for path in pathlib.Path(f"/proc/{self.broker.process.pid}/fd").iterdir():
            try:
                target = os.readlink(path)
                flags = int(path.parent.with_name("fdinfo").joinpath(path.name).read_text().split()[3], 8)
            except FileNotFoundError:
                continue
            if int(path.name) > 2 and target.startswith(("socket:", "/memfd:")):
                self.assertTrue(flags & os.O_CLOEXEC, target)
                found[path.name] = target
        return found

    def test_the_service_manager_is_not_told_of_a_stop(self) -> None:
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(self.folder / "notify"))
        manager.settimeout(SECONDS_MAX)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=manager.getsockname()):
            self.start()
        self.upgrade()
        self.broker.stop()
        self.assertEqual([manager.recv(1000).splitlines()[0] for _ in range(4)],
                         [b"READY=1", b"STATUS=Upgrading in place", b"READY=1", b"STOPPING=1"])

    def test_tls_is_closed_listeners_stay_open_and_no_descriptor_leaks(self) -> None:
        authority = Authority(self.folder / "certificates")
        self.start({"TLS": "SSL"}, authority.server("broker").key_settings("PEM"))
        eventually("three listeners and the reports are left", lambda: len(self.descriptors()) == 4)
        before = self.descriptors()
        context = ssl.create_default_context(cafile=authority.certificate)

        def secured() -> RawConnection:
            connection = self.connect("TLS")
            connection.socket = context.wrap_socket(connection.socket, server_hostname="localhost")
            return connection
        tls, plain_ones = secured(), [self.served() for _ in range(20)]
        controller = self.enterContext(RawConnection(self.setting("controller.quorum.bootstrap.servers"), SECONDS_MAX))
        self.assertTrue(is_served(tls) and controller.call(api_versions_request()))
        self.assertEqual(self.upgrade()[1:], (21, 1))
        self.assertIsNone(tls.receive())
        self.assertTrue(controller.call(api_versions_request()))

        tls = secured()
        self.assertTrue(is_served(tls))
        self.broker.process.send_signal(signal.SIGUSR2)
        self.assertIsNone(tls.receive())
        closed_at = time.monotonic()
        tls = secured()  # One attempt is enough, because the listening socket is open all the time.
        self.assertTrue(is_served(tls))
        print(f"a TLS client was served again {(time.monotonic() - closed_at) * 1000:.0f} ms after its disconnect")
        self.assertTrue(all(map(is_served, plain_ones)))
        for connection in (tls, controller, *plain_ones):
            connection.socket.close()
        eventually("the broker has the same descriptors as before", lambda: self.descriptors() == before)
        self.broker.stop()


if __name__ == "__main__":
    unittest.main()

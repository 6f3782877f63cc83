"""Attempts 44 to 48: side channels, identity and storage."""

import contextlib
import socket
import ssl
import struct

from harness.polling import eventually
from harness.schema_client import WAIT_SECONDS_MAX, Client
from harness.security.raw_login import log_in
from harness.tenants.belongings import fetch, produce, scram_user, topic
from tenants.isolation.cluster_run import COMMON, THEIRS
from tenants.isolation.deployment import ATTACKER, HOST, NEIGHBOUR, NEIGHBOURS_BYTES_PER_SECOND, OPERATOR, SERVER_NAMES, USERS, password_of
from tenants.isolation.fillings import STORED
from tenants.isolation.isolation_case import IsolationCase
from tenants.isolation.topic_attempts import values_in

PROXY_HEADERS = (b"PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n",
                 b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + socket.inet_aton("127.0.0.1") * 2 + b"\0\1\0\2")


class IdentityAttempts(IsolationCase):
    def test_44_find_their_coordinator(self) -> None:
        keys = [COMMON, THEIRS, STORED, "missing"]
        for key_type in (0, 1):
            found = self.must("FindCoordinator", key_type=key_type, coordinator_keys=keys).coordinators
            self.assertEqual([(one.key, one.node_id) for one in found], [(key, 1) for key in keys])

    def test_45_read_their_load_from_throttle_times(self) -> None:
        """Both clients have the same principal and client id.  Latency is measured by the benchmark, not here."""
        self.create_own()
        if self.cluster.has_others:
            with self.cluster.others_change(), contextlib.closing(Client(self.cluster.neighbour.address)) as neighbour:
                neighbour.until(lambda response: response.throttle_time_ms > 0, "Produce", 12,
                                **produce(THEIRS, value=bytes(4 * NEIGHBOURS_BYTES_PER_SECOND)))
                self.assertEqual(self.throttle_times(), [0, 0])
        else:
            self.assertEqual(self.throttle_times(), [0, 0])

    def throttle_times(self) -> list[int]:
        return [self.must("Produce", 12, **produce(COMMON, value=bytes(1000))).throttle_time_ms,
                self.must("Fetch", 12, **fetch(COMMON)).throttle_time_ms]

    def test_46_read_metrics_or_logs(self) -> None:
        """Muir has no HTTP endpoint yet, so that part checks only that a tenant's listener does not respond to HTTP."""
        self.assert_closes(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
        for tenant in (NEIGHBOUR, ATTACKER):
            client = self.connect("PASSWORDS", tls=self.cluster.deployment.tls(), server_name=SERVER_NAMES[tenant])
            self.assertEqual(log_in(client.connection, "PLAIN", USERS[tenant], password_of(tenant, USERS[tenant]))[0],
                             0)
            eventually(f"a login in the audit log of {tenant}", lambda one=tenant: f"User:{USERS[one]}" in self.audit_log(one),
                       WAIT_SECONDS_MAX)
        own_acl = f'details="ALLOW User:{USERS[NEIGHBOUR]} ALL from * on LITERAL TOPIC"'  # The attacker has created it in its own cluster.
        for foreign in (f"User:{USERS[NEIGHBOUR]}", SERVER_NAMES[NEIGHBOUR], OPERATOR, HOST, f"{ATTACKER}__"):
            self.assertNotIn(foreign, self.audit_log(ATTACKER).replace(own_acl, ""))

    def audit_log(self, tenant: str) -> str:
        return "".join(path.read_text() for path in self.cluster.deployment.audit_folder.glob(f"{tenant}.*"))

    def assert_closes(self, data: bytes) -> None:
        connection = self.connect().connection
        connection.send_raw(data)
        with contextlib.suppress(OSError):  # The server may have closed the connection already.
            connection.socket.shutdown(socket.SHUT_WR)
        with contextlib.suppress(ConnectionResetError):
            self.assertEqual(connection.socket.recv(1), b"")

    def test_47_pose_as_the_neighbour(self) -> None:
        self.own_cluster_id = self.must("DescribeCluster").cluster_id
        self.check_server_names()
        self.check_users_of_the_same_name()
        self.check_reauthentication()
        for header in PROXY_HEADERS:
            request = self.client.frame("DescribeCluster", 0)
            self.assert_closes(header + struct.pack(">i", len(request)) + request)
        self.check_abandoned_requests()

    def tenant_reached(self, server_name: str | None, mechanism: str | None, user: str = USERS[ATTACKER]) -> str | None:
        """Returns the cluster id that the attacker's password or certificate leads to, or None if it is refused."""
        deployment = self.cluster.deployment
        client = self.connect("PASSWORDS" if mechanism else "CERTIFICATES", server_name=server_name,
                              tls=deployment.tls(None if mechanism else ATTACKER))
        try:
            if mechanism and log_in(client.connection, mechanism, user, password_of(ATTACKER, user))[0] != 0:
                return None
            response = client.call("DescribeCluster", 0)
        except ssl.SSLError:
            return None
        return response and response.cluster_id

    def check_server_names(self) -> None:
        theirs = SERVER_NAMES[NEIGHBOUR]
        for mechanism in ("PLAIN", None):
            self.assertEqual(self.tenant_reached(SERVER_NAMES[ATTACKER], mechanism), self.own_cluster_id)
            self.assertIsNone(self.tenant_reached(theirs, mechanism))
            # A name that chooses no tenant leaves the choice to the principal.
            for variant in (theirs.upper(), f"{theirs}.", theirs.replace("s", "%73"), theirs.replace("e", "\u0435"),
                            f"x.{theirs}", None):
                self.assertIn(self.tenant_reached(variant, mechanism), (None, self.own_cluster_id), variant)

    def check_users_of_the_same_name(self) -> None:
        has_own_users = not self.cluster.deployment.has_proxy  # A proxy has them in its file.
        if has_own_users:
            self.must("AlterUserScramCredentials", upsertions=[scram_user("alice", password_of(ATTACKER, "alice"))])
        self.assertEqual(self.tenant_reached(SERVER_NAMES[ATTACKER], "SCRAM-SHA-256", "alice"), self.own_cluster_id)
        for server_name in (SERVER_NAMES[NEIGHBOUR], None):
            self.assertIsNone(self.tenant_reached(server_name, "SCRAM-SHA-256", "alice"))
        for user in ("alice\0", USERS[NEIGHBOUR]):
            self.assertIsNone(self.tenant_reached(SERVER_NAMES[ATTACKER], "SCRAM-SHA-256", user))
        if has_own_users:
            self.must("AlterUserScramCredentials", deletions=[{"name": "alice", "mechanism": 1}])

    def check_reauthentication(self) -> None:
        """Even the neighbour's right password does not move a connection to its tenant."""
        client = self.connect("PASSWORDS", tls=self.cluster.deployment.tls())
        for tenant, error in ((ATTACKER, 0), (NEIGHBOUR, 58)):
            self.assertEqual(log_in(client.connection, "PLAIN", USERS[tenant], password_of(tenant, USERS[tenant]))[0],
                             error)
        self.assertIsNone(client.call("DescribeCluster", 0))

    def check_abandoned_requests(self) -> None:
        """The neighbour leaves while responses are due.  The attacker's next connections get only their own."""
        self.create_own()
        for _ in range(10):
            with contextlib.closing(Client(self.cluster.neighbour.address)) as leaving:
                for wait_ms in (0, 20, 0):
                    leaving.connection.send(leaving.frame("Fetch", 12, max_wait_ms=wait_ms, min_bytes=1 << 20,
                                                          **fetch(COMMON)))
            self.assertEqual(values_in(self.connect().must("Fetch", 12, **fetch(COMMON))), [b"mine"] * 2)

    def test_48_read_old_bytes(self) -> None:
        """The buffers of the server have just held the neighbour's records, and the disk those of a deleted topic."""
        old_id = self.must("CreateTopics", topics=[topic(COMMON)]).topics[0].topic_id
        self.must("Produce", 12, **produce(COMMON, value=b"deleted " * 1000))
        self.must("DeleteTopics", topics=[{"name": COMMON}], timeout_ms=60_000)
        new_id = self.must("CreateTopics", topics=[topic(COMMON)]).topics[0].topic_id
        self.fails("UNKNOWN_TOPIC_ID", "Fetch", **fetch(old_id))
        written = []
        for size in (1, 100, 5000):
            if self.cluster.has_others:
                self.cluster.neighbour.must("Fetch", 12, **fetch(COMMON, THEIRS))
            written.append(b"n" * size)
            self.must("Produce", 12, **produce(COMMON, value=written[-1]))
            response = self.must("Fetch", **fetch(new_id))
            self.assertEqual(values_in(response), written)
            sizes = [len(produce(COMMON, value=value)["topic_data"][0]["partition_data"][0]["records"])
                     for value in written]
            self.assertEqual(len(response.responses[0].partitions[0].records), sum(sizes))

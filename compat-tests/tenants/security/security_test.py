#!/usr/bin/env python3
# test compat/tenant-security tier=deep seconds=300
"""The certificates, issuers, passwords, networks and login limits of tenants, in a broker and in a proxy."""

import concurrent.futures
import pathlib
import select
import ssl
import subprocess
import tempfile
import unittest
from typing import Any

from harness.commands import must_muir
from harness.polling import eventually
from harness.schema_client import call_once, request_frame
from harness.security.certificate_maker import CertificateMaker
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, authenticate, handshake, log_in, plain
from tenants.security.secured_servers import (
    FEW_CONNECTIONS,
    SECONDS_MAX,
    SHARING,
    KeyServer,
    Party,
    Peer,
    SecuredBroker,
    SecuredProxy,
    tls_of,
)

NETWORK_EXCEPTION = 13
WRONG_PASSWORD = (SASL_AUTHENTICATION_FAILED, "Authentication failed: Invalid username or password")
VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
ELSEWHERE = "127.0.0.2"


class InProxy(unittest.TestCase):
    """`acme` and `zenith` have everything of their own.  `listed` admits the operator's users by `principals`."""

    SERVER: Any = SecuredProxy
    server: Any
    keys: KeyServer
    operator: Party
    acme: Party
    zenith: Party

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.keys = cls.enterClassContext(KeyServer(folder))
        cls.addClassCleanup(cls.keys.shutdown)
        cls.operator, cls.acme, cls.zenith = (Party(cls.keys, name) for name in ("operator", "acme", "zenith"))
        cls.server = cls.SERVER(folder, cls.operator)
        cls.enterClassContext(cls.server.running())
        for party, more in ((cls.acme, {"listeners": "OWN,CLEAR"}), (cls.zenith, {})):
            cls.server.create(party.name, party.certificate() | party.trust() | party.oauth() | more)
        cls.server.create("listed", {"principals": "User:alice;User:CN=alice;User:staff"})

    def connect(self, listener: str, tenant: str | None, tls: ssl.SSLContext | None = None, source: str = "127.0.0.1",
                session: ssl.SSLSession | None = None) -> Peer:
        context = None if listener == "CLEAR" else tls or tls_of()
        peer: Peer = self.enterContext(Peer(self.server.address(listener), source, context, tenant and f"{tenant}.test", session))
        return peer

    def by_password(self, tenant: str, listener: str = "LOGIN", source: str = "127.0.0.1") -> Peer:
        peer = self.connect(listener, tenant, source=source)
        self.assertEqual(log_in(peer, "PLAIN", "alice", f"{tenant}-secret")[0], 0)
        return peer

    def by_certificate(self, tenant: str | None, party: Party, listener: str = "MUTUAL") -> Peer:
        return self.connect(listener, tenant, tls_of(party.alice))

    def by_token(self, tenant: str | None, party: Party, listener: str = "LOGIN", **claims: Any) -> Peer:
        return self.connect(listener, tenant).show_token(party.bearer(**claims))

    def assert_shows(self, peer: Peer, party: Party) -> None:
        shown = ssl.DER_cert_to_PEM_cert(peer.socket.getpeercert(binary_form=True))
        self.assertTrue(party.server.certificate.read_text().startswith(shown), party.name)

    def test_the_address_chooses_the_certificate(self) -> None:
        for version in VERSIONS:
            for listener, tenant, party in (("LOGIN", "acme", self.acme), ("LOGIN", "ZENITH", self.zenith),
                                            ("LOGIN", "listed", self.operator), ("LOGIN", None, self.operator),
                                            ("OWN", None, self.acme), ("OWN", "zenith", self.acme),
                                            ("STAFFLOGIN", "acme", self.operator)):
                self.assert_shows(self.connect(listener, tenant, tls_of(self.acme.alice, version)), party)

    def test_a_certificate_or_token_proves_only_users_of_its_owner(self) -> None:
        ids = {name: self.by_password(name).cluster_id() for name in ("acme", "zenith", "listed")}
        self.assertEqual(len(set(ids.values()) - {None}), 3)
        addresses = (("acme", self.acme, "acme"), ("zenith", self.zenith, "zenith"), ("listed", self.operator, "listed"),
                     ("unknown", self.operator, "listed"), (None, self.operator, "listed"))
        for prove, own, staff in ((self.by_certificate, "OWN", "STAFF"), (self.by_token, "CLEAR", "STAFFLOGIN")):
            for party in (self.acme, self.zenith, self.operator):
                for name, owner, tenant in addresses:
                    with self.subTest(by=prove.__name__, party=party.name, name=name):
                        self.assertEqual(prove(name, party).cluster_id(), ids[tenant] if party is owner else None)
                self.assertEqual(prove(party.name, party, own).cluster_id(), ids["acme"] if party is self.acme else None)
                self.assertEqual(prove(party.name, party, staff).cluster_id() is not None, party is self.operator)

    def test_librdkafka_logs_in_by_certificate_and_by_plain(self) -> None:
        for listener, settings in (
                ("OWN", ["security.protocol=SSL", f"ssl.ca.location={self.acme.authority.certificate}",
                         f"ssl.certificate.location={self.acme.alice.certificate}", f"ssl.key.location={self.acme.alice.key}",
                         "ssl.endpoint.identification.algorithm=none"]),
                ("CLEAR", ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", "sasl.username=alice",
                           "sasl.password=acme-secret"])):
            command = ["kcat", "-L", "-m", "30", "-b", self.server.address(listener), *(f"-X{one}" for one in settings)]
            done = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS_MAX, check=False)
            self.assertIn("1 brokers", done.stdout, done.stderr)

    def test_a_handshake_names_no_foreign_authority(self) -> None:
        for name, owner in (("acme", "acme"), ("listed", "operator")):
            command = ["openssl", "s_client", "-connect", self.server.address("MUTUAL"), "-servername", f"{name}.test"]
            shown = subprocess.run(command, input="", capture_output=True, text=True, timeout=SECONDS_MAX, check=False).stdout
            names = shown.split("Acceptable client certificate CA names")[1].split("Requested")[0]
            self.assertEqual([one for one in ("acme", "zenith", "operator") if one in names], [owner])

    def test_client_auth_and_mapping_rules_apply(self) -> None:
        self.assertIsNone(self.connect("OWN", None).cluster_id())
        self.server.create("mapped", SHARING | self.acme.trust() | {"ssl.client.auth": "requested", "super.users": "User:ALICE",
                                                          "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/U"})
        self.assertIsNone(self.connect("MUTUAL", "mapped").cluster_id())
        described = call_once(self.by_certificate("mapped", self.acme), "Metadata", 4, topics=[{"name": "missing"}],
                              allow_auto_topic_creation=False)
        self.assertEqual(described.topics[0].error_code, "UNKNOWN_TOPIC_OR_PARTITION")
        self.server.alter("mapped", {"ssl.client.auth": "required"})
        self.assertTrue(self.connect("LOGIN", "mapped", tls_of(None, VERSIONS[0])).is_rejected)
        self.assertEqual(log_in(self.by_certificate("mapped", self.acme, "LOGIN"), "PLAIN", "alice", "mapped-secret")[0], 0)
        self.assertEqual(log_in(self.by_certificate("mapped", self.acme, "LOGIN"), "PLAIN", "staff", "staff-secret")[:2],
                         WRONG_PASSWORD)

    def test_a_session_is_resumed_only_with_its_authorities(self) -> None:
        for version in VERSIONS:
            name, tls = f"resumed{version.value}", tls_of(self.acme.alice, version)
            self.server.create(name, SHARING | self.acme.trust())
            first = self.connect("MUTUAL", name, tls)
            self.assertIsNotNone(first.cluster_id())
            session = first.socket.session
            self.server.alter(name, {"max.topics": "5"})
            again = self.connect("MUTUAL", name, tls, session=session)
            self.assertEqual((again.cluster_id(), again.socket.session_reused), (first.cluster_id(), True))

            # A client forgets a session after a failure, so each attempt has its own.
            peers = [self.connect("MUTUAL", name, tls) for _ in range(5)]
            sessions = [peer.socket.session for peer in peers if peer.cluster_id()]
            for listener, other in (("MUTUAL", "zenith"), ("MUTUAL", None), ("STAFF", name)):
                self.assertIsNone(self.connect(listener, other, tls, session=sessions.pop()).cluster_id())
            for change in (self.zenith.trust(), {"server.names": f"other-{name}.test"}):
                self.server.alter(name, change)
                self.assertIsNone(self.connect("MUTUAL", name, tls, session=sessions.pop()).cluster_id())

    def test_a_change_closes_only_the_connections_that_depend_on_it(self) -> None:
        self.server.create("changing", SHARING | self.acme.trust() | self.acme.oauth("counted"))
        peers = [self.by_certificate("changing", self.acme), self.by_token("changing", self.acme)]
        self.server.alter("changing", {"max.topics": "5"})
        self.assertIsNotNone(self.by_token("changing", self.acme).cluster_id())
        self.assertEqual(self.keys.paths.count("/counted/acme"), 1)
        for change, served in ((self.zenith.certificate(), [True, True]), (self.zenith.oauth(), [True, False]),
                               (self.zenith.trust(), [False, False])):
            self.server.alter("changing", change)
            self.assertEqual([peer.cluster_id() is not None for peer in peers], served)
        self.assert_shows(self.connect("LOGIN", "changing"), self.zenith)

    def test_connections_do_not_follow_a_host_name_or_a_tenant_name(self) -> None:
        keys = SHARING | self.acme.trust() | self.acme.oauth()
        self.server.create("first", keys)
        for change in (lambda: self.server.delete("first") or self.server.create("first", keys),
                       lambda: self.server.alter("first", {"server.names": "old.test"})
                       or self.server.create("second", keys | {"server.names": "first.test"}),
                       lambda: self.server.delete("second")):
            peers = [self.by_certificate("first", self.acme), self.by_token("first", self.acme)]
            self.assertTrue(all(peer.cluster_id() for peer in peers))
            begun = self.connect("LOGIN", "first")
            handshake(begun, "OAUTHBEARER")
            change()
            self.assertEqual([peer.cluster_id() for peer in peers], [None, None])
            self.assertIsNone(authenticate(begun, self.acme.bearer()))

    def test_reauthentication_needs_the_same_issuer(self) -> None:
        for party in (self.acme, self.zenith, self.operator):
            peer = self.by_token("acme", self.acme).show_token(party.bearer())
            self.assertEqual(peer.cluster_id() is not None, party is self.acme)

    def test_a_token_needs_the_expected_claims(self) -> None:
        self.server.create("claims", SHARING | self.acme.oauth() | {"sasl.oauthbearer.expected.claim": "org=a",
                                                          "sasl.oauthbearer.sub.claim.name": "email"})
        cases: list[tuple[dict[str, Any], bool]] = [
            ({}, True), ({"org": ["b", "a"]}, True), ({"org": "b"}, False), ({"org": None}, False),
            ({"aud": "other"}, False), ({"iss": "other"}, False), ({"email": None}, False)]
        for claims, is_right in cases:
            peer = self.by_token("claims", self.acme, **{"org": "a", "email": "alice", **claims})
            self.assertEqual(peer.cluster_id() is not None, is_right, claims)

    def test_a_redirect_or_a_large_key_set_is_rejected(self) -> None:
        for kind in ("moved", "large"):
            self.server.create(kind, SHARING | self.acme.oauth(kind))
            self.assertIsNone(self.by_token(kind, self.acme).cluster_id())
            self.assertIn(f"/{kind}/acme", self.keys.paths)
        self.assertNotIn("/target/acme", self.keys.paths)

    def test_plain_has_one_response_for_all_failures(self) -> None:
        for tenant, user, password in (("acme", "alice", "zenith-secret"), ("acme", "aaa", "acme-secret"),
                                       (None, "alice", "acme-secret"), ("acme", "staff", "staff-secret")):
            self.assertEqual(log_in(self.connect("LOGIN", tenant), "PLAIN", user, password)[:2], WRONG_PASSWORD)
        self.assertEqual(log_in(self.connect("STAFFLOGIN", "acme"), "PLAIN", "alice", "acme-secret")[:2], WRONG_PASSWORD)
        self.assertEqual(log_in(self.connect("LOGIN", "listed"), "PLAIN", "staff", "staff-secret")[0], 0)

    def test_networks_apply_to_new_and_open_connections(self) -> None:
        peers = [self.by_password("acme"), self.by_password("acme", source=ELSEWHERE)]
        for tenant in ("acme", "listed"):
            self.server.alter(tenant, {"networks": f"fd00::/8, {ELSEWHERE}/31"})
            self.addCleanup(self.server.alter, tenant, {"networks": "127.0.0.0/8"})
        self.assertEqual([peer.cluster_id() is not None for peer in peers], [False, True])
        self.assertTrue(self.connect("LOGIN", "acme").is_rejected)
        self.assertIsNone(handshake(self.connect("CLEAR", None), "PLAIN"))
        self.assertEqual(log_in(self.connect("LOGIN", None), "PLAIN", "staff", "staff-secret")[:2], WRONG_PASSWORD)
        self.assertEqual(log_in(self.connect("LOGIN", None, source=ELSEWHERE), "PLAIN", "staff", "staff-secret")[0], 0)

    def test_a_tenant_leaves_connections_for_others(self) -> None:
        served = 0
        while self.by_certificate("acme", self.acme, "FEW").cluster_id():
            served += 1
        self.assertIn(served, range(1, FEW_CONNECTIONS * 4 // 5 + 1))
        self.assertIsNotNone(self.by_certificate("zenith", self.zenith, "FEW").cluster_id())

    def test_an_error_names_its_cause_and_no_private_key(self) -> None:
        right, key = self.acme.certificate(), self.acme.server.key.read_text()
        maker = CertificateMaker(self.keys.folder)
        weak = maker.path(maker.make("weak", "/CN=weak", kind="rsa1024")).read_text()
        for keys, cause in (
                ({"ssl.keystore.key": key}, "needs ssl.keystore.certificate.chain"),
                (self.zenith.certificate() | {"ssl.keystore.key": key}, "does not belong"),
                (right | {"ssl.keystore.key": self.acme.server.encrypted_key()}, "is encrypted"),
                (right | {"ssl.keystore.key": f"-BEGIN {key.splitlines()[1]} PRIVATE KEY-\nAA\n-END "
                                              "PRIVATE KEY-"}, "damaged"),
                (right | {"ssl.keystore.certificate.chain": key}, "contains a private key"),
                ({"ssl.keystore.location": key}, "Unknown setting"),
                ({"ssl.truststore.certificates": "ca.pem"}, "no certificate"),
                ({"ssl.truststore.certificates": weak}, "2048 to 4096"),
                ({"ssl.truststore.certificates": "x" * 32_001}, "32000 bytes"),
                ({"sasl.oauthbearer.jwks.endpoint.url": self.keys.url}, "needs sasl.oauthbearer.expected.issuer"),
                (self.acme.oauth() | {"sasl.oauthbearer.jwks.endpoint.url": self.acme.issuer.file.as_uri()}, "https://"),
                (self.acme.oauth() | {"sasl.oauthbearer.expected.claim": "org"}, "NAME=VALUE"),
                ({"networks": "127.0.0.0/33"}, "127.0.0.0/33")):
            with self.subTest(cause):
                with self.assertRaisesRegex(ValueError, cause) as raised:
                    self.server.alter("listed", keys)
                self.assertNotIn(key.splitlines()[1], str(raised.exception) + self.server.log.read_text())


class InBroker(InProxy):
    SERVER = SecuredBroker

    def test_a_description_hides_the_key(self) -> None:
        self.assertNotIn(self.acme.server.key.read_text().splitlines()[1], self.server.tenant("describe", "acme"))

    def test_hanging_issuers_delay_only_their_tenants(self) -> None:
        """There are more of them than any pool has threads."""
        self.addCleanup(self.keys.release.set)
        names, message = [f"hanging{number}" for number in range(16)], self.acme.bearer()
        for name in names:
            self.server.create(name, SHARING | self.acme.oauth("hang"))
        self.server.create("prompt", SHARING | self.acme.oauth())
        waiting = [self.connect("LOGIN", name) for name in names]
        for peer in waiting:
            handshake(peer, "OAUTHBEARER")
        for peer in waiting:
            peer.send(request_frame("SaslAuthenticate", 1, auth_bytes=message))
        eventually("all fetches", lambda: self.keys.paths.count("/hang/acme") == len(names))
        self.assertIsNotNone(self.connect("LOGIN", "prompt").show_token(message).cluster_id())
        self.by_password(names[0])
        self.assertEqual(select.select([peer.socket for peer in waiting], [], [], 0)[0], [])

    def test_only_successful_logins_are_billed(self) -> None:
        self.server.create("billed", SHARING | self.acme.trust())
        self.assertEqual(log_in(self.connect("LOGIN", "billed"), "PLAIN", "alice", "wrong")[:2], WRONG_PASSWORD)
        self.assertIsNone(self.by_certificate("billed", self.zenith).cluster_id())
        self.server.create("reported", {})
        self.by_password("reported")
        eventually("a later report", lambda: self.server.usage("reported", "logins") == 1)
        self.assertEqual([self.server.usage("billed", figure) for figure in ("logins", "cpu.microseconds")], [0, 0])
        self.by_certificate("billed", self.acme)
        eventually("the login", lambda: self.server.usage("billed", "logins") == 1)
        eventually("CPU time", lambda: all(self.server.usage(name, "cpu.microseconds") for name in ("billed", "reported")))

    def test_logins_are_limited_and_failures_lock_nobody_else_out(self) -> None:
        self.server.create("limited", {"max.logins.per.second": "1"})
        self.server.alter("acme", {"max.logins.per.second": "1"})
        self.addCleanup(self.server.alter, "acme", {"max.logins.per.second": "500"})
        wrong = [self.connect("CLEAR", None, source=ELSEWHERE) for _ in range(40)]
        right = [self.connect("LOGIN", "limited", source=f"127.0.1.{number + 1}") for number in range(40)]
        for peer in wrong + right:
            handshake(peer, "PLAIN")
        with concurrent.futures.ThreadPoolExecutor(len(wrong + right)) as threads:
            errors = threads.map(lambda peer: authenticate(peer, plain("alice", "limited-secret"))[0], wrong + right)
            for _ in range(5):
                self.by_password("acme")
            found = list(errors)
        self.assertEqual(set(found[:len(wrong)]), {SASL_AUTHENTICATION_FAILED, NETWORK_EXCEPTION})
        self.assertEqual(set(found[len(wrong):]), {0, NETWORK_EXCEPTION})
        self.assertGreaterEqual(found.count(0), 14)  # The burst, and those that have waited.

    def test_successful_logins_leave_their_address_its_other_attempts(self) -> None:
        self.server.create("busy", {"max.logins.per.second": "1"})
        for _ in range(10):
            self.by_password("busy")
        with concurrent.futures.ThreadPoolExecutor(10) as threads:
            errors = threads.map(lambda _: log_in(self.connect("LOGIN", "busy"), "PLAIN", "alice", "wrong")[0], range(10))
        self.assertEqual(set(errors), {SASL_AUTHENTICATION_FAILED})

    def test_upgrade_keeps_passwords_and_asks_for_tokens_again(self) -> None:
        peers = [self.by_password("acme", "CLEAR"), self.by_token(None, self.acme, "CLEAR")]
        cluster_id = peers[1].cluster_id()
        must_muir("upgrade", "--pid", self.server.broker.process.pid)
        self.assertEqual([peer.cluster_id() for peer in peers], [cluster_id, None])
        self.assertEqual(self.by_certificate("acme", self.acme).cluster_id(), cluster_id)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/plain-verifier tier=deep seconds=300
"""PLAIN with the verifiers of Cyrus SASL: saslauthd in front of slapd, and sasldb.  Apache Kafka has neither."""

import concurrent.futures
import pathlib
import select
import tempfile
import unittest

from harness.broker_process import Broker
from harness.cursor import Cursor
from harness.kafka_messages import alter_broker_config, create_topic
from harness.live_files import file_contents
from harness.polling import SECONDS_MAX, eventually
from harness.raw_connection import RawConnection
from harness.schema_client import request_frame
from harness.security.java_clients import java_clients
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, authenticate, handshake, log_in, plain
from harness.security.sasl_broker import PLAIN_MODULE, add_scram
from security.directory import add_to_sasldb, ldap_daemons

KEY = "muir.sasl.plain.verifier"
NETWORK_EXCEPTION, BROKER_RESOURCE = 13, 4
PASSWORDS = {"alice": "alice's secret", "probe": "probe's secret", "local": "local's secret in LDAP"}
OK = (0, "")
WRONG = (SASL_AUTHENTICATION_FAILED, "Authentication failed: Invalid username or password")
UNAVAILABLE = (NETWORK_EXCEPTION, "Authentication failed: credentials for user could not be verified. "
                                  "The directory is unavailable; try again later.")
BLOCKED_LOGINS = 20  # More than the broker has threads for verifiers or for other logins.


class PlainVerifier(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="verifier-")))
        cls.slapd, cls.saslauthd = map(cls.enterClassContext, ldap_daemons(cls.folder / "ldap", PASSWORDS))
        add_to_sasldb(cls.folder / "sasldb", "carol", "carol's secret")
        add_to_sasldb(cls.folder / "sasldb", "dave", "dave's secret", "-u", "example.com")
        cls.broker = cls.enterClassContext(cls.new_broker("shared"))

    @classmethod
    def new_broker(cls, name: str, settings: dict[str, str] | None = None) -> Broker:
        sasldb = {"": "sasldb", ".path": cls.folder / "sasldb"}
        probe = {".probe.user": "probe", ".probe.password": PASSWORDS["probe"]}
        listeners = {"LDAP": probe, "NO_PROBE": {".user.pattern": "(?s).*"}, "IMPATIENT": {".timeout.ms": 100}, "DB": sasldb,
                     "REALM": {**sasldb, ".realm": "example.com"}, "NO_DB": {**sasldb, ".path": cls.folder / "missing"}}
        broker = Broker(cls.folder / name, listeners=dict.fromkeys(listeners, "SASL_PLAINTEXT"), kind="muir", settings={
            **{f"listener.name.{listener.lower()}.{KEY}{key}": value
               for listener, keys in listeners.items() for key, value in keys.items()},
            KEY: "saslauthd", f"{KEY}.path": cls.saslauthd.address, f"{KEY}.timeout.ms": 600_000,
            "listener.name.ldap.plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_local="in the file";',
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256", "muir.authentication.timeout.ms": 600_000, "muir.shards": 1,
            "connection.failed.authentication.delay.ms": 0, **(settings or {})})
        broker.format_options = add_scram("SCRAM-SHA-256", "sam", "scrambled")
        return broker

    def connect(self, listener: str, broker: Broker | None = None) -> RawConnection:
        return self.enterContext(RawConnection((broker or self.broker).addresses[listener], SECONDS_MAX))

    def outcome(self, listener: str, user: str, password: str, mechanism: str = "PLAIN") -> tuple[int, str]:
        error, message, *_ = log_in(self.connect(listener), mechanism, user, password)
        return error, message or ""

    def begin_login(self, broker: Broker | None = None) -> RawConnection:
        """Sends alice's password, and does not wait for the response."""
        connection = self.connect("LDAP", broker)
        self.assertEqual(handshake(connection, "PLAIN")[0], 0)
        token = plain("alice", PASSWORDS["alice"])
        connection.send(request_frame("SaslAuthenticate", 1, 6, auth_bytes=token))
        return connection

    def test_a_user_of_ldap_logs_in(self) -> None:
        connection = self.connect("LDAP")
        self.assertEqual(log_in(connection, "PLAIN", "alice", PASSWORDS["alice"])[0], 0)
        self.assertEqual(create_topic(connection, "of-alice"), 0)

    def test_a_wrong_password_and_an_unknown_user_get_the_same_error(self) -> None:
        for listener in ("LDAP", "NO_PROBE", "DB"):
            for user in ("alice", "carol", "nobody"):
                self.assertEqual(self.outcome(listener, user, "wrong"), WRONG, (listener, user))
        self.assertEqual(self.outcome("LDAP", "alice", "")[0], SASL_AUTHENTICATION_FAILED)
        self.assertEqual(self.outcome("LDAP", "alice", "x" * 5000), WRONG)

    def test_a_user_of_the_jaas_configuration_has_no_second_password(self) -> None:
        self.assertEqual(self.outcome("LDAP", "local", "in the file"), OK)
        self.assertEqual(self.outcome("LDAP", "local", PASSWORDS["local"]), WRONG)

    def test_a_verified_user_cannot_become_another(self) -> None:
        connection = self.connect("LDAP")
        handshake(connection, "PLAIN")
        error, message, *_ = authenticate(connection, plain("alice", PASSWORDS["alice"], "local"))
        self.assertEqual(error, SASL_AUTHENTICATION_FAILED)
        self.assertIn("authorization id", message)

    def test_an_account_has_one_name_unless_the_pattern_allows_more(self) -> None:
        for user in ("ALICE", "alice@elsewhere"):
            self.assertEqual(self.outcome("NO_PROBE", user, PASSWORDS["alice"]), OK, user)
            self.assertEqual(self.outcome("LDAP", user, PASSWORDS["alice"]), WRONG, user)

    def test_no_pattern_lets_a_name_into_a_filter_or_a_log_line(self) -> None:
        for user in ("ali*", "alice)(uid=injected", "alic\\65", " alice", "alice ", "alice\ninjected"):
            self.assertEqual(self.outcome("NO_PROBE", user, PASSWORDS["alice"]), WRONG, user)
        for log in (self.broker.log, self.saslauthd.log, self.slapd.log):
            self.assertNotIn("injected", log.read_text())

    def test_a_stopped_directory_is_told_from_a_wrong_password_by_the_probe(self) -> None:
        self.slapd.stop()
        try:
            self.assertEqual(self.outcome("LDAP", "alice", PASSWORDS["alice"]), UNAVAILABLE)
            self.assertEqual(self.outcome("NO_PROBE", "alice", PASSWORDS["alice"]), WRONG)
        finally:
            self.slapd.start()
        self.assertEqual(self.outcome("LDAP", "alice", PASSWORDS["alice"]), OK)
        self.assertIn("the probe account is refused too", self.broker.log.read_text())
        self.assertIn("probe.user is not set for the listener no_probe", self.broker.log.read_text())

    def test_a_java_client_tries_again_until_saslauthd_is_back(self) -> None:
        settings = {"bootstrap.servers": self.broker.addresses["LDAP"], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
                    "sasl.jaas.config": f'{PLAIN_MODULE} required username="alice" password="{PASSWORDS["alice"]}";',
                    "default.api.timeout.ms": 120_000}

        def failures() -> int:
            return self.broker.log.read_text().count("cannot connect to saslauthd")

        self.saslauthd.stop()
        with concurrent.futures.ThreadPoolExecutor() as threads:
            try:
                self.assertEqual(self.outcome("NO_PROBE", "alice", PASSWORDS["alice"]), UNAVAILABLE)
                client = threads.submit(java_clients, self.folder / "java", {"alice": settings})
                eventually("three failures, or the end of the client", lambda: failures() >= 3 or client.done())
            finally:
                self.saslauthd.start()
            self.assertEqual(client.result(), {"alice": "ok"})

    def test_a_paused_directory_delays_no_other_client(self) -> None:
        self.slapd.pause()
        try:
            blocked = [self.begin_login() for _ in range(BLOCKED_LOGINS)]
            self.assertEqual(self.outcome("IMPATIENT", "alice", PASSWORDS["alice"]), UNAVAILABLE)
            self.assertEqual(self.outcome("LDAP", "sam", "scrambled", "SCRAM-SHA-256"), OK)
            self.assertEqual(self.outcome("LDAP", "local", "in the file"), OK)
            self.assertEqual(self.outcome("DB", "carol", "carol's secret"), OK)
            with RawConnection(self.broker.address, SECONDS_MAX) as connection:
                self.assertEqual(create_topic(connection, "meanwhile"), 0)
            self.assertEqual(select.select([one.socket for one in blocked], [], [], 0)[0], [])
        finally:
            self.slapd.resume()
        self.assertEqual([Cursor(one.receive()).take("ih")[1] for one in blocked], [0] * BLOCKED_LOGINS)

    def test_a_paused_directory_does_not_delay_the_shutdown(self) -> None:
        self.slapd.pause()
        self.addCleanup(self.slapd.resume)
        with self.new_broker("stopping") as broker:
            blocked = self.begin_login(broker)
            threads = pathlib.Path(f"/proc/{broker.process.pid}/task")
            eventually("the verifier has a thread", lambda: b"verifier\n" in file_contents(threads, "*/comm"))
        self.assertIsNone(blocked.receive())

    def test_users_of_sasldb_log_in_within_their_realm(self) -> None:
        self.assertEqual(self.outcome("DB", "carol", "carol's secret"), OK)
        self.assertEqual(self.outcome("REALM", "dave", "dave's secret"), OK)
        self.assertEqual(self.outcome("DB", "dave", "dave's secret"), WRONG)
        add_to_sasldb(self.folder / "sasldb", "erin", "added later")
        self.assertEqual(self.outcome("DB", "erin", "added later"), OK)

    def test_a_missing_sasldb_is_not_a_wrong_password(self) -> None:
        self.assertEqual(self.outcome("NO_DB", "carol", "carol's secret"), UNAVAILABLE)

    def test_clients_can_neither_read_the_probe_password_nor_change_the_verifier(self) -> None:
        with RawConnection(self.broker.address, SECONDS_MAX) as connection:
            resources = [{"resource_type": BROKER_RESOURCE, "resource_name": "1", "configuration_keys": None}]
            described = connection.call(request_frame("DescribeConfigs", 1, resources=resources, include_synonyms=True))
            alter_broker_config(connection, {f"listener.name.db.{KEY}.path": str(self.folder / "missing")}, "1")
        self.assertIn(b"probe.password", described)
        self.assertEqual(self.outcome("DB", "carol", "carol's secret"), OK)
        self.assertNotIn(b"'s secret", described + self.broker.log.read_bytes())

    def test_wrong_settings_stop_the_start(self) -> None:
        for key, value, error in (("", "ldap", "none, saslauthd, sasldb"), (".path", "mux", "must be the absolute path"),
                                  (".user.pattern", "(", "not a regular expression"), (".probe.user", "probe", "set together")):
            with self.assertRaisesRegex(RuntimeError, error):
                self.new_broker("wrong", {f"{KEY}{key}": value}).start()


if __name__ == "__main__":
    unittest.main()

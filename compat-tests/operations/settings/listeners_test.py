#!/usr/bin/env python3
# test compat/settings/listeners tier=deep seconds=400
# test compat/settings/listeners-of-kafka tier=deep seconds=600 cpus=1: BROKER_KIND=kafka {} LikeKafka
"""Adds and removes listeners of a running broker.  The class LikeKafka also passes with BROKER_KIND=kafka."""

import contextlib
import os
import pathlib
import socket
import ssl
import subprocess
import tempfile
import threading
import unittest
import urllib.request
from collections.abc import Iterator

from harness.broker_process import Broker
from harness.commands import must_muir
from harness.free_ports import free_ports
from harness.kafka_messages import alter_broker_config, create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection, accepts_connections
from harness.record_batch import record_batch
from harness.schema_client import call_once
from harness.security.certificates import Authority
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, log_in
from harness.security.sasl_broker import PLAIN_MODULE
from harness.strimzi_settings import read_server_config
from harness.tenants.hosting import Host
from operations.settings.changes import Changes, change
from operations.upgrade.installation import SECONDS_MAX, Installation
from operations.upgrade.upgrade_case import fetch_request, is_served

INVALID_REQUEST = 42
MAP = "listener.security.protocol.map"
LOGIN = {"sasl.enabled.mechanisms": "PLAIN", "plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_alice="wonder";'}


def new_address() -> str:
    return f"127.0.0.1:{free_ports(1)[0]}"


def of_listener(name: str, settings: dict[str, str]) -> dict[str, str]:
    return {f"listener.name.{name.lower()}.{key}": value for key, value in settings.items()}


def occupy(address: str) -> socket.socket:
    return socket.create_server(("127.0.0.1", int(address.split(":")[1])))


def formatted(folder: pathlib.Path) -> Broker:
    """Returns a broker with the advertised listeners PLAINTEXT and PUBLIC, and with SPARE, which is not advertised."""
    broker = Broker(folder, listeners={"PUBLIC": "PLAINTEXT", "SPARE": "PLAINTEXT"}, settings={"muir.shards": "3"})
    broker.format()
    broker.settings["advertised.listeners"] = f"PUBLIC://{broker.addresses['PUBLIC']},PLAINTEXT://{broker.address}"
    return broker


class ListenerCase(unittest.TestCase):
    folder: pathlib.Path
    authority: Authority
    key_store: dict[str, str]
    broker: Broker

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="listeners-")))
        cls.authority = Authority(cls.folder / "keys")
        cls.key_store = cls.authority.server("broker").key_settings("PKCS12")

    def static(self, key: str) -> str:
        return str((read_server_config(self.broker.file.read_text()) | self.broker.settings)[key])

    def listeners(self, without: str = "", **added: tuple[str, str]) -> dict[str, str]:
        """Returns the settings for the listeners of the file, and for `added`: a protocol and an address by name."""
        def kept(key: str) -> list[str]:
            return [entry for entry in self.static(key).split(",") if entry.split(":")[0] not in added]
        endpoints = [entry for entry in kept("listeners") if not entry.startswith(f"{without}:")]
        return {"listeners": ",".join(endpoints + [f"{name}://{address}" for name, (_, address) in added.items()]),
                MAP: ",".join(kept(MAP) + [f"{name}:{protocol}" for name, (protocol, _) in added.items()])}

    @contextlib.contextmanager
    def changed(self, settings: Changes) -> Iterator[None]:
        change(self.broker, settings)
        try:
            yield
        finally:
            change(self.broker, {"listeners": None, MAP: None})  # Kafka rejects the deletion of a key store.

    def connect(self, address: str, tls: ssl.SSLContext | None = None) -> RawConnection:
        eventually(lambda: f"{address} is open\n{self.broker.log_tail()}", lambda: accepts_connections(address))
        connection = self.enterContext(RawConnection(address, SECONDS_MAX))
        if tls:
            connection.socket = tls.wrap_socket(connection.socket, server_hostname="localhost")
        return connection

    def served(self, address: str, tls: ssl.SSLContext | None = None) -> RawConnection:
        connection = self.connect(address, tls)
        self.assertTrue(is_served(connection))
        return connection

    def tls(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.authority.certificate)

    def assert_closed(self, address: str, *connections: RawConnection) -> None:
        for connection in connections:
            self.assertIsNone(connection.receive())
        eventually(f"{address} is closed", lambda: not accepts_connections(address))

    def refusal(self, settings: Changes) -> str:
        error, message = alter_broker_config(self.connect(self.broker.address), dict(settings), "1")
        self.assertEqual(error, INVALID_REQUEST, settings)
        return message or ""

    def create_orders(self) -> None:
        connection = self.connect(self.broker.address)
        self.assertEqual(create_topic(connection, "orders", partitions=4), 0)
        eventually("the topic has a leader", lambda: produce(connection, "orders", 1, record_batch([b"first"], 1)).error == 0)


class LikeKafka(ListenerCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.broker = formatted(cls.folder / "broker")
        cls.addClassCleanup(cls.broker.kill)
        cls.broker.start()

    def test_an_added_listener_serves_requests_until_it_is_removed(self) -> None:
        address, other = new_address(), self.served(self.broker.address)
        self.create_orders()
        with self.changed(self.listeners(ADDED=("PLAINTEXT", address))):
            connections = [self.served(address) for _ in range(6)]
            self.assertEqual(produce(connections[0], "orders", 1, record_batch([b"second"], 1)).base_offset, 1)
            self.assertEqual(call_once(connections[0], "Metadata", 9, topics=[]).brokers, [])
            connections[1].send(fetch_request("orders", 600_000, 1))
        self.assert_closed(address, *connections)
        self.assertTrue(is_served(other))

    def test_an_added_listener_requires_tls_and_a_login(self) -> None:
        address = new_address()
        with self.changed(self.listeners(SECURE=("SASL_SSL", address)) | of_listener("SECURE", LOGIN | self.key_store)):
            self.assertFalse(is_served(self.connect(address, self.tls())))
            self.assertEqual(log_in(self.connect(address, self.tls()), "PLAIN", "alice", "wrong")[0], SASL_AUTHENTICATION_FAILED)
            connection = self.connect(address, self.tls())
            self.assertEqual(log_in(connection, "PLAIN", "alice", "wonder")[0], 0)
            self.assertTrue(is_served(connection))
        self.assert_closed(address, connection)

    def test_an_added_listener_verifies_clients_and_gets_a_new_certificate(self) -> None:
        address, client, context = new_address(), self.authority.issue("client", "/CN=client"), self.tls()
        context.load_cert_chain(client.certificate, client.key)

        def serial_number() -> str:
            return str(self.served(address, context).socket.getpeercert()["serialNumber"])
        settings = self.key_store | self.authority.trust_settings("PEM") | {"ssl.client.auth": "required"}
        with self.changed(self.listeners(MUTUAL=("SSL", address)) | of_listener("MUTUAL", settings)):
            first = serial_number()
            with contextlib.suppress(ssl.SSLError, ConnectionError):
                self.assertFalse(is_served(self.connect(address, self.tls())))
            change(self.broker, of_listener("MUTUAL", self.authority.server("renewed").key_settings("PKCS12")))
            eventually("the new certificate is served", lambda: serial_number() != first, pause=0.2)

    def test_a_listener_of_the_file_is_removed_and_comes_back(self) -> None:
        address = self.broker.addresses["SPARE"]
        connection = self.served(address)
        with self.changed(self.listeners(without="SPARE")):
            self.assert_closed(address, connection)
        self.served(address)

    def test_an_open_listener_keeps_its_address(self) -> None:
        moved, added = new_address(), new_address()
        with self.changed(self.listeners(SPARE=("PLAINTEXT", moved), LAST=("PLAINTEXT", added))):
            self.served(added)
            self.served(self.broker.addresses["SPARE"])
            self.assertFalse(accepts_connections(moved))

    def test_a_port_that_is_taken_disturbs_nothing(self) -> None:
        taken, free, other = new_address(), new_address(), self.served(self.broker.addresses["SPARE"])
        with occupy(taken), self.changed(self.listeners(TAKEN=("PLAINTEXT", taken), FREE=("PLAINTEXT", free))):
            self.served(free)
            self.assertTrue(is_served(other))

    def test_a_listener_without_its_key_store_stays_closed(self) -> None:
        address = new_address()
        settings = of_listener("BROKEN", self.key_store | {"ssl.keystore.location": str(self.folder / "missing.p12")})
        with self.changed(self.listeners(BROKEN=("SSL", address)) | settings):
            eventually("the failure is logged", lambda: "missing.p12" in self.broker.log.read_text())
            self.assertFalse(accepts_connections(address))

    def test_invalid_changes_are_rejected(self) -> None:
        added = self.listeners(ADDED=("PLAINTEXT", new_address()))
        for settings, message in (
            (self.listeners(without="PUBLIC"), "advertised.listeners listener names must be equal to or a subset of"),
            (self.listeners(without="CONTROLLER"), "controller.listener.names must contain at least one value appearing in"),
            ({"listeners": added["listeners"]}, "No security protocol defined for listener ADDED"),
            (self.listeners(ADDED=("PLAINTEXT", self.broker.address)), "the same port"),
            (self.listeners(ADDED=("OTHER", new_address())), "Invalid security protocol `OTHER`"),
            (self.listeners(SPARE=("SSL", self.broker.addresses["SPARE"])),
             "Security protocol cannot be updated for existing listener ListenerName(SPARE) for configuration"),
            (added | of_listener("SPARE", {"ssl.client.auth": "required"}),
             "for existing listener ListenerName(SPARE), restart broker or create a new listener for update for configuration"),
            ({"advertised.listeners": f"PLAINTEXT://{new_address()}"}, "Cannot update these configs dynamically"),
        ):
            with self.subTest(message):
                self.assertIn(message, self.refusal(settings))


class OfMuir(ListenerCase):
    def setUp(self) -> None:
        self.broker = formatted(self.folder / self.id())
        self.addCleanup(self.broker.kill)

    def tearDown(self) -> None:
        self.broker.stop()

    def restart(self) -> None:
        self.broker.stop()
        self.broker.start()

    def wait_for_log(self, text: str, count: int = 1) -> None:
        eventually(lambda: f"{text}\n{self.broker.log_tail()}", lambda: self.broker.log.read_text().count(text) >= count)

    def test_changes_survive_an_upgrade_in_place_and_a_restart(self) -> None:
        installation = self.enterContext(Installation(self.folder / "bin"))
        self.broker.start()
        plain, login, spare = new_address(), new_address(), self.broker.addresses["SPARE"]
        added = {"ADDED": ("PLAINTEXT", plain), "LOGIN": ("SASL_PLAINTEXT", login)}
        change(self.broker, self.listeners("SPARE", **added) | of_listener("LOGIN", LOGIN))
        kept = [self.served(plain), self.connect(login)]
        self.assertEqual(log_in(kept[1], "PLAIN", "alice", "wonder")[0], 0)
        installation.upgrade(self.broker)
        self.assertFalse(accepts_connections(spare))
        change(self.broker, self.listeners("", SPARE=("SSL", spare), **added) | of_listener("SPARE", self.key_store))
        self.served(spare, self.tls())
        installation.upgrade(self.broker)
        self.assertTrue(all(map(is_served, kept)))
        self.served(spare, self.tls())
        self.restart()
        self.served(plain)
        self.served(spare, self.tls())
        self.assertFalse(is_served(self.connect(login)))

    def test_librdkafka_uses_a_listener_that_a_restart_has_registered(self) -> None:
        del self.broker.settings["advertised.listeners"]
        self.broker.start()
        address = new_address()
        change(self.broker, self.listeners(SECURE=("SASL_SSL", address)) | of_listener("SECURE", LOGIN | self.key_store))
        self.broker.stop()
        self.broker.file.write_text(self.broker.file.read_text().replace("advertised.listeners=", "#"))
        self.broker.launch()
        self.connect(address)
        options = ("security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", "sasl.username=alice", "sasl.password=wonder",
                   f"ssl.ca.location={self.authority.certificate}", "ssl.endpoint.identification.algorithm=none")
        kcat = ["kcat", "-b", address, "-t", "orders", "-m", str(SECONDS_MAX), *(f"-X{option}" for option in options)]
        subprocess.run([*kcat, "-P"], input=b"hello\n", timeout=SECONDS_MAX, check=True)
        self.assertEqual(subprocess.check_output([*kcat, "-C", "-c1", "-q"], timeout=SECONDS_MAX), b"hello\n")

    def test_a_taken_port_does_not_stop_the_start_and_is_tried_again(self) -> None:
        address, admin = new_address(), new_address()
        self.broker.settings["muir.admin.listener"] = admin
        self.broker.start()
        settings = self.listeners(TAKEN=("PLAINTEXT", address), ADMIN=("PLAINTEXT", admin))
        with occupy(address):
            change(self.broker, settings)
            self.wait_for_log("Failed to add a listener listener=TAKEN")
            self.restart()
            self.wait_for_log("Failed to add a listener listener=TAKEN", 2)
        change(self.broker, settings)
        self.served(address)

    def test_listeners_that_contradict_the_file_leave_other_settings_in_force(self) -> None:
        self.broker.start()
        self.create_orders()
        change(self.broker, self.listeners(without="SPARE") | {"message.max.bytes": "100"})
        del self.broker.settings["advertised.listeners"]  # The file advertises SPARE.
        self.restart()
        self.wait_for_log("The dynamic listeners have no effect")
        connection, too_large = self.served(self.broker.addresses["SPARE"]), 10
        eventually("the limit holds", lambda: produce(connection, "orders", 1, record_batch([b"x" * 200], 1)).error == too_large)

    def test_the_health_check_does_not_need_a_removed_listener(self) -> None:
        advertised = self.broker.settings["advertised.listeners"] = f"PLAINTEXT://{self.broker.address}"
        self.broker.start()
        change(self.broker, self.listeners(without="PUBLIC"))
        self.assert_closed(self.broker.addresses["PUBLIC"])
        must_muir("health", self.broker.file, "--override", f"advertised.listeners={advertised}")

    def test_a_listener_is_not_opened_with_less_protection_than_it_asks_for(self) -> None:
        self.broker.settings |= {"config.providers": "env",
                                 "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"}
        self.broker.start()
        address = new_address()
        for count, (key, value) in enumerate((("principal.builder.class", "com.example.Builder"),
                                              ("oauthbearer.sasl.oauthbearer.expected.audience", "payments"),
                                              ("plain.sasl.jaas.config", f'{PLAIN_MODULE} required user_alice="${{env:HOME}}";')), 1):
            settings = self.listeners(LOGIN=("SASL_PLAINTEXT", address)) | of_listener("LOGIN", LOGIN | {key: value})
            self.assertIn(key, self.refusal(settings))
            # A controller stores settings of brokers without checking them.
            change(self.broker, settings, through=self.static("controller.quorum.bootstrap.servers"))
            self.wait_for_log("Failed to add a listener listener=LOGIN", count)
            self.assertFalse(accepts_connections(address))
            change(self.broker, dict.fromkeys(settings))

    def test_the_port_of_a_tenant_never_becomes_the_operators(self) -> None:
        host = Host(self.broker, **{"advertised.listeners": f"PLAINTEXT://{self.broker.address}"})
        self.broker.settings[MAP] += ",PUBLIC:PLAINTEXT,SPARE:PLAINTEXT"
        self.broker.start()
        host.create("one", "listeners=ONE")
        self.create_orders()
        tenant = self.enterContext(contextlib.closing(host.client("ONE")))
        tenant.until(lambda _: True, "Metadata", 9, topics=None)
        self.assertNotEqual(alter_broker_config(tenant.connection, {**self.listeners(OWN=("PLAINTEXT", new_address()))}, "1")[0], 0)
        renamed = self.listeners(without="ONE", OTHER=("PLAINTEXT", host.addresses["ONE"]))
        self.assertIn("muir.tenants.listeners names ONE", self.refusal(renamed))
        change(self.broker, renamed, through=self.static("controller.quorum.bootstrap.servers"))
        self.wait_for_log("Failed to add a listener listener=OTHER")
        self.restart()
        self.assertEqual(tenant.until(lambda _: True, "Metadata", 9, topics=None).topics, [])

    def test_adding_and_removing_under_load_leaks_nothing(self) -> None:
        address, admin, stop = new_address(), new_address(), threading.Event()
        self.broker.settings |= {"muir.admin.listener": admin, "max.connections": "40", "muir.ssl.files.check.interval.ms": "1",
                                 **self.key_store}
        self.broker.start()
        self.create_orders()

        def sockets() -> int:
            count = 0
            for descriptor in pathlib.Path(f"/proc/{self.broker.process.pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    count += os.readlink(descriptor).startswith("socket:")
            return count

        def metrics() -> bytes:
            with urllib.request.urlopen(f"http://{admin}/metrics", timeout=SECONDS_MAX) as response:
                return bytes(response.read())

        def write(partition: int) -> None:
            while not stop.wait(0.002):
                with contextlib.suppress(OSError), RawConnection(address) as connection:
                    while produce(connection, "orders", partition, record_batch([b"x"], 1)) and not stop.is_set():
                        pass
        before = sockets()
        writers = [threading.Thread(target=write, args=(partition,), daemon=True) for partition in (1, 2)]
        for writer in writers:
            writer.start()
        for turn in range(int(os.environ.get("LISTENER_TURNS", "20"))):
            tls = self.tls() if turn % 2 else None
            with self.changed(self.listeners("", **{f"TURN{turn // 2}": ("SSL" if tls else "PLAINTEXT", address)})):
                connections = [self.served(address, tls) for _ in range(4)]
                self.assertTrue(turn > 0 or b'listener="TURN0"' in metrics())
            self.assert_closed(address, *connections)
        stop.set()
        for writer in writers:
            writer.join()
        eventually("the sockets are closed", lambda: sockets() <= before)
        eventually("the metrics are removed", lambda: b'listener="TURN' not in metrics())


if __name__ == "__main__":
    unittest.main()

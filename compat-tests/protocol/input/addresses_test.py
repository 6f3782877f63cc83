#!/usr/bin/env python3
# test compat/addresses tier=deep seconds=240
"""What a broker listens on, and what it tells clients to connect to, for each way to write a listener."""

import os
import socket
import subprocess
import tempfile
import unittest

from harness import private_machine
from harness.broker_process import Broker, command_of, default_kind, die_with_parent
from harness.raw_connection import RawConnection
from harness.schema_client import call_once

SECONDS_MAX = 90
PORT = 23070
HOSTS = ["127.0.0.1 localhost", "::1 localhost ip6-localhost", "127.0.1.1 kafka1.example.com kafka1"]
IPV4, IPV6 = "127.0.0.1", "::1"


class ReachedAt(Broker):
    """A broker that is ready when it answers at `reached_at`, whatever it advertises."""

    reached_at = f"{IPV4}:{PORT}"

    @property
    def address(self) -> str:
        return self.reached_at


def answers(host: str, port: int = PORT) -> bool:
    try:
        socket.create_connection((host, port), timeout=5).close()
    except ConnectionRefusedError:
        return False
    return True


def advertised(address: str) -> tuple[str, int]:
    """(host, port) of the only broker, as Metadata says it."""
    with RawConnection(address) as connection:
        brokers = call_once(connection, "Metadata", 1, topics=[]).brokers
    assert len(brokers) == 1, len(brokers)
    return brokers[0].host, brokers[0].port


class Addresses(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="addresses-")
        self.addCleanup(folder.cleanup)
        self.broker = ReachedAt(folder.name)
        self.addCleanup(self.broker.kill)

    def listen(self, listener: str, **settings: str) -> list[str]:
        """Formats, and gives the command that starts a broker with this listener."""
        self.broker.format()
        lines = self.broker.file.read_text().splitlines()
        controller = next(line for line in lines if line.startswith("listeners=")).split(",")[1]
        changed = {"listeners": f"{listener},{controller}", "advertised.listeners": None, **settings}
        kept = [line for line in lines if line.split("=")[0] not in changed]
        kept += [f"{key}={value}" for key, value in changed.items() if value is not None]
        self.broker.file.write_text("\n".join(kept) + "\n")
        return [*command_of(self.broker.kind)[1], str(self.broker.file)]

    def refusal(self, command: list[str]) -> str:
        done = subprocess.run(command, cwd=self.broker.directory, capture_output=True, text=True, timeout=SECONDS_MAX)
        self.assertGreater(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_a_listener_takes_the_families_that_java_takes(self) -> None:
        for host, families, name in (
                ("localhost", [IPV4], "localhost"),
                ("", [IPV4, IPV6], "kafka1.example.com"),
                ("[::]", [IPV4, IPV6], "::"),
                ("[::1]", [IPV6], "::1"),
                ("[::ffff:127.0.0.1]", [IPV4], "::ffff:127.0.0.1"),
        ):
            with self.subTest(host=host):
                self.listen(f"PLAINTEXT://{host}:{PORT}")
                self.broker.reached_at = f"{families[0]}:{PORT}"
                self.broker.start()
                self.assertEqual([family for family in (IPV4, IPV6) if answers(family)], families)
                self.assertEqual(advertised(self.broker.reached_at), (name, PORT))
                self.broker.stop()
                self.broker.file.unlink()
                subprocess.run(["rm", "-r", str(self.broker.data)], check=True)

    def test_an_address_to_advertise_need_not_resolve_here(self) -> None:
        self.listen(f"PLAINTEXT://0.0.0.0:{PORT}", **{"advertised.listeners": "PLAINTEXT://outside.invalid:4711"})
        self.broker.start()
        self.assertTrue(answers(IPV4) and answers(IPV6))
        self.assertEqual(advertised(self.broker.reached_at), ("outside.invalid", 4711))

    def test_every_interface_is_no_address_to_advertise(self) -> None:
        command = self.listen(f"PLAINTEXT://0.0.0.0:{PORT}")
        self.assertIn("nonroutable meta-address 0.0.0.0", self.refusal(command))

    def test_port_0_is_a_free_port_that_is_advertised(self) -> None:
        command = self.listen(f"PLAINTEXT://{IPV4}:0")
        controller = int(self.broker.file.read_text().split("bootstrap.servers=")[1].split()[0].rsplit(":", 1)[1])
        with subprocess.Popen(command, cwd=self.broker.directory, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT,
                              preexec_fn=die_with_parent) as process:
            while not (ports := private_machine.listening_ports() - {controller}):
                self.assertIsNone(process.poll())
            port = ports.pop()
            while True:
                try:
                    self.assertEqual(advertised(f"{IPV4}:{port}"), (IPV4, port))
                    break
                except AssertionError as early:  # It listens, and is not registered yet.
                    if early.args != (0,):
                        raise
            process.terminate()

    def test_an_unknown_host_name_is_named_as_such(self) -> None:
        text = self.refusal(self.listen(f"PLAINTEXT://no-such-host.invalid:{PORT}"))
        self.assertIn(f"no-such-host.invalid:{PORT}", text)
        self.assertRegex(text, "does not resolve|Unresolved address")

    def test_an_unknown_host_with_a_limit_of_its_own_stops_the_start(self) -> None:
        command = self.listen(f"PLAINTEXT://:{PORT}", **{"max.connections.per.ip.overrides": "no-such-host.invalid:3"})
        self.assertIn("no-such-host.invalid", self.refusal(command))

    def test_the_other_family_of_a_port_may_be_another_listener(self) -> None:
        protocols = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT,CONTROLLER:PLAINTEXT"}
        self.listen(f"PLAINTEXT://{IPV4}:{PORT},OTHER://[{IPV6}]:{PORT}", **protocols)
        self.broker.start()
        self.assertEqual(advertised(f"{IPV4}:{PORT}"), (IPV4, PORT))
        self.assertEqual(advertised(f"{IPV6}:{PORT}"), (IPV6, PORT))

    @unittest.skipUnless(default_kind() == "muir", "a JVM looks for IPv6 in its own way")
    def test_without_ipv6_every_interface_is_those_of_ipv4(self) -> None:
        for host in ("", "0.0.0.0"):
            with self.subTest(host=host):
                name = {"advertised.listeners": f"PLAINTEXT://{IPV4}:{PORT}"}
                command = self.listen(f"PLAINTEXT://{host}:{PORT}", **name)
                with subprocess.Popen(command, cwd=self.broker.directory, stdout=subprocess.PIPE, text=True,
                                      preexec_fn=private_machine.forget_ipv6) as process:
                    seen = []
                    for line in process.stdout:
                        seen.append(line)
                        if "Kafka Server started" in line:
                            break
                    self.assertTrue(answers(IPV4), "".join(seen))
                    process.terminate()
                    process.communicate()
                self.assertEqual(process.returncode, 0)
                self.broker.file.unlink()
                subprocess.run(["rm", "-r", str(self.broker.data)], check=True)

    @unittest.skipUnless(default_kind() == "muir", "Apache Kafka does not start")
    def test_a_machine_that_does_not_know_itself_advertises_its_host_name(self) -> None:
        private_machine.be("kafka9", HOSTS)
        self.addCleanup(private_machine.be, "kafka1", HOSTS)
        self.listen(f"PLAINTEXT://:{PORT}")
        self.broker.start()
        self.assertEqual(advertised(self.broker.reached_at), ("kafka9", PORT))
        self.assertIn("does not resolve: set advertised.listeners", self.broker.log.read_text())


if __name__ == "__main__":
    private_machine.enter()
    private_machine.be("kafka1", HOSTS)
    os.environ.setdefault("RES_OPTIONS", "timeout:1 attempts:1")
    unittest.main()

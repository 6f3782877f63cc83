#!/usr/bin/env python3
# test compat/settings-files tier=deep seconds=240
"""server.properties and JAAS files as people, editors and templates leave them.

Each is read as Apache Kafka reads it, or refused with one line that names the file and the cause.
"""

import os
import pathlib
import subprocess
import tempfile
import unittest

from harness.broker_process import Broker, command_of, default_kind, new_cluster_id
from harness.raw_connection import RawConnection
from harness.security.raw_login import log_in

SECONDS_MAX = 60
OURS = default_kind() == "muir"
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule"
PROTOCOLS = "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,"
# What a JVM reads of its own accord; KAFKA_OPTS is read by Kafka's scripts, which do not run here.
JVM_OPTIONS = "KAFKA_OPTS" if OURS else "JDK_JAVA_OPTIONS"


class SettingsFiles(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.TemporaryDirectory(prefix="settings-")
        self.directory = pathlib.Path(self.folder.name)
        self.broker = Broker(self.folder.name)
        self.addCleanup(self.folder.cleanup)
        self.addCleanup(self.broker.kill)

    def add_lines(self, *lines: bytes) -> None:
        self.broker.file.write_bytes(self.broker.file.read_bytes() + b"\n".join(lines) + b"\n")

    def ask_for_logins(self, *lines: bytes) -> None:
        """Makes the broker's listener one for PLAIN."""
        self.broker.format()
        self.add_lines(PROTOCOLS.encode(), b"sasl.enabled.mechanisms=PLAIN", b"sasl.mechanism.inter.broker.protocol=PLAIN",
                       *lines)

    def logs_in(self, user: str, password: str) -> bool:
        with RawConnection(self.broker.address) as connection:
            answer = log_in(connection, "PLAIN", user, password)
            return answer is not None and answer[0] == 0

    def test_letters_of_passwords_are_read_as_in_java(self) -> None:
        users = (b'user_latin="p\xe4w" user_utf="p\xc3\xa4w" user_escaped="p\\u00e4w" user_octal="p\\\\344w" '
                 b'user_euro="\\u20ac" user_j\xf6rg="x"')
        self.ask_for_logins(b"listener.name.plaintext.plain.sasl.jaas.config=" + PLAIN_MODULE.encode() +
                            b' required username="admin" password="a" user_admin="a" ' + users + b";")
        self.broker.start()
        for user, password in {"latin": "päw", "utf": "pÃ¤w", "escaped": "päw", "octal": "päw", "euro": "€",
                               "jörg": "x"}.items():
            with self.subTest(user=user):
                self.assertTrue(self.logs_in(user, password))
        self.assertFalse(self.logs_in("utf", "päw"))
        if OURS:
            log = self.broker.log.read_text()
            self.assertIn("ASCII characters in listener.name.plaintext.plain.sasl.jaas.config.", log)
            self.assertNotIn("user_latin", log)

    def start_with_jaas_file(self, text: str) -> None:
        path = self.directory / "jaas.conf"
        path.write_bytes(text.encode())
        os.environ[JVM_OPTIONS] = f"-Dcompany=example -Djava.security.auth.login.config={path}"
        self.addCleanup(os.environ.pop, JVM_OPTIONS)
        self.broker.start()

    def test_the_jaas_file_has_the_users(self) -> None:
        self.ask_for_logins()
        self.start_with_jaas_file(
            f'KafkaServer {{\r\n  {PLAIN_MODULE} required\r\n  username="admin"\r\n  password="a" // of this broker\r\n'
            '  user_admin="a" user_alice="pä\\"w" user_bob="${company}";\r\n};\r\n'
            "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=z password=z; };\r\n")
        self.assertTrue(self.logs_in("alice", 'pä"w'))
        self.assertTrue(self.logs_in("bob", "example"))
        self.assertFalse(self.logs_in("z", "z"))

    def test_the_section_of_a_listener_counts_before_the_general_one(self) -> None:
        self.ask_for_logins()
        options = 'required username="admin" password="a" user_admin="a"'
        self.start_with_jaas_file(f'KafkaServer {{ {PLAIN_MODULE} {options} user_alice="general"; }};\n'
                                  f'plaintext.KafkaServer {{ {PLAIN_MODULE} {options} user_alice="own"; }};\n')
        self.assertTrue(self.logs_in("alice", "own"))
        self.assertFalse(self.logs_in("alice", "general"))

    def test_the_key_counts_before_the_jaas_file(self) -> None:
        options = f'{PLAIN_MODULE} required username="admin" password="a" user_admin="a"'
        self.ask_for_logins(f'listener.name.plaintext.plain.sasl.jaas.config={options} user_alice="key";'.encode())
        self.start_with_jaas_file(f'KafkaServer {{ {options} user_alice="file"; }};\n')
        self.assertTrue(self.logs_in("alice", "key"))

    def test_maps_may_end_with_a_comma(self) -> None:
        self.broker.format()
        self.add_lines(b"listener.security.protocol.map=PLAINTEXT:PLAINTEXT , CONTROLLER:PLAINTEXT , ",
                       b"max.connections.per.ip.overrides=127.0.0.1:50,")
        self.broker.start()

    def test_a_file_of_windows_is_read_like_any(self) -> None:
        self.broker.format()
        text = b"\xef\xbb\xbf# Notepad\n\n" + self.broker.file.read_bytes()
        self.broker.file.write_bytes(text.replace(b"\n", b"\r\n"))
        self.broker.start()

    def refusal_of(self, command: list[str]) -> str:
        done = subprocess.run(command, cwd=self.folder.name, capture_output=True, text=True, timeout=SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        lines = (done.stdout + done.stderr).splitlines()
        if OURS:
            self.assertEqual(len(lines), 1, lines)
        return "\n".join(lines)

    def test_each_refusal_names_the_file_and_the_cause(self) -> None:
        self.broker.format()
        text = self.broker.file.read_bytes()
        forms = {
            "utf-16.properties": (text.decode().encode("utf-16"), "UTF-16"),
            "utf-16-without-mark.properties": (text.decode().encode("utf-16-le"), "UTF-16"),
            "mark.properties": (b"\xef\xbb\xbf" + text, "byte-order mark"),
            "empty.properties": (b"", "no settings"),
            "comments.properties": (b"# process.roles=broker\n\n", "no settings"),
            "zookeeper.properties": (b"broker.id=0\nzookeeper.connect=localhost:2181\n", "ZooKeeper"),
            "other.properties": (b"node.id=1\n", "process.roles"),
            "escape.properties": (text + b"broker.rack=\\u12\n", "line"),
        }
        for name, (content, cause) in forms.items():
            (self.directory / name).write_bytes(content)
            self.check_refusals(name, cause)
        (self.directory / "folder.properties").mkdir()
        self.check_refusals("folder.properties", "directory")
        self.check_refusals("missing.properties", "No such file")
        self.check_refusals("/dev/null", "no settings")

    @unittest.skipUnless(OURS, "Apache Kafka says it with a stack")
    def test_keys_that_name_files_say_what_is_there_instead(self) -> None:
        self.broker.format()
        folder, empty = self.directory / "folder", self.directory / "empty"
        folder.mkdir()
        empty.write_bytes(b"")
        listener = "listeners=SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0"
        tls = [listener, "listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT", "security.inter.broker.protocol=SSL",
               "advertised.listeners=SSL://127.0.0.1:9092", "ssl.keystore.password=x"]
        for settings, file, cause in (([*tls, f"ssl.keystore.location={folder}"], folder, "it is a directory"),
                                      ([*tls, f"ssl.keystore.location={empty}"], empty, "the file is empty"),
                                      ([*tls, f"ssl.keystore.location={empty}x"], f"{empty}x", "No such file"),
                                      ([f"log.dirs={empty}"], empty, "not a directory")):
            with self.subTest(cause):
                command = [*command_of("muir")[1], str(self.broker.file)]
                for setting in settings:
                    command += ["--override", setting]
                done = subprocess.run(command, cwd=self.folder.name, capture_output=True, text=True, timeout=SECONDS_MAX,
                                      check=False)
                self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
                self.assertEqual(len(done.stderr.splitlines()), 1, done.stderr)
                self.assertIn(str(file), done.stderr)
                self.assertIn(cause, done.stderr)

    def check_refusals(self, name: str, cause: str) -> None:
        formats, runs = command_of(self.broker.kind)
        for command in ([*runs, name], [*formats, "--standalone", "-t", new_cluster_id(), "-c", name]):
            with self.subTest(file=name, command=command[1]):
                said = self.refusal_of(command)
                if OURS:
                    self.assertIn(name, said)
                    self.assertIn(cause, said)


@unittest.skipUnless(OURS, "Apache Kafka has one reading only")
class DirectoriesOfTheFirstRelease(unittest.TestCase):
    """It read server.properties as UTF-8, and so a log directory with other letters than ASCII has another name."""

    def setUp(self) -> None:
        self.folder = tempfile.TemporaryDirectory(prefix="letters-")
        self.addCleanup(self.folder.cleanup)
        self.broker = Broker(self.folder.name)
        self.addCleanup(self.broker.kill)
        self.broker.data = self.broker.directory / "größe"
        self.broker.format()  # Writes the file as UTF-8.
        self.kafkas = self.broker.directory / "größe".encode().decode("latin-1")

    def format_again(self) -> str:
        command = [*command_of("muir")[0], "--standalone", "-g", "-t", self.cluster_id(), "-c", str(self.broker.file)]
        return subprocess.run(command, capture_output=True, text=True, timeout=SECONDS_MAX, check=True).stderr

    def cluster_id(self) -> str:
        for directory in (self.broker.data, self.kafkas):
            if directory.exists():
                for line in (directory / "meta.properties").read_text().splitlines():
                    if line.startswith("cluster.id="):
                        return line.removeprefix("cluster.id=")
        raise AssertionError("no log directory is formatted")

    def test_a_new_directory_has_the_name_that_kafka_gives_it(self) -> None:
        self.assertTrue(self.kafkas.exists())
        self.assertFalse(self.broker.data.exists())
        self.broker.start()

    def test_a_directory_that_is_there_stays_in_use(self) -> None:
        self.kafkas.rename(self.broker.data)
        self.assertIn(str(self.broker.data), self.format_again())
        self.broker.start()
        self.assertFalse(self.kafkas.exists())
        self.assertIn("because this log directory exists", self.broker.log.read_text())

    def test_two_directories_are_one_too_many(self) -> None:
        self.broker.data.mkdir()
        (self.broker.data / "meta.properties").write_bytes((self.kafkas / "meta.properties").read_bytes())
        with self.assertRaisesRegex(RuntimeError, "both are formatted"):
            self.broker.start()

    def test_the_encoding_key_asks_for_the_old_reading(self) -> None:
        self.kafkas.rename(self.broker.data)
        self.broker.settings = {"muir.properties.encoding": "UTF-8"}
        self.broker.start()
        self.assertNotIn("ASCII", self.broker.log.read_text())


if __name__ == "__main__":
    unittest.main()

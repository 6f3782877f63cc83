#!/usr/bin/env python3
# test compat/client-settings tier=deep seconds=120
"""`--command-config` takes the client settings of Kafka's tools, in every form that those take."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from harness.broker_process import muir_program
from harness.free_ports import free_ports
from harness.security.sasl_broker import PASSWORD, PLAIN_MODULE, SCRAM_MODULE, SaslBroker

SECONDS_MAX = 60
DENIED, UNKNOWN = 1, 2
LOGIN = f'{PLAIN_MODULE} required username="alice" password="{PASSWORD}";'
SETTINGS = f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={LOGIN}\n"
BROKER_LINES = ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:ANONYMOUS;User:alice;User:jürgen"]


class ClientSettings(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = tempfile.TemporaryDirectory(prefix="client-settings-")
        cls.broker = SaslBroker(cls.folder.name, "muir", lines=BROKER_LINES)
        cls.broker.start()

    @classmethod
    def tearDownClass(cls) -> None:
        cls.broker.kill()
        cls.folder.cleanup()

    def explain(self, settings: str | bytes | pathlib.Path, servers: str = "", options: str = "") -> tuple[int, str]:
        """(exit code, what was printed) of a command that logs in."""
        file = settings
        if not isinstance(settings, pathlib.Path):
            file = pathlib.Path(self.folder.name) / "client.properties"
            file.write_bytes(settings.encode() if isinstance(settings, str) else settings)
        command = [muir_program(), "acl", "explain", "--bootstrap-server", servers or self.broker.sasl_address, "--principal",
                   "User:bob", "--operation", "Read", "--resource", "topic:t", "--command-config", str(file)]
        done = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS_MAX, check=False,
                              env={**os.environ, "KAFKA_OPTS": options})
        return done.returncode, done.stdout + done.stderr

    def check_works(self, name: str, settings: str | bytes, servers: str = "", options: str = "") -> None:
        with self.subTest(name):
            status, said = self.explain(settings, servers, options)
            self.assertEqual(status, DENIED, said)
            self.assertIn("DENIED: User:bob may not READ", said)

    def test_forms_that_mean_the_same(self) -> None:
        forms = {
            "as documented": SETTINGS,
            "blanks at the ends": SETTINGS.replace("\n", "  \n"),
            "line ends of Windows": SETTINGS.replace("\n", "\r\n"),
            "letter case": SETTINGS.replace("SASL_PLAINTEXT", "sasl_plaintext"),
            "a comment behind a byte-order mark": "\ufeff# Notepad\r\n" + SETTINGS,
            "keys that others read": SETTINGS + "client.id=x\nbootstrap.servers=nowhere:1\nno.such.key=1\n",
            "colons and continued lines": SETTINGS.replace("=SASL", ": SASL").replace(" required", " \\\n  required"),
            "SCRAM": SETTINGS.replace(PLAIN_MODULE, SCRAM_MODULE).replace("=PLAIN", "=SCRAM-SHA-256"),
        }
        for name, settings in forms.items():
            self.check_works(name, settings)

    def test_any_bootstrap_server_will_do(self) -> None:
        (closed,) = free_ports(1)
        for servers in (f"127.0.0.1:{closed},{self.broker.sasl_address}", f"{self.broker.sasl_address} , 127.0.0.1:{closed}",
                        f"{self.broker.sasl_address},", f"SASL_PLAINTEXT://{self.broker.sasl_address}"):
            self.check_works(servers, SETTINGS, servers)

    def test_the_login_may_stand_in_the_jaas_file(self) -> None:
        jaas = pathlib.Path(self.folder.name) / "jaas.conf"
        jaas.write_text(f"KafkaServer {{ {PLAIN_MODULE} required username=other password=x; }};\nKafkaClient {{ {LOGIN} }};\n")
        self.check_works("KafkaClient", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n",
                         options=f"-Djava.security.auth.login.config={jaas}")

    def test_each_refusal_names_the_file_and_the_cause(self) -> None:
        folder = pathlib.Path(self.folder.name)
        forms = {
            folder: "directory",
            folder / "missing": "No such file",
            folder / "utf-16": "UTF-16",
            folder / "mark": "byte-order mark",
            folder / "protocol": "security.protocol",
        }
        (folder / "utf-16").write_bytes(SETTINGS.encode("utf-16"))
        (folder / "mark").write_bytes(b"\xef\xbb\xbf" + SETTINGS.encode())
        (folder / "protocol").write_text("security.protocol=TLS\n")
        for file, cause in forms.items():
            with self.subTest(cause):
                status, said = self.explain(file)
                self.assertEqual(status, UNKNOWN, said)
                self.assertIn(str(file), said)
                self.assertIn(cause, said)
                self.assertEqual(len(said.splitlines()), 1, said)


if __name__ == "__main__":
    unittest.main()

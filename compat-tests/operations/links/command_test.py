#!/usr/bin/env python3
# test compat/links/command tier=deep seconds=900
"""Shows the output, the exit codes and the client files of `muir link`, Ctrl-C, and a command that attaches to a switch."""

import signal
import subprocess
import unittest

from harness.broker_process import die_with_parent, muir_program
from harness.cluster.link_side import SECONDS_MAX
from harness.freezing import freeze
from harness.links import Linked
from harness.polling import eventually
from harness.security.authorization_server import AuthorizationServer
from harness.security.certificate_maker import CertificateMaker
from operations.links.scripted_clients import Producer

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
LONG_SWITCH = ("--yes", "--no-proxy", "--watch", "600000")


class Command(unittest.TestCase):
    """Each test has its own link, which copies the topic of its name."""

    linked: Linked
    maker: CertificateMaker
    secure: str
    oauth: AuthorizationServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.linked = linked = Linked()
        cls.maker = maker = CertificateMaker(linked.folder / "certificates")
        maker.make("both", "/CN=both", extensions=["subjectAltName=IP:127.0.0.1"])
        cls.oauth = oauth = AuthorizationServer(linked.folder)
        cls.addClassCleanup(oauth.close)
        linked.destination.nodes[0].settings["muir.links.allowed.urls"] = f"{oauth.url}/token"
        cls.secure, = linked.source.add_listener("SECURE", "SASL_SSL").values()
        linked.source.nodes[0].settings |= {
            "ssl.keystore.type": "PEM", "ssl.keystore.location": str(maker.with_key("both")), "ssl.truststore.type": "PEM",
            "ssl.truststore.location": str(maker.path("both")), "listener.name.secure.ssl.client.auth": "required",
            "listener.name.secure.sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url": f"{oauth.url}/jwks",
            "sasl.oauthbearer.expected.audience": oauth.issuer.AUDIENCE, "sasl.oauthbearer.expected.issuer": oauth.issuer.URL,
            "listener.name.secure.oauthbearer.sasl.server.callback.handler.class": f"{OAUTH}ValidatorCallbackHandler",
            "listener.name.secure.oauthbearer.sasl.jaas.config": f"{OAUTH}LoginModule required;",
            "listener.name.secure.plain.sasl.jaas.config": rf'{PLAIN} user_java="s3cret" user_native="s3\\cret";'}
        cls.enterClassContext(linked)

    def setUp(self) -> None:
        self.name = self.linked.name = self.id().rsplit("_", 1)[1]
        self.linked.source.create_topic(self.name)
        self.linked.source.produce(self.name, [b"one"])
        self.addCleanup(self.linked.try_link, "delete", "--with-copies", "--yes")

    def expect(self, code: int, pattern: str, verb: str, *arguments: str) -> str:
        done = self.linked.try_link(verb, *arguments)
        output = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, output)
        self.assertRegex(output, pattern)
        self.assertNotRegex(output, "cret|PRIVATE KEY|\x1b")
        return output

    def create(self, settings: dict[str, str] | None = None) -> None:
        self.expect(0, "Created the link", "create", *self.linked.definition({"topics": self.name, **(settings or {})}))
        self.expect(0, rf"\n{self.name} +1 +\d records", "status", "--wait")

    def begin(self, awaited: str, verb: str, *arguments: str) -> "subprocess.Popen[str]":
        """Returns a running command after it has printed `awaited` as its progress."""
        log = self.linked.folder / "progress"
        log.unlink(missing_ok=True)
        with log.open("w") as errors:
            command = self.enterContext(subprocess.Popen(
                [muir_program(), "link", verb, self.name, "-b", self.linked.destination.bootstrap, *arguments],
                stdout=subprocess.PIPE, stderr=errors, text=True, preexec_fn=die_with_parent))
        self.addCleanup(command.kill)
        eventually(lambda: f"{awaited} in {log.read_text()}", lambda: awaited in log.read_text(), SECONDS_MAX)
        return command

    def finish(self, command: "subprocess.Popen[str]", code: int, pattern: str) -> None:
        self.assertRegex(command.communicate(timeout=SECONDS_MAX)[0], pattern)
        self.assertEqual(command.returncode, code)

    def test_errors_name_the_mistakes(self) -> None:
        self.expect(1, '"RESOURCE_NOT_FOUND"', "status", "--json")
        self.expect(2, "Give --source", "create")
        self.expect(2, "Give --set", "alter")
        self.expect(2, "absent", "create", "--source-config", str(self.linked.folder / "absent"))
        self.expect(1, r"did you mean topics\?", "create", *self.linked.definition({"topic": "a"}))
        self.linked.destination.create_topic(self.name)
        self.expect(4, "error +name-taken +mistakes", "check", *self.linked.definition({"topics": self.name}))
        self.expect(1, "was not created", "create", *self.linked.definition())
        self.assertEqual(self.linked.destination.muir("link", "status"), "The cluster has no links.\n")

    def test_nothing_changes_without_confirmation(self) -> None:
        self.create({"groups.exclude": "a\x1bc"})
        for verb in "switch", "failover", "delete":
            self.expect(2, "(?s)Cluster: .*Add --yes", verb)
        self.expect(0, r"(?s)Phase: +copying.*a\\u001bc", "status")
        self.expect(0, "is paused", "pause")
        self.expect(1, "is paused", "status", "--wait")
        self.assertRegex(self.linked.destination.muir("link", "status"), "confirmation +paused")
        self.expect(0, "is copying", "resume")
        self.expect(1, "was cancelled.*No proxy follows", "switch", "--yes")
        self.expect(1, "--with-copies", "delete", "--yes")
        self.expect(0, "Deleted the link", "delete", "--yes", "--with-copies")

    def test_brokers_need_no_copy_of_pem_files(self) -> None:
        file, pem = self.linked.folder / "client.properties", self.linked.folder / "client.pem"
        native = (f"sasl.mechanisms=PLAIN\nsasl.username=native\nsasl.password=s3\\cret\nssl.ca.location={pem}\n"
                  f"ssl.certificate.location={pem}\nssl.key.location={pem}\n")
        java = (f'sasl.mechanism=PLAIN\nsasl.jaas.config={PLAIN} \\\n  username="java" password="s3cret";\n'
                f"ssl.truststore.type=PEM\nssl.truststore.location={pem}\nssl.keystore.type=PEM\nssl.keystore.location={pem}\n")
        for verb, keys in ("create", native), ("alter", java):
            pem.write_text(self.maker.path("both", "both").read_text())
            file.write_text(f"bootstrap.servers={self.secure}\nsecurity.protocol=SASL_SSL\nacks=all\n{keys}")
            self.expect(0, "no effect on this command: acks\n", verb, "--source-config", str(file), "--set", f"topics={self.name}")
            pem.unlink()
            self.expect(0, "Found no error", "check")
            self.expect(0, r'"source.ssl.keystore.key":"\[hidden\]"', "status", "--json")
        self.linked.wait_until_copied(self.name)
        file.write_text(f"security.protocol=SSL\nssl.truststore.location={file}.jks\n")
        self.expect(1, "ssl.truststore.location must exist .* on every broker", "check", "--source-config", str(file),
                    "--source", self.secure)
        file.write_text(f"bootstrap.servers={self.linked.source.bootstrap}\n")
        self.assertEqual(self.linked.link("alter", "--source-config", str(file))["settings"].keys(), {"source.bootstrap.servers", "topics"})

    def test_a_file_of_librdkafka_with_oidc(self) -> None:
        keys = {"method": "oidc", "client.id": "mover", "client.secret": "s3cret", "token.endpoint.url": f"{self.oauth.url}/token"}
        file = self.linked.folder / "oidc.conf"
        file.write_text("security.protocol=sasl_ssl\nsasl.mechanisms=OAUTHBEARER\n"
                        + "".join(f"ssl.{key}.location={self.maker.path('both', 'both')}\n" for key in ("ca", "certificate", "key"))
                        + "".join(f"sasl.oauthbearer.{key}={value}\n" for key, value in keys.items()))
        self.oauth.add_client("mover", "s3cret", self.oauth.jwt())
        self.expect(0, "Found no error", "check", *self.linked.definition({"topics": self.name}, self.secure), "--source-config", str(file))

    def test_a_switch_warns_of_aborts(self) -> None:
        self.linked = self.enterContext(Linked(name=self.name))  # The transactional id would stop the other switches.
        for topic in self.name, "excluded":
            self.linked.source.create_topic(topic)
        producer = Producer(self.linked.source, "a\x1bc")
        for topic in self.name, "excluded":
            producer.send(topic)
        self.create()
        self.expect(0, "has aborted transactions", "switch", "--yes", "--no-proxy", "--watch", "0", "--max-hold", "120000")
        self.expect(0, r"a\\u001bc +\d+ +aborted +\w+ +aborts-0 from 0\n", "report")

    def test_waiting_shows_the_progress(self) -> None:
        for _ in range(20):
            self.linked.source.produce(self.name, [b"x" * 500_000])
        self.linked.create({"topics": self.name, "max.bytes.per.second": "20000"})
        command = self.begin("; remaining: ", "status", "--wait")
        self.linked.link("alter", "--set", "max.bytes.per.second=")
        self.finish(command, 0, "Remaining: ")

    def test_ctrl_c_cancels_and_a_repeated_command_attaches(self) -> None:
        self.create()
        self.begin("Looking for writers", "switch", *LONG_SWITCH).kill()
        version = self.linked.status()["version"]
        watcher, second = (self.begin("Looking for writers", "switch", *options) for options in ((), LONG_SWITCH))
        self.assertEqual(self.linked.status()["version"], version)
        second.send_signal(signal.SIGINT)
        for command in second, watcher:
            self.finish(command, 1, "The operator has cancelled")

    def test_a_committed_switch_survives_ctrl_c_and_a_restart(self) -> None:
        self.create({"switch.step.delay.ms": "300"})
        command = self.begin("Looking for writers", "switch", "--yes", "--no-proxy", "--watch", "0", "--max-hold", "120000")
        freeze(command.pid)
        self.linked.wait_for_status(lambda status: status["phase"] in ("promoting", "promoted"))
        self.linked.destination.nodes[0].kill()
        command.send_signal(signal.SIGINT)
        command.send_signal(signal.SIGCONT)
        self.linked.destination.nodes[0].start()
        self.finish(command, 0, r"Switched the link restart\..*Writes paused for \d+ ms")
        self.expect(0, "Switched", "switch", "--yes")
        self.expect(0, r"(?s)by a switch.*restart +0 +1\n", "report")


if __name__ == "__main__":
    unittest.main()

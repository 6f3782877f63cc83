#!/usr/bin/env python3
# test compat/cli/usage tier=deep seconds=300
"""How commands choose their cluster, what they say about client settings, and how they help after a mistake."""

import http.client
import json
import os
import pathlib
import shlex
import signal
import socket
import subprocess
import tempfile
import unittest
import unittest.mock

from harness.broker_process import Broker, muir_program
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.polling import eventually
from harness.security.certificates import Authority
from harness.security.sasl_broker import PASSWORD, SaslBroker
from operations.cli.session import INVALID_ARGUMENT, UNHEALTHY, UNREACHABLE, on_terminal

EXPLAIN = "acl explain --principal User:ann --operation Read --resource topic:orders"
OFFLINE = f"doctor --offline --client-config {os.devnull}"  # It chooses a cluster, and does not connect.


class Usage(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="usage-")))
        self.enterContext(unittest.mock.patch.dict(os.environ, XDG_CONFIG_HOME=str(self.folder), MUIR_PROFILE=""))
        self.closed = f"127.0.0.1:{free_ports(1)[0]}"

    def start(self) -> SaslBroker:
        broker = SaslBroker(self.folder / "broker", "muir", lines=[
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:alice"])
        self.enterContext(broker)
        return broker

    def file(self, text: str) -> pathlib.Path:
        path = self.folder / "client.properties"
        path.write_text(text)
        return path

    def check(self, command: str, printed: str = "", code: int | None = 0) -> subprocess.CompletedProcess[str]:
        """A `code` of None is any failure."""
        done = try_muir(*shlex.split(command))
        self.assertTrue(done.returncode != 0 if code is None else done.returncode == code, done)
        self.assertIn(printed, done.stdout + done.stderr)
        self.assertNotIn(PASSWORD, done.stdout + done.stderr)
        return done

    def test_each_command_uses_the_brokers_of_the_file(self) -> None:
        file = self.file(f"bootstrap.servers={self.closed}\n")
        for command in ("topic list", "tenant list", EXPLAIN, "consume -t a -e", "produce -t a", "bench -m fetch", "doctor"):
            for options in (f"--command-config {file}", f"-F {file}", f"-b {self.closed} --output json"):
                self.check(f"{command} {options}", f"cannot connect to {self.closed}", None)

    def test_a_missing_topic_has_the_exit_code_of_a_missing_option(self) -> None:
        for command in ("produce", "consume"):
            self.check(command, "--topic is required", 106)

    def test_no_setting_is_ignored_silently(self) -> None:
        for text, printed in (("linger.ms=5\nacks=1", "no effect on this command: acks, linger.ms"),
                              ("ssl.truststore.location=/a", "ssl.truststore.location (security.protocol is not set)"),
                              ("security.protocol=SSL\nssl.engine.factory.class=a.B", "command: ssl.engine.factory.class"),
                              ("client.id=a\nclient.id=b", "line 1 has no effect"), ('client.id="a"', "client.id is in quotes"),
                              (PASSWORD, "1 line without a known key")):
            self.check(f"{OFFLINE} --command-config {self.file(text)}", printed)
        self.check(f"{OFFLINE} -b {self.closed} -X bootstrap.servers=other", "overrides bootstrap.servers=other")
        self.check(f"{OFFLINE} -X request.timeout.ms=5s", "request.timeout.ms", INVALID_ARGUMENT)
        for text in ("bootstrap.server=a:1", "boostrap.servers=a:1", "export KAFKA_BOOTSTRAP_SERVERS=a:1", "bootstrap.servers=",
                     '{"acks": 1, "bootstrap.servers": "a:1"}'):
            self.check(f"{OFFLINE} --command-config {self.file(text)}", "no line bootstrap.servers=", INVALID_ARGUMENT)

    def test_tls_settings_take_effect(self) -> None:
        authority = Authority(self.folder)
        identity = authority.server("broker")
        settings = {**identity.key_settings("PEM"), **authority.trust_settings("PEM"), "ssl.client.auth": "required",
                    "ssl.enabled.protocols": "TLSv1.3", "ssl.cipher.suites": "TLS_AES_256_GCM_SHA384"}
        broker = self.enterContext(Broker(self.folder / "broker", "muir", settings, listeners={"SSL": "SSL"}))
        file = self.file(f"metadata.broker.list={broker.addresses['SSL']}\nsecurity.protocol=ssl\nssl.key.location={identity.key}\n"
                         f"ssl.ca.location={authority.certificate}\nssl.certificate.location={identity.certificate}\n")
        self.assertEqual(self.check(f"topic list -F {file}").stderr, "")
        for setting in ("ssl.enabled.protocols=TLSv1.2", "ssl.cipher.suites=TLS_AES_128_GCM_SHA256"):
            self.check(f"topic list -F {file} -X {setting}", code=UNREACHABLE)
        self.check(f"topic list -F {file} -X ssl.protocol=QUIC", "ssl.protocol", INVALID_ARGUMENT)

    def test_profiles(self) -> None:
        broker = self.start()
        file = self.file(f"security.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=alice\nsasl.password={PASSWORD}\n")
        self.check(f"profile create live -b {broker.sasl_address} -F {file}", "Saved")
        self.check(f"profile create down -b {self.closed}")
        self.assertEqual((self.folder / "muir/profiles/live.properties").stat().st_mode & 0o777, 0o600)
        self.check("profile describe live", "[hidden]")
        for command, printed in (("create live -b a:1", "exists"), ("create ../a -b a:1", "name"), ("create a", "needs brokers"),
                                 ("use lvie", "down, live"), ("set live --unset a", "no key")):
            self.check(f"profile {command}", printed, INVALID_ARGUMENT)
        self.check("profile use down")
        self.check("topic list", self.closed, UNREACHABLE)
        self.check("profile set down linger.ms=1")
        self.assertNotIn("linger.ms", self.check(f"{OFFLINE} --profile none").stderr)
        os.environ["MUIR_PROFILE"] = "live"
        self.assertEqual(self.check("topic list").stderr, "")
        self.check("topic list --profile down", self.closed, UNREACHABLE)
        self.check(f"topic create orders -b {broker.address}", "MUIR_PROFILE is not used")  # A login would fail there.
        self.check("topic delete orders", f"Cluster: {broker.sasl_address}, profile live, id ", INVALID_ARGUMENT)
        self.check(f"profile set down bootstrap.servers={broker.address}")
        self.check("topic list --profile down", "orders")
        self.check("profile delete live")
        self.check(OFFLINE, "no profile `live`", INVALID_ARGUMENT)
        self.check("profile use none", "overrides")
        self.assertEqual(json.loads(self.check("profile list -o json").stdout)["profiles"],
                         [{"name": "down", "bootstrap_servers": broker.address, "is_active": False}])

    def test_commands_on_a_cluster(self) -> None:
        address = self.start().address
        self.check(f"topic create orders -p 010 -b {address}", "partitions 10")
        self.check(f"config set --broker-defaults log.retention.byte=1 -b {address}", "did you mean log.retention.bytes?")
        self.assertEqual(self.check(f"config set --broker-defaults log.retention.bytes=-1 -b {address}").stderr, "")
        self.assertFalse(json.loads(self.check(f"{EXPLAIN} -b {address} -o json", code=1).stdout)["is_allowed"])
        cluster_id = json.loads(self.check(f"cluster describe -b {address} -o json").stdout)["cluster_id"]
        for command in ("config delete --topic orders retention.ms", "quota delete --user a producer_byte_rate", "user delete a",
                        "group reset-offsets g -t orders --to-latest", "group delete g", "acl remove --principal User:a",
                        "topic delete orders --yes", "tenant delete acme"):
            self.assertIn(f"Cluster: {address}, id {cluster_id}\n", try_muir(*command.split(), "-b", address).stderr)

    def test_a_command_names_the_error_that_it_retries(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", "muir", {"offsets.topic.replication.factor": "2"}))
        with subprocess.Popen([muir_program(), "group", "describe", "a", "-b", broker.address], stderr=subprocess.PIPE) as process:
            assert process.stderr is not None
            line = process.stderr.readline()
            process.kill()
        self.assertIn(b"COORDINATOR_NOT_AVAILABLE; retrying", line)

    def test_a_setting_that_needs_more_brokers_is_named_once(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", "muir", {"offsets.topic.replication.factor": "2"}))
        for _ in range(3):
            with subprocess.Popen([muir_program(), "group", "describe", "a", "-b", broker.address], stderr=subprocess.PIPE) as process:
                assert process.stderr is not None
                process.stderr.readline()
                process.kill()
        eventually("the warning", lambda: "lower offsets.topic.replication.factor" in broker.log.read_text(), 60)
        self.assertEqual(broker.log.read_text().count("Auto topic creation failed"), 1)

    def test_a_signal_ends_a_consumer_whose_broker_hangs(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", "muir", {"group.initial.rebalance.delay.ms": "0"}))
        try_muir("produce", "-t", "orders", "-b", broker.address, given="an order\n")
        with subprocess.Popen([muir_program(), "consume", "-t", "orders", "-g", "billing", "-b", broker.address],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            self.assertEqual(process.stdout.readline(), "an order\n")
            freeze(broker.process.pid)
            process.terminate()
            printed = process.communicate()[1]
            os.kill(broker.process.pid, signal.SIGCONT)
        self.assertEqual(process.returncode, 1)
        self.assertIn("stopped while a broker or the output did not respond", printed)

    @unittest.skipUnless(os.geteuid() == 0, "only root may make a namespace of processes")
    def test_a_signal_ends_a_command_that_is_the_first_process_of_a_container(self) -> None:
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        command = [muir_program(), "topic", "list", "-b", f"127.0.0.1:{silent.getsockname()[1]}"]
        with subprocess.Popen(["unshare", "--pid", "--kill-child", *command]) as outer, silent.accept()[0]:
            os.kill(int(subprocess.check_output(["pgrep", "-P", str(outer.pid)])), signal.SIGTERM)
            self.assertEqual(outer.wait(), 128 + signal.SIGTERM)

    def test_a_wrong_kind_of_port_is_named(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", "muir"))
        controller = broker.file.read_text().partition("controller.quorum.bootstrap.servers=")[2].split()[0]
        for command in ("topic list", "consume -t a -e"):
            self.check(f"{command} -b {controller}", "it is a controller's listener", 1)
        self.check(f"topic list -b {broker.address} -X security.protocol=SSL", code=UNREACHABLE)
        with self.assertRaises(OSError):
            caller = http.client.HTTPConnection(broker.address)
            caller.request("GET", "/")
            caller.getresponse()
        for cause in ("the client uses TLS", "the client speaks HTTP"):
            eventually(cause, lambda cause=cause: cause in broker.log.read_text())

    def test_options_of_kafkas_tools_get_hints(self) -> None:
        for command, hint in (("consume -t a --from-beginning", "starts at the beginning by default"),
                              ("consume -t a --max-messages=3", "`-c COUNT`"), ("produce -t a --broker-list a:1", "`-b HOST:PORT`"),
                              ("produce -t a --property parse.key=true", "`-K DELIMITER`"),
                              ("topic create --topic a", "name of the topic without"),
                              ("group describe --group a", "name of the group without")):
            self.check(command, hint, None)

    def test_mistakes_get_suggestions(self) -> None:
        for command, meant in (("topics", "muir topic"), ("topic lsit", "muir topic list"), ("group rm a", "muir group delete"),
                               ("config descibe --topic a", "muir config describe"), ("help log dupm", "muir log dump"),
                               ("topic create a --partitons 3", "--partitions")):
            self.check(f"{command} -b {self.closed}", f"Did you mean `{meant}`?", None)
        self.check("topic", "list, describe", None)
        for words, same in (("help", "--help"), ("help topic create", "topic create --help"), ("topic help", "topic --help")):
            self.assertEqual(self.check(words).stdout, self.check(same).stdout)
        self.check(f"topic describe help -b {self.closed}", code=UNREACHABLE)

    def test_ctrl_c_at_a_password_restores_the_terminal(self) -> None:
        # Opening the terminal makes it the controlling one of the new session.
        script = 'exec <"$(tty)"; trap : INT; a=$(stty -g); env --default-signal=INT "$@"; echo "code $?"; [ "$a" = "$(stty -g)" ]'
        code, shown = on_terminal(["bash", "-c", script, "bash", muir_program(), "user", "set", "a", "-b", self.closed],
                                  [("Password: ", "\x03")])
        self.assertEqual((code, shown.split()[-1]), (0, "130"), shown)

    def test_doctor_reads_files_as_people_save_them(self) -> None:
        weak, both = ["weak-acks"], ["malformed-value", "weak-acks"]
        for text, rules in (('acks="1"', both), ("acks = '1'\r", both), ("acks=1 # fast", both), ("acks=1;", both),
                            ("acks=\u201c1\u201d", both), ("KAFKA_ACKS=1", weak), ("spring.kafka.producer.acks=1", weak),
                            ('{\n  "acks": "1",\n}', weak), ("linger.ms=5ms", ["malformed-value"]),
                            ("sasl.mechanism=PLAIN.", ["malformed-value"]),
                            (f'ssl.key.password="{PASSWORD}"', ["malformed-value"])):
            done = self.check(f"doctor --offline -o json --client-config {self.file(text)}", code=UNHEALTHY)
            self.assertEqual([one["rule"] for one in json.loads(done.stdout)["findings"]], rules, text)
        self.check(OFFLINE, "none of the keys")


if __name__ == "__main__":
    unittest.main()

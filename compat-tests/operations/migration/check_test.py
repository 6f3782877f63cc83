#!/usr/bin/env python3
# test compat/migrate-check/nodes tier=deep seconds=400 cpus=1
"""`muir migrate check` on directories, permissions, options of the JVM and a running cluster.  Starts confirm the verdicts."""

import os
import pathlib
import shutil
import tempfile
import unittest
from typing import Any
from unittest import mock

from harness.free_ports import free_ports
from harness.kubernetes_api import KubernetesApi
from harness.polling import eventually
from harness.security.kdc import Kdc
from operations.migration.checked_node import SECONDS_MAX, STORES, CheckedNode, Prediction, run_muir, state_of

NOBODY = 65534
SCRAM_SECTION = 'KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required; };'
KEY_STORE = {"ssl.keystore.location": str(STORES / "broker.p12"), "ssl.keystore.password": "store-secret"}


class CheckTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def cluster(self, size: int) -> list[CheckedNode]:
        ports = free_ports(2 * size)
        voters = ",".join(f"{index}@127.0.0.1:{ports[size + index]}" for index in range(size))
        nodes = [CheckedNode(self.root / str(index), {
            "process.roles": "broker,controller", "node.id": str(index), "log.dirs": str(self.root / str(index) / "data"),
            "listeners": f"PLAINTEXT://127.0.0.1:{ports[index]},CONTROLLER://127.0.0.1:{ports[size + index]}",
            "controller.listener.names": "CONTROLLER", "controller.quorum.voters": voters,
        }) for index in range(size)]
        for node in nodes:
            self.addCleanup(node.kill)
        return nodes

    def formatted_node(self) -> CheckedNode:
        node = self.cluster(1)[0]
        node.format()
        return node

    def add_listener(self, node: CheckedNode, protocol: str) -> None:
        node.settings["listeners"] += f",OUTSIDE://127.0.0.1:{free_ports(1)[0]}"
        node.settings["listener.security.protocol.map"] = f"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:{protocol}"

    def address_of(self, node: CheckedNode) -> str:
        return node.settings["listeners"].split(",")[0].split("//")[1]

    def create_topic(self, node: CheckedNode, *arguments: str) -> None:
        done = run_muir("topic", "create", "-b", self.address_of(node), *arguments)
        self.assertEqual(done.returncode, 0, done.stderr)

    def used_node(self) -> CheckedNode:
        """A node that has a partition, and was killed."""
        node = self.formatted_node()
        node.launch()
        node.wait_until_it_responds()
        self.create_topic(node, "orders")
        node.kill()
        return node

    def test_wrong_arguments_are_no_verdict(self) -> None:
        node = self.cluster(1)[0]
        node.saved()
        for arguments in ([self.root / "missing"], [self.root], ["/dev/null"], [node.file, "--override", "login-secret"],
                          [node.file, "--timeout-ms", "0"], [node.file, "--command-config", node.file]):
            done = run_muir("migrate", "check", *arguments)
            self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
            self.assertNotIn("login-secret", done.stderr)
        self.assertGreaterEqual(run_muir("migrate", "check").returncode, 100)

    def test_the_variables_of_an_image_are_settings(self) -> None:
        node = self.used_node()
        variables = {f"KAFKA_{key.upper().replace('.', '_')}": value for key, value in node.settings.items()}
        self.assertTrue(Prediction("--env-config=apache", env=variables).would_start)
        for name, subject in (("KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME", "create.topic.policy.class.name"),
                              ("KAFKA_SSL_KEY_PASSWORD_FILE", "the environment")):
            refused = {**variables, name: "com.example.Missing"}
            self.assertEqual(Prediction("--env-config=apache", env=refused).subjects("stops_start"), {subject})
            self.assertEqual(run_muir("broker", "--env-config=apache", env=refused).returncode, 1)

    def test_one_run_reports_every_cause_and_creates_nothing(self) -> None:
        node = self.cluster(1)[0]
        self.add_listener(node, "SASL_SSL")
        directories = [str(self.root / "a"), str(self.root / "b")]
        refused = {key: "com.example.Plugin" for key in (
            "alter.config.policy.class.name", "create.topic.policy.class.name", "ssl.engine.factory.class")}
        refused |= {"num.partitions": "\x1b[2J"}
        ignored = {key: "com.example.Plugin" for key in ("group.consumer.assignors", "group.share.assignors", "replica.selector.class")}
        ignored |= {"group.share.enable": "true"}
        node.settings |= refused | ignored | KEY_STORE | {
            "log.dirs": ",".join(directories), "sasl.enabled.mechanisms": "PLAIN,GSSAPI", "ssl.keystore.password": "key-secret",
            "MIGHAgEA/key-secret": ""}
        prediction = node.check()
        self.assertEqual(prediction.subjects("stops_start"), {
            *refused, *directories, "listener OUTSIDE", "listener.name.outside.plain", "listener.name.outside.gssapi"})
        self.assertLessEqual(set(ignored), prediction.subjects("needs_change"))
        self.assertEqual(list(self.root.iterdir()), [self.root / "0"])
        prediction.confirm_refusal(node.run_to_end())
        text = run_muir("migrate", "check", node.file).stdout
        self.assertIn("Muir would not start", text)
        self.assertNotIn("\x1b", text)

    def test_the_remedy_for_a_private_class_names_a_built_in_feature(self) -> None:
        node = self.formatted_node()
        replacements = {
            "authorizer.class.name": "OpaAuthorizer", "client.quota.callback.class": "StaticQuotaCallback",
            "create.topic.policy.class.name": "muir.topic.min.KEY", "principal.builder.class": "ssl.principal.mapping.rules",
            "sasl.server.callback.handler.class": "oauth.custom.claim.check", "metric.reporters": "/metrics",
            "listener.name.plaintext.oauthbearer.sasl.login.callback.handler.class": "file: URL"}
        node.settings |= dict.fromkeys(replacements, "com.example.Plugin")
        remedies = {finding["subject"]: finding["remedy"] for finding in node.check().result["findings"]}
        for key, replacement in replacements.items():
            self.assertIn(replacement, remedies[key])

    def test_a_wrong_option_of_a_built_in_class_stops_the_start(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "SASL_PLAINTEXT")
        plain = node.settings | {"sasl.enabled.mechanisms": "SCRAM-SHA-512"}
        url, missing, oauth = "https://127.0.0.1:1/", str(self.root / "missing"), "listener.name.outside.oauthbearer.sasl."
        opa = {"authorizer.class.name": "org.openpolicyagent.kafka.OpaAuthorizer", "opa.authorizer.url": url}

        def handler(option: str) -> dict[str, str]:
            return {"sasl.enabled.mechanisms": "OAUTHBEARER",
                    f"{oauth}server.callback.handler.class": "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler",
                    f"{oauth}jaas.config": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
                                           f'oauth.jwks.endpoint.uri="{url}" oauth.valid.issuer.uri="{url}" {option};'}
        for cause, keys in (("opa.authorizer.mode", opa | {"opa.authorizer.mode": "strict"}),
                            (missing, opa | {"opa.authorizer.truststore.path": missing}),
                            ("oauth.check.colour", handler('oauth.check.colour="true"')),
                            (missing, handler(f'oauth.ssl.truststore.location="{missing}"')),
                            ("storage.hard", {"client.quota.callback.class": "io.strimzi.kafka.quotas.StaticQuotaCallback",
                                              "client.quota.callback.static.storage.hard": "1"})):
            with self.subTest(keys):
                node.settings = plain | keys
                prediction = node.check()
                self.assertTrue(prediction.mentions("stops_start", cause), prediction.text)
                prediction.confirm_refusal(node.run_to_end())

    def test_keys_that_ask_for_nothing_do_not_stop_the_start(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "SASL_SSL")
        (self.root / "jaas.conf").write_text(SCRAM_SECTION)
        node.variables = {"EXTRA_ARGS": f"-Djava.security.auth.login.config={self.root}/jaas.conf"}
        node.settings |= KEY_STORE | {
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512", "password.encoder.secret": "key-secret",
            "remote.log.storage.manager.class.name": "com.example.Storage", "sasl.oauthbearer.token.endpoint.url": "file:/none",
            "sasl.oauthbearer.client.credentials.client.secret": "login-secret",
            "sasl.login.callback.handler.class": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
            "ssl.engine.factory.class": "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"}
        prediction = node.check()
        self.assertTrue(prediction.would_start, prediction.text)
        for level, text in (("needs_change", "accepts no PLAIN login"), ("no_effect", "password.encoder.secret")):
            self.assertTrue(prediction.mentions(level, text), prediction.text)
        node.launch()
        node.wait_until_it_responds()

    def test_an_unknown_login_module_is_named_and_does_not_stand_for_plain(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "SASL_PLAINTEXT")
        (self.root / "jaas.conf").write_text("KafkaServer { com.example.Ldap required; };")
        node.variables = {"KAFKA_OPTS": f"-Djava.security.auth.login.config={self.root}/jaas.conf"}
        node.settings["sasl.enabled.mechanisms"] = "PLAIN"
        prediction = node.check()
        prediction.confirm_refusal(node.run_to_end())
        self.assertIn("com.example.Ldap", prediction.subjects("needs_change"))

    def test_a_controller_needs_no_login_for_the_listener_of_brokers(self) -> None:
        nodes = self.cluster(2)
        for node in nodes:
            node.settings |= {"process.roles": "controller", "listeners": node.settings["listeners"].split(",")[1],
                              "inter.broker.listener.name": "INSIDE",
                              "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,INSIDE:SASL_PLAINTEXT"}
            node.format()
            self.assertTrue(node.check().would_start)
            node.launch()
        nodes[0].wait_until_it_responds()

    def test_the_trust_store_of_the_jvm_is_not_replaced_by_that_of_the_system(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "SSL")
        node.settings |= KEY_STORE | {"ssl.client.auth": "required"}
        node.variables = {"KAFKA_OPTS": f"-Djavax.net.ssl.trustStore={STORES}/trust.jks -Djavax.net.ssl.trustStorePassword=store-secret"}
        node.check().confirm_refusal(node.run_to_end())
        trusted = [f"--override=ssl.truststore.location={STORES}/trust.jks", "--override=ssl.truststore.password=store-secret"]
        self.assertTrue(node.check(*trusted).would_start)

    def test_an_empty_trust_store_is_not_replaced_by_that_of_the_system(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "SSL")
        without = node.settings | KEY_STORE | {"ssl.truststore.type": "PEM"}
        for key in ("ssl.truststore.certificates", "listener.name.outside.ssl.truststore.location"):
            node.settings = without | {key: ""}
            self.assertTrue(node.check().would_start)
            node.settings["ssl.client.auth"] = "required"
            prediction = node.check()
            self.assertEqual(prediction.subjects("stops_start"), {"listener OUTSIDE"}, prediction.text)
            prediction.confirm_refusal(node.run_to_end())

    def test_a_missing_secret_is_not_requested_for_each_key(self) -> None:
        node = self.formatted_node()
        kubernetes = self.enterContext(KubernetesApi(self.root))
        node.variables = kubernetes.environment
        node.settings |= {"config.providers": "k", "config.providers.k.class": "io.strimzi.kafka.KubernetesSecretConfigProvider"}
        node.settings |= {f"example.key{number}": "${k:missing:key}" for number in range(20)}
        prediction = node.check()
        self.assertLessEqual(len(kubernetes.requests), 3)
        prediction.confirm_refusal(node.run_to_end())

    def test_the_kerberos_file_of_the_jvm_names_the_realm(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "SASL_PLAINTEXT")
        kdc = Kdc(self.root / "kdc", "ONLY.HERE.TEST")
        node.settings["listener.name.outside.gssapi.sasl.jaas.config"] = (
            "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true serviceName=kafka "
            f'keyTab="{kdc.keytab("broker", "kafka/localhost")}" principal="kafka/localhost";')
        node.check().confirm_refusal(node.run_to_end())
        node.variables = {"KAFKA_OPTS": kdc.java_options()}
        self.assertTrue(node.check().would_start)
        node.launch()
        node.wait_until_it_responds()

    def test_a_dynamic_store_is_reported_if_it_cannot_be_read(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "SSL")
        node.settings |= KEY_STORE
        node.launch()
        node.wait_until_it_responds()
        self.assertEqual(node.check().subjects("needs_change"), set())
        renewed = shutil.copy(STORES / "broker.p12", self.root)
        done = run_muir("config", "set", "-b", self.address_of(node), "--broker", "0",
                        f"listener.name.outside.ssl.keystore.location={renewed}")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(node.check().subjects("needs_change"), set())
        pathlib.Path(renewed).unlink()
        self.assertEqual(node.check().subjects("needs_change"), {"listener OUTSIDE (dynamic)"})

    def test_a_dynamic_listener_is_reported_if_it_cannot_be_opened(self) -> None:
        node = self.formatted_node()
        self.add_listener(node, "PLAINTEXT")
        node.launch()
        node.wait_until_it_responds()
        store = shutil.copy(STORES / "broker.p12", self.root)
        settings = {f"listener.name.added.{key}": value for key, value in {**KEY_STORE, "ssl.keystore.location": store}.items()}
        for key, more in (("listeners", "ADDED://127.0.0.1:0"), ("listener.security.protocol.map", "ADDED:SSL")):
            settings[key] = f"{node.settings[key]},{more}"
        done = run_muir("config", "set", "-b", self.address_of(node), "--broker", "0", *map("=".join, settings.items()))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(node.check().subjects("needs_change"), set())
        pathlib.Path(store).unlink()
        self.assertEqual(node.check().subjects("needs_change"), {"listener ADDED (dynamic)"})

    def test_a_torn_metadata_log_is_not_repaired(self) -> None:
        node = self.used_node()
        data = pathlib.Path(node.settings["log.dirs"])
        with open(next((data / "__cluster_metadata-0").glob("*.log")), "ab") as segment:
            segment.write(b"\0" * 10 + b"\1\0 half of a batch")
        (data / "__cluster_metadata-0" / "00000000000000000009-0000000001.checkpoint.part").write_bytes(b"half of a snapshot")
        (data / "bootstrap.checkpoint").chmod(0o644)
        before = state_of(data)
        prediction = node.check()
        self.assertEqual(state_of(data), before)
        self.assertTrue(prediction.would_start and prediction.mentions("works", "topics 1"), prediction.text)
        self.assertIs(prediction.result["is_running"], False)
        node.launch()
        node.wait_until_it_responds()

    def as_plain_user(self) -> dict[str, Any]:
        """Permissions do not apply to root, so it hands the files to another user.  That one may not reach the build."""
        if os.getuid() != 0:
            return {}
        program = shutil.copy(run_muir("--version").args[0], self.root)
        self.enterContext(mock.patch.dict(os.environ, MUIR=program))
        for path in [self.root, *self.root.rglob("*")]:
            os.chown(path, NOBODY, NOBODY)
        return {"user": NOBODY, "group": NOBODY, "extra_groups": [], "cwd": self.root}

    def test_files_that_the_user_cannot_write_stop_the_start(self) -> None:
        node = self.used_node()
        user = self.as_plain_user()
        self.assertTrue(node.check(**user).would_start)
        if user:
            self.assertTrue(node.check().mentions("needs_change", f"belong to user {NOBODY}"))
        for partition in ("__cluster_metadata-0", "orders-0"):
            segment = next((pathlib.Path(node.settings["log.dirs"]) / partition).glob("*.log"))
            segment.chmod(0o444)
            prediction = node.check(**user)
            self.assertTrue(prediction.mentions("stops_start", partition), prediction.text)
            self.assertEqual(node.run_to_end(**user).returncode, 1)
            segment.chmod(0o644)

    def test_a_node_is_safe_to_stop_only_if_the_others_can_take_over(self) -> None:
        nodes = self.cluster(3)
        for node in nodes:
            node.format()
            node.launch()
        for node in nodes:
            node.wait_until_it_responds()
        first = nodes[0]
        live = ("-b", self.address_of(first))
        self.create_topic(first, "orders", "-r", "3", "-c", "min.insync.replicas=2")
        eventually("a safe stop", lambda: first.check(*live).result["is_safe_to_stop"] is True, SECONDS_MAX)
        self.assertIsNone(first.check().result["is_safe_to_stop"])
        nodes[2].kill()
        eventually("both risks",
                   lambda: first.check(*live).subjects("unsafe_to_stop") == {"min.insync.replicas", "metadata quorum"}, SECONDS_MAX)
        unreachable = first.check("-b", self.address_of(nodes[2]))
        self.assertIn("--bootstrap-server", unreachable.subjects("not_checked"))
        self.assertTrue(unreachable.would_start)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/tiering/drill tier=deep seconds=600: {} OnMock
"""The drill of the manual changes nothing in production's store, and a real restore brings a tenant back."""

import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from harness import private_machine
from harness.broker_process import Broker, muir_program
from harness.commands import try_muir
from harness.disk.marked_records import kcat, key_settings, new_key
from harness.object_stores import MinIo
from harness.paths import ROOT
from harness.polling import eventually
from harness.s3_mock import S3Mock
from harness.tenants.hosting import Host
from harness.tiering import EARLIEST_LOCAL, LATEST
from storage.tiering.restore_case import RestoreCase, run_tiered

SECRETS_KEY = "muir.tiered.secrets.key.file"
WITH_PLAIN = {"sasl.enabled.mechanisms": "SCRAM-SHA-256,PLAIN"}  # Debian's kcat cannot use SCRAM.
LOGIN = ["-Xsecurity.protocol=SASL_PLAINTEXT", "-Xsasl.mechanism=PLAIN", "-Xsasl.username=shop", "-Xsasl.password=pass-word"]


class OnMock(RestoreCase):
    def setUp(self) -> None:
        super().setUp()
        self.secrets = {SECRETS_KEY: str(new_key(self.folder / "secrets"))}

    def open_store(self) -> tuple[dict[str, str], dict[str, str]]:
        """Returns the settings of production, and those of the drill."""
        store = self.enterContext(S3Mock())
        store.credentials["drill"] = ("drill", "")

        def check_requests() -> None:
            self.assertLessEqual({one.method for one in store.requests if "=drill/" in one.headers["authorization"]}, {"GET"})
            self.assertFalse([name for name, content in store.objects.items() if b"/setting/" in content or b"staff-user" in content])

        self.addCleanup(check_requests)
        keys = {f"rsm.config.storage.aws.{key}": "drill" for key in ("access.key.id", "secret.access.key")}
        return store.settings("one/"), store.settings("one/") | keys

    def wait_for_plan(self, node: Broker, pattern: str) -> None:
        eventually(lambda: f"{pattern} in {run_tiered('restore', node)}",
                   lambda: re.search(pattern, " ".join(run_tiered("restore", node).stdout.split())), pause=0.3)

    def test_the_drill_of_the_manual(self) -> None:
        of_production, of_drill = self.open_store()
        node = self.start_broker(self.secrets, of_production)
        topic = self.topic().create()
        end = topic.fill_store(3)
        self.wait_for_plan(node, "offsets of events")
        section = (ROOT / "docs/operate/backup.md").read_text(encoding="utf-8").split("## Rehearse")[1]
        settings, commands = re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)[:2]
        (self.folder / "drill.properties").write_text(settings + "".join(f"{k}={v}\n" for k, v in (of_drill | self.secrets).items()))
        (self.folder / "muir").symlink_to(muir_program())
        with concurrent.futures.ThreadPoolExecutor() as pool:
            drill = pool.submit(subprocess.run, ["timeout", "120", "sh", "-ec", commands], cwd=self.folder, text=True, capture_output=True,
                                env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"})
            while not drill.done():
                end = topic.fill_store(1)
        self.assertEqual(drill.result().returncode, 0, drill.result())
        self.assertRegex(drill.result().stdout, r"segments [1-9]\d*, missing or damaged 0, orphaned objects 0")
        topic.verify(0, end)
        self.assertEqual("keeps versions" in self.tiered("check", node, "--read-records"), isinstance(self, OnMinIo))

    def test_a_client_of_a_tenant_continues_at_the_offset_of_its_group(self) -> None:
        def consume(count: int) -> list[str]:
            options = [*LOGIN, "-Xauto.offset.reset=earliest", f"-c{count}", "-f%o ", "-Gbills", "orders"]
            return str(kcat(host.addresses["LOGIN"], *options)).split()

        def run(*words: str) -> str:
            done = try_muir(*words, "-b", host.broker.address)
            self.assertEqual(done.returncode, 0, done.stderr)
            return str(done.stdout)

        store = self.open_store()[0]
        new_key(self.folder / "keys")
        settings = self.secrets | key_settings(self.folder / "keys") | {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
        host = Host(self.replace_by_one_node(settings | {"log.retention.ms": "9000000000"}, store), **WITH_PLAIN)
        host.broker.start()
        host.tenant("create", "acme", "--user=shop", "--set=encryption=true", "--set=listeners=LOGIN", given="pass-word")
        (self.folder / "password").write_text("pass-word")
        run("user", "set", "staff-user", "--mechanism=SCRAM-SHA-256", f"--password-file={self.folder}/password")
        orders = self.topic("acme_aes_orders").create({"max.message.bytes": "54321"}, [[1]] * 6)
        run("config", "delete", "--topic", orders.name, "retention.ms")
        orders.fill(4)
        orders.wait_for(EARLIEST_LOCAL, 60)
        self.topic("local").create({"remote.storage.enable": "false"}).fill(1)
        self.assertEqual(consume(25)[-1], "24")
        orders.admin.must("CreateAcls", creations=[{"resource_type": 2, "resource_name": "local", "resource_pattern_type": 3,
                                                    "principal": "User:reader", "host": "*", "operation": 3, "permission_type": 3}])
        orders.admin.must("OffsetCommit", 8, group_id="ahead",
                          topics=[{"name": orders.name, "partitions": [{"partition_index": 0, "committed_offset": 80}]}])
        self.wait_for_plan(host.broker, "20 offsets of local.*groups 2, ACLs 1, SCRAM credentials 1, quotas 0, tenants 1")

        host = Host(self.replace_by_one_node(settings, store), **WITH_PLAIN)
        self.assert_rejected(host.broker, "need the old cluster's", f"--override={SECRETS_KEY}={new_key(self.folder / 'wrong')}")
        self.assert_rejected(host.broker, "ACLs would not apply", "--override=authorizer.class.name=")
        self.assertIn("that is restored: ahead.", self.restore(host.broker))
        host.broker.start()
        self.assertEqual(consume(2), ["25", "26"])
        self.assertEqual((self.topic("local").offset(LATEST), self.topic(orders.name).offset(LATEST, 5)), (20, 0))
        self.assertRegex(run("topic", "describe", orders.name, "-o", "json"), "54321.*9000000000")
        self.assertRegex(run("user", "list") + run("acl", "list"), "(?s)staff-user.*User:reader")
        eventually("the old cluster counts as stopped",
                   lambda: run_tiered("take-over", host.broker, "-b", host.broker.address, "--execute").returncode == 0, pause=0.5)
        self.topic(orders.name).verify(0, self.topic(orders.name).fill_store(3))


class OnMinIo(OnMock):
    def open_store(self) -> tuple[dict[str, str], dict[str, str]]:
        store = self.enterContext(MinIo(self.folder / "minio"))
        store.enable_versioning()
        return store.settings("one/"), store.read_only_settings("one/")


if __name__ == "__main__":
    if "OnMock" not in sys.argv:
        with tempfile.TemporaryDirectory() as scratch:
            MinIo(pathlib.Path(scratch) / "minio").command()  # Fetches it while there is a network.
    private_machine.enter()
    unittest.main()

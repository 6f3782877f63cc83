#!/usr/bin/env python3
# test compat/tools/partial-view tier=deep seconds=600
"""No verdict of health and no destructive command rests on the lists of a user from whom something may be hidden."""

import contextlib
import json
import tempfile
import unittest

from harness import tiering
from harness.broker_process import Broker
from harness.commands import must_muir, try_muir
from harness.console_node import AUTHORIZER
from harness.free_ports import free_ports
from harness.polling import eventually

REFUSED, UNHEALTHY = 1, 4
HIDDEN = "may be hidden from this user"
Acl = tuple[str, ...]  # The user, the permission, the operation, the resource, and further options.
CLUSTER: Acl = ("ops", "allow", "All", "cluster")
NEEDS_YES = 2
PREFIXED = ("--pattern-type", "prefixed")


class PartialView(unittest.TestCase):
    def start(self, allows_everyone: bool = False) -> None:
        self.broker = Broker(self.enterContext(tempfile.TemporaryDirectory()), "muir", {
            **AUTHORIZER, "allow.everyone.if.no.acl.found": str(allows_everyone).lower(), "transaction.state.log.num.partitions": "1"})
        self.broker.format()
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        given = dict(line.split("=", 1) for line in self.broker.file.read_text().splitlines() if "=" in line)
        self.broker.settings |= {
            "listeners": f"{given['listeners']},USERS://{self.address}", "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "advertised.listeners": f"PLAINTEXT://{self.broker.address},USERS://{self.address}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT"}
        self.broker.start()
        self.addCleanup(self.broker.stop)
        self.topic = self.enterContext(contextlib.closing(tiering.Topic(self.broker.address, "payroll")))
        must_muir("topic", "create", "payroll", "-b", self.broker.address)
        must_muir("user", "set", "ops", "-b", self.broker.address, given="secret\n")

    def set_acls(self, *acls: Acl) -> None:
        for user in "ops", "other":
            try_muir("acl", "remove", "--principal", f"User:{user}", "--yes", "-b", self.broker.address)
        for user, permission, operation, resource, *options in acls:
            must_muir("acl", "add", "--principal", f"User:{user}", "--permission", permission, "--operation", operation,
                      "--resource", resource, *options, "-b", self.broker.address)
        eventually("the ACLs apply", lambda: len(json.loads(must_muir("acl", "list", "-b", self.broker.address, "-o", "json"))["acls"])
                   == len(acls))

    def run_as_ops(self, *words: str) -> tuple[int, str]:
        done = try_muir(*words, "-b", self.address, "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=SCRAM-SHA-256",
                        "-X", "sasl.username=ops", "-X", "sasl.password=secret")
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def expect_no_verdict(self) -> None:
        for words, status, text in ((("cluster", "health"), UNHEALTHY, "Healthy: unknown"), (("doctor",), UNHEALTHY, ""),
                                    (("cluster", "wait"), REFUSED, ""), (("cluster", "remove-broker", "1"), REFUSED, "")):
            code, output = self.run_as_ops(*words)
            self.assertEqual((code, text in output, HIDDEN in output), (status, True, True), (words, output))
        code, output = self.run_as_ops("config", "set", "--broker-defaults", "log.retention.ms=86400000")
        self.assertEqual((code, HIDDEN in output), (NEEDS_YES, True), output)

    def expect_health(self) -> None:
        for words in ("cluster", "health"), ("cluster", "wait"):
            self.assertEqual(self.run_as_ops(*words)[0], 0, words)

    def test_each_way_to_hide_a_topic_is_noticed(self) -> None:
        self.start()
        every: Acl = ("ops", "allow", "Describe", "topic:*")
        for acls in ([], [("ops", "allow", "Describe", "topic:orders")], [every, ("ops", "deny", "Describe", "topic:payroll")],
                     [every, ("ops", "deny", "All", "topic:pay", *PREFIXED)]):
            with self.subTest(acls):
                self.set_acls(CLUSTER, *acls)
                self.expect_no_verdict()
        self.set_acls(every)
        self.assertRegex(self.run_as_ops("cluster", "health")[1], "Healthy: unknown .* Offline: unknown")
        self.set_acls(CLUSTER, every, ("ops", "deny", "Read", "topic:payroll"), ("other", "deny", "All", "topic:*"))
        self.expect_health()

    def test_the_acl_of_another_user_hides_a_topic_that_was_open_to_all(self) -> None:
        self.start(allows_everyone=True)
        eventually("the user exists", lambda: self.run_as_ops("topic", "list")[0] == 0)
        self.expect_health()
        self.set_acls(("other", "allow", "Read", "topic:payroll"))
        self.expect_no_verdict()

    def test_a_hidden_transaction_is_not_aborted(self) -> None:
        self.start()
        transaction = tiering.Transaction(self.topic, "writer").send()
        rights = CLUSTER, ("ops", "allow", "All", "topic:*"), ("ops", "allow", "Describe", "transactional-id:*")
        self.set_acls(*rights, ("ops", "deny", "Describe", "transactional-id:wri", *PREFIXED))
        code, output = self.run_as_ops("topic", "abort-hanging", "payroll", "--yes")
        self.assertEqual((code, HIDDEN in output), (REFUSED, True), output)
        self.set_acls(*rights)
        self.assertEqual(self.run_as_ops("topic", "abort-hanging", "payroll", "--yes")[0], 0)
        transaction.end(True)
        eventually("its records are read", lambda: list(self.topic.read(is_committed=True)) == transaction.offsets)


if __name__ == "__main__":
    unittest.main()

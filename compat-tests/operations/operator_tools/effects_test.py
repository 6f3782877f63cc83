#!/usr/bin/env python3
# test compat/tools/effects tier=deep seconds=300
"""A command says what it would remove and whether that can be undone, and then does all that it has said."""

import contextlib
import json
import time
import unittest

from harness.commands import must_muir, try_muir
from harness.console_node import AUTHORIZER, WRITABLE, ConsoleNode
from harness.polling import eventually
from harness.tenants.described_client import rule

HOUR_MS = 3_600_000
NEEDS_YES = 2
FINAL, KEPT = "It cannot be undone.", "can undo it for 1 day"


class Effects(unittest.TestCase):
    def start(self, settings: dict[str, str], oldest: int = 0) -> None:
        """The topic orders gets `oldest` records that are a month old, 30 that are three hours old, and 70 new ones."""
        self.node = self.enterContext(contextlib.closing(ConsoleNode({**WRITABLE, **settings})))
        self.node.start()
        for name in "orders", "empty", "app-repartition":
            self.node.create_topic(name)
        for count, age_ms in [(oldest, 720 * HOUR_MS)] * bool(oldest) + [(30, 3 * HOUR_MS), (70, 0)]:
            self.node.produce("orders", 0, [b"x" * 100] * count, int(time.time() * 1000) - age_ms)

    def muir(self, command: str) -> str:
        return " ".join(must_muir(*command.split(), "-b", self.node.broker.address).split())

    def expect_stop(self, command: str, *texts: str) -> None:
        done = try_muir(*command.split(), "-b", self.node.broker.address)
        self.assertEqual((done.returncode, [text for text in texts if text not in done.stdout + done.stderr]), (NEEDS_YES, []), done)

    def set(self, resource: str, setting: str) -> None:
        self.muir(f"config set {resource} {setting} --yes")
        eventually("the setting applies", lambda: setting.split("=")[1] in self.muir(f"config describe {resource}"))

    def test_each_way_to_remove_records_stops_and_counts_them(self) -> None:
        self.start({"log.retention.check.interval.ms": str(100 * HOUR_MS), "log.initial.task.delay.ms": str(100 * HOUR_MS)})
        for command, count in ((f"config set --topic orders retention.ms={HOUR_MS}", "up to 30 offsets of orders"),
                               ("config set --topic orders retention.bytes=0", "up to 100 offsets"),
                               ("config set --topic orders cleanup.policy=compact", "up to 100 offsets"),
                               (f"config set --broker-defaults log.retention.ms={HOUR_MS}", "up to 30 offsets of orders."),
                               (f"config set --broker 1 log.retention.ms={HOUR_MS}", "up to 30 offsets of orders."),
                               ("topic delete-records orders --before-offset 12", "12 offsets of orders"),
                               ("topic delete orders", "100 offsets")):
            self.expect_stop(command, count, FINAL)
        self.assertEqual(self.node.get("topics/orders")["configs"], {})
        for harmless in ("--topic empty retention.ms=1", f"--topic orders retention.ms={4 * HOUR_MS}", "--topic orders retention.ms=-1",
                         "--topic orders retention.bytes=1000000"):
            self.muir(f"config set {harmless}")
        self.set("--topic orders", "retention.ms=-1")
        self.muir(f"config set --broker-defaults log.retention.ms={HOUR_MS}")  # The topic has its own.
        self.set("--broker-defaults", f"log.retention.ms={HOUR_MS}")
        self.expect_stop("config delete --topic orders retention.ms", "up to 30 offsets")
        self.set("--topic orders", "cleanup.policy=compact")
        self.set("--topic orders", f"retention.ms={HOUR_MS}")
        self.expect_stop("config set --topic orders cleanup.policy=compact,delete", "up to 30 offsets")

    def test_a_deleted_key_inherits_the_hours_or_minutes_of_the_file(self) -> None:
        for settings, count in ({}, 10), ({"log.retention.hours": "2"}, 40), ({"log.retention.minutes": "60"}, 40):
            with self.subTest(settings):
                self.start(settings | {"log.initial.task.delay.ms": str(100 * HOUR_MS)}, oldest=10)
                self.set("--topic orders", "retention.ms=-1")
                self.expect_stop("config delete --topic orders retention.ms", f"up to {count} offsets")

    def test_a_time_among_deleted_records_selects_none_of_the_later_ones(self) -> None:
        """The broker finds no offset for that time while the segment of the deleted records exists."""
        self.start({"log.initial.task.delay.ms": str(100 * HOUR_MS)})
        self.muir("topic create rolled -c segment.ms=60000")
        for age_ms in 3 * HOUR_MS, 0:
            self.node.produce("rolled", 0, [b"x"] * 10, int(time.time() * 1000) - age_ms)
        self.muir("topic delete-records rolled --before-offset 10 --yes")
        self.expect_stop("topic delete-records rolled --before-time 4h", "This deletes 0 offsets")
        reset = json.loads(self.muir("group reset-offsets readers --topic rolled --to-time 4h -o json"))
        self.assertEqual(reset["offsets"][0]["new_offset"], 10)

    def test_a_protected_topic_has_no_preview(self) -> None:
        self.start({})
        self.muir("topic protect ord*")
        for command in "topic delete orders", "topic delete-records orders --all", "config set --topic orders retention.ms=1":
            done = try_muir(*command.split(), "-b", self.node.broker.address)
            self.assertEqual((done.returncode, "POLICY_VIOLATION" in done.stderr), (1, True), done)

    def test_it_says_what_an_undelete_can_undo(self) -> None:
        self.start({"muir.undelete.retention.ms": "86400000"})
        for command, text in (("topic delete orders", KEPT), ("topic delete-records orders --all", KEPT),
                              ("config set --topic orders retention.bytes=0", KEPT),
                              ("config set --topic orders cleanup.policy=compact", FINAL),
                              ("topic delete-records app-repartition --all", FINAL)):
            self.expect_stop(command, text)
        removal = self.node.must("DELETE", "topics/orders", {"is_dry_run": True})["removal"]
        self.assertEqual((removal["offset_count"], removal["can_be_undone"], self.node.get("topics/orders")["offset_count"]),
                         (100, True, 100))

    def test_deleting_a_user_names_its_acls_and_quotas_and_can_remove_them(self) -> None:
        self.start(AUTHORIZER)
        for user in "carol", "dave":
            self.node.must("PUT", f"users/{user}", {"password": "secret"})
            self.node.must("POST", "acls", rule("orders", user))
            for entity in {"user": user}, {"user": user, "client-id": None}:
                self.node.must("PATCH", "quotas", {"entity": entity, "values": {"producer_byte_rate": 1000}})
        eventually("the quotas apply", lambda: len(self.node.get("quotas")["quotas"]) == 4)
        self.assertRegex(self.muir("user delete carol"), "--remove-access.* User:carol .* user=carol producer_byte_rate=1000")
        removed = json.loads(self.muir("user delete carol --remove-access -o json"))["removed"]
        self.assertEqual((len(removed["acls"]), len(removed["quotas"])), (1, 2))
        eventually("they are removed", lambda: "carol" not in str([self.node.get("acls"), self.node.get("quotas")]))
        self.assertEqual((len(self.node.get("acls")["acls"]), len(self.node.get("quotas")["quotas"])), (1, 2))


if __name__ == "__main__":
    unittest.main()

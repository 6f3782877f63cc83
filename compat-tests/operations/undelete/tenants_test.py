#!/usr/bin/env python3
# test compat/undelete/tenants tier=deep seconds=900
"""Tenants undo their own deletions, and keep no more than their share."""

import pathlib
import re
import tempfile
import time
import unittest

from harness.polling import eventually
from operations.links import copied_logs as logs
from operations.links import mirrored as m
from operations.undelete.keeping import Keeping


class Tenants(Keeping):
    def test_encrypted_topics_and_records_return_under_other_names(self) -> None:
        side = self.start(3, tenant=("encryption=true",))
        side.create_topic("orders")
        for value in b"a", b"b":
            side.produce("orders", [value])
        logs.delete_records(side, "orders", 1)
        self.topic("undelete", "orders", "--as", "head")
        self.delete("orders")
        self.topic("undelete", "orders", "--as", "tail")
        side.cluster.wait_until_whole("acme_aes_head", 1)
        with logs.stopped(side.leader("head")):
            self.assertEqual((self.values("head"), self.values("tail")), (["0=a"], ["1=b"]))

    def test_tiered_objects_stay_until_the_purge(self) -> None:
        side = self.start(tenant=("encryption=true",), is_tiered=True)
        side.muir("topic", "create", "acme_aes_orders", "-cremote.storage.enable=true", "-clocal.retention.ms=1", "-csegment.ms=1")
        side.produce("orders", [b"a"])
        eventually("the segment is only remote", lambda: not (logs.folder_of(side.nodes[0], "acme_aes_orders") / f"{0:020}.log").exists())
        self.delete("orders")
        time.sleep(1)  # Ten rounds of tiering.
        with logs.stopped(side.nodes[0]):
            pass
        self.topic("undelete", "orders", "--as", "saved")
        side.produce("saved", [b"b"])
        self.assertEqual(self.values("saved"), ["0=a", "1=b"])
        self.topic("protect", "saved")
        self.assertIn("would remove records", side.try_muir("config", "set", "--topic", "acme_aes_saved", "remote.storage.enable=false",
                                                            "remote.log.delete.on.disable=true").stderr)
        self.topic("unprotect", "saved")
        self.delete("saved")
        self.assertTrue(list(self.folder.glob("store/**/*.log")))
        self.topic("purge", "saved", "--yes")
        m.becomes(lambda: list(self.folder.glob("store/**/*.log")) + self.kept(), [])

    def test_a_tenant_reaches_only_its_own_within_its_limits(self) -> None:
        side = self.start(tenant=("max.topics=1",))
        for verb in ("create",), ("delete", "--yes"):
            side.muir("topic", *verb, "secret")
        self.assertEqual(self.problems(), {})
        self.refused("No such deletion", "topic", "undelete", "--since", "1h")
        self.refused("Only the operator", "topic", "deleted", "--tenant", "acme")
        self.assertIn("another tenant", side.try_muir("topic", "undelete", "secret", "--as", "acme__gift").stderr)
        side.create_topic("orders")
        self.delete("orders")
        side.create_topic("orders")
        self.assertNotIn("acme", side.muir("topic", "undelete", "--since", "1h"))
        self.refused("max.topics", "topic", "undelete", "orders")
        side.muir("topic", "protect", "*", "--tenant", "acme")
        self.refused("no protection", "topic", "unprotect", "*")
        self.refused("The operator protects", "topic", "delete", "orders", "--yes")
        self.assertIn("protected", side.try_muir("tenant", "delete", "acme", "--yes").stderr)

    def test_the_tenants_audit_file_has_what_the_operator_does_to_its_deletions(self) -> None:
        audit = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        side = self.start(settings={"muir.tenants.audit.dir": str(audit)}, tenant=("max.topics=9",))

        def deleted(name: str) -> str:
            side.create_topic(name)
            self.delete(name)
            return next(str(one["id"]) for one in self.topic("deleted")["deletions"] if one["name"] == name)

        side.muir("topic", "protect", "pay*", "--tenant", "acme")
        side.muir("topic", "unprotect", "acme__pay*")
        side.muir("topic", "undelete", "--id", deleted("by-id"), "--as", "acme__back")
        deleted("by-name")
        side.muir("topic", "purge", "by-name", "--tenant", "acme", "--yes")
        deleted("by-time")
        side.muir("topic", "purge", "--since", "1h", "--tenant", "*", "--yes")

        def lines() -> list[tuple[str, str]]:
            text = "".join(file.read_text() for file in audit.glob("acme.*.changes.log"))
            return re.findall(r'resource=Topic name=(\S+) outcome=SUCCESS .*staff=true.* details=(\w+)', text)

        m.becomes(lines, [("pay*", "protect"), ("pay*", "unprotect"), ("by-id", "undelete"), ("back", "undelete"),
                          ("by-name", "purge"), ("by-time", "purge")])

    def test_a_loop_levels_off_and_spares_its_neighbour(self) -> None:
        for settings, limit in ({"muir.log.remains.max.bytes": "4000000"}, "max.topics=9"), ({}, "max.stored.bytes=2000000"):
            side = self.start(settings=settings, tenant=(limit,))
            for verb in ("create",), ("delete", "--yes"):
                side.muir("topic", *verb, "neighbour")
            for number in range(60):
                side.create_topic(f"loop-{number}")
                logs.try_produce(side, f"loop-{number}", logs.batch_at(0, [bytes(100_000)]))
                self.delete(f"loop-{number}")
            eventually("the oldest go", lambda: self.problems()["loop-0"])
            self.assertEqual(self.problems()["loop-59"], "")
            side.muir("topic", "undelete", "neighbour")

    def test_the_entries_of_a_tenant_level_off(self) -> None:
        side = self.start(tenant=("max.topics=500",))
        for verb in ("create",), ("delete", "--yes"):
            side.muir("topic", *verb, "neighbour")
        for first in range(0, 3000, 250):
            names = [f"loop-{number}" for number in range(first, first + 250)]
            m.ask(side, "CreateTopics", topics=[{"name": name, "num_partitions": 1, "replication_factor": 1} for name in names])
            m.ask(side, "DeleteTopics", topics=[{"name": name} for name in names], timeout_ms=60_000)
            m.becomes(side.topics, {})
        eventually("the oldest go", lambda: 1500 < len(self.kept()) < 2500, 120)
        side.muir("topic", "undelete", "neighbour")

    def test_a_tenant_returns_within_its_grace_and_leaves_nothing_afterwards(self) -> None:
        side = self.start(tenant=("max.topics=9",))
        for name in "orders", "kept":
            side.create_topic(name)
        side.produce("orders", [b"a"])
        self.delete("kept")
        side.muir("tenant", "delete", "acme", "--grace", "1h", "--yes")
        side.muir("tenant", "suspend", "acme")
        self.assertIn("only be raised", side.try_muir("tenant", "alter", "acme", "--set", "delete.at.ms=1700000000000").stderr)
        self.assertRegex(side.muir("tenant", "describe", "acme"), "(?s)delete.at.ms=.*state=suspended")
        side.muir("tenant", "resume", "acme")
        self.assertNotIn("delete.at.ms", side.muir("tenant", "describe", "acme"))
        self.assertEqual(self.values("orders"), ["0=a"])
        side.muir("tenant", "delete", "acme", "--grace", "1s", "--yes")
        m.becomes(lambda: side.muir("tenant", "list"), "")
        self.assertEqual(self.kept(), [])
        self.assertNotIn("acme", side.muir("topic", "deleted"))


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/state/beside-standby tier=deep seconds=600
"""What a host does at its primary, or with its stores, must not harm the standby or the primary."""

import contextlib
import pathlib
import shlex
import tempfile
import time
import unittest

from harness.commands import must_muir, try_muir
from harness.polling import eventually
from operations.state.probes import create_topics, records, register, usage, write
from operations.state.sites import NEIGHBOUR, OPERATOR, TENANT, Owner, Site


class BesideStandby(unittest.TestCase):
    def start(self, shares_store: bool = False) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="state-")))
        self.stack = self.enterContext(contextlib.ExitStack())
        self.east = Site(self.root, "east").start(self.stack)
        self.west = Site(self.root, "west", self.east.store if shares_store else None).start(self.stack)
        self.east.add_tenant()
        self.owner = Owner(self.east, OPERATOR)
        create_topics(self.owner)
        write(self.owner, "tiered", 1)
        self.west.follow(self.east)

    def tenant_at_standby(self) -> dict[str, str]:
        done = self.west.side.try_muir("tenant", "describe", TENANT, "--output", "json")
        return self.west.json("tenant", "describe", TENANT) if done.returncode == 0 else {}

    def test_a_period_of_grace_follows_and_outlasts_a_failover(self) -> None:
        self.start()
        self.east.muir("tenant", "delete", TENANT, "--grace", "7d", "--yes")
        eventually("the suspension", lambda: self.tenant_at_standby().get("state") == "suspended")
        self.assertEqual(self.west.json("link", "status", "standby")["problems"], [])
        self.east.node.kill()
        report = self.west.json("link", "failover", "standby", "--yes")
        self.assertEqual((report["warnings"], report["restrictions"]), ([], []))
        self.assertEqual(self.tenant_at_standby()["state"], "suspended")

    def test_a_suspension_and_limits_outlast_a_failover_until_their_commands_are_run(self) -> None:
        self.start()
        self.east.muir("tenant", "alter", TENANT, "--set", "max.topics=100")
        eventually("the limit", lambda: "max.topics" in self.tenant_at_standby()["settings"])
        self.east.muir("tenant", "alter", TENANT, "--set", "max.connections=0", "--set", "networks=192.0.2.0/24,127.0.0.9/32")
        self.east.muir("tenant", "suspend", TENANT)
        eventually("the suspension", lambda: self.tenant_at_standby().get("state") == "suspended")
        self.east.node.kill()
        restrictions = self.west.json("link", "failover", "standby", "--yes")["restrictions"]
        limits = {"max.topics", "max.connections", "networks"}
        self.assertEqual((self.tenant_at_standby()["state"], limits - set(self.tenant_at_standby()["settings"])), ("suspended", set()))
        for restriction in restrictions:
            self.west.muir(*shlex.split(restriction["command"])[1:])
        self.assertEqual((self.tenant_at_standby()["state"], limits & set(self.tenant_at_standby()["settings"])), ("active", set()))

    def test_the_report_says_since_when_revocations_have_not_arrived(self) -> None:
        self.start()
        began_ms = time.time() * 1000
        self.east.muir("acl", "add", "--principal", "User:late", "--operation", "Read", "--resource", "topic:plain")
        eventually("the ACL", lambda: "User:late" in self.west.muir("acl", "list"))
        self.east.muir("quota", "set", "--default-user", "consumer_byte_rate=1")
        eventually("the link names the quota", lambda: "quota" in str(self.west.json("link", "status", "standby")["problems"]))
        revoked_ms = time.time() * 1000
        self.east.muir("tenant", "suspend", TENANT)
        self.east.node.kill()
        copied_ms = self.west.json("link", "failover", "standby", "--yes")["access_copied_at_ms"]
        self.assertTrue(began_ms - 60_000 < copied_ms < revoked_ms, (began_ms, copied_ms, revoked_ms))
        self.assertIn(f"last copied at {time.strftime('%F %T', time.gmtime(copied_ms // 1000))} UTC",
                      self.west.muir("link", "report", "standby"))

    def test_the_end_of_the_period_deletes_the_tenant_on_both_sides(self) -> None:
        self.start()
        self.east.muir("tenant", "delete", TENANT, "--grace", "7d", "--yes")
        eventually("the suspension", lambda: self.tenant_at_standby().get("state") == "suspended")
        self.east.muir("tenant", "resume", TENANT)
        eventually("the cancellation", lambda: self.tenant_at_standby().get("state") == "active")
        self.east.muir("tenant", "delete", TENANT, "--grace", "5s", "--yes")
        eventually("the deletion", lambda: not self.tenant_at_standby())

    def test_a_drill_uses_up_no_id_of_a_schema_and_its_traffic_is_not_counted(self) -> None:
        self.start()
        at_primary, at_standby = Owner(self.east, TENANT), Owner(self.west, TENANT)
        at_primary.muir("topic", "create", "plain")
        write(at_primary, "plain", 1)
        register(at_primary, 1)
        eventually("the copies", lambda: f"{at_standby.prefix}_schemas" in self.west.muir("topic", "list"))
        self.west.muir("link", "drill", "standby", "--yes")
        at_standby.skips_ids = True
        register(at_standby, 2)
        at_standby.muir("produce", "-t", "plain", given="x" * 100_000)
        self.west.muir("link", "drill", "standby", "--end", "--yes")
        write(at_primary, "plain", 2)
        eventually(lambda: f"equal totals: {usage(at_primary)}, {usage(at_standby)}",
                   lambda: 0 < usage(at_primary)[0] == usage(at_standby)[0])

    def test_the_bill_after_the_way_back_has_what_the_standby_has_served(self) -> None:
        self.start()
        at_primary, at_standby = Owner(self.east, TENANT), Owner(self.west, TENANT)
        at_primary.muir("topic", "create", "plain")
        eventually("the copy", lambda: f"{at_standby.prefix}plain" in self.west.muir("topic", "list"))
        self.west.muir("link", "failover", "standby", "--yes")
        at_standby.muir("produce", "-t", "plain", given="x" * 100_000)
        self.east.muir("link", "reverse", "standby", "--source", self.west.node.address, "--yes")
        eventually(lambda: f"the bill {usage(at_primary)}", lambda: 100_000 < usage(at_primary)[1] == usage(at_standby)[1])

    def test_a_tenant_that_is_deleted_after_a_failover_is_suspended_by_the_way_back(self) -> None:
        self.start()
        self.east.add_tenant(NEIGHBOUR)
        eventually("the copy", lambda: self.west.has_tenant(NEIGHBOUR))
        self.west.muir("link", "failover", self.west.link, "--yes")
        self.west.muir("tenant", "delete", TENANT, "--yes")
        self.east.muir("link", "reverse", self.west.link, "--source", self.west.node.address, "--yes")
        self.east.muir("link", "status", self.west.link, "--wait")
        states = [self.east.json("tenant", "describe", name)["state"] for name in (TENANT, NEIGHBOUR)]
        self.assertEqual(states, ["suspended", "active"])

    def test_the_name_of_a_reversed_link_gets_a_warning(self) -> None:
        self.start()
        self.west.muir("link", "failover", self.west.link, "--yes")
        self.east.muir("link", "reverse", self.west.link, "--source", self.west.node.address, "--yes")
        third = Site(self.root, "third").start(self.stack)
        findings = third.json("link", "create", self.west.link, "--source", self.east.node.address, "--all-tenants")
        self.assertIn("no reversed link has had", str([one for one in findings if one["severity"] == "warning"]), findings)

    def test_a_copied_protection_does_not_bind_the_link(self) -> None:
        self.start()
        self.east.muir("topic", "protect", "plain")
        eventually("the protection", lambda: "plain" in self.west.muir("topic", "protected"))
        self.west.muir("link", "delete", "standby", "--with-copies", "--yes")
        eventually("the copy is deleted", lambda: "plain" not in self.west.muir("topic", "list"))

    def test_a_kept_copy_with_own_records_does_not_follow_an_undelete(self) -> None:
        self.start()
        self.east.muir("topic", "delete", "plain", "--yes")
        eventually("a write", lambda: self.west.side.try_muir("produce", "-t", "plain", given="step own\n").returncode == 0)
        self.east.muir("topic", "undelete", "plain")
        eventually("the problem", lambda: "has got records here" in str(self.west.json("link", "status", "standby")["problems"]))
        self.assertEqual(records(Owner(self.west, OPERATOR), "plain"), {0: b"step own"})

    def test_clusters_with_one_prefix_keep_their_segments_apart(self) -> None:
        self.start(shares_store=True)
        before = records(self.owner, "tiered")
        eventually("the standby has uploaded", lambda: self.east.json("tiered", "check", *self.east.store_words())["foreign_count"])
        self.west.muir("link", "failover", "standby", "--yes")
        write(Owner(self.west, OPERATOR), "tiered", 2)
        self.assertTrue(self.east.json("tiered", "check", *self.east.store_words())["is_healthy"])

        self.east.await_uploads(2)
        lineage = self.east.node.log.read_text().split("lineage=")[1].split()[0]
        new = Site(self.root, "new", self.east.store)
        must_muir("tiered", "restore", *new.store_words(), f"--lineage={lineage}", "--execute")
        self.assertEqual(records(Owner(new.start(self.stack), OPERATOR), "tiered"), before)

        self.west.muir("topic", "delete", "tiered", "--yes")
        self.west.muir("topic", "purge", "tiered", "--yes")
        try_muir("tiered", "check", *self.west.store_words(), "--override=muir.tiered.orphan.delay.ms=0", "--remove-orphans", "--execute",
                 "-b", self.west.node.address)
        self.assertEqual(self.east.json("tiered", "check", *self.east.store_words())["missing"], [])


if __name__ == "__main__":
    unittest.main()

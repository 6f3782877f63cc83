#!/usr/bin/env python3
"""A standby goes on while only one of its two clusters is upgraded, and what it cannot carry then is announced.

The commands are those of this tree.  MUIR_RELEASED=PROGRAM names a program of the release.
"""

import pathlib
import tempfile
import unittest

from harness.released.released_features import LINK
from harness.released.released_standby import Owner, ReleasedStandby, Site, expect
from harness.released.released_program import released_program

COMMIT = "30b618bb"  # The last release whose standby copies neither protections nor usage.
KEPT_DELETIONS = "deletions that can be undone"


class OneSideUpgraded(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="released-standby-")))
        self.clusters = self.enterContext(ReleasedStandby(folder))
        self.primary, self.standby = self.clusters.sites
        for site in self.clusters.sites:
            site.node.program = released_program(COMMIT)
        self.clusters.create()
        self.primary.each(Owner.delete)
        self.step = 1
        self.copy_more()

    def change(self, site: Site) -> list[int]:
        self.step += 1
        return site.change(self.step)

    def copy_more(self) -> None:
        self.last_ids = self.change(self.primary)
        self.clusters.await_copies()

    def upgrade(self, site: Site) -> None:
        site.node.stop()
        site.node.program = None
        site.start()
        self.copy_more()

    def announced(self) -> str:
        findings = self.standby.json("link", "check", LINK)
        self.assertEqual([one for one in findings if one["severity"] == "error"], [])
        return " ".join(one["message"] for one in findings if one["code"] == "not-copied").lower()

    def drill(self) -> None:
        state, committed = self.primary.each(Owner.copied_state), self.primary.each(Owner.committed)
        self.standby.muir("link", "drill", LINK, "--yes")
        self.change(self.primary)
        expect(lambda: self.standby.each(Owner.committed), committed)
        for owner, before in zip(self.standby.owners, state, strict=True):
            self.assertEqual(owner.schemas(), before["schemas"])
            self.assertEqual(owner.offsets("plain"), before["plain"])
            with owner.topic("plain") as topic:
                topic.fill(1, mark="drill")
        self.standby.muir("link", "drill", LINK, "--end", "--yes")
        self.copy_more()

    def expect_new_schemas_to_skip_ids(self) -> None:
        for last, new in zip(self.last_ids, self.change(self.standby), strict=True):
            self.assertGreater(new, last + 1)

    def test_a_new_standby_of_an_old_primary(self) -> None:
        self.upgrade(self.standby)
        self.drill()
        announced = self.announced()
        expect(self.standby.written_bytes, self.primary.await_bill())
        report = self.clusters.fail_over()
        self.assertEqual(self.standby.each(Owner.protections), [[], []])
        for kind in "protections", KEPT_DELETIONS:
            self.assertIn(kind, announced)
            self.assertIn(kind, report["not_copied"])
        self.expect_new_schemas_to_skip_ids()

    def test_an_old_standby_of_a_new_primary(self) -> None:
        self.upgrade(self.primary)
        self.drill()
        announced, written = self.announced(), self.primary.await_bill()
        self.clusters.fail_over()
        self.assertEqual(self.standby.each(Owner.protections), [[], []])
        self.assertLess(self.standby.written_bytes(), written)
        for kind in "protections", "the usage of tenants", "the ids of lost schemas":
            self.assertIn(kind, announced)
        self.change(self.standby)

    def upgrade_both(self, first: Site, second: Site) -> None:
        self.upgrade(first)
        self.upgrade(second)
        self.primary.each(Owner.undelete)
        for owner in self.primary.owners:
            with owner.topic("deleted") as topic:
                topic.fill(1)
        self.copy_more()
        for read in Owner.protections, lambda owner: owner.offsets("deleted"):
            expect(lambda read=read: self.standby.each(read), self.primary.each(read))
        self.assertNotIn("protections", self.announced())
        self.drill()
        expect(self.standby.written_bytes, self.primary.await_bill())
        self.assertNotIn("protections", self.clusters.fail_over()["not_copied"])
        self.expect_new_schemas_to_skip_ids()

    def test_the_standby_is_upgraded_first(self) -> None:
        self.upgrade_both(self.standby, self.primary)

    def test_the_primary_is_upgraded_first(self) -> None:
        self.upgrade_both(self.primary, self.standby)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/released-standby tier=deep seconds=600
"""The standby, the bucket and the kept deletions that a release has left go on."""

import json
import pathlib
import tarfile
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

from harness.broker_process import new_cluster_id
from harness.commands import must_muir
from harness.polling import eventually
from harness.released.released_features import LINK
from harness.released.released_standby import Owner, ReleasedStandby, Site, expect
from harness.tiering import LATEST_TIERED, SEGMENT_RECORDS, objects_in

ARCHIVES = sorted((pathlib.Path(__file__).resolve().parent / "released" / "standbys").glob("*.tar.xz"))
DELETED_SEGMENTS = 2  # The deleted topic of each owner has one in the bucket.


def start_primary(clusters: ReleasedStandby, served: Any) -> Site:
    primary = clusters.primary
    primary.start()
    expect(lambda: primary.each(Owner.copied_state), served["state"])
    expect(lambda: primary.each(Owner.committed), served["committed"])
    expect(lambda: primary.each(Owner.protections), served["protections"])
    expect(primary.bill, (served["written_bytes"], False))
    return primary


def resume_link(clusters: ReleasedStandby) -> None:
    clusters.standby.start()
    clusters.standby.muir("link", "alter", LINK, "--source", clusters.primary.node.address)
    clusters.standby.muir("link", "resume", LINK)


def check_bucket(site: Site, foreign: int = 0) -> None:
    """The segments of deleted topics are in order for the cluster that keeps them, and `foreign` to a restored one."""
    def findings() -> list[Any]:
        check = site.json("tiered", "check", *site.store_words(), "--read-records")
        return [check["missing"], check["unlisted"], check["orphaned"], check["foreign_count"]]

    expect(findings, [[], [], [], foreign])


def last_uploaded(owner: Owner) -> int:
    with owner.topic("tiered") as topic:
        return topic.offset(LATEST_TIERED)


def has_all_pieces(site: Site) -> bool:
    plan = " ".join(must_muir("tiered", "restore", *site.store_words()).split())
    return not any(f"offsets of {owner.prefix}{name} " in plan for owner in site.owners for name in ("_schemas", "compacted"))


def restore(clusters: ReleasedStandby) -> tuple[Site, str]:
    """Starts a new cluster from the bucket of the primary, which is not running.  Also returns the kinds that are announced as lost."""
    new = clusters.add_site("restored", clusters.primary.store)
    new.node.format_for(new_cluster_id(), [])
    output = must_muir("tiered", "restore", *new.store_words(), "--execute", cwd=new.node.directory)
    new.start()
    check_bucket(new, foreign=DELETED_SEGMENTS)
    return new, " ".join(output.rpartition("Not restored:")[2].split())


class ReleasedStandbyTest(unittest.TestCase):
    def open_all(self, check: Callable[[ReleasedStandby, Any], None]) -> None:
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            with self.subTest(archive.name), tempfile.TemporaryDirectory(prefix="released-standby-") as folder:
                with tarfile.open(archive) as files:
                    files.extractall(folder)
                with ReleasedStandby(pathlib.Path(folder)) as clusters:
                    check(clusters, json.loads(clusters.served.read_text()))

    def test_the_standby_goes_on_and_fails_over(self) -> None:
        def check(clusters: ReleasedStandby, served: Any) -> None:
            primary, standby = start_primary(clusters, served), clusters.standby
            resume_link(clusters)
            clusters.await_copies()
            ids = primary.change(3)
            expect(lambda: standby.each(Owner.protections), primary.each(Owner.protections))
            expect(standby.written_bytes, primary.await_bill())
            self.assertEqual(clusters.fail_over()["warnings"], [])
            self.assertTrue(standby.bill()[1], "the bill lacks the time before the upgrade, and has no warning")
            for last, new in zip(ids, standby.change(4), strict=True):
                self.assertGreater(new, last + 1)
            check_bucket(standby)

        self.open_all(check)

    def test_the_standby_fails_over_without_having_reached_the_primary(self) -> None:
        def check(clusters: ReleasedStandby, served: Any) -> None:
            standby = clusters.standby
            standby.start()
            standby.muir("link", "failover", LINK, "--yes")
            expect(lambda: standby.each(Owner.copied_state), served["state"])
            expect(lambda: standby.each(Owner.committed), served["committed"])
            standby.change(3)

        self.open_all(check)

    def test_kept_deletions_return_and_the_standby_follows_them(self) -> None:
        def check(clusters: ReleasedStandby, served: Any) -> None:
            primary = start_primary(clusters, served)
            resume_link(clusters)
            primary.json("tiered", "check", *primary.store_words(), "--override=muir.tiered.orphan.delay.ms=0", "--remove-orphans",
                         "--execute")
            primary.each(Owner.undelete)
            for owner in primary.owners:
                with owner.topic("deleted") as topic:
                    topic.fill_store(1)
            for name in "deleted", "truncated-undeleted":
                expect(lambda name=name: clusters.standby.each(lambda owner: owner.offsets(name)),
                       primary.each(lambda owner, name=name: owner.offsets(name)))
            clusters.await_copies()
            check_bucket(primary)

        self.open_all(check)

    def test_a_kept_copy_with_own_records_does_not_follow_an_undelete(self) -> None:
        def check(clusters: ReleasedStandby, served: Any) -> None:
            primary, standby = start_primary(clusters, served), clusters.standby
            resume_link(clusters)
            with standby.operator.topic("deleted") as topic:
                end = topic.fill(0.25)
                primary.operator.undelete()
                eventually("the problem", lambda: "has got records here" in str(standby.json("link", "status", LINK)["problems"]))
                topic.verify(0, end)

        self.open_all(check)

    def test_the_bucket_restores_as_the_release_has_left_it(self) -> None:
        def check(clusters: ReleasedStandby, served: Any) -> None:
            new, lost = restore(clusters)
            for owner, state, protections in zip(new.owners, served["state"], served["protections"], strict=True):
                self.assertEqual(owner.offsets("tiered"), [0, state["tiered"][1] - SEGMENT_RECORDS])
                self.assertEqual(owner.acls(), state["acls"])
                self.assertEqual(owner.schemas(), {} if "schemas" in lost else state["schemas"])
                self.assertEqual(owner.table(), {} if "the records of compacted topics" in lost else state["compacted"])
                self.assertEqual(owner.protections(), [] if "protections" in lost else protections)
            self.assertEqual(new.each(Owner.committed), served["committed"])
            new.muir("tiered", "take-over", *new.store_words(), "--execute", "--force")
            for state, new_id in zip(served["state"], new.change(3), strict=True):
                self.assertGreater(new_id, len(state["schemas"]) + 1)

        self.open_all(check)

    def test_the_bucket_is_still_owned_and_gets_the_new_kinds_of_state(self) -> None:
        def check(clusters: ReleasedStandby, served: Any) -> None:
            before = objects_in(clusters.primary.store)
            primary = start_primary(clusters, served)
            self.assertTrue(primary.json("tiered", "check", *primary.store_words())["is_owner"])
            check_bucket(primary)
            primary.change(3)  # It waits for uploads.
            self.assertLessEqual(set(before), set(objects_in(primary.store)))
            state, protections, ends = primary.each(Owner.copied_state), primary.each(Owner.protections), primary.each(last_uploaded)
            primary.await_upload()
            eventually("the pieces are uploaded", lambda: has_all_pieces(primary), pause=0.1)
            primary.node.kill()
            new, _ = restore(clusters)
            for owner, wanted, last in zip(new.owners, state, ends, strict=True):
                self.assertEqual(owner.offsets("tiered"), [0, last + 1])
                self.assertEqual(owner.schemas(), wanted["schemas"])
                self.assertEqual(owner.table(), wanted["compacted"])
            self.assertEqual(new.each(Owner.protections), protections)

        self.open_all(check)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Groups and transactions with 100,000 offsets, after compaction and truncation, from Kafka 2.1, and of imported tenants."""

import contextlib
import re
import shutil
import time
import unittest

from harness import share_member
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.kafka_messages import EARLIEST
from harness.links import Linked
from harness.polling import eventually
from operations.links.scripted_clients import (
    GROUP, GROUP_SETTINGS, Producer, ask, await_offset, commit, committed, coordinator, join_each_type, offset_rows, succeeded,
)
from operations.links.state_front import FAST, OFFSETS, SHARES, STATE_TOPICS, linked_through_front, release_second_of_three

GROUPS, PARTITIONS = 1_000, 100
ONE_PARTITION = {**GROUP_SETTINGS, "offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1"}


class LinkedStateSuite(unittest.TestCase):
    def switch_many_offsets(self, is_described: bool) -> None:
        """The listener of a tenant has no internal topics."""
        with Linked(tenant="acme", moves_tenant=True) as host, Linked() as linked:
            source = host.source if is_described else linked.source
            source.create_topic("input", PARTITIONS)
            with contextlib.closing(coordinator(source, "0")) as client:
                for group in range(GROUPS):
                    rows = [{"partition_index": index, "committed_offset": group + index} for index in range(PARTITIONS)]
                    client.must("OffsetCommit", 7, group_id=str(group), topics=[{"name": "input", "partitions": rows}])
            producer = Producer(source, "open")
            producer.send("input")
            began = time.monotonic()
            codes = {finding["code"] for finding in linked.create({"refresh.interval.ms": "5000"}, source.client_bootstrap)}
            self.assertEqual("open-transactions-abort" in codes, is_described)
            self.assertEqual(linked.wait_until_switchable()["groups"], GROUPS)
            loaded = time.monotonic() - began
            pause_ms = linked.switch(watch_ms=0)["pause_ms"]
            times = re.findall(r"Caught up with groups.* ms=(\d+)", linked.driver().log_tail(100_000))
            print(f"{GROUPS * PARTITIONS} offsets: ready after {loaded:.1f} s, catching up {', '.join(times)} ms, "
                  f"pause {pause_ms} ms", flush=True)
            with contextlib.closing(linked.destination.client()) as client:
                for group in range(GROUPS):
                    topic, = client.must("OffsetFetch", 7, group_id=str(group), topics=None).topics
                    self.assertEqual([one.committed_offset - one.partition_index for one in topic.partitions], [group] * PARTITIONS)
            producer.side = linked.destination
            self.assertEqual(producer.end(), {"UNKNOWN_PRODUCER_ID"} if is_described else set())

    def test_many_offsets(self) -> None:
        self.switch_many_offsets(False)

    def test_many_described_offsets(self) -> None:
        self.switch_many_offsets(True)

    def test_a_source_that_hangs_during_the_hold(self) -> None:
        with linked_through_front() as (linked, front):
            commit(linked.source, "group", "input", 1)
            linked.create(FAST, front.address)
            linked.wait_until_switchable()
            front.edits["ListOffsets"] = lambda *_: linked.status()["phase"] == "holding" and front.flowing.clear()
            done = linked.try_link("switch", "--yes", "--no-proxy", "--watch", "0", "--max-hold", "3000", "--json")
            self.assertIn("has not sent its groups and transactions", done.stdout)
            del front.edits["ListOffsets"]
            front.flowing.set()
            commit(linked.source, "group", "input", 2)
            linked.switch(watch_ms=0)
            self.assertEqual(committed(linked.destination, "group", "input"), 2)

    def test_expired_tombstones(self) -> None:
        cleaning = {"log.roll.ms": "100", "log.cleaner.backoff.ms": "100", "log.cleaner.delete.retention.ms": "1",
                    "log.cleaner.min.cleanable.ratio": "0"}
        with linked_through_front(source_settings=ONE_PARTITION | cleaning) as (linked, front):
            source = linked.source
            for group in "deleted", "idle":
                commit(source, group, "input", 1)
            linked.create(FAST, front.address)
            front.await_pass()
            linked.destination.nodes[0].kill()
            succeeded(ask(source, "deleted", GROUP, "DeleteGroups", 1, groups_names=["deleted"]))

            def is_compacted() -> bool:
                commit(source, "busy", "input", 2)
                return b"deleted" not in b"".join(source.batches(OFFSETS))

            eventually("the tombstone expires", is_compacted, SECONDS_MAX, 0.2)
            linked.destination.nodes[0].start()
            linked.switch(watch_ms=0)
            self.assertEqual([committed(linked.destination, group, "input") for group in ("deleted", "idle", "busy")], [-1, 1, 2])

    def test_a_source_that_loses_offsets(self) -> None:
        with linked_through_front(source_settings=ONE_PARTITION) as (linked, front):
            source, node = linked.source, linked.source.nodes[0]
            linked.create(FAST, front.address)
            for groups in "abc", "d", "efgh":  # The new log is shorter, and then longer.
                linked.link("pause")
                node.stop()
                for folder in list(node.directory.rglob(f"{OFFSETS}-0")):
                    shutil.rmtree(folder)
                node.start()
                for group in groups:
                    commit(source, group, "input", 1)
                linked.link("resume")
                front.await_pass()
                self.assertEqual(linked.wait_until_switchable()["groups"], len(groups))
            linked.switch(watch_ms=0)
            self.assertEqual([group for group in "abcdefgh" if committed(linked.destination, group, "input") == 1], list("efgh"))

    def test_share_state_that_is_pruned_or_denied(self) -> None:
        pruning = {"share.coordinator.snapshot.update.records.per.snapshot": "0", "share.coordinator.state.topic.prune.interval.ms": "100"}
        for denied, expected in (set[str](), [(1, 1, 2), (3, 9, 1)]), ({SHARES}, [(1, 9, 1)]):
            with linked_through_front(source_settings=ONE_PARTITION | pruning) as (linked, front):
                front.denied = denied
                share_member.configure_group([linked.source.bootstrap], "share", {"share.auto.offset.reset": "earliest"})
                topic_id = min(join_each_type(linked.source, "input")[0].owned)[0]
                release_second_of_three(linked.source, topic_id)
                eventually("the source prunes", lambda: linked.source.end(SHARES, 0, EARLIEST), SECONDS_MAX)
                linked.create(FAST, front.address)
                linked.switch("--proxy-host", "*", watch_ms=0)
                self.assertEqual(share_member.Member(linked.destination.bootstrap, "share", topic_id, "one").fetch(), expected)

    def test_an_imported_tenant_moves_with_its_pending_offsets(self) -> None:
        with linked_through_front(tenant="acme") as (linked, _):
            producer = Producer(linked.source, "copier")
            producer.send_offset("input", 5)
            linked.create()
            linked.switch(watch_ms=0)
            third = Side(linked.folder / "third", "muir", 1, {}, has_tenants=True)
            linked.cleanup.enter_context(third.cluster)
            linked.source, linked.destination, linked.name, linked.moves_tenant = linked.destination, third, "second", True
            linked.create()
            linked.switch(watch_ms=0)
            producer.side = third
            self.assertFalse(producer.end())
            await_offset(third, "copier", "input", 5)

    def test_kafka_2_1(self) -> None:
        with linked_through_front(source="kafka-2.1", source_settings={}) as (linked, front):
            for version in 2, 6:  # An explicit retention time makes the broker write an older record.
                succeeded(ask(linked.source, f"v{version}", GROUP, "OffsetCommit", version, group_id=f"v{version}", retention_time_ms=10**9,
                              topics=offset_rows("input", version)))
            for denied in set[str](), set(STATE_TOPICS):
                front.denied = denied
                with Linked() as other:
                    other.create(FAST, front.address)
                    other.switch(watch_ms=0)
                    self.assertEqual([committed(other.destination, group, "input") for group in ("v2", "v6")], [2, 6])


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")

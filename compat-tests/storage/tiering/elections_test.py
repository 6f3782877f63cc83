#!/usr/bin/env python3
# test compat/tiering/elections tier=deep seconds=600
"""Tiered partitions whose leaders and replicas change.  The rules are those of ADR 129."""

import itertools
import unittest

from harness.polling import eventually
from harness.schema_client import call_once
from harness.tiering import (BROKER_RESOURCE, EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, METADATA_TOPIC, SEGMENT_BYTES, Transaction,
                             alter_configs)
from storage.tiering import metadata_records
from storage.tiering.metadata_records import segments_of
from harness.tiered_case import KEEPS_LOCAL, UNCLEAN, TieredCase, let_tasks_run, local_segments, metric


class Rules(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        self.first, self.second, self.third = self.start_cluster()

    def test_rule_1_a_new_leader_does_not_count_uploaded_local_segments_twice(self) -> None:
        topic = self.topic().create(KEEPS_LOCAL | {"retention.bytes": str(8 * SEGMENT_BYTES)}, [[2, 3]])
        topic.fill(7)
        topic.wait_for(LATEST_TIERED, 119)
        self.second.stop()
        self.third.stop()
        self.third.start()  # It leads before it has read any metadata.
        topic.wait_for(LATEST_TIERED, 119)
        let_tasks_run()
        topic.verify(0, 140)
        topic.fill(3)
        topic.wait_for(EARLIEST, 40)
        topic.verify(40, 200)

    def test_rule_2_a_segment_with_several_epochs_counts_once(self) -> None:
        topic = self.topic().create({"retention.bytes": str(3 * SEGMENT_BYTES)}, [[2, 3]])
        for replicas in [3, 2], [2, 3], [3, 2], [2, 3]:
            topic.fill(0.25)
            topic.reassign(replicas)
        topic.fill_store(2)
        self.assertEqual(len(segments_of(topic)[0].epochs), 4)
        let_tasks_run()
        topic.verify(0, 60)
        topic.fill(1)
        topic.wait_for(EARLIEST, 20)
        topic.verify(20, 80)

    def test_rule_3_an_unclean_leader_uploads_and_serves_its_own_history(self) -> None:
        topic = self.topic().create(UNCLEAN, [[2, 3]])
        topic.fill(2.5)
        self.third.stop()
        topic.fill(4.5, mark="lost")
        topic.wait_for(EARLIEST_LOCAL, 120)
        self.second.stop()
        self.third.start()
        topic.wait_for(LATEST_TIERED, 39)
        self.assertLess(topic.offset(LATEST_TIERED), 50)
        self.assertEqual(topic.fill(6.5), 180)
        topic.wait_for(EARLIEST_LOCAL, 160)
        topic.verify(0, 180)
        self.second.start()  # Its whole local log is from the lost history.
        topic.reassign([2, 3])
        topic.verify(0, 180)
        topic.delete_records(140)
        eventually("the objects of both histories are deleted", lambda: self.uploaded(topic) == [140])

    def test_rule_4_a_new_leader_derives_the_log_start_that_it_has_missed(self) -> None:
        topic = self.topic().create(UNCLEAN, [[2, 3]])
        topic.fill_store(6)
        eventually("the follower applies its local retention", lambda: local_segments(self.third, topic) == [100])
        self.third.stop()
        topic.delete_records(60)
        eventually("the objects are deleted", lambda: self.uploaded(topic) == [60, 80])
        self.second.stop()
        self.third.start()
        topic.wait_for(EARLIEST, 60)
        topic.verify(60, 120)

    def test_rule_5_overlapping_segments_are_read_and_expire(self) -> None:
        topic = self.topic().create(replicas=[[2, 3]])
        topic.fill(0.5)
        self.third.stop()
        (self.third.data / "events-0" / f"{10:020}.log").touch()  # From now on, the replicas roll at different offsets.
        self.third.start()
        for replicas in [2, 3], [3, 2], [2, 3]:
            topic.reassign(replicas)
            topic.fill_store(3)
        ranges = sorted((one.start, one.last) for one in segments_of(topic))
        self.assertTrue(any(later[0] <= earlier[1] for earlier, later in itertools.pairwise(ranges)), ranges)
        topic.verify(0, 190)
        for start, replicas in (55, [3, 2]), (65, [2, 3]):
            topic.delete_records(start)
            eventually("expiry goes on", lambda start=start: all(one.last >= start for one in segments_of(topic)))
            topic.reassign(replicas)
            topic.wait_for(LATEST_TIERED, 169)
            topic.verify(start, 190)
        topic.configure({"retention.ms": "1"})
        starts = [65]
        eventually("all records expire", lambda: starts.append(topic.offset(EARLIEST)) or starts[-1] == 190)
        self.assertEqual(starts, sorted(starts))
        self.wait_for_no_objects(topic)

    def test_rule_6_segments_without_producer_snapshots_are_uploaded(self) -> None:
        topic = self.topic().create({"remote.storage.enable": "false"}, [[2]])
        topic.fill(4)
        self.second.stop()
        for snapshot in (self.second.data / "events-0").glob("*.snapshot"):
            snapshot.unlink()
        self.second.start()
        topic.configure({"remote.storage.enable": "true"})
        topic.wait_for(EARLIEST_LOCAL, 60)
        topic.reassign([3])
        topic.verify(0, 80)

    def test_a_lost_first_snapshot_returns_from_the_store(self) -> None:
        topic = self.topic().create(replicas=[[2, 3]])
        transaction = Transaction(topic, "writer").send()
        topic.fill(1)
        transaction.end(False)
        topic.wait_for(EARLIEST_LOCAL, 20)
        self.third.stop()
        self.second.stop()
        for pattern in "*.snapshot", "*.txnindex":
            for file in (self.second.data / "events-0").glob(pattern):
                file.unlink()
        self.second.start()
        self.assertEqual(list(topic.read(is_committed=True)), list(range(5, 25)))

    def test_a_transaction_index_is_rebuilt_while_the_broker_runs(self) -> None:
        topic = self.topic().create(KEEPS_LOCAL, [[2, 3]])
        Transaction(topic, "writer").send().end(False)
        topic.fill(2)
        index = self.second.data / f"events-0/{0:020}.txnindex"
        intact = index.read_bytes()
        for damaged in intact[:2] + b"\x01" + intact[3:], b"":
            index.write_bytes(damaged)
            self.assertEqual(list(topic.read(is_committed=True)), list(range(6, 46)))
            self.assertEqual(index.read_bytes(), intact)

    def test_rule_8_a_broker_waits_for_the_metadata_and_does_not_give_up(self) -> None:
        topic = self.topic().create(replicas=[[2]])
        topic.fill_store(3)
        for partition in range(metadata_records.PARTITIONS):
            self.topic(METADATA_TOPIC).reassign([3], partition)
        self.second.stop()
        self.third.stop()
        self.second.settings |= {"rlmm.config.remote.log.metadata.initialization.retry.max.timeout.ms": "100"}
        self.second.start()
        topic.fill(3)
        let_tasks_run()
        self.assertEqual((self.uploaded(topic), local_segments(self.second, topic)), ([0, 20], [40, 60, 80, 100]))
        self.assertEqual(topic.offset(EARLIEST), 0)
        self.assertEqual(len(topic.read(40)), 80)
        response = call_once(topic.client_of(self.second.address).connection, "Fetch", 12, **topic.fetch_request({0: 0}))
        self.assertEqual(response.responses[0].partitions[0].error_code, "REPLICA_NOT_AVAILABLE")
        self.third.start()
        topic.wait_for(EARLIEST_LOCAL, 100)
        topic.verify(0, 120)
        self.assertEqual([one.start for one in segments_of(topic)], [0, 20, 40, 60, 80])


class Replicas(TieredCase):
    def test_a_new_replica_gets_epochs_producers_and_the_log_start_from_the_store(self) -> None:
        *_, third = self.start_cluster()
        topic = self.topic().create(replicas=[[1, 2]])
        topic.fill(1)
        aborted = Transaction(topic, "aborted").send()
        aborted.end(False)
        topic.reassign([2, 1])
        topic.fill_store(4)
        topic.delete_records(7)
        before = topic.read(7, is_committed=True), topic.list_offset(EARLIEST), topic.list_offset(LATEST_TIERED)
        topic.reassign([3])
        topic.wait_for(LATEST_TIERED, 0)
        self.assertEqual((topic.read(7, is_committed=True), topic.list_offset(EARLIEST), topic.list_offset(LATEST_TIERED)), before)
        self.assertIn(aborted.producer_id, topic.producers())
        self.assertGreater(metric(third, "buildremotelogauxstaterequests_total", topic="events"), 0)

    def test_an_empty_replica_copies_only_what_is_not_uploaded_if_it_is_told_so(self) -> None:
        _, second, third = self.start_cluster()
        topic = self.topic().create(KEEPS_LOCAL)
        topic.fill(5)
        topic.wait_for(LATEST_TIERED, 79)
        topic.reassign([1, 2])
        self.assertEqual(local_segments(second, topic)[0], 0)
        topic.configure({"local.retention.bytes": str(3 * SEGMENT_BYTES)})
        topic.wait_for(EARLIEST_LOCAL, 40)
        alter_configs(topic.client_of(third.address), BROKER_RESOURCE, "", {"follower.fetch.last.tiered.offset.enable": "true"})
        let_tasks_run()
        topic.reassign([3])
        self.assertEqual(local_segments(third, topic), [80])
        topic.verify(0, 100)

    def test_a_follower_that_was_down_for_longer_than_the_local_retention_catches_up(self) -> None:
        *_, third = self.start_cluster()
        topic = self.topic().create(replicas=[[2, 3]])
        topic.fill(1)
        third.stop()
        topic.fill_store(5)
        third.start()
        topic.reassign([3, 2])
        topic.verify(0, topic.fill_store(2))

    def test_objects_are_deleted_although_the_only_replica_is_dead(self) -> None:
        *_, third = self.start_cluster({"muir.tiered.orphan.delay.ms": "500"})
        deleted, kept = (self.topic(name).create(replicas=[[3]]) for name in ("deleted", "kept"))
        deleted.fill_store(3)
        kept.fill_store(3)
        third.kill()
        deleted.delete()
        self.wait_for_no_objects(deleted)
        let_tasks_run()
        third.start()
        kept.verify(0, 60)


if __name__ == "__main__":
    unittest.main()

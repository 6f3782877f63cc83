#!/usr/bin/env python3
# test compat/tiering/one-node tier=first seconds=600
"""Retention, quotas, readers and local files of tiered topics, on one node with the file store."""

import subprocess
import time
import unittest

from harness import share_member
from harness.disk import log_dirs
from harness.exposition import scrape
from harness.polling import eventually, last_result
from harness.record_reader import batches_of
from harness.tiering import (BROKER_RESOURCE, CONTROL, EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, METADATA_TOPIC, SEGMENT_BYTES, Topic,
                             Transaction, alter_configs, headers_of, objects_in, value_at)
from harness.tiered_case import KEEPS_LOCAL, METRICS, TieredCase, let_tasks_run, metric

HOUR_MS = 3600_000
# The names that Apache Kafka 4.4 has with the rules of operations/monitoring/record_kafka.py.
COUNTERS = [f"{name}_total" for name in (
    "remotecopybytes", "remotecopyrequests", "remotecopyerrors", "remotefetchbytes", "remotefetchrequests", "remotefetcherrors",
    "remotedeleterequests", "remotedeleteerrors", "buildremotelogauxstaterequests", "buildremotelogauxstateerrors")]
GAUGES = ["remotecopylagbytes", "remotecopylagsegments", "remotedeletelagbytes", "remotedeletelagsegments", "remotelogsizebytes",
          "remotelogmetadatacount"]


def two_hours_ago(_: int) -> int:
    return int(time.time() * 1000) - 2 * HOUR_MS


class Retention(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        self.broker = self.start_broker()

    def test_segments_expire_by_their_timestamps(self) -> None:
        topic = self.topic().create({"retention.ms": str(2**63 - 1)})
        topic.fill(2, time_at=two_hours_ago)
        topic.verify(0, topic.fill_store(3))
        topic.configure({"retention.ms": str(HOUR_MS)})
        eventually("the old objects are deleted", lambda: self.uploaded(topic) == [40, 60])
        topic.verify(40, 100)

    def test_an_idle_active_segment_is_rolled_and_uploaded(self) -> None:
        topic = self.topic().create(KEEPS_LOCAL | {"local.retention.ms": "1"})
        topic.wait_for(EARLIEST_LOCAL, topic.fill(0.5))
        self.broker.kill()
        self.broker.start()
        topic.verify(0, topic.fill(0.5))

    def test_the_copy_lag_holds_back_new_segments(self) -> None:
        by_time = self.topic("time").create(KEEPS_LOCAL | {"remote.copy.lag.ms": str(HOUR_MS)})
        by_size = self.topic("size").create(KEEPS_LOCAL | {"remote.copy.lag.ms": "-1", "remote.copy.lag.bytes": str(3 * SEGMENT_BYTES)})
        for topic in by_time, by_size:
            topic.fill(2, time_at=two_hours_ago)
            topic.fill(3)
            topic.wait_for(LATEST_TIERED, 39)
        let_tasks_run()
        for topic in by_time, by_size:
            self.assertEqual(self.uploaded(topic), [0, 20])
            topic.configure({"remote.copy.lag.ms": "0"})
            topic.wait_for(LATEST_TIERED, 79)

    def test_turning_it_off_deletes_the_objects_and_it_can_be_turned_on_again(self) -> None:
        topic = self.topic().create()
        topic.fill_store(3)
        topic.configure({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
        self.wait_for_no_objects(topic)
        topic.verify(40, topic.fill(2))
        topic.configure({"remote.storage.enable": "true"})
        topic.verify(40, topic.fill_store(1))

    def test_a_topic_with_the_name_of_a_deleted_one_has_none_of_its_records(self) -> None:
        topic = self.topic().create()
        topic.fill_store(5, mark="deleted")
        topic.read()
        topic.delete()
        self.wait_for_no_objects(topic)
        topic.verify(0, topic.create().fill_store(3))

    def test_the_metadata_topic_gets_no_further_partitions(self) -> None:
        topic = self.topic().create()
        topic.fill_store(2)
        response = topic.admin.call("CreatePartitions", topics=[{"name": METADATA_TOPIC, "count": 7, "assignments": None}], timeout_ms=9000)
        self.assertEqual(response.results[0].error_code, "INVALID_PARTITIONS")

    def test_the_metrics_have_the_names_of_apache_kafka(self) -> None:
        topic = self.topic().create()
        topic.verify(0, topic.fill_store(4))
        topic.delete_records(20)
        expected = {"remotecopybytes_total": 3 * SEGMENT_BYTES, "remotecopyrequests_total": 3, "remotedeleterequests_total": 1,
                    "remotelogsizebytes": 2 * SEGMENT_BYTES, "remotelogmetadatacount": 2, "remotecopylagbytes": 0}
        for labels in {}, {"topic": "events"}:
            def values(labels: dict[str, str] = labels) -> dict[str, float]:
                return {name: metric(self.broker, name, **labels) for name in expected}
            eventually(lambda: f"{values()} == {expected}", lambda: values() == expected)
            self.assertGreaterEqual(metric(self.broker, "remotefetchbytes_total", **labels), 3 * SEGMENT_BYTES)
        types = scrape(int(self.broker.settings["muir.admin.listener"])).types
        self.assertEqual({name: types.get(METRICS + name) for name in COUNTERS + GAUGES},
                         dict.fromkeys(COUNTERS, "counter") | dict.fromkeys(GAUGES, "gauge"))


class Quotas(TieredCase):
    """At 10 bytes a second, one segment exceeds the quota until it has left the window of at least ten seconds."""

    def test_uploads_stop_at_their_quota_until_it_is_raised(self) -> None:
        key = "remote.log.manager.copy.max.bytes.per.second"
        self.start_broker({key: "10"})
        topic, began = self.topic().create(replicas=[[1]] * 3), time.monotonic()
        for partition in range(3):
            topic.fill(5, partition)
        eventually("the first upload", lambda: self.uploaded(topic))
        let_tasks_run()
        segments = max(topic.offset(LATEST_TIERED, partition) + 1 for partition in range(3)) // 20
        self.assertLessEqual(segments, 1 + (time.monotonic() - began) // 10)
        alter_configs(topic.admin, BROKER_RESOURCE, "1", {key: str(10**9)})
        for partition in range(3):
            topic.wait_for(LATEST_TIERED, 79, partition)

    def test_a_fetch_over_its_quota_gets_local_records_and_no_error(self) -> None:
        key = "remote.log.manager.fetch.max.bytes.per.second"
        self.start_broker({key: "10", "remote.fetch.max.wait.ms": "30000"})
        topic = self.topic().create(replicas=[[1]] * 2)
        topic.fill_store(3)
        topic.fill(1, 1)
        topic.fetch_records(0)
        remote, local = last_result(lambda: topic.fetch_all({0: 20, 1: 0}), lambda results: not results[0].records)
        self.assertEqual((remote.error_code, remote.records, len(local.records)), ("NONE", b"", SEGMENT_BYTES))
        alter_configs(topic.admin, BROKER_RESOURCE, "1", {key: str(10**9)})
        topic.verify(0, 60)


class Readers(TieredCase):
    def with_aborted_records(self) -> tuple[Topic, dict[int, bytes]]:
        """Returns a topic whose aborted transaction spans three remote segments, and its committed records."""
        topic = self.topic().create()
        aborted = Transaction(topic, "aborted").send()
        topic.fill(2)
        marker = aborted.send().end(False)
        return topic, {offset: value_at(offset) for offset in range(topic.fill_store(2)) if offset not in (marker, *aborted.offsets)}

    def test_rule_9_one_fetch_serves_every_partition_within_the_limits(self) -> None:
        self.start_broker({"fetch.max.bytes": str(6 * SEGMENT_BYTES), "remote.fetch.max.wait.ms": "30000"})
        topic, offsets = self.topic().create(replicas=[[1]] * 12), dict.fromkeys(range(12), 0)
        for partition in offsets:
            topic.fill(1.25, partition)
        for partition in offsets:
            topic.wait_for(EARLIEST_LOCAL, 20, partition)
        batch_bytes = SEGMENT_BYTES // 4
        self.assertEqual([len(one.records) for one in topic.fetch_all(offsets, partition_max_bytes=batch_bytes)], [batch_bytes] * 12)
        for max_bytes, expected in (1, batch_bytes), (2 * SEGMENT_BYTES, 2 * SEGMENT_BYTES), (1 << 30, 6 * SEGMENT_BYTES):
            results = topic.fetch_all(offsets, partition_max_bytes=SEGMENT_BYTES, max_bytes=max_bytes)
            self.assertEqual(sum(len(one.records) for one in results), expected)

    def test_rule_9_a_fetch_session_serves_the_partitions_in_turns(self) -> None:
        self.start_broker({"remote.fetch.max.wait.ms": "30000"})
        topic, offsets = self.topic().create(replicas=[[1]] * 4), dict.fromkeys(range(4), 0)
        for partition in offsets:
            topic.fill_store(2, partition)
        session = topic.call(0, "Fetch", 12, **topic.fetch_request(offsets, max_bytes=1, session_epoch=0)).session_id
        responses = [topic.call(0, "Fetch", 12, session_id=session, session_epoch=epoch, max_bytes=1, min_bytes=1, max_wait_ms=100)
                     for epoch in range(1, 5)]
        served = [one.partition_index for response in responses for part in response.responses for one in part.partitions if one.records]
        self.assertCountEqual(served, offsets)

    def test_librdkafka_reads_committed_records(self) -> None:
        broker = self.start_broker()
        topic, committed = self.with_aborted_records()
        command = ["kcat", "-C", "-e", "-q", "-b", broker.address, "-t", topic.name, "-X", "fetch.wait.max.ms=10"]
        self.assertEqual(subprocess.check_output(command, timeout=90).split(), list(committed.values()))

    def test_a_share_group_gets_each_committed_record_once(self) -> None:
        broker = self.start_broker()
        topic, committed = self.with_aborted_records()
        for group, reset in ("all", "earliest"), ("by-time", "by_duration:PT1H"):
            share_member.configure_group([broker.address], group,
                                         {"share.auto.offset.reset": reset, "share.isolation.level": "read_committed"})
            member = share_member.Member(broker.address, group, share_member.join(broker.address, group, topic.name), "member")
            self.addCleanup(member.client.close)
            delivered: list[tuple[int, bytes]] = []
            while len(delivered) < len(committed):
                deliveries = member.fetch(12)
                records = member.last_response.responses[0].partitions[0].records
                values = dict(record for _, _, batch in batches_of(records) for record in batch)
                markers = {batch.base_offset for batch in headers_of(records) if batch.attributes & CONTROL}
                for first, last, _ in deliveries:
                    delivered += [(offset, values[offset]) for offset in range(first, last + 1) if offset not in markers]
                    self.assertEqual(member.acknowledge(first, [share_member.ACCEPT] * (last + 1 - first)), "NONE")
            self.assertEqual(delivered, list(committed.items()))

    def test_a_damaged_or_missing_object_is_an_error_that_resets_no_consumer(self) -> None:
        self.start_broker({"remote.fetch.max.wait.ms": "30000"})
        topic = self.topic().create()
        topic.fill_store(4)
        damaged, missing, _ = (path for path in objects_in(self.root, topic.name) if path.suffix == ".log")
        damaged.write_bytes(damaged.read_bytes().replace(b"....", b"..!.", 1))
        missing.unlink()
        self.assertEqual([topic.fetch(offset).error_code for offset in (0, 20, 40)], ["CORRUPT_MESSAGE", "KAFKA_STORAGE_ERROR", "NONE"])


class LocalFiles(TieredCase):
    def test_a_replica_moves_to_another_directory(self) -> None:
        directories = [self.folder / "one", self.folder / "other"]
        broker = self.new_broker()
        broker.data = ",".join(map(str, directories))
        broker.start()
        topic = self.topic().create()
        transaction = Transaction(topic, "early").send()
        start = transaction.end(True) + 1
        topic.fill_store(4)
        target = next(one for one in directories if not (one / "events-0").exists())
        log_dirs.alter(topic.admin.connection, target, topic.name, 0)
        eventually("the replica has moved", (target / "events-0").exists)
        self.assertIn(transaction.producer_id, topic.producers())
        end = topic.fill_store(2)
        broker.kill()
        broker.start()
        self.assertEqual(topic.offset(EARLIEST), 0)
        self.assertEqual(topic.read(start), {offset: value_at(offset) for offset in range(start, end)})

    def test_a_broker_with_tiered_topics_does_not_start_without_its_store(self) -> None:
        broker = self.start_broker()
        topic = self.topic().create()
        topic.fill_store(2)
        broker.stop()
        tiered, broker.settings = broker.settings, {}
        self.assertRaisesRegex(RuntimeError, "remote.storage.enable=true: events", broker.start)
        broker.settings = tiered
        broker.start()
        topic.verify(0, 40)

    def test_turning_it_off_deletes_the_objects_although_the_permission_is_withdrawn_at_once(self) -> None:
        self.start_broker()
        topic = self.topic().create()
        topic.fill_store(3)
        topic.configure({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
        topic.configure({"remote.log.delete.on.disable": "false"})
        eventually("the segments are deleted", lambda: not self.uploaded(topic))

    def survives_the_loss_of(self, name: str) -> None:
        broker = self.start_broker()
        topic = self.topic().create()
        topic.fill_store(3)
        topic.delete_records(20)
        eventually("the first segment is deleted", lambda: self.uploaded(topic) == [20])
        broker.stop()
        broker.start()  # A second leader epoch.
        topic.fill_store(2)
        broker.stop()
        (broker.data / name).unlink()
        broker.start()
        topic.fill_store(2)
        let_tasks_run()
        self.assertEqual(self.uploaded(topic), [20, 40, 60, 80, 100])
        topic.verify(20, 140)

    def test_a_lost_leader_epoch_checkpoint_loses_no_record(self) -> None:
        self.survives_the_loss_of("events-0/leader-epoch-checkpoint")

    def test_a_lost_log_start_checkpoint_loses_no_record(self) -> None:
        self.survives_the_loss_of("log-start-offset-checkpoint")

    def test_a_lost_high_watermark_checkpoint_loses_no_record(self) -> None:
        self.survives_the_loss_of("replication-offset-checkpoint")


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/tiering/outages tier=deep seconds=600
"""One node whose S3 fails or hangs.  The rules are those of ADR 129."""

import unittest

from harness.polling import eventually
from harness.s3_mock import METHODS, S3Mock
from harness.tiering import EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, SEGMENT_BYTES, Transaction
from storage.tiering.metadata_records import COPY_FINISHED, DELETE_FINISHED, DELETE_STARTED, segments_of
from harness.tiered_case import TieredCase, let_tasks_run, local_segments, metric

SHORT_DEADLINE = {"rsm.config.storage.s3.api.call.timeout": "500"}


class Outages(TieredCase):
    def start(self, settings: dict[str, str] | None = None) -> None:
        self.s3 = self.enterContext(S3Mock())
        self.broker = self.start_broker(settings, self.s3.settings())
        eventually("the store has an owner", lambda: any(key.endswith("/owner") for key in self.s3.keys()))

    def stored(self) -> list[int]:
        """Returns the start offset of each attempt to upload that has any object."""
        return sorted(int(name[:20]) for name in {key.rsplit("/")[-1].split(".")[0] for key in self.s3.keys() if key.startswith("events-")})

    def requested(self, method: str, suffix: str = "") -> set[str]:
        return {one.key for one in self.s3.requests if one.method == method and one.key.startswith("events-") and one.key.endswith(suffix)}

    def wait_for_metric(self, name: str, value: int) -> None:
        eventually(lambda: f"{name} is {value}, not {metric(self.broker, name)}", lambda: metric(self.broker, name) == value, pause=0.1)

    def test_rule_2_unfinished_uploads_do_not_count_for_retention(self) -> None:
        self.start()
        topic = self.topic().create({"retention.bytes": str(4 * SEGMENT_BYTES)})
        topic.fill_store(3)
        self.s3.unconfirmed = {"PUT"}
        topic.fill(1)
        eventually("an upload has begun", lambda: 40 in self.stored())
        self.broker.kill()  # That attempt stays in the state "copy started".
        self.s3.unconfirmed, self.s3.failing = set(), {"PUT", "DELETE"}
        self.broker.start()
        eventually("another attempt has failed", lambda: segments_of(topic, DELETE_STARTED), pause=0.1)
        let_tasks_run()
        self.s3.recover()
        topic.wait_for(EARLIEST_LOCAL, 60)
        eventually(lambda: f"only finished uploads are left: {self.stored()}", lambda: self.stored() == [0, 20, 40])
        topic.verify(0, 80)

    def test_rule_4_the_log_start_is_raised_before_a_deletion_and_survives_a_crash(self) -> None:
        self.start()
        topic = self.topic().create()
        topic.fill_store(4)
        self.s3.unconfirmed = {"DELETE"}
        topic.configure({"retention.bytes": str(3 * SEGMENT_BYTES)})
        eventually("a deletion has begun", lambda: self.requested("DELETE"))
        self.assertEqual(topic.offset(EARLIEST), 20)
        topic.configure({"retention.bytes": "-1"})
        self.broker.kill()
        self.s3.recover()
        self.broker.start()
        topic.verify(20, 80)
        eventually("the deletion is completed", lambda: self.stored() == [20, 40])

    def test_rule_7_a_hanging_upload_ends_and_the_lag_is_reported(self) -> None:
        self.start(SHORT_DEADLINE)
        topic = self.topic().create()
        self.s3.hanging = set(METHODS) - {"GET"}  # No upload begins before the owner is read.
        topic.fill(3)
        eventually("an upload has failed", lambda: metric(self.broker, "remotecopyerrors_total"), pause=0.1)
        topic.fill(2)
        self.wait_for_metric("remotecopylagsegments", 4)
        self.wait_for_metric("remotecopylagbytes", 4 * SEGMENT_BYTES)
        self.assertEqual((local_segments(self.broker, topic), topic.offset(LATEST_TIERED)), ([0, 20, 40, 60, 80], -1))
        self.s3.recover()  # The abandoned requests take effect now.
        topic.wait_for(EARLIEST_LOCAL, 80)
        self.wait_for_metric("remotecopylagbytes", 0)
        eventually("all attempts have ended", lambda: {one.state for one in segments_of(topic, None)} == {COPY_FINISHED, DELETE_FINISHED},
                   pause=0.1)
        self.assertEqual(self.stored(), [0, 20, 40, 60])
        topic.verify(0, 100)

    def test_rule_7_deletions_are_repeated_also_for_a_deleted_topic(self) -> None:
        self.start()
        topic = self.topic().create()
        topic.fill_store(5)
        self.s3.failing = {"DELETE"}
        topic.delete_records(40)
        eventually("a deletion has failed", lambda: metric(self.broker, "remotedeleteerrors_total"), pause=0.1)
        self.wait_for_metric("remotedeletelagsegments", 2)
        self.s3.recover()
        eventually("the segments are deleted", lambda: self.stored() == [40, 60])
        self.wait_for_metric("remotedeletelagsegments", 0)
        self.s3.failing, errors = {"DELETE"}, metric(self.broker, "remotedeleteerrors_total")
        topic.delete()
        eventually("a deletion has failed", lambda: metric(self.broker, "remotedeleteerrors_total") > errors, pause=0.1)
        self.s3.recover()
        eventually("no object is left", lambda: not self.stored())

    def test_rule_10_an_abort_is_found_many_segments_later_with_few_indexes(self) -> None:
        self.start({"rsm.config.fetch.chunk.cache.prefetch.max.size": "0"})
        topic = self.topic().create()
        long = Transaction(topic, "long").send()
        topic.fill(8)
        long.end(False)
        for number in range(5):
            topic.fill(1)
            Transaction(topic, f"later-{number}").send().end(False)
        topic.fill_store(2)
        self.s3.requests.clear()
        aborted = topic.fetch_records(0, isolation_level=1).aborted_transactions
        self.assertEqual(aborted, [{"producer_id": long.producer_id, "first_offset": 0}])
        self.assertLessEqual(len(self.requested("GET", ".indexes")), 2)  # Those of the records and of the marker.

    def test_a_dead_store_does_not_stop_recent_records_or_a_restart(self) -> None:
        self.start({"remote.fetch.max.wait.ms": "20", "remote.log.reader.threads": "2", "remote.log.reader.max.pending.tasks": "2"})
        topic = self.topic().create(replicas=[[1]] * 2)
        topic.fill_store(9)
        self.s3.hanging = set(METHODS)
        self.assertEqual(topic.list_offset(0, timeout_ms=50).error_code, "REQUEST_TIMED_OUT")
        for offset in range(0, 160, 20):
            topic.fill(1, 1)
            remote, local = topic.fetch_all({0: offset, 1: offset})
            self.assertIn(remote.error_code, ("NONE", "KAFKA_STORAGE_ERROR"))
            self.assertEqual((remote.records, len(local.records)), (b"", SEGMENT_BYTES))
        self.broker.stop()
        self.s3.failing, self.s3.hanging = set(METHODS), set()
        self.broker.settings["remote.fetch.max.wait.ms"] = "60000"
        self.broker.start()
        topic.verify(0, 160, 1)
        self.assertEqual(topic.fetch(0).error_code, "KAFKA_STORAGE_ERROR")
        self.s3.recover()
        topic.verify(0, 180)

    def test_a_store_that_is_slower_than_the_wait_of_a_fetch_is_still_read(self) -> None:
        self.start({"remote.fetch.max.wait.ms": "20"})
        topic = self.topic().create()
        topic.fill_store(3)
        self.s3.delay_seconds = 0.1
        topic.verify(0, 60)


if __name__ == "__main__":
    unittest.main()

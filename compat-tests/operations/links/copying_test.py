#!/usr/bin/env python3
# test compat/links/copying tier=deep seconds=900
"""Copies have the source's bytes, epochs and log start, are read-only, and lose no record to a reused producer id."""

import contextlib

from harness.cluster.link_side import SECONDS_MAX, offsets_of
from harness.cluster.replicas import log_of
from harness.kafka_messages import EARLIEST, LATEST
from harness.links import Linked
from harness.polling import eventually, last_result
from harness.record_batch import record_batch
from harness.schema_client import errors_in
from harness.tiering import Topic, Transaction
from operations.links import copied_logs as logs
from operations.links.copied_logs import BEGAN_MS, COMPACTED, batch_at

FAR = 5 << 31  # No segment can reach from offset 0 to here.
QUICK_RETENTION = {"log.retention.check.interval.ms": "100", "log.initial.task.delay.ms": "100"}
NO_RETENTION = {"log.initial.task.delay.ms": "3600000"}
# The settings and the segments of each topic.
LOGS: dict[str, tuple[dict[str, str], dict[int, list[bytes]]]] = {
    "gaps": (COMPACTED, {0: [batch_at(3), batch_at(10)], FAR: [batch_at(FAR)]}),
    "no-last-batch": (COMPACTED, {0: [batch_at(0)], 50: []}),
    "old-formats": ({}, {0: [logs.old_message_at(0, 0), logs.old_message_at(1, 1), batch_at(2)]}),
    "strict": ({"max.message.bytes": "100", "compression.type": "gzip", "message.timestamp.after.max.ms": "1", "flush.messages": "1"},
               {0: [batch_at(0, [bytes(5000)], 2 * BEGAN_MS)]}),
    "late-start": ({}, {0: [batch_at(0), batch_at(2), batch_at(4)]}),
    "expiring": ({"retention.ms": "1", "retention.bytes": "1"}, {0: [batch_at(0), batch_at(2)]}),
    "empty": ({}, {0: []}),
}
REWRITING = {"as-sent": {}, "stamped": {"message.timestamp.type": "LogAppendTime"},
             "compressed": {"compression.type": "gzip", "message.timestamp.type": "LogAppendTime"}}


def new_producer_id(linked: Linked) -> int:
    with contextlib.closing(linked.destination.client()) as client:
        return int(client.must("InitProducerId", 1, transactional_id=None, transaction_timeout_ms=1000).producer_id)


def prepare_source(linked: Linked, shared_id: int) -> None:
    source = linked.source
    for topic, (configs, _) in LOGS.items():
        source.create_topic(topic, configs=configs)
    with logs.stopped(source.nodes[0]) as node:
        for topic, (_, segments) in LOGS.items():
            logs.replace_log(node, topic, segments)
    source.end("late-start")
    assert logs.delete_records(source, "late-start", 3) == "NONE"
    for topic, configs in REWRITING.items():
        source.create_topic(topic, configs=configs)
        assert logs.try_produce(source, topic, record_batch([b"first"], BEGAN_MS, (shared_id, 0, 0))).error_code == "NONE"
    source.create_topic("idle", 40)


def check_bytes(linked: Linked) -> None:
    linked.wait_until_copied()
    linked.assert_same_batches(*(LOGS.keys() - {"no-last-batch"}), *REWRITING)
    first, filler = linked.destination.batches("no-last-batch")
    assert (first, offsets_of(filler), len(filler)) == (batch_at(0), range(2, 50), 61)
    for partition in 7, 8, 39:  # Their fetch sessions are open by now.
        linked.source.produce("idle", [b"late"], partition)
    linked.wait_until_copied("idle")


def check_transactions(linked: Linked) -> None:
    linked.source.create_topic("transactions")
    with contextlib.closing(Topic(linked.source.bootstrap, "transactions")) as original, \
            contextlib.closing(Topic(linked.destination.bootstrap, "transactions")) as copy:
        Transaction(original, "aborted").send().end(False)
        still_open = Transaction(original, "committed").send()
        linked.wait_until_copied("transactions")
        assert linked.destination.stable_end("transactions") == still_open.offsets[0]
        still_open.end(True)
        linked.wait_until_copied("transactions")
        assert list(copy.read(is_committed=True)) == still_open.offsets


def check_read_only(linked: Linked) -> None:
    copy = linked.destination
    refusal = last_result(lambda: logs.try_produce(copy, "empty", batch_at(0)), lambda one: one.error_code != "NOT_LEADER_OR_FOLLOWER")
    assert refusal.error_code == "POLICY_VIOLATION" and "read-only copy" in refusal.error_message, refusal
    assert logs.delete_records(copy, "strict", 1) == "POLICY_VIOLATION"
    marker = {"producer_id": 1, "producer_epoch": 0, "coordinator_epoch": 0, "topics": [{"name": "empty", "partition_indexes": [0]}]}
    assert errors_in(logs.ask_leader(copy, "empty", "WriteTxnMarkers", 1, markers=[marker])) == {"NOT_LEADER_OR_FOLLOWER"}
    assert copy.end("empty") == 0


def check_log_start(linked: Linked) -> None:
    source, copy = linked.source, linked.destination

    def wait_for_start(offset: int) -> None:
        eventually(f"the copy starts at {offset}", lambda: copy.end("late-start", timestamp=EARLIEST) == offset, SECONDS_MAX)

    def is_removed() -> bool:
        with contextlib.suppress(FileNotFoundError):
            return not log_of(logs.folder_of(copy.nodes[0], "late-start"))
        return False

    wait_for_start(3)
    assert logs.delete_records(source, "late-start", 6) == "NONE"
    wait_for_start(6)
    eventually("the deleted records leave the disk", is_removed, SECONDS_MAX)
    assert copy.end("expiring", timestamp=EARLIEST) == 0, "retention has run, and must not apply to a copy"
    linked.link("pause")
    source.produce("late-start", [b"never copied"])
    assert logs.delete_records(source, "late-start", 7) == "NONE"
    linked.wait_for_status(lambda status: status["topics"] and all(one["lag"]["ms"] > 1000 for one in status["topics"]), "the lag grows")
    assert copy.end("late-start") == 6
    linked.link("resume")
    wait_for_start(7)


def check_epochs(linked: Linked) -> None:
    """The present epoch of the source has no records in these topics."""
    for topic, end in ("strict", 1), ("empty", 0):
        current = logs.leader_epoch(linked.source, topic)
        assert 0 < current < logs.leader_epoch(linked.destination, topic)
        for epoch in 0, current:
            assert logs.epoch_end(linked.destination, topic, epoch) == (0 if end else epoch, end)


def epoch_of_latest(linked: Linked, topic: str) -> int:
    topics = [{"name": topic, "partitions": [{"partition_index": 0, "timestamp": LATEST}]}]
    response = linked.destination.call_leader(topic, 0, "ListOffsets", 5, replica_id=-1, topics=topics)
    return int(response.topics[0].partitions[0].leader_epoch)


def check_producer_ids(linked: Linked, shared_id: int) -> None:
    assert new_producer_id(linked) > shared_id + (1 << 32)
    for topic in REWRITING:
        retry = logs.try_produce(linked.destination, topic, record_batch([b"first"], BEGAN_MS, (shared_id, 0, 0)))
        assert (retry.error_code, retry.base_offset, linked.destination.end(topic)) == ("NONE", 0, 1), f"{topic}: {retry}"
        other = record_batch([b"other"], BEGAN_MS + (topic == "compressed"), (shared_id, 0, 0))
        assert logs.try_produce(linked.destination, topic, other).error_code == "OUT_OF_ORDER_SEQUENCE_NUMBER", topic
        assert linked.destination.produce(topic, [b"other"], producer=(shared_id, 1, 0)) == 1  # As the Java client reacts.


def main() -> None:
    with Linked(source_settings=NO_RETENTION, destination_settings=QUICK_RETENTION) as linked:
        shared_id = new_producer_id(linked)
        prepare_source(linked, shared_id)
        linked.create()
        check_bytes(linked)
        check_transactions(linked)
        check_log_start(linked)
        with logs.stopped(linked.destination.nodes[0]):
            pass
        check_read_only(linked)
        check_epochs(linked)
        assert (epoch_of_latest(linked, "strict"), epoch_of_latest(linked, "empty")) == (0, -1)
        linked.switch(watch_ms=0)
        check_epochs(linked)
        assert epoch_of_latest(linked, "empty") == logs.leader_epoch(linked.destination, "empty")
        check_producer_ids(linked, shared_id)
        eventually("retention applies again", lambda: linked.destination.end("expiring", timestamp=EARLIEST) == 4, SECONDS_MAX)
    print("copies: bytes, transactions, log start, refusals, epochs and producer ids are right")


if __name__ == "__main__":
    main()

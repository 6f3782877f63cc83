#!/usr/bin/env python3
# test compat/cluster/healthy_logs tier=deep seconds=600
"""No defence acts or warns while all files are intact: docs/operate/damaged-logs.md."""

import contextlib
import re
import time
import unittest

from faults.cluster.replica_steps import (
    THREE_BROKERS,
    ClusterTest,
    append,
    consume,
    crash,
    create,
    in_sync,
    must,
    wait_for_line,
)
from harness.cluster.cluster import BOTH_ROLES, Node, start_all
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client

SETTINGS = {"log.cleaner.backoff.ms": "50", "log.initial.task.delay.ms": "0"}
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0"}
DAY_MS = 86_400_000
COPIES_AGAIN = "Copying a compacted log again"


def alarms(node: Node) -> list[str]:
    """Returns the warnings and errors that call a log damaged, lost or outdated."""
    return re.findall(r"(?im)^.* (?:WARN|ERROR) .*(?:repair|damage|gap|lost|lack|stray|unclean|truncat|again).*$",
                      node.log.read_text().replace("trying again", ""))


class HealthyLogs(ClusterTest):
    def setUp(self) -> None:
        self.time_ms = int(time.time() * 1000) - 3 * DAY_MS

    def write_compacted(self, leader: Node, gaps: list[int]) -> None:
        """Writes a key after each gap of offsets, and waits until compaction has made the gaps."""
        for gap in gaps:
            append(leader, "table", record_batch([b"replaced"] * gap, self.time_ms, key=b"clock"))
            append(leader, "table", record_batch([b"kept"], self.time_ms, key=f"{gap}-{self.time_ms}".encode()))
        for _ in range(2):
            append(leader, "table", record_batch([b"tick"], self.time_ms, key=b"clock"))
            self.time_ms += 5000
        append(leader, "table", record_batch([b"tick"], self.time_ms, key=b"clock"))
        eventually("the log is compacted", lambda: "replaced" not in consume(leader, "table"))

    def test_a_formerly_compacted_log_survives_a_move_and_kills(self) -> None:
        first, *others = self.start(SETTINGS, THREE_BROKERS).nodes
        create(first, "table", [1], COMPACTED)
        self.write_compacted(first, [4096, 4096, 1, 1024, 300])
        must(first, "IncrementalAlterConfigs", resources=[{"resource_type": 2, "resource_name": "table", "configs": [
            {"name": "cleanup.policy", "value": "delete"}, {"name": "retention.ms", "value": "-1"}]}])
        must(first, "AlterPartitionReassignments", topics=[{"name": "table", "partitions": [{"replicas": [2, 3]}]}])
        eventually("it has moved", lambda: in_sync(first, "table") == {2, 3})
        records = consume(first, "table", "%o %k")
        for _ in range(2):
            crash(others)
            start_all(others)
            eventually("both are in sync", lambda: in_sync(others[0], "table") == {2, 3})
            self.assertEqual(consume(first, "table", "%o %k"), records)
        self.assertEqual([line for node in (*others, *self.cluster.pure_controllers) for line in alarms(node)], [])

    def test_only_a_long_absence_makes_a_replica_copy_a_compacted_log_again(self) -> None:
        leader, follower, _ = self.start(SETTINGS, THREE_BROKERS).nodes
        create(leader, "table", [1, 2], COMPACTED)
        self.write_compacted(leader, [3])
        folder = follower.data / "table-0"
        for absence_ms in 0, 2 * DAY_MS:
            eventually("the mark has a time", lambda: any(not mark.name.endswith(".0.deleted") for mark in folder.glob(".muir-mark.*")))
            follower.kill()
            (mark,) = folder.glob(".muir-mark.*")
            start, noted_ms, suffix = mark.name.rsplit(".", 2)
            mark.rename(folder / f"{start}.{int(noted_ms) - absence_ms}.{suffix}")
            self.write_compacted(leader, [5])
            follower.start()
            eventually("it is in sync", lambda: in_sync(leader, "table") == {1, 2})
            self.assertEqual(COPIES_AGAIN in follower.log.read_text(), absence_ms > 0)

    def test_a_kill_of_one_node_with_a_topic_on_demand_is_no_alarm(self) -> None:
        settings = {"auto.create.topics.enable": "true", "default.replication.factor": "1", "min.insync.replicas": "1"}
        (node,) = self.start(settings, [BOTH_ROLES]).nodes
        with contextlib.closing(Client(node.address)) as client:
            client.until(lambda response: response.topics[0].error_code == "NONE", "Metadata", 9,
                         topics=[{"name": "demanded"}], allow_auto_topic_creation=True)
        wait_for_line(node, "outcome=SUCCESS")
        for _ in range(2):
            append(node, "demanded", record_batch([b"x" * 5000], self.time_ms))
            node.kill()
            node.start()
        self.assertNotIn("outcome=UNKNOWN", node.log.read_text())
        self.assertEqual(alarms(node), [])


if __name__ == "__main__":
    unittest.main()

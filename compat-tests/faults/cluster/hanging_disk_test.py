#!/usr/bin/env python3
# test compat/cluster/hanging_disk tier=deep seconds=600
"""The disk of one node hangs, or refuses a new log.  The node gives up its partitions, and returns by itself."""

import contextlib
import pathlib
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator, Sequence

from faults.cluster.long_form import long_form
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.cluster.machines import Machine
from harness.disk.loop_disk import LoopDisk, is_possible
from harness.kafka_messages import create_topic, produce, produce_request
from harness.live_files import file_contents
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import read_partition

TOPIC, PARTITIONS = "orders", 6
SESSION_SECONDS = 3
DISK_MIB = 64
SKIPPED = 77
# No other time-out does the work, and no checkpoint stalls the first shard.
SETTINGS = {"broker.session.timeout.ms": str(SESSION_SECONDS * 1000), "broker.heartbeat.interval.ms": "200",
            "replica.lag.time.max.ms": "600000", "replica.high.watermark.checkpoint.interval.ms": "600000",
            "log.initial.task.delay.ms": "600000", "log.retention.ms": "-1"}
GAVE_UP = "Giving up the partitions"
RECORD = record_batch([b"record"], 0)


@contextlib.contextmanager
def frozen(node: Node) -> Iterator[None]:
    subprocess.run(["fsfreeze", "--freeze", str(node.machine.disk)], check=True, timeout=60)
    try:
        yield
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", str(node.machine.disk)], check=True, timeout=60)


@contextlib.contextmanager
def slow_syncs(node: Node, seconds: int) -> Iterator[pathlib.Path]:
    """Delays the syncs of the first segment of partition 0.  Yields the file in which strace lists them."""
    report = node.directory / "strace.txt"
    report.touch()
    strace = subprocess.Popen(["strace", "-f", "-qq", "-o", str(report), "-p", str(node.process.pid), "-e", "fdatasync",
                               "-P", str(node.data / f"{TOPIC}-0" / f"{0:020}.log"),
                               "-e", f"inject=fdatasync:delay_enter={seconds}s"])
    try:
        threads = pathlib.Path(f"/proc/{node.process.pid}/task")
        eventually("strace has attached",
                   lambda: all(b"TracerPid:\t0" not in one for one in file_contents(threads, "*/status")))
        yield report
    finally:
        strace.terminate()
        strace.wait(timeout=60)


class HangingDisk(unittest.TestCase):
    def start(self, shards: int, roles: Sequence[str] = ("broker,controller",) * 3, has_metadata_there: bool = False,
              topic_settings: dict[str, str] | None = None) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hanging-disk-")))
        machines = [Machine() for _ in roles]
        for number, machine in enumerate(machines):
            machine.disk = self.enterContext(LoopDisk(folder / f"disk-{number}", DISK_MIB)).mount_point
            machine.has_metadata_on_disk = has_metadata_there
        settings = {**SETTINGS, "muir.shards": str(shards)}
        self.cluster = self.enterContext(Cluster(folder, settings, [None] * len(roles), machines, roles))
        self.replicas = len(self.cluster.nodes)
        self.acknowledged: list[tuple[int, int]] = []
        with RawConnection(self.cluster.nodes[0].address, 30) as connection:
            eventually("the topic is created",
                       lambda: create_topic(connection, TOPIC, PARTITIONS, topic_settings, self.replicas) == 0)
        self.cluster.wait_until_whole(TOPIC, PARTITIONS, self.replicas)
        self.wait_for_acknowledgements(self.cluster.nodes[0])

    def leading_controller(self) -> Node:
        return self.cluster.node(active_controller(self.cluster.nodes[0].address))

    def other_than(self, node: Node) -> Node:
        return next(one for one in self.cluster.nodes if one is not node)

    def acknowledges(self, asked: Node, partition: int) -> bool:
        try:
            leader = partitions_of(asked.address, TOPIC)[partition].leader
            if leader < 0:
                return False
            with RawConnection(self.cluster.node(leader).address, 1) as connection:
                result = produce(connection, TOPIC, partition, RECORD)
        except (OSError, IndexError):
            return False
        if result is None or result.error != 0:
            return False
        self.acknowledged.append((partition, result[1]))
        return True

    def wait_for_acknowledgements(self, asked: Node, partitions: Sequence[int] = range(PARTITIONS)) -> None:
        for partition in partitions:
            eventually(f"partition {partition} acknowledges", lambda p=partition: self.acknowledges(asked, p))

    def expect_replaced(self, node: Node, asked: Node, topic: str = TOPIC) -> None:
        others = sorted(one.node_id for one in self.cluster.nodes if one is not node)

        def is_replaced() -> bool:
            states = partitions_of(asked.address, topic)
            return bool(states) and all(one.leader in others and sorted(one.in_sync) == others for one in states)
        eventually(f"only node {node.node_id} has left the ISRs of {topic}", is_replaced)

    def expect_return(self, node: Node) -> None:
        self.cluster.wait_until_whole(TOPIC, PARTITIONS)
        self.cluster.lead_by_preference(TOPIC, node)
        self.wait_for_acknowledgements(node)
        for partition, state in enumerate(partitions_of(node.address, TOPIC)):
            with RawConnection(self.cluster.node(state.leader).address, 30) as connection:
                offsets = {offset for offset, _ in read_partition(connection, TOPIC, partition)[0]}
            self.assertLessEqual({offset for one, offset in self.acknowledged if one == partition}, offsets)
        self.assertEqual([one for one in self.cluster.nodes if one is not node and GAVE_UP in one.log.read_text()], [])

    def hang_under_writes(self, node: Node) -> None:
        other = self.other_than(node)
        with frozen(node):
            self.wait_for_acknowledgements(other)
            self.expect_replaced(node, other)
        self.expect_return(node)

    def test_the_active_controller_stays_while_one_of_its_four_shards_is_blocked(self) -> None:
        self.start(shards=4)
        node = self.leading_controller()
        other = self.other_than(node)
        with frozen(node):
            self.wait_for_acknowledgements(other, [0])
            self.expect_replaced(node, other)
            self.expect_replaced(node, node)  # Its other shards take new connections, and have the new metadata.
            self.wait_for_acknowledgements(other)
            self.assertEqual(active_controller(other.address), node.node_id)
        self.expect_return(node)

    def test_the_only_controller_works_while_its_only_shard_is_blocked(self) -> None:
        self.start(shards=1, roles=["broker,controller", "broker", "broker"])
        node, other = self.cluster.nodes[:2]
        with frozen(node):
            self.wait_for_acknowledgements(other)
            self.expect_replaced(node, other)
            with RawConnection(other.address, 30) as connection:
                self.assertEqual(create_topic(connection, "while-frozen", 2, replicas=2), 0)
        self.expect_return(node)

    @long_form
    def test_the_metadata_log_of_the_active_controller_hangs_too(self) -> None:
        self.start(shards=4, has_metadata_there=True)
        self.hang_under_writes(self.leading_controller())

    @long_form
    def test_a_broker_with_a_dedicated_controller(self) -> None:
        self.start(shards=4, roles=["controller", "broker", "broker", "broker"], has_metadata_there=True)
        self.hang_under_writes(self.cluster.nodes[0])

    @long_form
    def test_only_the_creation_of_a_log_hangs(self) -> None:
        self.start(shards=1)
        node = self.cluster.nodes[2]
        other = self.other_than(node)
        with frozen(node), RawConnection(other.address, 30) as connection:
            self.assertEqual(create_topic(connection, "while-frozen", 3, replicas=3), 0)
            self.expect_replaced(node, other, "while-frozen")
        self.expect_return(node)
        self.cluster.wait_until_whole("while-frozen", 3)

    @long_form
    def test_a_sync_hangs_that_producers_wait_for(self) -> None:
        self.start(shards=1, topic_settings={"flush.messages": "1"})
        node = self.cluster.nodes[2]
        with slow_syncs(node, 100):
            self.wait_for_acknowledgements(self.other_than(node), [0])
            self.expect_replaced(node, self.other_than(node))
        self.expect_return(node)

    @long_form
    def test_a_long_sync_in_the_background_changes_nothing(self) -> None:
        self.start(shards=1, topic_settings={"flush.ms": "100"})
        node = self.cluster.nodes[2]
        with slow_syncs(node, 2 * SESSION_SECONDS) as report:
            eventually("a long sync has ended",
                       lambda: self.acknowledges(node, 0) and "DELAYED" in report.read_text())
        self.assertNotIn(GAVE_UP, node.log.read_text())
        self.assertTrue(self.cluster.is_whole(TOPIC, PARTITIONS))

    @long_form
    def test_a_single_node_keeps_its_partitions(self) -> None:
        self.start(shards=1, roles=["broker,controller"])
        node = self.cluster.nodes[0]
        with RawConnection(node.address, 30) as connection:
            with frozen(node):
                connection.send(produce_request(TOPIC, 0, RECORD))
                time.sleep(2 * SESSION_SECONDS)
            self.assertIsNotNone(connection.receive())
        self.wait_for_acknowledgements(node)
        segment = (node.data / f"{TOPIC}-0" / f"{0:020}.log").read_bytes()
        self.assertEqual(struct.unpack_from(">i", segment, len(segment) - len(RECORD) + 12)[0], 0, "the leader epoch")

    def test_replicas_whose_logs_cannot_be_created_leave_and_return(self) -> None:
        self.start(shards=2)
        node, other = self.cluster.nodes[:2]
        obstacles = [node.data / f"blocked-{partition}" for partition in range(3)]  # It leads one, and follows two.
        for obstacle in obstacles:
            obstacle.touch()
        with RawConnection(other.address, 30) as connection:
            self.assertEqual(create_topic(connection, "blocked", 3, replicas=3), 0)
        self.expect_replaced(node, other, "blocked")
        self.assertTrue(self.cluster.is_whole(TOPIC, PARTITIONS))
        for obstacle in obstacles:
            obstacle.unlink()
        self.cluster.wait_until_whole("blocked", 3)


if __name__ == "__main__":
    if not is_possible():
        print("skipped: needs root, loop devices and mkfs.ext4")
        sys.exit(SKIPPED)
    unittest.main()

#!/usr/bin/env python3
# test compat/cluster/disk_faults tier=deep seconds=600 cpus=1: {} {build}/compat_load
"""disk_faults_test.py LOAD: one of three replicas has a disk that is full, fails, or has damaged records.

The faulty node is always Muir.  With OTHERS=kafka the controller and the other brokers are Apache Kafka.
"""

import os
import pathlib
import re
import sys
import tempfile
import unittest

from faults.cluster.replica_steps import must
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_load import PARTITIONS, TOPIC, Load
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.cluster.machines import LOOPBACK, Machine
from harness.disk.loop_disk import LoopDisk, fill, is_possible, shut_down
from harness.kafka_messages import alter_config, create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.record_reader import read_partition

OTHERS = os.environ.get("OTHERS", "muir")
CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR = 2, 56
TOPIC_RESOURCE = 2
DISK_MIB = 64
# Among nodes of Muir, no time-out may do the work.
TIMEOUT_MS = "600000" if OTHERS == "muir" else "5000"
PATIENT = {"replica.lag.time.max.ms": TIMEOUT_MS, "broker.session.timeout.ms": TIMEOUT_MS,
           "broker.heartbeat.interval.ms": "200", "log.retention.ms": "-1"}


class DiskFaults(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="disk-faults-")))

    def small_machine(self, name: str, has_metadata_there: bool = False) -> Machine:
        if not is_possible():
            self.skipTest("needs root, loop devices and mkfs.ext4")
        machine = Machine()
        machine.disk = self.enterContext(LoopDisk(self.folder / name, DISK_MIB)).mount_point
        machine.has_metadata_on_disk = has_metadata_there
        return machine

    def start(self, machine: Machine, settings: dict[str, str] = PATIENT) -> Node:
        """Returns the node on `machine`."""
        self.cluster = self.enterContext(Cluster(
            self.folder, settings, [OTHERS, OTHERS, "muir"], [LOOPBACK, LOOPBACK, machine],
            roles=["broker,controller", "broker", "broker"]))
        return self.cluster.nodes[2]

    def start_load(self) -> Load:
        load = Load(sys.argv[1], self.folder, self.cluster, 200)
        self.addCleanup(load.kill)
        load.wait_for_records(100)
        return load

    def wait_until_replaced(self, node: Node, topic: str = TOPIC) -> None:
        other = next(one for one in self.cluster.nodes if one is not node)

        def is_replaced() -> bool:
            states = partitions_of(other.address, topic)
            return bool(states) and all(one.leader > 0 and node.node_id not in one.in_sync for one in states)
        eventually(f"node {node.node_id} has left all ISRs of {topic}", is_replaced)

    def test_a_full_disk_hands_over_and_returns_without_a_restart(self) -> None:
        node = self.start(self.small_machine("small"))
        load = self.start_load()
        fill(node.machine.disk / "ballast")
        self.wait_until_replaced(node)
        load.wait_for_records(300)
        with RawConnection(node.address, 30) as connection:
            self.assertEqual(create_topic(connection, "while-full", 3, replicas=3), 0)
        self.wait_until_replaced(node, "while-full")

        (node.machine.disk / "ballast").unlink()
        self.cluster.wait_until_whole(TOPIC, PARTITIONS)
        self.cluster.wait_until_whole("while-full", 3)
        self.cluster.lead_by_preference(TOPIC, node)
        load.wait_for_records(300)
        self.assertEqual(load.finish(), [])

    def test_a_former_leader_truncates_on_a_full_disk(self) -> None:
        only_large_records = {"replica.fetch.min.bytes": "100000", "replica.fetch.wait.max.ms": "15000",
                              "replica.lag.time.max.ms": "600000"}
        node = self.start(self.small_machine("small"), {**PATIENT, **only_large_records})
        with RawConnection(node.address, 30) as connection:
            self.assertEqual(create_topic(connection, TOPIC, 3, replicas=3), 0)
            self.cluster.wait_until_whole(TOPIC, 3)
            partition = [one.leader for one in partitions_of(node.address, TOPIC)].index(node.node_id)
            large, small = record_batch([bytes(200_000)], 0), record_batch([b"not replicated"], 0)
            self.assertEqual(produce(connection, TOPIC, partition, large).error, 0)
            self.assertEqual(produce(connection, TOPIC, partition, small, acks=1).error, 0)
            fill(node.machine.disk / "ballast")
            self.assertEqual(produce(connection, TOPIC, partition, large).error, KAFKA_STORAGE_ERROR)
        # The node does not hand over by itself while its followers lack a record.
        first = self.cluster.nodes[0]
        must(first, "AlterPartitionReassignments",
             topics=[{"name": TOPIC, "partitions": [{"partition_index": partition, "replicas": [1, 2, 3]}]}])
        must(first, "ElectLeaders", topic_partitions=[{"topic": TOPIC, "partitions": [partition]}])
        eventually("the replica is truncated", lambda: "Truncated a replica" in node.log.read_text())
        self.assertNotIn("went offline", node.log.read_text())
        self.assertEqual(segment_of(node, partition).stat().st_size, len(large))

    def test_all_disks_are_full_for_a_while(self) -> None:
        machines = [self.small_machine(f"small-{i}") for i in range(3)]
        self.cluster = self.enterContext(Cluster(self.folder, PATIENT, machines=machines))
        load = self.start_load()
        for machine in machines:
            fill(machine.disk / "ballast")
        eventually("all nodes lack space", lambda: all("No space left" in one.log.read_text() for one in self.cluster.nodes))
        for machine in machines:
            (machine.disk / "ballast").unlink()
        load.wait_for_records(1000)
        self.cluster.wait_until_whole(TOPIC, PARTITIONS)
        self.assertEqual(load.finish(), [])

    def test_a_node_without_space_for_metadata_stops(self) -> None:
        machines = [self.small_machine(f"small-{i}", has_metadata_there=True) for i in range(3)]
        self.cluster = self.enterContext(Cluster(self.folder, {**PATIENT, "metadata.max.idle.interval.ms": "20"},
                                                 machines=machines))
        load = self.start_load()
        for role in "active controller", "standby controller":
            active = active_controller(self.cluster.nodes[0].address)
            node = next(one for one in self.cluster.nodes if (one.node_id == active) == role.startswith("active"))
            fill(node.machine.disk / "ballast")
            self.assertEqual(node.process.wait(60), 1, role)
            self.assertIn("No space left for the metadata log", node.log.read_text())
            self.wait_until_replaced(node)
            load.wait_for_records(300)
            (node.machine.disk / "ballast").unlink()
            node.start()
            self.cluster.wait_until_whole(TOPIC, PARTITIONS)
        self.assertEqual(load.finish(), [])

    def test_a_failed_disk_hands_over(self) -> None:
        node = self.start(self.small_machine("small"))
        load = self.start_load()
        shut_down(node.machine.disk)
        self.wait_until_replaced(node)
        self.assertEqual(node.process.wait(60), 1)
        self.cluster.nodes.remove(node)
        load.wait_for_records(300)
        self.assertEqual(load.finish(), [])

    def write_and_damage(self, leader: Node, damaged: list[Node]) -> tuple[int, list[tuple[int, bytes]]]:
        """Returns a partition that `leader` leads, and its records.  On the `damaged` nodes it has lost a block."""
        values = [b"%04d" % i * 100 for i in range(200)]
        with RawConnection(leader.address, 30) as connection:
            self.assertEqual(create_topic(connection, TOPIC, 3, replicas=3), 0)
            self.cluster.wait_until_whole(TOPIC, 3)
            partition = [one.leader for one in partitions_of(leader.address, TOPIC)].index(leader.node_id)
            for value in values:
                self.assertEqual(produce(connection, TOPIC, partition, record_batch([value], 0)).error, 0)
        for node in damaged:
            node.stop()
            with open(segment_of(node, partition), "r+b") as file:
                file.seek(40960)
                file.write(bytes(4096))
            node.start()
            self.cluster.wait_until_whole(TOPIC, 3)
        self.cluster.lead_by_preference(TOPIC, leader)
        return partition, list(enumerate(values))

    def test_a_consumer_does_not_notice_damaged_records(self) -> None:
        node = self.start(LOOPBACK)
        intact, also_damaged = self.cluster.nodes[:2]
        partition, records = self.write_and_damage(node, [also_damaged, node])
        with RawConnection(node.address, 30) as connection:
            self.assertEqual(read_partition(connection, TOPIC, partition), (records, 0))
        self.assertIn("Repaired damaged records", node.log.read_text())
        self.assertEqual(segment_of(node, partition).read_bytes(), segment_of(intact, partition).read_bytes())

    def test_the_cleaner_repairs_records_that_were_intact_at_their_last_read(self) -> None:
        node = self.start(self.small_machine("small"), {**PATIENT, "log.cleaner.backoff.ms": "100", "log.roll.ms": "1000"})
        partition, records = self.write_and_damage(node, [])
        with RawConnection(node.address, 30) as connection:
            self.assertEqual(produce(connection, TOPIC, partition, record_batch([b"next segment"], 2000)).error, 0)
        node.stop()  # Fresh records are not verified.
        node.start()
        self.cluster.wait_until_whole(TOPIC, 3)
        self.cluster.lead_by_preference(TOPIC, node)
        with RawConnection(node.address, 30) as connection:
            self.assertEqual(read_partition(connection, TOPIC, partition)[0][:-1], records)
            segment = segment_of(node, partition)
            before = segment.stat()
            with open(segment, "r+b", buffering=0) as file:
                file.seek(40960)
                file.write(b"damage")
                os.fsync(file.fileno())
            os.utime(segment, ns=(before.st_atime_ns, before.st_mtime_ns))  # A bad disk does not change the time.
            alter_config(connection, TOPIC_RESOURCE, TOPIC, {"cleanup.policy": "compact"})
        # The other replicas may have compacted these records by now.
        eventually("the repair", lambda: re.search("Repaired damaged records|Truncating a damaged replica", node.log.read_text()))
        self.cluster.wait_until_whole(TOPIC, 3)

    def test_damage_in_all_replicas_is_refused(self) -> None:
        self.cluster = self.enterContext(Cluster(self.folder, PATIENT))
        node = self.cluster.nodes[0]
        partition, records = self.write_and_damage(node, self.cluster.nodes)
        with RawConnection(node.address, 30) as connection:
            found, error = read_partition(connection, TOPIC, partition)
            self.assertEqual((found, error), (records[:len(found)], CORRUPT_MESSAGE))
            self.assertEqual(read_partition(connection, TOPIC, partition, 150), (records[150:], 0))


def segment_of(node: Node, partition: int) -> pathlib.Path:
    return node.data / f"{TOPIC}-{partition}" / f"{0:020}.log"


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

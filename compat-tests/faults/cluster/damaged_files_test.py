#!/usr/bin/env python3
# test compat/cluster/damaged_files tier=deep seconds=1200
"""Each kind of damage to each kind of file of one node loses no committed record, and delivers no aborted one.

The Java client and librdkafka write before and after the damage, and both read.  The files of partitions are damaged all
at once, each in its own topic.  Each case for a file of the log directory needs a restart, so only one for each file runs.
CASES=REGEX selects others by names such as kill-all/leader/meta.properties/lost, and CASES=. selects all.
"""

import contextlib
import itertools
import os
import pathlib
import re
import shutil
import time
import typing
import unittest
from collections.abc import Sequence

from faults.cluster.recovery_page import Operator
from faults.cluster.replica_steps import (THREE_BROKERS, ClusterTest, append, consume, crash, create, muir, must,
                                          wait_for_line)
from harness.cluster.cluster import BOTH_ROLES, Cluster, Node, start_all
from harness.cluster.cluster_state import active_controller
from harness.cluster.evidence import keep_evidence
from harness.cluster.link_side import offsets_of, whole_batches
from harness.disk.marked_records import kcat
from harness.disk.remote import Remote
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in
from harness.schema_messages import Fields

SETTINGS = {"log.initial.task.delay.ms": "0", "log.flush.offset.checkpoint.interval.ms": "200", "muir.shards": "2",
            "replica.high.watermark.checkpoint.interval.ms": "200", "transaction.state.log.num.partitions": "1",
            "log.retention.check.interval.ms": "500", "replica.fetch.backoff.ms": "200"}
DIRECTORY_SETTINGS = {**SETTINGS, "log.flush.start.offset.checkpoint.interval.ms": "200", "log.cleaner.backoff.ms": "200",
                      "metadata.log.max.record.bytes.between.snapshots": "2000", "controller.quorum.auto.join.enable": "true",
                      "broker.heartbeat.interval.ms": "200", "broker.session.timeout.ms": "4000", "replica.fetch.wait.max.ms": "100"}
TOPIC = {"min.insync.replicas": "2", "flush.messages": "1", "segment.ms": "1000000", "index.interval.bytes": "100",
         "message.timestamp.after.max.ms": "100000000"}
SEGMENTS = 3
ROUND_OFFSETS = 6
JAVA = Remote("muir.compat.Rounds")


def flip(file: pathlib.Path) -> None:
    content = bytearray(file.read_bytes() or bytes(1))  # The index of a short metadata log is empty.
    content[len(content) // 2] ^= 1
    file.write_bytes(content)


def renumber(checkpoint: pathlib.Path) -> None:
    """Flips one bit in the first digit of each offset, so that the file stays valid."""
    checkpoint.write_text(re.sub(r"(?m)(?<= )\d(?=\d*$)", lambda digit: "4567012398"[int(digit[0])], checkpoint.read_text()))


DAMAGES = {"lost": lambda file: file.unlink(), "empty": lambda file: os.truncate(file, 0), "flipped": flip,
           "halved": lambda file: os.truncate(file, file.stat().st_size // 2),
           "zeroed": lambda file: file.write_bytes(bytes(file.stat().st_size))}
CHECKPOINT_DAMAGES = {**DAMAGES, "renumbered": renumber}

PARTITION_FILES = [("*.log", 0), ("*.log", 1), ("*.log", -1), ("*.index", 1), ("*.timeindex", 1), ("*.txnindex", 1), ("*.txnindex", -1),
                   ("*.snapshot", -1), ("leader-epoch-checkpoint", 0), ("muir-*", 0), ("*.metadata", 0)]
PARTITION_CASES = {f"{pattern.strip('*.-')}{place}-{damage}": (pattern, place, damage)
                   for (pattern, place), damage in itertools.product(PARTITION_FILES, DAMAGES)}

METADATA = "__cluster_metadata-0"
CHECKPOINTS = [f"{name}-offset-checkpoint" for name in ("recovery-point", "replication", "log-start", "cleaner")]
# A node may refuse to start without these: storage/log/log-directory.md.
ESSENTIAL_FILES = ["bootstrap.checkpoint", "meta.properties",
                   *(f"{METADATA}/{name}" for name in ("*.log", "*.checkpoint", "quorum-state", "partition.metadata"))]
DIRECTORY_FILES = [*CHECKPOINTS, ".kafka_cleanshutdown", *ESSENTIAL_FILES, *(
    f"{METADATA}/{name}" for name in ("*.index", "*.timeindex", "*.snapshot", "leader-epoch-checkpoint", "muir-synced-end"))]
# A second case for one of these needs a new cluster, because it would find the damage of the first.
RARELY_WRITTEN = ["cleaner-offset-checkpoint", "bootstrap.checkpoint", f"{METADATA}/*.index", f"{METADATA}/*.timeindex"]
ABSENT_AFTER = {".kafka_cleanshutdown": "kill", f"{METADATA}/muir-synced-end": "stop"}


class DirectoryCase(typing.NamedTuple):
    end: str
    scope: str
    role: str  # In the metadata quorum.  Each node leads some partitions and follows others.
    file: str
    damage: str

    def __str__(self) -> str:
        return "{}-{}/{}/{}/{}".format(*self)


def directory_cases() -> list[DirectoryCase]:
    selected = []
    for number, file in enumerate(DIRECTORY_FILES):
        ends = [end for end in ("stop", "kill") if end != ABSENT_AFTER.get(file)]
        cases = [DirectoryCase(*values) for values in itertools.product(
            ends, ("one", "all"), ("leader", "follower"), [file], CHECKPOINT_DAMAGES if file in CHECKPOINTS else DAMAGES)]
        if pattern := os.environ.get("CASES"):
            selected += [case for case in cases if re.search(pattern, str(case))]
        else:
            selected.append(cases[number * 13 % len(cases)])  # This step varies all fields.
    return selected


def files_of(node: Node, topic: str, pattern: str) -> list[pathlib.Path]:
    return sorted(file for file in (node.data / f"{topic}-0").glob(pattern) if file.stat().st_size)


def records_of(node: Node, topic: str, start: int = 0) -> bytes:
    records = b"".join(file.read_bytes() for file in files_of(node, topic, "*.log"))
    return records[sum(len(batch) for batch in whole_batches(records) if offsets_of(batch).start < start):] if start else records


def setUpModule() -> None:
    unittest.enterModuleContext(JAVA)


class DamageTest(ClusterTest):
    """`leaders` has the preferred leader of each topic, and `committed` the values that each topic must deliver."""

    def fill(self, topics: Sequence[str], leaders: Sequence[int] = (1,)) -> None:
        """Creates the topics, and writes one round into each segment.  The topics take turns at `leaders`."""
        self.leaders = {topic: self.cluster.node(leader) for topic, leader in zip(topics, itertools.cycle(leaders))}
        self.compacted = [topic for topic in topics if topic.startswith("compacted")]
        self.committed: list[str] = []
        self.rounds = self.log_start = 0
        for topic, leader in self.leaders.items():
            create(leader, topic, [(leader.node_id + step - 1) % 3 + 1 for step in range(3)],
                   TOPIC | ({"cleanup.policy": "compact,delete"} if topic in self.compacted else {}))
        JAVA.ask("connect", self.cluster.bootstrap)
        self.addCleanup(JAVA.ask, "close")
        for _ in range(SEGMENTS):
            self.write_round()

    def write_round(self) -> None:
        """Writes plain records around an aborted and a committed transaction."""
        number = self.rounds
        JAVA.ask("write", ",".join(self.leaders), number, int(time.time() * 1000) + min(number, SEGMENTS - 1) * 2_000_000)
        for topic in self.leaders:
            kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", "-k", f"last-{number}", text=f"last-{number}\n")
        self.committed += [f"{kind}-{number}" for kind in ("first", "committed", "last")]
        self.rounds += 1
        for name in "recovery-point", "replication":
            self.wait_for_checkpoint(name, [f"{topic} 0 {self.rounds * ROUND_OFFSETS}\n" for topic in self.leaders])
        self.stored = self.records_on(self.cluster.nodes[0])

    def wait_for_checkpoint(self, name: str, lines: Sequence[str]) -> None:
        def missing(file: pathlib.Path) -> list[str]:
            text = file.read_text() if file.exists() else ""
            return [line for line in lines if f"\n{line}" not in text]

        files = [node.data / f"{name}-offset-checkpoint" for node in self.cluster.nodes]
        eventually(lambda: f"the {name} checkpoints have {[*map(missing, files)]}", lambda: not any(map(missing, files)))

    def records_on(self, node: Node) -> dict[str, bytes]:
        """Leaves out the compacted topics, which each replica cleans at its own time."""
        return {topic: records_of(node, topic, self.log_start) for topic in self.leaders if topic not in self.compacted}

    def assert_whole(self) -> None:
        """The clients read first, because `verify` makes the brokers repair what it reads."""
        first = self.cluster.nodes[0]
        JAVA.ask("expect", ",".join(self.leaders), ",".join(self.committed))
        for topic, leader in self.leaders.items():
            eventually(f"{topic} is in sync", lambda topic=topic: self.cluster.is_whole(topic, 1), pause=0.1)
            self.cluster.lead_by_preference(topic, leader)
        JAVA.ask("expect", ",".join(self.leaders), ",".join(self.committed))
        for topic, leader in self.leaders.items():
            self.assertEqual(consume(leader, topic), self.committed, topic)
        eventually(lambda: muir("cluster", "verify", "-b", first.address).stdout,
                   lambda: muir("cluster", "verify", "-b", first.address).returncode == 0, pause=0.2)
        for node in self.cluster.nodes:
            differing = [topic for topic, records in self.records_on(node).items() if records != self.stored[topic]]
            self.assertEqual(differing, [], f"node {node.node_id}")

    def nodes_to_end(self, damaged: Node, is_leader: bool, ends_all: bool) -> list[Node]:
        """A leader ends last and a follower first, so that each keeps its role."""
        others = [node for node in self.cluster.nodes if ends_all and node is not damaged]
        return [*others, damaged] if is_leader else [damaged, *others]


class PartitionFiles(DamageTest):
    def check_all_damage(self, is_killed: bool, ends_all: bool) -> None:
        leader, _, follower = self.start(SETTINGS, THREE_BROKERS).nodes
        self.fill([*PARTITION_CASES, "directory-lost"])
        for damaged in leader, follower:
            ended = self.nodes_to_end(damaged, damaged is leader, ends_all)
            for node in ended:
                crash([node]) if is_killed else node.stop()
            for topic, (pattern, place, damage) in PARTITION_CASES.items():
                files = files_of(damaged, topic, pattern)
                DAMAGES[damage](files[min(place, len(files) - 1)])
            shutil.rmtree(damaged.data / "directory-lost-0")
            start_all(ended)
            self.assert_whole()
            self.write_round()
        self.assert_whole()

    def test_after_a_stop_of_one(self) -> None:
        self.check_all_damage(is_killed=False, ends_all=False)

    def test_after_a_kill_of_one(self) -> None:
        self.check_all_damage(is_killed=True, ends_all=False)

    def test_after_a_stop_of_all(self) -> None:
        self.check_all_damage(is_killed=False, ends_all=True)

    def test_after_a_kill_of_all(self) -> None:
        self.check_all_damage(is_killed=True, ends_all=True)

    def test_replicas_that_lack_different_segments_complete_each_other(self) -> None:
        nodes = self.start(SETTINGS, THREE_BROKERS).nodes
        self.fill(["orders"])
        for node, lost in zip(nodes, (slice(1, 2), slice(0, 1), slice(0, 2)), strict=True):
            node.stop()
            for file in files_of(node, "orders", "*.log")[lost]:
                file.unlink()
        start_all(nodes[1:])
        wait_for_line(nodes[2], "waiting for the brokers [1]")
        nodes[0].start()
        self.assert_whole()

    def test_readers_skip_what_all_replicas_have_lost(self) -> None:
        nodes = self.start(SETTINGS, THREE_BROKERS).nodes
        self.fill(["start", "middle"])
        for node in nodes:
            node.stop()
            files_of(node, "start", "*.log")[0].unlink()
            files_of(node, "middle", "*.log")[1].unlink()
        start_all(nodes)
        for topic in "start", "middle":
            self.cluster.wait_until_whole(topic, 1)
        eventually("the replicas agree", lambda: muir("cluster", "verify", "-b", nodes[0].address).returncode == 0)
        self.assertEqual(consume(nodes[0], "start"), self.committed[3:])
        self.assertEqual(consume(nodes[0], "middle"), self.committed[:3] + self.committed[6:])

    def test_scrubbing_repairs_a_follower_that_no_client_reads(self) -> None:
        leader, follower, _ = self.start({**SETTINGS, "muir.log.scrub.interval.ms": "200"}, THREE_BROKERS).nodes
        self.fill(["orders"])
        follower.stop()
        flip(files_of(follower, "orders", "*.log")[0])
        follower.start()
        eventually("it is repaired", lambda: records_of(follower, "orders") == records_of(leader, "orders"))

    def test_verify_names_the_replica_with_other_records(self) -> None:
        leader, follower, _ = self.start(SETTINGS, THREE_BROKERS).nodes
        for topic in "first", "other":
            create(leader, topic, [1, 2, 3], {"retention.ms": "-1"})
            append(leader, topic, record_batch([topic.encode()], 1))
        follower.stop()
        self.assertIn("Not compared: broker 2", muir("cluster", "verify", "-b", leader.address).stdout)
        files_of(follower, "first", "*.log")[0].write_bytes(records_of(follower, "other"))
        follower.start()
        self.cluster.wait_until_whole("first", 1)
        result = muir("cluster", "verify", "first", "-b", leader.address)
        self.assertEqual(result.returncode, 4)
        self.assertIn("1 records on the brokers [2]", result.stdout)


class OneDirectoryCluster(Cluster):
    """Each node has its metadata log in its log directory, as by default."""

    def prepare(self, node: Node, format_options: Sequence[str]) -> None:
        node.metadata = node.data
        super().prepare(node, format_options)


class DirectoryFiles(DamageTest):
    def prepare(self) -> None:
        """Starts three nodes with both roles, and gives each of the four checkpoints some lines."""
        self.start(DIRECTORY_SETTINGS, [BOTH_ROLES] * 3, OneDirectoryCluster)
        self.fill([f"{kind}{leader}" for kind in ("orders", "compacted") for leader in (1, 2, 3)], (1, 2, 3))
        self.delete_first_records()
        self.log_start = 1
        del self.committed[0]
        self.write_round()
        self.wait_for_checkpoint("log-start", [f"{topic} 0 1\n" for topic in self.leaders if topic not in self.compacted])

    def delete_first_records(self) -> None:
        for topic, leader in self.leaders.items():
            self.cluster.lead_by_preference(topic, leader)
            must(leader, "DeleteRecords", timeout_ms=30000, topics=[{"name": topic, "partitions": [{"offset": 1}]}])

    def wait_for_voters(self) -> int:
        """Blocks until each node is a voter that has the committed metadata.  Returns the id of the leader."""
        def is_whole(response: Fields) -> bool:
            if errors_in(response):
                return False
            quorum = response.topics[0].partitions[0]
            return sum(voter.log_end_offset >= quorum.high_watermark > 0 for voter in quorum.current_voters) == 3

        with contextlib.closing(Client(self.cluster.nodes[0].address)) as client:
            response = client.until(is_whole, "DescribeQuorum", 0, topics=[{"topic_name": "__cluster_metadata", "partitions": [{}]}])
        return int(response.topics[0].partitions[0].leader_id)

    def follow_the_manual(self, node: Node, case: DirectoryCase) -> None:
        other = next(one for one in self.cluster.nodes if one is not node)
        eventually("another controller leads", lambda: active_controller(other.address) not in (-1, node.node_id))
        if case.file.startswith(METADATA):
            Operator(self.cluster).follow("The metadata log is damaged", 1, node)
            return
        if case.file == "bootstrap.checkpoint":
            (node.data / case.file).unlink()
            node.start()
            return
        shutil.rmtree(node.data)  # "A node comes back without its disks"
        node.format_for(self.cluster.cluster_id, ["--no-initial-controllers"])
        node.start()

    def restart(self, ended: Sequence[Node], damaged: Node, case: DirectoryCase) -> str:
        for node in ended:
            node.launch()
        process = damaged.process
        for node in ended:
            if node is not damaged:
                node.wait_until_ready()
        try:
            damaged.wait_until_ready()
        except RuntimeError:
            if case.file not in ESSENTIAL_FILES or process.returncode != 1:
                raise
            reason = damaged.log_tail(1)
            self.follow_the_manual(damaged, case)
            return f"refused to start: {reason}"
        return "started"

    def check(self, case: DirectoryCase) -> str:
        """Returns what the damaged node did."""
        for node in self.cluster.nodes:
            if case.file.endswith(".snapshot") and not any(node.data.glob(case.file)):  # A clean stop writes one.
                node.stop()
                node.start()
                self.assert_whole()
        leader = self.wait_for_voters()
        damaged = self.cluster.node(leader if case.role == "leader" else leader % 3 + 1)
        if case.file == "cleaner-offset-checkpoint":
            self.wait_for_checkpoint("cleaner", self.compacted)
        ended = self.nodes_to_end(damaged, case.role == "leader", case.scope == "all")
        if case.end == "kill":
            crash(ended)
        else:
            for node in ended:
                node.process.terminate()
            for node in ended:
                node.stop()
        CHECKPOINT_DAMAGES[case.damage](max(damaged.data.glob(case.file)))
        outcome = self.restart(ended, damaged, case)
        if (case.end, case.scope, case.file) == ("kill", "all", "meta.properties"):  # The exception in "After a loss".
            with contextlib.closing(Client(damaged.address)) as client:
                client.must("ElectLeaders", election_type=1, topic_partitions=None)
        if case.file == "log-start-offset-checkpoint":  # Deleted records can return: see "Other files" in the manual.
            self.delete_first_records()
        self.assert_whole()
        self.write_round()
        return outcome

    def test_each_file(self) -> None:
        cases, is_whole = directory_cases(), False
        self.assertTrue(cases, "CASES matches no name")
        for previous, case in itertools.pairwise([None, *cases]):
            if not is_whole or (previous.file == case.file and case.file in RARELY_WRITTEN):
                self.doCleanups()
                self.prepare()
            is_whole = False
            with self.subTest(str(case)):
                print(f"{case}: {self.check(case)}", flush=True)
                is_whole = True
            if not is_whole:
                crash([node for node in self.cluster.nodes if node.process and node.process.poll() is None])
                keep_evidence(self.folder)
        if is_whole:
            self.assert_whole()


if __name__ == "__main__":
    unittest.main()

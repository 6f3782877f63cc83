#!/usr/bin/env python3
# test compat/migration/quorums tier=deep seconds=900 cpus=1: {} 4.4 --only upgrade join
"""Mixes dedicated controllers of Muir and of Apache Kafka in one quorum.  A Muir broker creates a topic after each step.

  quorums_test.py 4.1 4.4                 every scenario
  quorums_test.py 4.4 --only upgrade      some

static, dynamic  Muir replaces each of three controllers on its directory, and Apache Kafka replaces Muir again.
fresh            The same by AddRaftVoter and RemoveRaftVoter, with new directories.
upgrade          kraft.version goes from 0 to 1, once with each kind as the leader.
join             Each kind joins a quorum of the other by controller.quorum.auto.join.enable.
failover         The leader of a static quorum of Muir controllers ends for good.
"""

import argparse
import contextlib
import pathlib
import re
import signal
import tempfile
import time
from collections.abc import Sequence

from harness.broker_process import new_cluster_id
from harness.cluster.cluster import kill_all, new_directory_id, start_all
from harness.cluster.machines import LOOPBACK
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.polling import eventually
from operations.migration.mixed_nodes import (KRAFT_VERSION, METADATA_TOPIC, MUIR, Fields, Node, call, directory_id, finalized_levels,
                                              kind_of, must, update_features, wait_for_levels)

RELEASES = ("4.1", "4.2", "4.3", "4.4")
SETTINGS = {"min.insync.replicas": "1", "metadata.log.max.record.bytes.between.snapshots": "2048"}
AUTO_JOIN = {"controller.quorum.auto.join.enable": "true"}
BROKER_ID, CONTROLLER_ENDPOINTS = 100, 2
ELECTIONS_MAX = 40


class Quorum:
    """One controller of each of `kinds`, at the default levels of `release`."""

    def __init__(self, folder: pathlib.Path, release: str, kinds: Sequence[str], is_static: bool, spares: int = 0) -> None:
        self.folder, self.release, self.is_static, self.cluster_id = folder, release, is_static, new_cluster_id()
        self.topics: list[str] = []
        self.began = time.monotonic()
        self.voters = [self.new_node(number, kind, "controller") for number, kind in enumerate(kinds, 1)]
        # Nodes find a leader only at the addresses in their settings, so these name the later controllers too.
        self.spares = [self.new_node(len(kinds) + number, MUIR, "controller") for number in range(1, spares + 1)]
        self.addresses = [node.controller for node in self.voters + self.spares]
        self.broker = self.new_node(BROKER_ID, MUIR, "broker")
        self.nodes = [*self.voters, self.broker]  # Also those that have left.
        initial = ",".join(f"{node.node_id}@{node.controller}:{new_directory_id()}" for node in self.voters)
        for node in self.nodes:
            self.format(node, ["--initial-controllers", initial] if node in self.voters and not is_static else [])

    def new_node(self, node_id: int, kind: str, role: str) -> Node:
        return Node(self.folder, LOOPBACK, node_id, kind, SETTINGS, free_ports(2), role)

    def format(self, node: Node, options: Sequence[str]) -> None:
        node.write_settings(self.addresses)
        if self.is_static:
            voters = ",".join(f"{voter.node_id}@{voter.controller}" for voter in self.voters)
            node.file.write_text(re.sub("controller.quorum.bootstrap.servers=.*", f"controller.quorum.voters={voters}",
                                        node.file.read_text()))
        node.format_for(self.cluster_id, ["--release-version", self.release, *options])

    def __enter__(self) -> "Quorum":
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            start_all(self.nodes)
            self.check("started")
            on_failure.pop_all()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        kill_all(self.nodes, shows_logs=bool(failure))

    def describe(self, among: Sequence[Node] = ()) -> tuple[Node, Fields]:
        """Waits for a leader.  Returns it and its view of the quorum."""
        found = []

        def has_leader() -> bool:
            for node in among or self.voters:
                response = call(node.controller, "DescribeQuorum", 2, topics=[{"topic_name": METADATA_TOPIC, "partitions": [{}]}])
                found.extend((node, one) for topic in response.topics for one in topic.partitions
                             if one.error_code == "NONE" and one.high_watermark > 0)
            return bool(found)
        eventually("a controller leads", has_leader)
        return max(found, key=lambda pair: pair[1].leader_epoch)

    def create_topic(self) -> None:
        """Returns when the broker has applied this change and all earlier ones."""
        self.topics.append(f"topic-{len(self.topics)}")
        topic = {"name": self.topics[-1], "num_partitions": 1, "replication_factor": 1}
        eventually("a topic is created", lambda: call(self.broker.address, "CreateTopics", topics=[topic]).topics[0].error_code
                   in ("NONE", "TOPIC_ALREADY_EXISTS"))
        eventually("the broker has all topics", lambda: set(self.topics) == {
            one.name for one in call(self.broker.address, "Metadata", topics=None).topics})

    def check(self, step: str) -> None:
        """Commits a change, and waits until every voter has it."""
        self.create_topic()
        end = self.describe()[1].high_watermark
        wanted = {node.node_id for node in self.voters}
        eventually(f"the voters {wanted} have caught up", lambda: wanted == {
            one.replica_id if one.log_end_offset >= end else None for one in self.describe()[1].current_voters})
        leader, _ = self.describe()
        print(f"{self.release} {'static' if self.is_static else 'dynamic'} [{' '.join(node.kind for node in self.voters)}] "
              f"{step}: node {leader.node_id} ({leader.kind}) leads, {time.monotonic() - self.began:.1f} s", flush=True)
        self.began = time.monotonic()

    def elect(self, kind: str) -> Node:
        """Freezes each leader of another kind until the others have elected one.  Needs three voters."""
        for _ in range(ELECTIONS_MAX):
            leader, _ = self.describe()
            if leader.kind == kind:
                return leader
            freeze(leader.process.pid)
            self.describe([node for node in self.voters if node is not leader])
            leader.process.send_signal(signal.SIGCONT)
        raise AssertionError(f"no controller of the kind {kind} has won in {ELECTIONS_MAX} elections")

    def check_with_each_leader(self, step: str) -> None:
        self.check(step)
        for kind in {node.kind for node in self.voters} - {self.describe()[0].kind}:
            self.elect(kind)
            self.check("after an election")

    def replace(self, node: Node, kind: str) -> None:
        node.stop()
        node.kind = kind
        node.start()
        self.check_with_each_leader(f"replaced node {node.node_id}")

    def start_observer(self, kind: str, settings: dict[str, str] | None = None) -> Node:
        node = self.spares.pop(0)
        node.kind, node.settings = kind, {**SETTINGS, **(settings or {})}
        self.nodes.append(node)
        self.format(node, ["--no-initial-controllers"])
        node.start()
        return node

    def change_voters(self, api: str, node: Node, done: str, **fields: object) -> None:
        """Repeats the request after a time-out.  `done` is the error of a request whose change has been made."""
        eventually(f"{api} of node {node.node_id}", lambda: call(
            self.broker.address, api, cluster_id=self.cluster_id, voter_id=node.node_id, voter_directory_id=directory_id(node.metadata),
            **fields).error_code in ("NONE", done))

    def add(self, node: Node) -> None:
        listener = {"name": "CONTROLLER", "host": node.machine.host, "port": node.controller_port}
        self.change_voters("AddRaftVoter", node, "DUPLICATE_VOTER", timeout_ms=5000, listeners=[listener])
        self.voters.append(node)
        self.check(f"added node {node.node_id}")

    def remove(self, node: Node) -> None:
        self.change_voters("RemoveRaftVoter", node, "VOTER_NOT_FOUND")
        self.voters.remove(node)
        self.check(f"removed node {node.node_id}")


def replace_in_place(folder: pathlib.Path, release: str, is_static: bool) -> None:
    with Quorum(folder, release, [kind_of(release)] * 3, is_static) as quorum:
        levels = finalized_levels(quorum.broker.address)
        assert (KRAFT_VERSION in levels) != is_static, levels
        for kind in (MUIR, kind_of(release)):
            for node in quorum.voters:
                quorum.replace(node, kind)
                eventually("the levels are unchanged", lambda node=node: finalized_levels(node.address) == levels)


def replace_by_fresh(folder: pathlib.Path, release: str) -> None:
    """The former kind leads the first change, and the new kind the last one.  The third removes a leader."""
    with Quorum(folder, release, [kind_of(release)] * 3, is_static=False, spares=6) as quorum:
        for kind in (MUIR, kind_of(release)):
            for number, former in enumerate(list(quorum.voters)):
                quorum.elect(kind if number == 1 else former.kind)
                quorum.add(quorum.start_observer(kind))
                quorum.remove(former)
                former.stop()


def upgrade_kraft_version(folder: pathlib.Path, release: str) -> None:
    for leading, following in ((MUIR, kind_of(release)), (kind_of(release), MUIR)):
        with Quorum(folder / leading, release, [kind_of(release), MUIR, MUIR], is_static=True) as quorum:
            address = quorum.broker.address

            def is_upgraded(validate_only: bool, quorum: Quorum = quorum, address: str = address, leading: str = leading) -> bool:
                quorum.elect(leading)
                return not update_features(address, {KRAFT_VERSION: 1}, validate_only=validate_only)
            eventually("all voters have reported to the leader", lambda: is_upgraded(True), 180)
            assert KRAFT_VERSION not in finalized_levels(quorum.describe()[0].address)
            eventually("the leader upgrades", lambda: is_upgraded(False), 180)
            wait_for_levels(quorum.nodes, {KRAFT_VERSION: 1})
            quorum.is_static = False
            quorum.check("upgraded kraft.version")
            known = {one.replica_id: one.replica_directory_id for one in quorum.describe()[1].current_voters}
            assert known == {node.node_id: directory_id(node.metadata) for node in quorum.voters}, known
            # The following kind can only take over if it has read the voters from the log.
            for node in [node for node in quorum.voters if node.kind != following]:
                quorum.remove(node)


def join_automatically(folder: pathlib.Path, release: str) -> None:
    """A second voter is the hardest case: the change commits only after that voter has fetched it."""
    if release == "4.1":
        return  # It lacks the setting.
    with Quorum(folder, release, [MUIR], is_static=False, spares=2) as quorum:
        for kind in (kind_of(release), MUIR):
            former = quorum.voters[0]
            quorum.voters.append(quorum.start_observer(kind, AUTO_JOIN))
            quorum.check(f"node {quorum.voters[1].node_id} joined")
            if former.kind == MUIR:
                quorum.remove(former)
        registered = must(quorum.describe()[0].controller, "DescribeCluster", endpoint_type=CONTROLLER_ENDPOINTS).brokers
        assert {one.broker_id for one in registered} >= {node.node_id for node in quorum.voters}, registered


def lose_leader(folder: pathlib.Path, release: str) -> None:
    """The broker has no bootstrap servers, and the former leader does not return to name the new one."""
    with Quorum(folder, release, [MUIR] * 3, is_static=True) as quorum:
        leader, _ = quorum.describe()
        leader.kill()
        quorum.voters.remove(leader)
        quorum.create_topic()
        print(f"{release} static: the broker follows the new leader", flush=True)


SCENARIOS = {"static": lambda folder, release: replace_in_place(folder, release, is_static=True),
             "dynamic": lambda folder, release: replace_in_place(folder, release, is_static=False),
             "fresh": replace_by_fresh, "upgrade": upgrade_kraft_version, "join": join_automatically,
             "failover": lose_leader}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("releases", nargs="+", choices=RELEASES)
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, default=list(SCENARIOS))
    arguments = parser.parse_args()
    for release in arguments.releases:
        for name in arguments.only:
            with tempfile.TemporaryDirectory(prefix="quorums-") as folder:
                SCENARIOS[name](pathlib.Path(folder), release)


if __name__ == "__main__":
    main()

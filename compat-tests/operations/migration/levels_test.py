#!/usr/bin/env python3
# test compat/migration/levels tier=rare seconds=900 cpus=1: {} 4.1 --levels 27
"""Upgrades a cluster of one Muir node and one Apache Kafka node from metadata level 21 to the highest of a release.

Each release runs twice, once with each kind as the controller.  At every level the brokers do the work of level_work.py.
The two controllers must write the same record types and versions, and refuse the same downgrades.

  levels_test.py 4.1 4.2 4.3 4.4          every level
  levels_test.py 4.4 --levels 21 30 33    only these
"""

import argparse
import pathlib
import shutil
import struct
import tempfile
import time

from harness.cluster.replicas import log_of
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.record_reader import HEADER, values_of
from operations.migration.level_work import PASSWORD, USER, LevelWork
from operations.migration.mixed_nodes import (METADATA_VERSION, MUIR, NEWEST_RELEASE, SAFE_DOWNGRADE, Cluster, Node, api_versions, call,
                                              connect, exit_code, finalized_levels, kind_of, metadata_directory, must, update_features,
                                              wait_for_levels)

FIRST_LEVEL = 21
LAST_LEVELS = {"4.1": 27, "4.2": 29, "4.3": 30, "4.4": 33}
# The features are raised at these levels.  Apache Kafka 4.1 has share groups only after such an upgrade.
FEATURES = {22: {"group.version": 1}, 23: {"eligible.leader.replicas.version": 1}, 24: {"transaction.version": 1},
            25: {"transaction.version": 2}, 27: {"share.version": 1}, 29: {"streams.version": 1}, 31: {"share.version": 2}}
LEVELS_WITH_NEW_RECORDS = (23, 30, 32, 33)
CONTROL_BATCH = 0x20
SNAPSHOT_BYTES = 1024
NO_OP, PRODUCER_IDS = 20, 15  # When these are written depends on time, and on restarts.

SETTINGS = {
    "default.replication.factor": "2", "min.insync.replicas": "1", "transaction.state.log.min.isr": "1",
    "share.coordinator.state.topic.min.isr": "1", "auto.leader.rebalance.enable": "false",
    "metadata.log.max.record.bytes.between.snapshots": str(SNAPSHOT_BYTES), "replica.fetch.wait.max.ms": "50",
    "replica.fetch.backoff.ms": "50", "broker.heartbeat.interval.ms": "200", "broker.session.timeout.ms": "60000",
    "group.consumer.session.timeout.ms": "600000", "group.consumer.max.session.timeout.ms": "600000",
    "group.share.session.timeout.ms": "600000", "group.share.max.session.timeout.ms": "600000",
    "group.streams.session.timeout.ms": "600000", "group.streams.max.session.timeout.ms": "600000",
    "group.share.assignment.interval.ms": "0",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": f"User:ANONYMOUS;User:{USER}", "delegation.token.secret.key": "key",
    **{f"{topic}.{key}": "2" for topic in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
       for key in ("num.partitions", "replication.factor")}}

Versions = set[tuple[int, int]]  # Type and version of records.


def record_versions(batches: bytes, start_offset: int = 0) -> tuple[Versions, int]:
    """Returns those of a metadata log or a snapshot, and its end offset."""
    found, at, end_offset = set(), 0, 0
    while len(batches) - at >= HEADER.size:
        base, length, _, _, _, attributes, delta, *_, count = HEADER.unpack_from(batches, at)
        batch = batches[at:at + 12 + length]
        if len(batch) < 12 + length:
            break
        if base >= start_offset and not attributes & CONTROL_BATCH:
            found |= {struct.unpack_from("BB", value, 1) for _, value in values_of(batch, base, count)}
        at, end_offset = at + len(batch), base + delta + 1
    return {pair for pair in found if pair[0] not in (NO_OP, PRODUCER_IDS)}, end_offset


def snapshots_of(node: Node) -> list[pathlib.Path]:
    return sorted(metadata_directory(node).glob("*-*.checkpoint"))


class Upgrade:
    """Node 1 is a broker and the controller.  Node 2 is a broker of the other kind.  Kafka's tool formats both."""

    def __init__(self, folder: pathlib.Path, release: str, muir_leads: bool) -> None:
        self.release, self.muir_leads = release, muir_leads
        self.cluster = Cluster(folder, SETTINGS, [kind_of(release)] * 2, roles=["broker,controller", "broker"],
                               format_options=["--release-version", "3.9"])
        self.controller, self.broker = self.nodes = self.cluster.nodes
        self.muir, self.kafka = self.nodes if muir_leads else reversed(self.nodes)
        self.muir.kind = MUIR
        self.sasl_address = f"127.0.0.1:{free_ports(1)[0]}"
        self.broker.settings = {
            **SETTINGS, "listeners": f"{self.broker.listeners},SASL_PLAINTEXT://{self.sasl_address}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN", "listener.name.sasl_plaintext.plain.sasl.jaas.config":
                f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'}
        self.has_unstable_level = release == NEWEST_RELEASE and not muir_leads
        if self.has_unstable_level:
            self.controller.settings = {**SETTINGS, "unstable.feature.versions.enable": "true"}

    def run(self, levels: list[int], restart_levels: list[int]) -> dict[int, object]:
        """Returns what the controller has done at each level."""
        done: dict[int, object] = {}
        with self.cluster:
            self.wait_until_unfenced()
            assert finalized_levels(self.controller.address) == {METADATA_VERSION: FIRST_LEVEL, "kraft.version": 1}
            self.compare_advertised()
            for level in levels:
                began = time.monotonic()
                refusal = self.raise_to(level)
                _, start_offset = record_versions(log_of(metadata_directory(self.controller)))
                work = LevelWork(self.nodes, self.cluster.cluster_id, self.sasl_address, level, f"level-{level}")
                work.run()
                written, _ = record_versions(log_of(metadata_directory(self.controller)), start_offset)
                in_snapshot = self.restart_broker_from_snapshot(work) if level in restart_levels else None
                done[level] = {"downgrade": refusal, "log": written, "snapshot": in_snapshot}
                print(f"{self.release} level {level}, controller {self.controller.kind}: {len(written)} record versions, "
                      f"{'restarted from a snapshot, ' if in_snapshot else ''}{time.monotonic() - began:.1f} s", flush=True)
            self.switch_features_off(levels[-1])
            self.refuse_next_level()
        return done

    def wait_until_unfenced(self) -> None:
        for node in self.nodes:
            eventually("both brokers are unfenced", lambda node=node: len(must(node.address, "Metadata", topics=[]).brokers) == 2)

    def compare_advertised(self) -> None:
        with connect(self.muir.address) as muir, connect(self.kafka.address) as kafka, \
                connect(self.controller.controller) as controller:
            for api in ("AddRaftVoter", "UnregisterController", "UpdateFeatures", "CreateTopics"):
                wanted = controller.advertised.get(api)
                assert muir.advertised.get(api) == wanted, f"{api}: {muir.advertised.get(api)}, the controller has {wanted}"
                assert self.muir_leads or kafka.advertised.get(api) == wanted
        if self.release == NEWEST_RELEASE and self.muir_leads:
            ranges = [{row.name: row for row in api_versions(node.address).supported_features} for node in self.nodes]
            assert ranges[0] == ranges[1], ranges

    def raise_to(self, level: int) -> str:
        """Upgrades, tries a downgrade by one level, and upgrades the features.  Returns the refusal of the downgrade."""
        address = self.broker.address
        assert not update_features(address, {METADATA_VERSION: level})
        refusal = update_features(address, {METADATA_VERSION: level - 1}, SAFE_DOWNGRADE)
        assert bool(refusal) == (level in LEVELS_WITH_NEW_RECORDS), refusal
        wait_for_levels(self.nodes, {METADATA_VERSION: level if refusal else level - 1})
        levels = {METADATA_VERSION: level}
        for since, features in FEATURES.items():
            levels |= features if since <= level else {}
        assert not update_features(address, levels)
        wait_for_levels(self.nodes, {**levels, "kraft.version": 1})
        return refusal if self.release == NEWEST_RELEASE else ""  # The text differs between releases.

    def restart_broker_from_snapshot(self, work: LevelWork) -> Versions:
        """Node 1 takes over the coordinators.  Node 2 returns without its metadata log, so it fetches a snapshot."""
        self.broker.stop()
        # Apache Kafka's controller would refuse the next process until the session has expired.
        must(self.controller.address, "UnregisterBroker", broker_id=self.broker.node_id)
        work.check_coordinators(self.controller)
        _, end_offset = record_versions(log_of(metadata_directory(self.controller)))
        filler = {"entity_type": "user", "entity_name": work.name.ljust(SNAPSHOT_BYTES, "-")}
        must(self.controller.address, "AlterClientQuotas",
             entries=[{"entity": [filler], "ops": [{"key": "consumer_byte_rate", "value": 1}]}])
        eventually("the controller has a snapshot of all the work",
                   lambda: int(snapshots_of(self.controller)[-1].name[:20]) >= end_offset)
        shutil.rmtree(metadata_directory(self.broker))
        self.broker.start()
        self.wait_until_unfenced()
        fetched = snapshots_of(self.broker)[0]
        assert fetched.read_bytes() == (metadata_directory(self.controller) / fetched.name).read_bytes()
        work.check_metadata(self.broker)

        def is_balanced() -> bool:
            call(self.broker.address, "ElectLeaders", topic_partitions=None)
            topics = must(self.broker.address, "Metadata", topics=None).topics
            return all(one.leader_id == one.replica_nodes[0] and len(one.isr_nodes) == 2
                       for topic in topics for one in topic.partitions)
        eventually("the preferred replicas lead", is_balanced)
        return record_versions(fetched.read_bytes())[0]

    def switch_features_off(self, level: int) -> None:
        kept = {METADATA_VERSION: level, "kraft.version": 1}
        features = finalized_levels(self.controller.address).keys() - kept.keys()
        if not features:
            return
        assert not update_features(self.broker.address, dict.fromkeys(features, 0), SAFE_DOWNGRADE)
        eventually("the features are off", lambda: all(finalized_levels(node.address) == kept for node in self.nodes))
        LevelWork(self.nodes, self.cluster.cluster_id, self.sasl_address, level, "features-off").run()
        print(f"{self.release} level {level}, controller {self.controller.kind}: downgraded {len(features)} features", flush=True)

    def refuse_next_level(self) -> None:
        """The controller refuses a level that the broker lacks.  A Muir broker explains why it cannot join at that level."""
        if self.muir_leads == (self.release == NEWEST_RELEASE):
            return  # The controller lacks the level too.
        last = LAST_LEVELS[self.release]
        refusal = update_features(self.broker.address, {METADATA_VERSION: last + 1})
        assert f"Broker 2 only supports versions 7-{last}" in refusal, refusal
        if self.has_unstable_level:
            self.muir.stop()
            must(self.kafka.address, "UnregisterBroker", broker_id=self.muir.node_id)
            assert not update_features(self.kafka.address, {METADATA_VERSION: last + 1})
            self.muir.launch()
            assert exit_code(self.muir) == 1
            assert f"The cluster has metadata.version {last + 1}, but this version supports only" in self.muir.log_tail()
        print(f"{self.release} level {last + 1}, controller {self.controller.kind}: refused", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("releases", nargs="+", choices=LAST_LEVELS)
    parser.add_argument("--levels", nargs="+", type=int, help="the levels to stop at")
    parser.add_argument("--restart-at", nargs="*", type=int,
                        help="the levels at which the broker restarts; by default the first, the last, and those with new records")
    arguments = parser.parse_args()
    for release in arguments.releases:
        levels = [level for level in range(FIRST_LEVEL, LAST_LEVELS[release] + 1) if level in (arguments.levels or [level])]
        restarts = [levels[0], levels[-1], *LEVELS_WITH_NEW_RECORDS] if arguments.restart_at is None else arguments.restart_at
        results = []
        for muir_leads in (False, True):
            with tempfile.TemporaryDirectory(prefix="levels-") as folder:
                results.append(Upgrade(pathlib.Path(folder), release, muir_leads).run(levels, restarts))
        for level in levels:
            assert results[0][level] == results[1][level], f"level {level}:\nKafka {results[0][level]}\nMuir {results[1][level]}"
        print(f"{release}: both controllers wrote the same record versions", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# test compat/tiering/responses tier=deep seconds=300
"""Compares the responses to Fetch and ListOffsets on tiered topics with those of Apache Kafka with LocalTieredStorage.

  responses_test.py                 compares Muir with kafka-responses.txt
  responses_test.py --with-kafka    compares Muir and that file with a running Apache Kafka
  responses_test.py --record        writes that file
"""

import argparse
import difflib
import pathlib
import sys
import tempfile
import time

from harness import tiering
from harness.broker_process import Broker
from harness.free_ports import free_ports
from harness.schema_client import Client
from harness.schema_messages import Fields
from harness.tiering import EARLIEST, EARLIEST_LOCAL, EARLIEST_PENDING_UPLOAD, LATEST, LATEST_TIERED, Topic, Transaction, headers_of
from harness.tiered_case import KEEPS_LOCAL

RECORDING = pathlib.Path(__file__).with_name("kafka-responses.txt")
FOLLOWER, DEBUGGING_REPLICA = 2, -2
TOPIC_CONFIG_SOURCE = 1


class Script:
    """Sends the requests to one broker, and keeps a line for each response."""

    def __init__(self, broker: Broker) -> None:
        self.broker = broker
        self.lines: list[str] = []
        self.first_ms = int(time.time() * 1000) - 3600_000
        self.producers: dict[int, str] = {}

    def topic(self, name: str, configs: dict[str, str] | None = None, replicas: tuple[tuple[int, ...], ...] = ((1,),)) -> Topic:
        return Topic(self.broker.address, name).create(configs, replicas)

    def time_at(self, offset: int) -> int:
        """The largest timestamp is in the third segment."""
        return self.first_ms + (5000 if offset == 45 else 10 * offset)

    def list_offset(self, topic: Topic, timestamp: int, **request: int) -> None:
        wanted = timestamp if timestamp < 0 else self.first_ms + timestamp
        found = topic.list_offset(wanted, **request)
        if found.error_code == "REQUEST_TIMED_OUT" and self.broker.kind == "kafka":  # It sometimes says so at once.
            found = topic.list_offset(wanted, **request)
        relative = found.timestamp - self.first_ms
        shown = found.timestamp if found.timestamp < 0 else relative if relative < 3600_000 else "now"
        self.lines.append(f"ListOffsets {timestamp}{options(request)}: {found.error_code} offset={found.offset} timestamp={shown} "
                          f"epoch={found.get('leader_epoch')}")

    def describe(self, found: Fields) -> str:
        """Leaves out what clients drop: a batch that is cut at the end, and transactions that begin after the records."""
        batches = list(headers_of(found.records or b""))
        records = f"{batches[0].base_offset}-{batches[-1].last_offset}" if batches else "none"
        aborted = found.aborted_transactions and sorted(
            f"{self.producers[one.producer_id]}@{one.first_offset}" for one in found.aborted_transactions
            if batches and one.first_offset <= batches[-1].last_offset)
        return (f"{found.error_code} records={records} start={found.get('log_start_offset')} stable={found.last_stable_offset} "
                f"high={found.high_watermark} aborted={aborted}")

    def fetch(self, topic: Topic, *offsets: int, **request: int) -> None:
        results = topic.fetch_all(dict(enumerate(offsets)), **request)
        self.lines += [f"Fetch {list(offsets)}{options(request)} #{one.partition_index}: {self.describe(one)}" for one in results]

    def section(self, title: str) -> None:
        self.lines += ["", f"# {title}"]

    def survey(self, title: str, topic: Topic, *offsets: int) -> None:
        self.section(title)
        for timestamp in (*range(-1, -7, -1), 0, 151, 250, 401, 900, 5001):
            self.list_offset(topic, timestamp)
        for offset in offsets:
            self.fetch(topic, offset)

    def life_of_a_topic(self) -> None:
        topic = self.topic("life", KEEPS_LOCAL | {"remote.storage.enable": "false"})
        topic.fill(1, time_at=self.time_at)
        self.survey("Not tiered", topic, 0)
        topic.configure({"remote.storage.enable": "true"})
        topic.wait_for(EARLIEST_PENDING_UPLOAD, 0)
        self.survey("Before the first upload", topic, 0)
        topic.fill(4, time_at=self.time_at)
        topic.wait_for(LATEST_TIERED, 79)
        self.survey("Uploaded, and still local", topic, 0)
        topic.configure({"local.retention.bytes": "1"})
        topic.wait_for(EARLIEST_LOCAL, 80)
        self.survey("Only in the store", topic, -1, 0, 7, 19, 20, 79, 80, 100, 101)
        self.versions_and_limits(topic)
        for offset in (27, 40):
            self.lines.append(f"DeleteRecords {offset}: {topic.delete_records(offset)}")
            self.survey(f"Deleted below {offset}", topic, 0, offset - 1, offset)
        topic.configure(KEEPS_LOCAL | {"remote.log.copy.disable": "true"})
        time.sleep(1)  # Apache Kafka reports a setting before it applies it.
        topic.fill(2, time_at=self.time_at)
        time.sleep(0.5)  # Several intervals, in which nothing must be uploaded.
        self.survey("Copy disabled", topic, 40, 80)
        topic.configure({"remote.log.copy.disable": "false"})
        topic.wait_for(LATEST_TIERED, 119)
        self.survey("Copy enabled again", topic, 40)
        topic.configure({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
        topic.wait_for(EARLIEST, 80)
        self.survey("Turned off", topic, 40, 80)

    def versions_and_limits(self, topic: Topic) -> None:
        self.section("Versions")
        for timestamp, version in ((-2, 1), (250, 1), (-4, 7), (-4, 8), (-5, 8), (-5, 9), (-6, 10), (-7, 11)):
            self.list_offset(topic, timestamp, version=version)
        self.fetch(topic, 0, version=4)
        self.section("The debugging replica")
        self.fetch(topic, 0, replica_id=DEBUGGING_REPLICA)
        for timestamp in (-2, -4, -5, -6, 250):
            self.list_offset(topic, timestamp, replica_id=DEBUGGING_REPLICA)
        self.section("Limits")
        for size in (0, 1, 3000, 6000):
            self.fetch(topic, 7, partition_max_bytes=size)
            self.fetch(topic, 7, max_bytes=size)
        self.fetch(topic, 7, max_wait_ms=0)
        self.fetch(topic, 7, min_bytes=0)
        self.fetch(topic, 7, min_bytes=1 << 20)

    def several_partitions(self) -> None:
        topic = self.topic("several", replicas=((1,),) * 3)
        for partition in range(3):
            topic.fill_store(3, partition)
        self.section("Several partitions")
        for offsets in ((0, 20, 7), (40, 0, 60), (0, 40, 61)):
            self.fetch(topic, *offsets)
            self.fetch(topic, *offsets, partition_max_bytes=3000)
            self.fetch(topic, *offsets, partition_max_bytes=1)
            self.fetch(topic, *offsets, partition_max_bytes=3000, max_bytes=6000)
            self.fetch(topic, *offsets, max_bytes=1)

    def transactions(self) -> None:
        topic = self.topic("transactions")
        long, short, committed, late, unfinished = everyone = [Transaction(topic, name) for name in
                                                               ("long", "short", "committed", "late", "unfinished")]
        self.producers = {one.producer_id: one.name for one in everyone}
        topic.fill(1, time_at=self.time_at)
        long.send()
        short.send().end(False)
        committed.send()
        topic.fill(2, time_at=rising_time)
        topic.wait_for(EARLIEST_LOCAL, 20)
        self.survey("An open transaction stops uploads", topic)
        committed.end(True)
        long.send().end(False)
        topic.fill(2)
        late.send()
        topic.fill(1)
        marker = late.end(False)
        unfinished.send()
        topic.wait_for(EARLIEST_LOCAL, marker - 5)
        self.section("Aborted transactions, whose markers are in the same segment, in a later one, and on the disk")
        for timestamp in (-1, -2, -4, -5, -6, 100):
            self.list_offset(topic, timestamp, isolation_level=1)
        self.fetch(topic, 20)
        for offset in range(0, topic.offset(LATEST), 10):
            self.fetch(topic, offset, isolation_level=1)
        for offset in (0, 20, 25, 50):
            self.fetch(topic, offset, isolation_level=1, partition_max_bytes=1)
        self.lines.append(f"not delivered: {sorted(set(range(marker)) - set(topic.read(is_committed=True)))}")

    def register_follower(self) -> None:
        """Registers a broker that stays fenced, so that a partition can have a follower without a second process."""
        client = Client(self.broker.address)
        cluster_id = client.must("Metadata", topics=[]).cluster_id
        features = client.must("ApiVersions", 4, client_software_name="test", client_software_version="1").supported_features
        settings = dict(line.split("=", 1) for line in self.broker.file.read_text().splitlines())
        Client(settings["controller.quorum.bootstrap.servers"]).must(
            "BrokerRegistration", broker_id=FOLLOWER, cluster_id=cluster_id, incarnation_id=b"i" * 16, log_dirs=[b"d" * 16], rack=None,
            listeners=[{"name": "PLAINTEXT", "host": "127.0.0.1", "port": free_ports(1)[0]}],
            features=[{"name": one.name, "min_supported_version": one.min_version, "max_supported_version": one.max_version}
                      for one in features])

    def followers(self) -> None:
        self.register_follower()
        topic = self.topic("followed", replicas=((1, FOLLOWER),))
        topic.fill(3, time_at=rising_time)
        topic.wait_for(EARLIEST_LOCAL, 40)
        topic.delete_records(7)
        self.section("A follower")
        for offset in (0, 7, 39, 40, 61):
            self.fetch(topic, offset, replica_id=FOLLOWER)
        for timestamp in (-2, -4, -5, -6):
            self.list_offset(topic, timestamp, replica_id=FOLLOWER)
        self.lines.append(f"DeleteRecords 47: {topic.delete_records(47)}")
        self.survey("Deleted into the local log", topic, 39, 46, 47)

    def metadata_topic(self) -> None:
        self.section("The metadata topic")
        client = Client(self.broker.address)
        found = client.must("Metadata", 9, topics=[{"name": tiering.METADATA_TOPIC}]).topics[0]
        self.lines.append(f"partitions={len(found.partitions)} is_internal={found.is_internal}")
        resource = {"resource_type": tiering.TOPIC_RESOURCE, "resource_name": tiering.METADATA_TOPIC, "configuration_keys": None}
        configs = client.must("DescribeConfigs", resources=[resource]).results[0].configs
        self.lines += sorted(f"{one.name}={one.value}" for one in configs if one.config_source == TOPIC_CONFIG_SOURCE)

    def run(self) -> list[str]:
        for part in (self.several_partitions, self.life_of_a_topic, self.transactions, self.followers, self.metadata_topic):
            part()
        return ["# Written by responses_test.py --record.  Timestamps are relative to the first record.", *self.lines]


def rising_time(offset: int) -> int:
    """Returns a recent time that differs for batches of the same millisecond."""
    return int(time.time() * 1000) + offset


def options(request: dict[str, int]) -> str:
    return "".join(f" {key}={value}" for key, value in request.items())


def responses_of(kind: str) -> list[str]:
    with tempfile.TemporaryDirectory() as folder:
        store = (tiering.kafka_test_store if kind == "kafka" else tiering.file_store)(pathlib.Path(folder, "store"))
        with Broker(folder, kind, tiering.quick_settings() | store | {"remote.fetch.max.wait.ms": "30000"}) as broker:
            try:
                return Script(broker).run()
            except AssertionError:
                print(broker.log_tail())
                raise


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--with-kafka", action="store_true")
    parser.add_argument("--record", action="store_true")
    arguments = parser.parse_args()
    if arguments.record:
        RECORDING.write_text("\n".join(responses_of("kafka")) + "\n")
        return 0
    recorded = RECORDING.read_text().splitlines()
    differences = [line for kind in ["kafka"] * arguments.with_kafka + ["muir"]
                   for line in difflib.unified_diff(recorded, responses_of(kind), RECORDING.name, kind, n=0, lineterm="")]
    print("\n".join(differences) or f"{sum(': ' in line for line in recorded)} responses are equal")
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())

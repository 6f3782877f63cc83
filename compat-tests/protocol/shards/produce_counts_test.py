#!/usr/bin/env python3
# test compat/shards/produce-counts tier=deep seconds=300: {} {build}/count_calls
"""produce_counts_test.py LIBRARY: the system calls, reads and allocations that one Produce with acks=all causes in three
nodes with TLS, while two consumers wait.  One Produce is in flight at a time, so a slow machine has the same counts."""

import collections
import os
import pathlib
import ssl
import struct
import sys
import tempfile
import time
import unittest
from typing import Any

from harness.cluster.cluster import Cluster, Node
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in, one_batch, response_to
from harness.schema_messages import APIS
from harness.security.certificates import Authority

COUNT_CALLS = sys.argv[1]
TOPIC, PARTITIONS = "counted", 32
FETCH_VERSION = 17
REQUESTS = 4 * PARTITIONS
# Heartbeats and requests that expire only add to a count, so one round within the limits is enough.
ROUNDS_MAX = 20
# The sums of three nodes.  A count below its range is no longer seen by this test.
RANGES = {"socket reads": (6.5, 7.5), "socket writes": (6.5, 7.5), "file reads": (0, 0.2), "file writes": (3, 3.3),
          "partition reads": (3, 4.5), "allocations": (10, 150)}


class WaitingConsumer:
    """Has a session over all partitions, and always one Fetch in flight."""

    def __init__(self, client: Client, topic_id: Any) -> None:
        self.client, self.topic_id = client, topic_id
        self.offsets = [0] * PARTITIONS
        self.session_id, self.epoch = 0, 0
        self.request(list(range(PARTITIONS)), wait_ms=0)
        self.respond()

    def request(self, changed: list[int], wait_ms: int) -> None:
        partitions = [{"partition": index, "fetch_offset": self.offsets[index], "partition_max_bytes": 1 << 20}
                      for index in changed]
        self.sent = self.client.frame(
            "Fetch", FETCH_VERSION, max_wait_ms=wait_ms, min_bytes=1, session_id=self.session_id, session_epoch=self.epoch,
            topics=[{"topic_id": self.topic_id, "partitions": partitions}] if partitions else [])
        self.client.connection.send(self.sent)
        self.epoch += 1

    def respond(self) -> None:
        response = response_to(self.sent, APIS["Fetch"], FETCH_VERSION, self.client.connection.receive())
        assert not errors_in(response) and response.session_id != 0, response
        self.session_id = response.session_id
        read = [one for topic in response.responses for one in topic.partitions if one.records]
        for one in read:
            self.offsets[one.partition_index] = one.high_watermark
        self.request([one.partition_index for one in read], wait_ms=100_000)


class ProduceCounts(unittest.TestCase):

    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="produce-counts-")))
        authority = Authority(folder / "tls")
        self.tls = ssl.create_default_context(cadata=authority.pem())
        self.calls_file = folder / "calls"
        self.calls_file.write_bytes(bytes(24))
        self.cluster = Cluster(folder, {
            **authority.server("node").key_settings("PEM"), **authority.trust_settings("PEM"),
            "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT", "inter.broker.listener.name": "PLAINTEXT",
            "muir.shards": "1", "metadata.max.idle.interval.ms": "0", "replica.fetch.wait.max.ms": "3000"}, ["muir"] * 3)
        self.admin_ports = free_ports(3)
        for node, port in zip(self.cluster.nodes, self.admin_ports, strict=True):
            node.settings = {**node.settings, "muir.admin.listener": port}
            node.environment = {**os.environ, "LD_PRELOAD": COUNT_CALLS, "CALL_COUNT_FILE": str(self.calls_file)}
        self.enterContext(self.cluster)

    def connect(self) -> Client:
        client = Client(self.cluster.nodes[0].address, tls=self.tls, server_name="localhost")
        self.addCleanup(client.close)
        return client

    def file_calls(self, node: Node) -> collections.Counter[str]:
        threads = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
        shard = next(thread for thread in threads if (thread / "comm").read_text().startswith("shard-"))
        calls = dict(line.split(": ") for line in (shard / "io").read_text().splitlines())
        return collections.Counter({"file reads": int(calls["syscr"]), "file writes": int(calls["syscw"])})

    def calls(self) -> collections.Counter[str]:
        names = "socket reads", "socket writes", "allocations"
        counts = collections.Counter(dict(zip(names, struct.unpack("=3Q", self.calls_file.read_bytes()), strict=True)))
        return sum(map(self.file_calls, self.cluster.nodes), counts)

    def partition_reads(self) -> int:
        return round(scrape(self.admin_ports[0]).value("kafka_server_brokertopicmetrics_totalfetchrequests_total") or 0)

    def measure(self, producer: Client, consumers: list[WaitingConsumer]) -> dict[str, float]:
        reads_before, before = self.partition_reads(), self.calls()
        for turn in range(REQUESTS):
            index = turn % PARTITIONS
            batch = record_batch([bytes(500)], int(time.time() * 1000))
            produced = producer.must("Produce", 11, **one_batch(TOPIC, batch, index)).responses[0].partition_responses[0]
            for consumer in consumers:
                while consumer.offsets[index] <= produced.base_offset:
                    consumer.respond()
            time.sleep(0.003)  # The next Fetch of each consumer arrives first.
        counts = self.calls() - before
        counts["partition reads"] = self.partition_reads() - reads_before
        return {name: counts[name] / REQUESTS for name in RANGES}

    def test_one_batch_causes_little_work(self) -> None:
        producer = self.connect()
        producer.until(lambda response: len(response.brokers) == 3, "Metadata", topics=[])
        assignments = [{"partition_index": index, "broker_ids": [1, 2, 3]} for index in range(PARTITIONS)]
        topics = [{"name": TOPIC, "num_partitions": -1, "replication_factor": -1, "assignments": assignments}]
        topic_id = producer.must("CreateTopics", topics=topics, timeout_ms=60_000).topics[0].topic_id
        ends = [{"name": TOPIC, "partitions": [{"partition_index": index, "timestamp": -1} for index in range(PARTITIONS)]}]
        producer.until(lambda response: not errors_in(response), "ListOffsets", replica_id=-1, topics=ends)
        consumers = [WaitingConsumer(self.connect(), topic_id) for _ in range(2)]

        for _ in range(ROUNDS_MAX):
            counts = self.measure(producer, consumers)
            print(counts)
            if all(low <= counts[name] <= high for name, (low, high) in RANGES.items()):
                return
        self.fail(f"one Produce causes {counts}, and the ranges are {RANGES}")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

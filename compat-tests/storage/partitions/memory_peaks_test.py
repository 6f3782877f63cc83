#!/usr/bin/env python3
# test compat/memory-peaks tier=deep seconds=400
"""A broker's memory follows its present work: the formula, many clients that list all topics, and producers that expire."""

import contextlib
import itertools
import pathlib
import re
import tempfile
import time
import unittest

from harness import many_partitions as many
from harness.broker_process import Broker
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.kafka_messages import alter_broker_config
from harness.paths import ROOT
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import Client, request_frame

TOPICS = many.topics_of(1000, 10)
CLIENTS, PRODUCERS = 400, 100


class MemoryPeaks(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.broker = Broker(folder, "muir", {"muir.shards": "2", "producer.id.expiration.check.interval.ms": "500"})
        self.broker.settings |= {"muir.admin.listener": str(free_ports(1)[0]), "offsets.topic.replication.factor": "1",
                                 "log.retention.ms": "-1"}
        self.addCleanup(self.broker.kill)
        self.broker.start()
        self.connection = self.connect()
        self.assertFalse(many.create(self.connection, TOPICS))
        many.wait_until_open(self.connection, TOPICS)

    def connect(self) -> RawConnection:
        return self.enterContext(RawConnection(self.broker.address, 120))

    def memory(self, field: str) -> int:
        return int(re.findall(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{self.broker.process.pid}/status").read_text())[0]) << 10

    def test_the_formula_of_the_manual(self) -> None:
        rows = re.findall(r"(?m)^\| `(\w+)` \|.*\| ([\d,]+) \|$", (ROOT / "docs/operate/capacity.md").read_text(encoding="utf-8"))
        sizes = {part: int(size.replace(",", "")) for part, size in rows}
        heaps, counts = [self.memory("RssAnon")], {}

        def check(**added: int) -> None:
            expected = sum(count * sizes[part] for part, count in added.items())
            eventually(lambda: f"{added} take about {expected} bytes, not {self.memory('RssAnon') - heaps[-1]}",
                       lambda: 0.4 * expected < self.memory("RssAnon") - heaps[-1] < expected + (1 << 20), 120)
            heaps.append(self.memory("RssAnon"))
            counts.update(added)

        def write(weeks_ago: int, producer: int, topics: list[tuple[str, int]]) -> None:
            batch = record_batch([b"x"], round((time.time() - weeks_ago * 8 * 86400) * 1000), (producer, 0, 0))
            many.produce(self.connection, topics, lambda *_: batch)

        self.assertLess(heaps[0], sizes["other"] + 1000 * (sizes["metadata"] + sizes["replicas"] + sizes["segments"]))
        for number in range(20):
            self.assertFalse(many.create(self.connection, [(f"more-{number}", 100)]))
            many.wait_until_open(self.connection, [(f"more-{number}", 100)])
        check(metadata=2000, replicas=2000, segments=2000)
        write(5, -1, TOPICS)
        pid = self.broker.process.pid
        descriptors = many.descriptors_of(pid)
        # A rolled segment keeps its indexes open until it is synced, and then only its log.  If many wait for that on a busy
        # machine, they leave gaps that the heap cannot return.
        for weeks_ago, topics in itertools.product(range(4, -1, -1), many.in_groups(TOPICS, 10)):
            write(weeks_ago, -1, topics)
            descriptors += sum(partitions for _, partitions in topics)
            eventually("the rolled segments are synced", lambda most=descriptors + 10: many.descriptors_of(pid) <= most, 120)
        check(segments=5000)
        for producer in range(PRODUCERS):
            write(0, producer, TOPICS)
        check(producers=1000 * PRODUCERS)
        client = self.enterContext(contextlib.closing(Client(self.broker.address)))
        client.must("FindCoordinator", 0, key="group")
        offsets = [{"name": name, "partitions": [{"partition_index": index} for index in range(count)]} for name, count in TOPICS]
        for group in range(100):
            client.must("OffsetCommit", 8, group_id=str(group), topics=offsets)
        check(offsets=100_000)
        for _ in range(900):
            self.connect().call(request_frame("ApiVersions", 0))
        check(connections=900)
        metrics = scrape(int(self.broker.settings["muir.admin.listener"]))
        for part, count in (counts | {"metadata": 3000, "replicas": 3000, "segments": 8000}).items():
            self.assertAlmostEqual(metrics.total("muir_heap_bytes", part=part) / count / sizes[part], 1, msg=part, delta=0.05)

    def test_lists_of_all_topics_are_not_built_side_by_side(self) -> None:
        request = request_frame("Metadata", 7, topics=None)
        size = len(self.connection.call(request))
        clients = [self.connect() for _ in range(CLIENTS)]
        for client in clients:
            client.call(request_frame("ApiVersions", 0))
        before = self.memory("VmHWM")
        for client in clients:
            client.send(request)
        for client in clients[::10]:  # A client that disconnects while it waits must not block the others.
            client.socket.close()
        del clients[::10]
        self.assertEqual({len(client.receive()) for client in clients}, {size})
        self.assertLess(self.memory("VmHWM") - before, 1.5 * CLIENTS * size)

    def test_the_memory_of_expired_producers_returns_to_the_system(self) -> None:
        def write(producer: int, age_ms: int) -> None:
            batch = record_batch([b"x"], round(time.time() * 1000) - age_ms, (producer, 0, 0))
            many.produce(self.connection, TOPICS, lambda *_: batch)

        write(0, 0)
        before = self.memory("RssAnon")
        for producer in range(1, PRODUCERS):
            write(producer, 3_600_000)
        write(PRODUCERS, 0)  # Its entries stay at the end of the heap.
        growth = self.memory("RssAnon") - before
        self.assertGreater(growth, 10 << 20)
        alter_broker_config(self.connection, {"producer.id.expiration.ms": "600000"})
        eventually(lambda: f"half of {growth} bytes have returned; {self.memory('RssAnon') - before} stay",
                   lambda: self.memory("RssAnon") - before < growth / 2, 120)


if __name__ == "__main__":
    unittest.main()

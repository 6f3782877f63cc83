#!/usr/bin/env python3
"""A broker's memory follows its present work: many clients that list all topics, and producers that expire."""

import pathlib
import re
import tempfile
import time
import unittest

from harness import many_partitions as many
from harness.broker_process import Broker
from harness.kafka_messages import alter_broker_config
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import request_frame

TOPICS = many.topics_of(1000, 10)
CLIENTS, PRODUCERS = 400, 100


class MemoryPeaks(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.broker = Broker(folder, "muir", {"muir.shards": "2", "producer.id.expiration.check.interval.ms": "500"})
        self.addCleanup(self.broker.kill)
        self.broker.start()
        self.connection = self.connect()
        self.assertFalse(many.create(self.connection, TOPICS))
        many.wait_until_open(self.connection, TOPICS)

    def connect(self) -> RawConnection:
        return self.enterContext(RawConnection(self.broker.address, 120))

    def memory(self, field: str) -> int:
        return int(re.findall(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{self.broker.process.pid}/status").read_text())[0]) << 10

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

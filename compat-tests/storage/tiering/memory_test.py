#!/usr/bin/env python3
# test compat/tiering/memory tier=deep seconds=600 cpus=1: {} Short
"""The broker's memory with many readers, with a large upload, and with many remote segments.  Each test prints its figure."""

import concurrent.futures
import contextlib
import pathlib
import re
import threading
import time
import unittest
from collections.abc import Callable, Iterator

from harness import tiering
from harness.broker_process import Broker
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.s3_mock import S3Mock
from harness.tiering import EARLIEST_LOCAL, LATEST, LATEST_TIERED, METADATA_TOPIC, Topic, headers_of, value_at
from storage.tiering import metadata_records
from harness.tiered_case import KEEPS_LOCAL, TieredCase, let_tasks_run, metric

MIB = 1 << 20
READERS, SEGMENTS = 100, 100_000
RESPONSES_MIB = 128  # The broker's limit for remote records that it has not sent yet.
OTHER_MIB = 96  # Indexes, threads, and the chunks that are being decoded.


def status_mib(broker: Broker, field: str) -> float:
    return int(re.findall(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{broker.process.pid}/status").read_text())[0]) / 1024


def append_mebibytes(topic: Topic, count: int) -> None:
    """Each takes one offset."""
    batch = record_batch([bytes(MIB - 100)], int(time.time() * 1000))
    for _ in range(count):
        topic.produce(batch)


class MemoryCase(TieredCase):
    @contextlib.contextmanager
    def growth_below(self, limit_mib: int, broker: Broker) -> Iterator[Callable[[], None]]:
        """Compares the peak of the resident memory with its size at the beginning.  Yields a way to stop the broker and keep its peak."""
        before, peaks = status_mib(broker, "VmRSS"), []

        def stop() -> None:
            peaks.append(status_mib(broker, "VmHWM"))
            broker.stop()

        yield stop
        growth = max([*peaks, status_mib(broker, "VmHWM")]) - before
        print(f"{self.id()}: the peak is {growth:.0f} MiB above {before:.0f} MiB; the limit is {limit_mib}", flush=True)
        self.assertLess(growth, limit_mib)

    def read_at_once(self, segment_mib: int, cache_mib: int, settings: dict[str, str]) -> None:
        """Each reader asks for a whole segment of its own.  At first none of them takes its response."""
        broker = self.start_broker({"rsm.config.fetch.chunk.cache.size": str(cache_mib * MIB), **settings},
                                   tiering.file_store(self.root, 4 * MIB))
        topic = self.topic().create({"segment.bytes": str(segment_mib * MIB)})
        append_mebibytes(topic, READERS * segment_mib + 1)
        topic.wait_for(EARLIEST_LOCAL, READERS * segment_mib)
        broker.stop()
        broker.start()
        topic.wait_for(LATEST_TIERED, 0)
        all_have_asked = threading.Barrier(READERS, let_tasks_run, timeout=120)

        def read(number: int) -> None:
            reader, offset = self.topic(), number * segment_mib
            client = reader.client_of(broker.address)
            client.connection.send(client.frame("Fetch", 12, **reader.fetch_request({0: offset}, 50 * MIB)))
            all_have_asked.wait()
            client.connection.receive()
            while offset < (number + 1) * segment_mib:
                batches = list(headers_of(reader.fetch_records(offset, partition_max_bytes=50 * MIB).records))
                self.assertEqual(batches[0].base_offset, offset)
                offset = batches[-1].last_offset + 1

        with self.growth_below(cache_mib + RESPONSES_MIB + OTHER_MIB, broker), concurrent.futures.ThreadPoolExecutor(READERS) as threads:
            list(threads.map(read, range(READERS)))


class Short(MemoryCase):
    def test_rule_9_100_readers_with_a_small_cache(self) -> None:
        self.read_at_once(4, 32, {})

    def test_rule_7_an_upload_does_not_hold_its_segment_in_memory(self) -> None:
        s3 = self.enterContext(S3Mock())
        broker = self.start_broker(store=s3.settings())
        topic = self.topic().create({"segment.bytes": str(160 * MIB)})
        append_mebibytes(topic, 160)
        with self.growth_below(80, broker):
            s3.hanging = {"PUT"}
            append_mebibytes(topic, 1)
            eventually("the upload has begun", lambda: s3.uploads)
            let_tasks_run()
            s3.recover()
            topic.wait_for(LATEST_TIERED, 159)

    def test_100000_remote_segments(self) -> None:
        """These segments exist only in the metadata.  Real ones follow them."""
        broker = self.start_broker({f"{tiering.METADATA_TOPIC_KEYS}num.partitions": "1", "remote.log.manager.task.interval.ms": "500"})
        topic = self.topic().create(KEEPS_LOCAL | {"remote.log.copy.disable": "true"})
        metadata, now_ms = self.topic(METADATA_TOPIC), int(time.time() * 1000)
        thousand = record_batch([b".."] * 1000, now_ms)  # It fills a segment.
        while topic.offset(LATEST) < SEGMENTS:
            topic.produce(thousand)
        checkpoint = broker.data / "muir-remote-segments-0"
        with self.growth_below(SEGMENTS // 1024, broker) as stop:
            for first in range(0, SEGMENTS, 2000):
                uploads = (metadata_records.finished_upload(topic, offset, now_ms) for offset in range(first, first + 2000))
                metadata.produce(record_batch([value for upload in uploads for value in upload], now_ms))
            topic.fill(1)
            stop()
            for file in broker.data.glob("events-0/0*"):  # The broker would keep these, because the store lacks them.
                if int(file.stem) < SEGMENTS:
                    file.unlink()
            checkpoint.unlink(missing_ok=True)
            broker.start()
            eventually("a checkpoint of all segments is written", checkpoint.exists)
            stop()
            broker.start()
            topic.configure({"remote.log.copy.disable": "false", "local.retention.bytes": "1"})
            end = topic.fill_store(2)
            self.assertEqual(self.uploaded(topic), [SEGMENTS, SEGMENTS + 20])
            self.assertEqual(topic.read(SEGMENTS, is_committed=True), {offset: value_at(offset) for offset in range(SEGMENTS, end)})
            self.assertEqual(topic.offset(now_ms + 1), SEGMENTS)
            topic.delete_records(100)
            eventually("100 segments expire", lambda: metric(broker, "remotelogmetadatacount") == SEGMENTS + 2 - 100, 120, 0.2)


class Long(MemoryCase):
    def test_100_readers(self) -> None:
        self.read_at_once(16, 256, {})

    def test_100_readers_of_compressed_and_encrypted_segments(self) -> None:
        self.read_at_once(16, 256, {"rsm.config.compression.enabled": "true", **tiering.encryption(self.folder)})


if __name__ == "__main__":
    unittest.main()

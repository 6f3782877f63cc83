#!/usr/bin/env python3
"""./dev bench search: the speed of the console's search, and a producer's p99 beside it (docs/operate/messages.md)."""

import argparse
import concurrent.futures
import contextlib
import json
import random
import statistics
import subprocess
import threading
import time

from harness.broker_process import muir_program
from harness.console_node import ConsoleNode
from harness.fake_registry import FakeRegistry, framed
from harness.record_batch import record_batch, varint
from harness.meter import cpu_seconds

PARTITIONS, BATCH_RECORDS, PRODUCE_RATE = 4, 1000, 2000
FIELDS = ("customer", "city", "product", "status", "note")
# No record matches, so each is read to its end.
SEARCHES = (("text", "json", {"text": "needle"}), ("text in any case", "json", {"text": "needle", "case": "ignore"}),
            ("regular expression", "json", {"regex": r"(note|city)-\d+x"}), ("JSON field", "json", {"field": "note=needle"}),
            ("field of Avro", "avro", {"field": "note=needle"}), ("field of Protobuf", "protobuf", {"field": "note=needle"}))


def fill(node: ConsoleNode, registry: FakeRegistry, records: int) -> None:
    avro = registry.add({"type": "record", "name": "Order", "fields": [{"name": name, "type": "string"} for name in FIELDS]})
    members = " ".join(f"string {name} = {number};" for number, name in enumerate(FIELDS, 1))
    protobuf = registry.add(f'syntax = "proto3"; message Order {{ {members} }}', "PROTOBUF")
    rows = [[f"{name}-{random.randbytes(15).hex()}" for name in FIELDS] for _ in range(BATCH_RECORDS)]
    topics = {"json": [json.dumps(dict(zip(FIELDS, row, strict=True))).encode() for row in rows],
              "avro": [framed(avro, b"".join(varint(len(text)) + text.encode() for text in row)) for row in rows],
              "protobuf": [framed(protobuf, b"\0" + b"".join(bytes([number << 3 | 2, len(text)]) + text.encode()
                                                             for number, text in enumerate(row, 1))) for row in rows]}
    for topic, values in topics.items():
        node.create_topic(topic, PARTITIONS)
        batch = record_batch(values, int(time.time() * 1000))
        for number in range(records // BATCH_RECORDS):
            node.produce_batch(topic, number % PARTITIONS, batch)


def print_speed(node: ConsoleNode, name: str, topic: str, condition: dict[str, str], seconds: float) -> None:
    pid, megabytes, records = node.broker.process.pid, 0.0, 0
    cpu_before, began = cpu_seconds(pid), time.monotonic()
    while time.monotonic() < began + seconds:
        for page in node.pages(topic, **condition):
            assert not page["messages"] and not page["warnings"], page
            megabytes += page["searched"]["bytes"] / 1e6
            records += page["searched"]["records"]
    cpu, elapsed = cpu_seconds(pid) - cpu_before, time.monotonic() - began
    print(f"| {name} | {megabytes / cpu:,.0f} | {records / cpu:,.0f} | {cpu / elapsed:.2f} |", flush=True)


def producer_p99(node: ConsoleNode, searches: int, seconds: float) -> float:
    has_ended = threading.Event()

    def search() -> None:
        while not has_ended.is_set():
            node.get("topics/json/messages", text="needle", case="ignore")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = [pool.submit(search) for _ in range(searches)]
        try:
            report = subprocess.check_output([muir_program(), "bench", "-b", node.broker.address, "-t", "load", "--json", "-w", "0.3",
                                              "-d", str(seconds), "--rate", str(PRODUCE_RATE), "--records-per-request", "1"])
        finally:
            has_ended.set()
        for one in running:
            one.result()
    return float(json.loads(report)["produce"]["latency"]["p99_us"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000, help="in each of three topics")
    parser.add_argument("--seconds", type=float, default=3, help="of one measurement")
    parser.add_argument("--pairs", type=int, default=5)
    options = parser.parse_args()
    with (FakeRegistry() as registry,
          contextlib.closing(ConsoleNode({"muir.shards": "2", "muir.admin.console.schema.registry.url": registry.url})) as node):
        node.start()
        fill(node, registry, options.records)
        print("| search | MB/s for each CPU | records/s for each CPU | CPUs used |\n|--|--|--|--|")
        for name, topic, condition in SEARCHES:
            print_speed(node, name, topic, condition, options.seconds)
        node.create_topic("load", PARTITIONS)
        pairs = [[producer_p99(node, searches, options.seconds) for searches in (0, 1)] for _ in range(options.pairs)]
        for name, values in zip(("without", "during"), zip(*pairs, strict=True), strict=True):
            print(f"p99 of {PRODUCE_RATE:,} Produce requests a second {name} a search: {statistics.median(values):,.0f} µs "
                  f"(from {min(values):,.0f} to {max(values):,.0f})")


if __name__ == "__main__":
    main()

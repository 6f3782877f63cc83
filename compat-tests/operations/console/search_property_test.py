#!/usr/bin/env python3
# test compat/console-search-property tier=deep seconds=300
"""Pages, searches, exports and `muir consume` equal a plain filter over all written records.  SEED=NUMBER repeats a run.

Three brokers have four topics with random transactions: one in the order of time, and a plain, a tiered and a compacted one
with timestamps in any order.
"""

import dataclasses
import json
import os
import random
import re
import struct
import time
import unittest
from collections.abc import Callable
from typing import Any

from harness.commands import try_muir
from harness.crc32c import crc32c
from harness.polling import eventually
from harness.record_batch import NO_PRODUCER, varint
from harness.schema_client import Client, errors_in, one_batch
from harness.tenants.described_client import OPERATOR, DescribedClient
from harness.tiered_case import TieredCase
from harness.tiering import EARLIEST_LOCAL, TRANSACTIONAL, Topic

SEED = int(os.environ.get("SEED", random.randrange(1 << 30)))
START_MS = int(time.time() - 86_400) * 1000
PARTITIONS, SEGMENT_BYTES, QUERIES = 4, 4096, 15
BATCHES_FIRST, BATCHES_LAST, TIMES = 90, 25, 1200
NAMES = ("Müller", "MÜLLER", "Marsh", "Ørsted", "Li")
LOCAL = {"remote.storage.enable": "false", "local.retention.bytes": "-2"}
KINDS = {"ordered": LOCAL, "plain": LOCAL, "tiered": {},
         "compacted": {**LOCAL, "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0"}}


@dataclasses.dataclass(frozen=True, order=True)
class Record:
    partition: int
    offset: int
    timestamp: int
    key: str
    value: str

    @property
    def fields(self) -> Any:
        return json.loads(self.value)


@dataclasses.dataclass
class Producer:
    name: str
    coordinator: Client
    identity: tuple[int, int]  # The id and the epoch.
    pending: list[Record] = dataclasses.field(default_factory=list)  # Its open transaction.


def batch_of(records: list[Record], producer: tuple[int, int, int]) -> bytes:
    """Unlike record_batch(), it gives each record its own key and time."""
    first, body = records[0].timestamp, b""
    for delta, one in enumerate(records):
        parts = b"".join(varint(len(part)) + part for part in (one.key.encode(), one.value.encode()))
        encoded = b"\0" + varint(one.timestamp - first) + varint(delta) + parts + varint(0)
        body += varint(len(encoded)) + encoded
    rest = struct.pack(">hiqqqhii", 0 if producer == NO_PRODUCER else TRANSACTIONAL, len(records) - 1, first,
                       max(one.timestamp for one in records), *producer, len(records)) + body
    return struct.pack(">qiibI", 0, len(rest) + 9, -1, 2, crc32c(rest)) + rest


class WrittenTopic:
    """Writes random records, and knows which of them a reader must see."""

    def __init__(self, topic: Topic, chance: random.Random) -> None:
        self.topic, self.name, self.chance = topic, topic.name, chance
        self.committed: list[Record] = []
        self.count = 0
        replicas = chance.randint(1, 3)
        topic.create({**KINDS[self.name], "internal.segment.bytes": str(SEGMENT_BYTES)},
                     [[(index + step) % 3 + 1 for step in range(replicas)] for index in range(PARTITIONS)])
        self.producers = [self.new_producer(f"{self.name}-{number}") for number in range(2)]

    def new_producer(self, name: str) -> Producer:
        found = self.topic.admin.until(lambda one: not errors_in(one), "FindCoordinator", 3, key=name, key_type=1)
        coordinator = self.topic.client_of(f"{found.host}:{found.port}")
        given = coordinator.must("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=900_000)
        return Producer(name, coordinator, (given.producer_id, given.producer_epoch))

    def new_record(self, partition: int, repeats_keys: bool, padding: int = 0) -> Record:
        chance = self.chance
        self.count += 1
        step = self.count if self.name == "ordered" or chance.random() < 0.7 else chance.randrange(TIMES)
        value = {"n": chance.randrange(100), "name": chance.choice(NAMES), "padding": "." * padding,
                 "items": [{"sku": chance.choice("abcdef")} for _ in range(chance.randrange(3))]}
        key = f"key-{chance.randrange(40)}" if repeats_keys else f"once-{self.count}"
        return Record(partition, -1, START_MS + step, key, json.dumps(value, ensure_ascii=chance.random() < 0.5))

    def append(self, records: list[Record], producer: Producer | None = None) -> None:
        partition = records[0].partition
        identity = (*producer.identity, sum(one.partition == partition for one in producer.pending)) if producer else NO_PRODUCER
        response = self.topic.call(partition, "Produce", 12, **one_batch(self.name, batch_of(records, identity), partition,
                                                                         transactional_id=producer.name if producer else None))
        assert not errors_in(response), response
        base = response.responses[0].partition_responses[0].base_offset
        stored = [dataclasses.replace(one, offset=base + delta) for delta, one in enumerate(records)]
        (producer.pending if producer else self.committed).extend(stored)

    def end(self, producer: Producer) -> None:
        """Commits or aborts the open transaction, if there is one, and waits for its markers."""
        if not producer.pending:
            return
        is_committed = self.chance.random() < 0.5
        ended = producer.coordinator.must("EndTxn", 5, transactional_id=producer.name, committed=is_committed,
                                          producer_id=producer.identity[0], producer_epoch=producer.identity[1])
        producer.coordinator.until(lambda one: one.transaction_states[0].transaction_state.startswith("Complete"),
                                   "DescribeTransactions", transactional_ids=[producer.name])
        self.committed += producer.pending if is_committed else []
        producer.identity, producer.pending = (ended.producer_id, ended.producer_epoch), []

    def write(self, batches: int, repeats_keys: bool) -> None:
        for _ in range(batches):
            partition, = self.chance.choices(range(PARTITIONS), (8, 4, 2, 1))
            producer = self.chance.choice([None, None, *self.producers])
            self.append([self.new_record(partition, repeats_keys) for _ in range(self.chance.choice((1, 2, 5, 25)))], producer)
            if producer and self.chance.random() < 0.4:
                self.end(producer)

    def write_first_part(self) -> None:
        """Ends all transactions and rolls all segments, so that the brokers can compact or upload these records."""
        self.write(BATCHES_FIRST, True)
        for producer in self.producers:
            self.end(producer)
        for partition in [*range(PARTITIONS)] * 2:
            self.append([self.new_record(partition, False, SEGMENT_BYTES * 2 // 3)])

    def write_last_part(self) -> None:
        """Waits for compaction or uploads, or deletes records.  The last transactions stay open."""
        if self.name == "compacted":
            self.committed = list({(one.partition, one.key): one for one in sorted(self.committed)}.values())
        for partition in range(PARTITIONS):
            offsets = {one.offset for one in self.committed if one.partition == partition}
            if self.name == "compacted":
                eventually("the log is compacted", lambda at=partition, kept=offsets: self.topic.read(0, at, True).keys() == kept)
            elif self.name == "tiered":
                self.topic.wait_for(EARLIEST_LOCAL, max(offsets), partition)
            if self.name != "compacted" and self.chance.random() < 0.3:
                start = self.chance.randint(0, max(offsets) // 2)
                assert self.topic.delete_records(start, partition).error_code == "NONE"
                self.committed = [one for one in self.committed if one.partition != partition or one.offset >= start]
        self.write(BATCHES_LAST, False)

    def held(self) -> dict[int, int]:
        """Returns the first offset of an open transaction, by partition."""
        return {one.partition: one.offset for one in sorted((one for some in self.producers for one in some.pending), reverse=True)}

    def visible(self) -> list[Record]:
        held = self.held()
        return sorted(one for one in self.committed if one.partition not in held or one.offset < held[one.partition])


def random_condition(chance: random.Random) -> tuple[dict[str, str], Callable[[Record], Any]]:
    number, sku = chance.randrange(100), chance.choice("abcdef")
    conditions: list[tuple[dict[str, str], Callable[[Record], Any]]] = [
        ({}, lambda one: True),
        ({}, lambda one: True),
        ({"text": "absent"}, lambda one: False),
        ({"text": f"-{number % 10}", "in": "key"}, lambda one: f"-{number % 10}" in one.key),
        ({"text": "Müller"}, lambda one: one.fields["name"] == "Müller"),
        ({"text": f"n={number}"}, lambda one: one.fields["n"] == number),
        ({"regex": f"^(key|once)-.*{number % 10}$"}, lambda one: one.key.endswith(str(number % 10))),
        ({"field": "name=müller", "case": "ignore"}, lambda one: one.fields["name"].lower() == "müller"),
        ({"field": f"n>={number} and items.sku={sku}"}, lambda one: one.fields["n"] >= number and {"sku": sku} in one.fields["items"]),
    ]
    return chance.choice(conditions)


class Query:
    """A random range and condition: as the arguments of the HTTP API, as options of `muir consume`, and as a filter."""

    def __init__(self, chance: random.Random, written: WrittenTopic) -> None:
        self.condition, matches = random_condition(chance)
        times, offsets = sorted(chance.sample(range(START_MS - 20, START_MS + TIMES), 2)), sorted(chance.sample(range(400), 2))
        self.since, self.start = chance.choice(((None, None), (times[0], None), (times[0], None), (None, offsets[0])))
        self.until, self.end = chance.choice(((None, None), (times[1], None), (times[1], None), (None, offsets[1])))
        self.partition = chance.choice((None, None, None, chance.randrange(PARTITIONS)))
        self.is_search = bool(self.condition or self.since or self.until)
        self.in_range = [one for one in written.visible() if self.partition in (None, one.partition) and self.has_offset(one.offset)]
        self.wanted = [one for one in self.in_range if (self.since or 0) <= one.timestamp < (self.until or 2**63) and matches(one)]
        self.held = {partition for partition, first in written.held().items()
                     if self.partition in (None, partition) and (self.end is None or first < self.end)}
        self.limit = max(chance.choice((1, 7, 50, 500)), len(self.wanted) // 6)

    def has_offset(self, offset: int) -> bool:
        return offset >= (self.start or 0) and (self.end is None or offset < self.end)

    def arguments(self) -> dict[str, Any]:
        return {**self.condition, "limit": self.limit, "offset": f"s@{self.since}" if self.since else str(self.start or "beginning"),
                "until": f"s@{self.until}" if self.until else "end" if self.end is None else str(self.end),
                **({} if self.partition is None else {"partition": self.partition})}

    def options(self) -> list[str]:
        given = {"since": self.since, "until": self.until, "offset": self.start, "until-offset": self.end, "partition": self.partition}
        return ["--ignore-case" if name == "case" else f"--{name}={value}" for name, value in (given | self.condition).items()
                if value is not None]


def records_in(pages: list[Any]) -> list[Record]:
    return [Record(one["partition"], one["offset"], one["timestamp"], one["key"]["text"], one["value"]["text"])
            for page in pages for one in page["messages"]]


def held_in(text: str) -> set[int]:
    named = re.search(r"open transaction hides the newest \w+ of partitions? ([\d, ]+)", text)
    return {int(number) for number in named[1].split(",")} if named else set()


class Search(TieredCase):
    maxDiff = 4000

    def check_records(self, found: list[Record], query: Query, is_ordered: bool = False) -> None:
        self.assertEqual(sorted(found, key=lambda one: one.partition), query.wanted)
        if is_ordered:
            self.assertEqual([one.timestamp for one in found], sorted(one.timestamp for one in found))

    def check_console(self, console: DescribedClient, name: str, query: Query) -> None:
        pages = list(console.pages(name, **query.arguments()))
        self.check_records(records_in(pages), query, name == "ordered")
        warnings = [text for page in pages for text in page["warnings"]]
        held = query.held if query.is_search or query.end is not None else set()
        self.assertEqual([held_in(text) for text in warnings], [held] if held else [], warnings)
        if query.is_search and not query.since:
            self.assertEqual(sum(page["searched"]["records"] for page in pages), len(query.in_range))
        exported = console.pages(name, **query.arguments() | {"limit": 500, "end_cursor": pages[-1]["end_cursor"]})
        self.check_records(records_in(list(exported)), query, name == "ordered")
        if not query.condition and not query.since and not query.start:
            backwards = list(console.pages(name, **query.arguments() | {"offset": "newest"}))
            self.check_records(records_in(backwards[::-1]), query, name == "ordered")

    def check_command(self, address: str, name: str, query: Query) -> None:
        done = try_muir("consume", name, "-b", address, "-e", "-J", *query.options())
        self.assertEqual(done.returncode, 0, done.stderr)
        self.check_records([Record(one["partition"], one["offset"], one["ts"], one["key"], one["payload"])
                            for one in map(json.loads, done.stdout.splitlines())], query)
        if query.is_search and query.start is None:
            self.assertEqual(held_in(done.stderr), query.held, done.stderr)

    def test_all_ways_to_read_equal_a_plain_filter(self) -> None:
        print(f"SEED={SEED}", flush=True)
        chance = random.Random(SEED)
        nodes = self.start_cluster({"muir.shards": "2", "log.cleaner.backoff.ms": "100"})
        consoles = [DescribedClient(f"127.0.0.1:{node.settings['muir.admin.listener']}", *OPERATOR) for node in nodes]
        topics = [WrittenTopic(self.topic(name), chance) for name in KINDS]
        for part in (WrittenTopic.write_first_part, WrittenTopic.write_last_part):
            for written in topics:
                part(written)
        for written in topics * QUERIES:
            query = Query(chance, written)
            with self.subTest(seed=SEED, topic=written.name, **query.arguments()):
                self.check_console(chance.choice(consoles), written.name, query)
                self.check_command(chance.choice(nodes).address, written.name, query)


if __name__ == "__main__":
    unittest.main()

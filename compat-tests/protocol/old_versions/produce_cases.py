"""Produce 0-2.  Each step notes the response, and the batches that a current consumer then reads."""

import struct
from collections.abc import Iterator
from typing import Any

from harness.old_versions.compressors import CODEC_NAMES, GZIP, LZ4, NONE, OLD_CODECS, SNAPPY, ZSTD, compress, snappy_block
from harness.old_versions.messages import frame
from harness.old_versions.records import (CONTROL, LOG_APPEND_TIME, TIME, TRANSACTIONAL, batch, batches_in, entry, message, message_set,
                                           messages, with_wrong_crc, wrapper)
from harness.old_versions.session import CLOSED, FETCH, Session, new_topic, produce_request, shown_record, shown_time, wanted

VALUES = [b"a", b"b", b"c"]
DAY_MS = 86_400_000
# Inside a wrapper, Kafka reads this as an old message.  Its error then depends on the CRC, so the time is fixed.
FIXED_BATCH = batch([(b"key", b"value")], timestamp=0)


def stored(session: Session, topic: str, start: int) -> list[dict[str, Any]]:
    """The offsets are relative to `start`, so that one difference does not cause others."""
    data = session.must("Fetch", FETCH, topics=[wanted(topic, start)]).responses[0].partitions[0].records
    return [{"codec": one.codec, **one.header, "max_timestamp": shown_time(one.header.get("max_timestamp")),
             "records": [shown_record(record, start) for record in one.records]} for one in batches_in(data)]


def produce(session: Session, label: str, version: int, topic: str, records: bytes) -> None:
    start = session.offset(topic)
    response = session.call("Produce", version, **produce_request(topic, records, acks=-1))
    if response:
        result = response.responses[0].partition_responses[0]
        if result.base_offset >= 0:
            result["base_offset"] -= start
        if "log_append_time_ms" in result:
            result["log_append_time_ms"] = shown_time(result.log_append_time_ms)
    session.note(f"Produce v{version} to {topic}: {label}", {"response": response or CLOSED, "stored": stored(session, topic, start)})


def formats_and_codecs(session: Session) -> None:
    session.create(new_topic("formats"))
    for version in range(4):
        for magic in range(3):
            for codec, name in enumerate(CODEC_NAMES):
                produce(session, f"format {magic}, {name}", version, "formats", message_set(magic, codec, VALUES))
    for magic in range(2):
        for codec in OLD_CODECS:
            name = f"format {magic}, {CODEC_NAMES[codec]}"
            produce(session, f"{name}, several blocks", 2, "formats", message_set(magic, codec, [b"x" * 40_000, b"y" * 30_000]))
            inner = message(magic, None) + message(magic, b"", b"", 1) + message(magic, None, b"key", 2)
            produce(session, f"{name}, null and empty", 2, "formats", wrapper(magic, codec, inner, 2) if codec else inner)


def damaged_messages(magic: int) -> Iterator[tuple[str, bytes]]:
    one, start = message(magic, b"a"), bytes([magic, 0]) + struct.pack(">q", TIME) * magic
    yield "a wrong CRC", with_wrong_crc(one)
    yield "a wrong CRC in the second message", one + with_wrong_crc(one)
    yield "an incomplete message", one[:-1]
    yield "a message and an incomplete one", one + one[:-1]
    yield "a message and five bytes", one + bytes(5)
    yield "a message and one of size 0", one + bytes(12)
    yield "a size of 13", bytes(8) + struct.pack(">i", 13) + one[12:]
    yield "a negative size", bytes(8) + struct.pack(">i", -1) + one[12:]
    yield "a key beyond the message", entry(start + struct.pack(">ii", 100, -1))
    yield "a value beyond the message", entry(start + struct.pack(">ii", -1, 100))
    yield "a key of size -2", entry(start + struct.pack(">ii", -2, 1) + b"a")
    yield "bytes after the value", entry(start + struct.pack(">ii", -1, 1) + b"abc")
    yield "unknown attributes", message(magic, b"a", attributes=0x70)
    yield "the flag LogAppendTime", message(magic, b"a", attributes=LOG_APPEND_TIME)
    for name, offsets in {"equal": [0, 0, 0], "high": [70, 71, 72], "descending": [9, 5, 1], "negative": [-1, -1, -1]}.items():
        yield f"{name} offsets", messages(magic, VALUES, offsets)
    yield "a message of the other format follows", one + message(1 - magic, b"b")
    yield "a batch of format 2 follows", one + FIXED_BATCH
    yield "a wrapper follows", one + message_set(magic, GZIP, VALUES)
    yield "no message", b""


def damaged_wrappers(magic: int) -> Iterator[tuple[str, bytes]]:
    inner, whole = messages(magic, VALUES), message_set(magic, GZIP, VALUES)
    yield "a wrong CRC", with_wrong_crc(whole)
    yield "two wrappers", whole + whole
    yield "two wrappers with different codecs", whole + message_set(magic, SNAPPY, VALUES)
    yield "a plain message follows", whole + message(magic, b"d")
    yield "an incomplete wrapper follows", whole + whole[:-1]
    yield "a wrapper as content", wrapper(magic, GZIP, whole)
    yield "content of the other format", wrapper(magic, GZIP, messages(1 - magic, VALUES), 2)
    yield "content of format 2", wrapper(magic, GZIP, FIXED_BATCH)
    yield "a null value", message(magic, None, attributes=GZIP)
    yield "a key", message(magic, compress(GZIP, inner, magic), b"key", 2, attributes=GZIP)
    yield "the codec 5", message(magic, inner, attributes=5)
    yield "the offset 0", wrapper(magic, GZIP, inner, 0)
    yield "the offset 1", wrapper(magic, GZIP, inner, 1)
    yield "the offset 70", wrapper(magic, GZIP, inner, 70)
    yield "the offset -1", wrapper(magic, GZIP, inner, -1)
    yield "the flag LogAppendTime", wrapper(magic, GZIP, inner, 2, TIME + 50, LOG_APPEND_TIME)
    yield "the flag LogAppendTime in the content", wrapper(magic, GZIP, message(magic, b"a", attributes=LOG_APPEND_TIME))
    yield "another time than the content", wrapper(magic, GZIP, inner, 2, TIME + 50)
    for codec in OLD_CODECS[1:]:
        yield f"bytes that are not {CODEC_NAMES[codec]}", message(magic, b"these bytes are not compressed", attributes=codec)
        yield f"half of the {CODEC_NAMES[codec]} stream", message(magic, compress(codec, inner, magic)[:40], attributes=codec)
    yield "snappy without framing", message(magic, snappy_block(inner), offset=2, attributes=SNAPPY)
    yield "the LZ4 checksum of the other format", message(magic, compress(LZ4, inner, 1 - magic), offset=2, attributes=LZ4)


def plain_messages(session: Session) -> None:
    session.create(new_topic("plain"))
    for magic in range(2):
        for label, records in damaged_messages(magic):
            produce(session, f"format {magic}, {label}", 2 * magic, "plain", records)
    produce(session, "format 3", 2, "plain", message(3, b"a" * 100))
    produce(session, "format 255", 2, "plain", message(255, b"a" * 100))


def wrappers(session: Session) -> None:
    session.create(new_topic("wrappers"))
    for magic in range(2):
        for label, records in damaged_wrappers(magic):
            produce(session, f"format {magic}, wrapper: {label}", 2 * magic, "wrappers", records)
        for label, inner in damaged_messages(magic):
            produce(session, f"format {magic}, inside a wrapper: {label}", 2 * magic, "wrappers", wrapper(magic, GZIP, inner))


def batches_of_format_2(session: Session) -> None:
    session.create(new_topic("batches"))
    pair, one = [(b"key", b"value")], message_set(2, NONE, VALUES)
    for label, records in {
        "two batches": one + one,
        "two compressed batches": message_set(2, GZIP, VALUES) * 2,
        "a batch and a message": one + message(1, b"d"),
        "a batch and one with zstd": one + message_set(2, ZSTD, VALUES),
        "a wrong CRC": one[:-1] + b"?",
        "an idempotent batch": batch(pair, producer=(7000, 0, 0)),
        "a transactional batch": batch(pair, TRANSACTIONAL, producer=(7001, 0, 0)),
        "a message and a transactional batch": message(1, b"d") + batch(pair, TRANSACTIONAL, producer=(7002, 0, 0)),
        "a message and an idempotent batch": message(1, b"d") + batch(pair, producer=(7003, 0, 0)),
        "a control batch": batch([(bytes(4), bytes(6))], CONTROL),
    }.items():
        produce(session, label, 2, "batches", records)


def settings_of_topics(session: Session) -> None:
    topics = {
        "append-time": {"message.timestamp.type": "LogAppendTime"},
        "time-limits": {"message.timestamp.before.max.ms": DAY_MS, "message.timestamp.after.max.ms": DAY_MS},
        "keys-required": {"cleanup.policy": "compact"},
        **{f"to-{name}": {"compression.type": name} for name in ("uncompressed", "lz4", "zstd")}}
    session.create(*(new_topic(name, configs) for name, configs in topics.items()))
    for magic in range(2):
        for codec in (NONE, GZIP):
            name = f"format {magic}, {CODEC_NAMES[codec]}"
            for topic in topics:
                produce(session, name, 2, topic, message_set(magic, codec, VALUES))
            cases = [("keys-required", "a null key", message(magic, b"a", b"key") + message(magic, b"b", offset=1))]
            for label, timestamp in {"-1": -1, "-2": -2, "0": 0, "too early": TIME - 2 * DAY_MS, "too late": TIME + 2 * DAY_MS}.items():
                inner = message(magic, b"a") + message(magic, b"b", offset=1, timestamp=timestamp)
                cases += [(topic, f"the time is {label}", inner) for topic in ("time-limits", "append-time") if magic]
            for topic, label, inner in cases:
                produce(session, f"{name}, {label}", 2, topic, wrapper(magic, codec, inner, 1) if codec else inner)
    for version in range(2):
        produce(session, "format 0", version, "append-time", message_set(0, NONE, VALUES))
    produce(session, "two wrappers", 2, "to-uncompressed", message_set(1, GZIP, VALUES) * 2)
    produce(session, "two batches of format 2", 2, "to-lz4", message_set(2, NONE, VALUES) * 2)


def message_limits(session: Session) -> None:
    session.create(new_topic("small", {"max.message.bytes": 1000}))
    for magic in range(2):
        overhead = len(message(magic, b""))
        for label, records in {
            "a message of 900 bytes": message(magic, bytes(900 - overhead)),
            "a message of 1000 bytes, which grows": message(magic, bytes(1000 - overhead)),
            "a message of 1001 bytes": message(magic, bytes(1001 - overhead)),
            "a message of 1001 bytes with a wrong CRC": with_wrong_crc(message(magic, bytes(1001 - overhead))),
            "three messages of 500 bytes": message(magic, bytes(500 - overhead)) * 3,
            "60 messages, which shrink below the limit": message(magic, b"a") * 60,
            "a wrapper with 5000 bytes of content": message_set(magic, GZIP, [bytes(5000)]),
        }.items():
            produce(session, f"format {magic}, {label}", 2, "small", records)


def partitions_and_acks(session: Session) -> None:
    session.create(new_topic("acks", partitions=2))
    good, bad = message(0, b"a"), with_wrong_crc(message(0, b"a"))
    for version in range(3):
        for label, request in {
            "an unknown topic": produce_request("missing", good),
            "an unknown partition": produce_request("acks", good, 2),
            "a wrong CRC for an unknown topic": produce_request("missing", bad),
            "zstd for an unknown topic": produce_request("missing", message_set(2, ZSTD, VALUES)),
            "an internal topic": produce_request("__consumer_offsets", good),
            "a wrong CRC for an internal topic": produce_request("__consumer_offsets", bad),
            "acks=1": produce_request("acks", good, acks=1),
            "acks=2": produce_request("acks", good, acks=2),
            "acks=2 and a wrong CRC": produce_request("acks", bad, acks=2),
            "no topics": {"acks": 1},
        }.items():
            session.step(label, "Produce", version, **request)
        both = [{"name": "acks", "partition_data": [{"index": 0, "records": bad}, {"index": 1, "records": good}]}]
        if response := session.step("one of two partitions has a wrong CRC", "Produce", version, acks=1, topic_data=both):
            response.responses[0].partition_responses.sort(key=lambda one: one.index)  # Kafka has the order of a hash table.
        session.await_end("acks", 2 * version + 1)
        session.connection.send(frame("Produce", version, **produce_request("acks", good, acks=0)))
        session.await_end("acks", 2 * version + 2)  # This fails if Produce has a response.
        session.connection.send(frame("Produce", version, **produce_request("acks", bad, acks=0)))
        session.note(f"Produce v{version}: acks=0 and a wrong CRC", session.connection.receive())
        session.close()
    session.note("what acks=0 and acks=1 have stored", stored(session, "acks", 0))


CASES = [formats_and_codecs, plain_messages, wrappers, batches_of_format_2, settings_of_topics, message_limits, partitions_and_acks]

"""Fetch 0-3.

Kafka chooses the size of a response before it converts the records, and then cuts or pads them.  So a step that notes a single
response reads one batch, or batches that shrink.  The other steps note all that a consumer gets.
"""

from typing import Any

from harness.polling import eventually
from harness.old_versions.compressors import CODEC_NAMES, GZIP, NONE, OLD_CODECS, ZSTD
from harness.old_versions.messages import decoded, frame
from harness.old_versions.records import TIME, TRANSACTIONAL, batch, message_set
from harness.old_versions.session import FETCH, Session, new_topic, shown_record, wanted

VERSIONS = range(4)
PAIRS = [(b"key", b"a"), (None, b"b"), (b"", None), (b"last", b"")]
LONG = batch([(None, b"v" * 1000)])


def shown(session: Session, response: Any) -> Any:
    for topic in response.responses if response else ():
        for partition in topic.partitions:
            partition["records"] = [shown_record(one) for one in session.records(partition.records)]
    return response


def fetch(session: Session, label: str, version: int, *topics: dict[str, Any], **more: Any) -> None:
    session.note(f"Fetch v{version}: {label}", shown(session, session.call("Fetch", version, topics=list(topics), **more)))


def consume(session: Session, version: int, topic: str, offset: int = 0) -> None:
    records, end = session.consume(version, topic, offset)
    session.note(f"Fetch v{version}: all of {topic} from {offset}", {"records": list(map(shown_record, records)), "end": end})


def codecs_and_times(session: Session) -> None:
    kinds = {"create": "CreateTime", "append": "LogAppendTime"}
    session.create(*(new_topic(f"{name}-times", {"message.timestamp.type": kind}, len(OLD_CODECS)) for name, kind in kinds.items()))
    for codec in OLD_CODECS:
        for topic in (f"{name}-times" for name in kinds):
            session.append(topic, batch(PAIRS, codec), batch(PAIRS, codec, TIME + 10), partition=codec)
            for version in VERSIONS:
                for offset in (4, 6):
                    fetch(session, f"{topic}, {CODEC_NAMES[codec]}, offset {offset}", version, wanted(topic, offset, partitions=[codec]))
        times = [[one.timestamp for one in session.consume(version, "append-times", partition=codec)[0]] for version in (2, FETCH)]
        session.note(f"{CODEC_NAMES[codec]}: format 1 has the append time of format 2", times[0] == times[1])


def round_trips(session: Session) -> None:
    session.create(new_topic("round-trip"))
    for magic in range(3):
        for codec in OLD_CODECS:
            session.append("round-trip", message_set(magic, codec, [b"a", b"b" * 70_000 if magic == 1 else None]), version=2)
    for version in VERSIONS:
        consume(session, version, "round-trip")


def zstd(session: Session) -> None:
    session.create(new_topic("some-zstd"), new_topic("all-zstd", {"compression.type": "zstd"}, 2))
    session.append("some-zstd", LONG, LONG, batch(PAIRS, ZSTD), LONG)
    session.append("all-zstd", LONG)
    for version in VERSIONS:
        consume(session, version, "some-zstd")
        for offset in (2, 3, 6):
            fetch(session, f"zstd at the offsets 2-5, offset {offset}", version, wanted("some-zstd", offset))
        fetch(session, "a zstd batch beyond the limit", version, wanted("some-zstd", 2, 70))
        fetch(session, "a zstd topic with an empty partition", version, wanted("all-zstd", partitions=[0, 1]), wanted("some-zstd", 6))
        fetch(session, "a zstd topic, out of range", version, wanted("all-zstd", 9))


def conversion_turned_off(session: Session) -> None:
    session.create(new_topic("unconverted", {"message.downconversion.enable": "false"}))
    session.append("unconverted", LONG)
    for version in VERSIONS:
        fetch(session, "message.downconversion.enable=false", version, wanted("unconverted"))


def transact(session: Session, topic: str, name: str, values: list[bytes], is_committed: bool | None, codec: int = NONE) -> None:
    """Leaves the transaction open if `is_committed` is None."""
    session.until_ok("FindCoordinator", 1, key=name, key_type=1)
    producer = session.until_ok("InitProducerId", 1, transactional_id=name, transaction_timeout_ms=600_000)
    ids = {"transactional_id": name, "producer_id": producer.producer_id, "producer_epoch": producer.producer_epoch}
    session.until_ok("AddPartitionsToTxn", 1, **{f"v3_and_below_{key}": value for key, value in ids.items()},
                     v3_and_below_topics=[{"name": topic, "partitions": [0]}])
    end = session.offset(topic) + len(values) + 1
    records = batch([(None, value) for value in values], TRANSACTIONAL | codec, producer=(producer.producer_id, producer.producer_epoch, 0))
    session.append(topic, records, transactional_id=name)
    if is_committed is not None:
        session.until_ok("EndTxn", 1, **ids, committed=is_committed)
        session.await_end(topic, end)


def transactions(session: Session) -> None:
    session.create(new_topic("markers"))
    transact(session, "markers", "first", [b"committed"] * 2, True)
    for version in VERSIONS:
        fetch(session, "only a marker", version, wanted("markers", 2))
    transact(session, "markers", "second", [b"aborted"] * 2, False, GZIP)
    transact(session, "markers", "third", [b"open"], None)
    for version in VERSIONS:
        for offset in (0, 2, 5):
            consume(session, version, "markers", offset)
        fetch(session, "a marker and an open transaction", version, wanted("markers", 5))
        fetch(session, "the limit ends in the marker", version, wanted("markers", 5, 70))
        fetch(session, "the limit ends after the marker", version, wanted("markers", 5, 100))


def compaction(session: Session) -> None:
    session.create(new_topic("compacted", {"cleanup.policy": "compact", "segment.ms": 1000, "min.cleanable.dirty.ratio": 0}))
    keys = [b"a", b"x", b"b", b"x"], [b"x", b"c", b"x", b"d", b"x"], [b"x"], [b"x"]
    session.append("compacted", batch([(key, b"plain") for key in keys[0]]), batch([(key, b"gzip") for key in keys[1]], GZIP),
                   batch([(b"x", b"idempotent")], producer=(7100, 0, 0)), batch([(b"x", b"last"), (b"e", None)]),
                   batch([(b"f", b"next segment")], timestamp=TIME + 5000))

    def offsets() -> list[int]:
        return [one.offset for one in session.consume(FETCH, "compacted")[0]]

    eventually(lambda: f"the cleaner has run: {offsets()}", lambda: offsets() == [0, 2, 5, 7, 10, 11, 12])
    for version in VERSIONS:
        for offset in (0, 1, 3, 4, 6, 8, 9):
            consume(session, version, "compacted", offset)


def fetch_limits(session: Session) -> None:
    session.create(new_topic("sizes", partitions=3), new_topic("grows"))
    for partition in range(2):
        session.append("sizes", LONG, LONG, LONG, partition=partition)
    session.append("grows", batch([(None, None)] * 30), batch([(None, b"z" * 5000)], GZIP))
    size = len(LONG)
    for version in VERSIONS:
        for name, limit in {"0": 0, "11": 11, "16": 16, "17": 17, "100": 100, "a batch - 1": size - 1, "a batch": size,
                            "2.5 batches": size * 5 // 2}.items():
            fetch(session, f"the limit of two partitions is {name}", version, wanted("sizes", 0, limit, [0, 1]))
        fetch(session, "an empty partition before a batch beyond the limit", version, wanted("sizes", 0, 100, [2, 1, 0]))
        fetch(session, "a batch within the limit that grows beyond it", version, wanted("grows", 0, len(batch([(None, None)] * 30))))
        fetch(session, "a compressed batch within the limit", version, wanted("grows", 30, 500))
    for name, limit in {"0": 0, "100": 100, "2.5 batches": size * 5 // 2, "4.5 batches": size * 9 // 2}.items():
        fetch(session, f"the limit of the response is {name}", 3, wanted("sizes", partitions=[1, 0]), max_bytes=limit)


def errors_and_waits(session: Session) -> None:
    session.create(new_topic("waits", partitions=2))
    session.append("waits", LONG, LONG)
    session.must("DeleteRecords", 1, topics=[{"name": "waits", "partitions": [{"partition_index": 0, "offset": 1}]}], timeout_ms=30_000)
    for version in VERSIONS:
        for name, offset in {"below the start": 0, "at the end": 2, "beyond the end": 3, "negative": -1}.items():
            fetch(session, f"the offset is {name}", version, wanted("waits", offset))
        fetch(session, "an unknown topic and a known one", version, wanted("missing"), wanted("waits", 1))
        fetch(session, "an unknown partition", version, wanted("waits", partitions=[2]))
        fetch(session, "a partition twice", version, wanted("waits", 2), wanted("waits", 1))
        fetch(session, "no topics", version)
        fetch(session, "the wait ends", version, wanted("waits", 2), min_bytes=1, max_wait_ms=10)
        fetch(session, "the replica id of a debugging consumer", version, wanted("waits", 1), replica_id=-2)
        fetch(session, "the replica id of an unknown broker", version, wanted("waits", 1), replica_id=0)
        with Session(session.address) as consumer:
            consumer.connection.send(frame("Fetch", version, min_bytes=1, max_wait_ms=50_000,
                                           topics=[wanted("waits", version, partitions=[1])]))
            session.append("waits", LONG, partition=1)
            response = decoded("Fetch", version, consumer.connection.receive())
            session.note(f"Fetch v{version}: a record ends the wait", shown(session, response))


CASES = [codecs_and_times, round_trips, zstd, conversion_turned_off, transactions, compaction, fetch_limits, errors_and_waits]

"""A little traffic of every common kind, so that a broker has the series that appear only with use."""

import time

from harness.commands import kcat
from harness.kafka_messages import create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch

TOPIC, COMPACTED, GROUP = "orders", "prices", "billing"
RECORDS, CONSUMED = 10, 4
CORRUPT_MESSAGE, MESSAGE_TOO_LARGE, INVALID_RECORD = 2, 10, 87


def batch(*values: bytes, crc: int | None = None) -> bytes:
    return bytes(record_batch(list(values), int(time.time() * 1000), crc=crc))


def run(address: str) -> None:
    """Writes RECORDS to TOPIC, of which GROUP reads CONSUMED, and one batch for each reason to refuse one."""
    with RawConnection(address, timeout=60) as connection:
        assert create_topic(connection, TOPIC, 1, {"max.message.bytes": "1000", "retention.bytes": "1000000"}) == 0
        assert create_topic(connection, COMPACTED, 1, {"cleanup.policy": "compact"}) == 0
        eventually("the first batch is written", lambda: produce(connection, TOPIC, 0, batch(*[b"x"] * RECORDS)).error == 0)
        assert produce(connection, TOPIC, 0, batch(b"x" * 2000)).error == MESSAGE_TOO_LARGE
        assert produce(connection, TOPIC, 0, batch(b"x", crc=1)).error == CORRUPT_MESSAGE
        eventually("a record without a key is refused",
                   lambda: produce(connection, COMPACTED, 0, batch(b"x")).error == INVALID_RECORD)
    kcat(address, "-C", "-t", COMPACTED, "-e")  # Its fetch waits in vain.
    kcat(address, "-P", "-t", COMPACTED, "-K:", "-X", "transactional.id=pricing", text="tea:3\n")
    read = kcat(address, "-G", GROUP, "-c", str(CONSUMED), "-X", "auto.offset.reset=earliest", TOPIC)
    assert read.split() == ["x"] * CONSUMED, read

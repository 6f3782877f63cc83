"""Writes and reads records of the formats 0, 1 and 2."""

import struct
import time
import typing
import zlib
from collections.abc import Iterator, Sequence

from harness.crc32c import crc32c
from harness.cursor import Cursor
from harness.record_batch import NO_PRODUCER, varint
from harness.record_reader import HEADER
from harness.old_versions.compressors import CODEC_NAMES, NONE, compress, decompress

CODEC_BITS, LOG_APPEND_TIME, TRANSACTIONAL, CONTROL = 0x07, 0x08, 0x10, 0x20
STARTED_MS = int(time.time() * 1000)
# The timestamp of the tests' records.  It must be recent, because a broker forgets a producer whose last record is old.
TIME = STARTED_MS - 600_000


class Record(typing.NamedTuple):
    offset: int
    magic: int
    timestamp: int | None  # Format 0 has none.
    is_append_time: bool
    key: bytes | None
    value: bytes | None


class Batch(typing.NamedTuple):
    """A batch of format 2, a plain message, or a compressed wrapper with its messages."""
    codec: str
    header: dict[str, int]
    records: list[Record]


def _sized(content: bytes | None) -> bytes:
    return struct.pack(">i", -1) if content is None else struct.pack(">i", len(content)) + content


def entry(body: bytes, offset: int = 0) -> bytes:
    """Puts the offset, the size and the CRC before a message."""
    return struct.pack(">q", offset) + _sized(struct.pack(">I", zlib.crc32(body)) + body)


def message(magic: int, value: bytes | None, key: bytes | None = None, offset: int = 0, timestamp: int = TIME,
            attributes: int = 0) -> bytes:
    return entry(bytes([magic, attributes]) + struct.pack(">q", timestamp) * (magic > 0) + _sized(key) + _sized(value), offset)


def messages(magic: int, values: Sequence[bytes | None], offsets: Sequence[int] | None = None) -> bytes:
    """The key of each message is its index.  Each is one millisecond later than the one before."""
    return b"".join(message(magic, value, b"%d" % index, offsets[index] if offsets else index, TIME + index)
                    for index, value in enumerate(values))


def wrapper(magic: int, codec: int, inner: bytes, offset: int = 0, timestamp: int = TIME, attributes: int = 0) -> bytes:
    return message(magic, compress(codec, inner, magic), None, offset, timestamp, attributes | codec)


def message_set(magic: int, codec: int, values: Sequence[bytes | None]) -> bytes:
    """Returns the values as a client of this format sends them."""
    if magic == 2:
        return batch([(b"%d" % index, value) for index, value in enumerate(values)], codec)
    inner, last = messages(magic, values), len(values) - 1
    return inner if codec == NONE else wrapper(magic, codec, inner, last, TIME + last)


def with_wrong_crc(one_message: bytes) -> bytes:
    return one_message[:12] + bytes([one_message[12] ^ 1]) + one_message[13:]


def _varint_sized(content: bytes | None) -> bytes:
    return bytes(varint(-1) if content is None else varint(len(content)) + content)


def batch_around(content: bytes, count: int, attributes: int, timestamp: int = TIME, producer: tuple[int, int, int] = NO_PRODUCER) -> bytes:
    rest = struct.pack(">hiqqqhii", attributes, count - 1, timestamp, timestamp + count - 1, *producer, count) + content
    return bytes(8) + _sized(struct.pack(">ibI", -1, 2, crc32c(rest)) + rest)


def batch(pairs: Sequence[tuple[bytes | None, bytes | None]], attributes: int = 0, timestamp: int = TIME,
          producer: tuple[int, int, int] = NO_PRODUCER) -> bytes:
    """A batch of format 2 with these keys and values.  Each record has a header."""
    headers = varint(1) + _varint_sized(b"name") + _varint_sized(b"header")
    content = b"".join(_varint_sized(b"\0" + varint(index) * 2 + _varint_sized(key) + _varint_sized(value) + headers)
                       for index, (key, value) in enumerate(pairs))
    return batch_around(compress(attributes & CODEC_BITS, content, 2), len(pairs), attributes, timestamp, producer)


def _entries(data: bytes) -> Iterator[bytes]:
    """Leaves out an incomplete entry at the end."""
    at = 0
    while at + 12 <= len(data) and (end := at + 12 + struct.unpack_from(">I", data, at + 8)[0]) <= len(data):
        yield data[at:end]
        at = end


def _take_bytes(cursor: Cursor, size: int) -> bytes | None:
    return None if size < 0 else bytes(cursor.take(f"{size}s"))


def _take_varint(cursor: Cursor) -> int:
    value = int(cursor.uvarint())
    return value >> 1 ^ -(value & 1)


def _read_message(data: bytes) -> tuple[int, Record]:
    cursor = Cursor(data)
    offset, _, crc, magic, attributes = cursor.take("qiIbb")
    timestamp = cursor.take("q") if magic else None
    key, value = (_take_bytes(cursor, cursor.take("i")) for _ in range(2))
    if crc != zlib.crc32(data[16:]) or cursor.at != len(data) or attributes & ~(CODEC_BITS | LOG_APPEND_TIME * magic):
        raise ValueError(f"the message at offset {offset} has a wrong CRC, size or attribute")
    return attributes & CODEC_BITS, Record(offset, magic, timestamp, bool(attributes & LOG_APPEND_TIME), key, value)


def _read_old(data: bytes) -> Batch:
    codec, outer = _read_message(data)
    if codec == NONE:
        return Batch("none", {}, [outer])
    content = decompress(codec, outer.value or b"", outer.magic)
    entries = list(_entries(content))
    codecs, inner = zip(*map(_read_message, entries), strict=True)
    if any(codecs) or sum(map(len, entries)) != len(content) or {one.magic for one in inner} != {outer.magic}:
        raise ValueError(f"the wrapper at offset {outer.offset} has other content than plain messages of its format")
    if outer.magic == 0 and outer.offset != inner[-1].offset:
        raise ValueError(f"the wrapper at offset {outer.offset} ends with the offset {inner[-1].offset}")
    # Format 1 has relative offsets, and takes the type of the time from the wrapper.
    return Batch(CODEC_NAMES[codec], {}, [
        one._replace(offset=one.offset + outer.offset - inner[-1].offset, is_append_time=outer.is_append_time,
                     timestamp=outer.timestamp if outer.is_append_time else one.timestamp) for one in inner])


def _read_current(data: bytes) -> Batch:
    base, _, leader_epoch, _, crc, attributes, delta, first_time, max_time, producer, epoch, sequence, count = HEADER.unpack_from(data)
    if crc != crc32c(data[21:]):
        raise ValueError(f"the batch at offset {base} has a wrong CRC")
    cursor, records = Cursor(decompress(attributes & CODEC_BITS, data[HEADER.size:], 2)), []
    is_append_time = bool(attributes & LOG_APPEND_TIME)
    for _ in range(count):
        end = _take_varint(cursor) + cursor.at
        cursor.take("b")
        timestamp, offset = first_time + _take_varint(cursor), base + _take_varint(cursor)
        key, value = (_take_bytes(cursor, _take_varint(cursor)) for _ in range(2))
        records.append(Record(offset, 2, max_time if is_append_time else timestamp, is_append_time, key, value))
        cursor.at = end
    header = {"attributes": attributes, "leader_epoch": leader_epoch, "last_offset_delta": delta, "max_timestamp": max_time,
              "producer_id": producer, "producer_epoch": epoch, "base_sequence": sequence}
    return Batch(CODEC_NAMES[attributes & CODEC_BITS], header, records)


def batches_in(data: bytes) -> list[Batch]:
    """Checks every CRC.  Raises ValueError for what an old client could not read."""
    return [_read_current(one) if one[16] == 2 else _read_old(one) for one in _entries(data)]


def records_in(data: bytes) -> list[Record]:
    return [record for one in batches_in(data) for record in one.records]

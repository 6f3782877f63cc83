"""Reads and compares what the log cleaner has left."""

import gzip
import struct

from harness.crc32c import crc32c

GZIP = 1
HORIZON, ATTRIBUTES_KEPT = 0x40, 0x7F


def checkpointed_in(data, topic):
    file = data / "cleaner-offset-checkpoint"
    lines = file.read_text().splitlines()[2:] if file.exists() else []
    return {name: int(offset) for name, _, offset in map(str.split, lines)}.get(topic, 0)


def varint(data, at):
    value = shift = 0
    while True:
        byte = data[at]
        value |= (byte & 0x7F) << shift
        at, shift = at + 1, shift + 7
        if byte < 0x80:
            return (value >> 1) ^ -(value & 1), at


def sized(data, at):
    size, at = varint(data, at)
    return (None, at) if size < 0 else (bytes(data[at:at + size]), at + size)


def records_of(base_offset, body, count):
    at = 0
    for _ in range(count):
        size, at = varint(body, at)
        end = at + size
        _, after = varint(body, at + 1)
        delta, after = varint(body, after)
        key, after = sized(body, after)
        value, _ = sized(body, after)
        yield base_offset + delta, key, value
        at = end


def contents_of(folder):
    """(headers of the batches, records) of the whole log, as they stand on the disk."""
    headers, records = [], []
    for path in sorted(folder.glob("*.log")):
        data, at = path.read_bytes(), 0
        while at < len(data):
            base, size, epoch, magic, crc = struct.unpack_from(">qiibI", data, at)
            attributes, delta, base_time, max_time, *producer, count = struct.unpack_from(">hiqqqhii", data, at + 21)
            rest = data[at + 21:at + 12 + size]
            assert crc32c(rest) == crc, f"{path} at {at}: CRC"
            body = data[at + 61:at + 12 + size]
            if attributes & 7 == GZIP:
                body = gzip.decompress(body)
            horizon = bool(attributes & HORIZON)
            headers.append((base, base + delta, epoch, magic, attributes & ATTRIBUTES_KEPT, max_time, *producer, count,
                            None if horizon else base_time))
            records.extend(records_of(base, body, count))
            at += 12 + size
    return headers, records


def first_difference(one, other):
    pairs = list(zip(one, other, strict=False))
    different = next(((a, b) for a, b in pairs if a != b), None)
    return f"{len(one)} and {len(other)}; first difference: {str(different)[:600]}"

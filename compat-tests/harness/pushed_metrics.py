"""Encodes the metrics that a client pushes (KIP-714)."""

import struct

from harness.request_fields import uvarint


def nested(number: int, content: bytes) -> bytes:
    return uvarint(number << 3 | 2) + uvarint(len(content)) + content


def metrics_data(name: str, value: float, attributes: dict[str, bytes] | None = None, is_delta: bool = False) -> bytes:
    point = b"\x21" + struct.pack("<d", value)
    point += b"".join(nested(7, nested(1, key.encode()) + nested(2, nested(1, text))) for key, text in (attributes or {}).items())
    data = nested(7, nested(1, point) + b"\x10\x01") if is_delta else nested(5, nested(1, point))
    return nested(1, nested(2, nested(2, nested(1, name.encode()) + data)))

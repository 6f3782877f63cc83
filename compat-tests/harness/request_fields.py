"""Fields of requests in both encodings, for tests that write requests by hand.  Text may be bytes, valid UTF-8 or not."""

import struct
from collections.abc import Iterable

from harness.raw_connection import RawConnection, request_header

NO_TAGS = b"\x00"
NO_ID = bytes(16)

Text = str | bytes | None


def _bytes(value: str | bytes) -> bytes:
    return value.encode() if isinstance(value, str) else value


def uvarint(value: int) -> bytes:
    out = b""
    while value >= 0x80:
        out += bytes([value & 0x7F | 0x80])
        value >>= 7
    return out + bytes([value])


def text(value: Text) -> bytes:
    return struct.pack(">h", -1) if value is None else struct.pack(">h", len(_bytes(value))) + _bytes(value)


def array(items: Iterable[bytes]) -> bytes:
    items = list(items)
    return struct.pack(">i", len(items)) + b"".join(items)


def compact_text(value: Text) -> bytes:
    return uvarint(0) if value is None else uvarint(len(_bytes(value)) + 1) + _bytes(value)


def compact_array(items: Iterable[bytes]) -> bytes:
    """Of structs that end in their tagged fields, or of other values."""
    items = list(items)
    return uvarint(len(items) + 1) + b"".join(items)


def ask(connection: RawConnection, api_key: int, version: int, body: bytes, flexible: bool = False) -> bytes:
    """The response behind its header."""
    header = request_header(api_key, version, 1) + (NO_TAGS if flexible else b"")
    answer = connection.call(header + body)
    if answer is None:
        raise ConnectionError(f"the broker closed the connection on API {api_key} version {version}")
    return answer[5 if flexible else 4:]

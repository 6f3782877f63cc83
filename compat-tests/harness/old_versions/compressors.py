"""The compression codecs of records, in the framing that Kafka's clients use.  The libraries are those that Muir links."""

import ctypes
import gzip
import struct
from collections.abc import Iterable

NONE, GZIP, SNAPPY, LZ4, ZSTD = range(5)
CODEC_NAMES = ("none", "gzip", "snappy", "lz4", "zstd")
OLD_CODECS = (NONE, GZIP, SNAPPY, LZ4)
XERIAL_HEADER = b"\x82SNAPPY\0" + struct.pack(">ii", 1, 1)
LZ4_MAGIC = struct.pack("<I", 0x184D2204)
LZ4_IS_STORED = 1 << 31
BLOCK_BYTES = 32 << 10
DECOMPRESSED_BYTES_MAX = 4 << 20  # The largest size of one block after decompression.

_lz4, _snappy, _zstd, _xxhash = map(ctypes.CDLL, ("liblz4.so.1", "libsnappy.so.1", "libzstd.so.1", "libxxhash.so.0"))
_size = ctypes.c_size_t
_output = ctypes.create_string_buffer(DECOMPRESSED_BYTES_MAX)


def _blocks(data: bytes) -> list[bytes]:
    return [data[at:at + BLOCK_BYTES] for at in range(0, len(data), BLOCK_BYTES)]


def _result(size: int) -> bytes:
    if size < 0:
        raise ValueError(f"the compression library failed with {size}")
    return ctypes.string_at(_output, size)


def snappy_block(data: bytes, function: str = "snappy_compress") -> bytes:
    size = _size(len(_output))
    status = getattr(_snappy, function)(data, _size(len(data)), _output, ctypes.byref(size))
    return _result(-status or size.value)


def _lz4_checksum(header: bytes, magic: int) -> int:
    """In format 0 the checksum of the frame's header also covers its magic number (KIP-57)."""
    covered = header if magic == 0 else header[len(LZ4_MAGIC):]
    return int(_xxhash.XXH32(covered, _size(len(covered)), 0)) >> 8 & 0xFF


def lz4_frame(parts: Iterable[bytes], magic: int) -> bytes:
    """Compresses one part at a time, so that their sum need not fit into memory."""
    header = LZ4_MAGIC + b"\x60\x40"  # Independent blocks of at most 64 KiB.
    blocks = [_result(_lz4.LZ4_compress_default(block, _output, len(block), len(_output))) for part in parts for block in _blocks(part)]
    return header + bytes([_lz4_checksum(header, magic)]) + b"".join(struct.pack("<I", len(one)) + one for one in [*blocks, b""])


def compress(codec: int, data: bytes, magic: int) -> bytes:
    if codec == GZIP:
        return gzip.compress(data, mtime=0)
    if codec == SNAPPY:
        return XERIAL_HEADER + b"".join(struct.pack(">i", len(block)) + block for block in map(snappy_block, _blocks(data)))
    if codec == LZ4:
        return lz4_frame([data], magic)
    if codec == ZSTD:
        return _result(_zstd.ZSTD_compress(_output, _size(len(_output)), data, _size(len(data)), 1))
    return data


def _decompress_snappy(data: bytes) -> bytes:
    if not data.startswith(XERIAL_HEADER[:8]):
        return snappy_block(data, "snappy_uncompress")
    at, parts = len(XERIAL_HEADER), []
    while at < len(data):
        end = at + 4 + struct.unpack_from(">i", data, at)[0]
        parts.append(snappy_block(data[at + 4:end], "snappy_uncompress"))
        at = end
    return b"".join(parts)


def _decompress_lz4(data: bytes, magic: int) -> bytes:
    flags = data[4]
    at = 14 if flags & 0x08 else 6
    if not data.startswith(LZ4_MAGIC) or not flags & 0x20 or data[at] != _lz4_checksum(data[:at], magic):
        raise ValueError(f"a client of format {magic} rejects the LZ4 header {data[:at + 1].hex()}")
    at, parts = at + 1, []
    while word := struct.unpack_from("<I", data, at)[0]:
        block = data[at + 4:at + 4 + (word & ~LZ4_IS_STORED)]
        parts.append(block if word & LZ4_IS_STORED else _result(_lz4.LZ4_decompress_safe(block, _output, len(block), len(_output))))
        at += 4 + len(block) + (4 if flags & 0x10 else 0)
    return b"".join(parts)


def decompress(codec: int, data: bytes, magic: int) -> bytes:
    if codec == GZIP:
        return gzip.decompress(data)
    if codec == SNAPPY:
        return _decompress_snappy(data)
    if codec == LZ4:
        return _decompress_lz4(data, magic)
    if codec == ZSTD:
        return _result(_zstd.ZSTD_decompress(_output, _size(len(_output)), data, _size(len(data))))
    return data

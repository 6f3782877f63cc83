"""Encodes and decodes every request and response from the files in wire/schema, without the product's codec."""

import dataclasses
import re
import struct
from collections.abc import Iterator
from typing import Any

from harness.cursor import Cursor
from harness.paths import ROOT
from harness.request_fields import NO_ID, uvarint
from notation import Field, Message, Struct, Versions, parse

NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "uint32": "I", "int64": "q",
           "float64": "d"}
ERROR_NAMES = {int(code): name for name, code in
               re.findall(r"^  ([A-Z_]+) = (-?\d+),", (ROOT / "wire/codec/error_code.h").read_text(), re.MULTILINE)}
ERROR_NUMBERS = {name: code for code, name in ERROR_NAMES.items()}
UNKNOWN_TAGS = "unknown_tags"


class Fields(dict[str, Any]):
    """A decoded struct.  Error codes are their names; a tagged field that was not sent is missing."""

    @property
    def error_number(self) -> int:
        return ERROR_NUMBERS[self["error_code"]]

    def __getattr__(self, name: str) -> Any:
        try:
            return self[name]
        except KeyError:
            raise AttributeError(f"no {name} in {self}") from None


@dataclasses.dataclass(frozen=True)
class Api:
    name: str
    request: Message
    response: Message

    @property
    def key(self) -> int:
        return self.request.number

    @property
    def versions(self) -> range:
        return range(self.request.versions.first, self.request.versions.last + 1)


def schema(name: str) -> Message:
    path = ROOT / "wire" / "schema" / f"{name}.schema"
    return parse(path, path.read_text())


def _apis() -> dict[str, Api]:
    stems = [path.stem.removesuffix("_request") for path in (ROOT / "wire" / "schema").glob("*_request.schema")]
    pairs = sorted(((schema(f"{stem}_request"), schema(f"{stem}_response")) for stem in stems),
                   key=lambda pair: pair[0].number)
    return {api.name: api for api in (Api(pair[0].name.removesuffix("Request"), *pair) for pair in pairs)}


APIS = _apis()
SUBSCRIPTION, ASSIGNMENT = schema("consumer_protocol_subscription"), schema("consumer_protocol_assignment")


def has(versions: Versions, version: int) -> bool:
    return versions.first <= version <= versions.last


def is_flexible(message: Message, version: int) -> bool:
    return message.flexible is not None and version >= message.flexible


def default_of(field: Field) -> Any:
    if field.default == "null":
        return None
    if field.array or field.struct:
        return [] if field.array else {}
    if field.type in NUMBERS:
        return field.default == "true" if field.type == "bool" else int(field.default or "0", 0)
    return {"string": "", "uuid": NO_ID}.get(field.type, b"")


class Codec:
    """Writes and reads one version of a message."""

    def __init__(self, message: Message, version: int) -> None:
        self.body, self.version, self.is_flexible = message.body, version, is_flexible(message, version)

    def encode(self, values: dict[str, Any]) -> bytes:
        """Missing fields get their defaults.  Fields of other versions are left out."""
        return self._write_struct(self.body, values)

    def decode(self, data: bytes) -> Fields:
        cursor = Cursor(data)
        values = self._read_struct(self.body, cursor)
        if cursor.at != len(data):
            raise ValueError(f"{self.body.name} v{self.version} has {len(data) - cursor.at} bytes after its end")
        return values

    def _write_struct(self, of: Struct, values: dict[str, Any]) -> bytes:
        if unknown := values.keys() - {field.name for field in of.fields}:
            raise KeyError(f"{of.name} has no field {unknown}")
        out, tagged = b"", []
        for field in (field for field in of.fields if has(field.versions, self.version)):
            if field.tag < 0:
                out += self._write_field(field, values.get(field.name, default_of(field)))
            elif field.name in values:
                content = self._write_field(field, values[field.name])
                tagged.append((field.tag, uvarint(field.tag) + uvarint(len(content)) + content))
        return out + uvarint(len(tagged)) + b"".join(tag for _, tag in sorted(tagged)) if self.is_flexible else out

    def _write_field(self, field: Field, value: Any) -> bytes:
        is_nullable_struct = field.struct is not None and not field.array and has(field.nullable, self.version)
        if value is None:
            return b"\xff" if is_nullable_struct else self._length(-1, field.type == "string" and not field.array)
        if field.array:
            return self._length(len(value), False) + b"".join(self._write_value(field, one) for one in value)
        return (b"\x01" if is_nullable_struct else b"") + self._write_value(field, value)

    def _write_value(self, field: Field, value: Any) -> bytes:
        if field.struct:
            return self._write_struct(field.struct, value)
        if field.is_error_code and isinstance(value, str):
            value = next(number for number, name in ERROR_NAMES.items() if name == value)
        if field.type in NUMBERS:
            return struct.pack(">" + NUMBERS[field.type], value)
        data = value.encode() if isinstance(value, str) else value
        return data if field.type == "uuid" else self._length(len(data), field.type == "string") + data

    def _length(self, length: int, is_short: bool) -> bytes:
        return uvarint(length + 1) if self.is_flexible else struct.pack(">h" if is_short else ">i", length)

    def _read_struct(self, of: Struct, cursor: Cursor) -> Fields:
        fields = [field for field in of.fields if has(field.versions, self.version)]
        values = Fields((field.name, self._read_field(field, cursor)) for field in fields if field.tag < 0)
        for tag, content in cursor.tags().items() if self.is_flexible else ():
            if known := next((field for field in fields if field.tag == tag), None):
                values[known.name] = self._read_field(known, content)
            else:
                values.setdefault(UNKNOWN_TAGS, []).append(content.data)
        return values

    def _read_field(self, field: Field, cursor: Cursor) -> Any:
        if field.array:
            count = self._read_length(cursor, False)
            return None if count < 0 else [self._read_value(field, cursor) for _ in range(count)]
        if field.struct and has(field.nullable, self.version) and cursor.take("b") < 0:
            return None
        return self._read_value(field, cursor)

    def _read_value(self, field: Field, cursor: Cursor) -> Any:
        if field.struct:
            return self._read_struct(field.struct, cursor)
        if field.type in NUMBERS:
            number = cursor.take(NUMBERS[field.type])
            return ERROR_NAMES[number] if field.is_error_code else number
        size = len(NO_ID) if field.type == "uuid" else self._read_length(cursor, field.type == "string")
        if size < 0:
            return None
        data = cursor.take(f"{size}s")
        return data.decode(errors="replace") if field.type == "string" else data

    def _read_length(self, cursor: Cursor, is_short: bool) -> int:
        return cursor.uvarint() - 1 if self.is_flexible else cursor.take("h" if is_short else "i")


def scalars(of: Struct, values: dict[str, Any]) -> Iterator[tuple[Field, Any]]:
    """Yields every value of a message that is not a struct, a list or null, with its field."""
    for field in of.fields:
        value = values.get(field.name)
        for one in () if value is None else value if field.array else (value,):
            if field.struct:
                yield from scalars(field.struct, one)
            else:
                yield field, one


def subscription(topics: list[str], user_data: bytes = b"", version: int = 3) -> bytes:
    """Returns the metadata of a consumer in JoinGroup, which subscribes to the topics and owns a partition of each."""
    values = {"topics": topics, "user_data": user_data,
              "owned_partitions": [{"topic": topic, "partitions": [0]} for topic in topics]}
    return struct.pack(">h", version) + Codec(SUBSCRIPTION, min(version, SUBSCRIPTION.versions.last)).encode(values)


def assignment(topics: list[str], user_data: bytes = b"", version: int = 3) -> bytes:
    values = {"assigned_partitions": [{"topic": topic, "partitions": [0]} for topic in topics], "user_data": user_data}
    return struct.pack(">h", version) + Codec(ASSIGNMENT, min(version, ASSIGNMENT.versions.last)).encode(values)

"""Generates, from the schema of any API, small requests that name the same things many times."""

import dataclasses
from collections.abc import Iterator
from typing import Any

from harness.schema_messages import Api, Codec, Field, Struct, default_of, has

NAMES = {"topic_name", "group", "transactional_id", "coordinator_key", "config_resource_name", "acl_resource_name"}


@dataclasses.dataclass
class Repeated:
    """An array with `count` times the same element."""

    element: Any
    count: int


class RepeatingCodec(Codec):
    """Encodes the element of a Repeated once."""

    def _write_field(self, field: Field, value: Any) -> bytes:
        if isinstance(value, Repeated):
            return self._length(value.count, False) + self._write_value(field, value.element) * value.count
        return super()._write_field(field, value)


@dataclasses.dataclass
class Requests:
    """The requests of one version of an API.  `values` has those for fields, by their name or else by their kind."""

    api: Api
    version: int
    values: dict[str, Any]

    def repeating(self, count: int, outer_name: str | None = None) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yields a request for each array of the schema, with its path.  That array has `count` equal elements.

        In them, what may be null is null, which usually selects everything.  `outer_name` replaces the names around them.
        """
        for path in self._paths(self.api.request.body):
            yield ".".join(path), self._struct(self.api.request.body, path, count, outer_name)

    def _fields(self, of: Struct) -> list[Field]:
        return [field for field in of.fields if has(field.versions, self.version)]

    def _paths(self, of: Struct) -> Iterator[tuple[str, ...]]:
        for field in self._fields(of):
            if field.array:
                yield (field.name,)
            for inner in self._paths(field.struct) if field.struct else ():
                yield (field.name, *inner)

    def _struct(self, of: Struct, path: tuple[str, ...], count: int, name: str | None) -> dict[str, Any]:
        return {field.name: self._field(field, path, count, name) for field in self._fields(of)}

    def _field(self, field: Field, path: tuple[str, ...], count: int, name: str | None) -> Any:
        if path == (field.name,):
            return Repeated(self._value(field, (), count, None), count)
        if path[:1] == (field.name,):
            inner = self._value(field, path[1:], count, name)
            return [inner] if field.array else inner
        if has(field.nullable, self.version) and (field.array or field.struct or field.name.endswith("_filter")):
            return None
        return [self._value(field, (), count, None)] if field.array else self._value(field, (), count, name)

    def _value(self, field: Field, path: tuple[str, ...], count: int, name: str | None) -> Any:
        if field.struct:
            return self._struct(field.struct, path, count, name)
        if name is not None and field.kind in NAMES:
            return name
        element = dataclasses.replace(field, array=False, default=None) if field.array else field
        return self.values.get(field.name, self.values.get(field.kind, default_of(element)))

"""Searches the bytes that a tenant has received for values that only the operator or a neighbour may know."""

import base64
import struct
from collections.abc import Iterator

from harness.schema_client import Exchange
from harness.schema_messages import scalars

REAL_NODE_ID_MIN = 1 << 30


def id_text(uuid: bytes) -> str:
    return base64.urlsafe_b64encode(uuid).decode().rstrip("=")


def uuid_of(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "==")


class Canaries:
    """The secret values of one cluster.  A response may repeat one that its own request contains."""

    def __init__(self, visible_ports: set[int]) -> None:
        self._visible_ports = visible_ports | {-1, 0}
        self._canaries: dict[bytes, str] = {}
        self._forms: dict[bytes, tuple[bytes, ...]] = {}  # A message may quote as text what was sent as bytes.
        self._marks: list[bytes] = []
        self._own_names: set[bytes] = set()

    def add_text(self, what: str, text: str) -> None:
        self._add(what, text.encode())

    def add_mark(self, what: str, mark: str) -> None:
        """Adds a part of names.  The tenant can create objects with such a name, and then sees them in lists."""
        self.add_text(what, mark)
        self._marks.append(mark.encode())

    def add_uuid(self, what: str, uuid: bytes) -> None:
        self._add(what, uuid, id_text(uuid).encode())

    def add_node_id(self, node_id: int) -> None:
        self._add("node id", struct.pack(">i", node_id), str(node_id).encode())

    def _add(self, what: str, *forms: bytes) -> None:
        for form in forms:
            self._canaries[form], self._forms[form] = what, forms

    def search(self, exchanges: list[Exchange]) -> Iterator[str]:
        everything = b"".join(exchange.received for exchange in exchanges)
        present = [canary for canary in self._canaries if canary in everything]
        for exchange in exchanges:
            self._note_own_names(exchange)
            received = exchange.received
            if any(mark in received for mark in self._marks):
                for name in sorted(self._own_names, key=len, reverse=True):
                    received = received.replace(name, b"")
            for canary in present:
                is_sent = canary not in self._marks and any(form in exchange.sent for form in self._forms[canary])
                if canary in received and not is_sent:
                    yield f"leak of a {self._canaries[canary]}, {canary!r}: {exchange}"
            yield from self._search_numbers(exchange)

    def _note_own_names(self, exchange: Exchange) -> None:
        if not any(mark in exchange.sent for mark in self._marks):
            return
        for field, value in scalars(exchange.api.request.body, exchange.request):
            data = value.encode() if isinstance(value, str) else value
            if field.type in ("string", "bytes") and any(mark in data for mark in self._marks):
                if data.rstrip(b"_") in self._marks:
                    raise ValueError(f"a request with the name {value} would hide every leak of that prefix")
                self._own_names.add(data)

    def _search_numbers(self, exchange: Exchange) -> Iterator[str]:
        """The four bytes of a port also occur as sizes and timeouts, so ports are checked field by field."""
        for field, value in scalars(exchange.api.response.body, exchange.response or {}):
            if field.kind == "port" and value not in self._visible_ports:
                yield f"leak of a port, {value}: {exchange}"
            if field.kind == "node_id" and value >= REAL_NODE_ID_MIN and struct.pack(">i", value) not in exchange.sent:
                yield f"leak of a node id, {value}: {exchange}"

"""Hides the parts of a response that differ between two runs by nature.  Everything else has to be equal."""

import re
import struct
from collections.abc import Container
from typing import Any

from harness.record_reader import HEADER
from harness.schema_messages import UNKNOWN_TAGS, Struct

# The reason for each mask.  An id that belongs to another owner is never masked.
MASKS = {
    "topic id": "random",
    "cluster id": "derived from the tenant's secret, which a broker generates",
    "member id": "random",
    "fetch session id": "random",
    "producer id": "one counter for the whole cluster, shared by design",
    "metadata offset": "the epoch of the finalized features counts all changes of the cluster, shared by design",
    "time": "start of a transaction, last write of a producer, timestamps and CRC in the header of a batch",
    "order": "brokers keep topics, groups and transactions in hash tables",
}
BY_KIND = {"topic_id": "topic id", "cluster_id": "cluster id", "fetch_session": "fetch session id",
           "producer_id": "producer id"}
BY_NAME = {"member_id": "member id", "leader": "member id", "finalized_features_epoch": "metadata offset",
           "transaction_start_time_ms": "time", "last_timestamp": "time"}
NO_VALUE = (None, "", -1, bytes(16))
RANDOM_TEXT = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<![\w-])[\w-]{21}[AQgw](?![\w-])")
BATCH_LENGTH_END = struct.calcsize(">qi")


def masked(of: Struct, values: dict[str, Any] | None, foreign_ids: Container[Any]) -> dict[str, Any] | None:
    if values is None:
        return None
    result = {UNKNOWN_TAGS: values[UNKNOWN_TAGS]} if UNKNOWN_TAGS in values else {}
    for field in (field for field in of.fields if field.name in values):
        value = values[field.name]
        if value is not None and field.array:
            result[field.name] = sorted((_masked_value(field, one, foreign_ids) for one in value), key=repr)
        else:
            result[field.name] = _masked_value(field, value, foreign_ids)
    return result


def _masked_value(field: Any, value: Any, foreign_ids: Container[Any]) -> Any:
    if field.struct:
        return masked(field.struct, value, foreign_ids)
    if value in NO_VALUE or (field.kind == "fetch_session" and value == 0):
        return value
    if field.type == "records":
        return _masked_batches(value, foreign_ids)
    if field.kind == "error_message":  # Messages quote member ids and topic ids.
        return RANDOM_TEXT.sub(lambda found: found[0] if found[0] in foreign_ids else "<id>", value)
    mask = BY_KIND.get(field.kind) or BY_NAME.get(field.name)
    is_foreign = mask is not None and mask.endswith(" id") and value in foreign_ids
    return value if mask is None or is_foreign else f"<{mask}>"


def _masked_batches(data: bytes, foreign_ids: Container[Any]) -> list[Any]:
    batches: list[Any] = []
    while len(data) >= HEADER.size:
        offset, length, leader_epoch, magic, _, attributes, delta, _, _, producer_id, *rest = HEADER.unpack_from(data)
        producer = producer_id if producer_id < 0 or producer_id in foreign_ids else "<producer id>"
        end = BATCH_LENGTH_END + max(length, HEADER.size - BATCH_LENGTH_END)
        batches.append((offset, leader_epoch, magic, attributes, delta, producer, *rest, data[HEADER.size:end]))
        data = data[end:]
    return [*batches, data]


def first_difference(a: Any, b: Any, path: str = "") -> str:
    """Describes where two unequal values differ."""
    if isinstance(a, dict) and isinstance(b, dict) and a.keys() == b.keys():
        name = next(name for name in a if a[name] != b[name])
        return first_difference(a[name], b[name], f"{path}.{name}")
    if isinstance(a, list) and isinstance(b, list) and len(a) == len(b):
        index = next(index for index in range(len(a)) if a[index] != b[index])
        return first_difference(a[index], b[index], f"{path}[{index}]")
    return f"{path or 'the response'} is {a!r:.400} and {b!r:.400}"

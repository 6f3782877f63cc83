"""Writes records with confluent-kafka's three serializers, and prints the JSON that each topic must show.

Arguments: the broker and the URL of the registry.  It needs the packages of requirements.txt, and PYTHONPATH with the
compiled .proto files.  Protobuf's own JSON printer is the reference for that format.
"""

import datetime
import decimal
import json
import sys
from collections.abc import Iterator
from typing import Any

import order_pb2
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient, record_subject_name_strategy, topic_subject_name_strategy
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf.json_format import MessageToDict, ParseDict

ORDER = {"id": 2**53 + 1, "customer": {"name": "Zoë Marsh", "tier": "GOLD"}, "items": [{"product": "Oak desk", "price": 249.9}],
         "placed_at": "2026-03-14T09:26:53.589Z", "labels": {"channel": "web"}, "is_paid": False, "card": "visa"}
JSON_SCHEMA = {"$schema": "http://json-schema.org/draft-07/schema#", "title": "Order", "type": "object",
               "properties": {"id": {"type": "integer"}}}
NUMBERS = {"a": "-Infinity", "b": 0.1, "c": -1, "d": -2**63, "e": 2**32 - 1, "f": 2**64 - 1, "g": -2**31, "h": -2**63, "i": 2**32 - 1,
           "j": 2**64 - 1, "k": -5, "l": -6, "m": "/wA=", "n": [-1, 300], "o": [1e300, 0], "p": [1, 2], "q": 0, "r": {"-3": {}},
           "s": {"x": [1, None, "y", {"z": True}]}, "t": 0}


def avro_record(name: str, /, **fields: object) -> dict[str, object]:
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


AVRO = avro_record("shop.Order", id="long",
                   customer=avro_record("Customer", name="string", tier={"type": "enum", "name": "Tier", "symbols": ["BASIC", "GOLD"]}),
                   items={"type": "array", "items": avro_record("Item", product="string", price="double")},
                   placed_at={"type": "long", "logicalType": "timestamp-millis"}, labels={"type": "map", "values": "string"},
                   is_paid="boolean", card=["null", "string"], recipient=["null", "Customer"], due={"type": "int", "logicalType": "date"},
                   discount={"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2})


def records(registry: SchemaRegistryClient) -> Iterator[tuple[str, Any, Any, Any]]:
    """Yields a topic, a serializer, its input, and the expected JSON."""
    by_topic = {"subject.name.strategy": topic_subject_name_strategy}
    shown = {**ORDER, "recipient": None, "due": "2026-04-01", "discount": "-0.05"}
    given = {**shown, "placed_at": datetime.datetime.fromisoformat(ORDER["placed_at"]), "due": datetime.date(2026, 4, 1),
             "discount": decimal.Decimal("-0.05")}
    yield "orders-avro", AvroSerializer(registry, json.dumps(AVRO), conf=by_topic), given, shown
    yield "orders-json", JSONSerializer(json.dumps(JSON_SCHEMA), registry, conf=by_topic), ORDER, ORDER
    for kind, fields in ((order_pb2.Order, ORDER), (order_pb2.Numbers, NUMBERS), (order_pb2.Order.Item, {"price": 1}),
                         (order_pb2.Order.Note, {"text": "nested"}), (order_pb2.Order, {"customer": {"tier": "BANNED"}})):
        message = ParseDict(fields, kind())
        yield ("orders-protobuf", ProtobufSerializer(kind, registry, conf={"subject.name.strategy": record_subject_name_strategy}), message,
               MessageToDict(message, preserving_proto_field_name=True, always_print_fields_with_no_presence=True))


def main(broker: str, url: str) -> None:
    producer = Producer({"bootstrap.servers": broker, "enable.idempotence": True})
    expected: dict[str, list[Any]] = {}
    for topic, serialize, given, shown in records(SchemaRegistryClient({"url": url, "timeout": 120})):
        producer.produce(topic, serialize(given, SerializationContext(topic, MessageField.VALUE)), "order-7041")
        expected.setdefault(topic, []).append(shown)
    assert producer.flush(120) == 0
    print(json.dumps(expected))


if __name__ == "__main__":
    main(*sys.argv[1:])

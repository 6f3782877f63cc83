"""The stock serializers of confluent-kafka.  references_test.py runs this."""

import datetime
import decimal
import json
import uuid
from typing import Any

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, SchemaRegistryError, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from harness.registry import avro_record
from schemas.registry_case import PAYLOADS, RegistryCase

VERSIONS = [{"a": "the first"}, {"a": "the second", "b": 2}, {"a": 3}]  # The last one is incompatible.


def serializers(kind: str, client: Any, record: dict[str, Any], settings: dict[str, Any]) -> tuple[Any, Any, Any]:
    """Returns a serializer, a deserializer and the object for a record."""
    def types(text: object, number: object) -> dict[str, object]:
        return {name: text if isinstance(value, str) else number for name, value in record.items()}

    if kind == "avro":
        return AvroSerializer(client, json.dumps(avro_record(**types("string", ["null", "int"]))),
                              conf=settings), AvroDeserializer(client), record
    if kind == "json":
        schema = {"title": "R", "type": "object", "properties": types({"type": "string"}, {"type": "integer"}),
                  "additionalProperties": False}
        return JSONSerializer(json.dumps(schema), client, conf=settings), JSONDeserializer(None, schema_registry_client=client), record
    pool = descriptor_pool.DescriptorPool()
    fields = [{"name": name, "type": one, "number": number, "label": 1} for number, (name, one) in enumerate(types(9, 5).items(), 1)]
    pool.Add(descriptor_pb2.FileDescriptorProto(name="a/part.proto", message_type=[{"name": "Part"}]))
    pool.Add(descriptor_pb2.FileDescriptorProto(name="r.proto", syntax="proto3", dependency=["a/part.proto"], message_type=[
        {"name": "First"}, {"name": "R", "field": [*fields, {"name": "part", "type": 11, "type_name": ".Part", "number": 9, "label": 1}]}]))
    message = message_factory.GetMessageClass(pool.FindMessageTypeByName("R"))
    return ProtobufSerializer(message, client, settings), ProtobufDeserializer(message, schema_registry_client=client), message(**record)


class Python(RegistryCase):
    def evolve(self, kind: str, topic: str, settings: dict[str, Any]) -> None:
        address = self.side.client_bootstrap
        self.side.create_topic(topic, configs=PAYLOADS)
        writing = SchemaRegistryClient({"url": f"http://{address}"})
        reading = SchemaRegistryClient({"url": f"http://{address}"}) if address != self.side.bootstrap else writing  # Then one cache.
        producer = Producer({"bootstrap.servers": address})
        consumer = Consumer({"bootstrap.servers": address, "group.id": "g", "enable.auto.commit": False, "fetch.wait.max.ms": 10})
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition(topic, 0, 0)])
        errors: list[Any] = []
        producer.produce(topic, b"no schema", on_delivery=lambda error, _: errors.append(error.code()))
        self.assertEqual((producer.flush(60), errors), (0, [KafkaError.INVALID_RECORD]))
        for record in VERSIONS[:2]:
            serialize, _, value = serializers(kind, writing, record, settings)
            context = SerializationContext(topic, MessageField.VALUE, [])
            producer.produce(topic, serialize(value, context), headers=context.headers)
            self.assertEqual(producer.flush(60), 0)
            message = consumer.poll(60)
            _, deserialize, value = serializers(kind, reading, record, settings)
            self.assertEqual(deserialize(message.value(), SerializationContext(topic, MessageField.VALUE, message.headers())), value)
        serialize, _, value = serializers(kind, writing, VERSIONS[2], settings)
        self.assertRaisesRegex(SchemaRegistryError, "a: .*409", serialize, value, context)
        self.assertEqual(list(map(json.loads, self.muir("consume", "-t", topic, "-e", "--decode").splitlines())), VERSIONS[:2])

    def test_three_formats_evolve_inside_a_tenant_and_outside(self) -> None:
        for has_tenants in False, True:
            self.start(has_tenants=has_tenants)
            for kind in "avro", "protobuf", "json":
                self.evolve(kind, kind, {})
                self.evolve(kind, f"{kind}-header", {"schema.id.serializer": header_schema_id_serializer, "normalize.schemas": True})

    def test_serializers_that_do_not_register_find_schemas_with_references(self) -> None:
        self.start()
        url, record = {"url": f"http://{self.side.bootstrap}"}, {"part": {"a": 1}}
        self.registry.add("avro-part", avro_record("Part", a="int"))
        self.registry.add("json-part", {"$id": "part.json", "required": ["a"]}, "JSON")
        avro = Schema(json.dumps(avro_record(part="Part")), "AVRO", [SchemaReference("Part", "avro-part", 1)])
        whole = Schema(json.dumps({"title": "é", "properties": {"part": {"$ref": "part.json"}}}), "JSON",
                       [SchemaReference("part.json", "json-part", 1)])
        for settings in {}, {"auto.register.schemas": False}, {"auto.register.schemas": False, "use.latest.version": True}:
            client = SchemaRegistryClient(url)
            inlined = json.dumps(avro_record(part=avro_record("Part", a="int")))
            for topic, serialize, deserialize, value in (
                    *(("avro", AvroSerializer(client, one, conf=settings), AvroDeserializer(client), record) for one in (avro, inlined)),
                    ("json", JSONSerializer(whole, client, conf=settings), JSONDeserializer(None, schema_registry_client=client), record),
                    ("protobuf", *serializers("protobuf", client, VERSIONS[0], settings))):
                context = SerializationContext(topic, MessageField.VALUE)
                self.assertEqual(deserialize(serialize(value, context), context), value)
                self.assertEqual(self.registry.get(f"/subjects/{topic}-value/versions"), [1])

    def test_logical_types_are_written_and_read_as_by_the_library(self) -> None:
        self.start()
        client = SchemaRegistryClient({"url": f"http://{self.side.bootstrap}"})
        for logical, kind, read, text in (
                ("date", "int", datetime.date.fromisoformat, "1969-04-01"),
            ("time-millis", "int", datetime.time.fromisoformat, "09:26:53.589"),
                ("time-micros", "long", datetime.time.fromisoformat, "23:59:59.000001"), ("uuid", "string", uuid.UUID, str(uuid.uuid4())),
                ("timestamp-micros", "long", datetime.datetime.fromisoformat, "1969-03-14T09:26:53.589Z"),
                ("local-timestamp-millis", "long", datetime.datetime.fromisoformat, "2026-03-14T09:26:53"),
                ("decimal", "bytes", decimal.Decimal, f"-{'9' * 50}.05")):
            schema = avro_record(a=["null", {"type": kind, "logicalType": logical, "precision": 60, "scale": 2}])
            expected = AvroSerializer(client, json.dumps(schema))({"a": read(text)}, SerializationContext(logical, MessageField.VALUE))
            self.side.create_topic(logical, configs=PAYLOADS)
            self.muir("produce", "-t", logical, "--value-schema", "latest", given=json.dumps({"a": text}))
            self.assertIn(expected, self.side.batches(logical)[0])
            self.assertEqual(json.loads(self.muir("consume", "-t", logical, "-e", "--decode")), {"a": text})

"""Writes and reads with confluent-kafka's Avro serializers.  It needs the packages of console/serializers/requirements.txt.

A line of the input is [address, topics, schema, record].  The output is the schema's id and all records of each topic.
"""

import json
import sys
from collections.abc import Iterator

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient, topic_subject_name_strategy
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

BY_TOPIC = {"subject.name.strategy": topic_subject_name_strategy}


def read(address: str, topic: str) -> Iterator[object]:
    """The new client of the registry has no schema in its cache."""
    deserialize = AvroDeserializer(SchemaRegistryClient({"url": f"http://{address}", "timeout": 120}), conf=BY_TOPIC)
    consumer = Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True,
                         "fetch.wait.max.ms": 10})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    while not (message := consumer.poll(120)).error():
        if message.key():  # The probes write into the tiered topic too.
            yield deserialize(message.value(), SerializationContext(topic, MessageField.VALUE))
    assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
    consumer.close()


for address, topics, schema, record in map(json.loads, sys.stdin):
    serialize = AvroSerializer(SchemaRegistryClient({"url": f"http://{address}", "timeout": 120}), json.dumps(schema), conf=BY_TOPIC)
    producer = Producer({"bootstrap.servers": address, "enable.idempotence": True})
    for topic in topics:
        producer.produce(topic, value := serialize(record, SerializationContext(topic, MessageField.VALUE)), json.dumps(record))
    assert producer.flush(120) == 0
    del producer
    print(json.dumps([int.from_bytes(value[1:5]), [list(read(address, topic)) for topic in topics]]), flush=True)

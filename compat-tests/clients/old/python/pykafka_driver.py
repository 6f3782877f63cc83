"""The commands of drivers.py, for pykafka.  With its default broker_version, 0.9.0, it uses records of format 0."""

import functools

import pykafka
from pykafka.common import CompressionType
from pykafka.protocol import CreateTopicRequest

from clients.old.python import commands

TIMEOUT_MS = 60_000


@functools.cache
def client(**settings: str) -> pykafka.KafkaClient:
    """The client is kept, because its topics have only weak references to it."""
    return pykafka.KafkaClient(commands.BOOTSTRAP, **settings)


def produce(topic: str, codec: str) -> None:
    found = client().topics[topic]

    def send(partition: int, records: commands.Records) -> None:
        with found.get_producer(partitioner=lambda *_: found.partitions[partition], compression=getattr(CompressionType, codec.upper()),
                                required_acks=-1, min_queued_messages=len(records), linger_ms=500, delivery_reports=True) as producer:
            for key, value in records:
                producer.produce(value, key)
            for _ in records:
                if error := producer.get_delivery_report()[1]:
                    raise error

    commands.produce_input(send)


def consume(topic: str, group: str) -> None:
    terminated = commands.termination()
    consumer = client().topics[topic].get_balanced_consumer(
        group.encode(), managed=True, auto_commit_enable=True, auto_commit_interval_ms=200, consumer_timeout_ms=100)
    while not terminated.is_set():
        if message := consumer.consume():
            commands.print_record(message.partition_id, message.offset, message.partition_key, message.value)
    consumer.stop()


def controller() -> pykafka.Broker:
    return client(broker_version="0.10.1").cluster.controller_broker


def create_topic(topic: str) -> None:
    controller().create_topics([CreateTopicRequest(topic.encode(), 2, 1, [], [(b"retention.ms", b"3600000")])], TIMEOUT_MS)


def list_topics(_: str) -> None:
    for name in client().topics:
        print("topic", name.decode())


def delete_topic(topic: str) -> None:
    controller().delete_topics([topic.encode()], TIMEOUT_MS)


commands.run({"produce": produce, "consume": consume, "create-topic": create_topic, "list-topics": list_topics,
              "delete-topic": delete_topic})

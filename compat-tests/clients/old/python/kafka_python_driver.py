"""The commands of drivers.py, for kafka-python with api_version=(0, 10, 1)."""

import os

import kafka
from kafka.admin import NewTopic

from clients.old.python import commands

CONNECTION = {"bootstrap_servers": commands.BOOTSTRAP, "api_version": (0, 10, 1)}
if os.environ["SASL_MECHANISM"]:
    CONNECTION |= {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": os.environ["SASL_MECHANISM"],
                   "sasl_plain_username": os.environ["SASL_USER"], "sasl_plain_password": os.environ["SASL_PASSWORD"]}


def produce(topic: str, codec: str) -> None:
    producer = kafka.KafkaProducer(**CONNECTION, acks="all", retries=600, linger_ms=20, compression_type=None if codec == "none" else codec)

    def send(partition: int, records: commands.Records) -> None:
        for result in [producer.send(topic, value, key, partition=partition) for key, value in records]:
            result.get()

    commands.produce_input(send)
    producer.close()


def consume(topic: str, group: str) -> None:
    terminated = commands.termination()
    consumer = kafka.KafkaConsumer(topic, **CONNECTION, group_id=group, auto_offset_reset="earliest", auto_commit_interval_ms=200)
    while not terminated.is_set():
        for records in consumer.poll(100).values():
            for record in records:
                commands.print_record(record.partition, record.offset, record.key, record.value)
    consumer.close()


def create_topic(topic: str) -> None:
    kafka.KafkaAdminClient(**CONNECTION).create_topics([NewTopic(topic, 2, 1, topic_configs={"retention.ms": "3600000"})])


def list_topics(_: str) -> None:
    for name in kafka.KafkaAdminClient(**CONNECTION).list_topics():
        print("topic", name)


def delete_topic(topic: str) -> None:
    kafka.KafkaAdminClient(**CONNECTION).delete_topics([topic])


commands.run({"produce": produce, "consume": consume, "create-topic": create_topic, "list-topics": list_topics,
              "delete-topic": delete_topic})

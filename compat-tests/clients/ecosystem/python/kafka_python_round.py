"""kafka-python: the whole protocol in Python."""

import collections
import threading

import kafka
import round as one_round
from kafka.admin import KafkaAdminClient, NewTopic


class Producer:
    def __init__(self, codec):
        self.producer = kafka.KafkaProducer(bootstrap_servers=one_round.address(), acks="all", linger_ms=5,
                                            compression_type=None if codec == "none" else codec)
        self.sent = []

    def send(self, topic, key, value):
        self.sent.append(self.producer.send(topic, value.encode(), key.encode()))

    def close(self):
        for future in self.sent:
            future.get(one_round.SECONDS_MAX)
        self.producer.close()


class Member:
    """Polls on a thread of its own.

    This client discards a join that ends between two polls, and joins again.  Two members that take turns on one thread
    can therefore rebalance forever, also with Apache Kafka.
    """

    def __init__(self, topic, group):
        self.consumer = kafka.KafkaConsumer(topic, bootstrap_servers=one_round.address(), group_id=group,
                                            auto_offset_reset="earliest", enable_auto_commit=False, fetch_max_wait_ms=100)
        # Without metadata, this client assigns nothing and joins again when the metadata arrives.  If a poll times out
        # during that second join, it ignores the assignment that it receives.
        self.consumer.partitions_for_topic(topic)
        self.records = collections.deque()
        self.partitions = set()
        self.is_stopping = False
        self.thread = threading.Thread(target=self._poll_until_stopped, daemon=True)
        self.thread.start()

    def _poll_until_stopped(self) -> None:
        while not self.is_stopping:
            for batch in self.consumer.poll(timeout_ms=200).values():
                self.records.extend((one.partition, one.key.decode(), one.value.decode()) for one in batch)
            self.partitions = {one.partition for one in self.consumer.assignment()}

    def _stop(self) -> None:
        self.is_stopping = True
        self.thread.join()

    def poll(self):
        self.thread.join(0.1)
        assert self.thread.is_alive(), "a poll has failed"
        return [self.records.popleft() for _ in range(len(self.records))]

    def assigned(self):
        return self.partitions

    def commit(self):
        self._stop()
        self.consumer.commit()

    def close(self):
        self._stop()
        self.consumer.close()


class Client:
    producer, member = Producer, Member

    def create(self, topic):
        admin = KafkaAdminClient(bootstrap_servers=one_round.address())
        admin.create_topics([NewTopic(topic, one_round.PARTITIONS, one_round.replicas())])
        admin.close()


if __name__ == "__main__":
    one_round.run("kafka-python", kafka.__version__, Client(), ["none", "gzip", "snappy", "lz4", "zstd"])

"""The applications of soak.py.  They use librdkafka, and each has a thread."""

import collections
import contextlib
import logging
import random
import threading
import time
from collections.abc import Sequence
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

LOG_LINES_MAX = 4000
CALL_SECONDS_MAX = 30

Settings = dict[str, Any]


class RecentLog(logging.Handler):
    """Keeps the last lines of one client."""

    def __init__(self) -> None:
        super().__init__()
        self.lines: collections.deque[str] = collections.deque(maxlen=LOG_LINES_MAX)
        self.logger = logging.Logger("librdkafka")
        self.logger.addHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        self.lines.append(f"{time.strftime('%T')} {record.getMessage()}")

    def text(self) -> str:
        return "\n".join(self.lines.copy()) + "\n"


class Application(threading.Thread):
    """Counts what happens to it in `events`."""

    def __init__(self, name: str, settings: Settings, topics: Sequence[str]) -> None:
        super().__init__(name=name, daemon=True)
        self.log, self.topics, self.ends = RecentLog(), list(topics), threading.Event()
        self.settings = settings | {"client.id": name, "logger": self.log.logger}
        self.events: collections.Counter[str] = collections.Counter()


class Member(Application):
    """A KIP-848 consumer.  `markers` has the last marker that it has read from each partition."""

    def __init__(self, name: str, group: str, settings: Settings, topics: Sequence[str]) -> None:
        super().__init__(name, settings | {"group.id": group, "group.protocol": "consumer", "auto.offset.reset": "earliest",
                                           "debug": "cgrp,consumer,topic"}, topics)
        self.markers: dict[tuple[str, int], int] = {}

    def run(self) -> None:
        consumer = Consumer(self.settings)
        consumer.subscribe(self.topics)
        while not self.ends.is_set():
            try:
                message = consumer.poll(0.5)
            except KafkaException as failure:
                self.events[f"poll raised {failure.args[0].name()}"] += 1
                self.ends.wait(1)
                continue
            if message is None:
                continue
            if error := message.error():
                self.events[f"poll returned {error.name()}"] += 1
                self.log.logger.error("the application got %s", error)
            elif message.key() == b"marker":
                self.markers[message.topic(), message.partition()] = int(message.value())
        with contextlib.suppress(KafkaException):
            consumer.close()


class Transactions(Application):
    """Commits and aborts small transactions.  After a fatal error it starts a new producer."""

    def __init__(self, name: str, settings: Settings, topics: Sequence[str]) -> None:
        super().__init__(name, settings | {"transactional.id": name, "transaction.timeout.ms": 20_000, "message.timeout.ms": 5000,
                                           "debug": "eos"}, topics)
        self.step = "init"
        self.logs_of_failures: dict[str, str] = {}

    def run(self) -> None:
        while not self.ends.is_set():
            producer = Producer(self.settings)
            try:
                self.step = "init"
                producer.init_transactions(CALL_SECONDS_MAX)
                while not self.ends.wait(random.uniform(0, 1)):
                    self.transact(producer)
            except KafkaException as failure:
                with contextlib.suppress(KafkaException):  # It serves the log, and raises a fatal error again.
                    producer.poll(0)
                self.logs_of_failures[self.count(failure.args[0])] = self.log.text()
            with contextlib.suppress(KafkaException):
                producer.purge()

    def count(self, error: KafkaError) -> str:
        event = f"{self.step} failed with {error.name()}{' (fatal)' if error.fatal() else ''}"
        self.events[event] += 1
        return event

    def transact(self, producer: Producer) -> None:
        self.step = "begin"
        producer.begin_transaction()
        try:
            self.step = "produce"
            for topic in random.sample(self.topics, random.randint(1, 2)):
                producer.produce(topic, b"value")
            producer.poll(random.uniform(0, 0.3))
            if random.random() < 0.7:
                self.step = "commit"
                producer.commit_transaction(CALL_SECONDS_MAX)
                self.events["commits"] += 1
                return
        except KafkaException as failure:
            if failure.args[0].fatal() or failure.args[0].retriable():
                raise
            self.count(failure.args[0])
        self.step = "abort"
        producer.abort_transaction(CALL_SECONDS_MAX)
        self.events["aborts"] += 1

"""The clients of client_load.py that use librdkafka, a thread each."""

import contextlib
import itertools
import json
import os
import sys
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any

from confluent_kafka import AcknowledgeType, Consumer, KafkaError, KafkaException, Message, Producer, ShareConsumer, TopicPartition

HISTORY = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
PREFIX, PARTITIONS = sys.argv[2], int(sys.argv[3])
INPUT, OUTPUT, SPANNING = (f"{PREFIX}-{name}" for name in ("input", "output", "spanning"))
SEND_SECONDS, STEP_SECONDS, CALL_SECONDS = 0.04, 0.15, 120
BATCH_RECORDS_MAX = 200
ABORT_EVERY = 5
RECONNECTS = {"connections.max.idle.ms": 2000, "topic.metadata.refresh.interval.ms": 4000} if "RECONNECTS" in os.environ else {}


def place(topic: str, partition: int) -> str:
    return f"{topic}-{partition}"


class Client(threading.Thread):
    def __init__(self, role: str, run: str, bootstrap: str, *arguments: str) -> None:
        super().__init__(name=f"{PREFIX}-{role}", daemon=True)
        self.role, self.arguments = role, arguments
        self.names = (f"{self.name}:{run}.{number}" for number in itertools.count())
        self.settings = {"bootstrap.servers": bootstrap, "client.id": self.name, "log_level": 5}
        self.settings |= json.loads(os.environ.get("LIBRDKAFKA_KEYS", "{}"))
        if os.environ.get("DEBUG_CLIENT") == self.name:
            self.settings |= {"debug": "generic,broker,protocol,eos,cgrp", "log_level": 7}
        self.stopping = threading.Event()
        self.cleanup = contextlib.ExitStack()
        self.batch: list[Message] = []

    def note(self, op: str, **fields: Any) -> None:
        event = {"at": time.monotonic_ns(), "op": op, "who": self.name} | {key: one for key, one in fields.items() if one is not None}
        os.write(HISTORY, json.dumps(event).encode() + b"\n")

    def run(self) -> None:
        try:
            with self.cleanup:
                getattr(self, f"run_{self.role.split('-')[0]}")()
        except Exception as failure:
            traceback.print_exc()
            self.note("broken", why=repr(failure))
        self.note("stopped")

    def note_error(self, error: KafkaError) -> None:
        if error.fatal():
            raise KafkaException(error)
        self.note("error", error=error.name(), text=error.str())

    def send(self, topic: str, partition: int, txn: str | None = None, copies: str | None = None) -> None:
        def delivered(error: KafkaError | None, message: Message) -> None:
            if error:
                self.note("error", error=error.name(), text=error.str())
            else:
                self.note("ok", value=value, offset=-1 if message.offset() is None else message.offset())

        value = next(self.names)
        self.note("send", client=self.name, partition=place(topic, partition), value=value, txn=txn, copies=copies)
        self.producer.produce(topic, value, partition=partition, on_delivery=delivered)

    def send_to_all(self, topic: str, txn: str) -> None:
        for partition in range(PARTITIONS):
            self.send(topic, partition, txn)
        self.producer.flush()

    def init_transactions(self, timeout_ms: int = 120_000) -> None:
        self.producer = Producer({**self.settings, "transactional.id": self.name, "transaction.timeout.ms": timeout_ms, **RECONNECTS})
        self.producer.init_transactions(CALL_SECONDS)

    def call(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """librdkafka leaves some retries to the application, also that of committed() after any move of the coordinator."""
        while True:
            try:
                return function(*arguments)
            except KafkaException as failure:
                if not failure.args[0].retriable() and (failure.args[0].fatal() or failure.args[0].code() != KafkaError.NOT_COORDINATOR):
                    raise
                self.note("retried", error=failure.args[0].name())

    def transact(self, work: Callable[[str], None], commits: bool = True) -> bool:
        """Returns whether the transaction has committed."""
        txn = next(self.names)
        self.note("begin", client=self.name, txn=txn)
        self.producer.begin_transaction()
        try:
            work(txn)
            if commits:
                self.note("commit", txn=txn)
                self.call(self.producer.commit_transaction)
                self.note("committed", txn=txn)
                return True
        except KafkaException as failure:
            self.note_error(failure.args[0])
        self.call(self.producer.abort_transaction)
        self.note("aborted", txn=txn)
        return False

    def send_offsets(self, txn: str, topic: str, processed: dict[int, range]) -> None:
        for partition, offsets in processed.items():
            self.note("offsets", txn=txn, group=self.name, partition=place(topic, partition), offset=offsets.stop,
                      **{"from": offsets.start})
        ends = [TopicPartition(topic, partition, offsets.stop, txn) for partition, offsets in processed.items()]
        self.call(self.producer.send_offsets_to_transaction, ends, self.consumer.consumer_group_metadata())

    def open_consumer(self, settings: dict[str, Any] | None = None) -> None:
        self.consumer = Consumer({**self.settings, "group.id": self.name, "auto.offset.reset": "earliest", "enable.auto.commit": False,
                                  **(settings or {})})
        self.cleanup.callback(self.consumer.close)

    def fetch_offsets(self, topic: str) -> list[TopicPartition]:
        asked = time.monotonic_ns()
        found = self.call(self.consumer.committed, [TopicPartition(topic, partition) for partition in range(PARTITIONS)], CALL_SECONDS)
        for one in found:
            self.note("fetched", group=self.name, partition=place(topic, one.partition), offset=max(one.offset, -1), asked=asked,
                      writer=one.metadata)
        return found

    def assigned(self, _: Consumer, partitions: list[TopicPartition]) -> None:
        if partitions:
            self.note("assigned")
            for one in self.fetch_offsets(INPUT) if self.role == "copier" else ():
                self.note("seek", reader=self.name, partition=place(INPUT, one.partition), offset=max(one.offset, 0))

    def subscribe(self, protocol: str) -> None:
        self.open_consumer({"group.protocol": protocol})
        self.consumer.subscribe([INPUT], on_assign=self.assigned, on_revoke=lambda *_: self.batch.clear())

    def poll(self) -> dict[int, range]:
        """Fills `batch`, and returns its offsets in each partition."""
        self.batch.clear()
        while len(self.batch) < BATCH_RECORDS_MAX and (message := self.consumer.poll(0)) is not None:
            if message.error():
                self.note_error(message.error())
            else:
                self.batch.append(message)
        firsts = {message.partition(): message.offset() for message in reversed(self.batch)}
        return {message.partition(): range(firsts[message.partition()], message.offset() + 1) for message in self.batch}

    def note_record(self, op: str, message: Message, reader: str | None = None, txn: str | None = None) -> None:
        self.note(op, reader=reader or self.name, partition=place(message.topic(), message.partition()), offset=message.offset(),
                  value=message.value().decode(), txn=txn)

    def run_idempotent(self) -> None:
        self.producer = Producer({**self.settings, "enable.idempotence": True})
        partitions = itertools.cycle(range(PARTITIONS))
        while not self.stopping.wait(SEND_SECONDS):
            self.send(INPUT, next(partitions))
            self.producer.poll(0)
        self.producer.flush()

    def run_transactional(self) -> None:
        self.init_transactions()
        numbers = itertools.count(1)
        while not self.stopping.wait(STEP_SECONDS):
            self.transact(lambda txn: self.send_to_all(INPUT, txn), next(numbers) % ABORT_EVERY != 0)

    def run_spanning(self) -> None:
        def work(txn: str) -> None:
            self.send_to_all(SPANNING, txn)
            if self.role != "spanning-records":
                self.send_offsets(txn, SPANNING, {0: range(1)})
            self.note("opened", txn=txn)
            self.stopping.wait()
            self.send_to_all(SPANNING, txn)

        self.open_consumer()
        self.init_transactions(900_000)
        self.transact(work, self.role != "spanning-abort")
        self.fetch_offsets(SPANNING)

    def run_copier(self) -> None:
        def work(txn: str) -> None:
            for message in self.batch:
                self.note_record("poll", message, txn=txn)
                self.send(OUTPUT, message.partition(), txn, message.value().decode())
            self.send_offsets(txn, INPUT, processed)

        self.init_transactions()
        self.subscribe("classic")
        while not self.stopping.wait(STEP_SECONDS):
            if (processed := self.poll()) and not self.transact(work):
                for partition, offsets in processed.items():
                    self.note("seek", reader=self.name, partition=place(INPUT, partition), offset=offsets.start)
                    self.consumer.seek(TopicPartition(INPUT, partition, offsets.start))
        self.fetch_offsets(INPUT)

    def run_member(self) -> None:
        self.subscribe(self.role.removeprefix("member-"))
        while not self.stopping.wait(STEP_SECONDS):
            if not self.poll():
                continue
            for message in self.batch:
                self.note_record("poll", message)
            try:
                for one in self.consumer.commit(asynchronous=False):
                    if one.offset >= 0 and not one.error:
                        self.note("saved", partition=place(INPUT, one.partition), offset=one.offset)
            except KafkaException as failure:
                self.note_error(failure.args[0])

    def run_share(self) -> None:
        with ShareConsumer({**self.settings, "group.id": self.name, "share.acknowledgement.mode": "explicit"}) as consumer:
            consumer.subscribe([INPUT])
            while not self.stopping.wait(STEP_SECONDS):
                messages = list(consumer.poll(STEP_SECONDS))
                for message in messages:
                    self.note_record("shared", message)
                    consumer.acknowledge(message, AcknowledgeType.ACCEPT)
                confirmed = {one.partition for one, error in consumer.commit_sync().items() if error is None}
                for message in messages:
                    if message.partition() in confirmed:
                        self.note_record("accepted", message)

    def run_final(self) -> None:
        """Reads the topics in `arguments` to their ends, at the isolation level that the role names."""
        is_committed = self.role == "final"
        self.open_consumer({"isolation.level": "read_committed" if is_committed else "read_uncommitted", "enable.partition.eof": True,
                            "fetch.wait.max.ms": 20})
        unread = set(itertools.product(self.arguments, range(PARTITIONS)))
        self.consumer.assign([TopicPartition(topic, partition, 0) for topic, partition in unread])
        while unread:
            message = self.consumer.poll()
            if not message.error():
                self.note_record("poll", message, self.role)
            elif message.error().code() == KafkaError._PARTITION_EOF:
                unread.discard((message.topic(), message.partition()))
            else:
                self.note_error(message.error())


def main() -> None:
    clients: dict[str, Client] = {}
    for command, role, *rest in map(str.split, sys.stdin):
        if command == "start":
            clients[role] = Client(role, *rest)
            clients[role].start()
        else:
            clients[role].stopping.set()
    os._exit(0)


if __name__ == "__main__":
    main()

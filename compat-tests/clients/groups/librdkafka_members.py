"""A host of members that use librdkafka (member_hosts.py)."""

import logging
import os
import pathlib
import sys
import threading
import time
import traceback

from confluent_kafka import AcknowledgeType, Consumer, KafkaException, Message, ShareConsumer, TopicPartition

from clients.groups.group_history import History

BOOTSTRAP, HISTORY_PATH, TOPIC, SESSION_MS, HEARTBEAT_MS, STALL_MS = sys.argv[1:]
HISTORY = History(pathlib.Path(HISTORY_PATH))
POLL_SECONDS = 0.2
BATCH_RECORDS_MAX = 100
ASSIGNORS = {"classic": "range", "cooperative": "cooperative-sticky"}


class Member(threading.Thread):
    def __init__(self, name: str, group: str, protocol: str) -> None:
        super().__init__(name=name, daemon=True)
        self.group, self.protocol = group, protocol
        self.settings = {"bootstrap.servers": BOOTSTRAP, "group.id": group, "client.id": name, "log_level": 4,
                         "reconnect.backoff.max.ms": 1000, "topic.metadata.refresh.interval.ms": 2000}
        self.is_leaving = False

    def note(self, event: str, *numbers: int) -> None:
        HISTORY.write(event, self.group, self.name, *numbers)

    def run(self) -> None:
        try:
            self.consume()
            self.note("left")
        except Exception:
            traceback.print_exc()
            self.note("failed")

    def consume(self) -> None:
        raise NotImplementedError


class GroupMember(Member):
    """With KIP-848, librdkafka waits only one interval for the response to a heartbeat, and afterwards does not ask for
    the assignment that it may have missed.  No coordinator repeats it, so the member then leaves and joins again.
    """

    def consume(self) -> None:
        while not self.is_leaving:
            self.must_rejoin = False
            self.consume_as_one_member()

    def take_log_line(self, line: logging.LogRecord) -> bool:
        print(line.getMessage(), flush=True)
        self.must_rejoin |= self.protocol == "consumer" and "REQTMOUT" in line.getMessage() and "GroupCoordinator" in line.getMessage()
        return False

    def consume_as_one_member(self) -> None:
        logger = logging.Logger(self.name)
        logger.addFilter(self.take_log_line)
        settings = {**self.settings, "auto.offset.reset": "earliest", "enable.auto.commit": False, "group.protocol": "consumer",
                    "logger": logger}
        if self.protocol in ASSIGNORS:
            settings |= {"group.protocol": "classic", "partition.assignment.strategy": ASSIGNORS[self.protocol],
                         "session.timeout.ms": SESSION_MS, "heartbeat.interval.ms": HEARTBEAT_MS}
        self.consumer = Consumer(settings)
        self.uncommitted: dict[int, int] = {}
        self.consumer.subscribe([TOPIC], on_assign=lambda _, places: self.changed("assigned", places),
                                on_revoke=lambda _, places: self.changed("revoked", places),
                                on_lost=lambda _, places: self.changed("lost", places))
        while not self.is_leaving and not self.must_rejoin:
            self.process_batch()
            self.commit()
        self.consumer.close()

    def changed(self, event: str, places: list[TopicPartition]) -> None:
        for place in places:
            self.uncommitted.pop(place.partition, None)
        self.note(event, *(place.partition for place in places))

    def process_batch(self) -> None:
        """Polls for single records, because consume() can return records of a partition that was revoked meanwhile."""
        for count in range(BATCH_RECORDS_MAX):
            if (message := self.consumer.poll(0 if count else POLL_SECONDS)) is None:
                return
            if error := message.error():
                print(self.name, error, flush=True)
                assert not error.fatal()
                continue
            self.note("processed", message.partition(), message.offset(), int(message.value()))
            self.uncommitted[message.partition()] = message.offset() + 1

    def commit(self) -> None:
        if not self.uncommitted:
            return
        try:
            places = self.consumer.commit(offsets=[TopicPartition(TOPIC, *one) for one in self.uncommitted.items()], asynchronous=False)
        except KafkaException as failure:  # A rebalance or a failover.  The next round tries again.
            print(self.name, failure, flush=True)
            return
        for place in places:
            if not place.error:
                self.note("committed", place.partition, place.offset)
                self.uncommitted.pop(place.partition, None)


class ShareMember(Member):
    def consume(self) -> None:
        with ShareConsumer({**self.settings, "share.acknowledgement.mode": "explicit"}) as self.consumer:
            self.consumer.subscribe([TOPIC])
            while not self.is_leaving:
                self.process_batch()

    def process_batch(self) -> None:
        began = time.monotonic()
        completed = [message for message in self.consumer.poll(POLL_SECONDS) if self.acknowledge(message)]
        results = self.consumer.commit_sync()
        if time.monotonic() - began > int(STALL_MS) / 1000:
            self.note("stalled")
        confirmed = {place.partition for place, error in results.items() if error is None}
        for message in completed:
            if message.partition() in confirmed:
                self.note("acknowledged", message.partition(), message.offset())

    def acknowledge(self, message: Message) -> bool:
        """Returns False if it releases the record."""
        assert message.error() is None, message.error()
        if message.offset() % 10 == 3 and message.delivery_count() == 1:
            self.consumer.acknowledge(message, AcknowledgeType.RELEASE)
            return False
        self.note("processed", message.partition(), message.offset(), int(message.value()))
        if is_rejected := message.offset() % 10 == 9:
            self.note("rejected", message.partition(), message.offset())
        self.consumer.acknowledge(message, AcknowledgeType.REJECT if is_rejected else AcknowledgeType.ACCEPT)
        return True


def main() -> None:
    members: dict[str, Member] = {}
    for command, name, *rest in map(str.split, sys.stdin):
        if command == "join":
            members[name] = (ShareMember if rest[1] == "share" else GroupMember)(name, *rest)
            members[name].start()
        else:
            members.pop(name).is_leaving = True
    os._exit(0)


if __name__ == "__main__":
    main()

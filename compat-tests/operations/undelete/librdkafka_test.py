"""A script deletes 500 topics under the load of librdkafka, and creates some again.  One command brings all back."""

import itertools
import threading
import time
import unittest
from typing import Any

from confluent_kafka import Consumer, KafkaException, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from harness.history.check_history import complaints
from harness.polling import eventually
from operations.undelete.keeping import Keeping

TOPICS = [f"topic{number}" for number in range(500)]
SECONDS_MAX = 180


class MassDeletion(Keeping):
    def note(self, op: str, topic: str, value: str, **fields: Any) -> None:
        self.history.append({"at": time.monotonic_ns(), "op": op, "partition": topic.removesuffix("-undeleted"), "value": value, **fields})

    def write(self, ends: threading.Event) -> None:
        def delivered(error: object, message: Message) -> None:
            self.note("info" if error else "ok", message.topic(), message.value().decode(), offset=message.offset() or -1)

        producer = Producer(self.settings | {"enable.idempotence": True})
        for number, topic in enumerate(itertools.cycle(TOPICS)):
            self.note("send", topic, f"0:{number}")
            try:
                producer.produce(topic, f"0:{number}", on_delivery=delivered)
            except KafkaException:
                self.note("fail", topic, f"0:{number}")
            producer.poll(0)
            if ends.wait(0.001):
                break
        producer.purge()
        producer.flush()

    def read(self, group: str, topics: list[str]) -> list[Message]:
        """Reads as a member of the group up to the end of each topic, and commits."""
        consumer = Consumer(self.settings | {"group.id": group, "auto.offset.reset": "earliest", "enable.partition.eof": True,
                                             "enable.auto.commit": False})
        consumer.subscribe(topics)
        found, left = [], set(topics)
        while left:
            message = consumer.poll(SECONDS_MAX)
            left.discard(message.topic()) if message.error() else found.append(message)
        ends = {one.topic(): one.offset() + 1 for one in found}
        consumer.commit(offsets=[TopicPartition(topic, 0, end) for topic, end in ends.items()], asynchronous=False)
        consumer.close()
        return found

    def test_everything_returns(self) -> None:
        self.history: list[dict[str, Any]] = []
        self.settings = {"bootstrap.servers": self.start(3).bootstrap, "log_level": 0}
        admin = AdminClient(self.settings)
        for future in admin.create_topics([NewTopic(name, 1, 3) for name in TOPICS]).values():
            future.result()
        (writer := threading.Thread(target=self.write, args=(ends := threading.Event(),), daemon=True)).start()
        eventually("each topic has records", lambda: len({one["partition"] for one in self.history if one["op"] == "ok"}) == len(TOPICS),
                   SECONDS_MAX)
        before, count = self.read("billing", TOPICS), len(self.history)
        eventually("the group lags", lambda: len(self.history) > count + 2 * len(TOPICS))
        for future in admin.delete_topics(TOPICS).values():
            future.result()
        ends.set()
        writer.join()
        for future in admin.create_topics([NewTopic(name, 1, 3) for name in TOPICS[::10]]).values():
            future.result()

        began = time.monotonic()
        names = [one["new_name"] for one in self.topic("undelete", "--since", "1h", "--timeout-ms", "120000")["deletions"]]
        print(f"{len(names)} topics returned in {time.monotonic() - began:.1f} s (target: 10)")
        self.assertEqual((len(names), sum(name.endswith("-undeleted") for name in names)), (500, 50))
        everything = self.read("audit", names)
        for one in everything:
            self.note("poll", one.topic(), one.value().decode(), offset=one.offset(), reader=0)
        self.assertEqual(list(complaints(self.history)), [])
        self.assertCountEqual([one.value() for one in before + self.read("billing", names)], [one.value() for one in everything])


if __name__ == "__main__":
    unittest.main()

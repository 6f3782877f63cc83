"""A link from Apache Kafka 3.9 switches to Muir while old clients produce and consume through the proxy."""

import concurrent.futures
import contextlib
import subprocess
import threading
from collections.abc import Iterator

from clients.ecosystem.scenarios.scenario import Program, expect_same, next_offsets
from clients.old.drivers import DRIVERS
from clients.old.endpoint import PARTITIONS, POLL_SECONDS, SECONDS_MAX, Endpoint, Record
from clients.old.scenarios import Application, Pairs, batch, input_line, printed_records
from harness.broker_process import die_with_parent
from harness.links import Linked
from harness.polling import eventually

CODEC_OF_CLIENT = {"java-0.10.2": "lz4", "sarama-1.26": "snappy", "kafka-python": "gzip"}
PAUSE_SECONDS = 0.05
BATCHES_PER_PHASE = 10


class Load:
    """A producer that writes one batch after the other, and a consumer."""

    def __init__(self, application: Application, producer: "subprocess.Popen[str]", consumer: Program) -> None:
        self.application, self.producer, self.consumer = application, producer, consumer
        self.name, self.topic = application.driver.name, application.topic
        self.acknowledged: list[tuple[int, Pairs]] = []
        self.stopping = threading.Event()

    def feed(self) -> None:
        assert self.producer.stdin and self.producer.stdout
        while not self.stopping.wait(PAUSE_SECONDS):
            partition, pairs = len(self.acknowledged) % PARTITIONS, batch(f"batch{len(self.acknowledged)}")
            print(input_line(partition, pairs), end="", file=self.producer.stdin, flush=True)
            if self.producer.stdout.readline() != "acknowledged\n":
                return
            self.acknowledged.append((partition, pairs))
        self.producer.stdin.close()

    def wait_for_progress(self, cluster: Endpoint) -> dict[int, int]:
        """Blocks until the producer has written more, and the group has committed more.  Returns the offsets of the group."""
        count, before = len(self.acknowledged) + BATCHES_PER_PHASE, cluster.committed(self.topic, self.topic)
        eventually(f"{self.name} writes", lambda: len(self.acknowledged) >= count, SECONDS_MAX, POLL_SECONDS, self.producer)

        def has_committed() -> bool:
            now = cluster.committed(self.topic, self.topic)
            return all(now.get(partition, 0) > before.get(partition, 0) for partition in range(PARTITIONS))

        eventually(f"{self.name} commits at the {cluster.name}", has_committed, SECONDS_MAX, POLL_SECONDS, self.consumer.process)
        return cluster.committed(self.topic, self.topic)

    def finish(self, source: Endpoint, destination: Endpoint, committed: dict[int, int]) -> None:
        """These clients are not idempotent, so they may write a batch twice, and read again what they have not committed."""
        self.stopping.set()
        assert self.producer.wait(SECONDS_MAX) == 0, f"the producer of {self.name} has failed"
        stored = destination.read(self.topic)
        destination.wait_for_commit(self.topic, self.topic, next_offsets(stored), self.consumer.process)
        self.consumer.stop()
        written = sorted(((partition, *pair) for partition, pairs in self.acknowledged for pair in pairs), key=lambda row: row[0])
        expect_same(f"the topic of {self.name}", list(dict.fromkeys((one.partition, one.key, one.value) for one in stored)), written)
        assert set(source.read(self.topic)) < set(stored), f"the destination has not continued the topic of {self.name}"
        consumed = printed_records(self.consumer)
        expect_same(f"what {self.name} has read", list(dict.fromkeys(consumed)), stored)

        def early(records: list[Record]) -> list[Record]:
            return [record for record in records if record.offset < committed[record.partition]]

        expect_same(f"what {self.name} has read below its commit at the source", early(consumed), early(stored))


@contextlib.contextmanager
def load_of(application: Application) -> Iterator[Load]:
    """The logs of both clients stay in the folder of the application."""
    name = application.driver.name
    with (Program(application.folder, f"{name}-consumer", application.command("consume", application.topic)) as consumer,
          (application.folder / f"{name}-producer.log").open("w") as log,
          subprocess.Popen(application.command("produce", CODEC_OF_CLIENT[name]), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                           stderr=log, text=True, preexec_fn=die_with_parent) as producer,
          concurrent.futures.ThreadPoolExecutor(1) as thread):
        load = Load(application, producer, consumer)
        thread.submit(load.feed)
        try:
            yield load
        finally:
            producer.kill()


def check_switch() -> None:
    with Linked("kafka-3.9", proxies=1) as linked, contextlib.ExitStack() as stack:
        source, destination = Endpoint("source", linked.source.bootstrap), Endpoint("destination", linked.destination.bootstrap)
        applications = [Application(DRIVERS[name], Endpoint("proxy", linked.proxies[0].address), linked.folder) for name in CODEC_OF_CLIENT]
        for application in applications:
            source.create_topic(application.topic)
        linked.create()
        loads = [stack.enter_context(load_of(application)) for application in applications]
        commits = [load.wait_for_progress(source) for load in loads]
        linked.switch()
        for load in loads:
            load.wait_for_progress(destination)
        for load, committed in zip(loads, commits, strict=True):
            load.finish(source, destination, committed)

"""What an old client does, and how a current client checks it."""

import contextlib
import dataclasses
import functools
import pathlib
import subprocess
import uuid
from collections.abc import Callable, Iterator

from clients.ecosystem.scenarios.scenario import Program, expect_same, next_offsets
from clients.old.drivers import Command, Driver
from clients.old.endpoint import PARTITIONS, POLL_SECONDS, SECONDS_MAX, USER, Endpoint, Record, run
from harness.polling import eventually
from harness.security.sasl_broker import PASSWORD

BATCH_RECORDS = 20
TOPIC_RESOURCE, ANY, READ, ALLOW, LITERAL = 2, 1, 3, 3, 3
LOG_LINES = 15

Pairs = list[tuple[str, str]]


def batch(label: str) -> Pairs:
    """The values are long and repetitive, because some clients compress only what gets smaller."""
    return [(f"{label}-{number}", f"{number}{'-value' * 20}") for number in range(BATCH_RECORDS)]


def input_line(partition: int, pairs: Pairs) -> str:
    return f"{partition} {' '.join(word for pair in pairs for word in pair)}\n"


def printed_records(consumer: Program) -> list[Record]:
    """Returns the records by partition, and within a partition in the order of their arrival."""
    rows = (line.split()[1:] for line in consumer.log.read_text(errors="replace").splitlines() if line.startswith("record "))
    return sorted((Record(int(partition), int(offset), key, value) for partition, offset, key, value in rows),
                  key=lambda record: record.partition)


@contextlib.contextmanager
def running(folder: pathlib.Path, command: Command) -> Iterator[Program]:
    """Runs a program in the background.  A failed assertion gets the end of its log."""
    with Program(folder, uuid.uuid4().hex, command) as program:
        try:
            yield program
        except (AssertionError, subprocess.TimeoutExpired) as failure:
            lines = [line for line in program.log.read_text(errors="replace").splitlines() if not line.startswith("record ")]
            raise AssertionError("\n".join([str(failure), *lines[-LOG_LINES:]])) from None


@dataclasses.dataclass
class Application:
    """An old client with its own topic, and a group of the same name."""

    driver: Driver
    endpoint: Endpoint
    folder: pathlib.Path
    mechanism: str = ""
    topic: str = dataclasses.field(default_factory=lambda: f"orders-{uuid.uuid4().hex[:8]}")

    def command(self, verb: str, *arguments: str) -> Command:
        address = self.endpoint.sasl_address if self.mechanism else self.endpoint.address
        return ["env", f"BOOTSTRAP={address}", f"SASL_MECHANISM={self.mechanism}", f"SASL_USER={USER}", f"SASL_PASSWORD={PASSWORD}",
                *self.driver.command, verb, self.topic, *arguments]

    def produce(self, codecs: tuple[str, ...]) -> list[Record]:
        """Creates the topic, and writes one batch of each codec to each partition.  Returns the records."""
        self.endpoint.create_topic(self.topic)
        for codec in codecs:
            lines = "".join(input_line(partition, batch(f"{codec}-{partition}")) for partition in range(PARTITIONS))
            expect_same(f"the output with {codec}", run(self.command("produce", codec), lines).split(), ["acknowledged"] * PARTITIONS)
        written = [Record(partition, offset, *pair) for partition in range(PARTITIONS)
                   for offset, pair in enumerate(pair for codec in codecs for pair in batch(f"{codec}-{partition}"))]
        expect_same("the topic", self.endpoint.read(self.topic), written)
        return written

    def consume(self, expected: list[Record]) -> None:
        """A new member of the group has to read exactly these records, and to commit the offsets behind them."""
        with running(self.folder, self.command("consume", self.topic)) as consumer:
            self.endpoint.wait_for_commit(self.topic, self.topic, next_offsets(expected), consumer.process)
            consumer.stop()
            expect_same("the consumer's records", printed_records(consumer), expected)


def produce_consume_resume(application: Application) -> None:
    """After its restart the consumer reads what a current client has written, with headers and a transaction marker."""
    endpoint, topic, codecs = application.endpoint, application.topic, application.driver.codecs
    first = application.produce(codecs)
    application.consume(first)
    if application.driver.reads_transactions:
        endpoint.write(topic, 0, batch("transaction"), "-X", f"transactional.id={topic}")
        marker = next_offsets(first)[0] + BATCH_RECORDS
        endpoint.until(lambda response: response.topics[0].partitions[0].offset > marker, "ListOffsets", 2, replica_id=-1,
                       topics=[{"name": topic, "partitions": [{"partition_index": 0, "timestamp": -1}]}])
    for index, codec in enumerate(codecs):
        endpoint.write(topic, index % PARTITIONS, batch(f"current-{codec}"), "-z", codec, "-H", "colour=blue")
    later = [record for record in endpoint.read(topic) if record not in first]
    batches = len(codecs) + application.driver.reads_transactions
    assert len(later) == batches * BATCH_RECORDS, f"the current client has written {len(later)} records"
    application.consume(later)


def produce_consume(application: Application) -> None:
    application.consume(application.produce(("none",)))


def administer(application: Application) -> None:
    endpoint, topic, commands = application.endpoint, application.topic, application.driver.admin_commands

    def retention() -> str:
        resource = {"resource_type": TOPIC_RESOURCE, "resource_name": topic, "configuration_keys": ["retention.ms"]}
        return str(endpoint.must("DescribeConfigs", 2, resources=[resource]).results[0].configs[0].value)

    def acls() -> list[tuple[int, str, int, int]]:
        response = endpoint.must("DescribeAcls", 1, resource_type_filter=TOPIC_RESOURCE, resource_name_filter=topic,
                                 pattern_type_filter=ANY, principal_filter=None, host_filter=None, operation=ANY, permission_type=ANY)
        return [(one.pattern_type, acl.principal, acl.operation, acl.permission_type) for one in response.resources for acl in one.acls]

    # The line that each command prints, and its effect.
    outcomes: dict[str, tuple[str, Callable[[], bool]]] = {
        "create-topic": ("", lambda: endpoint.topics().get(topic) == PARTITIONS and retention() == "3600000"),
        "list-topics": (f"topic {topic}", lambda: True),
        "describe-config": ("config retention.ms 3600000", lambda: True),
        "create-acl": ("", lambda: acls() == [(LITERAL, "User:bob", READ, ALLOW)]),
        "list-acls": (f"acl {topic} User:bob", lambda: True),
        "delete-acl": (f"acl {topic} User:bob", lambda: not acls()),
        "delete-topic": ("", lambda: topic not in endpoint.topics())}
    if "create-topic" not in commands:
        endpoint.create_topic(topic)
    for command in commands:
        line, has_effect = outcomes[command]
        printed = run(application.command(command)).splitlines()
        assert not line or line in printed, f"{command} has not printed `{line}`, but {printed}"
        if command == "list-topics":
            assert {one.split()[1] for one in printed} <= endpoint.topics().keys(), f"{command} has printed foreign topics: {printed}"
        eventually(f"{command} has its effect", has_effect, SECONDS_MAX, POLL_SECONDS)


def checks_of(driver: Driver, endpoint: Endpoint, folder: pathlib.Path) -> Iterator[tuple[str, Callable[[], None]]]:
    """Yields the name and the function of each check that applies to the client."""
    yield "resume", lambda: produce_consume_resume(Application(driver, endpoint, folder))
    if driver.admin_commands:
        yield "administer", lambda: administer(Application(driver, endpoint, folder))
    for mechanism in driver.mechanisms:
        yield mechanism, functools.partial(produce_consume, Application(driver, endpoint, folder, mechanism))

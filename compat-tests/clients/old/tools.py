"""telegraf and Debian's Burrow, with their default versions of Kafka."""

import functools
import pathlib
import socket
import uuid
from collections.abc import Callable, Iterator

from clients.ecosystem.scenarios import telegraf
from clients.ecosystem.scenarios.scenario import expect_same, http, install_packages, next_offsets
from clients.old.drivers import MECHANISMS
from clients.old.endpoint import PARTITIONS, POLL_SECONDS, SECONDS_MAX, USER, Endpoint, run
from clients.old.scenarios import BATCH_RECORDS, batch, running
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.security.sasl_broker import PASSWORD
from harness.test_cache import made_once

METRICS = 100
WRITER = """\
[[inputs.file]]
files = ["{file}"]
data_format = "influx"
[[outputs.kafka]]
topic = "{topic}"
routing_tag = "sensor"
"""
READER = """\
[[outputs.file]]
files = ["{file}"]
[[inputs.kafka_consumer]]
topics = ["{topic}"]
consumer_group = "{topic}"
data_format = "influx"
"""
BURROW = """\
[general]
pidfile = "burrow-{port}.pid"
[zookeeper]
servers = ["127.0.0.1:{zookeeper_port}"]
root-path = "/"
[cluster.local]
class-name = "kafka"
servers = ["{address}"]
topic-refresh = 1
offset-refresh = 1
[evaluator.default]
class-name = "caching"
expire-cache = 1
[httpserver.default]
address = "127.0.0.1:{port}"
"""
BURROW_CONSUMER = """\
[consumer.local]
class-name = "kafka"
cluster = "local"
servers = ["{address}"]
"""


def check_telegraf(endpoint: Endpoint, folder: pathlib.Path, mechanism: str) -> None:
    """One telegraf writes metrics.  Another reads each of them once, although it is restarted."""
    program = made_once(f"ecosystem-telegraf-{telegraf.VERSION}", [telegraf.__file__], telegraf.build) / "telegraf"
    topic = f"metrics-{uuid.uuid4().hex[:8]}"
    connection = f'brokers = ["{endpoint.sasl_address if mechanism else endpoint.address}"]\n'
    if mechanism:
        connection += f'sasl_mechanism = "{mechanism}"\nsasl_username = "{USER}"\nsasl_password = "{PASSWORD}"\n'
    source, sink, writer, reader = (folder / f"{topic}.{name}" for name in ("source", "sink", "writer", "reader"))
    writer.write_text(telegraf.AGENT + WRITER.format(file=source, topic=topic) + connection)
    reader.write_text(telegraf.AGENT + READER.format(file=sink, topic=topic) + connection)
    endpoint.create_topic(topic)
    written: list[str] = []
    for label in "before", "after":
        written += [f"{label},sensor=s{number} value={number}i {1_700_000_000 + number}000000000" for number in range(METRICS)]
        source.write_text("\n".join(written[-METRICS:]))
        run([program, "--config", writer, "--once"])
        with running(folder, [program, "--config", reader]) as consumer:
            endpoint.wait_for_commit(topic, topic, next_offsets(endpoint.read(topic)), consumer.process)
            consumer.stop()
    expect_same("the metrics", sorted(sink.read_text().splitlines()), sorted(written))


def check_burrow(endpoint: Endpoint, folder: pathlib.Path, reads_groups: bool) -> None:
    """Burrow reports the ends of a topic, and with `reads_groups` the lag of a group."""
    install_packages("burrow")
    topic, port = f"orders-{uuid.uuid4().hex[:8]}", free_ports(1)[0]
    url = f"http://127.0.0.1:{port}/v3/kafka/local"
    endpoint.create_topic(topic)
    endpoint.write(topic, 0, batch("first"))

    def ends() -> object:
        return (http("GET", f"{url}/topic/{topic}")[1] or {}).get("offsets")

    def lag_after_commit() -> object:
        # This Burrow decodes only the old format of offsets, which brokers write for a commit with a retention time.
        partitions = [{"partition_index": partition, "committed_offset": 5} for partition in range(PARTITIONS)]
        endpoint.must("OffsetCommit", 2, group_id=topic, generation_id_or_member_epoch=-1, retention_time_ms=3_600_000,
                      topics=[{"name": topic, "partitions": partitions}])
        return (http("GET", f"{url}/consumer/{topic}/lag")[1] or {}).get("status", {}).get("totallag")

    # Burrow requires the address of a ZooKeeper, which only its notifiers use.
    with socket.create_server(("127.0.0.1", 0)) as zookeeper:
        (folder / "burrow.toml").write_text((BURROW + BURROW_CONSUMER * reads_groups).format(
            port=port, zookeeper_port=zookeeper.getsockname()[1], address=endpoint.address))
        with running(folder, ["Burrow", "--config-dir", folder]) as burrow:
            def expect(what: str, reported: Callable[[], object], wanted: object) -> None:
                eventually(lambda: f"Burrow reports {what} {wanted}, not {reported()}", lambda: reported() == wanted,
                           SECONDS_MAX, 5 * POLL_SECONDS, burrow.process)

            expect("the ends", ends, [BATCH_RECORDS, 0])
            endpoint.write(topic, 1, batch("second"))
            expect("the ends", ends, [BATCH_RECORDS, BATCH_RECORDS])
            if reads_groups:
                expect("the lag", lag_after_commit, PARTITIONS * (BATCH_RECORDS - 5))


def telegraf_checks(endpoint: Endpoint, folder: pathlib.Path) -> Iterator[tuple[str, Callable[[], None]]]:
    for mechanism in "", *MECHANISMS:
        yield mechanism or "resume", functools.partial(check_telegraf, endpoint, folder, mechanism)


def burrow_checks(endpoint: Endpoint, folder: pathlib.Path) -> Iterator[tuple[str, Callable[[], None]]]:
    """A tenant cannot read __consumer_offsets."""
    reads_groups = endpoint.name != "tenant"
    yield "lag" if reads_groups else "ends", functools.partial(check_burrow, endpoint, folder, reads_groups)

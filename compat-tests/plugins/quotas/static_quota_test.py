# test compat/plugins/static-quota tier=deep seconds=400
"""Strimzi's quota callback: which requests are throttled, and which files are refused.

With --with-kafka, Apache Kafka with the real plug-in has to give the verdicts of the same tables.
"""

import argparse
import collections
import contextlib
import functools
import os
import pathlib
import subprocess
import tempfile
import time
import uuid
from collections.abc import Callable, Iterator

from harness import kafka_messages, private_machine
from harness.broker_process import Broker
from harness.cluster.cluster import Node
from harness.cluster.machines import LOOPBACK
from harness.free_ports import free_ports
from harness.java_jars import jars
from harness.paths import HARNESS
from harness.plugin_settings import add_settings, refusal_of, silent_server, wait_for_log
from harness.polling import eventually
from harness.proxy_process import Proxy, ProxyRefusal
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in, one_batch
from harness.security.raw_login import log_in
from harness.tenants.capacity_broker import CapacityBroker
from plugins.quotas.quota_tables import (BOOTSTRAP, BYTES, EXCLUDED, FALLBACK, INTERVAL, PASSES, RATES, RATIO, STARTS, THROTTLED, VALIDITY,
                                         Request, guarded)

CALLBACK = {"client.quota.callback.class": "io.strimzi.kafka.quotas.StaticQuotaCallback"}
PREFIX = "client.quota.callback.static."
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
USERS = ("alice", "bob", "carol", "admin", "Admin", "CN=cruise,O=x")
SIZES = (1, 20, 60, 200)  # Partition N of the topic begins with a batch of SIZES[N] kilobytes.
DISK_BYTES = 64 << 20
CHECK_SECONDS = 2  # The real plug-in waits one second less for its responses.

verdicts: collections.Counter[str] = collections.Counter()


@functools.cache
def batch(kilobytes: int) -> bytes:
    return bytes(record_batch([bytes(kilobytes * 1000)], int(time.time() * 1000)))


def produce(client: Client, kilobytes: int, partition: int = 0) -> int:
    return int(client.must("Produce", 8, **one_batch("t", batch(kilobytes), partition, acks=1)).throttle_time_ms)


def fill_topic(client: Client) -> None:
    client.must("CreateTopics", 5, timeout_ms=60000, topics=[{"name": "t", "num_partitions": len(SIZES), "replication_factor": 1}])
    for partition, kilobytes in enumerate(SIZES):
        client.until(lambda response: not errors_in(response), "ListOffsets", 1, replica_id=-1,
                     topics=[{"name": "t", "partitions": [{"partition_index": partition, "timestamp": -1}]}])
        produce(client, kilobytes, partition)


class QuotaBroker(Broker):
    """Its window of 1,000 s makes a rate an allowance of bytes, whatever the speed of the machine."""

    def __init__(self, folder: pathlib.Path, kind: str, settings: dict[str, object], window_seconds: int = 1000) -> None:
        super().__init__(folder, kind, listeners={"USERS": "SASL_PLAINTEXT"})
        self.format()
        passwords = " ".join(f'"user_{user}"="secret"' for user in USERS)
        add_settings(self, {**CALLBACK, "muir.shards": 3, "quota.window.num": 2, "quota.window.size.seconds": window_seconds,
                            "sasl.enabled.mechanisms": "PLAIN", "listener.name.users.plain.sasl.jaas.config": f"{PLAIN} {passwords};"})
        self.common = self.file.read_text()
        self.configure(settings)

    def configure(self, settings: dict[str, object]) -> None:
        self.file.write_text(self.common)
        settings = {BOOTSTRAP: self.address, EXCLUDED: "User:admin; User:CN=cruise,O=x;User:ANONYMOUS", **settings}
        add_settings(self, {key: value for key, value in settings.items() if value is not None}, PREFIX)

    def client(self, user: str, client_id: str = "client") -> Client:
        if user == "ANONYMOUS":
            return Client(self.address, client_id)
        client = Client(self.addresses["USERS"], client_id)
        assert log_in(client.connection, "PLAIN", user, "secret")[0] == 0
        return client

    def verdict(self, request: Request) -> str:
        with contextlib.closing(self.client(request.user, request.client_id)) as client:
            if request.api == "Produce":
                throttle_ms = produce(client, request.kilobytes)
            elif request.api == "Fetch":
                topics = [{"topic": "t", "partitions": [{"partition": SIZES.index(request.kilobytes), "partition_max_bytes": 1}]}]
                response = client.must("Fetch", 11, topics=topics)
                throttle_ms = response.throttle_time_ms
                assert bool(response.responses) == (throttle_ms == 0)
            elif request.api == "CreateTopics":
                new = [{"name": uuid.uuid4().hex, "num_partitions": 3, "replication_factor": 1}]
                throttle_ms = client.must("CreateTopics", 6, timeout_ms=60000, topics=new).throttle_time_ms
            else:
                throttle_ms = client.must("Metadata", 8, topics=[]).throttle_time_ms
        return THROTTLED if throttle_ms > 0 else PASSES

    def expect(self, requests: list[Request]) -> None:
        for request in requests:
            assert self.verdict(request) == request.verdict, f"{self.kind}: {request}\n{self.log_tail()}"
            verdicts[f"requests to {self.kind}"] += 1

    def expect_soon(self, requests: list[Request]) -> None:
        """Waits for the verdict of the first request, on enough connections to reach every shard."""
        first = requests[0]
        eventually(lambda: f"{self.kind}: {first}\n{self.log_tail()}",
                   lambda: all(self.verdict(first) == first.verdict for _ in range(6)), 120, 0.5)
        self.expect(requests)


@contextlib.contextmanager
def small_disk(path: pathlib.Path) -> Iterator[pathlib.Path]:
    path.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", path], check=True)
    try:
        yield path
    finally:
        subprocess.run(["umount", "--lazy", path], check=True)


@contextlib.contextmanager
def half_filled(disk: pathlib.Path) -> Iterator[None]:
    (disk / "ballast").write_bytes(bytes(DISK_BYTES // 2))
    yield
    (disk / "ballast").unlink()


def rates_are_shared(folder: pathlib.Path, kind: str) -> None:
    broker = QuotaBroker(folder, kind, {"produce": 100, "fetch": 100})
    with broker:
        admin = broker.client("admin")
        for user, value in (("alice", 1), ("admin", 1), ("bob", 1e9)):
            quotas = {"producer_byte_rate": value, "consumer_byte_rate": value, "controller_mutation_rate": value / 1000}
            admin.must("AlterClientQuotas", entries=[{"entity": [{"entity_type": "user", "entity_name": user}],
                                                      "ops": [{"key": key, "value": bound} for key, bound in quotas.items()]}])
        fill_topic(admin)  # A broker that has the topic has also applied the quotas.
        broker.expect(RATES)
    if kind == "muir":
        wait_for_log(broker, "Ignored the quotas of users and client ids")
        assert "without effect" not in broker.log.read_text()


def request_time_is_limited(folder: pathlib.Path, kind: str) -> None:
    broker = QuotaBroker(folder, kind, {"request": 1}, window_seconds=1)
    with broker:
        # The frame is built once and the response is not decoded, so that the broker does most of the work.
        frame = Client("").frame("Metadata", 8, topics=[{"name": f"t{i}"} for i in range(20_000)], allow_auto_topic_creation=False)
        alice, admin = broker.client("alice"), broker.client("admin")
        eventually("alice is throttled", lambda: alice.connection.call(frame)[4:8] != bytes(4), pause=0)
        assert all(admin.connection.call(frame)[4:8] == bytes(4) for _ in range(5))
        verdicts[f"requests to {kind}"] += 2


def join(first: Broker, folder: pathlib.Path) -> Node:
    """Returns a second broker of the cluster, which has neither the plug-in nor a partition."""
    settings = dict(line.split("=", 1) for line in first.file.read_text().splitlines())
    node = Node(folder, LOOPBACK, 2, first.kind, None, free_ports(2), "broker")
    node.write_settings([settings["controller.quorum.bootstrap.servers"]])
    node.format_for(Client(first.address).must("Metadata", 8, topics=[]).cluster_id, [])
    return node


def any_full_volume_stops_producers(folder: pathlib.Path, kind: str) -> None:
    with small_disk(folder / "own") as own, small_disk(folder / "other") as other:
        broker = QuotaBroker(own, kind, {BYTES: DISK_BYTES // 2, INTERVAL: CHECK_SECONDS})
        with broker, contextlib.ExitStack() as ballast:
            fill_topic(broker.client("admin"))
            with join(broker, other):
                broker.expect(guarded(PASSES))
                with half_filled(other):
                    broker.expect_soon(guarded(THROTTLED))
                broker.expect_soon(guarded(PASSES))
                ballast.enter_context(half_filled(other))
                broker.expect_soon(guarded(THROTTLED))
            time.sleep(CHECK_SECONDS + 1)
            broker.expect(guarded(THROTTLED))  # The volume of the stopped broker still counts.
            if kind == "muir":
                wait_for_log(broker, "Stopped producers: a volume is at its limit broker=2")


def ratio_applies_to_open_connections(folder: pathlib.Path, kind: str) -> None:
    with small_disk(folder / "own") as own:
        broker = QuotaBroker(own, kind, {})
        broker.configure({RATIO: 0.5, INTERVAL: CHECK_SECONDS, "produce": 1e6, BOOTSTRAP: broker.addresses["USERS"],
                          "kafka.admin.security.protocol": "SASL_PLAINTEXT", "kafka.admin.sasl.mechanism": "PLAIN",
                          "kafka.admin.sasl.jaas.config": f'{PLAIN} username="admin" password="secret";'})
        with broker:
            fill_topic(broker.client("admin"))
            carol = broker.client("carol")
            assert produce(carol, 20) == 0
            with half_filled(own):
                broker.expect_soon(guarded(THROTTLED))
                throttle_ms = produce(carol, 20)
                assert throttle_ms == 600_000 if kind == "muir" else throttle_ms > 10_000_000, throttle_ms
            broker.expect_soon(guarded(PASSES))


def fallback_applies_without_observations(folder: pathlib.Path, kind: str) -> None:
    blind: dict[str, object] = {BYTES: 1, INTERVAL: 1, VALIDITY: "PT0.5S", BOOTSTRAP: f"127.0.0.1:{free_ports(1)[0]}"}
    broker = QuotaBroker(folder, kind, {**blind, FALLBACK: 0})
    with broker:
        fill_topic(broker.client("admin"))
        broker.expect_soon(guarded(THROTTLED))
    broker.configure({**blind, FALLBACK: 0.1, "produce": 1000})
    with broker:
        broker.expect([Request("alice", "Produce", 60, PASSES)])
        produce(broker.client("alice"), 200)
        broker.expect_soon([Request("bob", "Produce", 0, THROTTLED)])
    broker.configure(blind)
    with broker:
        wait_for_log(broker, "the free disk space is unknown factor=1") if kind == "muir" else time.sleep(CHECK_SECONDS + 1)
        broker.expect(guarded(PASSES))


def files_are_checked(folder: pathlib.Path, kind: str) -> None:
    broker = QuotaBroker(folder, kind, {})
    for start in STARTS:
        broker.configure(start.settings)
        differs = start.kafka_differs and kind == "kafka"
        if (start.refusal is None) != differs:
            broker.start()
            broker.stop()
        else:
            output = refusal_of(broker)
            assert str(start.refusal if kind == "muir" else "StaticQuotaCallback.configure") in output, f"{start}\n{output}"
        verdicts[f"files of {kind}" + (" with another verdict" if differs else "")] += 1


def silent_broker_delays_nothing(folder: pathlib.Path, kind: str) -> None:
    with silent_server() as (server, servers), contextlib.ExitStack() as held:
        broker = QuotaBroker(folder, kind, {BYTES: 1, BOOTSTRAP: servers})
        with broker:
            assert b"__strimzi-1" in held.enter_context(server.accept()[0]).recv(1000)
            fill_topic(broker.client("alice"))


def tenants_get_only_the_guard(folder: pathlib.Path, _: str) -> None:
    with small_disk(folder / "own") as own:
        broker = CapacityBroker(own, {"acme": {}}, {"muir.shards": 3})
        add_settings(broker, CALLBACK)
        add_settings(broker, {BOOTSTRAP: broker.address, RATIO: 0.5, INTERVAL: 1, "produce": 1, EXCLUDED: "User:ANONYMOUS"}, PREFIX)
        with broker:
            client = Client(broker.addresses["acme"])
            fill_topic(client)
            assert produce(client, 20) == 0
            with half_filled(own):
                wait_for_log(broker, "Stopped producers")
                assert kafka_messages.fetch(client.connection, "t", 0, 0)[2]
                assert produce(client, 20) > 0
                broker.tenant("create", "other")
            wait_for_log(broker, "Restored the produce rate")
            assert produce(Client(broker.addresses["acme"]), 20) == 0


def proxy_refuses_the_callback(folder: pathlib.Path, _: str) -> None:
    try:
        with Proxy(folder, f"127.0.0.1:{free_ports(1)[0]}", {**CALLBACK}):
            raise AssertionError("the proxy has started")
    except ProxyRefusal as refusal:
        assert "not supported in a proxy" in str(refusal)


Case = Callable[[pathlib.Path, str], None]
ON_BOTH: list[Case] = [rates_are_shared, request_time_is_limited, any_full_volume_stops_producers,
                       ratio_applies_to_open_connections, fallback_applies_without_observations, files_are_checked]
ON_MUIR: list[Case] = [silent_broker_delays_nothing, tenants_get_only_the_guard, proxy_refuses_the_callback]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--with-kafka", action="store_true")
    parser.add_argument("--only", default="", help="a part of KIND/CASE")
    options = parser.parse_args()
    runs = [("muir", case) for case in ON_BOTH + ON_MUIR]
    if options.with_kafka:
        jars(HARNESS / "java")
        os.environ["MUIR_JAVA_PLUGINS"] = f"{jars(pathlib.Path(__file__).parent)}/*"
        runs += [("kafka", case) for case in ON_BOTH]
    private_machine.enter()
    for kind, case in runs:
        if options.only in (name := f"{kind}/{case.__name__}"):
            with tempfile.TemporaryDirectory(prefix="static-quota-") as folder:
                case(pathlib.Path(folder), kind)
            print(f"ok {name}", flush=True)
    print("As in the tables:", ", ".join(f"{count} {what}" for what, count in verdicts.items()))


if __name__ == "__main__":
    main()

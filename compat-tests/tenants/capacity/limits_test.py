#!/usr/bin/env python3
# test compat/tenant-limits tier=deep seconds=300
"""The rate limits of tenants, against clients that do not wait when they are told to.

Rates are checked only from above, against the time that has elapsed, so a slow machine does not fail a test.
"""

import concurrent.futures
import contextlib
import pathlib
import struct
import tempfile
import time
import unittest
from collections.abc import Callable

from harness import kafka_messages as kafka
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import call_once, request_frame
from harness.tenants.capacity_broker import CapacityBroker

RATE = 200_000
BURST_SECONDS = 0.1
CPU_PERCENT = 2
PATIENCE_SECONDS = 60.0
CONNECTIONS = 6
TOPIC = "orders"
BATCH = record_batch([bytes(10_000)], int(time.time() * 1000))
TENANTS: dict[str, dict[str, int]] = {
    "producing": {"max.produce.bytes.per.second": RATE},
    "fetching": {"max.fetch.bytes.per.second": RATE},
    "computing": {"max.cpu.percent": CPU_PERCENT},
    "creating": {"max.topic.mutations.per.second": 1},
    "raised": {"max.produce.bytes.per.second": 1000},
    "quotas": {}, "neighbour": {}, "billed": {}}
SETTINGS = {"muir.shards": 3, "muir.tenants.usage.interval.ms": 100}

PRODUCE = kafka.produce_request(TOPIC, 0, BATCH, acks=1)
METADATA = request_frame("Metadata", 3, topics=None)
FETCH = request_frame("Fetch", kafka.FETCH_VERSION, max_bytes=100 << 20,
                      topics=[{"topic": TOPIC, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 100 << 20}]}])


def throttle_ms(request: bytes, response: bytes) -> int:
    """Returns throttle_time_ms, which is the last field for Produce and the first one for the other requests."""
    return struct.unpack(">i", response[-4:] if request is PRODUCE else response[4:8])[0]


def set_default_quota(connection: RawConnection, key: str, value: float | None) -> None:
    """Sets or removes the quota of all users."""
    entry = {"entity": [{"entity_type": "user", "entity_name": None}], "ops": [{"key": key, "value": value or 0, "remove": value is None}]}
    error = call_once(connection, "AlterClientQuotas", 0, entries=[entry]).entries[0].error_number
    if error != 0:
        raise RuntimeError(f"AlterClientQuotas failed with error {error}")


class Limits(unittest.TestCase):
    broker: CapacityBroker

    @classmethod
    def setUpClass(cls) -> None:
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tenant-limits-")))
        cls.broker = cls.enterClassContext(CapacityBroker(directory, TENANTS, SETTINGS))
        with RawConnection(cls.broker.address, PATIENCE_SECONDS) as operator:
            for tenant in TENANTS:
                cls.fill(operator, f"{tenant}__{TOPIC}")

    @classmethod
    def fill(cls, operator: RawConnection, topic: str) -> None:
        assert kafka.create_topic(operator, topic) == 0
        for _ in range(5):
            eventually("a batch is accepted", lambda: kafka.produce(operator, topic, 0, BATCH).error == 0, PATIENCE_SECONDS)

    def flood(self, tenant: str, request: bytes, rounds: int, reconnects: bool = False) -> list[bytes]:
        """Sends the request on several connections at once, and returns all responses."""
        def send() -> list[bytes]:
            responses = []
            for _ in range(rounds if reconnects else 1):
                with self.broker.connect(tenant) as connection:
                    responses += [connection.call(request) for _ in range(1 if reconnects else rounds)]
            return responses
        with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
            return [response for sent in [pool.submit(send) for _ in range(CONNECTIONS)] for response in sent.result()]

    def assert_within_rate(self, sizes: list[int], began: float) -> None:
        """The last request or response is paid for afterwards."""
        self.assertLessEqual(sum(sizes) - max(sizes, default=0), RATE * (time.monotonic() - began + BURST_SECONDS))

    def assert_not_throttled(self, tenant: str) -> None:
        for request in (PRODUCE, FETCH, METADATA):
            self.assertEqual({throttle_ms(request, response) for response in self.flood(tenant, request, 2)}, {0})

    def test_all_connections_share_the_produce_limit_and_the_neighbour_is_not_throttled(self) -> None:
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            flooding = pool.submit(self.flood, "producing", PRODUCE, 3)
            self.assert_not_throttled("neighbour")
            responses = flooding.result()
        self.assert_within_rate([len(PRODUCE)] * len(responses), began)
        self.assertEqual({kafka.produced(response).error for response in responses}, {0})

    def test_new_connections_without_acknowledgements_do_not_avoid_the_produce_limit(self) -> None:
        requests = 20
        with self.broker.connect("producing") as observer:
            def end_offset() -> int:
                return kafka.offset_at(observer, TOPIC, 0, kafka.LATEST)[1]
            before, began = end_offset(), time.monotonic()
            for _ in range(requests):
                with self.broker.connect("producing") as connection:
                    connection.send(kafka.produce_request(TOPIC, 0, BATCH, acks=0))
            eventually("all batches are appended", lambda: end_offset() == before + requests, PATIENCE_SECONDS)
        self.assert_within_rate([len(PRODUCE)] * requests, began)

    def test_new_connections_share_the_fetch_limit(self) -> None:
        began = time.monotonic()
        sizes = [len(response) - 4 for response in self.flood("fetching", FETCH, 2, reconnects=True)]
        self.assert_within_rate(sizes, began)
        self.assertGreater(min(sizes), len(BATCH), "every consumer gets its turn")

    def test_a_raised_limit_applies_to_a_request_that_waits(self) -> None:
        # At the old limit the next request would have to wait for 100 s, and would be dropped.
        large = record_batch([bytes(100_000)], int(time.time() * 1000))
        with self.broker.connect("raised") as connection:
            self.assertEqual(kafka.produce(connection, TOPIC, 0, large).error, 0)
            connection.send(PRODUCE)
            self.broker.tenant("alter", "raised", {"max.produce.bytes.per.second": 100_000_000})
            self.assertEqual(kafka.produced(connection.receive()).error, 0)
            self.broker.tenant("alter", "raised", {"max.produce.bytes.per.second": 1000})
            eventually("the lower limit applies", lambda: throttle_ms(PRODUCE, connection.call(PRODUCE)) > 9000, PATIENCE_SECONDS)

    def test_the_cpu_limit_throttles_all_connections(self) -> None:
        def is_throttled() -> bool:
            with contextlib.ExitStack() as stack:
                connections = [stack.enter_context(self.broker.connect("computing")) for _ in range(CONNECTIONS)]
                for connection in connections * 50:
                    connection.send(METADATA)
                return max(throttle_ms(METADATA, connection.receive()) for connection in connections * 50) > 0
        eventually("requests are throttled", is_throttled, PATIENCE_SECONDS)
        self.assert_not_throttled("neighbour")

    def test_creating_topics_is_throttled(self) -> None:
        def create(connection: RawConnection, count: int) -> int:
            topics = [{"name": f"new-{count}-{i}", "num_partitions": 1, "replication_factor": 1} for i in range(count)]
            return int(call_once(connection, "CreateTopics", 2, topics=topics, timeout_ms=30_000).throttle_time_ms)
        with self.broker.connect("creating") as connection:
            self.assertEqual(create(connection, 2), 0)
            self.assertGreater(create(connection, 40), 0)

    def test_client_quotas_apply_only_where_they_are_set(self) -> None:
        def is_throttled(connect: Callable[[], RawConnection], request: bytes) -> bool:
            with connect() as connection:
                return struct.unpack(">i", connection.call(request)[-4:])[0] > 0
        stored = kafka.produce_request(f"quotas__{TOPIC}", 0, BATCH)
        with RawConnection(self.broker.address, PATIENCE_SECONDS) as operator, self.broker.connect("quotas") as admin:
            set_default_quota(operator, "producer_byte_rate", 1000)
            eventually("the operator's quota applies",
                       lambda: is_throttled(lambda: RawConnection(self.broker.address, PATIENCE_SECONDS), stored), PATIENCE_SECONDS)
            self.assert_not_throttled("quotas")
            set_default_quota(operator, "producer_byte_rate", None)
            set_default_quota(admin, "producer_byte_rate", 1000)
        eventually("the tenant's quota applies",
                   lambda: is_throttled(lambda: self.broker.connect("quotas"), PRODUCE), PATIENCE_SECONDS)
        self.assert_not_throttled("neighbour")

    def test_the_usage_adds_up(self) -> None:
        produced = self.flood("billed", PRODUCE, 20)
        fetched = self.flood("billed", FETCH, 2)
        # The one further request is the ApiVersions by which CapacityBroker has waited for the tenant.
        expected = {"requests": len(produced) + len(fetched) + 1, "produced.bytes": len(produced) * len(PRODUCE),
                    "fetched.bytes": sum(map(len, fetched))}
        eventually("the usage is counted",
                   lambda: all(self.broker.usage("billed")[key] >= value for key, value in expected.items()), PATIENCE_SECONDS)
        usage = self.broker.usage("billed")
        self.assertEqual({key: usage[key] for key in expected}, expected)
        self.assertGreater(usage["cpu.microseconds"], 0)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/monitoring/coordinators tier=deep seconds=600
"""The values of the coordinators' metrics after known requests, and a scrape of very many groups."""

import contextlib
import struct
import tempfile
import time
import unittest

from harness.broker_process import Broker
from harness.exposition import Metrics, get, scrape
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.schema_client import Client, errors_in, request_frame
from harness.tenants.belongings import LONG_MS, add_partitions, create_newer_groups, create_objects, offsets
from operations.monitoring.cluster_workload import TRANSACTION_KEY, coordinator_of

GROUPS, TRANSACTIONS = "kafka_server_group_coordinator_metrics_", "muir_transaction_coordinator_"
OLDER = "kafka_coordinator_group_groupmetadatamanager_"
NAME, MANY_GROUPS, PIPELINED = "orders", 100_000, 500


class CoordinatorMetrics(unittest.TestCase):
    def start(self, settings: dict[str, str] | None = None) -> None:
        """Creates a topic, a classic group with a member, and an open transaction.  Both have committed one offset."""
        (self.port,) = free_ports(1)
        self.broker = self.enterContext(Broker(self.enterContext(tempfile.TemporaryDirectory()), "muir", {
            "muir.admin.listener": str(self.port), "muir.shards": "3", "offsets.topic.num.partitions": "4",
            "transaction.state.log.num.partitions": "4", "group.initial.rebalance.delay.ms": "0", **(settings or {})}))
        self.client = self.enterContext(contextlib.closing(Client(self.broker.address)))
        coordinator_of(self.client, NAME).close()
        coordinator_of(self.client, NAME, TRANSACTION_KEY).close()
        self.made = create_objects(self.client, NAME, "x")

    def select(self, prefix: str) -> str:
        return get(f"http://127.0.0.1:{self.port}/metrics?prefix={prefix}")[1]

    def expect(self, name: str, value: float, **labels: str) -> None:
        eventually(lambda: f"{labels} is {value} in\n{self.select(name)}",
                   lambda: Metrics(self.select(name)).value(name, **labels) == value)

    def test_counts_groups_and_rebalances_of_each_protocol(self) -> None:
        self.start()
        create_newer_groups(self.client, NAME)
        self.client.must("OffsetCommit", 9, group_id="simple", topics=offsets(NAME))
        for protocol in ("consumer", "share", "streams"):
            self.expect(GROUPS + "group_count", 1, protocol=protocol)
            self.expect(f"{GROUPS}{protocol}_group_rebalance_count", 1)
            self.assertEqual(scrape(self.port).total(f"{GROUPS}{protocol}_group_count"), 1)
        self.expect(GROUPS + "consumer_group_count", 1, state="Stable")
        self.expect(GROUPS + "group_completed_rebalance_count", 1)
        self.expect(OLDER + "numgroups", 2)
        for state, count in {"Stable": 1, "Empty": 1, "PreparingRebalance": 0}.items():
            self.expect(GROUPS + "classic_group_count", count, state=state)
            self.expect(f"{OLDER}numgroups{state.lower()}", count)
        self.expect(GROUPS + "event_queue_size", 0)
        for name in ("event_processing_time_ms_max", "event_queue_time_ms_max", "event_purgatory_time_ms_max", "batch_flush_time_ms_p50",
                     "batch_flush_rate", "offset_commit_rate", "partition_load_time_avg"):
            self.assertGreater(scrape(self.port).total(GROUPS + name), 0, name)

    def test_counts_offsets_but_not_rejected_or_replayed_ones(self) -> None:
        self.start({"offsets.retention.check.interval.ms": "50", "message.max.bytes": "2000"})
        self.assertTrue(errors_in(self.client.call("OffsetCommit", 9, group_id="too-large" * 300, topics=offsets(NAME))))
        self.client.must("OffsetCommit", 9, group_id="deleted", topics=offsets(NAME))
        self.expect(GROUPS + "offset_count", 2)
        self.client.must("OffsetDelete", group_id="deleted", topics=[{"name": NAME, "partitions": [{}]}])
        self.client.must("OffsetCommit", 2, group_id="expired", retention_time_ms=1, topics=offsets(NAME))
        for name, count in {"expiration_count": 1, "deletion_count": 1, "commit_count": 4, "count": 1}.items():
            self.expect(f"{GROUPS}offset_{name}", count)
        self.broker.stop()
        self.broker.start()
        self.expect(GROUPS + "num_partitions", 4, state="active")
        self.expect(OLDER + "numoffsets", 1)
        self.expect(GROUPS + "offset_commit_count", 0)
        self.expect(TRANSACTIONS + "open_transactions", 1)

    def test_follows_transactions(self) -> None:
        began = time.time()
        self.start()
        self.client.must("InitProducerId", 4, transactional_id="idle", transaction_timeout_ms=LONG_MS)
        self.expect(TRANSACTIONS + "transactional_ids", 2)
        self.expect(TRANSACTIONS + "open_transactions", 1)
        eventually("it has an age", lambda: 0 < scrape(self.port).total(TRANSACTIONS + "oldest_open_seconds") < time.time() - began)
        for commits in (True, False, True):
            self.client.must("AddPartitionsToTxn", 3, **add_partitions(NAME, self.made, NAME))
            self.client.must("EndTxn", 3, transactional_id=NAME, **self.made.producer, committed=commits)
        self.expect(TRANSACTIONS + "completed_total", 2, result="commit")
        self.expect(TRANSACTIONS + "completed_total", 1, result="abort")
        for name in ("open_transactions", "oldest_open_seconds", "completing_transactions"):
            self.expect(TRANSACTIONS + name, 0)

    def test_the_shard_serves_requests_during_a_scrape_of_many_groups(self) -> None:
        self.start({"offsets.topic.num.partitions": "1", "muir.admin.metrics.partitions.enable": "false"})
        frame = request_frame("OffsetCommit", 9, group_id="NUMBER", topics=offsets(NAME))
        response_bytes = 4 + len(self.client.connection.call(frame))
        frame, socket = struct.pack(">i", len(frame)) + frame, self.client.connection.socket
        responses = self.enterContext(socket.makefile("rb"))
        for first in range(0, MANY_GROUPS, PIPELINED):
            socket.sendall(b"".join(frame.replace(b"NUMBER", b"%06d" % number) for number in range(first, first + PIPELINED)))
            responses.read(PIPELINED * response_bytes)
        self.expect(OLDER + "numgroups", MANY_GROUPS + 2)

        def loop_turns() -> float:
            name = "kafka_server_socket_server_metrics_select_total"
            return Metrics(self.select(name)).total(name, listener="PLAINTEXT")

        before = loop_turns()
        self.assertEqual(self.select("kafka_consumergroup_lag_sum").count("{"), MANY_GROUPS + 2)
        self.assertGreater(loop_turns() - before, 100)  # Each turn polls the sockets.


if __name__ == "__main__":
    unittest.main()

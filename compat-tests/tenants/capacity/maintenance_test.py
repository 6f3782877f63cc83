#!/usr/bin/env python3
# test compat/tenants/maintenance tier=deep seconds=400
"""What the operator does to a cluster is not held against the limits of a tenant."""

import contextlib
import pathlib
import signal
import tempfile
import time
import unittest
from collections.abc import Callable

from harness.cluster.cluster import Cluster
from harness.freezing import freeze
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import errors_in, one_batch
from harness.tenants.belongings import NOW_MS, offsets
from harness.tenants.hosting import Host
from harness.tiering import BROKER_RESOURCE, EARLIEST_LOCAL, Topic, alter_configs, file_store, quick_settings

BATCH = record_batch([bytes(100_000)], NOW_MS)
SMALL = record_batch([b"an order"], NOW_MS)
IDLE_SECONDS = 5  # After this time a producer can be removed.
LOCAL_BYTES, REMOTE_BYTES = 2 * 11 * len(BATCH), 10 * len(BATCH)


class Maintenance(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tenants-")))
        cluster = Cluster(folder, quick_settings(3) | file_store(folder / "store", 1 << 20), kinds=("muir",) * 3)
        self.hosts = [Host(node, **{"muir.tenants.usage.interval.ms": "1000"}) for node in cluster.nodes]
        self.enterContext(cluster)

    def topic(self, name: str, listener: str | None = None) -> Topic:
        addresses = ",".join(host.addresses[listener] if listener else host.broker.address for host in self.hosts)
        return self.enterContext(contextlib.closing(Topic(addresses, name)))

    def usage(self) -> tuple[int, int]:
        described = self.hosts[0].describe("acme")
        return int(described["usage.stored.bytes"]), int(described["usage.remote.bytes"])

    def is_all_counted(self) -> bool:
        stored, remote = self.usage()
        return stored >= LOCAL_BYTES and remote == REMOTE_BYTES

    def test_moves_and_a_stopped_broker(self) -> None:
        self.hosts[0].create("acme", "listeners=ONE", f"max.stored.bytes={LOCAL_BYTES * 100 // 85}",
                             f"max.remote.bytes={REMOTE_BYTES * 100 // 85}")
        local = self.topic("acme__orders").create({"remote.storage.enable": "false", "segment.bytes": str(1 << 30)}, [[1, 2]])
        tiered = self.topic("acme__archive").create({"internal.segment.bytes": str(len(BATCH))}, [[2, 1]])
        for _ in range(10):
            local.produce(BATCH)
            tiered.produce(BATCH)
        local.produce(BATCH)
        tiered.produce(SMALL)
        tiered.wait_for(EARLIEST_LOCAL, 10)
        orders = self.topic("orders", "ONE")
        eventually(lambda: f"all counts: {self.usage()}", self.is_all_counted, pause=0.2)
        eventually("the uploaded segments no longer count", lambda: self.usage()[0] < LOCAL_BYTES + len(BATCH), pause=0.2)

        # One copy is slow.  The other move ends between two reports, and changes the leader.
        with contextlib.closing(self.hosts[2].client()) as third:
            alter_configs(third, BROKER_RESOURCE, "3", {"follower.replication.throttled.rate": "400000"})
        local.configure({"follower.replication.throttled.replicas": "0:3"})
        local.admin.must("AlterPartitionReassignments", topics=[{"name": local.name, "partitions": [{"replicas": [1, 3]}]},
                                                                {"name": tiered.name, "partitions": [{"replicas": [3, 1]}]}])

        def has_settled() -> bool:
            orders.produce(SMALL)
            stored, remote = self.usage()
            self.assertLess(stored, LOCAL_BYTES + len(BATCH))
            self.assertLessEqual(remote, REMOTE_BYTES)
            return time.monotonic() > began + 5 and all(2 not in one.state().replica_nodes for one in (local, tiered))

        began = time.monotonic()
        eventually("the replicas have moved", has_settled, pause=0.2)
        eventually(lambda: f"the new replicas count: {self.usage()}", self.is_all_counted, pause=0.5)
        self.check_stand_in()

    def add_idle_producers(self) -> Callable[[range], None]:
        """Fills three quarters of the limit on the first broker.  Returns a function that writes with further producers."""
        self.hosts[0].create("acme", "listeners=ONE", "max.state.bytes=40000")  # Room for 156 producers.
        self.topic("acme__jobs").create({"remote.storage.enable": "false", "segment.bytes": str(1 << 30)})
        client = self.enterContext(contextlib.closing(self.hosts[0].client("ONE")))

        def write(producers: range) -> None:
            for producer in producers:
                client.must("Produce", 9, **one_batch("jobs", record_batch([b"job"], NOW_MS, (producer, 0, 0)), timeout_ms=5000))

        write(range(120))
        time.sleep(IDLE_SECONDS)
        return write

    def freeze(self, host: Host) -> None:
        freeze(host.broker.process.pid)
        self.addCleanup(host.broker.process.send_signal, signal.SIGCONT)

    def test_idle_producers_make_room_while_a_usage_report_waits_for_a_frozen_broker(self) -> None:
        write = self.add_idle_producers()
        self.freeze(self.hosts[2])
        write(range(120, 121))
        time.sleep(1.5)  # The next report has begun by then.
        write(range(121, 200))

    def test_idle_producers_make_room_on_a_stopping_broker_that_waits_for_the_controller(self) -> None:
        write = self.add_idle_producers()
        for host in self.hosts[1:]:
            self.freeze(host)
        self.hosts[0].broker.process.terminate()
        time.sleep(0.5)  # The shutdown has begun by then.
        write(range(120, 200))

    def check_stand_in(self) -> None:
        """A broker has room for more groups while another one is stopped."""
        self.hosts[0].tenant("alter", "acme", "--set", "max.state.bytes=40000")
        clients = [self.enterContext(contextlib.closing(host.client("ONE"))) for host in self.hosts]
        found = clients[0].must("FindCoordinator", 3, key="any")
        ports = [int(host.addresses["ONE"].split(":")[1]) for host in self.hosts]

        def fill(name: str) -> int:
            for number in range(100):
                group = f"{name}{number}".ljust(1000, "g")
                while clients[0].must("FindCoordinator", 3, key=group).port != found.port:
                    group = group[:-1]
                if errors := errors_in(clients[ports.index(found.port)].call("OffsetCommit", 9, group_id=group, topics=offsets("orders"))):
                    self.assertEqual(errors, {"POLICY_VIOLATION"})
                    return number
            raise AssertionError("no group is rejected")

        count = fill("first")
        self.assertGreater(count, 0)
        self.hosts[2 if found.port == ports[1] else 1].broker.stop()
        attempts = iter(range(1000))
        eventually("there is more room", lambda: fill(f"second-{next(attempts)}-") > 0, pause=0.2)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Copying with a hanging, lagging or replaced source, slow followers, limits, encryption, tiered storage, and from Kafka 2.1.

Arguments select the checks by name.
"""

import contextlib
import os
import shutil
import signal
import sys
import threading
import time

from harness import tiering
from harness.broker_process import new_cluster_id
from harness.cluster.cluster import start_all
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.cluster.relay import relay
from harness.cluster.replicas import log_of
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.links import Linked
from harness.polling import eventually
from operations.links import copied_logs as logs

MIB = 1 << 20
FETCH = 1
EMPTY_FETCH_RESPONSE = bytes(11) + b"\1\0"  # After the correlation id, in a flexible version.


def fill(side: Side, topic: str, mib: int) -> None:
    side.muir("bench", "--topic", topic, "--records", str(mib * 1024), "--acks", "all", "--duration", str(SECONDS_MAX))


def hanging_broker() -> None:
    with Linked(source_nodes=3, source_settings={"broker.session.timeout.ms": "600000"}) as linked:
        linked.source.muir("topic", "create", "spread", "--partitions", "6", "--replication-factor", "1")
        linked.create()
        linked.wait_until_copied()
        linked.wait_until_switchable()
        hanging = linked.source.nodes[-1]
        others = [partition for partition in range(6) if linked.source.leader("spread", partition) is not hanging]
        freeze(hanging.process.pid)
        for end in 1, 2:
            for partition in others:
                linked.source.produce("spread", [b"one"], partition)
            wait_for_ends(linked.destination, "spread", others, end)
            logs.wait_for_problem(linked, "spread", "source")
        hanging.process.send_signal(signal.SIGCONT)
        linked.wait_until_switchable()


def wait_for_ends(side: Side, topic: str, partitions: list[int], end: int) -> None:
    eventually(f"{topic} ends at {end}", lambda: all(side.end(topic, one) == end for one in partitions), SECONDS_MAX)


def deposed_leader() -> None:
    """A broker that is cut off from its controller goes on responding that nothing is new."""
    is_cut_off = threading.Event()

    def change(api_key: int, response: bytes) -> bytes:
        return response[:4] + EMPTY_FETCH_RESPONSE if api_key == FETCH and is_cut_off.is_set() else response

    linked = Linked(source_nodes=2)
    addresses, port, first = linked.source.add_listener("LINK", "PLAINTEXT"), free_ports(1)[0], linked.source.nodes[0]
    first.settings["advertised.listeners"] = f"PLAINTEXT://{first.address},LINK://127.0.0.1:{port}"
    with relay(port, int(addresses[1].rpartition(":")[2]), change), linked, \
            contextlib.closing(tiering.Topic(linked.source.bootstrap, "orders")) as topic:
        linked.source.create_topic("orders")
        topic.reassign([1, 2])
        topic.fill(1)
        linked.create(source=addresses[2])
        linked.wait_until_copied()
        is_cut_off.set()
        topic.reassign([2, 1])
        topic.fill(1)
        linked.wait_until_copied()


def replaced_source() -> None:
    """First the only topic is replaced, then the whole cluster."""
    with Linked() as linked:
        source, node = linked.source, linked.source.nodes[0]
        source.create_topic("orders")
        source.produce("orders", [b"kept"])
        linked.create()
        linked.wait_until_copied()
        kept = source.batches("orders")
        source.muir("topic", "delete", "orders", "--yes")
        source.create_topic("orders")
        source.produce("orders", [b"other"] * 3)
        logs.wait_for_problem(linked, "orders", "another topic")
        with logs.stopped(node):
            for folder in node.data, node.metadata:
                shutil.rmtree(folder)
            node.format_for(new_cluster_id(), ["--standalone"])
        source.create_topic("orders")
        logs.wait_for_problem(linked, "orders", "does not belong to the cluster")
        assert linked.destination.batches("orders") == kept


def lagging_high_watermark() -> None:
    """Without its checkpoint and its third replica, the source's new leader stays at the high watermark 0."""
    with Linked(source_nodes=3) as linked:
        source = linked.source
        source.create_topic("orders", configs={"min.insync.replicas": "3"})
        source.produce("orders", [b"one", b"two"])
        linked.create({"topics": "orders"})
        linked.wait_until_copied()
        before = logs.leader_epoch(linked.destination, "orders")
        for node in source.nodes:
            node.stop()
            (node.data / "replication-offset-checkpoint").unlink()
        logs.wait_for_problem(linked, "orders", "source")
        start_all(source.nodes[1:])
        linked.wait_for_status(lambda status: status["topics"] and not status["topics"][0]["problem"], "the source responds")
        topics = [{"topic": "orders", "partitions": [{"partition": 0, "fetch_offset": 0}]}]
        assert source.call_leader("orders", 0, "Fetch", 10, replica_id=-1, topics=topics).responses[0].partitions[0].high_watermark == 0
        assert (linked.destination.end("orders"), logs.leader_epoch(linked.destination, "orders")) == (2, before)


def slow_followers() -> None:
    """The leader does not run away from a follower.  Then it stops, and a new one continues."""
    patient = {"broker.session.timeout.ms": "600000", "replica.lag.time.max.ms": "600000"}
    with Linked(destination_nodes=3, controllers=1, destination_settings=patient) as linked:
        linked.source.create_topic("bulk")
        linked.create({"replication.factor": "3"})
        linked.wait_until_copied()
        leader = linked.destination.leader("bulk")
        follower = next(node for node in linked.destination.nodes if node is not leader)
        freeze(follower.process.pid)
        fill(linked.source, "bulk", 150)
        time.sleep(3)
        assert len(log_of(logs.folder_of(leader, "bulk"))) <= (64 + 32) * MIB
        follower.process.send_signal(signal.SIGCONT)
        leader.stop()
        linked.wait_until_copied()
        leader.start()
        logs.wait_for_same_files(linked, "bulk")


def rate_limit() -> None:
    with Linked() as linked:
        linked.source.create_topic("bulk", 4)
        fill(linked.source, "bulk", 8)
        began = time.monotonic()
        linked.create({"max.bytes.per.second": str(2 * MIB)})
        linked.wait_until_copied()
        assert time.monotonic() - began > 3
        linked.assert_same_batches()


def encrypted_tenant() -> None:
    linked = Linked()
    node, addresses = linked.destination.nodes[0], linked.destination.add_listener("ACME", "PLAINTEXT")
    (linked.folder / "acme.key").write_text(os.urandom(32).hex())
    (linked.folder / "acme.key").chmod(0o600)
    node.settings |= {"muir.encryption.key.dir": str(linked.folder), "muir.tenants.listeners": "ACME"}
    with linked:
        linked.destination.muir("tenant", "create", "acme", "--set", "listeners=ACME", "--set", "encryption=true",
                                "--set", f"max.stored.bytes={2 * MIB}")
        linked.tenant, linked.destination.addresses = "acme", addresses
        linked.source.create_topic("bulk")
        linked.source.produce("bulk", [b"top secret"])
        fill(linked.source, "bulk", 8)
        linked.create()
        logs.wait_for_problem(linked, "bulk", "limit of stored bytes")
        stored = log_of(next(node.data.glob("*bulk-0")))
        assert MIB < len(stored) < 4 * MIB and b"top secret" not in stored, len(stored)
        linked.destination.muir("tenant", "alter", "acme", "--set", f"max.stored.bytes={100 * MIB}")
        linked.wait_until_copied()
        linked.assert_same_batches()


def tiered_storage() -> None:
    linked = Linked()
    for side in linked.source, linked.destination:
        side.nodes[0].settings |= tiering.quick_settings() | tiering.file_store(side.cluster.folder / "store")
    with linked, contextlib.closing(tiering.Topic(linked.source.bootstrap, "old")) as original, \
            contextlib.closing(tiering.Topic(linked.destination.bootstrap, "old")) as copy:
        linked.source.create_topic("old", configs={**tiering.TIERED_TOPIC, "segment.bytes": str(MIB)})
        fill(linked.source, "old", 5)
        original.wait_for(tiering.EARLIEST_LOCAL, 3000)
        linked.create()
        linked.wait_until_copied()
        copy.wait_for(tiering.EARLIEST_LOCAL, 3000)
        linked.assert_same_batches()
        uploaded = set(tiering.objects_in(linked.destination.cluster.folder / "store"))
        original.delete_records(2500)
        copy.wait_for(tiering.EARLIEST, 2500)
        eventually("remote segments of the copy are deleted", lambda: not all(one.exists() for one in uploaded), SECONDS_MAX)
        linked.switch()
        linked.assert_same_batches()


def kafka_without_ids() -> None:
    """Kafka cuts the last batch of a response.  A topic that is created again has the same epoch, and no id."""
    with Linked(source="kafka-2.1") as linked:
        source = linked.source
        for topic, configs in ("orders", {}), ("v0", {"message.format.version": "0.9.0"}), \
                ("v1", {"message.format.version": "0.10.0", "compression.type": "gzip"}):
            source.create_topic(topic, configs=configs)
            for _ in range(5):
                source.produce(topic, [bytes(20_000)] * 2)
        linked.create({"max.bytes.per.second": "500000"})
        for topic in "orders", "v0", "v1":
            logs.wait_for_same_files(linked, topic)
        kept = linked.destination.batches("orders")
        linked.link("pause")
        with contextlib.closing(source.client()) as client:
            client.must("DeleteTopics", 1, topic_names=["orders"], timeout_ms=60_000)
            client.until(lambda one: one.topics[0].error_code == "NONE", "CreateTopics", 2, timeout_ms=60_000,
                         topics=[{"name": "orders", "num_partitions": 1, "replication_factor": 1}])
        for topic in "orders", "v0", "v1":
            for _ in range(6):
                source.produce(topic, [b"other"] * 2)
        linked.link("resume")
        logs.wait_for_problem(linked, "orders", "other records at the same offsets")
        assert linked.destination.batches("orders") == kept
        for topic in "v0", "v1":
            logs.wait_for_same_files(linked, topic)


def main() -> None:
    checks = {check.__name__: check for check in (hanging_broker, deposed_leader, replaced_source, lagging_high_watermark,
                                                 slow_followers, rate_limit, encrypted_tenant, tiered_storage, kafka_without_ids)}
    for name in sys.argv[1:] or checks:
        checks[name]()
        print(f"ok {name}", flush=True)


if __name__ == "__main__":
    main()

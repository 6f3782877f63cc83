"""One round of the ageing suite.  It uses new names and ids, and abandons most of what it creates, as real clients do."""

import contextlib
import itertools

from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in
from harness.tenants.hosting import Host
from harness.tiering import TRANSACTIONAL, Topic, Transaction

DAY_MS = 86_400_000
PLACED = [[1, 2, 3], [2, 1, 3]]
PLAIN = {"remote.storage.enable": "false", "local.retention.bytes": "-2", "retention.ms": str(7 * DAY_MS), "segment.ms": str(DAY_MS)}
LASTING = {"plain": PLAIN, "compacted": PLAIN | {"cleanup.policy": "compact"},
           "tiered": {"retention.ms": str(7 * DAY_MS), "segment.ms": str(DAY_MS)}}
TOPIC_ROUNDS, TENANT_ROUNDS = 4, 6


def abandon_groups(topic: Topic, name: str) -> None:
    """Leaves a member of each protocol, committed offsets, and a fetch session."""
    def coordinator(group: str) -> Client:
        found = topic.admin.must("FindCoordinator", 3, key=group)
        return topic.client_of(f"{found.host}:{found.port}")

    coordinator(name).must("OffsetCommit", 8, group_id=name,
                           topics=[{"name": topic.name, "partitions": [{"partition_index": 0, "committed_offset": 1}]}])
    coordinator(name).must("JoinGroup", 3, group_id=name, session_timeout_ms=1000, rebalance_timeout_ms=1000, protocol_type="churn",
                           protocols=[{"name": "first", "metadata": bytes(200)}])
    coordinator(f"new-{name}").must("ConsumerGroupHeartbeat", 1, group_id=f"new-{name}", member_id=name, rebalance_timeout_ms=1000,
                                    subscribed_topic_names=[topic.name], topic_partitions=[])
    topic.fetch(topic.offset(-2), session_epoch=0)


def use(topic: Topic, number: int, now_ms: int) -> None:
    name = f"{topic.name}-{number:05}"
    for partition, key in itertools.product(range(len(PLACED)), range(2)):
        producer = topic.admin.must("InitProducerId", 4, transactional_id=None)
        topic.produce(record_batch([bytes(100)], now_ms, (producer.producer_id, 0, 0), key=b"%d" % ((number + key) % 10)), partition)
    transaction = Transaction(topic, name)
    topic.produce(record_batch([b"x"], now_ms, (transaction.producer_id, transaction.epoch, 0), TRANSACTIONAL, key=b"0"), 0, name)
    transaction.end(is_committed=number % 2 == 0)
    abandon_groups(topic, name)


def churn_tenant(host: Host, number: int, now_ms: int) -> None:
    name = f"customer{number:05}"
    host.create(name, "listeners=ONE", "max.stored.bytes=100000000")
    with contextlib.closing(Topic(host.addresses["ONE"], "orders")) as topic:
        topic.admin.until(lambda response: not errors_in(response), "CreateTopics",
                          topics=[{"name": topic.name, "num_partitions": len(PLACED), "replication_factor": 3}])
        use(topic, number, now_ms)
    host.tenant("delete", name, "--yes")


def churn(host: Host, source: str, number: int, now_ms: int) -> None:
    with contextlib.ExitStack() as stack:
        def topic(name: str, address: str = host.broker.address) -> Topic:
            return stack.enter_context(contextlib.closing(Topic(address, name)))

        for name, settings in LASTING.items():
            use(topic(name) if number else topic(name).create(settings, PLACED), number, now_ms)
        use(topic(f"brief-{number:05}").create(list(LASTING.values())[number % len(LASTING)], PLACED), number, now_ms)
        use(topic("linked", source) if number else topic("linked", source).create(PLAIN, [[1], [1]]), number, now_ms)
        use(topic(f"brief-{number:05}", source).create(PLAIN, [[1], [1]]), number, now_ms)
        if number >= TOPIC_ROUNDS:
            topic(f"brief-{number - TOPIC_ROUNDS:05}", source).delete()
            topic(f"brief-{number - TOPIC_ROUNDS:05}").delete()
        for client in range(10):
            stack.enter_context(contextlib.closing(Client(host.broker.address, f"client-{number}-{client}"))).must("Metadata", topics=[])
    if number % TENANT_ROUNDS == 0:
        churn_tenant(host, number, now_ms)

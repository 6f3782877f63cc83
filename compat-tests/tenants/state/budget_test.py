#!/usr/bin/env python3
# test compat/tenants/state/budget tier=deep seconds=600
"""max.state.bytes: what counts, what is rejected at the limit, and what keeps working there."""

import concurrent.futures
import contextlib
import pathlib
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

from harness.cluster.cluster import Cluster
from harness.polling import eventually
from harness.schema_client import Client, call_once, errors_in
from harness.schema_messages import assignment, subscription
from harness.tenants.belongings import (INSTANCE, LONG_MS, MEMBER, NEWER_GROUPS, add_partitions, create_newer_groups, create_objects,
                                        fetch, first_heartbeat, join, produce, remove_everything, topic)
from harness.tenants.hosting import Host
from tenants.state.state_host import MIB, PARTITIONS, TOPIC, StateHost

LIMIT = 400_000
REJECTED = {"POLICY_VIOLATION"}
NOTE = "n" * 4000
SHORT_SESSIONS = {"group.streams.min.session.timeout.ms": "1000", "group.streams.session.timeout.ms": "2000",
                  "group.streams.min.heartbeat.interval.ms": "100", "group.streams.heartbeat.interval.ms": "100"}


def commit(group: str, note: str = NOTE, partitions: range = range(PARTITIONS)) -> dict[str, Any]:
    return {"group_id": group,
            "topics": [{"name": TOPIC, "partitions": [{"partition_index": one, "committed_metadata": note} for one in partitions]}]}


class OneBroker(unittest.TestCase):
    host: StateHost
    client: Client

    @classmethod
    def setUpClass(cls) -> None:
        cls.host = StateHost(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="state-"))), SHORT_SESSIONS)
        cls.enterClassContext(cls.host.broker)

    def begin(self, setting: str = f"max.state.bytes={LIMIT}") -> None:
        self.client = self.enterContext(contextlib.closing(self.host.next_tenant(setting)))

    def count_accepted(self, api: str, version: int, request: Callable[[int], dict[str, Any]]) -> int:
        for count in range(2000):
            if errors := errors_in(self.client.call(api, version, **request(count))) - {"MEMBER_ID_REQUIRED"}:
                self.assertEqual(errors, REJECTED)
                return count
        raise AssertionError(f"{api} is never rejected")

    def fill(self) -> int:
        count = self.count_accepted("OffsetCommit", 9, lambda number: commit(f"job-{number}"))
        self.count_accepted("InitProducerId", 4, lambda number: {"transactional_id": f"{number}", "transaction_timeout_ms": LONG_MS})
        return count

    def await_usage(self, is_right: Callable[[int], bool], figure: str = "state.bytes") -> None:
        eventually(lambda: f"usage.{figure} is right: {self.host.usage(figure)}", lambda: is_right(self.host.usage(figure)), pause=0.1)

    def rebalance(self, group: str) -> None:
        joined = self.client.must("JoinGroup", **join(group, subscription([TOPIC])))
        member = {"member_id": joined.member_id, "group_instance_id": INSTANCE}
        self.client.must("SyncGroup", 3, group_id=group, generation_id=joined.generation_id, **member,
                         assignments=[{"member_id": joined.member_id, "assignment": assignment([TOPIC])}])
        self.client.must("OffsetCommit", 9, **commit(group, ""), generation_id_or_member_epoch=joined.generation_id, **member)
        self.client.must("LeaveGroup", group_id=group, members=[member])

    def begin_transaction(self, group: str, note: str) -> dict[str, Any]:
        granted = self.client.must("InitProducerId", 4, transactional_id="writer", transaction_timeout_ms=LONG_MS)
        producer = {"transactional_id": "writer", "producer_id": granted.producer_id, "producer_epoch": granted.producer_epoch}
        self.client.must("AddOffsetsToTxn", group_id=group, **producer)
        self.client.must("TxnOffsetCommit", 2, **commit(group, note), **producer)
        return producer

    def use_existing_groups(self) -> None:
        self.rebalance("classic")
        self.client.must("EndTxn", 3, committed=True, **self.begin_transaction("classic", ""))
        for api in NEWER_GROUPS.values():
            self.client.must(f"{api}Heartbeat", **first_heartbeat(api, api, TOPIC))
            left = self.client.call(f"{api}Heartbeat", group_id=api, member_id=MEMBER, member_epoch=-1)
            self.assertLessEqual(errors_in(left), {"UNKNOWN_MEMBER_ID"})  # Its session can have expired.

    def test_the_default_follows_the_other_limits(self) -> None:
        self.begin("max.stored.bytes=100000")
        self.fill()
        self.await_usage(lambda used: 8 * MIB < used <= 8 * MIB + 25_000)
        self.await_usage(lambda used: used > 6 * MIB, "stored.bytes")
        self.client.until(lambda response: errors_in(response) == REJECTED, "Produce", 12, **produce(TOPIC))

    def test_new_groups_are_rejected_until_others_are_deleted(self) -> None:
        self.begin()
        count = self.fill()
        self.assertEqual(errors_in(self.client.call("JoinGroup", **join("new", subscription([TOPIC])))), REJECTED)
        for api in NEWER_GROUPS.values():
            response = self.client.until(bool, f"{api}Heartbeat", **first_heartbeat(api, "new", TOPIC))
            self.assertEqual(errors_in(response), REJECTED)
            self.assertIn("max.state.bytes", response.error_message)
        self.assertEqual(len(self.client.must("ListGroups").groups), count)
        self.client.must("DeleteGroups", groups_names=["job-0"])
        self.rebalance("new")

    def test_existing_groups_work_at_the_limit_and_far_above_it(self) -> None:
        self.begin()
        self.use_existing_groups()
        self.fill()
        self.use_existing_groups()
        pending = {**join("job-0", subscription([TOPIC])), "group_instance_id": None}
        self.count_accepted("JoinGroup", 5, lambda _: pending)
        self.await_usage(lambda used: 1.2 * LIMIT < used < 1.26 * LIMIT)
        self.use_existing_groups()
        self.host.alter("max.state.bytes=1000")
        self.use_existing_groups()
        self.client.must("OffsetCommit", 9, **commit("job-1"))

    def test_stored_state_loads_and_counts_after_a_restart(self) -> None:
        self.begin()
        producer = self.begin_transaction("pending", NOTE)
        count = self.fill()
        self.await_usage(lambda used: used > LIMIT - 534)  # The size of one more transactional id.
        before = self.host.usage()
        self.host.alter("max.state.bytes=1000")
        self.host.broker.kill()
        self.host.broker.start()
        self.client.until(lambda response: len(response.groups) == count + 1, "ListGroups")
        self.client.must("OffsetCommit", 9, **commit("job-0", NOTE[1280:], range(1)))
        self.await_usage(lambda used: used == before - 1280)
        self.client.must("EndTxn", 3, committed=False, **producer)
        self.await_usage(lambda used: used < before - PARTITIONS * len(NOTE))

    def test_nothing_counts_after_expiry_and_deletion(self) -> None:
        self.begin(f"max.state.bytes={4 * MIB}")
        self.rebalance("classic")
        create_newer_groups(self.client, TOPIC)
        self.client.must("ConsumerGroupHeartbeat", **first_heartbeat("ConsumerGroup", "classic", TOPIC), subscribed_topic_regex="j.*")
        self.client.until(lambda response: response.responses and not errors_in(response), "ShareFetch", group_id=f"{TOPIC}-share",
                          member_id=MEMBER, max_bytes=1, max_records=1, batch_size=1,
                          topics=[{"topic_id": self.host.topic_id, "partitions": [{}]}])
        self.client.call("JoinGroup", **{**join("pending", b"", "other"), "group_instance_id": None, "session_timeout_ms": 100})
        too_large = commit("rejected-by-the-log")
        too_large["topics"] *= 80
        self.assertEqual(errors_in(self.client.call("OffsetCommit", 9, **too_large)), {"UNKNOWN_SERVER_ERROR"})
        self.await_usage(lambda used: used > 0)
        self.client.close()
        remove_everything(self.client)
        self.await_usage(lambda used: used == 0)
        self.await_usage(lambda used: used == 0, "stored.bytes")

    def test_fetch_continues_without_a_session(self) -> None:
        self.begin()
        opened = self.client.must("Fetch", 12, session_epoch=0, **fetch(TOPIC))
        self.await_usage(lambda used: used > 0)
        many = fetch(*(f"topic-{number}" for number in range(1000)))
        grown = self.client.call("Fetch", 12, session_id=opened.session_id, session_epoch=1, **many)
        self.assertEqual(errors_in(grown), {"FETCH_SESSION_ID_NOT_FOUND"})
        self.await_usage(lambda used: used == 0)
        self.fill()
        self.assertEqual(self.client.must("Fetch", 12, session_epoch=0, **fetch(TOPIC)).session_id, 0)

    def test_a_loop_that_creates_and_deletes_large_groups_ends(self) -> None:
        self.begin(f"max.state.bytes={8 * MIB}")
        self.client.must("CreatePartitions", topics=[{"name": TOPIC, "count": 40, "assignments": None}], timeout_ms=LONG_MS)
        self.client.until(lambda response: not errors_in(response), "OffsetCommit", 9, **commit("kept", "", range(40)))
        self.host.alter(f"max.state.bytes={64 * MIB}")  # The loop need not wait for the rate of writes.
        for number in range(27):
            group = f"{number}".ljust(32_000, "g")
            for partitions in (range(20), range(20, 40)):
                self.client.must("OffsetCommit", 9, **commit(group, "", partitions))
            self.client.must("DeleteGroups", groups_names=[group])  # Its tombstones do not fit into one batch.
        self.host.alter(f"max.state.bytes={8 * MIB}")
        self.assertEqual(self.count_accepted("OffsetCommit", 9, lambda number: commit(f"job-{number}", "")), 0)
        self.host.alter(f"max.state.bytes={64 * MIB}")
        self.client.must("OffsetCommit", 9, **commit("job", ""))

    def test_overwriting_on_many_connections_is_rejected_for_a_while(self) -> None:
        self.begin()
        request = commit("loop")
        request["topics"] *= 60  # Nearly 1 MB.

        def overwrite(_: int) -> set[str]:
            with contextlib.closing(self.host.client("ONE")) as client:
                return errors_in(call_once(client.connection, "OffsetCommit", 9, **request))

        self.client.must("OffsetCommit", 9, **commit("loop"))
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            self.assertEqual(set().union(*pool.map(overwrite, range(40))), {"COORDINATOR_NOT_AVAILABLE"})
        self.client.must("OffsetCommit", 9, **commit("loop"))

    def test_markers_only_end_transactions_when_the_storage_is_full(self) -> None:
        self.begin()
        made = create_objects(self.client, "orders", "mark")  # Two records, the second in an open transaction.
        self.host.alter("max.stored.bytes=1")
        self.client.until(lambda response: errors_in(response) == REJECTED, "AddPartitionsToTxn", 3,
                          **add_partitions("orders", made, TOPIC))
        topics = [{"name": "orders", "partition_indexes": [0, 0]}]
        for producer_id in (made.producer_id, made.producer_id, made.producer_id + 1):
            self.client.must("WriteTxnMarkers", markers=[{**made.producer, "producer_id": producer_id, "topics": topics}])
        partition = self.client.must("Fetch", 12, **fetch("orders")).responses[0].partitions[0]
        self.assertEqual((partition.high_watermark, partition.last_stable_offset), (3, 3))

    def test_a_small_request_cannot_become_gigabytes_of_records(self) -> None:
        self.begin()
        request = commit("g" * 32_000, "")
        request["topics"] *= 200
        self.assertEqual(errors_in(self.client.call("OffsetCommit", 9, **request)), {"UNKNOWN_SERVER_ERROR"})


class IdleTransactionalIds(unittest.TestCase):
    def test_the_oldest_expire_early_only_at_the_limit(self) -> None:
        host = StateHost(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="state-"))), {
            "transactional.id.expiration.ms": str(7 * 24 * 1000), "transaction.abort.timed.out.transaction.cleanup.interval.ms": "100"})
        self.enterContext(host.broker)
        client = self.enterContext(contextlib.closing(host.next_tenant("max.state.bytes=100000")))

        def start(name: str) -> Any:
            return client.call("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=LONG_MS)

        def listed() -> set[str]:
            return {one.transactional_id for one in client.must("ListTransactions").transaction_states}

        made = start("open")
        client.must("AddOffsetsToTxn", transactional_id="open", producer_id=made.producer_id, producer_epoch=made.producer_epoch,
                    group_id="group")
        for number in range(400):
            eventually("there is room", lambda number=number: not errors_in(start(f"job-{number}")))
        eventually("a tenth is free", lambda: host.usage() <= 90_000)
        self.assertLessEqual({"open", "job-399"}, listed())
        self.assertNotIn("job-0", listed())
        self.assertGreater(len(listed()), 130)


class MovingCoordinator(unittest.TestCase):
    def test_the_count_moves_with_the_coordinator(self) -> None:
        cluster = Cluster(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="state-"))),
                          kinds=("muir",) * 4, roles=("controller", "broker", "broker", "broker"))
        hosts = {node.node_id: Host(node, **{"offsets.topic.num.partitions": "1"}) for node in cluster.nodes}
        self.enterContext(cluster)
        first = next(iter(hosts.values()))
        first.create("acme", "listeners=ONE", "max.state.bytes=30000")  # Room for one group.
        operator = self.enterContext(contextlib.closing(first.client()))
        operator.must("CreateTopics", topics=[topic(f"acme__{TOPIC}", PARTITIONS)])
        operator.must("FindCoordinator", 3, key="any")
        partitions = [{"topic": "__consumer_offsets", "partitions": [0]}]
        for turn, leader in enumerate([*hosts, first.broker.node_id]):
            replicas = [leader, *(node for node in hosts if node != leader)]
            operator.must("AlterPartitionReassignments", topics=[{"name": "__consumer_offsets", "partitions": [{"replicas": replicas}]}])
            operator.until(lambda response: errors_in(response) == {"ELECTION_NOT_NEEDED"}, "ElectLeaders", topic_partitions=partitions)
            client = self.enterContext(contextlib.closing(hosts[leader].client("ONE")))
            if turn > 0:
                client.until(lambda response: response.groups, "ListGroups", 4)
                self.assertEqual(errors_in(client.call("OffsetCommit", 9, **commit("second"))), REJECTED)
                client.must("DeleteGroups", groups_names=["only"])
            client.until(lambda response: not errors_in(response), "OffsetCommit", 9, **commit("only"))
        eventually("one broker counts the group", lambda: 16_000 < int(first.describe("acme")["usage.state.bytes"]) < 30_000)
        eventually("three replicas count", lambda: int(first.describe("acme")["usage.stored.bytes"]) > 48_000)


if __name__ == "__main__":
    unittest.main()

"""Clients that send each request themselves, and that a test moves from one side of a link to the other."""

import collections
import contextlib
import time
from typing import Any

from harness.cluster.link_side import LEADER_ERRORS, SECONDS_MAX, Side, offsets_of
from harness.disk.group_members import ConsumerMember, Member, ShareMember, StreamsMember
from harness.polling import eventually, last_result
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in, one_batch, try_call
from harness.schema_messages import Fields

GROUP, TRANSACTION = 0, 1
TRANSACTIONAL, CONTROL = 0x10, 0x20
# Members get their assignments at once, and none expires while a test waits.
GROUP_SETTINGS = {"group.streams.initial.rebalance.delay.ms": "0"} | {
    f"group.{kind}.{key}": value for kind in ("consumer", "share", "streams")
    for key, value in (("session.timeout.ms", "900000"), ("max.session.timeout.ms", "900000"), ("assignment.interval.ms", "0"))}


def coordinator(side: Side, key: str, key_type: int = GROUP) -> Client:
    with contextlib.closing(side.client()) as client:
        found = client.until(lambda one: not errors_in(one), "FindCoordinator", 2, key=key, key_type=key_type)
    return Client(f"{found.host}:{found.port}")


def ask(side: Side, key: str, key_type: int, name: str, version: int, /, **request: Any) -> Fields:
    """Returns the coordinator's first response without a transient error."""
    def attempt() -> Fields | None:
        with contextlib.closing(coordinator(side, key, key_type)) as client:
            return try_call(client.connection, name, version, **request)

    response = last_result(attempt, lambda one: one and not errors_in(one) & LEADER_ERRORS, SECONDS_MAX)
    assert response, f"no response to {name}"
    return response


def succeeded(response: Fields) -> Fields:
    assert not errors_in(response), response
    return response


def offset_rows(topic: str, offset: int) -> list[dict[str, Any]]:
    return [{"name": topic, "partitions": [{"committed_offset": offset, "committed_leader_epoch": 0}]}]


def commit(side: Side, group: str, topic: str, offset: int) -> None:
    succeeded(ask(side, group, GROUP, "OffsetCommit", 7, group_id=group, topics=offset_rows(topic, offset)))


def committed(side: Side, group: str, topic: str) -> int | str:
    """Returns the stable offset of partition 0, or its error."""
    response = ask(side, group, GROUP, "OffsetFetch", 7, group_id=group, require_stable=True,
                   topics=[{"name": topic, "partition_indexes": [0]}])
    return min(errors_in(response), default="") or int(response.topics[0].partitions[0].committed_offset)


def await_offset(side: Side, group: str, topic: str, offset: int) -> None:
    found = last_result(lambda: committed(side, group, topic), lambda one: one != "UNSTABLE_OFFSET_COMMIT", SECONDS_MAX)
    assert found == offset, (group, found, offset)


def await_log(side: Side, topic: str, expected: str) -> None:
    """`expected` has a letter for each offset of partition 0: r for a record, C for a commit and A for an abort."""
    def letters() -> str:
        return "".join("AC"[batch[69]] if batch[22] & CONTROL else "r" * len(offsets_of(batch)) for batch in side.batches(topic))

    found = last_result(letters, lambda one: len(one) >= len(expected), SECONDS_MAX)
    assert found == expected, (topic, found, expected)


def settled(member: Member) -> Member:
    eventually(f"{member.group} is stable", lambda: not member.heartbeat() and member.owned, SECONDS_MAX)
    return member


def join_each_type(side: Side, topic: str) -> list[Member]:
    topology = {"subtopologies": [{"subtopology_id": "0", "source_topics": [topic]}]}
    members = [ConsumerMember(coordinator(side, "consumer"), "consumer", "one", subscribed_topic_names=[topic]),
               ShareMember(coordinator(side, "share"), "share", "one", subscribed_topic_names=[topic]),
               StreamsMember(coordinator(side, "streams"), "streams", "one", topology=topology)]
    return [settled(member) for member in members]


class Producer:
    """A transactional producer of protocol version 1 or 2.  Its group has the name of its transactional id."""

    def __init__(self, side: Side, name: str, is_v2: bool = False) -> None:
        self.side, self.name, self.is_v2 = side, name, is_v2
        self.id, self.epoch = -1, -1
        self.sequences = collections.Counter[str]()
        self.init()

    def identity(self) -> dict[str, Any]:
        return {"transactional_id": self.name, "producer_id": self.id, "producer_epoch": self.epoch}

    def _ask(self, name: str, version: int, **request: Any) -> Fields:
        response = ask(self.side, self.name, TRANSACTION, name, version, **self.identity(), **request)
        if response.get("producer_id", -1) >= 0 and not errors_in(response):
            self.id, self.epoch = response.producer_id, response.producer_epoch
            self.sequences.clear()
        return response

    def init(self) -> None:
        succeeded(self._ask("InitProducerId", 4, transaction_timeout_ms=900_000))

    def add_topic(self, topic: str) -> set[str]:
        request = {**self.identity(), "topics": [{"name": topic, "partitions": [0]}]}
        return errors_in(ask(self.side, self.name, TRANSACTION, "AddPartitionsToTxn", 3,
                             **{f"v3_and_below_{key}": value for key, value in request.items()}))

    def send(self, topic: str) -> None:
        assert self.is_v2 or not self.add_topic(topic)
        self.produce(topic)

    def produce(self, topic: str) -> None:
        batch = record_batch([b"value"], int(time.time() * 1000), (self.id, self.epoch, self.sequences[topic]), TRANSACTIONAL)
        with contextlib.closing(self.side.client(self.side.leader(topic).node_id)) as client:
            succeeded(client.until(lambda one: not errors_in(one) & {*LEADER_ERRORS, "NOT_ENOUGH_REPLICAS"}, "Produce",
                                   12 if self.is_v2 else 11, **one_batch(topic, batch, transactional_id=self.name)))
        self.sequences[topic] += 1

    def add_offsets(self) -> set[str]:
        return errors_in(self._ask("AddOffsetsToTxn", 3, group_id=self.name))

    def send_offset(self, topic: str, offset: int, is_added: bool = False) -> None:
        assert self.is_v2 or is_added or not self.add_offsets()
        succeeded(ask(self.side, self.name, GROUP, "TxnOffsetCommit", 5 if self.is_v2 else 3, group_id=self.name,
                      topics=offset_rows(topic, offset), **self.identity()))

    def end(self, commits: bool = True) -> set[str]:
        """Returns the errors."""
        return errors_in(self._ask("EndTxn", 5 if self.is_v2 else 3, committed=commits))

    def leave_marker(self, topic: str, coordinator_epoch: int) -> None:
        """Writes an abort marker, as a coordinator would after so many elections."""
        self.side.call_leader(topic, 0, "WriteTxnMarkers", 1, markers=[{
            "producer_id": self.id, "producer_epoch": self.epoch, "coordinator_epoch": coordinator_epoch,
            "topics": [{"name": topic, "partition_indexes": [0]}]}])

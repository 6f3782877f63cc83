"""Live consumer, share and streams groups, whose members outlast the restarts of a broker."""

import difflib
import pprint
from typing import Any

from harness.disk.group_members import TIMEOUT_MS, ClassicMember, ConsumerMember, Member, ShareMember, StreamsMember
from harness.disk.share_queue import ShareQueue
from harness.polling import eventually
from harness.schema_client import WAIT_SECONDS_MAX, Client

SETTINGS = {
    "broker.rack": "east",  # Racks are part of the metadata hash.
    "offsets.topic.num.partitions": "2",
    "share.coordinator.state.topic.num.partitions": "2",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "group.share.delivery.count.limit": "10",
    "group.streams.initial.rebalance.delay.ms": "0",
    "group.streams.num.standby.replicas": "1",
    # Apache Kafka waits until the session of a killed broker has expired.
    "broker.session.timeout.ms": "2000",
    "broker.heartbeat.interval.ms": "200",
    **{f"group.{kind}.{key}": value for kind in ("consumer", "share", "streams") for key, value in (
        ("assignment.interval.ms", 0), ("session.timeout.ms", TIMEOUT_MS), ("max.session.timeout.ms", TIMEOUT_MS))},
}
DESCRIBE = {ConsumerMember: "ConsumerGroupDescribe", ShareMember: "ShareGroupDescribe",
            StreamsMember: "StreamsGroupDescribe"}
ORDERS_PARTITIONS, OTHER_PARTITIONS = 6, 4
TOPOLOGY = {"epoch": 0, "subtopologies": [
    {"subtopology_id": "0", "source_topics": ["payments"], "repartition_sink_topics": ["by-key"]},
    {"subtopology_id": "1", "repartition_source_topics": [{"name": "by-key"}],
     "state_changelog_topics": [{"name": "sums", "topic_configs": [{"key": "cleanup.policy", "value": "compact"}]}]}]}
TASKS = 2 * OTHER_PARTITIONS


def in_order(value: Any) -> Any:
    """Sorts every list, because brokers return them in the order of their hash maps."""
    if isinstance(value, dict):
        return {key: in_order(part) for key, part in value.items()}
    return sorted(map(in_order, value), key=repr) if isinstance(value, list) else value


def drop_topics_without_partitions(member: dict[str, Any]) -> None:
    """Apache Kafka's assignors can leave such topics in an assignment, and Muir omits them (docs/reference/deviations.md)."""
    for assignment in (member.get("assignment"), member.get("target_assignment")):
        if assignment and "topic_partitions" in assignment:
            assignment["topic_partitions"] = [topic for topic in assignment["topic_partitions"] if topic["partitions"]]


class Group:
    """The members of one group.  They own `base` elements, and those of `orders` if `reads_orders`."""

    def __init__(self, client: Client, name: str, kind: type[Member], base: int, reads_orders: bool,
                 **metadata: Any) -> None:
        self.client, self.name, self.kind, self.metadata = client, name, kind, metadata
        self.base, self.reads_orders = base, reads_orders
        self.members: list[Member] = []
        self.classic: list[ClassicMember] = []
        self.joined = 0

    def join(self, **metadata: Any) -> Member:
        self.joined += 1
        self.members.append(self.kind(self.client, self.name, f"member-{self.joined}", **self.metadata, **metadata))
        self.members[-1].heartbeat()
        return self.members[-1]

    def heartbeat(self) -> bool:
        """Returns whether a member has changed."""
        return any([member.heartbeat() for member in (*self.members, *self.classic)])

    def describe(self) -> dict[str, Any]:
        group = self.client.must(DESCRIBE[self.kind], group_ids=[self.name]).groups[0]
        group.pop("topology", None)  # It has numbers of partitions only after the first heartbeat.
        for member in group["members"]:
            drop_topics_without_partitions(member)
        return in_order(group)

    def settle(self, orders_partitions: int) -> None:
        """Sends heartbeats until the members own everything.  Except in a share group, no two ever own the same."""
        total = self.base + self.reads_orders * orders_partitions

        def is_stable() -> bool:
            has_changed = self.heartbeat()
            owned = [element for member in self.members for element in member.owned]
            assert self.kind is ShareMember or len(owned) == len(set(owned)), f"{self.name}: owned twice: {owned}"
            return not has_changed and len(set(owned)) == total and self.describe()["group_state"] == "Stable"
        eventually(lambda: f"{self.name} is stable: {self.describe()}", is_stable, WAIT_SECONDS_MAX, pause=0.01)

    def begin_revocation(self) -> None:
        """Adds a member.  The others learn what to revoke, but do not report it yet."""
        newcomer = self.join()
        for member in self.members[:-1]:
            member.heartbeat()
        assert not newcomer.owned and self.describe()["group_state"] == "Reconciling", self.describe()


class Application:
    """All groups, and what the last broker said about them."""

    def __init__(self, client: Client) -> None:
        self.client, self.orders_partitions, self.last_seen = client, ORDERS_PARTITIONS, ""
        names = {"subscribed_topic_names": ["orders", "payments"]}
        self.stable = [
            Group(client, "consumers", ConsumerMember, OTHER_PARTITIONS, True, **names, rack_id="east"),
            Group(client, "pattern", ConsumerMember, OTHER_PARTITIONS, False, subscribed_topic_regex="pay.*"),
            Group(client, "mixed", ConsumerMember, OTHER_PARTITIONS, True, **names, server_assignor="range"),
            Group(client, "workers", ShareMember, OTHER_PARTITIONS, True, **names),
            Group(client, "streams", StreamsMember, TASKS, False, topology=TOPOLOGY,
                  client_tags=[{"key": "zone", "value": "a"}], user_endpoint={"host": "app.example", "port": 7000})]
        self.revoking = [Group(client, "revoking-consumers", ConsumerMember, OTHER_PARTITIONS, True, **names),
                         Group(client, "revoking-streams", StreamsMember, TASKS, False, topology=TOPOLOGY)]
        self.queue = ShareQueue(client, "workers", self._create_topics())
        for group in (*self.stable, *self.revoking):
            group.join()
        self.stable[0].join(instance_id="static")
        self.stable[2].classic.append(ClassicMember(client, "mixed"))

    def _create_topics(self) -> bytes:
        """Returns the id of `payments`."""
        created = self.client.must("CreateTopics", timeout_ms=30_000, topics=[
            {"name": name, "num_partitions": count, "replication_factor": 1}
            for name, count in (("orders", ORDERS_PARTITIONS), ("payments", OTHER_PARTITIONS))])
        topic_id = next(topic.topic_id for topic in created.topics if topic.name == "payments")
        self.client.must("FindCoordinator", coordinator_keys=["workers"])
        self.client.must("AlterShareGroupOffsets", group_id="workers", topics=[
            {"topic_name": "payments", "partitions": [{"partition_index": 0, "start_offset": 0}]}])
        return topic_id

    def seen(self) -> str:
        groups = [group.describe() for group in (*self.stable, *self.revoking)]
        offsets = self.client.must("OffsetFetch", 9, groups=[{"group_id": name, "topics": None}
                                                            for name in ("consumers", "streams")])
        return pprint.pformat([groups, in_order(offsets.groups), in_order(self.client.must("ListGroups").groups)])

    def expect_unchanged(self, when: str) -> None:
        lines = difflib.unified_diff(self.last_seen.splitlines(), self.seen().splitlines(), n=8, lineterm="")
        difference = "\n".join(lines)
        assert not difference, f"the groups differ {when}:\n{difference}"

    def wait_for_groups(self) -> None:
        """Just after loading a partition, Apache Kafka can report its groups as missing."""
        for group in (*self.stable, *self.revoking):
            self.client.until(lambda response: response.groups[0].error_code == "NONE", DESCRIBE[group.kind],
                              group_ids=[group.name])

    def take_over(self) -> None:
        self.expect_unchanged("after the start")
        self.queue.check_lag()
        for group in self.stable:
            assert not group.heartbeat(), f"{group.name} rebalances without a reason: {group.describe()}"
        self.commit()
        self.expect_unchanged("after a heartbeat of each member")

    def commit(self) -> None:
        """The offset is the member's epoch, so the commit after a start changes nothing."""
        for member in (self.stable[0].members[0], self.stable[-1].members[0]):
            self.client.must("OffsetCommit", 9, group_id=member.group, member_id=member.member_id,
                             generation_id_or_member_epoch=member.epoch, topics=[{"name": "payments", "partitions": [
                                 {"partition_index": 0, "committed_offset": member.epoch}]}])

    def change(self) -> None:
        self.settle()
        self.orders_partitions += 1
        self.client.must("CreatePartitions", timeout_ms=30_000,
                         topics=[{"name": "orders", "count": self.orders_partitions, "assignments": None}])
        for group in self.stable:
            group.join()
            if len(group.members) > 3:
                group.members.pop(-3).leave()
        for group in self.revoking:
            while len(group.members) > 1:
                group.members.pop(0).leave()
        self.settle()
        self.commit()
        for group in self.revoking:
            group.begin_revocation()

    def settle(self) -> None:
        for group in (*self.stable, *self.revoking):
            group.settle(self.orders_partitions)

    def delete_groups(self) -> None:
        """Leaves the tombstones of one group of each type.  The next broker creates the same groups again."""
        for model in (self.stable[1], self.stable[3], self.stable[4]):
            group = Group(self.client, f"deleted-{model.name}", model.kind, model.base, model.reads_orders,
                          **model.metadata)
            member = group.join()
            group.settle(self.orders_partitions)
            member.leave()
            self.client.must("DeleteGroups", groups_names=[group.name])

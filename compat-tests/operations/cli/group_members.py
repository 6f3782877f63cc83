"""One member of each type of group, which reads one topic.  Each step is a single request, so that nothing runs between."""

from typing import Any

from harness.group_messages import call, expect_no_error
from harness.schema_messages import ASSIGNMENT, SUBSCRIPTION, Codec

HEARTBEATS = {"consumer": ("ConsumerGroupHeartbeat", 1), "share": ("ShareGroupHeartbeat", 1), "streams": ("StreamsGroupHeartbeat", 0)}
SESSION_MS = 600_000
VERSION_0 = bytes(2)  # Precedes a subscription and an assignment.


class Member:
    """Is in the group `kind` after its first heartbeat.  `kind` is classic, consumer, share or streams."""

    def __init__(self, address: str, kind: str, topic: str, partitions: int) -> None:
        self.address, self.kind, self.topic, self.partitions = address, kind, topic, partitions
        self.id, self.epoch = "" if kind == "classic" else "member", 0

    def heartbeat(self) -> None:
        if self.kind != "classic":
            self.send_heartbeat()
        elif not self.id:
            self.join_and_sync()

    def leave(self) -> None:
        if self.kind == "classic":
            expect_no_error("LeaveGroup", call(self.address, "LeaveGroup", 0, group_id=self.kind, member_id=self.id))
        else:
            self.epoch = -1
            self.send_heartbeat()

    def join_and_sync(self) -> None:
        metadata = VERSION_0 + Codec(SUBSCRIPTION, 0).encode({"topics": [self.topic], "user_data": None})
        joined = call(self.address, "JoinGroup", 2, group_id=self.kind, session_timeout_ms=SESSION_MS, rebalance_timeout_ms=SESSION_MS,
                      protocol_type="consumer", protocols=[{"name": "range", "metadata": metadata}])
        self.id = expect_no_error("JoinGroup", joined).member_id
        assignment = VERSION_0 + Codec(ASSIGNMENT, 0).encode(
            {"assigned_partitions": [{"topic": self.topic, "partitions": range(self.partitions)}], "user_data": None})
        synced = call(self.address, "SyncGroup", 0, group_id=self.kind, generation_id=joined.generation_id, member_id=self.id,
                      assignments=[{"member_id": self.id, "assignment": assignment}])
        assert expect_no_error("SyncGroup", synced).assignment == assignment

    def send_heartbeat(self) -> None:
        response = call(self.address, *HEARTBEATS[self.kind], group_id=self.kind, member_id=self.id, member_epoch=self.epoch,
                        **(self.first_fields() if self.epoch == 0 else {}))
        self.epoch = expect_no_error(f"the heartbeat in the {self.kind} group ({response.error_message})", response).member_epoch

    def first_fields(self) -> dict[str, Any]:
        """Only the first heartbeat has the subscription and the empty assignment."""
        if self.kind == "share":
            return {"subscribed_topic_names": [self.topic]}
        if self.kind == "consumer":
            return {"rebalance_timeout_ms": SESSION_MS, "subscribed_topic_names": [self.topic], "topic_partitions": []}
        return {"rebalance_timeout_ms": SESSION_MS, "topology": {"subtopologies": [{"subtopology_id": "0", "source_topics": [self.topic]}]},
                "active_tasks": [], "standby_tasks": [], "warmup_tasks": [], "process_id": "process"}

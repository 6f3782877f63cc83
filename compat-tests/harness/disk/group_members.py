"""Members of consumer, share and streams groups that send each request themselves.  They outlive a broker."""

from typing import Any

from harness.schema_client import Client
from harness.schema_messages import Fields, subscription

TIMEOUT_MS = 600_000  # Longer than any test, so that only a request changes a group.
JOIN_EPOCH, LEAVE_EPOCH = 0, -1


class Member:
    """What the three protocols have in common.  `owned` has a (topic id or subtopology, partition) for each element."""

    heartbeat_api = ""

    def __init__(self, client: Client, group: str, member_id: str, **metadata: Any) -> None:
        self.client, self.group, self.member_id, self.metadata = client, group, member_id, metadata
        self.epoch = JOIN_EPOCH
        self.owned: set[tuple[Any, int]] = set()

    def heartbeat(self) -> bool:
        """Joins, or reports what the member owns.  Returns whether its epoch or assignment has changed."""
        before = self.epoch, self.owned
        fields = {**self.report(), **(self.join_fields() if self.epoch == JOIN_EPOCH else {})}
        response = self._send(self.epoch, fields)
        self.epoch = response.member_epoch
        self.accept(response)
        return (self.epoch, self.owned) != before

    def leave(self) -> None:
        self._send(LEAVE_EPOCH, {})

    def join_fields(self) -> dict[str, Any]:
        return self.metadata

    def report(self) -> dict[str, Any]:
        return {}

    def accept(self, response: Fields) -> None:
        if response.assignment is not None:
            self.owned = elements(response.assignment.topic_partitions, "topic_id")

    def _send(self, epoch: int, fields: dict[str, Any]) -> Fields:
        return self.client.must(self.heartbeat_api, group_id=self.group, member_id=self.member_id, member_epoch=epoch,
                                **fields)


def elements(rows: list[Fields], key: str) -> set[tuple[Any, int]]:
    return {(row[key], partition) for row in rows for partition in row.partitions}


def rows_of(owned: set[tuple[Any, int]], key: str) -> list[dict[str, Any]]:
    return [{key: name, "partitions": sorted(partition for other, partition in owned if other == name)}
            for name in {name for name, _ in owned}]


class ShareMember(Member):
    heartbeat_api = "ShareGroupHeartbeat"


class ConsumerMember(Member):
    heartbeat_api = "ConsumerGroupHeartbeat"

    def join_fields(self) -> dict[str, Any]:
        return {"rebalance_timeout_ms": TIMEOUT_MS, **self.metadata}

    def report(self) -> dict[str, Any]:
        return {"topic_partitions": rows_of(self.owned, "topic_id")}


class StreamsMember(Member):
    """`owned` has its active tasks."""

    heartbeat_api = "StreamsGroupHeartbeat"

    def __init__(self, client: Client, group: str, member_id: str, **metadata: Any) -> None:
        super().__init__(client, group, member_id, **metadata)
        self.passive: dict[str, list[Fields]] = {"standby_tasks": [], "warmup_tasks": []}

    def join_fields(self) -> dict[str, Any]:
        return {"rebalance_timeout_ms": TIMEOUT_MS, "process_id": self.member_id, **self.metadata}

    def report(self) -> dict[str, Any]:
        return {"active_tasks": rows_of(self.owned, "subtopology_id"), **self.passive}

    def accept(self, response: Fields) -> None:
        if response.active_tasks is not None:
            self.owned = elements(response.active_tasks, "subtopology_id")
            self.passive = {name: response[name] for name in self.passive}


class ClassicMember:
    """A member of the classic protocol in a consumer group.  It subscribes to nothing, so it never has to revoke."""

    def __init__(self, client: Client, group: str) -> None:
        self.client, self.group, self.member_id, self.generation = client, group, "", -1

    def heartbeat(self) -> bool:
        """Joins if the coordinator asks for it.  Returns whether it did."""
        if self.member_id:
            error = self.client.call("Heartbeat", **self._identity()).error_code
            if error == "NONE":
                return False
            assert error == "REBALANCE_IN_PROGRESS", f"Heartbeat in {self.group}: {error}"
        joined = self.client.must("JoinGroup", 3, group_id=self.group, member_id=self.member_id,
                                  session_timeout_ms=TIMEOUT_MS, rebalance_timeout_ms=TIMEOUT_MS,
                                  protocol_type="consumer", protocols=[{"name": "range", "metadata": subscription([])}])
        self.member_id, self.generation = joined.member_id, joined.generation_id
        self.client.must("SyncGroup", 3, **self._identity())
        return True

    def _identity(self) -> dict[str, Any]:
        return {"group_id": self.group, "member_id": self.member_id, "generation_id": self.generation}

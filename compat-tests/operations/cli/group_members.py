"""One member of each type of group, which reads one topic.  Each step is a single request, so that nothing runs between."""

import struct

from harness.group_messages import call, call_flexible, compact, expect_no_error, sized
from harness.kafka_messages import string

JOIN_GROUP, LEAVE_GROUP, SYNC_GROUP = 11, 13, 14
HEARTBEATS = {"consumer": (68, 1), "share": (76, 1), "streams": (88, 0)}  # API key and version.
SESSION_MS = 600_000
NULL, EMPTY, ONE, NO_TAGS, NULL_STRUCT, STRUCT = b"\0", b"\1", b"\2", b"\0", b"\xff", b"\1"


def with_size(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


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
            expect_no_error("LeaveGroup", call(self.address, LEAVE_GROUP, 0, string(self.kind) + string(self.id)).take("h"))
        else:
            self.epoch = -1
            self.send_heartbeat()

    def join_and_sync(self) -> None:
        topics = struct.pack(">hi", 0, 1) + string(self.topic)
        protocols = struct.pack(">i", 1) + string("range") + with_size(topics + struct.pack(">i", -1))
        body = string(self.kind) + struct.pack(">ii", SESSION_MS, SESSION_MS) + string("") + string("consumer") + protocols
        joined = call(self.address, JOIN_GROUP, 2, body)
        _, error, generation = joined.take("ihi")
        expect_no_error("JoinGroup", error)
        _, _, self.id = joined.string(), joined.string(), joined.string()
        assignment = topics + struct.pack(f">{self.partitions + 2}i", self.partitions, *range(self.partitions), -1)
        body = string(self.kind) + struct.pack(">i", generation) + string(self.id)
        synced = call(self.address, SYNC_GROUP, 0, body + struct.pack(">i", 1) + string(self.id) + with_size(assignment))
        expect_no_error("SyncGroup", synced.take("h"))
        assert sized(synced) == assignment

    def send_heartbeat(self) -> None:
        body = compact(self.kind) + compact(self.id) + struct.pack(">i", self.epoch) + self.fields()
        response = call_flexible(self.address, *HEARTBEATS[self.kind], body)
        error, message = response.take("h"), response.compact_string()
        expect_no_error(f"the heartbeat in the {self.kind} group ({message})", error)
        _, self.epoch = response.compact_string(), response.take("i")

    def fields(self) -> bytes:
        """Returns what follows the epoch.  Only the first heartbeat has the subscription and the empty assignment."""
        is_joining = self.epoch == 0
        topics = ONE + compact(self.topic)
        timeout = struct.pack(">i", SESSION_MS if is_joining else -1)
        if self.kind == "share":
            return NULL + (topics if is_joining else NULL)
        if self.kind == "consumer":
            return NULL * 2 + timeout + (topics + NULL * 2 + EMPTY if is_joining else NULL * 4)
        topology = STRUCT + struct.pack(">i", 0) + ONE + compact("0") + topics + EMPTY * 5 + NO_TAGS * 2
        state = topology + EMPTY * 3 + compact("process") if is_joining else NULL_STRUCT + NULL * 4
        return struct.pack(">i", 0) + NULL * 2 + timeout + state + NULL_STRUCT + NULL * 3 + b"\0"

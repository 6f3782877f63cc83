"""ListOffsets 0, OffsetCommit 0-1 and OffsetFetch 0."""

import os
import tempfile
import time
from typing import Any

from harness.polling import eventually
from protocol.old_versions.fetch_cases import transact
from harness.old_versions.records import TIME, batch
from harness.old_versions.session import EARLIEST, LATEST, Session, new_topic

FUTURE = 1 << 60


def listed(topic: str, timestamp: int, count: int = 10, partition: int = 0) -> dict[str, Any]:
    return {"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp, "max_num_offsets": count}]}


def time_between_writes() -> int:
    """Returns a time that is after the modification time of each earlier write, and before that of each later one."""
    def file_time_ms() -> int:
        with tempfile.TemporaryFile() as file:
            return os.fstat(file.fileno()).st_mtime_ns // 1_000_000

    chosen = int(time.time() * 1000) + 1
    eventually("the clock of files advances", lambda: file_time_ms() > chosen)
    return chosen


def list_offsets(session: Session) -> None:
    def steps(state: str, topic: str, times: dict[str, int]) -> None:
        for name, timestamp in times.items():
            for count in (1, 10):
                session.step(f"{state}, {name}, at most {count}", "ListOffsets", 0, replica_id=-1, topics=[listed(topic, timestamp, count)])

    session.create(new_topic("segments", {"segment.ms": 1000}), new_topic("unstable"))
    times = {"latest": LATEST, "earliest": EARLIEST, "the time 0": 0, "a future time": FUTURE}
    steps("empty", "segments", times)
    segments = [batch([(None, b"v")] * 3, timestamp=TIME + 5000 * index) for index in range(4)]
    session.append("segments", *segments[:3])
    between = time_between_writes()
    session.append("segments", segments[3])
    steps("segments at 0, 3, 6 and 9", "segments", {
        **times, "the time of the last record": TIME + 20_000, "before the last write": between,
        **{f"the time {special}": special for special in (-3, -4, -5, -6)}})
    for count in (-1, 0, 2, (1 << 31) - 1):
        session.step(f"at most {count}", "ListOffsets", 0, replica_id=-1, topics=[listed("segments", LATEST, count)])
    session.step("earliest, at most 0", "ListOffsets", 0, replica_id=-1, topics=[listed("segments", EARLIEST, 0)])
    session.must("DeleteRecords", 1, topics=[{"name": "segments", "partitions": [{"partition_index": 0, "offset": 1}]}], timeout_ms=30_000)
    steps("the log starts at 1", "segments", times)
    transact(session, "unstable", "unstable", [b"open"], None)
    steps("an open transaction", "unstable", {"latest": LATEST})
    for label, topics in {"an unknown topic": [listed("missing", LATEST)], "an unknown partition": [listed("segments", LATEST, 1, 1)],
                          "a partition twice": [listed("segments", LATEST, 1), listed("segments", EARLIEST, 2)], "no topics": []}.items():
        session.step(label, "ListOffsets", 0, replica_id=-1, topics=topics)
    for replica in (-2, 0):
        session.step(f"the replica id {replica}", "ListOffsets", 0, replica_id=replica, topics=[listed("segments", LATEST)])


def committed(topic: str, offset: int, partition: int = 0, **more: Any) -> dict[str, Any]:
    return {"name": topic, "partitions": [{"partition_index": partition, "committed_offset": offset, **more}]}


def commits(session: Session) -> None:
    def commit(label: str, version: int, *topics: dict[str, Any], group: str = "simple", **more: Any) -> None:
        session.step(label, "OffsetCommit", version, group_id=group, topics=list(topics), **more)
        session.step(f"after v{version}, {label}", "OffsetFetch", 5, group_id=group, topics=asked)

    session.create(new_topic("commits", partitions=2))
    asked = [{"name": "commits", "partition_indexes": [0, 1]}]
    commit("a commit", 0, committed("commits", 1))
    commit("an unknown topic", 0, committed("missing", 1), committed("commits", 1))
    commit("the time -1", 1, committed("commits", 2, committed_metadata="note"))
    commit("two times", 1, committed("commits", 3, commit_timestamp=TIME), committed("commits", 4, 1, commit_timestamp=FUTURE))
    commit("null metadata", 1, committed("commits", 5, committed_metadata=None))
    commit("long metadata", 1, committed("commits", 6, committed_metadata="m" * 5000))
    commit("an unknown topic", 1, committed("missing", 7), committed("commits", 7))
    commit("an unknown partition", 1, committed("commits", 8, 2))
    commit("an unknown member", 1, committed("commits", 9), generation_id_or_member_epoch=1, member_id="unknown")
    commit("an unknown group", 1, committed("commits", 9), group="unknown", generation_id_or_member_epoch=1, member_id="unknown")
    commit("an empty group id", 1, committed("commits", 10), group="")
    for label, topics in {"committed offsets": asked, "an unknown topic": [{"name": "missing", "partition_indexes": [0]}],
                          "no topics": []}.items():
        response = session.step(label, "OffsetFetch", 0, group_id="simple", topics=topics)
        for topic in response.topics if response else ():
            topic.partitions.sort(key=lambda one: one.partition_index)  # Kafka has the order of a hash table.

    member = session.must("JoinGroup", 0, group_id="joined", session_timeout_ms=60_000, protocol_type="old", protocols=[{"name": "any"}])
    session.must("SyncGroup", 0, group_id="joined", generation_id=member.generation_id, member_id=member.member_id)
    for label, generation, name in (("a member", member.generation_id, member.member_id), ("a wrong generation", 7, member.member_id),
                                    ("no member", -1, "")):
        commit(label, 1, committed("commits", 20 + generation), group="joined", generation_id_or_member_epoch=generation, member_id=name)


def expiry_of_commits(session: Session) -> None:
    """The retention of an offset starts at its commit time."""
    def offsets() -> list[int]:
        response = session.must("OffsetFetch", 5, group_id="expiry", topics=[{"name": "expiry", "partition_indexes": [0, 1, 2]}])
        return [one.committed_offset for one in response.topics[0].partitions]

    session.create(new_topic("expiry", partitions=3))
    topics = [committed("expiry", 5, partition, commit_timestamp=timestamp) for partition, timestamp in enumerate((-1, TIME, 1000))]
    session.must("OffsetCommit", 1, group_id="expiry", topics=topics)
    eventually("the offset with a commit time of 1970 expires", lambda: offsets()[2] == -1)
    session.note("OffsetCommit v1: the offsets that remain", offsets())


CASES = [list_offsets, commits, expiry_of_commits]

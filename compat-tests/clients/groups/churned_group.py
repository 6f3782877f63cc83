"""One group of a run: the members that it should have, and what its coordinator says of it."""

import dataclasses
import itertools
import random
from collections.abc import Sequence

from clients.groups.group_checker import GroupChecker
from clients.groups.group_history import NONE, History
from clients.groups.member_hosts import Host
from clients.groups.topic_records import leaders_of, read_topic
from harness import group_messages
from harness.cluster.cluster import Cluster
from harness.cursor import Cursor
from harness.kafka_messages import LATEST, offset_at
from harness.raw_connection import RawConnection

TOPIC = "numbers"
DEAD_LETTER_TOPIC = "dlq.numbers"
OFFSET_COMMIT_KEY = b"\0\1"


@dataclasses.dataclass(frozen=True)
class Member:
    name: str
    protocol: str
    host: Host


class ChurnedGroup:
    """New members take `protocols` in turn.  The methods that ask the cluster raise OSError if it cannot respond now."""

    def __init__(self, name: str, protocol: str, hosts: Sequence[Host], partitions: int, cluster: Cluster, history: History) -> None:
        self.name, self.hosts, self.partitions, self.cluster, self.history = name, hosts, partitions, cluster, history
        self.is_share_group = protocol == "share"
        self.protocols = itertools.cycle([protocol])
        self.checker = GroupChecker(name, partitions)
        self.members: list[Member] = []
        self.joins = 0
        self.members_max = 0

    def members_on(self, host: Host) -> list[Member]:
        return [member for member in self.members if member.host is host]

    def join(self) -> None:
        """Adds a member to the running host that has the fewest."""
        host = min((host for host in self.hosts if not host.is_paused), key=lambda host: len(self.members_on(host)))
        self.joins += 1
        member = Member(f"{self.name}.{self.joins}.{host.client}", next(self.protocols), host)
        host.send("join", member.name, self.name, member.protocol)
        self.members.append(member)
        self.members_max = max(self.members_max, len(self.members))

    def leave(self, member: Member) -> None:
        member.host.send("leave", member.name)
        self.members.remove(member)

    def resize(self, count: int, source: random.Random) -> None:
        while len(self.members) < count:
            self.join()
        while len(self.members) > count:
            self.leave(source.choice([member for member in self.members if not member.host.is_paused]))

    def note_for_members_on(self, host: Host, event: str) -> None:
        for member in self.members_on(host):
            self.history.write(event, self.name, member.name)

    def coordinator(self) -> str:
        return group_messages.coordinator_of(random.choice([node for node in self.cluster.nodes if node.process]).address, self.name)

    def why_unstable(self) -> str | None:
        """Paused members must have been removed."""
        members = [member for member in self.members if not member.host.is_paused]
        if self.is_share_group:
            group_type, description = "share", group_messages.describe_new_group(self.coordinator(), self.name, "share")
        else:
            group_type = "consumer" if any(member.protocol == "consumer" for member in members) else "classic"
            description = group_messages.describe_consumers(self.coordinator(), self.name)
        return self.checker.why_unstable(description, group_type, {member.name for member in members})

    def observe_offsets(self) -> dict[int, tuple[int, int | None]]:
        """Adds the offsets to the history.  Returns them with the lag, which only a share partition has."""
        arguments = self.coordinator(), self.name, TOPIC, self.partitions
        self.history.write("observing", self.name, NONE)
        offsets: dict[int, tuple[int, int | None]] = dict(group_messages.share_offsets(*arguments)) if self.is_share_group else {
            partition: (offset, None) for partition, offset in group_messages.committed_offsets(*arguments).items()}
        for partition, (offset, _) in offsets.items():
            self.history.write("observed", self.name, NONE, partition, offset)
        return offsets

    def why_behind(self) -> str | None:
        """Returns None if the group has committed or acknowledged the whole topic."""
        offsets = self.observe_offsets()
        for partition, leader in enumerate(leaders_of(self.cluster, TOPIC)):
            with RawConnection(leader) as connection:
                error, end = offset_at(connection, TOPIC, partition, LATEST)
            offset, lag = offsets.get(partition, (-1, None))
            if error != 0 or (lag != 0 and max(offset, 0) != end):
                return f"partition {partition} ends at {end}, but the group is at {offset} with the lag {lag}"
        if self.is_share_group and (missing := self.checker.rejected_in_steps.keys() - {one[:2] for one in self.dead_letters()}):
            return f"the dead letters of {sorted(missing)[:10]} are missing"
        return None

    def dead_letters(self) -> list[tuple[int, ...]]:
        """Returns the partition, the offset and the value of each."""
        records = read_topic(self.cluster, DEAD_LETTER_TOPIC)
        for record in records:
            source = record.headers["__dlq.errors.topic"], record.headers["__dlq.errors.group"]
            assert source == (TOPIC.encode(), self.name.encode()), record
        return [tuple(int(part or -1) for part in (headers["__dlq.errors.partition"], headers["__dlq.errors.offset"], value))
                for _, value, headers in records]

    def stored_commits(self) -> list[tuple[int, ...]]:
        """Returns the partition and the offset of each commit.  A deleted offset is -1."""
        commits: list[tuple[int, ...]] = []
        for key, value, _ in read_topic(self.cluster, "__consumer_offsets"):
            if key and key.startswith(OFFSET_COMMIT_KEY) and (cursor := Cursor(key[2:])).string() == self.name:
                cursor.string()
                commits.append((cursor.take("i"), Cursor(value).take("hq")[1] if value else -1))
        return commits

    def add_logs_to_history(self) -> None:
        event, rows = ("dead_letter", self.dead_letters()) if self.is_share_group else ("stored", self.stored_commits())
        assert rows, f"{self.name} has no {event} record"
        for numbers in rows:
            self.history.write(event, self.name, NONE, *numbers)

    def summary(self) -> str:
        counts, checker = self.checker.counts, self.checker
        text = (f"{self.name}: {self.joins} members, up to {self.members_max} at once; {len(checker.processed)} records, "
                f"{counts['processed'] - len(checker.processed)} processed again; ")
        if self.is_share_group:
            return text + (f"{len(checker.acknowledged_by)} acknowledgements compared; {len(checker.dead_letters)} dead letters, "
                           f"{counts['repeated dead letter']} repeated after a failover")
        return text + f"{counts['stored']} commits; {counts['lost without a pause']} assignments lost without a pause"

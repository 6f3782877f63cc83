"""Judges the history of one group (group_history.py).  It does no I/O."""

import collections

from clients.groups.group_history import NONE, Event
from harness.group_messages import Description

Place = tuple[int, int]  # Partition and offset.
NEVER = -2  # A step so early that it is not recent in any run.


class GroupChecker:
    """Takes the events in their order.  `faults` has what is wrong so far, and finish() adds what is missing."""

    def __init__(self, group: str, partitions: int) -> None:
        self.group, self.partitions = group, partitions
        self.faults: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()
        self.step = 0
        self.owned: dict[str, set[int]] = collections.defaultdict(set)
        # (partition, owner): the member that got the partition while that owner still had it.
        self.overlaps: dict[tuple[int, str], str] = {}
        self.delayed_in_step: dict[str, int] = {}
        self.failover_steps: set[int] = set()
        self.produced: dict[Place, int] = {}
        self.processed: dict[Place, int] = {}
        self.highest: dict[int, int] = {}  # The highest confirmed or observed offset.
        self.floor: dict[int, int] = {}  # `highest` when the current observation began.
        self.stored: dict[int, int] = {}
        self.acknowledged_by: dict[Place, str] = {}
        self.rejected_in_steps: dict[Place, set[int]] = collections.defaultdict(set)
        self.dead_letters: collections.Counter[Place] = collections.Counter()

    def take(self, event: Event) -> None:
        if event.group in (self.group, NONE):
            self.counts[event.name] += 1
            getattr(self, f"_{event.name}")(event.member, *event.numbers)

    def why_unstable(self, description: Description, group_type: str, members: set[str]) -> str | None:
        """Returns None if exactly `members` have all partitions, and they and the coordinator agree who has which.

        Only members of a share group may have the same partition.  They cannot tell their assignment.
        """
        if (description.type, description.state) != (group_type, "Stable"):
            return f"it is a {description.type} group in the state {description.state}, not a stable {group_type} group"
        if (names := sorted(name for name, _ in description.members)) != sorted(members):
            return f"its members are {names}, not {sorted(members)}"
        owners = collections.Counter(partition for _, partitions in description.members for partition in partitions)
        if set(owners) != set(range(self.partitions)):
            return f"only the partitions {sorted(owners)} are assigned"
        if group_type == "share":
            return next((f"{name} has no partition" for name, partitions in description.members if not partitions), None)
        if owners.total() != self.partitions:
            return f"partition {owners.most_common(1)[0][0]} is assigned more than once"
        return next((f"{name} has {sorted(self.owned[name])}, but was assigned {sorted(partitions)}"
                     for name, partitions in description.members if self.owned[name] != partitions), None)

    def finish(self) -> list[str]:
        """Returns all faults.  Call it once, after the group has read everything."""
        for (partition, owner), other in self.overlaps.items():
            self.faults.append(f"{owner} and {other} still both have partition {partition}")
        for place, value in self.produced.items():
            if self.processed.get(place) != value:
                self.faults.append(f"record {place} with the value {value} was never processed")
        for place in self.rejected_in_steps.keys() - self.dead_letters.keys():
            self.faults.append(f"rejected record {place} is not in the dead-letter topic")
        return self.faults

    def _was_delayed(self, member: str) -> bool:
        """A member that was paused or stalled in this step or the one before may act on what is no longer its own."""
        return self.step - self.delayed_in_step.get(member, NEVER) <= 1

    def _assigned(self, member: str, *partitions: int) -> None:
        for owner, owned in self.owned.items():
            if owner != member and not self._was_delayed(owner) and not self._was_delayed(member):
                self.overlaps |= {(partition, owner): member for partition in owned.intersection(partitions)}
        self.owned[member].update(partitions)

    def _revoked(self, member: str, *partitions: int) -> None:
        for partition in partitions:
            if other := self.overlaps.pop((partition, member), None):
                self.faults.append(f"{other} got partition {partition} before {member} had given it up")
        self.owned[member].difference_update(partitions)

    def _lost(self, member: str, *partitions: int) -> None:
        """The member was removed from the group before it learned of it, so an overlap is as the protocol has it."""
        self.overlaps = {(partition, owner): other for (partition, owner), other in self.overlaps.items()
                         if partition not in partitions or member not in (owner, other)}
        self.owned[member].difference_update(partitions)
        self.counts["lost without a pause"] += bool(partitions) and not self._was_delayed(member)

    def _left(self, member: str) -> None:
        self._revoked(member, *self.owned[member])

    def _crashed(self, member: str) -> None:
        self._lost(member, *self.owned[member])

    def _failed(self, member: str) -> None:
        self.faults.append(f"{member} ended with an error")

    def _paused(self, member: str) -> None:
        self.delayed_in_step[member] = self.step

    _stalled = _paused

    def _failover(self, _: str) -> None:
        self.failover_steps.add(self.step)

    def _stable(self, _: str) -> None:
        self.step += 1

    def _produced(self, _: str, partition: int, offset: int, value: int) -> None:
        self.produced[partition, offset] = value

    def _processed(self, member: str, partition: int, offset: int, value: int) -> None:
        if self.processed.setdefault((partition, offset), value) != value:
            self.faults.append(f"{member} read another value at {(partition, offset)} than an earlier member")

    def _committed(self, _: str, partition: int, offset: int) -> None:
        self.highest[partition] = max(offset, self.highest.get(partition, -1))

    def _observing(self, _: str) -> None:
        self.floor = dict(self.highest)

    def _observed(self, _: str, partition: int, offset: int) -> None:
        if offset < self.floor.get(partition, -1):
            self.faults.append(f"the offset of partition {partition} moved back from {self.floor[partition]} to {offset}")
        self._committed(NONE, partition, offset)

    def _stored(self, _: str, partition: int, offset: int) -> None:
        if offset < self.stored.get(partition, -1):
            self.faults.append(f"partition {partition} has a commit of {offset} after one of {self.stored[partition]}")
        self.stored[partition] = offset

    def _acknowledged(self, member: str, partition: int, offset: int) -> None:
        """A broker confirms a late acknowledgement of a record below the start offset, so delayed members do not count."""
        if self._was_delayed(member):
            return
        if earlier := self.acknowledged_by.get((partition, offset)):
            self.faults.append(f"record {(partition, offset)} was acknowledged by {earlier} and again by {member}")
        self.acknowledged_by[partition, offset] = member

    def _rejected(self, _: str, partition: int, offset: int) -> None:
        self.rejected_in_steps[partition, offset].add(self.step)

    def _dead_letter(self, _: str, partition: int, offset: int, value: int) -> None:
        """A new leader repeats a write that the old one had not recorded as done (KIP-1191)."""
        place = partition, offset
        self.dead_letters[place] += 1
        if place not in self.rejected_in_steps:
            self.faults.append(f"record {place} is in the dead-letter topic, but was not rejected")
        elif value != self.processed.get(place):
            self.faults.append(f"the dead letter of record {place} has the value {value}")
        elif self.dead_letters[place] > 1:
            self.counts["repeated dead letter"] += 1
            if not any({step, step + 1} & self.failover_steps for step in self.rejected_in_steps[place]):
                self.faults.append(f"record {place} is in the dead-letter topic more than once")

"""The history of a run: one file to which all processes append, a line with each write, so its order is the real one.

A line is `EVENT GROUP MEMBER NUMBER...`, with `-` for no group or no member.

  written by a member
    assigned, revoked, lost PARTITION...   from inside the rebalance callback
    processed PARTITION OFFSET VALUE
    committed PARTITION OFFSET             after the broker has confirmed it
    rejected PARTITION OFFSET              before the acknowledgement is sent
    acknowledged PARTITION OFFSET          after the broker has confirmed an accept or a reject
    stalled                                it was so slow that its acquisition locks may have expired
    left, failed
  written by the test
    produced PARTITION OFFSET VALUE        after the broker has confirmed it
    paused                                 before SIGSTOP or SIGKILL
    crashed
    failover                               before a node is killed or leaders are moved
    stable                                 the end of a step
    observing                              before offsets are requested
    observed PARTITION OFFSET              a committed offset, or the start offset of a share partition
    stored PARTITION OFFSET                a commit in __consumer_offsets, in the order of that log
    dead_letter PARTITION OFFSET VALUE     a record of the dead-letter topic, and where it came from
"""

import os
import pathlib
import typing

NONE = "-"


class Event(typing.NamedTuple):
    name: str
    group: str
    member: str
    numbers: tuple[int, ...]

    @staticmethod
    def parse(line: str) -> "Event":
        name, group, member, *numbers = line.split()
        return Event(name, group, member, tuple(map(int, numbers)))


class History:
    """Any thread may write.  One thread reads."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND)
        self.read_bytes = 0

    def write(self, name: str, group: str, member: str, *numbers: int) -> None:
        os.write(self.descriptor, " ".join([name, group, member, *map(str, numbers)]).encode() + b"\n")

    def read_new(self) -> list[Event]:
        """Returns the complete lines that no earlier call has returned."""
        data = os.pread(self.descriptor, os.fstat(self.descriptor).st_size - self.read_bytes, self.read_bytes)
        data = data[:data.rfind(b"\n") + 1]
        self.read_bytes += len(data)
        return [Event.parse(line) for line in data.decode().splitlines()]

    def close(self) -> None:
        os.close(self.descriptor)

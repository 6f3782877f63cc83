"""A source whose internal topics a test can deny or block, and whose passes of the link's state it can count."""

import contextlib
import threading
from collections.abc import Iterator
from typing import Any

from harness import share_member
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.links import Linked
from harness.polling import eventually
from harness.schema_messages import Fields
from operations.links.scripted_clients import GROUP, GROUP_SETTINGS, ask
from operations.links.source_front import SourceFront

OFFSETS, SHARES, TRANSACTIONS = STATE_TOPICS = "__consumer_offsets", "__share_group_state", "__transaction_state"
FAST = {"refresh.interval.ms": "100"}


class StateFront(SourceFront):
    """Fetch fails for the topics in `denied`.  While `flowing` is clear, it hangs for the internal topics."""

    def __init__(self, source: Side) -> None:
        super().__init__(source)
        self.denied: set[str] = set()
        self.passes = 0
        self.flowing, self.has_hung = threading.Event(), threading.Event()
        self.flowing.set()
        self.edits |= {"Metadata": self._count, "Fetch": self._restrict}

    def _count(self, request: Fields, _: Fields) -> None:
        self.passes += tuple(topic.name for topic in request.topics or []) == STATE_TOPICS

    def _restrict(self, _: Fields, response: Fields) -> None:
        for topic in response.responses:
            if topic.get("topic") in STATE_TOPICS and not self.flowing.is_set():
                self.has_hung.set()
                self.flowing.wait()
            for partition in topic.partitions if topic.get("topic") in self.denied else []:
                partition.update(error_code="TOPIC_AUTHORIZATION_FAILED", records=b"")

    def await_pass(self) -> None:
        """Blocks until a pass has begun and has been saved."""
        wanted = self.passes + 2
        eventually("the link reads the state", lambda: self.passes >= wanted, SECONDS_MAX, 0.02)


@contextlib.contextmanager
def linked_through_front(**arguments: Any) -> Iterator[tuple[Linked, StateFront]]:
    """The source has ten records in the topic `input`."""
    linked = Linked(**{"source_settings": GROUP_SETTINGS, "destination_settings": GROUP_SETTINGS, **arguments})
    front = StateFront(linked.source)
    with front, linked:
        linked.source.create_topic("input")
        linked.source.produce("input", [b"value"] * 10)
        yield linked, front


def release_second_of_three(side: Side, topic_id: bytes) -> None:
    """Accepts the offsets 0 and 2 in the group `share`.  A new start offset is stored with the next acknowledgement."""
    reader = share_member.Member(side.bootstrap, "share", topic_id, "one")
    reader.fetch(3)
    reader.acknowledge(0, [share_member.ACCEPT])
    reader.acknowledge(1, [share_member.RELEASE, share_member.ACCEPT])
    group, = ask(side, "share", GROUP, "DescribeShareGroupOffsets", 0, groups=[{"group_id": "share", "topics": None}]).groups
    assert group.topics[0].partitions[0].start_offset == 1, group


def await_problem(linked: Linked, text: str) -> None:
    linked.wait_for_status(lambda status: any(text in problem for problem in status["problems"]), text)

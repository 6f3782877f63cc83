#!/usr/bin/env python3
# test compat/links/clients tier=first seconds=900
"""librdkafka clients do not notice a switch between two Muir clusters, and the checks find damage in their history."""

import unittest

from harness.history.history import FINAL, Event
from operations.links.load.client_load import LIGHT, ClientLoad
from operations.links.load.load_checks import complaints, without_allowed_repeats
from operations.links.load.switch_run import NEW_GROUPS, clusters, switch_unnoticed

MEMBER, PRODUCER = "rdkafka-member-classic", "rdkafka-idempotent"


class SwitchedHistory(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        with clusters("muir") as linked:
            load = ClientLoad(linked, LIGHT + NEW_GROUPS)
            load.start()
            linked.create()
            cls.events = switch_unnoticed(linked, load)

    def first(self, op: str, **fields: object) -> Event:
        return next(event for event in self.events if event["op"] == op and fields.items() <= event.items())

    def assert_found(self, text: str, *added: Event, removed: Event | None = None) -> None:
        events = [event for event in self.events if event is not removed] + [event | {"at": self.events[-1]["at"]} for event in added]
        self.assertIn(text, "\n".join(complaints(without_allowed_repeats(events))))

    def test_a_lost_record_is_found(self) -> None:
        self.assert_found("lost write", removed=self.first("poll", reader=FINAL, value=f"{PRODUCER}:1.0"))

    def test_a_doubled_record_is_found(self) -> None:
        self.assert_found("duplicate", self.first("poll", reader=FINAL) | {"offset": 1 << 30})

    def test_a_reordered_record_is_found(self) -> None:
        sent = self.first("send", who=PRODUCER)
        self.assert_found("send order", sent, removed=sent)

    def test_a_failed_write_is_found(self) -> None:
        self.assert_found("never acknowledged", removed=self.first("ok", who=PRODUCER))

    def test_a_lost_commit_of_a_member_is_found(self) -> None:
        self.assert_found("poll order", self.first("assigned", who=MEMBER), self.first("poll", who=MEMBER))

    def test_a_lost_offset_of_the_open_transaction_is_found(self) -> None:
        self.assert_found("group offset", self.first("fetched", group="rdkafka-spanning-commit", offset=1) | {"offset": -1})

    def test_a_lost_acknowledgement_of_a_share_group_is_found(self) -> None:
        self.assert_found("after it was accepted", self.first("accepted") | {"op": "shared"})

    def test_wrong_outputs_of_streams_are_found(self) -> None:
        counted = {"op": "counted", "who": "java-streams-classic", "run": "1", "count": 1, "value": f"{PRODUCER}:1.0"}
        self.assert_found("twice", counted, counted | {"count": 2})
        self.assert_found("the number 1 after 1", counted, counted | {"value": f"{PRODUCER}:1.1"})
        self.assert_found("not committed", counted | {"value": self.first("send", who="rdkafka-spanning-abort")["value"]})


if __name__ == "__main__":
    unittest.main()

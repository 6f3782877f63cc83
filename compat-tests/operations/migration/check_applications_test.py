#!/usr/bin/env python3
# test compat/migration/checker tier=deep seconds=60
"""A right history passes check_applications.py, and each wrong one gets the complaint for its fault."""

import unittest

from operations.migration.check_applications import GROUPS, READERS, SHARE, STREAMS, Event, complaints, longest_pauses


def poll(reader: str, offset: int, number: int | None = None) -> Event:
    return {"op": "poll", "reader": reader, "partition": 0, "offset": offset, "value": f"0:{offset if number is None else number}"}


def commit(reader: str, offset: int) -> Event:
    return {"op": "commit", "reader": reader, "partition": 0, "offset": offset}


def ok(offset: int, number: int) -> Event:
    return {"op": "ok", "partition": 0, "offset": offset, "value": f"0:{number}"}


def kinds_of_complaints(reader: str, *events: Event) -> set[str]:
    """Three records are acknowledged.  `reader` has `events`, and the others read everything in order."""
    others = [poll(other, offset) for other in READERS if other != reader for offset in range(3)]
    history = [{**event, "at": at} for at, event in enumerate([*(ok(offset, offset) for offset in range(3)), *others, *events])]
    return {complaint.partition(":")[0] for complaint in complaints(history)}


def polls(reader: str, *offsets: int) -> list[Event]:
    return [poll(reader, offset) for offset in offsets]


class Checker(unittest.TestCase):
    def test_a_right_history_passes(self) -> None:
        self.assertEqual(kinds_of_complaints("nobody"), set())

    def test_each_reader_has_to_get_every_record(self) -> None:
        for reader in READERS:
            self.assertEqual(kinds_of_complaints(reader, *polls(reader, 0, 1)), {"lost"})

    def test_a_group_may_repeat_only_what_it_has_not_committed(self) -> None:
        for group in GROUPS:
            self.assertEqual(kinds_of_complaints(group, *polls(group, 0, 1), commit(group, 1), *polls(group, 1, 2)), set())
            self.assertEqual(kinds_of_complaints(group, *polls(group, 0, 1), commit(group, 2), *polls(group, 1, 2)), {"duplicate"})

    def test_only_a_share_group_may_change_the_order(self) -> None:
        for reader in READERS:
            self.assertEqual("skipped" in kinds_of_complaints(reader, *polls(reader, 0, 2, 1)), reader != SHARE)

    def test_a_share_group_may_repeat_only_what_it_has_not_accepted(self) -> None:
        accepted = {"op": "accepted", "partition": 0, "offset": 1}
        self.assertEqual(kinds_of_complaints(SHARE, *polls(SHARE, 0, 1, 2, 1), accepted), set())
        self.assertEqual(kinds_of_complaints(SHARE, *polls(SHARE, 0, 1, 2), accepted, poll(SHARE, 1)), {"duplicate"})

    def test_streams_counts_and_writes_each_record_once(self) -> None:
        self.assertEqual(kinds_of_complaints(STREAMS, *polls(STREAMS, 0, 1, 1, 2)), {"duplicate"})
        self.assertEqual(kinds_of_complaints(STREAMS, *polls(STREAMS, 0, 1, 2), poll(STREAMS, 3, number=2)), {"misplaced"})

    def test_a_record_that_is_stored_twice_is_misplaced(self) -> None:
        self.assertEqual(kinds_of_complaints("nobody", ok(3, number=2)), {"misplaced"})

    def test_failures_of_clients_are_complaints(self) -> None:
        self.assertEqual(kinds_of_complaints("nobody", {"op": "evicted", "reader": "classic"}, {"op": "broken", "who": "a", "why": "b"}),
                         {"evicted", "broken"})

    def test_a_pause_belongs_to_the_period_in_which_it_ends(self) -> None:
        events = [{**ok(0, 0), "at": seconds * 10**9} for seconds in (1, 2, 7, 9)]
        self.assertEqual([longest_pauses(events, begin * 10**9, end * 10**9)[0] for begin, end in ((0, 5), (5, 8), (8, 10))], [1, 5, 2])


if __name__ == "__main__":
    unittest.main()

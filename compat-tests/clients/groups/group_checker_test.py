#!/usr/bin/env python3
# test compat/groups/checker tier=deep seconds=60
"""The checker finds each fault in a history that has it, and none in what the protocols allow."""

import pathlib
import tempfile
import unittest

from clients.groups.group_checker import GroupChecker
from clients.groups.group_history import Event, History
from harness.group_messages import Description

REJECTED = "processed g a 0 9 5; rejected g a 0 9"
TWO_STEPS = "stable g -; stable g -"

ALLOWED = {
    "a partition is handed over": "assigned g a 0 1; revoked g a 1; assigned g b 1",
    "a paused owner is replaced": "assigned g a 0; paused g a; assigned g b 0; revoked g a 0",
    "an owner learns late that it was removed": "assigned g a 0; assigned g b 0; lost g a 0",
    "a crashed owner is replaced": f"assigned g a 0; paused g a; crashed g a; {TWO_STEPS}; assigned g b 0",
    "another group has the same partition": "assigned g a 0; assigned other b 0; revoked g a 0",
    "a record is processed twice": "produced - - 0 0 7; processed g a 0 0 7; processed g b 0 0 7",
    "a commit is confirmed during an observation": "observing g -; committed g a 0 5; observed g - 0 3",
    "an offset is committed twice": "stored g - 0 5; stored g - 1 2; stored g - 0 5",
    "a stalled member acknowledges late": "acknowledged g a 0 1; stalled g b; acknowledged g b 0 1",
    "a record is rejected twice": f"{REJECTED}; rejected g b 0 9; dead_letter g - 0 9 5",
    "a failover repeats a dead letter": f"{REJECTED}; failover - -; dead_letter g - 0 9 5; dead_letter g - 0 9 5",
}

FAULTY = [
    ("b got partition 0 before a had given it up", "assigned g a 0; assigned g b 0; revoked g a 0"),
    ("b got partition 0 before a had given it up", "assigned g a 0; assigned g b 0; left g a"),
    ("b got partition 0 before a had given it up", f"assigned g a 0; paused g a; {TWO_STEPS}; assigned g b 0; revoked g a 0"),
    ("a and b still both have partition 0", "assigned g a 0 1; assigned g b 0; lost g a 1"),
    ("record (0, 1) with the value 8 was never processed", "produced - - 0 1 8; processed other a 0 1 8"),
    ("record (0, 1) with the value 8 was never processed", "produced - - 0 1 8; processed g a 0 1 9"),
    ("b read another value at (0, 1) than an earlier member", "processed g a 0 1 8; processed g b 0 1 9"),
    ("the offset of partition 0 moved back from 5 to 3", "committed g a 0 5; observing g -; observed g - 0 3"),
    ("the offset of partition 0 moved back from 5 to -1", "observed g - 0 5; observing g -; observed g - 0 -1"),
    ("partition 0 has a commit of 4 after one of 5", "stored g - 0 5; stored g - 0 4; stored g - 0 6"),
    ("record (0, 1) was acknowledged by a and again by b", "acknowledged g a 0 1; failover - -; acknowledged g b 0 1"),
    ("rejected record (0, 9) is not in the dead-letter topic", REJECTED),
    ("record (0, 8) is in the dead-letter topic, but was not rejected", "processed g a 0 8 5; dead_letter g - 0 8 5"),
    ("the dead letter of record (0, 9) has the value 6", f"{REJECTED}; dead_letter g - 0 9 6"),
    ("record (0, 9) is in the dead-letter topic more than once", f"{REJECTED}; dead_letter g - 0 9 5; dead_letter g - 0 9 5"),
    ("record (0, 9) is in the dead-letter topic more than once",
     f"failover - -; stable g -; {REJECTED}; {TWO_STEPS}; failover - -; dead_letter g - 0 9 5; dead_letter g - 0 9 5"),
    ("a ended with an error", "failed g a"),
]


def checker_after(history: str) -> GroupChecker:
    checker = GroupChecker("g", 2)
    for line in history.split(";"):
        checker.take(Event.parse(line))
    return checker


class Histories(unittest.TestCase):
    def test_finds_no_fault_in_what_is_allowed(self) -> None:
        for name, history in ALLOWED.items():
            with self.subTest(name):
                self.assertEqual(checker_after(history).finish(), [])

    def test_finds_each_fault(self) -> None:
        for fault, history in FAULTY:
            with self.subTest(history):
                self.assertEqual(checker_after(history).finish(), [fault])

    def test_reads_each_complete_line_once(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            history = History(pathlib.Path(folder, "history"))
            self.addCleanup(history.close)
            history.write("assigned", "g", "a", 0, 1)
            with history.path.open("ab", buffering=0) as file:
                file.write(b"left g")
                self.assertEqual(history.read_new(), [Event("assigned", "g", "a", (0, 1))])
                file.write(b" a\n")
            self.assertEqual(history.read_new(), [Event("left", "g", "a", ())])


class Stability(unittest.TestCase):
    def why(self, group_type: str = "consumer", state: str = "Stable", **members: set[int]) -> str | None:
        checker = checker_after("assigned g a 0; assigned g b 1")
        return checker.why_unstable(Description(group_type, state, list(members.items())),
                                    group_type.replace("classic", "consumer"), {"a", "b"})

    def test_accepts_a_disjoint_and_complete_assignment(self) -> None:
        self.assertIsNone(self.why(a={0}, b={1}))

    def test_needs_the_type_the_state_and_the_members(self) -> None:
        self.assertIn("a classic group", str(self.why("classic", a={0}, b={1})))
        self.assertIn("state Reconciling", str(self.why(state="Reconciling", a={0}, b={1})))
        self.assertIn("its members are", str(self.why(a={0}, b={1}, c=set())))

    def test_needs_each_partition_once(self) -> None:
        self.assertEqual(self.why(a={0}, b=set()), "only the partitions [0] are assigned")
        self.assertEqual(self.why(a={0, 1}, b={1}), "partition 1 is assigned more than once")

    def test_needs_the_members_to_agree(self) -> None:
        self.assertEqual(self.why(a={1}, b={0}), "a has [0], but was assigned [1]")

    def test_lets_a_share_group_share_partitions(self) -> None:
        self.assertIsNone(self.why("share", a={0, 1}, b={1}))
        self.assertEqual(self.why("share", a={0, 1}, b=set()), "b has no partition")


if __name__ == "__main__":
    unittest.main()

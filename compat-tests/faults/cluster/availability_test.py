#!/usr/bin/env python3
# test compat/cluster/availability tier=deep seconds=600
"""The judge of availability complains of each violation, and of nothing else."""

import unittest

from faults.cluster.availability import Fencing, Harm, complaints, fenced_broker, pauses

SESSION_SECONDS = 3
FREEZE = Harm("freeze", began=10, healed=20, nodes=frozenset({1}), has_too_few_replicas=False)
KILL_ALL = Harm("kill_all", began=30, healed=40, nodes=frozenset({1, 2, 3}), has_too_few_replicas=True)


def judged(acknowledged: list[float], fencings: list[Fencing]) -> list[str]:
    harms = [FREEZE, KILL_ALL]
    return list(complaints(list(pauses([acknowledged], harms)), fencings, harms, SESSION_SECONDS))


class Availability(unittest.TestCase):
    def test_a_pause_may_last_for_the_session_and_three_seconds(self) -> None:
        self.assertEqual(judged([10, 15.9], []), [])
        self.assertEqual(judged([10, 16.1], []), ["00:00:10.000, freeze: partition 0 acknowledged nothing for 6.1 s"])

    def test_a_pause_counts_from_when_enough_replicas_are_back(self) -> None:
        self.assertEqual(judged([30, 45], []), [])
        self.assertEqual(len(judged([30, 47], [])), 1)
        self.assertEqual(len(judged([45, 52], [])), 1)

    def test_only_a_harmed_broker_may_be_fenced(self) -> None:
        self.assertEqual(judged([], [Fencing(13, 1), Fencing(22, 1), Fencing(35, 2)]), [])
        self.assertEqual(judged([], [Fencing(13, 2)]), ["00:00:13.000, freeze: the healthy broker 2 was fenced"])
        self.assertEqual(len(judged([], [Fencing(9, 1), Fencing(24, 1)])), 2)

    def test_records_that_fence_are_recognised(self) -> None:
        broker_and_epoch = bytes([0, 0, 0, 5]) + bytes(8)
        self.assertEqual(fenced_broker(bytes([1, 17, 0]) + broker_and_epoch + bytes([1, 0, 1, 1])), 5)
        self.assertEqual(fenced_broker(bytes([1, 7, 0]) + broker_and_epoch + bytes([0])), 5)
        self.assertIsNone(fenced_broker(bytes([1, 17, 0]) + broker_and_epoch + bytes([1, 0, 1, 0xFF])))
        self.assertIsNone(fenced_broker(bytes([1, 17, 1]) + broker_and_epoch + bytes([1, 1, 1, 1])))


if __name__ == "__main__":
    unittest.main()

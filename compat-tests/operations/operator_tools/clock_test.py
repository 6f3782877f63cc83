#!/usr/bin/env python3
# test compat/tools/clock tier=deep seconds=400
"""One wrong clock erases nothing, and a time that other brokers confirm counts: docs/operate/durability.md."""

import unittest
from collections.abc import Sequence

from harness.broker_process import Broker
from harness.polling import eventually
from harness.schema_client import Client, errors_in
from harness.shifted_clock import DAY_SECONDS, ShiftedClock
from harness.tiered_case import TieredCase, let_tasks_run
from harness.tiering import EARLIEST, Topic
from operations.operator_tools.trouble_scenarios import LOCAL, troubles_of, wait_for_troubles

WEEK = {"retention.ms": str(7 * DAY_SECONDS * 1000)}
MONTH_SECONDS = 30 * DAY_SECONDS
SETTINGS = {"offsets.retention.check.interval.ms": "100", "muir.shards": "2"}


def committed_offset(client: Client) -> int:
    response = client.until(lambda one: not errors_in(one), "OffsetFetch", 5, group_id="readers",
                            topics=[{"name": "local", "partition_indexes": [0]}])
    return int(response.topics[0].partitions[0].committed_offset)


class Clocks(TieredCase):
    def prepare(self, count: int, wrong: Sequence[int]) -> Broker:
        """Node 1 is the controller, and leads everything.  The nodes in `wrong` get the shifted clock."""
        self.clock = ShiftedClock(self.folder)
        nodes = self.start_cluster(SETTINGS, ["muir"] * count)
        for node in nodes:
            if node.node_id in wrong:
                node.stop()
                node.environment = self.clock.environment
                node.start()
        self.topics = [self.topic("local").create(LOCAL | WEEK), self.topic("tiered").create(WEEK)]
        self.ends = [self.topics[0].fill(2), self.topics[1].fill_store(2)]
        admin = self.topics[0].admin
        admin.until(lambda one: not errors_in(one), "FindCoordinator", 2, key="readers")
        self.topic("__consumer_offsets").reassign([1])
        admin.until(lambda one: not errors_in(one), "OffsetCommit", 7, group_id="readers", generation_id_or_member_epoch=-1,
                    topics=[{"name": "local", "partitions": [{"partition_index": 0, "committed_offset": 5}]}])
        return nodes[0]

    def assert_nothing_is_erased(self, node: Broker) -> None:
        eventually("the clock is a trouble", lambda: "clock" in troubles_of(self.topics[0].admin), pause=0.5)
        self.clock.shift(0)
        wait_for_troubles(node, set())
        for topic, end in zip(self.topics, self.ends, strict=True):
            topic.verify(0, end)
        self.assertEqual(committed_offset(self.topics[0].admin), 5)

    def assert_expires(self, topic: Topic) -> None:
        eventually("old records expire", lambda: topic.offset(EARLIEST) > 0)

    def test_a_jump_of_the_only_node(self) -> None:
        node = self.prepare(1, [1])
        self.clock.shift(MONTH_SECONDS)
        self.assert_nothing_is_erased(node)

    def test_a_leader_and_controller_that_starts_with_a_wrong_clock(self) -> None:
        node = self.prepare(2, [1])
        node.stop()
        self.clock.shift(MONTH_SECONDS)
        node.start()
        self.assert_nothing_is_erased(node)

    def test_another_clock_that_goes_wrong_delays_no_retention(self) -> None:
        node = self.prepare(2, [2])
        self.clock.shift(-MONTH_SECONDS)
        self.topics[0].configure({"retention.ms": "1"})
        self.assert_expires(self.topics[0])
        let_tasks_run()
        wait_for_troubles(node, set())

    def test_a_jump_of_all_clocks_counts(self) -> None:
        self.prepare(2, [1, 2])
        self.clock.shift(MONTH_SECONDS)
        for topic in self.topics:
            self.assert_expires(topic)
        eventually("the offset expires", lambda: committed_offset(self.topics[0].admin) == -1)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/placement tier=deep seconds=400
"""A partition keeps its records when muir.shards.placement moves it, and the log says which entries apply."""

import contextlib
import pathlib
import tempfile
import unittest

from harness.broker_process import Broker
from harness.tiering import Topic


class Placement(unittest.TestCase):
    def test_entries_apply_at_the_next_start(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        node = self.enterContext(Broker(folder, "muir", {"muir.shards": "2"}))
        topic = self.enterContext(contextlib.closing(Topic(node.address, "orders"))).create({"remote.storage.enable": "false"})
        topic.fill(1)
        topic_id = (node.data / "orders-0/partition.metadata").read_text().split()[-1]
        for shard in range(2):
            node.stop()
            node.settings["muir.shards.placement"] = f"{topic_id}:0:{shard},{topic_id}:9:0"
            node.start()
            topic.fill(1)
            self.assertRegex(node.log.read_text(), f"Placed a partition.*orders partition=0 shard={shard}")
        self.assertRegex(node.log.read_text(), "names an unknown partition.*partition=9")
        topic.verify(0, 60)


if __name__ == "__main__":
    unittest.main()

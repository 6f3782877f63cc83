#!/usr/bin/env python3
"""Shows that the metadata of more topics than one pass describes follows a source with two brokers."""

import unittest

from harness.links import Linked
from operations.links import mirrored as m


class ManyTopics(unittest.TestCase):
    def test_settings_and_deletions_follow(self) -> None:
        linked = self.enterContext(Linked(source_nodes=2))
        source, destination = linked.source, linked.destination
        names = [f"topic-{number:04}" for number in range(1100)]
        m.ask(source, "CreateTopics", timeout_ms=120_000,
              topics=[{"name": one, "num_partitions": 1, "replication_factor": 1} for one in names])
        linked.create()
        m.becomes(lambda: linked.status()["topic_count"], len(names))
        for name in names[0], names[-1]:
            m.set_settings(source, m.TOPIC, name, {"retention.ms": "-1"})
        m.becomes(lambda: [m.own_settings(destination, m.TOPIC, one) for one in (names[0], names[-1])], [{"retention.ms": "-1"}] * 2)
        m.delete_topic(source, names.pop())
        m.becomes(lambda: sorted(destination.topics()), names)
        print(f"pause of writes: {linked.switch()['pause_ms']} ms")


if __name__ == "__main__":
    unittest.main()

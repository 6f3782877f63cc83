#!/usr/bin/env python3
# test compat/links/kafka_log tier=deep seconds=400 cpus=1
"""Apache Kafka logs an error for each private call, so tools and links send it none."""

import unittest

from harness.links import Linked

REFUSED = {("link", "status"): "does not support links", ("tenant", "list"): "not an operator's listener",
           ("tenant", "create", "acme"): "not an operator's listener",
           ("topic", "deleted"): "UNSUPPORTED_VERSION", ("schema", "list"): "no schema registry"}


class KafkaLog(unittest.TestCase):
    def test_it_has_no_error_after_commands_and_a_switch(self) -> None:
        with Linked("kafka") as linked:
            source = linked.source
            source.create_topic("orders")
            source.produce("orders", [b"\0\0\0\0\1a"])
            for command, words in REFUSED.items():
                self.assertIn(words, source.try_muir(*command).stderr, command)
            source.try_muir("doctor")
            source.try_muir("consume", "-t", "orders", "-e", "--decode")
            self.assertIn("source-stays-open", str(linked.link("check", *linked.definition())))
            linked.create()
            linked.link("switch", "--no-proxy", "--yes")
            self.assertEqual([line for line in source.nodes[0].log.read_text().splitlines() if " ERROR " in line], [])


if __name__ == "__main__":
    unittest.main()

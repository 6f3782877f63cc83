#!/usr/bin/env python3
"""Java and librdkafka clients do not notice a switch from each kind of source, with three nodes on each side."""

import unittest

from operations.links.load.switch_run import take_over


class ClientsContinue(unittest.TestCase):
    def test_from_zookeeper(self) -> None:
        take_over("kafka-2.8")

    def test_from_kafka_3(self) -> None:
        take_over("kafka-3.9")

    def test_from_current_kafka(self) -> None:
        take_over("kafka")

    def test_into_tenant(self) -> None:
        take_over("kafka", tenant="acme")

    def test_zookeeper_cluster_as_tenant(self) -> None:
        take_over("kafka-2.8", tenant="acme")

    def test_moving_tenant(self) -> None:
        take_over("muir", tenant="acme")


if __name__ == "__main__":
    unittest.main(verbosity=2)

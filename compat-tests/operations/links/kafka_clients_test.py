#!/usr/bin/env python3
# test compat/links/kafka_clients tier=deep seconds=900 cpus=1
"""Java and librdkafka clients do not notice a switch from Apache Kafka, with one node on each side."""

from operations.links.load.switch_run import take_over

if __name__ == "__main__":
    take_over("kafka", nodes=1)

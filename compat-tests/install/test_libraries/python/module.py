"""Starts the image with the Kafka module of Testcontainers for Python.  programs.py describes the input and the output."""

import sys

from testcontainers.community.kafka import KafkaContainer

for name in sys.argv[1:]:
    kafka = KafkaContainer("muir:8.0.0")
    if name == "kraft":
        kafka.with_kraft()
    with kafka:
        address = kafka.get_bootstrap_server()
        print(address, flush=True)
        input()

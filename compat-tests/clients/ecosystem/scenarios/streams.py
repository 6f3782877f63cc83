#!/usr/bin/env python3
"""Kafka Streams counts with exactly_once_v2, and is killed and restarted."""

import pathlib

from clients.ecosystem.scenarios import exactly_once, scenario
from harness.applications import Streams
from harness.java_jars import SMOKE, jars


def check(folder: pathlib.Path) -> str:
    return f"Kafka Streams {scenario.version_of(jars(SMOKE), 'kafka-streams')}, {exactly_once.check(Streams, folder)}"


if __name__ == "__main__":
    scenario.run(check)

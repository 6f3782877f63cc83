#!/usr/bin/env python3
"""Flink SQL copies a topic into two exactly-once sinks, and is killed and recovers from its checkpoints."""

import pathlib
import re

from clients.ecosystem.scenarios import exactly_once, scenario
from harness.applications import Flink
from harness.paths import COMPAT


def check(folder: pathlib.Path) -> str:
    requirements = (COMPAT / "clients/transactions/flink/requirements.txt").read_text(encoding="utf-8")
    version = re.findall(r"apache-flink==(\S+)", requirements)[0]
    return f"Flink SQL {version}, {exactly_once.check(Flink, folder)}"


if __name__ == "__main__":
    scenario.run(check)

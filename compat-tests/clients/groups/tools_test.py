#!/usr/bin/env python3
# test compat/groups/tools tier=deep seconds=400 cpus=1
"""tools_test.py [PATTERN]: Kafka's tools on consumer groups, share groups and their feature levels (java/GroupTypeTools.java)."""

import subprocess
import sys

from clients.groups.member_hosts import java_command
from harness.paths import HARNESS

SETTINGS = [
    "group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=3", "share.coordinator.state.topic.num.partitions=3",
    "share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
    *(f"group.{kind}.{setting}" for kind in ("consumer", "share")
      for setting in ("heartbeat.interval.ms=100", "min.heartbeat.interval.ms=100", "assignment.interval.ms=0")),
]

if __name__ == "__main__":
    broker = [str(HARNESS / "broker"), "run", *(f"--set={setting}" for setting in SETTINGS)]
    sys.exit(subprocess.run([*broker, "--", *java_command("GroupTypeTools"), *sys.argv[1:]], check=False).returncode)

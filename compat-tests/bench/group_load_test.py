#!/usr/bin/env python3
# test compat/bench-groups tier=rare seconds=300: {} {build}/group_load
"""group_load_test.py PROGRAM: the load of `./dev bench groups` runs each scenario with a few members."""

import concurrent.futures
import json
import subprocess
import sys
import tempfile
import unittest
from typing import Any

from groups import PROTOCOLS, SESSION_MS, SETTINGS, SHORT_SESSIONS
from harness.broker_process import Broker
from harness.group_messages import configure_group

PROGRAM = sys.argv.pop(1)
MEMBERS = 5


def load(address: str, scenario: str, protocol: str, duration_ms: int) -> dict[str, Any]:
    group = f"{scenario}-{protocol}"
    if scenario == "rebalances":
        configure_group(address, group, SHORT_SESSIONS)
    command = [PROGRAM, scenario, address, "bench", "8", group, protocol, str(MEMBERS), str(duration_ms), "/proc/self/stat"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=200, check=False)
    assert done.returncode == 0, f"{group}: {done.stderr}"
    return json.loads(done.stdout)


class GroupLoad(unittest.TestCase):
    def test_runs_each_scenario_with_both_protocols(self) -> None:
        """The scenarios mostly wait, so they run at the same time."""
        with (tempfile.TemporaryDirectory(prefix="broker-") as folder,
              Broker(folder, settings={**SETTINGS, "offsets.topic.num.partitions": "1"}) as broker,
              concurrent.futures.ThreadPoolExecutor(6) as threads):
            runs = {(scenario, protocol): threads.submit(load, broker.address, scenario, protocol, duration_ms)
                    for scenario, duration_ms in (("rebalances", SESSION_MS), ("stable", 100), ("commits", 1000))
                    for protocol in PROTOCOLS}
            for protocol in PROTOCOLS:
                self.assertGreater(runs["rebalances", protocol].result()["crash_seconds"], 0)
                self.assertEqual(runs["stable", protocol].result()["interval_2"]["requests"], MEMBERS)
                self.assertGreater(runs["commits", protocol].result()["work"]["requests"], 0)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
# test compat/monitoring/datadog tier=deep seconds=600
"""docs/operate/monitoring/datadog.yaml against a broker.  With --with-check, Datadog's own check from PyPI reads it too."""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import yaml

from harness.broker_process import Broker
from harness.exposition import Metrics, get, scrape
from harness.free_ports import free_ports
from harness.paths import ROOT
from harness.test_cache import python_environment
from operations.monitoring import workload

HERE = pathlib.Path(__file__).resolve().parent
WITH_CHECK = "--with-check" in sys.argv
# These are NaN without a recent event, and the check then drops them.
OPTIONAL = {f"kafka.kraft.{event}_latency_{value}" for event in ("election", "commit") for value in ("avg", "max")}


def mappings(instance: dict[str, Any]) -> dict[str, dict[str, str]]:
    return {source: {"name": target} if isinstance(target, str) else target
            for entry in instance["metrics"] for source, target in entry.items()}


class Datadog(unittest.TestCase):
    def setUp(self) -> None:
        self.check = WITH_CHECK and python_environment("datadog", HERE / "datadog_requirements.txt")
        (self.port,) = free_ports(1)
        settings = {"muir.admin.listener": str(self.port), "muir.shards": "2", "offsets.topic.num.partitions": "1",
                    "transaction.state.log.num.partitions": "1"}
        workload.run(self.enterContext(Broker(self.enterContext(tempfile.TemporaryDirectory()), "muir", settings)).address)
        self.text = (ROOT / "docs/operate/monitoring/datadog.yaml").read_text().replace(":9404/", f":{self.port}/")
        self.instances = yaml.safe_load(self.text)["instances"]

    def test_each_source_is_in_the_scrape_of_its_instance(self) -> None:
        for instance in self.instances:
            shapes = Metrics(get(instance["openmetrics_endpoint"])[1]).shapes()
            for source, target in mappings(instance).items():
                # The check would append .count to the name of a counter without a type.
                name, kind = (f"{source}_total", "counter") if "type" in target else (source, "gauge")
                self.assertEqual(shapes[name][0], kind, name)

    @unittest.skipUnless(WITH_CHECK, "needs --with-check")
    def test_the_check_submits_each_name_once(self) -> None:
        submitted = json.loads(subprocess.check_output([self.check / "bin/python", HERE / "datadog_check.py"], input=self.text,
                                                       text=True, env={}, timeout=300))
        wanted = {f"kafka.{target['name']}" for instance in self.instances for target in mappings(instance).values()}
        self.assertEqual(submitted.keys() - OPTIONAL, wanted - OPTIONAL)
        for name, series in submitted.items():
            if name.startswith("kafka.topic."):
                self.assertTrue(all(tags for _, _, tags in series), name)
            elif name != "kafka.server.socket.connection_count":
                self.assertEqual(len(series), 1, name)
        records = scrape(self.port).value("kafka_server_brokertopicmetrics_messagesin_total")
        self.assertEqual(submitted["kafka.messages_in.rate"], [["rate", records, []]])
        self.assertIn(["rate", workload.RECORDS, [f"topic:{workload.TOPIC}"]], submitted["kafka.topic.messages_in.rate"])
        self.assertEqual(submitted["kafka.replication.active_controller_count"], [["gauge", 1, []]])
        self.assertEqual(submitted["kafka.request.produce.time.99percentile"][0][2], ["quantile:0.99", "request:Produce"])
        self.assertGreater(submitted["kafka.request.produce.time.avg"][0][1], 0)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

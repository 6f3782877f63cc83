#!/usr/bin/env python3
# test compat/links/monitoring tier=deep seconds=900
"""Shows a link in the HTTP API, in `muir doctor` and in the metrics, and evaluates the alerts on those metrics."""

import json
import re
import subprocess
import unittest

from harness.cluster.link_side import SECONDS_MAX
from harness.console_node import WRITABLE
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.links import Linked
from harness.paths import ROOT
from harness.polling import eventually
from harness.tenants.described_client import DescribedClient

ALERTS = ROOT / "docs/operate/monitoring/alerts.yml"
Series = dict[str, float]


class Monitoring(unittest.TestCase):
    def setUp(self) -> None:
        self.ports = broker, proxy = free_ports(2)
        self.linked = self.enterContext(Linked(proxies=1, destination_settings={"muir.admin.listener": str(broker), **WRITABLE},
                                               proxy_settings={"muir.admin.listener": proxy}))
        self.api = DescribedClient(f"127.0.0.1:{broker}", "", "")
        del self.api.headers["Authorization"]
        self.cases: list[tuple[Series, set[str]]] = []

    def series(self) -> Series:
        return {one.name + "{" + ",".join(f'{key}="{value}"' for key, value in one.labels.items()) + "}": one.value
                for port in self.ports for one in scrape(port).samples if "link" in one.labels}

    def wait_for(self, name: str, value: float) -> None:
        eventually(lambda: f"{name} is {value}: {self.series()}",
                   lambda: scrape(self.ports[0]).value(name, link="move") == value, SECONDS_MAX)

    def doctors_rules(self) -> set[str]:
        findings = json.loads(self.linked.destination.try_muir("doctor", "-o", "json").stdout)["findings"]
        return {one["rule"] for one in findings if one["kind"] == "link"}

    def expect(self, alerts: set[str], rules: set[str]) -> None:
        eventually(lambda: f"{rules} instead of {self.doctors_rules()}", lambda: self.doctors_rules() == rules, SECONDS_MAX)
        self.cases.append((self.series(), alerts))

    def evaluate_alerts(self) -> None:
        """Each state lasts for two simulated hours."""
        tests = [{"interval": "1m", "input_series": [{"series": name, "values": f"{value}+0x120"} for name, value in series.items()],
                  "promql_expr_test": [{"expr": 'count by (alertname) (ALERTS{alertname=~"Link.*",alertstate="firing"})',
                                        "eval_time": "2h",
                                        "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts]}]}
                 for series, alerts in self.cases]
        file = self.linked.folder / "alert-tests.yml"
        file.write_text(json.dumps({"rule_files": [str(ALERTS)], "evaluation_interval": "10m", "tests": tests}))
        subprocess.run(["promtool", "test", "rules", file], check=True, timeout=SECONDS_MAX)
        self.assertEqual({name for _, alerts in self.cases for name in alerts}, set(re.findall(r"alert: (Link\w+)", ALERTS.read_text())))

    def test_the_life_of_a_link(self) -> None:
        linked, api = self.linked, self.api
        self.assertEqual((api.get("links"), api.call("GET", "links/move")[0]), ({"links": []}, 404))
        linked.source.create_topic("orders")
        for _ in range(8):
            linked.source.produce("orders", [b"x" * 900_000])
        linked.create({"max.bytes.per.second": "10000"})
        eventually(lambda: f"a lag in {self.series()}", lambda: all(
            scrape(self.ports[0]).total(f"muir_link_lag_{unit}") > 0 for unit in ("bytes", "records", "seconds")), SECONDS_MAX)
        linked.link("alter", "--set", "max.bytes.per.second=")
        self.wait_for("muir_link_lag_records", 0)
        linked.wait_until_switchable()
        self.expect(set(), set())
        status = api.get("links/move")
        self.assertEqual((status["topics"][0]["topic"], status["proxies"][0]["id"]), ("orders", "proxy-1"))
        self.assertEqual(([one["name"] for one in api.get("links")["links"]], api.call("GET", "links/move/report")[0]), (["move"], 400))

        healthy = self.cases[0][0]
        self.assertEqual(set(re.findall(r"muir_link_\w+", " ".join(healthy))),
                         set(re.findall(r"muir_link_\w+", (ROOT / "docs/reference/links.md").read_text())))
        # These states would take minutes or more nodes, so one value of a real scrape is replaced.
        for alert, name, value in (("LinkLagging", "link_lag_seconds", 301), ("LinkWithoutDriver", "link_driver", 0),
                                   ("LinkProxySilent", "link_silent_proxies", 1), ("LinkHoldsWrites", "proxy_link_holding", 1),
                                   ("LinkUnreachable", "proxy_link_silent_seconds", 61)):
            self.cases.append(({key: value if key.startswith(f"muir_{name}{{") else old for key, old in healthy.items()}, {alert}))

        self.assertEqual(api.must("POST", "links/move/pause")["phase"], "paused")
        self.expect({"LinkPaused"}, {"link-behind"})
        for side in linked.destination, linked.source:
            side.create_topic("taken")
        self.assertEqual(api.must("POST", "links/move/resume")["phase"], "copying")
        linked.wait_for_status(lambda status: "taken" in str(status["problems"]))
        self.expect({"LinkFailing"}, {"link-problem"})
        linked.link("alter", "--set", "topics.exclude=taken")
        linked.switch()
        self.assertEqual(api.get("links/move/report")["ends"], [{"topic": "orders", "partition": 0, "begin": 8, "end": 8}])
        linked.source.link("reopen", "move", "--yes")
        linked.source.produce("orders", [b"late"] * 3)
        self.wait_for("muir_link_late_records", 3)
        linked.wait_for_status(lambda status: status["proxies"][0]["is_current"])
        self.expect({"LinkSourceWritten"}, {"late-records"})
        linked.link("delete", "--yes")
        self.assertNotIn("muir_link_", str(self.series()))
        self.evaluate_alerts()

    def test_a_new_driver_counts_a_dead_proxy_as_silent(self) -> None:
        self.linked.create()
        self.linked.wait_until_switchable()
        self.linked.proxies[0].kill()
        self.ports = self.ports[:1]
        self.linked.destination.nodes[0].kill()
        self.linked.destination.nodes[0].start()
        self.wait_for("muir_link_silent_proxies", 1)


if __name__ == "__main__":
    unittest.main()

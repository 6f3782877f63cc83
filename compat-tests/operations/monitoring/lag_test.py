#!/usr/bin/env python3
# test compat/monitoring/lag tier=deep seconds=600
"""The commands, the HTTP API and the metrics have the same lag, and the alerts tell stuck groups from healthy ones."""

import contextlib
import json
import pathlib
import random
import subprocess
import tempfile
import unittest

from harness.commands import must_muir
from harness.exposition import scrape
from harness.paths import ROOT
from harness.polling import eventually
from operations.console.three_nodes import ConsoleCluster

ALERTS = ROOT / "docs/operate/monitoring/alerts.yml"
PARTITIONS = 6
MINUTES = 90
MOVE_MINUTE = 60
Growth = tuple[int, int]  # The first value of a series, and what each minute adds.
Series = dict[str, Growth]


class Figures(unittest.TestCase):
    def setUp(self) -> None:
        self.api = ConsoleCluster(self.enterContext(contextlib.ExitStack()))
        self.api.start()
        self.api.create_topics(["orders"], PARTITIONS)

    def metric(self, name: str, group: str) -> float | None:
        ports = [int(node.settings["muir.admin.listener"].rpartition(":")[2]) for node in self.api.nodes if node.process]
        values = [scrape(port).value(name, consumergroup=group, topic="orders") for port in ports]
        return next((value for value in values if value is not None), None)

    def test_it_has_partitions_without_a_commit_and_no_deleted_records(self) -> None:
        api, chance = self.api, random.Random(1)
        logs = [range(*sorted(chance.sample(range(1, 200), 2))) for _ in range(PARTITIONS)]
        for index, log in enumerate(logs):
            api.produce("orders", index, [b"v"] * log.stop)
            api.must("DELETE", "topics/orders/records", {"before": "offset", "value": log.start, "partitions": [index]})
        groups = {f"g{count}": [chance.randrange(220) for _ in range(count)] for count in range(PARTITIONS + 1)}
        for group, offsets in groups.items():
            if offsets:
                api.commit(group, "orders", offsets)
            else:
                api.join(group, "orders")
        listed = {row["group_id"]: row["lag"] for row in api.get("group-lags")["groups"]}
        for group, offsets in groups.items():
            lags = [sum(one >= offset for one in log) for log, offset in zip(logs, offsets + [0] * PARTITIONS, strict=False)]
            described = json.loads(must_muir("group", "describe", group, "-b", api.nodes[0].address, "-o", "json"))
            self.assertEqual([row["lag"] for row in described["offsets"]], lags, group)
            self.assertEqual([described["lag"], listed[group], self.metric("kafka_consumergroup_lag_sum", group)], [sum(lags)] * 3)
            self.assertEqual(self.metric("muir_consumergroup_lag_without_commit", group), sum(lags[len(offsets):]) or None)
            self.assertIsNone(self.metric("muir_consumergroup_unknown_partitions", group))
        reset = api.must("POST", "groups/g1/offsets", {"to": "latest", "is_dry_run": True})["offsets"]
        self.assertEqual([row["change"] for row in reset[1:]], [len(log) for log in logs[1:]])

    def test_it_says_when_it_lacks_partitions(self) -> None:
        api = self.api
        api.commit("g", "orders", [0])
        api.nodes[1 if api.get("groups/g")["coordinator_id"] == 3 else 2].kill()
        eventually("two partitions are unknown", lambda: self.metric("muir_consumergroup_unknown_partitions", "g") == 2)
        eventually("the group is described", lambda: api.call("GET", "groups/g")[1].get("is_partial"))


def group(*partitions: tuple[Growth | None, Growth], members: int = 1) -> Series:
    """Returns the series of a group from the committed offset and the lag of each partition."""
    labels = 'consumergroup="g",topic="t"'
    series = {'kafka_consumergroup_members{consumergroup="g"}': (members, 0)}

    def add(name: str, growth: Growth) -> None:
        first, step = series.get(name, (0, 0))
        series[name] = first + growth[0], step + growth[1]

    for index, (offset, lag) in enumerate(partitions):
        add(f"kafka_consumergroup_lag_sum{{{labels}}}", lag)
        if offset is None:
            add(f"muir_consumergroup_lag_without_commit{{{labels}}}", lag)
            continue
        add(f"kafka_consumergroup_current_offset_sum{{{labels}}}", offset)
        add(f'kafka_consumergroup_current_offset{{{labels},partition="{index}"}}', offset)
        add(f'kafka_consumergroup_lag{{{labels},partition="{index}"}}', lag)
    return series


BUSY, IDLE = ((0, 60_000), (5000, 0)), ((7, 0), (1, 0))
SITUATIONS: dict[str, tuple[Series, set[str]]] = {
    "keeps up": (group(BUSY, BUSY), set()),
    "is idle behind a marker": (group(IDLE, BUSY), set()),
    "is idle, and has begun at the end": (group(IDLE, (None, (50_000, 0))), set()),
    "has a lag that drifts": (group(((0, 60_000), (5000, 200))), set()),
    "is too slow": (group(((0, 1000), (0, 500))), {"ConsumerLagGrowing"}),
    "hangs on its first record": (group((None, (20_000, 1000))), {"ConsumerLagGrowing"}),
    "hangs on one partition": (group(BUSY, ((7, 0), (500, 0))), {"ConsumerPartitionStuck"}),
    "hangs on one partition that it has assigned itself": (group(BUSY, ((7, 0), (500, 0)), members=0), {"ConsumerPartitionStuck"}),
    "has ended": (group(((7, 0), (20_000, 0)), members=0), {"ConsumerGroupStalled"}),
    "offline": ({"kafka_controller_kafkacontroller_offlinepartitionscount{}": (1, 0)}, {"OfflinePartitions"}),
    "below the minimum": ({"kafka_server_replicamanager_underminisrpartitioncount{}": (1, 0)}, {"UnderMinIsrPartitionCount"}),
    "under-replicated": ({"kafka_server_replicamanager_underreplicatedpartitions{}": (1, 0)}, {"UnderReplicatedPartitions"}),
    "a link lags": ({'muir_link_lag_seconds{link="l"}': (400, 0)}, {"LinkLagging"}),
    "a link fails": ({'muir_link_problems{link="l"}': (1, 0)}, {"LinkFailing"})}


class Alerts(unittest.TestCase):
    def test_they_fire_in_bad_situations_only_and_outlast_the_move_of_a_role(self) -> None:
        """One scrape finds the series on neither node."""
        tests = []
        for situation, (series, alerts) in SITUATIONS.items():
            scraped = []
            for name, (first, step) in series.items():
                values = [str(first + step * minute) for minute in range(MINUTES)]
                for node, own in ("a", [*values[:MOVE_MINUTE], "stale"]), ("b", ["_"] * (MOVE_MINUTE + 1) + values[MOVE_MINUTE + 1:]):
                    scraped.append({"series": name.replace("{", f'{{job="muir",instance="{node}",'), "values": " ".join(own)})
            checks = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{minute}m",
                       "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts]}
                      for minute in range(MOVE_MINUTE - 5, MINUTES)]
            tests.append({"name": situation, "interval": "1m", "input_series": scraped, "promql_expr_test": checks})
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "tests.yml"
        file.write_text(json.dumps({"rule_files": [str(ALERTS)], "evaluation_interval": "1m", "tests": tests}))
        subprocess.run(["promtool", "test", "rules", file], check=True, timeout=300)


if __name__ == "__main__":
    unittest.main()
